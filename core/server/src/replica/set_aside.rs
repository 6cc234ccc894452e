//! The end of what a broker has set aside. It goes with its topic, once its records are served again, or once they are
//! known never to have been committed. The rest is counted, and stays until a user deletes it.

use std::ops::Range;

use lab_common::{
    id::{TopicPartition, Uuid},
    order::Order,
};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::DirectoryChange,
    view::{UnservedRecords, UnservedView},
};
use lab_storage::disposal::Evidence;

use super::{
    PartitionKey,
    log_dir::{LogDir, event},
    manager::ReplicaManager,
    partition::Partition,
};
use crate::{
    metadata::image::MetadataImage,
    set_aside::{Note, Review, Served, SetAside},
};

/// The pause between two reviews, and between two steps of one.
const REVIEW_MS: u64 = 1000;
const STEP_MS: u64 = 2;

/// A directory that was set aside, with the partition in its name.
#[derive(Clone, Debug)]
pub(super) struct Kept {
    name: TopicPartition,
    files: SetAside,
    /// Whether the broker has replayed the deletion of its topic.
    is_topic_deleted: bool,
    /// Whether the current review has yet to finish with it.
    is_due: bool,
    /// Whether other brokers may serve the records that this one lacks, so that they do not count.
    is_undecided: bool,
}

impl LogDir {
    pub(super) fn keep(&mut self, name: &TopicPartition, files: SetAside) {
        // A user may have removed an earlier directory of this name.
        self.kept.retain(|kept| kept.files.path != files.path);
        self.kept.push(Kept { name: name.clone(), files, is_topic_deleted: false, is_due: true, is_undecided: false });
    }

    /// Adds `note` to the files of partition `name` that were just set aside at the path `stray` on the node's disk.
    pub(super) fn annotate(&mut self, ctx: &mut Ctx, name: &TopicPartition, stray: &str, note: Note) {
        if ctx.disk.repairs_logs() {
            self.keep(name, SetAside::create(ctx.disk, stray, note));
        }
    }

    /// Like [`Self::annotate`], and also reports it.
    pub(super) fn note_set_aside(&mut self, ctx: &mut Ctx, name: &TopicPartition, stray: &str, note: Note) {
        let change = DirectoryChange::RecordsSetAside { path: self.real_path_of(stray), why: note.reason.clone() };
        ctx.out.note(|| event(self.index, Some(name), change));
        self.annotate(ctx, name, stray, note);
    }

    /// Whether the bytes at `offset` of partition `key` were set aside here as damaged.
    pub(super) fn keeps_damaged(&self, key: PartitionKey, offset: i64) -> bool {
        let mut own = self
            .kept
            .iter()
            .filter(|it| it.files.topic_id() == Some(key.topic_id) && it.name.partition == key.partition);
        own.any(|kept| kept.files.damaged().iter().any(|offsets| offsets.contains(&offset)))
    }

    pub(super) fn topic_deleted(&mut self, topic_id: Uuid) {
        for kept in &mut self.kept {
            kept.is_topic_deleted |= kept.files.topic_id() == Some(topic_id);
        }
    }
}

impl ReplicaManager {
    /// Whether there is something to review. That needs the whole metadata.
    pub(crate) fn has_set_aside(&self) -> bool {
        !self.is_starting && self.dirs.iter().any(|dir| !dir.kept.is_empty())
    }

    /// Does one step of the review of what is set aside. Returns the time of the next.
    pub(crate) fn review_set_aside(&mut self, ctx: &mut Ctx, image: &MetadataImage) -> Time {
        for at in 0..self.dirs.len() {
            let mut index = 0;
            while let Some(skipped) = self.dirs[at].kept[index..].iter().position(|kept| kept.is_due) {
                index += skipped;
                let mut kept = self.dirs[at].kept.swap_remove(index);
                let review = self.review(ctx, image, at, &mut kept);
                kept.is_due = review == Review::Unfinished;

                match review {
                    Review::Unfinished => {
                        self.dirs[at].kept.push(kept);
                        return ctx.now.mono.plus_ms(STEP_MS);
                    }
                    Review::Kept => self.dirs[at].kept.push(kept),
                    Review::Deleted | Review::Gone => {}
                }
            }
        }

        for kept in self.dirs.iter_mut().flat_map(|dir| &mut dir.kept) {
            kept.is_due = true;
        }
        ctx.now.mono.plus_ms(REVIEW_MS)
    }

    fn review(&self, ctx: &mut Ctx, image: &MetadataImage, at: usize, kept: &mut Kept) -> Review {
        // Equal batches are evidence even if the topic ID was damaged.
        let known_id = kept.files.topic_id().filter(|id| image.topic_by_id(*id).is_some());
        let topic_id = known_id.or_else(|| image.topic_id(&kept.name.topic)).unwrap_or(Uuid::ZERO);
        let key = PartitionKey { topic_id, partition: kept.name.partition };
        let partition = self.partitions.get(&key).filter(|it| it.offline.is_none());
        let is_behind =
            |it: &Partition| it.registration.leader().is_some() && !it.registration.isr.contains(&self.local);
        kept.is_undecided = partition.map_or(known_id.is_some() && kept.files.is_whole_log(), is_behind);

        let (review, why) = if kept.is_topic_deleted {
            (kept.files.delete(ctx.disk, Evidence::TopicDeleted).map(|()| Review::Deleted), "its topic was deleted")
        } else if partition.is_some_and(|it| was_never_committed(&kept.files, it)) {
            (
                kept.files.delete(ctx.disk, Evidence::Diverged).map(|()| Review::Deleted),
                "its records were never committed",
            )
        } else {
            let served = partition.map(|it| Served { log: &it.log, topic_id, high_watermark: it.high_watermark() });
            (kept.files.review(ctx.disk, served), "it has no record that the partition lacks")
        };

        if review == Ok(Review::Deleted) {
            let path = self.dirs[at].real_path_of(&kept.files.path);
            ctx.out.note(|| event(at, Some(&kept.name), DirectoryChange::SetAsideDeleted { path, why: why.into() }));
        }
        // The next review tries again.
        review.unwrap_or(Review::Kept)
    }

    /// Returns the records that the topics lack: those that are set aside, and the holes of the logs that this broker leads.
    pub(crate) fn unserved_views(&self) -> Vec<UnservedView> {
        let counted =
            self.dirs.iter().flat_map(|dir| &dir.kept).filter(|it| !it.is_undecided && !it.files.unserved.is_empty());
        let view = |kept: &Kept| UnservedView {
            partition: kept.name.clone(),
            topic_id: kept.files.topic_id(),
            unserved: kept.files.unserved.clone(),
        };
        let mut views: Vec<UnservedView> = counted.map(view).collect();
        views.extend(self.partitions.values().filter(|it| it.leadership().is_some()).filter_map(holes_of));
        views.order_by(|a, b| a.partition.cmp(&b.partition));
        views
    }
}

fn holes_of(partition: &Partition) -> Option<UnservedView> {
    let log = &partition.log;
    let records_in = |hole: Range<i64>| UnservedRecords {
        leader_epoch: log.epochs().epoch_at(hole.start).unwrap_or(-1),
        start_offset: hole.start,
        end_offset: hole.end,
        records: hole.end.abs_diff(hole.start),
    };

    // Remote storage has most or all of what precedes the local segments.
    let unserved: Vec<_> = log.holes().filter(|hole| hole.end > log.local_log_start_offset()).map(records_in).collect();
    (!unserved.is_empty()).then(|| UnservedView {
        partition: partition.name.clone(),
        topic_id: Some(partition.key.topic_id),
        unserved,
    })
}

/// Whether a leader that had every committed record has written others in place of the truncated `files`. The truncation
/// could not tell that, because an unclean election has followed, as one does whenever all replicas crash.
fn was_never_committed(files: &SetAside, partition: &Partition) -> bool {
    let (Some(note), Some(first), Some(last)) = (&files.note, files.unserved.first(), files.unserved.last()) else {
        return false;
    };
    let is_replaced = note.topic_id == Some(partition.key.topic_id) && first.start_offset < partition.high_watermark();
    let epoch =
        partition.log.epochs().epoch_at(first.start_offset).filter(|_| is_replaced && note.above_high_watermark);
    epoch.is_some_and(|epoch| epoch > last.leader_epoch && partition.were_clean(first.leader_epoch, epoch))
}
