//! The web server of `cargo xtask lab`, which spares the first build the native binary.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    sync::Mutex,
    time::Duration,
};

use anyhow::{Context, Result};

const MAX_REQUEST_BYTES: u64 = 64 << 10;
const TEXT: &str = "text/plain; charset=utf-8";
const CONTENT_TYPES: [(&str, &str); 9] = [
    (".html", "text/html; charset=utf-8"),
    (".js", "text/javascript; charset=utf-8"),
    (".css", "text/css; charset=utf-8"),
    (".wasm", "application/wasm"),
    (".svg", "image/svg+xml"),
    (".png", "image/png"),
    (".json", "application/json"),
    (".txt", TEXT),
    (".webmanifest", "application/json"),
];

/// A response's status, content type and body.
type Response = (&'static str, &'static str, Vec<u8>);

/// Serves `target/page` until the process ends. Loading the page first rebuilds what has been edited.
pub fn serve(listener: &TcpListener) {
    for stream in listener.incoming().flatten() {
        // Browsers open connections that they never use, so an error is not worth reporting.
        std::thread::spawn(move || drop(handle(&stream)));
    }
}

fn handle(mut stream: &TcpStream) -> Result<()> {
    static BUILD: Mutex<()> = Mutex::new(());
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    let (mut reader, mut head) = (BufReader::new(stream.take(MAX_REQUEST_BYTES)), Vec::new());
    while reader.read_until(b'\n', &mut head)? > 2 {}
    let mut headers = [httparse::EMPTY_HEADER; 100];
    let mut request = httparse::Request::new(&mut headers);
    request.parse(&head)?;
    let refresh = || {
        let _one_at_a_time = BUILD.lock();
        super::refresh(&crate::tools::shell()?)
    };
    let (status, kind, body) = respond(&crate::root().join("target/page"), request.path.context("no path")?, refresh);
    let (length, rest) = (body.len(), "Cache-Control: no-cache\r\nConnection: close");
    let head = format!("HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {length}\r\n{rest}\r\n\r\n");
    stream.write_all(head.as_bytes())?;
    Ok(stream.write_all(if request.method == Some("HEAD") { &[] } else { &body })?)
}

fn respond(directory: &Path, url: &str, refresh: impl FnOnce() -> Result<()>) -> Response {
    let name = match url.split('?').next().unwrap_or_default().trim_start_matches('/') {
        "" | "index.html" => match refresh() {
            Ok(()) => "index.html",
            Err(error) => {
                let text =
                    format!("The page does not build: {error:#}\nThe terminal of `cargo xtask lab` has the details.\n");
                return ("500 Internal Server Error", TEXT, text.into());
            }
        },
        // `kafka-lab serve` has these routes too.
        "healthz" => return ("200 OK", TEXT, "ok\n".into()),
        "metrics" => return ("200 OK", TEXT, "# EOF\n".into()),
        "api/session" => return ("200 OK", "application/json", r#"{"live":false,"token":""}"#.into()),
        name => name,
    };
    // The page has no subdirectories.
    let kind = CONTENT_TYPES.iter().find(|(ending, _)| name.ends_with(ending) && !name.contains('/'));
    let found = kind.and_then(|(_, kind)| Some(("200 OK", *kind, std::fs::read(directory.join(name)).ok()?)));
    found.unwrap_or_else(|| ("404 Not Found", TEXT, "not found\n".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_page_is_served_and_only_its_document_is_rebuilt() {
        let root = tempfile::tempdir().unwrap();
        let (page, outside) = (root.path().join("page"), root.path().join("outside.json"));
        std::fs::create_dir(&page).unwrap();
        for file in [&page.join("a.wasm"), &outside] {
            std::fs::write(file, "x").unwrap();
        }
        let get = |url: &str| respond(&page, url, || anyhow::bail!("a type error"));
        assert_eq!(get("/a.wasm?b"), ("200 OK", "application/wasm", b"x".to_vec()));
        for url in ["/../outside.json", &format!("/{}", outside.display()), "/b.wasm"] {
            assert_eq!(get(url).0, "404 Not Found", "{url}");
        }
        assert!(String::from_utf8(get("/").2).unwrap().contains("a type error"));
        assert_eq!(respond(&page, "/", || Ok(std::fs::write(page.join("index.html"), "new")?)).2, b"new");
    }
}
