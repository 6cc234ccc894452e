//! The home page: few controls, a running cluster, and one action that leads to a failover.

use crate::{page::Page, server::Server};

const MAX_CONTROLS: u64 = 25;
const CONTROLS: &str = "[...document.querySelectorAll('a[href], button, input, select, textarea, summary')]\
    .filter(e => e.checkVisibility()).length";
const LEADER: &str = "document.querySelector('[role=group][aria-label=\"Partition orders-0\"]').dataset.leader";
const HEALTH: &str = "document.querySelector('[role=status][aria-label=\"Cluster health\"]').innerText";
const STEPS: &str = "document.querySelector('.hm-steps[aria-live]').textContent";

async fn wait_for_the_result(page: &Page) -> String {
    let steps = page.until("the result", STEPS, |text| text.as_str().is_some_and(|it| it.contains("took over"))).await;
    steps.as_str().expect("the steps are text").to_owned()
}

#[tokio::test]
async fn killing_the_leader_shows_the_outage_and_the_election() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1440, 900).await;
    assert!(page.find("group", "Broker 1").await.description.contains("alive"));
    assert!(page.find("group", "Partition orders-0").await.description.starts_with("leader broker 1,"));
    let start = page.eval("lab.view().at").await;
    page.until("the cluster to play by itself", "lab.view().at", |now| now.as_u64() > start.as_u64()).await;

    page.press_button("Pause").await;
    assert_eq!(page.activity().await, "", "while paused");
    let controls = page.eval(CONTROLS).await;
    assert!(controls.as_u64().is_some_and(|count| count <= MAX_CONTROLS), "{controls} controls");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    page.press_button("Kill the leader").await;
    let names_cause = |text: &str| text.contains("orders-0") && text.contains("broker 1");
    page.until("the cause of the outage", HEALTH, |text| text.as_str().is_some_and(names_cause)).await;
    assert_eq!(page.eval(LEADER).await, "1", "the controller has not noticed yet");
    let steps = wait_for_the_result(&page).await;
    let leader = page.eval(LEADER).await;
    let leader = leader.as_str().expect("a broker's ID");
    assert!(steps.contains("You killed broker 1") && steps.contains(&format!("Broker {leader} took over")), "{steps}");
    assert!(steps.contains("No acknowledged record was lost."), "{steps}");
    let result = page.text(".hm-result").await;
    assert!(result.contains("acknowledged, 0 lost") && result.contains("orders waited for the new leader"), "{result}");
    page.wait_until_idle().await;
    assert_eq!(page.activity().await, "", "playback pauses at the result");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    let course = page.find("link", "Start the course").await.call("function () { return this.hash }").await;
    assert!(course.as_str().is_some_and(|it| it.starts_with("#lesson=")), "{course}");
    page.press_button("Now lose a record").await;
    page.find("button", "Drop the order").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_low_phone_shows_the_setting_on_which_the_result_depends() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 390, 664).await;
    page.press_button("Kill the leader").await;
    wait_for_the_result(&page).await;

    assert!(page.text(".hm-result").await.contains("acks=all"));
    for part in [".hm-setting", ".hm-action .is-primary"] {
        assert!(page.is_fully_visible(part).await, "{part}");
    }
    let edges = "['.hm-setting', '.hm-action'].map(it => document.querySelector(it).getBoundingClientRect())";
    let covered = page.eval(&format!("(([setting, action]) => setting.bottom - action.top)({edges})")).await;
    assert!(covered.as_f64().is_some_and(|px| px <= 1.0), "the button covers {covered} px of the setting");
    page.close().await;
}

#[tokio::test]
async fn a_double_click_stays_on_the_page_and_the_result_fits_the_screen() {
    let Some(server) = Server::serve() else { return };
    for (width, height) in [(1280, 720), (390, 844)] {
        let page = Page::open(&server.url("/"), width, height).await;
        page.find("link", "Run a real cluster").await;
        let note = page.text(".hm-note").await;
        assert!(note.starts_with("Kafka stores") && note.contains("Real broker code"), "{note}");
        let signs = "[...document.querySelectorAll('.dr-folded, .dr-tile')].map(it => it.textContent).join()";
        let are_named = |signs: &str| signs.contains("earlier") && signs.contains("bob") && !signs.contains('+');
        page.until("named signs", signs, |signs| signs.as_str().is_some_and(are_named)).await;
        let bottom = page.eval("document.querySelector('.hm-note').getBoundingClientRect().bottom").await;
        assert!(bottom.as_f64().is_some_and(|bottom| bottom <= 650.0), "the note ends at {bottom} px");

        page.press_button("Kill the leader").await;
        page.press("Enter").await;
        wait_for_the_result(&page).await;
        assert_eq!(page.eval("location.hash").await, "");
        for part in [".hm-stage", ".hm-steps", ".hm-action"] {
            assert!(page.is_fully_visible(part).await, "{part} at {width}x{height}");
        }
        page.close().await;
    }
}

#[tokio::test]
async fn killing_a_follower_is_explained() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1280, 720).await;
    let shows =
        |words: &'static str| page.until(words, STEPS, move |text| text.as_str().is_some_and(|it| it.contains(words)));

    page.press_button("Kill broker 2").await;
    shows("You killed broker 2, which is a follower. Orders wait").await;
    page.act("wait 12s").await;
    shows("acknowledges orders without it").await;
    page.press_button("Kill broker 1").await;
    shows("You killed broker 1, the leader. Broker 2 is down too.").await;
    page.close().await;
}
