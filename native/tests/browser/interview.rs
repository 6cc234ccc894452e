//! An interview, by keyboard: its questions, how sure one is, what comes after an answer, and what is kept.

use lab_lessons::{AnsweredBy, Kind, interview, lessons};

use crate::{page::Page, server::Server};

const VERDICT: &str = "[...document.querySelectorAll('form [role=status]')].map(e => e.innerText).join(' ')";
const PLACE: &str = "document.querySelector('[aria-label=Lesson] .over')?.innerText ?? ''";

/// Somebody at an interview.
struct Candidate {
    page: Page,
}

impl Candidate {
    /// From the navigation to the first question. Returns how many there will be.
    async fn begin(&self) -> usize {
        let page = &self.page;
        page.find("navigation", "Main").await;
        page.find("link", "Interview").await.focus().await;
        page.press("Enter").await;
        page.find("form", "Interview").await;
        self.page.choose("radio", "Intermediate").await;
        self.page.choose("checkbox", "Topics and partitions").await;
        self.page.press_button("Begin").await;
        let is_first = |place: &serde_json::Value| place.as_str().is_some_and(|p| p.starts_with("Question 1 of"));
        let place = page.until("the first question", PLACE, is_first).await;
        place.as_str().and_then(|text| text.rsplit(' ').next()?.parse().ok()).unwrap_or_default()
    }

    /// Any answer will do, in whichever way it is asked for.
    async fn answer(&self) {
        let page = &self.page;
        page.find("form", "Question").await;
        if page.try_find("list", "Your order").await.is_some() {
            // They stand in some order from the beginning.
            return;
        }
        if let Some(words) = page.try_find("textbox", "In your own words").await {
            words.focus().await;
            page.press("a").await;
            page.press_button("Compare with the points").await;
        }
        let is_number = page.try_find("textbox", "Your number").await.is_some();
        page.eval("document.querySelector('form[aria-label=Question] .choices input').focus()").await;
        page.press(if is_number { "7" } else { " " }).await;
    }

    async fn lock_in(&self, sure: &str) {
        self.page.choose("radio", sure).await;
        self.page.press_button("Lock in").await;
        let judged = |text: &str| text.contains("Correct.") || text.contains("Not quite.");
        self.page.until("a verdict", VERDICT, |verdict| verdict.as_str().is_some_and(judged)).await;
        self.page.rest().await;
    }

    /// The answer can be watched, or the page says why not: it stands in a book, or nothing had to happen.
    async fn watch(&self) {
        if self.page.try_find("button", "Show me").await.is_some() {
            self.page.press_button("Show me").await;
            self.page.press_button("Back to my run").await;
        } else {
            let last = self.page.eval("JSON.parse(localStorage['kafka-lab.learner']).answers.at(-1)").await;
            let lesson = lab_lessons::lesson(last["lesson"].as_str().expect("a name")).expect("a lesson");
            let why = match &lesson.quiz(last["quiz"].as_str().expect("a name")).expect("its question").answered_by {
                AnsweredBy::Source(source) => {
                    let told = self.page.eval("document.querySelector('.result + details')?.textContent").await;
                    assert_eq!(told, format!("Source{source}"), "{last}");
                    "The answer comes from the source below."
                }
                AnsweredBy::Kafka(_) => "The cluster's current state shows the answer.",
            };
            let says = self.page.text(".result").await;
            assert!(says.contains(why), "{last}: {says}");
        }
    }
}

/// Level and topics are chosen, a question is answered with how sure one is, its follow-up comes, and all of it is kept.
#[tokio::test]
async fn interview_by_keyboard() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/"), 1440, 900).await };
    let page = &candidate.page;
    let of = candidate.begin().await;
    assert!(of >= 4, "{of} questions");
    assert_eq!(page.serious().await, Vec::<String>::new());
    // What a question is about is said after the answer.
    let topic = page.eval("document.querySelector('[aria-label=Lesson] h1').innerText").await;
    assert!(interview::modules().iter().any(|module| topic == *module), "{topic}");
    // Nothing is locked in before one has said how sure one is.
    candidate.answer().await;
    let disabled = page.find("button", "Lock in").await.call("function() { return this.disabled; }").await;
    assert_eq!(disabled, true);
    assert_eq!(page.text(".caption .words").await, "", "the last event may be the answer");
    candidate.lock_in("Sure").await;
    assert_ne!(page.text(".caption .words").await, "");
    page.screenshot("interview").await;
    assert_eq!(page.serious().await, Vec::<String>::new());
    candidate.watch().await;
    let has_follow_up = page.try_find("button", "Follow-up").await.is_some();
    candidate.page.press_button(if has_follow_up { "Follow-up" } else { "Next question" }).await;
    let next = if has_follow_up { format!("Question 1 of {of}, follow-up") } else { format!("Question 2 of {of}") };
    page.until(&next, PLACE, |place| place == &*next).await;
    candidate.answer().await;
    candidate.lock_in("Not sure").await;

    // Whoever skips comes to the end as well.
    for _ in 0..2 * of {
        if page.eval("document.querySelector('.skills') !== null").await == false {
            page.eval("document.querySelector('.lesson .foot button').focus()").await;
            page.press("Enter").await;
        }
    }
    page.find("list", "Skills").await;
    page.screenshot("interview-end").await;
    assert_eq!(page.serious().await, Vec::<String>::new());
    let kept = "JSON.parse(localStorage['kafka-lab.learner']).answers.map(a => a.sure).join(';')";
    assert_eq!(page.eval(kept).await, "true;false");

    // Whatever else might have been drawn: a question of each kind, computed or out of a book.
    let mut met: Vec<(Kind, bool)> = Vec::new();
    for lesson in lessons() {
        for quiz in &lesson.quizzes {
            let sort = (quiz.kind, matches!(quiz.answered_by, AnsweredBy::Source(_)));
            // A sample takes the first three: `questions.rs` answers every kind.
            if !met.contains(&sort) && (met.len() < 3 || crate::is_full_run()) {
                met.push(sort);
                page.goto(&server.url(&format!("/#question={}/{}", lesson.name, quiz.name))).await;
                candidate.answer().await;
                candidate.lock_in("Sure").await;
                candidate.watch().await;
            }
        }
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}
