//! The consumer behind a console consumer, and how it records that a printed record is done.

use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::OffsetReset,
    machine::{Ctx, Input, Machine, Time},
};

use crate::client::{AcknowledgeType, Consumer, FetchedRecord, ShareConsumer};

/// A polled record, with what the formatter needs to know about it.
#[derive(Clone)]
pub struct Polled {
    pub record: FetchedRecord,
    pub(super) is_log_append_time: bool,
    /// The number of times that the record has been delivered. Only share groups count deliveries.
    pub(super) delivery_count: Option<i16>,
}

#[derive(Clone)]
pub(in crate::tool) enum Source {
    /// A consumer that commits its position.
    Offsets(Box<Consumer>),
    /// A share consumer, which acknowledges each record.
    Share {
        consumer: Box<ShareConsumer>,
        /// The acknowledgement of a record that was printed.
        how: AcknowledgeType,
    },
}

/// Evaluates an expression that has the same form for both kinds of consumer.
macro_rules! either {
    ($source:expr, $consumer:ident => $result:expr) => {
        match $source {
            Source::Offsets($consumer) => $result,
            Source::Share { consumer: $consumer, .. } => $result,
        }
    };
}

impl Source {
    pub(crate) fn poll(&mut self, ctx: &mut Ctx<'_>) -> Vec<Polled> {
        match self {
            Self::Offsets(consumer) => {
                let records = consumer.poll(ctx).into_iter();
                let polled = |record| Polled {
                    is_log_append_time: consumer.is_log_append_time(&record),
                    delivery_count: None,
                    record,
                };
                records.map(polled).collect()
            }
            Self::Share { consumer, .. } => {
                let polled = consumer.poll(ctx).into_iter().map(|share| Polled {
                    record: share.record,
                    is_log_append_time: share.is_log_append_time,
                    delivery_count: Some(share.delivery_count),
                });
                polled.collect()
            }
        }
    }

    /// Returns the polled records that the tool will not print before it exits. A consumer rewinds to them, so that its
    /// final offset commit excludes them. A share consumer releases them when it closes.
    pub(crate) fn put_back(&mut self, ctx: &mut Ctx<'_>, records: &[Polled]) {
        let Self::Offsets(consumer) = self else { return };
        for run in records.chunk_by(|a, b| a.record.partition == b.record.partition).rev() {
            let _ = consumer.seek(ctx, &run[0].record.partition, OffsetReset::Offset(run[0].record.offset));
        }
    }

    /// Notes that `record` has been written or, if `is_skipped`, could not be formatted.
    pub(crate) fn processed(&mut self, record: &FetchedRecord, is_skipped: bool) {
        if let Self::Share { consumer, how } = self {
            let how = if is_skipped { AcknowledgeType::Reject } else { *how };
            // A record that the consumer no longer holds is delivered again.
            let _ = consumer.acknowledge(&record.partition, record.offset, how);
        }
    }

    pub(crate) fn limit_polls(&mut self, records: usize) {
        if let Self::Offsets(consumer) = self {
            consumer.set_max_poll_records(records);
        }
    }

    /// Ensures that the records polled since the last offset commit are delivered again.
    pub(crate) fn stop_committing(&mut self) {
        if let Self::Offsets(consumer) = self {
            consumer.disable_auto_commit();
        }
    }

    pub(crate) fn at_end(&self) -> bool {
        matches!(self, Self::Offsets(consumer) if consumer.at_readable_end())
    }

    /// Describes a batch that the consumer cannot read, and therefore cannot get past.
    pub(crate) fn unreadable(&self) -> Option<String> {
        match self {
            Self::Offsets(consumer) => consumer.unreadable(),
            Self::Share { .. } => None,
        }
    }

    pub(crate) fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        either!(self, consumer => consumer.handle(ctx, input));
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        either!(self, consumer => consumer.deadline())
    }

    pub(crate) fn is_closed(&self) -> bool {
        either!(self, consumer => consumer.is_closed())
    }

    pub(crate) fn fatal_error(&self) -> Option<&str> {
        either!(self, consumer => consumer.fatal_error())
    }

    pub(crate) fn topic_error(&self, topic: &str) -> Option<ErrorCode> {
        either!(self, consumer => consumer.topic_error(topic))
    }

    pub(crate) fn retry_cause(&self) -> Option<String> {
        either!(self, consumer => consumer.retry_cause())
    }
}
