//! The broker lifecycle: register, catch up with the metadata log, get unfenced, send heartbeats, and hand over
//! leadership before shutdown (KIP-631; Kafka: `BrokerLifecycleManager`).

use lab_common::{bug, id::Uuid};
use lab_protocol::config::NodeConfig;
use lab_protocol::wire::{
    broker_heartbeat::{BrokerHeartbeatRequest, BrokerHeartbeatResponse},
    broker_registration::{BrokerRegistrationRequest, BrokerRegistrationResponse, Feature, Listener},
    error::ErrorCode,
};
use lab_runtime::{
    machine::{Ctx, Output, Time},
    trace::{DirectoryChange, EventKind},
    view::BrokerState,
};

use super::{Broker, component::Component, controller_channel::ControllerRequest, controller_requests::Purpose};
use crate::{
    metadata::{configs, features},
    replica::log_dir,
};

/// The initial and maximum backoff before a rejected registration is retried.
const RETRY_MS: std::ops::RangeInclusive<u64> = 100..=1000;
/// The interval between the broker's heartbeats to the controller while the broker waits for permission to complete a
/// controlled shutdown.
const SHUTDOWN_POLL_MS: u64 = 50;

#[derive(Clone, Debug)]
pub(crate) struct Lifecycle {
    /// The broker epoch from the clean shutdown marker, or -1 after an unclean shutdown.
    previous_broker_epoch: i64,
    /// The broker epoch, or -1 until the broker is registered.
    pub broker_epoch: i64,
    /// Whether the broker is fenced, according to the last heartbeat response.
    pub fenced: bool,
    /// Whether the broker is ready to be unfenced. It becomes ready once it has replayed the metadata log past its own
    /// registration and has applied that metadata to its replicas.
    ready: bool,
    /// Whether the broker accepts connections. It becomes true when the broker is first unfenced, and stays true even
    /// if the broker is fenced again (Kafka: `BrokerServer.startup`, `initialUnfenceFuture`).
    listening: bool,
    /// Whether heartbeats report the log directory as offline because the disk is full. The report makes the controller
    /// move leadership to other brokers.
    reports_full_disk: bool,
    /// The number of log directories that have failed since the start, and how many the last heartbeat listed.
    failed_dirs: usize,
    sent_failed_dirs: usize,
    /// When the broker stops unless a heartbeat has reported those directories (`log.dir.failure.timeout.ms`).
    report_deadline: Option<Time>,
    /// When the broker stops unless it has registered (`initial.broker.registration.timeout.ms`).
    registration_deadline: Time,
    next_at: Time,
    retry_ms: u64,
    /// Whether the broker is requesting a controlled shutdown.
    pub wants_shutdown: bool,
    pub may_shut_down: bool,
    /// The time at which the controller last responded to this broker's registration or accepted a heartbeat. A
    /// controlled shutdown resets this time when it begins, and then uses it to detect an unresponsive controller.
    pub last_answer: Time,
}

impl Lifecycle {
    pub(crate) fn new(config: &NodeConfig, previous_broker_epoch: Option<i64>, now: Time) -> Self {
        Self {
            previous_broker_epoch: previous_broker_epoch.unwrap_or(-1),
            broker_epoch: -1,
            fenced: true,
            ready: false,
            listening: false,
            reports_full_disk: false,
            failed_dirs: 0,
            sent_failed_dirs: 0,
            report_deadline: None,
            registration_deadline: now.plus_ms(timeout_ms(config, REGISTRATION_TIMEOUT)),
            next_at: now,
            retry_ms: *RETRY_MS.start(),
            wants_shutdown: false,
            may_shut_down: false,
            last_answer: now,
        }
    }

    pub(crate) fn is_registered(&self) -> bool {
        self.broker_epoch >= 0
    }

    /// Returns the broker epoch for the clean shutdown marker. A broker that never registered has not changed its
    /// logs, so it passes on the epoch that it found.
    pub(crate) fn clean_shutdown_epoch(&self) -> i64 {
        if self.is_registered() { self.broker_epoch } else { self.previous_broker_epoch }
    }

    fn registration_deadline(&self) -> Option<Time> {
        (!self.is_registered() && !self.wants_shutdown).then_some(self.registration_deadline)
    }

    /// Makes the broker's next registration or heartbeat request due at `now`, instead of after the usual interval.
    pub(crate) fn schedule_immediately(&mut self, now: Time) {
        self.next_at = now;
    }
}

const REGISTRATION_TIMEOUT: &str = "initial.broker.registration.timeout.ms";
const DIR_FAILURE_TIMEOUT: &str = "log.dir.failure.timeout.ms";

fn timeout_ms(config: &NodeConfig, key: &str) -> u64 {
    let text = config.static_value(key).or_else(|| configs::default_value(key));
    // As in Kafka, a negative timeout has already expired.
    text.and_then(|ms| ms.trim().parse().ok()).unwrap_or(0)
}

pub(super) struct LifecycleComponent;

impl Component for LifecycleComponent {
    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.drive_lifecycle(ctx);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        // While a heartbeat is in flight, no timer is needed: its completion arrives as an input.
        let next = broker.channels.heartbeats.is_idle().then_some(broker.lifecycle.next_at);
        next.into_iter().chain(broker.lifecycle.registration_deadline()).chain(broker.lifecycle.report_deadline).min()
    }
}

impl Broker {
    pub(super) fn state(&self) -> BrokerState {
        match &self.lifecycle {
            _ if self.is_closing() => BrokerState::ShuttingDown,
            Lifecycle { wants_shutdown: true, listening: true, .. } => BrokerState::PendingControlledShutdown,
            Lifecycle { wants_shutdown: true, .. } => BrokerState::ShuttingDown,
            Lifecycle { listening: true, .. } => BrokerState::Running,
            Lifecycle { ready: true, .. } => BrokerState::Recovery,
            _ => BrokerState::Starting,
        }
    }

    /// Whether no controller has accepted a heartbeat for `broker.session.timeout.ms`. The broker may then have been
    /// fenced without knowing it.
    pub fn has_lost_controller(&self, now: Time) -> bool {
        now.ms_since(self.lifecycle.last_answer) > self.config.broker_session_timeout_ms
    }

    /// Sends a registration or a heartbeat if one is due.
    fn drive_lifecycle(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        // `BrokerLifecycleManager.RegistrationTimeoutEvent`
        if self.lifecycle.registration_deadline().is_some_and(|deadline| now >= deadline) {
            let timeout_ms = timeout_ms(&self.config, REGISTRATION_TIMEOUT);
            ctx.out.note_because(None, || EventKind::RegistrationTimedOut { timeout_ms });
            return self.begin_shutdown(ctx);
        }
        let caught_up =
            self.image.broker(self.config.node_id).is_some_and(|me| me.epoch == self.lifecycle.broker_epoch);
        let is_recovering = self.lifecycle.is_registered() && caught_up && !self.lifecycle.ready;
        if is_recovering {
            self.begin_publishing(ctx);
        }
        let has_reported = self.report_directories(ctx);
        // The controller may elect a replica as soon as it unfences the broker, so it must know of offline ones first.
        if is_recovering && has_reported && !self.replicas.is_behind() {
            self.lifecycle.ready = true;
            self.replicas.remove_strays(ctx, &self.image);
            self.lifecycle.schedule_immediately(now);
        }
        self.replicas.check_disk_space(ctx, self.raft.is_disk_full());
        if self.lifecycle.reports_full_disk != self.replicas.wants_handover() {
            self.lifecycle.reports_full_disk = self.replicas.wants_handover();
            self.lifecycle.schedule_immediately(now);
        }
        if now < self.lifecycle.next_at || !self.channels.heartbeats.is_idle() {
            return;
        }
        // A timer triggered this, so no event is its cause.
        ctx.out.because(None);
        self.lifecycle.next_at = now.plus_ms(self.config.broker_heartbeat_interval_ms);
        if self.lifecycle.is_registered() {
            let request = self.heartbeat();
            self.lifecycle.sent_failed_dirs = self.lifecycle.failed_dirs;
            self.channels.heartbeats.send(ctx, &request, Purpose::Heartbeat, None);
        } else if !self.lifecycle.wants_shutdown {
            let request = self.registration();
            self.channels.heartbeats.send(ctx, &request, Purpose::Register, None);
        }
    }

    /// Reports the replicas' directories, and schedules a heartbeat if a directory has failed. Returns whether the
    /// controller has all assignments.
    fn report_directories(&mut self, ctx: &mut Ctx) -> bool {
        let now = ctx.now.mono;
        let failed_dirs = self.replicas.registered_dirs(false).count();
        if std::mem::replace(&mut self.lifecycle.failed_dirs, failed_dirs) < failed_dirs {
            self.lifecycle.report_deadline.get_or_insert(now.plus_ms(timeout_ms(&self.config, DIR_FAILURE_TIMEOUT)));
            self.lifecycle.schedule_immediately(now);
        }
        // Only the broker's exit can still move the leaderships (`OfflineDirBrokerFailureEvent`).
        if self.lifecycle.report_deadline.take_if(|at| now >= *at).is_some() && !bug!(DirectoryFailureNeverTimesOut) {
            let at = self.replicas.dirs.iter().position(|dir| !dir.is_online()).unwrap_or(0);
            let why = format!("it could not report a failed log directory within {DIR_FAILURE_TIMEOUT}");
            ctx.out.note_because(None, || log_dir::event(at, None, DirectoryChange::Halted { why }));
            self.begin_shutdown(ctx);
        }
        if self.replicas.has_unreported_dirs()
            && self.channels.assignments.is_idle()
            && let Some(request) = self.replicas.next_assignments(&self.image)
        {
            self.channels.assignments.send(ctx, &request, Purpose::AssignDirectories, None);
        }
        self.channels.assignments.is_idle()
    }

    fn registration(&self) -> BrokerRegistrationRequest {
        let config = &self.config;
        let listener = |name: &str, endpoint: &lab_common::id::Endpoint| Listener {
            name: name.into(),
            host: endpoint.host.clone(),
            port: endpoint.port,
            security_protocol: lab_protocol::security::listener::protocol(&config.properties, name).unwrap_or_default()
                as i16,
        };
        let listeners = match config.advertised_listeners.as_slice() {
            [] => vec![listener(&config.inter_broker_listener_name, &config.advertised)],
            all => all.iter().map(|one| listener(&one.name, &one.endpoint)).collect(),
        };
        BrokerRegistrationRequest {
            broker_id: config.node_id.0,
            cluster_id: config.cluster_id.clone(),
            incarnation_id: config.incarnation_id,
            listeners,
            features: features::supported_by(config)
                .map(|(name, min_supported_version, max_supported_version)| Feature {
                    name: name.into(),
                    min_supported_version,
                    max_supported_version,
                })
                .collect(),
            rack: config.rack.clone(),
            log_dirs: self.replicas.registered_dirs(true).chain(self.replicas.registered_dirs(false)).collect(),
            previous_broker_epoch: self.lifecycle.previous_broker_epoch,
            ..Default::default()
        }
    }

    fn heartbeat(&self) -> BrokerHeartbeatRequest {
        BrokerHeartbeatRequest {
            broker_id: self.config.node_id.0,
            broker_epoch: self.lifecycle.broker_epoch,
            current_metadata_offset: self.image.offset(),
            // Kafka's broker halts when its only log directory fails. This one stays up and requests fencing, which has
            // the same effect on the cluster: its partitions get new leaders.
            want_fence: !self.lifecycle.ready || !self.replicas.is_healthy(),
            want_shut_down: self.lifecycle.wants_shutdown,
            // A full disk is reported as the failure of all directories (KIP-858). Fencing would also take down the
            // partitions that have no other in-sync replica.
            offline_log_dirs: (self.replicas.registered_dirs(false).filter(|_| !bug!(FailedDirectoryUnreported)))
                .chain(self.replicas.registered_dirs(true).filter(|_| self.lifecycle.reports_full_disk))
                .collect(),
            cordoned_log_dirs: self.cordon_to_report(),
        }
    }

    /// Returns the cordoned directories for a heartbeat. Returns `None`, which means no change, before the broker has
    /// read its dynamic configs, and while neither they nor its registration have a cordon.
    pub(super) fn cordon_to_report(&self) -> Option<Vec<Uuid>> {
        let registration = self.image.broker(self.config.node_id).filter(|_| self.lifecycle.ready)?;
        let is_cordoned = |at| self.replicas.is_cordoned(&self.image, at);
        let cordoned = self.replicas.dirs.iter().enumerate().filter(|(at, dir)| dir.is_online() && is_cordoned(*at));
        let dirs: Vec<Uuid> = cordoned.map(|(_, dir)| dir.id).collect();
        (!dirs.is_empty() || !registration.cordoned_dirs().is_empty()).then_some(dirs)
    }

    pub(super) fn handle_registration_response(
        &mut self,
        ctx: &mut Ctx,
        question: ControllerRequest<Purpose>,
        response: &BrokerRegistrationResponse,
    ) {
        let now = ctx.now.mono;
        self.lifecycle.last_answer = now;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                self.lifecycle.broker_epoch = response.broker_epoch;
                self.replicas.broker_epoch = response.broker_epoch;
                self.lifecycle.retry_ms = *RETRY_MS.start();
                self.lifecycle.schedule_immediately(now);
            }
            ErrorCode::NotController => self.channels.heartbeats.retry(ctx, question),
            error => {
                // Usually the previous incarnation's broker session has yet to expire. Kafka waits up to half a session
                // here; a shorter backoff only speeds up the restart.
                self.trace_rejection(ctx, error);
                self.lifecycle.next_at = now.plus_ms(self.lifecycle.retry_ms);
                self.lifecycle.retry_ms = (self.lifecycle.retry_ms * 2).min(*RETRY_MS.end());
            }
        }
    }

    pub(super) fn handle_heartbeat_response(
        &mut self,
        ctx: &mut Ctx,
        question: ControllerRequest<Purpose>,
        response: &BrokerHeartbeatResponse,
    ) {
        let now = ctx.now.mono;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                self.lifecycle.last_answer = now;
                self.lifecycle.fenced = response.is_fenced;
                if self.lifecycle.sent_failed_dirs == self.lifecycle.failed_dirs {
                    self.lifecycle.report_deadline = None;
                }
                if !response.is_fenced && !self.lifecycle.listening && !self.lifecycle.wants_shutdown {
                    self.lifecycle.listening = true;
                    ctx.out.push(Output::Listen);
                }
                self.lifecycle.may_shut_down |= self.lifecycle.wants_shutdown && response.should_shut_down;
                if self.lifecycle.wants_shutdown {
                    self.lifecycle.next_at = now.plus_ms(SHUTDOWN_POLL_MS);
                }
            }
            ErrorCode::NotController => self.channels.heartbeats.retry(ctx, question),
            // The broker was unregistered, or a newer incarnation has registered. Kafka's broker keeps sending
            // heartbeats, and registers again only after a restart.
            error @ (ErrorCode::StaleBrokerEpoch | ErrorCode::BrokerIdNotRegistered) => {
                self.trace_rejection(ctx, error);
                self.lifecycle.fenced = true;
                // The broker leads nothing, so it can shut down without a handover.
                self.lifecycle.may_shut_down |= self.lifecycle.wants_shutdown;
            }
            error => {
                self.trace_rejection(ctx, error);
                self.lifecycle.next_at = now.plus_ms(*RETRY_MS.start());
            }
        }
    }

    fn trace_rejection(&self, ctx: &mut Ctx, error: ErrorCode) {
        if let Some((by, _)) = self.raft.leader() {
            ctx.out.note(|| EventKind::TurnedAway { by, error: error.code() });
        }
    }
}
