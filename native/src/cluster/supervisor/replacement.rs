//! Decides whether a broker's disk can be replaced without losing committed records.
//!
//! Having the records on another disk is not enough. If the emptied broker is elected, the other replicas truncate
//! their logs to match it, as in Kafka. So a replica with all committed records must also win the election (KIP-966).

use std::{
    fs,
    path::{Path, PathBuf},
};

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_runtime::view::{ClusterView, NodeState, PartitionView, RegistrationView};
use lab_server::node::META_PROPERTIES;
use lab_storage::log::checkpoint::CLEAN_SHUTDOWN;

use super::{
    Supervisor,
    disks::{arguments, names},
};
use crate::{
    base::failure::{Failure, Outcome},
    server::node::config::{DATA, is_data_name},
};

/// The segment of a log that has never had a record.
const FIRST_SEGMENT: &str = "00000000000000000000.log";

/// The expected change of a broker's membership in ISRs and ELRs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Standing {
    /// The broker serves and reaches the controller, so it stays in its ISRs.
    Serving,
    /// The broker is paused, isolated or cleanly stopped. It may leave an ISR, but stays in its ELRs.
    Absent,
    /// The broker shut down uncleanly. It leaves its ISRs and ELRs when it registers again.
    Crashed,
    /// The broker's disk has failed or is gone.
    Failed,
}

/// A broker's standing, and its `node-ID` directory.
type Brokers<'a> = SortedMap<NodeId, (Standing, &'a Path)>;

impl Supervisor {
    /// Fails if giving broker `id` an empty disk `number` could lose committed records of any partition.
    pub(super) fn check_no_loss(&self, id: NodeId, number: usize) -> Outcome {
        let (assignment, view) = (self.assignment()?, self.view());
        // Until it is fenced, the broker stays in its ISRs, so a leader that shuts down could hand partitions to it.
        if assignment.brokers.iter().any(|broker| broker.id == id && !broker.fenced) {
            return Err(Failure::new(format!("the controller has not fenced broker {id} yet"))
                .next("Nothing was changed. Try again when its broker session has expired, after 9 s by default."));
        }
        let describe = |registration: &RegistrationView| {
            let dir = self.nodes.get(&registration.id)?.entry.dir.as_path();
            Some((registration.id, (standing(&view, registration, &dir.join(DATA))?, dir)))
        };
        let brokers: Brokers<'_> = assignment.brokers.iter().filter_map(describe).collect();
        let is_at_risk = |p: &&PartitionView| {
            p.replicas.contains(&id)
                && !brokers.get(&id).is_some_and(|(_, dir)| is_on_working_disk(dir, p))
                && !elects_intact_replica(p, |other| Some(brokers.get(&other)?.0), |other| has_log(&brokers, other, p))
                && !p.replicas.iter().all(|replica| brokers.get(replica).is_some_and(|(_, dir)| is_unwritten(dir, p)))
        };
        let at_risk: Vec<_> = assignment.partitions.iter().filter(is_at_risk).collect();
        let force = format!("accept the loss with `kafka-lab disk-replace {} --force`", arguments(id, number));
        // The members of the ISR and the ELR have the most records.
        let survivor = |p: &PartitionView| {
            p.isr.iter().chain(&p.elr).chain(&p.replicas).copied().find(|other| has_log(&brokers, *other, p))
        };
        let lost: Vec<_> = at_risk.iter().copied().filter(|p| survivor(p).is_none()).collect();
        if !lost.is_empty() {
            return Err(Failure::new(format!("no broker with a working disk has all records of {}", names(&lost)))
                .next(format!("Nothing was changed. Restore a failed disk, or {force}.")));
        }
        let Some((first, other)) = at_risk.first().and_then(|first| Some((&first.name, survivor(first)?))) else {
            return Ok(());
        };
        Err(Failure::new(format!(
            "broker {id} could be elected leader of {} with an empty disk, which would truncate the other replicas",
            names(&at_risk)
        ))
        .next(format!(
            "Nothing was changed. Broker {other} has a replica of {first}: start or reconnect it, and try again once it \
             is the leader.\n  If it is not elected, run `kafka-leader-election --election-type unclean --topic {} \
             --partition {}`, which loses any records that the new leader does not have.\n  \
             Or restore the failed disk, or {force}.",
            first.topic, first.partition
        )))
    }
}

/// Whether the next leader of `p` will be a replica with all committed records, whichever broker returns first.
/// `standing` is `None` for a broker that this cluster does not manage.
fn elects_intact_replica(
    p: &PartitionView,
    standing: impl Fn(NodeId) -> Option<Standing>,
    has_log: impl Fn(NodeId) -> bool,
) -> bool {
    // A serving replica needs no directory: that of an empty partition is created with the first record.
    if p.isr.iter().any(|id| standing(*id) == Some(Standing::Serving)) {
        return true;
    }
    if p.allows_unclean_election {
        return false;
    }
    let stays_eligible = |id: &NodeId| matches!(standing(*id), Some(Standing::Serving | Standing::Absent));
    // Once the ISR and ELR are empty, the last known leader is elected. Any member of the ISR may become that.
    let fallback = if p.isr.is_empty() { p.last_known_leader.as_slice() } else { &p.isr };
    p.elr.iter().any(|id| stays_eligible(id) && has_log(*id))
        || !fallback.is_empty() && fallback.iter().all(|id| has_log(*id))
}

fn standing(view: &ClusterView, registration: &RegistrationView, data: &Path) -> Option<Standing> {
    let (node, controller) = (view.node(registration.id)?, view.running_controller()?.id);
    let is_cut = |a, b| view.links.iter().any(|link| link.cut && (link.a, link.b) == (a, b));
    let state = view.state_of(node);
    // The controller trusts a broker's log only if it is of the registered incarnation, or that one stopped cleanly.
    let broker_epoch = if state == NodeState::Down {
        clean_shutdown_epoch(data)
    } else {
        node.broker.as_ref().map(|it| it.broker_epoch)
    };
    Some(if !data.join(META_PROPERTIES).exists() {
        Standing::Failed
    } else if broker_epoch != Some(registration.broker_epoch) {
        Standing::Crashed
    } else if state == NodeState::Alive && !is_cut(node.id, controller) && !is_cut(controller, node.id) {
        Standing::Serving
    } else {
        Standing::Absent
    })
}

fn clean_shutdown_epoch(data: &Path) -> Option<i64> {
    let marker: serde_json::Value = serde_json::from_slice(&fs::read(data.join(CLEAN_SHUTDOWN)).ok()?).ok()?;
    marker["brokerEpoch"].as_i64()
}

/// Whether broker `id` has a working disk with a log of `p` that has been written to.
fn has_log(brokers: &Brokers<'_>, id: NodeId, p: &PartitionView) -> bool {
    brokers.get(&id).is_some_and(|(standing, dir)| *standing != Standing::Failed && is_on_working_disk(dir, p))
}

fn is_on_working_disk(dir: &Path, p: &PartitionView) -> bool {
    let mut disks = fs::read_dir(dir).into_iter().flatten().flatten().filter(|it| is_data_name(&it.file_name()));
    disks.any(|disk| disk.path().join(META_PROPERTIES).exists() && is_written(&disk.path(), p))
}

/// Whether the node in `dir` is known never to have stored a record of `p`, on its disk or on a failed one.
fn is_unwritten(dir: &Path, p: &PartitionView) -> bool {
    let is_disk = |path: &PathBuf| path.file_stem().is_some_and(is_data_name) && path.join(META_PROPERTIES).exists();
    let disks: Vec<_> = fs::read_dir(dir).into_iter().flatten().flatten().map(|it| it.path()).filter(is_disk).collect();
    // The contents of a disk that disappeared are unknown.
    let is_gone = !dir.join(DATA).is_file() && !disks.contains(&dir.join(DATA));
    !is_gone && !disks.is_empty() && !disks.iter().any(|disk| is_written(disk, p))
}

fn is_written(data: &Path, p: &PartitionView) -> bool {
    let files = fs::read_dir(data.join(p.name.to_string())).into_iter().flatten().flatten();
    let mut segments = files.filter(|file| file.path().extension() == Some("log".as_ref()));
    segments.any(|file| file.file_name() != FIRST_SEGMENT || file.metadata().is_ok_and(|it| it.len() > 0))
}

#[cfg(test)]
mod tests {
    use super::{Standing::*, *};

    #[test]
    fn only_a_replica_that_wins_the_election_counts() {
        // Broker 1's disk has failed. Each case has the ISR, the ELR, the last known leader and broker 2's standing.
        for (isr, elr, last, second, is_safe) in [
            (&[1, 2][..], &[][..], None, Serving, true),
            // Broker 2 may be fenced first, which leaves broker 1 as the last known leader.
            (&[1, 2], &[], None, Absent, false),
            (&[1, 2], &[], None, Crashed, false),
            (&[2], &[1], None, Crashed, true),
            (&[1], &[], None, Serving, false),
            (&[], &[1, 2], Some(1), Absent, true),
            (&[], &[1, 2], Some(1), Crashed, false),
            (&[], &[1, 2], Some(2), Crashed, true),
            (&[], &[1, 2], Some(2), Failed, false),
            (&[], &[1], Some(1), Serving, false),
        ] {
            let ids = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
            let standing = |id: NodeId| Some(if id.0 == 1 { Failed } else { second });
            let check = |p: &PartitionView| elects_intact_replica(p, standing, |id| standing(id) != Some(Failed));
            let p = PartitionView {
                isr: ids(isr),
                elr: ids(elr),
                last_known_leader: last.map(NodeId),
                ..Default::default()
            };
            assert_eq!(check(&p), is_safe, "{p:?}, {second:?}");
            let unclean = PartitionView { allows_unclean_election: true, ..p };
            assert_eq!(check(&unclean), is_safe && second == Serving, "{unclean:?}, {second:?}");
        }
    }
}
