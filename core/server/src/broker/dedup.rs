//! Deduplicates the topics and partitions of a request. Kafka collects most requests into maps, so each entry appears
//! once in the response. Each API decides what happens to a duplicate.

use lab_common::sorted::SortedMap;

/// Detects repeated topics and partitions in a request by numbering them in order of first appearance. A repeat gets
/// the same number again. Partitions are numbered within their topic.
#[derive(Debug)]
pub(crate) struct Deduplicator<Topic> {
    places: SortedMap<Topic, (usize, SortedMap<i32, usize>)>,
}

/// A partition's position in the deduplicated copy of a request's topic list. `topic` indexes the topics, and
/// `partition` indexes that topic's partitions.
///
/// An index one past the end means that the caller must append a new entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Slot {
    pub topic: usize,
    pub partition: usize,
}

impl<Topic> Default for Deduplicator<Topic> {
    fn default() -> Self {
        Self { places: SortedMap::new() }
    }
}

impl<Topic: Ord> Deduplicator<Topic> {
    pub(crate) fn place(&mut self, topic: Topic, partition: i32) -> Slot {
        let topics = self.places.len();
        let (topic, partitions) = self.places.entry(topic).or_insert_with(|| (topics, SortedMap::new()));
        let next = partitions.len();
        Slot { topic: *topic, partition: *partitions.entry(partition).or_insert(next) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_named_again_has_its_place_already() {
        let mut once = Deduplicator::default();
        let places = [("b", 7), ("a", 0), ("b", 3), ("b", 7), ("a", 0)].map(|(topic, p)| once.place(topic, p));
        let expected = [(0, 0), (1, 0), (0, 1), (0, 0), (1, 0)].map(|(topic, partition)| Slot { topic, partition });
        assert_eq!(places, expected);
    }
}
