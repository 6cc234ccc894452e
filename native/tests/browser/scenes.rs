//! Lessons with scenes, walked by keyboard with the primary button, in the simulator and on a live cluster.
//!
//! A run walks a fixed list. `LESSON=NAME,NAME` walks those lessons at both widths, and a full run walks all.

use lab_lessons::LIST;

use crate::{
    learner::{GOALS, Learner, bounds, set_speed},
    page::Page,
    server::{Server, skip},
};

const LEADER: &str = "+document.querySelector('[role=group][aria-label=\"Partition orders-0\"]').dataset.leader";

/// The lessons that are walked on a desktop unless this is a full run. With `ON_A_PHONE`, they cover three common scenes.
const ON_A_DESKTOP: &[&str] = &["how-many-partitions"];
const ON_A_PHONE: &[&str] = &["isr", "paid-twice"];

/// Returns the lessons to walk: those `listed`, unless the environment variable `LESSON` or a full test run selects
/// others.
fn lessons(listed: &[&str]) -> Vec<String> {
    let has_scenes = |name: &&str| !lab_lessons::lesson(name).is_ok_and(|it| lab_lessons::directed::is_directed(&it));
    let names = LIST.iter().filter(|entry| !entry.boss).map(|entry| entry.name);
    let all: Vec<String> = names.filter(has_scenes).map(String::from).collect();
    match std::env::var("LESSON") {
        Ok(names) if names != "all" => names.split(',').filter(has_scenes).map(String::from).collect(),
        Err(_) if !crate::is_full_run() => {
            for name in listed {
                assert!(all.iter().any(|known| known == name), "there is no lesson {name} to walk");
            }
            skip::unavailable(&format!("--full for {} other lessons", all.len() - listed.len()));
            listed.iter().map(ToString::to_string).collect()
        }
        _ => all,
    }
}

async fn walk_lessons(width: u32, height: u32, listed: &[&str]) {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), width, height).await;
    let mut problems = Vec::new();
    for name in lessons(listed) {
        println!("{name}, {width} pixels wide");
        page.goto(&server.url(&format!("/#lesson={name}"))).await;
        problems.extend(Learner::begin(&page, &name, width).await.walk().await);
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    page.close().await;
}

#[tokio::test]
async fn lessons_are_walked_on_a_desktop() {
    walk_lessons(1440, 900, ON_A_DESKTOP).await;
}

#[tokio::test]
async fn lessons_are_walked_on_a_phone() {
    walk_lessons(390, 844, ON_A_PHONE).await;
}

/// Script that logs the key, value and position of an in-flight record each time it is rendered, until the record
/// reaches the log.
const WATCH_FLIGHTS: &str = "window.flights = []; new MutationObserver(() => { \
        const chip = document.querySelector('.sc-flying .sc-record'), box = chip?.getBoundingClientRect(); \
        if (chip && !document.querySelector('[title^=\"Offset 0:\"]')) \
            flights.push([chip.dataset.part, chip.querySelector('b').textContent, `${box.x} ${box.y}`]); \
    }).observe(document.querySelector('#cluster'), { subtree: true, childList: true, attributes: true })";

#[tokio::test]
async fn a_record_travels_to_the_log_unless_motion_is_reduced() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=no-key&step=quiet"), 1440, 900).await;
    let produce = async || {
        page.eval(WATCH_FLIGHTS).await;
        page.act("produce orders ana paid").await;
        page.press_button("Play").await;
        page.find("button", "Offset 0: key ana, value paid").await;
        serde_json::from_value::<Vec<[String; 3]>>(page.eval("flights").await).expect("key, value and position")
    };
    let flights = produce().await;
    assert!(flights.iter().all(|[key, value, _]| key == "key:ana" && value == "paid"), "{flights:?}");
    assert!(flights.iter().any(|[.., position]| *position != flights[0][2]), "the record did not move: {flights:?}");

    page.goto(&server.url("/#course")).await;
    page.eval("localStorage.clear()").await;
    page.emulate_display(1440, 900, &[("prefers-reduced-motion", "reduce")]).await;
    page.goto(&server.url("/#lesson=no-key&step=quiet")).await;
    assert_eq!(produce().await, Vec::<[String; 3]>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_step_is_inspected_replayed_and_resumed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=back-too-soon"), 1440, 900).await;
    let learner = Learner::begin(&page, "back-too-soon", 1440).await;

    let scene = "document.querySelector('.sc-scene')";
    page.wait_until_idle().await;
    let before = bounds(&page, scene).await;
    page.press_button("Inspect").await;
    page.find("complementary", "Inspector").await;
    for name in ["Timeline", "Console", "Protocol messages"] {
        page.find("region", name).await;
    }
    let violations = page.axe_violations().await;
    assert_eq!(bounds(&page, scene).await, before, "the scene moved");
    page.press_button("Close the inspector").await;

    let follower = page.eval(LEADER).await.as_i64().expect("a leader") % 3 + 1;
    let state = format!("lab.view().nodes.find(n => n.id === {follower}).process");
    set_speed(&page, 1.0).await;
    page.press_button(&format!("Kill broker {follower}")).await;
    assert_eq!(page.eval(&state).await, "down");
    page.press_button("Replay step").await;
    assert_eq!(page.eval(&state).await, "alive");
    learner.complete(0).await;
    learner.next(0).await;

    let cluster = "JSON.stringify([lab.view().at, lab.view().nodes.map(n => n.process)])";
    let before = page.eval(cluster).await;
    page.reload().await;
    learner.wait_for_step(1).await;
    assert_eq!(page.eval(cluster).await, before);
    learner.complete(1).await;
    assert_eq!(violations, Vec::<String>::new(), "with the inspector open");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_live_cluster_elects_a_new_leader_in_the_picture() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live&lesson=kill-the-leader"), 1440, 900).await;
    let learner = Learner::begin(&page, "kill-the-leader", 1440).await;
    let kill = lab_lessons::entry("kill-the-leader").and_then(|lesson| lesson.step_index("kill")).expect("a step");
    learner.go_to(kill).await;
    let old = page.eval(LEADER).await;
    assert!(page.text(".dr-unprepared").await.contains("as it is now"), "the premise is not set up yet");
    learner.complete(kill).await;
    assert_eq!(page.text(".dr-unprepared").await, "");
    let is_met = |goals: &serde_json::Value| goals.as_str().is_some_and(|it| it.starts_with("true,true"));
    page.until("an election without loss", GOALS, is_met).await;
    let picture = "document.querySelector('.dr-picture').innerText";
    page.until("the picture's new leader", picture, |text| text.as_str().is_some_and(|it| it.contains("New leader")))
        .await;
    page.until("the new leader", LEADER, |leader| leader.as_i64() > Some(0) && *leader != old).await;
    let status = cluster.status();
    let node = status["nodes"].as_array().and_then(|nodes| nodes.iter().find(|node| node["id"] == old));
    assert_eq!(node.expect("the old leader")["state"], "down", "the real process was killed");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
