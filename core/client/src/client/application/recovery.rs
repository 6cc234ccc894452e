//! Error handling: blocking retries, retry topics and the dead-letter topic, after Spring Kafka's `DefaultErrorHandler`
//! and `@RetryableTopic`.

use bytes::Bytes;
use lab_common::{bug, sorted::SortedSet};
use lab_runtime::{
    command::OffsetReset,
    machine::Ctx,
    trace::{PipelineEvent, Recovery},
    view::TimerView,
};

use super::{
    Application,
    run::{ID, Run, event_id, header, text},
    topology_config::{OnError, Source},
    work::State,
};
use crate::client::{FetchedRecord, Record};

/// The name of the record header that counts the earlier attempts to process a record. The header is set on a record
/// that is forwarded to a retry or dead-letter topic, and on a message read from a queue.
pub(super) const ATTEMPTS: &str = "attempts";
/// The header with the Unix time, in milliseconds, before which a record in a retry topic must not be processed.
const RETRY_AT: &str = "retry-at";

/// The failed attempts to process one record. Attempts made before the record was forwarded to a retry topic are not
/// included.
#[derive(Clone, Debug, Default)]
pub(super) struct Failures {
    count: u32,
    /// The exception from a record's last allowed attempt, if that attempt had written output and so aborted the
    /// transaction. The next transaction forwards or skips the record without processing it again
    /// (`DefaultAfterRollbackProcessor`).
    rolled_back: Option<String>,
}

impl Application {
    fn failures_in_place(&self, record: &FetchedRecord) -> u32 {
        self.failures.get(&(record.partition.clone(), record.offset)).map_or(0, |failures| failures.count)
    }

    /// Returns the exception from the final attempt to process `record`, if that failure made the application abort its
    /// transaction. Otherwise returns `None`.
    pub(super) fn rolled_back_failure(&self, record: &FetchedRecord) -> Option<String> {
        self.failures.get(&(record.partition.clone(), record.offset))?.rolled_back.clone()
    }

    /// Returns the number of the next attempt to process `record`, counting from 1. If the record comes from this
    /// application's retry topics or source queue, the earlier attempts in its `attempts` header count too.
    pub(super) fn next_attempt(&self, record: &FetchedRecord) -> u32 {
        let config = &self.topology.config;
        let is_own = config.retry_topics.contains(&record.partition.topic) || matches!(config.source, Source::Queue(_));
        let earlier = header(record, ATTEMPTS).filter(|_| is_own).and_then(|count| count.parse::<u32>().ok());
        earlier.unwrap_or(0).saturating_add(self.failures_in_place(record)).saturating_add(1)
    }

    /// Handles `run`, a failed attempt to process an input record. The settings decide what follows: retry the record,
    /// send it to a retry or dead-letter topic, return it to its queue, skip it, or stop the application.
    pub(super) fn recover(&mut self, ctx: &mut Ctx<'_>, run: &Run) {
        let FetchedRecord { partition, offset, key, .. } = run.input.clone();
        let failures = self.failures_in_place(&run.input).saturating_add(1);
        let is_connector = self.is_connector();
        let mut then =
            if is_connector { self.recover_task(ctx, run) } else { self.choose_recovery(&partition.topic, failures) };
        let known = self.failures.entry((partition.clone(), offset)).or_default();
        if self.exactly_once && run.has_written && !matches!(then, Recovery::Retry | Recovery::Stop) {
            known.rolled_back.clone_from(&run.exception);
            self.given.clear();
            return self.finish(ctx, false);
        }
        known.count = failures;
        self.counts.entry(partition.topic.clone()).or_default().1 += 1;
        if let Recovery::RetryTopic(topic) | Recovery::DeadLetter(topic) = &then
            && !is_connector
            && self.send_output(ctx, run, self.forwarded(ctx, run, topic)).is_err()
        {
            then = Recovery::Retry;
        }
        let (attempt, exception) = (run.attempt, run.exception.clone().unwrap_or_default());
        let key = text(key.as_ref());
        let failed =
            PipelineEvent::Failed { partition, offset, key, attempt, exception: exception.clone(), then: then.clone() };
        ctx.out.trace(|| failed.into());
        match then {
            Recovery::Stop if is_connector => self.fail_task(ctx, exception),
            Recovery::Stop => self.fail(ctx, exception),
            Recovery::Retry => self.retry(ctx, run),
            _ => {
                self.requeues = then == Recovery::Requeue;
                self.next_record(ctx.ms());
            }
        }
    }

    /// Returns the action to take for a record whose processing failed, such as a retry or forwarding to the
    /// dead-letter topic. `topic` is the record's topic, and `failures` counts the record's failed attempts in that
    /// topic.
    fn choose_recovery(&self, topic: &str, failures: u32) -> Recovery {
        let config = &self.topology.config;
        let next = config.retry_topics.iter().position(|it| it == topic).map_or(0, |at| at + 1);
        match (config.retry_topics.get(next), &config.dead_letter, config.on_error) {
            _ if failures < config.attempts => Recovery::Retry,
            (Some(topic), ..) => Recovery::RetryTopic(topic.clone()),
            (None, Some(topic), _) => Recovery::DeadLetter(topic.clone()),
            (.., OnError::Retry) if matches!(config.source, Source::Queue(_)) => Recovery::Requeue,
            (.., OnError::Retry) => Recovery::Retry,
            (.., OnError::Skip) => Recovery::Skip,
            (.., OnError::Stop) => Recovery::Stop,
        }
    }

    /// Returns a copy of the input record that failed in `run`, addressed to the retry or dead-letter `topic`. The
    /// copy's headers give the original topic, partition and offset, the attempt count and the exception. For a retry
    /// topic, they also give the time of the retry.
    fn forwarded(&self, ctx: &Ctx<'_>, run: &Run, topic: &str) -> Record {
        let (input, retry_topics) = (&run.input, &self.topology.config.retry_topics);
        let is_retry = retry_topics.contains(&input.partition.topic);
        let origin = |name, here: String| (name, header(input, name).filter(|_| is_retry).unwrap_or(here));
        let delay_ms = retry_topics.iter().position(|it| it == topic).map(|at| self.topology.retry_delay_ms(at));
        let headers = [
            origin("original-topic", input.partition.topic.clone()),
            origin("original-partition", input.partition.partition.to_string()),
            origin("original-offset", input.offset.to_string()),
            (ATTEMPTS, run.attempt.to_string()),
            ("exception", run.exception.clone().unwrap_or_default()),
            (ID, event_id(input)),
        ];
        let due = delay_ms.map(|ms| (RETRY_AT, (ctx.now.wall_ms + ms as i64).to_string()));
        let headers =
            headers.into_iter().chain(due).map(|(name, value)| (name.into(), Some(Bytes::from(value)))).collect();
        Record { topic: topic.into(), key: input.key.clone(), value: input.value.clone(), headers, ..Record::default() }
    }

    /// Schedules a retry of the failed record, after the back-off.
    ///
    /// With a topic as the source, the consumer seeks back to that record and commits the offsets before it
    /// (`SeekUtils.seekOrRecover`). If the failed attempt wrote output in a transaction, that transaction is aborted
    /// instead of committed.
    fn retry(&mut self, ctx: &mut Ctx<'_>, run: &Run) {
        let retry_at = ctx.ms() + self.topology.config.backoff_ms;
        if self.topology.config.source != Source::Topics && self.closing {
            // A table source keeps its earlier position, and the queue broker requeues the message.
            self.given.clear();
            self.doing = State::Polling;
            return;
        }
        self.backoff = Some((run.input.partition.clone(), TimerView::from_ms(ctx.ms(), retry_at)));
        if self.topology.config.source != Source::Topics {
            self.doing = State::Working { done_ms: retry_at + self.processing_ms };
            return;
        }
        self.poll_at_ms = retry_at;
        let mut rewound = SortedSet::new();
        for record in std::mem::take(&mut self.given) {
            if rewound.insert(record.partition.clone()) {
                // The seek fails for a revoked partition, which another member will process.
                let _ = self.consumer.seek(ctx, &record.partition, OffsetReset::Offset(record.offset));
            }
        }
        // Committing would keep the writes of the failed attempt as well as those of the next one.
        self.finish(ctx, !run.has_written);
    }

    /// Holds back retries that are not due yet (`KafkaConsumerBackoffManager`). Removes each such record from
    /// `records`, along with the later records of its partition. The partition is rewound to that record, and paused
    /// until the retry is due.
    pub(super) fn hold_back_retries(&mut self, ctx: &mut Ctx<'_>, records: &mut Vec<FetchedRecord>) {
        let mut held = SortedSet::new();
        records.retain(|record| {
            let name = &record.partition;
            if held.contains(name) || !self.topology.config.retry_topics.contains(&name.topic) {
                return !held.contains(name);
            }
            let due = header(record, RETRY_AT).and_then(|ms| ms.parse::<i64>().ok());
            let Some(wait_ms @ 1..) = due.map(|due| due.saturating_sub(ctx.now.wall_ms)) else { return true };
            let _ = self.consumer.pause(ctx, name, true);
            if !bug!(DelayedRetrySkipped) {
                let _ = self.consumer.seek(ctx, name, OffsetReset::Offset(record.offset));
            }
            let due_ms = ctx.ms() + (wait_ms as u64).min(self.topology.retry_delay_ms(5));
            self.paused_until.insert(name.clone(), TimerView::from_ms(ctx.ms(), due_ms));
            held.insert(name.clone());
            false
        });
    }

    /// Resumes each paused retry-topic partition once the retry delay of its next record has elapsed.
    pub(super) fn resume_retries(&mut self, ctx: &mut Ctx<'_>) {
        let now_ms = ctx.ms();
        for (name, _) in self.paused_until.take_if(|_, timer| timer.at.as_ms() <= now_ms) {
            let _ = self.consumer.pause(ctx, &name, false);
        }
    }
}
