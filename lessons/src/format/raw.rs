//! The deserialized form of `lesson.toml` and `quiz.toml`. `model` validates it.
//!
//! The comments on the fields become the list of keys in `docs/reference/lesson-format.md`.

use std::collections::BTreeMap;

use lab_common::sorted::SortedMap;
use serde::Deserialize;
use toml::Spanned;

use crate::{
    format::model::bank::RawUsage,
    step::raw::{RawCallout, RawKnob, RawNamed, RawRow},
};

/// A string from a lesson's TOML file, with its position in that file for error messages.
pub(crate) type Text = Spanned<String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawLesson {
    /// Marks a lesson in the format of 0.1.0. Its value is ignored.
    pub number: Option<u32>,
    /// Ignored, because `course.toml` orders the course.
    #[serde(rename = "module")]
    _module: Option<String>,
    /// The duration of an incident. That of any other built-in lesson is computed from its text.
    #[serde(default)]
    pub minutes: u32,
    /// Whether the learner can also take this lesson on a real cluster, instead of only in the simulator.
    #[serde(default)]
    pub native: bool,
    /// Whether this lesson is an incident: the troubleshooting challenge that ends a module of the course. It has no
    /// guiding steps or hints, and its simulation uses a new random seed on each attempt.
    #[serde(default)]
    #[serde(rename = "boss")]
    pub is_incident: bool,
    /// The references that support the lesson's claims, such as a Kafka class, a KIP or a command.
    #[serde(default)]
    pub sources: Vec<String>,
    /// The standard terms that the lesson teaches, for the course page and for search.
    #[serde(default)]
    pub terms: Vec<String>,
    /// The problems that a built-in lesson solves, as a learner would type them into search.
    #[serde(default, rename = "problems")]
    _problems: Vec<String>,
    /// The text to show for a client or processor in every picture, as in `T1 = "Worker 1"`.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// The cluster as the learner first sees it.
    pub start: RawStart,
    /// The lesson's form in release 0.2.0, for positions that it saved.
    pub former: Option<RawFormer>,
    /// Accepted for earlier formats, and has no effect.
    #[serde(default)]
    pub show: Vec<Text>,
    /// Named expressions that are evaluated once, at the start. Text and actions use them as in `{leader}`.
    #[serde(default)]
    pub facts: SortedMap<String, Text>,
    /// Named expressions that are evaluated on every use, and so follow the cluster's state.
    #[serde(default)]
    pub live: SortedMap<String, Text>,
    /// Java snippets that steps can show, by name. Lines of up to 44 characters fit beside the picture.
    #[serde(default)]
    pub code: SortedMap<String, Text>,
    /// The rows that directed steps can name in their `subject`.
    #[serde(default, rename = "row")]
    pub rows: SortedMap<String, RawRow>,
    /// The steps, in order. The last one is the summary, except in an incident.
    #[serde(rename = "step")]
    pub steps: Vec<RawStep>,
    /// The conditions for passing. A directed lesson without any is passed by reaching its summary.
    #[serde(default, rename = "goal")]
    pub goals: Vec<RawGoal>,
    /// Accepted for earlier formats, and has no effect.
    pub turn: Option<Text>,
    /// In earlier formats, a comparison of two runs in the summary.
    pub what_if: Option<Spanned<RawWhatIf>>,
    /// The test of the alert rule that an `act` step asks for.
    pub alert: Option<RawAlert>,
    /// Right and wrong solutions, with which `lesson check` tests the goals.
    #[serde(default, rename = "script")]
    pub scripts: Vec<RawScript>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawAlert {
    /// The rule with which the form opens, as `CONDITION for DURATION`.
    pub draft: Text,
    /// The runs on which a rule is tested.
    #[serde(rename = "trial")]
    pub trials: Vec<RawTrial>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawTrial {
    /// The label of its line in `## alert`.
    pub name: String,
    /// Whether a correct rule fires in this run.
    pub fires: bool,
    /// The actions and waits, which run from the lesson's start.
    #[serde(rename = "do")]
    pub lines: Vec<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStart {
    /// The description of the simulated cluster, in the scenario language. It may span several lines. Examples are
    /// `sandbox` and `one-broker,quiet`.
    pub scenario: Text,
    /// The number that determines every random choice, such as which broker leads.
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
    /// For each former step in order, the name of the step that continues it.
    pub steps: Option<Vec<Text>>,
    /// The former scenario, if it differs. A directed or merged lesson never resumes it.
    pub scenario: Option<Text>,
    /// The former seed, if it differs.
    pub seed: Option<u64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawStep {
    /// Names its section in `en.md`: `## step.NAME: Heading`.
    pub name: Text,
    /// `observe`, `predict`, `play`, `explain` or `act`.
    pub kind: Text,
    /// The name of the question in `quiz.toml` that this step asks. Only for a `predict` step, in which the learner
    /// predicts what the cluster will do.
    pub quiz: Option<Text>,
    /// The condition that ends the step's run, within 60 simulated seconds. It may use `[facts]`, but not `[live]`
    /// values.
    pub done: Option<Text>,
    /// Commands offered as buttons beside the lesson's text, because the diagram has no button for them. Used only in
    /// an `act` step, where the learner acts on the cluster.
    #[serde(default)]
    pub offer: Vec<Text>,
    /// The partition that the step's text refers to, such as `orders-0`, which the page shows enlarged.
    pub about: Option<Text>,
    /// Accepted for earlier formats, and has no effect.
    #[serde(default)]
    pub show: Vec<Text>,
    /// The scene of questions and of steps without rows, from this step on. In a directed lesson, the default is
    /// `flow`.
    pub scene: Option<Text>,
    /// The parts of the scene to emphasize.
    #[serde(default)]
    pub highlight: Vec<Text>,
    /// The commands that carry out this lesson step, such as `kill {leader}`. In an `observe` step, the learner presses
    /// one button to run them all. In an `act` step, the learner performs each of them by hand.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// The playback speed, from 1 to 10 times real time.
    pub speed: Option<u32>,
    /// The name of a snippet in `[code]` to show. It needs `line`.
    pub code: Option<Text>,
    /// Text that occurs on exactly one line of the snippet, which is highlighted.
    pub line: Option<Text>,
    /// In earlier formats, the section `## diagram.NAME` that is drawn beside the scene.
    pub diagram: Option<Text>,
    /// The rows of the picture, from top to bottom. If the first step has any, the lesson is directed.
    #[serde(default)]
    pub subject: Vec<Text>,
    /// The rows in which **Show me** plays the step's `quiz`. They may use its values. The default is the `subject` of
    /// the step with the most similar actions, without its declared rows.
    #[serde(default)]
    pub show_me: Vec<Text>,
    /// The offsets to mark: `committed:GROUP`, `position:CONSUMER`, `share-start:GROUP`, `high-watermark`,
    /// `last-stable-offset`, `log-start` or `log-end`. With `was:` before it, a pin that has moved also stays drawn
    /// where it was at the premise.
    #[serde(default)]
    pub pins: Vec<Text>,
    /// A text under the records: `batch`, `segment`, `disk`, `producer`, `epoch`, `transaction` or `header:NAME`.
    pub stamp: Option<Text>,
    /// An expression for the first and last offset to draw, such as `'[5, 9]'`.
    pub offsets: Option<Text>,
    /// Actions and waits that run before the step is shown. The state that they lead to is the step's premise.
    #[serde(default)]
    pub prepare: Vec<Text>,
    /// The ID of the row on which the step's button stands.
    pub control: Option<Text>,
    /// Short texts in the picture.
    #[serde(default, rename = "callout")]
    pub callouts: Vec<RawCallout>,
    /// The options of a prediction, of which exactly one must hold at the end.
    #[serde(default, rename = "option")]
    pub options: Vec<RawNamed>,
    /// The option that the text treats as correct. The check fails if the run disagrees.
    pub right: Option<Text>,
    /// The controls of a `play` step.
    #[serde(default, rename = "knob")]
    pub knobs: Vec<RawKnob>,
    /// Text that each try appends to the scenario, with knobs as placeholders.
    pub setting: Option<Text>,
    /// The condition that a try must meet.
    pub target: Option<Text>,
    /// The values in the table of tries.
    #[serde(default, rename = "figure")]
    pub figures: Vec<RawNamed>,
    /// The replies to a try. The first that holds is shown, so the last has no condition.
    #[serde(default, rename = "reply")]
    pub replies: Vec<RawNamed>,
}

impl RawLesson {
    pub(crate) fn is_directed(&self) -> bool {
        self.steps.first().is_some_and(|step| !step.subject.is_empty())
    }

    pub(crate) fn has_scenes(&self) -> bool {
        self.is_directed() || self.steps.first().is_some_and(|first| first.scene.is_some())
    }
}

impl RawStep {
    /// Whether the learner writes an alert rule in this step.
    pub(crate) fn has_alert(&self) -> bool {
        self.kind.get_ref() == "act" && matches!(&self.lines[..], [line] if line.get_ref().starts_with("alert "))
    }

    /// Returns the step's kind for the learner's own cluster. A directed prediction runs its lines there, as an `observe`
    /// step does, and a free step leaves it alone.
    pub(crate) fn engine_kind(&self) -> &str {
        match self.kind.get_ref().as_str() {
            "predict" if !self.options.is_empty() => "observe",
            "play" if !self.subject.is_empty() => "explain",
            kind => kind,
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawWhatIf {
    /// Commands, such as `wait 15s`, shared by the two simulation runs that the lesson's summary compares. They follow
    /// each run's own commands.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// The two runs.
    #[serde(default, rename = "run")]
    pub runs: Vec<RawRun>,
    /// The values to compare.
    #[serde(default, rename = "figure")]
    pub figures: Vec<RawFigure>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawRun {
    /// The label of its line in `## what-if`.
    pub name: Text,
    /// Text to append to the scenario.
    pub setting: Option<Text>,
    /// Actions and waits that run before the shared ones.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawFigure {
    /// The label of its line in `## what-if`.
    pub name: Text,
    /// An expression that is evaluated at the end of each run.
    pub value: Text,
    /// Whether to show the highest value during the run instead.
    #[serde(default)]
    pub peak: bool,
    /// `ms` formats the value as a duration.
    pub unit: Option<Text>,
    /// `lower` or `higher`.
    pub better: Option<Text>,
    /// The run that has the better value, which the check verifies.
    pub favours: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawGoal {
    /// Names its section in `en.md`: `## goal.NAME: Text`.
    pub name: Text,
    /// The condition under which the goal is met.
    pub is: Text,
    /// A condition on the cluster that, when true, means that the learner can no longer meet this goal in the current
    /// attempt. The paragraphs of the goal's section then say which event broke it, using `[live]` values.
    pub broken: Option<Text>,
    /// Accepted for earlier formats, and has no effect.
    pub offer: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawScript {
    /// Identifies the script in messages.
    pub name: String,
    /// Set if these commands are a deliberately wrong solution, to test the lesson's goals. Names the first goal that
    /// must stay unmet.
    pub fails: Option<Text>,
    /// The actions and waits.
    #[serde(rename = "do")]
    pub lines: Vec<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawQuizzes {
    /// The questions.
    #[serde(default, rename = "quiz")]
    pub quizzes: Vec<RawQuiz>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawQuiz {
    /// Names its section in `en.md`: `## quiz.NAME: Question`.
    pub name: Text,
    /// The subject in a few words, such as `leader election`. Search and reviews use it.
    pub concept: String,
    /// The question's difficulty: `B` (beginner), `I` (intermediate) or `A` (advanced).
    pub level: Text,
    /// The point in the lesson at which the question is asked: `start` (the default) or `end`.
    #[serde(default)]
    pub at: Option<Text>,
    /// The job interview questions that this quiz question fully covers, by their IDs in `asked.md`. Partly covered
    /// ones go in `touches`.
    #[serde(default)]
    pub covers: Vec<Text>,
    /// The IDs of the interview questions that it covers in part. An interview avoids asking both.
    #[serde(default)]
    pub touches: Vec<Text>,
    /// The condition that the cluster must meet for the question to be asked. The section `quiz.NAME.when` of `en.md`
    /// describes it to the learner.
    #[serde(default)]
    pub when: Option<Text>,
    /// The quiz question's random variables. Maps each variable name to an expression that yields a list. Each time the
    /// question is asked, the variable gets a random element of that list.
    #[serde(default)]
    pub draw: SortedMap<String, Text>,
    /// The quiz question's `let` table: named expressions that are evaluated before its commands run. They may use the
    /// cluster's state and the random variables of the `draw` table.
    #[serde(default, rename = "let")]
    pub lets: SortedMap<String, Text>,
    /// The commands that the quiz question asks about, such as `kill {leader}`. They are run on a copy of the
    /// simulation to find the correct answer.
    #[serde(default, rename = "do")]
    pub lines: Vec<Text>,
    /// A changed cluster setting, such as `rf=2` (replication factor 2), with which a practice interview asks this
    /// question a second time. The lesson's text describes the change in its section `quiz.NAME.follow`.
    pub follow: Option<Text>,
    /// The observations that support the answer. The section `quiz.NAME.evidence` has a sentence for each.
    #[serde(default)]
    pub evidence: Vec<Text>,
    /// An expression for the correct answer, evaluated after the question's commands have run on a copy of the
    /// simulation.
    ///
    /// If it is absent, the answer options define what is correct. An option is then correct if its `holds` condition
    /// is true. In an ordering question, the options' `at` times give the correct order.
    pub answer: Option<Text>,
    /// The value that the explanation implies for `answer`. The check fails if the run disagrees.
    pub expects: Option<Text>,
    /// The answer format: `one` (single choice, the default), `many` (multiple choice), `number`, `order` (sort
    /// events), `stage` (select a node in the diagram) or `words` (free text).
    #[serde(default)]
    pub kind: Option<Text>,
    /// The form of `kind = "many"` in release 0.1.0.
    #[serde(default)]
    pub many: bool,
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
    /// The options. Each has a line `- NAME: Text | Why it is right or wrong` in the question's section.
    #[serde(default, rename = "option")]
    pub options: Vec<RawOption>,
    /// The reference for an answer that no cluster can compute, as on Kafka's history or a bug in `code`. It replaces
    /// `do` and `pinned`. Options have `holds = 'true'` or `'false'`, and the page says that the answer was not
    /// computed.
    pub source: Option<String>,
    /// One case that was verified on Apache Kafka, with which the check compares the simulator's answer.
    pub pinned: Option<RawPinned>,
    /// Only for the questions in `lessons/cluster-quiz`.
    pub cluster: Option<RawUsage>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawOption {
    /// The label of its line in the question's section.
    pub name: Text,
    /// An expression that computes a wrong answer to offer as this option, typically one that follows from a
    /// misconception. The expression is evaluated on the cluster before the question's commands run.
    pub value: Option<Text>,
    /// A condition on the cluster that makes this answer option correct. It is evaluated after the question's commands
    /// have run.
    pub holds: Option<Text>,
    /// For a question that asks to put events in order: an expression for the time at which this option's event
    /// happens.
    pub at: Option<Text>,
    /// A condition on the cluster that must be true for this answer option to be shown. It ensures that the option's
    /// text is accurate, for example that a partition which the text calls "the emptiest" really is.
    pub claims: Option<Text>,
    /// Accepted for earlier formats, and never shown.
    #[serde(rename = "because")]
    _because: Option<String>,
}

/// A reference case for a quiz question: one situation that was also tried on Apache Kafka, and the answer found there.
/// The simulator's answer is checked against it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawPinned {
    /// A condition that holds when the simulated situation is the one that was tested on real Apache Kafka. Only then
    /// is the simulator's answer to the quiz question compared with Kafka's.
    #[serde(rename = "where")]
    pub is_where: Text,
    /// The options that were correct on Apache Kafka. For an ordering question, they are in order.
    pub right: Vec<Text>,
    /// The text of the correct option according to the experiment on Apache Kafka, such as `Broker 2`. The text that
    /// the simulator computes must match it.
    pub text: Option<String>,
    /// How Apache Kafka was queried, and in which release.
    pub asked: String,
    /// What Apache Kafka returned.
    pub said: String,
}
