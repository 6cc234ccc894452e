//! The share group invariants that requests and responses show: one member holds a record at a time, only that member
//! can acknowledge it, an acknowledged record is not delivered again, and no aborted record is delivered.
//!
//! A broker acquires records at some moment between a request and its response, so each check allows for that.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::{SortedMap, SortedSet},
    time::Time,
};
use lab_protocol::wire::{
    api::ApiKey,
    batch::batches,
    frame::{parse_request, peek_correlation_id},
    share_fetch::{AcknowledgementBatch, AcquiredRecords, FINAL_EPOCH, PartitionData, REJECT, RELEASE, RENEW},
};
use lab_runtime::view::SharePartitionView;
use lab_server::{broker::Broker, replica::PartitionKey};

use super::{
    Exemption, Findings, History, LogContext, Losses, RequestId, ShareKey, Shares,
    evidence::Evidence,
    leaders::{COUNT, Limits},
    messages::{acknowledgements, results},
    records::{Record, end_offset},
};

/// A ShareFetch or ShareAcknowledge request that has not been answered yet.
#[derive(Clone, Debug)]
pub(super) struct Request {
    api_key: ApiKey,
    version: i16,
    group: String,
    member: String,
    at: Time,
    /// The broker's leader epochs when the request arrived.
    leader_epochs: SortedMap<PartitionKey, i32>,
    /// The records that the member held, and for which it ends the delivery for good.
    completes: Vec<(PartitionKey, i64)>,
    /// Those of them that the member rejects, if the group has a dead-letter topic.
    rejects: Vec<(PartitionKey, i64)>,
    /// For each partition, an acknowledged record that the member did not hold.
    foreign: SortedMap<PartitionKey, i64>,
    /// The partitions in which an overdue lock excuses the acknowledgement of such a record.
    overdue: SortedSet<PartitionKey>,
}

/// A response, which is checked once the other checkers have seen the step that sent it.
#[derive(Clone, Debug)]
pub(super) struct Response {
    request: Request,
    lock_ms: u64,
    partitions: Vec<(PartitionKey, PartitionData)>,
}

/// A member's lock on a record, which certainly lasts until `until`.
#[derive(Clone, Debug)]
pub(super) struct Hold {
    pub(super) broker: NodeId,
    leader_epoch: i32,
    member: String,
    until: Time,
}

fn kind(batch: &AcknowledgementBatch, offset: i64) -> Option<i8> {
    let index = usize::try_from(offset.saturating_sub(batch.first_offset)).ok();
    index.and_then(|index| batch.acknowledge_types.get(index)).or(batch.acknowledge_types.first()).copied()
}

/// Whether the record at `offset` has no valid lock at `now`, and is at or after an overdue one. The broker expires that
/// lock first, after which the start offset may have passed the record, or the member may have acquired it.
pub(super) fn follows_overdue_lock(state: &SharePartitionView, offset: i64, now: Time) -> bool {
    let locked = || state.ranges.iter().filter_map(|range| Some((range, range.lock.as_ref()?.1)));
    locked().any(|(range, until)| range.first <= offset && until <= now)
        && !locked().any(|(range, until)| (range.first..=range.last).contains(&offset) && until > now)
}

impl Shares {
    pub(in crate::sim::check) fn request(
        &mut self,
        (id, broker): (NodeId, &Broker),
        conn: ConnId,
        frame: &Bytes,
        (now, losses): (Time, &Losses),
    ) {
        const WATCHED: [ApiKey; 5] = [
            ApiKey::ShareFetch,
            ApiKey::ShareAcknowledge,
            ApiKey::AlterShareGroupOffsets,
            ApiKey::DeleteShareGroupOffsets,
            ApiKey::DeleteGroups,
        ];
        self.dead_letters.request((id, broker), conn, frame);
        if !WATCHED.iter().any(|key| frame.starts_with(&key.code().to_be_bytes())) {
            return;
        }
        let Ok((head, body)) = parse_request(frame) else { return };
        let (api_key, version, request_id) = (head.api_key, head.api_version, (id, conn, head.correlation_id));
        self.resets.request(request_id, (api_key, version), &body, broker, losses);
        let Some((group, member, epoch, batches)) = acknowledgements(api_key, version, &body) else { return };
        self.members.insert((id, conn), member.clone());
        let leader_epochs = broker.replicas().partitions().map(|it| (it.key, it.leader_epoch())).collect();
        let (completes, rejects, foreign, overdue) = Default::default();
        let mut request =
            Request { api_key, version, group, member, at: now, leader_epochs, completes, rejects, foreign, overdue };
        for (key, batch) in batches.iter().filter(|(_, batch)| batch.first_offset <= batch.last_offset) {
            let known = request.completes.len();
            self.acknowledge(request_id, &mut request, *key, batch);
            if Limits::of(broker, &request.group).has_dead_letters {
                request
                    .rejects
                    .extend(request.completes[known..].iter().filter(|it| kind(batch, it.1) == Some(REJECT)));
            }
        }
        if epoch == FINAL_EPOCH {
            self.release(id, conn);
        }
        self.requests.insert(request_id, request);
    }

    /// Notes which records of `batch` the member holds, and which deliveries it finishes.
    fn acknowledge(
        &mut self,
        (id, conn, _): RequestId,
        request: &mut Request,
        partition: PartitionKey,
        batch: &AcknowledgementBatch,
    ) {
        let key = (request.group.clone(), partition);
        let Some(history) = self.partitions.get_mut(&key) else { return };
        let ended = history.holds.extract_if(batch.first_offset..=batch.last_offset, |offset, hold| {
            hold.member == request.member && kind(batch, *offset) != Some(RENEW)
        });
        let completes = ended.filter(|(offset, hold)| hold.until > request.at && kind(batch, *offset) != Some(RELEASE));
        request.completes.extend(completes.map(|(offset, _)| (partition, offset)));

        let leader = self.leaders.get(&id).into_iter().flatten().find(|leader| leader.key == key);
        let Some(state) = leader.and_then(|leader| leader.state.as_ref()) else { return };
        // The records' states may change before the broker handles a request that is queued.
        let is_queued = self.requests.range((id, conn, i32::MIN)..=(id, conn, i32::MAX)).next().is_some();
        for offset in batch.first_offset.max(state.start_offset)..=batch.last_offset.min(end_offset(state)) {
            if !is_queued && Record::at(state, offset).holder != Some(request.member.as_str()) {
                if !follows_overdue_lock(state, offset, request.at) {
                    request.foreign.insert(partition, offset);
                    return;
                }
                request.overdue.insert(partition);
            }
            if !matches!(kind(batch, offset), Some(RELEASE | RENEW)) {
                history.finished.insert(offset, ());
            }
        }
    }

    pub(in crate::sim::check) fn response(&mut self, id: NodeId, conn: ConnId, frame: &Bytes, losses: &Losses) {
        let Some(correlation_id) = peek_correlation_id(frame) else { return };
        self.resets.response((id, conn, correlation_id), frame, losses);
        self.dead_letters.response((id, conn, correlation_id), frame);
        if let Some(request) = self.requests.remove(&(id, conn, correlation_id)) {
            let (lock_ms, partitions) = results(request.api_key, request.version, frame);
            self.responses.push(Response { request, lock_ms, partitions });
        }
    }

    /// Checks the responses that broker `id` has just sent.
    pub(super) fn check_responses(
        &mut self,
        (id, broker): (NodeId, &Broker),
        logs: LogContext,
        now: Time,
        found: &mut Findings,
    ) {
        for Response { request, lock_ms, partitions } in std::mem::take(&mut self.responses) {
            for (partition, data) in partitions {
                let key = (request.group.clone(), partition);
                let Some(history) = self.partitions.get_mut(&key) else { continue };
                let offsets = || data.acquired_records.iter().flat_map(|range| range.first_offset..=range.last_offset);
                history.delivered.extend(offsets());
                // If the leader epoch changed meanwhile, it is not known in which one the broker acted.
                let leader_epoch = broker.replicas().get(partition).map(|it| it.leader_epoch());
                let Some(leader_epoch) = leader_epoch.filter(|it| request.leader_epochs.get(&partition) == Some(it))
                else {
                    continue;
                };
                let completes =
                    request.completes.iter().filter(|it| it.0 == partition && data.acknowledge_error_code == 0);
                history.completed.extend(completes.map(|(_, offset)| (*offset, (leader_epoch, request.at))));
                let until = request.at.plus_ms(lock_ms);
                let hold = Hold { broker: id, leader_epoch, member: request.member.clone(), until };
                let evidence = Evidence { key: &key, history, logs, resets: &self.resets };
                let delivery =
                    Delivery { evidence, request: &request, hold: &hold, limits: Limits::of(broker, &key.0) };
                delivery.check(&data, now, found);
                let leader = self.leaders.get(&id).into_iter().flatten().find(|leader| leader.key == key);
                if let Some(state) =
                    leader.and_then(|it| it.state.as_ref()).filter(|_| data.acknowledge_error_code == 0)
                {
                    delivery.check_rejections(state, now, found);
                }
                if until > now {
                    self.check_counts(&key, &hold, &data.acquired_records, found);
                    let history = self.partitions.get_mut(&key).expect("it was found above");
                    history.holds.extend(offsets().map(|offset| (offset, hold.clone())));
                }
            }
        }
    }

    /// Checks that a response reports the delivery counts that the checker has followed on the leader.
    fn check_counts(&self, key: &ShareKey, hold: &Hold, acquired: &[AcquiredRecords], found: &mut Findings) {
        let leader = self.leaders.get(&hold.broker).into_iter().flatten().find(|leader| leader.key == *key);
        let Some(state) = leader.and_then(|leader| leader.state.as_ref()) else { return };
        for range in acquired {
            let mut records =
                (range.first_offset..=range.last_offset).map(|offset| (offset, Record::at(state, offset)));
            let is_wrong = |it: &Record| it.holder == Some(hold.member.as_str()) && it.count != range.delivery_count;
            if let Some((offset, record)) = records.find(|(_, record)| is_wrong(record)) {
                let count = range.delivery_count;
                found.add(
                    COUNT,
                    format!("offset {offset} of {} is {record}, and was reported with {count}", state.name),
                );
            }
        }
    }

    /// Ends the holds of the member that uses `conn`, whose share session may have ended.
    fn release(&mut self, id: NodeId, conn: ConnId) {
        let Some(member) = self.members.get(&(id, conn)) else { return };
        let release =
            |history: &mut History| history.holds.retain(|_, hold| hold.broker != id || hold.member != *member);
        self.partitions.values_mut().for_each(release);
    }

    pub(in crate::sim::check) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.release(id, conn);
        self.dead_letters.closed(id, conn);
        self.members.remove(&(id, conn));
        self.requests.retain(|&(node, of, _), _| (node, of) != (id, conn));
    }
}

/// One partition of a response. `hold` is the lock that the member has on the records in it.
struct Delivery<'a> {
    evidence: Evidence<'a>,
    request: &'a Request,
    hold: &'a Hold,
    limits: Limits,
}

impl Delivery<'_> {
    /// Checks that each rejected record has a dead letter, or is waiting for one in the leader's `state`.
    fn check_rejections(&self, state: &SharePartitionView, now: Time, found: &mut Findings) {
        let rejected =
            self.request.rejects.iter().filter(|it| it.0 == self.evidence.key.1 && self.limits.has_dead_letters);
        for &(_, offset) in rejected.filter(|it| Record::at(state, it.1).state.is_terminal()) {
            self.evidence.check_dead_lettered(offset..offset + 1, self.request.at, now, found);
        }
    }

    fn check(&self, data: &PartitionData, now: Time, found: &mut Findings) {
        let Self { evidence, request, hold, limits } = self;
        let (history, Hold { broker, leader_epoch, member, .. }) = (evidence.history, hold);
        if let Some(&offset) = request.foreign.get(&evidence.key.1).filter(|_| data.acknowledge_error_code == 0) {
            let detail = format!("broker {broker} let {member} acknowledge {}", evidence.describe(offset));
            found.add("only the member that holds a record can acknowledge it", detail);
        }
        found.waive(
            Exemption::OverdueLock,
            data.acknowledge_error_code == 0 && request.overdue.contains(&evidence.key.1),
        );
        let what = |offset| format!("broker {broker} delivered {} to {member}", evidence.describe(offset));
        for &AcquiredRecords { first_offset, last_offset, delivery_count } in &data.acquired_records {
            let offsets = first_offset..last_offset + 1;
            if delivery_count > limits.deliveries {
                let detail = format!("{}, attempt {delivery_count}", what(first_offset));
                found.add("a record is delivered at most as often as the limit allows", detail);
            }
            // A deposed leader does not know of its successor's acknowledgements.
            let is_known = |(epoch, at): (i32, Time)| epoch <= *leader_epoch && at < request.at;
            let completed = |from: i64| {
                let mut all = history.completed.range(from..).take_while(|(offset, _)| **offset <= last_offset);
                all.find(|(_, it)| is_known(**it)).map_or(i64::MAX, |(offset, _)| *offset)
            };
            if let Some(offset) = evidence.violation(offsets.clone(), found, completed) {
                found.add("an acknowledged record is not delivered again", what(offset));
            }
            let is_held = |other: &Hold| other.leader_epoch == *leader_epoch && other.until.min(hold.until) > now;
            let held = |from: i64| {
                let mut all = history.holds.range(from..).take_while(|(offset, _)| **offset <= last_offset);
                all.find(|(_, other)| is_held(other)).map_or(i64::MAX, |(offset, _)| *offset)
            };
            if let Some(offset) = evidence.violation(offsets, found, held) {
                let detail = format!("{}, while {} holds it", what(offset), history.holds[&offset].member);
                found.add("one member holds a record at a time", detail);
            }
        }
        // An acquired range may span offsets that compaction has removed, so only the batches in the response count.
        for header in batches(&data.records.bytes()).map_while(Result::ok).map(|batch| batch.header) {
            let (first, end) = (header.base_offset, header.next_offset());
            if limits.reads_committed
                && header.record_count > 0
                && !evidence.logs.committed.may_be_read(evidence.key.1, first)
                && data.acquired_records.iter().any(|range| range.first_offset < end && first <= range.last_offset)
                && let Some(offset) = evidence.violation(first..end, found, |from| from)
            {
                found.add("a read_committed share group receives no open or aborted transaction", what(offset));
            }
        }
    }
}
