//! The differences between the lab and Apache Kafka 4.4.0. The page and `docs/reference/differences.md` show these
//! lists.
//!
//! A change that introduces a simplification must add an entry here, and a change that removes one must delete its
//! entry.

mod list;

use std::sync::OnceLock;

use lab_protocol::wire::api::ApiKey;
use lab_runtime::machine::Listener;

pub(crate) use self::list::SIMPLIFICATIONS;

/// One documented way in which Kafka Lab behaves differently from Apache Kafka.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Simplification {
    pub area: Area,
    /// The description of the difference: what Kafka Lab does, and what Apache Kafka does instead.
    pub text: &'static str,
    pub cause: Cause,
}

/// Why a difference exists. A bug of the lab is not among the causes: it is fixed instead of listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Choice,
    KafkaBug,
    NotBuilt,
}

impl Cause {
    pub const ALL: [Self; 3] = [Self::Choice, Self::KafkaBug, Self::NotBuilt];

    /// The name in the lists of differences, and in `known_differences.txt`.
    pub fn title(self) -> &'static str {
        match self {
            Self::Choice => "Choice",
            Self::KafkaBug => "Kafka's bug",
            Self::NotBuilt => "Not built",
        }
    }

    pub fn meaning(self) -> &'static str {
        match self {
            Self::Choice => "The lab differs on purpose, to be simpler, safer or deterministic.",
            Self::KafkaBug => "Kafka fails, hangs or gives a wrong result, and the lab does not imitate that.",
            Self::NotBuilt => "The lab lacks all or part of the feature.",
        }
    }
}

/// One way in which the lab's responses differ from Apache Kafka's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResponseDifference {
    /// The names of the APIs or tools, separated by commas.
    pub apis: String,
    pub text: &'static str,
    pub cause: Cause,
    /// Whether `cargo xtask compare` recognizes this difference in responses. If not, it avoids or ignores the case,
    /// and so would not notice if the description became wrong.
    pub is_compared: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Area {
    Quorum,
    Controller,
    Broker,
    Replication,
    Clients,
    Configuration,
    /// Apache Kafka features that Kafka Lab does not implement.
    Missing,
}

impl Area {
    pub const ALL: [Self; 7] = [
        Self::Quorum,
        Self::Controller,
        Self::Broker,
        Self::Replication,
        Self::Clients,
        Self::Configuration,
        Self::Missing,
    ];

    pub fn title(self) -> &'static str {
        match self {
            Self::Quorum => "The quorum",
            Self::Controller => "The controller",
            Self::Broker => "Brokers",
            Self::Replication => "Replication and logs",
            Self::Clients => "The lab's own clients",
            Self::Configuration => "Configuration",
            Self::Missing => "Not implemented",
        }
    }
}

/// Returns the documented differences from Apache Kafka in `area`, in order.
pub fn in_area(area: Area) -> impl Iterator<Item = &'static Simplification> {
    SIMPLIFICATIONS.iter().filter(move |s| s.area == area)
}

/// Returns the known differences between the lab's and Kafka's responses. Reads the same table as `cargo xtask compare`.
pub fn response_differences() -> &'static [ResponseDifference] {
    static MERGED: OnceLock<Vec<ResponseDifference>> = OnceLock::new();
    MERGED.get_or_init(|| merge_rows(KNOWN_DIFFERENCES))
}

/// Parses `known_differences.txt`. Merges adjacent rows with the same description, and drops qualifiers such as the
/// `:no-id` in `Fetch:no-id`. Panics on a malformed row.
fn merge_rows(table: &'static str) -> Vec<ResponseDifference> {
    let rows = table.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let rows: Vec<Vec<&str>> = rows.map(|row| row.split('|').map(str::trim).collect()).collect();
    let merged = rows.chunk_by(|a, b| a.last() == b.last()).map(|same| {
        let [_, ref patterns @ .., cause, text] = same[0][..] else { panic!("too few columns: {:?}", same[0]) };
        let cause = Cause::ALL.into_iter().find(|known| known.title() == cause).expect("every row names a cause");
        let names = same.iter().flat_map(|row| row[0].split_whitespace());
        let mut apis: Vec<&str> = names.filter_map(|name| name.split(':').next()).collect();
        apis.dedup();
        ResponseDifference { apis: apis.join(", "), text, cause, is_compared: !patterns.is_empty() }
    });
    merged.collect()
}

const KNOWN_DIFFERENCES: &str = include_str!("known_differences.txt");

/// Returns the name and version range of each API that Kafka Lab advertises on this kind of listener, such as `Fetch
/// 4-18`. The list comes from the table that the server itself uses.
pub fn served(listener: Listener) -> Vec<String> {
    let name = |(key, versions): (ApiKey, std::ops::RangeInclusive<i16>)| {
        format!("{key:?} {}-{}", versions.start(), versions.end())
    };
    ApiKey::all_advertised(listener).map(name).collect()
}

#[cfg(test)]
mod tests;
