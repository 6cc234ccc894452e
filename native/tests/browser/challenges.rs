//! Challenges in the page: grading a program in the editor, its isolation, and opening reports.

use std::{io::ErrorKind, net::TcpListener};

use serde_json::{Value, json};

use crate::{kept::fixtures, page::Page, server::Server};

const NONE: Vec<String> = Vec::new();
const RIGHT: &str = include_str!("../../../xtask/challenges/at-least-once/right-each-message.js");
const STATUS: &str = "document.querySelector('.ch-status').textContent";
const SOLVED: &str = "JSON.parse(localStorage['kafka-lab.learner'] ?? '{}').challenges ?? []";
const SCRIPTS: &str = "performance.getEntriesByType('resource').map(it => /challenge-(editor|runtime)/.exec(it.name)?.[1]).filter(Boolean)";

/// A program that reports what it can reach. `URL` is replaced with the address of the test's own listener.
const PROBE: &str = "
const probes = {
  page: () => document.title,
  storage: () => localStorage.length,
  database: () => indexedDB.open('probe'),
  script: () => importScripts('URL'),
  request: () => { const request = new XMLHttpRequest(); request.open('GET', 'URL', false); request.send(); },
};
for (const [name, probe] of Object.entries(probes)) {
  try { probe(); console.log(name, 'reached'); } catch { console.log(name, 'blocked'); }
}
fetch('URL', { method: 'POST', body: 'probe' }).catch(() => {}).then(() => process.exit(1));
";

const TYPO: &str = "const { Kafka } = require('kafkajs');
const consumer = new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(',') }).consumer({ groupId: 'shipping' });
await consumer.connect();
await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log(mesage.value) });";

async fn until_text(page: &Page, selector: &str, text: &str) {
    let all = format!("[...document.querySelectorAll({})].map(it => it.textContent).join()", json!(selector));
    page.until(text, &all, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

/// Stores `code` as the editor would, and opens the challenge again.
async fn load_code(page: &Page, code: &str) {
    page.eval(&format!("localStorage['kafka-lab.code at-least-once'] = {}", json!(code))).await;
    page.reload().await;
    page.find("textbox", "Code").await;
}

/// Runs the editor's program, and returns the result that screen readers announce.
async fn run(page: &Page) -> String {
    page.press_button("Run").await;
    let has_ended = |text: &Value| text.as_str().is_some_and(|text| !text.is_empty() && !text.starts_with("Running"));
    page.until("the result", STATUS, has_ended).await.as_str().unwrap_or_default().into()
}

/// Types `text` into the editor, at its cursor.
async fn type_code(page: &Page, text: &str) {
    page.find("textbox", "Code").await.focus().await;
    page.eval(&format!("document.execCommand('insertText', false, {})", json!(text))).await;
}

#[tokio::test]
async fn the_starter_fails_and_a_right_program_is_recorded() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    page.press_button("4 Consumer groups").await;
    page.find("link", "Challenge: At-least-once delivery About 25 min, in the browser").await.focus().await;
    assert_eq!(page.eval(SCRIPTS).await, json!([]));
    page.press("Enter").await;
    page.find("textbox", "Code").await;
    assert_eq!(page.eval(SCRIPTS).await, json!(["editor"]));
    page.press_button("Hint").await;
    assert_eq!(page.text(".ch-hint h3").await, "Hint 1 of 3");

    type_code(&page, "kafka.producer({ acks: 'all' }));").await;
    assert_eq!(run(&page).await, "Nothing was run. Line 1 has a syntax error.");
    until_text(&page, ".ch-callout.is-error", "SyntaxError").await;
    until_text(&page, ".ch-callout.is-note", "Write acks: -1 in send()").await;
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);
    page.press_button("Reset").await;
    assert_eq!(page.eval("localStorage.getItem('kafka-lab.code at-least-once')").await, Value::Null);

    page.press_button("Run").await;
    until_text(&page, ".vd-headline", "rounds failed").await;
    let headline = page.text(".vd-headline").await;
    let result = page.text(".dr-note.is-bad").await;
    let record = result.strip_suffix(" was lost").unwrap_or_default();
    assert!(record.starts_with("order-") && headline.contains(record), "{headline}: {result}");
    assert!(page.is_fully_visible(".ch-editor").await && page.is_fully_visible(".dr-picture").await);
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);
    assert_eq!(page.eval(SOLVED).await, json!([]));
    page.press_button("Why? Step 2").await;
    page.find("list", "Causes, latest first").await;
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    let moment = page.text(".vd-moment b").await;
    page.press_button("Inspect").await;
    page.find("link", "Back to the verdict").await;
    let seconds: f64 = moment.split(' ').next().and_then(|it| it.parse().ok()).expect("a time");
    let at = page.eval("lab.view().at / 1e6").await.as_f64().expect("a time");
    assert!((at - seconds).abs() < 0.02, "the Sandbox is at {at} s, and the event at {moment}");
    assert_eq!(page.eval("JSON.stringify(lab.events(0)).includes('OffsetCommit')").await, true);
    assert_eq!(page.eval("Object.keys(sessionStorage).filter(key => key.includes('run'))").await, json!([]));
    page.eval("history.back()").await;
    until_text(&page, ".vd-moment b", &moment).await;

    // A reload discards the round, so its address leads back to the challenge.
    page.press_button("Inspect").await;
    load_code(&page, RIGHT).await;
    assert_eq!(page.text(".vd-headline").await, headline, "the verdict survives");
    let result = run(&page).await;
    assert!(result.contains("rounds passed"), "{result}");
    assert!(page.text(".ch-actions .is-primary").await.starts_with("Next"));
    assert_eq!(page.eval(SOLVED).await, json!(["at-least-once"]));
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn a_program_is_isolated_and_cannot_run_forever() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#challenge=at-least-once"), 1440, 900).await;
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    listener.set_nonblocking(true).expect("it is a socket");
    load_code(&page, &PROBE.replace("URL", &format!("http://{}/", listener.local_addr().expect("an address")))).await;
    assert!(run(&page).await.starts_with("Your program has an error."));
    let output = page.eval("document.querySelector('.vd-output pre').textContent").await.to_string();
    for probe in ["page", "storage", "database", "script", "request"] {
        assert!(output.contains(&format!("{probe} blocked")), "{output}");
    }
    assert_eq!(listener.accept().map(drop).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));

    load_code(&page, "for (;;) {}").await;
    page.press_button("Run").await;
    page.press_button("Stop").await;
    page.until("the end of the runtime", "document.querySelectorAll('iframe').length", |count| count == 0).await;
    let result = run(&page).await;
    assert!(result.starts_with("1 of ") && result.contains("endless loop"), "{result}");

    // KafkaJS catches the error of a handler, and would only log it.
    page.find("textbox", "Code").await.call("function() { this.focus(); document.execCommand('selectAll'); }").await;
    type_code(&page, TYPO).await;
    page.press_button("Run").await;
    until_text(&page, ".ch-halt", "Line 5 threw ReferenceError: mesage is not defined").await;
    assert_eq!(page.text(".ch-mark.is-error").await, "mesage");
    page.close().await;
}

/// Returns a report of one round, in which a record is fetched, its offset is committed, and the program is killed.
fn report(challenge: &str, verdict: &str, step: usize) -> Value {
    let (program, at) =
        (json!({ "instance": 1 }), |offset| json!({ "topic": "orders", "partition": 0, "offset": offset }));
    let events = json!([
        { "at_ms": 10, "kind": "fetched", "lane": "kafka", "to": program, "label": "Fetch", "records": [0], "at": at(7) },
        { "at_ms": 20, "kind": "committed", "lane": program, "to": "kafka", "label": "OffsetCommit 8", "at": at(8) },
        { "at_ms": 30, "kind": "killed", "lane": program, "label": "SIGKILL", "text": "It was killed.", "cause": 1 },
    ]);
    let steps = json!([{ "event": step, "text": "It was killed." }]);
    let lost =
        json!({ "kind": "lost", "record": "order-1", "affected": [0], "summary": "<b>lost</b>", "steps": steps });
    let violations = Vec::from_iter((verdict == "failed").then_some(lost));
    let records = json!([{ "name": "order-1", "key": "customer-1", "at": at(7) }]);
    let round =
        json!({ "name": "crash", "verdict": verdict, "violations": violations, "records": records, "events": events });
    json!({ "format": 1, "challenge": challenge, "seed": 5, "verdict": verdict, "complete": true, "command": "./app", "rounds": [round] })
}

#[tokio::test]
async fn reports_open_on_a_phone_unless_they_are_damaged() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#challenges"), 390, 844).await;
    let directory = tempfile::tempdir().expect("a directory");
    let open = async |text: String| {
        let path = directory.path().join("report.json");
        std::fs::write(&path, text).expect("it is written");
        page.choose_file("input[type=file]", &path).await;
    };
    open(report("chaos", "failed", 3).to_string()).await;
    until_text(&page, "[role=alert]", "report.json was not opened: it is damaged (in the round crash, event 3").await;
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    open(report("chaos", "failed", 2).to_string()).await;
    until_text(&page, ".vd-headline", "<b>lost</b>").await;
    assert_eq!(page.text(".dr-flag, .dr-note.is-bad").await, "Committed 8 at the crash\norder-1 was lost");
    assert_eq!(page.eval("document.documentElement.scrollWidth").await, 390);
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);
    page.press_button("Output").await;
    page.find("slider", "Time").await.focus().await;
    page.press("Home").await;
    assert_eq!(page.text(".vd-event[aria-current] .vd-label").await, "Fetch");

    let mut partial = report("rebalance", "passed", 0);
    partial["complete"] = false.into();
    open(partial.to_string()).await;
    until_text(&page, ".ex-command", "challenge run rebalance --seed 5 --round crash -- ./app").await;
    assert_eq!(page.eval(SOLVED).await, json!([]));

    let file = format!("new File([{}], 'dropped.json')", json!(report("rebalance", "passed", 0).to_string()));
    let drop = "document.querySelector('main').dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }))";
    page.eval(&format!("{{ const dataTransfer = new DataTransfer(); dataTransfer.items.add({file}); {drop} }}")).await;
    until_text(&page, ".ch-pass", "The pass is recorded").await;
    page.goto(&server.url("/#challenges")).await;
    until_text(&page, "a[href='#challenge=rebalance']", "Solved").await;
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

/// Opens the reports that are described in `hosting.rs`.
#[tokio::test]
async fn reports_of_releases_open() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#challenges"), 1440, 900).await;
    let open = async |report: &std::path::Path| {
        page.eval("localStorage.clear(); history.replaceState(null, '', '#challenges')").await;
        page.reload().await;
        page.until("the list", "!!document.querySelector('input[type=file]')", |it| it == true).await;
        page.choose_file("input[type=file]", report).await;
    };

    for report in fixtures("-report-failed.json") {
        open(&report).await;
        until_text(&page, ".vd-headline", "order-1175 and 119 other records are not in the topic").await;
        assert_eq!(page.eval(SOLVED).await, json!([]), "{report:?}");
    }

    for report in fixtures("-report-passed.json") {
        open(&report).await;
        until_text(&page, ".ch-pass", "The pass is recorded").await;
        assert_eq!(page.eval(SOLVED).await, json!(["durable-producer"]), "{report:?}");
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}
