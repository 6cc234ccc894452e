//! Tests of authorization in a simulated cluster with `StandardAuthorizer`. The ACLs are managed with `kafka-acls`.
//! `cargo xtask compare --acls` checks the same rules against Apache Kafka.

use lab_common::id::NodeId;
use lab_protocol::{
    acl::STANDARD_AUTHORIZER,
    wire::{
        api::Request,
        delete_groups::DeleteGroupsRequest,
        delete_topics::DeleteTopicsRequest,
        describe_cluster::DescribeClusterRequest,
        describe_quorum::DescribeQuorumRequest,
        error::ErrorCode::{
            self, ClusterAuthorizationFailed, GroupAuthorizationFailed, TopicAuthorizationFailed,
            UnknownTopicOrPartition,
        },
        fetch::{FetchPartition, FetchRequest, FetchTopic},
        frame,
        incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
        list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
        metadata::{MetadataRequest, MetadataRequestTopic},
        offset_commit::{OffsetCommitRequest, OffsetCommitRequestTopic},
        records::Records,
        txn_offset_commit::{TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic},
    },
};
use lab_runtime::{
    trace::{EventKind, SecurityEvent},
    view::Action,
};
use lab_sim::sim::{ExternalResponse, Scenario, World};

const BROKER: NodeId = NodeId(1);
const CONTROLLER: NodeId = NodeId(101);

struct Cluster(World);

impl Cluster {
    fn start() -> Self {
        let mut scenario = Scenario::cluster("acls", 1, 1);
        let config = &mut scenario.node_config;
        config.properties.insert("authorizer.class.name".into(), STANDARD_AUTHORIZER.into());
        config.properties.insert("super.users".into(), "User:ANONYMOUS".into());
        (config.auto_create_topics_enable, config.default_replication_factor) = (true, 1);
        let mut world = World::new(scenario, 1);
        world.set_tracing(true);
        world.run_for(5000);
        Self(world)
    }

    /// Types a line in the console, as a super user, and returns the output of the latest command.
    fn run(&mut self, line: &str) -> String {
        self.0.act(&Action::Type { line: line.into() }).unwrap();
        self.0.run_for(2000);
        self.0.typed().unwrap().said
    }

    fn allow_alice(&mut self, what: &str) {
        let output = self.run(&format!("kafka-acls --add --allow-principal User:alice {what}"));
        assert!(output.contains("Adding ACLs"), "{output}");
    }

    fn call_as_alice<R: Request>(&mut self, node: NodeId, version: i16, request: &R) -> R::Response {
        let bytes = Records::Parts(frame::request_parts(version, 1, "test", request)).bytes();
        match self.0.request_as("User:alice", node, bytes, 5000) {
            ExternalResponse::Frame(bytes) => frame::parse_response::<R>(version, &bytes).unwrap().1,
            other => panic!("{other:?} for {:?}", R::KEY),
        }
    }

    /// Returns the error of a topic in Alice's Metadata response. The request allows auto-creation.
    fn topic_error(&mut self, name: &str) -> ErrorCode {
        let topics = Some(vec![MetadataRequestTopic { name: Some(name.into()), ..Default::default() }]);
        let request = MetadataRequest { topics, allow_auto_topic_creation: true, ..Default::default() };
        let response = self.call_as_alice(BROKER, 12, &request);
        self.0.run_for(1000);
        ErrorCode::from_code(response.topics[0].error_code)
    }

    fn denials(&self) -> Vec<String> {
        let events = self.0.events_since(0).filter_map(|event| match &event.kind {
            EventKind::Security(event) => Some(&**event),
            _ => None,
        });
        let denial = |event: &SecurityEvent| match event {
            SecurityEvent::Denied { principal, operation, resource, api, .. } => {
                Some(format!("{principal} {operation} {resource} {api}"))
            }
            _ => None,
        };
        events.filter_map(denial).collect()
    }
}

#[test]
fn auto_creation_needs_create_and_only_named_topics_are_logged() {
    let mut cluster = Cluster::start();
    cluster.run("kafka-topics --create --topic hidden");
    assert_eq!(cluster.topic_error("t"), TopicAuthorizationFailed);
    cluster.allow_alice("--topic t --operation Describe");
    assert_eq!(cluster.topic_error("t"), TopicAuthorizationFailed);
    cluster.allow_alice("--topic t --producer");
    assert_eq!([cluster.topic_error("t"), cluster.topic_error("t")], [UnknownTopicOrPartition, ErrorCode::None]);
    let all = cluster.call_as_alice(BROKER, 12, &MetadataRequest { topics: None, ..Default::default() });
    assert_eq!(all.topics.iter().map(|topic| topic.name.as_deref()).collect::<Vec<_>>(), [Some("t")]);
    assert_eq!(cluster.denials(), ["User:alice DESCRIBE Topic:t Metadata", "User:alice CREATE Topic:t Metadata"]);
}

#[test]
fn a_forwarded_request_is_authorized_for_its_client_and_hides_whether_a_topic_exists() {
    let mut cluster = Cluster::start();
    for topic in ["mine", "theirs"] {
        cluster.run(&format!("kafka-topics --create --topic {topic}"));
    }
    cluster.allow_alice("--topic m --resource-pattern-type prefixed --operation Delete");
    for (topic, expected) in [
        ("theirs", TopicAuthorizationFailed),
        ("absent", TopicAuthorizationFailed),
        ("missing", UnknownTopicOrPartition),
        ("mine", ErrorCode::None),
    ] {
        let request = DeleteTopicsRequest { topic_names: vec![topic.into()], timeout_ms: 5000, ..Default::default() };
        assert_eq!(cluster.call_as_alice(BROKER, 5, &request).responses[0].error_code, expected.code(), "{topic}");
    }
    assert_eq!(cluster.run("kafka-topics --list"), "theirs\n");
}

#[test]
fn a_revoked_permission_applies_to_the_idle_partitions_of_a_fetch_session() {
    let mut cluster = Cluster::start();
    cluster.run("kafka-topics --create --topic t --partitions 1");
    cluster.allow_alice("--topic t --operation Read");
    let conn = cluster.0.connect_as("User:alice", BROKER).unwrap();
    let fetch = |cluster: &mut Cluster, request: FetchRequest| {
        let bytes = Records::Parts(frame::request_parts(12, 1, "test", &request)).bytes();
        let ExternalResponse::Frame(bytes) = cluster.0.request_on(BROKER, conn, bytes, 5000) else {
            panic!("no response")
        };
        frame::parse_response::<FetchRequest>(12, &bytes).unwrap().1
    };
    let partitions = vec![FetchPartition { partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: "t".into(), partitions, ..Default::default() }];
    let session_id = fetch(&mut cluster, FetchRequest { session_epoch: 0, topics, ..Default::default() }).session_id;
    let next = |session_epoch| FetchRequest { session_id, session_epoch, ..Default::default() };
    assert!((1..3).all(|epoch| fetch(&mut cluster, next(epoch)).responses.is_empty()));
    cluster.run("kafka-acls --remove --force --topic t");
    assert_eq!(fetch(&mut cluster, next(3)).responses[0].partitions[0].error_code, TopicAuthorizationFailed.code());
}

#[test]
fn one_unauthorized_group_does_not_fail_the_deletion_of_others() {
    let mut cluster = Cluster::start();
    cluster.allow_alice("--group mine --operation Delete");
    let request = DeleteGroupsRequest { groups_names: vec!["theirs".into(), "mine".into()] };
    let results = cluster.call_as_alice(BROKER, 2, &request).results;
    let denied = results.iter().map(|result| (&*result.group_id, result.error_code == GroupAuthorizationFailed.code()));
    assert_eq!(denied.collect::<Vec<_>>(), [("mine", false), ("theirs", true)]);
}

#[test]
fn the_controller_guards_its_loggers_and_its_description() {
    let mut cluster = Cluster::start();
    let resources = vec![AlterConfigsResource { resource_type: 8, resource_name: "101".into(), configs: Vec::new() }];
    let alter = IncrementalAlterConfigsRequest { resources, validate_only: false };
    let describe = DescribeClusterRequest { endpoint_type: 2, ..Default::default() };
    let errors = |cluster: &mut Cluster| {
        let altered = cluster.call_as_alice(CONTROLLER, 1, &alter).responses[0].error_code;
        [altered, cluster.call_as_alice(CONTROLLER, 1, &describe).error_code].map(ErrorCode::from_code)
    };
    cluster.allow_alice("--cluster --operation Describe --operation AlterConfigs");
    assert_eq!(errors(&mut cluster), [ClusterAuthorizationFailed; 2]);
    cluster.allow_alice("--cluster --operation Alter --operation ClusterAction");
    assert_eq!(errors(&mut cluster), [ErrorCode::None; 2]);
}

#[test]
fn a_denial_comes_before_an_unknown_operation_or_isolation_level() {
    let mut cluster = Cluster::start();
    cluster.run("kafka-topics --create --topic t");
    let configs = vec![AlterableConfig { name: "retention.ms".into(), config_operation: 9, value: Some("1".into()) }];
    let resources = vec![AlterConfigsResource { resource_type: 2, resource_name: "t".into(), configs }];
    let alter = IncrementalAlterConfigsRequest { resources, validate_only: false };
    let topics = vec![ListOffsetsTopic { name: "t".into(), partitions: vec![ListOffsetsPartition::default()] }];
    let list = ListOffsetsRequest { replica_id: -1, isolation_level: 9, topics, ..Default::default() };
    let errors = |cluster: &mut Cluster| {
        let altered = cluster.call_as_alice(BROKER, 1, &alter).responses[0].error_code;
        [altered, cluster.call_as_alice(BROKER, 7, &list).topics[0].partitions[0].error_code].map(ErrorCode::from_code)
    };
    assert_eq!(errors(&mut cluster), [TopicAuthorizationFailed; 2]);
    cluster.allow_alice("--topic t --operation All");
    assert_eq!(errors(&mut cluster), [ErrorCode::UnknownServerError; 2]);
}

#[test]
fn an_unauthorized_topic_of_an_offset_commit_is_listed_once_even_without_partitions() {
    let mut cluster = Cluster::start();
    cluster.run("kafka-topics --create --topic t");
    cluster.allow_alice("--group g --transactional-id x --operation All");
    let topics = vec![OffsetCommitRequestTopic { name: "t".into(), ..Default::default() }];
    let commit = OffsetCommitRequest { group_id: "g".into(), topics, ..Default::default() };
    assert_eq!(cluster.call_as_alice(BROKER, 8, &commit).topics.len(), 1);
    for count in [0, 1] {
        let partitions = vec![TxnOffsetCommitRequestPartition::default(); count];
        let topics = vec![TxnOffsetCommitRequestTopic { name: "t".into(), partitions, ..Default::default() }; 2];
        let (transactional_id, group_id) = ("x".into(), "g".into());
        let commit = TxnOffsetCommitRequest { transactional_id, group_id, topics, ..Default::default() };
        let topics = cluster.call_as_alice(BROKER, 3, &commit).topics;
        assert_eq!(topics.iter().map(|topic| topic.partitions.len()).collect::<Vec<_>>(), [2 * count]);
    }
}

#[test]
fn describe_quorum_is_forwarded_with_the_principal_of_the_client() {
    let mut cluster = Cluster::start();
    let error = |cluster: &mut Cluster| {
        ErrorCode::from_code(cluster.call_as_alice(BROKER, 1, &DescribeQuorumRequest::default()).error_code)
    };
    assert_eq!(error(&mut cluster), ClusterAuthorizationFailed);
    let denial = |event: &&lab_runtime::trace::Event| matches!(event.kind, EventKind::Security(_));
    assert_eq!(cluster.0.events_since(0).rfind(denial).map(|event| event.node), Some(CONTROLLER));
    cluster.allow_alice("--cluster --operation Describe");
    assert_eq!(error(&mut cluster), ErrorCode::None);
}

#[test]
fn acls_survive_a_restart_and_are_removed_only_after_confirmation() {
    let mut cluster = Cluster::start();
    cluster.allow_alice("--consumer --topic t --group g");
    let listed = cluster.run("kafka-acls --list");
    assert_eq!(listed.matches("principal=User:alice").count(), 3, "{listed}");
    for node in [BROKER, CONTROLLER] {
        cluster.0.act(&Action::Kill { node }).unwrap();
        cluster.0.act(&Action::Start { node }).unwrap();
    }
    cluster.0.run_for(20_000);
    assert_eq!(cluster.run("kafka-acls --list"), listed);
    let question = cluster.run("kafka-acls --remove --topic t --group g");
    assert!(question.starts_with("Are you sure") && question.contains("name=t"), "{question}");
    cluster.run("n");
    cluster.run("y");
    let listed = cluster.run("kafka-acls --list");
    assert!(listed.contains("name=t") && !listed.contains("name=g"), "{listed}");
}
