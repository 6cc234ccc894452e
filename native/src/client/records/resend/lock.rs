//! Lets one run at a time read a topic, so that two cannot both find a record unsent.
//!
//! The lock is the membership of a classic group. Each run offers a protocol of its own, so the coordinator rejects
//! every other run with `INCONSISTENT_GROUP_PROTOCOL` until the member leaves or its session expires.

use std::{
    sync::mpsc::{self, RecvTimeoutError},
    thread::{self, JoinHandle},
    time::Duration,
};

use lab_client::tool::admin::{Destination, Transport, with_group_coordinator};
use lab_protocol::wire::{
    api::Request,
    error::ErrorCode,
    heartbeat::HeartbeatRequest,
    join_group::{JoinGroupRequest, JoinGroupRequestProtocol},
    leave_group::LeaveGroupRequest,
    sync_group::SyncGroupRequest,
};

use super::{GROUP_PREFIX, PATIENCE};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::admin::{Connections, Target, kafka_error},
};

/// The time for which a killed run keeps the lock.
const SESSION_TIMEOUT_MS: i32 = 15_000;
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// The last version of JoinGroup that needs no second request for the member ID (KIP-394).
const JOIN_VERSION: i16 = 3;
/// The last version of LeaveGroup that names one member.
const LEAVE_VERSION: i16 = 2;

/// A held lock, which is released on drop.
pub(super) struct Lock {
    member: Member,
    stop: mpsc::Sender<()>,
    heartbeats: Option<JoinHandle<()>>,
}

struct Member {
    cluster: Connections,
    heartbeat: HeartbeatRequest,
}

impl Lock {
    /// Takes the lock of `topic`. Returns `None` if another run has it.
    pub(super) fn take(target: &Target, topic: &str) -> Outcome<Option<Self>> {
        let connect = || Connections::new(target).with_timeout(PATIENCE);
        let mut cluster = connect();
        let group = format!("{GROUP_PREFIX}{topic}");
        let join = JoinGroupRequest {
            group_id: group.clone(),
            session_timeout_ms: SESSION_TIMEOUT_MS,
            rebalance_timeout_ms: SESSION_TIMEOUT_MS,
            protocol_type: "kafka-lab".into(),
            protocols: vec![JoinGroupRequestProtocol { name: format!("run-{:x}", random_u64()), ..Default::default() }],
            ..Default::default()
        };
        let joined = match call(&mut cluster, &group, JOIN_VERSION, &join, |it| it.error_code) {
            Err(failure) if failure.kafka_error == Some(ErrorCode::InconsistentGroupProtocol) => return Ok(None),
            joined => joined?,
        };

        // Only a stable group is stored, and so survives a failover of its coordinator.
        let sync = SyncGroupRequest {
            group_id: group.clone(),
            generation_id: joined.generation_id,
            member_id: joined.member_id.clone(),
            protocol_type: Some(join.protocol_type),
            protocol_name: joined.protocol_name,
            ..Default::default()
        };
        call(&mut cluster, &group, i16::MAX, &sync, |it| it.error_code)?;

        let heartbeat = HeartbeatRequest {
            group_id: group,
            generation_id: joined.generation_id,
            member_id: joined.member_id,
            ..Default::default()
        };
        let mut twin = Member { cluster: connect(), heartbeat: heartbeat.clone() };
        let (stop, stopped) = mpsc::channel();
        let heartbeats = thread::spawn(move || {
            while stopped.recv_timeout(HEARTBEAT_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                // The run finds a lost lock itself, before its next window.
                let _ = twin.beat();
            }
        });
        Ok(Some(Self { member: Member { cluster, heartbeat }, stop, heartbeats: Some(heartbeats) }))
    }

    /// Fails if the lock has been lost, as it is when the process was suspended.
    pub(super) fn check(&mut self) -> Outcome {
        self.member.beat().map_err(|failure| Failure::new(format!("another run may have begun: {}", failure.cause())))
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = self.stop.send(());
        drop(self.heartbeats.take().map(JoinHandle::join));

        let Member { cluster, heartbeat: HeartbeatRequest { group_id, member_id, .. } } = &mut self.member;
        let leave = LeaveGroupRequest { group_id: group_id.clone(), member_id: member_id.clone(), members: Vec::new() };
        // If this fails, the session expires.
        let _ = call(cluster, group_id, LEAVE_VERSION, &leave, |it| it.error_code);
    }
}

impl Member {
    fn beat(&mut self) -> Outcome {
        call(&mut self.cluster, &self.heartbeat.group_id, i16::MAX, &self.heartbeat, |it| it.error_code).map(drop)
    }
}

/// Sends `request` to the coordinator of `group`, in a version up to `limit`. Fails if the response has an `error`.
pub(super) fn call<R: Request + Clone>(
    cluster: &mut Connections,
    group: &str,
    limit: i16,
    request: &R,
    error: fn(&R::Response) -> i16,
) -> Outcome<R::Response> {
    with_group_coordinator(cluster, group, |cluster, coordinator| {
        let name = R::KEY.name();
        let response =
            cluster.request_with(limit, name, Destination::Broker(coordinator), |_| request.clone(), error)?;
        match error(&response) {
            0 => Ok(response),
            code => Err(kafka_error(&format!("{name} failed for the group {group}"), code, None)),
        }
    })
}
