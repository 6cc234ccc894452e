//! The browser for a live cluster: dead letters, chosen formats, and the search in the address.

use serde_json::json;

use crate::{
    page::Page,
    server::Server,
    topics::{fill, run, until_offsets, until_shown},
};

const NONE: [String; 0] = [];
const RECORD: &str = "section[aria-label=Record]";

/// Chooses the option with this text in the list `name`.
pub(crate) async fn select(page: &Page, name: &str, text: &str) {
    let choice = format!(
        "function() {{ this.selectedIndex = [...this.options].findIndex(it => it.text == {}); \
         this.dispatchEvent(new Event('change', {{ bubbles: true }})); }}",
        json!(text)
    );
    page.find("combobox", name).await.call(&choice).await;
}

#[tokio::test]
async fn a_dead_letter_is_corrected_and_sent_back_and_a_search_survives_a_reload() {
    let Some(server) = Server::dev(&["--topic", "billing:1", "--topic", "dead:1", "--topic", "counts:2"]) else {
        return;
    };
    let spring = include_str!("../suite/browse/dead-letters.jsonl").lines().next().expect("a record");
    run(&server, &["produce", "billing", "--key", "order-2"], "a\nb\nwhole\n");
    run(&server, &["produce", "dead", "--input", "json"], &format!("{spring}\n{spring}\n"));
    let page = Page::open(&server.url("/#topic=dead"), 1280, 720).await;
    until_shown(&page, "table[aria-label=Records]", "IllegalStateException: cannot process").await;
    page.press_button("Open offset 0 of partition 0").await;
    until_shown(&page, RECORD, "at example.Orders.process(Orders.java:").await;
    page.find("link", "billing-0 offset 2").await;
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);
    assert!(
        page.is_fully_visible(".br-code:not(details *)").await && page.is_fully_visible(".br-exception summary").await
    );
    assert!(page.text("thead").await.contains("Cause"));
    page.press_button("Edit and send back").await;
    until_shown(&page, "section[aria-label=Produce]", "It failed with: IllegalStateException").await;
    assert_eq!(page.find("textbox", "Value").await.call("function() { return this.value; }").await, "whole");
    fill(&page, "Value", "paid").await;
    page.press_button("Produce 1 record").await;
    until_shown(&page, "section[aria-label=Produce]", "Produced to billing-0 at offset 3").await;

    page.press_button("Resend").await;
    until_shown(&page, "dialog", "key order-2, value whole").await;
    page.press_button("The original").await;
    until_shown(&page, "dialog", "To billing-0").await;
    page.find("button", "Send 1 record").await;
    assert_eq!(page.axe_violations().await, NONE);
    page.press_button("Send 1 record").await;
    until_shown(&page, "section[aria-label=Resend]", "Sent 1 record.").await;
    let stored = run(&server, &["consume", "billing", "--exit", "--csv"], "");
    assert!(
        stored.contains("\"paid\"") && stored.matches("whole").count() == 2 && !stored.contains("kafka_dlt"),
        "{stored}"
    );

    let numbers = ["--key-separator", "=", "--key-format", "long", "--value-format", "double", "--partition", "1"];
    run(&server, &[&["produce", "counts"], &numbers[..]].concat(), "42=0.5\n7=1\n42=2.5\n");
    page.goto(&server.url("/#topic=counts")).await;
    page.press_button("Formats").await;
    select(&page, "Key format", "Long").await;
    select(&page, "Value format", "Double").await;
    page.press_button("Apply").await;
    fill(&page, "Filter", "key == 42").await;
    until_offsets(&page, [2, 0]).await;
    page.choose("checkbox", "Latest per key").await;
    until_offsets(&page, [2]).await;
    page.press_button("Open offset 2 of partition 1").await;
    page.until("the record in the address", "location.hash", |it| it.to_string().contains("record=1:2")).await;
    page.reload_document().await;
    until_shown(&page, RECORD, "2.5").await;
    until_offsets(&page, [2]).await;

    // The topic's own link drops the search, and keeps the formats. Murmur2 puts the key 42 into partition 0.
    page.eval("location.hash = 'topic=counts'").await;
    until_offsets(&page, [2, 1, 0]).await;
    page.press_button("Produce").await;
    fill(&page, "Key", "42").await;
    until_shown(&page, "section[aria-label=Produce]", "newest record is in counts-1").await;
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}
