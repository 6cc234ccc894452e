//! `add-broker`, `drain-broker`, `remove-broker` and `disk-replace`, which change the brokers of a running cluster.
//!
//! The supervisor manages the processes and directories. Everything else uses Kafka's admin APIs.

mod plan;

use std::{
    path::PathBuf,
    thread::sleep,
    time::{Duration, Instant},
};

use clap::Args;
use lab_client::tool::admin::{BROKER, Destination, Transport, alter_configs};
use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::{
    describe_log_dirs::DescribeLogDirsRequest, error::ErrorCode, unregister_broker::UnregisterBrokerRequest,
};
use lab_runtime::{
    command::admin::reassign,
    view::{Action, ActiveView, NodeState},
};
use serde_json::json;

use self::plan::{Brokers, Move};
use super::{Bootstrap, Dir, Running, duration_ms, faults::status_of, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Client, Connections, Target, kafka_error},
    cluster::supervisor::{
        brokers::{BrokerChange, no_active_controller},
        control::{self, Request},
        layout,
        status::NodeStatus,
    },
    server::node,
};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The time to wait for a new broker to serve clients.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The time to wait for a failed broker's session to expire.
const FENCING_TIMEOUT: Duration = Duration::from_secs(30);
/// The time to wait for a report from an active controller. It outlasts a controller failover.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub(super) struct AddArgs {
    /// The new broker's broker.rack [default: the rack with the fewest brokers, if any broker has one]
    #[arg(long)]
    rack: Option<String>,
    #[command(flatten)]
    on: Running,
}

#[derive(Debug, Args)]
pub(super) struct DrainArgs {
    /// Broker ID
    id: i32,
    /// Change nothing, and print the moves as a file for kafka-reassign-partitions
    #[arg(long)]
    dry_run: bool,
    /// How long to wait for the moves, which continue afterwards
    #[arg(long, default_value = "10m", value_name = "DURATION", value_parser = duration_ms)]
    timeout: u64,
    #[command(flatten)]
    dir: Dir,
}

#[derive(Debug, Args)]
pub(super) struct RemoveArgs {
    /// Broker ID
    id: i32,
    #[command(flatten)]
    dir: Dir,
}

#[derive(Debug, Args)]
pub(super) struct ReplaceArgs {
    /// Broker ID
    id: i32,
    /// Number of the disk, on a broker with several [default: 1]
    disk: Option<usize>,
    /// Replace the disk even if committed records may be lost
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    dir: Dir,
}

pub(super) fn add(args: &AddArgs) -> Outcome {
    let cluster = Cluster(args.on.dir.path_to_change()?);
    // A broker could not register without an active controller.
    cluster.assignment()?;
    let id = cluster.change(BrokerChange::Add { rack: args.rack.clone() })?;
    let (began, target) = (Instant::now(), cluster.target()?);
    let broker = loop {
        let broker = cluster.node(id)?;
        // A broker listens only once it is unfenced.
        if Client::connect(Target { bootstrap: broker.address.clone(), ..target.clone() }).is_ok() {
            break broker;
        }
        if broker.is(NodeState::Down) || began.elapsed() > START_TIMEOUT {
            let log = cluster.0.join(format!("node-{id}/node.log"));
            return Err(Failure::new(format!("broker {id} was added, but does not serve clients"))
                .next(format!("See {}. `kafka-lab remove-broker {id}` removes it again.", log.display())));
        }
        sleep(POLL_INTERVAL);
    };
    if args.on.json {
        print::json(&json!({ "asked": Action::AddBroker { rack: args.rack.clone() }, "now": broker }));
    } else {
        print::line(&format!("added broker {id} at {}; existing partitions stay where they are", broker.address));
    }
    Ok(())
}

pub(super) fn drain(args: &DrainArgs) -> Outcome {
    let (cluster, id, began) = (Cluster(args.dir.path_to_change()?), NodeId(args.id), Instant::now());
    if !cluster.node(id)?.roles.contains("broker") {
        return Err(Failure::new(format!("node {id} is not a broker")));
    }
    let mut assignment = cluster.assignment()?;
    let mut connections = Connections::new(cluster.target()?);
    let brokers = cluster.brokers(&mut connections, &assignment)?;
    let mut moves =
        plan::drain(id, &assignment.partitions, &brokers).map_err(|why| why.next("Nothing was changed."))?;
    if args.dry_run {
        print::json(&json!({ "version": 1, "partitions": moves }));
        return Ok(());
    }
    if brokers.live.contains_key(&id) {
        // A cordoned broker gets no new partitions (KIP-1066).
        alter_configs(&mut connections, BROKER, &id.to_string(), [("cordoned.log.dirs", Some("*"))])?;
        print::line(&format!("cordoned broker {id}"));
    } else {
        print::note(&format!("warning: broker {id} is down and cannot be cordoned, so new topics may still use it"));
    }
    loop {
        submit(&mut connections, &moves)?;
        sleep(POLL_INTERVAL);
        assignment = cluster.assignment()?;
        let left = assignment.partitions.iter().filter(|p| p.replicas.contains(&id)).count();
        if left == 0 {
            print::line(&format!("broker {id} has no replicas"));
            return Ok(());
        }
        if began.elapsed() > Duration::from_millis(args.timeout) {
            return Err(Failure::new(format!("broker {id} still has replicas ({left}), which are still being moved"))
                .next("Run the command again to keep waiting."));
        }
        // A topic may have been created before the cordon took effect.
        moves = plan::drain(id, &assignment.partitions, &brokers)?;
    }
}

fn submit(connections: &mut Connections, moves: &[Move]) -> Outcome {
    if moves.is_empty() {
        return Ok(());
    }
    let request = reassign(moves.iter().map(|one| (one.partition.clone(), Some(one.broker_ids()))));
    let response = connections.request("alterPartitionReassignments", Destination::Controller, &request, |_| 0)?;
    let results = response.responses.iter().flat_map(|topic| &topic.partitions);
    let mut errors = [(response.error_code, &response.error_message)]
        .into_iter()
        .chain(results.map(|result| (result.error_code, &result.error_message)));
    if let Some((code, message)) = errors.find(|(code, _)| *code != 0) {
        return Err(kafka_error("cannot reassign the partitions", code, message.as_deref()));
    }
    for one in moves {
        print::line(&format!("moving {} to brokers {}", one.partition, print::ids(&one.broker_ids())));
    }
    Ok(())
}

pub(super) fn remove(args: &RemoveArgs) -> Outcome {
    let (cluster, node) = (Cluster(args.dir.path_to_change()?), NodeId(args.id));
    let was_running = !cluster.node(node)?.is(NodeState::Down);
    let assignment = cluster.assignment()?;
    cluster.change(BrokerChange::CheckRemoval { node })?;
    let others = cluster.live_brokers(&assignment)?.into_iter().filter(|broker| broker.id != node);
    let bootstrap = others.map(|broker| broker.address).collect::<Vec<_>>().join(",");
    if bootstrap.is_empty() {
        return Err(Failure::new("no other broker is running").next("Nothing was changed. Start one first."));
    }
    let mut client = Client::connect(Target { bootstrap, security: cluster.target()?.security })?;
    let topics = client.metadata(None)?.topics.into_iter().filter_map(|topic| topic.name).collect::<Vec<_>>();
    if was_running {
        cluster.act(Action::Stop { node })?;
    }
    // The supervisor checks again, because a topic may have been placed on the broker before it was unregistered.
    let removed = unregister(&mut client, node)
        .and_then(|()| cluster.assignment())
        .and_then(|_| cluster.change(BrokerChange::Remove { node }));
    if removed.is_err() && was_running {
        cluster.act(Action::Start { node })?;
    }
    removed?;
    let dir = cluster.0.join(format!("node-{node}"));
    print::line(&format!("removed broker {node}; {} is no longer used, and can be deleted", dir.display()));
    cluster.warn_of_replication_factors(&topics)
}

fn unregister(client: &mut Client, node: NodeId) -> Outcome {
    let response = client.call(&UnregisterBrokerRequest { broker_id: node.0 })?;
    match ErrorCode::from_code(response.error_code) {
        ErrorCode::None | ErrorCode::BrokerIdNotRegistered => Ok(()),
        error => Err(kafka_error(
            &format!("cannot unregister broker {node}"),
            error.code(),
            response.error_message.as_deref(),
        )),
    }
}

pub(super) fn replace_disk(args: &ReplaceArgs) -> Outcome {
    let (cluster, node) = (Cluster(args.dir.path_to_change()?), NodeId(args.id));
    if args.force {
        cluster.change(BrokerChange::ReplaceDisk { node, force: true, disk: args.disk })?;
    } else {
        cluster.await_fencing(node)?;
        let fault = lab_runtime::view::DirectoryFault::Replace;
        cluster.act(args.disk.map_or(Action::DiskReplace { node }, |directory| Action::Directory {
            node,
            directory,
            fault,
        }))?;
    }
    print::line(&format!("broker {node} has an empty disk; `kafka-lab start {node}` refills it from the leaders"));
    Ok(())
}

/// The running cluster in a directory.
struct Cluster(PathBuf);

impl Cluster {
    fn request(&self, request: &Request) -> Outcome<control::Reply> {
        let mut reply = control::request(&self.0, request)?;
        reply.error.take().map_or(Ok(reply), |error| Err(Failure::new(error)))
    }

    fn act(&self, act: Action) -> Outcome {
        self.request(&Request::Act { act }).map(drop)
    }

    fn change(&self, change: BrokerChange) -> Outcome<NodeId> {
        let reply = self.request(&Request::Brokers { change })?;
        reply.broker.ok_or_else(|| Failure::new("the supervisor's response names no broker"))
    }

    /// Returns the active controller's current brokers and partitions. The supervisor's next checks use them too.
    fn assignment(&self) -> Outcome<ActiveView> {
        let began = Instant::now();
        while began.elapsed() < CONTROLLER_TIMEOUT {
            if let Some(assignment) = self.request(&Request::Assignment)?.assignment {
                return Ok(assignment);
            }
            sleep(POLL_INTERVAL);
        }
        Err(no_active_controller())
    }

    /// Waits for a limited time until broker `id` is fenced, if it is down. Until then it stays in its ISRs, so a leader
    /// that shuts down could hand its partitions to it.
    fn await_fencing(&self, id: NodeId) -> Outcome {
        let is_unfenced = || Ok::<_, Failure>(self.assignment()?.brokers.iter().any(|it| it.id == id && !it.fenced));
        if is_unfenced()? && self.node(id)?.is(NodeState::Down) {
            print::note(&format!("waiting for the controller to fence broker {id}"));
            let began = Instant::now();
            while is_unfenced()? && began.elapsed() < FENCING_TIMEOUT {
                sleep(POLL_INTERVAL);
            }
        }
        Ok(())
    }

    fn node(&self, id: NodeId) -> Outcome<NodeStatus> {
        let nodes = status_of(&self.0)?.nodes;
        let ids = nodes.iter().map(|node| node.id.to_string()).collect::<Vec<_>>().join(", ");
        let node = nodes.into_iter().find(|node| node.id == id);
        node.ok_or_else(|| Failure::new(format!("there is no node {id}; the nodes are {ids}")))
    }

    /// Returns the running brokers as a bootstrap list, with the administrator's credentials if the cluster is secured.
    fn target(&self) -> Outcome<Target> {
        let mut target = Bootstrap { dir: Some(self.0.clone()), ..Bootstrap::default() }.target()?;
        let nodes = status_of(&self.0)?.nodes.into_iter();
        let alive = nodes.filter(|node| node.state == "alive" && node.roles.contains("broker"));
        let addresses: Vec<_> = alive.map(|node| node.address).collect();
        if !addresses.is_empty() {
            target.bootstrap = addresses.join(",");
        }
        Ok(target)
    }

    /// Returns the brokers that are running and unfenced.
    fn live_brokers(&self, assignment: &ActiveView) -> Outcome<Vec<NodeStatus>> {
        let is_active = |id| assignment.brokers.iter().any(|b| b.id == id && !b.fenced && !b.in_controlled_shutdown);
        Ok(status_of(&self.0)?.nodes.into_iter().filter(|node| node.state == "alive" && is_active(node.id)).collect())
    }

    fn brokers(&self, connections: &mut Connections, assignment: &ActiveView) -> Outcome<Brokers> {
        let metadata = connections.metadata("describeCluster", Some(&[]))?;
        let mut racks: SortedMap<_, _> = metadata.brokers.into_iter().map(|b| (b.node_id, b.rack)).collect();
        let mut brokers = Brokers::default();
        for NodeStatus { id, address, .. } in self.live_brokers(assignment)? {
            // The metadata may not list a broker that was just unfenced.
            if let Some(endpoint) = crate::base::properties::address_of(&address) {
                connections.add_broker(id.0, &endpoint.host, endpoint.port.into());
            }
            let dirs = connections.broker(id.0)?.call(&DescribeLogDirsRequest { topics: Some(Vec::new()) })?;
            if dirs.error_code != 0 {
                return Err(kafka_error(
                    &format!("cannot find out whether broker {id} is cordoned"),
                    dirs.error_code,
                    None,
                ));
            }
            brokers.cordoned.extend(dirs.results.iter().any(|dir| dir.is_cordoned).then_some(id));
            brokers.live.insert(id, racks.remove(&id.0).flatten());
        }
        Ok(brokers)
    }

    /// Warns of each setting that asks for more replicas of a future topic than there are brokers. `topics` exist.
    fn warn_of_replication_factors(&self, topics: &[String]) -> Outcome {
        let Some(file) = layout::read(&self.0)? else { return Ok(()) };
        let (count, Some(first)) = (file.brokers().count() as i16, file.brokers().next()) else { return Ok(()) };
        let config = node::read_config(&first.dir.join("server.properties"))?.node;
        let share = config.share_coordinator_state_topic_replication_factor;
        for (topic, prefix, factor) in [
            ("__consumer_offsets", "offsets.topic", config.offsets_topic_replication_factor),
            ("__transaction_state", "transaction.state.log", config.transaction_state_log_replication_factor),
            ("__share_group_state", "share.coordinator.state.topic", share),
            ("a topic with default settings", "default", config.default_replication_factor),
        ] {
            if factor > count && !topics.iter().any(|name| name == topic) {
                let key = format!("{prefix}.replication.factor");
                print::note(&format!(
                    "warning: {topic} cannot be created, because {key} is {factor}. Add a broker, or restart with \
                     `kafka-lab up --config {key}={count}`."
                ));
            }
        }
        Ok(())
    }
}
