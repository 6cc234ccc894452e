//! Turns the program's requests and their responses into events, and tracks its positions, groups and transactions.

use bytes::Bytes;
use lab_common::{
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    api::{ApiKey, Request as Api},
    batch::batches,
    consumer_group_heartbeat::ConsumerGroupHeartbeatRequest,
    consumer_protocol::{self, ConsumerProtocolAssignment},
    end_txn::EndTxnRequest,
    error::ErrorCode,
    fetch::FetchRequest,
    frame::parse_response,
    heartbeat::HeartbeatRequest,
    init_producer_id::InitProducerIdRequest,
    join_group::JoinGroupRequest,
    metadata::{MetadataRequest, MetadataResponse},
    offset_commit::OffsetCommitRequest,
    produce::ProduceRequest,
    sync_group::SyncGroupRequest,
    txn_offset_commit::TxnOffsetCommitRequest,
};

use super::{
    call::{Call, Member, Request, TopicNames, Write},
    state::{Partition, State, count, excerpt},
};
use crate::report::{Event, EventKind, Lane, Place};

#[derive(Default)]
pub(super) struct Observed {
    pub topics: TopicNames,
    /// The committed offsets by group and partition.
    pub committed: SortedMap<(String, Partition), i64>,
    /// The groups that the program has joined or committed for.
    pub groups: SortedSet<String>,
    /// The state of each transactional ID.
    pub transactions: SortedMap<String, Transaction>,
    /// How often each record was in a Fetch response.
    pub deliveries: SortedMap<usize, usize>,
    /// How the records of each `Produced` event were sent.
    pub appends: SortedMap<usize, Append>,
    /// When each API last succeeded. A fetch counts only if it returned records.
    pub succeeded_at: SortedMap<ApiKey, u64>,
    /// Whether the program has written something that the grader has not read yet.
    pub has_new_output: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// The run that initialized the ID last, and so fenced the others.
    pub run: usize,
    pub open_since: Option<u64>,
    pub has_output: bool,
    /// The input records whose output is in the open transaction.
    pub records: Vec<usize>,
    offsets: Vec<(String, Place)>,
    is_unfenced: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Append {
    pub acks: i16,
    pub has_producer_id: bool,
    pub is_transactional: bool,
}

/// How far a run has read a partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct Position {
    /// The lowest offset that it has fetched from.
    pub lowest: i64,
    /// The event of its start, or of its latest jump.
    event: Option<usize>,
    /// The offset of its latest fetch.
    pub requested: i64,
    /// The offset after the last record that it received.
    pub next: i64,
    pub is_read_committed: bool,
}

fn parse<R: Api>(request: &Request, frame: &Bytes) -> Option<R::Response> {
    parse_response::<R>(request.head.api_version, frame).ok().map(|(_, response)| response)
}

impl Observed {
    pub(crate) fn learn_topics(&mut self, metadata: &MetadataResponse) {
        let named = metadata.topics.iter().filter(|topic| !topic.topic_id.is_zero());
        self.topics.0.extend(named.filter_map(|topic| Some((topic.topic_id, topic.name.clone()?))));
    }
}

impl State {
    pub(crate) fn observe_request(&mut self, request: &Request) {
        let run = request.run;
        if let Some(known) = request.transaction().and_then(|id| self.observed.transactions.get_mut(id))
            && known.run == run
            && !matches!(request.call, Call::EndTransaction { .. })
        {
            known.open_since.get_or_insert(self.now);
        }
        match &request.call {
            Call::Produce { acks: 0, writes, .. } => writes.iter().for_each(|write| self.appended(request, write, -1)),
            Call::Fetch { positions, is_read_committed } => {
                positions.iter().for_each(|place| self.positioned(run, place, *is_read_committed));
            }
            Call::Join(member) => self.joined(run, member.clone()),
            Call::Leave { group, members, reason } => {
                let note = self
                    .may_have_missed_poll(run)
                    .then_some("A consumer that does not poll within max.poll.interval.ms leaves its group by itself.");
                self.programs.runs[run].members.retain(|member| !members.contains(&member.id));
                self.programs.runs[run].partitions.retain(|member, _| !members.contains(member));
                let because = reason.as_ref().map_or_else(String::new, |it| format!(" ({})", excerpt(it.as_bytes())));
                self.left(run, group, format!("{} left group {group}{because}.", self.instance(run)), note);
            }
            _ => {}
        }
    }

    /// Whether a run has had its partitions for as long as it may go without a poll.
    fn may_have_missed_poll(&self, run: usize) -> bool {
        let run = &self.programs.runs[run];
        let Some(assigned) = run.assigned else { return false };
        let owned_ms = (self.now - self.events[assigned].at_ms) as i64;
        // The client's timer may have started a little before the assignment arrived.
        run.members.iter().any(|member| member.max_poll_ms > 0 && owned_ms >= i64::from(member.max_poll_ms) * 9 / 10)
    }

    /// Returns whether the broker performed the request, or a part of it.
    pub(crate) fn observe_response(&mut self, request: &Request, frame: &Bytes) -> bool {
        let is_performed = self.outcome(request, frame).unwrap_or(false);
        if is_performed {
            self.observed.succeeded_at.insert(request.head.api_key, self.now);
        }
        is_performed
    }

    fn outcome(&mut self, request: &Request, frame: &Bytes) -> Option<bool> {
        let run = request.run;
        match (&request.call, request.head.api_key) {
            (Call::Produce { .. }, _) => return self.produced(request, frame),
            (Call::Fetch { .. }, _) => return self.fetched(request, frame),
            (Call::Commit { .. }, _) => return self.commit_answered(request, frame),
            (Call::EndTransaction { transactional_id, commit }, _) => {
                self.succeeded(request, parse::<EndTxnRequest>(request, frame)?.error_code, Vec::new())?;
                self.end_transaction(run, transactional_id, *commit);
            }
            (Call::InitTransactions { transactional_id }, _) => {
                if parse::<InitProducerIdRequest>(request, frame)?.error_code != 0 {
                    return None;
                }
                self.abort_transaction(
                    transactional_id,
                    &format!("{} initialized its transactional ID", self.instance(run)),
                );
                self.observed.transactions.insert(transactional_id.clone(), Transaction { run, ..Default::default() });
            }
            (Call::Join(member), ApiKey::JoinGroup) => {
                self.joined(run, Member { id: parse::<JoinGroupRequest>(request, frame)?.member_id, ..member.clone() });
            }
            (Call::Join(member), _) => {
                let response = parse::<ConsumerGroupHeartbeatRequest>(request, frame)?;
                self.check_membership(run, response.error_code);
                let id = response.member_id.unwrap_or_else(|| member.id.clone());
                self.joined(run, Member { id: id.clone(), ..member.clone() });
                let topics = response.assignment?.topic_partitions.into_iter();
                let named = topics.map(|it| (self.observed.topics.of("", it.topic_id), it.partitions)).collect();
                self.assigned(run, &member.group, &id, named);
            }
            (Call::Sync { group, member }, _) => {
                let bytes = parse::<SyncGroupRequest>(request, frame)?.assignment;
                let topics = consumer_protocol::decode::<ConsumerProtocolAssignment>(&bytes).ok()?.assigned_partitions;
                self.assigned(run, group, member, topics.into_iter().map(|it| (it.topic, it.partitions)).collect());
            }
            (_, ApiKey::Heartbeat) => self.check_membership(run, parse::<HeartbeatRequest>(request, frame)?.error_code),
            (_, ApiKey::Metadata) => self.observed.learn_topics(&parse::<MetadataRequest>(request, frame)?),
            _ => {}
        }
        Some(true)
    }

    /// Returns `None` and logs the rejection, unless `error_code` is 0.
    fn succeeded(&mut self, request: &Request, error_code: i16, records: Vec<usize>) -> Option<()> {
        let error = ErrorCode::from_code(error_code);
        if error.is_ok() {
            return Some(());
        }
        let api = request.api();
        let instance = self.instance(request.run).to_lowercase();
        let about = if records.is_empty() { String::new() } else { format!(" with {}", self.names(&records)) };
        let text = format!("Kafka rejected {instance}'s {api} request{about}: {}.", error.name());
        let cause = self.latest(|event| matches!(event.kind, EventKind::Fault | EventKind::Left));
        let to = Some(self.lane(request.run));
        self.log(Event { to, records, cause, ..Event::new(EventKind::Rejected, Lane::Kafka, error.name(), text) });
        None
    }

    /// Notes that the connection of `request` closed. `was_seen` says that the broker's response had reached the relay.
    pub(crate) fn observe_loss(&mut self, request: &Request, was_seen: bool) {
        let records = self.records_in(request.writes());
        let events = self.events.len();
        if let Some(traffic) = &mut self.traffic {
            traffic.lose_response(request, was_seen, events);
        }
        if !was_seen && !records.is_empty() {
            let text = format!("{} sent {}, and got no response.", self.instance(request.run), self.names(&records));
            let to = Some(Lane::Kafka);
            let cause = self.latest(|event| event.kind == EventKind::Fault);
            self.log(Event {
                to,
                records,
                cause,
                ..Event::new(EventKind::Rejected, self.lane(request.run), "No response", text)
            });
        }
    }

    /// Returns the input records whose output is in a Produce request.
    pub(crate) fn records_in(&self, writes: &[Write]) -> Vec<usize> {
        let records = writes.iter().flat_map(|write| &write.records);
        records.flat_map(|record| self.sources_of(record)).collect()
    }

    fn produced(&mut self, request: &Request, frame: &Bytes) -> Option<bool> {
        let mut is_appended = false;
        for topic in parse::<ProduceRequest>(request, frame)?.responses {
            let name = self.observed.topics.of(&topic.name, topic.topic_id);
            for result in topic.partition_responses {
                let is_it = |write: &&Write| write.partition.0 == name && write.partition.1 == result.index;
                let Some(write) = request.writes().iter().find(is_it) else { continue };
                if self.succeeded(request, result.error_code, self.records_in(std::slice::from_ref(write))).is_some() {
                    self.appended(request, write, result.base_offset);
                    is_appended = true;
                }
            }
        }
        Some(is_appended)
    }

    /// Logs an append at `offset`, which is -1 with `acks=0`.
    fn appended(&mut self, request: &Request, write: &Write, offset: i64) {
        let records = self.records_in(std::slice::from_ref(write));
        let at = Place::new(&write.partition, offset);
        let what = if records.is_empty() { count(write.records.len(), "record") } else { self.names(&records) };
        let what = if self.challenge.output.prefix.is_empty() { what } else { format!("the output for {what}") };
        let instance = self.instance(request.run);
        let name = at.name();
        let within = if request.transaction().is_some() { " in a transaction" } else { "" };
        let text = match offset {
            -1 => format!("{instance} sent {what} to {name}."),
            _ => format!("{instance} wrote {what} to {name}{within}, from offset {offset}."),
        };
        if let Some(open) = request.transaction().and_then(|id| self.observed.transactions.get_mut(id)) {
            open.has_output = true;
            open.records.extend(&records);
        }
        let cause = self.origin(request.run, &records);
        let event = Event::new(EventKind::Produced, self.lane(request.run), "Produce", text);
        let event = self.log(Event { to: Some(Lane::Kafka), records, at: Some(at), cause, ..event });
        let acks = request.acks().unwrap_or_default();
        let is_transactional = request.transaction().is_some();
        let append = Append { acks, has_producer_id: write.sequence.is_some(), is_transactional };
        if let Some(event) = event {
            self.observed.appends.insert(event, append);
        }
        self.observed.has_new_output = true;
        if let Some(traffic) = &mut self.traffic {
            traffic.acknowledge(write, offset, event, self.now);
            self.programs.idle_exits = 0;
        }
    }

    /// Returns the event that gave `run` the first of `records`: a fetch, or else its start.
    pub(super) fn origin(&self, run: usize, records: &[usize]) -> Option<usize> {
        let lane = self.lane(run);
        let has_it = |event: &Event| {
            event.kind == EventKind::Fetched && event.to == Some(lane) && event.records.contains(&records[0])
        };
        records.first().and_then(|_| self.latest(has_it)).or(self.programs.runs[run].started)
    }

    /// Logs where a run starts to read a partition, and any later jump.
    fn positioned(&mut self, run: usize, at: &Place, is_read_committed: bool) {
        let partition = at.partition();
        let offset = at.offset;
        let old = self.programs.runs[run].positions.get(&partition).copied();
        let (lowest, event) = old.map_or((offset, None), |old| (old.lowest.min(offset), old.event));
        let new = Position { lowest, event, requested: offset, next: offset, is_read_committed };
        self.programs.runs[run].positions.insert(partition.clone(), new);
        if old.is_some_and(|old| old.next == offset) {
            return;
        }
        let committed = self.observed.committed.iter().find(|((_, it), _)| *it == partition).map(|(_, offset)| *offset);
        let text = format!("{} started to read {} at offset {offset}.", self.instance(run), at.name());
        let is_commit = |event: &Event| event.kind == EventKind::Committed && event.at.as_ref() == Some(at);
        let cause = self.latest(is_commit).or(self.programs.runs[run].assigned).or(self.programs.runs[run].started);
        let event = Event::new(EventKind::Position, Lane::Kafka, format!("Start at {offset}"), text);
        let event = self.log(Event { to: Some(self.lane(run)), at: Some(at.clone()), cause, ..event });
        self.programs.runs[run].positions.insert(partition, Position { event, ..new });
        match committed {
            Some(committed) if committed == offset => self.note(event, "A consumer resumes at the committed offset."),
            Some(committed) => self.note(event, format!("The committed offset was {committed}.")),
            None => self.note(event, "Without a committed offset, auto.offset.reset decides where a consumer starts."),
        }
    }

    fn fetched(&mut self, request: &Request, frame: &Bytes) -> Option<bool> {
        let run = request.run;
        let mut has_records = false;
        for topic in parse::<FetchRequest>(request, frame)?.responses {
            for data in topic.partitions {
                let partition = (self.observed.topics.of(&topic.topic, topic.topic_id), data.partition_index);
                let end = batches(&data.records.bytes()).flatten().last().map(|batch| batch.header.next_offset());
                let position = self.programs.runs[run].positions.get_mut(&partition);
                let Some((position, end)) = position.zip(end).filter(|(it, end)| it.requested < *end) else { continue };
                position.next = end;
                let position = *position;
                self.delivered(run, &partition, position);
                has_records = true;
            }
        }
        Some(has_records)
    }

    fn delivered(&mut self, run: usize, partition: &Partition, position: Position) {
        let at = Place::new(partition, position.requested);
        let last = position.next - 1;
        let known = self.by_place.get(partition).into_iter().flat_map(|it| it.range(at.offset..=last));
        let records: Vec<usize> = known.map(|(_, record)| *record).collect();
        records.iter().for_each(|record| *self.observed.deliveries.entry(*record).or_default() += 1);
        let offsets =
            if at.offset == last { format!("offset {last}") } else { format!("offsets {} to {last}", at.offset) };
        let text = format!("{} fetched {offsets} of {}.", self.instance(run), at.name());
        let to = Some(self.lane(run));
        let cause = position.event;
        if let Some(traffic) = &mut self.traffic {
            traffic.fetch(partition, position.requested..position.next, self.now);
        }
        let event = self.log(Event {
            to,
            records,
            at: Some(at),
            cause,
            ..Event::new(EventKind::Fetched, Lane::Kafka, "Fetch", text)
        });
        if self.challenge.input.aborted > 0 && !position.is_read_committed {
            self.note(event, "With isolation.level=read_uncommitted, a consumer also returns aborted records.");
        }
    }

    fn commit_answered(&mut self, request: &Request, frame: &Bytes) -> Option<bool> {
        let Call::Commit { group, offsets, transactional_id, has_generation } = &request.call else { return None };
        let error_code = match transactional_id {
            None => {
                let topics = parse::<OffsetCommitRequest>(request, frame)?.topics.into_iter();
                topics.flat_map(|it| it.partitions).map(|it| it.error_code).find(|code| *code != 0)
            }
            Some(_) => {
                let topics = parse::<TxnOffsetCommitRequest>(request, frame)?.topics.into_iter();
                topics.flat_map(|it| it.partitions).map(|it| it.error_code).find(|code| *code != 0)
            }
        };
        self.observed.groups.insert(group.clone());
        self.succeeded(request, error_code.unwrap_or(0), Vec::new())?;
        if let Some(traffic) = &mut self.traffic {
            traffic.reset_leaves(group);
        }
        match transactional_id.as_ref().and_then(|id| self.observed.transactions.get_mut(id)) {
            Some(open) => {
                open.offsets.extend(offsets.iter().map(|offset| (group.clone(), offset.clone())));
                open.is_unfenced |= !has_generation;
            }
            None => offsets.iter().for_each(|offset| self.committed(request.run, group, offset, None)),
        }
        Some(true)
    }

    /// Logs that an offset commit took effect, by itself or with the transaction that ended in the event `transaction`.
    fn committed(&mut self, run: usize, group: &str, at: &Place, transaction: Option<usize>) {
        let previous = self.observed.committed.insert((group.into(), at.partition()), at.offset);
        if previous == Some(at.offset) {
            return;
        }
        let range = previous.unwrap_or(0).min(at.offset)..at.offset;
        let records = self.by_place.get(&at.partition()).into_iter().flat_map(|it| it.range(range.clone()));
        let records: Vec<usize> = records.map(|(_, record)| *record).collect();
        let within = if transaction.is_some() { " with the transaction" } else { "" };
        let text = format!("{} committed offset {} of {}{within}.", self.instance(run), at.offset, at.name());
        let cause = transaction.or_else(|| self.origin(run, &records));
        let event = Event::new(EventKind::Committed, self.lane(run), format!("Offset commit {}", at.offset), text);
        let event = self.log(Event { to: Some(Lane::Kafka), records, at: Some(at.clone()), cause, ..event });
        self.note(event, "A committed offset names the next record to read.");
        if let Some(traffic) = &mut self.traffic {
            traffic.commit(previous, at, event, self.now);
            self.programs.idle_exits = 0;
        }
    }

    fn end_transaction(&mut self, run: usize, id: &str, commit: bool) {
        let known =
            self.observed.transactions.get_mut(id).filter(|known| known.run == run && known.open_since.is_some());
        let Some(known) = known else { return };
        let ended = std::mem::replace(known, Transaction { run, ..Default::default() });
        let (kind, label, verb) = if commit {
            (EventKind::Transaction, "Commit", "committed")
        } else {
            (EventKind::Aborted, "Abort", "aborted")
        };
        let text = format!("{} {verb} its transaction.", self.instance(run));
        let lane = self.lane(run);
        let cause = self.latest(|event| event.kind == EventKind::Produced && event.lane == lane);
        let event = Event::new(kind, lane, format!("{label} transaction"), text);
        let event = self.log(Event { to: Some(Lane::Kafka), records: ended.records, cause, ..event });
        if commit && ended.offsets.is_empty() {
            self.note(event, "The transaction did not include the consumer's offsets.");
        } else if commit && ended.is_unfenced {
            self.note(event, "Its offsets carried no group generation, so the group could not fence it (KIP-447).");
        }
        if commit {
            for (group, at) in &ended.offsets {
                self.committed(run, group, at, event);
            }
        }
        self.observed.has_new_output = true;
    }

    /// Logs that Kafka aborted the open transaction of `id`, if there is one, because of `reason`.
    pub(crate) fn abort_transaction(&mut self, id: &str, reason: &str) {
        let Some(open) = self.observed.transactions.remove(id).filter(|it| it.open_since.is_some()) else { return };
        let text = format!("{reason}, so Kafka aborted the open transaction of {}.", excerpt(id.as_bytes()));
        let cause = self.programs.runs[open.run].ended;
        self.log(Event {
            records: open.records,
            cause,
            ..Event::new(EventKind::Aborted, Lane::Kafka, "Abort transaction", text)
        });
        self.observed.has_new_output = true;
    }

    fn joined(&mut self, run: usize, member: Member) {
        self.observed.groups.insert(member.group.clone());
        let members = &mut self.programs.runs[run].members;
        let is_new = members.iter().all(|known| known.id != member.id);
        if is_new && (!member.id.is_empty() || member.instance_id.is_some()) {
            members.push(member);
        }
    }

    fn assigned(&mut self, run: usize, group: &str, member: &str, topics: Vec<(String, Vec<i32>)>) {
        let names =
            topics.iter().flat_map(|(topic, partitions)| partitions.iter().map(move |it| format!("{topic}-{it}")));
        let mut names: Vec<String> = names.collect();
        names.order_by(Ord::cmp);
        let list = if (1..=6).contains(&names.len()) { names.join(", ") } else { count(names.len(), "partition") };
        let text = format!("Group {group} assigned {list} to {}.", self.instance(run).to_lowercase());
        let cause = self.latest(|event| matches!(event.kind, EventKind::Started | EventKind::Left));
        let event = Event::new(EventKind::Assigned, Lane::Kafka, count(names.len(), "partition"), text);
        self.programs.runs[run].assigned = self.log(Event { to: Some(self.lane(run)), cause, ..event });
        let partitions = topics.iter().flat_map(|(topic, indexes)| indexes.iter().map(|index| (topic.clone(), *index)));
        self.programs.runs[run].partitions.insert(member.into(), partitions.collect());
    }

    fn check_membership(&mut self, run: usize, error_code: i16) {
        let error = ErrorCode::from_code(error_code);
        if matches!(error, ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch)
            && let Some(group) = self.programs.runs[run].members.first().map(|member| member.group.clone())
        {
            self.left(
                run,
                &group,
                format!("{} was no longer a member of its group: {}.", self.instance(run), error.name()),
                Some("A member that does not send heartbeats, or does not rejoin in time, is removed from its group."),
            );
        }
    }

    fn left(&mut self, run: usize, group: &str, text: String, note: Option<&str>) {
        let is_stopping = self.programs.runs[run].is_stopping;
        let cause = self.programs.runs[run].ended;
        let event = self.log(Event {
            to: Some(Lane::Kafka),
            cause,
            ..Event::new(EventKind::Left, self.lane(run), "Left the group", text)
        });
        if !is_stopping {
            if let Some(note) = note {
                self.note(event, note);
            }
            if let Some(traffic) = &mut self.traffic {
                traffic.leave(group, run, event);
            }
        }
    }
}
