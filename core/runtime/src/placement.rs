//! Replica placement: stripes new replicas over racks and brokers, from a random start (Kafka: `StripedReplicaPlacer`).
//!
//! Placement is round-robin across racks, and across the brokers within a rack. Each partition starts one rack and one
//! broker further on, so that leaders spread evenly. The first replica is never on a fenced broker; the others may be,
//! if the unfenced brokers run out.

use lab_common::{id::NodeId, random, sorted::SortedMap};

/// A broker on which replicas may be placed.
pub struct UsableBroker {
    pub id: NodeId,
    pub rack: Option<String>,
    pub fenced: bool,
}

/// The placement of one topic's partitions, for the controller and for `kafka-reassign-partitions --generate`.
pub struct Racks {
    /// The brokers available for replica placement, grouped by rack. Brokers without a rack form one extra group.
    racks: Vec<Rack>,
    unfenced: usize,
    epoch: usize,
    offset: usize,
}

#[derive(Default)]
struct Rack {
    unfenced: Ring,
    fenced: Ring,
}

/// Picks brokers round-robin for replica placement, each at most once per partition. A rack has one ring for its fenced
/// brokers and one for its unfenced brokers. Each new partition, signalled by a new `epoch`, starts one broker further
/// on.
#[derive(Default)]
struct Ring {
    brokers: Vec<NodeId>,
    index: usize,
    offset: usize,
    epoch: usize,
}

impl Ring {
    fn next(&mut self, epoch: usize) -> Option<NodeId> {
        let len = self.brokers.len();
        if len == 0 {
            return None;
        }
        if self.epoch != epoch {
            self.epoch = epoch;
            self.index = 0;
            self.offset = (self.offset + 1) % len;
        }
        let broker = (self.index < len).then(|| self.brokers[(self.index + self.offset) % len]);
        self.index += 1;
        broker
    }
}

impl Racks {
    /// Starts a placement on `brokers`, which are in the order of their IDs.
    pub fn new(brokers: &[UsableBroker], rng: &mut fastrand::Rng) -> Self {
        let mut by_name: SortedMap<Option<String>, Rack> = SortedMap::new();
        let mut unfenced = 0;
        for broker in brokers {
            let rack = by_name.entry(broker.rack.clone()).or_default();
            let ring = if broker.fenced { &mut rack.fenced } else { &mut rack.unfenced };
            ring.brokers.push(broker.id);
            unfenced += usize::from(!broker.fenced);
        }
        let mut racks: Vec<Rack> = by_name.into_values().collect();
        for ring in racks.iter_mut().flat_map(|r| [&mut r.fenced, &mut r.unfenced]) {
            if !ring.brokers.is_empty() {
                ring.offset = random::index(rng, ring.brokers.len());
            }
        }
        let offset = if racks.is_empty() { 0 } else { random::index(rng, racks.len()) };
        Self { racks, unfenced, epoch: 0, offset }
    }

    /// Chooses the brokers for the next new partition and returns them, preferred leader first. There must be at least
    /// one unfenced broker, and at least `replication_factor` brokers in total.
    pub fn next(&mut self, replication_factor: usize, rng: &mut fastrand::Rng) -> Vec<NodeId> {
        // Every broker has been the leader once. Shuffle, or the same assignments would repeat.
        if self.epoch == self.unfenced && self.unfenced > 1 {
            random::shuffle(rng, &mut self.racks);
            for ring in self.racks.iter_mut().flat_map(|r| [&mut r.fenced, &mut r.unfenced]) {
                random::shuffle(rng, &mut ring.brokers);
            }
            self.epoch = 0;
        }
        let epoch = self.epoch;
        let count = self.racks.len();
        self.offset %= count;
        let mut replicas = Vec::with_capacity(replication_factor);
        // The leader comes from the next rack that has an unfenced broker.
        let mut leader_rack = self.offset;
        loop {
            if let Some(broker) = self.racks[leader_rack].unfenced.next(epoch) {
                replicas.push(broker);
                break;
            }
            leader_rack = (leader_rack + 1) % count;
        }
        // The leader's rack skips its first turn.
        let mut skip = Some(leader_rack);
        let mut rack = self.offset;
        while replicas.len() < replication_factor {
            if skip == Some(rack) {
                skip = None;
            } else {
                let Rack { unfenced, fenced } = &mut self.racks[rack];
                replicas.extend(unfenced.next(epoch).or_else(|| fenced.next(epoch)));
            }
            rack = (rack + 1) % count;
        }
        self.epoch += 1;
        self.offset += 1;
        replicas
    }
}
