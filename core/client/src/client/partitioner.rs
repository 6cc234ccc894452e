//! Chooses a record's partition: by the hash of its key, or with the sticky partitioner if it has no key
//! (`BuiltInPartitioner`).

pub(crate) use lab_common::hash::murmur2;
use serde::{Deserialize, Serialize};

/// The hash with which a producer maps keys to partitions. The names are those of librdkafka's `partitioner` setting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Partitioner {
    /// Murmur2, as in Java's producer.
    #[default]
    Murmur2Random,
    /// CRC32, which is librdkafka's default (`rd_kafka_msg_partitioner_consistent_random`).
    ConsistentRandom,
    /// No hash: the partitions take turns, whatever the key. Only `partitioner.class` selects it.
    RoundRobin,
}

impl Partitioner {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Murmur2Random => "murmur2_random",
            Self::ConsistentRandom => "consistent_random",
            Self::RoundRobin => "round_robin",
        }
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        [Self::Murmur2Random, Self::ConsistentRandom].into_iter().find(|partitioner| partitioner.name() == text)
    }

    /// Returns the partition for `key`, or `None` if the partitioner treats the record as having no key.
    pub fn partition(self, key: &[u8], partitions: usize) -> Option<usize> {
        match self {
            Self::Murmur2Random => Some(partition_for_key(key, partitions)),
            Self::RoundRobin => None,
            Self::ConsistentRandom if key.is_empty() => None,
            Self::ConsistentRandom => {
                let mut crc = flate2::Crc::new();
                crc.update(key);
                Some(crc.sum() as usize % partitions)
            }
        }
    }
}

/// Returns the partition index for `key` in a topic with `partitions` partitions, using Kafka's murmur2 hash. The
/// chosen partition may have no leader.
pub fn partition_for_key(key: &[u8], partitions: usize) -> usize {
    (murmur2(key) & 0x7fff_ffff) as usize % partitions
}

/// Returns the partition, out of `count`, for a topic's record number `turn`. Partitions without a leader are left out,
/// unless none has one (`RoundRobinPartitioner`).
pub(super) fn round_robin(turn: u64, count: usize, has_leader: impl Fn(usize) -> bool) -> usize {
    let available: Vec<usize> = (0..count).filter(|partition| has_leader(*partition)).collect();
    match available.len() {
        0 => (turn % count as u64) as usize,
        len => available[(turn % len as u64) as usize],
    }
}

/// The state of the sticky partitioner (KIP-794). It sends about one batch of keyless records to one partition, then
/// picks the next partition at random among those with a leader. Unlike Kafka's, it does not weight the choice by queue
/// length.
#[derive(Clone, Debug, Default)]
pub(super) struct Sticky {
    partition: Option<usize>,
    bytes: usize,
}

impl Sticky {
    /// Returns the partition that currently receives keyless records, or `None` if one is yet to be picked.
    pub(super) fn partition(&self) -> Option<usize> {
        self.partition
    }

    /// Returns the current sticky partition, to which records without a key are sent. If none is chosen yet, picks one
    /// of the topic's `count` partitions at random, preferring those for which `has_leader` is true.
    pub(super) fn choose(
        &mut self,
        count: usize,
        rng: &mut fastrand::Rng,
        has_leader: impl Fn(usize) -> bool,
    ) -> usize {
        let partition = *self.partition.get_or_insert_with(|| {
            let available = (0..count).filter(|&p| has_leader(p)).count();
            if available == 0 {
                return lab_common::random::index(rng, count);
            }
            let nth = lab_common::random::index(rng, available);
            (0..count).filter(|&p| has_leader(p)).nth(nth).expect("counted above")
        });
        partition.min(count - 1)
    }

    /// Adds `bytes` to the amount appended to the current sticky partition (`BuiltInPartitioner.updatePartitionInfo`).
    /// Once that amount reaches a threshold, the partitioner stops sticking to the partition. The threshold is
    /// `batch_size` if all pending batches of the partition are full (`all_full`), and twice that otherwise.
    pub(super) fn record_append(&mut self, bytes: usize, batch_size: usize, all_full: bool) {
        self.bytes += bytes;
        if self.bytes >= batch_size.saturating_mul(2) || self.bytes >= batch_size && all_full {
            *self = Self::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Test keys, each with its hash and its partition out of three. Computed by
    /// `org.apache.kafka.common.utils.Utils.murmur2` of Kafka 4.3.1.
    const KAFKA: [(&str, i32, usize); 14] = [
        ("", 275_646_681, 0),
        ("a", -1_563_381_124, 1),
        ("ab", 316_155_434, 2),
        ("abc", 479_470_107, 0),
        ("abcd", -1_323_649_548, 2),
        ("21", -973_932_308, 0),
        ("foobar", -790_332_482, 0),
        ("ana", 1_401_504_040, 1),
        ("bob", -2_048_144_690, 0),
        ("eve", -1_571_261_868, 2),
        ("k0", -704_538_303, 2),
        ("k999", -1_058_834_708, 0),
        ("order-1234567", -728_454_695, 0),
        ("\u{e9}\u{1f600}", 1_501_228_757, 2),
    ];

    #[test]
    fn hashes_and_partitions_are_kafkas() {
        for (key, hash, of_three) in KAFKA {
            assert_eq!(murmur2(key.as_bytes()), hash, "{key:?}");
            assert_eq!(partition_for_key(key.as_bytes(), 3), of_three, "{key:?}");
        }
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(murmur2(&all), -1_948_347_274);
    }

    /// Checks that the sticky partitioner switches partitions after the same number of bytes as Kafka's
    /// (`BuiltInPartitioner.updatePartitionInfo`), and avoids partitions without a leader.
    #[test]
    fn sticks_until_full_batches_are_worth_it_and_avoids_partitions_without_leader() {
        let mut rng = fastrand::Rng::with_seed(1);
        for (all_full, stays_for) in [(true, 10), (false, 20)] {
            let mut sticky = Sticky::default();
            for record in 1..1000 {
                assert_ne!(sticky.choose(3, &mut rng, |p| p != 1), 1);
                sticky.record_append(100, 1000, all_full);
                assert_eq!(sticky.partition().is_none(), record % stays_for == 0, "{record}");
            }
        }
        assert!(Sticky::default().choose(3, &mut rng, |_| false) < 3);
    }
}
