//! The history checker: the project's one definition of a lost, duplicated or reordered record.
//!
//! A caller describes what clients and logs did as plain [`Operation`]s, and the [`Checker`] returns [`Anomaly`]s. It
//! knows nothing about brokers, disks or traces, so the operations may come from a simulation or from real programs. It
//! reports what happened, and leaves it to the caller to decide which guarantees applied.
//!
//! ```
//! use lab_history::{Checker, Kind, Operation, Position, RecordId, Sink};
//!
//! let [paid, unpaid] = [0, 1].map(|sequence| RecordId { source: 7, sequence });
//! let mut checker = Checker::default();
//! for record in [paid, unpaid] {
//!     checker.apply(Operation::Send { record, transaction: None });
//! }
//! for _ in 0..2 {
//!     checker.apply(Operation::Process { reader: 0, record: paid, at: Position::UNKNOWN });
//! }
//! checker.apply(Operation::Expect { sink: Sink::Processed(0), is_final: true });
//! let found: Vec<_> = checker.anomalies().iter().map(|it| (it.kind, it.record)).collect();
//! assert_eq!(found, [(Kind::Duplicated, paid), (Kind::Lost, unpaid)]);
//! ```
#![forbid(unsafe_code)]

mod anomaly;
mod operation;

mod checker;
mod report;

mod acknowledged;
mod arrivals;

mod numbering;
#[doc(hidden)]
pub mod shared_map;

#[cfg(test)]
mod tests;

pub use self::{
    anomaly::{Anomaly, Kind},
    checker::Checker,
    numbering::Numbering,
    operation::{Log, Operation, PartitionId, Position, RecordId, Records, Sink},
};
