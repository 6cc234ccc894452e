//! Runs a node's jobs with native codecs: on a worker, or in place if that costs less than waking one.
//!
//! Either way the result is an input, so the state machine does not know the difference, and a recording replays without
//! these codecs.

mod codecs;
#[cfg(test)]
mod tests;
mod zstd;

use bytes::Bytes;
use lab_protocol::wire::batch::{BatchHeader, Codec, Codecs, HEADER_LEN};
use lab_runtime::{
    job::{self, Job, JobResult},
    machine::{Input, Outbox, Output},
};
use lab_storage::log::validator::{RecordRules, validate_with};

use self::codecs::NATIVE;

/// The compression ratio that is assumed when deciding whether a batch is worth trying in place.
const EXPECTED_RATIO: usize = 3;

pub(super) fn run_job(job: Job) -> JobResult {
    job::run_job(job, NATIVE)
}

/// If the last job in `out` only validates small batches, runs and removes it, and returns its completion.
pub(super) fn finish_small_job(out: &mut Outbox) -> Option<Input> {
    let at = out.written().iter().rposition(|output| matches!(output, Output::Job { .. } | Output::Exit))?;
    let Output::Job { token, job: Job::ValidateBatches { batches } } = &out.written()[at] else { return None };
    let done = Input::JobDone { token: *token, result: validate_small(batches)? };

    let mut outputs: Vec<Output> = out.drain().collect();
    outputs.remove(at);
    for output in outputs {
        out.push(output);
    }
    Some(done)
}

/// Validates `batches` within one budget. Returns `None` after any error, which the budget may have caused.
fn validate_small(batches: &[(Bytes, RecordRules)]) -> Option<JobResult> {
    let budgets = batches.iter().map(|(bytes, rules)| budget_bytes(bytes, rules, batches.len()));
    let budgets: Vec<usize> = budgets.collect::<Option<_>>()?;

    let mut valid = Vec::with_capacity(batches.len());
    for ((bytes, rules), budget) in batches.iter().zip(budgets) {
        let codecs = Codecs { budget_bytes: Some(budget), ..NATIVE };
        valid.push(Ok(validate_with(bytes, rules, codecs).ok()?));
    }
    Some(JobResult::Validated(valid))
}

/// Returns the bytes that the event loop may decompress for `batch`, which is one of `batches` in its request. Returns
/// `None` if it is unlikely to fit, or must be recompressed.
fn budget_bytes(batch: &[u8], rules: &RecordRules, batches: usize) -> Option<usize> {
    let codec = BatchHeader::decode(batch).ok()?.codec().ok()?;
    // Each takes some tens of microseconds.
    let for_request = match codec {
        Codec::None | Codec::Lz4 => 128 << 10,
        Codec::Snappy => 64 << 10,
        Codec::Zstd => 32 << 10,
        Codec::Gzip => 16 << 10,
    };
    let budget = for_request / batches;
    if codec == Codec::Zstd
        && let Ok(Some(content_bytes)) = zstd_safe::get_frame_content_size(batch.get(HEADER_LEN..)?)
        && content_bytes > budget as u64
    {
        return None;
    }

    let keeps_codec = rules.compression.is_none_or(|target| target.codec == codec);
    (keeps_codec && batch.len() <= budget / EXPECTED_RATIO).then_some(budget)
}
