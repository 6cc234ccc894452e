//! The state of the current lesson. Progress follows the events of either backend and is rewound with the cluster.
//! Events of a demonstrated answer do not count.

use std::rc::Rc;

use lab_common::id::TopicPartition;
use lab_lessons::{
    format::{
        fill::Variables,
        model::{Lesson, StepKind},
    },
    interview::Item,
    questions::cluster_quiz,
    run::{
        alert::Outcome,
        progress::{GoalState, Progress},
    },
    step,
};
use lab_runtime::{machine::Time, view::ClusterView};
use lab_sim::goal::{Evidence, Learner, ProcessingAnomaly};

use super::{
    Ctx,
    asking::{ActiveQuestion, Phase},
    demonstration::Demonstration,
    directed::{DirectedView, StepPlayer},
    moves::Moves,
    question::Offered,
    steps::{StepProgress, StepView},
};
use crate::{
    backend::{Backend, Session, Sim},
    path,
    saved::{LessonProgress, SavedPosition, Update},
};

/// A lesson and the learner's progress in it. Its steps are run in `steps.rs`, and its questions in `question.rs`.
pub(crate) struct OpenLesson {
    pub(super) ctx: Ctx,
    pub(super) lesson: Rc<Lesson>,
    pub(super) progress: Progress,
    /// The quiz question on screen with the learner's answer so far, if there is one.
    pub(super) active: Option<ActiveQuestion>,
    begin: ClusterView,
    /// The index of the first cluster event that counts towards the lesson's goals. Earlier events happened before the
    /// lesson began.
    from: u64,
    branch: usize,
    /// The branch index and simulated time to return to after "Show me" has demonstrated a quiz answer on a separate
    /// timeline branch. `None` when no demonstration is in progress.
    pub(super) back_to: Option<(usize, Time)>,
    /// The timeline branch on which "Show me" demonstrates a quiz answer, and what has been observed on it. It is kept
    /// apart from `progress`, so that the demonstration does not count towards the lesson's goals.
    aside: Option<(usize, Evidence)>,
    /// The number of quiz questions asked so far. It is mixed into the random seed, so that each question is generated
    /// from a different seed.
    pub(super) count: u64,
    /// The lesson progress that was last saved to storage. `None` if progress must not be saved, because the lesson was
    /// loaded only to ask an interview question.
    remembered: Option<LessonProgress>,
    /// Whether the lesson was opened to review a prediction.
    is_review: bool,
    /// The number of moves with which the learner met all goals, and the fewest that do. `None` until then.
    passed_with: Option<(usize, usize)>,
    familiar_terms: Rc<[&'static str]>,
    /// The learner's position in the lesson, as last saved to storage.
    left: SavedPosition,
    /// The number of actions and the simulated second of that position.
    left_at: (usize, u64),
    pub(super) steps: StepProgress,
    pub(super) moves: Moves,
    pub(super) demonstration: Option<Demonstration>,
    alert: Option<Rc<AlertTest>>,
    /// The state of a directed lesson. An interview uses only its questions and lines, and so has none.
    pub(super) step_player: Option<StepPlayer>,
}

/// The alert rule that the learner tested last, with its outcome in each trial or the reason why it is invalid.
#[derive(PartialEq)]
pub struct AlertTest {
    pub rule: String,
    pub outcomes: Result<Vec<Outcome>, String>,
}

/// The state of the current lesson as the page renders it: the title, the current step, the goals and the quiz
/// question.
#[derive(Clone, PartialEq)]
pub struct OpenLessonView {
    pub title: String,
    pub name: String,
    pub is_incident: bool,
    pub module: String,
    pub step: usize,
    pub steps: usize,
    pub goals: Vec<GoalState>,
    pub passed: bool,
    /// The learner's score for the lesson, as (number of moves that the learner made, fewest moves needed to pass).
    /// `None` until the lesson is passed.
    pub acts: Option<(usize, usize)>,
    /// The glossary's terms that the text no longer underlines.
    pub familiar_terms: Rc<[&'static str]>,
    pub active: Option<ActiveQuestion>,
    /// The stored answer to the current step's prediction, and whether it was right.
    pub answer: Option<(String, bool)>,
    /// The indexes of the steps whose prediction or question the learner got wrong.
    pub missed: Vec<usize>,
    /// The quiz questions that the learner can select. Empty until all goals of the lesson are met.
    pub questions: Vec<Offered>,
    /// The partition that the current lesson step is about, if any.
    pub about: Option<TopicPartition>,
    pub variables: Variables,
    pub showing: bool,
    pub scene: StepView,
    pub alert: Option<Rc<AlertTest>>,
    pub directed: Option<Rc<DirectedView>>,
}

impl OpenLesson {
    pub(crate) fn new(ctx: &Ctx, lesson: Lesson, backend: &Backend) -> Self {
        let start =
            SavedPosition { step_name: lesson.steps.first().map(|step| step.name.clone()), ..SavedPosition::default() };
        Self::resume(ctx, lesson, backend, backend.view(), start)
    }

    /// Resumes `lesson` where the learner left off. `left` is the saved position, `backend` is the cluster at that
    /// position, and `begin` is the cluster's state at the start of the lesson.
    pub(crate) fn resume(
        ctx: &Ctx,
        lesson: Lesson,
        backend: &Backend,
        begin: ClusterView,
        left: SavedPosition,
    ) -> Self {
        let progress = Progress::begin(&lesson, &begin);
        let mut course = Self::about(ctx, Rc::new(lesson), progress, begin, backend);
        course.progress.step = course.lesson.resumed_step(left.step, left.step_name.as_deref());
        course.progress.evidence.learner = Learner { stepped: left.stepped, answers: left.answers.clone() };
        course.progress.passed = left.passed;
        let is_fresh = left.session.is_empty() || backend.action_count() == Some(0);
        let start =
            left.step_start_us.map(Time).filter(|start| (course.lesson.begins_at..=backend.now()).contains(start));
        course.steps = StepProgress::resume(course.progress.step, start.or(is_fresh.then(|| backend.now())));
        let last_action = backend.world().and_then(|world| world.actions().last()).map(|(at, _)| *at);
        if let Some(start) = start.filter(|start| last_action >= Some(*start)) {
            match course.kind() {
                Some(StepKind::Act) => course.note_earlier_moves(start),
                _ => course.steps.has_started = true,
            }
        }
        // A position of an earlier release has only the actions, of which one move may have performed several.
        course.moves.count = left.moves.or(backend.action_count()).unwrap_or_default();
        left.queued_lines.into_iter().for_each(|count| course.resume_lines(count));
        course.left = left;
        course.step_player = step::is_directed(&course.lesson).then(StepPlayer::default);
        // Catch up on events first, because a question is about the cluster's current state.
        course.observe_own_run(backend, &backend.view());
        course.predict(backend);
        course.save_progress();
        course
    }

    /// Opens a directed `lesson` in the simulator, at the step of the position `left`. The steps decide the cluster's
    /// state, so this works for a position that any release has saved.
    pub(super) fn of_directed(ctx: &Ctx, lesson: Lesson, left: SavedPosition) -> Result<(Self, Backend), String> {
        let mut step_player = StepPlayer::default();
        step_player.stored_tries.clone_from(&left.tries);
        step::runs_up_to(&lesson, 0, &mut step_player.runs)?;
        let first = step_player.runs.first().ok_or("its first step has no picture")?.clone();
        let mut backend = Backend::Sim(Box::new(Sim::beginning_with(&first.premise.world, &first.premise.world)));
        let mut course =
            Self::about(ctx, Rc::new(lesson), first.premise.progress.clone(), (*first.begin).clone(), &backend);
        course.step_player = Some(step_player);
        course.progress.step = course.lesson.resumed_step(left.step, left.step_name.as_deref());
        course.progress.evidence.learner = Learner { stepped: left.stepped, answers: left.answers.clone() };
        course.progress.passed = left.passed;
        course.steps = StepProgress::resume(course.progress.step, None);
        course.open_step(&mut backend, Session::from_link(&left.session).ok().map(|session| session.cursor))?;
        course.left = left;
        course.predict(&backend);
        course.save_progress();
        Ok((course, backend))
    }

    /// Like [`Self::of_directed`], but the saved position stays until the learner moves to another step.
    pub(super) fn reviewing(ctx: &Ctx, lesson: Lesson, left: SavedPosition) -> Result<(Self, Backend), String> {
        let (course, backend) = Self::of_directed(ctx, lesson, left)?;
        Ok((Self { remembered: None, is_review: true, ..course }, backend))
    }

    /// Continues with another run of the lesson, which began with the view `begin` and has reached `progress`. The
    /// learner's step and answers stay.
    pub(super) fn replace_run(&mut self, begin: &ClusterView, progress: &Progress) {
        let before = std::mem::replace(&mut self.progress, progress.clone());
        self.progress.step = before.step;
        self.progress.passed |= before.passed;
        self.progress.evidence.learner = before.evidence.learner;
        self.begin = begin.clone();
        self.from = begin.events;
        self.branch = 0;
    }

    pub(super) fn about(
        ctx: &Ctx,
        lesson: Rc<Lesson>,
        progress: Progress,
        begin: ClusterView,
        backend: &Backend,
    ) -> Self {
        Self {
            ctx: ctx.clone(),
            familiar_terms: path::familiar_terms(&ctx.saved(), &lesson.name).into(),
            lesson,
            progress,
            active: None,
            from: begin.events,
            begin,
            branch: current(backend),
            back_to: None,
            aside: None,
            count: 0,
            is_review: false,
            remembered: None,
            passed_with: None,
            left: SavedPosition::default(),
            left_at: (0, 0),
            steps: StepProgress::default(),
            moves: Moves::default(),
            demonstration: None,
            alert: None,
            step_player: None,
        }
    }

    /// Returns the run that the learner left before this lesson had directed steps, unless nothing was done in it. The
    /// steps cannot continue that run, and the next save replaces it.
    pub(super) fn replaced_run(&self) -> Option<&str> {
        let is_replaced = self.step_player.is_some() && !self.left.is_directed;
        let session = Session::from_link(&self.left.session).ok().filter(|_| is_replaced)?;
        (!session.actions.is_empty()).then_some(self.left.session.as_str())
    }

    pub(super) fn stop_saving(&mut self) {
        self.remembered = None;
    }

    /// Whether a move was made, or a second has passed, since the position was saved. A directed step needs no such
    /// saves while it plays, because its script is the same each time.
    pub(super) fn has_unsaved_play(&self, backend: &Backend) -> bool {
        self.step_player.is_none() && moment(backend) != self.left_at
    }

    /// Saves the learner's position in the lesson for the next page load. Does nothing while the page is playing out a
    /// quiz answer ("Show me") or showing a rerun with a changed setting.
    pub(super) fn save_position(&mut self, backend: &Backend) {
        if backend.original().is_some() {
            // A run with a changed setting is not saved either.
            return;
        }
        let (Some(session), None, Some(_)) = (backend.session(), self.back_to, self.remembered) else { return };
        self.left_at = moment(backend);
        let learner = &self.progress.evidence.learner;
        let left = SavedPosition {
            lesson: self.lesson.name.clone(),
            session,
            step: self.progress.step,
            step_name: self.lesson.steps.get(self.progress.step).map(|step| step.name.clone()),
            step_start_us: self.steps.starts.get(&self.progress.step).map(|start| start.0),
            queued_lines: self.queued_lines(),
            moves: Some(self.moves.count).filter(|count| *count > 0),
            is_directed: self.step_player.is_some(),
            tries: self.step_player.as_ref().map(|it| it.stored_tries.clone()).unwrap_or_default(),
            stepped: learner.stepped,
            answers: learner.answers.clone(),
            passed: self.progress.passed,
            at_ms: self.left.at_ms,
        };
        if left != self.left {
            self.ctx.save(Update::Position(Box::new(SavedPosition { at_ms: self.ctx.unix_ms(), ..left.clone() })));
            self.left = left;
        }
    }

    /// Creates a `OpenLesson` that asks a single question, `item`, from `lesson`, and saves no progress. Used for job
    /// interview practice.
    pub(crate) fn asking(
        ctx: &Ctx,
        lesson: Rc<Lesson>,
        progress: Progress,
        backend: &Backend,
        item: &Item,
    ) -> Result<Self, String> {
        let mut course = Self::about(ctx, lesson, progress, backend.view(), backend);
        match backend.world().filter(|_| item.lesson == cluster_quiz::NAME) {
            Some(world) => {
                let posed = cluster_quiz::pose_item(&course.lesson, item, world)?;
                course.active = Some(ActiveQuestion::generated(ctx, backend, posed, None));
            }
            None => _ = course.ask_by_name(backend, &item.quiz),
        }
        Ok(course)
    }

    /// Creates a `OpenLesson` that performs the step with index `step`, and saves no progress. `backend` is the cluster at
    /// the start of that step, and `begin` its state at the start of the lesson.
    pub(super) fn performing(ctx: &Ctx, lesson: Lesson, backend: &Backend, begin: ClusterView, step: usize) -> Self {
        let progress = Progress::begin(&lesson, &begin);
        let mut course = Self::about(ctx, Rc::new(lesson), progress, begin, backend);
        (course.progress.step, course.steps) = (step, StepProgress::resume(step, Some(backend.now())));
        course.observe_own_run(backend, &backend.view());
        course.start_step(backend.now(), |_| true);
        course
    }

    /// Performs the `observe` step that shows the effect of the current `act` step. Returns whether there is one.
    pub(super) fn perform_effect(&mut self, backend: &Backend) -> bool {
        let mut later = self.lesson.steps.iter().enumerate().skip(self.progress.step + 1);
        let next = later.find(|(_, step)| !matches!(step.kind, StepKind::Predict(_)));
        let effect = next.filter(|(_, step)| step.kind == StepKind::Observe && self.kind() == Some(&StepKind::Act));
        let Some((step, _)) = effect else { return false };
        (self.progress.step, self.steps) = (step, StepProgress::resume(step, Some(backend.now())));
        self.start_step(backend.now(), |_| true);
        true
    }

    pub(crate) fn lesson(&self) -> &Rc<Lesson> {
        &self.lesson
    }

    /// Returns the values of the lesson's variables, and the cluster history observed during the lesson. The console
    /// needs both to evaluate the condition that an `until` command waits for.
    pub(crate) fn goal_context(&self) -> (Variables, Evidence) {
        (self.progress.variables(&self.lesson), self.progress.evidence.clone())
    }

    pub(crate) fn go_to_step(&mut self, backend: &mut Backend, step: usize) -> Result<(), String> {
        self.progress.step = step.min(self.lesson.steps.len().saturating_sub(1));
        if self.steps.open(self.progress.step, backend.now()) {
            self.moves.reset_review();
        }
        if self.is_review {
            self.save_progress();
        }
        self.open_step(backend, None)?;
        self.predict(backend);
        Ok(())
    }

    pub(super) fn test_alert(&mut self, rule: &str) {
        let outcomes = self.progress.test_alert(&self.lesson, rule, self.lesson.seed);
        self.alert = Some(Rc::new(AlertTest { rule: rule.into(), outcomes }));
    }

    /// Counts one press of the "previous event" or "next event" button. A lesson goal can require the learner to use
    /// these buttons.
    pub(crate) fn note_event_step(&mut self) {
        self.progress.evidence.learner.stepped += 1;
    }

    /// Ends the "Show me" playback of a quiz answer. Returns the (branch index, simulated time) at which the learner's
    /// own run resumes, or `None` if no answer was playing.
    pub(crate) fn end_demonstration(&mut self) -> Option<(usize, Time)> {
        if let Some(active) = self.active.as_mut().filter(|active| !active.is_open()) {
            active.watch = None;
            active.phase = Phase::Judged;
        }
        self.demonstration = None;
        self.back_to.take()
    }

    /// Saves the lesson's progress to storage.
    fn save_progress(&mut self) {
        // A directed lesson's steps meet its goals by themselves, so it is done only when its summary is reached.
        let is_finished = self.step_player.is_none() || self.progress.step + 1 == self.lesson.steps.len();
        let passed = self.progress.passed && is_finished;
        let taken = LessonProgress { step: self.progress.step, passed, is_only_solved: passed && self.lesson.boss };
        if self.remembered != Some(taken) {
            self.remembered = Some(taken);
            self.ctx.save(Update::Lesson { name: self.lesson.name.clone(), progress: taken });
        }
    }

    /// Updates the lesson's progress from the cluster's events since the last call, and checks that the question on
    /// screen still applies. `playing` is whether playback is running.
    pub(crate) fn observe(&mut self, backend: &Backend, view: &ClusterView, playing: bool) {
        self.follow_demonstration(view);
        if self.back_to.is_some() {
            return self.observe_demonstration(backend, view);
        }
        self.aside = None;
        self.observe_own_run(backend, view);
        self.revalidate_question(backend, playing);
    }

    /// Collects the cluster's new events while "Show me" demonstrates a quiz answer, in order to highlight records that
    /// were skipped or processed twice. These events do not count towards the lesson's goals.
    fn observe_demonstration(&mut self, backend: &Backend, view: &ClusterView) {
        let branch = current(backend);
        self.aside.take_if(|(of, _)| *of != branch);
        let (_, evidence) = self.aside.get_or_insert_with(|| {
            // Start from the oldest retained event.
            let events = view.events - backend.events_since(0).len() as u64;
            (branch, Evidence::begin(&ClusterView { events, ..ClusterView::default() }))
        });
        evidence.rewind(view, view.events);
        evidence.observe(view, &backend.events_since(evidence.seen() as usize));
    }

    fn observe_own_run(&mut self, backend: &Backend, view: &ClusterView) {
        let branch = current(backend);
        if branch != self.branch {
            // The branch changed: read the events again from the start, but keep the learner's answers.
            self.branch = branch;
            let (learner, step, passed) =
                (self.progress.evidence.learner.clone(), self.progress.step, self.progress.passed);
            self.progress = Progress::begin(&self.lesson, &self.begin);
            self.from = self.begin.events.min(events_before_first_fork(backend));
            self.progress.evidence.rewind(&self.begin, self.from);
            self.progress.evidence.learner = learner;
            (self.progress.step, self.progress.passed) = (step, passed);
        }
        let seen = self.progress.evidence.seen();
        if view.events < seen {
            self.progress.evidence.rewind(view, view.events.max(self.from));
            return;
        }
        if let Backend::Sim(sim) = backend {
            sim.observe_evicted(&mut self.progress.evidence);
        }
        let events = backend.events_since(self.progress.evidence.seen() as usize);
        self.progress.observe(&self.lesson, view, &events);
        if self.progress.passed && self.passed_with.is_none() {
            let fewest = self.lesson.fewest_moves(&self.progress.variables(&self.lesson));
            self.passed_with = backend.seed().map(|_| (self.moves.count, fewest));
        }
        if self.remembered.is_some() {
            self.save_progress();
        }
    }

    /// Returns the records that a group has skipped or processed twice. In an incident, the learner has to find them.
    pub(super) fn anomalies(&self) -> Rc<[ProcessingAnomaly]> {
        let evidence = self.aside.as_ref().map_or(&self.progress.evidence, |(_, evidence)| evidence);
        if self.lesson.boss { Rc::default() } else { evidence.processing_anomalies().into() }
    }

    fn is_missed(&self, step: usize) -> bool {
        let step = &self.lesson.steps[step];
        let key = if let StepKind::Predict(quiz) = &step.kind { quiz.clone() } else { step.key() };
        self.progress.evidence.learner.answers.get(&key).is_some_and(|(_, is_right)| !is_right)
    }

    pub(crate) fn view(&self, backend: &Backend) -> OpenLessonView {
        let (lesson, progress) = (&self.lesson, &self.progress);
        let variables = progress.variables(lesson);
        OpenLessonView {
            scene: self.step_view(backend, &variables),
            title: lesson.words.title.clone(),
            name: lesson.name.clone(),
            is_incident: lesson.boss,
            module: lesson.module.clone(),
            step: progress.step,
            steps: lesson.steps.len(),
            // Once the lesson is passed, its goals stay met whatever happens later.
            goals: progress
                .goals(lesson)
                .into_iter()
                .map(|goal| GoalState { met: goal.met || progress.passed, ..goal })
                .collect(),
            acts: self.passed_with,
            familiar_terms: self.familiar_terms.clone(),
            passed: progress.passed,
            active: self.active.clone(),
            answer: match self.kind() {
                Some(StepKind::Predict(quiz)) => progress.evidence.learner.answers.get(quiz).cloned(),
                _ => None,
            },
            missed: (0..progress.step).filter(|step| self.is_missed(*step)).collect(),
            questions: if progress.passed { self.questions(backend) } else { Vec::new() },
            about: self.demonstrated_partition().or_else(|| progress.about(lesson)),
            variables,
            showing: self.back_to.is_some() || self.is_showing_step_run(),
            alert: self.alert.clone(),
            directed: self.directed_view().map(Rc::new),
        }
    }
}

/// A lesson that was opened on a live (real) cluster and has not started yet. It starts once the cluster has the topics
/// and clients that it needs.
#[derive(Default)]
pub(super) struct PendingLesson(Option<Lesson>);

impl PendingLesson {
    pub(crate) fn new(lesson: Option<Lesson>) -> Self {
        Self(lesson)
    }

    /// Starts and returns the pending lesson, once its cluster has the topics and clients that it needs.
    pub(crate) fn try_begin(&mut self, ctx: &Ctx, backend: &Backend) -> Option<OpenLesson> {
        let is_ready = |lesson: &mut Lesson| {
            let view = backend.view();
            let has_topics = !view.headline().is_empty() || lesson.facts.is_empty();
            !view.nodes.is_empty() && has_topics && Progress::begin(lesson, &view).knows(lesson)
        };
        self.0.take_if(is_ready).map(|lesson| OpenLesson::new(ctx, lesson, backend))
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.0.is_some()
    }
}

fn moment(backend: &Backend) -> (usize, u64) {
    (backend.world().map_or(0, |world| world.actions().len()), backend.now().as_ms() / 1000)
}

/// Returns how many events the simulation branch on screen shares with the original branch, or `u64::MAX` if it is the
/// original.
///
/// A branch forks when the learner rewinds and then acts, which can be even before the lesson's start.
fn events_before_first_fork(backend: &Backend) -> u64 {
    let branches = backend.branches();
    let mut branch = branches.get(current(backend));
    let mut seen = u64::MAX;
    while let Some((it, (parent, _))) = branch.and_then(|it| Some((it, it.parent?))) {
        seen = seen.min(it.seen);
        branch = branches.get(parent);
    }
    seen
}

pub(super) fn current(backend: &Backend) -> usize {
    backend.branches().iter().position(|branch| branch.current).unwrap_or_default()
}
