//! Consumer group invariants: each partition has one owner per generation, judged by the clients' actual assignments;
//! only the current generation commits offsets; committed offsets never go back; and a coordinator's state matches its
//! log.

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_client::client::Consumer;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_server::{
    broker::Broker,
    coordinator::CoordinatorContext,
    group::{
        OFFSETS_TOPIC,
        classic::{ClassicGroup, State},
        offsets::OffsetAndMetadata,
        shard::Shard,
    },
};
use lab_storage::disk::MemDisk;

use super::{
    Exemption, Findings,
    losses::Losses,
    rewinds::{GroupPartition, Rewinds},
};

#[derive(Clone, Debug, Default)]
pub(super) struct Groups {
    /// Maps each (group, generation, partition) to the member id of the consumer first seen to own that partition. A
    /// second owner in the same generation is a violation.
    owners: SortedMap<(String, i32, TopicPartition), String>,
    /// The last replicated offset commit of each group in each partition.
    committed: SortedMap<GroupPartition, Commit>,
    /// Maps each group to the newest generation in which a member received an assignment. Used to detect offset commits
    /// accepted from an older generation.
    newest: BTreeMap<String, i32>,
    /// For each consumer: how many offset commits it has sent, and its group's newest generation at the last one. If
    /// that commit carries an older generation, the coordinator must reject it.
    sent: SortedMap<NodeId, (u64, i32)>,
    /// Maps each consumer to a hash of its generation, member id and assignment. Partition ownership is checked again
    /// only when that hash changes.
    looked: SortedMap<NodeId, Fold>,
    /// Maps each restarted consumer to the generation in which it rejoined its group, or `None` until it rejoins. The
    /// entry is removed when the consumer reaches another generation.
    returned: SortedMap<NodeId, Option<i32>>,
    /// Maps each consumer that owns partitions to the generation in which it received them.
    holding: SortedMap<NodeId, i32>,
}

/// A replicated offset commit. From the coordinator's `leader_epoch` on, no coordinator may have a lower offset.
#[derive(Clone, Copy, Debug)]
struct Commit {
    leader_epoch: i32,
    offset: i64,
    /// The offset of the commit's record in `__consumer_offsets`.
    at: i64,
}

impl Groups {
    /// Checks consumer `id` against the rest of its group: a partition has at most one owner per generation, and offset
    /// commits are accepted only from the newest generation. Adds any violation to `found`.
    pub(super) fn consumer(
        &mut self,
        id: NodeId,
        consumer: &Consumer,
        losses: &Losses,
        rewinds: &Rewinds,
        found: &mut Findings,
    ) {
        let Some((group, generation, member, owned)) = consumer.ownership() else { return };
        let is_unique = |generation, found: &mut Findings| {
            !found.waive(Exemption::DeletedGroup, rewinds.reuses_generation(group, generation))
                && !found.waive(Exemption::LostGroupState, losses.affects_generation(group, generation))
        };
        let newest = match self.newest.get_mut(group) {
            Some(newest) => newest,
            None => self.newest.entry(group.to_owned()).or_insert(generation),
        };
        *newest = generation.max(*newest);
        if generation > 0 && self.returned.get_mut(&id).is_some_and(|it| *it.get_or_insert(generation) != generation) {
            self.returned.remove(&id);
        }
        let commits = consumer.offset_commits();
        let sent = self.sent.entry(id).or_insert((0, *newest));
        if sent.0 != commits.sent {
            *sent = (commits.sent, *newest);
        }
        // Assignments are handed out only after they are in the coordinator's log, so every coordinator knew of that
        // generation when this commit was sent, unless an unclean election lost it.
        let accepted = commits.accepted > 0 && commits.accepted == sent.0;
        if accepted && commits.generation < sent.1 && is_unique(commits.generation, found) {
            let (of, newest) = (commits.generation, sent.1);
            let detail = format!("{group} accepted an offset commit of generation {of} from {id}, sent in {newest}");
            found.add("offsets are committed in the current generation", detail);
        }
        let mut looks = Fold::default();
        looks.word(generation as u64);
        looks.bytes(member.as_bytes());
        for partition in &owned {
            looks.bytes(partition.topic.as_bytes());
            looks.word(partition.partition as u64);
        }
        if self.looked.insert(id, looks) == Some(looks) {
            return;
        }
        // A static member that exceeds `max.poll.interval.ms` gives up its partitions and its member id, and rejoins
        // as if it had restarted (`AbstractCoordinator.maybeLeaveGroup`).
        if !owned.is_empty() {
            self.holding.insert(id, generation);
        } else if let Some(held_in) = self.holding.remove(&id) {
            self.returned.insert(id, Some(held_in));
        }
        for partition in owned {
            let key = (group.to_owned(), generation, partition.clone());
            let owner = self.owners.entry(key).or_insert_with(|| member.to_owned());
            // An unclean election may lose a generation, whose number is then reused.
            if owner != member && is_unique(generation, found) {
                let detail = format!(
                    "consumer {id} reads {partition} as {member} in generation {generation} of {group}, and so does {owner}"
                );
                found.add("one owner a partition in a generation", detail);
            }
        }
        // Drop old generations, since a run may have many.
        self.owners.retain(|(g, of, _), _| g != group || *of + 8 > generation);
    }

    /// Records that the consumer on node `id` has exited: forgets its count of sent commits, and notes that it has yet
    /// to rejoin its group.
    pub(super) fn ended(&mut self, id: NodeId) {
        self.sent.remove(&id);
        self.holding.remove(&id);
        self.returned.insert(id, None);
    }

    /// Whether consumer `id` has restarted and rejoined its group, and the group has not rebalanced since it rejoined.
    pub(super) fn has_just_returned(&self, id: NodeId) -> bool {
        self.returned.get(&id).is_some_and(Option::is_some)
    }

    /// Checks that no committed offset decreases in the groups that broker `id` coordinates, even across a coordinator
    /// change. Adds any violation to `found`.
    ///
    /// A coordinator that has been replaced is not checked, because its offsets may be out of date.
    pub(super) fn broker(
        &mut self,
        id: NodeId,
        broker: &Broker,
        losses: &Losses,
        rewinds: &mut Rewinds,
        found: &mut Findings,
    ) {
        for (_, CoordinatorContext { shard, leader_epoch, .. }) in
            broker.groups().contexts().filter(|(_, c)| c.is_active())
        {
            for group in shard.group_ids() {
                for (partition, next) in shard.offsets().of(group, true) {
                    let key = (group.to_owned(), partition.clone());
                    let has_gone_back = |it: &&Commit| *leader_epoch >= it.leader_epoch && next.offset < it.offset;
                    let Some(known) = self.committed.get(&key).filter(has_gone_back) else { continue };
                    // A consumer may resume from an overwritten offset, and commit before the checker sees that replicated.
                    let is_overwritten = rewinds.overwrites(&key, known.at, next).any(|offset| offset <= next.offset);
                    // After a loss in an unclean election, records must be read again.
                    let is_used = |it: &TopicPartition| it == partition || *it == losses.offsets_partition(group);
                    if !found.waive(Exemption::OverwrittenOffset, is_overwritten)
                        && !rewinds.may_go_back(&key, known.offset, found)
                        && !found.waive(Exemption::Reprocessing, known.offset <= losses.end_at_loss(partition, is_used))
                    {
                        let (offset, furthest) = (next.offset, known.offset);
                        let detail = format!(
                            "broker {id} has {offset} as the offset of {group} in {partition}, which was {furthest}"
                        );
                        found.add("committed offsets do not go back", detail);
                    }
                }
                for (partition, commit) in shard.offsets().of(group, false) {
                    self.replicated((group.to_owned(), partition.clone()), *leader_epoch, commit, rewinds);
                }
            }
        }
    }

    /// Records an offset commit that a coordinator in `leader_epoch` has replicated, unless a newer one is known.
    fn replicated(&mut self, key: GroupPartition, leader_epoch: i32, next: &OffsetAndMetadata, rewinds: &mut Rewinds) {
        let commit = Commit { leader_epoch, offset: next.offset, at: next.at };
        let known = self.committed.entry(key.clone()).or_insert(commit);
        if next.offset >= known.offset || (leader_epoch >= known.leader_epoch && next.at > known.at) {
            if next.offset != known.offset && rewinds.overwrites(&key, known.at, next).any(|it| it == next.offset) {
                rewinds.rewind(key, Exemption::OverwrittenOffset, known.offset.max(next.offset));
            }
            *known = Commit { leader_epoch: leader_epoch.max(known.leader_epoch), ..commit };
        }
    }

    /// Checks that the in-memory groups and offsets of the coordinator on broker `id` equal the result of replaying its
    /// `__consumer_offsets` partitions. Adds any violation to `found`. Call only once the cluster is quiescent.
    pub(super) fn check_quiescent(&self, id: NodeId, broker: &Broker, disk: &MemDisk, found: &mut Findings) {
        for (partition, context) in broker.groups().contexts().filter(|(_, c)| c.is_active()) {
            let name = TopicPartition::new(OFFSETS_TOPIC, partition);
            let Some(replica) = broker.replicas().partitions().find(|p| p.name == name) else { continue };
            let from = replica.log.log_start_offset();
            let batches = replica.log.read_batches(disk, from, usize::MAX).unwrap_or_default();
            if let Some(difference) = difference(&context.shard, &Shard::of_log(&batches)) {
                found.add("a coordinator knows what its log says", format!("broker {id}, {name}: {difference}"));
            }
        }
    }
}

/// Returns the group's generation, protocol name, leader and member assignments. These must be the same in the
/// coordinator's memory and in a replay of its log.
fn group_summary(group: &ClassicGroup) -> (i32, Option<&str>, Option<&str>, SortedMap<&str, &Bytes>) {
    let members = group.members().map(|m| (m.id.as_str(), &m.assignment)).collect();
    (group.generation(), group.protocol(), group.leader(), members)
}

fn difference(live: &Shard, replayed: &Shard) -> Option<String> {
    for id in live.group_ids().chain(replayed.group_ids()) {
        let (a, b) = (live.group(id), replayed.group(id));
        let offsets = |shard: &Shard| -> Vec<(TopicPartition, i64)> {
            shard.offsets().of(id, true).map(|(p, o)| (p.clone(), o.offset)).collect()
        };
        if offsets(live) != offsets(replayed) {
            return Some(format!("offsets of {id} are {:?}, not {:?}", offsets(live), offsets(replayed)));
        }
        match (live.modern_summary(id), replayed.modern_summary(id)) {
            (None, None) => {}
            (a, b) if a == b => continue,
            (a, b) => return Some(format!("group {id} is {a:?}, but its log replays to {b:?}")),
        }
        let (Some(a), Some(b)) = (a, b) else { return Some(format!("only one of them knows group {id}")) };
        // A rebalance in progress is not in the log yet.
        let settled = matches!(a.state(), State::Stable | State::Empty);
        if settled && group_summary(a) != group_summary(b) {
            return Some(format!(
                "group {} is {:?}, but its log replays to {:?}",
                a.id,
                group_summary(a),
                group_summary(b)
            ));
        }
    }
    None
}
