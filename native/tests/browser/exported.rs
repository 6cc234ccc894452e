//! A course that was published with an earlier release survives an export with this one.
//!
//! Each release since 0.7.0 has `lessons/tests/exported-VERSION`, which `recording.rs` writes. It omits the page's files,
//! because a site that is not exported again has its own copy of them.
//!
//! - `sources`: The teacher's course.
//! - `kafka-lab-export.txt`: The list of the files that the release exported.
//! - `published.json`: What its learners have. `storage` is their local storage after the first step of each lesson. Each
//!   of `lessons` has its `directory`, the `address` that resumes it, and the `link` and `embed` that **Share** gave.

use std::{
    fs,
    io::{self, BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::Command,
    thread,
};

use lab_lessons::{course::LessonFiles, format::model::Lesson};
use serde_json::Value;

use crate::{
    kept::load,
    learner::{Learner, PLACE},
    page::Page,
    server::{binary, has_browser_and_page},
    site::until_text,
};

pub(crate) const MANIFEST: &str = "kafka-lab-export.txt";

/// Runs `kafka-lab lesson ARGS` in `directory`.
pub(crate) fn lesson_command(directory: &Path, args: &[&str]) {
    let output = Command::new(binary()).arg("lesson").args(args).current_dir(directory).output().unwrap();
    assert!(output.status.success(), "{args:?} in {directory:?}: {output:?}");
}

pub(crate) fn read_lesson(directory: &Path) -> Lesson {
    Lesson::read(&LessonFiles::open(directory, lab_catalog::files::read_text).unwrap())
        .unwrap_or_else(|mistakes| panic!("{mistakes:#?}"))
}

/// Serves the files of `site` below `/kafka/`, as a static web host would. Returns the scheme and host.
pub(crate) fn host(site: &Path) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    let site = site.to_owned();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let site = site.clone();
            thread::spawn(move || respond(&client, &site));
        }
    });
    origin
}

fn respond(mut client: &TcpStream, site: &Path) -> io::Result<()> {
    let lines = BufReader::new(client).lines().map_while(Result::ok);
    let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
    let name = head.first().and_then(|line| line.split([' ', '?']).nth(1)?.strip_prefix("/kafka/"));
    let file = name.map(|name| site.join(if name.is_empty() { "index.html" } else { name }));
    let Some(file) = file.filter(|file| file.is_file()) else {
        return client.write_all(b"HTTP/1.0 404 Not Found\r\n\r\n");
    };

    let kind = match file.extension().and_then(|extension| extension.to_str()) {
        Some("html") => "text/html",
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        _ => "application/octet-stream",
    };
    write!(client, "HTTP/1.0 200 OK\r\nContent-Type: {kind}\r\n\r\n")?;
    client.write_all(&fs::read(file)?)
}

fn releases() -> Vec<PathBuf> {
    let mut paths = crate::checkout::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/../lessons/tests"));
    paths.retain(|path| path.file_name().unwrap().to_string_lossy().starts_with("exported-"));
    assert!(!paths.is_empty());
    paths
}

/// Exports the sources of `release` over a stand-in for its own export in `site`, and asserts that none of that is left.
fn export_again(release: &Path, site: &Path) {
    fs::copy(release.join(MANIFEST), site.join(MANIFEST)).unwrap();
    let manifest = fs::read_to_string(site.join(MANIFEST)).unwrap();
    for name in manifest.lines().skip(1) {
        fs::write(site.join(name), "earlier").unwrap();
    }

    lesson_command(release, &["check", "sources"]);
    lesson_command(release, &["export", "sources", "--out", site.to_str().unwrap()]);
    for path in crate::checkout::entries(site) {
        assert!(fs::read(&path).unwrap() != b"earlier", "{path:?} of {release:?} was left behind");
    }
}

#[tokio::test]
async fn courses_of_releases_export_again_and_keep_their_addresses_and_progress() {
    if !has_browser_and_page() {
        return;
    }
    for release in releases() {
        let site = tempfile::tempdir().unwrap();
        export_again(&release, site.path());
        let origin = host(site.path());
        let published: Value = serde_json::from_slice(&fs::read(release.join("published.json")).unwrap()).unwrap();

        let page = Page::open(&format!("{origin}/kafka/"), 1366, 650).await;
        until_text(&page, ".co-head", "Kafka for our team").await;
        for entry in published["lessons"].as_array().unwrap() {
            let lesson = read_lesson(&release.join("sources").join(entry["directory"].as_str().unwrap()));
            let url = |field: &str| format!("{origin}{}", entry[field].as_str().unwrap());

            load(&page, &url("embed")).await;
            page.press_button("Start").await;
            until_text(&page, ".em-text h2", lesson.words.heading(&format!("step.{}", lesson.steps[0].name))).await;

            // An embedded view writes no progress, so it cannot undo this.
            page.eval(&format!("localStorage.clear(); void Object.assign(localStorage, {})", published["storage"]))
                .await;
            page.goto(&url("address")).await;
            until_text(&page, ".ls-place h1", &lesson.words.title).await;
            page.until("the stored step", PLACE, |place| *place == format!("Step 2 of {}", lesson.steps.len())).await;

            load(&page, &url("embed")).await;
            page.eval("localStorage.clear()").await;
            page.goto(&url("link")).await;
            Learner::of(&page, lesson, 1366).await.go_to(1).await;
        }

        page.until("the image", "document.querySelector('.ls-takeaway img')?.naturalWidth", |width| width == 7).await;
        assert_eq!(page.console_errors().await, Vec::<String>::new());
        page.close().await;
    }
}
