//! What a lesson means: its files read, every name in them known, every expression understood. Or all that is wrong.

mod demands;
mod former;
mod reader;
mod scenes;
mod template;

use std::collections::BTreeMap;

use lab_core::{goal::Expr, seam::Time};

pub(crate) use self::scenes::step_lines;
use self::{former::Former, reader::Reader};
use crate::{
    Folder, Kind, SceneStep, Words, line,
    output::Command,
    raw::{RawLesson, RawQuizzes},
    trouble::{Source, Trouble},
    what_if::WhatIf,
};

/// Parts of the page that a lesson may bring in.
pub const REGIONS: [&str; 8] =
    ["controllers", "metadata", "faults", "producers", "consumers", "inspector", "timeline", "console"];

#[derive(Clone, Debug)]
pub struct Lesson {
    pub name: String,
    pub number: u32,
    pub module: String,
    pub minutes: u32,
    pub native: bool,
    /// An incident at the end of a module: whoever passes it in few acts knows the module.
    pub boss: bool,
    pub sources: Vec<String>,
    /// The standard terms that the lesson teaches.
    pub terms: Vec<String>,
    pub scenario: String,
    pub seed: u64,
    pub begins_at: Time,
    pub show: Vec<String>,
    pub facts: Vec<(String, Expr)>,
    pub live: Vec<(String, Expr)>,
    pub steps: Vec<Step>,
    pub goals: Vec<Goal>,
    /// A setting with which the same seed can run again.
    pub turn: Option<String>,
    /// The comparison on the last card of a scene lesson.
    pub what_if: Option<WhatIf>,
    pub scripts: Vec<Script>,
    pub quizzes: Vec<Template>,
    pub words: Words,
    former: Former,
    /// Where things stand, for the check: (file, line) of goals, scripts and quizzes by name.
    pub(crate) places: BTreeMap<String, (String, usize)>,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub name: String,
    pub kind: StepKind,
    pub done: Option<Expr>,
    /// Lines to offer as buttons; their labels are the items of the words `step.NAME`.
    pub offer: Vec<String>,
    /// The partition that its words speak of: `orders-{home}`.
    pub about: Option<String>,
    pub show: Vec<String>,
    /// Present in every step of a scene lesson, and in no other.
    pub scene: Option<SceneStep>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// Asks this question before anything happens.
    Predict(String),
    Act,
    Observe,
    Explain,
}

#[derive(Clone, Debug)]
pub struct Goal {
    pub name: String,
    pub is: Expr,
    /// When it cannot be met any more, whatever is done from there on.
    pub broken: Option<Expr>,
    /// Lines that do it for the learner.
    pub offer: Option<String>,
}

#[derive(Clone, Debug)]
pub struct Script {
    pub name: String,
    /// `None`: it reaches every goal. Else the goal that it does not reach, whose hint it must get.
    pub fails: Option<String>,
    pub lines: Vec<String>,
}

/// A question that is computed from a cluster (see [`crate::quiz`]).
#[derive(Clone, Debug)]
pub struct Template {
    pub name: String,
    pub concept: String,
    pub level: String,
    pub at_end: bool,
    /// Interview questions that it answers, and those of which it answers a part.
    pub covers: Vec<String>,
    pub touches: Vec<String>,
    /// What has to be so for the question to make sense; the words `quiz.NAME.when` say it.
    pub when: Option<Expr>,
    pub draw: Vec<(String, Expr)>,
    pub lets: Vec<(String, Expr)>,
    pub lines: Vec<String>,
    /// What an interview changes in the scenario to ask once more.
    pub follow: Option<String>,
    pub answer: Option<Expr>,
    /// What the answer is by the reason that its words give. Where the fork says otherwise the question is not asked.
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
    /// What its words say of the cluster beside the answer. Where that is not so the option is left out.
    pub claims: Option<Expr>,
    pub because: String,
}

/// Who says that the right answer is right.
#[derive(Clone, Debug)]
pub enum AnsweredBy {
    /// The engine computes it; this is a case that Apache Kafka has answered.
    Kafka(Pinned),
    /// No cluster can: it is written there.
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

impl Lesson {
    /// Reads a folder. The errors are all that can be found without running anything.
    pub fn read(folder: &Folder) -> Result<Self, Vec<Trouble>> {
        let source = |file, text| Source { folder: folder.name, file, text };
        let (lesson, quiz, english) =
            (source("lesson.toml", folder.lesson), source("quiz.toml", folder.quiz), source("en.md", folder.words));
        let raw: RawLesson = toml_of(&lesson).map_err(|trouble| vec![trouble])?;
        let raw_quizzes: RawQuizzes = toml_of(&quiz).map_err(|trouble| vec![trouble])?;
        let mut reader = Reader { lesson, quiz, english, words: Words::read(folder.words), troubles: Vec::new() };
        let read = reader.lesson(folder.name, raw, raw_quizzes);
        reader.troubles.sort();
        reader.troubles.dedup();
        if reader.troubles.is_empty() { Ok(read) } else { Err(reader.troubles) }
    }

    /// Whether the lesson is shown on scenes, as opposed to beside the Sandbox's stage.
    pub fn has_scenes(&self) -> bool {
        self.steps.iter().any(|step| step.scene.is_some())
    }

    pub fn quiz(&self, name: &str) -> Option<&Template> {
        self.quizzes.iter().find(|quiz| quiz.name == name)
    }

    /// How many acts are enough to pass: those of the shortest right script.
    pub fn par(&self) -> usize {
        let acts = |script: &Script| script.lines.iter().filter(|line| line::is_act(line)).count();
        self.scripts.iter().filter(|script| script.fails.is_none()).map(acts).min().unwrap_or_default()
    }

    /// So many acts pass a boss.
    pub fn most_acts(&self) -> usize {
        2 * self.par()
    }

    pub(crate) fn trouble(&self, of: &str, problem: impl Into<String>, cure: impl Into<String>) -> Trouble {
        let fallback = (format!("{}/lesson.toml", self.name), 1);
        let in_words = of.strip_prefix("words.").map(|key| (format!("{}/en.md", self.name), self.words.line(key)));
        let (file, line) = in_words.or_else(|| self.places.get(of).cloned()).unwrap_or(fallback);
        Trouble { file, line, problem: problem.into(), cure: cure.into() }
    }
}

fn toml_of<T: serde::de::DeserializeOwned>(source: &Source<'_>) -> Result<T, Trouble> {
    toml::from_str(source.text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let problem = error.message().lines().collect::<Vec<_>>().join(" ");
        let cure =
            if source.text.is_empty() { "create this file" } else { "see lessons/README.md for the file format" };
        source.trouble(at, problem, cure)
    })
}
