//! Workloads of the group coordinator. Many requests are pending together, so that it can batch their records.

use std::time::Duration;

use anyhow::{Result, bail};
use lab_protocol::wire::{
    consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, LEAVE_EPOCH},
    find_coordinator::GROUP,
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
};

use super::{
    connection::{Connection, Frame, check, retry},
    meter::{self, Round},
    target::{Listener, Target, Topic},
};

const CONNECTIONS: usize = 100;
/// The default of `group.consumer.assignment.interval.ms`.
const ASSIGNMENT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn commits(target: &Target, groups: usize) -> Result<Round<'_>> {
    let topic = target.create_topic(4, &[])?;
    let frames: Vec<_> = (0..groups).map(|_| commit_frame(target.new_name(), &topic)).collect();
    let mut connections = target.connections(CONNECTIONS, Listener::Plaintext)?;
    target.start_coordinator(GROUP)?;
    for frames in frames.chunks(CONNECTIONS) {
        retry(|| commit(&mut connections, frames))?;
    }

    Ok(meter::round(target, move || {
        let mut waves = frames.chunks(CONNECTIONS).cycle().take(5000 / CONNECTIONS);
        waves.try_for_each(|frames| commit(&mut connections, frames))
    }))
}

fn commit_frame(group_id: String, topic: &Topic) -> Frame<OffsetCommitRequest> {
    let partition = |partition_index| OffsetCommitRequestPartition { partition_index, ..Default::default() };
    let partitions = (0..topic.partitions.min(4)).map(partition).collect();
    let topics = vec![OffsetCommitRequestTopic { name: topic.name.clone(), partitions, ..Default::default() }];
    Frame::of(&OffsetCommitRequest { group_id, topics, ..Default::default() })
}

/// Sends each frame on its own connection. Reads all responses before it checks any, so that a retry is possible.
fn commit(connections: &mut [Connection], frames: &[Frame<OffsetCommitRequest>]) -> Result<()> {
    for (connection, frame) in connections.iter_mut().zip(frames) {
        connection.send(frame)?;
    }
    let mut topics = Vec::new();
    for connection in &mut connections[..frames.len()] {
        topics.extend(connection.receive::<OffsetCommitRequest>()?.topics);
    }
    topics.iter().flat_map(|topic| &topic.partitions).try_for_each(|partition| check(partition.error_code))
}

pub(super) fn members(target: &Target, count: i32) -> Result<Round<'_>> {
    let topic = target.create_topic(count, &[])?;
    let mut connections = target.connections(CONNECTIONS, Listener::Plaintext)?;
    target.start_coordinator(GROUP)?;

    Ok(Box::new(move || {
        let group = target.new_name();
        // An offset commit succeeds once the group's coordinator has loaded.
        retry(|| commit(&mut connections, &[commit_frame(group.clone(), &topic)]))?;
        let mut members: Vec<_> = (0..count).map(|index| Member::new(&group, index, &topic)).collect();

        meter::measure(target, || {
            reconcile(&mut connections, &mut members)?;
            for member in &mut members {
                member.next.member_epoch = LEAVE_EPOCH;
            }
            heartbeat(&mut connections, &mut members).map(drop)
        })
    }))
}

/// Sends heartbeats until each member has acknowledged one partition.
fn reconcile(connections: &mut [Connection], members: &mut [Member]) -> Result<()> {
    for _ in 0..50 {
        let has_changed = heartbeat(connections, members)?;
        if has_changed {
            continue;
        }
        if members.iter().all(|member| member.partitions == 1) {
            return Ok(());
        }
        std::thread::sleep(ASSIGNMENT_INTERVAL);
    }
    bail!("the group did not become stable")
}

/// Sends every member's next heartbeat, and returns whether any member received an assignment.
fn heartbeat(connections: &mut [Connection], members: &mut [Member]) -> Result<bool> {
    for members in members.chunks_mut(connections.len()) {
        for (member, connection) in members.iter().zip(&mut *connections) {
            connection.send(&Frame::of(&member.next))?;
        }
        for (member, connection) in members.iter_mut().zip(&mut *connections) {
            member.receive(connection)?;
        }
    }
    Ok(members.iter().any(|member| member.next.topic_partitions.is_some()))
}

struct Member {
    next: ConsumerGroupHeartbeatRequest,
    partitions: usize,
}

impl Member {
    fn new(group: &str, index: i32, topic: &Topic) -> Self {
        let next = ConsumerGroupHeartbeatRequest {
            group_id: group.into(),
            member_id: format!("{index:022}"),
            rebalance_timeout_ms: 300_000,
            subscribed_topic_names: Some(vec![topic.name.clone()]),
            topic_partitions: Some(Vec::new()),
            ..Default::default()
        };
        Self { next, partitions: 0 }
    }

    fn receive(&mut self, connection: &mut Connection) -> Result<()> {
        let response = connection.receive::<ConsumerGroupHeartbeatRequest>()?;
        check(response.error_code)?;

        // A heartbeat has only the fields that changed (KIP-848).
        self.next.member_epoch = response.member_epoch;
        self.next.rebalance_timeout_ms = -1;
        self.next.subscribed_topic_names = None;
        self.next.topic_partitions = response.assignment.map(|assignment| assignment.topic_partitions);
        if let Some(topics) = &self.next.topic_partitions {
            self.partitions = topics.iter().map(|topic| topic.partitions.len()).sum();
        }
        Ok(())
    }
}
