//! StreamsGroupHeartbeat: a stream thread joins, reports its tasks, receives its assignment or leaves (KIP-1071;
//! `GroupMetadataManager.streamsGroupHeartbeat`).

use std::sync::Arc;

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    error::ErrorCode,
    streams_group_heartbeat::{
        Status, StatusCode, StreamsGroupHeartbeatRequest as Request, StreamsGroupHeartbeatResponse as Response,
        TaskOffset, Topology,
    },
};
use lab_runtime::{
    trace::GroupEvent,
    view::{GroupType, TaskId},
};

use super::{
    EpochInputs, StreamsMember, StreamsTransient,
    assignor::{self, Thread},
    from_lists, is_within, malformed, sorted, to_lists,
    topics::{Configured, status},
};
use crate::group::{
    Caller, Continuation, Env, GroupResponse, Shard,
    classic::State,
    delete_groups::group_tombstone,
    modern::{Change, GroupError, Member, ModernGroup, Subscription, Units, draft::Draft, requests::check},
    record::GroupRecord,
    timer::GroupTimerKind,
};

/// The first version whose response may have the status MISSING_CLIENT_TAGS.
const MISSING_TAGS_SINCE: i16 = 1;

// The assignor's settings, which are the group configs without the prefix `streams.`.
const STANDBY_REPLICAS: &str = "num.standby.replicas";
const RACK_AWARE_TAGS: &str = "rack.aware.assignment.tags";

impl Shard {
    pub(super) fn streams_heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &Request,
    ) -> Result<(), GroupError> {
        // The draft borrows the group, so the part that is not stored is changed outside it. As in Kafka, the heartbeat
        // that creates the group leaves nothing in that part.
        let group = self.modern.get_mut(&request.group_id);
        let mut transient = group.map(|group| std::mem::take(&mut group.transient.streams)).unwrap_or_default();
        let result = match request.member_epoch {
            ..0 => self.leave_streams_group(env, request, &mut transient),
            _ => self.stay_in_streams_group(env, caller, request, &mut transient),
        };
        if let Some(group) = self.modern.get_mut(&request.group_id) {
            group.transient.streams = transient;
        }
        let (records, response) = result?;
        env.append(records, Continuation::Answer(caller.reply.clone(), response));
        Ok(())
    }

    fn leave_streams_group(
        &mut self,
        env: &Env,
        request: &Request,
        transient: &mut StreamsTransient,
    ) -> Result<(Vec<GroupRecord>, GroupResponse), GroupError> {
        let mut draft = self.draft(&request.group_id, GroupType::Streams)?;
        let member_id = request.member_id.clone();
        let member_epoch = request.member_epoch;
        // A thread that failed may already have been removed, so its request counts even if it is unknown. If the
        // group is empty, the next members receive it (`GroupMetadataManager.streamsGroupLeave`).
        if request.shutdown_application {
            transient.shutdown_by.get_or_insert_with(|| member_id.clone());
        }
        draft.leave(env, &member_id, request.instance_id.as_deref(), member_epoch)?;
        let response = Response { member_id, member_epoch, ..Default::default() };
        Ok((draft.records, GroupResponse::StreamsHeartbeat(response, Vec::new())))
    }

    fn stay_in_streams_group(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &Request,
        transient: &mut StreamsTransient,
    ) -> Result<(Vec<GroupRecord>, GroupResponse), GroupError> {
        let id = request.group_id.as_str();
        let is_joining = request.member_epoch == 0;
        let exists = self.has_group(id);
        let new = |records| Draft::creating(ModernGroup::new(id, GroupType::Streams), records);
        let mut draft = match self.groups.get(id) {
            Some(classic) if is_joining && classic.is_in(State::Empty) => new(vec![group_tombstone(id)]),
            _ if exists => self.draft(id, GroupType::Streams)?,
            _ if is_joining => new(Vec::new()),
            _ => return Err(GroupError::new(ErrorCode::GroupIdNotFound, format!("Streams group {id} not found."))),
        };
        let mut response = draft.streams_heartbeat(env, caller, request, transient)?;
        if exists {
            response.endpoint_information_epoch = transient.endpoint_epoch;
        }
        let missing = transient.configured.as_ref().map(|it| it.missing.clone()).unwrap_or_default();
        Ok((draft.records, GroupResponse::StreamsHeartbeat(response, missing)))
    }
}

impl Draft<'_> {
    fn streams_heartbeat(
        &mut self,
        env: &mut Env,
        caller: &Caller,
        request: &Request,
        transient: &mut StreamsTransient,
    ) -> Result<Response, GroupError> {
        let id = request.member_id.as_str();
        let instance_id = request.instance_id.as_deref();
        let was_empty = self.group.is_empty();
        if request.member_epoch == 0 && instance_id.and_then(|it| self.group.static_member(it)).is_none() {
            let max = env.config.static_value("group.streams.max.size").and_then(|max| max.trim().parse().ok());
            self.check_size(id, max.unwrap_or(i32::MAX))?;
        }
        let lists = [&request.active_tasks, &request.standby_tasks, &request.warmup_tasks];
        let lists = lists.map(|list| list.as_deref().unwrap_or_default());
        let owned: Option<Units> = request.active_tasks.is_some().then(|| from_lists(lists));
        self.admit(id, instance_id, request.member_epoch, |assigned| owned.is_some() && is_within(lists, assigned))?;
        malformed::check_client_tags(request.client_tags.as_deref().unwrap_or_default())?;
        let before = self.group.members.get(id).map(|member| (**member).clone()).unwrap_or_default();
        let known = self.group.topology().cloned();

        let why = self.update_streams_member(caller, request);
        let configured = self.configure(env, request.topology.as_ref(), transient)?;
        lists.into_iter().flatten().try_for_each(|tasks| configured.check_tasks(tasks))?;
        transient.report_offsets(request)?;
        self.update_streams_epoch(env, why, &configured);
        let delay_ms = was_empty.then(|| self.group.config(env, "streams.initial.rebalance.delay.ms")).flatten();
        let timer = self.group.timer(GroupTimerKind::InitialDelay);
        if let Some(delay_ms) = delay_ms.filter(|&ms| ms > 0 && !env.has_timer(&timer)) {
            env.set_timer(timer, delay_ms);
        }
        let delay = self.assign_tasks(env, transient);
        if !self.group.members[id].current.is_reconciled_to(self.group.assignment_epoch) {
            lists.into_iter().try_for_each(malformed::check_owned_tasks)?;
        }
        self.reconcile_tasks(env, id, owned.as_ref(), &before.subscription.streams.process_id);
        self.group.assert_heartbeat(known.as_deref(), &configured, delay.is_some());
        self.group.refresh_session(env, id);
        if request.shutdown_application {
            transient.shutdown_by.get_or_insert_with(|| id.to_owned());
        }
        let status = Some(self.group.statuses(caller.reply.version, id, delay, transient));
        Ok(Response { status, ..self.group.streams_response(env, request, &before, owned.as_ref(), transient) })
    }

    /// Stores the member's metadata. Returns why the group epoch must be bumped, if it must.
    fn update_streams_member(&mut self, caller: &Caller, request: &Request) -> Option<&'static str> {
        let id = request.member_id.as_str();
        let old = self.subscription(&request.member_id);
        let tags = request.client_tags.as_ref().map(|tags| tags.iter().map(|it| (it.key.clone(), it.value.clone())));
        let streams = StreamsMember {
            topology_epoch: request.topology.as_ref().map_or(old.streams.topology_epoch, |topology| topology.epoch),
            process_id: request.process_id.as_ref().unwrap_or(&old.streams.process_id).clone(),
            endpoint: request.user_endpoint.clone().or(old
                .streams
                .endpoint
                .clone()
                .filter(|_| request.member_epoch != 0)),
            tags: tags.map_or_else(|| old.streams.tags.clone(), Iterator::collect),
        };
        let new = Subscription {
            instance_id: request.instance_id.clone().or(old.instance_id.clone()),
            rack_id: request.rack_id.clone().or(old.rack_id.clone()),
            client_id: caller.reply.client_id.clone().unwrap_or_default(),
            client_host: caller.host.clone(),
            rebalance_timeout_ms: Some(request.rebalance_timeout_ms)
                .filter(|&ms| ms != -1)
                .unwrap_or(old.rebalance_timeout_ms),
            streams,
            ..Subscription::default()
        };
        // A static member may return on another host without a rebalance.
        let moved = StreamsMember { endpoint: new.streams.endpoint.clone(), ..old.streams.clone() };
        let has_changed = match request.instance_id {
            Some(_) => new.streams != moved || new.rack_id != old.rack_id,
            None => new != old,
        };
        let is_new = !self.group.members.contains_key(id);
        self.subscribe(id, new);
        if is_new { Some("a member joined") } else { has_changed.then_some("a member's metadata changed") }
    }

    /// Stores the first member's topology, checks that of a later member, and matches the group's with the topics.
    fn configure(
        &mut self,
        env: &Env,
        sent: Option<&Topology>,
        transient: &mut StreamsTransient,
    ) -> Result<Arc<Configured>, GroupError> {
        sent.map_or(Ok(()), malformed::check_topology)?;
        match (sent.cloned().map(sorted), self.group.topology()) {
            (Some(sent), None) => self.write(Change::Topology(Some(sent))),
            (Some(sent), Some(known)) => {
                check(sent.epoch < known.epoch || sent == *known, "Topology updates are not supported yet.")?;
            }
            (None, Some(_)) => {}
            // Only a loss of records can cause this. The member sends the topology when it rejoins.
            (None, None) => return Err(GroupError::new(ErrorCode::FencedMemberEpoch, "The group has no topology.")),
        }
        let hash = self.group.hash_topics(env);
        let configured = match transient.configured.take().filter(|known| known.metadata_hash == hash) {
            Some(known) => known,
            None => Arc::new(Configured::new(self.group.subtopologies(), env.image, hash)?),
        };
        Ok(Arc::clone(transient.configured.insert(configured)))
    }

    /// Bumps the group epoch for the reason `why`, or else if the topics or the assignor's settings have changed.
    fn update_streams_epoch(&mut self, env: &Env, why: Option<&str>, configured: &Configured) {
        let Some(state) = self.group.streams_state() else { return };
        let setting = |key: &str| {
            let value: String = self.group.config(env, &format!("streams.{key}"))?;
            let value = value.split(',').map(str::trim).collect::<Vec<_>>().join(",");
            (!value.is_empty()).then(|| (key.to_owned(), value))
        };
        let inputs = EpochInputs {
            validated_topology_epoch: state.topology.as_ref().filter(|_| configured.is_ready()).map(|it| it.epoch),
            configs: [STANDBY_REPLICAS, RACK_AWARE_TAGS].into_iter().filter_map(setting).collect(),
        };
        let have_topics_changed = configured.metadata_hash != self.group.metadata_hash
            || inputs.validated_topology_epoch != state.inputs.validated_topology_epoch;
        let why = why.or(have_topics_changed.then_some("its topics changed"));
        let Some(why) = why.or((inputs != state.inputs).then_some("its assignment configs changed")) else { return };
        let is_first = self.group.members.len() == 1;
        self.bump_streams_epoch(configured.metadata_hash, inputs, why);
        if let Some(problem) = configured.problem.as_ref().filter(|_| is_first || have_topics_changed) {
            self.note(GroupEvent::NotReady { group: self.group.id.clone(), why: problem.status_detail.clone() });
        }
    }

    fn bump_streams_epoch(&mut self, metadata_hash: i64, inputs: EpochInputs, why: &str) {
        let epoch = self.group.epoch.saturating_add(1);
        self.write(Change::StreamsEpoch(epoch, metadata_hash, inputs));
        self.note(GroupEvent::EpochBumped { group: self.group.id.clone(), epoch, why: why.to_owned() });
    }

    /// Bumps the group epoch after a member was removed. The next heartbeat checks the topics.
    pub(in crate::group::modern) fn streams_member_left(&mut self, why: &str) {
        let inputs = self.group.streams_state().map(|state| state.inputs.clone()).unwrap_or_default();
        self.bump_streams_epoch(self.group.metadata_hash, inputs, why);
    }

    /// Computes a new target assignment if the group epoch has advanced. Returns the setting that delays it, if any.
    pub(in crate::group::modern) fn assign_tasks(
        &mut self,
        env: &Env,
        transient: &StreamsTransient,
    ) -> Option<&'static str> {
        let group = &*self.group;
        if env.has_timer(&group.timer(GroupTimerKind::InitialDelay)) {
            return Some("initial rebalance delay");
        } else if group.assignment_epoch >= group.epoch {
            return None;
        } else if group.is_in_assignment_interval(env) {
            return Some("assignment interval");
        }
        let configured = transient.configured.as_ref()?;
        let state = group.streams_state()?;
        let threads: Vec<Thread> = (group.members.iter())
            .map(|(id, member)| Thread {
                process: &member.subscription.streams.process_id,
                assigned: &member.current.assigned,
                offsets: transient.task_offsets.get(id).map(|offsets| &offsets.restored),
            })
            .collect();
        let standbys = state.inputs.configs.get(STANDBY_REPLICAS).and_then(|count| count.parse().ok()).unwrap_or(0);
        let targets = assignor::assign(&threads, &configured.tasks, standbys);
        self.set_targets(env, targets);
        None
    }
}

impl ModernGroup {
    fn streams_response(
        &self,
        env: &Env,
        request: &Request,
        before: &Member,
        owned: Option<&Units>,
        transient: &mut StreamsTransient,
    ) -> Response {
        let member = &self.members[&request.member_id];
        let has_new_tasks = member.current.assigned != before.current.assigned;
        let endpoint = &member.subscription.streams.endpoint;
        if *endpoint != before.subscription.streams.endpoint || (has_new_tasks && endpoint.is_some()) {
            transient.endpoint_epoch = transient.endpoint_epoch.wrapping_add(1);
        }
        // Kafka 4.4.0 sends an assignment only once, so a member that lost the response never runs its new tasks.
        let may_have_missed = owned.is_some_and(|owned| !owned.iter().eq(member.current.assigned.keys()));
        let [active_tasks, standby_tasks, warmup_tasks] =
            match request.member_epoch == 0 || has_new_tasks || may_have_missed {
                true => to_lists(member.current.assigned.keys()).map(Some),
                false => Default::default(),
            };
        Response {
            member_id: request.member_id.clone(),
            member_epoch: member.current.epoch,
            heartbeat_interval_ms: self.heartbeat_interval_ms(env),
            task_offset_interval_ms: self.config(env, "streams.task.offset.interval.ms").unwrap_or(60_000),
            acceptable_recovery_lag: self.config(env, "streams.acceptable.recovery.lag").unwrap_or(10_000),
            active_tasks,
            standby_tasks,
            warmup_tasks,
            partitions_by_user_endpoint: (transient.endpoint_epoch != request.endpoint_information_epoch)
                .then(|| self.endpoints(env.image, &request.member_id)),
            ..Default::default()
        }
    }

    /// Returns the conditions of which the member `id` must know. `delay` is the setting that delays the assignment.
    fn statuses(&self, version: i16, id: &str, delay: Option<&str>, transient: &StreamsTransient) -> Vec<Status> {
        let mut all = Vec::new();
        let member = &self.members[id].subscription.streams;
        if let Some(topology) = self.topology().filter(|topology| member.topology_epoch < topology.epoch) {
            let own = member.topology_epoch;
            let known = topology.epoch;
            let detail = format!("The member's topology epoch {own} is behind the group's topology epoch {known}.");
            all.push(status(StatusCode::StaleTopology, detail));
        }
        if let Some(setting) = delay {
            all.push(status(
                StatusCode::AssignmentDelayed,
                format!("Assignment delayed due to the configured {setting}."),
            ));
        }
        all.extend(transient.configured.as_ref().and_then(|configured| configured.problem.clone()));
        if let Some(by) = &transient.shutdown_by {
            let detail = format!(
                "Streams group member {by} encountered a fatal error and requested a shutdown for the entire application."
            );
            all.push(status(StatusCode::ShutdownApplication, detail));
        }
        let required = self.streams_state().and_then(|state| state.inputs.configs.get(RACK_AWARE_TAGS));
        let missing: Vec<&str> = required
            .into_iter()
            .flat_map(|tags| tags.split(','))
            .filter(|tag| !member.tags.contains_key(*tag))
            .collect();
        if version >= MISSING_TAGS_SINCE && !missing.is_empty() {
            let detail = format!(
                "Missing required client tags for rack-aware standby assignment: [{}]. Configure them via \
                 'client.tag.<tagKey>' in your Streams config.",
                missing.join(", ")
            );
            all.push(status(StatusCode::MissingClientTags, detail));
        }
        all
    }
}

impl StreamsTransient {
    /// Keeps the task offsets that a heartbeat reports. A null list is unchanged (`MemberTaskOffsets`).
    fn report_offsets(&mut self, request: &Request) -> Result<(), GroupError> {
        let restored = request.task_offsets.as_deref().map(by_task).transpose()?;
        let end = request.task_end_offsets.as_deref().map(by_task).transpose()?;
        if restored.is_some() || end.is_some() {
            let known = self.task_offsets.entry(request.member_id.clone()).or_default();
            known.restored = restored.unwrap_or_else(|| std::mem::take(&mut known.restored));
            known.end = end.unwrap_or_else(|| std::mem::take(&mut known.end));
        }
        Ok(())
    }
}

fn by_task(offsets: &[TaskOffset]) -> Result<SortedMap<TaskId, i64>, GroupError> {
    let mut map = SortedMap::new();
    for TaskOffset { subtopology_id: id, partition, offset } in offsets {
        if map.insert(TaskId { subtopology: id.clone(), partition: *partition }, *offset).is_some() {
            let message =
                format!("Task offsets contain a duplicate entry for subtopology {id} and partition {partition}.");
            return Err(GroupError::new(ErrorCode::InvalidRequest, message));
        }
    }
    Ok(map)
}
