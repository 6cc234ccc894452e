//! The goal language: expressions for a lesson's goals and questions, evaluated over views and events.
//!
//! An expression sees only [`lab_runtime::view::ClusterView`] and [`lab_runtime::trace::Event`], so the same goal works in the
//! simulator and on real processes. The module is in this crate, rather than with the lessons, because its names mirror
//! `view` and `trace`: renaming a field there causes a compile error here.
//!
//! ```text
//! ever(LeaderElected{kind: isr}) && lost(acks=all) == 0
//! now(t("orders").p(0).r(leader).leo >= 3)          # `leader` is a variable of the lesson
//! between(BrokerStop{graceful: true}, LeaderElected{}) < between(Killed{}, LeaderElected{})
//! [b for b in t("orders").p(0).isr if b != dead]
//! len(group("billing").members) == 5 && group("billing").owner("orders", 0) != none
//! ```
//!
//! Suggested reading order: `expr` (the syntax tree), `parse` (the parser), `properties` and `functions` (the
//! built-ins), `names` (name checking), `facts` (events under their lesson names), `evidence` (the observed history)
//! and `eval`.

mod eval;
mod events;
mod evidence;
mod expr;
mod facts;
mod functions;
mod groups;
mod limits;
mod metrics;
mod names;
mod observed;
mod parse;
mod paths;
mod pipelines;
mod properties;
mod quiescence;
mod records;
mod security;
mod shares;
mod stored;
mod value;
mod vocabulary;

pub use eval::{Scope, event_fields, occurrences};
pub use evidence::{Evidence, Learner};
pub use expr::Expr;
pub use facts::Fact;
pub use groups::{committed as committed_offset, lag as consumer_lag, owner as partition_owner};
pub(crate) use names::closest;
pub use observed::{ObservedEvent, ObservedRecord};
pub use records::ProcessingAnomaly;
use thiserror::Error;
pub use value::Value;
pub use vocabulary::{Words, vocabulary};

/// An error in an expression: its position, the problem and a hint for fixing it.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{problem}; {cure}")]
pub struct GoalError {
    /// The position of the error, as a byte offset into the expression's text.
    pub at: usize,
    pub problem: String,
    pub cure: String,
}

impl GoalError {
    pub(crate) fn new(at: usize, problem: impl Into<String>, cure: impl Into<String>) -> Self {
        Self { at, problem: problem.into(), cure: cure.into() }
    }
}
