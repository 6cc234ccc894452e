//! Finds the controllers of a cluster that are not voters of its dynamic quorum (KIP-853).
//!
//! A voter is a node ID with a directory ID, so a controller whose data was recreated returns as an observer. It looks
//! healthy, but the quorum survives one failure less. The files are read instead of the nodes' reports, because such a
//! controller takes itself for a voter until it has caught up, and may never do so without a leader.

use std::{
    fmt,
    path::{Path, PathBuf},
};

use lab_common::id::{NodeId, NodeKind, Uuid};
use lab_server::node::META_PROPERTIES;
use serde::Serialize;

use super::{
    configs,
    layout::{self, CONFIG_FILE, NodeEntry},
};
use crate::server::node::{self, StoredVoters, config::DATA, quoted_path};

/// A controller that does not vote.
#[derive(Debug, Serialize)]
pub(crate) struct NonVoter {
    pub(crate) id: NodeId,
    cause: String,
    /// The instruction, followed by its shell commands.
    remedy: Vec<String>,
}

impl fmt::Display for NonVoter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "controller {} is not a voter: {}\n  {}", self.id, self.cause, self.remedy.join("\n    "))
    }
}

struct Controller<'a> {
    entry: &'a NodeEntry,
    data_dir: PathBuf,
    /// The ID of that directory, or `None` if it is not formatted.
    directory_id: Option<Uuid>,
}

impl<'a> Controller<'a> {
    fn read(entry: &'a NodeEntry) -> Self {
        let data_dir = configs::read(entry).map_or_else(|_| entry.dir.join(DATA), |config| config.data_dir);
        let directory_id = node::meta_properties(&data_dir).map(|meta| meta.directory_id);
        Self { entry, data_dir, directory_id }
    }
}

/// Returns the controllers of the cluster in `dir` that do not vote. A static quorum has none.
pub(crate) fn find_non_voters(dir: &Path) -> Vec<NonVoter> {
    let Ok(Some(file)) = layout::read(dir) else { return Vec::new() };
    let controllers = Vec::from_iter(file.nodes.iter().filter(|it| it.kind != NodeKind::Broker).map(Controller::read));
    let newest = controllers.iter().map(|it| StoredVoters::read(&it.data_dir)).max_by_key(|it| it.log_end);
    let voters = newest.unwrap_or_default().directories;
    if voters.is_empty() {
        return Vec::new();
    }

    let listed_id = |controller: &Controller<'_>| voters.get(&controller.entry.id).copied();
    let lost = controllers.iter().filter(|it| listed_id(it).is_some_and(|id| Some(id) != it.directory_id)).count();
    let has_majority = voters.len() - lost > voters.len() / 2;

    // A controller without a directory gets its ID, and this warning, when it starts.
    let outside = controllers.iter().filter(|it| it.directory_id.is_some() && it.directory_id != listed_id(it));
    outside.map(|it| describe(dir, it, listed_id(it), has_majority)).collect()
}

/// `old_id` is the directory ID under which the quorum still lists the controller, if it does.
fn describe(dir: &Path, controller: &Controller<'_>, old_id: Option<Uuid>, has_majority: bool) -> NonVoter {
    let id = controller.entry.id;
    let tool = format!("kafka-lab tool --dir {} kafka-metadata-quorum", quoted_path(dir));
    // The tool resolves the file's relative `log.dirs` against its working directory.
    let add =
        format!("(cd {} && {tool} --command-config {CONFIG_FILE} add-controller)", quoted_path(&controller.entry.dir));

    let Some(old_id) = old_id else {
        let remedy = vec!["To add it, run this while it, a broker and a majority of the voters are up:".into(), add];
        return NonVoter { id, cause: "it was removed from the quorum".into(), remedy };
    };
    let remedy = if has_majority {
        vec![
            "To make it a voter again, run these commands while a broker and the controllers are up:".into(),
            format!("{tool} remove-controller --controller-id {id} --controller-directory-id {old_id}"),
            add,
        ]
    } else {
        // Only a leader can change the voters.
        vec![format!(
            "Too few voters remain to elect a leader. Stop the controller, and put its old data back. If that is lost, \
             set directory.id={old_id} in {} instead. Then start it again.",
            quoted_path(&controller.data_dir.join(META_PROPERTIES))
        )]
    };
    NonVoter { id, cause: "its data directory is new, and the dynamic quorum still lists the old one".into(), remedy }
}
