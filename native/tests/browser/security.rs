//! Browser tests of a secured cluster: the network capture, the inspector, and the security incident.

use crate::{
    learner::{GOALS, Learner, set_speed},
    page::Page,
    server::Server,
};

const CAPTURE: &str = ".gt-capture";

#[tokio::test]
async fn a_password_is_readable_only_with_plain_and_without_tls() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=tls-and-sasl"), 1440, 900).await;
    let learner = Learner::begin(&page, "tls-and-sasl", 1440).await;
    let mut readable = Vec::new();
    for name in ["plain", "scram", "tls"] {
        let step =
            lab_lessons::course::entry("tls-and-sasl").and_then(|lesson| lesson.step_index(name)).expect("a step");
        assert_eq!(step, readable.len());
        learner.complete(step).await;
        let capture = page.text(CAPTURE).await;
        readable.push(["tulip-garden", "visa-"].map(|text| capture.contains(text)));
        learner.next(step).await;
    }
    assert_eq!(readable, [[true, true], [false, true], [false, false]]);

    page.press_button("Inspect").await;
    page.choose("tab", "State").await;
    assert!(page.text(".inspector").await.contains("User:checkout, SCRAM-SHA-256, TLS (model)"));
    page.screenshot("security-state").await;
    page.choose("tab", "Wire").await;
    assert!(page.text(".inspector").await.contains("its bytes are unreadable"));
    page.screenshot("security-wire").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_security_incident_is_solved_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=incident-access"), 390, 844).await;
    let learner = Learner::begin(&page, "incident-access", 390).await;
    let is_topic = learner.progress().await.fact("resource").expect("a fact").to_string() == "topic";
    assert!(page.text(".sc-passage[aria-label=Checkout]").await.contains("SaslAuthenticationException"));
    let missing = if is_topic { "TopicAuthorizationException" } else { "GroupAuthorizationException" };
    assert!(page.text(".sc-passage[aria-label=Billing]").await.contains(missing));
    page.screenshot("security-incident").await;
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    set_speed(&page, 16.0).await;
    page.press_button("Deploy checkout's new password").await;
    page.until("new orders", GOALS, |goals| goals == "true,false,true").await;
    page.press_button(if is_topic { "Allow billing Read on orders" } else { "Allow billing Read on its group" }).await;
    page.find("heading", "Incident solved").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
