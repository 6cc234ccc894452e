//! The broker, which serves clients. It observes the metadata quorum, hosts partition replicas, and forwards admin
//! requests to the controller. Request handlers are in one file per API.

mod api;
mod clients;

// Communication with the controller, and metadata updates.
mod controller_channel;
mod forward;
mod lifecycle;
mod observer;
mod shutdown;

// The coordinators, which store their state in local replicas.
mod coordinators;
mod groups;
mod transactions;

// Inter-broker requests for transactions.
mod broker_channel;
mod txn_markers;
mod verification;

// Helpers shared by many APIs.
mod dedup;

// One file per API.
mod add_partitions_to_txn;
mod alter_configs;
mod api_versions;
mod delete_records;
mod describe_cluster;
mod describe_configs;
mod describe_producers;
mod describe_topic_partitions;
mod fetch;
mod find_coordinator;
mod group_admin;
mod group_members;
mod group_offsets;
mod init_producer_id;
mod list_offsets;
mod log_dirs;
mod metadata;
mod offset_for_leader_epoch;
mod produce;
mod quotas_and_credentials;
mod telemetry;
mod txn_offset_commit;
mod write_txn_markers;

mod view;

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use bytes::Bytes;

use self::{
    add_partitions_to_txn::PendingAddPartitions, api::RawRequest, clients::Client,
    controller_channel::ControllerChannel, forward::Forwarded, init_producer_id::ProducerIds, lifecycle::Lifecycle,
    produce::PendingValidation, shutdown::Shutdown, txn_markers::MarkerChannel, verification::Verifier,
    write_txn_markers::PendingMarkers,
};
use crate::{
    controller,
    group::{self, GroupCoordinator},
    metadata::{configs::Layers, image::MetadataImage, loggers::Loggers},
    node::{StartError, check_formatted},
    raft::Raft,
    replica::manager::{CompletedResponse, ReplicaManager},
    transaction::{self, TransactionCoordinator},
};
use lab_common::bug;
use lab_common::id::{ConnId, Token};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        allocate_producer_ids::AllocateProducerIdsRequest,
        alter_partition::AlterPartitionRequest,
        api::ApiKey,
        api_versions::ApiVersionsRequest,
        broker_heartbeat::BrokerHeartbeatRequest,
        broker_registration::BrokerRegistrationRequest,
        create_topics::CreateTopicsRequest,
        delete_records::DeleteRecordsRequest,
        describe_quorum::DescribeQuorumRequest,
        envelope::EnvelopeRequest,
        error::ErrorCode,
        fetch::FetchRequest,
        frame::{self, FrameError},
    },
};
pub use lab_runtime::reply::Reply;
use lab_runtime::{
    net::{Connections, Limits, Session},
    seam::{Ctx, Input, Listener, Machine, Output, Time},
};
use lab_storage::log::checkpoint;

/// The directory of the broker's replica of the metadata log. In a combined node, the controller has a separate one.
pub const METADATA_DIR: &str = "__cluster_metadata-observer-0";

/// The longest interval between two checks for idle connections.
const IDLE_CHECK_MS: u64 = 60_000;

/// A broker node, or the broker role of a combined node.
#[derive(Clone, Debug)]
pub struct Broker {
    config: Arc<NodeConfig>,
    conns: Connections<Client>,
    lifecycle: Lifecycle,
    shutdown: Option<Shutdown>,

    raft: Raft,
    /// The cluster metadata, as far as this broker has replayed the metadata log.
    image: MetadataImage,
    /// Quorum epoch of the last batch replayed.
    metadata_epoch: i32,
    /// Whether metadata changes are published to the replica manager.
    publishing: bool,
    bytes_since_snapshot: u64,
    /// Set if a metadata record could not be replayed, which indicates a bug or corruption.
    metadata_fault: Option<String>,

    replicas: ReplicaManager,
    /// Produce requests whose records are being validated by a background job.
    validating: BTreeMap<Token, PendingValidation>,

    /// Registration and heartbeats.
    heartbeats: ControllerChannel<Purpose>,
    /// AlterPartition requests.
    isrs: ControllerChannel<Purpose>,
    /// Requests sent to the controller on behalf of clients.
    forwarding: ControllerChannel<Purpose>,
    producer_ids: ProducerIds,
    groups: GroupCoordinator,

    transactions: TransactionCoordinator,
    /// Sends transaction markers to partition leaders.
    markers: MarkerChannel,
    /// Verifies with the transaction coordinator that a partition belongs to a transaction.
    verifier: Verifier,
    /// WriteTxnMarkers requests in progress on this broker.
    marking: BTreeMap<ConnId, PendingMarkers>,
    /// AddPartitionsToTxn requests in progress.
    adding: BTreeMap<u64, PendingAddPartitions>,
    last_adding: u64,

    loggers: Loggers,
    /// Topics with an auto-creation request in flight.
    creating: BTreeSet<String>,

    next_idle_check: Time,
    rng: fastrand::Rng,
}

/// The reason for a request to the controller, which determines how its response is handled.
#[derive(Clone, Debug)]
enum Purpose {
    Register,
    Heartbeat,
    AlterPartition,
    ProducerIds,
    AutoCreate(Vec<String>),
    Forward(Forwarded),
    /// Like `Forward`, without an envelope.
    Relay(Forwarded),
}

impl Broker {
    /// Opens the partition logs and the metadata log in the data directory. The broker then joins the cluster on its
    /// own.
    ///
    /// # Errors
    /// If the directory is not formatted, belongs to another node, or cannot be read.
    pub fn start(mut config: NodeConfig, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        check_formatted(ctx.disk, &mut config)?;
        let config = Arc::new(config);
        let now = ctx.now.mono;
        let previous_broker_epoch = checkpoint::take_clean_shutdown(ctx.disk)?;
        let raft = Raft::observer(&config, METADATA_DIR, ctx)?;
        let replicas = ReplicaManager::open(Arc::clone(&config), ctx, previous_broker_epoch.is_some())?;
        let channel = |name, retry_timeout_ms| ControllerChannel::new(&config, name, retry_timeout_ms);
        let mut broker = Self {
            conns: Connections::default(),
            lifecycle: Lifecycle::new(previous_broker_epoch, now),
            shutdown: None,
            raft,
            image: MetadataImage::default(),
            metadata_epoch: 0,
            publishing: bug!(OldOrdersFollowed),
            bytes_since_snapshot: 0,
            metadata_fault: None,
            replicas,
            validating: BTreeMap::new(),
            // Half the session timeout, so that one lost heartbeat does not expire the broker session (KAFKA-14392).
            heartbeats: channel("heartbeat", config.broker_session_timeout_ms / 2),
            isrs: channel("alter-partition", u64::MAX),
            forwarding: channel("forwarding", config.request_timeout_ms),
            producer_ids: ProducerIds::default(),
            groups: GroupCoordinator::new(Arc::clone(&config), now),
            transactions: TransactionCoordinator::new(Arc::clone(&config), now),
            markers: MarkerChannel::new(&config),
            verifier: Verifier::new(&config),
            marking: BTreeMap::new(),
            adding: BTreeMap::new(),
            last_adding: 0,
            loggers: Loggers::default(),
            creating: BTreeSet::new(),
            next_idle_check: now.plus_ms(IDLE_CHECK_MS.min(config.connections_max_idle_ms)),
            rng: fastrand::Rng::with_seed(config.seed ^ 0xb2_0c_e2),
            config,
        };
        broker.apply_connection_limits(ctx);
        broker.observe(ctx);
        broker.drain(ctx);
        Ok(broker)
    }

    /// This broker's current view of the cluster metadata.
    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// The broker's replica of the metadata log, for inspection.
    pub fn raft(&self) -> &Raft {
        &self.raft
    }

    /// The replica manager, for inspection.
    pub fn replicas(&self) -> &ReplicaManager {
        &self.replicas
    }

    /// The group coordinator.
    pub fn groups(&self) -> &GroupCoordinator {
        &self.groups
    }

    /// The error from a metadata record that this broker failed to replay, if any.
    pub fn metadata_fault(&self) -> Option<&str> {
        self.metadata_fault.as_deref()
    }

    /// Returns the connection's principal, or an empty string if the connection is closed.
    fn principal(&self, conn: ConnId) -> &str {
        self.conns.get(conn).map_or("", |c| c.principal.as_str())
    }

    fn accept(&mut self, ctx: &mut Ctx, conn: ConnId, peer: String, listener: Option<String>, principal: String) {
        if self.is_closing() {
            return ctx.out.push(Output::Close { conn });
        }
        self.conns.accept(ctx, conn, peer, Session::new(listener.map(Into::into), principal));
    }

    fn close(&mut self, ctx: &mut Ctx, conn: ConnId) {
        ctx.out.push(Output::Close { conn });
        self.remove_connection(conn);
    }

    fn apply_connection_limits(&mut self, ctx: &mut Ctx) {
        let layers = Layers::of(&self.image, &self.config);
        for conn in self.conns.set_limits(Limits::read(Listener::Broker, |key| layers.value(key))) {
            self.close(ctx, conn);
        }
    }

    fn remove_connection(&mut self, conn: ConnId) {
        self.conns.closed(conn);
        self.replicas.handle_disconnect(conn);
        self.marking.remove(&conn);
    }

    /// Runs all pending work. Must be called after each input.
    fn drain(&mut self, ctx: &mut Ctx) {
        self.tick(ctx);
        loop {
            self.process_requests(ctx);
            if let Some(question) = self.replicas.next_alter_partition_request(ctx.now.mono) {
                self.isrs.send(ctx, &question, Purpose::AlterPartition, None);
            }
            self.replicas.drive_fetchers(ctx, &self.image);
            self.drive_lifecycle(ctx);
            self.drive_channels(ctx);
            self.drive_shutdown(ctx);
            self.conns.admit(ctx);
            // A request that just timed out may have unblocked the next request on its connection.
            if !self.conns.has_ready() {
                break;
            }
        }
        self.conns.mute_busy(ctx);
    }

    /// Sends completed responses and handles requests until no more are ready.
    fn process_requests(&mut self, ctx: &mut Ctx) {
        loop {
            // Drive the coordinators first, because followers wait for their appends as for any producer's.
            // Transactions come before groups, because verified transactional offsets pass on to the group coordinator.
            self.drive_transactions(ctx);
            self.drive_coordinator::<group::Shard>(ctx);
            self.replicas.complete_delayed_requests(ctx, &self.image);
            for answer in self.replicas.take_responses() {
                match answer {
                    CompletedResponse::Produce(reply, response) => self.respond_produce(ctx, &reply, &response),
                    CompletedResponse::Fetch(reply, response) => {
                        self.conns.respond::<FetchRequest>(ctx, &reply, &response)
                    }
                    CompletedResponse::DeleteRecords(reply, response) => {
                        self.conns.respond::<DeleteRecordsRequest>(ctx, &reply, &response);
                    }
                }
            }
            let Some((conn, bytes, cause)) = self.conns.next_frame() else { break };
            ctx.out.because(cause);
            // A request that cannot be parsed gets no response. Kafka closes the connection too.
            if self.handle_request(ctx, conn, bytes.clone()).is_err() {
                self.conns.note_rejected(ctx, conn, Listener::Broker, &bytes);
                self.close(ctx, conn);
            }
        }
    }

    fn drive_transactions(&mut self, ctx: &mut Ctx) {
        // State changes made after the logs were flushed for shutdown would be lost.
        if self.is_closing() {
            return;
        }
        let cause = ctx.out.cause();
        self.drive_coordinator::<transaction::Shard>(ctx);
        while self.drive_markers(ctx) {
            self.drive_coordinator::<transaction::Shard>(ctx);
        }
        self.drive_verifier(ctx);
        ctx.out.because(cause);
    }

    fn handle_request(&mut self, ctx: &mut Ctx, conn: ConnId, frame: Bytes) -> Result<(), FrameError> {
        let (head, body) = frame::parse_request(&frame)?;
        let (key, version) = (head.api_key, head.api_version);
        if let Some(client) = self.conns.client_mut(conn) {
            client.record_request(&head, ctx.now.mono);
        }
        let mut reply = Reply::new(conn, head, self.principal(conn).to_owned(), ctx.out.cause());
        reply.listener = self.conns.get(conn).and_then(|c| c.session.listener.clone());
        let served = key.served(Listener::Broker).ok_or(FrameError::UnknownApiKey(key.code()))?;
        let handler = api::handler(key).ok_or(FrameError::UnknownApiKey(key.code()))?;
        if served.contains(&version) {
            return handler(self, ctx, RawRequest { reply, frame, body });
        }
        // This includes versions that can be decoded but are not stable yet (InitProducerId 6).
        if key != ApiKey::ApiVersions {
            return Err(FrameError::UnknownApiKey(key.code()));
        }
        // ApiVersions is the only API that responds to an unsupported version (KIP-511).
        reply.version = 0;
        self.conns.respond::<ApiVersionsRequest>(ctx, &reply, &controller::api_versions::unsupported());
        Ok(())
    }

    /// Handles an event on an inter-broker connection used for transactions. Returns whether `input` belonged to one.
    fn handle_inter_broker_input(&mut self, ctx: &mut Ctx, input: &Input) -> bool {
        self.markers.handle(ctx, input) || self.verifier.handle(ctx, input)
    }

    fn channels(&mut self) -> [&mut ControllerChannel<Purpose>; 3] {
        [&mut self.heartbeats, &mut self.isrs, &mut self.forwarding]
    }

    fn drive_channels(&mut self, ctx: &mut Ctx) {
        let controller = self.raft.leader();
        let mut given_up = Vec::new();
        for channel in self.channels() {
            given_up.extend(channel.drive(ctx, controller.as_ref()));
        }
        for purpose in given_up {
            match purpose {
                Purpose::Forward(forwarded) | Purpose::Relay(forwarded) => {
                    self.reject_forwarded(ctx, forwarded, ErrorCode::RequestTimedOut);
                }
                Purpose::AutoCreate(topics) => topics.iter().for_each(|name| {
                    self.creating.remove(name);
                }),
                Purpose::Register | Purpose::Heartbeat | Purpose::AlterPartition | Purpose::ProducerIds => {}
            }
        }
    }

    /// Handles a response on one of the controller channels.
    fn handle_controller_response(&mut self, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        let Some(channel) = self.channels().into_iter().find(|c| c.owns(conn)) else { return };
        let Some(answer) = channel.handle(ctx, input) else { return };
        match answer.question.purpose.clone() {
            Purpose::Register => match answer.read::<BrokerRegistrationRequest>() {
                Some(response) => self.handle_registration_response(ctx, answer.question, &response),
                None => self.heartbeats.retry(ctx, answer.question),
            },
            Purpose::Heartbeat => match answer.read::<BrokerHeartbeatRequest>() {
                Some(response) => self.handle_heartbeat_response(ctx, answer.question, &response),
                None => self.heartbeats.retry(ctx, answer.question),
            },
            Purpose::AlterPartition => match answer.read::<AlterPartitionRequest>() {
                Some(response) if response.error_code != ErrorCode::NotController.code() => {
                    self.replicas.handle_alter_partition_response(ctx, &self.image, Ok(response));
                }
                _ => self.isrs.retry(ctx, answer.question),
            },
            Purpose::ProducerIds => match answer.read::<AllocateProducerIdsRequest>() {
                Some(response) => self.producer_ids_allocated(ctx, answer.question, &response),
                None => self.forwarding.retry(ctx, answer.question),
            },
            Purpose::AutoCreate(topics) => match answer.read::<CreateTopicsRequest>() {
                Some(response) if response.topics.iter().any(|t| t.error_code == ErrorCode::NotController.code()) => {
                    self.forwarding.retry(ctx, answer.question);
                }
                // Created or rejected: the client finds out when it retries.
                _ => topics.iter().for_each(|name| {
                    self.creating.remove(name);
                }),
            },
            Purpose::Forward(forwarded) => {
                let envelope = answer.read::<EnvelopeRequest>();
                self.handle_envelope_response(ctx, answer.question, forwarded, envelope);
            }
            Purpose::Relay(forwarded) => {
                let response = answer.read::<DescribeQuorumRequest>();
                self.handle_relay_response(ctx, answer.question, forwarded, response);
            }
        }
    }

    fn tick(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        let cause = ctx.out.cause();
        if self.replicas.is_behind() {
            self.catch_up(ctx);
        }
        self.replicas.tick(ctx, &self.image);
        self.drive_producer_ids(ctx);
        self.groups.tick(ctx, &self.image);
        let Self { transactions, image, producer_ids, .. } = self;
        transactions.tick(ctx, image, &mut || producer_ids.take());
        if now >= self.next_idle_check {
            let idle_ms = self.config.connections_max_idle_ms;
            for conn in self.conns.idle(now, idle_ms) {
                self.close(ctx, conn);
            }
            self.next_idle_check = self.conns.idle_deadline(now, idle_ms).min(now.plus_ms(IDLE_CHECK_MS));
        }
        ctx.out.because(cause);
    }
}

impl Machine for Broker {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        if self.shutdown == Some(Shutdown::Done) {
            return;
        }
        match input {
            Input::Wake => self.raft.handle_input(ctx, &Input::Wake),
            Input::Opened { conn, listener: Some(_), peer, principal } => self.accept(ctx, conn, peer, None, principal),
            Input::Accepted { conn, listener, peer, principal } => {
                self.accept(ctx, conn, peer, Some(listener), principal)
            }
            Input::Opened { conn, .. } if self.raft.owns(conn) => self.raft.handle_input(ctx, &input),
            Input::Opened { conn, .. } => {
                self.handle_inter_broker_input(ctx, &input);
                self.replicas.handle_connection(ctx, conn, &input);
                for channel in self.channels() {
                    channel.handle(ctx, &input);
                }
            }
            Input::Frame { conn, .. } if self.raft.owns(conn) => self.raft.handle_input(ctx, &input),
            Input::Frame { conn, .. } if conn.is_outbound() => {
                if !self.handle_inter_broker_input(ctx, &input) && !self.replicas.handle_connection(ctx, conn, &input) {
                    self.handle_controller_response(ctx, conn, &input);
                }
            }
            Input::Frame { conn, bytes, cause } => {
                let max_bytes = self.config.socket_request_max_bytes as usize;
                if !self.conns.received(conn, bytes, cause, ctx.now.mono, max_bytes) {
                    self.close(ctx, conn);
                }
            }
            Input::Closed { conn } => {
                self.raft.handle_input(ctx, &input);
                self.handle_inter_broker_input(ctx, &input);
                self.replicas.handle_connection(ctx, conn, &input);
                for channel in self.channels() {
                    channel.handle(ctx, &input);
                }
                self.remove_connection(conn);
            }
            Input::Synced { token, ref result } => {
                if self.raft.owns_token(token) {
                    self.raft.handle_input(ctx, &input);
                } else {
                    self.replicas.synced(ctx, token, result.clone());
                }
            }
            Input::JobDone { token, result } => {
                if let Some(validating) = self.validating.remove(&token) {
                    self.handle_validation_result(ctx, validating, result);
                } else {
                    self.replicas.job_done(ctx, token, result);
                }
            }
            Input::Shutdown => self.begin_shutdown(ctx),
            Input::Writable { .. } | Input::Command(_) => {}
        }
        self.observe(ctx);
        self.drain(ctx);
    }

    fn deadline(&self) -> Option<Time> {
        if self.shutdown == Some(Shutdown::Done) {
            return None;
        }
        let channels = [&self.heartbeats, &self.isrs, &self.forwarding].into_iter().map(ControllerChannel::deadline);
        // A due heartbeat waits for the previous one, whose completion arrives as an input.
        let lifecycle = self.heartbeats.is_idle().then(|| self.lifecycle.deadline());
        let others = [
            self.raft.deadline(),
            self.producer_ids.deadline(),
            self.shutdown_deadline(),
            self.groups.deadline(),
            self.conns.admission_deadline(),
            lifecycle,
        ];
        // These are not driven during shutdown, so an expired deadline would never clear.
        let transactions = [self.transactions.deadline(), self.markers.deadline(), self.verifier.deadline()];
        let transactions = transactions.into_iter().filter(|_| !self.is_closing());
        let soonest = channels.chain(others).chain(transactions).flatten().min();
        let always = self.replicas.deadline().min(self.next_idle_check);
        Some(soonest.map_or(always, |at| at.min(always)))
    }
}
