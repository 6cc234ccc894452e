//! The home page: few controls, a running cluster, and one action that leads to a failover.

use crate::{page::Page, server::Server};

const MAX_CONTROLS: u64 = 25;
const CONTROLS: &str = "[...document.querySelectorAll('a[href], button, input, select, textarea, summary')]\
    .filter(e => e.checkVisibility()).length";
const LEADER: &str = "document.querySelector('[role=group][aria-label=\"Partition orders-0\"]').dataset.leader";
const HEALTH: &str = "document.querySelector('[role=status][aria-label=\"Cluster health\"]').innerText";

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
    page.until("a new leader", LEADER, |leader| leader == "2" || leader == "3").await;
    page.press_button("Learn how failover works").await;
    page.find("heading", "Leader failover").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
