//! Tests of decoding, with records that Apache Kafka 4.4.0 wrote and with older and malformed ones.

use bytes::Bytes;
use lab_protocol::wire::{
    consumer_group_records::{
        ClassicMemberMetadata, ClassicProtocol, ConsumerGroupMemberMetadataValue, ConsumerGroupRegularExpressionValue,
    },
    group_records::{GroupMetadataValue, MemberMetadata, OffsetCommitValue},
    message::Message,
};

use super::Internal::{self, ConsumerOffsets};

/// A record that Apache Kafka wrote, in hexadecimal and as JSON.
struct Sample {
    topic: &'static str,
    key: &'static str,
    value: &'static str,
    key_json: &'static str,
    value_json: &'static str,
}

const OFFSET_COMMIT: Sample = Sample {
    topic: "__consumer_offsets",
    key: "0001000762696c6c696e6700066f726465727300000000",
    value: "0004000000000000000c0000000001000001a2cd5777a6010010ad20331df8714d1cbfd7f649618d52dd",
    key_json: r#"{"type":"OffsetCommit","group":"billing","topic":"orders","partition":0}"#,
    value_json: concat!(
        r#"{"offset":12,"leaderEpoch":0,"metadata":"","commitTimestamp":1798741391270,"#,
        r#""topicId":"rSAzHfhxTRy_1_ZJYY1S3Q","version":4}"#,
    ),
};

const CLASSIC_GROUP: Sample = Sample {
    topic: "__consumer_offsets",
    key: "0002000762696c6c696e67",
    value: "00030008636f6e73756d657200000001000572616e676500366b61666b612d6c61622d636f6e73756d652d33346464303134\
        652d373335642d343963342d616563332d343536393433616239373333000001a2cd5776480000000100366b61666b612d6c\
        61622d636f6e73756d652d33346464303134652d373335642d343963342d616563332d343536393433616239373333ffff00\
        116b61666b612d6c61622d636f6e73756d65000a2f3132372e302e302e31000493e00000afc80000001c0003000000010006\
        6f7264657273ffffffff00000000ffffffffffff0000001e00030000000100066f7264657273000000020000000000000001\
        ffffffff",
    key_json: r#"{"type":"GroupMetadata","group":"billing"}"#,
    value_json: concat!(
        r#"{"protocolType":"consumer","generation":1,"protocol":"range","#,
        r#""leader":"kafka-lab-consume-34dd014e-735d-49c4-aec3-456943ab9733","#,
        r#""currentStateTimestamp":1798741390920,"#,
        r#""members":[{"memberId":"kafka-lab-consume-34dd014e-735d-49c4-aec3-456943ab9733","#,
        r#""groupInstanceId":null,"clientId":"kafka-lab-consume","clientHost":"/127.0.0.1","#,
        r#""rebalanceTimeout":300000,"sessionTimeout":45000,"subscription":{"topics":["orders"],"#,
        r#""userData":null,"ownedPartitions":[],"generationId":-1,"rackId":null,"version":3},"#,
        r#""assignment":{"assignedPartitions":[{"topic":"orders","partitions":[0,1]}],"userData":null,"#,
        r#""version":3}}],"version":3}"#,
    ),
};

const CONSUMER_MEMBER: Sample = Sample {
    topic: "__consumer_offsets",
    key: "000500087368697070696e6700164a68796c51486970525365677858444b475875464241",
    value: "00000000126b61666b612d6c61622d636f6e73756d650b2f3132372e302e302e3102076f726465727301000493e000010001\
        00",
    key_json: r#"{"type":"ConsumerGroupMemberMetadata","groupId":"shipping","memberId":"JhylQHipRSegxXDKGXuFBA"}"#,
    value_json: concat!(
        r#"{"instanceId":null,"rackId":null,"clientId":"kafka-lab-consume","clientHost":"/127.0.0.1","#,
        r#""subscribedTopicNames":["orders"],"subscribedTopicRegex":"","rebalanceTimeoutMs":300000,"#,
        r#""serverAssignor":null,"classicMemberMetadata":null,"version":0}"#,
    ),
};

const CONSUMER_ASSIGNMENT: Sample = Sample {
    topic: "__consumer_offsets",
    key: "000800087368697070696e6700164a68796c51486970525365677858444b475875464241",
    value: "000000000002000000000002ad20331df8714d1cbfd7f649618d52dd03000000000000000101000903000000020000000201\
        00",
    key_json: concat!(
        r#"{"type":"ConsumerGroupCurrentMemberAssignment","groupId":"shipping","#,
        r#""memberId":"JhylQHipRSegxXDKGXuFBA"}"#,
    ),
    value_json: concat!(
        r#"{"memberEpoch":2,"previousMemberEpoch":0,"state":"STABLE","#,
        r#""assignedPartitions":[{"topicId":"rSAzHfhxTRy_1_ZJYY1S3Q","partitions":[0,1],"#,
        r#""assignmentEpochs":[2,2]}],"partitionsPendingRevocation":[],"version":0}"#,
    ),
};

const SHARE_GROUP: Sample = Sample {
    topic: "__consumer_offsets",
    key: "000b0007776f726b657273",
    value: "000000000002c429707b20208d2900",
    key_json: r#"{"type":"ShareGroupMetadata","groupId":"workers"}"#,
    value_json: r#"{"epoch":2,"metadataHash":-4311791494108246743,"version":0}"#,
};

const STREAMS_MEMBER: Sample = Sample {
    topic: "__consumer_offsets",
    key: "00130006636f756e747300166e61706468343963515361754f53586c41494b627877",
    value: "000000001c6170702d53747265616d5468726561642d312d636f6e73756d65720b2f3132372e302e302e31000493e0000000\
        002566363465646235342d343064392d343838302d383138392d353462316333333039653833010a3132372e302e302e317c\
        ff000100",
    key_json: r#"{"type":"StreamsGroupMemberMetadata","groupId":"counts","memberId":"napdh49cQSauOSXlAIKbxw"}"#,
    value_json: concat!(
        r#"{"instanceId":null,"rackId":null,"clientId":"app-StreamThread-1-consumer","clientHost":"/127.0.0.1","#,
        r#""rebalanceTimeoutMs":300000,"topologyEpoch":0,"processId":"f64edb54-40d9-4880-8189-54b1c3309e83","#,
        r#""userEndpoint":{"host":"127.0.0.1","port":31999},"clientTags":[],"version":0}"#,
    ),
};

const STREAMS_ASSIGNMENT: Sample = Sample {
    topic: "__consumer_offsets",
    key: "00160006636f756e747300166e61706468343963515361754f53586c41494b627877",
    value: "0000000000030000000101030230030000000000000001010009030000000300000003023103000000000000000101000903\
        0000000300000003010101010100",
    key_json: concat!(
        r#"{"type":"StreamsGroupCurrentMemberAssignment","groupId":"counts","#,
        r#""memberId":"napdh49cQSauOSXlAIKbxw"}"#,
    ),
    value_json: concat!(
        r#"{"memberEpoch":3,"previousMemberEpoch":1,"state":"STABLE","activeTasks":[{"subtopologyId":"0","#,
        r#""partitions":[0,1],"assignmentEpochs":[3,3]},{"subtopologyId":"1","partitions":[0,1],"#,
        r#""assignmentEpochs":[3,3]}],"standbyTasks":[],"warmupTasks":[],"activeTasksPendingRevocation":[],"#,
        r#""standbyTasksPendingRevocation":[],"warmupTasksPendingRevocation":[],"version":0}"#,
    ),
};

const TRANSACTION: Sample = Sample {
    topic: "__transaction_state",
    key: "0000002d636f756e74732d66363465646235342d343064392d343838302d383138392d3534623163333330396538332d31",
    value: "00010000000000000001000100002710010315636f756e74732d632d7265706172746974696f6e0300000000000000010013\
        5f5f636f6e73756d65725f6f666673657473020000000000000001a2cd57b606000001a2cd57b5e302000800000000000000\
        0102020002",
    key_json: r#"{"type":"TransactionLog","transactionalId":"counts-f64edb54-40d9-4880-8189-54b1c3309e83-1"}"#,
    value_json: concat!(
        r#"{"producerId":1,"previousProducerId":1,"producerEpoch":1,"transactionTimeoutMs":10000,"#,
        r#""transactionStatus":"Ongoing","transactionPartitions":[{"topic":"counts-c-repartition","#,
        r#""partitionIds":[0,1]},{"topic":"__consumer_offsets","partitionIds":[0]}],"#,
        r#""transactionLastUpdateTimestampMs":1798741407238,"transactionStartTimestampMs":1798741407203,"#,
        r#""clientTransactionVersion":2,"version":1}"#,
    ),
};

const SHARE_UPDATE: Sample = Sample {
    topic: "__share_group_state",
    key: "00010007776f726b657273ad20331df8714d1cbfd7f649618d52dd00000000",
    value: "00000000000000000000000000000000000002000000000000000000000000000000040200010001000400000005",
    key_json: r#"{"type":"ShareUpdate","groupId":"workers","topicId":"rSAzHfhxTRy_1_ZJYY1S3Q","partition":0}"#,
    value_json: concat!(
        r#"{"snapshotEpoch":0,"leaderEpoch":0,"startOffset":0,"deliveryCompleteCount":5,"#,
        r#""stateBatches":[{"firstOffset":0,"lastOffset":4,"deliveryState":"ACKNOWLEDGED","deliveryCount":1}],"#,
        r#""version":0}"#,
    ),
};

const SAMPLES: &[Sample] = &[
    OFFSET_COMMIT,
    CLASSIC_GROUP,
    CONSUMER_MEMBER,
    CONSUMER_ASSIGNMENT,
    SHARE_GROUP,
    STREAMS_MEMBER,
    STREAMS_ASSIGNMENT,
    TRANSACTION,
    SHARE_UPDATE,
];

/// A subscription of version 0 to the topic `t`.
const SUBSCRIPTION: &str = "000000000001000174ffffffff";
const SUBSCRIPTION_JSON: &str = r#"{"topics":["t"],"userData":null,"version":0}"#;

fn bytes(hex: &str) -> Vec<u8> {
    hex::decode(hex).unwrap()
}

/// Decodes a value of `__consumer_offsets` that is given in hexadecimal.
fn decode(key: &str, value: &str) -> Result<String, String> {
    ConsumerOffsets.value(Some(&bytes(key)), &bytes(value))
}

/// Encodes `message` as a value of `__consumer_offsets`, and decodes it as JSON.
fn json_of(key: &str, version: i16, message: &impl Message) -> String {
    let value = [&version.to_be_bytes()[..], &message.to_bytes(version).unwrap()].concat();
    ConsumerOffsets.value(Some(&bytes(key)), &value).unwrap()
}

#[test]
fn records_of_apache_kafka_are_decoded() {
    for sample in SAMPLES {
        let topic = Internal::of(sample.topic).unwrap();
        let key = bytes(sample.key);
        assert_eq!(topic.key(&key).unwrap(), sample.key_json);
        assert_eq!(topic.value(Some(&key), &bytes(sample.value)).unwrap(), sample.value_json);
    }
    assert_eq!(Internal::of("orders"), None);
}

#[test]
fn each_key_schema_is_paired_with_its_value_schema() {
    for topic in [ConsumerOffsets, Internal::TransactionState, Internal::ShareGroupState] {
        for pair in topic.schemas().iter().flat_map(|schemas| schemas.chunks(2)) {
            let record = topic.record_type(&pair[0].api_key.unwrap().to_be_bytes()).unwrap();
            assert_eq!(pair[0].name, format!("{}Key", record.name));
            assert_eq!(record.value.name, format!("{}Value", record.name));
        }
    }
}

#[test]
fn old_offset_commits_show_the_fields_of_their_version() {
    let legacy_key = format!("0000{}", &OFFSET_COMMIT.key[4..]);
    assert_eq!(ConsumerOffsets.key(&bytes(&legacy_key)).unwrap(), OFFSET_COMMIT.key_json);
    let commit = OffsetCommitValue { offset: i64::MAX, metadata: "\"".into(), ..Default::default() };
    let start = r#"{"offset":9223372036854775807,"metadata":"\"","commitTimestamp":0,"#;
    assert_eq!(json_of(&legacy_key, 0, &commit), format!(r#"{start}"version":0}}"#));
    assert_eq!(json_of(OFFSET_COMMIT.key, 1, &commit), format!(r#"{start}"expireTimestamp":-1,"version":1}}"#));
    assert_eq!(json_of(OFFSET_COMMIT.key, 2, &commit), format!(r#"{start}"version":2}}"#));
}

#[test]
fn only_valid_subscriptions_of_consumers_are_decoded() {
    let group = |protocol_type: &str, subscription: &str| {
        let member = MemberMetadata { subscription: bytes(subscription).into(), ..Default::default() };
        let group =
            GroupMetadataValue { protocol_type: protocol_type.into(), members: vec![member], ..Default::default() };
        json_of(CLASSIC_GROUP.key, 0, &group)
    };
    assert!(
        group("consumer", SUBSCRIPTION).contains(&format!(r#""subscription":{SUBSCRIPTION_JSON},"assignment":"""#))
    );
    assert!(group("connect", SUBSCRIPTION).contains(&format!(r#""subscription":"{SUBSCRIPTION}""#)));
    assert!(group("consumer", "0063ff").contains(r#""subscription":"0063ff""#));
}

#[test]
fn a_classic_member_of_a_consumer_group_shows_its_subscription() {
    let protocol = ClassicProtocol { name: "range".into(), metadata: Bytes::from(bytes(SUBSCRIPTION)) };
    let classic = ClassicMemberMetadata { session_timeout_ms: 45_000, supported_protocols: vec![protocol] };
    let member = ConsumerGroupMemberMetadataValue { classic_member_metadata: Some(classic), ..Default::default() };
    assert!(json_of(CONSUMER_MEMBER.key, 0, &member).contains(&format!(r#""metadata":{SUBSCRIPTION_JSON}"#)));
}

#[test]
fn the_version_of_a_record_does_not_hide_a_field() {
    let resolved = ConsumerGroupRegularExpressionValue { topics: Vec::new(), version: 7, timestamp: 9 };
    assert_eq!(json_of("0010", 0, &resolved), r#"{"topics":[],"version":7,"timestamp":9,"recordVersion":0}"#);
}

#[test]
fn unknown_tagged_fields_are_skipped() {
    let value = format!("{}016302abcd", SHARE_GROUP.value.strip_suffix("00").unwrap());
    assert_eq!(decode(SHARE_GROUP.key, &value).unwrap(), SHARE_GROUP.value_json);
}

#[test]
fn errors_give_the_reason() {
    assert_eq!(ConsumerOffsets.key(&[0, 99]).unwrap_err(), "record type 99 is unknown");
    assert_eq!(ConsumerOffsets.value(None, &[0, 0]).unwrap_err(), "the record has no key to name its type");
    assert_eq!(
        decode(OFFSET_COMMIT.key, "0005").unwrap_err(),
        "version 5 of OffsetCommitValue is unknown (the newest known is 4)"
    );
    assert_eq!(
        decode(SHARE_GROUP.key, &format!("{}0000", SHARE_GROUP.value)).unwrap_err(),
        "the ShareGroupMetadataValue is malformed: 2 bytes are left over at byte 15"
    );
    assert!(decode("0007", "0000ffffffff07").unwrap_err().contains("an array of 2147483646 elements"));
}

#[test]
fn truncated_and_extended_records_are_rejected() {
    for sample in SAMPLES {
        let topic = Internal::of(sample.topic).unwrap();
        let key = bytes(sample.key);
        let value = bytes(sample.value);
        assert!((0..key.len()).all(|len| topic.key(&key[..len]).is_err()));
        assert!((0..value.len()).all(|len| topic.value(Some(&key), &value[..len]).is_err()));
        assert!(topic.key(&[&key[..], &[0]].concat()).is_err());
        assert!(topic.value(Some(&key), &[&value[..], &[0]].concat()).is_err());
    }
}

/// Returns copies of `original` in which one byte is replaced.
fn mutations(original: &[u8]) -> Vec<Vec<u8>> {
    let mut all = Vec::new();
    for at in 0..original.len() {
        for byte in [0, 1, 2, 5, 0x17, b'"', 0x7f, 0x80, 0xff] {
            let mut mutated = original.to_vec();
            mutated[at] = byte;
            all.push(mutated);
        }
    }
    all
}

#[test]
fn mutated_records_give_valid_json_or_an_error() {
    for sample in SAMPLES {
        let topic = Internal::of(sample.topic).unwrap();
        let key = bytes(sample.key);
        let value = bytes(sample.value);
        let mut results = Vec::new();
        for mutated in mutations(&key) {
            results.push(topic.key(&mutated));
            results.push(topic.value(Some(&mutated), &value));
        }
        for mutated in mutations(&value) {
            results.push(topic.value(Some(&key), &mutated));
        }
        for json in results.iter().flatten() {
            assert!(serde_json::from_str::<serde_json::Value>(json).is_ok(), "{json}");
        }
    }
}
