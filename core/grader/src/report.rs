//! The result of a run, which `--json` prints, `--report` stores and the page draws.
//!
//! The doc comments of the types become `docs/reference/reports.md`.

use serde::{Deserialize, Serialize};

/// The version of the report's format. Fields may be added without changing it.
pub const FORMAT: u32 = 1;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// No violation was found, and the evidence suffices.
    Passed,
    /// A violation was found.
    Failed,
    /// No violation was found, but the round lacks the evidence for a pass, for example because its fault never fired.
    #[default]
    Inconclusive,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The version of this format, which is 1. Fields may be added without changing it.
    pub format: u32,
    /// The challenge's name, or `chaos`.
    pub challenge: String,
    /// The seed that determined the run's random choices.
    pub seed: u64,
    /// `failed` if any round failed, or else `inconclusive` if any round was or none ran, and otherwise `passed`.
    pub verdict: Verdict,
    /// Whether every round of the challenge was selected. Only then does a pass count as solving it.
    pub complete: bool,
    /// The graded command as shell text. It is empty for a run in the browser.
    pub command: String,
    /// The options of a `chaos` run as shell text, including its seed.
    #[serde(default)]
    pub options: String,
    /// The result of each round.
    pub rounds: Vec<RoundReport>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RoundReport {
    /// The round's name, such as `baseline`.
    pub name: String,
    /// The property that a pass shows, such as "Survives a lost response".
    pub title: String,
    /// The round's result.
    pub verdict: Verdict,
    /// One sentence on the outcome: what was checked, the first violation, or why the round is inconclusive.
    pub summary: String,
    /// The guarantees that the program broke.
    pub violations: Vec<Violation>,
    /// Sentences shown with the verdict, which give a measurement or name something that the grader could not judge.
    pub notes: Vec<String>,
    /// How long the round took.
    pub duration_ms: u64,
    /// The round's input, in the order in which it was written.
    pub records: Vec<RecordRow>,
    /// What happened, in order of time.
    pub events: Vec<Event>,
    /// The last lines that the program printed.
    pub output: String,
    /// The lines that the program printed around the first violation, each after its time.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub output_at_violation: String,
    /// The faults that `chaos` injected, in order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FiredFault>,
    /// The fewest faults with which `chaos` saw the same violation again, if it looked for them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shrunk: Option<Vec<String>>,
    /// For `chaos`, the faults that need another run of the program. They are not part of the file.
    #[serde(skip)]
    pub remainder: Option<crate::Remainder>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FiredFault {
    /// The name that `--fault` takes.
    pub name: String,
    /// The time since the round began.
    pub at_ms: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Violation {
    /// `lost`, `duplicated`, `reordered`, `unexpected`, `stalled`, or a kind of the challenge's own.
    pub kind: String,
    /// The name of the first affected record, if the violation is about records.
    pub record: Option<String>,
    /// The indexes in the round's `records` of all affected records, starting with `record`.
    pub affected: Vec<usize>,
    /// One sentence, such as "order-7303 was never processed, and neither were 4 other records".
    pub summary: String,
    /// The few events that explain the violation, in order of time.
    pub steps: Vec<Step>,
    /// Whether only a time limit was missed, which an overloaded machine can cause too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_time_limit: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Step {
    /// An index in the round's `events`.
    pub event: usize,
    /// What happened in this step.
    pub text: String,
    /// The rule of Kafka that makes this step matter. It may be empty.
    pub note: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordRow {
    /// A short name, such as `order-7303`.
    pub name: String,
    /// The record's key.
    pub key: String,
    /// Where the record is stored: in the input topic, or else where its first copy is.
    pub at: Option<Place>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub topic: String,
    pub partition: i32,
    pub offset: i64,
}

/// A participant, which the page draws as one swimlane.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lane {
    #[default]
    Kafka,
    /// The program with this `KAFKA_LAB_INSTANCE`.
    Instance(u32),
    /// The HTTP endpoint outside Kafka.
    Endpoint,
    /// The Schema Registry.
    Registry,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Event {
    /// The time since the round began.
    pub at_ms: u64,
    pub kind: EventKind,
    /// The participant that acted, or the sender of a request or a response.
    pub lane: Lane,
    /// The receiver, if the event is a request or a response.
    pub to: Option<Lane>,
    /// Two or three words, such as "Offset commit 43".
    pub label: String,
    /// One sentence.
    pub text: String,
    /// The indexes in the round's `records` of the records that the event concerns.
    pub records: Vec<usize>,
    /// The committed offset of a commit, or the first offset of a fetch, an append or a resumed position.
    pub at: Option<Place>,
    /// The index of the earlier event that led to this one.
    pub cause: Option<usize>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EventKind {
    /// The grader wrote input records.
    Input,
    /// The instance was started.
    Started,
    /// The instance's process ended.
    Exited,
    /// The grader sent SIGKILL. The instance is down until its next start.
    Killed,
    /// The grader sent SIGTERM.
    Terminated,
    /// The grader paused the instance.
    Paused,
    /// The grader resumed the instance.
    Resumed,
    /// The instance received an assignment from its group.
    Assigned,
    /// The instance left its group, or was removed from it.
    Left,
    /// The instance was told the committed offset at which to resume.
    Position,
    /// The instance fetched records.
    Fetched,
    /// A broker appended records from the instance.
    Produced,
    /// An offset commit took effect.
    Committed,
    /// The instance committed a transaction.
    Transaction,
    /// The instance or Kafka aborted a transaction.
    Aborted,
    /// The endpoint recorded a POST.
    Effect,
    /// A broker responded with an error.
    Rejected,
    /// An injected fault other than a signal, such as a held request or a killed broker.
    Fault,
    /// The instance sent a request to the Schema Registry.
    Lookup,
    /// Anything else, such as a session that the grader expired early.
    #[default]
    #[serde(other)]
    Note,
}

impl RoundReport {
    /// Whether the round failed for nothing but time limits.
    pub fn only_missed_time_limits(&self) -> bool {
        self.verdict == Verdict::Failed && self.violations.iter().all(|violation| violation.is_time_limit)
    }

    /// Withdraws a failure that an overloaded machine may have caused.
    pub fn excuse_overload(&mut self) {
        if self.only_missed_time_limits() {
            self.verdict = Verdict::Inconclusive;
            self.summary = format!("The machine was too busy to judge a time limit. {}", self.summary);
            self.violations.clear();
        }
    }
}

impl Report {
    pub fn new(challenge: &str, seed: u64, complete: bool, command: String, rounds: Vec<RoundReport>) -> Self {
        let any = |verdict| rounds.iter().any(|round| round.verdict == verdict);
        let verdict = [Verdict::Failed, Verdict::Inconclusive, Verdict::Passed].into_iter().find(|it| any(*it));
        let verdict = verdict.unwrap_or_default();
        Self {
            format: FORMAT,
            challenge: challenge.into(),
            seed,
            verdict,
            complete,
            command,
            options: String::new(),
            rounds,
        }
    }
}
