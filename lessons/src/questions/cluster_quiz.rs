//! Questions about any cluster at any moment, from the bank of templates in `lessons/cluster-quiz`.
//!
//! The cluster's diagnosis selects a chain of questions: why it happened, what follows, and the repair with its price.
//! General kinds of question come after it.
//!
//! Each template derives its `outcome` from the cluster's state, by the rule that its explanation teaches. Forks confirm
//! a prediction about a simulated cluster, and a [`Trial`] decides one about a real cluster.

mod audit;
mod case;
pub(crate) mod chain;
mod client;
mod fault;
mod group;
mod history;
pub(crate) mod premise;
mod probe;
mod selection;
pub(crate) mod subject;
mod trial;

use std::{collections::BTreeMap, path::Path};

use lab_common::id::TopicPartition;
use lab_diagnosis::status::Diagnosis;
use lab_runtime::view::ClusterView;
use lab_sim::{goal::Value, sim::World};

pub use self::{
    audit::{Finding, audit, survey},
    case::SkipReason,
    chain::{item_of, pose_item, replacement},
    history::{History, Step},
    selection::next_question,
    trial::{Status, Trial},
};
use crate::{
    course::library::LessonFiles,
    format::{diagnostic::Diagnostic, model::Lesson},
    questions::{focus::Focus, quiz::Question},
};

/// The name under which the library loads the bank.
pub const NAME: &str = "cluster";

#[derive(Clone, Copy)]
pub enum Cluster<'a> {
    Simulated(&'a World),
    /// A cluster of `kafka-lab up`, on which the learner can perform faults.
    Real(&'a ClusterView),
    /// A read-only cluster, of which only what Kafka's APIs show is known.
    Attached(&'a ClusterView),
}

/// The preferences by which a question is selected.
#[derive(Clone, Debug, Default)]
pub struct Preferences {
    pub seed: u64,
    /// The urgency of each concept that is due for review.
    pub due: BTreeMap<String, u32>,
    /// Without the cluster's diagnosis, only general kinds of question are asked.
    pub diagnosis: Option<Diagnosis>,
    /// The only kind to ask. With the same cluster and seed, it gives the same question as when it was selected freely.
    pub kind: Option<String>,
}

/// A question, and its relation to the cluster.
#[derive(Clone)]
pub struct PosedQuestion {
    pub question: Question,
    pub about: Option<TopicPartition>,
    pub focus: Focus,
    pub target: Option<Target>,
    /// Set for a prediction about a real cluster, whose right option is provisional until the trial is decided.
    pub trial: Option<Trial>,
    /// The name of the lesson that teaches the outcome.
    pub lesson: String,
    /// A number, or the name of the right option.
    pub outcome: Value,
}

/// The meaning of the options' `number`, if they can be pressed in the picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    Node,
    /// An offset of [`PosedQuestion::about`].
    Offset,
}

/// Reads the bank and its parts from `directory`. An error quotes its line, because the parts' files are joined.
pub fn read_bank(directory: &Path) -> Result<Lesson, String> {
    let texts =
        lab_catalog::files::read_parts(directory).map_err(|error| format!("{}: {error}", directory.display()))?;
    let files = LessonFiles::of(NAME.into(), texts);

    let describe = |it: &Diagnostic| {
        let text = match it.file.rsplit('/').next() {
            Some("lesson.toml") => files.lesson,
            Some("quiz.toml") => files.quiz,
            _ => files.words,
        };
        let line = text.lines().nth(it.line.saturating_sub(1)).unwrap_or_default();
        format!("{}: {}; {}\n    {line}\n", it.file, it.problem, it.cure)
    };
    Lesson::read(&files).map_err(|errors| errors.iter().map(describe).collect())
}

/// Returns the name of the lesson that teaches `kind`, or an empty string for an unknown kind.
pub fn lesson_of<'a>(bank: &'a Lesson, kind: &str) -> &'a str {
    bank.kind(bank.current_name(kind)).map_or("", |(_, usage)| &usage.lesson)
}
