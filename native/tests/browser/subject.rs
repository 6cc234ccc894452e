//! The Sandbox says where to look: one subject, one sentence and the next moves, on any screen and by keyboard.

use serde_json::json;

use crate::{map::open, page::Page, server::Server};

/// Script that returns the partitions that have colour, and the number of data wires.
const SUBJECT: &str = "[...new Set([...document.querySelectorAll('.mp-cell:not(.is-quiet)')].map(it => it.dataset.part.match(/:(.*)@/)[1])), \
    document.querySelectorAll('.mo-wire:not(.is-control)').length]";
const MISLEADING: &str = concat!("(", include_str!("map.js"), ")()");
const FOCUSED: &str = "document.activeElement.ariaLabel";

/// Opens a paused scenario with the drawer closed.
async fn open_paused(server: &Server, scenario: &str) -> Page {
    let page = Page::open(&server.url(&format!("/#scenario={scenario}")), 1366, 650).await;
    page.press_button("Close the inspector").await;
    page.wait_until_idle().await;
    page
}

#[tokio::test]
async fn a_narrative_chooses_the_subject_and_a_press_overrides_it() {
    let Some(server) = Server::serve() else { return };
    let page = open_paused(&server, "shop").await;
    assert_eq!(page.eval(SUBJECT).await, json!(["orders-0", 5]));
    page.click_button("Show all").await;
    assert_eq!(page.eval(SUBJECT).await, json!(["orders-0", "orders-1", "orders-2", 15]));
    page.click_button("Show one").await;

    page.act("kill 2").await;
    assert_eq!(page.eval(SUBJECT).await[0], "orders-1");
    page.click_button("Open orders-2").await;
    page.act("wait 12s").await;
    assert_eq!(page.eval(SUBJECT).await[0], "orders-2");
    for part in [".mp-sentences", "[aria-label=Announcements]"] {
        assert!(page.text(part).await.contains("No acknowledged record was lost"), "{part}");
    }

    // A vote opens the quorum's scene for as long as it lasts.
    let scene = "document.querySelector('.cl-stage').dataset.scene";
    for (line, expected) in [("kill 101", "quorum"), ("wait 15s", "cluster")] {
        page.act(line).await;
        assert_eq!(page.eval(scene).await, expected);
    }

    page.eval("document.querySelector('.cl-lag button').click()").await;
    page.until("the lag's chart", "document.querySelector('.metrics h3')?.textContent", |it| {
        it == "Lag of group billing, all partitions"
    })
    .await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn any_screen_shows_a_partition_from_its_producer_to_its_consumer() {
    let Some(server) = Server::serve() else { return };
    let page = open_paused(&server, "shop").await;
    page.act("kill 1; wait 12s").await;

    for (width, height) in [(390, 664), (640, 360), (720, 400), (1366, 650), (1920, 1080)] {
        page.emulate_display(width, height, &[]).await;
        for part in
            ["[data-part='producer:P1']", ".mp-cell.is-leader", "[data-part='consumer:A']", ".mp-moves", ".ls-play"]
        {
            assert!(page.is_fully_visible(part).await, "{part} at {width} px");
        }
        assert_eq!(page.layout_problems().await, Vec::<String>::new(), "{width} px");
        assert_eq!(page.eval(MISLEADING).await, json!([]), "{width} px");
        assert!(page.is_fully_visible("[data-part='replica:orders-0@1'] .mp-gap").await, "the gap at {width} px");
    }
    page.close().await;
}

#[tokio::test]
async fn a_rebalance_shows_every_member_and_the_partitions_that_moved() {
    let Some(server) = Server::serve() else { return };
    let page = open_paused(&server, "consumer-groups").await;
    let owners = "Object.fromEntries([...document.querySelectorAll('.cl-indexes > i')] \
        .map(it => [it.title.split(':')[0], [it.closest('.cl-member').ariaLabel, it.matches('.is-moved')]]))";
    page.act("wait 25s").await;
    let before = page.eval(owners).await;
    page.act("another-consumer A; wait 15s").await;

    let after = page.eval(owners).await;
    let after = after.as_object().expect("the partitions");
    assert_eq!(after.len(), 8, "{after:?}");
    assert!(after.values().any(|it| it[1] == true), "{after:?}");
    for (partition, now) in after {
        assert_eq!(now[1], now[0] != before[partition][0], "{partition} in {after:?}");
    }
    assert!(page.is_fully_visible(".cl-member:last-child").await);
    assert_eq!(page.eval(MISLEADING).await, json!([]));
    page.close().await;
}

#[tokio::test]
async fn a_move_waits_for_its_moment_until_it_is_cancelled_or_times_out() {
    let Some(server) = Server::serve() else { return };
    let page = open(&server, "scenario=transactions,quiet,opens=9000").await;
    page.click_button("Kill P1").await;
    page.eval("clock.step(500)").await;
    assert!(page.text(".mp-moves").await.contains("Waiting for P1 to write in a transaction"));
    page.click_button("Cancel the move").await;

    page.click_button("Kill P1").await;
    let alert = "clock.step(1000).then(() => document.querySelector('[role=alert]')?.innerText ?? '')";
    page.until("the time-out", alert, |it| it.to_string().contains("The move was cancelled")).await;
    assert_eq!(page.eval("lab.events(0).some(it => it.kind === 'killed')").await, false);

    page.find("link", "Share groups").await.focus().await;
    page.press("Enter").await;
    page.click_button("Kill consumer A now").await;
    let sentences = "clock.step(500).then(() => document.querySelector('.mp-strip').textContent)";
    page.until("the locks", sentences, |it| it.to_string().contains("A had locked")).await;
    page.close().await;
}

#[tokio::test]
async fn the_keyboard_reaches_the_main_buttons_and_keeps_its_focus() {
    let Some(server) = Server::serve() else { return };
    let page = open(&server, "sandbox").await;
    for (tabs, expected) in [(2, "Kill broker 1"), (4, "Pause")] {
        page.reload().await;
        for _ in 0..tabs {
            page.press("Tab").await;
        }
        page.press("Enter").await;
        assert_eq!(page.eval(FOCUSED).await, expected);
    }

    // A record scrolls out of its log, and a move is replaced by the next ones.
    page.eval("document.querySelector('.mp-tile button').focus()").await;
    let record = page.eval(FOCUSED).await;
    page.eval("lab.act('wait 5s')").await;
    page.until("another record", &format!("clock.step(100).then(() => {FOCUSED})"), |it| {
        *it != record && it.to_string().contains("of orders-0")
    })
    .await;
    page.press_button("Kill the leader").await;
    page.until("the moves", FOCUSED, |it| it == "Next moves").await;

    page.find("link", "Retention").await.focus().await;
    page.press("Enter").await;
    page.find("group", "The whole log of orders-0").await;
    page.find("button", "Pause").await;
    page.until("the stage", FOCUSED, |it| it == "Cluster").await;
    page.close().await;
}
