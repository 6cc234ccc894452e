//! The ways into the course from outside: an embedded view in an article, a pasted error, a mistyped link, and the plain
//! pages. `cargo xtask site --check` crawls the whole written site.

use std::{
    io::{Read, Write},
    net::TcpStream,
};

use serde_json::{Value, json};

use crate::{page::Page, server::Server};

const NONE: [&str; 0] = [];
/// Counts the requests for the module as they begin. The browser's own list has a request only once it has ended.
const COUNT_MODULES: &str = "{ const real = fetch; window.modules = 0; \
    fetch = (...args) => (modules += String(args[0]).endsWith('.wasm'), real(...args)); }";
const STORED: &str = "JSON.stringify([{ ...localStorage }, { ...sessionStorage }])";
const CAPTION: &str = "document.querySelector('.em-caption')?.textContent";

pub(crate) async fn until_text(page: &Page, selector: &str, text: &str) {
    let shown = format!("document.querySelector({})?.textContent ?? ''", json!(selector));
    page.until(text, &shown, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

/// Opens `url`, which has no `window.lab` for [`Page::goto`] to wait for.
async fn open_view(page: &Page, url: &str) {
    page.eval(&format!("location.href = {}", json!(url))).await;
    page.find("button", "Start").await;
}

pub(crate) async fn seek(page: &Page, key: &str) {
    page.find("slider", "Time").await.focus().await;
    page.press(key).await;
}

fn response_head(server: &Server, path: &str) -> String {
    let host = server.url("").replace("http://", "");
    let mut stream = TcpStream::connect(&host).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.split("\r\n\r\n").next().unwrap().to_lowercase()
}

#[tokio::test]
async fn share_gives_a_view_that_plays_a_run_or_a_step_and_touches_no_progress() {
    let Some(server) = Server::serve() else { return };
    assert!(response_head(&server, "/").contains("x-frame-options: deny"));
    let head = response_head(&server, "/embed.html");
    assert!(head.contains("200 ok") && !head.contains("x-frame-options"), "{head}");

    let page = Page::open(&server.url("/#scenario=sandbox"), 900, 720).await;
    page.act("kill 1; wait 12s").await;
    page.press_button("Share").await;
    let markup = "<img src=x onerror=alert(1)> & **fenced**";
    for text in ["Broker 1 is killed.", markup] {
        page.press_button("Add a caption").await;
        page.paste(text).await;
    }
    assert_eq!(page.axe_violations().await, NONE);
    let source = "new DOMParser().parseFromString(document.querySelector('.sh-frame').textContent, 'text/html') \
                  .querySelector('iframe').src";
    let address = page.eval(source).await.as_str().unwrap().to_owned();
    assert!(address.ends_with(concat!("&release=", env!("CARGO_PKG_VERSION"))), "{address}");

    let stored = page.eval(STORED).await;
    page.before_each_load(COUNT_MODULES).await;
    open_view(&page, &address).await;
    page.until("the first screen's script", "document.readyState", |state| state == "complete").await;
    assert_eq!(page.eval("modules").await, 0);
    page.press_button("Start").await;
    assert_eq!(page.eval("modules").await, 1);
    page.until("the first caption", CAPTION, |text| text == "Broker 1 is killed.").await;
    seek(&page, "End").await;
    page.until("the end", "document.querySelector('[aria-label=Time]').value", |percent| percent == "100").await;
    assert_eq!(page.eval(&format!("[{CAPTION}, document.images.length]")).await, json!([markup, 0]));
    until_text(&page, ".em-stage", "fenced").await;
    page.press_button("Rewind").await;
    assert_eq!(page.eval(CAPTION).await, "Broker 1 is killed.");
    assert!(!page.text(".em-stage").await.contains("fenced"));
    assert_eq!(page.eval("document.querySelector('.em-notice')").await, Value::Null);

    page.eval("location.hash = 'lesson=isr&step=tune'").await;
    until_text(&page, ".em-text", "The picture shows one solution").await;
    page.eval("(menu => { menu.value = 16; menu.dispatchEvent(new Event('change', { bubbles: true })); })(document.querySelector('select'))").await;
    until_text(&page, ".em-result", "Shorter stalls").await;

    // A closing question is the step that a lesson saves most about.
    page.eval("location.hash = 'lesson=isr&step=when'").await;
    until_text(&page, ".em-text", "When does the follower leave the ISR?").await;
    page.eval("location.hash = 'lesson=isr&step=shrink&release=0.0.1'").await;
    until_text(&page, ".em-notice", "made with Kafka Lab 0.0.1").await;
    seek(&page, "End").await;
    until_text(&page, ".em-result", "The ISR shrinks").await;
    let back = page.find("link", "Open in Kafka Lab").await.call("function() { return this.href }").await;
    assert_eq!(back, server.url("/#lesson=isr&step=shrink&release=0.0.1"));
    assert_eq!(page.axe_violations().await, NONE);
    page.eval("location.hash = 'live'").await;
    until_text(&page, "[role=alert]", "either a lesson or a shared session").await;
    assert_eq!(page.eval(STORED).await, stored);

    // The same document renders the site's plain pages.
    for (path, text) in [
        ("lessons/isr", "up to one and a half times"),
        ("errors/local-queue-full", "Reproduce it"),
        ("errors/unknown-magic-byte", "deadLetters.send(letter).get()"),
    ] {
        page.eval(&format!("location.hash = 'plain={path}'")).await;
        until_text(&page, &format!("[data-plain='{path}'] article"), text).await;
    }

    page.goto(back.as_str().unwrap()).await;
    until_text(&page, ".say", "made with Kafka Lab 0.0.1").await;
    let covered = "[...document.querySelectorAll('.ui-header a')].filter(it => (box => \
        document.elementFromPoint(box.right - 2, box.y + box.height / 2)?.closest('.say'))(it.getBoundingClientRect())).length";
    assert_eq!(page.eval(covered).await, 0, "the notice covers links of the header");
    until_text(&page, ".ls-prose h2", "What ends the wait?").await;
    page.press_button("Share").await;
    until_text(&page, ".sh-frame", "embed.html#lesson=isr&amp;step=shrink&amp;").await;
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn a_pasted_stack_trace_and_a_mistyped_lesson_lead_to_their_pages() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1280, 800).await;
    assert_eq!(page.eval("document.title").await, "Course · Kafka Lab");
    let frames = "\tat com.example.shop.OrderService.publish(OrderService.java:42)\n".repeat(60);
    let trace = format!(
        "2026-03-01 10:15:02 ERROR o.s.k.s.LoggingProducerListener : Send failed\n{frames}Caused by: \
         org.apache.kafka.common.errors.TimeoutException: Topic shop.orders-v2 not present in metadata after 5000 ms."
    );
    page.find("searchbox", "Search").await.focus().await;
    page.paste(&trace).await;
    until_text(&page, "[aria-label='Search results'] a", "not present in metadata").await;
    page.press("Enter").await;
    page.find("button", "Copy the command").await;
    assert_eq!(page.eval("document.title").await, "Topic not present in metadata after 60000 ms · Kafka Lab");
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    page.find("searchbox", "Search").await.call("function() { this.focus(); this.select(); }").await;
    page.paste("install").await;
    until_text(&page, "[aria-label='Search results'] a", "real cluster").await;
    page.press("Enter").await;
    until_text(&page, "main", "cargo xtask up").await;
    let notices =
        page.find("link", "third-party licence notices").await.call("function() { return this.pathname; }").await;
    assert!(response_head(&server, notices.as_str().expect("a path")).contains("text/plain"));

    page.goto(&server.url("/#lesson=kill-the-laeder")).await;
    until_text(&page, ".say", "the nearest is \"kill-the-leader\"").await;
    page.eval("document.querySelector('.say a').click()").await;
    let title = format!("{} · Kafka Lab", lab_lessons::course::entry("kill-the-leader").unwrap().title);
    page.until("the lesson's title", "document.title", |shown| *shown == title).await;
    page.close().await;
}
