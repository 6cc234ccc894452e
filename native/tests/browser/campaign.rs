//! Lose a record, played by keyboard from a friend's link. The crate `lab-campaign` tests the rules and the layouts.

use crate::{page::Page, server::Server};

const TEXT: &str = "document.querySelector('.lr-story').textContent";

async fn wait_for(page: &Page, words: &str) {
    page.until(words, TEXT, |text| text.as_str().is_some_and(|it| it.contains(words))).await;
}

#[tokio::test]
async fn a_challenge_is_won_and_defended_and_the_win_is_stored() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/lose.html#lose=1&moves=1"), 390, 664).await;
    page.find("button", "Drop the order").await;
    assert!(page.text(".lr-rival").await.contains("with 1 move"));
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    page.press_button("Drop the order").await;
    wait_for(&page, "You win").await;
    assert_eq!(page.eval("document.activeElement.textContent").await, "Test the defence");
    page.press("Enter").await;
    page.press_button("Skip").await;
    wait_for(&page, "sent the order again").await;
    assert!(page.is_fully_visible(".lr-controls").await);

    page.goto(&server.url("/#lose")).await;
    page.find("link", "Level 1: Fire and forget, won").await;
    wait_for(&page, "Another order is on its way").await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}
