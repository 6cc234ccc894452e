//! The displayed state of an application.

use lab_common::id::NodeId;
use lab_runtime::view::{
    ApplicationPhase, ApplicationView, AttemptCounts, ConsumerView, Deadline, DeadlineKind, ProducerView,
    RecordInProgress, StreamsView, TopologyView,
};

use super::{
    Application, ApplicationConfig,
    run::{Run, text},
    work::State,
};
use crate::client::registry::{waiting_consumer, waiting_producer};

const BYTES_IN_VIEW: usize = 64;

impl ApplicationConfig {
    /// Returns the view that the UI displays for an application that has not started yet. The view is built from this
    /// config alone.
    pub(in crate::client) fn waiting_view(&self) -> ApplicationView {
        let (topology, exactly_once) = (self.topology().view(), self.uses_transactions());
        let transactional_id = self.producer.transactional_id.clone().filter(|_| exactly_once);
        ApplicationView {
            consumer: waiting_consumer(&self.main_consumer()),
            producer: ProducerView { transactional_id, ..waiting_producer(&self.producer) },
            into: topology.outputs.first().cloned().unwrap_or_default(),
            exactly_once,
            topology: (!self.topology.is_default()).then(|| Box::new(topology)),
            streams: self.streams_member().map(|_| StreamsView::default()),
            ..ApplicationView::default()
        }
    }
}

impl Application {
    pub(crate) fn view(&self) -> ApplicationView {
        let (mut consumer, producer) = (self.consumer.view(), self.producer.view());
        // The consumer's view stands for the whole application, as its `last_error` does.
        if consumer.access.error.is_none() {
            (consumer.access.error, consumer.access.is_denied) =
                (producer.access.error.clone(), producer.access.is_denied);
        }
        consumer.deadlines.extend(self.retry_deadlines(consumer.id));
        ApplicationView {
            consumer: ConsumerView {
                working_on: self.given.front().map(|record| (record.partition.clone(), record.offset)),
                unprocessed: self.given.len() as u64,
                processing_ms: self.processing_ms,
                last_error: self.failed.clone().or(consumer.last_error),
                ..consumer
            },
            producer,
            into: self.topology.steps.iter().find_map(|step| step.output()).unwrap_or_default().into(),
            exactly_once: self.exactly_once,
            phase: self.phase(),
            effects: self.effects,
            effects_again: self.effects_again,
            committed: self.committed,
            aborted: self.aborted,
            topology: (!self.topology.is_copier).then(|| Box::new(self.topology_view())),
            streams: self.streams_view(),
        }
    }

    /// Returns the back-off of a blocking retry (`DefaultErrorHandler`), and the time at which each paused partition of a
    /// retry topic is due (`KafkaConsumerBackoffManager`).
    fn retry_deadlines(&self, holder: NodeId) -> Vec<Deadline> {
        if self.doing == State::Leaving {
            return Vec::new();
        }

        let blocking = self.backoff.iter().map(|(name, timer)| (name, timer));
        let paused = self.paused_until.iter().filter(|(name, _)| self.consumer.position(name).is_some());
        let deadlines = blocking.chain(paused).map(|(name, timer)| Deadline {
            partition: Some(name.clone()),
            ..Deadline::new(DeadlineKind::RetryBackoff, holder, *timer)
        });
        deadlines.collect()
    }

    fn phase(&self) -> ApplicationPhase {
        match self.doing {
            State::Polling | State::Reading => ApplicationPhase::Polling,
            State::Restoring => ApplicationPhase::Restoring,
            State::BackingOff => ApplicationPhase::BackingOff,
            State::Working { .. } | State::Calling(_) | State::CallingService => ApplicationPhase::Processing,
            State::Ending if self.producer.is_aborting() => ApplicationPhase::AbortingTransaction,
            State::Ending if self.producer.is_sending_offsets() => ApplicationPhase::SendingOffsets,
            State::Ending => ApplicationPhase::CommittingTransaction,
            State::Flushing => ApplicationPhase::Flushing,
            State::Committing => ApplicationPhase::CommittingOffsets,
            State::Leaving => ApplicationPhase::Closing,
        }
    }

    fn topology_view(&self) -> TopologyView {
        let counts = |(topic, &(succeeded, failed)): (&String, &(u64, u64))| AttemptCounts {
            topic: topic.clone(),
            succeeded,
            failed,
        };
        // A record's processing time passes before its first processor runs.
        let waiting =
            self.given.front().filter(|_| self.failed.is_none() && self.run.as_ref().is_none_or(Run::is_finished));
        let waiting = waiting.map(|record| Run::new(record.clone(), self.next_attempt(record)));
        let mut view = self.topology.view();
        TopologyView {
            error: self.failed.clone(),
            join: view.join.take().map(|it| self.join_view(it)),
            connector: view.connector.take().map(|it| self.connector_view(it)),
            service: view.service.take().map(|it| self.service_view(it)),
            record: waiting.as_ref().or(self.run.as_ref()).map(record),
            attempts: self.counts.iter().map(counts).collect(),
            stores: self
                .stores()
                .filter(|_| self.source_table().is_none())
                .map(|(task, _)| self.stores[&task].view(task))
                .collect(),
            position: self.table_position(),
            ..view
        }
    }
}

fn record(run: &Run) -> RecordInProgress {
    let input = &run.input;
    let start = |bytes: &bytes::Bytes| bytes.slice(..bytes.len().min(BYTES_IN_VIEW));
    let value = input.value.as_ref().map(start).unwrap_or_default();
    let hex = || value.iter().take(BYTES_IN_VIEW / 3).map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(" ");
    RecordInProgress {
        partition: input.partition.clone(),
        offset: input.offset,
        key: input.key.as_ref().map(|key| text(Some(&start(key)))),
        value: if value.contains(&0) { hex() } else { text(Some(&value)) },
        is_binary: value.contains(&0),
        headers: input.headers.iter().take(8).map(|(name, value)| (name.clone(), text(value.as_ref()))).collect(),
        attempt: run.attempt,
        step: run.items.front().map(|item| item.step),
        exception: run.exception.clone(),
    }
}
