//! The broker's four channels to the controller, and the dispatch of each response or timeout to the code that sent
//! the request. `controller_channel` implements one channel.

use lab_common::id::ConnId;
use lab_protocol::{
    config::NodeConfig,
    wire::{
        allocate_producer_ids::AllocateProducerIdsRequest, alter_partition::AlterPartitionRequest,
        assign_replicas_to_dirs::AssignReplicasToDirsRequest, broker_heartbeat::BrokerHeartbeatRequest,
        broker_registration::BrokerRegistrationRequest, create_topics::CreateTopicsRequest, envelope::EnvelopeRequest,
        error::ErrorCode,
    },
};
use lab_runtime::machine::{Ctx, Input, Time};

use super::{Broker, component::Component, controller_channel::ControllerChannel, forward::Forwarded};

#[derive(Clone, Debug)]
pub(super) struct ControllerChannels {
    /// The channel for the broker's registration and heartbeats.
    pub heartbeats: ControllerChannel<Purpose>,
    /// The channel for AlterPartition requests, which propose ISR changes.
    pub isrs: ControllerChannel<Purpose>,
    /// The channel for requests sent on behalf of clients: forwarded admin requests, topic auto-creation and producer
    /// ID allocation.
    pub forwarding: ControllerChannel<Purpose>,
    /// The channel for AssignReplicasToDirs requests.
    pub assignments: ControllerChannel<Purpose>,
}

/// The reason for a request to the controller, which determines how its response is handled.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    Register,
    Heartbeat,
    AlterPartition,
    AssignDirectories,
    ProducerIds,
    AutoCreate(Vec<String>),
    /// An auto-creation in an Envelope request, with the principal of the client that caused it.
    AutoCreateForClient(Vec<String>),
    /// The creation of a streams group's internal topics, in an Envelope request. A failure is retried after `retry_ms`.
    CreateForStreams {
        topics: Vec<String>,
        retry_ms: u64,
    },
    Forward(Forwarded),
}

impl ControllerChannels {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self {
            // Half the session timeout, so that one lost heartbeat does not expire the broker session (KAFKA-14392).
            heartbeats: ControllerChannel::new(config, "heartbeat", config.broker_session_timeout_ms / 2),
            isrs: ControllerChannel::new(config, "alter-partition", u64::MAX),
            forwarding: ControllerChannel::new(config, "forwarding", config.request_timeout_ms),
            assignments: ControllerChannel::new(config, "directory-assignments", config.request_timeout_ms),
        }
    }

    fn all(&self) -> [&ControllerChannel<Purpose>; 4] {
        [&self.heartbeats, &self.isrs, &self.forwarding, &self.assignments]
    }

    fn all_mut(&mut self) -> [&mut ControllerChannel<Purpose>; 4] {
        [&mut self.heartbeats, &mut self.isrs, &mut self.forwarding, &mut self.assignments]
    }
}

impl Broker {
    /// Whether this broker opened `conn` to a controller, as opposed to another broker.
    pub fn connects_to_controller(&self, conn: ConnId) -> bool {
        self.raft.owns(conn) || ControllerChannelsComponent.owns(self, conn)
    }
}

pub(super) struct ControllerChannelsComponent;

impl Component for ControllerChannelsComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.channels.all().into_iter().any(|channel| channel.owns(conn))
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        broker.handle_controller_response(ctx, conn, input);
    }

    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.drive_channels(ctx);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        broker.channels.all().into_iter().filter_map(ControllerChannel::deadline).min()
    }
}

impl Broker {
    fn drive_channels(&mut self, ctx: &mut Ctx) {
        let controller = self.raft.leader();
        let mut given_up = Vec::new();
        for channel in self.channels.all_mut() {
            given_up.extend(channel.drive(ctx, controller.as_ref()));
        }
        for purpose in given_up {
            match purpose {
                Purpose::Forward(forwarded) => {
                    self.reject_forwarded(ctx, forwarded, ErrorCode::RequestTimedOut);
                }
                Purpose::CreateForStreams { topics, retry_ms } => {
                    self.internal_topics_created(ctx, topics, retry_ms, None)
                }
                Purpose::AutoCreate(topics) | Purpose::AutoCreateForClient(topics) => topics.iter().for_each(|name| {
                    self.creating.remove(name);
                }),
                Purpose::Register
                | Purpose::Heartbeat
                | Purpose::AssignDirectories
                | Purpose::AlterPartition
                | Purpose::ProducerIds => {}
            }
        }
    }

    /// Handles an event on a connection to the controller. If the event delivers a response, passes the response to the
    /// handler for the request's `Purpose`. A malformed or NOT_CONTROLLER response usually causes the request to be
    /// retried.
    fn handle_controller_response(&mut self, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        let Some(channel) = self.channels.all_mut().into_iter().find(|c| c.owns(conn)) else { return };
        let Some(result) = channel.handle(ctx, input) else { return };
        match result.question.purpose.clone() {
            Purpose::Register => match result.read::<BrokerRegistrationRequest>() {
                Some(response) => self.handle_registration_response(ctx, result.question, &response),
                None => self.channels.heartbeats.retry(ctx, result.question),
            },
            Purpose::Heartbeat => match result.read::<BrokerHeartbeatRequest>() {
                Some(response) => self.handle_heartbeat_response(ctx, result.question, &response),
                None => self.channels.heartbeats.retry(ctx, result.question),
            },
            Purpose::AlterPartition => match result.read::<AlterPartitionRequest>() {
                Some(response) if response.error_code != ErrorCode::NotController.code() => {
                    self.replicas.handle_alter_partition_response(ctx, &self.image, Ok(response));
                }
                _ => self.channels.isrs.retry(ctx, result.question),
            },
            // A partition's own error means that it has changed, and the metadata will show how.
            Purpose::AssignDirectories => {
                match result.read::<AssignReplicasToDirsRequest>().map(|it| ErrorCode::from_code(it.error_code)) {
                    Some(ErrorCode::None | ErrorCode::StaleBrokerEpoch | ErrorCode::BrokerIdNotRegistered) => {}
                    _ => self.channels.assignments.retry(ctx, result.question),
                }
            }
            Purpose::ProducerIds => match result.read::<AllocateProducerIdsRequest>() {
                Some(response) => self.producer_ids_allocated(ctx, result.question, &response),
                None => self.channels.forwarding.retry(ctx, result.question),
            },
            Purpose::AutoCreate(topics) => match result.read::<CreateTopicsRequest>() {
                Some(response) if response.topics.iter().any(|t| t.error_code == ErrorCode::NotController.code()) => {
                    self.channels.forwarding.retry(ctx, result.question);
                }
                // Whether or not the topics were created, the client learns the outcome when it retries.
                _ => topics.iter().for_each(|name| {
                    self.creating.remove(name);
                }),
            },
            Purpose::AutoCreateForClient(topics) => match result.read::<EnvelopeRequest>() {
                Some(envelope) if envelope.error_code == ErrorCode::NotController.code() => {
                    self.channels.forwarding.retry(ctx, result.question);
                }
                _ => self.creating.retain(|name| !topics.contains(name)),
            },
            Purpose::CreateForStreams { topics, retry_ms } => match result.read::<EnvelopeRequest>() {
                Some(envelope) if envelope.error_code != ErrorCode::NotController.code() => {
                    self.internal_topics_created(ctx, topics, retry_ms, Some(envelope));
                }
                _ => self.channels.forwarding.retry(ctx, result.question),
            },
            Purpose::Forward(forwarded) => {
                let envelope = result.read::<EnvelopeRequest>();
                self.handle_envelope_response(ctx, result.question, forwarded, envelope);
            }
        }
    }
}
