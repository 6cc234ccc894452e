//! Browser tests of "Quiz me", on a simulated and on a real cluster.

use serde_json::{Value, json};

use crate::{page::Page, server::Server, topics::run};

/// The names of the user's topics.
pub(crate) const TOPICS: &str =
    "[...new Set(JSON.stringify(lab.view()).match(/(?<=\"topic\":\")[a-z][^\"]*/g))].sort().join()";
/// The answers from which reviews are scheduled, each as its question, its scoring and whether it was right.
pub(crate) const ANSWERS: &str =
    "JSON.parse(localStorage['kafka-lab.learner']).answers.map(it => [it.quiz, it.scoring, it.right])";
const DOWN: &str = "lab.view().nodes.filter(node => node.process == 'down').map(node => node.id)";
const KIND: &str = "document.querySelector('.qz-panel form')?.dataset.kind ?? null";
const PANEL: &str = "document.querySelector('.qz-screen')?.innerText ?? ''";

/// Requests questions, which come in a random order, until one is of this `kind`.
pub(crate) async fn pose(page: &Page, kind: &str) {
    for _ in 0..100 {
        let is_asking = page.eval(KIND).await.is_string();
        page.press_button(if is_asking { "Another question" } else { "Quiz me" }).await;
        page.until("a question", "!document.querySelector('.qz-panel progress')", |it| it == true).await;
        match page.eval(KIND).await.as_str() {
            Some(posed) if posed == kind => return,
            Some(_) => {}
            // A quiz does not repeat its questions.
            None => leave(page).await,
        }
    }
    panic!("no question was of the kind {kind}: {}", page.eval(PANEL).await);
}

pub(crate) async fn leave(page: &Page) {
    page.try_find_by_prefix("button", "Back to the ")
        .await
        .expect("a way back")
        .call("function() { this.click() }")
        .await;
}

async fn until_panel_says(page: &Page, text: &str) {
    page.until(text, PANEL, |panel| panel.as_str().is_some_and(|panel| panel.contains(text))).await;
}

/// Answers who leads next with the first running follower, and returns the present leader.
async fn predict_leader(page: &Page) -> Value {
    pose(page, "next-leader").await;
    let stem = page.text("#quiz-stem").await;
    let down = page.eval(DOWN).await;
    // The question names the leader, and then the replica list.
    let mut brokers = stem.split([' ', ',', '.']).filter_map(|word| word.parse::<i64>().ok()).map(Value::from);
    let leader = brokers.next().expect("a leader");
    let next = brokers.find(|id| *id != leader && !down.as_array().unwrap().contains(id)).expect("a follower");

    page.choose("radio", &format!("Broker {next}")).await;
    page.press_button("Lock in").await;
    leader
}

#[tokio::test]
async fn a_verdict_plays_on_a_copy_unless_the_learner_continues_from_it() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1366, 650).await;
    page.press_button("Pause").await;
    page.act("kill 1; wait 12s").await;

    pose(&page, "next-leader").await;
    let before = page.eval("lab.view()").await;
    let picture = page.text("#cluster").await;
    assert!(picture.contains("Leader") && !picture.contains("Consumer") && !picture.contains("Kill"), "{picture}");
    page.press_button("Show the whole cluster").await;
    page.find("button", "Kill broker 3").await;
    assert!(page.text(".ui-health").await.contains("hidden until you answer"));
    page.press_button("Show only the question's parts").await;
    assert!(page.is_fully_visible(".qz-panel .is-primary").await);
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    for keeps_copy in [false, true] {
        let leader = predict_leader(&page).await;
        page.press_button("Skip to the result").await;
        until_panel_says(&page, "Correct: Broker").await;
        assert_eq!(page.eval(DOWN).await, json!([1, leader]));
        let marks = "[...document.querySelectorAll('#cluster .dr-note')].map(it => it.ariaLabel)";
        page.until("the marks", marks, |it| *it == json!(["Crashes", "Elected as the leader"])).await;
        assert_eq!(page.eval("document.querySelector('.qz-panel a').hash").await, "#lesson=kill-the-leader");

        if keeps_copy {
            page.press_button("Continue from here").await;
            page.find("form", "Question").await;
            assert_eq!(page.eval(DOWN).await, json!([1, leader]));
        } else {
            leave(&page).await;
            assert!(page.eval("lab.view()").await == before, "the quiz changed the learner's cluster");
        }
    }

    page.act("start 1").await;
    until_panel_says(&page, "The cluster has changed").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_verdict_does_not_tell_how_its_check_held_the_producers_still() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1366, 650).await;
    page.press_button("Pause").await;
    page.act("wait 5s").await;

    pose(&page, "last-readable").await;
    page.eval("document.querySelector('.qz-panel input').click()").await;
    page.press_button("Lock in").await;
    page.eval(crate::interview::SKIP).await;
    page.find("button", "Next question").await;

    let screen = page.text(".qz-screen").await;
    assert!(
        screen.contains("The answer: offset") && !screen.contains("Freezes") && !screen.contains("Paused"),
        "{screen}"
    );
    page.close().await;
}

#[tokio::test]
async fn real_events_decide_a_prediction_whose_fault_the_learner_performs() {
    let Some(server) = Server::up() else { return };
    let page = Page::open(&server.url("/#live"), 1366, 650).await;
    page.until("a cluster", "lab.view().nodes.filter(n => n.broker?.fenced === false).length", |it| it == 3).await;
    run(&server, &["topics", "create", "parcels", "--partitions", "1", "--replication-factor", "3"], "");
    run(&server, &["produce", "parcels"], "a\nb\n");
    page.until("the topic", TOPICS, |it| it == "parcels").await;

    // A learner who will not break the cluster still sees the key.
    predict_leader(&page).await;
    page.press_button("Show the answer").await;
    until_panel_says(&page, "Correct: Broker").await;
    until_panel_says(&page, "Your cluster is unchanged").await;
    assert_eq!(page.eval(DOWN).await, json!([]));
    leave(&page).await;

    let leader = predict_leader(&page).await;
    until_panel_says(&page, "This changes your real cluster.").await;
    assert_eq!(page.eval(DOWN).await, json!([]));
    page.press_button(&format!("Now kill broker {leader}")).await;
    until_panel_says(&page, "Correct: Broker").await;
    assert_eq!(page.eval(DOWN).await, json!([leader]));

    let restart = format!("Start broker {leader} again");
    page.press_button(&restart).await;
    page.find("form", "Question").await;
    page.eval("document.querySelector('.qz-panel input').click()").await;
    page.press_button("Lock in").await;
    page.find("button", &format!("Now start broker {leader}")).await;
    page.eval("lab.act('kill 101')").await;
    until_panel_says(&page, "Another fault intervened").await;
    until_panel_says(&page, "1 of 1 correct").await;
    assert_eq!(page.eval(ANSWERS).await, json!([["next-leader", "marked", true], ["next-leader", "marked", true]]));

    // The quiz restores what it broke, and nothing else.
    leave(&page).await;
    until_panel_says(&page, "it is still down").await;
    page.press_button(&restart).await;
    page.until("the end of the quiz", PANEL, |panel| panel == "").await;
    assert_eq!(page.eval(DOWN).await, json!([101]));

    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_read_only_cluster_is_asked_about_without_a_fault() {
    let Some(cluster) = Server::dev(&[]) else { return };
    run(&cluster, &["topics", "create", "parcels", "--partitions", "2"], "");
    let Some(server) = Server::attach(cluster.bootstrap.as_ref().unwrap(), &[]) else { return };
    run(&cluster, &["produce", "parcels", "--partition", "1"], "a\nb\nc\n");
    let page = Page::open(&server.url("/#live"), 390, 664).await;
    page.until("the records", "/\"high_watermark\":3/.test(JSON.stringify(lab.view()))", |it| it == true).await;

    pose(&page, "last-readable").await;
    assert!(page.text("#quiz-stem").await.contains("parcels-1"));
    page.choose("radio", "Offset 2").await;
    page.press_button("Lock in").await;
    until_panel_says(&page, "Correct: Offset 2").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_hidden_fault_is_named_in_two_lists() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1366, 650).await;
    page.find("button", "Kill broker 3").await;
    // This selects the first fault, which pauses broker 1.
    page.eval("void (Math.random = () => 0)").await;
    page.press_button("Break something for me").await;
    for (index, reply) in [(2, "you have one more try"), (1, "Correct: Broker 1 is unresponsive")] {
        let select = format!(
            "function() {{ this.selectedIndex = {index}; this.dispatchEvent(new Event('change', {{ bubbles: true }})); }}"
        );
        for name in ["Which broker", "What is wrong with it"] {
            page.find("combobox", name).await.call(&select).await;
        }
        page.press_button("Lock in").await;
        until_panel_says(&page, reply).await;
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn an_open_question_hides_the_diagnosis_but_not_the_evidence() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox,A.group.id=billing"), 1366, 650).await;
    page.act("wait 6s; stop A; wait 6s").await;
    let is_explained = "/no members|no consumer/i.test(document.querySelector('#cluster').innerText \
        + document.querySelector('[aria-label=Announcements]').textContent)";
    page.until("the diagnosis", is_explained, |it| it == true).await;

    page.press_button("Quiz me").await;
    page.find("form", "Question").await;
    assert_eq!(page.eval(is_explained).await, false);
    assert!(page.text("#cluster").await.contains("0 members"));
    page.press_button("Show the whole cluster").await;
    assert_eq!(page.eval(is_explained).await, false);
    assert!(page.text(".cl-group").await.contains("not running"));

    leave(&page).await;
    page.until("the diagnosis", is_explained, |it| it == true).await;
    page.close().await;
}

#[tokio::test]
async fn a_question_about_an_application_shows_it_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    let scenario = "offsets.topic.num.partitions=1,topic clicks partitions=1,table totals,producer P1,\
                    application T1 subscribe=clicks group.id=g exactly-once=off steps=\"parse | insert totals\",\
                    traffic clicks every=500 keys=4 values=x,opens=15000";
    let page = Page::open(&server.url("/#course"), 390, 664).await;
    page.eval("sessionStorage.removeItem('kafka-lab.tools')").await;
    page.goto(&server.url(&format!("/#scenario={scenario}"))).await;
    pose(&page, "why-stuck").await;

    let is_shown = "(card => { const box = card.getBoundingClientRect(); \
                    return box.top >= 0 && box.bottom <= innerHeight \
                    })(document.querySelector('#cluster [data-part$=\":T1\"]'))";
    page.until("the application in view", is_shown, |it| it == true).await;
    page.close().await;
}
