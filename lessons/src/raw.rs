//! What stands in `lesson.toml` and `quiz.toml`, word for word. What it means is in `model`.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

/// Text of which we can say where in the file it stands.
pub(crate) type Text = Spanned<String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawLesson {
    pub minutes: u32,
    /// It also runs on a real cluster.
    #[serde(default)]
    pub native: bool,
    /// An incident at the end of a module: without steps and hints, on a seed of its own each time.
    #[serde(default)]
    pub boss: bool,
    /// What the lesson rests on, one a claim.
    pub sources: Vec<String>,
    /// The standard terms that the lesson teaches, for the course page and for search.
    #[serde(default)]
    pub terms: Vec<String>,
    pub start: RawStart,
    pub former: Option<RawFormer>,
    /// Parts of the page that are there from the beginning.
    #[serde(default)]
    pub show: Vec<Text>,
    /// Names for values at the start; words and scripts use them in braces.
    #[serde(default)]
    pub facts: BTreeMap<String, Text>,
    /// Names for values at the moment of reading.
    #[serde(default)]
    pub live: BTreeMap<String, Text>,
    /// Java snippets by name.
    #[serde(default)]
    pub code: BTreeMap<String, Text>,
    #[serde(rename = "step")]
    pub steps: Vec<RawStep>,
    #[serde(rename = "goal")]
    pub goals: Vec<RawGoal>,
    /// A setting to turn once the lesson is passed, as in `min.insync.replicas=1`: the same seed runs again with it.
    pub turn: Option<Text>,
    pub what_if: Option<Spanned<RawWhatIf>>,
    #[serde(rename = "script")]
    pub scripts: Vec<RawScript>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStart {
    /// As the simulator reads it, on one line or on many: `sandbox`, `one-broker,quiet`.
    pub scenario: Text,
    pub seed: u64,
    /// When the learner comes in; else when the scenario has something to show.
    pub at: Option<Text>,
}

/// The lesson as 0.2.0 had it.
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
    /// Predict: the question that is asked.
    pub quiz: Option<Text>,
    /// Act and observe: when the step is done.
    pub done: Option<Text>,
    /// Act: what may be done from the lesson's pane, for what has no button of its own on the stage.
    #[serde(default)]
    pub offer: Vec<Text>,
    /// The partition that the words speak of, to be drawn large.
    pub about: Option<Text>,
    /// Parts of the page that come in with this step.
    #[serde(default)]
    pub show: Vec<Text>,
    pub scene: Option<Text>,
    #[serde(default)]
    pub highlight: Vec<Text>,
    /// The action of a scene step.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    pub speed: Option<u32>,
    /// The name of a Java snippet to show, and text from the line of it to light.
    pub code: Option<Text>,
    pub line: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawWhatIf {
    /// Lines that both runs perform after their own.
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
    /// When it cannot be met any more in this run.
    pub broken: Option<Text>,
    /// What does it for the learner: a button beside the third hint.
    pub offer: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawScript {
    pub name: String,
    /// Wrong: the goal that it must not reach first.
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
    /// B, I or A, as in interviews.
    pub level: Text,
    /// Asked about the state at the `start` of the lesson, or at its `end`.
    #[serde(default)]
    pub at: Option<Text>,
    /// Interview questions of `asked.md` that it answers, and those of which it answers a part.
    #[serde(default)]
    pub covers: Vec<Text>,
    #[serde(default)]
    pub touches: Vec<Text>,
    /// What has to be so for the question to make sense; the words are `quiz.NAME.when`.
    #[serde(default)]
    pub when: Option<Text>,
    /// Variables that are drawn anew each time, from lists.
    #[serde(default)]
    pub draw: BTreeMap<String, Text>,
    /// Variables that follow from the state and the draw.
    #[serde(default, rename = "let")]
    pub lets: BTreeMap<String, Text>,
    /// What is done in the fork.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// Interviews ask once more with this option of the scenario; the words are `quiz.NAME.follow`.
    pub follow: Option<Text>,
    /// Read in the fork: the right answer. Without it each option says when it `holds`.
    pub answer: Option<Text>,
    pub expects: Option<Text>,
    /// How it is answered, if not by one of some options: a name of `Kind`.
    #[serde(default)]
    pub kind: Option<Text>,
    /// What may be pressed on the stage: a list of nodes.
    #[serde(default)]
    pub among: Option<Text>,
    /// A command whose output belongs to the question, as it stands after what is done in the fork.
    #[serde(default)]
    pub output: Option<Text>,
    /// Lines of a program that the question is about.
    pub code: Option<String>,
    #[serde(default, rename = "option")]
    pub options: Vec<RawOption>,
    /// Where it is written, for what no cluster can answer: history, products, programs.
    pub source: Option<String>,
    /// For what a cluster answers: a case that Apache Kafka has answered.
    pub pinned: Option<RawPinned>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawOption {
    pub name: Text,
    /// A wrong answer as people compute it, from the state before the fork.
    pub value: Option<Text>,
    /// Read in the fork: whether this statement came true.
    pub holds: Option<Text>,
    /// Of what has an order: when it happened in the fork.
    pub at: Option<Text>,
    /// What its words say of the cluster beside the answer, such as "the emptiest": true where it is asked.
    pub claims: Option<Text>,
    /// The misconception that leads here.
    #[serde(default)]
    pub because: String,
}

/// One case that Apache Kafka itself has answered.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawPinned {
    /// The states that are this case.
    #[serde(rename = "where")]
    pub is_where: Text,
    /// The names of the options that Kafka showed to be right.
    pub right: Vec<Text>,
    /// The text of the right option, where it is computed.
    pub text: Option<String>,
    /// How it was asked, and what it said.
    pub asked: String,
    pub said: String,
}
