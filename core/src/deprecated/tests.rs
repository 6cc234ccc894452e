//! The wrappers behave as the items of 0.1.0 did, under their former paths.

use crate::{
    log::LogConfig,
    metadata::configs::{Kind, TOPIC_KEYS, Update, broker_key, topic_key},
    replica::validate::{RecordRules, the_batch, untimely, validate_records},
    sim::{SCENARIOS, Scenario},
    wire::{
        batch::{self, Batch, BatchBuilder, BatchHeader, HEADER_LEN},
        error::ErrorCode,
    },
};

#[test]
fn scenarios_and_their_options() {
    for (name, _) in SCENARIOS {
        let changed = Scenario::parse(name).unwrap().quiet().with_linger(77);
        let parsed = Scenario::parse(&changed.name).unwrap();
        assert!(changed.traffic.is_empty() && changed.producers().all(|producer| producer.linger_ms == 77), "{name}");
        assert_eq!((&changed.clients, &changed.traffic), (&parsed.clients, &parsed.traffic), "{name}");
    }
}

#[test]
fn configuration_keys() {
    assert!(TOPIC_KEYS.into_iter().any(|key| key.name == "cleanup.policy"));
    let retention = topic_key("retention.ms").unwrap();
    assert_eq!((retention.kind, retention.synonym), (Kind::Long, Some("log.retention.ms")));
    assert!(retention.check("-1").is_ok() && retention.check("soon").is_err());
    assert_eq!(broker_key("num.partitions").unwrap().update, Update::ReadOnly);
}

#[test]
fn batch_validation() {
    let mut builder = BatchBuilder::new();
    builder.push(1000, None, Some(b"v"), &[]);
    let bytes = builder.build();
    let parsed = the_batch(&bytes, 7).unwrap();
    assert_eq!((batch::validate_client_batch(&parsed), batch::validate_records(&parsed, 100)), (Ok(()), Ok(())));

    let error = |keys_required, earliest_ms| {
        let result = validate_records(&parsed, &RecordRules { keys_required, earliest_ms });
        result.err().map(|rejection| ErrorCode::from_code(rejection.error))
    };
    assert_eq!(error(false, Some(1000)), None);
    assert_eq!(error(false, Some(1001)), Some(ErrorCode::InvalidTimestamp));
    assert_eq!(error(true, None), Some(ErrorCode::InvalidRecord));
    let strict = LogConfig { message_timestamp_after_max_ms: 10, ..LogConfig::default() };
    assert_eq!(untimely(&parsed, &strict, 0).records.len(), 1);

    let mut stamped = [&BatchHeader::with_log_append_time(&bytes, 5)[..], &bytes[HEADER_LEN..]].concat();
    batch::stamp(&mut stamped, 40, 3);
    let stamped = Batch::parse(&stamped.into()).unwrap();
    assert_eq!(stamped.check_crc(), Ok(()));
    let BatchHeader { base_offset, partition_leader_epoch, max_timestamp, .. } = stamped.header;
    assert_eq!((base_offset, partition_leader_epoch, max_timestamp), (40, 3, 5));
}
