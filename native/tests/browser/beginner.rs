//! Browser tests of a beginner's first steps: the glossary and the Sandbox.

use crate::{page::Page, server::Server};

async fn is_playing(page: &Page) -> bool {
    page.try_find("button", "Pause").await.is_some()
}

#[tokio::test]
async fn the_stage_explains_its_words() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.act("produce orders coffee").await;
    assert!(page.text(".caption").await.starts_with("Requested: "), "an action is confirmed while time is paused");
    // A term is explained on hover, on focus and on touch, and in the glossary's list of terms on the stage.
    for event in ["pointerover", "focusin", "click"] {
        page.press("Escape").await;
        assert_eq!(page.text("[role=tooltip]").await, "");
        let word = "document.querySelector('#cluster [data-word=producer]')";
        page.eval(&format!("{word}.dispatchEvent(new Event('{event}', {{ bubbles: true }})); steady.drawn()")).await;
        assert!(page.text("[role=tooltip]").await.starts_with("producer"), "{event}");
    }
    page.press_button("Glossary").await;
    page.choose("checkbox", "Only terms on the stage").await;
    let here = page.text(".dialog dt").await;
    assert!(here.contains("producer") && !here.contains("tombstone"), "{here}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_sandbox_says_what_is_so_and_loses_nothing() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    // A killed consumer stays visible so that it can be restarted.
    page.act("kill A; wait 1s").await;
    page.press_button("Start consumer A").await;
    assert!(page.try_find_by_prefix("button", "Start consumer").await.is_none());
    // Below `min.insync.replicas` the partition is marked, and the lane is not green.
    page.act("stop 1; wait 2s; stop 2; wait 5s").await;
    assert!(page.text(".mp-label").await.contains("1 in sync, min. 2"));
    page.find("button", "Open orders-1, under min.insync.replicas").await;
    assert_eq!(page.text(".tb.under + text").await, "3, under min 2");
    assert_eq!(page.activity().await, "", "while time stands");

    // Rewinding pauses the simulation. A reload and the back button restore the same instant and the history after it.
    page.press(" ").await;
    assert!(is_playing(&page).await);
    page.press("Home").await;
    assert!(!is_playing(&page).await);
    let place = "document.querySelector('[aria-label=Time]')?.ariaValueText";
    let end = async || {
        page.press("End").await;
        let end = page.eval(place).await;
        page.press("Home").await;
        end
    };
    let recorded = end().await;
    let before = page.eval(place).await;
    page.reload().await;
    assert_eq!(page.eval(place).await, before);
    assert!(end().await == recorded && recorded != before);
    page.goto(&server.url("/#interview")).await;
    page.eval("history.back()").await;
    page.until("the run that was left", place, |now| *now == before).await;
    assert_eq!(end().await, recorded);

    // The confirmation for a copied link is not styled as an error.
    page.press_button("Share").await;
    let status = "document.querySelector('.dialog [role=status]')?.innerText.includes('this link')";
    page.until("the confirmation", status, |is_shown| is_shown == true).await;
    assert_eq!(page.text("[role=alert]").await, "");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_log_shows_its_segments_and_where_it_starts() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=short-retention"), 1440, 900).await;
    page.choose_scene("log").await;
    let log = "document.querySelector('.cl-logs').innerText";
    let has_moved = |text: &str| text.contains("Log start ") && !text.contains("Log start 0");
    page.run_until("the log start offset", log, |text| text.as_str().is_some_and(has_moved)).await;
    page.run_until("a segment boundary", log, |text| text.to_string().contains("Closed")).await;
    page.close().await;
}

#[tokio::test]
async fn the_first_fork_moves_no_control_and_folds_nothing_away() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.find("button", "Fork here").await;
    page.wait_until_idle().await;
    let places = "[...document.querySelectorAll('.timeline .bar, .timeline .lanes, .mp-cell')]\
        .map(e => e.getBoundingClientRect().top)";
    let before = page.eval(places).await;
    page.press_button("Fork here").await;
    page.find("radiogroup", "Branches").await;
    page.wait_until_idle().await;
    assert_eq!(page.eval(places).await, before);
    page.close().await;
}

#[tokio::test]
async fn an_incident_does_not_say_what_was_done_before_it() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-hanging"), 1440, 900).await;
    page.press_button("Inspect").await;
    page.find("region", "Timeline").await;
    let message = "[...document.querySelectorAll('.timeline, .dock')].map(e => e.textContent).join()";
    let tells = |text: serde_json::Value, act: &str| text.as_str().expect("words").contains(act);
    assert!(!tells(page.eval(message).await, "paused"));
    page.act("pause 1").await;
    assert!(tells(page.eval(message).await, "paused"), "what one does oneself is told");
    page.close().await;
}
