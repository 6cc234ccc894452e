//! Background jobs: long-running work as pure functions of owned input, so that `handle` never blocks and heartbeats
//! are sent on time.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_protocol::{security::Secret, wire::batch::Codecs};
use lab_storage::log::{
    cleaner::work::{Work, WorkResult, run_work},
    rejection::Rejection,
    validator::{RecordRules, ValidBatch, validate_with},
};
use serde::{Deserialize, Serialize};

/// A long computation that a state machine hands to its driver to avoid blocking. The native driver runs it on a thread
/// pool. The simulator runs it synchronously and delivers the result after a simulated delay.
#[derive(Clone, Debug, PartialEq)]
pub enum Job {
    /// Decompresses each batch, validates its records as `LogValidator` does, and recompresses them if the topic config
    /// requires it.
    ValidateBatches { batches: Vec<(Bytes, RecordRules)> },
    /// Runs one step of log compaction on a chunk of batches: either hashing their keys or removing obsolete records.
    Clean(Work),
    /// Checks that the broker's listeners would accept the TLS stores that the proposed `dynamic` configs name. Only
    /// the native driver has stores to read, so [`Job::run`] accepts all.
    CheckStores { dynamic: BTreeMap<String, Secret> },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobResult {
    /// The result of `Job::ValidateBatches`: for each batch, in order, the validated batch or the reason for its
    /// rejection.
    Validated(Vec<Result<ValidBatch, Rejection>>),
    /// The result of a compaction step, or the reason that a batch could not be read.
    Cleaned(Result<WorkResult, String>),
    /// The result of `Job::CheckStores`, with the reason that a store is rejected.
    StoresChecked(Result<(), String>),
}

impl Job {
    /// Runs the job to completion.
    pub fn run(&self) -> JobResult {
        run_job(self.clone(), Codecs::PORTABLE)
    }

    /// Returns the number of bytes of record batches that the job processes.
    pub fn size(&self) -> usize {
        match self {
            Self::ValidateBatches { batches } => batches.iter().map(|(bytes, _)| bytes.len()).sum(),
            Self::Clean(work) => work.size(),
            Self::CheckStores { .. } => 0,
        }
    }
}

/// Does the same as [`Job::run`] with `codecs`, and without copying the job's input.
pub fn run_job(job: Job, codecs: Codecs) -> JobResult {
    match job {
        Job::ValidateBatches { batches } => JobResult::Validated(
            batches.iter().map(|(bytes, rules)| validate_with(bytes, rules, codecs).map_err(Rejection::from)).collect(),
        ),
        Job::Clean(work) => JobResult::Cleaned(run_work(work, codecs)),
        Job::CheckStores { .. } => JobResult::StoresChecked(Ok(())),
    }
}
