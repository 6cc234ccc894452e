//! The page keeps what the user has done, and passes on none of their secrets.

use crate::{page::Page, server::Server};

const DOWN: &str = "lab.view().nodes.filter(node => node.process === 'down').map(node => node.id).join()";

#[tokio::test]
async fn a_preset_keeps_its_run_and_its_branches() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#sandbox"), 1440, 900).await;
    let press = async |index: usize| {
        let link = format!("document.querySelectorAll('.sb-presets > a')[{index}]");
        page.until("the presets", &format!("!!{link}"), |it| it == true).await;
        page.eval(&format!("{link}.click()")).await;
        page.until("the preset", &format!("{link}?.ariaCurrent"), |it| it == "true").await;
    };
    press(1).await;
    page.press_button("Pause").await;
    page.act("kill 2; wait 2s").await;
    press(2).await;
    assert_eq!(page.eval(DOWN).await, "");
    press(1).await;
    assert_eq!(page.eval(DOWN).await, "2");

    page.press_button("Inspect").await;
    page.find("slider", "Time").await.focus().await;
    page.press("Home").await;
    page.act("kill 3").await;
    page.reload().await;
    page.until("the second branch", DOWN, |it| it == "3").await;
    page.find("radio", "first run").await.focus().await;
    page.press("Enter").await;
    page.until("the first branch", DOWN, |it| it == "2").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn restart_asks_before_it_discards_a_place() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=first-record&step=back"), 1440, 900).await;
    let step = "JSON.parse(localStorage['kafka-lab.learner']).places['first-record']?.step_name";
    page.until("the place", step, |it| it == "back").await;
    page.press_button("Restart").await;
    page.find("dialog", "Restart the lesson").await;
    assert_eq!(page.eval(step).await, "back");

    page.press_button("Discard and restart").await;
    page.wait_across_reloads("Step 1 of").await;
    page.close().await;
}

#[tokio::test]
async fn the_address_loses_its_token_and_the_tab_keeps_it() {
    let Some(cluster) = Server::up_with(&["--secure", "--brokers", "1", "--controllers", "1"]) else { return };
    let page = Page::open(&cluster.url("/#course"), 1440, 900).await;
    page.until("the cluster", "fetch('healthz').then(it => it.ok)", |it| it == true).await;
    let address = cluster.status()["page"].as_str().expect("the page's address").to_owned();
    assert!(address.contains("?token="), "{address}");

    page.goto(&address).await;
    for _ in 0..2 {
        page.until("the nodes", "window.lab?.view().nodes.length", |count| count == 2).await;
        assert_eq!(page.eval("location.href").await, cluster.url("/#live"));
        page.reload().await;
    }
    page.close().await;
}
