//! The page without a network: what a browser keeps, what it never keeps, and that a newer page replaces it. And a learner's
//! progress, which leaves the browser as a file and comes back.

#[path = "browser/page.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod page;
#[path = "browser/server.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod server;

use std::path::Path;

use page::Page;
use serde_json::json;
use server::Server;

/// What the browser has kept, by path.
const KEPT: &str =
    "caches.open('kafka-lab-page').then(c => c.keys()).then(all => all.map(r => new URL(r.url).pathname))";

async fn until_kept(page: &Page) -> Vec<String> {
    let kept = page
        .until("the page is kept", KEPT, |kept| kept.as_array().is_some_and(|all| all.iter().any(|path| path == "/")))
        .await;
    page.until("its keeper at work", "navigator.serviceWorker.controller?.state", |state| state == "activated").await;
    kept.as_array().into_iter().flatten().filter_map(|path| path.as_str().map(String::from)).collect()
}

#[tokio::test]
async fn browser_a_program_that_does_not_arrive_is_said() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    page.before_each_load("window.fetch = async () => new Response('')").await;
    page.reload_document().await;
    let alert = "document.querySelector('[role=alert]')?.innerText ?? ''";
    page.until("an alert", alert, |text| text.to_string().contains("did not arrive")).await;
    page.close().await;
}

#[tokio::test]
async fn browser_a_reload_without_a_network_works() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    let kept = until_kept(&page).await;
    assert!(kept.iter().any(|path| path.ends_with(".wasm")), "{kept:?}");
    assert!(!kept.iter().any(|path| path.starts_with("/api") || path == "/metrics"), "{kept:?}");
    let (lesson, live) = (server.url("/#lesson=keys"), server.url("/#live"));
    // Its server is the network.
    drop(server);
    page.reload().await;
    page.find("main", "Cluster").await;
    // Never opened before, and here all the same.
    page.goto(&lesson).await;
    page.until("a lesson", "document.querySelector('[aria-label=Lesson] h1')?.innerText ?? ''", |h| {
        h == "Keys decide the partition"
    })
    .await;
    // Nobody answers for a running cluster.
    let asked = "fetch('/api/session').then(r => 'answered ' + r.status, () => 'nobody')";
    assert_eq!(page.eval(asked).await, "nobody");
    page.goto(&live).await;
    page.until("the page says so", "document.querySelector('#cluster').innerText", |text| {
        text.as_str().is_some_and(|text| !text.contains("Broker 1"))
    })
    .await;
    page.close().await;
}

/// The program comes as two files. The first screen would stand still for as long as it waits for the second.
#[tokio::test]
async fn browser_the_first_screen_needs_the_first_file_only() {
    let Some(server) = Server::serve() else { return };
    let asked = "performance.getEntriesByType('resource').filter(e => e.name.includes('_later-')).length";
    for (width, height) in [(1440, 900), (390, 844)] {
        let page = Page::open(&server.url("/"), width, height).await;
        page.find("main", "Cluster").await;
        page.until("the second file", asked, |asked| asked.as_i64() > Some(0)).await;
        // Once more, and now it does not come by itself, however fast the network is.
        page.before_each_load("WebAssembly.compileStreaming = () => new Promise(() => {})").await;
        page.eval("sessionStorage.clear()").await;
        page.reload().await;
        page.rest().await;
        // The numbers are those of target/wasm-bindgen/later.txt. What the first screen needs belongs to `FIRST_TOO` of xtask's split.rs.
        let waited = page.eval("performance.getEntriesByName('waits').map(e => e.detail)").await;
        assert_eq!(waited, json!([]), "functions that the first screen waits for, {width} pixels wide");
        page.close().await;
    }
}

/// The page as files that any server sends: with `older` and then without, as when a new binary runs.
#[tokio::test]
async fn browser_a_new_page_replaces_the_one_that_is_kept() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    until_kept(&page).await;
    // A page of another build is kept in its place.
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
async fn browser_the_page_can_be_installed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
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
async fn browser_progress_goes_out_and_in_as_a_file() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    let memory = json!({ "lessons": { "keys": { "step": 3, "passed": true } } }).to_string();
    page.eval(&format!("localStorage['kafka-lab.learner'] = {}", json!(memory))).await;
    page.reload().await;
    let settings = async || {
        page.find("button", "Settings").await.focus().await;
        page.press("Enter").await;
        page.find("link", "Save as a file").await
    };
    let file = settings().await.call("function() { return decodeURIComponent(this.href.split(',')[1]); }").await;
    let file = file.as_str().expect("text");
    assert!(file.contains("\"kafka_lab_progress\": 1") && file.contains("\"keys\""), "{file}");

    let dir = tempfile::tempdir().expect("a folder");
    let said = "[...document.querySelectorAll('.dialog [role=status]')].map(e => e.innerText).join('')";
    let add = async |name: &str, text: &str| {
        let path = dir.path().join(name);
        std::fs::write(&path, text).expect("it is written");
        choose(&page, &path).await;
        let about =
            page.until(name, said, |text| text.as_str().is_some_and(|t| t.contains("Added") || t.contains(name)));
        about.await.as_str().unwrap_or_default().to_owned()
    };
    // What is no progress takes nothing away.
    let bad = add("holiday.json", "{\"beach\": true}").await;
    assert!(bad.contains("holiday.json was not taken") && bad.contains("Nothing has changed"), "{bad}");
    assert_eq!(page.eval("JSON.parse(localStorage['kafka-lab.learner']).lessons.keys.passed").await, true);

    // Another browser knows of another lesson, and learns of this one.
    page.eval("localStorage['kafka-lab.learner'] = JSON.stringify({ lessons: { isr: { step: 1, passed: true } } })")
        .await;
    let good = add("progress.json", file).await;
    assert!(good.contains("2 lessons done"), "{good}");
    assert_eq!(page.serious().await, Vec::<String>::new());
    page.screenshot("progress").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

async fn choose(page: &Page, file: &Path) {
    page.choose_file("input[type=file]", file).await;
}
