//! Browser tests of offline use: which files the service worker caches, which it never caches, and how a newer build
//! replaces them. Also covers exporting and importing a learner's progress.

use std::path::Path;

use serde_json::json;

use crate::{page::Page, server::Server};

/// Script that lists the paths in the service worker's cache.
const CACHED_PATHS: &str =
    "caches.open('kafka-lab-page').then(c => c.keys()).then(all => all.map(r => new URL(r.url).pathname))";

async fn until_cached(page: &Page) -> Vec<String> {
    let kept = page
        .until("the page is kept", CACHED_PATHS, |kept| {
            kept.as_array().is_some_and(|all| all.iter().any(|path| path == "/"))
        })
        .await;
    page.until("its keeper at work", "navigator.serviceWorker.controller?.state", |state| state == "activated").await;
    kept.as_array().into_iter().flatten().filter_map(|path| path.as_str().map(String::from)).collect()
}

#[tokio::test]
async fn a_failed_download_is_reported() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/"), 1440, 900, json!({})).await;
    page.before_each_load("window.fetch = async () => new Response('')").await;
    page.reload_document().await;
    let alert = "document.querySelector('[role=alert]')?.innerText ?? ''";
    page.until("an alert", alert, |text| text.to_string().contains("did not load")).await;
    page.close().await;
}

#[tokio::test]
async fn a_reload_without_a_network_works() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/"), 1440, 900, json!({})).await;
    let kept = until_cached(&page).await;
    assert!(kept.iter().any(|path| path.ends_with(".wasm")), "{kept:?}");
    assert!(!kept.iter().any(|path| path.starts_with("/api") || path == "/metrics"), "{kept:?}");
    let (lesson, live) = (server.url("/#lesson=keys"), server.url("/#live"));
    // Stopping the server simulates going offline.
    drop(server);
    page.reload().await;
    page.find("main", "Cluster").await;
    // A lesson that was never opened is also available offline.
    page.goto(&lesson).await;
    page.until("a lesson", "document.querySelector('[aria-label=Lesson] h1')?.innerText ?? ''", |h| {
        h == "Partitions, keys and ordering"
    })
    .await;
    // API requests are not served from the cache.
    let request = "fetch('/api/session').then(r => 'answered ' + r.status, () => 'nobody')";
    assert_eq!(page.eval(request).await, "nobody");
    page.goto(&live).await;
    page.until("the page says so", "document.querySelector('#cluster').innerText", |text| {
        text.as_str().is_some_and(|text| !text.contains("Broker 1"))
    })
    .await;
    page.close().await;
}

/// JavaScript that delays the download of the program until the test calls `release()`.
pub(crate) const HOLD_BACK: &str = "{ const get = fetch, held = new Promise(go => (window.release = go)); \
    window.fetch = (url, ...rest) => (/wasm$/.test(url) ? held : Promise.resolve()).then(() => get(url, ...rest)); }";

#[tokio::test]
async fn the_first_screen_shows_the_download() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/"), 1440, 900, json!({})).await;
    let heading = "(it => [it.textContent, it.getBoundingClientRect().top])(document.querySelector('h1'))";
    let of_program = page.eval(heading).await;
    page.before_each_load(HOLD_BACK).await;
    page.reload_document().await;
    page.find("progressbar", "Download").await;
    assert_eq!(page.eval(heading).await, of_program, "the heading stays in place when the program starts");
    page.eval("window.bar = document.querySelector('progress'); release()").await;
    page.press_button("Kill the leader").await;
    page.until("a full bar", "Math.round(100 * bar.value)", |percent| percent == 100).await;
    page.close().await;
}

/// JavaScript that leaves the first `stalls` requests for each address without a response. The page's long timers
/// run a hundred times faster, up to `fast_ms`.
fn stall(stalls: u32, fast_ms: u32) -> String {
    format!(
        "{{ const get = fetch, wait = setTimeout, seen = {{}}; \
        window.fetch = (url) => ((seen[url] = (seen[url] ?? 0) + 1) <= {stalls} ? new Promise(() => {{}}) : get(url)); \
        window.setTimeout = (work, ms) => wait(work, ms >= 10000 && ms <= {fast_ms} ? ms / 100 : ms); }}"
    )
}

#[tokio::test]
async fn a_stalled_download_is_repeated_and_then_reported() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#interview"), 1440, 900).await;
    page.eval(&stall(2, 60_000)).await;
    page.press_button("Begin").await;
    page.wait_across_reloads("did not load. Check your connection and try again.").await;

    page.reload().await;
    page.eval(&stall(1, 10_000)).await;
    page.press_button("Begin").await;
    page.find("button", "Skip question").await;
    page.close().await;
}

/// Tests that the page from the server replaces a cached page from another build, as needed after an upgrade of the
/// binary.
#[tokio::test]
async fn a_new_page_replaces_the_one_that_is_kept() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/"), 1440, 900, json!({})).await;
    until_cached(&page).await;
    // Put a page from another build in the cache.
    let old = "caches.open('kafka-lab-page').then(async c => { \
        const old = (await (await c.match('/')).text()).replace('<title>Kafka Lab', '<title>Old'); \
        await c.put('/', new Response(old, { headers: { 'content-type': 'text/html' } })); return document.title; })";
    assert_eq!(page.eval(old).await, "Kafka Lab");
    page.reload().await;
    assert_eq!(page.eval("document.title").await, "Kafka Lab", "the server's page comes first");
    let title = "caches.match('/').then(kept => kept.text()).then(text => text.includes('<title>Old'))";
    page.until("the new one is kept", title, |old| old == false).await;
    page.close().await;
}

#[tokio::test]
async fn the_page_can_be_installed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/"), 1440, 900, json!({})).await;
    let manifest = "fetch(document.querySelector('link[rel=manifest]').href).then(r => r.json())";
    let manifest = page.eval(manifest).await;
    assert_eq!((&manifest["display"], &manifest["start_url"]), (&json!("standalone"), &json!("./")));
    for icon in manifest["icons"].as_array().expect("icons") {
        let size = "fetch('SRC').then(r => r.blob()).then(createImageBitmap).then(i => `${i.width}x${i.height}`)";
        let size = page.eval(&size.replace("SRC", icon["src"].as_str().unwrap_or_default())).await;
        assert_eq!(size, icon["sizes"]);
    }
    assert_eq!(page.install_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn progress_goes_out_and_in_as_a_file() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open_with(&server.url("/#scenario=sandbox"), 1440, 900, json!({})).await;
    let saved = json!({ "lessons": { "keys": { "step": 3, "passed": true } } }).to_string();
    page.eval(&format!("localStorage['kafka-lab.learner'] = {}", json!(saved))).await;
    page.reload().await;
    let settings = async || {
        page.press_in_menu("More actions", "Settings").await;
        page.find("link", "Save as a file").await
    };
    let file = settings().await.call("function() { return decodeURIComponent(this.href.split(',')[1]); }").await;
    let file = file.as_str().expect("text");
    assert!(file.contains("\"kafka_lab_progress\": 1") && file.contains("\"keys\""), "{file}");

    let dir = tempfile::tempdir().expect("a folder");
    let message = "[...document.querySelectorAll('.dialog [role=status]')].map(e => e.innerText).join('')";
    let add = async |name: &str, text: &str| {
        let path = dir.path().join(name);
        std::fs::write(&path, text).expect("it is written");
        choose(&page, &path).await;
        let about =
            page.until(name, message, |text| text.as_str().is_some_and(|t| t.contains("Added") || t.contains(name)));
        about.await.as_str().unwrap_or_default().to_owned()
    };
    // Importing a file that is not a progress file deletes nothing.
    let bad = add("holiday.json", "{\"beach\": true}").await;
    assert!(bad.contains("holiday.json was not imported") && bad.contains("Nothing has changed"), "{bad}");
    assert_eq!(page.eval("JSON.parse(localStorage['kafka-lab.learner']).lessons.keys.passed").await, true);

    // Importing into a browser that has progress in another lesson merges the two.
    page.eval("localStorage['kafka-lab.learner'] = JSON.stringify({ lessons: { isr: { step: 1, passed: true } } })")
        .await;
    let good = add("progress.json", file).await;
    assert!(good.contains("2 lessons done"), "{good}");
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.screenshot("progress").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

async fn choose(page: &Page, file: &Path) {
    page.choose_file("input[type=file]", file).await;
}
