//! Running an interview. A computed question opens its lesson's cluster; an open question is scored by the learner.

mod commands;
mod review;
mod selection;

use std::rc::Rc;

use lab_common::{id::TopicPartition, order::Order as _};
use lab_lessons::{
    format::{
        model::{Lesson, StepKind, Template},
        scene::{Part, Scene, SceneStep},
    },
    interview::{
        self, Item, Turn,
        answers::{self, Answer as ModelAnswer},
    },
    questions::{cluster_quiz, reply::Kind},
    step::{self, QuestionPicture},
};

pub use self::commands::InterviewCommand;
pub use self::selection::InterviewKind;
use super::{ActiveQuestion, Ctx, DirectedView, course::OpenLesson};
use crate::{
    backend::{Backend, Sim},
    saved::{Answer, InterviewAttempt, Origin, Outcome, Scoring, Update},
};

#[derive(Default)]
pub(crate) struct Interview {
    attempt: InterviewAttempt,
    /// Whether this practice job interview is saved in the browser's storage. False if the learner opened just one
    /// question by its URL.
    is_kept: bool,
    /// Whether the page shows the form for setting up a new interview. Opening the form does not discard the previous
    /// interview's result.
    is_choosing: bool,
    error: Option<String>,
    /// The lesson that the questions can test the learner out of.
    tests: Option<String>,
    /// The question about the cluster that comes before the model answer of the open question on screen.
    offered: Option<Item>,
    /// The title of a review, which returns to the stored interview when it ends.
    review: Option<&'static str>,
    /// The earlier answer to the marked question that is being reviewed.
    reviewed: Option<Answer>,
}

/// The state that the interview page renders.
#[derive(Clone, PartialEq)]
pub struct InterviewView {
    pub place: InterviewScreen,
    pub attempt: InterviewAttempt,
    pub is_kept: bool,
    pub error: Option<String>,
    pub tests: Option<String>,
    /// The lesson step that runs beside an open question's follow-up.
    pub step: Option<StepScene>,
    /// Whether a question about the cluster comes before the model answer.
    pub offers_cluster_question: bool,
    pub review: Option<&'static str>,
}

/// The diagram of a lesson step.
#[derive(Clone, PartialEq)]
pub struct StepScene {
    pub scene: Scene,
    pub partition: Option<TopicPartition>,
    pub highlights: Vec<Part>,
    /// The step's own picture, which replaces the scene.
    pub directed: Option<Rc<DirectedView>>,
}

#[derive(Clone, PartialEq)]
pub enum InterviewScreen {
    Choosing,
    /// An open-ended question, which the learner scores against a model answer. The string is the question's ID in the
    /// question bank, `asked.md`.
    Open(String),
    /// The practice interview is asking a lesson's quiz question, whose answer is computed from a simulated cluster.
    Asking {
        /// The name of the course module that the question belongs to. The page shows it as the topic, because naming
        /// the exact concept being tested would give the answer away.
        topic: String,
        /// For a follow-up question, a sentence that tells the learner which setting has changed since the original
        /// question. `None` for any other question.
        says: Option<String>,
        active: Box<ActiveQuestion>,
        /// The scene and the partition of **Show the whole cluster**, or `None` if the question is not about the cluster.
        scene: Option<(Option<Scene>, Option<TopicPartition>)>,
    },
    /// The current interview question could not be loaded.
    Unavailable,
    Done,
}

impl Interview {
    /// Restores the learner's practice job interview, unfinished or finished, from the browser's storage. If none is
    /// stored, returns the initial state, which shows the form for setting one up.
    pub(crate) fn load(ctx: &Ctx) -> Self {
        let Some(mut attempt) = ctx.saved().attempt else { return Self::default() };
        attempt.upgrade();
        attempt.renew_merged_rounds();
        // A computed question cannot be answered twice.
        let is_answered = attempt.item().is_some() && attempt.outcome().is_some();
        let mut interview = Self { attempt, is_kept: true, ..Self::default() };
        if is_answered {
            interview.advance(ctx, None, true);
        }
        interview
    }

    /// Creates a practice job interview with just one quiz question and its follow-up, if it has one. `path` names the
    /// question as `LESSON/NAME`.
    pub(crate) fn of_question(path: &str) -> Result<Self, String> {
        let Some((lesson, quiz)) = path.split_once('/') else { return Self::test_of(path) };
        let lesson = lab_lessons::course::lesson(lesson)?;
        let names = || lesson.quizzes.iter().map(|template| template.name.as_str()).collect::<Vec<_>>().join(", ");
        let template =
            lesson.quiz(quiz).ok_or_else(|| format!("{} has no question {quiz:?}; it has {}", lesson.name, names()))?;
        let rounds = vec![Turn::Computed(Box::new(interview::Round::of(&lesson, template, lesson.seed)))];
        let attempt = InterviewAttempt { rounds, level: template.level.clone(), ..InterviewAttempt::default() };
        Ok(Self { attempt, ..Self::default() })
    }

    /// Creates the test by which the learner can skip the lesson `name`.
    fn test_of(name: &str) -> Result<Self, String> {
        let lesson = lab_lessons::course::lesson(name)?;
        let round = |template| {
            Turn::Computed(Box::new(interview::Round {
                second: None,
                ..interview::Round::of(&lesson, template, lesson.seed)
            }))
        };
        let questions = interview::test_questions(&lesson);
        let level = questions.first().ok_or_else(|| format!("{name} has no questions"))?.level.clone();
        let attempt = InterviewAttempt {
            rounds: questions.into_iter().map(round).collect(),
            level,
            ..InterviewAttempt::default()
        };
        Ok(Self { attempt, tests: Some(lesson.name.clone()), ..Self::default() })
    }

    /// Whether the current question repeats the previous one with a changed setting.
    pub(super) fn is_follow_up(&self) -> bool {
        self.attempt.second && self.attempt.cluster_question.is_none()
    }

    /// Whether the current question's cluster performs a lesson step, rather than waiting for an answer.
    pub(super) fn performs_step(&self) -> bool {
        self.attempt.followed_up().is_some()
    }

    /// Saves the practice interview and prepares its current question. Returns the simulated cluster that the question
    /// is about, and the lesson state that holds the question. Returns `None` for an open-ended question other than a
    /// follow-up, after the last question, or on failure.
    pub(crate) fn open_turn(&mut self, ctx: &Ctx) -> Option<(Backend, OpenLesson)> {
        self.error = None;
        self.offered = self.cluster_question();
        self.save(ctx);
        if self.performs_step() {
            return self.open_step(ctx);
        }
        let opened = open_item(ctx, self.attempt.item()?).or_else(|why| self.open_replacement(ctx).ok_or(why));
        opened.map_err(|why| self.error = Some(why)).ok()
    }

    /// Replaces the current question of a chain, which an earlier release may have stored, with one that can be posed.
    fn open_replacement(&mut self, ctx: &Ctx) -> Option<(Backend, OpenLesson)> {
        // A review selects its own substitute, and says so.
        if self.review.is_some() {
            return None;
        }

        let Turn::Computed(round) = self.attempt.rounds.get_mut(self.attempt.at)? else { return None };
        let item = cluster_quiz::replacement(&lab_lessons::course::lesson(cluster_quiz::NAME).ok()?, &round.first)?;
        let opened = open_item(ctx, &item).ok()?;

        round.first = item;
        self.save(ctx);
        Some(opened)
    }

    /// Returns the marked question that belongs to the current open question, unless its model answer has been shown.
    fn cluster_question(&self) -> Option<Item> {
        let is_unanswered = !self.attempt.second && self.attempt.item().is_none() && self.attempt.outcome().is_none();
        // A chain has just tested the open question that ends it.
        let previous = self.attempt.rounds.get(..self.attempt.at)?.last();
        let ends_chain = matches!(previous, Some(Turn::Computed(round)) if round.first.lesson == cluster_quiz::NAME);
        let model = self.model_answer().filter(|_| is_unanswered && !ends_chain)?;

        let lesson = lab_lessons::course::lesson(&model.link.lesson).ok()?;
        let is_used = |template: &Template| {
            let is_it = |item: &Item| item.lesson == lesson.name && item.quiz == template.name;
            self.attempt.rounds.iter().any(|turn| matches!(turn, Turn::Computed(round) if is_it(&round.first)))
                || self.attempt.answers.iter().any(|it| it.lesson == lesson.name && it.quiz == template.name)
        };
        interview::cluster_question(&lesson, &model.id, is_used)
    }

    /// Prepares the lesson step that the model answer links to. If that fails, the follow-up is asked without a cluster.
    fn open_step(&self, ctx: &Ctx) -> Option<(Backend, OpenLesson)> {
        let outcome = self.attempt.followed_up()?;
        let lesson = lab_lessons::course::lesson(&outcome.lesson).ok()?;
        let index = lesson.steps.iter().position(|step| Some(&step.name) == outcome.step.as_ref())?;
        // An alert rule is tested on other clusters, so its step has nothing to show.
        let step = Some(&lesson.steps[index]).filter(|it| !it.scene.as_ref().is_some_and(SceneStep::has_alert))?;
        if step::is_directed(&lesson) {
            return OpenLesson::playing(ctx, lesson, index).ok();
        }
        let (sim, begin) = Sim::before_step(&lesson, &step.name).ok()?;
        let backend = Backend::Sim(Box::new(sim));
        let course = OpenLesson::performing(ctx, lesson, &backend, begin, index);
        Some((backend, course))
    }

    /// Moves to the next question, or to the current one's follow-up if it has one and `wants_follow_up` is true.
    /// `course` is the state of the lesson that the current question comes from, if any.
    ///
    /// An unanswered question is recorded as skipped and scores zero. An unanswered follow-up is not recorded.
    pub(crate) fn advance(&mut self, ctx: &Ctx, course: Option<&OpenLesson>, wants_follow_up: bool) {
        if self.attempt.holds_model_answer() {
            self.attempt.cluster_question = None;
            let given = std::mem::take(&mut self.attempt.held_answer);
            return self.reveal_model_answer(given);
        }

        if self.attempt.outcome().is_none() && !self.attempt.second {
            let computed = || computed_outcome(&self.attempt, course?);
            if let Some(outcome) = self.model_answer().map(|it| open_outcome(it, false)).or_else(computed) {
                self.attempt.record(Outcome { is_skipped: true, ..outcome });
                if let Some(question) = self.attempt.question_of(self.attempt.outcomes.len() - 1)
                    && self.is_kept
                    && !question.is_open()
                {
                    ctx.save(Update::Answer(Box::new(Answer { at_ms: ctx.unix_ms(), ..question })));
                }
            }
        }
        self.schedule_review(ctx);
        self.attempt.advance(wants_follow_up);
    }

    /// Ends the interview early and goes to its result page. The remaining questions are not counted.
    pub(crate) fn end(&mut self, ctx: &Ctx) {
        self.schedule_review(ctx);
        if self.attempt.holds_model_answer() {
            // The report keeps the learner's text. They could not tick its points, so it does not count for its topic.
            self.advance(ctx, None, false);
        }

        self.attempt.at = self.attempt.rounds.len();
        self.attempt.advance(false);
    }

    /// Records `given` as the learner's answer to the current open-ended question, which reveals the model answer.
    /// A question about the cluster comes first, because the model answer would give it away.
    pub(crate) fn reveal_model_answer(&mut self, given: String) {
        if let Some(item) = self.offered.take() {
            self.attempt.cluster_question = Some(item);
            self.attempt.held_answer = given;
        } else if let Some(model) = self.model_answer() {
            self.attempt.record(Outcome { given, ..open_outcome(model, self.attempt.second) });
        }
    }

    pub(crate) fn toggle_key_point(&mut self, index: usize) {
        let Some(mut outcome) = self.attempt.outcome().cloned() else { return };
        if let Some((_, is_covered)) = outcome.points.get_mut(index) {
            *is_covered = !*is_covered;
        }
        self.attempt.record(outcome);
    }

    pub(crate) fn toggle_clock(&mut self, now_ms: f64) {
        self.attempt.clock = self.attempt.clock.map(|clock| clock.toggled(now_ms));
    }

    /// Switches the interview practice page between the form that sets up a new interview (if `is_shown` is set) and
    /// the previous interview's result.
    pub(crate) fn show_setup(&mut self, is_shown: bool) {
        (self.is_choosing, self.error) = (is_shown, None);
    }

    pub(crate) fn save(&self, ctx: &Ctx) {
        if self.is_kept {
            ctx.save(Update::Interview(Box::new(self.attempt.clone())));
        }
    }

    pub(crate) fn view(&self, course: Option<&OpenLesson>) -> InterviewView {
        let place = match self.attempt.turn() {
            _ if self.is_choosing || self.attempt.rounds.is_empty() => InterviewScreen::Choosing,
            Some(Turn::Open { open }) if self.attempt.cluster_question.is_none() => InterviewScreen::Open(open.clone()),
            Some(_) => course.and_then(|course| self.asking(course)).unwrap_or(InterviewScreen::Unavailable),
            None => InterviewScreen::Done,
        };
        InterviewView {
            place,
            attempt: self.attempt.clone(),
            is_kept: self.is_kept,
            error: self.error.clone(),
            tests: self.tests.clone(),
            step: course.filter(|_| self.performs_step()).map(step_scene),
            offers_cluster_question: self.offered.is_some(),
            review: self.review,
        }
    }

    fn asking(&self, course: &OpenLesson) -> Option<InterviewScreen> {
        let (item, active, lesson) = (self.attempt.item()?, course.active.as_ref()?, &course.lesson);
        let (template, showing) = (lesson.quiz(&item.quiz)?, course.back_to.is_some());
        let own = interview::own_topic(template).map(|topic| TopicPartition::new(topic, 0));
        let partition = || own.or_else(|| active.about.clone()).or_else(|| course.progress.about(lesson));
        let is_generated = lesson.name == cluster_quiz::NAME;
        let has_scene = showing || is_generated || interview::is_about_cluster(lesson, template);
        let taught =
            lab_lessons::course::entry(teaching_lesson(lesson, &item.quiz)).map_or(&*lesson.module, |it| it.module);
        Some(InterviewScreen::Asking {
            topic: self.holding_question().map_or(taught, |model| &model.module).into(),
            says: item.says.clone(),
            active: Box::new(active.clone()),
            scene: has_scene.then(|| ((!is_generated).then(|| interview::scene(lesson, template)), partition())),
        })
    }

    /// Records the learner's answer to the current simulation-based question. `given` is the answer's text, and `right`
    /// is whether it is correct. Returns the entry for the review.
    pub(crate) fn answered(&mut self, ctx: &Ctx, course: &OpenLesson, given: String, right: bool) -> Option<Answer> {
        let item = self.attempt.item()?.clone();
        let outcome = computed_outcome(&self.attempt, course)?;
        let mut answer = Answer {
            concept: item.concept.clone(),
            level: item.level.clone(),
            follow: item.says.is_some(),
            scoring: if outcome.is_in_own_words { Scoring::SelfAssessed } else { Scoring::Marked },
            asked_with: self.holding_question().map(|model| model.id.clone()).unwrap_or_default(),
            origin: Some(Origin::Item(item)),
            ..course.active.as_ref()?.note.clone()?
        };

        if let Some(Answer { lesson, quiz, concept, follow, taught_in, asked_with, .. }) = self.reviewed.clone() {
            answer = Answer { lesson, quiz, concept, follow, taught_in, asked_with, ..answer };
        }

        self.attempt.answers.push(answer.clone());
        self.attempt.record(Outcome { given, points: vec![(String::new(), right)], ..outcome });
        self.save(ctx);
        Some(answer)
    }

    /// Returns the model answer of the current question, or `None` unless it is an open-ended (self-scored) question.
    fn model_answer(&self) -> Option<&'static ModelAnswer> {
        let Turn::Open { open } = self.attempt.turn()? else { return None };
        answers::get(open)
    }

    /// Returns the open question whose model answer waits for the marked question on screen.
    fn holding_question(&self) -> Option<&'static ModelAnswer> {
        self.attempt.cluster_question.as_ref().and(self.model_answer())
    }

    /// Adds the result of the current open-ended question to the stored answer history, from which spaced-repetition
    /// reviews are scheduled. Call it only when the learner leaves the question, because they can change their
    /// self-assessment until then.
    fn schedule_review(&self, ctx: &Ctx) {
        let outcome = self.attempt.outcome().filter(|outcome| !outcome.is_follow_up && !outcome.is_about_cluster);
        let Some((model, outcome)) = self.model_answer().zip(outcome) else { return };
        ctx.save(Update::Answer(Box::new(Answer {
            at_ms: ctx.unix_ms(),
            lesson: model.link.lesson.clone(),
            quiz: model.id.clone(),
            concept: model.id.clone(),
            level: model.level.clone(),
            missed: outcome.missed().map(String::from).collect(),
            scoring: Scoring::SelfAssessed,
            right: outcome.is_complete(),
            sure: outcome.is_complete(),
            ..Answer::default()
        })));
    }
}

/// Returns the name of the lesson that teaches the question `quiz` of `source`.
fn teaching_lesson<'a>(source: &'a Lesson, quiz: &str) -> &'a str {
    if source.name == cluster_quiz::NAME { cluster_quiz::lesson_of(source, quiz) } else { &source.name }
}

/// Simulates the cluster of `item`, and poses its question.
fn open_item(ctx: &Ctx, item: &Item) -> Result<(Backend, OpenLesson), String> {
    let lesson = lab_lessons::course::lesson(&item.lesson)?;
    let (session, progress) = interview::prepare(&lesson, item)?;
    let mut backend = Backend::Sim(Box::new(Sim::session(&session)?));

    let mut course = OpenLesson::asking(ctx, Rc::new(lesson), progress, &backend, item)?;
    course.play_premise(&mut backend)?;
    if let Some(active) = course.active.as_mut().filter(|active| active.picture.is_none())
        && let Ok(question) = &active.question
    {
        let own = course.lesson.quiz(&item.quiz).and_then(interview::own_topic).map(|it| TopicPartition::new(it, 0));
        let usual = own.or_else(|| course.progress.about(&course.lesson));
        let lead = item.says.as_deref().unwrap_or_default();
        active.picture =
            Some(Rc::new(QuestionPicture::of_lesson(&course.lesson, question, lead, usual, backend.view())));
    }
    Ok((backend, course))
}

fn step_scene(course: &OpenLesson) -> StepScene {
    let (lesson, progress) = (&course.lesson, &course.progress);
    let highlights = progress.highlights(lesson, &progress.variables(lesson));
    StepScene {
        scene: course.scene_step().scene,
        partition: progress.about(lesson),
        highlights,
        directed: course.directed_view().map(Rc::new),
    }
}

/// Creates a blank score sheet for the open-ended interview question in `model`, or for its follow-up if `is_follow_up`
/// is set. No key point of the model answer is marked as covered yet.
fn open_outcome(model: &ModelAnswer, is_follow_up: bool) -> Outcome {
    let (question, expected, points) = match is_follow_up {
        true => (&model.follow_up.question, &model.follow_up.answer, vec![String::new()]),
        false => (&model.question, &model.model, model.points.iter().map(|point| point.text.clone()).collect()),
    };
    Outcome {
        question: question.clone(),
        expected: vec![expected.clone()],
        points: points.into_iter().map(|point| (point, false)).collect(),
        extras: if is_follow_up { 0 } else { model.points.iter().filter(|point| point.is_extra).count() },
        lesson: model.link.lesson.clone(),
        step: Some(model.link.step.clone()),
        ..Outcome::default()
    }
}

/// Returns the practice interview's result for the quiz question on screen, or `None` if there is no such question. The
/// result holds the question and its explained correct options, but no score yet.
fn computed_outcome(attempt: &InterviewAttempt, course: &OpenLesson) -> Option<Outcome> {
    let question = course.active.as_ref()?.question.as_ref().ok()?;
    let mut right: Vec<_> = question.options.iter().filter(|option| option.right).collect();
    if question.kind == Kind::Order {
        right.order_by_key(|option| option.number);
    }
    let says = attempt.item()?.says.as_ref().map(|says| format!("{says} ")).unwrap_or_default();
    let step = course.lesson.steps.iter().find(|step| step.kind == StepKind::Predict(question.name.clone()));
    let explained = |option: &lab_lessons::questions::quiz::AnswerOption| {
        format!("{}. {}", option.text.trim_end_matches('.'), option.why)
    };
    Some(Outcome {
        question: says + &question.stem,
        expected: right.into_iter().map(explained).collect(),
        points: vec![(String::new(), false)],
        lesson: teaching_lesson(&course.lesson, &question.name).into(),
        step: step.map(|step| step.name.clone()),
        is_in_own_words: question.kind == Kind::Words,
        ..Outcome::default()
    })
}
