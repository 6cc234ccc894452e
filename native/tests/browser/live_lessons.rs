//! Lessons on real brokers can be finished beside a cluster that is in use, and leave it as it was.

use std::net::TcpStream;

use lab_lessons::course::lessons;

use crate::{
    learner::Learner,
    page::Page,
    server::{Server, skip},
};

/// Starts the README's cluster, with its topic and group, and a second group that a lesson also names.
async fn cluster_in_use() -> Option<(Server, Page)> {
    let cluster = Server::up()?;
    let page = Page::open(&cluster.url("/#live"), 1440, 900).await;
    let alive = "window.lab?.view().nodes.filter(node => node.broker && !node.broker.fenced).length";
    page.until("three brokers", alive, |count| count == 3).await;
    assert!(page.try_find("button", "Produce").await.is_none(), "there is no topic to produce to");

    cluster.command("topics create orders --partitions 3 --replication-factor 3");
    cluster.command("produce orders --value coffee");
    cluster.command("consume orders --group billing --exit");
    cluster.command("consume orders --group audit --exit");
    cluster.command("produce orders --value tea");
    page.find("button", "Produce").await;
    Some((cluster, page))
}

fn state(cluster: &Server) -> [String; 4] {
    ["topics list", "topics describe orders", "groups export-offsets billing audit", "consume orders --exit --last 9"]
        .map(|line| cluster.command(line))
}

/// Takes a lesson to its summary, leaves its page, and waits until its nodes are gone.
async fn take(cluster: &Server, page: &Page, name: &str) {
    page.goto(&cluster.url(&format!("/#live&lesson={name}"))).await;
    let learner = Learner::begin_live(page, name).await;
    learner.go_to(lab_lessons::course::entry(name).expect("a lesson").steps - 1).await;
    page.until(&format!("the summary of {name}"), "!!document.querySelector('.ls-summary')", |it| it == true).await;

    let addresses = page.eval("lab.view().nodes.map(node => node.address)").await;
    let addresses: Vec<String> = serde_json::from_value(addresses).expect("addresses");
    page.eval("location.hash = '#course'").await;
    let is_gone = |_: &serde_json::Value| addresses.iter().all(|address| TcpStream::connect(address).is_err());
    page.until("the end of the lesson's nodes", "0", is_gone).await;
}

#[tokio::test]
async fn a_live_lesson_begins_on_a_press_and_touches_nothing_else() {
    let Some((cluster, page)) = cluster_in_use().await else { return };
    let before = state(&cluster);
    page.goto(&cluster.url("/#live&lesson=first-record")).await;
    page.find("button", "Start the lesson").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    take(&cluster, &page, "first-record").await;
    assert_eq!(state(&cluster), before);

    page.goto(&cluster.url("/#live&lesson=followers-pull")).await;
    page.until("the reason", "document.querySelector('main [role=alert]')?.textContent", |it| it.is_string()).await;
    assert!(page.try_find("button", "Start the lesson").await.is_none());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

/// `LESSON` selects lessons by their names, with commas between them.
#[tokio::test]
async fn every_live_lesson_can_be_finished() {
    if skip::unless_full_run() {
        return;
    }
    let Some((cluster, page)) = cluster_in_use().await else { return };
    let before = state(&cluster);
    let is_selected = |name: &str| std::env::var("LESSON").map_or(true, |names| names.split(',').any(|it| it == name));
    for lesson in lessons().into_iter().filter(|lesson| lesson.native && is_selected(&lesson.name)) {
        take(&cluster, &page, &lesson.name).await;
        assert_eq!(state(&cluster), before, "{}", lesson.name);
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
