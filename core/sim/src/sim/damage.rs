//! Damage to the files that a node derives from its logs: checkpoints, indexes and producer snapshots.

use lab_common::{id::NodeId, random};
use lab_runtime::view::FileDamage;
use lab_storage::{disk::Disk, log::checkpoint};

use super::World;

/// The endings of the paths that can be damaged. The invariants assume that batches and identities stay intact.
pub(super) const DERIVED_FILES: [&str; 11] = [
    checkpoint::RECOVERY_POINT,
    checkpoint::REPLICATION_OFFSET,
    checkpoint::LOG_START_OFFSET,
    checkpoint::CLEANER_OFFSET,
    checkpoint::CLEAN_SHUTDOWN,
    "leader-epoch-checkpoint",
    "aborted-checkpoint",
    ".index",
    ".timeindex",
    ".txnindex",
    ".snapshot",
];

/// The least length of a file of zeros or garbage. The indexes of a small segment are empty, and this is a whole number
/// of entries of both.
const MIN_LEN: usize = 24;

impl World {
    /// Returns the checkpoint and index files of node `id` whose paths contain `pattern`.
    pub(super) fn derived_files(&self, id: NodeId, pattern: &str) -> Vec<String> {
        let paths = self.disk(id).into_iter().flat_map(|disk| disk.files()).map(|(path, _)| path);
        let derived = paths.filter(|path| DERIVED_FILES.iter().any(|ending| path.ends_with(ending)));
        derived.filter(|path| path.contains(pattern)).map(String::from).collect()
    }

    pub(super) fn damage_files(&mut self, id: NodeId, pattern: &str, damage: FileDamage) -> Result<(), String> {
        let ix = self.server(id)?;
        if self.nodes[ix].process.is_some() {
            return Err(format!("node {id} is running; stop it before you damage its files"));
        }
        let paths = self.derived_files(id, pattern);
        if paths.is_empty() {
            return Err(format!("node {id} has no checkpoint or index file with {pattern:?} in its path"));
        }
        let disk = &mut self.nodes[ix].disk;
        let rng = &mut self.fault_rng;
        for path in paths {
            let intact = disk.read(&path).unwrap_or_default();
            let len = intact.len().max(MIN_LEN);
            let damaged = match damage {
                FileDamage::Remove => None,
                FileDamage::Zeros => Some(vec![0; len]),
                FileDamage::Garbage => Some((0..len).map(|_| rng.u8(..)).collect()),
                FileDamage::Truncate if intact.is_empty() => continue,
                FileDamage::Truncate => Some(intact[..random::index(rng, intact.len())].to_vec()),
            };
            disk.damage(&path, damaged.as_deref());
        }
        Ok(())
    }
}
