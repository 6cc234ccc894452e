//! "Quiz me": questions about the cluster on screen. A verdict plays on a copy of the simulation, which replaces the
//! learner's own only on request. On a real cluster, the learner performs a prediction's fault, and its events decide.

mod commands;

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_lessons::{
    format::model::Lesson,
    questions::cluster_quiz::{self, Cluster, History, Preferences, Status, Trial},
    step::QuestionPicture,
};
use lab_runtime::view::{Action, ClusterView};

pub use self::commands::QuizCommand;
use super::{
    Ctx, Effect, Mode, State,
    asking::{ActiveQuestion, Phase},
    demonstration::Demonstration,
    hidden_fault::HiddenFault,
    question::HistoryPoint,
    timeline::Timeline,
};
use crate::{
    backend::{Ability, Backend},
    history::EventHistory,
    saved::{Answer, Origin},
};

const CHANGED: &str = "The cluster has changed since this question.";

#[derive(Default)]
pub(super) struct Quiz {
    stage: QuizStage,
    proof: Proof,
    /// The name of the lesson that teaches the question.
    lesson: String,
    is_review: bool,
    /// The learner's own simulation and its events, while a copy is on screen.
    own: Option<(Backend, EventHistory)>,
    bank: Option<Rc<Lesson>>,
    history: History,
    /// The number of questions that the learner has requested.
    count: usize,
    /// The numbers of correct answers and of all, before the question on screen.
    score: (usize, usize),
}

/// The source of the answer to the question on screen.
#[derive(Default)]
enum Proof {
    /// The present state of the cluster on screen.
    #[default]
    Present,
    /// A real cluster as the question found it. The map shows this instead of the present.
    Held(Box<ClusterView>),
    Copy(Box<Demonstration>),
    /// The events of a real cluster, with the number of those that have been observed.
    Trial(Box<Trial>, usize),
    /// Nothing: the learner has left the real cluster alone, so the key is the lab's prediction.
    Untested,
    HiddenFault(HiddenFault),
}

#[derive(Clone, Default, PartialEq)]
pub enum QuizStage {
    #[default]
    Preparing,
    Asking(Box<ActiveQuestion>),
    /// There is no question, for this reason.
    Void(String),
    /// Nothing is worth asking, but a fault can be hidden.
    Exhausted,
    /// The quiz ends once the node that it has killed runs again.
    Leaving,
}

#[derive(Clone, PartialEq)]
pub struct QuizView {
    pub stage: QuizStage,
    /// The name of the lesson that teaches the question.
    pub lesson: String,
    /// Differs from one question to the next.
    pub number: usize,
    pub is_review: bool,
    pub is_copy: bool,
    pub is_held: bool,
    pub is_untested: bool,
    /// The action that the learner performs on the real cluster, to test the prediction.
    pub action: Option<Action>,
    /// A real node that was killed for a question, and is still down.
    pub broken: Option<NodeId>,
    /// The numbers of correct answers and of all.
    pub score: (usize, usize),
}

impl QuizStage {
    pub fn question(&self) -> Option<&ActiveQuestion> {
        if let Self::Asking(active) = self { Some(active) } else { None }
    }
}

impl Quiz {
    pub(super) fn view(&self, backend: &Backend) -> QuizView {
        QuizView {
            stage: self.stage.clone(),
            lesson: self.lesson.clone(),
            number: self.count,
            is_review: self.is_review,
            is_copy: self.own.is_some(),
            is_held: matches!(self.proof, Proof::Held(_)),
            is_untested: matches!(self.proof, Proof::Untested),
            action: if let Proof::Trial(trial, _) = &self.proof { Some(trial.action().clone()) } else { None },
            broken: self.broken(backend),
            score: self.score(),
        }
    }

    pub(super) fn question_mut(&mut self) -> Option<&mut ActiveQuestion> {
        if let QuizStage::Asking(active) = &mut self.stage { Some(active) } else { None }
    }

    pub(super) fn secret(&self) -> Option<&HiddenFault> {
        let Proof::HiddenFault(hidden_fault) = &self.proof else { return None };
        self.stage.question()?.is_open().then_some(hidden_fault)
    }

    pub(super) fn demonstration(&self) -> Option<&Demonstration> {
        if let Proof::Copy(demonstration) = &self.proof { Some(demonstration) } else { None }
    }

    pub(super) fn has_trial(&self) -> bool {
        matches!(self.proof, Proof::Trial(..))
    }

    fn broken(&self, backend: &Backend) -> Option<NodeId> {
        if backend.world().is_some() { None } else { self.history.restoration(&backend.view()) }
    }

    fn score(&self) -> (usize, usize) {
        let (right, all) = self.score;
        match self.stage.question().filter(|active| active.is_judged()) {
            Some(active) => (right + usize::from(active.is_right() && active.miss.is_none()), all + 1),
            None => self.score,
        }
    }

    /// Poses a question of the bank. Returns whether there is one.
    fn pose(&mut self, ctx: &Ctx, backend: &Backend, preferences: &Preferences) -> Result<bool, String> {
        let bank = match &self.bank {
            Some(bank) => bank.clone(),
            None => {
                let failed = |_| "The questions did not load. Check your connection, and try again.";
                self.bank.insert(Rc::new(lab_lessons::course::lesson(cluster_quiz::NAME).map_err(failed)?)).clone()
            }
        };
        let view = backend.view();
        let cluster = match backend.world() {
            Some(world) => Cluster::Simulated(world),
            None if backend.unavailable_reason(Ability::Faults).is_some() => Cluster::Attached(&view),
            None => Cluster::Real(&view),
        };
        let Some(mut posed) = cluster_quiz::next_question(&bank, cluster, preferences, &mut self.history) else {
            return Ok(false);
        };

        self.lesson.clone_from(&posed.lesson);
        self.proof = match posed.trial.take() {
            Some(trial) => Proof::Trial(Box::new(trial), backend.event_count()),
            None if backend.world().is_none() => Proof::Held(Box::new(view)),
            None => Proof::Present,
        };
        let origin = origin(backend, preferences.seed);
        let narrative = preferences.diagnosis.as_ref().filter(|_| self.history.step().is_some());
        let opening = narrative.and_then(|it| it.narratives.last()?.steps.first());
        let lead = opening.map(|step| step.text.clone()).filter(|text| text.starts_with("You "));
        let active = ActiveQuestion { lead, ..ActiveQuestion::generated(ctx, backend, posed, origin) };
        self.stage = QuizStage::Asking(Box::new(active));
        Ok(true)
    }

    fn withdraw(&mut self, why: &str) {
        self.stage = QuizStage::Void(why.into());
        self.proof = Proof::Present;
    }

    /// Advances a question without a verdict by what its cluster has done.
    fn follow(&mut self, ctx: &Ctx, backend: &Backend, view: &ClusterView) {
        let (QuizStage::Asking(active), Some(bank)) = (&mut self.stage, &self.bank) else { return };
        match &mut self.proof {
            Proof::Copy(demonstration) => _ = demonstration.follow(active, view, false),
            _ if active.is_judged() => {}
            Proof::Present if active.of != HistoryPoint::of(backend) => self.withdraw(CHANGED),
            Proof::Trial(trial, seen) => {
                let events = backend.events_since(*seen);
                *seen = backend.event_count();
                match trial.observe(bank, view, &events) {
                    Status::Awaiting => {}
                    Status::Void(why) => self.withdraw(&why),
                    _ if active.is_open() => self.withdraw("The fault came before your prediction."),
                    Status::Running => active.phase = Phase::Playing,
                    Status::Decided(question) => {
                        active.decide(ctx, question);
                        active.mark_picture(|picture| picture.with_outcome(trial.events(), view));
                        active.record(ctx);
                    }
                }
            }
            Proof::Present | Proof::Held(_) | Proof::Untested | Proof::HiddenFault(_) => {}
        }
    }

    /// Puts a copy of the simulation on screen, without the actions that lie in its future.
    fn show_copy(&mut self, backend: &mut Backend, timeline: &mut Timeline) -> Result<(), String> {
        let Backend::Sim(sim) = &*backend else { return Ok(()) };
        let mut copy = Backend::Sim(Box::new(sim.copy()));
        if copy.now() < copy.head() {
            copy.fork()?;
        }
        self.own = Some((std::mem::replace(backend, copy), timeline.set_run_aside()));
        Ok(())
    }
}

/// Returns what reopens the question that `seed` has selected. A real cluster cannot be stored.
fn origin(backend: &Backend, seed: u64) -> Option<Origin> {
    backend.session().map(|session| Origin::Run { session, seed })
}

impl State {
    /// Resumes a quiz that a reload or another page has cut short, at its offer to start the real node that it killed.
    fn resume_broken_quiz(&mut self) {
        let Some(node) = self.ctx.killed_node() else { return };
        let history = History::after_killing(node);
        self.mode = Mode::Quiz(Box::new(Quiz { stage: QuizStage::Leaving, history, ..Quiz::default() }));
    }

    /// Notes what has happened to the question's cluster, whose present state is `view`. Returns the view to draw.
    pub(super) fn follow_quiz(&mut self, view: ClusterView) -> ClusterView {
        let Some(quiz) = self.mode.quiz_mut() else { return view };
        let broken = quiz.broken(&self.backend);
        if self.backend.world().is_none() {
            self.ctx.emit(Effect::SaveKilledNode(broken));
        }
        if quiz.stage == QuizStage::Leaving && broken.is_none() {
            self.mode = Mode::Own;
            return view;
        }

        let is_playing = |quiz: &Quiz| quiz.stage.question().is_some_and(ActiveQuestion::is_watching);
        let was_playing = is_playing(quiz);
        quiz.follow(&self.ctx, &self.backend, &view);
        match &quiz.proof {
            // An idle cluster is part of some outcomes.
            Proof::Copy(_) if is_playing(quiz) => self.playback.note_activity(view.at),
            Proof::Copy(_) if was_playing => self.playback.pause(),
            Proof::Held(held) => return ClusterView::clone(held),
            _ => {}
        }
        view
    }

    /// Notes the learner's own action. The map shows a real cluster's present again, and a copy no longer the outcome.
    pub(super) fn interrupt_quiz(&mut self) {
        let Some(quiz) = self.mode.quiz_mut() else { return };
        match &mut quiz.proof {
            // An action is a fair way to find a fault.
            Proof::HiddenFault(_) => {}
            _ if quiz.stage.question().is_some_and(ActiveQuestion::is_open) => quiz.withdraw(CHANGED),
            Proof::Copy(demonstration) => {
                demonstration.to = demonstration.to.min(self.backend.now());
                quiz.question_mut().into_iter().for_each(|active| active.phase = Phase::Judged);
            }
            Proof::Held(_) => quiz.proof = Proof::Present,
            Proof::Present | Proof::Trial(..) | Proof::Untested => {}
        }
    }

    pub(super) fn shows_copy(&self) -> bool {
        self.mode.quiz().is_some_and(|quiz| quiz.own.is_some())
    }

    pub(super) fn holds_view(&self) -> bool {
        self.mode.quiz().is_some_and(|quiz| matches!(quiz.proof, Proof::Held(_)))
    }

    /// Plays the outcome of the question that has just been locked in. A trial waits for the learner's action.
    pub(super) fn play_quiz_answer(&mut self) -> Result<(), String> {
        let Some(quiz) = self.mode.quiz_mut().filter(|quiz| !quiz.has_trial()) else {
            return Ok(());
        };
        let Some(active) = quiz.question_mut() else { return Ok(()) };
        active.record(&self.ctx);
        active.phase = Phase::Judged;
        if active.is_hidden_fault() {
            self.timeline.invalidate();
            self.playback.pause();
        }

        if !active.has_outcome() || self.backend.world().is_none() {
            return Ok(());
        }
        let has_motion = self.ctx.has_motion();
        quiz.show_copy(&mut self.backend, &mut self.timeline)?;

        let Some(active) = quiz.question_mut() else { return Ok(()) };
        let demonstration = Demonstration::perform(&mut self.backend, active, None, has_motion)?;
        active.phase = Phase::Playing;
        quiz.proof = Proof::Copy(Box::new(demonstration));
        self.playback.press(has_motion, self.backend.now());
        Ok(())
    }

    /// Plays the outcome or the hidden fault again.
    fn watch_again(&mut self) {
        match self.mode.quiz_mut().map(|quiz| &mut quiz.proof) {
            Some(Proof::Copy(demonstration)) => demonstration.rewind(&mut self.backend),
            Some(Proof::HiddenFault(hidden_fault)) => self.backend.seek(hidden_fault.at),
            _ => return,
        }
        self.timeline.note_jump();
        self.playback.press(true, self.backend.now());
    }

    /// Judges a locked prediction about a real cluster by its key, without its fault.
    fn judge_untested(&mut self) {
        let Some(quiz) = self.mode.quiz_mut().filter(|quiz| quiz.has_trial()) else { return };
        let Some(active) = quiz.question_mut().filter(|active| active.phase == Phase::Locked) else { return };

        active.record(&self.ctx);
        active.phase = Phase::Judged;
        active.mark_picture(QuestionPicture::with_verdict);
        quiz.proof = Proof::Untested;
    }

    /// Ends the question on screen or begins the quiz, on the learner's own cluster.
    fn clear_question(&mut self) {
        let mut quiz = if let Mode::Quiz(quiz) = std::mem::take(&mut self.mode) { quiz } else { Box::default() };
        quiz.count += 1;
        quiz.score = quiz.score();
        quiz.stage = QuizStage::Preparing;
        quiz.proof = Proof::Present;
        if let Some((own, history)) = quiz.own.take() {
            self.backend = own;
            self.timeline.resume_run(history);
        }

        self.mode = Mode::Quiz(quiz);
        self.playback.press(false, self.backend.now());
        self.timeline.player.thaw();
    }

    /// Gives a copy of the simulation the fault that `seed` selects, and asks which it is.
    fn hide_fault(&mut self, seed: u64) -> Result<(), String> {
        let Some(quiz) = self.mode.quiz_mut() else { return Ok(()) };
        let hidden_fault = HiddenFault::select(&self.backend, seed)?;
        let note = Answer { origin: origin(&self.backend, seed), ..Answer::of_hidden_fault() };
        quiz.lesson.clone_from(&note.taught_in);
        let active =
            ActiveQuestion::pose(&self.ctx, &self.backend, Ok(hidden_fault.question(&self.backend.view())), note);

        quiz.show_copy(&mut self.backend, &mut self.timeline)?;
        hidden_fault.inject(&mut self.backend)?;
        quiz.stage = QuizStage::Asking(Box::new(ActiveQuestion { is_generated: true, ..active }));
        quiz.proof = Proof::HiddenFault(hidden_fault);
        self.playback.press(true, self.backend.now());
        Ok(())
    }
}
