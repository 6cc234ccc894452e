//! The operator's actions on a dynamic quorum (KIP-853): starting a new controller, adding and removing voters, and
//! formatting a controller's replacement disk.

use std::sync::Arc;

use lab_common::{
    hash::child_seed,
    id::{NodeId, Uuid},
};
use lab_protocol::{
    config::Voter,
    wire::{
        add_raft_voter::{AddRaftVoterRequest, Listener},
        api::Request,
        frame::request_parts,
        records::Records,
        remove_raft_voter::RemoveRaftVoterRequest,
    },
};
use lab_runtime::{trace::EventKind, view::ControllerView};
use lab_server::{
    node::{self, MetaProperties},
    raft::{DYNAMIC_KRAFT_VERSION, Raft, ReplicaKey, VoterChangeError, VoterNode},
};
use lab_storage::disk::{MemDisk, SyncTarget};

use super::{
    Scenario, World, controller_endpoint,
    limits::MAX_CONTROLLERS,
    network::NodeIndex,
    node::Node,
    process::{Role, server_config},
};
use crate::program::Process;

const LISTENER: &str = "CONTROLLER";

/// The request timeout that Kafka's admin client sends by default.
const TIMEOUT_MS: i32 = 30_000;

/// Returns the voters with which controller `id` is formatted, like `--initial-controllers`. There are none in a static
/// quorum, or for a controller that joins later.
pub(super) fn initial_voters(scenario: &Scenario, seed: u64, id: NodeId) -> Vec<VoterNode> {
    if scenario.kraft_version != Some(DYNAMIC_KRAFT_VERSION) || scenario.joined_controllers.contains(&id) {
        return Vec::new();
    }
    let node = |voter: &Voter| {
        let directory_id = server_config(scenario, seed, voter.id, Role::Controller, 1).directory_id;
        VoterNode::new(ReplicaKey { id: voter.id, directory_id }, LISTENER, voter.endpoint.clone())
    };
    scenario.node_config.voters.iter().map(node).collect()
}

/// Returns the identity of controller `id` with this `disk`.
pub(super) fn replica_key(id: NodeId, disk: &MemDisk) -> ReplicaKey {
    let meta = MetaProperties::read(disk).ok().flatten();
    ReplicaKey { id, directory_id: meta.map_or(Uuid::ZERO, |meta| meta.directory_id) }
}

fn rejected((error, message): VoterChangeError) -> String {
    format!("{}: {message}", error.name())
}

impl World {
    /// Starts a controller with the next id, formatted like `--no-initial-controllers`. It is an observer until it is
    /// added.
    pub(super) fn new_controller(&mut self) -> Result<NodeId, String> {
        if self.scenario.kraft_version.is_none() {
            return Err("this quorum is static; start a scenario with kraft.version=1".into());
        }
        if self.scenario.controllers.len() >= MAX_CONTROLLERS {
            return Err(format!("the simulated cluster already has {MAX_CONTROLLERS} controllers, which is the limit"));
        }
        let id = NodeId(self.scenario.controllers.iter().map(|id| id.0).max().unwrap_or_default() + 1);
        if self.index(id).is_some() {
            return Err(format!("the next controller id, {id}, is in use"));
        }
        let scenario = Arc::make_mut(&mut self.scenario);
        scenario.controllers.push(id);
        scenario.joined_controllers.push(id);
        self.nodes.push(Node::new(id, Role::Controller, self.tracing));
        Ok(id)
    }

    /// Sends the quorum leader AddRaftVoter for controller `id` with its current disk.
    pub(super) fn add_controller(&mut self, id: NodeId) -> Result<(), String> {
        let key = replica_key(id, &self.nodes[self.controller_index(id)?].disk);
        let (leader, raft) = self.quorum_leader().ok_or(NO_LEADER)?;
        raft.check_add_voter(key).map_err(rejected)?;
        let endpoint = controller_endpoint(id);
        let request = AddRaftVoterRequest {
            cluster_id: None,
            timeout_ms: TIMEOUT_MS,
            voter_id: id.0,
            voter_directory_id: key.directory_id,
            listeners: vec![Listener { name: LISTENER.into(), host: endpoint.host, port: endpoint.port }],
            ack_when_committed: true,
        };
        self.request_voter_change(leader, &request, format!("add-controller {id}"));
        Ok(())
    }

    /// Sends the quorum leader RemoveRaftVoter for the voter `id`, with the directory id that the voter set lists.
    pub(super) fn remove_controller(&mut self, id: NodeId) -> Result<(), String> {
        let own = replica_key(id, &self.nodes[self.controller_index(id)?].disk);
        let (leader, raft) = self.quorum_leader().ok_or(NO_LEADER)?;
        let key = raft.voters().iter().map(|voter| voter.key).find(|key| key.id == id).unwrap_or(own);
        raft.check_remove_voter(key).map_err(rejected)?;
        let request = RemoveRaftVoterRequest { cluster_id: None, voter_id: id.0, voter_directory_id: key.directory_id };
        self.request_voter_change(leader, &request, format!("remove-controller {id}"));
        Ok(())
    }

    /// Gives controller `id`, which must be down, an empty disk with a new directory id.
    pub(super) fn format_controller(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.controller_index(id)?;
        if self.nodes[ix].process.is_some() {
            return Err(format!("controller {id} is running; stop it before you format it"));
        }
        let is_upgraded = self.quorum_leader().is_some_and(|(_, raft)| raft.kraft_version() > 0);
        if self.scenario.kraft_version != Some(DYNAMIC_KRAFT_VERSION) && !is_upgraded {
            return Err("a static quorum would take the empty disk for the old one; this needs kraft.version=1".into());
        }
        let mut config = server_config(&self.scenario, self.seed, id, Role::Controller, self.nodes[ix].incarnation);
        let seed = child_seed(config.seed, self.actions.len() as u64);
        config.directory_id = Uuid::random(&mut fastrand::Rng::with_seed(seed));
        let mut disk = MemDisk::new();
        disk.set_clock(self.clock().wall_ms);
        let records = self.scenario.security.bootstrap_records(self.seed);
        node::format_with_records(&mut disk, &config, &Default::default(), records).map_err(|why| why.to_string())?;
        for path in disk.files().map(|(path, _)| path.to_owned()).collect::<Vec<_>>() {
            disk.sync(&SyncTarget::Path(path)).map_err(|why| why.to_string())?;
        }
        let old = std::mem::replace(&mut self.nodes[ix].disk, disk);
        if let Some(view) = &mut self.nodes[ix].last_view.node {
            view.controller = Some(ControllerView { is_observer: true, ..ControllerView::default() });
        }
        if let Some(checks) = &mut self.checks {
            checks.controller_formatted(id, &old);
        }
        Arc::make_mut(&mut self.scenario).joined_controllers.push(id);
        self.record_event(ix, None, || EventKind::AdminAsked { line: format!("format-controller {id}") });
        Ok(())
    }

    /// Returns the running controller that leads the highest epoch, with its Raft client.
    pub(super) fn quorum_leader(&self) -> Option<(NodeIndex, &Raft)> {
        let running = self.nodes.iter().enumerate().filter(|(_, node)| node.listening && node.runs());
        let rafts = running.filter_map(|(ix, node)| match &node.process {
            Some(Process::Controller(controller)) => Some((ix, controller.raft())),
            _ => None,
        });
        rafts.filter(|(_, raft)| raft.is_leader()).max_by_key(|(_, raft)| raft.epoch())
    }

    fn controller_index(&self, id: NodeId) -> Result<NodeIndex, String> {
        let ix = self.index(id).filter(|&ix| self.nodes[ix].role == Role::Controller);
        ix.ok_or_else(|| format!("there is no controller {id}"))
    }

    fn request_voter_change<R: Request>(&mut self, leader: NodeIndex, request: &R, line: String) {
        let frame = Records::Parts(request_parts(0, 0, "admin", request)).bytes();
        let cause = self.record_event(leader, None, || EventKind::AdminAsked { line });
        self.post(leader, frame, Some(cause));
    }
}

const NO_LEADER: &str = "the quorum has no running leader, so its voters cannot change";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{parse_action, print_action, read_action};

    #[test]
    fn a_formatted_controller_is_shown_as_an_observer_until_it_is_added_again() {
        let mut world = World::new(Scenario::parse("kraft.version=1").unwrap(), 1);
        for (line, observers) in [
            ("heal", &[][..]),
            ("kill 103", &[]),
            ("format-controller 103", &[103]),
            ("start 103", &[103]),
            ("remove-controller 103", &[103]),
            ("add-controller 103", &[]),
        ] {
            world.act(&read_action(line).unwrap()).unwrap();
            world.run_until(world.now().plus_ms(6000));
            let nodes = world.view().nodes;
            let shown = nodes.iter().filter(|node| node.controller.as_ref().is_some_and(|it| it.is_observer));
            assert_eq!(shown.map(|node| node.id.0).collect::<Vec<_>>(), observers, "{line}");
        }
    }

    #[test]
    fn the_actions_are_printed_as_they_are_parsed() {
        for text in ["new-controller", "add-controller:104", "remove-controller:101", "format-controller:102"] {
            assert_eq!(print_action(&parse_action(text).unwrap()), text);
        }
    }
}
