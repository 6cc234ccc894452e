//! A deterministic discrete-event simulator for Kafka, with a single seed, injectable network and disk faults, and a
//! recorded history.
//!
//! Start with `scenario` (the cluster's definition), `world` (the event loop), `network`, `session` and `timeline`
//! (saving, sharing and rewinding a run), `check` (invariants) and `fuzz` (the search for violations).

mod action;
pub mod check;
pub mod compare;
mod console;
mod damage;
mod disks;
pub mod facts;
pub mod fuzz;
mod history;
mod interface;
mod limits;
mod network;
mod node;
mod observed;
mod outcome;
mod page_cache;
mod paths;
mod perform;
mod process;
mod quorum;
pub mod reach;
mod scenario;
pub mod script;
mod session;
pub mod survival;
mod tally;
pub mod timeline;
mod transactions;
pub mod trial;
mod view;
mod what_if;
mod world;

pub use action::{
    ACTION_HELP, client_names, node_named, parse_action, print_action, read_action, read_action_in, split_actions,
    unescape, write_action,
};
pub use history::History;
use lab_runtime::trace::Event;
pub use outcome::{MEASURES, Measure, Outcome};
pub use page_cache::StoredRecord;
pub use scenario::{
    Choice, Draft, GroupSpec, Line, Load, Scenario, ScenarioError, TopicSpec, Traffic, broker_endpoint, scenarios,
    settings, write,
};
pub(crate) use scenario::{controller_endpoint, parse_node, starts};
pub use session::{LinkError, Session};
pub use what_if::WhatIf;
pub use world::{ExternalResponse, Halt, World};

/// Whether a trace event is shown by default. Routine background activity, such as heartbeats and empty fetches, is
/// hidden.
pub fn visible(event: &Event) -> bool {
    !event.kind.is_background()
}

/// Whether a trace event is significant enough for a user to skip to it on the timeline, such as a fault, an election,
/// an ISR change or an error.
pub fn interesting(event: &Event) -> bool {
    event.kind.is_interesting()
}
