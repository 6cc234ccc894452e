//! The picture of a cluster, in a lesson of release 0.4.0 and in the Sandbox, and a lesson on a live cluster.

use crate::{
    learner::{GOALS, Learner, bounds, set_speed},
    page::Page,
    released,
    server::Server,
};

const LEADER: &str = "+document.querySelector('[role=group][aria-label=\"Partition orders-0\"]').dataset.leader";

#[tokio::test]
async fn a_released_lesson_is_walked_to_its_comparison() {
    let Some(server) = Server::serve() else { return };
    let page = released::open(&server, "/#lesson=kill-the-leader", 390, 844).await;
    let problems = Learner::of(&page, released::lesson("kill-the-leader"), 390).await.walk().await;
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    page.close().await;
}

/// Script that logs the position of a produced record each time that it is drawn.
const WATCH_FLIGHTS: &str = "window.flights = []; new MutationObserver(() => { \
        const record = document.querySelector('.mo-flight.is-own[title^=\"From P1\"]'); \
        if (record) flights.push(record.style.cssText); \
    }).observe(document.querySelector('#cluster'), { subtree: true, childList: true, attributes: true })";

#[tokio::test]
async fn a_record_travels_to_the_log_unless_motion_is_reduced() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=one-broker,quiet,opens=8000"), 1440, 900).await;
    let produce = async |offset: u32| {
        page.eval(WATCH_FLIGHTS).await;
        page.act("produce orders ana paid").await;
        page.press_button("Play").await;
        page.find("button", &format!("Record {offset} of orders-0 on broker 1")).await;
        page.press_button("Pause").await;
        page.act("wait 1s").await;
        serde_json::from_value::<Vec<String>>(page.eval("flights").await).expect("positions")
    };
    let flights = produce(0).await;
    assert!(flights.iter().any(|position| *position != flights[0]), "the request did not move: {flights:?}");

    page.emulate_display(1440, 900, &[("prefers-reduced-motion", "reduce")]).await;
    page.reload().await;
    let mut flights = produce(1).await;
    flights.dedup();
    assert_eq!(flights.len(), 1, "it stands midway: {flights:?}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_step_is_inspected_replayed_and_resumed() {
    let Some(server) = Server::serve() else { return };
    let page = released::open(&server, "/#lesson=kill-the-leader", 1440, 900).await;
    let learner = Learner::of(&page, released::lesson("kill-the-leader"), 1440).await;
    learner.go_to(2).await;
    page.press_button("Inspect").await;
    page.find("complementary", "Inspector").await;
    for name in ["Timeline", "Console", "Protocol messages"] {
        page.find("region", name).await;
    }
    let violations = page.axe_violations().await;
    let [picture, inspector, timeline] =
        [".cl-stage", ".inspector", ".timeline"].map(|it| format!("document.querySelector('{it}')"));
    let edges = |bounds: serde_json::Value| serde_json::from_value::<[i64; 4]>(bounds).expect("four numbers");
    let [x, y, width, height] = edges(bounds(&page, &picture).await);
    assert!(x + width <= edges(bounds(&page, &inspector).await)[0], "the inspector covers the picture");
    assert!(y + height <= edges(bounds(&page, &timeline).await)[1], "the timeline covers the picture");
    page.press_button("Close the inspector").await;

    let follower = page.eval(LEADER).await.as_i64().expect("a leader") % 3 + 1;
    let state = format!("lab.view().nodes.find(n => n.id === {follower}).process");
    set_speed(&page, 1.0).await;
    page.press_button(&format!("Kill broker {follower}")).await;
    assert_eq!(page.eval(&state).await, "down");
    page.press_button("Replay step").await;
    assert_eq!(page.eval(&state).await, "alive");
    learner.complete(2).await;
    learner.next(2).await;

    let cluster = "JSON.stringify([lab.view().at, lab.view().nodes.map(n => n.process)])";
    let before = page.eval(cluster).await;
    page.reload().await;
    learner.wait_for_step(3).await;
    assert_eq!(page.eval(cluster).await, before);
    learner.complete(3).await;
    assert_eq!(violations, Vec::<String>::new(), "with the inspector open");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_live_cluster_elects_a_new_leader_in_the_picture() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live&lesson=kill-the-leader"), 1440, 900).await;
    let learner = Learner::begin_live(&page, "kill-the-leader").await;
    let kill =
        lab_lessons::course::entry("kill-the-leader").and_then(|lesson| lesson.step_index("kill")).expect("a step");
    learner.go_to(kill).await;
    let old = page.eval(LEADER).await;

    // With another broker down, the step would never get its acknowledgement.
    let follower = old.as_i64().expect("a leader") % 3 + 1;
    page.eval(&format!("lab.act('kill {follower}')")).await;
    page.find("button", "Repair the cluster").await;
    assert!(page.text(".dr-status").await.starts_with(&format!("Broker {follower} is down.")));
    page.press_button("Repair the cluster").await;
    page.find("button", "Lock in").await;

    assert!(page.text(".dr-unprepared").await.contains("as it is now"), "the premise is not set up yet");
    learner.complete(kill).await;
    assert_eq!(page.text(".dr-unprepared").await, "");
    let is_met = |goals: &serde_json::Value| goals.as_str().is_some_and(|it| it.starts_with("true,true"));
    page.until("an election without loss", GOALS, is_met).await;
    let picture = "document.querySelector('.dr-picture').innerText";
    page.until("the picture's new leader", picture, |text| text.as_str().is_some_and(|it| it.contains("New leader")))
        .await;
    page.until("the new leader", LEADER, |leader| leader.as_i64() > Some(0) && *leader != old).await;
    let address = page.eval(&format!("lab.view().nodes.find(node => node.id === {old}).address")).await;
    assert!(
        std::net::TcpStream::connect(address.as_str().expect("an address")).is_err(),
        "the real process was killed"
    );
    let status = cluster.status();
    assert!(status["nodes"].as_array().expect("nodes").iter().all(|node| node["state"] == "alive"), "{status}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
