//! Browser tests of consumer groups, by keyboard in real Chromium: members join and leave, the generation increases,
//! every partition keeps one owner, and a killed member causes lag. Consumer groups (KIP-848) show their epochs, and
//! share groups (KIP-932) their locks.

use serde_json::Value;

use crate::{page::Page, server::Server};

/// JavaScript that returns the consumer group `billing` as the page displays it: its state, generation, lag and
/// coordinator, and each member's name and partitions.
const RENDERED_GROUP: &str = "(() => { const g = document.querySelector('[role=group][aria-label=\"Group billing\"]'); \
    if (!g) return null; const members = [...g.querySelectorAll('li')] \
        .map(li => [li.getAttribute('aria-label'), li.dataset.partitions.split(',').filter(p => p)]); \
    return { state: g.dataset.state, generation: +g.dataset.generation, lag: +g.dataset.lag, \
        coordinator: +g.dataset.coordinator, members: Object.fromEntries(members) }; })()";

/// JavaScript that returns the consumer group `billing` as its coordinator knows it, including the generation and each
/// member's partitions. Tests compare this with what the page displays.
const COORDINATOR_GROUP: &str = "(() => { const groups = lab.view().nodes.flatMap(n => n.broker && n.process !== 'down' \
        ? n.broker.groups.map(g => [n.id, g]) : []).filter(([, g]) => g.id === 'billing') \
        .sort((a, b) => b[1].generation - a[1].generation); if (!groups.length) return null; const [id, g] = groups[0]; \
    return { state: g.state, generation: g.generation, coordinator: id, \
        members: Object.fromEntries(g.members.map(m => ['Consumer ' + m.client_id, \
            m.partitions.map(p => p.topic + '-' + p.partition).sort()])) }; })()";

/// JavaScript that returns the partition of the first acquisition lock that a leader reports, and its holder's name.
const FIRST_LOCK: &str = "(() => { const brokers = lab.view().nodes.flatMap(n => n.broker ?? []); \
    const { name, ranges } = brokers.flatMap(b => b.share_partitions ?? []).find(p => p.ranges.some(r => r.lock)); \
    const holder = brokers.flatMap(b => b.groups).flatMap(g => g.members).find(m => m.id === ranges[0].lock[0]); \
    return [`${name.topic}-${name.partition}`, holder.client_id]; })()";

fn owners(drawn: &Value) -> Vec<(String, usize)> {
    let members = drawn["members"].as_object().into_iter().flatten();
    members.map(|(name, partitions)| (name.clone(), partitions.as_array().map_or(0, Vec::len))).collect()
}

fn is_stable_with(drawn: &Value, expected: &[(&str, usize)]) -> bool {
    let expected: Vec<(String, usize)> = expected.iter().map(|(name, count)| ((*name).to_owned(), *count)).collect();
    drawn["state"] == "Stable" && owners(drawn) == expected
}

#[tokio::test]
async fn members_come_and_go_by_keyboard() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=groups"), 1440, 900).await;
    let two = [("Consumer A", 3), ("Consumer B", 3)];
    let before =
        page.until("two members that share six partitions", RENDERED_GROUP, |drawn| is_stable_with(drawn, &two)).await;
    let coordinator = page.find("group", &format!("Broker {}", before["coordinator"])).await;
    assert!(coordinator.description.contains("coordinates group billing"), "{}", coordinator.description);
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    page.press_button("Add consumer").await;
    let rebalancing = |drawn: &Value| drawn["state"] != "Stable";
    page.run_until("the rebalance", RENDERED_GROUP, rebalancing).await;
    page.screenshot("groups-rebalance").await;
    let three = [("Consumer A", 2), ("Consumer B", 2), ("Consumer C", 2)];
    let shared = page
        .run_until("three members with two partitions each", RENDERED_GROUP, |drawn| is_stable_with(drawn, &three))
        .await;
    assert!(shared["generation"].as_i64() > before["generation"].as_i64(), "{before} {shared}");
    page.find("listitem", "Consumer C").await;
    page.screenshot("groups-three").await;
    let callouts = page.text("#cluster [role=note]").await;
    assert!(callouts.contains("moved from") && callouts.contains(" to C"), "{callouts}");
    // The rendered group matches the coordinator's state.
    let (drawn, held) = (page.eval(RENDERED_GROUP).await, page.eval(COORDINATOR_GROUP).await);
    for key in ["state", "generation", "coordinator", "members"] {
        assert_eq!(drawn[key], held[key], "{key}");
    }

    page.press_in_menu("More actions for consumer C", "Remove consumer C").await;
    let again = page.run_until("two members again", RENDERED_GROUP, |drawn| is_stable_with(drawn, &two)).await;
    assert!(again["generation"].as_i64() > shared["generation"].as_i64(), "{shared} {again}");
    assert!(page.try_find("listitem", "Consumer C").await.is_none());

    // A killed consumer sends no LeaveGroup, so it keeps its partitions and their lag grows.
    page.press_button("Kill consumer B").await;
    page.find("button", "Start consumer B").await;
    let lag = |drawn: &Value| drawn["lag"].as_i64().is_some_and(|lag| lag > 20);
    let behind = page.run_until("a lag of the partitions nobody reads", RENDERED_GROUP, lag).await;
    assert_eq!(behind["generation"], again["generation"], "its session has not ended");
    let member = page.find("listitem", "Consumer B").await;
    assert!(member.description.contains("down; its session ends in"), "{}", member.description);
    page.screenshot("groups-killed").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn groups_on_a_phone_and_in_the_console() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=fan-out"), 390, 844).await;
    page.until("one member", RENDERED_GROUP, |drawn| is_stable_with(drawn, &[("Consumer A", 4)])).await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.screenshot("groups-phone").await;
    page.press_button("Add consumer").await;
    page.run_until("two members", RENDERED_GROUP, |drawn| {
        is_stable_with(drawn, &[("Consumer A", 2), ("Consumer B", 2)])
    })
    .await;
    page.press("/").await;
    page.find("textbox", "Command").await.focus().await;
    for letter in "remove-consumer A".chars() {
        page.press(&letter.to_string()).await;
    }
    page.press("Enter").await;
    page.run_until("one member", RENDERED_GROUP, |drawn| is_stable_with(drawn, &[("Consumer B", 4)])).await;
    page.find("group", "Group billing").await.call("function() { this.scrollIntoView(); }").await;
    page.screenshot("groups-phone-one").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_consumer_group_shows_its_epochs_and_the_partitions_that_move() {
    let Some(server) = Server::serve() else { return };
    let scenario = "groups,partition.assignment.strategy=,group.protocol=consumer";
    let page = Page::open(&server.url(&format!("/#scenario={scenario}")), 1440, 900).await;
    let two = [("Consumer A", 3), ("Consumer B", 3)];
    let before = page.run_until("two members", RENDERED_GROUP, |drawn| is_stable_with(drawn, &two)).await;
    let epoch = before["generation"].as_i64().expect("the group epoch");
    assert!(page.find("group", "Group billing").await.description.contains(&format!("group epoch {epoch}")));

    // A paused member cannot revoke, so the new member waits for one of its partitions.
    page.choose_scene("group").await;
    page.act("pause A; add-consumer; wait 12s").await;
    let (old, new) = (page.find("listitem", "Consumer A").await, page.find("listitem", "Consumer C").await);
    assert!(old.description.contains(&format!("member epoch {epoch}")), "{}", old.description);
    assert!(new.description.contains("waiting for orders-"), "{}", new.description);
    assert!(new.description.contains(&format!("member epoch {}", epoch + 1)), "{}", new.description);
    assert!(page.text(".cl-group > .dr-head").await.contains("Reconciling"));
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    page.act("resume A; wait 12s").await;
    assert!(page.find("group", "Group billing").await.description.starts_with("Stable"));
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_share_group_shows_locks_and_delivery_counts() {
    let Some(server) = Server::serve() else { return };
    let scenario = "share-groups,quiet,processing=4000";
    let page = Page::open(&server.url(&format!("/#scenario={scenario}")), 1440, 900).await;
    page.act("produce orders ana tea; wait 1s").await;
    let lock = page.eval(FIRST_LOCK).await;
    let (partition, holder) = (lock[0].as_str().expect("a partition"), lock[1].as_str().expect("a holder"));
    let acquired = format!("offset 0: acquired by {holder}, lock ends in ");
    page.press_button(&format!("Open {partition}")).await;
    let deliveries = async || {
        let lane = page.try_find_by_prefix("group", &format!("Deliveries of {partition} to ")).await;
        lane.expect("a lane below the log").description
    };
    let progress = deliveries().await;
    assert!(progress.starts_with(&format!("start offset 0, lag 1; {acquired}")), "{progress}");

    // The lock of a paused member expires, and another member receives the record.
    page.choose_scene("group").await;
    page.act(&format!("pause {holder}; wait 15s")).await;
    let progress = deliveries().await;
    assert!(progress.ends_with("delivery count 2") && !progress.contains(&acquired), "{progress}");
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
