//! The state that the controller publishes for the page to render.

use std::rc::Rc;

use lab_diagnosis::moves::Moment;
use lab_lessons::format::scene::Scene;
use lab_picture::frame::{Frame, PaceLabel};
use lab_runtime::{machine::Time, view::ClusterView};
use lab_sim::goal::ProcessingAnomaly;

use super::{
    ActiveQuestion, Baseline, ConsoleView, InterviewScreen, InterviewView, OpenLessonView, Playhead, QuizView,
};
use crate::backend::{Branch, LiveState};

/// The data from which the web page renders one instant: the cluster's state, together with playback state such as the
/// current time and speed.
#[derive(Clone, PartialEq)]
pub struct Snapshot {
    pub view: Rc<ClusterView>,
    pub now: Time,
    pub head: Time,
    /// The simulated time at the left end of the page's timeline bar. It is shortly before the cluster finished
    /// starting up, or earlier if the user has stepped back further.
    pub from: Time,
    /// The page hides actions, such as killing a broker, from before this simulated time. It is normally zero. A
    /// troubleshooting lesson sets it to the lesson's start, so that the learner cannot see which fault was injected.
    pub acts_from: Time,
    pub playing: bool,
    pub speed: f64,
    pub playhead: Playhead,
    /// The motion at the instant of `view`, from the live scheduler or from a directed step's.
    pub frame: Rc<Frame>,
    /// The speed label, such as "Fast-forward". In a directed step, it is `None` unless the step is playing.
    pub pace: Option<PaceLabel>,
    /// Whether the page needs animation frames: while a simulation plays, or while a real cluster's picture is shown.
    pub is_animated: bool,
    /// The run (0 or 1) that the learner is watching, of the two that a lesson's summary compares. `None` while the
    /// learner's own cluster is shown.
    pub watching: Option<usize>,
    pub background: bool,
    /// The version number of the list of cluster events that the page shows. It changes whenever that list does, so
    /// that components know when to recompute. [`Lab::history`](super::Lab::history) gives access to the list.
    pub history_version: u64,
    /// The playback position as (number of events up to the displayed time, total number of events). Hidden events are
    /// not counted.
    pub position: (usize, usize),
    pub branches: Rc<Vec<Branch>>,
    /// If the run on screen is a rerun with one setting changed, holds the original run. The charts and the timeline
    /// draw it for comparison.
    pub baseline: Option<Rc<Baseline>>,
    pub seed: Option<u64>,
    pub live: Option<LiveState>,
    /// Whether a lesson's real cluster is still starting.
    pub awaits_lesson: bool,
    /// The reason why the cluster cannot be rewound, if it cannot.
    pub no_rewind: Option<String>,
    /// Why the cluster's processes cannot be stopped or killed, or `None` if they can.
    pub no_faults: Option<String>,
    /// The number of times that the displayed time has jumped, for example because the user stepped to the next event
    /// or rewound. Components use it to distinguish such a jump from normal playback.
    pub jumps: u64,
    /// Descriptions of the requests, such as a produce, that the user has made while playback is paused. They take
    /// effect once simulated time advances.
    pub waits: Vec<String>,
    /// The moment for which a suggested move is waiting.
    pub awaited: Option<Moment>,
    /// The action that has just been sent to a real cluster, and that the picture cannot show yet.
    pub sent: Option<String>,
    pub console: Rc<ConsoleView>,
    /// Whether playback paused itself because the cluster was idle.
    pub idle: bool,
    /// The state of the current lesson, or `None` outside a lesson.
    pub course: Option<Rc<OpenLessonView>>,
    /// The records that a group has skipped or processed twice, in a lesson or a question.
    pub anomalies: Rc<[ProcessingAnomaly]>,
    /// The state of the current practice interview, or `None` outside an interview.
    pub interview: Option<Rc<InterviewView>>,
    pub quiz: Option<Rc<QuizView>>,
    /// The narrative of a finding of Break my settings, until the user changes the run.
    pub narrative: Option<Rc<super::Replay>>,
}

impl Snapshot {
    /// Whether the learner has to interpret the cluster's state, so that the page shows only the evidence.
    pub fn hides_diagnosis(&self) -> bool {
        self.question().is_some_and(|active| active.is_open() && active.is_generated)
    }

    /// Returns the question of a quiz or an interview.
    pub fn question(&self) -> Option<&ActiveQuestion> {
        match self.interview.as_ref().map(|interview| &interview.place) {
            Some(InterviewScreen::Asking { active, .. }) => Some(active),
            _ => self.quiz.as_ref()?.stage.question(),
        }
    }

    /// Whether the learner has to diagnose the cluster from a dashboard, so that nothing else may describe it.
    pub fn shows_only_metrics(&self) -> bool {
        self.course.as_ref().is_some_and(|course| course.scene.scene == Scene::Dashboard && !course.passed)
    }
}
