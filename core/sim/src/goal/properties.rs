//! The properties of each kind of object. Each row has a name and a getter. Errors for unknown names are in `names`.

use lab_runtime::view::ProcessState;
use lab_server::coordinator::placement::partition_for;

use super::{
    Value, groups,
    paths::{self, Object, PropertyArgs, partition},
    quiescence, records, security, shares,
};

/// The static type of a goal expression, which determines the properties that can be accessed on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// The type of a value that has no properties, such as a number, string or list. Also used when the type is not
    /// known until evaluation, as for a variable.
    Value,
    Cluster,
    Brokers,
    Broker,
    Topic,
    Partition,
    Replica,
    Quorum,
    Producer,
    Consumer,
    Batch,
    Transaction,
    Application,
    Table,
    Queue,
    Registry,
    Group,
    Member,
    Link,
    Learner,
    /// An event that occurred in the cluster, such as the one that the goal expression `last(LeaderElected{})` returns.
    Event,
    Mirror,
    RemoteStorage,
}

pub(super) struct Property {
    pub of: Kind,
    /// The property's name in goal expressions, such as `leader`. It ends in an opening parenthesis if the property
    /// takes arguments, as in `owner(`.
    pub name: &'static str,
    pub is: Kind,
    pub get: for<'a> fn(Object<'a>, &PropertyArgs<'a>) -> Object<'a>,
}

/// Defines `PROPERTIES`, the properties that goal expressions can read, such as a partition's `leader`.
///
/// The row `"name": expr` defines a property with a plain value. The row `"name" is Kind: expr` defines one that refers
/// to another object, such as a topic; its `expr` must return an `Option`.
macro_rules! properties {
    ($call:ident; $($of:ident: $thing:pat => { $($name:literal $(is $is:ident)?: $get:expr,)* })*) => {
        /// The properties that this module defines, with one slice for each kind of object.
        #[allow(unused_variables)]
        pub(super) const PROPERTIES: &[&[Property]] = &[$(&[$(Property {
            of: Kind::$of,
            name: $name,
            is: properties!(kind $($is)?),
            get: |thing, $call| match thing {
                $thing => properties!(thing $($is)?, $get),
                _ => Object::Plain(Value::None),
            },
        }),*]),*];
    };
    (kind) => { Kind::Value };
    (kind $is:ident) => { Kind::$is };
    (thing, $get:expr) => { Object::Plain(Value::from($get)) };
    (thing $is:ident, $get:expr) => { Object::or_none($get) };
}

mod applications;
mod clients;
mod mirror;
mod remote_storage;

properties! { call;
    Cluster: Object::Cluster(view) => {
        "t(" is Topic: Some(Object::Topic(view, call.text())),
        "topics": paths::topics(view),
        "brokers" is Brokers: Some(Object::Brokers(view)),
        "quorum" is Quorum: Some(Object::Quorum(view)),
        "group(" is Group: Some(Object::Group(view, call.text())),
        "groups": view.groups().into_iter().map(|group| group.id).collect::<Vec<_>>(),
        "link(" is Link: call.node(0).zip(call.node(1)).map(|(a, b)| Object::Link(view, a, b)),
        "config(": paths::config(view, &call.text()),
        "acls": security::acls(view),
        "quota(": security::quota(view, call),
        "learner" is Learner: Some(Object::Learner(&call.evidence.learner)),
        "at_ms": view.at.as_ms(),
        "calm": quiescence::cluster(view),
    }
    Broker: Object::Broker(view, node) => {
        "id": node.id,
        "alive": node.process == ProcessState::Alive,
        "process": node.process.name(),
        "fenced": paths::registration(view, node.id).map(|broker| broker.fenced),
        "epoch": paths::registration(view, node.id).map(|broker| broker.broker_epoch),
        "rack": node.rack.as_deref(),
        "session_ms": paths::config(view, "broker.session.timeout.ms"),
        "leads": paths::led_by(view, node.id),
        "parked": node.broker.as_ref().map_or(0, |b| b.parked.len()),
        "disk_bytes": node.broker.as_ref().map(|broker| broker.disk_bytes()),
        "directories": node.broker.as_ref().map(|broker| broker.directories.len().max(1)),
        "offline_directories": node.broker.as_ref().map(|b| b.directories.iter().filter(|it| it.is_offline).count()),
        "logs_in(": paths::directory(node, call).map(|directory| directory.logs),
        "bytes_in(": paths::directory(node, call).map(|directory| directory.size_bytes),
        "sent_rate": view.network.iter().find(|it| it.node == node.id).map(|it| it.sent),
        "received_rate": view.network.iter().find(|it| it.node == node.id).map(|it| it.received),
        "bandwidth": view.network.iter().find(|it| it.node == node.id).map(|it| it.bandwidth),
    }
    Topic: Object::Topic(view, topic) => {
        "exists": !paths::of_topic(view, &topic).is_empty(),
        "partitions": paths::of_topic(view, &topic).len(),
        "ids": paths::of_topic(view, &topic).iter().map(|h| h.partition.name.partition).collect::<Vec<_>>(),
        "nonempty": paths::of_topic(view, &topic).iter().filter(|h| h.log_end_offset > 0).count(),
        "total": paths::of_topic(view, &topic).iter().map(|h| h.log_end_offset.max(0)).sum::<i64>(),
        "p(" is Partition: call.int(0).and_then(|p| partition(view, &topic, p)).map(|p| Object::Partition(view, p)),
    }
    Partition: Object::Partition(view, p) => {
        "leader": (p.leader >= 0).then_some(p.leader),
        "leader_epoch": p.leader_epoch,
        "partition_epoch": p.partition_epoch,
        "replicas": p.replicas,
        "isr": p.isr,
        "elr": p.elr,
        "adding": p.adding,
        "removing": p.removing,
        "min_isr": p.min_insync_replicas,
        "under_min": (p.isr.len() as i64) < i64::from(p.min_insync_replicas),
        "hw": paths::leader(view, &p).map(|r| r.high_watermark),
        "lso": paths::leader(view, &p).map(|r| r.last_stable_offset),
        "leo": paths::leader(view, &p).map(|r| r.log_end_offset),
        "log_start": paths::leader(view, &p).map(|r| r.log_start_offset),
        "bytes": paths::leader(view, &p).map(|r| r.size_bytes),
        "local_start": paths::leader(view, &p).map(|r| r.local_log_start_offset()),
        "remote_end": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.highest_remote_offset + 1)),
        "remote_segments": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.remote_segments)),
        "remote_bytes": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.remote_bytes)),
        "copy_lag": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.backlog_segments)),
        "remote_reads": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.remote_reads)),
        "remote_read_ms": paths::leader(view, &p).map(|r| r.tiered.as_ref().map_or(0, |t| t.last_read_ms)),
        "r(" is Replica: call.node(0).and_then(|broker| {
            Some(Object::Replica(view, view.node(broker)?, view.replica(broker, &p.name)?))
        }),
    }
    Replica: Object::Replica(view, node, r) => {
        "leo": r.log_end_offset,
        "hw": r.high_watermark,
        "log_start": r.log_start_offset,
        "local_start": r.local_log_start_offset(),
        "bytes": r.size_bytes,
        "segments": r.segments.len(),
        "remote_end": r.tiered.as_ref().map_or(0, |t| t.highest_remote_offset + 1),
        "remote_segments": r.tiered.as_ref().map_or(0, |t| t.remote_segments),
        "remote_bytes": r.tiered.as_ref().map_or(0, |t| t.remote_bytes),
        "copy_lag": r.tiered.as_ref().map_or(0, |t| t.backlog_segments),
        "remote_reads": r.tiered.as_ref().map_or(0, |t| t.remote_reads),
        "remote_read_ms": r.tiered.as_ref().map_or(0, |t| t.last_read_ms),
        "leads": r.is_leader && node.process != ProcessState::Down,
        "epochs": r.epochs.iter().map(|(epoch, _)| *epoch).collect::<Vec<_>>(),
        "keys": r.tail.iter().map(|record| record.key.as_deref()).collect::<Vec<_>>(),
        "values": r.tail.iter().map(|record| record.value.clone()).collect::<Vec<_>>(),
        "cut": r.cut.len(),
        "directory": r.directory.unwrap_or(1),
        "future_directory": r.future.map(|future| future.directory),
        "future_leo": r.future.map(|future| future.log_end_offset),
        "lag_ms": paths::lag_ms(view, node.id, r),
    }
    Quorum: Object::Quorum(view) => {
        "leader": paths::active(view).and_then(|controller| controller.leader),
        "epoch": paths::active(view).map(|controller| controller.epoch),
        "hw": paths::active(view).map(|controller| controller.high_watermark),
        "voters": paths::active(view).map(|controller| controller.voters.clone()),
    }
    Group: Object::Group(view, id) => {
        "exists": groups::group(view, &id).is_some(),
        "calm": quiescence::group(view, &id),
        "type": groups::group(view, &id).map(|group| group.group_type.name()),
        "state": groups::group(view, &id).map(|group| group.state.name()),
        "protocol": groups::group(view, &id).map(|group| group.protocol),
        "generation": groups::group(view, &id).map(|group| group.generation),
        "epoch": groups::group(view, &id).filter(|group| !group.group_type.is_classic()).map(|group| group.generation),
        "assignment_epoch": groups::group(view, &id).and_then(|group| group.assignment_epoch),
        "coordinator": groups::group(view, &id).map(|group| group.coordinator),
        "leader": groups::group(view, &id).and_then(|group| Some(groups::member_name(view, group.leader.as_deref()?))),
        "members": groups::member_names(view, &id, |_| true),
        "idle": groups::member_names(view, &id, |member| member.partitions.is_empty()),
        "classic": groups::member_names(view, &id, |member| groups::is_classic(member)),
        "member(" is Member: groups::member(view, &id, &call.text()).map(|found| Object::Member(view, Box::new(found))),
        "owner(": call.partition().and_then(|partition| groups::owner(view, &id, &partition)),
        "committed(": call.partition().and_then(|partition| groups::committed(view, &id, &partition)),
        "lag": groups::group(view, &id).map(|group| group.lag),
        "lag(": call.partition().and_then(|partition| groups::lag(view, &id, &partition)),
        "paused_ms": groups::paused_ms(&id, view.at, call.evidence),
        "redelivered": records::processing(view, &id, call.evidence).iter().filter(|it| it.is_done_again).count(),
        "skipped": records::processing(view, &id, call.evidence).iter().filter(|it| !it.is_done_again).count(),
        "offsets_partition": groups::group(view, &id).map(|_| partition_for(&id, groups::offsets_partitions(view))),
        "start_offset(": call.partition().and_then(|p| shares::partition(view, &id, &p)).map(|p| p.start_offset),
        "acquired": shares::acquired(view, &id),
        "holders": shares::holders(view, &id),
        "holder(": shares::record(view, &id, call).and_then(|range| shares::holder(view, &range)),
        "delivery_state(": shares::record(view, &id, call).map(|range| range.state.name()),
        "delivery_count(": shares::record(view, &id, call).map(|range| i32::from(range.delivery_count)),
    }
    Member: Object::Member(view, member) => {
        "id": member.id.as_str(),
        "instance_id": member.instance_id.as_deref(),
        "partitions": member.partitions.iter().map(|p| p.name.to_string()).collect::<Vec<_>>(),
        "idle": member.partitions.is_empty(),
        "waiting": member.awaiting_join || member.awaiting_sync,
        "session_ms": member.session_ends.map(|ends| ends.ms_since(view.at)),
        "epoch": member.reconciliation.as_ref().map(|progress| progress.epoch),
        "target": member.reconciliation.as_ref().map(|progress| groups::names(&progress.target)),
        "revoking": member.reconciliation.as_ref().map(|progress| groups::names(&progress.revoking)),
    }
    Link: Object::Link(view, a, b) => {
        "cut": paths::link(view, a, b).is_some_and(|link| link.cut),
        "extra_ms": paths::link(view, a, b).map_or(0, |link| link.extra_ms),
    }
    Learner: Object::Learner(learner) => {
        "stepped": learner.stepped,
        "answered(": learner.answers.get(&call.text()).map(|(answer, _)| answer.as_str()),
        "right(": learner.answers.get(&call.text()).map(|(_, right)| *right),
    }
}

fn all() -> impl Iterator<Item = &'static Property> + Clone {
    [PROPERTIES, clients::PROPERTIES, applications::PROPERTIES, mirror::PROPERTIES, remote_storage::PROPERTIES]
        .into_iter()
        .flatten()
        .copied()
        .flatten()
}

pub(super) fn property(of: Kind, name: &str) -> Option<&'static Property> {
    all().find(|property| property.of == of && property.name == name)
}

/// Returns the names of the properties that goal expressions can read on an object of this `kind`, such as `leader` for
/// a partition.
pub(super) fn property_names(kind: Kind) -> impl Iterator<Item = &'static str> + Clone {
    property_signatures(kind).map(|name| name.trim_end_matches('('))
}

/// Returns the names of the properties that goal expressions can read on an object of this `kind`. A name ends in an
/// opening parenthesis if the property takes arguments, as in `owner(`.
pub(super) fn property_signatures(kind: Kind) -> impl Iterator<Item = &'static str> + Clone {
    all().filter(move |property| property.of == kind).map(|property| property.name)
}

/// Names that lesson authors may try but that the goal language does not support. Each entry is (name, error message,
/// hint for fixing it).
pub(super) const UNSUPPORTED_NAMES: &[(&str, &str, &str)] = &[
    ("share", "a share group is a group", "write group(\"workers\")"),
    ("ShareState", "the Acquired and Settled events report delivery states", "write Settled{archived: true}"),
    ("LockExpired", "the Settled event reports expired locks", "write Settled{outcome: lock_expired}"),
    ("Redelivered", "the Processed event reports redeliveries", "write Processed{group: billing, times >= 2}"),
    ("RecordProcessed", "this event is named Processed in goals", "write Processed{group: billing, offset: 0}"),
    ("record_processed", "this event is named Processed in goals", "write Processed{group: billing, offset: 0}"),
    ("redelivered", "redelivered is a property of a group", "write group(\"billing\").redelivered"),
    ("skipped", "skipped is a property of a group", "write group(\"billing\").skipped"),
    ("txn", "the transaction is a property of a producer", "write prod(\"P1\").transaction"),
    ("TxnAborted", "this event is named TransactionEnd in goals", "write TransactionEnd{committed: false}"),
];
