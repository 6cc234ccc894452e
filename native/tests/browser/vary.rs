//! Browser tests of rerunning a seed with another setting: both runs are shown, an invalid setting changes nothing, and
//! the first run is kept.

use lab_common::id::NodeId;
use lab_runtime::{machine::Time, view::Action};
use lab_sim::sim::Session;

use crate::{page::Page, server::Server};

const BRANCHES: &str = "[...document.querySelectorAll('[aria-label=Branches] [role=radio]')].map(e => e.innerText)";
/// JavaScript that returns the name of the simulation branch (an alternative run) that is selected on the page. If none
/// is selected, it returns the page's text.
const SHOWN: &str = "document.querySelector('[aria-label=Branches] [aria-checked=true]')?.innerText \
                     ?? document.querySelector('.vary')?.innerText ?? document.body.innerText";
const DIFFERS: &str = "document.querySelector('.versus')?.innerText ?? ''";

async fn write_setting(page: &Page, setting: &str) {
    page.find("combobox", "Setting to change").await.focus().await;
    page.eval("document.activeElement.value = ''").await;
    for letter in setting.chars() {
        page.press(&letter.to_string()).await;
    }
}

async fn run_again_with(page: &Page, setting: &str) {
    write_setting(page, setting).await;
    page.press_button("Rerun").await;
}

#[tokio::test]
async fn the_same_seed_runs_with_another_setting() {
    let Some(server) = Server::serve() else { return };
    // The leader was killed six seconds before the cursor.
    let killed = (Time::from_ms(16_000), Action::Kill { node: NodeId(1) });
    let session = Session { actions: vec![killed], cursor: Time::from_ms(22_000), ..Session::new("sandbox", 7) };
    let page = Page::open(&server.url(&format!("/#s={}", session.to_link())), 1440, 900).await;
    page.press("c").await;

    run_again_with(&page, "broker.sesion.timeout.ms=3000").await;
    let why =
        page.until("a refusal", "document.querySelector('.vary [role=alert]')?.innerText ?? ''", |t| t != "").await;
    assert!(why.as_str().is_some_and(|why| why.contains("did you mean \"broker.session.timeout.ms\"")), "{why}");
    assert_eq!(page.eval(BRANCHES).await, serde_json::json!([]), "nothing was begun");

    run_again_with(&page, "broker.session.timeout.ms=3000").await;
    page.until("the new run", SHOWN, |name| name == "with broker.session.timeout.ms=3000").await;
    page.wait_until_idle().await;
    // The shorter broker session has expired, but the default one has not.
    page.until("what differs", DIFFERS, |text| text.as_str().is_some_and(|text| text.contains("leader"))).await;
    page.screenshot("vary-compare").await;
    page.press("m").await;
    let legend = "[...document.querySelectorAll('.metrics .keys')].map(e => e.innerText).join(' ')";
    page.until("the first run behind", legend, |text| text.as_str().is_some_and(|text| text.contains("(was "))).await;
    page.screenshot("vary-metrics").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    page.find("radio", "first run").await.focus().await;
    page.press("Enter").await;
    page.until("the first run", SHOWN, |name| name == "first run").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// Tests that the "Why" tab names the command that disabled unclean leader election, when a partition is leaderless as
/// a result.
#[tokio::test]
async fn why_names_who_changed_the_setting() {
    let Some(server) = Server::serve() else { return };
    let line = "kafka-configs --alter --topic orders --add-config unclean.leader.election.enable=false";
    let mut actions = vec![(Time::from_ms(15_000), Action::Type { line: line.into() })];
    for (at_ms, id) in [(17_000, 1), (30_000, 2), (43_000, 3)] {
        actions.push((Time::from_ms(at_ms), Action::Kill { node: NodeId(id) }));
    }
    let session = Session { actions, cursor: Time::from_ms(56_000), ..Session::new("sandbox", 7) };
    let page = Page::open(&server.url(&format!("/#s={}", session.to_link())), 1440, 900).await;
    page.find("tab", "Why").await.focus().await;
    page.press("Enter").await;
    let message = "document.querySelector('[aria-label^=\"Changes to\"]')?.innerText ?? ''";
    let message = page.until("who changed it", message, |text| text != "").await;
    assert!(message.as_str().is_some_and(|text| text.contains("is now false") && text.contains(line)), "{message}");
    page.screenshot("why-setting").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_setting_is_tried_on_many_seeds_while_the_page_plays() {
    let Some(server) = Server::serve() else { return };
    let killed = (Time::from_ms(14_000), Action::Kill { node: NodeId(1) });
    let session = Session { actions: vec![killed], cursor: Time::from_ms(25_000), ..Session::new("sandbox", 7) };
    let page = Page::open(&server.url(&format!("/#s={}", session.to_link())), 1440, 900).await;
    page.press("c").await;
    write_setting(&page, "broker.session.timeout.ms=3000").await;
    page.press_button("Try 50 seeds").await;
    // The web worker does not block the page.
    let before = page.eval("lab.view().at").await;
    page.press(" ").await;
    let plays = format!("lab.view().at > {before}");
    page.until("time to go on", &plays, |plays| plays == true).await;
    page.press(" ").await;

    let message = "document.querySelector('.seeds [role=status]')?.innerText ?? ''";
    let message = page.until("all seeds", message, |text| text != "").await;
    let message = message.as_str().expect("a sentence").to_owned();
    assert!(message.starts_with("longest time without a leader, ms: at baseline,"), "{message}");
    assert!(message.ends_with("Lower on 50 seeds, higher on 0."), "{message}");
    page.screenshot("vary-seeds").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    // Each dot opens its run, with the other run as the baseline.
    let dot = "document.querySelector('.dots[aria-label$=\"timeout.ms=3000\"] a')";
    page.eval(&format!("{dot}.focus()")).await;
    page.press("Enter").await;
    page.until("the run of that seed", SHOWN, |name| name == "with broker.session.timeout.ms=3000").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
