//! The browser for a live cluster: reading and producing records, managing topics, and a server that changes.

use std::{
    io::Write,
    process::{Command, Stdio},
};

use serde_json::json;

use crate::{
    page::Page,
    server::{Server, binary},
};

const NONE: [String; 0] = [];
const TABLE: &str = "table[aria-label=Records]";
const RECORD: &str = "section[aria-label=Record]";

/// Runs `kafka-lab` against the cluster of `server`, and returns its output.
pub(crate) fn run(server: &Server, args: &[&str], input: &str) -> String {
    let mut command = Command::new(binary());
    command.args(args).args(["--bootstrap", server.bootstrap.as_ref().expect("a cluster")]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("kafka-lab starts");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("the input is read");
    let output = child.wait_with_output().expect("kafka-lab ends");
    assert!(output.status.success(), "{args:?}");
    String::from_utf8_lossy(&output.stdout).into()
}

pub(crate) async fn until_shown(page: &Page, selector: &str, text: &str) {
    let shown = format!("document.querySelector({})?.innerText ?? ''", json!(selector));
    page.until(text, &shown, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

pub(crate) async fn until_offsets(page: &Page, offsets: impl IntoIterator<Item = i64>) {
    let expected = json!(Vec::from_iter(offsets));
    let shown = "[...document.querySelectorAll('tr[data-offset]')].map(row => Number(row.dataset.offset))";
    page.until(&format!("the offsets {expected}"), shown, |shown| *shown == expected).await;
}

pub(crate) async fn fill(page: &Page, name: &str, text: &str) {
    let typing = format!(
        "function() {{ this.focus(); this.select(); document.execCommand('insertText', false, {}); }}",
        json!(text)
    );
    page.find("textbox", name).await.call(&typing).await;
}

#[tokio::test]
async fn the_map_leads_to_the_topics_on_a_phone() {
    let Some(server) = Server::dev(&["--topic", "orders:1"]) else { return };
    let page = Page::open(&server.url("/#live"), 390, 664).await;

    page.find("link", "Browse topics").await.focus().await;
    page.press("Enter").await;
    until_shown(&page, "table[aria-label=Topics]", "orders").await;
    page.close().await;
}

#[tokio::test]
async fn records_are_found_read_and_produced_again() {
    let Some(server) = Server::dev(&["--topic", "orders:1"]) else { return };
    let page = Page::open(&server.url("/#topic=orders"), 1440, 900).await;
    until_shown(&page, "main", "There are no records here yet").await;
    let order =
        |n: i64| json!({ "key": format!("k{}", n % 40), "value": format!("{{\"id\":{},\"n\":{n}}}", i64::MAX - n) });
    let odd = [
        json!({ "key": "<img src=x>", "value": "a\u{202e}b\u{1b}<b>c</b>" }),
        json!({ "key": "binary", "value_hex": "fffe00", "headers": [["source", "web"]] }),
        json!({ "key": "k0", "value": null }),
    ];
    let lines: String = (0..60).map(order).chain(odd).map(|record| format!("{record}\n")).collect();
    run(&server, &["produce", "orders", "--input", "json"], &lines);

    // The live list is bounded, and shows each kind of content as text.
    until_offsets(&page, (13..63).rev()).await;
    let table = page.text(TABLE).await;
    for text in ["<img src=x>", "a\\u202eb\\u001b<b>c</b>", "Binary, 3 bytes", "Tombstone", "9223372036854775748"] {
        assert!(table.contains(text), "{text} in {table}");
    }
    until_shown(&page, "table[aria-label=Partitions]", "63").await;
    page.press_button("Earlier").await;
    until_offsets(&page, (0..13).rev()).await;

    page.press_button("Oldest").await;
    fill(&page, "Filter", "value.n >=").await;
    until_shown(&page, "main [role=alert]", "The filter is not valid").await;
    fill(&page, "Filter", "value.n >= 58").await;
    until_offsets(&page, [58, 59]).await;
    page.press_button("Open offset 58 of partition 0").await;
    until_shown(&page, RECORD, "\"id\": 9223372036854775749").await;
    assert_eq!(page.axe_violations().await, NONE);
    page.press_button("Follow this key").await;
    until_offsets(&page, [58, 18]).await;

    // A link opens its record, and a copy of it has the same bytes.
    page.goto(&server.url("/#topic=orders&partition=0&offset=61")).await;
    until_shown(&page, RECORD, "ff fe 00").await;
    page.press_button("Edit and produce").await;
    page.press_button("Produce 1 record").await;
    until_shown(&page, "section[aria-label=Produce]", "Produced to orders-0 at offset 63").await;
    let copy = run(&server, &["consume", "orders", "--from", "63", "--count", "1", "--json"], "");
    assert!(["binary", "fffe00", "source", "web"].iter().all(|part| copy.contains(part)), "{copy}");
    page.press_button("Show").await;
    page.until("the copy in the address", "location.hash", |it| it.to_string().contains("record=0:63")).await;
    page.emulate_display(390, 844, &[]).await;
    page.until("no sideways scrolling", "document.documentElement.scrollWidth", |width| width == 390).await;
    page.prefer("dark").await;
    until_shown(&page, RECORD, "ff fe 00").await;
    assert_eq!(page.axe_violations().await, NONE);
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn topics_are_managed_until_the_server_is_read_only() {
    let Some(server) = Server::dev(&[]) else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    page.find("link", "Live cluster").await.focus().await;
    page.press("Enter").await;
    page.press_button("New topic").await;
    fill(&page, "Name", "no spaces").await;
    page.press("Enter").await;
    until_shown(&page, "dialog [role=alert]", "no spaces").await;
    fill(&page, "Name", "carts").await;
    fill(&page, "Partitions", "2").await;
    until_shown(&page, "dialog", "kafka-lab topics create carts --partitions 2").await;
    assert_eq!(page.axe_violations().await, NONE);
    page.press("Enter").await;
    until_shown(&page, "table[aria-label=Partitions]", "-1").await;

    page.press_button("Settings").await;
    page.press_button("Change retention.ms").await;
    fill(&page, "New value", "7200000").await;
    page.press("Enter").await;
    until_shown(&page, "main header", "kept for 2 hours").await;
    page.press_button("Delete topic").await;
    fill(&page, "Name to confirm", "cart").await;
    page.press("Enter").await;
    assert!(run(&server, &["topics", "list"], "").contains("carts"), "the name was not typed in full");
    fill(&page, "Name to confirm", "carts").await;
    page.press("Enter").await;
    until_shown(&page, "main", "There are no topics yet").await;

    // Without a reload, the page follows its server to another cluster and token.
    let Some(other) = Server::dev(&["--topic", "theirs"]) else { return };
    let server = server.replace(&["attach", "--bootstrap", other.bootstrap.as_ref().expect("a cluster")]);
    until_shown(&page, "table[aria-label=Topics]", "theirs").await;
    page.press_button("New topic").await;
    fill(&page, "Name", "mine").await;
    until_shown(&page, "dialog", "--allow-writes").await;
    assert_eq!(page.find("button", "Create topic").await.call("function() { return this.disabled; }").await, true);
    page.press("Escape").await;

    let server = server.replace(&["serve"]);
    until_shown(&page, "main [role=alert]", "Not connected").await;
    page.reload().await;
    until_shown(&page, "main", "kafka-lab dev --http").await;
    page.goto(&server.url("/#course")).await;
    page.find("link", "Handbook").await;
    assert!(page.try_find("link", "Live cluster").await.is_none());
    page.close().await;
}
