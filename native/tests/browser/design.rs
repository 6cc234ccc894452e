//! Browser test of a system-design exercise, by keyboard: a wrong design, the reference design, and a reload.

use serde_json::json;

use crate::{page::Page, server::Server};

const NONE: Vec<String> = Vec::new();
const SELECTED: &str = "[...document.querySelectorAll('form label:has(:checked)')].map(label => label.textContent)";
const FOCUSED: &str = "document.activeElement.textContent";

/// The recommended design for the exercise `notifications`, as (title of a design decision, label of the option to
/// pick).
const REFERENCE: [(&str, &str); 7] = [
    ("Record key of the campaign", "Recipient"),
    ("Partitions", "6"),
    ("Producer acks", "all"),
    ("Offset commits", "After every message (max.poll.records=1)"),
    ("A message that fails", "Moves through two retry topics"),
    ("After its last attempt", "Send it to a dead-letter topic"),
    ("Login codes", "Have their own topic and sender"),
];

/// Presses "Run the design" in a system-design exercise, and waits until the keyboard focus is on the result with this
/// `heading`.
async fn run(page: &Page, heading: &str) {
    page.press_button("Run the design").await;
    page.until("the result", FOCUSED, |text| text == heading).await;
}

#[tokio::test]
async fn a_design_is_judged_by_its_run_and_survives_a_reload() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#design=notifications"), 1440, 900).await;
    for (title, label) in REFERENCE {
        page.find("group", title).await;
        page.choose("radio", label).await;
    }
    page.choose("radio", "Share the topic messages").await;
    run(&page, "5 of 6 requirements held").await;
    assert_eq!(page.text(".is-failed h3").await, "The login code is sent within 2 s.");
    assert!(page.text(".sd-cause").await.starts_with("On the shared topic"));
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    page.find("link", "Open this run in the Sandbox").await.focus().await;
    page.press("Enter").await;
    page.find("note", "Failed requirement").await;
    page.wait_until_idle().await;
    let seconds = page.eval("lab.view().at / 1e6").await.as_f64().expect("a time");
    let expected = format!("Requirement 1 failed at {seconds:.1} s: The login code is sent within 2 s.");
    assert!(seconds < 19.0 && page.text(".sd-failure").await.starts_with(&expected), "{expected}");
    page.eval("history.back()").await;

    page.press_button("Change the design").await;
    page.choose("radio", "Have their own topic and sender").await;
    run(&page, "6 of 6 requirements held").await;
    assert_eq!(page.text(".sd-cause").await, "");

    page.reload().await;
    page.find("heading", "6 of 6 requirements held").await;
    assert_eq!(page.eval(SELECTED).await, json!(REFERENCE.map(|(_, label)| label)));

    let outdated = json!({ "Partitions": "3", "Login codes": "An option that was removed" }).to_string();
    for (stored, selected) in [(outdated.as_str(), vec!["3"]), ("not JSON", Vec::new())] {
        page.eval(&format!("sessionStorage.setItem('kafka-lab.design notifications', {})", json!(stored))).await;
        page.reload().await;
        page.find("form", "Your design").await;
        assert_eq!(page.eval(SELECTED).await, json!(selected));
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}
