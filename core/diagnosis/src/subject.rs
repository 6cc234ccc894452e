//! The part of a cluster that the map is about.

use lab_common::id::TopicPartition;

/// The one part that has colour, data wires and motion. The rest of the map keeps its place, and shows only its faults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    Partition(TopicPartition),
    Group(String),
    Quorum,
}
