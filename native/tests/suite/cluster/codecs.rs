//! The codecs that only real nodes have: their levels, compaction with them, and the replay of both without them.

use std::{fs, ops::Range};

use lab_protocol::wire::{
    batch::{BatchBuilder, Codec},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};

use super::{
    lab::{Cluster, run, signal, stderr, until},
    send_request,
};

/// Appends one batch, with the same value for a key each time.
fn produce(cluster: &Cluster, topic: &str, codec: Codec, keys: Range<u64>, timestamp: i64) {
    let mut batch = BatchBuilder::new().codec(codec);
    for key in keys {
        let mut rng = fastrand::Rng::with_seed(key);
        let value: String = (0..30).map(|_| ["ordered ", "paid ", "packed ", "shipped "][rng.usize(..4)]).collect();
        batch.push(timestamp, Some(key.to_string().as_bytes()), Some(value.as_bytes()), &[]);
    }

    let partition_data = vec![PartitionProduceData { index: 0, records: Records::Bytes(batch.build()) }];
    let topic_data = vec![TopicProduceData { name: topic.into(), partition_data, ..Default::default() }];
    let request = ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data, ..Default::default() };
    until("the batch to be appended", || {
        let response = send_request(cluster.port, 9, &request);
        (response.responses[0].partition_responses[0].error_code == 0).then_some(())
    });
}

#[test]
fn levels_and_compaction_shrink_a_log_and_are_replayed() {
    let mut cluster =
        Cluster::up(&["--brokers", "1", "--controllers", "1", "--record", "--config", "log.cleaner.backoff.ms=100"]);
    let node = cluster.dir.path().join("node-1");
    let control = |line: String| cluster.client(&line.split(' ').collect::<Vec<_>>());
    let size = |topic: &str| fs::metadata(node.join(format!("data/{topic}-0/{:020}.log", 0))).map(|it| it.len()).ok();
    let stored = |topic: &str, codec: &str| {
        control(format!(
            "topics create {topic} --partitions 1 --config cleanup.policy=compact --config compression.type={codec}"
        ));
        produce(&cluster, topic, Codec::None, 0..300, 1);
        size(topic).unwrap()
    };

    for codec in ["lz4", "zstd"] {
        let by_default = stored(codec, codec);
        control(format!("configs set --brokers compression.{codec}.level=17"));
        assert!(stored(&format!("{codec}-17"), codec) < by_default * 95 / 100, "{codec}");
    }

    // These two batches are validated in place. The second is late enough to roll the segment.
    produce(&cluster, "zstd", Codec::Zstd, 0..30, 1);
    let before = size("zstd").unwrap();
    produce(&cluster, "zstd", Codec::Zstd, 300..301, 1 << 40);
    let after = until("the compaction", || size("zstd").filter(|&size| size != before));
    assert!(after < before, "{before} bytes became {after}");
    assert_eq!(cluster.consume_all("zstd", 301).len(), 301);

    signal(cluster.supervisor_pid(), "TERM");
    assert!(cluster.wait().success());
    let replayed = run(&["replay", &node.join("recording").to_string_lossy()]);
    assert!(replayed.status.success(), "{}", stderr(&replayed));
}
