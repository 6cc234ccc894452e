//! BrokerRegistration (key 62): registers a broker and assigns its broker epoch (KIP-631; Kafka:
//! `ClusterControlManager.registerBroker`).

use lab_common::{
    bug,
    id::{NodeId, Uuid},
    sorted::SortedSet,
};
use lab_protocol::wire::{
    broker_registration::{BrokerRegistrationRequest, BrokerRegistrationResponse},
    error::ErrorCode,
    metadata_records::{BrokerEndpoint, BrokerFeature, RegisterBrokerRecord},
};
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::{Command, Decision, State},
    election, features,
    write::Batch,
};
use crate::metadata::{configs, registration::BrokerRegistration};

/// Stands in for the previous epoch of a broker that has never registered. A restart is clean only if the broker
/// reports the epoch that the controller knows. No broker reports this value, so a first registration is never clean.
const UNKNOWN_EPOCH: i64 = -2;

impl Command for BrokerRegistrationRequest {
    const OF_USERS: bool = false;

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let id = NodeId(self.broker_id);
        let existing = state.image.broker(id).cloned();
        if let Err(error) = check(self, existing.as_ref(), state) {
            return self.reject(error).into();
        }
        let mut record = record_of(self);
        let mut batch = Batch::default();
        // The same incarnation is registering again, so amend its registration and keep its fencing state.
        let same = existing.as_ref().filter(|b| b.incarnation_id == self.incarnation_id);
        if let Some(broker) = same {
            record.broker_epoch = broker.epoch;
            record.fenced = broker.fenced;
            record.in_controlled_shutdown = broker.in_controlled_shutdown;
        } else {
            handle_previous_incarnation(self, existing.as_ref(), state, &mut batch);
            record.broker_epoch = state.next_offset;
        }
        let broker_epoch = record.broker_epoch;
        batch.push(record);
        state.sessions.register(id, broker_epoch);
        Decision { batch, response: BrokerRegistrationResponse { broker_epoch, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> BrokerRegistrationResponse {
        BrokerRegistrationResponse { error_code: error.code(), ..Default::default() }
    }
}

fn check(
    request: &BrokerRegistrationRequest,
    existing: Option<&BrokerRegistration>,
    state: &State<'_>,
) -> Result<(), ErrorCode> {
    if request.cluster_id != state.config.cluster_id {
        return Err(ErrorCode::InconsistentClusterId);
    }
    // Negative IDs mean "no broker" elsewhere.
    if request.broker_id < 0 {
        return Err(ErrorCode::InvalidRequest);
    }
    if let Some(broker) = existing.filter(|b| b.incarnation_id != request.incarnation_id) {
        // Either two processes share an ID, or the broker restarted before its old session expired, which resolves
        // itself.
        if state.sessions.is_valid(broker, state.now, state.config.broker_session_timeout_ms) {
            return Err(ErrorCode::DuplicateBrokerRegistration);
        }
    }
    if request.is_migrating_zk_broker {
        return Err(ErrorCode::BrokerIdNotRegistered);
    }
    let dirs: SortedSet<Uuid> = request.log_dirs.iter().copied().collect();
    let of_another =
        |b: &BrokerRegistration| b.id.0 != request.broker_id && b.log_dirs.iter().any(|d| dirs.contains(d));
    if dirs.is_empty()
        || dirs.len() != request.log_dirs.len()
        || dirs.iter().any(|d| is_reserved(*d))
        || state.image.brokers().any(of_another)
    {
        return Err(ErrorCode::InvalidRegistration);
    }
    if !request.features.iter().any(|f| f.name == configs::METADATA_VERSION) {
        return Err(ErrorCode::InvalidRegistration);
    }
    features::check_supported(state.image, |name| {
        let feature = request.features.iter().find(|f| f.name == name)?;
        Some(feature.min_supported_version..=feature.max_supported_version)
    })
}

/// Whether this is a reserved directory ID, such as "unassigned" or "lost" (Kafka: `DirectoryId.reserved`).
fn is_reserved(directory: Uuid) -> bool {
    let bytes = directory.0;
    bytes[..15].iter().all(|&b| b == 0) && bytes[15] < 100
}

/// Adds records to `batch` that remove a restarted broker from every ISR. After an unclean shutdown, they also remove
/// it from the eligible leader replicas (ELR, KIP-966). A shutdown was clean if `previous_broker_epoch` matches the
/// `existing` registration.
fn handle_previous_incarnation(
    request: &BrokerRegistrationRequest,
    existing: Option<&BrokerRegistration>,
    state: &State<'_>,
    batch: &mut Batch,
) {
    let id = NodeId(request.broker_id);
    let clean = request.previous_broker_epoch == existing.map_or(UNKNOWN_EPOCH, |b| b.epoch);
    // Unlike Kafka, distrust a broker that returns without one of its directories: it has lost the logs in there.
    let clean = clean && existing.is_some_and(|b| b.log_dirs.iter().all(|dir| request.log_dirs.contains(dir)));
    bug!(OneMarkerSuffices => clean = request.previous_broker_epoch == existing.map_or(UNKNOWN_EPOCH, |b| b.epoch));
    bug!(UncleanStopTrusted => clean = true);
    if clean || !state.elr_enabled() {
        election::remove_from_isrs(
            id,
            state,
            batch,
            (ElectionTrigger::Restarted, &format!("broker {id} was restarted")),
        );
    } else {
        let why = format!("broker {id} restarted after an unclean shutdown and may have lost its last writes");
        election::handle_unclean_shutdown(id, state, batch, (ElectionTrigger::Restarted, &why));
    }
}

fn record_of(request: &BrokerRegistrationRequest) -> RegisterBrokerRecord {
    RegisterBrokerRecord {
        broker_id: request.broker_id,
        incarnation_id: request.incarnation_id,
        end_points: request
            .listeners
            .iter()
            .map(|l| BrokerEndpoint {
                name: l.name.clone(),
                host: l.host.clone(),
                port: l.port,
                security_protocol: l.security_protocol,
            })
            .collect(),
        features: request
            .features
            .iter()
            .map(|f| BrokerFeature {
                name: f.name.clone(),
                min_supported_version: f.min_supported_version,
                max_supported_version: f.max_supported_version,
            })
            .collect(),
        rack: request.rack.clone(),
        fenced: true,
        log_dirs: request.log_dirs.clone(),
        ..Default::default()
    }
}
