//! What one points at on the stage: records tell what they are and where they have been, and nothing that one looks for is
//! folded away for good.

use crate::{page::Page, server::Server};

#[tokio::test]
async fn a_record_tells_what_it_is_and_its_journey() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=read-again"), 1440, 900).await;
    page.act("produce orders alice 1; wait 2s").await;

    let card = "document.querySelector('[role=tooltip]')?.innerText ?? ''";
    page.find("button", "Record 0 of orders-0 on broker 1").await.focus().await;
    let told = page.until("its card", card, |text| text.as_str().is_some_and(|t| t.contains("Record 0"))).await;
    for fact in ["key alice", "value 1", "written at 00:00:08.", "producer P1", "on broker 1, committed"] {
        assert!(told.as_str().is_some_and(|text| text.contains(fact)), "no {fact:?} in {told}");
    }
    // The lesson has not brought the inspector in yet: whoever asks gets it.
    assert!(page.try_find("complementary", "Inspector").await.is_none());
    page.press("Enter").await;
    page.find("complementary", "Inspector").await;
    page.find("heading", "Record 0 of orders-0").await;
    let stations =
        "[...document.querySelectorAll('[aria-label=\"Journey, oldest first\"] p b')].map(b => b.innerText).join()";
    // Readers are told as soon as the record is committed, and so is the producer.
    let told = "handed over,sent,appended,committed,read,acknowledged,read,processed,processed";
    assert_eq!(page.eval(stations).await, told);
    assert_eq!(page.serious().await, Vec::<String>::new());

    // Going back to one of them leaves the record selected, and what comes later is told as such.
    page.eval("document.querySelector('[aria-label=\"Journey, oldest first\"] li:nth-child(2) button').click()").await;
    page.until("what lies ahead", "document.querySelectorAll('.chain .ahead').length", |n| n == 7).await;
    page.find("heading", "Record 0 of orders-0").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

const DRAWN: &str = "[...document.querySelectorAll('[aria-label=\"Replicas on broker 1\"] [data-partition]')]\
    .map(e => e.dataset.partition).join()";

#[tokio::test]
async fn nothing_that_is_looked_for_stays_folded() {
    let Some(server) = Server::serve() else { return };
    // A lesson speaks of its whole topic, however low the window.
    let page = Page::open(&server.url("/#lesson=more-partitions"), 1024, 640).await;
    page.until("all partitions", DRAWN, |drawn| drawn == "orders-0,orders-1,orders-2").await;
    // With room, records tell key and offset in whichever partition they land.
    page.look(1440, 900, &[]).await;
    page.act("produce orders bob 1; produce orders ana 2; produce orders eve 3; wait 1s").await;
    page.rest().await;
    assert_eq!(page.text(".replica .key").await, "b0\na0\ne0");

    page.look(1024, 640, &[]).await;
    page.goto(&server.url("/#sandbox")).await;
    page.until("what there is room for", DRAWN, |drawn| drawn == "orders-1").await;
    page.press_button("Show 2 more partitions of broker 1").await;
    page.until("all partitions", DRAWN, |drawn| drawn == "orders-0,orders-1,orders-2").await;
    page.press_button("Show fewer partitions of broker 1").await;
    page.until("as before", DRAWN, |drawn| drawn == "orders-1").await;

    // What was just made is drawn large.
    page.act("topics create shop 5 3").await;
    let large = "document.querySelector('.replica.big')?.dataset.partition";
    page.run_until("the new topic", large, |large| large == "shop-0").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn time_stops_where_nothing_happens_and_each_step_is_seen() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=followers-pull"), 1440, 900).await;
    let clock = "lab.view().at / 1e6";
    let before = page.eval(clock).await.as_f64().unwrap_or_default();
    page.press_button("Play").await;
    let stopped = "document.querySelector('.caption [role=status]')?.innerText ?? ''";
    page.until("time stands", stopped, |text| text.as_str().is_some_and(|t| t.contains("time stopped"))).await;
    let idle = page.eval(clock).await.as_f64().unwrap_or_default() - before;
    assert!((10.0..12.0).contains(&idle), "{idle} s went by");

    // Anew: in which frame time stopped is the machine's matter.
    page.eval("localStorage.clear()").await;
    page.reload().await;
    for _ in 0..2 {
        page.press_button("Skip step").await;
    }
    page.press_button("Produce to orders-0 again").await;
    // Whatever is drawn, but for the caption and the clock.
    let picture = "document.querySelector('.world').innerHTML";
    let mut last = page.eval(picture).await;
    for step in 1..=12 {
        page.press_button("Walk").await;
        let changed = |now: &serde_json::Value| *now != last;
        last = page.until(&format!("something new at step {step}"), picture, changed).await;
        if page.try_find("button", "Next step").await.is_some() {
            page.press_button("Next step").await;
        }
    }
    // A step was done by walking, and the next one has begun or is done.
    let place = "document.querySelector('[aria-label=Lesson] .over').innerText";
    page.until("the last step but one", place, |t| {
        t.as_str().is_some_and(|t| ["step 4 of 5", "step 5 of 5"].iter().any(|step| t.ends_with(step)))
    })
    .await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
