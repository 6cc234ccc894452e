//! Broker, controller and partition registrations in the metadata image, and how change records update them.

use lab_common::{
    bug,
    id::{Endpoint, NodeId, Uuid},
};
use lab_protocol::wire::metadata_records::{
    BrokerRegistrationChangeRecord, PartitionChangeRecord, PartitionRecord, RegisterBrokerRecord,
    RegisterControllerRecord,
};

/// The leader id of a partition that has no leader (Kafka: `LeaderConstants.NO_LEADER`).
pub(crate) const NO_LEADER: i32 = -1;
/// The value of `leader` in a `PartitionChangeRecord` that leaves the partition's leader and leader epoch unchanged
/// (Kafka: `LeaderConstants.NO_LEADER_CHANGE`).
pub(crate) const NO_LEADER_CHANGE: i32 = -2;
/// The normal leader recovery state of a partition: its leader was elected cleanly, or has finished recovering from an
/// unclean election (Kafka: `LeaderRecoveryState.RECOVERED`).
pub(crate) const RECOVERED: i8 = 0;
/// The leader recovery state of a partition whose leader was elected uncleanly and has not yet recovered its log
/// (Kafka: `LeaderRecoveryState.RECOVERING`, KIP-704).
pub const RECOVERING: i8 = 1;
/// The reserved ID of the log directory of an offline replica (Kafka: `DirectoryId.LOST`).
pub(crate) const LOST_DIRECTORY: Uuid = Uuid(2u128.to_be_bytes());
const NO_RECOVERY_CHANGE: i8 = -1;

/// One registered listener of a broker or controller: the listener's name, its host and port, and its security
/// protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedEndpoint {
    pub name: String,
    pub endpoint: Endpoint,
    /// Kafka's security protocol id; 0 is PLAINTEXT.
    pub security_protocol: i16,
}

/// The range of levels of a feature that a node supports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SupportedFeature {
    pub name: String,
    pub min: i16,
    pub max: i16,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerRegistration {
    pub id: NodeId,
    /// The broker epoch, which identifies this registration of the broker. It is the metadata log offset at which the
    /// controller began writing the registration.
    pub epoch: i64,
    pub incarnation_id: Uuid,
    pub endpoints: Vec<NamedEndpoint>,
    pub features: Vec<SupportedFeature>,
    pub rack: Option<String>,
    /// Whether the broker is fenced. A fenced broker cannot lead or be in an ISR, and is hidden from clients.
    pub fenced: bool,
    pub in_controlled_shutdown: bool,
    pub log_dirs: Vec<Uuid>,
    /// The log directories that take no new replicas (KIP-1066), or `None` if the broker has not reported any.
    pub cordoned_log_dirs: Option<Vec<Uuid>>,
}

impl BrokerRegistration {
    /// Whether the broker may lead partitions and join ISRs (Kafka: `ClusterControlManager.isActive`).
    pub(crate) fn is_active(&self) -> bool {
        !self.fenced && !self.in_controlled_shutdown
    }

    /// Whether all log directories are cordoned, so that the controller places no new replicas on the broker
    /// (`BrokerRegistration.hasUncordonedDirs`).
    pub(crate) fn is_cordoned(&self) -> bool {
        !self.log_dirs.is_empty() && self.log_dirs.iter().all(|dir| self.cordoned_dirs().contains(dir))
    }

    pub(crate) fn cordoned_dirs(&self) -> &[Uuid] {
        self.cordoned_log_dirs.as_deref().unwrap_or_default()
    }

    /// Returns the address at which other brokers reach this broker on `listener`.
    ///
    /// Falls back to the broker's first address, because Kafka Lab 0.2.0 and earlier always register their only
    /// listener as `PLAINTEXT`.
    pub(crate) fn endpoint(&self, listener: &str) -> Option<&Endpoint> {
        self.client_endpoint(listener).or_else(|| self.endpoints.first().map(|e| &e.endpoint))
    }

    /// Returns this broker's address on the listener named `listener`, or `None` if it has no such listener. There is
    /// no fallback, because a client must never be directed to a different listener (KIP-103;
    /// `BrokerRegistration.node`).
    pub(crate) fn client_endpoint(&self, listener: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|e| e.name == listener).map(|e| &e.endpoint)
    }

    pub(super) fn from_record(record: &RegisterBrokerRecord) -> Self {
        Self {
            id: NodeId(record.broker_id),
            epoch: record.broker_epoch,
            incarnation_id: record.incarnation_id,
            endpoints: record
                .end_points
                .iter()
                .map(|e| NamedEndpoint {
                    name: e.name.clone(),
                    endpoint: Endpoint { host: e.host.clone(), port: e.port },
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: record
                .features
                .iter()
                .map(|f| SupportedFeature {
                    name: f.name.clone(),
                    min: f.min_supported_version,
                    max: f.max_supported_version,
                })
                .collect(),
            rack: record.rack.clone(),
            fenced: record.fenced,
            in_controlled_shutdown: record.in_controlled_shutdown,
            log_dirs: record.log_dirs.clone(),
            cordoned_log_dirs: record.cordoned_log_dirs.clone(),
        }
    }

    pub(super) fn to_record(&self) -> RegisterBrokerRecord {
        use lab_protocol::wire::metadata_records::{BrokerEndpoint, BrokerFeature};
        RegisterBrokerRecord {
            broker_id: self.id.0,
            is_migrating_zk_broker: false,
            incarnation_id: self.incarnation_id,
            broker_epoch: self.epoch,
            end_points: self
                .endpoints
                .iter()
                .map(|e| BrokerEndpoint {
                    name: e.name.clone(),
                    host: e.endpoint.host.clone(),
                    port: e.endpoint.port,
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: self
                .features
                .iter()
                .map(|f| BrokerFeature {
                    name: f.name.clone(),
                    min_supported_version: f.min,
                    max_supported_version: f.max,
                })
                .collect(),
            rack: self.rack.clone(),
            fenced: self.fenced,
            in_controlled_shutdown: self.in_controlled_shutdown,
            log_dirs: self.log_dirs.clone(),
            cordoned_log_dirs: self.cordoned_log_dirs.clone(),
        }
    }

    /// Applies a change record to the broker's registration. It can fence or unfence the broker, start a controlled
    /// shutdown, and replace the log directories or the cordoned ones. It cannot end a controlled shutdown, which takes a new registration
    /// (Kafka: `BrokerRegistrationFencingChange`, `BrokerRegistrationInControlledShutdownChange`).
    pub(super) fn change(&mut self, change: &BrokerRegistrationChangeRecord) {
        match change.fenced {
            1 => self.fenced = true,
            -1 => self.fenced = false,
            _ => {}
        }
        if change.in_controlled_shutdown == 1 {
            self.in_controlled_shutdown = true;
        }
        if !change.log_dirs.is_empty() {
            self.log_dirs.clone_from(&change.log_dirs);
        }
        if change.cordoned_log_dirs.is_some() {
            self.cordoned_log_dirs.clone_from(&change.cordoned_log_dirs);
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerRegistration {
    pub id: NodeId,
    pub incarnation_id: Uuid,
    pub endpoints: Vec<NamedEndpoint>,
    pub features: Vec<SupportedFeature>,
}

impl ControllerRegistration {
    pub(super) fn from_record(record: &RegisterControllerRecord) -> Self {
        Self {
            id: NodeId(record.controller_id),
            incarnation_id: record.incarnation_id,
            endpoints: record
                .end_points
                .iter()
                .map(|e| NamedEndpoint {
                    name: e.name.clone(),
                    endpoint: Endpoint { host: e.host.clone(), port: e.port },
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: record
                .features
                .iter()
                .map(|f| SupportedFeature {
                    name: f.name.clone(),
                    min: f.min_supported_version,
                    max: f.max_supported_version,
                })
                .collect(),
        }
    }

    pub(super) fn to_record(&self) -> RegisterControllerRecord {
        use lab_protocol::wire::metadata_records::{ControllerEndpoint, ControllerFeature};
        RegisterControllerRecord {
            controller_id: self.id.0,
            incarnation_id: self.incarnation_id,
            zk_migration_ready: false,
            end_points: self
                .endpoints
                .iter()
                .map(|e| ControllerEndpoint {
                    name: e.name.clone(),
                    host: e.endpoint.host.clone(),
                    port: e.endpoint.port,
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: self
                .features
                .iter()
                .map(|f| ControllerFeature {
                    name: f.name.clone(),
                    min_supported_version: f.min,
                    max_supported_version: f.max,
                })
                .collect(),
        }
    }
}

/// One partition's replicas, leader and ISR, as recorded in the metadata log (Kafka: `PartitionRegistration`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionRegistration {
    /// The replicas in assignment order. The first is the preferred leader.
    pub replicas: Vec<NodeId>,
    /// The log directory of each replica, in the order of `replicas`.
    pub directories: Vec<Uuid>,
    pub isr: Vec<NodeId>,
    /// The eligible leader replicas (ELR, KIP-966): former ISR members that can safely become leader. They have every
    /// committed record, because the high watermark cannot advance while the ISR is below `min.insync.replicas`.
    pub elr: Vec<NodeId>,
    /// The partition's last leader, recorded while the ISR is empty (KIP-966). Despite the field's name, it holds that
    /// leader rather than former ELR members.
    pub last_known_elr: Vec<NodeId>,
    pub removing_replicas: Vec<NodeId>,
    pub adding_replicas: Vec<NodeId>,
    /// The leader's id, or [`NO_LEADER`].
    pub leader: i32,
    pub leader_recovery_state: i8,
    /// The leader epoch. It is incremented by every change record that sets the leader, even to the same broker.
    pub leader_epoch: i32,
    /// The partition epoch, which is incremented on every change to the partition's leader, ISR or replicas.
    pub partition_epoch: i32,
}

impl PartitionRegistration {
    pub fn leader(&self) -> Option<NodeId> {
        (self.leader >= 0).then_some(NodeId(self.leader))
    }

    /// Returns the ID of the log directory of `replica`, which is zero if it is unassigned.
    pub(crate) fn directory(&self, replica: NodeId) -> Uuid {
        let at = self.replicas.iter().position(|id| *id == replica);
        at.and_then(|at| self.directories.get(at)).copied().unwrap_or(Uuid::ZERO)
    }

    /// Whether `replica` is in a failed log directory (KIP-858).
    pub(crate) fn is_lost(&self, replica: NodeId) -> bool {
        self.directory(replica) == LOST_DIRECTORY
    }

    /// Whether the preferred leader, the first assigned replica, is the leader.
    pub(crate) fn has_preferred_leader(&self) -> bool {
        self.replicas.first().map(|r| r.0) == Some(self.leader)
    }

    /// Whether a partition reassignment is in progress, so that replicas are being added or removed (KIP-455).
    pub(crate) fn is_reassigning(&self) -> bool {
        !self.adding_replicas.is_empty() || !self.removing_replicas.is_empty()
    }

    pub(super) fn from_record(record: &PartitionRecord) -> Self {
        Self {
            replicas: nodes(&record.replicas),
            directories: record.directories.clone(),
            isr: nodes(&record.isr),
            elr: record.eligible_leader_replicas.as_deref().map(nodes).unwrap_or_default(),
            last_known_elr: record.last_known_elr.as_deref().map(nodes).unwrap_or_default(),
            removing_replicas: nodes(&record.removing_replicas),
            adding_replicas: nodes(&record.adding_replicas),
            leader: record.leader,
            leader_recovery_state: record.leader_recovery_state,
            leader_epoch: record.leader_epoch,
            partition_epoch: record.partition_epoch,
        }
    }

    /// Returns the `PartitionRecord` that stores this partition's full state, for a new partition or a metadata
    /// snapshot.
    pub(crate) fn to_record(&self, topic_id: Uuid, partition_id: i32) -> PartitionRecord {
        let some = |list: &[NodeId]| (!list.is_empty()).then(|| numbers(list));
        let eligible_leader_replicas = some(&self.elr);
        bug!(SnapshotWithoutElr => eligible_leader_replicas = None);
        PartitionRecord {
            partition_id,
            topic_id,
            replicas: numbers(&self.replicas),
            isr: numbers(&self.isr),
            removing_replicas: numbers(&self.removing_replicas),
            adding_replicas: numbers(&self.adding_replicas),
            leader: self.leader,
            leader_recovery_state: self.leader_recovery_state,
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            directories: self.directories.clone(),
            eligible_leader_replicas,
            last_known_elr: some(&self.last_known_elr),
        }
    }

    /// Applies a change record. Setting a leader, even the same one, bumps the leader epoch; any change bumps the
    /// partition epoch (Kafka: `PartitionRegistration.merge`).
    pub(crate) fn change(&mut self, change: &PartitionChangeRecord) {
        let set = |to: &mut Vec<NodeId>, from: &Option<Vec<i32>>| {
            if let Some(from) = from {
                *to = nodes(from);
            }
        };
        set(&mut self.isr, &change.isr);
        set(&mut self.replicas, &change.replicas);
        set(&mut self.removing_replicas, &change.removing_replicas);
        set(&mut self.adding_replicas, &change.adding_replicas);
        set(&mut self.elr, &change.eligible_leader_replicas);
        set(&mut self.last_known_elr, &change.last_known_elr);
        if let Some(directories) = &change.directories {
            self.directories.clone_from(directories);
        }
        if change.leader != NO_LEADER_CHANGE {
            self.leader = change.leader;
            let next_epoch = self.leader_epoch.saturating_add(1);
            bug!(LeaderEpochStays => next_epoch = self.leader_epoch);
            self.leader_epoch = next_epoch;
        }
        if change.leader_recovery_state != NO_RECOVERY_CHANGE {
            self.leader_recovery_state = change.leader_recovery_state;
        }
        self.partition_epoch = self.partition_epoch.saturating_add(1);
    }
}

pub(crate) fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

pub(crate) fn numbers(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}
