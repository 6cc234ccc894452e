//! Consumer group invariants: each partition has one owner per generation, judged by the clients' actual assignments;
//! only the current generation commits offsets; committed offsets never go back; and a coordinator's state matches its
//! log.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use lab_client::client::Consumer;
use lab_common::{
    hash::Fold,
    id::{NodeId, TopicPartition},
};
use lab_server::{
    broker::Broker,
    coordinator::CoordinatorContext,
    group::{
        OFFSETS_TOPIC,
        classic::{ClassicGroup, State},
        shard::Shard,
    },
};
use lab_storage::disk::MemDisk;

use super::{Exemption, Findings, losses::Losses};

#[derive(Clone, Debug, Default)]
pub(super) struct Groups {
    /// Maps each (group, generation, partition) to the member id of the consumer first seen to own that partition. A
    /// second owner in the same generation is a violation.
    owners: BTreeMap<(String, i32, TopicPartition), String>,
    /// The highest committed offset that has been replicated for each (group, partition), as (coordinator's leader
    /// epoch, offset). From that epoch on, no coordinator may have a lower offset.
    committed: BTreeMap<(String, TopicPartition), (i32, i64)>,
    /// The partitions whose committed offsets may decrease, because a consumer seeked in them or their topic was
    /// recreated.
    sought: BTreeSet<TopicPartition>,
    /// The groups whose committed offsets may decrease, because an old OffsetCommit was resent or a command-line tool
    /// changed their offsets.
    repeated: BTreeSet<String>,
    /// The groups that an administrator may have deleted. Their generation numbers may restart, so the generation
    /// checks skip them.
    deleted: BTreeSet<String>,
    /// Maps each group to the newest generation in which a member received an assignment. Used to detect offset commits
    /// accepted from an older generation.
    newest: BTreeMap<String, i32>,
    /// For each consumer: how many offset commits it has sent, and its group's newest generation at the last one. If
    /// that commit carries an older generation, the coordinator must reject it.
    sent: BTreeMap<NodeId, (u64, i32)>,
    /// Maps each consumer to a hash of its generation, member id and assignment. Partition ownership is checked again
    /// only when that hash changes.
    looked: BTreeMap<NodeId, Fold>,
    /// Maps each restarted consumer to the generation in which it rejoined its group, or `None` until it rejoins. The
    /// entry is removed when the consumer reaches another generation.
    returned: BTreeMap<NodeId, Option<i32>>,
    /// Maps each consumer that owns partitions to the generation in which it received them.
    holding: BTreeMap<NodeId, i32>,
}

impl Groups {
    /// Checks consumer `id` against the rest of its group: a partition has at most one owner per generation, and offset
    /// commits are accepted only from the newest generation. Adds any violation to `found`.
    pub(super) fn consumer(&mut self, id: NodeId, consumer: &Consumer, losses: &Losses, found: &mut Findings) {
        let Some((group, generation, member, owned)) = consumer.ownership() else { return };
        let is_deleted = self.deleted.contains(group);
        let is_unique = |generation, found: &mut Findings| {
            !is_deleted && !found.waive(Exemption::LostGroupState, losses.affects_generation(group, generation))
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

    /// Records that a consumer seeked in `partition`. From then on, committed offsets in that partition are allowed to
    /// decrease.
    pub(super) fn sought(&mut self, partition: &TopicPartition) {
        self.sought.insert(partition.clone());
    }

    /// Records that an old OffsetCommit request of `group` was sent again. If the group's generation has not changed,
    /// the coordinator accepts the request, so the committed offsets may move backwards.
    pub(super) fn repeated(&mut self, group: &str) {
        self.repeated.insert(group.to_owned());
    }

    pub(super) fn deleted(&mut self, group: &str) {
        self.deleted.insert(group.to_owned());
    }

    /// Whether the committed offset of `group` in `partition` is allowed to decrease, because a consumer seeked in that
    /// partition or an old offset commit was sent again.
    pub(super) fn may_go_back(&self, group: &str, partition: &TopicPartition) -> bool {
        self.sought.contains(partition) || self.repeated.contains(group)
    }

    /// Checks that no committed offset decreases in the groups that broker `id` coordinates, even across a coordinator
    /// change. Adds any violation to `found`.
    ///
    /// A coordinator that has been replaced is exempt, because its offsets may be out of date. A decrease is also
    /// allowed after a consumer seeks, after a commit is resent, and after an unclean election loses records.
    pub(super) fn broker(&mut self, id: NodeId, broker: &Broker, losses: &Losses, found: &mut Findings) {
        for (_, CoordinatorContext { shard, leader_epoch, .. }) in
            broker.groups().contexts().filter(|(_, c)| c.is_active())
        {
            for group in shard.group_ids() {
                for (partition, offset) in shard.offsets().of(group, true) {
                    let key = (group.to_owned(), partition.clone());
                    let may_go_back = self.may_go_back(group, partition);
                    let known = self.committed.get(&key).filter(|_| !may_go_back);
                    let Some(&(epoch, furthest)) = known else { continue };
                    // After a loss in an unclean election, records must be read again.
                    let has_gone_back = *leader_epoch >= epoch && offset.offset < furthest;
                    let is_used = |it: &TopicPartition| it == partition || *it == losses.offsets_partition(group);
                    let has_lost = || furthest <= losses.end_at_loss(partition, is_used);
                    if has_gone_back && !found.waive(Exemption::Reprocessing, has_lost()) {
                        let offset = offset.offset;
                        let detail = format!(
                            "broker {id} has {offset} as the offset of {group} in {partition}, which was {furthest}"
                        );
                        found.add("committed offsets do not go back", detail);
                    }
                }
                for (partition, offset) in shard.offsets().of(group, false) {
                    let key = (group.to_owned(), partition.clone());
                    let known = self.committed.entry(key).or_insert((*leader_epoch, offset.offset));
                    if offset.offset >= known.1 {
                        *known = (known.0.max(*leader_epoch), offset.offset);
                    }
                }
            }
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
fn group_summary(group: &ClassicGroup) -> (i32, Option<&str>, Option<&str>, BTreeMap<&str, &Bytes>) {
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
