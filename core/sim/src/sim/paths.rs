//! Damage to any file or directory of a node, and its repair.

use bytes::Bytes;
use lab_common::{
    id::{NodeId, Uuid},
    random,
    sorted::SortedSet,
};
use lab_runtime::view::PathChange;
use lab_server::node::{BOOTSTRAP_CHECKPOINT, META_PROPERTIES, MetaProperties};
use lab_storage::disk::mount_of;

use super::World;

/// The path of a node's first log directory. The others are `@2` and so on.
pub(super) const ROOT: &str = ".";

/// Files, each with its path and its content.
pub(super) type Files = Vec<(String, Bytes)>;

impl World {
    /// Returns the path of every file and directory of node `id`.
    pub(super) fn paths(&self, id: NodeId) -> Vec<String> {
        let mut paths = SortedSet::new();
        paths.insert(ROOT.to_owned());
        for (file, _) in self.disk(id).into_iter().flat_map(|disk| disk.files()) {
            paths.extend(file.match_indices('/').map(|(at, _)| file[..at].to_owned()));
            paths.insert(file.to_owned());
        }
        paths.into_iter().collect()
    }

    /// Applies `change` to `path` on node `id`. Fails if that would leave the files as they are.
    pub(super) fn change_path(&mut self, id: NodeId, path: &str, change: PathChange) -> Result<(), String> {
        let ix = self.server(id)?;
        let node = &mut self.nodes[ix];
        let image = node.disk.image();
        if change != PathChange::Backup && node.process.is_some() {
            return Err(format!("node {id} is running; stop it before you change its files"));
        }

        let before = within(&image, path);
        let saved = |files: &Files| Some(within(files, path)).filter(|files| !files.is_empty());
        let after = match change {
            PathChange::Backup => {
                node.backup = if path == ROOT { image } else { before };
                return Ok(());
            }
            PathChange::Remove => Some(Files::new()),
            PathChange::Older => saved(&node.backup),
            PathChange::Undo => saved(&node.undamaged),
            PathChange::Empty | PathChange::Cut | PathChange::Flip => match &before[..] {
                [(file, bytes)] if file == path => {
                    damaged(bytes, change, &mut self.fault_rng).map(|bytes| vec![(file.clone(), bytes)])
                }
                _ if change == PathChange::Empty => formatted(&before, &mut self.fault_rng),
                _ => None,
            },
        };
        let after = after.filter(|after| *after != before || change == PathChange::Undo);
        let after = after.ok_or_else(|| format!("{} does not change {path} of node {id}", <&str>::from(change)))?;

        for (file, _) in &before {
            node.disk.damage(file, None);
        }
        for (file, bytes) in &after {
            node.disk.damage(file, Some(bytes));
        }
        if change != PathChange::Undo {
            node.undamaged = image;
        }
        self.set_checking(false);
        Ok(())
    }
}

fn within(files: &Files, path: &str) -> Files {
    let is_within = |file: &str| match path {
        ROOT => mount_of(file).is_empty(),
        _ => file.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/')),
    };
    files.iter().filter(|(file, _)| is_within(file)).cloned().collect()
}

fn damaged(bytes: &Bytes, change: PathChange, rng: &mut fastrand::Rng) -> Option<Bytes> {
    let at = (!bytes.is_empty()).then(|| random::index(rng, bytes.len()))?;
    let mut bytes = bytes.to_vec();
    match change {
        PathChange::Flip => bytes[at] ^= 1 << rng.u8(..8),
        PathChange::Cut => bytes.truncate(at),
        _ => bytes.clear(),
    }
    Some(bytes.into())
}

/// Returns the files of a log directory after a new format, or `None` if `files` are not those of a log directory.
fn formatted(files: &Files, rng: &mut fastrand::Rng) -> Option<Files> {
    let (path, bytes) = files.iter().find(|(path, _)| path.ends_with(META_PROPERTIES))?;
    let old = MetaProperties::parse(&String::from_utf8_lossy(bytes)).ok()?;
    let new = MetaProperties { directory_id: Uuid::random(rng), ..old };

    let mut kept = within(files, BOOTSTRAP_CHECKPOINT);
    kept.push((path.clone(), new.text().into()));
    Some(kept)
}
