//! The Sandbox's frame and the controls on its picture, used with the mouse.

use serde_json::json;

use crate::{page::Page, server::Server};

const CUT_LINKS: &str = "lab.view().links.filter(link => link.cut).length";
const OPEN_MENUS: &str = "document.querySelectorAll('.ct-menu:popover-open').length";
const BROKER_2: &str = "lab.view().nodes.find(n => n.id === 2).process";

/// Opens the default Sandbox as a first visitor sees it, with the drawer closed.
async fn open(server: &Server, features: &[(&str, &str)]) -> Page {
    let page = Page::open(&server.url("/#course"), 1366, 650).await;
    page.emulate_display(1366, 650, features).await;
    page.eval("sessionStorage.removeItem('kafka-lab.tools')").await;
    page.goto(&server.url("/#sandbox")).await;
    page
}

async fn choose(page: &Page, menu: &str, item: &str) {
    page.click_button(&format!("More actions for {menu}")).await;
    page.click_button(item).await;
    assert_eq!(page.eval(OPEN_MENUS).await, 0, "{item}");
}

#[tokio::test]
async fn a_teacher_needs_no_console() {
    let Some(server) = Server::serve() else { return };
    let page = open(&server, &[]).await;
    page.find("button", "Pause").await;

    for acks in ["0", "1", "all"] {
        page.click_button(&format!("acks={acks} for P1")).await;
        page.run_until("a record", "lab.view().producers[0]", |it| it["acks"] == acks && it["acked"] != 0).await;
    }

    page.click_button("Add to the cluster").await;
    page.click_button("Add partition to orders").await;
    let written = "Number(document.querySelector('[aria-label=\"Partition orders-3\"]')?.dataset.hw) > 0";
    page.run_until("a record in the new partition", written, |it| it == true).await;

    choose(&page, "consumer A", "Slow consumer A").await;
    page.run_until(
        "a growing lag",
        "document.querySelector('.ui-health').innerText.includes('falling behind')",
        |it| it == true,
    )
    .await;

    page.click_button("Add to the cluster").await;
    page.click_button("New topic").await;
    page.find("textbox", "Name").await.focus().await;
    page.paste("orders").await;
    page.click_button("Create topic").await;
    assert!(page.text(".dialog [role=alert]").await.contains("orders already exists"));
    page.find("textbox", "Name").await.focus().await;
    page.paste("2").await;
    page.click_button("Create topic").await;
    page.act("wait 2s").await;
    page.find("group", "Partition orders2-2").await;

    for (item, cut) in [
        ("Isolate broker 1", 5),
        ("Heal the link to broker 2", 4),
        ("Cut the link to P1", 5),
        ("Reconnect broker 1", 0),
    ] {
        choose(&page, "broker 1", item).await;
        assert_eq!(page.eval(CUT_LINKS).await, cut, "{item}");
    }

    choose(&page, "broker 2", "Pause broker 2").await;
    for (word, process) in [("Resume", "alive"), ("Kill", "down"), ("Start", "alive")] {
        page.click_button(&format!("{word} broker 2")).await;
        assert_eq!(page.eval(BROKER_2).await, process, "{word}");
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_drawer_and_the_explanation_leave_the_picture_its_height() {
    let Some(server) = Server::serve() else { return };
    let page = open(&server, &[("prefers-reduced-motion", "reduce")]).await;
    page.find("button", "Play").await;

    let place = "(box => [box.top, box.height])(document.querySelector('.sb-picture').getBoundingClientRect())";
    for button in ["Why?", "Inspect", "Guide"] {
        page.click_button(button).await;
        assert_eq!(page.eval(place).await, json!([136, 468]), "{button}");
    }
    assert!(page.is_fully_visible(".lesson h2").await);

    // Escape closes only the explanation, and so does a press elsewhere.
    assert_eq!(page.text(".ui-why").await, "");
    page.click_button("Why?").await;
    assert_ne!(page.text(".ui-why").await, "");
    page.press("Escape").await;
    assert_eq!(page.text(".ui-why").await, "");

    // Escape closes only the menu.
    page.press_button("More actions for broker 1").await;
    assert_eq!(page.eval(OPEN_MENUS).await, 1);
    page.press("Escape").await;
    assert_eq!(page.eval(OPEN_MENUS).await, 0);
    page.find("complementary", "Inspector").await;
    page.click_button("Close the inspector").await;
    assert!(page.try_find("complementary", "Inspector").await.is_none());
    page.close().await;
}
