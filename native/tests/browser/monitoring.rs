//! The lag status of groups, and the lesson in which a learner reads a dashboard and writes an alert.

use crate::{
    learner::{GOALS, Learner},
    page::Page,
    server::Server,
};

const STATUS: &str = "document.querySelector('[aria-label=\"Group billing\"] [data-lag-status]')?.textContent";

#[tokio::test]
async fn a_groups_card_shows_the_trend_of_its_lag() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=groups"), 1440, 900).await;
    page.run_until("a healthy group", STATUS, |status| status == "ok").await;
    page.act("consumer A processing 100000").await;
    page.run_until("a stalled group", STATUS, |status| status == "stalled").await;
    assert!(page.find("group", "Group billing").await.description.contains("lag status stalled"));
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    page.screenshot("lag-status").await;
    page.close().await;
}

#[tokio::test]
async fn only_charts_show_the_fault_and_a_noisy_alert_fails() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=monitoring"), 1440, 900).await;
    let learner = Learner::begin(&page, "monitoring", 1440).await;
    learner.go_to(1).await;
    // The charts are rebuilt after a reload.
    page.reload().await;
    let leaders = "document.querySelector('[data-part=\"chart:leaders\"] [role=img]')?.ariaLabel ?? ''";
    let ends = |label: &str| label.split("; ").any(|line| line.starts_with("broker 2") && line.contains("no data now"));
    page.until("the end of broker 2's line", leaders, |label| label.as_str().is_some_and(ends)).await;
    let others = "document.querySelectorAll('.ui-health, #inspect, [role=log], #cluster .hide section').length";
    assert_eq!(page.eval(others).await, 0);
    for step in 1..6 {
        learner.complete(step).await;
        learner.next(step).await;
    }
    assert!(page.text("[data-part='chart:lag']").await.contains("billing (stalled)"));

    page.press_button("Test the alert").await;
    let result = page.text(".ls-alert [role=status]").await;
    assert!(result.contains("Burst: failed.") && result.contains("Hung consumer: passed."), "{result}");
    page.screenshot("alert-noisy").await;
    learner.test_alert("<b>lag</b> for 1s").await;
    assert!(page.text(".ls-alert [role=status]").await.contains("The rule is invalid"));
    assert_eq!(page.eval(GOALS).await, "true,true,false");
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    learner.complete(6).await;
    assert_eq!(page.eval(GOALS).await, "true,true,true");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
