//! The addresses that earlier releases gave out still open: links, embedded views, plain pages and searches.
//!
//! Each release since 0.5.0 has these files in `web/testdata`, which `recording.rs` writes. They have the addresses of the
//! release's own page, without the scheme and host. A `.txt` file has one on each line.
//!
//! - `VERSION-links.txt`: The links that **Share** gives for a lesson's step, for the Sandbox after `kill 1`, and for a
//!   rerun of that session with another setting. From 0.6.0, also for sessions with the release's new actions and
//!   scenario keys. Broker 1 is down at the end of every session.
//! - `VERSION-embedded.txt`: The `src` of its `<iframe>` for the first three, a free step and an incident. A session
//!   has the scene `replication`, or none for the map, and ends after the broker is fenced. If a view has captions, the
//!   first is at its start.
//! - `VERSION-plain-pages.txt`: Each `path` in the list that `embed.html#plain=` shows after **Start**.
//! - `VERSION-search.json`: The `address` of the latest record with `key == 42` among those that the test produces, and
//!   the `storage` entry with the topic's formats.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::PathBuf,
};

use lab_lessons::{course::merged, format::model::Lesson};
use lab_sim::sim::Session;
use serde_json::{Value, json};

use crate::{
    learner::PLACE,
    page::Page,
    server::Server,
    site::{seek, until_text},
    topics::{run, until_offsets},
};

const NONE: [&str; 0] = [];

/// Returns the files of `web/testdata` whose names have this `ending`, of which each release has one.
pub(crate) fn fixtures(ending: &str) -> BTreeSet<PathBuf> {
    // Chromium does not read a file whose path contains `..`.
    let directory = fs::canonicalize(concat!(env!("CARGO_MANIFEST_DIR"), "/../web/testdata")).unwrap();
    let paths = crate::checkout::entries(directory).into_iter();
    let found = BTreeSet::from_iter(paths.filter(|path| path.to_string_lossy().ends_with(ending)));
    assert!(!found.is_empty(), "no fixture ends in {ending}");
    found
}

/// Waits until the page shows the lesson and step that a release called `lesson` and `step`.
pub(crate) async fn until_step(page: &Page, lesson: &str, step: &str) {
    let (lesson, index) = current_step(lesson, step);
    until_text(page, ".ls-place h1", &lesson.words.title).await;

    let place = format!("Step {} of {}", index + 1, lesson.steps.len());
    page.until(&place, PLACE, |shown| *shown == place).await;
}

fn current_step(lesson: &str, step: &str) -> (Lesson, usize) {
    let current = lab_lessons::course::lesson(lesson).expect(lesson);
    let index = current.steps.iter().position(|it| it.name == merged::step(lesson, step)).expect(step);
    (current, index)
}

fn lines(ending: &str) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for path in fixtures(ending) {
        let text = fs::read_to_string(&path).unwrap();
        assert!(!text.is_empty(), "{path:?} is empty");
        lines.extend(text.lines().map(str::to_owned));
    }
    lines
}

/// Returns the decoded values of `name` in the fragment of `address`.
fn values(address: &str, name: &str) -> Vec<String> {
    let (_, fragment) = address.split_once('#').expect(address);
    let pairs = url::form_urlencoded::parse(fragment.as_bytes());
    pairs.filter(|(key, _)| key == name).map(|(_, value)| value.into_owned()).collect()
}

fn value(address: &str, name: &str) -> String {
    values(address, name).pop().unwrap_or_else(|| panic!("{address} has no {name}"))
}

/// Opens `url` in a new document, even if only its fragment differs, and does not wait for `window.lab`.
pub(crate) async fn load(page: &Page, url: &str) {
    page.eval(&format!("history.replaceState(null, '', {})", json!(url))).await;
    page.reload_document().await;
}

#[tokio::test]
async fn links_of_releases_open_at_their_place() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    for address in lines("-links.txt") {
        page.goto(&server.url(&address)).await;
        let Some(link) = address.strip_prefix("/#s=").and_then(|rest| rest.split('&').next()) else {
            until_step(&page, &value(&address, "lesson"), &value(&address, "step")).await;
            continue;
        };

        let cursor = Session::from_link(link).expect(link).cursor;
        page.until(&address, "lab.view().at", |at| *at == cursor.0).await;
        assert_eq!(page.eval("lab.view().nodes.find(node => node.id == 1).process").await, "down", "{address}");
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn embedded_views_of_releases_play() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 900, 720).await;
    for address in lines("-embedded.txt") {
        load(&page, &server.url(&address)).await;
        assert_eq!(page.text("h1").await, value(&address, "title"));

        page.press_button("Start").await;
        page.until(&address, "!!document.querySelector('.em-stage, [role=alert]')", |it| it == true).await;
        assert_eq!(page.text("[role=alert]").await, "", "{address}");

        page.press_button("Rewind").await;
        if address.contains("#s=") {
            assert_plays_session(&page, &address).await;
        } else {
            assert_plays_step(&page, &address).await;
        }
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

async fn assert_plays_session(page: &Page, address: &str) {
    let clock = |name| format!("{:.1} s", value(address, name).parse::<f64>().unwrap());
    assert_eq!(page.text(".ls-clock").await, clock("from"), "{address}");
    assert!(!page.text(".em-stage").await.contains("fenced"), "{address}");

    let shown = page.eval("document.querySelector('[data-scene]').dataset.scene").await;
    if let Some(scene) = values(address, "scene").pop() {
        assert_eq!(shown, scene, "{address}");
        assert!(page.text(".cl-heading b").await.contains(&value(address, "partition")), "{address}");
    } else {
        assert_eq!(shown, "cluster", "{address}");
    }

    seek_to_end(page, address).await;
    until_text(page, ".ls-clock", &clock("until")).await;
    until_text(page, ".em-stage", "fenced").await;
}

async fn assert_plays_step(page: &Page, address: &str) {
    let (lesson, index) = current_step(&value(address, "lesson"), &value(address, "step"));
    assert_eq!(page.text("h1").await, lesson.words.title, "{address}");
    if values(address, "caption").is_empty() {
        until_text(page, ".em-text h2", lesson.words.heading(&format!("step.{}", lesson.steps[index].name))).await;
    }

    seek_to_end(page, address).await;
}

/// Moves a view from its start to its end, and asserts that they have the first and the last caption of `address`.
async fn seek_to_end(page: &Page, address: &str) {
    let captions = values(address, "caption");
    let text = |caption: Option<&String>| caption.map_or("", |it| it.split_once(':').unwrap().1).to_owned();
    assert_eq!(page.text(".em-caption").await, text(captions.first()), "{address}");

    seek(page, "End").await;
    page.until("the end", "document.querySelector('.ls-slider').style.cssText", |it| it.to_string().contains("100.0%"))
        .await;
    assert_eq!(page.text(".em-caption").await, text(captions.last()), "{address}");
}

/// Opens the list of the plain pages, and returns their paths.
pub(crate) async fn plain_pages(page: &Page, server: &Server) -> BTreeSet<String> {
    load(page, &server.url("/embed.html#plain=")).await;
    page.press_button("Start").await;
    let list = page.until("the list", "document.querySelector('[data-plain]')?.textContent", Value::is_string).await;
    let list = list.as_str().unwrap();
    let pages: Vec<Value> = serde_json::from_str(list).expect(list);
    pages.iter().map(|page| page["path"].as_str().unwrap().to_owned()).collect()
}

/// Tests the list from which `cargo xtask site` writes the pages, because writing them takes too long for CI.
#[tokio::test]
async fn plain_pages_of_releases_keep_their_paths() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 900, 720).await;
    let current = plain_pages(&page, &server).await;

    let released = lines("-plain-pages.txt");
    let gone = Vec::from_iter(released.difference(&current));
    assert!(gone.is_empty(), "other sites link to these paths; keep them in web/src/pages/plain/catalog.rs: {gone:?}");

    let one_of_each_kind = BTreeMap::from_iter(released.iter().map(|path| (path.split('/').next(), path)));
    for path in one_of_each_kind.values() {
        page.eval(&format!("location.hash = 'plain={path}'")).await;
        let article = format!("document.querySelector('[data-plain=\"{path}\"] article')?.textContent ?? ''");
        page.until(path, &article, |text| text != "").await;
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

/// Starts a cluster with the records that the searches of releases look for.
pub(crate) fn cluster_with_counts() -> Option<Server> {
    let server = Server::dev(&["--topic", "counts:2"])?;
    let produce = "produce counts --key-separator = --key-format long --value-format double --partition 1";
    run(&server, &Vec::from_iter(produce.split(' ')), "42=0.5\n7=1\n42=2.5\n");
    Some(server)
}

#[tokio::test]
async fn searches_and_stored_formats_of_releases_find_their_records() {
    let Some(server) = cluster_with_counts() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    for path in fixtures("-search.json") {
        let search: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
        page.eval("localStorage.clear()").await;
        load(&page, &server.url(search["address"].as_str().unwrap())).await;
        until_text(&page, "section[aria-label=Record]", "2.5").await;
        until_offsets(&page, [2]).await;

        // This address names no formats, so only the stored ones can decode the key.
        page.eval(&format!("localStorage.clear(); void Object.assign(localStorage, {})", search["storage"])).await;
        load(&page, &server.url("/#topic=counts&filter=key%20%3D%3D%2042")).await;
        until_offsets(&page, [2, 0]).await;
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}
