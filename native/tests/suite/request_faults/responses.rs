//! An injected error is where a broker puts it, and the request has the effect that it would have on a broker.

use kafka_lab::{client::admin::Client, testing::TestCluster};
use lab_protocol::wire::{
    add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic},
    batch::BatchBuilder,
    create_topics::{CreatableTopic, CreateTopicsRequest},
    end_txn::EndTxnRequest,
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    find_coordinator::{FindCoordinatorRequest, GROUP},
    leave_group::{LeaveGroupRequest, MemberIdentity},
    metadata::{MetadataRequest, MetadataRequestTopic},
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
    offset_fetch::{OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    share_acknowledge::{AcknowledgePartition, AcknowledgeTopic, ShareAcknowledgeRequest},
    share_fetch::{self, ACCEPT, AcknowledgementBatch, ShareFetchRequest},
};

use super::produce;
use crate::lab;

const TOPICS: [&str; 2] = ["audit", "orders"];

fn start() -> (TestCluster, Client) {
    let cluster = TestCluster::builder().topic("audit", 1).topic("orders", 2).start().unwrap();
    let client = Client::connect(cluster.bootstrap_servers()).unwrap();
    (cluster, client)
}

/// Replaces the cluster's rules with the one that `fault add` makes of `options`.
fn set(cluster: &TestCluster, options: &str) {
    cluster.clear_faults().unwrap();
    let mut args = vec!["fault", "add", "--dir", cluster.dir().to_str().unwrap()];
    args.extend(options.split_whitespace());
    let output = lab::run(&args);
    assert!(output.status.success() && output.stderr.is_empty(), "{options}: {}", lab::stderr(&output));
}

fn error(code: i16) -> ErrorCode {
    ErrorCode::from_code(code)
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.collect();
    items.sort();
    items
}

#[test]
fn a_metadata_error_belongs_to_a_topic_or_partition_and_the_brokers_stay_listed() {
    let (cluster, mut client) = start();
    let named = |names: &[&str]| {
        let topic = |name: &&str| MetadataRequestTopic { name: Some(name.to_string()), ..Default::default() };
        MetadataRequest { topics: Some(names.iter().map(topic).collect()), ..Default::default() }
    };
    set(&cluster, "--api Metadata --error LEADER_NOT_AVAILABLE");
    for version in [0, 4, 13] {
        let response = client.call_up_to(version, &named(&["orders"])).unwrap();
        assert_eq!(response.brokers.len(), 1);
        assert!(version == 0 || (response.controller_id == 1 && response.cluster_id.is_some()), "{response:?}");
        let topics: Vec<_> = response.topics.iter().map(|it| (error(it.error_code), it.partitions.len())).collect();
        assert_eq!(topics, [(ErrorCode::LeaderNotAvailable, 0)]);
    }
    let all = client.call(&MetadataRequest { topics: None, ..Default::default() }).unwrap();
    let external = all.topics.iter().filter(|it| !it.is_internal);
    assert_eq!(sorted(external.map(|it| error(it.error_code))), [ErrorCode::LeaderNotAvailable; 2]);
    // A request for the brokers alone has nothing to fail, and does not use up a count.
    client.call(&named(&[])).unwrap();
    assert_eq!(cluster.faults().unwrap()[0].fired, 4);

    set(&cluster, "--api Metadata --topic orders --error TOPIC_AUTHORIZATION_FAILED");
    let topics = client.call(&named(&TOPICS)).unwrap().topics;
    let errors = sorted(topics.iter().map(|it| (it.name.as_deref().unwrap(), error(it.error_code))));
    assert_eq!(errors, [("audit", ErrorCode::None), ("orders", ErrorCode::TopicAuthorizationFailed)]);

    set(&cluster, "--api Metadata --topic orders --partition 1 --error LEADER_NOT_AVAILABLE");
    let orders = client.call(&named(&["orders"])).unwrap().topics.remove(0);
    let leaders: Vec<_> = orders.partitions.iter().map(|it| (error(it.error_code), it.leader_id)).collect();
    assert_eq!((orders.error_code, leaders), (0, vec![(ErrorCode::None, 1), (ErrorCode::LeaderNotAvailable, -1)]));
}

#[test]
fn a_retry_after_an_error_that_follows_the_append_stores_a_duplicate() {
    let (cluster, _) = start();
    for (error, retry_offset) in [
        (ErrorCode::NotEnoughReplicas, 0),
        (ErrorCode::NotEnoughReplicasAfterAppend, 2),
        (ErrorCode::RequestTimedOut, 4),
    ] {
        set(&cluster, &format!("--api Produce --count 1 --error {}", error.name()));
        assert_eq!(produce(&cluster, &["orders"]).unwrap()[0].0, error);
        assert_eq!(produce(&cluster, &["orders"]).unwrap(), [(ErrorCode::None, retry_offset)]);
    }
}

#[test]
fn a_rule_for_one_partition_leaves_the_others_working() {
    let (cluster, mut client) = start();
    let write = |client: &mut Client, acks| {
        let mut batch = BatchBuilder::new();
        batch.push(0, None, Some(b"tea"), &[]);
        let batch = batch.build();
        let partition_data = [0, 1].map(|index| PartitionProduceData { index, records: batch.clone().into() }).into();
        let topic_data = vec![TopicProduceData { name: "orders".into(), partition_data, ..Default::default() }];
        let request = ProduceRequest { acks, timeout_ms: 5000, topic_data, ..Default::default() };
        let [topic] = &client.call_up_to(12, &request).unwrap().responses[..] else { panic!("not one topic") };
        sorted(topic.partition_responses.iter().map(|it| (it.index, error(it.error_code), it.base_offset)))
    };
    set(&cluster, "--api Produce --topic orders --partition 1 --error NOT_ENOUGH_REPLICAS");
    assert_eq!(write(&mut client, -1), [(0, ErrorCode::None, 0), (1, ErrorCode::NotEnoughReplicas, -1)]);
    // A leader checks min.insync.replicas only for acks=all.
    assert_eq!(write(&mut client, 1), [(0, ErrorCode::None, 1), (1, ErrorCode::None, 0)]);

    set(&cluster, "--api Fetch --topic orders --partition 1 --error NOT_LEADER_OR_FOLLOWER");
    let partition = |partition| FetchPartition { partition, partition_max_bytes: 1000, ..Default::default() };
    let topics =
        vec![FetchTopic { topic: "orders".into(), partitions: [0, 1].map(partition).into(), ..Default::default() }];
    let request = FetchRequest { topics, ..Default::default() };
    let failed = client.call_up_to(12, &request).unwrap().responses.remove(0).partitions;
    cluster.clear_faults().unwrap();
    let real = client.call_up_to(12, &request).unwrap().responses.remove(0).partitions;
    assert!(!real[0].records.is_empty() && failed[0] == real[0], "{failed:?}");
    assert_eq!((error(failed[1].error_code), failed[1].records.len()), (ErrorCode::NotLeaderOrFollower, 0));
}

#[test]
fn an_offset_error_is_for_a_partition_or_the_group_and_a_timed_out_commit_is_stored() {
    let (cluster, mut client) = start();
    let commit = |client: &mut Client, committed_offset| {
        let partitions = vec![OffsetCommitRequestPartition { committed_offset, ..Default::default() }];
        let topic = |name: &str| OffsetCommitRequestTopic {
            name: name.into(),
            partitions: partitions.clone(),
            ..Default::default()
        };
        let request =
            OffsetCommitRequest { group_id: "g".into(), topics: TOPICS.map(topic).into(), ..Default::default() };
        let mut topics = client.call_up_to(9, &request).unwrap().topics;
        topics.sort_by_key(|it| it.name.clone());
        topics.iter().map(|it| error(it.partitions[0].error_code)).collect::<Vec<_>>()
    };
    let fetch = |client: &mut Client| {
        let topic = |name: &str| OffsetFetchRequestTopics {
            name: name.into(),
            partition_indexes: vec![0],
            ..Default::default()
        };
        let topics = Some(TOPICS.map(topic).into());
        let groups = vec![OffsetFetchRequestGroup { group_id: "g".into(), topics, ..Default::default() }];
        let request = OffsetFetchRequest { groups, require_stable: true, ..Default::default() };
        let group = client.call_up_to(9, &request).unwrap().into_group();
        let partitions = group.topics.iter().map(|it| &it.partitions[0]);
        (error(group.error_code), partitions.map(|it| (it.committed_offset, error(it.error_code))).collect::<Vec<_>>())
    };
    let stored = |audit, orders| (ErrorCode::None, vec![(audit, ErrorCode::None), (orders, ErrorCode::None)]);
    lab::until("the group coordinator", || {
        client.call_up_to(4, &FindCoordinatorRequest::for_key(4, GROUP, "g")).unwrap();
        (commit(&mut client, 1) == [ErrorCode::None; 2]).then_some(())
    });

    set(&cluster, "--api OffsetCommit --topic orders --error TOPIC_AUTHORIZATION_FAILED");
    assert_eq!(commit(&mut client, 2), [ErrorCode::None, ErrorCode::TopicAuthorizationFailed]);
    assert_eq!(fetch(&mut client), stored(2, 1));
    set(&cluster, "--api OffsetCommit --topic orders --error REBALANCE_IN_PROGRESS");
    assert_eq!(commit(&mut client, 3), [ErrorCode::RebalanceInProgress; 2]);
    assert_eq!(fetch(&mut client), stored(2, 1));
    set(&cluster, "--api OffsetCommit --error REQUEST_TIMED_OUT");
    assert_eq!(commit(&mut client, 4), [ErrorCode::RequestTimedOut; 2]);
    assert_eq!(fetch(&mut client), stored(4, 4));

    set(&cluster, "--api OffsetFetch --topic orders --error UNSTABLE_OFFSET_COMMIT");
    let partitions = vec![(4, ErrorCode::None), (-1, ErrorCode::UnstableOffsetCommit)];
    assert_eq!(fetch(&mut client), (ErrorCode::None, partitions));
    set(&cluster, "--api OffsetFetch --error NOT_COORDINATOR");
    assert_eq!(fetch(&mut client), (ErrorCode::NotCoordinator, Vec::new()));
}

#[test]
fn a_topic_whose_creation_timed_out_exists() {
    let (cluster, mut client) = start();
    let mut create = |names: [&str; 2]| {
        let topic = |name: &str| CreatableTopic {
            name: name.into(),
            num_partitions: 1,
            replication_factor: 1,
            ..Default::default()
        };
        let request = CreateTopicsRequest { topics: names.map(topic).into(), ..Default::default() };
        let mut topics = client.call(&request).unwrap().topics;
        topics.sort_by_key(|it| it.name.clone());
        topics.iter().map(|it| error(it.error_code)).collect::<Vec<_>>()
    };
    set(&cluster, "--api CreateTopics --count 1 --error REQUEST_TIMED_OUT");
    assert_eq!(create(["a", "b"]), [ErrorCode::RequestTimedOut; 2]);
    assert_eq!(create(["a", "b"]), [ErrorCode::TopicAlreadyExists; 2]);
    set(&cluster, "--api CreateTopics --count 1 --topic c --error POLICY_VIOLATION");
    assert_eq!(create(["c", "d"]), [ErrorCode::PolicyViolation, ErrorCode::None]);
    assert_eq!(create(["c", "d"]), [ErrorCode::None, ErrorCode::TopicAlreadyExists]);
}

#[test]
fn an_error_has_the_place_and_the_code_that_the_requests_version_gives_it() {
    let (cluster, mut client) = start();
    set(&cluster, "--api EndTxn --error PRODUCER_FENCED");
    let errors = [1, 2].map(|version| error(client.call_up_to(version, &EndTxnRequest::default()).unwrap().error_code));
    assert_eq!(errors, [ErrorCode::InvalidProducerEpoch, ErrorCode::ProducerFenced]);

    set(&cluster, "--api LeaveGroup --error UNKNOWN_MEMBER_ID");
    let old = client.call_up_to(2, &LeaveGroupRequest::default()).unwrap();
    assert_eq!(error(old.error_code), ErrorCode::UnknownMemberId);
    let request = LeaveGroupRequest { members: vec![MemberIdentity::default()], ..Default::default() };
    let new = client.call(&request).unwrap();
    assert_eq!((new.error_code, error(new.members[0].error_code)), (0, ErrorCode::UnknownMemberId));

    set(&cluster, "--api AddPartitionsToTxn --topic orders --error TOPIC_AUTHORIZATION_FAILED");
    let topics = TOPICS.map(|name| AddPartitionsToTxnTopic { name: name.into(), partitions: vec![0] });
    let request = AddPartitionsToTxnRequest { v3_and_below_topics: topics.into(), ..Default::default() };
    let results = client.call_up_to(3, &request).unwrap().results_by_topic_v3_and_below;
    let errors: Vec<_> = results.iter().map(|it| error(it.results_by_partition[0].partition_error_code)).collect();
    assert_eq!(errors, [ErrorCode::OperationNotAttempted, ErrorCode::TopicAuthorizationFailed]);

    set(&cluster, "--api Fetch --error INVALID_FETCH_SESSION_EPOCH");
    let incremental = FetchRequest { session_id: 7, session_epoch: 1, ..Default::default() };
    assert_eq!(error(client.call(&incremental).unwrap().error_code), ErrorCode::InvalidFetchSessionEpoch);
    assert_eq!(client.call(&FetchRequest::default()).unwrap().error_code, 0);
}

#[test]
fn a_share_error_belongs_to_a_partition_and_the_session_continues() {
    let (cluster, mut client) = start();
    let topic_id = client.metadata(Some(&["audit".into()])).unwrap().topics[0].topic_id;
    let fetch = |client: &mut Client, share_session_epoch| {
        let topics = vec![share_fetch::FetchTopic { topic_id, partitions: vec![Default::default()] }];
        let request = ShareFetchRequest {
            group_id: Some("g".into()),
            member_id: Some("m".into()),
            share_session_epoch,
            max_records: 10,
            batch_size: 10,
            topics,
            ..Default::default()
        };
        client.call(&request).unwrap()
    };
    let acknowledge = |client: &mut Client, share_session_epoch| {
        let batch = AcknowledgementBatch { first_offset: 0, last_offset: 0, acknowledge_types: vec![ACCEPT] };
        let partitions = vec![AcknowledgePartition { partition_index: 0, acknowledgement_batches: vec![batch] }];
        let request = ShareAcknowledgeRequest {
            group_id: Some("g".into()),
            member_id: Some("m".into()),
            share_session_epoch,
            topics: vec![AcknowledgeTopic { topic_id, partitions }],
            ..Default::default()
        };
        let response = client.call(&request).unwrap();
        (error(response.error_code), response.responses.first().map(|it| error(it.partitions[0].error_code)))
    };

    set(&cluster, "--api ShareFetch --count 1 --error NOT_LEADER_OR_FOLLOWER");
    let failed = fetch(&mut client, 0);
    assert_eq!(failed.error_code, 0);
    assert_eq!(error(failed.responses[0].partitions[0].error_code), ErrorCode::NotLeaderOrFollower);
    assert_eq!(fetch(&mut client, 1).error_code, 0);

    set(&cluster, "--api ShareAcknowledge --count 1 --error KAFKA_STORAGE_ERROR");
    assert_eq!(acknowledge(&mut client, 2), (ErrorCode::None, Some(ErrorCode::KafkaStorageError)));
    assert_eq!(acknowledge(&mut client, 3).0, ErrorCode::None);
}
