//! Break my settings: finds the fewest faults that lose, duplicate, reorder or block a record, and the smallest repair.
//!
//! Every finding is a simulated run. [`search`] runs each [`Plan`] under the user's settings, lets the history checker count
//! the harms, and compares them with those of the recommended settings. No table says which setting causes which harm.
#![forbid(unsafe_code)]

mod plan;
mod scenario;

mod judge;
mod run;

mod narrative;
mod repair;
mod report;
mod search;
mod verdict;

pub mod link;
pub mod shown;
pub mod text;

pub use self::{
    judge::{Harm, HarmKind, Measures, Place, Row},
    plan::{MAX_FAULTS, Plan},
    report::{Change, Finding, NarrativeLine, Repair, Report},
    run::SEED,
    search::{Threads, search},
    verdict::{Edit, Verdict, edits, gap_name, is_name},
};
