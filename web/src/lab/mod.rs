//! The page's single handle to the cluster. Components send it commands, and it publishes a [`Snapshot`] to render.

mod baseline;
mod course;
mod draft;
mod interview;
mod mystery;
mod open;
mod question;
mod replay;
mod run_until;
mod sandbox;
mod steps;
mod time;

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};

use bytes::Bytes;
use lab_core::{
    id::EventId,
    seam::Time,
    trace::Event,
    view::{Action, ClusterView, TerminalCommand},
};
use lab_lessons::{Lesson, Progress};
use yew::Callback;

pub use baseline::Baseline;
use course::Course;
pub use course::CourseView;
use interview::Interview;
pub use interview::{InterviewView, Place};
pub use mystery::{Fault, Mystery};
pub use question::{ActiveQuestion, Offered, QuestionDelay};
use run_until::RunTarget;
pub use run_until::is_wait;

pub use self::replay::replay;
use self::steps::Parked;
pub(crate) use self::steps::StepPhase;
use crate::{
    backend::{Ability, Backend, Branch, Comparison, LiveState},
    memory::{Memory, run},
    model, pace,
    scene::Subject,
    story::EventHistory,
};

/// The state that the page renders at one instant.
#[derive(Clone, PartialEq)]
pub struct Snapshot {
    pub view: Rc<ClusterView>,
    pub now: Time,
    pub head: Time,
    /// The left end of the timeline: the opening time, or earlier if the user has stepped back further.
    pub from: Time,
    /// Actions before this time are hidden, because they set up an incident.
    pub acts_from: Time,
    pub playing: bool,
    pub speed: f64,
    /// The speed multiplier of a scene while none of its messages is in flight.
    pub waiting_speed: f64,
    /// The run of a lesson's what-if comparison that is shown instead of the learner's cluster.
    pub watching: Option<usize>,
    pub background: bool,
    /// The version of the event history, for change detection. Read the events through [`Lab::story`].
    pub story: u64,
    /// The number of visible events up to now, and in total.
    pub position: (usize, usize),
    pub branches: Rc<Vec<Branch>>,
    /// The baseline run that the current run is a variation of.
    pub ghost: Option<Rc<Baseline>>,
    pub seed: Option<u64>,
    pub live: Option<LiveState>,
    /// The reason why the cluster cannot be rewound, if it cannot.
    pub no_rewind: Option<String>,
    /// The reason why the cluster's processes cannot be stopped or killed, if they cannot.
    pub no_faults: Option<String>,
    /// Counts steps and seeks, so that listeners can distinguish them from playback.
    pub jumps: u64,
    /// Requests made while paused, which take effect once time advances.
    pub waits: Vec<String>,
    /// The console's latest Kafka tool command and its output.
    pub typed: Option<Rc<TerminalCommand>>,
    /// Whether playback paused itself because the cluster was idle.
    pub idle: bool,
    /// Whether the user has produced a record.
    pub produced: bool,
    /// The current lesson.
    pub course: Option<Rc<CourseView>>,
    /// The current interview.
    pub interview: Option<Rc<InterviewView>>,
    /// The hidden fault that the user has to identify.
    pub mystery: Option<Mystery>,
}

struct State {
    backend: Backend,
    playing: bool,
    speed: f64,
    background: bool,
    attention_until: Time,
    /// The time of the last visible event or press of Play, and the time at which playback paused itself as idle.
    busy_at: Time,
    idle_at: Option<Time>,
    from: Time,
    story: EventHistory,
    ghost: Option<Rc<Baseline>>,
    jumps: u64,
    /// Whether the user has produced a record.
    produced: bool,
    /// The latest requests that need time to take effect, and when they were made.
    wishes: (Time, Vec<String>),
    /// Whether playback is running only until a tool that was started while paused has finished.
    for_tool: bool,
    /// The condition or time that the simulation is fast-forwarding to.
    awaited: Option<RunTarget>,
    typed: Option<Rc<TerminalCommand>>,
    course: Option<Course>,
    /// The current interview. Its questions are asked through `course`.
    interview: Option<Interview>,
    /// A lesson that is waiting for its live cluster to become ready.
    to_come: Option<Lesson>,
    mystery: Option<Mystery>,
    /// The storage address of a Sandbox run, and the session last stored there.
    kept: Option<(String, String)>,
    kept_at: Time,
    /// Whether the halt of the simulation has been reported.
    was_halted: bool,
    /// The scene on screen, which sets the pace.
    scene: Option<Subject>,
    parked: Option<Parked>,
}

impl State {
    /// Returns all branches, with client ids in their names replaced by client names.
    fn branches(&self, view: &ClusterView) -> Vec<Branch> {
        let mut branches = self.backend.branches();
        let is_secret = self.mystery.as_ref().is_some_and(|mystery| mystery.named.is_none());
        for branch in branches.iter_mut().filter(|branch| branch.parent.is_some()) {
            branch.name = model::with_names(view, &branch.name);
            // The action in the name would reveal the hidden fault.
            if is_secret {
                branch.name.truncate(branch.name.find(':').unwrap_or(branch.name.len()));
            }
        }
        branches
    }

    /// Whether a link that was too long to open immediately is still being played to its cursor.
    fn is_replaying(&self) -> bool {
        let Backend::Sim(sim) = &self.backend else { return false };
        self.awaited.is_some() && sim.unreached().is_some_and(|cursor| sim.now() < cursor)
    }

    fn stop_if_halted(&mut self) {
        if self.backend.halted().is_some() {
            (self.playing, self.for_tool, self.awaited) = (false, false, None);
        }
    }

    /// Saves a Sandbox run to session storage. Lessons, interviews and hidden faults are not saved here.
    fn save_run(&mut self) {
        let now = self.backend.now();
        // During playback, saving once per simulated second is enough.
        if self.playing && now.ms_since(self.kept_at) <= 1000 {
            return;
        }
        // A session that is still being replayed would be stored with an earlier cursor.
        if self.is_replaying() {
            return;
        }
        self.kept_at = now;
        let Some((address, kept)) = &mut self.kept else { return };
        let is_free = self.course.is_none() && self.interview.is_none() && self.mystery.is_none();
        let Some(session) = self.backend.session().filter(|_| is_free) else { return };
        if *kept != session {
            run::save(address, &session, self.backend.head());
            *kept = session;
        }
    }

    fn act(&mut self, action: &Action) -> Result<(), String> {
        let in_the_past = self.backend.now() < self.backend.head();
        self.backend.act(action)?;
        if in_the_past {
            self.story.clear();
        }
        self.attention_until = self.backend.now().plus_ms(pace::ATTENTION_MS);
        self.jumps += 1;
        self.produced |= matches!(action, Action::Produce { .. });
        self.note_pending_request(action);
        self.course.iter_mut().for_each(Course::note_action);
        Ok(())
    }

    /// Feeds new events to the lesson, and pauses at the end of a step.
    fn follow_lesson(&mut self, view: &ClusterView) {
        let is_flying = self.scene_flight().is_some();
        let Some(course) = self.course.as_mut().filter(|_| self.parked.is_none()) else { return };
        course.observe(&self.backend, view, self.playing);
        let has_ended = course.complete_step(view.at, self.playing, is_flying);
        self.playing &= self.awaited.is_some() || !has_ended;
        if !self.playing {
            course.save_position(&self.backend);
        }
    }

    /// Records an action that needs simulated time to take effect. Does nothing on a live cluster.
    fn note_pending_request(&mut self, action: &Action) {
        if self.backend.seed().is_none() {
            return;
        }
        let now = self.backend.now();
        if self.wishes.0 != now {
            self.wishes = (now, Vec::new());
        }
        self.wishes.1.extend(model::needs_time(action));
    }

    /// Starts the pending lesson once the live cluster has the topics and clients that it needs.
    fn begin_live_lesson(&mut self) -> Result<(), String> {
        let Backend::Live(live) = &self.backend else { return Ok(()) };
        let Some(begun) = self.to_come.as_ref().and(live.lesson_setup_result()) else { return Ok(()) };
        let Some(lesson) = self.to_come.take() else { return Ok(()) };
        begun?;
        let view = self.backend.view();
        if view.headline().is_empty() && !lesson.facts.is_empty() || !Progress::begin(&lesson, &view).knows(&lesson) {
            // The cluster is not ready yet.
            self.to_come = Some(lesson);
            return Ok(());
        }
        self.course = Some(Course::new(lesson, &self.backend));
        Ok(())
    }
}

/// A notification for the user.
#[derive(Clone, Debug, PartialEq)]
pub struct Notification {
    pub text: String,
    /// Whether it reports a rejection or an error.
    pub is_trouble: bool,
    /// A link for the user to copy.
    pub link: Option<String>,
}

struct Inner {
    state: RefCell<State>,
    publish: RefCell<Callback<Rc<Snapshot>>>,
    say: RefCell<Callback<Notification>>,
    /// Set while a live message is handled, to publish once.
    pending: Cell<bool>,
    is_heard: Cell<bool>,
    workspace: RefCell<sandbox::Workspace>,
}

#[derive(Clone)]
pub struct Lab(Rc<Inner>);

impl PartialEq for Lab {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

/// The timeline starts this long before the opening time, so that an immediate action can be rewound.
const BEFORE_US: u64 = 1_000_000;

impl Lab {
    fn new(backend: Backend) -> Self {
        let state = State {
            from: opening(&backend),
            backend,
            playing: false,
            speed: 1.0,
            background: false,
            attention_until: Time::ZERO,
            busy_at: Time::ZERO,
            idle_at: None,
            produced: false,
            story: EventHistory::default(),
            ghost: None,
            jumps: 0,
            wishes: (Time::ZERO, Vec::new()),
            for_tool: false,
            awaited: None,
            typed: None,
            course: None,
            interview: None,
            to_come: None,
            mystery: None,
            kept: None,
            kept_at: Time::ZERO,
            was_halted: false,
            scene: None,
            parked: None,
        };
        Self(Rc::new(Inner {
            state: RefCell::new(state),
            publish: RefCell::default(),
            say: RefCell::default(),
            pending: Cell::new(false),
            is_heard: Cell::new(false),
            workspace: RefCell::default(),
        }))
    }

    pub fn listen(&self, publish: Callback<Rc<Snapshot>>, say: Callback<Notification>) {
        *self.0.publish.borrow_mut() = publish;
        *self.0.say.borrow_mut() = say;
        self.0.is_heard.set(true);
        self.report_problems();
    }

    /// Shows an error notification.
    pub fn notify_error(&self, text: impl Into<String>) {
        self.emit(Notification { text: text.into(), is_trouble: true, link: None });
    }

    /// Shows an informational notification.
    pub fn notify(&self, text: impl Into<String>) {
        self.emit(Notification { text: text.into(), is_trouble: false, link: None });
    }

    pub fn show_link(&self, link: String) {
        self.emit(Notification { text: "Copy this link: ".into(), is_trouble: false, link: Some(link) });
    }

    /// Reports a simulation that has just halted, and progress that the browser does not store.
    fn report_problems(&self) {
        let (halt, has_course) = {
            let state = &mut *self.0.state.borrow_mut();
            let halt = state.backend.halted();
            let is_new = std::mem::replace(&mut state.was_halted, halt.is_some()) != halt.is_some();
            (halt.filter(|_| is_new), state.course.is_some())
        };
        if let Some(message) = halt.or_else(|| has_course.then(Memory::warn_if_unsaved).flatten()) {
            self.notify_error(message);
        }
    }

    fn emit(&self, said: Notification) {
        let say = self.0.say.borrow().clone();
        say.emit(said);
    }

    pub fn snapshot(&self) -> Rc<Snapshot> {
        let state = &mut *self.0.state.borrow_mut();
        state.stop_if_halted();
        let count = state.backend.event_count();
        let taken = state.story.taken();
        if count > taken {
            let mut new = state.backend.events_since(taken);
            new.retain(|event| !state.mystery.as_ref().is_some_and(|mystery| mystery.hides(event)));
            state.story.extend(new, count, state.background);
        }
        let now = state.backend.now();
        state.from = state.from.min(now);
        let mut view = state.backend.view();
        if let Some(mystery) = &state.mystery {
            mystery.mask(&mut view);
        }
        let view = Rc::new(view);
        state.follow_lesson(&view);
        state.save_run();
        let typed = state.backend.typed();
        if state.typed.as_deref() != typed.as_ref() {
            state.typed = typed.map(Rc::new);
        }
        let interview = state.interview.as_ref().map(|interview| Rc::new(interview.view(state.course.as_ref())));
        let course =
            state.course.as_ref().filter(|_| interview.is_none()).map(|course| Rc::new(course.view(&state.backend)));
        let incident = state.course.as_ref().map(|course| &course.lesson).filter(|lesson| lesson.boss);
        let acts_from = incident.map_or(Time::ZERO, |lesson| lesson.begins_at);
        let branches = state.branches(&view);
        Rc::new(Snapshot {
            view,
            now,
            head: state.backend.head().max(now),
            from: state.from,
            acts_from,
            playing: state.playing,
            speed: state.speed,
            waiting_speed: state.waiting_speed(),
            watching: state.parked.as_ref().map(|parked| parked.run),
            background: state.background,
            story: state.story.version,
            position: (state.story.until(now).len(), state.story.all().len()),
            branches: Rc::new(branches),
            ghost: state.baseline(),
            seed: state.backend.seed(),
            live: state.backend.live(),
            no_rewind: state.backend.unavailable_reason(Ability::Rewind),
            no_faults: state.backend.unavailable_reason(Ability::Faults),
            jumps: state.jumps,
            waits: if state.playing || state.wishes.0 != now { Vec::new() } else { state.wishes.1.clone() },
            typed: state.typed.clone(),
            idle: !state.playing && state.idle_at == Some(now),
            produced: state.produced,
            course,
            interview,
            mystery: state.mystery.clone(),
        })
    }

    fn publish(&self) {
        let snapshot = self.snapshot();
        let publish = self.0.publish.borrow().clone();
        publish.emit(snapshot);
        // A notification would be lost if the page were not listening yet.
        if self.0.is_heard.get() {
            self.report_problems();
        }
    }

    /// Applies `change` to the state, then publishes a new snapshot.
    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let result = change(&mut self.0.state.borrow_mut());
        self.publish();
        result
    }

    /// Publishes a new snapshot, for a live cluster whose clock has advanced.
    pub(crate) fn redraw(&self) {
        self.publish();
    }

    // Queries.

    pub fn story<T>(&self, read: impl FnOnce(&EventHistory) -> T) -> T {
        read(&self.0.state.borrow().story)
    }

    pub fn event(&self, id: EventId) -> Option<Event> {
        self.0.state.borrow().backend.event(id)
    }

    pub fn events_since(&self, index: usize) -> Vec<Event> {
        self.0.state.borrow().backend.events_since(index)
    }

    pub fn frame(&self, id: EventId) -> Result<Bytes, String> {
        let state = self.0.state.borrow();
        match state.backend.unavailable_reason(Ability::Bytes) {
            Some(why) => Err(why),
            None => state.backend.frame(id).ok_or_else(|| "the bytes of this frame are no longer retained".into()),
        }
    }

    pub fn view(&self) -> ClusterView {
        self.0.state.borrow().backend.view()
    }

    pub fn compare(&self, left: usize, right: usize) -> Result<Comparison, String> {
        self.0.state.borrow().backend.compare(left, right)
    }

    // Actions.

    /// Performs an action, or returns why it was rejected.
    pub fn act(&self, action: &Action) -> Result<(), String> {
        self.change(|state| state.act(action))
    }

    pub fn is_live(&self) -> bool {
        matches!(self.0.state.borrow().backend, Backend::Live(_))
    }

    /// Like [`Self::act`], but calls `done` with the result, which a live cluster reports asynchronously.
    pub fn act_then(&self, action: &Action, done: impl FnOnce(Result<(), String>) + 'static) {
        match &mut self.0.state.borrow_mut().backend {
            Backend::Live(live) => live.act_then(action, done),
            Backend::Sim(sim) => done(sim.act(action)),
        }
    }

    /// Like [`Self::act`], but shows an error as a notification.
    pub fn act_or_notify(&self, action: &Action) {
        if let Err(error) = self.act(action) {
            self.notify_error(error);
        }
    }

    pub fn share(&self) -> Result<String, String> {
        self.0.state.borrow().backend.share()
    }

    /// The text of the simulated scenario.
    pub fn scenario(&self) -> Option<String> {
        self.0.state.borrow().backend.scenario()
    }

    pub fn no_faults(&self) -> Option<String> {
        self.0.state.borrow().backend.unavailable_reason(Ability::Faults)
    }

    pub fn no_rewind(&self) -> Option<String> {
        self.0.state.borrow().backend.unavailable_reason(Ability::Rewind)
    }
}

/// Returns the start time of the timeline.
fn opening(backend: &Backend) -> Time {
    Time(backend.opens_at().0.saturating_sub(BEFORE_US)).min(backend.now())
}
