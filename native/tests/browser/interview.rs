//! Browser tests of interview practice, by keyboard: open and computed questions, the cluster shown with them, the
//! clock and the saved result.

mod readiness;

use lab_lessons::{course::lessons, format::model::AnsweredBy, interview::answers, questions::reply::Kind};

use crate::{page::Page, server::Server};

pub(crate) const VERDICT: &str = "document.querySelector('form[aria-label=Question] .qz-verdict')?.innerText ?? ''";
/// Skips the outcome if it is still playing. A short one may end before a key could be pressed.
pub(crate) const SKIP: &str =
    "[...document.querySelectorAll('button')].find(it => it.innerText == 'Skip to the result')?.click()";
const PLACE: &str = "document.querySelector('.iv-place')?.innerText ?? ''";

pub(crate) fn is_verdict(text: &str) -> bool {
    ["Correct", "Not quite."].iter().any(|word| text.starts_with(word))
}

pub(crate) struct Candidate {
    pub page: Page,
}

impl Candidate {
    /// Opens the Interview page from the main navigation, starts a three-question practice interview, and waits for its
    /// first question. `has_clock` turns on the countdown clock.
    async fn begin(&self, has_clock: bool) {
        let page = &self.page;
        page.find("navigation", "Main").await;
        page.find("link", "Interview").await.focus().await;
        page.press("Enter").await;
        page.find("form", "Interview").await;
        assert_eq!(page.eval("document.querySelector('[name=topic]:not(:checked)') === null").await, true);
        assert_eq!(page.axe_violations().await, Vec::<String>::new());
        assert!(page.is_fully_visible(".iv-setup .is-primary").await, "Begin is in view");
        page.choose("radio", "Intermediate").await;
        page.choose("radio", "5 minutes").await;
        if has_clock {
            page.choose("checkbox", "Show a countdown clock").await;
        }
        page.press_button("Begin").await;
        self.wait_for_place("Question 1 of 3").await;
    }

    async fn follow(&self, link: &str) {
        self.page.find("link", link).await.focus().await;
        self.page.press("Enter").await;
    }

    pub(crate) async fn wait_for_place(&self, place: &str) {
        self.page.until(place, PLACE, |shown| shown == place).await;
    }

    /// Enters an arbitrary answer to the displayed quiz question, without submitting it.
    pub(crate) async fn answer(&self) {
        let page = &self.page;
        page.find("form", "Question").await;
        if page.try_find("list", "Your order").await.is_some() {
            // The initial order is already an answer.
            return;
        }
        if let Some(words) = page.try_find("textbox", "In your own words").await {
            words.focus().await;
            page.press("a").await;
            page.press_button("Compare with the key points").await;
        }
        let is_number = page.try_find("textbox", "Your number").await.is_some();
        page.eval("document.querySelector('form[aria-label=Question] .choices input').focus()").await;
        page.press(if is_number { "7" } else { " " }).await;
    }

    pub(crate) async fn lock_in(&self) {
        self.page.press_button("Lock in").await;
        self.page.eval(SKIP).await;
        self.page.until("a verdict", VERDICT, |verdict| verdict.as_str().is_some_and(is_verdict)).await;
        self.page.wait_until_idle().await;
    }

    /// Presses "Watch again", and skips to the verdict.
    /// If there is no such button, asserts that the verdict has its source or its reason.
    async fn watch(&self) {
        if self.page.try_find("button", "Watch again").await.is_some() {
            self.page.press_button("Watch again").await;
            self.page.eval(SKIP).await;
            self.page.find("button", "Watch again").await;
        } else {
            let last = self.page.eval("JSON.parse(localStorage['kafka-lab.learner']).answers.at(-1)").await;
            let lesson = lab_lessons::course::lesson(last["lesson"].as_str().expect("a name")).expect("a lesson");
            let quiz = lesson.quiz(last["quiz"].as_str().expect("a name")).expect("its question");
            if let AnsweredBy::Source(source) = &quiz.answered_by {
                let text = self.page.eval("document.querySelector('.qz-text > details:last-child')?.textContent").await;
                assert_eq!(text, format!("Source{source}"), "{last}");
            }
            let reason = "document.querySelector('.qz-verdict').textContent.split('. ').slice(1).join('').trim()";
            assert_ne!(self.page.eval(reason).await, "", "{last}: the verdict explains");
        }
    }
}

#[tokio::test]
async fn a_chain_ends_in_an_open_question_and_the_result_is_kept() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/"), 1440, 900).await };
    let page = &candidate.page;
    candidate.begin(false).await;
    let mut topics = Vec::new();
    for next in 2..=3 {
        page.find("region", "The cluster in the question").await;
        topics.push(page.eval(crate::quiz::TOPICS).await);
        candidate.answer().await;
        candidate.lock_in().await;
        page.press_button("Next question").await;
        candidate.wait_for_place(&format!("Question {next} of 3")).await;
    }
    assert!(topics[0] != "" && topics[0] == topics[1], "{topics:?}");
    assert_eq!(page.eval("document.querySelector('[role=timer], .sc-scene, .cl-picture') === null").await, true);

    let id = page.eval("JSON.parse(localStorage['kafka-lab.learner']).sitting.rounds[2].open").await;
    let model = id.as_str().and_then(answers::get).expect("an open question");
    page.find("textbox", "Your answer").await.focus().await;
    page.press("a").await;
    page.press_button("Show the model answer").await;
    page.choose("checkbox", &model.points[0].text.replace('`', "")).await;
    page.reload().await;
    page.find("region", "Model answer").await;
    assert_eq!(page.text(".iv-points legend small").await, format!("Self-assessed: 1 of {}", required_points(model)));
    assert_eq!(page.text(".iv-given p").await, "a");
    assert_eq!(page.eval("document.querySelector('.iv-see').hash").await, model.link.address());
    page.screenshot("interview").await;
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());

    page.press_button("Answer the follow-up").await;
    candidate.wait_for_place("Question 3 of 3, follow-up").await;
    page.press_button("Show the model answer").await;
    page.choose("checkbox", "Yes, I made this point").await;
    page.press_button("End interview").await;

    let shows_the_result = async || {
        page.find("region", "Questions to revise").await;
        let scores = page.text(".iv-score").await;
        assert!(
            scores.ends_with(&format!(" of 2\nCorrect\n2 of {}\nPoints you ticked", required_points(model) + 1)),
            "{scores}"
        );
        let open = page.text("details[open]:has(.iv-missed) .iv-model p").await;
        assert_eq!(open, model.model.replace(['`', '*'], ""));
    };
    shows_the_result().await;
    page.screenshot("interview-end").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    page.reload().await;
    shows_the_result().await;
    page.eval("document.querySelector('.iv-review small a').click()").await;
    page.until("the lesson", "document.querySelector('.iv-site') === null", |is_gone| is_gone == true).await;
    page.eval("history.back()").await;
    shows_the_result().await;

    // The missed question is due for review.
    page.press_button("Start a new interview").await;
    page.press_button("Begin").await;
    candidate.wait_for_place("Question 1 of 8").await;
    let open =
        page.eval("JSON.parse(localStorage['kafka-lab.learner']).sitting.rounds.map(it => it.open ?? null)").await;
    assert!(open.as_array().expect("a list").contains(&id), "{id} is not among {open}");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}

#[tokio::test]
async fn a_low_window_shows_the_key_points_before_it_offers_to_leave_them() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#course"), 1440, 900).await };
    let page = &candidate.page;
    page.eval(r#"localStorage['kafka-lab.learner'] = '{"sitting": {"rounds": [{"open": "Q043"}]}}'"#).await;
    page.goto(&server.url("/#interview")).await;
    page.press_button("Test it on the cluster").await;
    candidate.wait_for_place("Question 1 of 1, on the cluster").await;
    candidate.answer().await;
    candidate.lock_in().await;
    page.emulate_display(390, 480, &[]).await;
    page.press_button("Show the model answer").await;

    page.find("button", "Go to the key points").await;
    assert!(page.try_find("button", "Answer the follow-up").await.is_none());
    page.press_button("Go to the key points").await;
    page.find("button", "Answer the follow-up").await;
    assert!(page.is_fully_visible(".iv-points label:last-child").await);
    candidate.page.close().await;
}

#[tokio::test]
async fn a_follow_up_runs_on_the_cluster_and_a_missed_point_returns() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#course"), 1440, 900).await };
    let (page, model) = (&candidate.page, answers::get("Q043").expect("the question about a leader's crash"));
    page.eval(r#"localStorage['kafka-lab.learner'] = '{"sitting": {"rounds": [{"open": "Q043"}]}}'"#).await;
    page.goto(&server.url("/#interview")).await;
    page.find("textbox", "Your answer").await.focus().await;
    page.press("a").await;

    // The model answer would give the marked question away.
    page.press_button("Test it on the cluster").await;
    candidate.wait_for_place("Question 1 of 1, on the cluster").await;
    page.reload().await;
    candidate.answer().await;
    assert!(page.try_find("region", "Model answer").await.is_none());
    candidate.lock_in().await;
    page.press_button("Show the model answer").await;
    page.find("region", "Model answer").await;
    assert_eq!(page.text(".iv-given p").await, "a");

    for point in &model.points[1..] {
        page.choose("checkbox", &point.text.replace('`', "")).await;
    }
    page.press_button("Answer the follow-up").await;
    page.find("region", "Cluster").await;
    page.until("the step's crash", "lab.view().nodes.some(node => node.process == 'down')", |down| down == true).await;
    page.until("the step's callouts", "!!document.querySelector('.dr-callout:not(.is-reserved)')", |it| it == true)
        .await;
    page.press_button("Show the model answer").await;
    page.press_button("See the results").await;

    page.find("region", "Key points to review").await;
    let (scores, points) = (page.text(".iv-score").await, required_points(model));
    assert!(
        scores.ends_with(&format!(" of 1\nCorrect\n{} of {}\nPoints you ticked", points - 1, points + 1)),
        "{scores}"
    );
    let missed = page.text(".iv-due li").await;
    assert!(missed.starts_with(&model.points[0].text.replace('`', "")) && missed.lines().count() == 1, "{missed}");
    assert_eq!(page.axe_violations().await, Vec::<String>::new());

    // Covering the point clears it, and leaves the report as it is.
    candidate.follow("Answer these questions again").await;
    page.press_button("Test it on the cluster").await;
    candidate.wait_for_place("Review, on the cluster").await;
    page.press_button("Skip question").await;
    for point in &model.points {
        let note = if point == &model.points[0] { " Missed last time" } else { "" };
        page.choose("checkbox", &(point.text.replace('`', "") + note)).await;
    }
    page.press_button("Back to your review").await;
    page.find("region", "Your topics").await;
    assert_eq!(page.text(".iv-score").await, scores);
    assert_eq!(page.text(".iv-due").await, "");
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}

#[tokio::test]
async fn the_clock_can_be_paused_and_skipped_questions_are_listed_on_a_phone() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/"), 1440, 900).await };
    let page = &candidate.page;
    candidate.begin(true).await;
    page.emulate_display(390, 844, &[]).await;
    page.press_button("Pause").await;
    page.find("button", "Resume").await;
    let left = page.text("[role=timer]").await;
    page.reload().await;
    page.find("button", "Resume").await;
    assert_eq!(page.text("[role=timer]").await, left);
    for number in 1..=3 {
        candidate.wait_for_place(&format!("Question {number} of 3")).await;
        assert_eq!(page.eval("document.documentElement.scrollWidth <= innerWidth").await, true);
        page.press_button("Skip question").await;
    }
    page.find("region", "Questions to revise").await;
    assert_eq!(page.eval("document.querySelectorAll('details[open] .iv-model').length").await, 3);
    assert_eq!(page.text(".iv-review > ul > li > a").await.lines().count(), 3);
    candidate.page.close().await;
}

#[tokio::test]
async fn the_cluster_is_in_the_state_that_the_question_describes() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#question=acks/wall"), 1440, 900).await };
    let page = &candidate.page;
    page.find("region", "The cluster in the question").await;
    // The question says that only the leader is left in the ISR.
    assert_eq!(page.eval("lab.view().nodes.filter(node => node.process == 'down').length").await, 2);
    let disabled = page.find("button", "Lock in").await.call("function() { return this.disabled; }").await;
    assert_eq!(disabled, true, "the learner has not chosen an answer");
    candidate.answer().await;
    candidate.lock_in().await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    candidate.watch().await;

    // The verdict waits for the outcome, which here lasts fifty simulated seconds.
    page.goto(&server.url("/#question=slow-is-not-dead/stays")).await;
    candidate.answer().await;
    page.press_button("Lock in").await;
    let verdict = page.eval(VERDICT).await;
    assert!(verdict.as_str().is_some_and(|it| it.starts_with("Your answer: ") && !is_verdict(it)), "{verdict}");
    page.press_button("Skip to the result").await;
    page.until("a verdict", VERDICT, |verdict| verdict.as_str().is_some_and(is_verdict)).await;

    page.goto(&server.url("/#question=acks/setting")).await;
    page.find("button", "Skip question").await;
    page.until("no cluster", "document.querySelector('.sc-scene, .cl-picture') === null", |is_hidden| {
        is_hidden == true
    })
    .await;
    candidate.page.close().await;
}

#[tokio::test]
async fn the_question_the_cluster_and_the_main_button_are_in_view_together() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#course"), 1280, 720).await };
    let page = &candidate.page;

    for (width, height) in [(1280, 720), (390, 664)] {
        page.emulate_display(width, height, &[]).await;
        for question in ["acks/wall", "followers-pull/steps", "kill-the-leader/changes"] {
            page.goto(&server.url(&format!("/#question={question}"))).await;
            candidate.answer().await;
            for part in ["#cluster", "#quiz-stem", ".qz-controls .is-primary"] {
                assert!(page.is_fully_visible(part).await, "{question} at {width}: {part}");
            }

            candidate.lock_in().await;
            // On a phone, the main button follows the explanation.
            let button = if width < 900 { "#cluster" } else { ".qz-controls .is-primary" };
            for part in ["#cluster", ".qz-verdict b", button] {
                assert!(page.is_fully_visible(part).await, "{question} at {width}, judged: {part}");
            }
        }

        // An open question stays in view with its button, however far its model answer is scrolled.
        page.goto(&server.url("/#course")).await;
        page.eval(r#"localStorage['kafka-lab.learner'] = '{"sitting": {"rounds": [{"open": "Q004"}]}}'"#).await;
        page.goto(&server.url("/#interview")).await;
        let is_in_view = async |moment: &str| {
            for part in [".iv-open > h1", ".iv-footer .is-primary"] {
                assert!(page.is_fully_visible(part).await, "an open question at {width}, {moment}: {part}");
            }
        };
        page.find("textbox", "Your answer").await;
        is_in_view("unanswered").await;

        page.press_button("Show the model answer").await;
        page.find("region", "Model answer").await;
        is_in_view("answered").await;

        page.eval("document.querySelector('.iv-see').focus()").await;
        is_in_view("scrolled").await;
    }
    candidate.page.close().await;
}

#[tokio::test]
async fn a_beginner_question_about_a_group_draws_it_and_explains_its_terms() {
    let Some(server) = Server::serve() else { return };
    let page = Page::open(&server.url("/#interview"), 1366, 650).await;
    page.choose("radio", "Beginner").await;
    page.press_button("Clear").await;
    page.choose("checkbox", "Consumer groups").await;
    page.press_button("Begin").await;

    page.find("region", "The cluster in the question").await;
    for part in [".dr-drawing [data-part^='group:']", ".qz-glossary", ".qz-controls .is-primary"] {
        assert!(page.is_fully_visible(part).await, "{part}");
    }
    assert!(!page.text("#cluster .dr-drawing").await.contains("Broker"));
    page.eval("document.querySelector('#quiz-stem .word').click()").await;
    page.until("a definition", "!!document.querySelector('[role=tooltip], [role=dialog]')", |it| it == true).await;

    // The right arrow locks in the option that it stands on.
    page.press("Escape").await;
    page.eval("(it => { it.click(); it.focus() })(document.querySelector('.dr-options input'))").await;
    page.press("ArrowRight").await;
    page.until("the answer", "!!document.querySelector('form.is-locked')", |it| it == true).await;
    page.close().await;
}

#[tokio::test]
async fn computed_and_quoted_questions_of_each_kind_can_be_answered() {
    let Some(server) = Server::serve() else { return };
    let candidate = Candidate { page: Page::open(&server.url("/#course"), 1440, 900).await };
    let page = &candidate.page;
    let mut met: Vec<(Kind, bool)> = Vec::new();
    for lesson in lessons() {
        for quiz in &lesson.quizzes {
            let sort = (quiz.kind, matches!(quiz.answered_by, AnsweredBy::Source(_)));
            // Unless this is a full run, test only the first three kinds. `questions.rs` covers every kind.
            if !met.contains(&sort) && (met.len() < 3 || crate::is_full_run()) {
                met.push(sort);
                page.goto(&server.url(&format!("/#question={}/{}", lesson.name, quiz.name))).await;
                candidate.answer().await;
                candidate.lock_in().await;
                candidate.watch().await;
            }
        }
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    candidate.page.close().await;
}

fn required_points(model: &answers::Answer) -> usize {
    model.points.iter().filter(|point| !point.is_extra).count()
}
