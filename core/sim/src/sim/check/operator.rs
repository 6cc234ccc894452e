//! The actions of users, tools and fault injection that the checkers need to know of, because Kafka's guarantees do not
//! cover their effects.

use bytes::Bytes;
use lab_client::client::Consumer;
use lab_common::id::TopicPartition;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::command::OffsetReset;

use super::{Checks, Exemption};

impl Checks {
    /// Tells the checkers that `consumer` was asked to seek in `partition`. Its group may then read the records that
    /// the partition has now again, or skip them.
    pub(in crate::sim) fn consumer_sought(&mut self, consumer: &Consumer, partition: &TopicPartition, to: OffsetReset) {
        let target = if let OffsetReset::Offset(offset) = to { offset } else { 0 };
        self.seek(consumer.ownership().map(|(group, ..)| group.to_owned()), partition, target);
    }

    fn seek(&mut self, groups: impl IntoIterator<Item = String>, partition: &TopicPartition, target: i64) {
        let end = self.losses.high_watermark(partition).max(target);
        for group in groups {
            self.rewinds.rewind((group, partition.clone()), Exemption::Seek, end);
        }
        self.reads.sought(partition);
    }

    /// Tells the checkers that the request `frame` is sent a second time. If it is an OffsetCommit, the committed offsets
    /// may go back to those in the request.
    pub(crate) fn repeated(&mut self, frame: &Bytes) {
        if frame.starts_with(&ApiKey::OffsetCommit.code().to_be_bytes()) {
            self.rewinds.expect_overwrite(frame);
        }
    }

    /// Tells the checkers that a command-line tool sent the request `frame`. If it is an OffsetCommit, the committed
    /// offsets may go back to those in the request.
    pub(crate) fn administered(&mut self, frame: &Bytes) {
        self.repeated(frame);
    }
}
