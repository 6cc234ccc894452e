//! The names and behaviour that outside tools rely on, in the Sandbox and on a live cluster.

use std::process::Command;

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;

use crate::{
    page::{Page, axe_script},
    server::{Server, binary},
};

/// Script that returns the leader of `orders-0` according to the page's view data.
const LEADER: &str = "(() => { const v = window.lab && JSON.parse(JSON.stringify(window.lab.view())); if (!v) return null; \
    const view = typeof v === 'string' ? JSON.parse(v) : v; \
    const active = view.nodes.map(n => n.controller && n.process !== 'down' ? n.controller : null) \
      .filter(c => c && c.active).sort((a, b) => b.epoch - a.epoch)[0]; \
    if (!active) return null; \
    const p = active.active.partitions.find(p => p.topic === 'orders' && p.partition === 0); return p ? p.leader : null; })()";

#[tokio::test]
async fn kill_by_keyboard_elects_and_rewind_restores() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    let before = page
        .until("a leader of orders-0", LEADER, |v| v.as_i64().is_some_and(|l| l > 0))
        .await
        .as_i64()
        .unwrap_or_default();
    let time_before = page.eval("window.lab.view().at").await;

    // By keyboard alone: focus the button, press Enter.
    let kill = page.find("button", &format!("Kill broker {before}")).await;
    kill.focus().await;
    page.press("Enter").await;
    page.find("button", &format!("Start broker {before}")).await;
    if let Some(play) = page.try_find("button", "Play").await {
        play.focus().await;
        page.press("Enter").await;
    }
    page.until("another leader", LEADER, |v| v.as_i64().is_some_and(|l| l > 0 && l != before)).await;
    if let Some(pause) = page.try_find("button", "Pause").await {
        pause.focus().await;
        page.press("Enter").await;
    }
    page.find("group", "Partition orders-0").await;
    let drawn = "Number(document.querySelector('[aria-label=\"Partition orders-0\"]')?.dataset.leader ?? -1)";
    let same = format!("[{drawn}, {LEADER}]");
    page.until("a drawing of what the engine says", &same, |v| v[0] == v[1] && v[1].as_i64() != Some(before)).await;

    // Rewind with the slider's keys: Home jumps to the start of the recording.
    let slider = page.find("slider", "Time").await;
    slider.focus().await;
    page.press("Home").await;
    page.until("the old leader after the rewind", LEADER, |v| v.as_i64() == Some(before)).await;
    let rewound = page.eval("window.lab.view().at").await;
    assert!(rewound.as_u64() <= time_before.as_u64(), "time went back: {rewound} against {time_before}");
    page.until("the old leader in the drawing", drawn, |v| v.as_i64() == Some(before)).await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn landmarks_and_names_of_the_contract() {
    let Some(server) = Server::serve() else { return };
    for (width, height, name) in [(1440, 900, "wide"), (390, 844, "narrow")] {
        let page = Page::open(&server.url("/#scenario=sandbox"), width, height).await;
        page.until("a leader of orders-0", LEADER, |v| v.as_i64().is_some_and(|l| l > 0)).await;
        for (role, name) in [
            ("navigation", "Lessons"),
            ("main", "Cluster"),
            ("complementary", "Inspector"),
            ("region", "Timeline"),
            ("complementary", "Lesson"),
            ("region", "Console"),
            ("button", "Fork here"),
            ("button", "Share"),
            ("button", "Why?"),
            ("button", "Kill broker 1"),
            ("group", "Next moves"),
            ("region", "Legend"),
            ("status", "Cluster health"),
            ("slider", "Time"),
            ("button", "Produce"),
            ("button", "Play"),
            ("button", "Next event"),
            ("button", "Previous event"),
            ("tab", "State"),
            ("tab", "Why"),
            ("tab", "Wire"),
            ("group", "Partition orders-0"),
        ] {
            page.find(role, name).await;
        }
        for (verb, process) in [("Stop", "broker 1"), ("Pause", "broker 1"), ("Remove", "consumer A")] {
            let item = format!("{verb} {process}");
            assert!(page.try_find("button", &item).await.is_none(), "a closed menu has no items");
            page.press_button(&format!("More actions for {process}")).await;
            page.find("button", &item).await;
            page.press("Escape").await;
        }

        let broker = page.try_find_by_prefix("group", "Broker 1").await.expect("a group for broker 1");
        assert!(broker.description.contains("alive"), "its description says its state: {:?}", broker.description);
        page.screenshot(name).await;
        assert_eq!(page.console_errors().await, Vec::<String>::new());
        page.close().await;
    }
}

/// Runs the axe-core accessibility checker on each visually distinct state of the page, in a wide and a narrow window.
/// A full test run checks both colour themes at each width.
#[tokio::test]
async fn axe_finds_nothing_serious() {
    if axe_script().is_none() {
        return;
    }
    let Some(server) = Server::serve() else { return };
    let mut found = Vec::new();
    for (width, height, sampled) in [(1440, 900, "dark"), (390, 844, "light")] {
        let page = Page::open(&server.url("/#scenario=sandbox"), width, height).await;
        for scheme in ["light", "dark"].into_iter().filter(|scheme| *scheme == sampled || crate::is_full_run()) {
            page.prefer(scheme).await;
            page.until("a leader of orders-0", LEADER, |v| v.as_i64().is_some_and(|l| l > 0)).await;
            let keys = if width > 900 { ["", "v", "v", "x", "m", "c", "?"].as_slice() } else { &[""] };
            page.eval("lab.act('kill 1')").await;
            for key in keys {
                if !key.is_empty() {
                    page.press("Escape").await;
                    page.press(key).await;
                }
                found.extend(page.axe_violations().await.iter().map(|v| format!("{width} {scheme} {key}: {v}")));
            }
        }
        page.close().await;
    }
    assert_eq!(found, Vec::<String>::new());
}

#[tokio::test]
async fn another_past_is_another_branch_and_both_are_compared() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.until("a leader of orders-0", LEADER, |v| v.as_i64().is_some_and(|l| l > 0)).await;
    page.act("kill 1").await;
    page.press("ArrowRight").await;
    page.find("slider", "Time").await.focus().await;
    page.press("Home").await;
    page.act("stop 1").await;
    let first = page.find("radio", "first run").await;
    page.press("c").await;
    let table = "document.querySelector('[aria-label=\"Compare branches\"]')?.innerText ?? ''";
    page.until("what happened in one only", table, |v| {
        v.as_str().is_some_and(|t| t.contains("was killed") && t.contains("began a graceful shutdown"))
    })
    .await;
    // The first branch, in which broker 1 was killed, still exists.
    first.focus().await;
    page.press("Enter").await;
    let process = "window.lab.view().nodes.find(n => n.id === 1).process";
    page.until("the first branch", process, |v| v == "down").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn wire_has_room_and_its_fields_are_reached_by_keyboard() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.until("a leader of orders-0", LEADER, |v| v.as_i64().is_some_and(|l| l > 0)).await;
    page.press("x").await;
    page.find("tab", "Wire").await;
    page.find("group", "Fields of the response").await;
    let lit = "document.querySelector('.half:last-child .hexview .bytes .on')?.innerText ?? ''";
    page.eval("document.querySelector('.half:last-child .fields [tabindex=\"0\"]').focus()").await;
    page.press("Home").await;
    page.press("ArrowDown").await;
    let focused =
        "document.activeElement.closest('[role=group]').querySelectorAll('button')[1] === document.activeElement";
    page.until("the arrow has moved to the next field", focused, |v| v == true).await;
    page.until("the bytes of the focused field", lit, |v| v.as_str().is_some_and(|t| !t.is_empty())).await;
    page.press("Escape").await;
    page.find("button", "Kill broker 1").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn broken_link_says_what_is_wrong() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#s=this-is-no-session"), 1440, 900).await;
    page.until("the sandbox", LEADER, |v| v.as_i64().is_some_and(|l| l > 0)).await;
    let text = page
        .until("a message about the link", "document.body.innerText", |v| {
            v.as_str().is_some_and(|t| t.contains("link"))
        })
        .await;
    assert!(text.is_string());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn live_page_shows_and_makes_a_real_kill() {
    let Some(cluster) = Server::up() else { return };
    let page = Page::open(&cluster.url("/#live"), 1440, 900).await;
    let process = |id: i32| {
        format!(
            "(() => {{ const n = window.lab.view().nodes.find(n => n.id === {id}); return n ? n.process : null; }})()"
        )
    };
    page.until("broker 2 alive", &process(2), |v| v == "alive").await;
    // A broker that is killed before it is unfenced is never fenced.
    page.until("a cluster", "lab.view().nodes.filter(n => n.broker?.fenced === false).length", |it| it == 3).await;
    let create = "kafka-lab topics create orders --partitions 3 --replication-factor 3 --bootstrap 127.0.0.1:";
    assert!(page.try_find("complementary", "Inspector").await.is_none());
    page.press_button("Inspect").await;
    let guide = "document.querySelector('[aria-label=Lesson]').innerText";
    page.until("the guide to ask for a topic", guide, |v| v.as_str().is_some_and(|text| text.contains(create))).await;
    page.screenshot("live-without-topic").await;
    // A rejected action returns the reason to the caller.
    let rejected = "window.lab.act({ action: 'kill', node: 9 })";
    page.until("a refusal", rejected, |v| v.as_str().is_some_and(|why| why.contains("there is no node 9"))).await;
    // The map shows the cluster with a delay, and changes its layout until it has every broker.
    page.find("button", "Kill broker 3").await;
    page.press_button("Kill broker 2").await;
    page.until("broker 2 down", &process(2), |v| v == "down").await;
    let status = cluster.status();
    let node =
        status["nodes"].as_array().and_then(|nodes| nodes.iter().find(|n| n["id"] == 2)).cloned().unwrap_or_default();
    assert_eq!(node["state"], "down", "the process itself is gone: {node}");
    let reported = "document.querySelector('.mp-strip').innerText";
    page.until("the fencing", reported, |text| text.to_string().contains("session of broker 2 expired")).await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// Tests that replaying a real broker's recorded inputs gives the same hash in the browser as in the native binary.
/// Also tests that a corrupt recording is rejected.
#[tokio::test]
async fn replays_what_a_real_node_did() {
    let Some(cluster) = Server::up_with(&["--brokers", "1", "--controllers", "1", "--record"]) else { return };
    let page = Page::open(&cluster.url("/#live"), 1440, 900).await;
    let fenced = "(() => { const n = window.lab.view().nodes.find(n => n.id === 1); \
        return n && n.broker ? n.broker.fenced : null; })()";
    page.until("broker 1 unfenced", fenced, |v| v == false).await;
    // A request is recorded before its response is sent, so this one must be in the recording.
    let dir = cluster.dir.as_ref().expect("a cluster has a folder").path();
    let mut create = Command::new(binary());
    create.args(["topics", "create", "on-the-tape", "--bootstrap"]).arg(cluster.bootstrap.as_ref().expect("its port"));
    assert!(create.status().expect("topics runs").success());
    // The broker is still running, so the copy is truncated as if by a kill.
    let recording = std::fs::read(dir.join("node-1/recording")).expect("the broker is recorded");
    assert!(recording.windows(11).any(|bytes| bytes == b"on-the-tape"), "{} bytes", recording.len());
    let copy = dir.join("copy");
    std::fs::write(&copy, &recording).expect("room for a copy");
    let out = Command::new(binary()).arg("replay").arg(&copy).arg("--json").output().expect("replay runs");
    let native: Value = serde_json::from_slice(&out.stdout).expect("replay --json prints JSON");
    let replay = |bytes: &[u8]| format!("window.lab.replay('{}')", STANDARD.encode(bytes));
    let here = page.eval(&replay(&recording)).await;
    assert_eq!(here["matches"], true, "{here}");
    assert_eq!((&here["hash"], &here["inputs"]), (&native["hash"], &native["inputs"]));

    let mut damaged = recording;
    damaged[40] ^= 1;
    let rejected = format!("(() => {{ try {{ return {}; }} catch (e) {{ return e.message; }} }})()", replay(&damaged));
    let rejected = page.eval(&rejected).await;
    assert!(rejected.as_str().is_some_and(|why| why.contains("no readable header")), "{rejected}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
