//! The life cycle of every marked question: it is posed, locked in, played, judged and recorded.
//!
//! Its sources differ only in how they pose it and in what plays its outcome: `question.rs` (lessons and interviews),
//! `directed/prediction.rs`, `quiz.rs` and `hidden_fault.rs`.

use std::rc::Rc;

use lab_common::id::TopicPartition;
use lab_lessons::questions::{
    cluster_quiz::{self, PosedQuestion, Target},
    quiz::{AnswerOption, Question},
    reply::Kind,
};
use lab_lessons::step::QuestionPicture;

use super::{
    Ctx, Effect, Lab, Mode, State, Wakeup,
    demonstration::Watch,
    draft::{Draft, typed_key},
    question::{HistoryPoint, QuestionDelay},
    quiz::Quiz,
};
use crate::{
    backend::{Backend, StandInNote},
    saved::{Answer, HIDDEN_FAULT, Origin, Scoring, Update},
};

/// The time in which the page renders a verdict, before the search for its cause blocks it.
const VERDICT_MS: u32 = 100;

/// The question on screen and the learner's answer so far.
#[derive(Clone, PartialEq)]
pub struct ActiveQuestion {
    /// The name of the template or step from which the question was computed.
    pub name: String,
    /// The question, or the reason why it cannot be asked now.
    pub question: Result<Question, QuestionDelay>,
    pub draft: Draft,
    pub phase: Phase,
    /// The wrong option after which the learner has a second try.
    pub miss: Option<AnswerOption>,
    /// The follow-up to a correct answer: "which event decided the outcome?"
    pub cause: Option<Question>,
    /// On a live cluster, the note that the answer was computed on a simulated one.
    pub instead: Option<StandInNote>,
    /// The partition that the question mentions.
    pub about: Option<TopicPartition>,
    /// The picture beside a question of a quiz or an interview.
    pub picture: Option<Rc<QuestionPicture>>,
    /// The learner's latest action, if the question is about its consequences.
    pub lead: Option<String>,
    /// The kind of part that the options stand for, if they can be pressed in the picture.
    pub target: Option<Target>,
    /// Whether the question was generated from the cluster's state, which the page then must not interpret.
    pub is_generated: bool,
    /// The point in the cluster's history at which the question was asked, and from which its outcome plays.
    pub of: HistoryPoint,
    /// Whether the actions that set up the question have been performed on the cluster on screen.
    pub has_premise: bool,
    /// The progress of the simulation that shows the outcome, while that is on screen.
    pub watch: Option<Watch>,
    /// The entry for the review, until it has been recorded.
    pub(super) note: Option<Answer>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Open,
    /// The answer is final, and its outcome waits for the learner's action.
    Locked,
    Playing,
    /// The verdict is on screen.
    Judged,
}

impl ActiveQuestion {
    /// Poses `question`, under the name that `note` has for it.
    pub(super) fn pose(ctx: &Ctx, backend: &Backend, question: Result<Question, QuestionDelay>, note: Answer) -> Self {
        Self {
            name: note.quiz.clone(),
            draft: question.as_ref().map(|it| Draft::new(ctx, it)).unwrap_or_default(),
            target: question.as_ref().is_ok_and(|it| it.kind == Kind::Stage).then_some(Target::Node),
            question,
            phase: Phase::Open,
            miss: None,
            cause: None,
            instead: None,
            about: None,
            picture: None,
            lead: None,
            is_generated: false,
            of: HistoryPoint::of(backend),
            has_premise: false,
            watch: None,
            note: Some(note),
        }
    }

    /// Poses a question of the bank.
    pub(super) fn generated(ctx: &Ctx, backend: &Backend, posed: PosedQuestion, origin: Option<Origin>) -> Self {
        let PosedQuestion { question, about, focus, target, lesson, .. } = posed;
        let note = Answer { taught_in: lesson, origin, ..blank_note(cluster_quiz::NAME, &question) };
        let picture = Some(Rc::new(QuestionPicture::new(&question, focus, backend.view())));
        Self { about, picture, target, is_generated: true, ..Self::pose(ctx, backend, Ok(question), note) }
    }

    /// Replaces the picture with one that has the marks of the verdict.
    pub(super) fn mark_picture(&mut self, marked: impl FnOnce(&QuestionPicture) -> QuestionPicture) {
        self.picture = self.picture.as_deref().map(marked).map(Rc::new);
    }

    /// Returns this question with the verdict on an answer that was `given` earlier, unless that no longer fits it.
    pub(super) fn answered_with(self, given: &str, was_right: bool) -> Option<Self> {
        let draft = Draft::of_text(self.question.as_ref().ok()?, given)?;
        Some(Self { draft, phase: Phase::Judged, note: None, ..self }).filter(|it| it.is_right() == was_right)
    }

    pub fn is_open(&self) -> bool {
        self.phase == Phase::Open
    }

    /// Whether the answer is locked in, and its verdict waits for the cluster.
    pub fn is_watching(&self) -> bool {
        self.phase == Phase::Playing
    }

    pub fn is_judged(&self) -> bool {
        self.phase == Phase::Judged
    }

    pub fn is_hidden_fault(&self) -> bool {
        self.is_generated && self.name == HIDDEN_FAULT
    }

    /// Whether the answer is complete enough to be locked in.
    pub fn is_answered(&self) -> bool {
        self.question.as_ref().is_ok_and(|question| self.draft.reply(question.kind).is_some())
    }

    /// Returns the answer to a question with a single choice.
    pub fn choice(&self) -> Option<&AnswerOption> {
        self.question.as_ref().ok()?.options.get(*self.draft.chosen.first()?)
    }

    pub fn is_right(&self) -> bool {
        let Ok(question) = &self.question else { return false };
        self.draft.reply(question.kind).is_some_and(|reply| question.is_right(&reply))
    }

    fn edit(&mut self, ctx: &Ctx, edit: &dyn Fn(&mut Draft)) {
        let (Ok(question), Phase::Open) = (&self.question, self.phase) else { return };
        edit(&mut self.draft);
        ctx.emit(Effect::SaveTyped { question: typed_key(question), text: self.draft.typed.clone() });
    }

    /// Makes the answer final, and returns it as text. Returns `None` if it is incomplete, was final already, or leaves
    /// the learner a second try.
    fn lock_in(&mut self, ctx: &Ctx) -> Option<String> {
        let question = self.question.as_ref().ok().filter(|_| self.is_open())?;
        let given = self.draft.text(question)?;
        ctx.emit(Effect::SaveTyped { question: typed_key(question), text: String::new() });
        self.grade(ctx);

        if self.is_hidden_fault() && !self.is_right() && self.miss.is_none() {
            // The review counts the first try, as for any other question.
            self.miss = self.choice().cloned();
            self.record(ctx);
            // Otherwise a double click would spend the second try on the same answer.
            self.draft.chosen.clear();
            return None;
        }
        self.phase = Phase::Locked;
        Some(given)
    }

    /// Gives the verdict by what a real cluster did. `question` has the same options, with the one that happened as right.
    pub(super) fn decide(&mut self, ctx: &Ctx, question: Question) {
        self.question = Ok(question);
        self.phase = Phase::Judged;
        self.grade(ctx);
    }

    fn grade(&mut self, ctx: &Ctx) {
        let is_right = self.is_right();
        let (Some(note), Ok(question)) = (&mut self.note, &self.question) else { return };
        note.at_ms = ctx.unix_ms();
        note.right = is_right;
        note.sure = is_right;
        note.stem.clone_from(&question.stem);
        if question.kind == Kind::Words {
            note.scoring = Scoring::SelfAssessed;
        }
    }

    /// Adds the answer to the review, once. Call it as soon as the key is final, so that leaving before the verdict
    /// does not erase a mistake.
    pub(super) fn record(&mut self, ctx: &Ctx) {
        let has_key = self.question.as_ref().is_ok_and(|it| it.options.iter().any(|option| option.right));
        if has_key
            && self.is_answered()
            && let Some(note) = self.note.take()
        {
            ctx.save(Update::Answer(Box::new(note)));
        }
    }
}

/// Returns the review's entry for a question of the lesson or bank `source`, without a result.
pub(super) fn blank_note(source: &str, question: &Question) -> Answer {
    Answer {
        lesson: source.into(),
        quiz: question.name.clone(),
        concept: question.concept.clone(),
        level: question.level.clone(),
        ..Answer::default()
    }
}

impl State {
    fn question_mut(&mut self) -> Option<&mut ActiveQuestion> {
        if let Mode::Quiz(quiz) = &mut self.mode {
            return quiz.question_mut();
        }
        let course = self.course.as_mut()?;
        course.step_player.as_mut().and_then(|it| it.prediction.as_mut()).or(course.active.as_mut())
    }

    fn lock_in(&mut self) -> Result<(), String> {
        let ctx = self.ctx.clone();
        let Some(given) = self.question_mut().and_then(|active| active.lock_in(&ctx)) else { return Ok(()) };

        // The marks of an outcome replace these. A real cluster's trial must not end before it has begun.
        let has_trial = self.mode.quiz().is_some_and(Quiz::has_trial);
        if let Some(active) = self.question_mut().filter(|_| !has_trial) {
            active.mark_picture(QuestionPicture::with_verdict);
        }

        if self.mode.quiz().is_some() { self.play_quiz_answer() } else { self.play_lesson_answer(given) }
    }
}

impl Lab {
    /// Applies `edit` to the answer to the question on screen, unless that is locked in.
    pub(super) fn draft(&self, edit: &dyn Fn(&mut Draft)) {
        let ctx = self.ctx();
        self.change(|state| state.question_mut().map(|active| active.edit(&ctx, edit)));
    }

    /// Submits the answer. Its outcome then plays before the verdict is shown.
    pub(super) fn lock_in(&self) {
        self.stop_watching();
        self.try_change(State::lock_in);

        // Finding the event that decided the answer takes a moment, so render the verdict first.
        if self.read(|state| state.course.as_ref().is_some_and(|course| course.active.is_some())) {
            self.emit(Effect::SetTimer { after_ms: VERDICT_MS, then: Wakeup::FindCause });
        }
    }

    pub(super) fn find_cause(&self) {
        self.change(|state| state.course.iter_mut().for_each(|course| course.find_cause(&state.backend)));
    }
}
