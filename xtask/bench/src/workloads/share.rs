//! Workloads of share consumers (KIP-932).

use anyhow::{Result, ensure};
use lab_common::id::Uuid;
use lab_protocol::wire::{
    find_coordinator::GROUP,
    share_fetch::{ACCEPT, AcknowledgementBatch, FetchPartition, FetchTopic, ShareFetchRequest},
    share_group_heartbeat::ShareGroupHeartbeatRequest,
};

use super::{
    connection::{Connection, Frame, check, retry},
    fetch::LONG_WAIT_MS,
    meter::{self, Round},
    produce, records,
    target::{Listener, Target, Topic},
};

pub(super) fn consume(target: &Target) -> Result<Round<'_>> {
    let topic = target.create_topic(1, &[])?;
    let batches = records::json(target, "none", 64)?;
    let mut session = open_sessions(target, &topic, 1)?.remove(0);

    Ok(Box::new(move || {
        produce::fill(target, &topic, &batches, 500)?;
        meter::measure(target, || {
            for _ in 0..500 {
                ensure!(session.fetch(10_000)? > 0, "a share consumer acquired no record");
            }
            // This acknowledges the last batch.
            ensure!(session.fetch(0)? == 0, "a share consumer acquired too many records");
            Ok(())
        })
    }))
}

pub(super) fn idle(target: &Target, consumers: usize) -> Result<Round<'_>> {
    let topic = target.create_topic(10, &[])?;
    let mut connections = Vec::new();
    for mut session in open_sessions(target, &topic, consumers)? {
        session.send(LONG_WAIT_MS)?;
        connections.push(session.connection);
    }
    produce::beside(target, connections, 2000)
}

/// Opens `count` share sessions in a new group, each on one partition of `topic`.
fn open_sessions(target: &Target, topic: &Topic, count: usize) -> Result<Vec<Session>> {
    let group = create_group(target, topic)?;
    let mut sessions = Vec::new();
    for (index, connection) in (0..).zip(target.connections(count, Listener::Plaintext)?) {
        let partitions = vec![FetchPartition { partition_index: index % topic.partitions, ..Default::default() }];
        let next = ShareFetchRequest {
            group_id: Some(group.clone()),
            member_id: Some(member_id(index)),
            min_bytes: 1,
            max_bytes: 50 << 20,
            max_records: 64,
            batch_size: 64,
            topics: vec![FetchTopic { topic_id: topic.id, partitions }],
            ..Default::default()
        };
        sessions.push(Session { connection, next });
    }

    // A share-partition starts at the log's end, so each must have delivered a record before a round relies on it.
    for session in sessions.iter_mut().take(topic.partitions as usize) {
        let partition = session.partition().partition_index;
        let record = [Frame::of(&produce::request(topic, [partition], &records::small(records::now_ms())))];
        retry(|| {
            produce::send(&mut session.connection, &record, 1)?;
            ensure!(session.fetch(20)? > 0, "the share-partition delivers no record");
            Ok(())
        })?;
        while session.fetch(20)? > 0 {}
    }
    Ok(sessions)
}

/// Joins a new group, and waits for an assignment, which shows that the group's state is initialized.
fn create_group(target: &Target, topic: &Topic) -> Result<String> {
    target.start_coordinator(GROUP)?;
    let mut connection = target.connect()?;
    let mut request = ShareGroupHeartbeatRequest {
        group_id: target.new_name(),
        member_id: member_id(0),
        subscribed_topic_names: Some(vec![topic.name.clone()]),
        ..Default::default()
    };
    retry(|| {
        let response = connection.call(&request)?;
        check(response.error_code)?;
        request.member_epoch = response.member_epoch;
        let is_assigned = response.assignment.is_some_and(|assignment| !assignment.topic_partitions.is_empty());
        ensure!(is_assigned, "the share consumer has no assignment");
        Ok(())
    })?;
    Ok(request.group_id)
}

fn member_id(index: i32) -> String {
    Uuid((1000 + i128::from(index)).to_be_bytes()).to_string()
}

struct Session {
    connection: Connection,
    next: ShareFetchRequest,
}

impl Session {
    fn partition(&mut self) -> &mut FetchPartition {
        &mut self.next.topics[0].partitions[0]
    }

    fn send(&mut self, max_wait_ms: i32) -> Result<()> {
        self.next.max_wait_ms = max_wait_ms;
        self.connection.send(&Frame::of(&self.next))?;
        self.next.share_session_epoch += 1;
        self.partition().acknowledgement_batches.clear();
        Ok(())
    }

    /// Accepts the records of the previous fetch, and returns the number of newly acquired ranges.
    fn fetch(&mut self, max_wait_ms: i32) -> Result<usize> {
        self.send(max_wait_ms)?;
        let response = self.connection.receive::<ShareFetchRequest>()?;
        check(response.error_code)?;

        let acknowledgements = &mut self.partition().acknowledgement_batches;
        for partition in response.responses.iter().flat_map(|topic| &topic.partitions) {
            check(partition.error_code)?;
            check(partition.acknowledge_error_code)?;
            acknowledgements.extend(partition.acquired_records.iter().map(|range| AcknowledgementBatch {
                first_offset: range.first_offset,
                last_offset: range.last_offset,
                acknowledge_types: vec![ACCEPT],
            }));
        }
        Ok(acknowledgements.len())
    }
}
