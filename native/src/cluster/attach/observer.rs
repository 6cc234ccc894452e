//! Builds a cluster view from the public client APIs: brokers, quorum, partitions and each broker's replicas and
//! groups.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use lab_common::{
    id::{Endpoint, NodeId, NodeKind, TopicPartition},
    sorted::{Entry, SortedMap, SortedSet},
};
use lab_protocol::wire::{
    describe_cluster::{DescribeClusterBroker, DescribeClusterRequest, DescribeClusterResponse},
    describe_configs::{DescribeConfigsRequest, DescribeConfigsResource},
    describe_quorum::{DescribeQuorumRequest, PartitionData, ResponsePartitionData, TopicData},
    error::ErrorCode,
    list_partition_reassignments::{ListPartitionReassignmentsRequest, OngoingPartitionReassignment},
    metadata::MetadataResponse,
};
use lab_runtime::{
    machine::Time,
    trace::QuorumRole,
    view::{
        ActiveView, BrokerView, ClusterView, ControllerView, NodeView, PartitionView, ProcessState, RegistrationView,
    },
};
use tracing::warn;

use super::{broker, groups};
use crate::{
    base::{
        clock::Clock,
        failure::{Failure, Outcome},
    },
    client::admin::{Client, Target, endpoints, kafka_error, open_socket},
};

/// The backoff before an unresponsive broker is retried.
const RETRY_BACKOFF: Duration = Duration::from_secs(5);
/// A broker that takes longer than this to respond is considered unresponsive.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// A KRaft voter is shown as down if its last fetch trails the latest fetch of any voter by more than this. For
/// comparison, `controller.quorum.fetch.timeout.ms` defaults to 2 s (KIP-595).
const VOTER_SILENT_MS: i64 = 5_000;
/// The interval at which the topics' configs are fetched again. They seldom change, so not every poll fetches them.
const CONFIG_REFRESH_INTERVAL: Duration = Duration::from_secs(30);
const TOPIC: i8 = 2;

type Reassignments = SortedMap<TopicPartition, OngoingPartitionReassignment>;

pub(super) struct Observer {
    target: Target,
    clock: Clock,
    cluster_id: String,
    clients: SortedMap<NodeId, Client>,
    /// For each unresponsive broker, the time before which it is not queried again.
    silent: SortedMap<NodeId, Instant>,
    /// The state of each broker from its last successful poll, with the time of that poll. It is still shown while the
    /// broker is unresponsive.
    reported: SortedMap<NodeId, (Time, BrokerView)>,
    configs: BTreeMap<String, TopicConfig>,
    configs_at: Option<Instant>,
    /// Whether a denied DescribeQuorum request has been logged.
    has_logged_denial: bool,
}

/// The configs of a topic that a view shows. They have Kafka's defaults if this client may not describe them.
#[derive(Clone, Copy, Default)]
struct TopicConfig {
    min_insync_replicas: Option<i32>,
    allows_unclean_election: bool,
    compacts: bool,
}

/// One broker's responses to DescribeCluster, Metadata and DescribeQuorum, which together describe the whole cluster.
struct ClusterDescription {
    cluster: DescribeClusterResponse,
    metadata: MetadataResponse,
    reassignments: Reassignments,
    /// The state of the KRaft quorum, or `None` if the cluster predates KRaft or DescribeQuorum fails.
    quorum: Option<ResponsePartitionData>,
    /// Whether the authorizer denied DescribeQuorum.
    is_quorum_denied: bool,
    /// The ID of the broker that acts as the controller in a ZooKeeper-based cluster. `None` for a KRaft cluster.
    zookeeper_controller: Option<NodeId>,
}

impl Observer {
    pub(super) fn new(target: &Target, clock: Clock) -> Self {
        Self {
            target: target.clone(),
            clock,
            cluster_id: String::new(),
            clients: SortedMap::new(),
            silent: SortedMap::new(),
            reported: SortedMap::new(),
            configs: BTreeMap::new(),
            configs_at: None,
            has_logged_denial: false,
        }
    }

    pub(super) fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    pub(super) fn now(&self) -> Time {
        self.clock.time()
    }

    /// Polls the cluster's current state. Fails if no broker responds.
    pub(super) fn poll(&mut self) -> Outcome<ClusterView> {
        let responses = self.describe_via_any_broker()?;
        if responses.is_quorum_denied && !std::mem::replace(&mut self.has_logged_denial, true) {
            warn!(
                "the controller quorum is not visible, because DescribeQuorum needs the DESCRIBE permission on the \
                 cluster: the page shows controller 0 as a placeholder"
            );
        }
        self.cluster_id.clone_from(&responses.cluster.cluster_id);
        let partitions = self.partitions(&responses.metadata, &responses.reassignments);
        let mut nodes: SortedMap<NodeId, NodeView> = SortedMap::new();
        for broker in &responses.cluster.brokers {
            let node = self.broker(broker, &responses, &partitions);
            nodes.insert(node.id, node);
        }
        // Add brokers that hold replicas but are not listed: older clusters omit fenced brokers.
        for id in partitions.iter().flat_map(|p| &p.replicas) {
            nodes.entry(*id).or_insert_with(|| self.absent(*id));
        }
        let registrations = nodes.values().filter(|node| node.broker.is_some());
        let active = ActiveView {
            brokers: registrations
                .map(|node| RegistrationView {
                    id: node.id,
                    fenced: node.broker.as_ref().is_none_or(|broker| broker.fenced),
                    broker_epoch: -1,
                    ..RegistrationView::default()
                })
                .collect(),
            partitions,
        };
        match responses.zookeeper_controller.and_then(|id| nodes.get_mut(&id)) {
            Some(node) => (node.kind, node.controller) = (NodeKind::Combined, Some(sole_controller(active))),
            None => add_controllers(&mut nodes, responses.quorum, active, self.now()),
        }
        Ok(ClusterView { at: self.now(), nodes: nodes.into_values().collect(), ..ClusterView::default() })
    }

    fn describe_via_any_broker(&mut self) -> Outcome<ClusterDescription> {
        let known: Vec<NodeId> = self.clients.keys().copied().collect();
        for id in known {
            if let Some(client) = self.clients.get_mut(&id)
                && let Ok(responses) = describe_cluster(client)
            {
                return Ok(responses);
            }
            self.clients.remove(&id);
        }
        let mut unreachable = Failure::new(format!("--bootstrap {} lists no broker", self.target.bootstrap));
        let mut rejected = None;
        for endpoint in endpoints(&self.target.bootstrap)? {
            let describe = |socket| {
                let client = Client::start(socket, &endpoint, &self.target.security)?;
                describe_cluster(&mut client.with_timeout(REQUEST_TIMEOUT)?)
            };
            match open_socket(&endpoint).map(describe) {
                Ok(Ok(responses)) => return Ok(responses),
                Ok(Err(failure)) => rejected = Some(failure),
                Err(failure) => unreachable = failure,
            }
        }
        Err(match rejected {
            Some(failure) => {
                failure.next("If the cluster is secured, pass its TLS and SASL settings with --command-config.")
            }
            None => unreachable
                .next("Check that the cluster is running. --bootstrap accepts a comma-separated list of brokers."),
        })
    }

    fn partitions(&mut self, metadata: &MetadataResponse, reassignments: &Reassignments) -> Vec<PartitionView> {
        let topics: Vec<&str> = metadata.topics.iter().filter_map(|topic| topic.name.as_deref()).collect();
        self.look_up_configs(&topics);
        let mut partitions = Vec::new();
        let nodes = |ids: &[i32]| ids.iter().map(|&id| NodeId(id)).collect();
        for topic in &metadata.topics {
            let name = topic.name.clone().unwrap_or_default();
            for partition in &topic.partitions {
                let config = self.configs.get(&name).copied().unwrap_or_default();
                let min_insync_replicas = config.min_insync_replicas.unwrap_or(1);
                let name = TopicPartition::new(&name, partition.partition_index);
                let reassignment = reassignments.get(&name);
                partitions.push(PartitionView {
                    name,
                    replicas: nodes(&partition.replica_nodes),
                    isr: nodes(&partition.isr_nodes),
                    adding: reassignment.map_or_else(Vec::new, |it| nodes(&it.adding_replicas)),
                    removing: reassignment.map_or_else(Vec::new, |it| nodes(&it.removing_replicas)),
                    leader: partition.leader_id,
                    leader_epoch: partition.leader_epoch,
                    partition_epoch: -1,
                    min_insync_replicas: min_insync_replicas.min(partition.replica_nodes.len() as i32),
                    allows_unclean_election: config.allows_unclean_election,
                    ..PartitionView::default()
                });
            }
        }
        partitions.sort_by(|a, b| a.name.cmp(&b.name));
        partitions
    }

    fn look_up_configs(&mut self, topics: &[&str]) {
        let fresh = self.configs_at.is_some_and(|at| at.elapsed() < CONFIG_REFRESH_INTERVAL);
        let known = topics.iter().all(|&topic| self.configs.contains_key(topic));
        let Some(client) = self.clients.values_mut().next() else { return };
        if (fresh && known) || topics.is_empty() {
            return;
        }
        let keys = ["min.insync.replicas", "unclean.leader.election.enable", "cleanup.policy"];
        let resource = |topic: &&str| DescribeConfigsResource {
            resource_type: TOPIC,
            resource_name: (*topic).into(),
            configuration_keys: Some(keys.map(Into::into).into()),
        };
        let request = DescribeConfigsRequest { resources: topics.iter().map(resource).collect(), ..Default::default() };
        for result in client.call(&request).map(|response| response.results).unwrap_or_default() {
            let [minimum, unclean, policy] =
                keys.map(|key| result.configs.iter().find(|config| config.name == key)?.value.as_deref());
            let config = TopicConfig {
                min_insync_replicas: minimum.and_then(|value| value.parse().ok()),
                allows_unclean_election: unclean == Some("true"),
                compacts: policy.is_some_and(|value| value.contains("compact")),
            };
            self.configs.insert(result.resource_name, config);
        }
        self.configs_at = Some(Instant::now());
    }

    fn broker(
        &mut self,
        reported: &DescribeClusterBroker,
        responses: &ClusterDescription,
        partitions: &[PartitionView],
    ) -> NodeView {
        let id = NodeId(reported.broker_id);
        let address = Endpoint { host: reported.host.clone(), port: reported.port as u16 };
        let hosted: Vec<&PartitionView> = partitions.iter().filter(|p| p.replicas.contains(&id)).collect();
        let before = self.reported.get(&id).map(|(_, broker)| broker.replicas.clone()).unwrap_or_default();
        let mut high_watermarks = self.high_watermarks(partitions);
        let heard = self.client(id, &address).and_then(|client| {
            let replicas = broker::replicas(client, id, &hosted, &before)?;
            let led = replicas.iter().filter(|replica| replica.is_leader);
            high_watermarks.extend(led.map(|replica| (replica.name.clone(), replica.high_watermark)));
            let groups = groups::coordinated_by(client, id)?;
            Ok((replicas, groups::share_partitions(client, &groups, &high_watermarks)?, groups))
        });
        let process = if heard.is_err() && reported.is_fenced { ProcessState::Down } else { ProcessState::Alive };
        let is_stale = heard.is_err() && !reported.is_fenced;
        match heard {
            Ok((mut replicas, share_partitions, groups)) => {
                for replica in &mut replicas {
                    replica.compacts =
                        self.configs.get(replica.name.topic.as_str()).is_some_and(|config| config.compacts);
                }

                let replayed = responses.quorum.iter().flat_map(|q| q.observers.iter().chain(&q.current_voters));
                let replayed =
                    replayed.filter(|state| state.replica_id == id.0).map(|state| state.log_end_offset).max();
                let broker = BrokerView {
                    broker_epoch: -1,
                    fenced: reported.is_fenced,
                    metadata_offset: replayed.unwrap_or(-1),
                    controller: responses.quorum.as_ref().map(|quorum| NodeId(quorum.leader_id)),
                    replicas,
                    groups,
                    share_partitions,
                    ..BrokerView::default()
                };
                self.reported.insert(id, (self.clock.time(), broker));
            }
            Err(_) => {
                self.clients.remove(&id);
                // A poll that skipped the broker must not extend its backoff, or it would never be retried.
                if !self.is_backing_off(id) {
                    self.silent.insert(id, Instant::now() + RETRY_BACKOFF);
                }
            }
        }
        let (as_of, mut broker) = self.reported.get(&id).cloned().unwrap_or_default();
        broker.fenced = reported.is_fenced;
        NodeView {
            id,
            process,
            as_of,
            is_stale,
            address: address.to_string(),
            rack: reported.rack.clone(),
            broker: Some(broker),
            ..NodeView::default()
        }
    }

    /// Returns the high watermarks that the leaders of `partitions` last reported.
    fn high_watermarks(&self, partitions: &[PartitionView]) -> BTreeMap<TopicPartition, i64> {
        let leaders: SortedMap<_, _> = partitions.iter().map(|partition| (&partition.name, partition.leader)).collect();
        let replicas =
            self.reported.iter().flat_map(|(id, (_, broker))| broker.replicas.iter().map(move |r| (id.0, r)));
        let led = replicas.filter(|(id, replica)| leaders.get(&replica.name) == Some(id));
        led.map(|(_, replica)| (replica.name.clone(), replica.high_watermark)).collect()
    }

    fn is_backing_off(&self, id: NodeId) -> bool {
        self.silent.get(&id).is_some_and(|until| *until > Instant::now())
    }

    fn client(&mut self, id: NodeId, address: &Endpoint) -> Outcome<&mut Client> {
        if self.is_backing_off(id) {
            return Err(Failure::new(format!("broker {id} is not responding")));
        }
        let client = match self.clients.entry(id) {
            Entry::Occupied(client) => client.into_mut(),
            Entry::Vacant(place) => {
                place.insert(Client::connect_with(address, &self.target.security)?.with_timeout(REQUEST_TIMEOUT)?)
            }
        };
        self.silent.remove(&id);
        Ok(client)
    }

    fn absent(&self, id: NodeId) -> NodeView {
        let (as_of, broker) = self.reported.get(&id).cloned().unwrap_or_default();
        let broker = Some(BrokerView { fenced: true, ..broker });
        NodeView { id, process: ProcessState::Down, as_of, broker, ..NodeView::default() }
    }
}

/// Marks every node as down, for a cluster that no longer responds.
pub(super) fn mark_all_down(view: &mut ClusterView) {
    for node in &mut view.nodes {
        node.process = ProcessState::Down;
    }
}

fn describe_cluster(client: &mut Client) -> Outcome<ClusterDescription> {
    let cluster = client.call_with(|version| DescribeClusterRequest {
        // Only Kafka 4.0 and later can list fenced brokers (KIP-1073).
        include_fenced_brokers: version >= 2,
        ..Default::default()
    })?;
    if cluster.error_code != 0 {
        return Err(kafka_error("cannot describe the cluster", cluster.error_code, cluster.error_message.as_deref()));
    }
    let metadata = client.metadata(None)?;
    let of_quorum =
        TopicData { topic_name: "__cluster_metadata".into(), partitions: vec![PartitionData { partition_index: 0 }] };
    let quorum = client.call(&DescribeQuorumRequest { topics: vec![of_quorum] }).ok();
    let denied = ErrorCode::ClusterAuthorizationFailed as i16;
    let is_quorum_denied = quorum.as_ref().is_some_and(|response| response.error_code == denied);
    let quorum = quorum.and_then(|mut result| result.topics.pop()?.partitions.pop()).filter(|q| q.error_code == 0);
    let zookeeper_controller = (!client.has_quorum()).then_some(NodeId(metadata.controller_id));
    // Without a quorum leader, the request would only time out.
    let has_controller = quorum.is_some() || is_quorum_denied || zookeeper_controller.is_some();
    let reassignments = if has_controller { list_reassignments(client) } else { Reassignments::new() };
    Ok(ClusterDescription { cluster, metadata, reassignments, quorum, is_quorum_denied, zookeeper_controller })
}

/// Returns the ongoing reassignments, or none if the cluster does not list them to this client.
fn list_reassignments(client: &mut Client) -> Reassignments {
    let topics = client.call(&ListPartitionReassignmentsRequest::default()).map(|response| response.topics);
    let mut reassignments = Reassignments::new();
    for topic in topics.unwrap_or_default() {
        let name = |index| TopicPartition::new(&topic.name, index);
        reassignments.extend(topic.partitions.into_iter().map(|it| (name(it.partition_index), it)));
    }
    reassignments
}

fn sole_controller(active: ActiveView) -> ControllerView {
    ControllerView { role: QuorumRole::Leader, active: Some(active), ..ControllerView::default() }
}

/// Adds a controller to `nodes` for each KRaft voter in `quorum`, and gives the leader the cluster metadata in
/// `active`. If the quorum is unknown (`None`), node 0 stands in as the only controller.
fn add_controllers(
    nodes: &mut SortedMap<NodeId, NodeView>,
    quorum: Option<ResponsePartitionData>,
    active: ActiveView,
    now: Time,
) {
    let Some(quorum) = quorum else {
        // A real broker may also have ID 0.
        let nobody = || NodeView { id: NodeId(0), kind: NodeKind::Controller, as_of: now, ..NodeView::default() };
        nodes.entry(NodeId(0)).or_insert_with(nobody).controller = Some(sole_controller(active));
        return;
    };
    let leader = NodeId(quorum.leader_id);
    let voters: SortedSet<NodeId> = quorum.current_voters.iter().map(|voter| NodeId(voter.replica_id)).collect();
    let newest = quorum.current_voters.iter().map(|voter| voter.last_fetch_timestamp).max().unwrap_or(-1);
    let mut active = Some(active);
    for voter in &quorum.current_voters {
        let id = NodeId(voter.replica_id);
        let leads = id == leader;
        let controller = ControllerView {
            role: if leads { QuorumRole::Leader } else { QuorumRole::Follower },
            epoch: quorum.leader_epoch,
            leader: Some(leader),
            voters: voters.iter().copied().collect(),
            log_end_offset: voter.log_end_offset,
            high_watermark: quorum.high_watermark,
            active: if leads { active.take() } else { None },
            ..ControllerView::default()
        };
        // A combined node is already listed as a broker.
        let both = |node: &mut NodeView| node.kind = NodeKind::Combined;
        let node = nodes.entry(id).and_modify(both).or_insert_with(|| {
            let silent = newest - voter.last_fetch_timestamp > VOTER_SILENT_MS;
            let process = if silent && !leads { ProcessState::Down } else { ProcessState::Alive };
            NodeView { id, kind: NodeKind::Controller, process, as_of: now, ..NodeView::default() }
        });
        node.controller = Some(controller);
    }
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::describe_quorum::ReplicaState;

    use super::*;

    #[test]
    fn a_nodes_role_is_queried_and_not_derived_from_its_id() {
        let voter = |replica_id| ReplicaState { replica_id, ..ReplicaState::default() };
        let quorum = ResponsePartitionData {
            leader_id: 7,
            current_voters: vec![voter(7), voter(1001)],
            ..ResponsePartitionData::default()
        };
        let brokers = || [150, 1001].map(|id| (NodeId(id), NodeView { id: NodeId(id), ..NodeView::default() }));
        let mut nodes = SortedMap::from(brokers());
        add_controllers(&mut nodes, Some(quorum), ActiveView::default(), Time::ZERO);
        let kinds: Vec<(i32, NodeKind)> = nodes.values().map(|node| (node.id.0, node.kind)).collect();
        assert_eq!(kinds, [(7, NodeKind::Controller), (150, NodeKind::Broker), (1001, NodeKind::Combined)]);
    }
}
