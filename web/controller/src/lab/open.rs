//! Opens the lesson, question or interview that an address names, or a live cluster.

use lab_lessons::{format::model::Lesson, step};
use lab_runtime::view::ClusterView;

use super::{
    Ctx, Effect, Lab, Wakeup,
    course::{OpenLesson, PendingLesson},
    interview::Interview,
};
use crate::{
    backend::{Backend, Live, Sim},
    saved::SavedPosition,
};

/// The default random seed of the Sandbox, the page for experimenting freely with a simulated cluster. It is fixed so
/// that all users see the same run.
pub const SEED: u64 = crate::backend::Session::PAGE_SEED;

/// The definition of the simulated cluster on the home page: the `sandbox` preset with slower traffic. All four record
/// keys of producer P1 hash to `orders-0`, the partition that the page shows. Its records are so far apart that each is
/// followed to its acknowledgement.
const HOME_SCENARIO: &str = "sandbox,quiet,opens=14000,\
    traffic orders every=2500 by=P1 keys=\"amy,bob,cal,dev\" values=\"tea,cake,soup,rice,milk,jam,figs\",\
    traffic orders every=1800 by=P2 keys=\"ana,eve\" from=4400";

/// A seed for which broker 1 leads the partition shown on the home page.
const HOME_SEED: u64 = 1;

/// How long a live cluster's messages are collected before they are rendered.
const COALESCE_MS: u32 = 50;

impl Lab {
    /// Creates a `Lab` for the page that the URL `fragment` names, such as a lesson or an interview. Also returns an
    /// error or warning to show to the user, if any. An unknown fragment opens the Sandbox.
    pub fn open(ctx: &Ctx, fragment: &str) -> (Self, Option<String>) {
        let fragment = fragment.trim_start_matches('#');
        let sandbox = || Backend::Sim(Box::new(Sim::sandbox(SEED).expect("the sandbox is a scenario that exists")));
        if fragment.is_empty() {
            return (Self::home(ctx), None);
        }
        let (backend, error) = match fragment.split_once('=') {
            Some(("lesson", name)) if let Some((name, step)) = name.split_once("&step=") => {
                return Self::lesson_at(ctx, name, step);
            }
            Some(("lesson", name)) => {
                let name: String = name.chars().take(40).collect();
                if let Some(resumed) = Self::resume(ctx, &name) {
                    return resumed;
                }
                match lab_lessons::course::lesson(&name).and_then(|lesson| Self::start_lesson(ctx, lesson)) {
                    Ok(lab) => return (lab, None),
                    Err(why) => {
                        (sandbox(), Some(format!("This lesson cannot be opened: {why}. Opened the sandbox instead.")))
                    }
                }
            }
            Some(("question", path)) => return Self::question(ctx, sandbox(), path),
            Some(("review", place)) => return Self::open_review(ctx, sandbox(), place),
            None if fragment == "interview" => {
                let lab = Self::new(ctx, sandbox());
                lab.start_interview(Interview::load(ctx));
                return (lab, None);
            }
            _ => {
                let fragment: String = fragment.chars().take(40).collect();
                (
                    sandbox(),
                    Some(format!(
                        "The address ends in \"#{fragment}\", which is not a known page. Opened the sandbox instead."
                    )),
                )
            }
        };
        (Self::new(ctx, backend), error)
    }

    /// Opens the home page's cluster and starts playing it.
    fn home(ctx: &Ctx) -> Self {
        let sim = Sim::scenario(HOME_SCENARIO, HOME_SEED).expect("the home page's scenario is valid");
        let lab = Self::new(ctx, Backend::Sim(Box::new(sim)));
        lab.0.state.borrow_mut().playback.set_playing(true);
        lab
    }

    /// Opens the quiz question at `path` (`LESSON/NAME`) as a practice interview with just that question. On failure,
    /// opens `sandbox`, the cluster for free experimentation, and also returns an error message.
    fn question(ctx: &Ctx, sandbox: Backend, path: &str) -> (Self, Option<String>) {
        let lab = Self::new(ctx, sandbox);
        let error = Interview::of_question(path).map(|interview| lab.start_interview(interview)).err();
        let says = |why| format!("This question cannot be opened: {why}. Opened the sandbox instead.");
        (lab, error.map(says))
    }

    /// Resumes the named lesson at the learner's saved position, with a message if that was converted. Returns `None` if
    /// there is no such position, or if it can be neither resumed nor converted.
    fn resume(ctx: &Ctx, name: &str) -> Option<(Self, Option<String>)> {
        let (left, lesson) = (ctx.saved().places.remove(name)?, lab_lessons::course::lesson(name).ok()?);
        if step::is_directed(&lesson) {
            return Some((Self::directed(ctx, lesson, left).ok()?, None));
        }
        let index = lesson.resumed_step(left.step, left.step_name.as_deref());
        // A session from before a merge lacks the actions of the steps that the merge inserted.
        let has_moved = lesson.is_merged() && (index != left.step || left.step_name.is_none());
        if let Some((sim, begin)) = (!has_moved).then(|| Sim::resume(&lesson, &left.session)).flatten() {
            return Some((Self::resume_at(ctx, lesson, sim, begin, left), None));
        }
        let step = lesson.steps.get(index).filter(|_| lesson.is_merged() && index > 0)?.name.clone();
        let (sim, begin) = Sim::before_step(&lesson, &step).ok()?;
        let left = SavedPosition { step_name: Some(step), passed: left.passed, ..SavedPosition::default() };
        let message = "This lesson has changed since your last visit. This step continues where you stopped.";
        Some((Self::resume_at(ctx, lesson, sim, begin, left), Some(message.into())))
    }

    fn resume_at(ctx: &Ctx, lesson: Lesson, sim: Sim, begin: ClusterView, left: SavedPosition) -> Self {
        let backend = Backend::Sim(Box::new(sim));
        Self::with_course(OpenLesson::resume(ctx, lesson, &backend, begin, left), backend)
    }

    /// Opens a lesson at `step`, with the earlier steps already performed. If that fails, opens the lesson as usual and
    /// also returns an error message.
    fn lesson_at(ctx: &Ctx, name: &str, step: &str) -> (Self, Option<String>) {
        let (address, step): (_, String) = (format!("#lesson={name}"), step.chars().take(40).collect());
        // Remove the step from the URL, so that a reload resumes at the learner's position instead of returning to this
        // step.
        ctx.emit(Effect::ReplaceAddress(address.clone()));
        let Ok(lesson) = lab_lessons::course::lesson(name) else { return Self::open(ctx, &address) };
        if step::is_directed(&lesson) && lesson.steps.iter().any(|it| it.name == step) {
            let stored = ctx.saved().places.remove(name).unwrap_or_default();
            let is_earlier =
                lesson.resumed_step(0, Some(&step)) < lesson.resumed_step(stored.step, stored.step_name.as_deref());
            let SavedPosition { tries, answers, passed, .. } = stored;
            let left = SavedPosition { step_name: Some(step), tries, answers, passed, ..SavedPosition::default() };
            // Looking up an earlier step does not move the learner's place.
            let open = if is_earlier { OpenLesson::reviewing } else { OpenLesson::of_directed };
            return match open(ctx, lesson, left) {
                Ok((course, backend)) => (Self::with_course(course, backend), None),
                Err(why) => (Self::open(ctx, &address).0, Some(format!("This step cannot be opened: {why}."))),
            };
        }
        match Sim::before_step(&lesson, &step) {
            // An incident has one step, and a new seed each time.
            _ if lesson.boss => Self::open(ctx, &address),
            Err(why) => (Self::open(ctx, &address).0, Some(format!("This step cannot be opened: {why}."))),
            Ok((sim, begin)) => {
                let left = SavedPosition { step_name: Some(step), ..SavedPosition::default() };
                (Self::resume_at(ctx, lesson, sim, begin, left), None)
            }
        }
    }

    /// Starts a lesson from the beginning.
    fn start_lesson(ctx: &Ctx, lesson: Lesson) -> Result<Self, String> {
        if step::is_directed(&lesson) {
            let step_name = lesson.steps.first().map(|step| step.name.clone());
            return Self::directed(ctx, lesson, SavedPosition { step_name, ..SavedPosition::default() });
        }

        // An incident gets a random seed so that it cannot be memorized.
        let seed = if lesson.boss { ctx.random_seed() } else { lesson.seed };
        let backend = Backend::Sim(Box::new(Sim::lesson(&lesson, seed)?));
        Ok(Self::with_course(OpenLesson::new(ctx, lesson, &backend), backend))
    }

    fn directed(ctx: &Ctx, lesson: Lesson, left: SavedPosition) -> Result<Self, String> {
        let (course, backend) = OpenLesson::of_directed(ctx, lesson, left)?;
        Ok(Self::with_course(course, backend))
    }

    pub(super) fn with_course(course: OpenLesson, backend: Backend) -> Self {
        let lab = Self::new(&course.ctx, backend);
        lab.0.state.borrow_mut().course = Some(course);
        lab
    }

    /// Returns the run that opening this lesson has replaced, encoded as in a share link.
    pub fn replaced_run(&self) -> Option<String> {
        self.read(|state| Some(state.course.as_ref()?.replaced_run()?.to_owned()))
    }

    /// Opens a live cluster. `lesson` begins once that cluster has been set up for it.
    pub fn of_live(ctx: &Ctx, live: Live, lesson: Option<Lesson>) -> Self {
        let lab = Self::new(ctx, Backend::Live(live));
        lab.0.state.borrow_mut().pending_lesson = PendingLesson::new(lesson);
        lab
    }

    /// Disconnects from a live cluster, because the user has left its page.
    pub fn leave(&self) {
        if let Backend::Live(live) = &self.0.state.borrow().backend {
            live.close();
        }
    }

    /// Follows a message from the live cluster.
    pub fn live_changed(&self) {
        let rejected = match &mut self.0.state.borrow_mut().backend {
            Backend::Live(live) => live.take_rejections(),
            Backend::Sim(_) => Vec::new(),
        };
        for error in rejected {
            self.0.state.borrow_mut().console.reject(&error);
            self.notify_error(error);
        }
        self.0.state.borrow_mut().begin_live_lesson();

        // A burst of messages causes only one render.
        if !self.is_catching_up() && !self.0.listeners.is_render_scheduled.replace(true) {
            self.emit(Effect::SetTimer { after_ms: COALESCE_MS, then: Wakeup::RenderLive });
        }
    }
}
