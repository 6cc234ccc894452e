//! The course page, search and the handbook in real Chromium, by keyboard.

use crate::{page::Page, server::Server};

const LESSON_LINKS: &str = "document.querySelectorAll('.co-module a:not(.co-challenge)').length";
const OPEN_STOPS: &str = "document.querySelectorAll('.co-stops:not([hidden]) li').length";
const FIRST_RESULT: &str = "document.querySelector('[aria-label=\"Search results\"] a')?.hash ?? ''";
const FOCUSED: &str = "document.activeElement.hash ?? document.activeElement.ariaLabel";
const HIGHLIGHTED: &str = ".hb-entry[aria-current]";
const PROGRESS: &str = r#"{"lessons":{"incident-order":{"step":0,"passed":true},"keys":{"step":3,"passed":true},"isr":{"step":2,"passed":false}}}"#;

pub(crate) async fn type_text(page: &Page, text: &str) {
    for character in text.chars() {
        page.press(&character.to_string()).await;
    }
}

#[tokio::test]
async fn course_lists_lessons_with_their_states_and_paths() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1280, 720).await;
    page.find("navigation", "Lessons").await;
    page.find("link", "Start").await;
    assert!(page.text(".co-head").await.contains("0 of 20 lessons done"));
    assert_eq!(page.eval("document.querySelectorAll('.co-chapter .co-thumb').length").await, 6);

    // The longest chapter opens by keyboard, and fits a small laptop.
    page.press_button("4 Consumer groups").await;
    page.until("the chapter's stops", OPEN_STOPS, |count| count == 7).await;
    assert!(page.is_fully_visible(".co-others").await);
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    // The core path leads to a challenge, and from there to the next lesson.
    let core = lab_lessons::course::paths()[0];
    let before = core.lessons.iter().take_while(|name| **name != "lost-answer");
    let passed = Vec::from_iter(before.map(|name| format!(r#""{name}": {{"passed": true}}"#))).join(", ");
    let progress = format!(r#"{{"began_on_core": true, "lessons": {{{passed}}}}}"#);
    page.eval(&format!("localStorage['kafka-lab.learner'] = '{progress}'")).await;
    page.reload().await;
    page.find("link", "Continue").await.focus().await;
    page.press("Enter").await;
    page.find("heading", "Your first producer").await;
    assert_eq!(page.eval("document.querySelector('.ch-next').hash").await, "#lesson=lost-answer");
    page.goto(&server.url("/#course")).await;

    page.eval(&format!("localStorage['kafka-lab.learner'] = '{PROGRESS}'")).await;
    page.reload().await;
    let resume = page.find("link", "Continue").await;
    assert_eq!(resume.call("function() { return this.hash; }").await, "#lesson=isr");
    page.find("link", &format!("All {} lessons", lab_lessons::course::catalog::course_entries().len()))
        .await
        .focus()
        .await;
    page.press("Enter").await;
    page.find("heading", "All lessons").await;
    assert_eq!(page.eval(LESSON_LINKS).await, lab_lessons::course::catalog::course_entries().len());
    for (lesson, state) in [("keys", "Done"), ("no-key", "Tested out"), ("isr", "In progress"), ("acks", "Not started")]
    {
        let row = page.text(&format!("nav a[href=\"#lesson={lesson}\"]")).await;
        assert!(row.contains(state), "{row}");
    }
    assert_eq!(page.eval("localStorage['kafka-lab.learner']").await, PROGRESS);
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    // A lesson that is in progress stays within reach of a learner whose path does not have it.
    page.press_button("Follow the core path").await;
    page.find("button", "Stop following “Core path”").await;
    assert_eq!(page.eval("document.querySelector('.co-unfinished a').hash").await, "#lesson=isr");

    let path = lab_lessons::course::path("hour").expect("the path exists");
    page.goto(&server.url(&format!("/#course={}", path.name))).await;
    page.find("heading", path.title).await;
    page.until("the path's lessons", LESSON_LINKS, |count| *count == path.lessons.len()).await;
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn search_leads_to_lessons_and_handbook_entries() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;
    page.find("searchbox", "Search").await;
    page.press("/").await;
    page.until("the focus in the search field", FOCUSED, |name| name == "Search").await;
    type_text(&page, "idempotant producer").await;
    page.find("list", "Search results").await;
    page.until("the lesson as the first result", FIRST_RESULT, |hash| hash == "#lesson=lost-answer").await;
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
    page.press("ArrowDown").await;
    assert_eq!(page.eval(FOCUSED).await, "#lesson=lost-answer");
    page.press("Escape").await;
    assert_eq!(page.eval(FOCUSED).await, "Search");
    assert!(page.try_find("list", "Search results").await.is_none());

    page.press("Escape").await;
    type_text(&page, "haskell").await;
    let status =
        "document.querySelector('[role=search] [role=status]').innerText.startsWith('No results for “haskell”')";
    page.until("no results", status, |is_shown| is_shown == true).await;

    page.press("Escape").await;
    page.press("Escape").await;
    type_text(&page, "org.apache.kafka.connect.errors.ConnectException: Tolerance exceeded in error handler").await;
    page.until("the nearest lesson", FIRST_RESULT, |hash| hash == "#lesson=kafka-connect").await;
    assert!(page.text(".se-kind").await.contains("Near miss"));

    page.press("Escape").await;
    page.press("Escape").await;
    type_text(&page, "TopicExistsException").await;
    page.press("Enter").await;
    page.find("link", "TOPIC_ALREADY_EXISTS").await.focus().await;
    page.press("Enter").await;
    page.find("heading", "Error codes").await;
    assert!(page.text(HIGHLIGHTED).await.starts_with("TOPIC_ALREADY_EXISTS"));
    assert!(page.is_fully_visible(HIGHLIGHTED).await);

    page.goto(&server.url("/#handbook=glossary")).await;
    page.find("heading", "Glossary A–Z").await;
    page.find("searchbox", "Search").await;
    page.find("textbox", "Filter").await.focus().await;
    type_text(&page, "isr").await;
    page.find("link", "In-sync replicas (ISR)").await;
    assert_eq!(page.text("dt b").await, "in-sync replicas");
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn the_course_offers_to_save_progress_and_the_home_page_offers_the_course() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/"), 1280, 800).await;
    page.find("button", "Kill the leader").await;
    let bottom = page.eval("document.querySelector('.hm-ways > :first-child').getBoundingClientRect().bottom").await;
    assert!(bottom.as_f64().is_some_and(|bottom| bottom <= 800.0), "the offer of the course ends at {bottom} px");

    page.eval("location.hash = 'course=progress'").await;
    page.until("the link", "!!document.querySelector('a[download]')?.checkVisibility()", |it| it == true).await;
    assert!(page.is_fully_visible("a[download]").await);
    page.close().await;
}
