//! Browser tests of pointing at items on the stage: a record shows its contents and lifecycle, and collapsed items can
//! always be expanded.

use crate::{page::Page, server::Server};

#[tokio::test]
async fn a_record_tells_what_it_is_and_its_journey() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=one-broker,quiet,opens=8000"), 1440, 900).await;
    page.act("produce orders alice 1; wait 2s").await;

    let card = "document.querySelector('[role=tooltip]')?.innerText ?? ''";
    page.find("button", "Record 0 of orders-0 on broker 1").await.focus().await;
    let message = page.until("its card", card, |text| text.as_str().is_some_and(|t| t.contains("Record 0"))).await;
    for fact in ["key alice", "value 1", "written at 00:00:08.", "producer P1", "on broker 1, committed"] {
        assert!(message.as_str().is_some_and(|text| text.contains(fact)), "no {fact:?} in {message}");
    }
    page.press("Enter").await;
    page.find("heading", "Record 0 of orders-0").await;
    let stations =
        "[...document.querySelectorAll('[aria-label=\"Lifecycle, oldest first\"] p b')].map(b => b.innerText).join()";
    let message = page.eval(stations).await;
    assert!(message.as_str().is_some_and(|it| it.starts_with("buffered,sent,appended,committed,")), "{message}");
    let count = message.to_string().split(',').count();
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    // Rewinding to a lifecycle event keeps the record selected, and later events are marked as still ahead.
    page.eval("document.querySelector('[aria-label=\"Lifecycle, oldest first\"] li:nth-child(2) button').click()")
        .await;
    page.until("what lies ahead", "document.querySelectorAll('.chain .ahead').length", |n| n == count - 2).await;
    page.find("heading", "Record 0 of orders-0").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

const REPLICAS: &str = "document.querySelectorAll('[aria-label=\"Broker 1\"] .cl-replica').length";

#[tokio::test]
async fn a_growing_cluster_folds_and_selecting_a_part_opens_it() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1024, 640).await;
    page.press_button("Show all").await;
    assert_eq!(page.eval(REPLICAS).await, 3);

    // A newly created topic is opened.
    page.act("topics create shop 5 3").await;
    let open = "document.querySelector('.mp-label[aria-current] b')?.textContent";
    page.run_until("the new topic", open, |open| open == "shop-0").await;
    assert_eq!(page.eval(REPLICAS).await, 3);
    page.press_button("+5: show 5 more replicas of broker 1").await;
    assert_eq!(page.eval(REPLICAS).await, 8);
    page.press_button("Open shop-4").await;
    assert_eq!(page.text(".cl-heading b").await, "shop-4");
    page.press_button("Whole cluster").await;
    assert_eq!((page.eval(open).await, page.eval(REPLICAS).await), ("shop-4".into(), 3.into()));
    page.choose_scene("quorum").await;
    assert_eq!(page.eval("document.querySelectorAll('.mp-metadata').length").await, 3);
    page.press_button("Whole cluster").await;

    page.act("topics create wide 130 1").await;
    page.run_until("the wide topic", open, |open| open == "wide-0").await;
    assert!(page.try_find("button", "Open wide-129").await.is_none());
    page.press_button("+10 partitions").await;
    page.find("button", "Open wide-129").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn time_stops_where_nothing_happens_and_each_step_is_seen() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox,quiet"), 1440, 900).await;
    let clock = "lab.view().at / 1e6";
    let before = page.eval(clock).await.as_f64().unwrap_or_default();
    page.press_button("Play").await;
    let stopped = "document.querySelector('.caption [role=status]')?.innerText ?? ''";
    page.until("time stands", stopped, |text| text.as_str().is_some_and(|t| t.contains("time stopped"))).await;
    let idle = page.eval(clock).await.as_f64().unwrap_or_default() - before;
    assert!((10.0..12.0).contains(&idle), "{idle} s went by");

    page.act("produce orders ana 1").await;
    // Compare the whole diagram, which excludes the caption and the clock.
    let picture = "document.querySelector('.cl-picture').innerHTML";
    let mut last = page.eval(picture).await;
    for step in 1..=6 {
        page.press("ArrowRight").await;
        last = page.until(&format!("something new at step {step}"), picture, |now| *now != last).await;
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
