//! The way forward in a lesson: the arrow keys, and a main button that always leads on.

use crate::{
    learner::{Learner, PRIMARY, set_speed},
    page::{CLOCK, Page},
    server::Server,
};

const STILL: &[(&str, &str)] = &[("prefers-reduced-motion", "reduce")];
const CHOSEN: &str = "document.querySelectorAll('form[aria-label=Question] :checked').length";
const VERDICT: &str = "document.querySelector('.dr-status b')?.innerText ?? ''";

async fn until_button(page: &Page, text: &str) {
    page.until(text, &format!("{PRIMARY}?.innerText.trim() ?? ''"), |it| it == text).await;
}

/// Answers the open question with its first option, after checking that the right arrow does not.
async fn answer(page: &Page) {
    for _ in 0..3 {
        page.press("ArrowRight").await;
    }
    assert_eq!(page.eval("document.activeElement.matches('form[aria-label=Question] > fieldset')").await, true);
    assert_eq!(page.eval(CHOSEN).await, 0);

    for key in ["ArrowDown", " ", "Enter"] {
        page.press(key).await;
    }
}

#[tokio::test]
async fn the_focus_is_where_the_next_key_is_needed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=followers-pull&step=outlast"), 1366, 650).await;
    let until_focus = async |name: &str| {
        page.until(name, "document.activeElement.innerText.trim()", |it| it == name).await;
    };
    page.eval(CLOCK).await;

    page.find("button", "Run try 1").await.focus().await;
    page.press("Enter").await;
    until_focus("Kill broker 1").await;

    // A closing question has another bar of buttons.
    page.find("button", "Skip this step").await.focus().await;
    page.press("Enter").await;
    until_focus("Lock in").await;

    page.goto(&server.url("/#lesson=kill-the-leader")).await;
    page.until("a prediction", "!!document.querySelector('.dr-options')", |it| it == true).await;
    page.find("button", "Lock in").await.focus().await;
    for key in ["ArrowDown", "Enter"] {
        page.press(key).await;
    }
    assert_eq!(page.eval(CHOSEN).await, 1);

    page.press("ArrowRight").await;
    page.until("the locked answer", &format!("{PRIMARY}?.innerText.trim()"), |it| it != "Lock in").await;
    page.close().await;
}

#[tokio::test]
async fn the_arrow_keys_lead_through_a_whole_lesson() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1366, 650).await;
    page.emulate_display(1366, 650, STILL).await;
    page.goto(&server.url("/#lesson=first-record")).await;
    let learner = Learner::begin(&page, "first-record", 1366).await;

    // On a page that has just opened, nothing has the focus.
    page.press("Enter").await;
    until_button(&page, "Next").await;
    page.press("ArrowRight").await;
    learner.wait_for_step(1).await;
    page.press("ArrowLeft").await;
    learner.wait_for_step(0).await;

    for (step, is_prediction) in [(1, false), (2, true), (3, false), (4, true)] {
        page.press("ArrowRight").await;
        learner.wait_for_step(step).await;
        if is_prediction {
            answer(&page).await;
        }
        page.press("ArrowRight").await;
        until_button(&page, "Next").await;
    }

    // The try misses its target, so the main button leads to the slider, which keeps its own arrows.
    page.press("ArrowRight").await;
    until_button(&page, "Run try 1").await;
    page.press("ArrowRight").await;
    until_button(&page, "Change a setting").await;
    page.find("button", "Watch this try").await;
    page.press("ArrowRight").await;
    assert_eq!(page.eval("document.activeElement.ariaLabel").await, "Seek to");
    assert_eq!(page.eval("document.querySelectorAll('[aria-label=Tries] tbody tr').length").await, 1);
    page.press("Home").await;
    while page.eval("Number(document.activeElement.value) < 3").await == true {
        page.press("ArrowRight").await;
    }
    page.until("the verdict", VERDICT, |it| it == "Target met.").await;
    page.press("Enter").await;

    for step in [6, 7] {
        learner.wait_for_step(step).await;
        answer(&page).await;
        until_button(&page, "Next").await;
        page.press("ArrowRight").await;
    }
    until_button(&page, "Next lesson").await;
    page.press("ArrowRight").await;
    page.until("the next lesson", "location.hash", |it| it == "#lesson=keys").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn moving_the_clock_does_not_change_the_cluster() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=lag"), 1366, 650).await;
    Learner::begin(&page, "lag", 1366).await;
    let button = page.eval(&format!("{PRIMARY}.innerText")).await;
    let start = page.eval("lab.view().at").await;

    page.press_button("Inspect").await;
    page.press_button("Next event").await;
    page.until("a later time", "lab.view().at", |now| *now != start).await;
    assert_eq!(page.eval(&format!("{PRIMARY}.innerText")).await, button);

    page.act("kill 1").await;
    until_button(&page, "Restore the step").await;
    page.close().await;
}

#[tokio::test]
async fn on_a_phone_the_main_button_brings_the_question_into_view() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 390, 664).await;
    page.emulate_display(390, 520, STILL).await;
    page.goto(&server.url("/#lesson=commit-after")).await;
    let has_timeline = "document.querySelector('.ls-playback').checkVisibility()";
    until_button(&page, "Make a prediction").await;
    assert_eq!(page.eval(&format!("{PRIMARY}.ariaDisabled === null && !{has_timeline}")).await, true);

    page.click_button("Make a prediction").await;
    until_button(&page, "Lock in").await;
    assert!(page.is_fully_visible("form[aria-label=Question]").await);
    assert_eq!(page.eval(CHOSEN).await, 0);

    answer(&page).await;
    page.press("ArrowRight").await;
    page.until("the timeline", has_timeline, |it| it == true).await;
    page.close().await;
}

#[tokio::test]
async fn a_term_is_underlined_only_until_the_lesson_after_its_introduction() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1366, 650).await;
    let look = "(it => it ? getComputedStyle(it).textDecorationLine : '')(document.querySelector('.dr-opening [data-word=record]'))";
    for (lesson, expected) in [("keys&step=with", "underline"), ("lag", "none")] {
        page.goto(&server.url(&format!("/#lesson={lesson}"))).await;
        page.until(lesson, look, |it| it == expected).await;
    }
    page.close().await;
}

#[tokio::test]
async fn a_hanging_transaction_opens_on_the_record_that_blocks() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-hanging"), 1366, 650).await;
    let learner = Learner::begin(&page, "incident-hanging", 1366).await;
    let offset = learner.progress().await.fact("from").expect("the last stable offset").to_string();
    let first_line = page.text("#cluster .dr-row").await;
    assert!(first_line.lines().any(|line| line == offset), "{offset} is not in {first_line}");
    page.close().await;
}

#[tokio::test]
async fn an_offer_is_one_move_even_after_a_reload() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-saga"), 1366, 650).await;
    let learner = Learner::begin(&page, "incident-saga", 1366).await;
    let ships_twice = learner.progress().await.fact("ships_twice").is_some_and(|it| it.is_true());
    page.press_button(if ships_twice {
        "Redeploy shipping with an upsert"
    } else {
        "Redeploy the refund service with an upsert"
    })
    .await;
    page.press_button("Pause the step").await;
    page.reload().await;

    page.press_button("Start application T1").await;
    set_speed(&page, 16.0).await;
    page.find("heading", "Incident solved").await;
    assert!(page.text(".ls-summary").await.contains("Solved in 2 moves, the minimum."));
    page.close().await;
}
