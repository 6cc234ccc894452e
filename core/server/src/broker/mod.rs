//! The broker, which serves clients. It observes the metadata quorum, hosts partition replicas, and forwards admin
//! requests to the controller. Request handlers are in one file per API.
//!
//! [`Broker`] holds the state of the components in `COMPONENTS`. `component.rs` defines their interface, routes
//! connection events to them, and runs them after each input.

mod component;

// Client connections and their requests.
mod api;
mod clients;
mod connections;

// Communication with the controller, and metadata updates.
mod controller_channel;
mod controller_requests;
mod forward;
mod lifecycle;
mod new_topics;
mod observer;
mod shutdown;

// The local replicas, and the coordinators that store their state in them.
mod coordinators;
mod groups;
mod remote;
mod repair;
mod replicas;
mod share;
mod transactions;

// Inter-broker requests.
mod broker_channel;
mod txn_markers;
mod verification;

// Helpers shared by many APIs.
mod dedup;

// One file per API.
mod acls;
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
mod modern_groups;
mod offset_for_leader_epoch;
mod produce;
mod quotas_and_credentials;
mod streams_groups;
mod telemetry;
mod txn_offset_commit;
mod write_txn_markers;

mod view;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use lab_common::{
    id::{ConnId, Token},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::config::NodeConfig;
pub use lab_runtime::reply::Reply;
use lab_runtime::{
    machine::{Ctx, Input, Listener, Machine, Time},
    net::Connections,
};

use self::{
    clients::Client, component::Component, connections::IDLE_CHECK_MS, controller_requests::ControllerChannels,
    init_producer_id::ProducerIds, lifecycle::Lifecycle, observer::MetadataLoader, produce::PendingValidation,
    share::Shares, shutdown::Shutdown, transactions::Transactions,
};
use crate::{
    authorizer::Authorizer,
    group::GroupCoordinator,
    metadata::{image::MetadataImage, loggers::Loggers},
    node::{StartError, check_formatted},
    quota::QuotaChanges,
    raft::Raft,
    replica::{log_dir::LogDir, manager::ReplicaManager},
    security::Authenticator,
    transaction::TransactionCoordinator,
};

/// The directory of the broker's replica of the metadata log. In a combined node, the controller has a separate one.
pub const METADATA_DIR: &str = "__cluster_metadata-observer-0";

/// The broker's subsystems. The broker calls their methods in this order, except for [`Component::poll`], which it
/// calls in reverse order. To add a subsystem, give [`Broker`] a field for its state and list it here.
///
/// A coordinator must be listed after the replicas, and after any other coordinator that it passes work to, so that it
/// is polled before them. A subsystem that sends requests to the controller must be listed before
/// `ControllerChannelsComponent`.
///
/// Reordering the list also reorders the broker's outputs, which changes the hash of every simulated run.
const COMPONENTS: &[&dyn Component] = &[
    &observer::ObserverComponent,
    &replicas::ReplicasComponent,
    &repair::RepairComponent,
    &remote::RemoteComponent,
    &init_producer_id::ProducerIdsComponent,
    &groups::GroupsComponent,
    &transactions::TransactionsComponent,
    &share::SharesComponent,
    &lifecycle::LifecycleComponent,
    &controller_requests::ControllerChannelsComponent,
    &shutdown::ShutdownComponent,
    &connections::ConnectionsComponent,
    &new_topics::NewTopicsComponent,
];

/// A broker node, or the broker role of a combined node.
#[derive(Clone, Debug)]
pub struct Broker {
    config: Arc<NodeConfig>,

    raft: Raft,
    loader: MetadataLoader,
    /// The cluster metadata, as far as this broker has replayed the metadata log.
    image: MetadataImage,
    /// The broker listens only once it is unfenced, when its image already holds the ACLs.
    authorizer: Authorizer,

    replicas: ReplicaManager,
    repair: repair::Repair,
    /// Set with `remote.log.storage.system.enable`.
    remote: Option<Box<remote::Remote>>,
    /// The Produce requests whose records a background job is validating, keyed by the ID (token) of that job.
    validating: SortedMap<Token, PendingValidation>,
    /// The config changes whose TLS stores a background job is checking, keyed by the token of that job.
    checking_stores: SortedMap<Token, alter_configs::PendingChange>,
    /// The ListOffsets requests that wait for the disk.
    loading_offsets: SortedMap<ConnId, list_offsets::DelayedListOffsets>,

    producer_ids: ProducerIds,
    groups: GroupCoordinator,
    transactions: Transactions,
    shares: Shares,

    lifecycle: Lifecycle,
    channels: ControllerChannels,
    /// Topics with an auto-creation request in flight.
    creating: SortedSet<String>,
    /// The CreateTopics responses that wait for their topics, or `None` if this broker holds none, as in Kafka.
    held_responses: Option<Box<new_topics::HeldResponses>>,
    shutdown: Option<Shutdown>,

    conns: Connections<Client>,
    authenticator: Authenticator,
    next_idle_check: Time,
    quota_changes: QuotaChanges,

    loggers: Loggers,
    rng: fastrand::Rng,
}

impl Broker {
    /// Starts a broker by opening the partition logs and the metadata log in its data directory. The returned broker
    /// registers with the controller as it handles inputs, so no separate call is needed.
    ///
    /// # Errors
    /// If the directory is not formatted, belongs to another node, or cannot be read.
    pub fn start(mut config: NodeConfig, ctx: &mut Ctx<'_>) -> Result<Self, StartError> {
        Authorizer::check_config(&config)?;
        check_formatted(ctx.disk, &mut config)?;
        let authenticator = Authenticator::new(&config, Listener::Broker).map_err(StartError::Security)?;
        let config = Arc::new(config);
        let now = ctx.now.mono;
        let mut dirs = LogDir::all(&config, false);
        dirs.iter_mut().filter(|dir| dir.mount.is_empty()).try_for_each(|dir| dir.take_marker(ctx.disk))?;
        let raft = Raft::observer(&config, METADATA_DIR, ctx)?;
        let replicas = ReplicaManager::open_in(dirs, Arc::clone(&config), ctx)?;
        let previous_broker_epoch = replicas.previous_broker_epoch();
        let mut broker = Self {
            raft,
            loader: MetadataLoader::new(),
            image: MetadataImage::default(),
            authorizer: Authorizer::new(&config),
            replicas,
            repair: repair::Repair::new(&config),
            remote: remote::Remote::new(&config),
            validating: SortedMap::new(),
            checking_stores: SortedMap::new(),
            loading_offsets: SortedMap::new(),
            producer_ids: ProducerIds::default(),
            groups: GroupCoordinator::new(Arc::clone(&config), now),
            transactions: Transactions::new(&config, now),
            shares: Shares::new(&config),
            lifecycle: Lifecycle::new(&config, previous_broker_epoch, now),
            channels: ControllerChannels::new(&config),
            creating: SortedSet::new(),
            held_responses: None,
            shutdown: None,
            conns: Connections::default(),
            quota_changes: QuotaChanges::default(),
            authenticator,
            next_idle_check: now.plus_ms(IDLE_CHECK_MS.min(config.connections_max_idle_ms)),
            loggers: Loggers::default(),
            rng: fastrand::Rng::with_seed(config.seed ^ 0xb2_0c_e2),
            config,
        };
        broker.apply_connection_limits(ctx);
        broker.observe(ctx);
        broker.drain(ctx);
        Ok(broker)
    }

    /// The broker's static configuration.
    pub fn config(&self) -> &NodeConfig {
        &self.config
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

    /// Returns this broker's transaction coordinator, which manages the transactions of some of the transactional IDs.
    pub fn transactions(&self) -> &TransactionCoordinator {
        &self.transactions.coordinator
    }

    /// The disk failure that stopped this broker, if any.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.replicas.fatal_error().or_else(|| self.raft.failure())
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
            Input::Frame { conn, bytes, cause } if !conn.is_outbound() => self.receive(ctx, conn, bytes, cause),
            Input::Opened { conn, .. } | Input::Frame { conn, .. } | Input::Closed { conn } => {
                self.route_connection(ctx, conn, &input);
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
                } else if let Some(change) = self.checking_stores.remove(&token) {
                    change.resume(self, ctx, result);
                } else {
                    self.replicas.job_done(ctx, token, result);
                }
            }
            Input::RemoteDone { token, result } => self.remote_done(ctx, token, result),
            Input::Loaded { token, results } => self.resume_search(ctx, token, results),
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
        self.next_deadline()
    }
}
