//! Browser tests of the cluster builder: presets, form fields and scenario text. An unusable configuration is rejected
//! with a fix hint, and the URL of a built cluster reopens it.

use crate::{page::Page, server::Server};

const TEXT: &str = "document.querySelector('.build textarea')?.value ?? ''";
const REJECTED: &str = "document.querySelector('.build [role=alert]')?.innerText ?? ''";
const BROKERS: &str = "window.lab.view().nodes.filter(n => n.kind === 'broker').length";

/// Finds the form field with this ARIA `role` and accessible `name`, sets it to `value`, and fires the events that a
/// user's edit would.
async fn choose(page: &Page, role: &str, name: &str, value: &str) {
    let put = format!(
        "function() {{ this.focus(); this.value = {value:?}; \
           this.dispatchEvent(new Event('input', {{ bubbles: true }})); this.dispatchEvent(new Event('change', {{ bubbles: true }})); }}"
    );
    page.find(role, name).await.call(&put).await;
}

async fn wait_for_scenario_line(page: &Page, line: &str) {
    page.until(line, TEXT, |text| text.as_str().is_some_and(|text| text.lines().any(|message| message == line))).await;
}

#[tokio::test]
async fn a_cluster_is_built_and_has_an_address() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.press_button("Build").await;
    page.find("dialog", "Build a cluster").await;
    wait_for_scenario_line(&page, "topic orders partitions=3 rf=3 min.insync.replicas=2").await;
    page.screenshot("build-open").await;
    page.press_button("Two zones").await;
    wait_for_scenario_line(&page, "broker 2 broker.rack=b").await;
    choose(&page, "combobox", "brokers of the cluster", "5").await;
    choose(&page, "textbox", "broker.rack of broker 5", "c").await;
    choose(&page, "combobox", "replication factor of topic orders", "3").await;
    page.press_button("Add topic").await;
    wait_for_scenario_line(&page, "topic payments partitions=3").await;
    page.press_button("Add consumer").await;
    wait_for_scenario_line(&page, "consumer B subscribe=orders").await;
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.screenshot("build-form").await;

    // The focus moves from a removed button to a neighbour, which is not a text field.
    page.press_button("Remove consumer B").await;
    let has_moved =
        "(it => it.matches('.build button') && it.ariaLabel !== 'Remove consumer B')(document.activeElement)";
    page.until("the focus on a neighbour", has_moved, |has_moved| has_moved == true).await;

    // No record fits within this limit.
    choose(&page, "combobox", "Add a setting to topic orders", "max.message.bytes").await;
    choose(&page, "textbox", "max.message.bytes of topic orders", "10").await;
    page.press_button("Start this cluster").await;
    let why = page.until("a refusal", REJECTED, |why| why != "").await;
    let cure = "Change max.message.bytes=10 of topic orders; the default is 1048588";
    assert!(why.as_str().is_some_and(|why| why.contains(cure)), "{why}");
    page.screenshot("build-refused").await;
    choose(&page, "textbox", "max.message.bytes of topic orders", "").await;
    page.press_button("Start this cluster").await;
    page.until("five brokers", BROKERS, |brokers| brokers == 5).await;
    let view = "JSON.stringify([window.lab.view().at, window.lab.view().nodes.map(n => n.rack)])";
    let (built, address) = (page.eval(view).await, page.eval("location.href").await);
    page.screenshot("build-started").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
    let page = Page::open(address.as_str().expect("an address"), 1440, 900).await;
    page.until("the same cluster", view, |view| *view == built).await;
    page.close().await;
}

/// Tests that a cluster edited in the page's cluster builder can be compared with the current cluster. The page must
/// list the changed settings, and refuse to compare if there are none.
#[tokio::test]
async fn two_built_clusters_are_compared() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.press_button("Build").await;
    page.press_button("Compare with current cluster").await;
    let why = page.until("a refusal", REJECTED, |why| why != "").await;
    assert!(why.as_str().is_some_and(|why| why.contains("change a setting first")), "{why}");
    choose(&page, "combobox", "brokers of the cluster", "4").await;
    choose(&page, "textbox", "broker.rack of broker 4", "d").await;
    page.press_button("Compare with current cluster").await;
    page.until("four brokers", BROKERS, |brokers| brokers == 4).await;
    page.wait_until_idle().await;
    let differs = "document.querySelector('.versus')?.innerText ?? ''";
    let table = page.until("what differs", differs, |text| text.as_str().is_some_and(|t| t.contains("broker 4"))).await;
    assert!(table.as_str().is_some_and(|text| text.contains("with brokers=4, broker.rack=d of broker 4")), "{table}");
    page.screenshot("build-compared").await;
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_broken_text_names_line_and_cure() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 390, 844).await;
    page.press_button("Build").await;
    page.screenshot("build-phone").await;
    choose(&page, "textbox", "Scenario text", "brokers=2\ntopic orders partition=3").await;
    let why = page.until("a refusal", REJECTED, |why| why != "").await;
    assert!(why.as_str().is_some_and(|why| why.starts_with("line 2: ") && why.contains("write partitions")), "{why}");
    choose(&page, "textbox", "Scenario text", "brokers=2\ntopic orders partitions=3").await;
    page.find("combobox", "replication factor of topic orders").await;
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    page.screenshot("build-phone-text").await;
    page.press_button("Start this cluster").await;
    page.until("two brokers", BROKERS, |brokers| brokers == 2).await;
    // Racks are also available on a phone.
    page.press_button("Build").await;
    page.press_button("Two zones").await;
    page.press_button("Start this cluster").await;
    page.press_button("Switch off rack a").await;
    let down = "window.lab.view().nodes.filter(n => n.rack === 'a').map(n => n.process)";
    page.run_until("a rack without power", down, |states| {
        states.as_array().is_some_and(|states| !states.is_empty() && states.iter().all(|state| state == "down"))
    })
    .await;
    assert_eq!(page.layout_problems().await, Vec::<String>::new());
    page.screenshot("build-phone-racks").await;
    page.close().await;
}

#[tokio::test]
async fn an_application_is_built_with_a_table_and_its_database_is_killed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#scenario=sandbox"), 1440, 900).await;
    page.press_button("Build").await;
    page.press_button("Add application").await;
    choose(&page, "textbox", "steps of application T1", "insert invoices").await;
    let why = page.until("a refusal", REJECTED, |why| why != "").await;
    assert!(why.as_str().is_some_and(|why| why.starts_with("line ") && why.contains("no table")), "{why}");
    page.press_button("Add table").await;
    wait_for_scenario_line(&page, "table invoices").await;
    page.press_button("Start this cluster").await;
    page.press_button("Kill database").await;
    let health = "document.querySelector('[aria-label=\"Cluster health\"]')?.innerText ?? ''";
    page.run_until("the outage", health, |text| {
        text.as_str().is_some_and(|text| text.contains("the database is down"))
    })
    .await;
    page.act("start database; produce invoices ana 25; wait 1s").await;
    page.find("button", "Kill database").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
