//! A segment that cannot be read while its records are being sent.

use std::{
    fs::OpenOptions,
    io::{Read, Write},
    net::TcpStream,
};

use lab_protocol::wire::{
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    frame::request_parts,
    records::Records,
};

use super::{
    TEN_SECONDS,
    lab::{Cluster, until},
};

/// Fetches `topic` from its start, and returns whether the whole response arrived.
fn fetch(cluster: &Cluster, topic: &str) -> bool {
    let partitions = vec![FetchPartition { partition_max_bytes: 1 << 20, ..Default::default() }];
    let topics = vec![FetchTopic { topic: topic.into(), partitions, ..Default::default() }];
    let request = Records::Parts(request_parts(11, 1, "test", &FetchRequest { topics, ..Default::default() })).bytes();
    let mut stream = TcpStream::connect(("127.0.0.1", cluster.port)).unwrap();
    stream.set_read_timeout(Some(TEN_SECONDS)).unwrap();
    stream.write_all(&[&(request.len() as u32).to_be_bytes()[..], &request].concat()).unwrap();

    let mut len = [0; 4];
    stream.read_exact(&mut len).is_ok() && stream.read_exact(&mut vec![0; u32::from_be_bytes(len) as usize]).is_ok()
}

#[test]
fn a_segment_that_is_shortened_under_a_broker_is_named_in_its_log() {
    let cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    for (topic, len) in [("copied", 10_000), ("zero-copy", 200_000)] {
        cluster.client(&["topics", "create", topic, "--partitions", "1"]);
        cluster.produce(topic, &["x".repeat(len)]);
        assert!(fetch(&cluster, topic));

        let segment = format!("node-1/data/{topic}-0/{:020}.log", 0);
        let file = OpenOptions::new().write(true).open(cluster.dir.path().join(&segment)).unwrap();
        file.set_len(len as u64 * 9 / 10).unwrap();
        assert!(!fetch(&cluster, topic));

        let warning = format!("{segment} for a request: it is shorter than this node wrote it");
        until("the warning", || cluster.log(1).contains(&warning).then_some(()));
    }
}
