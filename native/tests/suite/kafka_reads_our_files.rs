//! Tests that Apache Kafka's `kafka-dump-log` can read the files our log writes: segments with every codec, indexes,
//! producer snapshots, and the metadata log. Skipped, with the reason, if Java or Kafka's jars are missing.

use bytes::Bytes;
use kafka_lab::base::disk::FileDisk;
use lab_common::id::{TopicPartition, Uuid};
use lab_protocol::{
    assign::{Assignor, by_topic},
    wire::{
        batch::{BatchBuilder, Codec, ControlType, control_batch},
        consumer_protocol::{self, ConsumerProtocolAssignment},
        control_records::{LeaderChangeMessage, Voter},
        group_records::{GroupMetadataKey, GroupMetadataValue, MemberMetadata, OffsetCommitKey, OffsetCommitValue},
        message::Message,
        metadata_records::{PartitionRecord, TopicRecord},
    },
};
use lab_server::{coordinator::CoordinatorRecord, group::record::GroupRecord, metadata::record::MetadataRecord};
use lab_storage::{
    disk::Disk,
    log::{Log, LogConfig},
};

use crate::kafka::Kafka;

/// Tests that Kafka's `kafka-dump-log --offsets-decoder` can decode the `__consumer_offsets` records that Kafka Lab
/// writes, including the consumer protocol payloads inside them.
#[test]
fn offsets_of_groups() {
    let Some(kafka) = Kafka::find() else { return };
    let dir = tempfile::tempdir().unwrap();
    let mut disk = FileDisk::new(dir.path()).unwrap();
    let (mut log, _) = Log::open(&mut disk, "__consumer_offsets-9", LogConfig::default(), true).unwrap();
    let key = |topic: &str| OffsetCommitKey { group: "billing".into(), topic: topic.into(), partition: 2 };
    let value = OffsetCommitValue {
        offset: 42,
        leader_epoch: 3,
        metadata: "half way".into(),
        commit_timestamp: 1_700_000_000_000,
        topic_id: Uuid([7; 16]),
        ..Default::default()
    };
    let expiring = OffsetCommitValue { expire_timestamp: 1_800_000_000_000, ..value.clone() };
    let orders = [TopicPartition::new("orders", 2)];
    let subscription = Assignor::CooperativeSticky.subscription(&["orders".into()], &orders, 4);
    let assignment = ConsumerProtocolAssignment { assigned_partitions: by_topic(&orders), user_data: None };
    let group = GroupMetadataValue {
        protocol_type: "consumer".into(),
        generation: 5,
        protocol: Some("cooperative-sticky".into()),
        leader: Some("A-1".into()),
        current_state_timestamp: 1_700_000_000_000,
        members: vec![MemberMetadata {
            member_id: "A-1".into(),
            group_instance_id: Some("a".into()),
            client_id: "A".into(),
            client_host: "/127.0.0.1".into(),
            rebalance_timeout: 300_000,
            session_timeout: 45_000,
            subscription: consumer_protocol::encode(&subscription),
            assignment: consumer_protocol::encode(&assignment),
        }],
    };
    let group_key = || GroupMetadataKey { group: "billing".into() };
    let records = [
        GroupRecord::Group(group_key(), Some(group)),
        GroupRecord::Offset(key("orders"), Some(value)),
        GroupRecord::Offset(key("old"), Some(expiring)),
        GroupRecord::Offset(key("old"), None),
        GroupRecord::Group(group_key(), None),
    ];
    let mut batch = BatchBuilder::new();
    for record in &records {
        batch.push(1_700_000_000_000, Some(&record.encode_key()), record.encode_value().as_deref(), &[]);
    }
    log.validate_and_append(&mut disk, &batch.build(), 0, 1_700_000_000_000).unwrap();
    log.close(&mut disk).unwrap();
    let file = dir.path().join("__consumer_offsets-9/00000000000000000000.log");
    let output = kafka.dump_log(&["--offsets-decoder"], &[file]);
    for words in [
        r#"key: {"type":"2","data":{"group":"billing"}} payload: {"version":"3","data":{"protocolType":"consumer","generation":5,"protocol":"cooperative-sticky","leader":"A-1""#,
        r#""subscription":{"topics":["orders"],"userData":null,"ownedPartitions":[{"topic":"orders","partitions":[2]}],"generationId":4,"rackId":null}"#,
        r#""assignment":{"assignedPartitions":[{"topic":"orders","partitions":[2]}],"userData":null}"#,
        r#"payload: {"version":"4","data":{"offset":42,"leaderEpoch":3,"metadata":"half way","commitTimestamp":1700000000000,"topicId":"BwcHBwcHBwcHBwcHBwcHBw"}}"#,
        r#"payload: {"version":"1","data":{"offset":42,"metadata":"half way","commitTimestamp":1700000000000,"expireTimestamp":1800000000000}}"#,
    ] {
        assert!(output.contains(words), "{words}\n{output}");
    }
    assert_eq!(output.lines().filter(|line| line.contains("payload: <DELETE>")).count(), 2, "{output}");
}

#[test]
fn segments_indexes_and_snapshots() {
    let Some(kafka) = Kafka::find() else { return };
    let dir = tempfile::tempdir().unwrap();
    let mut disk = FileDisk::new(dir.path()).unwrap();
    let config = LogConfig { segment_bytes: 1 << 16, index_interval_bytes: 500, ..LogConfig::default() };
    let (mut log, _) = Log::open(&mut disk, "orders-0", config, true).unwrap();
    let headers: [(&str, Option<&[u8]>); 2] = [("trace", Some(b"1")), ("trace", None)];
    let mut sequence = 0;
    for round in 0..60_i64 {
        for codec in Codec::ALL {
            let mut batch = BatchBuilder::new().codec(codec).producer(4000, 0, sequence);
            for i in 0..5 {
                let value = vec![b'a' + (round % 26) as u8; 300];
                batch.push(1_700_000_000_000 + round * 10 + i, Some(b"key"), Some(&value), &headers);
            }
            sequence += 5;
            log.validate_and_append(&mut disk, &batch.build(), (round / 20) as i32, 1_700_000_000_000).unwrap();
        }
        let mut batch = BatchBuilder::new().producer(4001, 3, round as i32).transactional();
        batch.push(1_700_000_000_000 + round * 10, None, None, &[]);
        log.validate_and_append(&mut disk, &batch.build(), (round / 20) as i32, 1_700_000_000_000).unwrap();
    }
    let mut marker = BatchBuilder::new().control().transactional().producer(4001, 3, -1);
    marker.push(1_700_000_000_700, Some(&ControlType::Commit.key()), Some(&[0, 0, 0, 0, 0, 7]), &[]);
    log.append_internal(&mut disk, &marker.build(), 2).unwrap();
    let end = log.log_end_offset();
    log.close(&mut disk).unwrap();

    let names = disk.list("orders-0").unwrap();
    let path = |name: &String| dir.path().join("orders-0").join(name);
    let of = |suffix: &str| names.iter().filter(|name| name.ends_with(suffix)).map(path).collect::<Vec<_>>();
    assert!(of(".log").len() > 2, "{names:?}");

    let dump = kafka.dump_log(&["--deep-iteration", "--print-data-log"], &of(".log"));
    assert!(dump.contains(&format!("baseOffset: {} lastOffset: {}", end - 1, end - 1)), "{dump}");
    for codec in Codec::ALL {
        let batches = dump.lines().filter(|line| line.contains(&format!("compresscodec: {}", codec.name()))).count();
        assert!(batches >= 60, "{codec:?}: {batches}\n{dump}");
    }
    let records = dump.lines().filter(|line| line.trim_start().starts_with("| offset:")).count();
    assert_eq!(records as i64, end, "{dump}");
    assert!(dump.contains("isvalid: true") && !dump.contains("isvalid: false"), "{dump}");
    assert!(dump.contains("headerKeys: [trace,trace]"), "{dump}");
    assert!(dump.contains("endTxnMarker: COMMIT coordinatorEpoch: 7"), "{dump}");

    // The tool reports an invalid index entry with "Found ..." or "Mismatches in".
    let dump = kafka.dump_log(&[], &of("index"));
    assert!(dump.lines().filter(|line| line.contains("offset: ")).count() > 50, "{dump}");
    assert!(!dump.contains("Mismatches") && !dump.contains("Found") && !dump.contains("out of order"), "{dump}");

    let dump = kafka.dump_log(&[], &of(".snapshot"));
    let last = format!(
        "producerId: 4000 producerEpoch: 0 coordinatorEpoch: -1 currentTxnFirstOffset: OptionalLong.empty lastTimestamp: \
         1700000000594 firstSequence: {} lastSequence: {}",
        sequence - 5,
        sequence - 1
    );
    assert!(dump.contains(&last), "{dump}");
    assert!(
        dump.contains(
            "producerId: 4001 producerEpoch: 3 coordinatorEpoch: 7 currentTxnFirstOffset: OptionalLong.empty"
        ),
        "{dump}"
    );
}

#[test]
fn the_metadata_log() {
    let Some(kafka) = Kafka::find() else { return };
    let dir = tempfile::tempdir().unwrap();
    let mut disk = FileDisk::new(dir.path()).unwrap();
    let (mut log, _) = Log::open(&mut disk, "__cluster_metadata-0", LogConfig::default(), true).unwrap();
    let voter = Voter { voter_id: 101, voter_directory_id: Uuid::ZERO };
    let change =
        LeaderChangeMessage { version: 0, leader_id: 101, voters: vec![voter.clone()], granting_voters: vec![voter] };
    let batch = control_batch(1_700_000_000_000, &[(ControlType::LeaderChange, change.to_bytes(0).unwrap())]);
    log.append_internal(&mut disk, &batch, 1).unwrap();
    let topic_id = Uuid([9; 16]);
    let topic = MetadataRecord::Topic(TopicRecord { name: "orders".into(), topic_id });
    let partition = MetadataRecord::Partition(PartitionRecord {
        partition_id: 0,
        topic_id,
        replicas: vec![1, 2],
        isr: vec![1, 2],
        leader: 1,
        leader_epoch: 0,
        partition_epoch: 0,
        directories: vec![Uuid([1; 16]), Uuid([2; 16])],
        ..PartitionRecord::default()
    });
    let mut batch = BatchBuilder::new();
    for record in [topic, partition] {
        let value: Bytes = record.encode();
        batch.push(1_700_000_000_000, None, Some(&value), &[]);
    }
    log.append_internal(&mut disk, &batch.build(), 1).unwrap();
    log.close(&mut disk).unwrap();

    let file = dir.path().join("__cluster_metadata-0/00000000000000000000.log");
    let output = kafka.dump_log(&["--cluster-metadata-decoder", "--deep-iteration"], &[file]);
    assert!(output.contains("LeaderChange: {\"version\":0,\"leaderId\":101"), "{output}");
    assert!(output.contains("{\"type\":\"TOPIC_RECORD\",\"version\":0,\"data\":{\"name\":\"orders\""), "{output}");
    assert!(output.contains("\"type\":\"PARTITION_RECORD\"") && output.contains("\"isr\":[1,2]"), "{output}");
}
