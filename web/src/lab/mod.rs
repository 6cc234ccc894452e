//! The page's one handle on the cluster: components send it wishes, and it publishes a [`Snapshot`] to draw.

mod asked;
mod awaited;
mod course;
mod draft;
mod ghost;
mod interview;
mod mystery;
mod open;
mod replay;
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
    view::{Action, ClusterView, Typed},
};
use lab_lessons::{Lesson, Progress};
use yew::Callback;

pub use asked::{Asked, Offered, Waits};
use awaited::Awaited;
pub use awaited::is_wait;
use course::Course;
pub use course::CourseView;
pub use ghost::Ghost;
use interview::Interview;
pub use interview::{InterviewView, Place};
pub use mystery::{Fault, Mystery};

pub use self::replay::replay;
use self::steps::Parked;
pub(crate) use self::steps::StepPhase;
use crate::{
    backend::{Ability, Backend, Branch, Comparison, LiveState},
    memory::{Memory, run},
    model, pace,
    scene::Subject,
    story::Story,
};

/// Everything that is drawn at one instant.
#[derive(Clone, PartialEq)]
pub struct Snapshot {
    pub view: Rc<ClusterView>,
    pub now: Time,
    pub head: Time,
    /// Left end of the time line: the opening, or earlier once somebody stepped there.
    pub from: Time,
    /// What was done before is not told: an incident began with it.
    pub acts_from: Time,
    pub playing: bool,
    pub speed: f64,
    /// How many times faster than real time a scene plays while nothing is on its wires.
    pub waiting_speed: f64,
    /// The run of a lesson's what-if comparison that is shown instead of the learner's cluster.
    pub watching: Option<usize>,
    pub background: bool,
    /// Compared by version, read through [`Lab::story`].
    pub story: u64,
    /// Visible events up to now and in all.
    pub position: (usize, usize),
    pub branches: Rc<Vec<Branch>>,
    /// The run that this one is a variation of.
    pub ghost: Option<Rc<Ghost>>,
    pub seed: Option<u64>,
    pub live: Option<LiveState>,
    /// What cannot be rewound says why.
    pub no_rewind: Option<String>,
    /// Why its processes cannot be stopped or killed here.
    pub no_faults: Option<String>,
    /// Counts steps and seeks, so that listeners can tell them from playing.
    pub jumps: u64,
    /// What was asked for while time stands.
    pub waits: Vec<String>,
    /// The newest command of the console for a tool of Kafka's.
    pub typed: Option<Rc<Typed>>,
    /// Time stopped because nothing happened for long.
    pub idle: bool,
    /// Whether the person has sent a record.
    pub produced: bool,
    /// The lesson that is taken.
    pub course: Option<Rc<CourseView>>,
    /// The interview that is held.
    pub interview: Option<Rc<InterviewView>>,
    /// What is broken for somebody to find out.
    pub mystery: Option<Mystery>,
}

struct State {
    backend: Backend,
    playing: bool,
    speed: f64,
    background: bool,
    attention_until: Time,
    /// When something was last seen to happen, or Play was pressed; and when time stopped because nothing did.
    busy_at: Time,
    idle_at: Option<Time>,
    from: Time,
    story: Story,
    ghost: Option<Rc<Ghost>>,
    jumps: u64,
    /// Whether the person has sent a record.
    produced: bool,
    /// What was asked for last and needs time, and when.
    wishes: (Time, Vec<String>),
    /// Time runs until the tool is done that was asked for while it stood.
    for_tool: bool,
    /// Time runs until this is the case.
    awaited: Option<Awaited>,
    typed: Option<Rc<Typed>>,
    course: Option<Course>,
    /// Its questions are asked through `course`.
    interview: Option<Interview>,
    /// A lesson on a real cluster, which has to come up first.
    to_come: Option<Lesson>,
    mystery: Option<Mystery>,
    /// Where the browser keeps what is done without a lesson, and what it keeps there.
    kept: Option<(String, String)>,
    kept_at: Time,
    /// Whether the halt of the simulation has been reported.
    was_halted: bool,
    /// The scene on screen, which sets the pace.
    scene: Option<Subject>,
    parked: Option<Parked>,
}

impl State {
    /// All branches, with clients by their names.
    fn branches(&self, view: &ClusterView) -> Vec<Branch> {
        let mut branches = self.backend.branches();
        let is_secret = self.mystery.as_ref().is_some_and(|mystery| mystery.named.is_none());
        for branch in branches.iter_mut().filter(|branch| branch.parent.is_some()) {
            branch.name = model::with_names(view, &branch.name);
            // What was done to it is to be found out.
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

    /// Keeps a run that is nobody's lesson.
    fn keep(&mut self) {
        let now = self.backend.now();
        // While it plays once in a second is enough.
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
            run::keep(address, &session, self.backend.head());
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
        self.wish(action);
        self.course.iter_mut().for_each(Course::note_action);
        Ok(())
    }

    /// Shows the lesson what has happened, and stops time at the end of a step.
    fn follow_lesson(&mut self, view: &ClusterView) {
        let is_flying = self.scene_flight().is_some();
        let Some(course) = self.course.as_mut().filter(|_| self.parked.is_none()) else { return };
        course.observe(&self.backend, view, self.playing);
        let has_ended = course.complete_step(view.at, self.playing, is_flying);
        self.playing &= self.awaited.is_some() || !has_ended;
        if !self.playing {
            course.leave_here(&self.backend);
        }
    }

    /// Notes what waits for time. A real cluster's runs by itself.
    fn wish(&mut self, action: &Action) {
        if self.backend.seed().is_none() {
            return;
        }
        let now = self.backend.now();
        if self.wishes.0 != now {
            self.wishes = (now, Vec::new());
        }
        self.wishes.1.extend(model::needs_time(action));
    }

    /// Begins the lesson that was waited for, once the real cluster has what it is about.
    fn begin_live_lesson(&mut self) -> Result<(), String> {
        let Backend::Live(live) = &self.backend else { return Ok(()) };
        let Some(begun) = self.to_come.as_ref().and(live.lesson_begun()) else { return Ok(()) };
        let Some(lesson) = self.to_come.take() else { return Ok(()) };
        begun?;
        let view = self.backend.view();
        if view.headline().is_empty() && !lesson.facts.is_empty() || !Progress::begin(&lesson, &view).knows(&lesson) {
            // Not yet.
            self.to_come = Some(lesson);
            return Ok(());
        }
        self.course = Some(Course::new(lesson, &self.backend));
        Ok(())
    }
}

/// A sentence for the person.
#[derive(Clone, Debug, PartialEq)]
pub struct Said {
    pub text: String,
    /// Something was refused or went wrong.
    pub is_trouble: bool,
    /// A link for the user to copy.
    pub link: Option<String>,
}

struct Inner {
    state: RefCell<State>,
    publish: RefCell<Callback<Rc<Snapshot>>>,
    say: RefCell<Callback<Said>>,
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

/// The time line begins this long before the opening, so that what is done at once can be rewound.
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
            story: Story::default(),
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

    pub fn listen(&self, publish: Callback<Rc<Snapshot>>, say: Callback<Said>) {
        *self.0.publish.borrow_mut() = publish;
        *self.0.say.borrow_mut() = say;
        self.0.is_heard.set(true);
        self.report_trouble();
    }

    /// Says what was refused or went wrong.
    pub fn say(&self, text: impl Into<String>) {
        self.emit(Said { text: text.into(), is_trouble: true, link: None });
    }

    /// Says what somebody asked for.
    pub fn tell(&self, text: impl Into<String>) {
        self.emit(Said { text: text.into(), is_trouble: false, link: None });
    }

    pub fn show_link(&self, link: String) {
        self.emit(Said { text: "Copy this link: ".into(), is_trouble: false, link: Some(link) });
    }

    /// Reports a simulation that has just halted, and progress that the browser does not store.
    fn report_trouble(&self) {
        let (halt, has_course) = {
            let state = &mut *self.0.state.borrow_mut();
            let halt = state.backend.halted();
            let is_new = std::mem::replace(&mut state.was_halted, halt.is_some()) != halt.is_some();
            (halt.filter(|_| is_new), state.course.is_some())
        };
        if let Some(message) = halt.or_else(|| has_course.then(Memory::warn_if_unsaved).flatten()) {
            self.say(message);
        }
    }

    fn emit(&self, said: Said) {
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
        state.keep();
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
            ghost: state.ghost(),
            seed: state.backend.seed(),
            live: state.backend.live(),
            no_rewind: state.backend.cannot(Ability::Rewind),
            no_faults: state.backend.cannot(Ability::Faults),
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
        // Before the page listens, a message would be lost.
        if self.0.is_heard.get() {
            self.report_trouble();
        }
    }

    /// Changes the state, then publishes what came of it.
    fn change<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let result = change(&mut self.0.state.borrow_mut());
        self.publish();
        result
    }

    /// Draws the present again, for a live cluster whose clock has moved on.
    pub(crate) fn redraw(&self) {
        self.publish();
    }

    // Reading.

    pub fn story<T>(&self, read: impl FnOnce(&Story) -> T) -> T {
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
        match state.backend.cannot(Ability::Bytes) {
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

    // Acting.

    /// Does it, and says why if it cannot be done.
    pub fn act(&self, action: &Action) -> Result<(), String> {
        self.change(|state| state.act(action))
    }

    pub fn is_live(&self) -> bool {
        matches!(self.0.state.borrow().backend, Backend::Live(_))
    }

    /// As [`Self::act`], for those who wait for a real cluster's answer.
    pub fn act_then(&self, action: &Action, done: impl FnOnce(Result<(), String>) + 'static) {
        match &mut self.0.state.borrow_mut().backend {
            Backend::Live(live) => live.act_then(action, done),
            Backend::Sim(sim) => done(sim.act(action)),
        }
    }

    /// As [`Self::act`], telling the person what went wrong.
    pub fn wish(&self, action: &Action) {
        if let Err(error) = self.act(action) {
            self.say(error);
        }
    }

    pub fn share(&self) -> Result<String, String> {
        self.0.state.borrow().backend.share()
    }

    /// The text of the scenario that is simulated.
    pub fn scenario(&self) -> Option<String> {
        self.0.state.borrow().backend.scenario()
    }

    pub fn no_faults(&self) -> Option<String> {
        self.0.state.borrow().backend.cannot(Ability::Faults)
    }

    pub fn no_rewind(&self) -> Option<String> {
        self.0.state.borrow().backend.cannot(Ability::Rewind)
    }
}

/// Where the time line begins.
fn opening(backend: &Backend) -> Time {
    Time(backend.opens_at().0.saturating_sub(BEFORE_US)).min(backend.now())
}
