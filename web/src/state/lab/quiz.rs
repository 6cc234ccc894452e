//! "Quiz me": questions about the cluster on screen. A verdict plays on a copy of the simulation, which replaces the
//! learner's own only on request. On a real cluster, the learner performs a prediction's fault, and its events decide.

use std::{cell::Cell, ops::Range, rc::Rc};

use lab_common::id::TopicPartition;
use lab_lessons::{
    Entry, Lesson,
    cluster_quiz::{self, Cluster, Posed, Status, Target, Trial, Wishes},
    quiz::Question,
};
use lab_runtime::{
    machine::Time,
    view::{Action, ClusterView, ProcessState},
};

use super::{Lab, Mystery, State, question::perform};
use crate::{
    base::luck,
    state::{
        backend::{Ability, Backend},
        library,
        memory::{Answer, Memory},
        model,
        settings::less_motion,
    },
};

/// On a healthy simulation, one question in this many is to find a hidden fault.
const HIDDEN_FAULT_EVERY: usize = 6;
/// The time in which the page shows that it is working, before a fork blocks it.
const PAINT_MS: u32 = 20;

thread_local! {
    /// Whether the next Sandbox or live cluster opens with a question.
    static IS_WANTED: Cell<bool> = const { Cell::new(false) };
}

#[derive(Default)]
pub(super) struct Quiz {
    pub view: QuizView,
    bank: Option<Rc<Lesson>>,
    /// The kinds of the questions so far.
    recent: Vec<String>,
    /// The learner's own simulation, while a copy is on screen.
    own: Option<Backend>,
    trial: Option<Trial>,
    /// The number of events when the question was posed, or that its trial has observed.
    seen: usize,
    /// A real cluster as a question about its state found it. The map shows this instead of the present.
    held: Option<ClusterView>,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct QuizView {
    pub stage: QuizStage,
    pub question: Rc<Question>,
    pub at: Time,
    pub about: Option<TopicPartition>,
    pub target: Option<Target>,
    pub chosen: Option<usize>,
    /// The name and title of the lesson that teaches it.
    pub lesson: Option<(&'static str, &'static str)>,
    pub is_copy: bool,
    /// The time in which the copy's actions are those of the question.
    pub staged: Range<Time>,
    pub is_held: bool,
    /// The numbers of correct answers and of all.
    pub score: (usize, usize),
}

#[derive(Clone, Default, PartialEq)]
pub(crate) enum QuizStage {
    #[default]
    Preparing,
    Open,
    /// The copy plays the outcome until this time.
    Watching(Time),
    /// The learner has yet to perform this on the real cluster.
    Performing(Action),
    Observing,
    Judged,
    /// There is no question, for this reason.
    Void(String),
    HiddenFault,
}

impl QuizView {
    pub(super) fn count_answer(&mut self, is_right: bool) {
        self.score.0 += usize::from(is_right);
        self.score.1 += 1;
    }
}

impl Quiz {
    fn pose(&mut self, backend: &Backend) -> Result<(), String> {
        let bank = match &self.bank {
            Some(bank) => bank.clone(),
            None => {
                let failed = |_| "The questions did not load. Check your connection, and try again.";
                self.bank.insert(Rc::new(lab_lessons::lesson(cluster_quiz::NAME).map_err(failed)?)).clone()
            }
        };
        let view = backend.view();
        let cluster = match backend.world() {
            Some(world) => Cluster::Simulated(world),
            None if backend.unavailable_reason(Ability::Faults).is_some() => Cluster::Attached(&view),
            None => Cluster::Real(&view),
        };
        let wishes =
            Wishes { seed: luck::seed(), recent: self.recent.clone(), due: Memory::load().due(js_sys::Date::now()) };
        let Posed { question, about, target, trial } = cluster_quiz::pose(&bank, cluster, &wishes)?;

        let lesson =
            lab_lessons::entry(cluster_quiz::lesson_of(&bank, &question.name)).map(|it: &Entry| (it.name, it.title));
        let is_held = backend.world().is_none() && trial.is_none();
        self.recent.push(question.name.clone());
        self.view = QuizView {
            stage: QuizStage::Open,
            question: Rc::new(question),
            at: view.at,
            about,
            target,
            lesson,
            is_held,
            ..self.view.clone()
        };
        self.held = is_held.then_some(view);
        self.trial = trial;
        self.seen = backend.event_count();
        Ok(())
    }

    /// Gives the verdict, and notes it for the review.
    fn judge(&mut self) {
        let question = self.view.question.clone();
        let right = self.view.chosen.is_some_and(|index| question.options[index].right);
        self.view.stage = QuizStage::Judged;
        self.view.count_answer(right);
        self.trial = None;

        Memory::answered(Answer {
            at_ms: js_sys::Date::now(),
            lesson: cluster_quiz::NAME.into(),
            quiz: question.name.clone(),
            concept: question.concept.clone(),
            level: question.level.clone(),
            follow: false,
            right,
            sure: right,
            ..Answer::default()
        });
    }

    fn withdraw(&mut self, why: &str) {
        self.view.stage = QuizStage::Void(why.into());
        self.trial = None;
    }

    fn follow_trial(&mut self, backend: &Backend, view: &ClusterView) {
        let (Some(trial), Some(bank)) = (&mut self.trial, &self.bank) else { return };
        let events = backend.events_since(std::mem::replace(&mut self.seen, backend.event_count()));
        match trial.observe(bank, view, &events) {
            Status::Awaiting => {}
            Status::Void(why) => self.withdraw(&why),
            _ if self.view.stage == QuizStage::Open => self.withdraw("The fault came before your prediction."),
            Status::Running => self.view.stage = QuizStage::Observing,
            Status::Decided(question) => {
                self.view.question = Rc::new(question);
                self.judge();
            }
        }
    }
}

impl State {
    /// Notes what has happened to the question's cluster, whose present state is `view`. Returns the view to draw.
    pub(super) fn follow_quiz(&mut self, view: ClusterView) -> ClusterView {
        let Some(quiz) = &mut self.quiz else { return view };
        quiz.follow_trial(&self.backend, &view);

        let has_changed = view.at != quiz.view.at || self.backend.event_count() != quiz.seen;
        match quiz.view.stage {
            QuizStage::Open if has_changed && self.backend.world().is_some() => {
                quiz.withdraw("The cluster has changed since this question.");
            }
            QuizStage::Watching(end) if view.at >= end => {
                quiz.judge();
                self.playback.pause();
            }
            // An idle cluster is part of some outcomes.
            QuizStage::Watching(_) => self.playback.note_activity(view.at),
            _ => {}
        }
        quiz.held.clone().unwrap_or(view)
    }

    /// Notes the learner's own action. The map shows a real cluster's present again, and a copy no longer the outcome.
    pub(super) fn interrupt_quiz(&mut self) {
        let Some(quiz) = &mut self.quiz else { return };
        quiz.held = None;
        quiz.view.is_held = false;
        quiz.view.staged.end = quiz.view.staged.end.min(self.backend.now());
        match quiz.view.stage {
            QuizStage::Open => quiz.withdraw("The cluster has changed since this question."),
            QuizStage::Watching(_) => quiz.judge(),
            _ => {}
        }
    }

    pub(super) fn shows_copy(&self) -> bool {
        self.quiz.as_ref().is_some_and(|quiz| quiz.own.is_some())
    }

    pub(super) fn holds_view(&self) -> bool {
        self.quiz.as_ref().is_some_and(|quiz| quiz.held.is_some())
    }

    /// Puts a copy of the simulation on screen, without the actions that lie in its future.
    fn show_copy(&mut self) -> Result<(), String> {
        let (Some(quiz), Backend::Sim(sim)) = (&mut self.quiz, &self.backend) else { return Ok(()) };
        let mut copy = Backend::Sim(Box::new(sim.copy()));
        if copy.now() < copy.head() {
            copy.fork()?;
        }
        quiz.own = Some(std::mem::replace(&mut self.backend, copy));
        quiz.view.is_copy = true;
        self.timeline.note_other_run();
        Ok(())
    }

    /// Ends the question on screen, and returns to the learner's own cluster.
    fn clear_question(&mut self) {
        let Quiz { view, bank, recent, own, .. } = self.quiz.take().unwrap_or_default();
        let score = view.score;
        self.mystery = None;
        self.quiz = Some(Quiz { view: QuizView { score, ..QuizView::default() }, bank, recent, ..Quiz::default() });

        if let Some(own) = own {
            self.backend = own;
            self.timeline.note_other_run();
        }
        self.playback.press(false, self.backend.now());
        self.timeline.player.thaw();
    }

    fn pose_question(&mut self) -> Result<(), String> {
        let view = self.backend.view();
        let Some(quiz) = self.quiz.as_mut().filter(|quiz| quiz.view.stage == QuizStage::Preparing) else {
            return Ok(());
        };
        let is_whole = view.links.is_empty() && view.nodes.iter().all(|node| node.process == ProcessState::Alive);
        let is_replicated =
            model::headlines(&view).iter().any(|it| !model::is_internal(&it.partition) && it.partition.isr.len() > 2);
        let is_due = (quiz.recent.len() + 1).is_multiple_of(HIDDEN_FAULT_EVERY);
        if is_due && is_whole && is_replicated && self.backend.world().is_some() {
            quiz.recent.push("hidden-fault".into());
            return self.hide_fault();
        }

        self.playback.pause();
        quiz.pose(&self.backend).unwrap_or_else(|why| quiz.withdraw(&why));
        Ok(())
    }

    fn hide_fault(&mut self) -> Result<(), String> {
        self.show_copy()?;
        let injected = Mystery::inject(&mut self.backend);
        if let Some(quiz) = &mut self.quiz {
            quiz.view.stage = injected.clone().map_or_else(QuizStage::Void, |_| QuizStage::HiddenFault);
            quiz.view.lesson = lab_lessons::entry("isr").map(|it| (it.name, it.title));
        }
        self.mystery = injected.ok();
        self.playback.press(self.mystery.is_some(), self.backend.now());
        Ok(())
    }

    fn lock_in_answer(&mut self) -> Result<(), String> {
        let is_answered = |quiz: &&mut Quiz| quiz.view.stage == QuizStage::Open && quiz.view.chosen.is_some();
        let Some(quiz) = self.quiz.as_mut().filter(is_answered) else { return Ok(()) };
        let reveal = quiz.view.question.reveal.clone();
        if let Some(trial) = &quiz.trial {
            quiz.view.stage = QuizStage::Performing(trial.action().clone());
            return Ok(());
        }
        if self.backend.world().is_none() || reveal.actions.is_empty() && reveal.then_ms == 0 {
            quiz.judge();
            return Ok(());
        }

        self.show_copy()?;
        let start = self.backend.now();
        perform(&mut self.backend, &reveal)?;
        if let Some(quiz) = &mut self.quiz {
            quiz.view.stage = QuizStage::Watching(self.backend.now());
            quiz.view.staged = start..self.backend.now();
        }
        if !less_motion() {
            self.backend.seek(start);
            self.playback.press(true, start);
        }
        Ok(())
    }
}

impl Lab {
    /// Poses a question about the learner's cluster.
    pub(crate) fn quiz_me(&self) {
        self.change(State::clear_question);
        let lab = self.clone();
        wasm_bindgen_futures::spawn_local(async move {
            library::fetch([cluster_quiz::NAME]).await;
            gloo::timers::callback::Timeout::new(PAINT_MS, move || lab.try_change(State::pose_question)).forget();
        });
    }

    /// Leaves the lesson for the Sandbox or the live view of its cluster, and poses a question there.
    pub(crate) fn quiz_me_afterwards(&self) {
        match if self.is_live() { Ok("live".into()) } else { self.share() } {
            Ok(address) => {
                IS_WANTED.set(true);
                let _ = gloo::utils::window().location().set_hash(&address);
            }
            Err(why) => self.notify_error(why),
        }
    }

    /// Poses that question, once the cluster has been replayed or has connected.
    pub(crate) fn quiz_me_if_wanted(&self) {
        if IS_WANTED.take() {
            self.quiz_me();
        }
    }

    /// Poses the question of which fault a copy of the simulation has just been given.
    pub(crate) fn break_something(&self) {
        self.try_change(|state| {
            state.clear_question();
            state.hide_fault()
        });
    }

    pub(crate) fn choose_answer(&self, option: usize) {
        self.change(|state| {
            state
                .quiz
                .iter_mut()
                .filter(|it| it.view.stage == QuizStage::Open)
                .for_each(|it| it.view.chosen = Some(option));
        });
    }

    pub(crate) fn lock_in_answer(&self) {
        self.try_change(State::lock_in_answer);
    }

    /// Makes the copy on screen the learner's own cluster, and poses the next question about that.
    pub(crate) fn continue_from_copy(&self) {
        self.change(|state| state.quiz.iter_mut().for_each(|quiz| quiz.own = None));
        self.quiz_me();
    }

    pub(crate) fn end_quiz(&self) {
        self.change(|state| {
            state.clear_question();
            state.quiz = None;
        });
    }
}
