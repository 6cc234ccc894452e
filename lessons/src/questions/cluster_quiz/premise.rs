//! What a kind of question assumes about its group. A fork confirms a key, but not what the sentence takes for granted.

use lab_runtime::view::GroupType;
use lab_sim::goal::Value;
use serde::Deserialize;

use crate::format::fill::Variables;

/// The variables that name a group or one of its consumers. A question that shows one needs a [`Premise`].
pub(crate) const NAMING_VARIABLES: [&str; 5] =
    ["{group_name}", "{reader_group_name}", "{reader_label}", "{reader_name}", "{owner}"];

/// The groups to which a kind of question applies. Both lists are empty for a kind that concerns no group.
#[derive(Clone, Debug)]
pub(crate) struct Premise {
    pub groups: Vec<Membership>,
    pub roles: Vec<Role>,
}

/// The type of a consumer's group.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Membership {
    Classic,
    Consumer,
    Share,
    Streams,
    /// The consumer uses `assign()`, or no coordinator knows its group.
    Standalone,
}

/// What a group or a standalone consumer does with a partition.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    /// The partition is its input.
    Reads,
    /// The partition is only its output or its changelog.
    Writes,
}

impl Premise {
    /// Whether the subject with these `variables` has one of the types and one of the roles.
    pub(crate) fn holds(&self, variables: &Variables) -> bool {
        let is = |variable: &str, name: &'static str| variables.0.get(variable) == Some(&Value::from(name));
        self.groups.is_empty()
            || self.groups.iter().any(|it| is("group_type", it.name()))
                && self.roles.iter().any(|it| is("group_role", it.name()))
    }
}

impl Membership {
    /// Returns the value of the variable `group_type`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Classic => GroupType::Classic.name(),
            Self::Consumer => GroupType::Consumer.name(),
            Self::Share => GroupType::Share.name(),
            Self::Streams => GroupType::Streams.name(),
            Self::Standalone => "standalone",
        }
    }
}

impl Role {
    /// Returns the value of the variable `group_role`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Reads => "reads",
            Self::Writes => "writes",
        }
    }
}
