//! `/#schemas`: finding a subject among many, reading and comparing its versions, and the commands that do the same.

use std::process::Command;

use serde_json::{Value, json};

use crate::{page::Page, server::Server, topics::fill};

const NONE: Vec<String> = Vec::new();
const MARKUP: &str = "<img src=x onerror=alert(1)>";
/// A subject that needs escaping in an address, in a URL and in a shell.
const ODD: &str = "a/b 'c' $(d)&version=9";

async fn until_text(page: &Page, selector: &str, text: &str) {
    let all = format!("[...document.querySelectorAll({})].map(it => it.textContent).join()", json!(selector));
    page.until(text, &all, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

fn register(url: &str, subject: &str, body: &Value) {
    let subject = percent_encoding::utf8_percent_encode(subject, percent_encoding::NON_ALPHANUMERIC);
    let agent = ureq::Agent::new_with_config(ureq::Agent::config_builder().proxy(None).build());
    let request = agent.post(format!("{url}/subjects/{subject}/versions")).content_type("application/json");
    request.send(body.to_string()).expect("the registry accepts the schema");
}

fn record(name: &str, fields: &[Value]) -> Value {
    json!({ "schema": json!({ "type": "record", "name": name, "fields": fields }).to_string() })
}

fn register_all(url: &str) {
    let field = |name: &str, kind: &str| json!({ "name": name, "type": kind });
    let note = json!({ "name": "note", "type": "string", "default": MARKUP });
    register(url, "orders-value", &record("Order", &[field("cents", "int")]));
    register(url, "orders-value", &record("Order", &[field("cents", "int"), note.clone()]));
    register(url, "orders-value", &record("Order", &[field("cents", "long"), note]));
    let mut parcel = record("Parcel", &[field("order", "Order")]);
    parcel["references"] = json!([{ "name": "Order", "subject": "orders-value", "version": 2 }]);
    register(url, ODD, &parcel);
    let wide = record("Wide", &Vec::from_iter((0..600).map(|number| field(&format!("f{number}"), "int"))));
    register(url, "wide", &wide);
    (0..25).for_each(|number| register(url, &format!("unused-{number}-key"), &json!({ "schema": "\"string\"" })));
}

#[tokio::test]
async fn subjects_are_found_read_and_compared() {
    let Some(server) = Server::dev(&["--topic", "orders", "--schema-registry", "0"]) else { return };
    let page = Page::open(&server.url("/#schemas"), 1440, 900).await;
    until_text(&page, "main", "The registry has no subject yet").await;
    register_all(&page.text(".bs-url").await);
    page.reload_document().await;
    until_text(&page, "main footer", "1 to 25 of 28 subjects").await;
    assert_eq!(page.text(".bs-subjects tr:has(td a)").await, "orders-value\tAvro\t3\t3\tBACKWARD\torders");
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    page.press_button("Next").await;
    until_text(&page, ".bs-subjects", "wide").await;
    page.find("textbox", "Find a subject").await.focus().await;
    for key in ["O", "r", "d"] {
        page.press(key).await;
    }
    until_text(&page, "main footer", "1 subject").await;
    page.find("link", "orders-value").await.focus().await;
    page.press("Enter").await;
    until_text(&page, ".bs-lines", MARKUP).await;
    page.press_button("Changes").await;
    until_text(&page, ".bs-notes", "Version 2 cannot read data written with version 3: field cents").await;
    let (removed, added) = (page.text(".is-removed").await, page.text(".is-added").await);
    assert!(removed.contains('−') && removed.contains("\"int\""), "{removed}");
    assert!(added.contains('+') && added.contains("\"long\"") && !added.contains("note"), "{added}");
    page.find("combobox", "Version to compare with").await.focus().await;
    page.press("ArrowDown").await;
    until_text(&page, ".is-added", MARKUP).await;
    assert_eq!(page.eval("document.querySelectorAll('main img').length").await, 0);
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    page.emulate_display(390, 844, &[]).await;
    page.goto(&server.url("/#schemas=wide&version=1")).await;
    until_text(&page, ".bs-sheet footer", "1 to 500 of").await;
    assert_eq!(
        page.eval("[document.querySelectorAll('.bs-lines > div').length, document.documentElement.scrollWidth]").await,
        json!([500, 390])
    );

    page.eval(&format!("location.hash = 'schemas=' + encodeURIComponent({})", json!(ODD))).await;
    until_text(&page, ".bs-lines", "Parcel").await;
    let printed = Command::new("sh").args(["-c", &page.text(".ex-command code").await]).output().expect("sh runs");
    assert_eq!(serde_json::from_slice::<Value>(&printed.stdout).expect("curl prints JSON")["subject"], ODD);
    page.find("link", "version 2 of orders-value").await.focus().await;
    page.press("Enter").await;
    until_text(&page, ".bs-sheet h2", "Version 2 schema ID 2").await;
    assert_eq!(page.console_errors().await, NONE);

    page.press_button("New version").await;
    until_text(&page, "dialog", "This schema is already version 2").await;
    fill(&page, "Schema", "\"string\"").await;
    until_text(&page, "dialog", "The registry rejects it as incompatible").await;
    fill(&page, "Schema", r#"{"type": "record", "name": "Order", "fields": []}"#).await;
    until_text(&page, "dialog", "The compatibility level BACKWARD accepts it").await;
    assert_eq!(page.axe_violations().await, NONE);
    page.press_button("Register").await;
    until_text(&page, ".bs-sheet h2", "Version 4").await;
    page.press_button("Delete").await;
    page.press_button("Delete version 4").await;
    until_text(&page, ".bs-sheet h2", "Version 3").await;

    page.eval("location.hash = 'schemas=orders-value&version=9'").await;
    until_text(&page, "[role=alert]", "no version 9 of the subject").await;
    page.close().await;
}
