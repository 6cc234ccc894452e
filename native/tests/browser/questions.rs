//! Every kind of lesson question, answered by keyboard on the interview page, and the way of an answer into the review.

use lab_lessons::{
    course::{lesson, lessons},
    interview::{Round, prepare},
    questions::{quiz, reply::Kind},
};
use serde_json::json;

use crate::{
    interview::{SKIP, VERDICT, is_verdict},
    page::Page,
    quiz::ANSWERS,
    server::Server,
};

/// Plays the learner in a practice job interview, and answers one question in the browser. To know the correct answer,
/// the test computes the same question outside the browser.
struct Candidate<'a> {
    page: &'a Page,
    question: quiz::Question,
}

impl<'a> Candidate<'a> {
    /// Opens the quiz question `LESSON/NAME` in the browser, and returns a test helper for answering it. The helper
    /// learns the correct answer by computing the same question outside the browser.
    async fn ask(page: &'a Page, server: &Server, path: &str) -> Self {
        page.goto(&server.url("/#course")).await;
        page.goto(&server.url(&format!("/#question={path}"))).await;
        page.find("form", "Question").await;
        let (lesson_name, name) = path.split_once('/').expect("LESSON/NAME");
        let lesson = lesson(lesson_name).expect("a lesson");
        let template = lesson.quiz(name).expect("its question");
        let (session, progress) =
            prepare(&lesson, &Round::of(&lesson, template, lesson.seed).first).expect("a cluster");
        let mut world = lab_sim::sim::World::new(
            lab_sim::sim::Scenario::parse(&session.scenario).expect("a scenario"),
            session.seed,
        );
        for (at, action) in &session.actions {
            world.run_until(*at);
            world.act(action).expect("it was done before");
        }
        world.run_until(session.cursor);
        let facts = progress.variables(&lesson);
        let question = quiz::ask(&lesson, template, &facts, &progress.evidence, &world, 1).expect("a question");
        Self { page, question }
    }

    async fn write(&self, field: &str, text: &str) {
        self.page.find("textbox", field).await.focus().await;
        for letter in text.chars() {
            self.page.press(&letter.to_string()).await;
        }
    }

    /// Returns the texts of the question's correct answer options if `right` is true, and of the incorrect ones
    /// otherwise.
    fn texts(&self, right: bool) -> Vec<String> {
        self.question
            .options
            .iter()
            .filter(|option| option.right == right)
            .map(|option| option.text.replace('`', ""))
            .collect()
    }

    async fn lock_in(&self, expected: &str, picture: &str) {
        self.page.press_button("Lock in").await;
        self.page.eval(SKIP).await;
        let verdict = self.page.until("a verdict", VERDICT, |text| text.as_str().is_some_and(is_verdict)).await;
        assert!(verdict.as_str().is_some_and(|text| text.starts_with(expected)), "{picture}: {verdict}");
        self.page.screenshot(&format!("question-{picture}")).await;
        assert_eq!(self.page.axe_violations().await, Vec::<String>::new(), "{picture}");
    }
}

#[test]
fn every_way_to_answer_has_a_question() {
    let lessons = lessons();
    for (name, kind) in Kind::ALL {
        assert!(lessons.iter().any(|lesson| lesson.quizzes.iter().any(|quiz| quiz.kind == kind)), "{name}");
    }
}

#[tokio::test]
async fn every_way_to_answer_works_by_keyboard() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#course"), 1440, 900).await;

    // Multiple selection: all correct options, first with and then without the incorrect ones.
    for (too_many, expected) in [(true, "Not quite."), (false, "Correct")] {
        let candidate = Candidate::ask(&page, &server, "kill-the-leader/changes").await;
        let wrong = if too_many { candidate.texts(false) } else { Vec::new() };
        for text in candidate.texts(true).into_iter().chain(wrong) {
            candidate.page.choose("checkbox", &text).await;
        }
        candidate.lock_in(expected, "many").await;
    }

    // A number.
    for (more, expected) in [(3, "Not quite. You said: "), (0, "Correct")] {
        let candidate = Candidate::ask(&page, &server, "followers-pull/stands").await;
        let lab_lessons::questions::reply::Reply::Number(right) = candidate.question.right() else {
            panic!("no number")
        };
        candidate.write("Your number", &(right + more).to_string()).await;
        if more == 0 {
            page.reload().await;
        }
        candidate.lock_in(expected, "number").await;
    }

    // Ordering: move each event into position, starting from the top.
    let candidate = Candidate::ask(&page, &server, "followers-pull/steps").await;
    let order: Vec<String> =
        candidate.question.in_order().into_iter().map(|i| candidate.question.options[i].text.clone()).collect();
    let rows = "[...document.querySelectorAll('.order .what')].map(e => e.innerText)";
    for (place, text) in order.iter().enumerate() {
        loop {
            let now = page.eval(rows).await;
            let at = now.as_array().and_then(|rows| rows.iter().position(|row| row == text)).expect("it is listed");
            if at <= place {
                break;
            }
            candidate.page.press_button(&format!("Move earlier: {text}")).await;
            page.until("it moves", rows, |rows| rows[at - 1] == **text).await;
            let focus = page.eval("document.activeElement.getAttribute('aria-label')").await;
            assert_eq!(focus, format!("Move earlier: {text}"), "the focus goes with it");
        }
    }
    candidate.lock_in("Correct", "order").await;

    // A node, selected in the scene.
    let candidate = Candidate::ask(&page, &server, "followers-pull/sent-to").await;
    let broker = candidate.texts(true).remove(0);
    let node = candidate.question.options.iter().find_map(|option| option.number.filter(|_| option.right));
    page.eval(&format!(
        "document.querySelector('#cluster .dr-part[data-part=\"broker:{}\"]').click()",
        node.expect("a node")
    ))
    .await;
    let chosen =
        "document.querySelector('form[aria-label=Question] .choices input:checked')?.closest('label').innerText";
    page.until("the card is the answer", chosen, |text| text.as_str() == Some(broker.as_str())).await;
    candidate.lock_in("Correct", "stage").await;

    // Free text, then ticking the key points that it covered.
    let candidate = Candidate::ask(&page, &server, "kill-the-leader/why-kept").await;
    candidate.write("In your own words", "all of them had it").await;
    page.reload().await;
    page.until("the typed text", "document.querySelector('.words textarea')?.value", |it| it == "all of them had it")
        .await;
    candidate.page.press_button("Compare with the key points").await;
    for text in candidate.texts(true) {
        candidate.page.choose("checkbox", &text).await;
    }
    candidate.lock_in("Correct", "words").await;

    // A question about the output of a Kafka tool.
    let candidate = Candidate::ask(&page, &server, "acks/printed").await;
    let printed = page.eval("document.querySelector('.printed pre').innerText").await;
    assert!(printed.as_str().is_some_and(|text| text.contains("Topic: orders\tPartition: 0\tLeader: ")), "{printed}");
    assert_eq!(
        page.eval("document.querySelector('.sc-scene, .cl-picture') === null").await,
        true,
        "the output is the evidence"
    );
    candidate.page.choose("radio", &candidate.texts(true)[0]).await;
    candidate.lock_in("Correct", "output").await;

    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

#[tokio::test]
async fn a_prediction_and_a_marked_question_reach_one_review_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#lesson=commit-after"), 390, 664).await;
    page.choose("radio", "1").await;
    page.press_button("Lock in").await;
    page.reload().await;
    page.find("button", "Kill consumer A").await;

    let candidate = Candidate::ask(&page, &server, "acks/wall").await;
    for part in ["#cluster", ".question legend", ".question .dr-options label"] {
        assert!(page.is_fully_visible(part).await, "{part}");
    }
    page.choose("radio", &candidate.texts(true)[0]).await;
    candidate.lock_in("Correct", "phone").await;
    assert!(page.is_fully_visible(".qz-verdict b").await);

    let prediction = format!("step.{}", lesson("commit-after").expect("a lesson").steps[0].name);
    assert_eq!(page.eval(ANSWERS).await, json!([[prediction, "untaught", false], ["wall", "marked", true]]));
    page.close().await;
}
