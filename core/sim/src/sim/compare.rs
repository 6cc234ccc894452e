//! Compares two branches of a timeline: the differences in their final states, and the events that occurred in only
//! one.

use lab_common::{id::NodeId, sorted::SortedSet};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, Names},
    view::{ClusterView, Headline, ProcessState, ReplicaView},
};

use super::{Outcome, timeline::Timeline};

/// The maximum number of events that a comparison lists for each of its two timeline branches. Further events are only
/// counted.
const MOST_EVENTS: usize = 40;
/// The largest time difference, in milliseconds, at which matching events in two simulation branches count as the same
/// event. Some tolerance is needed, because any change shifts later events slightly.
const SAME_MS: u64 = 100;

/// The differences between two branches (alternative histories) of a simulation at the same simulated time, as returned
/// by [`compare`].
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    /// The simulated time at which the two compared timeline branches diverged.
    pub parted: Time,
    /// The simulated time at which the branches are compared: the furthest that either has run. The shorter branch is
    /// run forward to this time with no further actions.
    pub at: Time,
    pub outcomes: [Outcome; 2],
    pub differences: Vec<Difference>,
    pub left: Side,
    pub right: Side,
}

/// One branch's half of a comparison of two timeline branches: the events that occurred only in this branch after the
/// two diverged.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Side {
    /// How far this timeline branch was run forward to catch up with the other branch, in simulated milliseconds. Zero
    /// for the longer of the two.
    pub played_on_ms: u64,
    /// The significant events, such as faults, elections and ISR changes, that occurred only in this timeline branch,
    /// oldest first. Producers' batch retries are left out.
    pub events: Vec<Event>,
    /// The display text of each event in `events`, in the same order. Nodes are named as in the timeline branch where
    /// the events occurred.
    pub words: Vec<String>,
    /// The number of notable events that were left out of `events` because the list was full.
    pub more: usize,
}

/// One property of a partition, node or client that differs between two timeline branches, with its value in each
/// branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The name of the partition, node or client that differs between the branches, such as "orders-0" for a partition.
    pub subject: String,
    /// The name of the property that differs between the two compared runs, such as "leader".
    pub what: &'static str,
    pub left: String,
    pub right: String,
}

/// Compares two branches (alternative histories) of a simulation at the same simulated time. `left` and `right` are
/// branch indexes, and the timeline's playback position is unchanged.
///
/// # Errors
/// Fails if either branch does not exist.
pub fn compare(timeline: &Timeline, left: usize, right: usize) -> Result<Comparison, String> {
    let heads = [left, right].map(|branch| timeline.branches().get(branch).map(|branch| branch.head));
    let [Some(left_head), Some(right_head)] = heads else {
        return Err(format!("there are {} branches, numbered from 0", timeline.branches().len()));
    };
    let at = left_head.max(right_head);
    let parted = timeline.parted(left, right);
    let (a, b) = (timeline.world_of(left, at)?, timeline.world_of(right, at)?);
    let notable = |event: &&Event| {
        event.at >= parted && event.kind.is_interesting() && !matches!(event.kind, EventKind::BatchRetried { .. })
    };
    let [of_a, of_b] = [&a, &b].map(|world| world.events_since(0).filter(notable).cloned().collect::<Vec<_>>());
    let (view_a, view_b) = (a.view(), b.view());
    let side = |events: &[Event], others: &[Event], head: Time, view: &ClusterView| {
        let mut alone = only_here(events, others);
        let more = alone.len().saturating_sub(MOST_EVENTS);
        alone.truncate(MOST_EVENTS);
        let words = alone.iter().map(|event| event.text(view)).collect();
        Side { played_on_ms: at.ms_since(head), events: alone, words, more }
    };
    Ok(Comparison {
        parted,
        at,
        outcomes: [Outcome::of(&a), Outcome::of(&b)],
        differences: differences(&view_a, &view_b),
        left: side(&of_a, &of_b, left_head, &view_a),
        right: side(&of_b, &of_a, right_head, &view_b),
    })
}

/// Returns the `events` that have no counterpart in `others`. A counterpart is an equal event that happened on the same
/// node, at most [`SAME_MS`] milliseconds earlier or later.
fn only_here(events: &[Event], others: &[Event]) -> Vec<Event> {
    let mut met = vec![false; others.len()];
    let mut first = 0;
    let alone = events.iter().filter(|event| {
        while others.get(first).is_some_and(|other| other.at.plus_ms(SAME_MS) < event.at) {
            first += 1;
        }
        let near = (first..others.len()).take_while(|&i| others[i].at <= event.at.plus_ms(SAME_MS));
        let same = |&i: &usize| !met[i] && (others[i].node, &others[i].kind) == (event.node, &event.kind);
        let same = near.into_iter().find(same);
        same.into_iter().for_each(|i| met[i] = true);
        same.is_none()
    });
    alone.cloned().collect()
}

/// Lists the values that differ between two snapshots of a cluster: partitions first, then node states and the active
/// controller, then client counters.
pub(crate) fn differences(left: &ClusterView, right: &ClusterView) -> Vec<Difference> {
    let mut found = Differences(Vec::new());
    found.partitions(left, right);
    let ids: SortedSet<NodeId> = left.nodes.iter().chain(&right.nodes).map(|node| node.id).collect();
    for id in ids {
        let state = |view: &ClusterView| view.node(id).map_or("absent", |node| node.process.name()).to_owned();
        let there = if left.node(id).is_some() { left } else { right };
        found.add(&there.name(id), "process", state(left), state(right));
    }
    let active = |view: &ClusterView| {
        let active = view.active_controller().filter(|node| node.process != ProcessState::Down);
        active.map_or_else(|| "none".into(), |node| node.id.to_string())
    };
    found.add("the quorum", "active controller", active(left), active(right));
    found.clients(left, right);
    found.0
}

struct Differences(Vec<Difference>);

impl Differences {
    fn add(&mut self, subject: &str, what: &'static str, left: String, right: String) {
        if left != right {
            self.0.push(Difference { subject: subject.into(), what, left, right });
        }
    }

    fn partitions(&mut self, left: &ClusterView, right: &ClusterView) {
        let (ours, theirs) = (left.headline(), right.headline());
        let names: SortedSet<_> = ours.iter().chain(&theirs).map(|h| &h.partition.name).collect();
        for name in names {
            let find = |of: &[Headline]| of.iter().find(|h| h.partition.name == *name).cloned();
            let subject = name.to_string();
            let (Some(a), Some(b)) = (find(&ours), find(&theirs)) else {
                let exists = |of: &[Headline]| if find(of).is_some() { "exists" } else { "does not exist" }.to_owned();
                self.add(&subject, "partition", exists(&ours), exists(&theirs));
                continue;
            };
            let both = |value: &dyn Fn(&Headline) -> String| (value(&a), value(&b));
            let leader = |h: &Headline| {
                if h.partition.leader < 0 { "none".into() } else { format!("broker {}", h.partition.leader) }
            };
            for (what, (left, right)) in [
                ("leader", both(&leader)),
                ("leader epoch", both(&|h| h.partition.leader_epoch.to_string())),
                ("ISR", both(&|h| list(&h.partition.isr))),
                ("high watermark", both(&|h| h.high_watermark.to_string())),
                ("log end offset", both(&|h| h.log_end_offset.to_string())),
            ] {
                self.add(&subject, what, left, right);
            }
            if let (Some(one), Some(other)) = (leader_of(left, &a), leader_of(right, &b)) {
                self.records(&subject, one, other);
            }
        }
    }

    fn records(&mut self, partition: &str, left: &ReplicaView, right: &ReplicaView) {
        let Some(offset) = first_other_record(left, right) else { return };
        let record = |replica: &ReplicaView| {
            let record = replica.tail.iter().find(|record| record.offset == offset);
            record.map_or_else(String::new, |r| {
                format!("{} = {}", readable(r.key.as_deref().unwrap_or("no key")), readable(&r.value))
            })
        };
        let subject = format!("{partition}, offset {offset}");
        self.add(&subject, "first record that differs", record(left), record(right));
    }

    fn clients(&mut self, left: &ClusterView, right: &ClusterView) {
        for a in left.producers() {
            if let Some(b) = right.producers().find(|b| b.id == a.id) {
                self.add(&a.name, "records acknowledged", a.acked.to_string(), b.acked.to_string());
                self.add(&a.name, "records failed", a.failed.to_string(), b.failed.to_string());
                self.add(&a.name, "retries", a.retries.to_string(), b.retries.to_string());
            }
        }
        for a in left.consumers() {
            if let Some(b) = right.consumers().find(|b| b.id == a.id) {
                self.add(&format!("consumer {}", a.name), "records read", a.read.to_string(), b.read.to_string());
            }
        }
    }
}

fn leader_of<'a>(view: &'a ClusterView, headline: &Headline) -> Option<&'a ReplicaView> {
    view.replica(NodeId(headline.partition.leader), &headline.partition.name)
}

/// Returns the first offset at which both replicas have a record but its key or value differs, or `None` if there is no
/// such offset. Only the newest records are compared, because a replica view holds no others.
fn first_other_record(left: &ReplicaView, right: &ReplicaView) -> Option<i64> {
    let same = |offset: i64, of: &ReplicaView| of.tail.iter().find(|r| r.offset == offset).cloned();
    left.tail.iter().find_map(|record| {
        let other = same(record.offset, right)?;
        ((&record.key, &record.value) != (&other.key, &other.value)).then_some(record.offset)
    })
}

fn list(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    format!("{{{}}}", nodes.join(", "))
}

/// Returns a record's key or value, unless it is binary.
fn readable(text: &str) -> &str {
    if text.contains(|c: char| c.is_control() || c == char::REPLACEMENT_CHARACTER) { "(binary)" } else { text }
}

#[cfg(test)]
mod tests {
    use lab_runtime::view::{Action, RecordView};

    use super::*;
    use crate::sim::Session;

    #[test]
    fn a_record_is_quoted_unless_it_is_binary() {
        let replica = |value: &str| {
            let record = RecordView { key: Some("ana".into()), value: value.into(), ..RecordView::default() };
            ReplicaView { tail: vec![record], ..ReplicaView::default() }
        };
        let mut found = Differences(Vec::new());
        found.records("orders-0", &replica("tea"), &replica("\0\u{1}\u{fffd}"));
        assert_eq!([&found.0[0].left, &found.0[0].right], ["ana = tea", "ana = (binary)"]);
    }

    #[test]
    fn a_killed_leader_and_a_stopped_one_end_differently() {
        let mut timeline = Timeline::new(&Session::new("sandbox", 7)).unwrap();
        let before = timeline.now();
        timeline.seek(before.plus_ms(1));
        let opens = timeline.now();
        timeline.act(&Action::Kill { node: NodeId(1) }).unwrap();
        timeline.seek(opens.plus_ms(5000));
        timeline.seek(before);
        timeline.act(&Action::Stop { node: NodeId(1) }).unwrap();
        timeline.seek(opens.plus_ms(3000));
        let stood = (timeline.now(), timeline.current_branch(), timeline.branches().to_vec());

        let found = compare(&timeline, 0, 1).unwrap();
        assert_eq!(stood, (timeline.now(), timeline.current_branch(), timeline.branches().to_vec()));
        assert_eq!((found.parted, found.at), (before, opens.plus_ms(5000)));
        assert_eq!((found.left.played_on_ms, found.right.played_on_ms), (0, 2000));
        assert_eq!(found.left.events[0].kind, EventKind::Killed);
        assert_eq!(found.right.events[0].kind, EventKind::StopAsked);
        // Five seconds later, one cluster has a new leader; the other still waits for the old leader's broker session
        // to expire.
        let led = found.differences.iter().find(|d| d.what == "leader" && d.left == "broker 1");
        assert_ne!(led.expect("it led one of the partitions").right, "broker 1");
        let acked = found.differences.iter().find(|d| d.what == "records acknowledged").expect("one waited");
        let number = |text: &str| text.parse::<u64>().unwrap();
        assert!(number(&acked.left) < number(&acked.right), "{acked:?}");

        let none = compare(&timeline, 1, 1).unwrap();
        assert!(none.differences.is_empty() && none.left.events.is_empty());
        assert!(compare(&timeline, 0, 9).is_err());
    }
}
