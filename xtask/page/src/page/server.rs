//! The web server of `cargo xtask lab`, which spares the first build the native binary, and that of `cargo xtask site`.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::{Component, Path},
    sync::Mutex,
    time::Duration,
};

use anyhow::{Context, Result};

use super::Profile;

const MAX_REQUEST_BYTES: u64 = 64 << 10;
const TEXT: &str = "text/plain; charset=utf-8";
const CONTENT_TYPES: [(&str, &str); 11] = [
    (".html", "text/html; charset=utf-8"),
    (".js", "text/javascript; charset=utf-8"),
    (".css", "text/css; charset=utf-8"),
    (".wasm", "application/wasm"),
    (".svg", "image/svg+xml"),
    (".png", "image/png"),
    (".webp", "image/webp"),
    (".xml", "application/xml"),
    (".json", "application/json"),
    (".txt", TEXT),
    (".webmanifest", "application/json"),
];

#[derive(Debug, Default, PartialEq)]
struct Response {
    status: &'static str,
    content_type: &'static str,
    body: Vec<u8>,
    is_gzip: bool,
    /// Whether the file's name has the hash of its content, so that a browser need never download it again.
    is_immutable: bool,
}

impl Response {
    fn text(status: &'static str, text: &str) -> Self {
        Self { status, content_type: TEXT, body: text.into(), ..Self::default() }
    }
}

struct Request<'a> {
    /// The URL's path, without its query.
    path: &'a str,
    accepts_gzip: bool,
}

/// Serves `target/page` until the process ends. Loading the page first rebuilds what has been edited.
pub fn serve(listener: &TcpListener, profile: Profile) {
    static BUILD: Mutex<()> = Mutex::new(());
    let refresh = || {
        let _one_at_a_time = BUILD.lock();
        super::refresh(&crate::tools::shell()?, profile)
    };
    accept(listener, &|request| respond(&super::directory(), request, refresh));
}

/// Serves the files of `directory` below the path `prefix` until the process ends, as a static host does.
pub fn serve_files(listener: &TcpListener, directory: &Path, prefix: &str) {
    accept(listener, &|request| {
        let index = if request.path.ends_with('/') { "index.html" } else { "" };
        let name = request.path.strip_prefix(prefix).map(|name| format!("{name}{index}"));
        file(directory, &name.unwrap_or_default(), request.accepts_gzip)
    });
}

fn accept(listener: &TcpListener, respond: &(dyn Fn(&Request<'_>) -> Response + Sync)) {
    std::thread::scope(|scope| {
        for stream in listener.incoming().flatten() {
            // Browsers open connections that they never use, so an error is not worth reporting.
            scope.spawn(move || drop(handle(&stream, respond)));
        }
    });
}

fn handle(mut stream: &TcpStream, respond: &dyn Fn(&Request<'_>) -> Response) -> Result<()> {
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    let (mut reader, mut head) = (BufReader::new(stream.take(MAX_REQUEST_BYTES)), Vec::new());
    while reader.read_until(b'\n', &mut head)? > 2 {}
    let mut headers = [httparse::EMPTY_HEADER; 100];
    let mut request = httparse::Request::new(&mut headers);
    request.parse(&head)?;

    let accepted = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case("accept-encoding"));
    let accepted = String::from_utf8_lossy(accepted.map(|header| header.value).unwrap_or_default());
    let Response { status, content_type, body, is_gzip, is_immutable } = respond(&Request {
        path: request.path.and_then(|url| url.split('?').next()).context("no path")?,
        accepts_gzip: accepted.split(',').any(|coding| coding.trim() == "gzip"),
    });

    let encoding = if is_gzip { "Content-Encoding: gzip\r\n" } else { "" };
    let cache = if is_immutable { "public, max-age=31536000, immutable" } else { "no-cache" };
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {content_type}\r\nContent-Length: {}\r\n{encoding}\
         Vary: accept-encoding\r\nCache-Control: {cache}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    stream.write_all(head.as_bytes())?;
    Ok(stream.write_all(if request.method == Some("HEAD") { &[] } else { &body })?)
}

fn respond(directory: &Path, request: &Request<'_>, refresh: impl FnOnce() -> Result<()>) -> Response {
    let name = match request.path.trim_start_matches('/') {
        "" => "index.html",
        // `kafka-lab serve` has these routes too.
        "healthz" => return Response::text("200 OK", "ok\n"),
        "metrics" => return Response::text("200 OK", "# EOF\n"),
        "api/session" => {
            let session = Response::text("200 OK", r#"{"live":false,"token":""}"#);
            return Response { content_type: "application/json", ..session };
        }
        name => name,
    };

    let refreshed = if name.ends_with(".html") { refresh() } else { Ok(()) };
    if let Err(error) = refreshed {
        eprintln!("xtask: {error:#}");
        let text = format!("The page does not build: {error:#}\nAny compiler errors are in the terminal.\n");
        return Response::text("500 Internal Server Error", &text);
    }
    file(directory, name, request.accepts_gzip)
}

fn file(directory: &Path, name: &str, accepts_gzip: bool) -> Response {
    let not_found = Response::text("404 Not Found", "not found\n");
    let is_inside = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
    let known = CONTENT_TYPES.iter().find(|(ending, _)| name.ends_with(ending) && is_inside);
    let Some((ending, content_type)) = known else { return not_found };

    let compressed = directory.join(format!("{name}.gz"));
    let is_gzip = accepts_gzip && compressed.is_file();
    let Ok(body) = std::fs::read(if is_gzip { compressed } else { directory.join(name) }) else { return not_found };

    let hash = name.trim_end_matches(ending).rsplit('-').next().unwrap_or_default();
    let is_immutable = hash.len() == 16 && hash.bytes().all(|byte| byte.is_ascii_hexdigit());
    Response { status: "200 OK", content_type, body, is_gzip, is_immutable }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_page_is_served_and_only_its_documents_are_rebuilt() {
        let root = tempfile::tempdir().unwrap();
        let page = root.path().join("page");
        let outside = root.path().join("outside.json");
        std::fs::create_dir(&page).unwrap();
        for file in [&page.join("a.wasm"), &outside] {
            std::fs::write(file, "x").unwrap();
        }

        let get = |path: &str| respond(&page, &Request { path, accepts_gzip: true }, || anyhow::bail!("a type error"));
        assert_eq!(get("/a.wasm"), Response { content_type: "application/wasm", ..Response::text("200 OK", "x") });
        for path in ["/../outside.json", &format!("/{}", outside.display()), "/b.wasm"] {
            assert_eq!(get(path).status, "404 Not Found", "{path}");
        }
        for path in ["/", "/embed.html"] {
            assert!(String::from_utf8(get(path).body).unwrap().contains("a type error"), "{path}");
        }

        let home = Request { path: "/", accepts_gzip: true };
        assert_eq!(respond(&page, &home, || Ok(std::fs::write(page.join("index.html"), "new")?)).body, b"new");
    }

    #[test]
    fn a_hashed_file_is_sent_compressed_and_cached() {
        let page = tempfile::tempdir().unwrap();
        std::fs::write(page.path().join("a-0123456789abcdef.wasm"), "plain").unwrap();
        std::fs::write(page.path().join("a-0123456789abcdef.wasm.gz"), "compressed").unwrap();

        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let get = |accepted: &str| {
            let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            write!(client, "GET /a-0123456789abcdef.wasm?b HTTP/1.1\r\naccept-encoding: {accepted}\r\n\r\n").unwrap();
            handle(&listener.accept().unwrap().0, &|request| respond(page.path(), request, || Ok(()))).unwrap();
            std::io::read_to_string(client).unwrap()
        };

        let sent = get("deflate, gzip");
        assert!(
            sent.contains("Encoding: gzip") && sent.contains("immutable") && sent.ends_with("compressed"),
            "{sent}"
        );
        let sent = get("br, gzip;q=0");
        assert!(!sent.contains("Encoding: gzip") && sent.ends_with("plain"), "{sent}");
    }
}
