//! The page below a path, on plain http, without storage, with old or damaged progress, and
//! with input beyond its limits.
//!
//! # The files of earlier releases
//!
//! In `web/testdata`, `VERSION-storage.json` is `kafka-lab.learner` from local storage, and `VERSION-file.json` is the
//! result of "Save as a file" in the same session. `recording.rs` writes them for a new release.
//!
//! - 0.1.0 has no progress file. Its storage was written from the structs in `web/src/memory.rs` at da5608a.
//! - 0.2.0 has two saved places and an unfinished interview. It was saved by a later build that writes the same fields
//!   as 2addba7, and then edited to mark `keys` as passed.
//! - 0.3.0 has two saved places, and an interview with an answered open question. The page of 59d0acb6 saved it.
//! - 0.4.0 has a solved challenge, a saved place, and an interview with missed key points. It was saved by a later
//!   build, whose `web/src/state/memory` is that of 3313c242.
//! - 0.5.0 has a solved challenge, a saved place in a directed lesson, and an unfinished interview. The page of
//!   5428dcc1 saved it.
//! - 0.6.0 also has answers to "Quiz me" and two tries of a free step, and its interview is at the second question
//!   about one cluster. The page of f2eb7eb1 saved it.
//! - 0.7.0 also has answers of each scoring, and mistakes with their text and their cluster. Its interview holds the
//!   answer to an open question, and asks the question on the cluster. The page of e05dbebe saved it.
//! - 0.8.0 is the session of `recording.rs` on the page of 73e239d69.
//! - 0.9.0 also has a win of the campaign.
//! - `absorbed-lessons.json` is local storage with progress in lessons that have since been merged, in the fields of
//!   0.3.0. `web/controller/src/saved/merged.rs` reads it.
//!
//! The serde types of da5608a and 2addba7 read their files and write them back byte for byte.
//!
//! `VERSION-report-passed.json` and `VERSION-report-failed.json` come from that release's
//! `challenge run durable-producer --seed 5 --report`, of `kafka-lab produce` with `--acks all` and `--acks 1`.

use std::{
    io::{BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    sync::{Arc, Mutex},
};

use lab_lessons::course::merged;
use serde_json::{Value, json};

use crate::{
    interview::Candidate,
    kept::{fixtures, until_step},
    page::Page,
    server::Server,
};

const STORED: &str = "JSON.parse(localStorage['kafka-lab.learner'])";
const ALERT: &str = "document.querySelector('.say')?.innerText ?? ''";
const TITLE: &str = "document.querySelector('[aria-label=Lesson] h1')?.innerText ?? ''";
const PREFIX: &str = "/kafka's/lab";

/// Starts a proxy that serves the page only under the URL path [`PREFIX`]. Returns the proxy's port, and a shared list
/// that collects any requested paths outside that prefix.
fn below_a_path(server: &Server) -> (u16, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let upstream = server.url("").replace("http://", "");
    let outside = Arc::new(Mutex::new(Vec::new()));
    let missed = Arc::clone(&outside);
    let forward = move |mut client: TcpStream| -> std::io::Result<()> {
        let lines = BufReader::new(&client).lines().map_while(Result::ok);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else { return Ok(()) };
        let Some(path) = path.strip_prefix(PREFIX) else {
            missed.lock().expect("no panic").push(path.to_owned());
            return client.write_all(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
        };
        let mut server = TcpStream::connect(&upstream)?;
        write!(server, "GET {path} HTTP/1.1\r\nHost: {upstream}\r\nConnection: close\r\n\r\n")?;
        std::io::copy(&mut server, &mut client).map(drop)
    };
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let forward = forward.clone();
            std::thread::spawn(move || forward(client));
        }
    });
    (port, outside)
}

async fn until_shown(page: &Page, expression: &str, text: &str) -> String {
    let shown = page.until(text, expression, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
    shown.as_str().unwrap_or_default().to_owned()
}

/// Returns the learner's saved progress, as the JSON that the settings dialog's "Save as a file" link downloads. Leaves
/// the dialog open.
pub(crate) async fn saved_file(page: &Page) -> Value {
    if page.try_find("dialog", "Settings").await.is_none() {
        open_settings(page).await;
    }
    let link = page.find("link", "Save as a file").await;
    let text = link.call("function() { return decodeURIComponent(this.href.split(',')[1]); }").await;
    serde_json::from_str(text.as_str().expect("text")).expect("JSON")
}

/// Opens the page's settings dialog. In a lesson, this first presses "Inspect", which reveals the Settings button.
async fn open_settings(page: &Page) {
    if page.try_find("button", "More actions").await.is_some() {
        page.press_button("More actions").await;
    } else if page.try_find("button", "Settings").await.is_none() {
        page.press_button("Inspect").await;
    }
    page.press_button("Settings").await;
}

async fn store(page: &Page, key: &str, text: &str) {
    page.eval(&format!("localStorage['kafka-lab.{key}'] = {}", json!(text))).await;
}

#[tokio::test]
async fn works_below_a_path_on_plain_http_with_storage_blocked() {
    let Some(server) = Server::serve() else { return };
    let (port, outside) = below_a_path(&server);
    let home = format!("http://lab.test:{port}{PREFIX}/");
    let page = Page::open_with(
        &format!("{home}#scenario=sandbox"),
        1440,
        900,
        json!({ "profile.default_content_setting_values.cookies": 2 }),
    )
    .await;
    let blocked = "(() => { try { localStorage; } catch { return true; } })()";
    assert_eq!(page.eval(&format!("[isSecureContext, {blocked}]")).await, json!([false, true]));

    page.act("kill 1").await;
    page.press_button("Share").await;
    until_shown(&page, "document.querySelector('.dialog').innerText", "Copy this link").await;
    page.screenshot("share-without-clipboard").await;
    let link = page.eval("getSelection().toString()").await;
    let link = link.as_str().expect("text").trim();
    assert!(link.starts_with(&format!("{home}#s=1/sandbox/")) && link.contains(":kill:1~"), "{link}");
    page.goto(link).await;
    assert_eq!(page.eval("lab.view().nodes.find(node => node.id == 1).process").await, "down");

    // Key presses go to the field, and the web worker finds its files below the path.
    page.press("c").await;
    for key in "acks=1".chars() {
        page.press(&key.to_string()).await;
    }
    assert_eq!(page.eval("document.querySelector('#setting').value").await, "acks=1");
    page.eval(
        "{ const Real = Worker; Worker = function (...args) { const worker = new Real(...args); \
        worker.addEventListener('message', () => (window.workerRuns = true)); return worker; } }",
    )
    .await;
    page.press_button("Try 50 seeds").await;
    page.until("the worker", "window.workerRuns", |runs| runs == true).await;

    page.goto(&format!("{home}#lesson=no-key")).await;
    until_shown(&page, TITLE, "The sticky partitioner").await;
    until_shown(&page, ALERT, "storage is blocked or full").await;
    page.screenshot("storage-blocked").await;
    assert_eq!(saved_file(&page).await["lessons"], json!({ "no-key": { "step": 0, "passed": false } }));

    // A secure context has a service worker, which caches the page under its path.
    page.close().await;
    let page = Page::open_with(&format!("http://127.0.0.1:{port}{PREFIX}/"), 1440, 900, json!({})).await;
    page.until("the cached page", "caches.match('./').then(page => !!page)", |cached| cached == true).await;
    assert_eq!(*outside.lock().expect("no panic"), Vec::<String>::new());
    page.close().await;
}

/// Whether the JSON value `saved` contains all the data in the JSON value `old`. An object in `saved` may have
/// additional fields, and the current names of a merged lesson's question; everything else must be equal.
fn includes(saved: &Value, old: &Value) -> bool {
    match (saved, old) {
        (Value::Object(saved), Value::Object(old)) => {
            let text = |field| old.get(field).and_then(Value::as_str).unwrap_or_default();
            let (lesson, quiz) = (text("lesson"), text("quiz"));
            old.iter().all(|(field, old)| {
                let renamed = match field.as_str() {
                    "lesson" => Some(merged::lesson(lesson)),
                    "quiz" => Some(merged::question(lesson, quiz)),
                    "concept" => merged::concept(lesson, quiz),
                    _ => None,
                };
                saved.get(field).is_some_and(|saved| renamed.map_or_else(|| includes(saved, old), |name| saved == name))
            })
        }
        (Value::Array(saved), Value::Array(old)) => {
            saved.len() == old.len() && saved.iter().zip(old).all(|(saved, old)| includes(saved, old))
        }
        _ => saved == old,
    }
}

/// Tests that a learner's progress saved by earlier releases loads without losing any data. The saved files are
/// described in this module's comment.
#[tokio::test]
async fn progress_of_releases_opens_whole() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1440, 900).await;
    let read = |path: &Path| std::fs::read_to_string(path).unwrap();
    let has_all_of = async |text: &str| {
        let saved = saved_file(&page).await;
        for (field, value) in serde_json::from_str::<Value>(text).expect("JSON").as_object().expect("an object") {
            assert!(includes(&saved[field], value), "{field}: {} lacks some of {value}", saved[field]);
        }
        assert_eq!(saved["unreadable"], Value::Null);
    };

    for path in fixtures("-file.json") {
        store(&page, "learner", "{}").await;
        page.reload().await;
        open_settings(&page).await;
        page.choose_file("input[type=file]", &path).await;
        until_shown(&page, "document.querySelector('.dialog').innerText", "Added.").await;
        has_all_of(&read(&path)).await;
    }
    for path in fixtures("-storage.json") {
        page.goto(&server.url("/#sandbox")).await;
        store(&page, "learner", &read(&path)).await;
        page.reload().await;
        has_all_of(&read(&path)).await;
        if !path.ends_with("0.1.0-storage.json") {
            resumes_lesson_and_interview(&page, &server, &serde_json::from_str(&read(&path)).expect("JSON")).await;
        }
    }
    page.close().await;
}

async fn resumes_lesson_and_interview(page: &Page, server: &Server, stored: &Value) {
    page.goto(&server.url("/#lesson=isr")).await;
    let place = &stored["places"]["isr"];
    if place["is_directed"] == true {
        until_step(page, "isr", place["step_name"].as_str().expect("a step")).await;
        until_shown(page, "document.querySelector('.dr-status')?.innerText ?? ''", "Not quite.").await;
    } else {
        // In the saved session a broker is down, which no step of today's lesson does. So a link opens that cluster.
        until_shown(page, ALERT, "This link opens the cluster that you left").await;
        let link = page.eval("document.querySelector('.shared-link').textContent").await;
        page.goto(link.as_str().expect("text")).await;
        assert_eq!(page.eval("lab.view().nodes.find(node => node.id == 2).process").await, "down");
    }

    page.goto(&server.url("/#interview")).await;
    until_shown(page, "document.querySelector('.iv-place')?.textContent ?? ''", "Question ").await;
}

#[tokio::test]
async fn progress_of_0_6_0_resumes_its_tries_and_its_chain_of_questions() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    store(&page, "learner", include_str!("../../../web/testdata/0.6.0-storage.json")).await;
    page.reload().await;

    page.goto(&server.url("/#lesson=keys")).await;
    until_step(&page, "keys", "choose").await;
    let tries = "[...document.querySelectorAll('[aria-label=Tries] tbody tr')].map(row => row.cells[1].innerText)";
    page.until("the tries", tries, |keys| *keys == json!(["pays", "ana"])).await;

    // The stored seed selects the chain by its index, so reordering the chains would lose this question.
    page.goto(&server.url("/#interview")).await;
    until_shown(&page, "document.querySelector('.iv-place')?.textContent ?? ''", "Question 2 of 3").await;
    until_shown(&page, "document.querySelector('form[aria-label=Question]')?.innerText ?? ''", "invoices").await;
    page.close().await;
}

#[tokio::test]
async fn progress_of_0_7_0_reopens_its_mistakes_and_keeps_the_held_answer() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#course"), 1440, 900).await };
    let page = &candidate.page;
    let text =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../web/testdata/0.7.0-storage.json")).unwrap();
    store(page, "learner", &text).await;
    page.reload().await;

    page.goto(&server.url("/#interview")).await;
    candidate.wait_for_place("Question 4 of 4, on the cluster").await;
    page.press_button("Skip question").await;
    until_shown(page, "document.querySelector('.iv-given p')?.innerText ?? ''", "A follower takes over.").await;

    // Each question names the brokers or topics of its stored cluster. The review omits an interview's lead-in.
    let stored: Value = serde_json::from_str(&text).expect("JSON");
    for origin in ["run", "item"] {
        let mut answers = stored["answers"].as_array().expect("answers").iter();
        let mistake = answers.find(|answer| answer["origin"][origin].is_object()).expect(origin);
        page.goto(&server.url(&format!("/#review=cluster%2F{}", mistake["quiz"].as_str().expect("a name")))).await;
        let question = "document.querySelector('form[aria-label=Question]')?.textContent ?? ''";
        let lead_in = mistake["origin"]["item"]["says"].as_str().unwrap_or_default();
        let stem = mistake["stem"].as_str().expect("a text").trim_start_matches(lead_in).trim();
        until_shown(page, question, &stem.replace('`', "")).await;
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}

#[tokio::test]
async fn unreadable_progress_erases_nothing() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    let answer = |at_ms: f64| {
        json!({ "at_ms": at_ms, "lesson": "keys", "quiz": "q", "concept": "keys", "level": "B",
                "follow": false, "right": true, "sure": true })
    };
    let damaged = json!({
        "lessons": { "isr": { "step": 2, "passed": true }, "lag": { "step": "two", "passed": true } },
        "answers": [answer(5.0), answer(8_210_266_876_799_000.0)],
        "sitting": { "rounds": 7 },
        "badges": ["from a newer release"],
    });
    store(&page, "learner", &damaged.to_string()).await;
    store(&page, "settings", r#"{"theme": "sepia", "less_motion": true}"#).await;
    page.goto(&server.url("/#lesson=no-key")).await;
    until_shown(&page, ALERT, "could not be read (answers[1], lessons.lag, sitting)").await;
    let stored = page.eval(STORED).await;
    let passed = ["isr", "lag", "no-key"].map(|lesson| stored["lessons"][lesson]["passed"].clone());
    assert_eq!(passed, [true, true, false]);
    assert_eq!((stored["answers"].as_array().map(Vec::len), &stored["badges"]), (Some(1), &damaged["badges"]));
    assert_eq!(stored["unreadable"][2], json!({ "path": "sitting", "text": "{\"rounds\":7}" }));
    let settings = "[document.documentElement.dataset.motion, JSON.parse(localStorage['kafka-lab.settings']).theme]";
    assert_eq!(page.eval(settings).await, json!(["less", "sepia"]));

    store(&page, "learner", "{\"lessons\": {\"isr\"").await;
    page.reload().await;
    assert_eq!(page.eval(&format!("{STORED}.unreadable[0].text")).await, "{\"lessons\": {\"isr\"");

    // With the storage quota full, the stored value is unchanged and an imported file applies to this visit only. The
    // file's `places` entries do not name their lessons.
    let before = page.eval(STORED).await;
    page.eval("for (let size = 1 << 22, i = 0; size > 0; i++) try { localStorage[i] = 'x'.repeat(size) } catch { size >>= 1 }")
        .await;
    let places: serde_json::Map<_, _> = (0..13).map(|i| (format!("p{i}"), json!({ "at_ms": i }))).collect();
    let directory = tempfile::tempdir().expect("a directory");
    let file = directory.path().join("progress.json");
    let text = json!({ "kafka_lab_progress": 1, "places": places, "answers": [answer(-1.0)] }).to_string();
    std::fs::write(&file, text).expect("it is written");
    open_settings(&page).await;
    page.choose_file("input[type=file]", &file).await;
    let dialog = until_shown(&page, "document.querySelector('.dialog').innerText", "the limits: answers[0]").await;
    assert!(dialog.contains("storage is blocked or full"), "{dialog}");
    page.screenshot("storage-full").await;
    assert_eq!(saved_file(&page).await["places"].as_object().map(serde_json::Map::len), Some(14));
    assert_eq!(page.eval(STORED).await, before);
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn input_beyond_the_limits_is_rejected_with_a_reason() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    let act = |line: String| format!("lab.act({}) ?? 'done'", json!(line));
    until_shown(&page, &act(format!("until 1{}", "+1".repeat(4000))), "more than 256 operations").await;
    until_shown(&page, &act(format!("until 1{} == 256", "+1".repeat(255))), "done").await;
    let loops = "until len([[range(1000) for a in range(1000)] for b in range(1000)]) > 0";
    until_shown(&page, &act(loops.into()), "more than 1,000,000 steps").await;
    until_shown(&page, &act("load orders 4000000000".into()), "records per second").await;
    for (scenario, reason) in [
        ("sandbox,load%20orders%20rate=10000%20size=1000000", "bytes per second"),
        ("sandbox,traffic%20ordres", "did you mean \"orders\"?"),
        ("sandbox,replica.fetch.wait.max.ms=0,latency=0,jitter=0", "simulated time makes no progress"),
    ] {
        page.goto(&server.url(&format!("/#scenario={scenario}"))).await;
        until_shown(&page, ALERT, reason).await;
    }
    page.screenshot("halted").await;
    for line in ["wait 5s", "kill 1"] {
        until_shown(&page, &act(line.into()), "no progress").await;
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
