//! A simulated cluster that receives raw requests, and the comparison of an operation's work at two sizes.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, Uuid},
    part::Part,
    work,
};
use lab_protocol::wire::{
    api::Request,
    batch::BatchBuilder,
    create_topics::{CreatableReplicaAssignment, CreatableTopic, CreateTopicsRequest},
    frame,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
};
use lab_sim::sim::{ExternalResponse, Scenario, World, read_action};

pub(crate) const BROKER: NodeId = NodeId(1);
pub(crate) const FEW: i32 = 10;
pub(crate) const MANY: i32 = 50;
/// A timeout that no test reaches.
pub(crate) const LONG_MS: i32 = 600_000;
const SETTINGS: &str = "controllers=1, offsets.topic.num.partitions=1, transaction.state.log.num.partitions=1, \
    share.coordinator.state.topic.num.partitions=1";

pub(crate) struct Cluster {
    pub(crate) world: World,
}

impl Cluster {
    /// Starts a cluster. Broker 1 leads the topic `other`, which only [`Self::serve_other_client`] uses.
    pub(crate) fn start(scenario: &str) -> Self {
        Self::start_with(scenario, &[])
    }

    /// Like [`Self::start`], with `properties` that a scenario's text cannot set.
    pub(crate) fn start_with(scenario: &str, properties: &[(&str, &str)]) -> Self {
        let mut scenario = Scenario::parse(&format!("{SETTINGS}, {scenario}")).unwrap();
        scenario.node_config.properties.extend(properties.iter().map(|&(key, value)| (key.into(), value.into())));
        let mut world = World::new(scenario, 1);
        world.set_tracing(false);
        world.set_checking(false);
        world.run_for(5000);
        let mut cluster = Self { world };
        cluster.create_topic("other", 1, &[1]);
        cluster
    }

    pub(crate) fn create_topic(&mut self, name: &str, partitions: i32, replicas: &[i32]) -> Uuid {
        let response = self.request(7, &create_topic_request(name, partitions, replicas));
        assert_eq!(response.topics[0].error_code, 0, "{response:?}");
        self.world.run_for(100);
        response.topics[0].topic_id
    }

    /// Performs a simulator action, such as `stop 2`.
    pub(crate) fn act(&mut self, action: &str) {
        self.world.act(&read_action(action).unwrap()).unwrap();
    }

    pub(crate) fn connect(&mut self) -> ConnId {
        self.world.connect_as("User:ANONYMOUS", BROKER).unwrap()
    }

    /// Sends a request, and returns its response if that arrives within `limit_ms`.
    pub(crate) fn send<R: Request>(
        &mut self,
        conn: ConnId,
        version: i16,
        request: &R,
        limit_ms: u64,
    ) -> Option<R::Response> {
        match self.world.request_on(BROKER, conn, encode(version, &format!("client-{}", conn.0), request), limit_ms) {
            ExternalResponse::Frame(bytes) => Some(frame::parse_response::<R>(version, &bytes).unwrap().1),
            ExternalResponse::Nothing => None,
            other => panic!("{other:?} for {request:?}"),
        }
    }

    /// Sends a request on a connection of its own, and returns the response.
    pub(crate) fn request<R: Request>(&mut self, version: i16, request: &R) -> R::Response {
        let conn = self.connect();
        let response = self.send(conn, version, request, 5000).expect("the broker responds");
        self.world.disconnect(BROKER, conn);
        response
    }

    /// Sends a request that the broker must delay.
    pub(crate) fn park<R: Request>(&mut self, version: i16, request: &R) {
        let conn = self.connect();
        let response = self.send(conn, version, request, 10);
        assert!(response.is_none(), "{response:?}");
    }

    pub(crate) fn produce(&mut self, topic: &str, partition: i32) {
        let response = self.request(9, &produce_request(topic, partition, 1));
        assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    }

    /// Has a client connect, produce a record to its own topic, and disconnect.
    pub(crate) fn serve_other_client(&mut self) {
        self.produce("other", 0);
    }

    /// Checks that the work of `operation` does not grow while `add` adds numbered items of some state.
    #[track_caller]
    pub(crate) fn assert_constant(&mut self, add: impl Fn(&mut Self, i32), operation: impl Fn(&mut Self)) {
        let [few, many] = [0..FEW, FEW..MANY].map(|numbers| {
            for number in numbers {
                add(self, number);
            }
            // The minimum leaves out what happens only once, such as opening a file.
            (0..3).map(|_| work::measure(|| operation(self))).min().unwrap()
        });
        assert!(few > 0, "work is counted only in a checked build");
        // A single scan would add one unit for each item.
        assert!(many < few + (MANY - FEW) as u64 / 2, "{few} units with {FEW} items, {many} with {MANY}");
    }

    /// Checks that another client does not pay for the state that `add` adds.
    #[track_caller]
    pub(crate) fn assert_isolated(&mut self, add: impl Fn(&mut Self, i32)) {
        self.assert_constant(add, Self::serve_other_client);
    }
}

pub(crate) fn encode<R: Request>(version: i16, client_id: &str, request: &R) -> Bytes {
    let bytes = |part| match part {
        Part::Bytes(bytes) => bytes,
        Part::File(_) => panic!("a request has no file slices"),
    };
    frame::request_parts(version, 1, client_id, request).into_iter().flat_map(bytes).collect()
}

pub(crate) fn create_topic_request(name: &str, partitions: i32, replicas: &[i32]) -> CreateTopicsRequest {
    let assignment = |partition_index| CreatableReplicaAssignment { partition_index, broker_ids: replicas.to_vec() };
    let assignments = (0..partitions).map(assignment).collect();
    let topic = CreatableTopic {
        name: name.into(),
        num_partitions: -1,
        replication_factor: -1,
        assignments,
        ..Default::default()
    };
    CreateTopicsRequest { topics: vec![topic], ..Default::default() }
}

pub(crate) fn produce_request(topic: &str, index: i32, acks: i16) -> ProduceRequest {
    let mut batch = BatchBuilder::new();
    batch.push(0, None, Some(b"value"), &[]);
    let partition_data = vec![PartitionProduceData { index, records: batch.build().into() }];
    let topic_data = vec![TopicProduceData { name: topic.into(), partition_data, ..Default::default() }];
    ProduceRequest { acks, timeout_ms: LONG_MS, topic_data, transactional_id: None }
}
