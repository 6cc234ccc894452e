//! The controller (KIP-631): a quorum voter and the state machine that it replicates. The Raft leader is the active
//! controller, which makes decisions from the committed metadata plus its own uncommitted records. It appends each
//! decision as one batch, and responds once that batch is committed (Kafka: `QuorumController`).
//!
//! On losing leadership, the controller reverts to the committed state and fails every pending request with
//! NOT_CONTROLLER. The next leader may still commit the appended records, so the client must check whether its request
//! took effect.

// The request handler interface.
mod api;
mod write;

// Broker registration and liveness.
mod group_configs;
mod heartbeat;
mod registration;

// Partitions: placement, leaders, ISRs, and their index by broker.
mod alter_partition;
mod directories;
mod election;
mod index;
mod partitions;
mod placement;
mod reassignment;

// Admin requests.
mod acls;
mod alter_partition_reassignments;
mod client_quotas;
mod configs;
mod controller_registration;
mod create_partitions;
mod create_topics;
mod delete_topics;
mod elect_leaders;
mod list_partition_reassignments;
mod producer_ids;
mod tiered_configs;
mod unregister_broker;
mod unregister_controller;
mod update_features;
mod user_scram_credentials;

// Requests that every controller serves, active or not.
pub(crate) mod api_versions;
mod describe_cluster;
mod envelope;
mod features;
mod raft_voters;

// Internal state.
mod active;
mod snapshots;
mod view;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use bytes::Bytes;
use lab_common::id::{ConnId, NodeId};
use lab_protocol::{
    authorize::Resource,
    config::NodeConfig,
    wire::{
        allocate_producer_ids::AllocateProducerIdsRequest,
        alter_client_quotas::AlterClientQuotasRequest,
        alter_configs::AlterConfigsRequest,
        alter_partition::AlterPartitionRequest,
        alter_partition_reassignments::AlterPartitionReassignmentsRequest,
        alter_user_scram_credentials::AlterUserScramCredentialsRequest,
        api::{ApiKey, Request},
        api_versions::ApiVersionsRequest,
        assign_replicas_to_dirs::AssignReplicasToDirsRequest,
        broker_heartbeat::BrokerHeartbeatRequest,
        broker_registration::BrokerRegistrationRequest,
        controller_registration::ControllerRegistrationRequest,
        create_acls::CreateAclsRequest,
        create_partitions::CreatePartitionsRequest,
        create_topics::CreateTopicsRequest,
        delete_acls::DeleteAclsRequest,
        delete_topics::DeleteTopicsRequest,
        elect_leaders::ElectLeadersRequest,
        error::ErrorCode,
        frame::{decode_body, parse_request, response_parts},
        incremental_alter_configs::IncrementalAlterConfigsRequest,
        list_partition_reassignments::ListPartitionReassignmentsRequest,
        unregister_broker::UnregisterBrokerRequest,
        unregister_controller::UnregisterControllerRequest,
        update_features::UpdateFeaturesRequest,
    },
};
use lab_runtime::{
    machine::{Ctx, Input, Listener, Machine, Output, Part, Time},
    net::{Connections, Limits, Session},
    reply::Reply,
};

use self::{active::Active, api::Command, snapshots::Snapshots};
use crate::{
    authorizer::{Access, Authorizer},
    metadata::{
        configs::Layers,
        describe_configs::{self, DescribeContext},
        image::{Change, MetadataImage},
        loggers::Loggers,
        record::MetadataRecord,
        scram,
    },
    node::{StartError, check_formatted, read_bootstrap},
    quota::{MutationQuota, QuotaChanges},
    raft::{self, Raft, RaftEvent},
    security::{self, Authenticator, Verdict},
};

/// The directory of the controller's metadata log.
pub const METADATA_DIR: &str = "__cluster_metadata-0";

/// Builds the error response for a forwarded request that got no response from the controller, with `error` for every
/// item. Returns `None` if the request is malformed or is not a controller API.
pub(crate) fn error_response(
    key: ApiKey,
    version: i16,
    correlation_id: i32,
    body: &Bytes,
    error: ErrorCode,
) -> Option<Vec<Part>> {
    fn of<R: Command>(version: i16, correlation_id: i32, body: &Bytes, error: ErrorCode) -> Option<Vec<Part>> {
        let request: R = decode_body(version, body).ok()?;
        Some(response_parts::<R>(version, correlation_id, &request.reject(error)))
    }
    let reject = match key {
        ApiKey::CreateAcls => of::<CreateAclsRequest>,
        ApiKey::DeleteAcls => of::<DeleteAclsRequest>,
        ApiKey::CreateTopics => of::<CreateTopicsRequest>,
        ApiKey::DeleteTopics => of::<DeleteTopicsRequest>,
        ApiKey::CreatePartitions => of::<CreatePartitionsRequest>,
        ApiKey::AlterConfigs => of::<AlterConfigsRequest>,
        ApiKey::IncrementalAlterConfigs => of::<IncrementalAlterConfigsRequest>,
        ApiKey::AlterClientQuotas => of::<AlterClientQuotasRequest>,
        ApiKey::AlterUserScramCredentials => of::<AlterUserScramCredentialsRequest>,
        ApiKey::ElectLeaders => of::<ElectLeadersRequest>,
        ApiKey::AlterPartitionReassignments => of::<AlterPartitionReassignmentsRequest>,
        ApiKey::ListPartitionReassignments => of::<ListPartitionReassignmentsRequest>,
        ApiKey::UpdateFeatures => of::<UpdateFeaturesRequest>,
        ApiKey::UnregisterBroker => of::<UnregisterBrokerRequest>,
        ApiKey::UnregisterController => of::<UnregisterControllerRequest>,
        ApiKey::AddRaftVoter => raft_voters::add_voter_error_response,
        ApiKey::RemoveRaftVoter => raft_voters::remove_voter_error_response,
        _ => return None,
    };
    reject(version, correlation_id, body, error)
}

/// A controller node, or the controller role of a combined node.
#[derive(Clone, Debug)]
pub struct Controller {
    config: Arc<NodeConfig>,
    rng: fastrand::Rng,
    raft: Raft,
    /// The initial metadata records, which the first active controller of a new cluster appends to the metadata log.
    bootstrap: Arc<Vec<MetadataRecord>>,
    /// The cluster metadata built from the committed records of the metadata log.
    committed: MetadataImage,
    /// The quorum epoch of the last committed batch.
    committed_epoch: i32,
    authorizer: Authorizer,
    /// The state that only the active controller has, such as broker sessions and uncommitted metadata. `None` while
    /// this controller is a standby.
    active: Option<Active>,
    /// The AddRaftVoter or RemoveRaftVoter request that the quorum is working on.
    voter_change: Option<Reply>,
    registrar: Option<Box<controller_registration::Registrar>>,
    conns: Connections<()>,
    authenticator: Authenticator,
    snapshots: Snapshots,
    loggers: Loggers,
    mutations: MutationQuota,
    /// The changes that `conns` has not been given yet.
    quota_changes: QuotaChanges,
    /// The unclean leader elections that this process has run.
    unclean_elections: u64,
    shutting_down: bool,
    exited: bool,
    /// Set if a record could not be replayed, after which the controller's state cannot be trusted.
    failure: Option<String>,
}

impl Controller {
    /// Checks the data directory, loads the metadata log and joins the quorum.
    ///
    /// # Errors
    /// [`StartError`] if the directory belongs to another node or cannot be read, or the configuration is invalid.
    pub fn start(mut config: NodeConfig, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        Authorizer::check_config(&config)?;
        check_formatted(ctx.disk, &mut config)?;
        let authenticator = Authenticator::new(&config, Listener::Controller).map_err(StartError::Security)?;
        let bootstrap = read_bootstrap(ctx.disk)?;
        let raft = Raft::voter(&config, METADATA_DIR, ctx)?;
        let mut controller = Self {
            rng: fastrand::Rng::with_seed(config.seed ^ 0xC0_17_01),
            authorizer: Authorizer::loading(&config),
            registrar: controller_registration::Registrar::new(&config),
            config: Arc::new(config),
            raft,
            bootstrap: Arc::new(bootstrap),
            committed: MetadataImage::default(),
            committed_epoch: 0,
            active: None,
            voter_change: None,
            conns: Connections::default(),
            authenticator,
            snapshots: Snapshots::new(ctx.now.mono),
            loggers: Loggers::default(),
            mutations: MutationQuota::default(),
            quota_changes: QuotaChanges::All,
            unclean_elections: 0,
            shutting_down: false,
            exited: false,
            failure: None,
        };
        // Listen immediately: voters need each other to elect a leader, and brokers discover the leader here.
        if controller.authorizer.controller_starts_early() {
            ctx.out.push(Output::Listen);
        }
        controller.apply_connection_limits(ctx);
        controller.drain_raft_events(ctx);
        Ok(controller)
    }

    /// The committed cluster metadata.
    pub fn image(&self) -> &MetadataImage {
        &self.committed
    }

    pub fn config(&self) -> &NodeConfig {
        &self.config
    }

    /// The controller's Raft client, for inspection.
    pub fn raft(&self) -> &Raft {
        &self.raft
    }

    /// The fatal error that stopped this controller, if any.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.failure.as_deref().or_else(|| self.raft.failure())
    }
}

impl Machine for Controller {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            _ if self.handle_registrar_input(ctx, &input) => {}
            Input::Frame { conn, bytes, cause } if !self.raft.owns(conn) => {
                let max_bytes = self.config.socket_request_max_bytes as usize;
                if !self.conns.received(conn, bytes, cause, ctx.now.mono, max_bytes) {
                    self.close(ctx, conn);
                }
            }
            Input::Opened { conn, listener: Some(_), peer, principal } => {
                self.accept(ctx, conn, peer, Session::new(None, principal));
            }
            Input::Accepted { conn, listener, peer, principal } => {
                self.accept(ctx, conn, peer, Session::new(Some(listener.into()), principal));
            }
            Input::Closed { conn } => {
                self.conns.closed(conn);
                self.authenticator.closed(conn);
                self.raft.handle_input(ctx, &input);
            }
            Input::Shutdown => {
                self.shutting_down = true;
                self.raft.shutdown(ctx);
            }
            input => self.raft.handle_input(ctx, &input),
        }
        self.process_requests(ctx);
        // Timer work is not caused by whichever input happened to arrive at the same time.
        ctx.out.because(None);
        self.run_timers(ctx);
        self.drive_registrar(ctx);
        while let Some(conn) = self.authenticator.next_expired(ctx, &self.conns) {
            self.close(ctx, conn);
        }
        self.process_requests(ctx);
        self.maybe_snapshot(ctx);
        let ended = self.failure().is_some() || (self.shutting_down && self.raft.shutdown_complete());
        if ended && !self.exited {
            self.exited = true;
            ctx.out.push(Output::Exit);
        }
    }

    fn deadline(&self) -> Option<Time> {
        if self.exited {
            return None;
        }
        let active = self.active.as_ref().map(Active::deadline);
        let others = [
            active,
            self.snapshots.deadline(&self.config),
            self.conns.admission_deadline(),
            self.authenticator.deadline(),
            self.registrar.as_ref().and_then(|registrar| registrar.deadline()),
        ];
        self.raft.deadline().into_iter().chain(others.into_iter().flatten()).min()
    }
}

impl Controller {
    /// Handles requests and Raft events until none are ready.
    fn process_requests(&mut self, ctx: &mut Ctx<'_>) {
        loop {
            while let Some((conn, bytes, cause)) = self.conns.next_frame() {
                ctx.out.because(cause);
                match self.authenticator.intercept(ctx, &mut self.conns, &self.committed, conn, &bytes) {
                    Verdict::Serve => self.handle_frame(ctx, conn, &bytes),
                    Verdict::Consumed => {}
                    Verdict::Close => self.close(ctx, conn),
                }
                self.authorizer.log_denials(ctx.out, cause);
                self.conns.mute_busy(ctx);
            }
            self.drain_raft_events(ctx);
            self.complete_voter_change(ctx);
            self.maybe_complete_acl_load(ctx);
            self.conns.admit(ctx);
            // A response that was just sent may have unblocked the next request on its connection.
            if !self.conns.has_ready() {
                return;
            }
        }
    }

    fn accept(&mut self, ctx: &mut Ctx<'_>, conn: ConnId, peer: String, session: Session) {
        let default = || lab_protocol::security::listener::controller_listener(&self.config.properties);
        let listener = session.listener.as_deref().map_or_else(default, str::to_owned);
        if !self.authenticator.accept(ctx.now.mono, &self.config, conn, &listener) {
            return ctx.out.push(Output::Close { conn });
        }
        self.conns.accept(ctx, conn, peer, session);
    }

    fn close(&mut self, ctx: &mut Ctx<'_>, conn: ConnId) {
        ctx.out.push(Output::Close { conn });
        self.conns.closed(conn);
        self.authenticator.closed(conn);
    }

    fn apply_connection_limits(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(changes) = self.quota_changes.take() {
            changes.configure_ips(&mut self.conns, &self.committed, &self.config);
        }
        let layers = Layers::of(&self.committed, &self.config);
        for conn in self.conns.set_limits(Limits::read(Listener::Controller, |key| layers.value(key))) {
            self.close(ctx, conn);
        }
    }

    fn handle_frame(&mut self, ctx: &mut Ctx<'_>, conn: ConnId, bytes: &Bytes) {
        let known = self.conns.get(conn).filter(|_| self.failure.is_none());
        let Some(principal) = known.map(|connection| connection.session.principal.clone()) else { return };
        let handled = parse_request(bytes).ok().and_then(|(head, body)| {
            // As in Kafka, an unsupported API or a malformed request closes the connection.
            head.api_key.advertised(Listener::Controller)?;
            let mut to = Reply::new(conn, head, principal, ctx.out.cause());
            to.host = self.conns.get(conn).and_then(|connection| self.authorizer.host_of(&connection.marked_peer));
            self.dispatch(ctx, to, &body)
        });
        if handled.is_none() {
            self.conns.note_rejected(ctx, conn, Listener::Controller, bytes);
            self.close(ctx, conn);
        }
    }

    /// Passes a request to the handler for its API. `to` is the handle for the response. Returns `None`, after which
    /// the caller closes the connection, if the request is malformed or the controller does not serve its API.
    fn dispatch(&mut self, ctx: &mut Ctx<'_>, to: Reply, body: &Bytes) -> Option<()> {
        match to.api_key {
            ApiKey::Fetch
            | ApiKey::FetchSnapshot
            | ApiKey::Vote
            | ApiKey::BeginQuorumEpoch
            | ApiKey::EndQuorumEpoch
            | ApiKey::DescribeQuorum => self.handle_raft_request(ctx, &to, body),
            ApiKey::BrokerRegistration => {
                self.read_from_broker(ctx, to, body, |request: &BrokerRegistrationRequest| request.broker_id)
            }
            ApiKey::BrokerHeartbeat => {
                self.read_from_broker(ctx, to, body, |request: &BrokerHeartbeatRequest| request.broker_id)
            }
            ApiKey::AlterPartition => self.read::<AlterPartitionRequest>(ctx, to, body),
            ApiKey::AssignReplicasToDirs => self.read::<AssignReplicasToDirsRequest>(ctx, to, body),
            ApiKey::AllocateProducerIds => self.read::<AllocateProducerIdsRequest>(ctx, to, body),
            ApiKey::CreateTopics => self.read::<CreateTopicsRequest>(ctx, to, body),
            ApiKey::DeleteTopics => self.read::<DeleteTopicsRequest>(ctx, to, body),
            ApiKey::CreatePartitions => self.read::<CreatePartitionsRequest>(ctx, to, body),
            ApiKey::AlterConfigs => self.read::<AlterConfigsRequest>(ctx, to, body),
            ApiKey::IncrementalAlterConfigs => self.read::<IncrementalAlterConfigsRequest>(ctx, to, body),
            ApiKey::ElectLeaders => self.read::<ElectLeadersRequest>(ctx, to, body),
            ApiKey::AlterPartitionReassignments => self.read::<AlterPartitionReassignmentsRequest>(ctx, to, body),
            ApiKey::ListPartitionReassignments => self.read::<ListPartitionReassignmentsRequest>(ctx, to, body),
            ApiKey::UpdateFeatures => self.read::<UpdateFeaturesRequest>(ctx, to, body),
            ApiKey::UnregisterBroker => self.read::<UnregisterBrokerRequest>(ctx, to, body),
            ApiKey::ControllerRegistration => self.read::<ControllerRegistrationRequest>(ctx, to, body),
            ApiKey::UnregisterController => self.read::<UnregisterControllerRequest>(ctx, to, body),
            ApiKey::AddRaftVoter | ApiKey::RemoveRaftVoter | ApiKey::UpdateRaftVoter => {
                self.change_voters(ctx, &to, body)
            }
            ApiKey::AlterClientQuotas => self.read::<AlterClientQuotasRequest>(ctx, to, body),
            ApiKey::AlterUserScramCredentials => self.read::<AlterUserScramCredentialsRequest>(ctx, to, body),
            // Kafka's controller advertises this API but fails it. Only brokers serve it.
            ApiKey::DescribeUserScramCredentials => self.respond_locally(ctx, &to, body, |_, request| {
                scram::error_response(request, ErrorCode::UnknownServerError)
            }),
            ApiKey::DescribeAcls | ApiKey::CreateAcls | ApiKey::DeleteAcls if self.authorizer.is_standard() => {
                self.handle_acl_request(ctx, to, body)
            }
            api if security::APIS.contains(&api) => {
                let pending =
                    security::SecurityContext { reply: &to, config: &self.config, listener: Listener::Controller };
                let parts = security::respond_for(pending, body, Some(self.access(&to)))?;
                self.conns.respond_now(ctx, &to, parts);
                Some(())
            }
            ApiKey::Envelope => self.open_envelope(ctx, to, body),
            ApiKey::ApiVersions => self.api_versions(ctx, &to, body),
            ApiKey::DescribeCluster => {
                self.respond_locally(ctx, &to, body, |controller, request| controller.describe_cluster(&to, request))
            }
            ApiKey::DescribeConfigs => self.respond_locally(ctx, &to, body, |controller, request| {
                let image = &controller.committed;
                let node = &*controller.config;
                let loggers = &controller.loggers;
                let pending = DescribeContext { image, node, loggers, principal: &to.principal };
                describe_configs::describe_for(controller.access(&to), &pending, request)
            }),
            _ => None,
        }
    }

    fn handle_raft_request(&mut self, ctx: &mut Ctx<'_>, to: &Reply, body: &Bytes) -> Option<()> {
        if let Err(error) = self.access(to).check(Resource::Cluster) {
            self.conns.respond_now(ctx, to, raft::refusal(to, error)?);
            return Some(());
        }
        // The Raft layer sends the response itself, and no further request is read until it has.
        self.conns.done(ctx, to.conn);
        self.raft.handle_request(ctx, to, body)
    }

    /// Returns the permissions of the request's sender. As in Kafka, only committed ACLs count.
    fn access<'a>(&'a self, to: &'a Reply) -> Access<'a> {
        self.authorizer.access(&self.committed, to)
    }

    fn read<R: Command>(&mut self, ctx: &mut Ctx<'_>, to: Reply, body: &Bytes) -> Option<()> {
        let request: R = decode_body(to.version, body).ok()?;
        self.command(ctx, to, &request);
        Some(())
    }

    /// Decodes and handles a request from a broker, or returns `None` if it is malformed. Also tells the I/O driver
    /// which broker is on this connection, using `broker_id` to read the ID from the request.
    fn read_from_broker<R: Command>(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: Reply,
        body: &Bytes,
        broker_id: fn(&R) -> i32,
    ) -> Option<()> {
        let request: R = decode_body(to.version, body).ok()?;
        self.conns.identify(ctx, to.conn, NodeId(broker_id(&request)));
        self.command(ctx, to, &request);
        Some(())
    }

    /// Decodes a request from `body`, builds the response with the closure `response`, and sends it immediately.
    /// Nothing is written to the metadata log, so any controller can do this. Returns `None` if the request is
    /// malformed.
    fn respond_locally<R: Request>(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: &Reply,
        body: &Bytes,
        response: impl FnOnce(&Self, &R) -> R::Response,
    ) -> Option<()> {
        let request: R = decode_body(to.version, body).ok()?;
        let response = response(self, &request);
        self.conns.respond_now(ctx, to, to.frame::<R>(&response));
        Some(())
    }

    fn api_versions(&mut self, ctx: &mut Ctx<'_>, to: &Reply, body: &Bytes) -> Option<()> {
        let release = self.config.release;
        if !ApiKey::ApiVersions.versions()?.contains(&to.version) || to.version > release.max_version(to.api_key) {
            let mut response = api_versions::unsupported();
            api_versions::limit_to_release(&mut response, release);
            let parts = response_parts::<ApiVersionsRequest>(0, to.correlation_id, &response);
            self.conns.respond_now(ctx, to, parts);
            return Some(());
        }
        self.respond_locally(ctx, to, body, |controller, request| {
            let mut response = api_versions::describe(&controller.committed, to.version, request, Listener::Controller);
            api_versions::adapt_to_node(&mut response, &controller.config, controller.raft.kraft_version());
            response
        })
    }

    /// Handles Raft events until none remain.
    fn drain_raft_events(&mut self, ctx: &mut Ctx<'_>) {
        loop {
            let events = self.raft.take_events();
            if events.is_empty() || self.failure.is_some() {
                return;
            }
            for event in events {
                self.handle_raft_event(ctx, event);
            }
        }
    }

    fn handle_raft_event(&mut self, ctx: &mut Ctx<'_>, event: RaftEvent) {
        match event {
            RaftEvent::Committed { base_offset, last_offset, epoch, records, .. } => {
                self.committed_epoch = epoch;
                self.snapshots.committed(&records);
                let mut is_reconfigured = false;
                for (offset, value) in (base_offset..).zip(&records) {
                    is_reconfigured |=
                        matches!(self.replay(offset, value), Some(Change::Config { .. } | Change::Quota { .. }));
                }
                self.committed.advance(last_offset);
                self.send_committed_responses(ctx);
                if is_reconfigured {
                    self.apply_connection_limits(ctx);
                }
            }
            RaftEvent::Snapshot { end_offset, epoch, records } => {
                self.committed_epoch = epoch;
                self.committed = MetadataImage::default();
                self.quota_changes = QuotaChanges::All;
                self.mutations.changes = QuotaChanges::All;
                for value in &records {
                    self.replay(end_offset - 1, value);
                }
                self.committed.advance(end_offset - 1);
                self.snapshots.loaded(ctx.now.mono);
                self.apply_connection_limits(ctx);
            }
            RaftEvent::BecameLeader { epoch } => self.become_active(ctx, epoch),
            RaftEvent::LostLeadership { .. } => self.resign(ctx),
            RaftEvent::LeaderChanged { .. } => {}
        }
    }

    fn replay(&mut self, offset: i64, value: &Bytes) -> Option<Change> {
        let applied = MetadataRecord::decode(value)
            .map_err(|error| format!("metadata record {offset}: {error}"))
            .and_then(|record| self.committed.apply(&record, offset).map_err(|error| error.to_string()));
        if let Ok(Change::Quota { entity, .. }) = &applied {
            self.quota_changes.add(entity.clone(), &self.committed);
            self.mutations.changes.add(entity.clone(), &self.committed);
        }
        applied.map_err(|why| self.failure.get_or_insert(why)).ok()
    }
}
