//! The Sandbox in real Chromium: editing a running cluster, reading an outage, and leaving without losing anything.

use lab_common::id::NodeId;
use lab_runtime::{machine::Time, view::Action};
use lab_sim::sim::Session;
use serde_json::json;

use crate::{page::Page, server::Server};

const TIME: &str = "window.lab?.view().at";
const BROKERS: &str = "window.lab?.view().nodes.filter(n => n.kind === 'broker').length";
/// Script that returns the replicas of orders-1 according to the active controller.
const REPLICAS: &str = "lab.view().nodes.find(n => n.controller?.active).controller.active.partitions\
    .find(p => p.topic === 'orders' && p.partition === 1).replicas";
/// JavaScript that drags the replica of `orders-1` from broker 2 onto broker 1 in the cluster diagram.
const DRAG: &str = "(() => { \
    const send = (type, selector) => { const e = document.querySelector(selector), box = e.getBoundingClientRect(); \
        e.dispatchEvent(new PointerEvent(type, { bubbles: true, clientX: box.x + 20, clientY: box.y + 10 })); }; \
    send('pointerdown', '[aria-label=\"Broker 2\"] [data-replica=\"orders-1\"]'); \
    send('pointermove', '[aria-label=\"Broker 1\"]'); send('pointerup', '[aria-label=\"Broker 1\"]'); })()";

async fn text_of(page: &Page, role: &str, name: &str) -> String {
    let text = page.find(role, name).await.call("function() { return this.innerText; }").await;
    text.as_str().unwrap_or_default().to_owned()
}

async fn type_into(page: &Page, role: &str, name: &str, text: &str) {
    page.find(role, name).await.focus().await;
    for letter in text.chars() {
        page.press(&letter.to_string()).await;
    }
}

async fn follow(page: &Page, link: &str) {
    page.find("link", link).await.focus().await;
    page.press("Enter").await;
}

async fn assert_clean(page: &Page, place: &str) {
    assert_eq!(page.layout_problems().await, Vec::<String>::new(), "{place}");
    assert_eq!(page.axe_violations().await, Vec::<String>::new(), "{place}");
}

#[tokio::test]
async fn a_running_cluster_is_edited_on_the_stage() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.find("complementary", "Lesson").await;
    page.press_in_menu("Add to the cluster", "Add broker").await;
    page.act("wait 5s").await;
    assert!(text_of(&page, "group", "Broker 4").await.contains("No replicas"));

    page.press_button("Open orders-1").await;
    page.press_button("Move orders-1 from broker 1").await;
    page.press_button("Move to broker 4").await;
    page.act("wait 5s").await;
    assert_eq!(page.eval(REPLICAS).await, json!([4, 2, 3]));
    page.press_button("Whole cluster").await;
    page.wait_until_idle().await;
    page.eval(DRAG).await;
    page.act("wait 5s").await;
    assert_eq!(page.eval(REPLICAS).await, json!([4, 1, 3]));

    page.press_in_menu("More actions for consumer A", "Set the processing time").await;
    type_into(&page, "spinbutton", "Processing time per record (ms)", "3000").await;
    page.press("Enter").await;
    page.act("add-broker; wait 2s").await;
    assert_eq!(page.eval("lab.view().consumers[0].processing_ms").await, 3000);
    page.find("group", "Broker 5").await;
    assert_clean(&page, "five brokers").await;
    page.screenshot("sandbox-five-brokers").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_rack_outage_is_named_with_its_cause() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=two-racks"), 1440, 900).await;
    page.press_button("Add broker to rack a").await;
    page.act("wait 5s").await;
    assert_eq!(page.find("group", "Rack a").await.description, "on, brokers 1, 3, 5, controllers 101, 103");

    page.press_button("Switch off rack a").await;
    page.act("wait 15s").await;
    assert_eq!(text_of(&page, "status", "Cluster health").await, "Writes stopped: no controller majority (1 of 3).");
    assert_clean(&page, "rack a is off").await;
    page.screenshot("sandbox-rack-outage").await;
    let waiting = page.eval("lab.view().producers[0].waiting").await;
    assert!(text_of(&page, "group", "Producer P1").await.contains(&format!("{waiting} waiting")));

    page.emulate_display(390, 844, &[]).await;
    page.press_button("Switch on rack a").await;
    page.act("wait 30s").await;
    assert_eq!(text_of(&page, "status", "Cluster health").await, "Healthy: all replicas are in sync.");
    page.press_button("Switch off rack b").await;
    page.act("wait 20s").await;
    let health = text_of(&page, "status", "Cluster health").await;
    assert!(health.starts_with("Writes with acks=all cannot succeed on orders-1"), "{health}");
    assert_clean(&page, "rack b is off").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_shared_moment_survives_a_visit_to_a_lesson() {
    let Some(server) = Server::serve() else { return };
    let killed = (Time::from_ms(16_000), Action::Kill { node: NodeId(1) });
    let session = Session { actions: vec![killed], cursor: Time::from_ms(18_000), ..Session::new("sandbox", 7) };
    let page = Page::open(&server.url(&format!("/#s={}", session.to_link())), 1440, 900).await;
    assert_eq!(text_of(&page, "note", "Shared moment").await, "Shared moment at 18.000 s");
    page.find("heading", "A shared moment").await;
    page.press_button("Build").await;
    type_into(&page, "textbox", "every of traffic orders", "0").await;
    let every = "document.querySelector('[aria-label=\"every of traffic orders\"]').value";
    let edited = page.eval(every).await;
    page.press("Escape").await;
    page.press("/").await;
    type_into(&page, "textbox", "Command", "add-broker").await;
    page.press("Enter").await;
    page.act("wait 1s").await;
    let left_at = page.eval(TIME).await;

    page.goto(&server.url("/#lesson=keys")).await;
    follow(&page, "Sandbox").await;
    page.until("the run that was left", TIME, |time| *time == left_at).await;
    assert!(text_of(&page, "log", "Output").await.contains("Started broker 4."));
    page.press_button("Build").await;
    assert_eq!(page.eval(every).await, edited);
    page.press("Escape").await;

    // Another URL starts another cluster, with an empty console.
    page.goto(&server.url("/#scenario=one-broker")).await;
    page.press("/").await;
    assert!(!text_of(&page, "log", "Output").await.contains("add-broker"));
    page.act("add-broker").await;
    page.goto(&server.url("/#sandbox")).await;
    page.reload().await;
    assert_eq!(page.eval(BROKERS).await, 2);
    page.press_in_menu("More actions", "Reset").await;
    page.press_button("Reset to the default cluster").await;
    page.until("the default cluster", BROKERS, |brokers| brokers == 3).await;
    page.find("button", "Pause").await;
    page.find("group", "Group billing").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_sandbox_opens_calmly_with_its_tools_one_click_away() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    for (width, height) in [(1440, 900), (390, 844)] {
        page.eval("sessionStorage.removeItem('kafka-lab.tools')").await;
        page.emulate_display(width, height, &[]).await;
        page.goto(&server.url("/#scenario=sandbox")).await;
        page.find("status", "Cluster health").await;
        assert!(page.try_find("complementary", "Inspector").await.is_none());
        assert!(page.is_fully_visible(".ls-playback").await);
        assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
        page.goto(&server.url("/#course")).await;
    }
    page.emulate_display(1440, 900, &[]).await;
    page.goto(&server.url("/#sandbox")).await;
    page.press_button("Produce").await;
    page.until("the record", "JSON.stringify(lab.view()).includes('no. 1')", |found| found == true).await;
    page.press_button("Kill broker 2").await;
    page.find("note", "You killed broker 2, the leader of orders-2.").await;
    page.act("wait 12s").await;
    // A callout leads to the causes of its event.
    let election =
        "[...document.querySelectorAll('#cluster [role=note] button')].find(it => it.innerText.includes('took over'))";
    page.eval(&format!("{election}.click()")).await;
    page.find("complementary", "Inspector").await;
    assert!(page.text(".chain").await.contains("Broker 2 was killed"));
    page.find("button", "Start broker 2").await;
    page.reload().await;
    page.press_button("Close the inspector").await;
    page.find("button", "Inspect").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn remote_storage_and_disks_are_operated_by_keyboard() {
    const BROKER: &str = "lab.view().nodes.find(n => n.id === 1).broker";
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=tiered,disks=2"), 1440, 900).await;
    page.press_button("Cut off remote storage").await;
    page.act("wait 8s").await;
    assert!(text_of(&page, "status", "Cluster health").await.contains("Remote storage is unavailable"));
    assert!(text_of(&page, "group", "Remote storage").await.contains("Unreachable"));
    page.press_button("Restore remote storage").await;

    let directory = format!("{BROKER}.replicas.find(r => r.topic === 'orders').directory");
    let target = 3 - page.eval(&directory).await.as_u64().expect("a directory");
    page.press_button(&format!("To /disk{target} on broker 1")).await;
    page.run_until("the moved replica", &directory, |it| it == target).await;

    page.press_button("Inspect broker 1").await;
    page.wait_until_idle().await;
    page.press_button("Fail /disk2").await;
    page.run_until("the failed disk", "document.body.innerText.includes('/disk2 failed')", |it| it == true).await;
    assert!(text_of(&page, "group", "Broker 1").await.contains("/disk2 failed"));
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_controllers_can_be_told_apart_and_their_election_leaves_a_menu_open() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1280, 800).await;
    let cut_names = "[...document.querySelectorAll('.mp-voter *')].filter(it => \
        !it.children.length && /10[123]/.test(it.textContent)).map(it => it.scrollWidth > it.clientWidth + 1)";
    crate::quiz::pose(&page, "next-leader").await;
    page.press_button("Show the whole cluster").await;
    page.wait_until_idle().await;
    assert_eq!(page.eval(cut_names).await, json!([false, false, false]));
    crate::quiz::leave(&page).await;

    page.press_button("Add to the cluster").await;
    let active = page.eval("lab.view().nodes.find(it => it.controller?.active).id").await;
    page.act(&format!("kill {active}")).await;
    page.run_until("the election", "!!document.querySelector('.is-voting')", |it| it == true).await;
    assert!(page.text(".ct-menu").await.contains("opic"));
    page.close().await;
}

#[tokio::test]
async fn the_map_of_a_real_cluster_returns_with_it() {
    let Some(server) = Server::dev(&[]) else { return };
    let page = Page::open(&server.url("/#live"), 1366, 650).await;
    let status = "document.querySelector('.ui-health')?.innerText ?? ''";
    let says = |text: &'static str| move |it: &serde_json::Value| it.as_str().is_some_and(|it| it.contains(text));
    page.until("a healthy cluster", status, says("Healthy")).await;

    let server = server.replace(&["dev", "--port", "0"]);
    page.until("the lost connection", status, says("Not connected")).await;
    page.until("the new cluster", status, says("Healthy")).await;
    page.close().await;
    drop(server);
}
