//! Browser tests of the topics' standing, the report, the review and an interview's downloads.

use serde_json::{Value, json};

use super::Candidate;
use crate::{page::Page, server::Server};

const STORED: &str = "JSON.parse(localStorage['kafka-lab.learner'])";
const ANSWERED_TOPICS: &str = "[...document.querySelectorAll('[name=topic]')]
    .map(it => `${it.ariaLabel}: ${it.getAttribute('aria-description')}`).filter(it => !it.includes('Not yet asked'))";
/// Counts the downloads that overlap, and fails those of one lesson while `isFailing` is set.
const WATCH_DOWNLOADS: &str = "(() => {
    const real = fetch, file = JSON.parse(document.getElementById('lessons').textContent).acks;
    let running = 0;
    Object.assign(window, { isFailing: true, overlapping: 0 });
    window.fetch = address => {
        if (isFailing && address == file) return Promise.reject(new Error('offline'));
        overlapping = Math.max(overlapping, ++running);
        return real(address).finally(() => running--);
    };
})()";

/// Returns a wrong answer as 0.6.0 stored it.
fn missed(lesson: &str, quiz: &str, concept: &str) -> Value {
    json!({ "at_ms": 1, "lesson": lesson, "quiz": quiz, "concept": concept, "level": "I", "follow": false, "right": false, "sure": false })
}

async fn open_with(page: &Page, server: &Server, stored: &Value) {
    page.goto(&server.url("/#challenges")).await;
    page.eval(&format!("localStorage['kafka-lab.learner'] = {}", json!(stored.to_string()))).await;
    page.goto(&server.url("/#interview")).await;
}

#[tokio::test]
async fn answers_of_every_release_count_under_their_topics_and_a_failed_download_is_reported() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#challenges"), 1366, 650).await };
    let page = &candidate.page;
    let mut answers = Vec::new();
    for name in (1..=7).map(|minor| format!("0.{minor}.0-storage")).chain(["absorbed-lessons".into()]) {
        let text = std::fs::read_to_string(format!("{}/../web/testdata/{name}.json", env!("CARGO_MANIFEST_DIR")));
        let stored: Value = serde_json::from_str(&text.expect("a fixture")).expect("JSON");
        answers.extend_from_slice(stored["answers"].as_array().expect("answers"));
    }
    // A kind that the bank no longer has, and a question in the learner's own words.
    answers.extend([missed("cluster", "quorum-margin", "majority"), missed("acls", "secure", "security")]);

    open_with(page, &server, &json!({ "answers": answers })).await;
    page.find("form", "Interview").await;
    let expected = [
        "Topics and partitions: Weak. 0 of 3 with all points",
        "Replication: Weak. 0 of 5 correct",
        "Consumer groups: Right so far. 1 of 1 correct",
        "Offsets and delivery: Weak. 0 of 1 correct, 0 of 1 with all points",
        "KRaft controllers: Weak. 0 of 1 correct",
        "Security: Weak. 0 of 1 with all points",
    ];
    assert_eq!(page.eval(ANSWERED_TOPICS).await, json!(expected));
    assert!(page.is_fully_visible(".rd-topics").await);
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    page.eval(WATCH_DOWNLOADS).await;
    page.press_button("Begin").await;
    let is_reported = "document.querySelector('.rd-status').innerText.includes('“acks” did not load')";
    page.until("the failure", is_reported, |it| it == true).await;
    assert_eq!(page.eval("overlapping >= 50").await, true);
    page.eval("isFailing = false").await;
    page.press_button("Begin").await;
    candidate.wait_for_place("Question 1 of 8").await;
    candidate.page.close().await;
}

#[tokio::test]
async fn a_beginner_who_has_started_the_course_is_asked_about_its_started_topics() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#challenges"), 1366, 650).await;
    open_with(&page, &server, &json!({ "lessons": { "keys": { "step": 4, "passed": false } } })).await;
    page.find("form", "Interview").await;
    assert!(page.text(".rd-status").await.ends_with("topics: those that you have started."));

    page.press_button("Select all").await;
    page.until("all topics", "document.querySelector('[name=topic]:not(:checked)') === null", |it| it == true).await;
    page.close().await;
}

#[tokio::test]
async fn the_report_outlasts_a_review_and_practises_the_weakest_topics() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#challenges"), 390, 664).await };
    let page = &candidate.page;
    let mut stored: Value =
        serde_json::from_str(include_str!("../../../../web/testdata/0.6.0-storage.json")).expect("JSON");
    stored["sitting"]["at"] = 3.into();
    stored["answers"].as_array_mut().expect("answers").push(missed("cluster", "quorum-margin", "majority"));
    // A right answer to another question about the same concept leaves that one due.
    let mut other = missed("cluster", "quorum-restore", "majority");
    other["right"] = true.into();
    stored["answers"].as_array_mut().expect("answers").push(other);
    // This mistake is not reviewed, so its topic stays weak.
    stored["answers"].as_array_mut().expect("answers").push(missed("kill-the-controller", "other", "elections"));
    open_with(page, &server, &stored).await;

    page.find("region", "Your two weakest topics").await;
    assert_eq!(page.text(".rd-summary .rd-topic > b").await, "Replication\nKRaft controllers");
    assert!(page.is_fully_visible(".rd-summary .is-primary").await);
    let report = page.text(".iv-score, .iv-answers").await;

    candidate.follow("Try it again").await;
    candidate.wait_for_place("Review").await;
    assert_eq!(page.eval(crate::quiz::TOPICS).await, "invoices");
    page.press_button("Back to your review").await;

    // The bank no longer has this kind. Its substitute stays due until the right option is chosen.
    let link = "document.querySelector('[href=\"#review=cluster%2Fquorum-margin\"]')";
    page.find("region", "Review next").await;
    for option in 0.. {
        page.eval(&format!("{link}.click()")).await;
        page.find("form", "Question").await;
        page.eval(&format!("document.querySelectorAll('.choices input')[{option}].click()")).await;
        candidate.lock_in().await;
        page.press_button("Back to your review").await;
        page.find("region", "Review next").await;
        if page.eval(&format!("{STORED}.answers.at(-1).right")).await == true {
            break;
        }
    }
    assert_eq!(page.eval(&format!("{link} === null")).await, true);
    assert_eq!(page.text(".iv-score, .iv-answers").await, report);

    page.press_button("Practise these two topics (10 questions)").await;
    candidate.wait_for_place("Question 1 of 10").await;
    let lessons = page.eval(&format!("{STORED}.sitting.rounds.flatMap(it => it.first?.lesson ?? [])")).await;
    let topic = |lesson: &Value| lesson.as_str().and_then(lab_lessons::course::entry).expect("a lesson").module;
    let topics = Vec::from_iter(lessons.as_array().expect("a list").iter().map(topic));
    assert_eq!(topics, [["KRaft controllers"; 4], ["Replication"; 4]].concat());

    // A failed practice leads to a lesson.
    for number in 1..=2 {
        page.press_button("Skip question").await;
        candidate.wait_for_place(&format!("Question {} of 10", number + 1)).await;
    }
    page.press_button("End interview").await;
    page.find("region", "Study before you practise again").await;
    assert!(page.text(".rd-summary a.is-primary").await.starts_with("Take the lesson: "));
    assert!(page.is_fully_visible(".rd-summary .is-primary").await);
    page.find("button", "Practise this topic (5 questions)").await;
    page.find("button", "Go on to new topics").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}

#[tokio::test]
async fn the_review_links_to_a_missed_prediction_and_a_missed_hidden_fault() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#lesson=isr&step=shrink"), 1366, 650).await };
    let page = &candidate.page;
    let missed = async || {
        page.goto(&server.url("/#interview")).await;
        page.find("form", "Interview").await;
        page.text(".iv-review > ul > li > a").await
    };

    page.choose("radio", "Only an operator").await;
    page.press_button("Lock in").await;
    candidate.follow(&missed().await).await;
    page.choose("radio", "Staying behind for too long").await;
    page.press_button("Lock in").await;
    assert_eq!(missed().await, "");

    let guess = async |index: usize| {
        let select = format!(
            "function() {{ this.selectedIndex = {index}; this.dispatchEvent(new Event('change', {{ bubbles: true }})); }}"
        );
        for name in ["Which broker", "What is wrong with it"] {
            page.find("combobox", name).await.call(&select).await;
        }
        page.press_button("Lock in").await;
    };
    page.goto(&server.url("/#scenario=sandbox")).await;
    page.find("button", "Kill broker 3").await;
    // This selects the first broker and the first fault.
    page.eval("void (Math.random = () => 0)").await;
    page.press_button("Break something for me").await;
    guess(2).await;
    candidate.follow(&missed().await).await;
    guess(1).await;
    page.find("link", "Back to your review").await;
    candidate.page.close().await;
}
