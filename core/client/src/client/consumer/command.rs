//! Consumer operations other than polling: seek, pause and resume. A simulated application runs them when it receives a
//! `ConsumerCommand`.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_runtime::{
    command::{ConsumerCommand, OffsetReset},
    machine::Ctx,
};

use super::Consumer;
use crate::client::{OffsetAndEpoch, last_error::LastError, producer::GroupOffsets};

impl Consumer {
    /// Moves the position to an offset, the beginning, the end or a timestamp (`seek`, `seekToBeginning`, `seekToEnd`).
    ///
    /// # Errors
    /// The partition is not assigned to this consumer.
    pub(crate) fn seek(
        &mut self,
        ctx: &mut Ctx<'_>,
        partition: &TopicPartition,
        to: OffsetReset,
    ) -> Result<(), String> {
        let position = self.positions.get_mut(partition).ok_or_else(|| format!("{partition} is not assigned"))?;
        position.seek(to, ctx.now.wall_ms);
        self.drive(ctx);
        Ok(())
    }

    /// Pauses fetching from a partition if `paused` is true, and otherwise resumes it (Java: `pause`, `resume`). The
    /// partition stays assigned.
    ///
    /// # Errors
    /// Fails if the partition is not assigned to this consumer.
    pub(crate) fn pause(&mut self, ctx: &mut Ctx<'_>, partition: &TopicPartition, paused: bool) -> Result<(), String> {
        let position = self.positions.get_mut(partition).ok_or_else(|| format!("{partition} is not assigned"))?;
        position.paused = paused;
        self.drive(ctx);
        Ok(())
    }

    /// Returns the consumed offsets and the group metadata that a transactional offset commit needs
    /// (`KafkaConsumer.groupMetadata`). Returns `None` if the consumer has no group.
    pub(in crate::client) fn group_offsets(&self) -> Option<GroupOffsets> {
        let positions = self.positions();
        self.membership.as_ref().map(|membership| membership.offsets_for_transaction(positions))
    }

    /// Updates this consumer's cache of committed offsets with `offsets`, which came from [`Self::group_offsets`].
    /// Sends no request. Call this after the transaction that contained the offsets has committed.
    pub(in crate::client) fn committed_in_transaction(&mut self, offsets: SortedMap<TopicPartition, OffsetAndEpoch>) {
        if let Some(membership) = &mut self.membership {
            membership.committed_in_transaction(offsets);
        }
    }

    /// Executes `command`, which seeks, pauses or resumes a partition, or changes the simulated processing time per
    /// record. If the command fails, the error is stored in `last_error`.
    pub(super) fn command(&mut self, ctx: &mut Ctx<'_>, command: ConsumerCommand) {
        let done = match command {
            ConsumerCommand::Processing { ms } => {
                self.application.iter_mut().for_each(|a| a.set_processing_ms(ms));
                Ok(())
            }
            ConsumerCommand::Seek { partition, to } => self.seek(ctx, &partition, to),
            ConsumerCommand::PausePartition { partition } => self.pause(ctx, &partition, true),
            ConsumerCommand::ResumePartition { partition } => self.pause(ctx, &partition, false),
        };
        self.last_error = done.err().map(LastError::new).or(self.last_error.take());
    }
}
