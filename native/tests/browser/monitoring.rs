//! The lag status of groups, and the lesson in which a learner reads a dashboard and writes an alert.

use crate::{learner::Learner, page::Page, server::Server};

const STATUS: &str = "document.querySelector('[aria-label=\"Group billing\"] [data-lag-status]')?.textContent";

#[tokio::test]
async fn a_groups_card_shows_the_trend_of_its_lag() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=groups"), 1440, 900).await;
    page.press_button("Show all").await;
    page.run_until("a healthy group", STATUS, |status| status == "ok").await;
    page.act("consumer A processing 100000").await;
    page.run_until("a stalled group", STATUS, |status| status == "stalled").await;
    assert!(page.find("group", "Group billing").await.description.contains("lag status stalled"));
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    page.screenshot("lag-status").await;
    page.close().await;
}

#[tokio::test]
async fn a_noisy_alert_fails_and_a_good_one_completes_the_step() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=monitoring"), 1440, 900).await;
    let learner = Learner::begin(&page, "monitoring", 1440).await;
    let alert = lab_lessons::course::entry("monitoring").and_then(|lesson| lesson.step_index("alert")).expect("a step");
    page.goto(&server.url("/#lesson=monitoring&step=alert")).await;
    learner.wait_for_step(alert).await;
    assert!(page.text("[data-part='chart:lag']").await.contains("billing (stalled)"));

    page.press_button("Test the alert").await;
    let result = page.text(".ls-alert [role=status]").await;
    assert!(result.contains("Burst: failed.") && result.contains("Hung consumer: passed."), "{result}");
    page.screenshot("alert-noisy").await;
    learner.test_alert("<b>lag</b> for 1s").await;
    assert!(page.text(".ls-alert [role=status]").await.contains("The rule is invalid"));
    assert!(page.try_find("button", "Next").await.is_none());
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    learner.complete(alert).await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
