//! The choice of the sections that a picture has.

use lab_lessons::format::scene::Scene;

use self::Section::{
    Applications, Brokers, Consumers, Controllers, Extent, Logs, MetadataLogs, Producers, Queues, Received, Replicas,
    System, Topics,
};
use crate::state::lab::Callout;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Section {
    Controllers,
    MetadataLogs,
    Producers,
    Brokers,
    Topics,
    /// The open partition on each of its brokers.
    Replicas,
    /// The open partition's whole log to scale, with its readers.
    Extent,
    /// The logs of the partitions that the scene is about.
    Logs,
    /// The groups' progress in each partition.
    Queues,
    /// The records that consumers have received last.
    Received,
    Consumers,
    Applications,
    /// The wired picture of applications, with their topics, tables and queues.
    System,
}

/// With more partitions, the log of one would push the lag of the others out of view.
const FEW_PARTITIONS: usize = 3;

/// The sections around the board.
pub(super) const AROUND: [Section; 3] = [Controllers, Producers, Consumers];

/// Whether `scene` is the whole map or a selection on it. A log is one only if it `is_selection` by the user.
pub(super) fn is_map(scene: Option<Scene>, is_selection: bool) -> bool {
    matches!(scene, None | Some(Scene::Flow | Scene::Replication | Scene::Group | Scene::Quorum))
        || is_selection && scene == Some(Scene::Log)
}

/// Returns the sections of a scene. One with a layout of its own has none.
pub(super) fn of_scene(scene: Option<Scene>) -> &'static [Section] {
    match scene {
        None => &[Controllers, Producers, Brokers, Topics, Applications, Consumers],
        Some(Scene::Replication | Scene::Storage) => &[Controllers, Producers, Replicas],
        Some(Scene::Quorum) => &[MetadataLogs, Brokers],
        Some(Scene::Flow | Scene::Log) => &[Producers, Logs, Received, Consumers],
        Some(Scene::Group) => &[Logs, Queues, Consumers],
        Some(Scene::Pipeline | Scene::Services) => &[Producers, System, Applications, Consumers],
        Some(_) => &[],
    }
}

/// Returns the sections of `scene`, and those that the evidence among `callouts` needs. The user's own selection keeps
/// what is around the board. `has_other_brokers` is whether some broker has no replica of the open partition.
pub(super) fn shown(
    scene: Option<Scene>,
    is_selection: bool,
    has_other_brokers: bool,
    callouts: &[Callout],
) -> Vec<Section> {
    let mut shown = of_scene(scene).to_vec();
    if is_selection && scene == Some(Scene::Log) {
        shown = vec![Producers, Extent, Logs, Consumers];
    } else if is_selection && is_map(scene, is_selection) && scene != Some(Scene::Quorum) {
        shown.extend(AROUND);
    } else if scene == Some(Scene::Replication) && has_other_brokers {
        shown.insert(0, Brokers);
    }

    for homes in callouts.iter().filter(|callout| callout.at.is_none()).map(homes) {
        if !homes.iter().any(|home| shown.contains(home)) {
            shown.push(homes[0]);
        }
    }
    shown
}

/// Reduces an incident's sections to its symptom and its suspects. Each broker then appears once.
pub(super) fn keep_evidence(shown: &mut Vec<Section>, scene: Option<Scene>, is_quorum_well: bool, partitions: usize) {
    let has_brokers = shown.contains(&Brokers);
    shown.retain(|section| match section {
        Controllers => scene.is_none() || !is_quorum_well,
        Replicas => !has_brokers,
        Logs => scene != Some(Scene::Group) || partitions <= FEW_PARTITIONS,
        _ => true,
    });
}

/// Returns the sections that can have the part of `callout`, the best first.
fn homes(callout: &Callout) -> &'static [Section] {
    match callout.part.as_ref().map_or("", |part| part.kind.as_str()) {
        "broker" | "link" => &[Brokers, Replicas, Logs],
        "controller" | "quorum" | "metadata-log" => &[Controllers, MetadataLogs],
        "producer" | "partitioner" | "buffer" => &[Producers],
        "consumer" | "group" | "coordinator" | "phases" | "lag" => &[Consumers],
        "partition" | "topic" => &[Logs, Topics, Replicas, System],
        "isr" | "key" | "high-watermark" | "last-stable-offset" | "committed-offset" | "log-start" => &[Replicas, Logs],
        "table" | "store" | "queue" => &[System],
        _ => &[Applications, Replicas, Logs],
    }
}
