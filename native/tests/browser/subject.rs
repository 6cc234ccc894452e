//! The Sandbox says where to look: one subject, one sentence and the next moves, on any screen and by keyboard.

use serde_json::json;

use crate::{map::open, page::Page, server::Server};

/// Script that returns the partitions that have colour, and the number of data wires.
const SUBJECT: &str = "[...new Set([...document.querySelectorAll('.mp-cell:not(.is-quiet)')].map(it => it.dataset.part.match(/:(.*)@/)[1])), \
    document.querySelectorAll('.mo-wire:not(.is-control)').length]";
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

    for (width, height) in [(390, 664), (720, 400), (1920, 1080)] {
        page.emulate_display(width, height, &[]).await;
        for part in
            ["[data-part='producer:P1']", ".mp-cell.is-leader", "[data-part='consumer:A']", ".mp-moves", ".ls-play"]
        {
            assert!(page.is_fully_visible(part).await, "{part} at {width} px");
        }
        assert_eq!(page.layout_problems().await, Vec::<String>::new(), "{width} px");

        let distance = "(([a, b]) => Math.hypot(a.right - b.right, a.top - b.top))(['.mp-badges > b', '.mp-cell.is-leader'] \
            .map(it => document.querySelector(it).getBoundingClientRect()))";
        assert!(
            page.eval(distance).await.as_f64().is_some_and(|px| px < 24.0),
            "the number is off its part at {width} px"
        );
    }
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
