//! The validated model of a lesson, with all names resolved and all expressions parsed. Reading an invalid lesson
//! returns its diagnostics.

pub(crate) mod bank;
mod earlier;
mod former;
mod reader;
mod requirements;
mod scenes;
mod template;

use std::collections::BTreeMap;

use lab_common::{order::Order, sorted::SortedMap};
use lab_runtime::machine::Time;
use lab_sim::{
    goal::Expr,
    sim::{Scenario, World},
};

use self::former::FormerLesson;
pub(crate) use self::{
    reader::Reader,
    scenes::{SCENE_LABELS, step_lines, waiting_lines},
};
use crate::{
    course::library::LessonFiles,
    format::{
        diagnostic::{Diagnostic, SEE_FORMAT, Source},
        raw::{RawLesson, RawQuizzes},
        scene::SceneStep,
        words::Words,
    },
    questions::{cluster_quiz, output::Command, reply::Kind},
    run::{alert, what_if::WhatIf},
};

/// The panel names that are valid under `show` in `lesson.toml`. The `show` key is still accepted, but has no effect on
/// the web page.
pub(crate) const REGIONS: [&str; 8] =
    ["controllers", "metadata", "faults", "producers", "consumers", "inspector", "timeline", "console"];

#[derive(Clone, Debug, Default)]
pub struct Lesson {
    pub name: String,
    pub number: u32,
    pub module: String,
    pub minutes: u32,
    pub native: bool,
    /// Whether this lesson is an incident: the troubleshooting challenge that ends a module.
    pub boss: bool,
    pub sources: Vec<String>,
    /// The standard Kafka terms that the lesson teaches, such as "leader election".
    pub terms: Vec<String>,
    /// The text to show for a processor or an application, by its text or name in the scenario.
    pub labels: BTreeMap<String, String>,
    pub scenario: String,
    pub seed: u64,
    pub begins_at: Time,
    pub show: Vec<String>,
    pub facts: Vec<(String, Expr)>,
    pub live: Vec<(String, Expr)>,
    pub steps: Vec<Step>,
    pub goals: Vec<Goal>,
    /// A cluster setting, such as `min.insync.replicas=1`, with which the lesson can be replayed on the same random
    /// seed to see what changes. The web page does not use it.
    pub turn: Option<String>,
    /// The "what if" comparison in the lesson's summary, if there is one. It shows the results of two simulation runs
    /// that differ in a setting or in their actions.
    pub what_if: Option<WhatIf>,
    /// The trials by which the learner's alert rule is judged, if the lesson asks for one.
    pub alert: Option<alert::Task>,
    pub scripts: Vec<Script>,
    pub quizzes: Vec<Template>,
    pub words: Words,
    former: FormerLesson,
    pub(crate) bank: bank::Bank,
    /// The (file, line number) at which each of the lesson's parts is defined, for diagnostics. The keys name the
    /// parts, as in `step.NAME`, `goal.NAME`, `script.NAME` and `quiz.NAME`.
    pub(crate) places: SortedMap<String, (String, usize)>,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub name: String,
    pub kind: StepKind,
    pub done: Option<Expr>,
    /// The command that each of this step's buttons runs, such as `kill 1`. The button labels are the list items under
    /// `step.NAME` in the lesson's `en.md`.
    pub offer: Vec<String>,
    /// The name of the partition that the step's diagram focuses on. It may contain placeholders for lesson variables,
    /// as in `orders-{home}`.
    pub about: Option<String>,
    pub show: Vec<String>,
    /// The step's visualization settings: the diagram to show, the elements to highlight, and the script commands that
    /// perform the step. It is `None` for all steps of a lesson in the older format, which names no diagrams.
    pub scene: Option<SceneStep>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// Asks the learner to predict an outcome before it happens. The value is the name of a question in `quiz.toml`.
    Predict(String),
    Act,
    Observe,
    Explain,
}

#[derive(Clone, Debug)]
pub struct Goal {
    pub name: String,
    pub is: Expr,
    /// A condition that, when true, means that the learner can no longer meet this goal in the current run.
    pub broken: Option<Expr>,
    /// Script commands that achieve this goal, for a learner who has used all its hints. The web page does not use
    /// them.
    pub offer: Option<String>,
}

#[derive(Clone, Debug)]
pub struct Script {
    pub name: String,
    /// For a deliberately wrong solution, the name of the first goal that it must leave unmet. `None` for a correct
    /// solution, which must meet every goal.
    pub fails: Option<String>,
    pub lines: Vec<String>,
}

/// The definition of a quiz question in `quiz.toml`. [`crate::questions::quiz`] combines it with a simulated cluster to compute
/// the question's text, options and answer.
#[derive(Clone, Debug)]
pub struct Template {
    pub name: String,
    pub concept: String,
    pub level: String,
    pub at_end: bool,
    /// The IDs of the job interview questions in `asked.md` that this quiz question fully covers. `touches` lists those
    /// that it covers in part.
    pub covers: Vec<String>,
    pub touches: Vec<String>,
    /// The condition that the cluster must meet for the question to be asked. The section `quiz.NAME.when` of `en.md`
    /// describes it to the learner.
    pub when: Option<Expr>,
    pub draw: Vec<(String, Expr)>,
    pub lets: Vec<(String, Expr)>,
    pub lines: Vec<String>,
    /// A changed cluster setting, such as `rf=2` (replication factor 2). As a follow-up, a practice interview asks this
    /// question again on a cluster with that setting.
    pub follow: Option<String>,
    pub answer: Option<Expr>,
    /// The observations at the end of `lines` that support the answer.
    pub(crate) evidence: Vec<Expr>,
    /// An expression for the answer that the question's author expects, and that the written explanation assumes. If
    /// the simulation computes a different answer, generating the question fails.
    pub expects: Option<Expr>,
    pub kind: Kind,
    pub among: Option<Expr>,
    pub output: Option<Command>,
    pub code: Option<String>,
    pub options: Vec<Choice>,
    pub answered_by: AnsweredBy,
}

#[derive(Clone, Debug)]
pub struct Choice {
    pub name: String,
    pub value: Option<Expr>,
    pub holds: Option<Expr>,
    pub at: Option<Expr>,
    /// The condition under which this answer option is shown. For example, an option that calls a partition "the
    /// emptiest" is shown only if that is true in the simulated cluster.
    pub claims: Option<Expr>,
}

/// The origin of a question's correct answer: the simulator, or a cited source.
#[derive(Clone, Debug)]
pub enum AnsweredBy {
    /// The simulator computes the answer. The lesson checker compares it with `Pinned`, the answer that real Apache
    /// Kafka gave in one reference case. Without `[quiz.pinned]`, that case is empty and matches no state.
    Kafka(Pinned),
    /// The answer is taken from a reference, such as a KIP, because running a cluster cannot determine it. The string
    /// names that reference.
    Source(String),
}

#[derive(Clone, Debug)]
pub struct Pinned {
    pub is_where: Expr,
    pub right: Vec<String>,
    pub text: Option<String>,
    pub asked: String,
    pub said: String,
}

impl Step {
    /// Returns the key of the step's section in the lesson's text.
    pub fn key(&self) -> String {
        format!("step.{}", self.name)
    }
}

impl Template {
    /// Returns the key of the question's section in the lesson's text.
    pub fn key(&self) -> String {
        format!("quiz.{}", self.name)
    }

    /// Whether the answer is computed, and one case of it was verified on Apache Kafka.
    pub(crate) fn is_pinned(&self) -> bool {
        matches!(&self.answered_by, AnsweredBy::Kafka(case) if !case.right.is_empty())
    }
}

impl Lesson {
    /// Parses and validates a lesson. Fails with every problem that can be found without running it.
    pub fn read(folder: &LessonFiles) -> Result<Self, Vec<Diagnostic>> {
        let source = |file, text| Source { folder: folder.name, file, text };
        let (lesson, quiz, english) =
            (source("lesson.toml", folder.lesson), source("quiz.toml", folder.quiz), source("en.md", folder.words));
        let quizzes = toml_of::<RawQuizzes>(&quiz).map_err(|problem| vec![problem]);

        let words = Words::default();
        let mut reader = Reader { lesson, quiz, english, words, predates_expects: false, troubles: Vec::new() };
        let read = if folder.name == cluster_quiz::NAME {
            reader.words = Words::of_lesson(&english, false, &mut reader.troubles);
            reader.bank(toml_of(&lesson).map_err(|problem| vec![problem])?, quizzes?)
        } else {
            let raw: RawLesson = toml_of(&lesson).map_err(|problem| vec![problem])?;
            reader.words = Words::of_lesson(&english, raw.has_scenes(), &mut reader.troubles);
            reader.predates_expects = raw.number.is_some();
            reader.lesson(folder.name, raw, quizzes?)
        };

        reader.troubles.order_by(Ord::cmp);
        reader.troubles.dedup();
        if reader.troubles.is_empty() { Ok(read) } else { Err(reader.troubles) }
    }

    /// Whether the lesson's steps are illustrated by scenes (diagrams of one aspect, such as replication). Otherwise
    /// the lesson uses the older format, which names no scenes.
    pub fn has_scenes(&self) -> bool {
        self.steps.iter().any(|step| step.scene.is_some())
    }

    /// Simulates `scenario` up to the time at which the lesson begins, without the invariant checkers.
    pub(crate) fn begin(&self, scenario: Scenario, seed: u64) -> World {
        let mut world = World::new(scenario, seed);
        world.set_checking(false);
        world.run_until(self.begins_at);
        world
    }

    pub fn quiz(&self, name: &str) -> Option<&Template> {
        self.quizzes.iter().find(|quiz| quiz.name == name)
    }

    pub(crate) fn diagnostic(&self, of: &str, problem: impl Into<String>, cure: impl Into<String>) -> Diagnostic {
        let fallback = (format!("{}/lesson.toml", self.name), 1);
        let in_words = of.strip_prefix("words.").map(|key| (format!("{}/en.md", self.name), self.words.line(key)));
        let (file, line) = in_words.or_else(|| self.places.get(of).cloned()).unwrap_or(fallback);
        Diagnostic { file, line, problem: problem.into(), cure: cure.into() }
    }
}

pub(crate) fn toml_of<T: serde::de::DeserializeOwned>(source: &Source<'_>) -> Result<T, Diagnostic> {
    toml::from_str(source.text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let problem = error.message().lines().collect::<Vec<_>>().join(" ");
        let cure = if source.text.is_empty() { "create this file" } else { SEE_FORMAT };
        source.diagnostic(at, problem, cure)
    })
}
