//! Browser tests of Break my settings: from pasted text to a finding, and to its end in the Sandbox.

use crate::{page::Page, server::Server};

const SECRET: &str = "hunter2-secret";
const MAIN: &str = "document.querySelector('main').innerText";
const NARRATIVE: &str = "document.querySelector('.bk-narrated')?.innerText ?? ''";

async fn until_shown(page: &Page, script: &str, text: &str) {
    page.until(text, script, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

async fn follow(page: &Page, link: &str) {
    page.find("link", link).await.focus().await;
    page.press("Enter").await;
}

#[tokio::test]
async fn pasted_settings_give_a_finding_that_plays_to_its_end_and_keeps_no_secret() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#break"), 1366, 650).await;
    page.find("textbox", "Your settings").await.focus().await;
    page.paste(&format!("acks=0\nssl.key.password={SECRET}")).await;
    until_shown(&page, MAIN, "because acks=0").await;
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    page.press_button("Break them").await;
    until_shown(&page, MAIN, "1 finding with up to 2 faults").await;
    let shown = page.text("main").await;
    assert!(shown.starts_with("One clean restart loses a record") && shown.contains("+ acks=all"), "{shown}");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    // The replay ends on the harmed record, and leads to the replay with the change.
    for (link, ending) in [("Play it in the Sandbox", "In the log"), ("Replay with the change", "With the change")] {
        follow(&page, link).await;
        until_shown(&page, NARRATIVE, ending).await;
        page.find("button", "Play").await;
        assert!(!page.text("main").await.contains("Healthy"));

        let kept = page.eval("JSON.stringify([location.href, localStorage, sessionStorage, lab.view()])").await;
        assert!(!kept.to_string().contains(SECRET));
    }
    follow(&page, "Back to the findings").await;
    until_shown(&page, "location.hash", "#break=2/acks=0,").await;
    let address = page.eval("location.hash").await;
    assert!(!address.to_string().contains(SECRET));

    // The browser's Back button reopens the replay, which is not a shared link.
    page.eval("history.back()").await;
    page.find("button", "Quiz me").await;
    assert!(!page.text("body").await.contains("Shared moment"));
    page.eval("history.forward()").await;

    page.press_button("Apply to my settings, and check again").await;
    until_shown(&page, MAIN, "No weak setting found, if your topic has").await;

    // The text has no topic, so a change of that cannot be written into it.
    page.eval(r#"(menu => { menu.value = 'min.insync.replicas=1'; menu.dispatchEvent(new Event('change', { bubbles: true })); })
        (document.querySelector('[aria-label="min.insync.replicas"]'))"#).await;
    page.press_button("Apply to my settings, and check again").await;
    until_shown(&page, MAIN, "You still have to make 1 change").await;
    assert!(page.text(".bk-unwritten").await.contains("+ min.insync.replicas=2"));
    follow(&page, "See the changed settings").await;
    until_shown(&page, "document.querySelector('textarea')?.value", &format!("acks=all\nssl.key.password={SECRET}"))
        .await;

    // A link's result does not replace the text.
    page.eval(&format!("location.hash = {address}")).await;
    until_shown(&page, MAIN, "One clean restart loses").await;
    follow(&page, "Check your own settings").await;
    until_shown(&page, MAIN, "line 1").await;

    // Nothing is stored, so the address alone gives the result.
    page.eval(&format!("location.hash = {address}")).await;
    page.reload().await;
    until_shown(&page, MAIN, "1 finding with up to 2 faults").await;
    assert!(page.text("main").await.starts_with("One clean restart loses a record"));
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn on_a_phone_a_search_can_be_cancelled_and_an_assumption_changed() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#break"), 390, 664).await;
    page.find("textbox", "Your settings").await.focus().await;
    page.paste("acks=some").await;
    until_shown(&page, MAIN, "Check line 1").await;

    page.press_button("Examples, and what you can paste").await;
    page.press_button("The recommended settings").await;
    page.find("textbox", "Your settings").await.focus().await;
    page.paste("# edited\n").await;
    page.press_button("Restore my text").await;
    until_shown(&page, "document.querySelector('textarea').value", "acks=some").await;
    page.press_button("Restore my text").await;
    until_shown(&page, "document.querySelector('textarea').value", "# edited").await;
    page.press_button("Restore my text").await;
    until_shown(&page, "document.querySelector('textarea').value", "acks=some").await;
    page.press_button("Examples, and what you can paste").await;
    page.press_button("The recommended settings").await;
    assert!(page.is_fully_visible(".bk-go .is-primary").await);
    page.press_button("Break them").await;
    page.press_button("Cancel").await;
    until_shown(&page, MAIN, "There may be more.").await;
    assert!(!page.text("main").await.contains("No weak setting"));

    let commit_before = "(menu => { menu.selectedIndex = 1; menu.dispatchEvent(new Event('change', { bubbles: true })); })\
        (document.querySelector('[aria-label=commit]'))";
    page.eval(commit_before).await;
    until_shown(&page, MAIN, "One consumer crash leaves").await;
    assert_eq!(page.eval("document.documentElement.scrollWidth <= innerWidth").await, true);
    page.close().await;
}

#[tokio::test]
async fn a_rejection_chooses_the_library_and_new_text_overrides_an_earlier_choice() {
    const LIBRARY: &str = "document.querySelector('.bk-library select').selectedOptions[0].text";
    const COMMIT: &str = "document.querySelector('[aria-label=commit]')?.selectedOptions[0].text";
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#break"), 1366, 650).await;
    let replace = async |text: &str| {
        page.find("textbox", "Your settings").await.focus().await;
        page.eval("document.querySelector('textarea').select()").await;
        page.paste(text).await;
    };

    replace("var config = new ConsumerConfig { GroupId = name };").await;
    until_shown(&page, LIBRARY, "librdkafka").await;
    replace("group.id=a").await;
    until_shown(&page, COMMIT, "in the background").await;

    let commit_after = "(menu => { menu.selectedIndex = 0; menu.dispatchEvent(new Event('change', { bubbles: true })); })\
        (document.querySelector('[aria-label=commit]'))";
    page.eval(commit_after).await;
    until_shown(&page, MAIN, "your choice").await;
    replace("enable.auto.commit=true").await;
    until_shown(&page, COMMIT, "in the background").await;

    page.press_button("Add another file").await;
    until_shown(&page, "document.activeElement.labels?.[0]?.textContent", "File 2").await;
    page.close().await;
}
