//! The events that goals can match, each with the trace event from which it is derived.

use lab_client::client::exception_name;
use lab_common::id::{NodeId, NodeKind};
use lab_protocol::wire::{api::ApiKey, error::ErrorCode};
use lab_runtime::{
    trace::{
        DirectoryChange, Event, EventKind, FrameFacts, GroupEvent, Names, PipelineEvent, SecurityEvent, ShareOutcome,
        TieredChange, TransactionEvent,
    },
    view::FailureChannel,
};

use super::{Value, evidence::Evidence, facts::FactType, groups::names, pipelines::number_or_text, security};

/// Defines `EVENTS`, a table of events that goal expressions can match. Each row has the form `"Name": pattern => {
/// field: value }`, where `pattern` matches the kind of a trace event. Adding `each item in items =>` before the fields
/// produces one event per item. Adding `, inner = value` after the pattern also matches a boxed value against `inner`.
macro_rules! events {
    ($event:ident, $known:ident; $(
        $name:literal: $pattern:pat $(if $guard:expr)? $(, $inner:pat = $boxed:expr)? =>
        $(each $item:ident in $items:expr =>)? {
            $($field:ident: $value:expr),* $(,)?
        }
    )*) => {
        /// The event types that lesson goals can match. If one trace event matches several types, they are recorded in
        /// this order.
        #[allow(unused_variables)]
        pub(super) const EVENTS: &[FactType] = &[$(FactType {
            name: $name,
            fields: &[$(stringify!($field)),*],
            tell: |$event, $known| match &$event.kind {
                $pattern $(if $guard)? $(if let $inner = $boxed)? => {
                    events!($(each $item in $items,)? vec![$((stringify!($field), Value::from($value))),*])
                }
                _ => Vec::new(),
            },
        }),*];
    };
    (each $item:ident in $items:expr, $fields:expr) => { $items.map(|$item| $fields).collect() };
    ($fields:expr) => { vec![$fields] };
}

mod requests;

/// Returns every type of event that goal expressions can match.
pub(super) fn event_types() -> impl Iterator<Item = &'static FactType> + Clone {
    EVENTS.iter().chain(requests::EVENTS)
}

events! { event, known;
    "Killed": EventKind::Killed | EventKind::PowerLost => { node: event.node }
    "BrokerStop": EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked if is_server(event, known) => {
        node: event.node,
        graceful: event.kind == EventKind::StopAsked,
    }
    "DiskFailed": EventKind::DiskFailed => { node: event.node }
    "DiskReplaced": EventKind::DiskReplaced => { node: event.node }
    "Started": EventKind::Started => { node: event.node }
    "Paused": EventKind::Paused => { node: event.node }
    "Resumed": EventKind::Resumed => { node: event.node }
    "LinkCut": EventKind::LinkCut { a, b, one_way } => { a: *a, b: *b, one_way: *one_way }
    "LinkSlowed": EventKind::LinkSlowed { a, b, ms } => { a: *a, b: *b, ms: *ms }
    "LinksHealed": EventKind::LinksHealed => {}
    "LinkHealed": EventKind::LinkHealed { a, b } => { a: *a, b: *b }
    "RemoteStorageFault": EventKind::RemoteStorageFault { fault } => { fault: fault.name(), ms: fault.delay_ms() }
    "Fenced": EventKind::BrokerFenced { broker, silent_ms, session_ms } => {
        broker: *broker,
        silent_ms: *silent_ms,
        session_ms: *session_ms,
    }
    "Unfenced": EventKind::BrokerUnfenced { broker } => { broker: *broker }
    "TopicCreated": EventKind::TopicCreated { topic, partitions } => { topic: topic.as_str(), partitions: *partitions }
    "LeaderElected": EventKind::PartitionChanged {
        partition: p, leader, elected, leader_epoch, partition_epoch, isr, previous_leader, ..
    } if leader != previous_leader && *leader >= 0 => {
        topic: p.topic.as_str(),
        partition: p.partition,
        leader: *leader,
        previous: *previous_leader,
        epoch: *leader_epoch,
        partition_epoch: *partition_epoch,
        isr: isr.clone(),
        kind: elected.map(|elected| <&str>::from(elected.claim)),
        why: elected.map(|elected| <&str>::from(elected.occasion)),
    }
    "Offline": EventKind::PartitionChanged { partition: p, leader, previous_leader, .. }
        if *leader < 0 && *previous_leader >= 0 =>
    {
        topic: p.topic.as_str(),
        partition: p.partition,
        previous: *previous_leader,
    }
    "IsrShrink": EventKind::PartitionChanged {
        partition: p, leader, leader_epoch, partition_epoch, isr, previous_isr, ..
    } if isr.len() < previous_isr.len() => {
        topic: p.topic.as_str(),
        partition: p.partition,
        leader: *leader,
        epoch: *leader_epoch,
        partition_epoch: *partition_epoch,
        isr: isr.clone(),
        size: isr.len(),
    }
    "IsrExpand": EventKind::PartitionChanged {
        partition: p, leader, leader_epoch, partition_epoch, isr, previous_isr, ..
    } if isr.len() > previous_isr.len() && !previous_isr.is_empty() => {
        topic: p.topic.as_str(),
        partition: p.partition,
        leader: *leader,
        epoch: *leader_epoch,
        partition_epoch: *partition_epoch,
        isr: isr.clone(),
        size: isr.len(),
    }
    "QuorumElected": EventKind::QuorumLeaderElected { epoch, .. } => { node: event.node, epoch: *epoch }
    "Appended": EventKind::Appended { partition: p, base_offset, last_offset, leader_epoch, as_leader } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        offset: *base_offset,
        last: *last_offset,
        epoch: *leader_epoch,
        leader: *as_leader,
    }
    "HwAdvance": EventKind::HighWatermark { partition: p, from, to, as_leader } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        from: *from,
        to: *to,
        leader: *as_leader,
    }
    "LogCleaned": EventKind::LogCleaned { partition: p, from, to, records, removed } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        from: *from,
        to: *to,
        records: *records,
        removed: *removed,
    }
    "LogTruncated": EventKind::Truncated { partition: p, from, to, .. } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        from: *from,
        to: *to,
    }
    "Refused": EventKind::AppendRefused { partition: p, error, .. } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        code: error_name(*error),
    }
    "Waits": EventKind::ProduceParked { partition: p, required_offset } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        until: *required_offset,
    }
    "Produced": EventKind::RecordBuffered { partition: p, key, value } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        producer: client(event, known),
        key: key.as_deref(),
        value: value.as_deref(),
    }
    "ProduceAck": EventKind::BatchAcked { partition: p, leader, base_offset, records } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        producer: client(event, known),
        offset: *base_offset,
        records: *records,
        acks: known.acks_of(event.node),
        isr_size: known.isr_size(p),
        epoch: known.appended_epoch(p, *leader, *base_offset),
    }
    "ProduceErr": EventKind::BatchRetried { partition: p, error, .. }
    | EventKind::BatchFailed { partition: p, error, .. } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        producer: client(event, known),
        code: error_name(*error),
        final: matches!(event.kind, EventKind::BatchFailed { .. }),
        exception: exception_name(ErrorCode::from_code(*error)),
    }
    "SendFailed": EventKind::ProducerFailed(failure) if failure.channel != FailureChannel::Thrown => {
        producer: client(event, known),
        key: failure.record.as_ref().and_then(|record| record.key.as_deref()),
        value: failure.record.as_ref().and_then(|record| record.value.as_deref()),
        exception: failure.exception.as_str(),
        class: <&str>::from(failure.class),
        thread: if failure.channel == FailureChannel::CallerCallback { "caller" } else { "sender" },
    }
    "CallFailed": EventKind::ProducerFailed(failure) if failure.channel == FailureChannel::Thrown => {
        producer: client(event, known),
        call: <&str>::from(failure.call),
        exception: failure.exception.as_str(),
        cause: failure.cause.as_deref(),
        class: <&str>::from(failure.class),
    }
    "TransactionLogged": EventKind::Transaction(TransactionEvent::Logged {
        transactional_id, state, producer_epoch
    }) => {
        transactional_id: transactional_id.as_str(),
        broker: event.node,
        state: state.as_str(),
        epoch: i32::from(*producer_epoch),
    }
    "MarkerWritten": EventKind::Transaction(TransactionEvent::MarkerWritten {
        partition: p, committed, producer_epoch, coordinator_epoch
    }) => {
        topic: p.topic.as_str(),
        partition: p.partition,
        broker: event.node,
        committed: *committed,
        epoch: i32::from(*producer_epoch),
        coordinator_epoch: *coordinator_epoch,
    }
    "TransactionsLoaded": EventKind::Transaction(TransactionEvent::Loaded { partition, prepared }) => {
        broker: event.node,
        partition: *partition,
        prepared: *prepared,
    }
    "TransactionEnd": EventKind::TransactionEnded { transactional_id, committed } => {
        transactional_id: transactional_id.as_str(),
        producer: client(event, known),
        committed: *committed,
    }
    "ProducerFenced": EventKind::ProducerFenced { transactional_id } => {
        transactional_id: transactional_id.as_str(),
        producer: client(event, known),
    }
    "Delivered": EventKind::RecordsRead { partition: p, from, to } => each offset in read(*from, *to) => {
        topic: p.topic.as_str(),
        partition: p.partition,
        reader: client(event, known),
        group: known.group_of(event.node),
        offset: offset,
        key: known.key_at(p, offset),
        processing_ms: known.processing_ms(event.node),
    }
    "Processed": EventKind::RecordProcessed { partition: p, offset } => {
        topic: p.topic.as_str(),
        partition: p.partition,
        reader: client(event, known),
        group: known.group_of(event.node),
        offset: *offset,
        key: known.key_at(p, *offset),
        times: known.processed(&known.group_of(event.node), p, *offset) + 1,
    }
    "Failed": EventKind::Pipeline(PipelineEvent::Failed { partition: p, offset, key, attempt, exception, then }) => {
        topic: p.topic.as_str(),
        partition: p.partition,
        offset: *offset,
        key: key.as_str(),
        reader: client(event, known),
        attempt: *attempt,
        exception: exception.split(':').next(),
        then: <&str>::from(then),
    }
    "Dropped": EventKind::Pipeline(PipelineEvent::Dropped { partition: p, offset, key, why }) => {
        topic: p.topic.as_str(),
        partition: p.partition,
        offset: *offset,
        key: key.as_str(),
        reader: client(event, known),
        why: <&str>::from(why),
    }
    "Restored": EventKind::Pipeline(PipelineEvent::Restored { partition: p, records }) => {
        topic: p.topic.as_str(),
        partition: p.partition,
        reader: client(event, known),
        records: *records,
    }
    "TasksAssigned": EventKind::Pipeline(PipelineEvent::TasksAssigned { group, active, standby }) => {
        group: group.as_str(),
        member: client(event, known),
        active: active.len(),
        standby: standby.len(),
    }
    "Configured": EventKind::Pipeline(PipelineEvent::Configured { key, value }) => {
        node: event.node,
        key: key.as_str(),
        value: value.as_str(),
    }
    "Inserted": EventKind::Pipeline(PipelineEvent::Inserted { table, id, key, value }) => {
        table: table.as_str(),
        id: id.as_str(),
        key: key.as_str(),
        value: number_or_text(value),
    }
    "InsertRejected": EventKind::Pipeline(PipelineEvent::InsertRejected { table, id, key }) => {
        table: table.as_str(),
        id: id.as_str(),
        key: key.as_str(),
    }
    "Queued": EventKind::Pipeline(PipelineEvent::Queued { queue, number, key, value, change, consumer }) => {
        queue: queue.as_str(),
        number: *number,
        key: key.as_str(),
        value: number_or_text(value),
        change: <&str>::from(change),
        reader: consumer.as_str(),
    }
    "SchemaRegistered": EventKind::Pipeline(PipelineEvent::SchemaRegistered { subject, version, id }) => {
        subject: subject.as_str(),
        version: *version,
        id: *id,
    }
    "SchemaRejected": EventKind::Pipeline(PipelineEvent::SchemaRejected { subject, .. }) => {
        subject: subject.as_str(),
    }
    "Joined": EventKind::Pipeline(PipelineEvent::Joined { key, left, right }) => {
        reader: client(event, known),
        key: key.as_str(),
        left: number_or_text(left),
        right: right.as_deref().map(number_or_text),
        matched: right.is_some(),
    }
    "Snapshot": EventKind::Pipeline(PipelineEvent::Snapshot { table, rows, is_done }) => {
        reader: client(event, known),
        table: table.as_str(),
        rows: *rows,
        done: *is_done,
    }
    "Fetch": EventKind::Sent(frame) if !frame.response && is_fetch(frame, known) => { by: frame.from, from: frame.to }
    "FetchAnswer": EventKind::Sent(frame) if frame.response && is_fetch(frame, known) => {
        by: frame.from,
        to: frame.to,
        records: frame.records,
    }
    "ConsumerStop": EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked if !is_server(event, known) => {
        reader: client(event, known),
        graceful: event.kind == EventKind::StopAsked,
    }
    "CoordinatorLoaded": EventKind::CoordinatorLoaded { partition, groups, .. } => {
        broker: event.node,
        partition: *partition,
        groups: *groups,
    }
    "MemberJoined": EventKind::MemberJoined { group, member, .. } => {
        group: group.as_str(),
        member: known.member_name(member),
    }
    "MemberLeft": EventKind::MemberLeft { group, member, why } => {
        group: group.as_str(),
        member: known.member_name(member),
        why: why.as_str(),
    }
    "RebalanceStarted": EventKind::RebalanceStarted { group, generation, why, .. }
    | EventKind::Group(GroupEvent::EpochBumped { group, epoch: generation, why }) => {
        group: group.as_str(),
        generation: *generation,
        members: if let EventKind::RebalanceStarted { members, .. } = event.kind { Some(members) } else { None },
        why: why.as_str(),
    }
    "GenerationBegan": EventKind::GenerationBegan { group, generation, protocol, leader, members } => {
        group: group.as_str(),
        generation: *generation,
        protocol: protocol.as_str(),
        leader: known.member_name(leader),
        members: members.len(),
    }
    "EpochBumped": EventKind::Group(GroupEvent::EpochBumped { group, epoch, why }) => {
        group: group.as_str(),
        epoch: *epoch,
        why: why.as_str(),
    }
    "TargetComputed": EventKind::Group(GroupEvent::TargetComputed { group, epoch, assignor, members }) => {
        group: group.as_str(),
        epoch: *epoch,
        broker: event.node,
        assignor: assignor.as_str(),
        members: *members,
    }
    "Reconciled": EventKind::Group(GroupEvent::MemberReconciled {
        group, member, epoch, assigned, revoking, waiting, ..
    }) => {
        group: group.as_str(),
        member: known.member_name(member),
        epoch: *epoch,
        assigned: assigned.len(),
        revoking: revoking.len(),
        waiting: waiting.len(),
    }
    "GroupConverted": EventKind::Group(GroupEvent::Converted { group, to }) => { group: group.as_str(), to: to.name() }
    "GroupStable": EventKind::GroupStable { group, generation }
    | EventKind::Group(GroupEvent::Stable { group, epoch: generation }) => {
        group: group.as_str(),
        generation: *generation,
    }
    "Assigned": EventKind::PartitionsAssigned { group, generation, partitions, .. } => {
        group: group.as_str(),
        member: client(event, known),
        generation: *generation,
        partitions: names(partitions),
        count: partitions.len(),
    }
    "Revoked": EventKind::PartitionsRevoked { group, generation, partitions, lost } => {
        group: group.as_str(),
        member: client(event, known),
        generation: *generation,
        partitions: names(partitions),
        count: partitions.len(),
        lost: *lost,
    }
    "OffsetCommitted": EventKind::OffsetCommitted { group, member, generation, partition: p, offset } => {
        group: group.as_str(),
        member: known.member_name(member),
        generation: *generation,
        topic: p.topic.as_str(),
        partition: p.partition,
        offset: *offset,
    }
    "OffsetCommitRefused": EventKind::OffsetCommitRefused { group, member, error } => {
        group: group.as_str(),
        member: known.member_name(member),
        code: error_name(*error),
    }
    "Acquired": EventKind::Group(GroupEvent::Acquired { records: r, lock_ms }) => each offset in read(r.first, r.last) => {
        group: r.group.as_str(),
        member: known.member_name(&r.member),
        topic: r.partition.topic.as_str(),
        partition: r.partition.partition,
        offset: offset,
        key: known.key_at(&r.partition, offset),
        delivery: i32::from(r.delivery_count),
        lock_ms: *lock_ms,
    }
    "Settled": EventKind::Group(GroupEvent::Settled { records: r, outcome, archived })
        if *outcome != ShareOutcome::Gap => each offset in read(r.first, r.last) =>
    {
        group: r.group.as_str(),
        member: known.member_name(&r.member),
        topic: r.partition.topic.as_str(),
        partition: r.partition.partition,
        offset: offset,
        key: known.key_at(&r.partition, offset),
        delivery: i32::from(r.delivery_count),
        outcome: <&str>::from(outcome),
        archived: *archived && *outcome != ShareOutcome::Accepted,
    }
    "ShareDeadLettered": EventKind::Group(GroupEvent::DeadLettered { group, partition, first, last, to, .. })
        => each offset in read(*first, *last) =>
    {
        group: group.as_str(),
        topic: partition.topic.as_str(),
        partition: partition.partition,
        offset: offset,
        key: known.key_at(partition, offset),
        to: to.topic.as_str(),
    }
    "ShareDeadLetterFailed": EventKind::Group(GroupEvent::DeadLetterFailed { group, partition, first, last, .. })
        => each offset in read(*first, *last) =>
    {
        group: group.as_str(),
        topic: partition.topic.as_str(),
        partition: partition.partition,
        offset: offset,
    }
    "ClientSent": EventKind::Sent(frame) if security::is_sensitive(frame, &known.view) => {
        client: client(event, known),
        api: ApiKey::from_code(frame.api_key).map(ApiKey::name),
        bytes: frame.bytes,
        encrypted: frame.encrypted,
    }
    "SegmentCopied": EventKind::Tiered(it), TieredChange::CopyFinished { start_offset, end_offset, bytes } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        base: *start_offset, last: *end_offset, bytes: *bytes,
    }
    "LocalSegmentDeleted": EventKind::Tiered(it), TieredChange::LocalDeleted { local_log_start_offset: to, .. } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        to: *to,
    }
    "RemoteSegmentDeleted": EventKind::Tiered(it), TieredChange::RemoteDeleted { start_offset, end_offset, .. } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        base: *start_offset, last: *end_offset,
    }
    "RemoteRead": EventKind::Tiered(it), TieredChange::Read { offset, bytes, delay_ms } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        offset: *offset, bytes: *bytes, ms: *delay_ms,
    }
    "FollowerSkippedRemote": EventKind::Tiered(it), TieredChange::Rebuilt { local_log_start_offset: to, .. } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        to: *to,
    }
    "RemoteFailed": EventKind::Tiered(it), TieredChange::Failed { operation, .. } = &it.change => {
        topic: it.partition.topic.as_str(), partition: it.partition.partition, broker: event.node,
        operation: operation.as_str(),
    }
    "TlsFailed": EventKind::Security(change), SecurityEvent::TlsFailed { why, .. } = &**change => {
        node: event.node,
        why: why.as_str(),
    }
    "Authenticated": EventKind::Security(change), SecurityEvent::Authenticated { client, principal, mechanism, again } = &**change => {
        broker: event.node,
        client: client.as_str(),
        principal: principal.as_str(),
        mechanism: mechanism.as_str(),
        again: *again,
    }
    "AuthenticationFailed": EventKind::Security(change), SecurityEvent::AuthenticationFailed { client, why, .. } = &**change => {
        broker: event.node,
        client: client.as_str(),
        why: why.as_str(),
    }
    "LoginFailed": EventKind::Security(change), SecurityEvent::LoginFailed { why } = &**change => {
        client: client(event, known),
        why: why.as_str(),
    }
    "Denied": EventKind::Security(change), SecurityEvent::Denied { client, principal, operation, resource, api, .. } = &**change => {
        broker: event.node,
        client: client.as_str(),
        principal: principal.as_str(),
        operation: operation.as_str(),
        resource: resource.as_str(),
        api: api.as_str(),
    }
    "NotAuthorized": EventKind::Security(change), SecurityEvent::NotAuthorized { error } = &**change => {
        client: client(event, known),
        exception: security::exception(Some(error)),
    }
    "DirectoryFailed": EventKind::Directory(it), DirectoryChange::Failed { .. } = &it.change => {
        broker: event.node,
        directory: it.directory,
    }
    "BrokerHalted": EventKind::Directory(it), DirectoryChange::Halted { .. } = &it.change => {
        broker: event.node,
        directory: it.directory,
    }
    "ReplicaPlaced": EventKind::Directory(it), DirectoryChange::Placed | DirectoryChange::Recreated = &it.change => {
        broker: event.node,
        directory: it.directory,
        topic: it.partition.as_ref().map(|name| name.topic.as_str()),
        partition: it.partition.as_ref().map(|name| name.partition),
    }
    "ReplicaMoveStarted": EventKind::Directory(it), DirectoryChange::MoveStarted { from } = &it.change => {
        broker: event.node,
        directory: it.directory,
        topic: it.partition.as_ref().map(|name| name.topic.as_str()),
        partition: it.partition.as_ref().map(|name| name.partition),
        from: *from,
    }
    "ReplicaMoved": EventKind::Directory(it), DirectoryChange::Moved { from } = &it.change => {
        broker: event.node,
        directory: it.directory,
        topic: it.partition.as_ref().map(|name| name.topic.as_str()),
        partition: it.partition.as_ref().map(|name| name.partition),
        from: *from,
    }
    "AclChanged": EventKind::Security(change), SecurityEvent::AclChanged { acl, created } = &**change => {
        acl: acl.as_str(),
        created: *created,
    }
    "Throttled": EventKind::Security(change), SecurityEvent::Throttled { client, principal, quota, ms } = &**change => {
        broker: event.node,
        client: client.as_str(),
        principal: principal.as_str(),
        quota: quota.as_str(),
        ms: *ms,
    }
}

fn error_name(code: i16) -> &'static str {
    ErrorCode::from_code(code).name()
}

/// A consumer's read produces one `Delivered` event per record, up to this many.
const MAX_FACTS_PER_READ: i64 = 1000;

pub(super) fn read(from: i64, to: i64) -> impl Iterator<Item = i64> {
    from..=to.min(from.saturating_add(MAX_FACTS_PER_READ))
}

/// Whether `event` happened on a broker or controller rather than on a client. The node's kind is looked up in `known`.
pub(super) fn is_server(event: &Event, known: &Evidence) -> bool {
    known.view.kind(event.node).is_some_and(NodeKind::is_server)
}

/// Whether the frame is a Fetch request or response for topic data. Excludes fetches of the metadata log, and idle
/// fetches that count as background traffic.
fn is_fetch(frame: &FrameFacts, known: &Evidence) -> bool {
    let is_controller = |end: NodeId| known.view.kind(end) == Some(NodeKind::Controller);
    frame.api_key == 1 && !frame.background && !is_controller(frame.from) && !is_controller(frame.to)
}

/// Returns the display name of the client on which `event` happened, such as `P1` for a producer. The name is looked up
/// in `known.view`, the most recently observed state of the cluster.
pub(super) fn client(event: &Event, known: &Evidence) -> String {
    known.view.known(event.node).map_or_else(|| known.view.name(event.node), |(_, name)| name.into())
}
