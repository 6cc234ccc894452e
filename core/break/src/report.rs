//! The result of a search.

use lab_common::time::Time;
use lab_settings::{Key, Value};
use serde::{Deserialize, Serialize};

use crate::{Harm, Measures, Plan};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub max_faults: u32,
    /// The number of plans that apply, and of those that have run under the user's settings.
    pub plans: usize,
    pub plans_run: usize,
    /// The number of simulations so far, including those of repairs.
    pub runs: usize,
    pub is_complete: bool,
    /// The most likely and the worst first. Until the report is complete, a finding may lack its repair.
    pub findings: Vec<Finding>,
    /// The harms that the recommended settings suffer too.
    pub limits: Vec<Finding>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The name of its [`Plan`].
    pub plan: String,
    /// The indexes of the subjects that have this harm and this repair. The run is that of the first.
    pub subjects: Vec<usize>,
    pub harm: Harm,
    pub measures: Measures,
    /// With the seed [`SEED`](crate::SEED), this replays it.
    pub scenario: String,
    /// What happens, ending with the harm.
    pub narrative: Vec<NarrativeLine>,
    pub repair: Option<Repair>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NarrativeLine {
    pub at: Time,
    pub text: String,
    /// Whether it is one of the plan's actions, rather than their effect.
    pub is_action: bool,
}

/// The fewest changes that remove a finding, and make no plan end worse.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repair {
    pub changes: Vec<Change>,
    /// The same plan under the changed settings.
    pub scenario: String,
    pub measures: Measures,
    pub narrative: Vec<NarrativeLine>,
    /// The indexes of the other findings that it removes.
    pub also_removes: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub key: Key,
    pub from: Value,
    pub to: Value,
}

impl Finding {
    /// Returns the name by which a user accepts it, such as `new-group:lost`.
    pub fn name(&self) -> String {
        format!("{}:{}", self.plan, <&str>::from(self.harm.kind))
    }

    pub fn plan(&self) -> &'static Plan {
        Plan::named(&self.plan).expect("a finding comes from a plan")
    }
}
