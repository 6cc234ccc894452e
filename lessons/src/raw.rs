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
    /// Whether this lesson is an incident: the troubleshooting challenge that ends a module. It has no guiding steps or
    /// hints, and uses a new seed each time.
    #[serde(default)]
    pub boss: bool,
    /// The references that support the lesson's claims, such as a Kafka class, a KIP or a command.
    pub sources: Vec<String>,
    /// The standard terms that the lesson teaches, for the course page and for search.
    #[serde(default)]
    pub terms: Vec<String>,
    pub start: RawStart,
    pub former: Option<RawFormer>,
    /// The names of the web page's panels, such as `timeline`, that are visible from the start of the lesson.
    #[serde(default)]
    pub show: Vec<Text>,
    /// Variables evaluated once, at the start. Text and scripts refer to them in braces.
    #[serde(default)]
    pub facts: BTreeMap<String, Text>,
    /// The lesson's `[live]` table, which maps variable names to expressions. Unlike the `[facts]`, they are evaluated
    /// again on every use, so they follow the cluster's current state.
    #[serde(default)]
    pub live: BTreeMap<String, Text>,
    /// The lesson's `[code]` table: Java snippets that its steps can show, keyed by the name that a step gives in
    /// `code`.
    #[serde(default)]
    pub code: BTreeMap<String, Text>,
    #[serde(rename = "step")]
    pub steps: Vec<RawStep>,
    #[serde(rename = "goal")]
    pub goals: Vec<RawGoal>,
    /// A scenario setting, such as `min.insync.replicas=1`. After passing the lesson, the learner can replay it on the
    /// same seed with this setting changed.
    pub turn: Option<Text>,
    pub what_if: Option<Spanned<RawWhatIf>>,
    #[serde(rename = "script")]
    pub scripts: Vec<RawScript>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStart {
    /// The description of the simulated cluster, in the scenario language. It may span several lines. Examples are
    /// `sandbox` and `one-broker,quiet`.
    pub scenario: Text,
    pub seed: u64,
    /// The simulated time at which the learner first sees the cluster, such as `15s`. Defaults to the time that the
    /// scenario specifies.
    pub at: Option<Text>,
}

/// The `[former]` table of `lesson.toml`: the steps, scenario and seed that the lesson had in release 0.2.0. It lets a
/// learner resume progress that was saved by that release.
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
    /// For an `act` step: script commands to show as buttons beside the lesson's text, because the diagram has no
    /// button for them.
    #[serde(default)]
    pub offer: Vec<Text>,
    /// The partition that the step's text refers to, such as `orders-0`, which the page shows enlarged.
    pub about: Option<Text>,
    /// The names of the web page's panels that become visible from this step on. Accepted for older lessons; the page
    /// ignores it.
    #[serde(default)]
    pub show: Vec<Text>,
    pub scene: Option<Text>,
    #[serde(default)]
    pub highlight: Vec<Text>,
    /// The script commands that perform this lesson step, such as `kill {leader}`. If the step's kind is `observe`, one
    /// button runs them all. If it is `act`, the learner performs them.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    pub speed: Option<u32>,
    /// The name of the Java snippet that this step shows, from the lesson's `[code]` table. If it is set, `line` must
    /// quote text that occurs on exactly one line of the snippet. That line is highlighted.
    pub code: Option<Text>,
    pub line: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawWhatIf {
    /// Script commands that both of the compared runs execute, after their own commands.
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
    /// Script commands that achieve this goal, for a learner who has used all three hints. Accepted for older lessons;
    /// the web page ignores it.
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
    /// The question's difficulty: `B` (beginner), `I` (intermediate) or `A` (advanced).
    pub level: Text,
    /// The point in the lesson at which the question is asked: `start` (the default) or `end`.
    #[serde(default)]
    pub at: Option<Text>,
    /// The IDs of the interview questions in `asked.md` that this quiz question tests in full. The field `touches`
    /// lists those that it tests only in part.
    #[serde(default)]
    pub covers: Vec<Text>,
    #[serde(default)]
    pub touches: Vec<Text>,
    /// The condition that the cluster must meet for the question to be asked. The section `quiz.NAME.when` of `en.md`
    /// describes it to the learner.
    #[serde(default)]
    pub when: Option<Text>,
    /// Variables that are picked randomly from lists each time the question is asked.
    #[serde(default)]
    pub draw: BTreeMap<String, Text>,
    /// The question's `let` table, which maps variable names to expressions. The expressions are evaluated before the
    /// question's script runs. They may use the cluster's state and the question's random variables (`draw`).
    #[serde(default, rename = "let")]
    pub lets: BTreeMap<String, Text>,
    /// The script commands that are run on a copy of the simulation to find the answer.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// The scenario setting that changes for the follow-up question in an interview. The section `quiz.NAME.follow`
    /// describes the change.
    pub follow: Option<Text>,
    /// An expression for the correct answer, evaluated after the question's script has run.
    ///
    /// Without this expression, the options determine the answer. Each then needs a `holds` condition, or an `at` time
    /// in an ordering question.
    pub answer: Option<Text>,
    pub expects: Option<Text>,
    /// The answer format, as a name from `Kind`. Defaults to single choice.
    #[serde(default)]
    pub kind: Option<Text>,
    /// For a question that is answered by selecting a node in the diagram: an expression that lists the selectable
    /// nodes.
    #[serde(default)]
    pub among: Option<Text>,
    /// A Kafka tool's command line, whose output is shown with the question. The output reflects the cluster after the
    /// question's script has run.
    #[serde(default)]
    pub output: Option<Text>,
    /// A code snippet that the question is about.
    pub code: Option<String>,
    #[serde(default, rename = "option")]
    pub options: Vec<RawOption>,
    /// The source of an answer that no cluster can compute, such as history, products or application code.
    pub source: Option<String>,
    /// The answer that Apache Kafka gave in one reference case of this question. The lesson checker compares the
    /// simulator's answer with it. A question must set exactly one of `pinned` and `source`.
    pub pinned: Option<RawPinned>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawOption {
    pub name: Text,
    /// An expression for the wrong answer that this option offers, which typically follows from a misconception. The
    /// expression is evaluated before the question's script runs.
    pub value: Option<Text>,
    /// A condition that makes this option correct, evaluated after the question's script has run.
    pub holds: Option<Text>,
    /// For a question that asks to put events in order: an expression for the time at which this option's event
    /// happens.
    pub at: Option<Text>,
    /// A condition that must be true of the cluster for this option to be shown. It verifies what the option's text
    /// asserts, for example that a partition is "the emptiest".
    pub claims: Option<Text>,
    /// The misconception that would lead a learner to choose this answer option. May be empty.
    #[serde(default)]
    pub because: String,
}

/// One case of a quiz question that was also run on Apache Kafka, so that the simulator's answer can be checked against
/// the real one.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawPinned {
    /// The condition that a simulated cluster must meet to match the case that was run on Apache Kafka.
    #[serde(rename = "where")]
    pub is_where: Text,
    /// The names of the answer options that were correct when this case was run on Apache Kafka.
    pub right: Vec<Text>,
    /// The expected text of the correct option, according to the reference run on Apache Kafka. Use it to verify a
    /// computed value that appears in that text.
    pub text: Option<String>,
    /// A description of the experiment on Apache Kafka that confirmed this quiz question's answer. Kafka's result is in
    /// the field `said`.
    pub asked: String,
    pub said: String,
}
