//! The deserialized form of `lesson.toml` and `quiz.toml`. `model` validates it.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

/// A string with its position in the file.
pub(crate) type Text = Spanned<String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawLesson {
    pub minutes: u32,
    /// Whether the lesson also runs on a real cluster.
    #[serde(default)]
    pub native: bool,
    /// Whether this is an incident that ends a module. It has no guiding steps or hints, and uses a new seed each time.
    #[serde(default)]
    pub boss: bool,
    /// The lesson's sources, one per claim.
    pub sources: Vec<String>,
    /// The standard terms that the lesson teaches, for the course page and for search.
    #[serde(default)]
    pub terms: Vec<String>,
    pub start: RawStart,
    pub former: Option<RawFormer>,
    /// The page regions that are visible from the start.
    #[serde(default)]
    pub show: Vec<Text>,
    /// Variables evaluated once, at the start. Text and scripts refer to them in braces.
    #[serde(default)]
    pub facts: BTreeMap<String, Text>,
    /// Variables that are re-evaluated whenever they are read.
    #[serde(default)]
    pub live: BTreeMap<String, Text>,
    /// Java snippets by name.
    #[serde(default)]
    pub code: BTreeMap<String, Text>,
    #[serde(rename = "step")]
    pub steps: Vec<RawStep>,
    #[serde(rename = "goal")]
    pub goals: Vec<RawGoal>,
    /// A setting, such as `min.insync.replicas=1`, with which the learner can replay the same seed after passing.
    pub turn: Option<Text>,
    pub what_if: Option<Spanned<RawWhatIf>>,
    #[serde(rename = "script")]
    pub scripts: Vec<RawScript>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStart {
    /// The scenario, on one line or several: `sandbox`, `one-broker,quiet`.
    pub scenario: Text,
    pub seed: u64,
    /// The simulated time at which the lesson opens. Defaults to the scenario's opening time.
    pub at: Option<Text>,
}

/// The steps, scenario and seed that the lesson had in release 0.2.0.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawFormer {
    pub steps: Option<Vec<Text>>,
    pub scenario: Option<Text>,
    pub seed: Option<u64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStep {
    pub name: Text,
    pub kind: Text,
    /// For a `predict` step: the question to ask.
    pub quiz: Option<Text>,
    /// For an `act` or `observe` step: the completion condition.
    pub done: Option<Text>,
    /// For an `act` step: actions offered in the lesson pane because the diagram has no button for them.
    #[serde(default)]
    pub offer: Vec<Text>,
    /// The partition that the text refers to, which is shown enlarged.
    pub about: Option<Text>,
    /// The page regions that this step reveals.
    #[serde(default)]
    pub show: Vec<Text>,
    pub scene: Option<Text>,
    #[serde(default)]
    pub highlight: Vec<Text>,
    /// The script lines that make up the action of a scene step.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    pub speed: Option<u32>,
    /// The name of a Java snippet to show (`code`), and text that identifies the line to highlight (`line`).
    pub code: Option<Text>,
    pub line: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawWhatIf {
    /// Script lines that both runs execute after their own lines.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    #[serde(default, rename = "run")]
    pub runs: Vec<RawRun>,
    #[serde(default, rename = "figure")]
    pub figures: Vec<RawFigure>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawRun {
    pub name: Text,
    pub setting: Option<Text>,
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawFigure {
    pub name: Text,
    pub value: Text,
    #[serde(default)]
    pub peak: bool,
    pub unit: Option<Text>,
    pub better: Option<Text>,
    pub favours: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawGoal {
    pub name: Text,
    pub is: Text,
    /// The condition under which the goal can no longer be met in this run.
    pub broken: Option<Text>,
    /// Lines that meet the goal on the learner's behalf, offered as a button next to the third hint.
    pub offer: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawScript {
    pub name: String,
    /// For a script that is a deliberately wrong solution: the first goal that it must leave unmet.
    pub fails: Option<Text>,
    #[serde(rename = "do")]
    pub lines: Vec<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawQuizzes {
    #[serde(default, rename = "quiz")]
    pub quizzes: Vec<RawQuiz>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawQuiz {
    pub name: Text,
    pub concept: String,
    /// The interview level: B, I or A.
    pub level: Text,
    /// Whether the question is about the state at the `start` of the lesson or at its `end`.
    #[serde(default)]
    pub at: Option<Text>,
    /// The interview questions in `asked.md` that this question covers fully. `touches` lists those that it covers in
    /// part.
    #[serde(default)]
    pub covers: Vec<Text>,
    #[serde(default)]
    pub touches: Vec<Text>,
    /// The question's precondition, which the section `quiz.NAME.when` describes.
    #[serde(default)]
    pub when: Option<Text>,
    /// Variables that are picked randomly from lists each time the question is asked.
    #[serde(default)]
    pub draw: BTreeMap<String, Text>,
    /// Variables derived from the cluster state and the random variables.
    #[serde(default, rename = "let")]
    pub lets: BTreeMap<String, Text>,
    /// The lines to run in the fork.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// The scenario setting that changes for the follow-up question in an interview. The section `quiz.NAME.follow`
    /// describes the change.
    pub follow: Option<Text>,
    /// The correct answer, evaluated in the fork. Without it, each option has a `holds` condition.
    pub answer: Option<Text>,
    pub expects: Option<Text>,
    /// The answer format, as a name from `Kind`. Defaults to single choice.
    #[serde(default)]
    pub kind: Option<Text>,
    /// The list of nodes that can be selected in the diagram.
    #[serde(default)]
    pub among: Option<Text>,
    /// A command whose output is shown with the question. It runs after the fork's lines.
    #[serde(default)]
    pub output: Option<Text>,
    /// A code snippet that the question is about.
    pub code: Option<String>,
    #[serde(default, rename = "option")]
    pub options: Vec<RawOption>,
    /// The source of an answer that no cluster can compute, such as history, products or application code.
    pub source: Option<String>,
    /// For a computed answer: one case verified against Apache Kafka.
    pub pinned: Option<RawPinned>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawOption {
    pub name: Text,
    /// The wrong answer that a misconception gives, evaluated on the state before the fork.
    pub value: Option<Text>,
    /// Whether the option's statement is true, evaluated in the fork.
    pub holds: Option<Text>,
    /// For an ordering question: the time of the event in the fork.
    pub at: Option<Text>,
    /// A claim that the option's text makes about the cluster, such as "the emptiest". The option is shown only if it
    /// is true.
    pub claims: Option<Text>,
    /// The misconception behind this option.
    #[serde(default)]
    pub because: String,
}

/// One case verified against Apache Kafka.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawPinned {
    /// The condition that identifies this case.
    #[serde(rename = "where")]
    pub is_where: Text,
    /// The names of the options that Kafka showed to be right.
    pub right: Vec<Text>,
    /// The text of the right option, if it is computed.
    pub text: Option<String>,
    /// A description of the experiment that was run against Kafka. Its result is in `said`.
    pub asked: String,
    pub said: String,
}
