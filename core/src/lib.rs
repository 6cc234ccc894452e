//! Kafka as deterministic state machines, and a simulator that runs them. ARCHITECTURE.md describes the crates behind
//! this facade.
//!
//! Start with [`sim::World`], which runs a cluster. The manual's page "The Rust API" says which items later releases
//! keep.
#![forbid(unsafe_code)]

#[doc(inline)]
pub use lab_common::{id, time};
#[doc(inline)]
pub use lab_runtime::{command, trace, view};

/// Describes a simulated cluster, runs it, and shares the run as a link.
pub mod sim {
    #[doc(inline)]
    pub use lab_sim::sim::{Halt, History, LinkError, Scenario, ScenarioError, Session, World};
}

/// Conditions on the views and events of a run.
pub mod goal {
    #[doc(inline)]
    pub use lab_sim::goal::{Evidence, Expr, Fact, GoalError, Learner, ProcessingAnomaly, Scope, Value};
}

/// Runs the examples of the manual's page on this API as doc tests.
#[cfg(doctest)]
#[doc = include_str!("../../docs/test/rust-api.md")]
struct Manual;
