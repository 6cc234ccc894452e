//! The handbook in real Chromium: its pages, model answers, and the look-ups that a candidate is likely to try.

use lab_lessons::{handbook, interview::answers};

use crate::{course::type_text, page::Page, server::Server};

const RESULTS: &str = "[...document.querySelectorAll('[aria-label=\"Search results\"] a')].map(a => a.hash)";
const SCROLLS_SIDEWAYS: &str = "document.documentElement.scrollWidth > innerWidth";
const NONE: [&str; 0] = [];

/// Test queries for the handbook's search. Each is paired with the URL fragment of a page that must be among the first
/// two results.
const LOOK_UPS: [(&str, &str); 11] = [
    ("python consumer example", "#challenge=first-consumer"),
    ("consumer rebalancing", "#lesson=stop-the-world"),
    ("idempotent producer", "#lesson=lost-answer"),
    ("exactly-once", "#lesson=paid-twice"),
    ("log compaction", "#lesson=last-value"),
    ("at-least-once", "#lesson=commit-after"),
    ("ZooKeeper versus KRaft", "#handbook=kraft-controllers/zookeeper"),
    ("Kafka versus RabbitMQ", "#handbook=topics-and-partitions/rabbitmq"),
    ("dead-letter queue", "#lesson=poison-pill"),
    ("how many partitions", "#lesson=how-many-partitions"),
    ("acks=all", "#lesson=acks"),
];

async fn follow(page: &Page, link: &str) {
    page.find("link", link).await.focus().await;
    page.press("Enter").await;
}

#[tokio::test]
async fn every_module_has_a_page_that_fits_a_phone() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#handbook"), 390, 844).await;
    page.find("heading", "Kafka handbook").await;
    for expected in handbook::parse(&handbook::compiled_files()).unwrap() {
        follow(&page, &expected.module).await;
        page.find("table", "Settings").await;
        page.find("image", &expected.diagram_text).await;
        for comparison in &expected.comparisons {
            page.find("table", &comparison.title).await;
        }
        let count = answers::all().iter().filter(|answer| answer.module == expected.module).count();
        page.until("the model answers", "document.querySelectorAll('.hb-answers dt').length", |n| *n == count).await;
        assert_eq!(page.eval(SCROLLS_SIDEWAYS).await, false, "{}", expected.module);
        follow(&page, "Overview").await;
        page.find("heading", "Kafka handbook").await;
    }
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn the_former_table_of_commands_leads_to_a_task_that_runs() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#handbook=topics-and-partitions/commands"), 390, 664).await;
    for (link, heading) in [("How do I purge a topic?", "Records"), ("Run it: How do I purge a topic?", "The trap")] {
        page.find("heading", heading).await;
        assert_eq!(page.eval(SCROLLS_SIDEWAYS).await, false, "{heading}");
        assert_eq!(page.axe_violations_in_both_themes().await, NONE);
        follow(&page, link).await;
    }

    let commands = "document.querySelector('[aria-label=\"Command\"]')?.value ?? ''";
    page.until("the task's commands", commands, |text| text.to_string().contains("kafka-delete-records.sh")).await;
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn a_page_shows_defaults_and_leads_to_its_model_answers() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#handbook=replication"), 1440, 900).await;
    page.find("navigation", "Handbook").await;
    page.find("button", "Print").await;
    page.find("table", "Settings").await;
    let row = page.text("tr:has(a[href$=\"/replica.lag.time.max.ms\"])").await;
    assert!(row.contains("30 s"), "{row}");
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    page.eval("scrollTo(0, 1200)").await;
    page.reload().await;
    page.until("the same place", "scrollY", |y| y == 1200).await;

    let answer = answers::get("Q043").unwrap();
    follow(&page, &answer.question).await;
    page.find("heading", "Key points").await;
    assert_eq!(page.eval("location.hash").await, "#handbook=answers/Q043");
    assert_eq!(page.text("h1").await, answer.question);
    assert_eq!(page.axe_violations_in_both_themes().await, NONE);

    for unknown in ["nonsense", "replication/nonsense", "answers/Q999"] {
        page.goto(&server.url(&format!("/#handbook={unknown}"))).await;
        let alert = "document.querySelector('main [role=alert]')?.textContent ?? ''";
        page.until("a notice", alert, |text| text.as_str().is_some_and(|text| text.contains("does not have"))).await;
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}

#[tokio::test]
async fn common_topics_take_one_search_and_one_click() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#handbook"), 1440, 900).await;
    for (query, address) in LOOK_UPS {
        page.find("searchbox", "Search").await.focus().await;
        page.eval("document.activeElement.select()").await;
        type_text(&page, query).await;
        page.until(query, RESULTS, |found| found[0] == address || found[1] == address).await;
        if address.starts_with("#handbook") {
            page.eval(&format!("document.querySelector('[role=search] a[href=\"{address}\"]').click()")).await;
            let focused = "document.activeElement.tagName === 'H2' && location.hash";
            page.until("the focus on the comparison", focused, |hash| hash == address).await;
            assert!(page.is_fully_visible("h2:focus").await, "{query}");
        }
    }
    assert_eq!(page.console_errors().await, NONE);
    page.close().await;
}
