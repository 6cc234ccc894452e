//! Creates, resets and deletes a share group's state in the share coordinator (KIP-932;
//! `GroupCoordinatorService.alterShareGroupOffsets`, `deleteShareGroupOffsets`, `deleteShareGroups`).
//!
//! Each change has three steps, so that it can be resumed after a failure: record the intent in `__consumer_offsets`,
//! call the share coordinator, and record the result.

use lab_common::{id::Uuid, sorted::SortedMap};
use lab_protocol::wire::{
    alter_share_group_offsets::{AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse},
    delete_groups::DeletableGroupResult,
    delete_share_group_offsets::DeleteShareGroupOffsetsResponse,
    error::ErrorCode,
};
use lab_runtime::{reply::Reply, view::GroupType};

use super::{Change, GroupError, Partitions, ShareTopics, draft::Draft, of_topic};
use crate::{
    group::{Continuation, Effect, Env, Part, Shard},
    replica::PartitionKey,
    share::state::{StateOperation, StateResult},
};

/// The operations that the group coordinator asks the share coordinator to perform for one group.
#[derive(Clone, Debug)]
pub struct StateCall {
    pub(crate) group: String,
    pub(crate) operations: Vec<(PartitionKey, StateOperation)>,
    pub(crate) then: StateThen,
}

/// The step that follows a [`StateCall`].
#[derive(Clone, Debug)]
pub(crate) enum StateThen {
    /// Mark the partitions as initialized, and respond to AlterShareGroupOffsets if that was the cause.
    Initialized(Option<(Reply, AlterShareGroupOffsetsResponse)>),
    OffsetsDeleted(Reply, DeleteShareGroupOffsetsResponse),
    /// Delete the group, and add the result to the DeleteGroups response `gather`.
    GroupDeleted {
        gather: u64,
    },
}

impl StateThen {
    /// Returns the continuation that responds to the waiting client, if any.
    pub(in crate::group) fn respond(self, group: &str) -> Continuation {
        match self {
            Self::Initialized(None) => Continuation::Nothing,
            Self::Initialized(Some((reply, response))) => Continuation::Answer(reply, response.into()),
            Self::OffsetsDeleted(reply, response) => Continuation::Answer(reply, response.into()),
            Self::GroupDeleted { gather } => {
                let part = Part::Deleted(vec![DeletableGroupResult {
                    group_id: group.to_owned(),
                    error_code: 0,
                    error_message: None,
                }]);
                Continuation::Part { gather, part }
            }
        }
    }
}

impl Shard {
    /// Sets the start offsets of the partitions that have no error in `response`, which mirrors `request`.
    pub(super) fn alter_share_offsets(
        &mut self,
        env: &mut Env,
        reply: &Reply,
        request: &AlterShareGroupOffsetsRequest,
        response: AlterShareGroupOffsetsResponse,
    ) -> Result<(), GroupError> {
        let mut draft = self.share_group_or_new(&request.group_id)?;
        if !draft.group.is_empty() {
            return Err(ErrorCode::NonEmptyGroup.into());
        }
        let mut operations = SortedMap::new();
        for (topic, result) in request.topics.iter().zip(&response.responses) {
            for (part, _) in
                topic.partitions.iter().zip(&result.partitions).filter(|(_, result)| result.error_code == 0)
            {
                let operation =
                    StateOperation::Initialize { state_epoch: draft.group.epoch, start_offset: part.start_offset };
                operations
                    .insert(PartitionKey { topic_id: result.topic_id, partition: part.partition_index }, operation);
            }
        }
        if operations.is_empty() {
            env.append(Vec::new(), Continuation::Answer(reply.clone(), response.into()));
            return Ok(());
        }
        draft.mark_initializing(env, &operations.keys().copied().collect());
        draft.call(env, operations.into_iter().collect(), StateThen::Initialized(Some((reply.clone(), response))));
        Ok(())
    }

    /// Deletes the state for the topics that have no error in `response`.
    pub(super) fn delete_share_offsets(
        &mut self,
        env: &mut Env,
        reply: &Reply,
        group_id: &str,
        mut response: DeleteShareGroupOffsetsResponse,
    ) -> Result<(), GroupError> {
        let draft = self.draft(group_id, GroupType::Share)?;
        if !draft.group.is_empty() {
            return Err(GroupError::new(ErrorCode::NonEmptyGroup, ErrorCode::NonEmptyGroup.message()));
        }
        let state = draft.group.share_state();
        let mut topics = Vec::new();
        for topic in response.responses.iter_mut().filter(|topic| topic.error_code == 0) {
            if state.deleting.contains(&topic.topic_id)
                || state.initialized.range(of_topic(topic.topic_id)).next().is_some()
            {
                topics.push(topic.topic_id);
            } else {
                topic.topic_id = Uuid::ZERO;
                topic.error_code = ErrorCode::UnknownTopicOrPartition.code();
                topic.error_message = Some("There is no offset information to delete.".into());
            }
        }
        draft.delete_state(env, &topics, StateThen::OffsetsDeleted(reply.clone(), response));
        Ok(())
    }

    /// Starts to delete `group_id` if it is an empty share group, and returns whether it is one.
    pub(in crate::group) fn delete_share_group(&mut self, env: &mut Env, group_id: &str, gather: u64) -> bool {
        let Some(group) = self.modern.get_mut(group_id).filter(|group| group.is_share() && group.is_empty()) else {
            return false;
        };
        let topics: Vec<Uuid> = group.share_state().names.keys().copied().collect();
        Draft::of(group).delete_state(env, &topics, StateThen::GroupDeleted { gather });
        true
    }

    /// Passes a call to the broker, now that its intent is committed.
    pub(in crate::group) fn send_state_call(&mut self, env: &mut Env, call: StateCall) {
        if let (Some(group), StateThen::Initialized(_)) = (self.modern.get_mut(&call.group), &call.then) {
            group.transient.initializing_since_ms = Some(env.ctx.now.wall_ms);
        }
        env.emit(Effect::ShareState(Box::new(call)));
    }

    /// Records the `results` of a call to the share coordinator, and responds to the waiting client.
    pub(super) fn state_call_done(
        &mut self,
        env: &mut Env,
        group_id: &str,
        mut then: StateThen,
        results: &[(PartitionKey, StateResult)],
    ) {
        let Ok(mut draft) = self.draft(group_id, GroupType::Share) else {
            return env.append(Vec::new(), then.respond(group_id).with_error(ErrorCode::GroupIdNotFound));
        };
        let error_in = |topic: Uuid| {
            results.iter().find_map(|(key, result)| result.as_ref().err().filter(|_| key.topic_id == topic))
        };
        let first_error = results.iter().find_map(|(_, result)| Some(result.as_ref().err()?.code));
        let mut state = draft.group.share_state().clone();
        let mut error = None;
        match &mut then {
            StateThen::Initialized(_) => {
                for (key, result) in results {
                    // A partition that is no longer initializing was deleted meanwhile.
                    if state.initializing.remove(key) && result.is_ok() {
                        state.initialized.insert(*key);
                    }
                }
                error = first_error;
            }
            StateThen::OffsetsDeleted(_, response) => {
                for topic in response.responses.iter_mut().filter(|topic| topic.error_code == 0) {
                    match error_in(topic.topic_id) {
                        Some(error) => {
                            topic.error_code = error.code.code();
                            topic.error_message = error.message.clone();
                        }
                        None => drop(state.deleting.remove(&topic.topic_id)),
                    }
                }
            }
            StateThen::GroupDeleted { .. } => {
                error = first_error.or((!draft.group.is_empty()).then_some(ErrorCode::NonEmptyGroup));
                if error.is_none() {
                    draft.records = draft.group.tombstones();
                }
            }
        }
        draft.set_share_state(state);
        let outcome = then.respond(group_id);
        env.append(
            draft.records,
            match error {
                Some(error) => outcome.with_error(error),
                None => outcome,
            },
        );
    }

    /// Forgets deleted topics. Each share coordinator deletes their state by itself.
    pub(in crate::group) fn share_topics_deleted(&mut self, env: &mut Env, deleted: &[(String, Uuid)]) {
        let is_deleted = |id: &Uuid| deleted.iter().any(|(_, gone)| gone == id);
        for group in self.modern.values_mut().filter(|group| group.share_state().names.keys().any(is_deleted)) {
            let mut draft = Draft::of(group);
            let mut state = draft.group.share_state().clone();
            state.initializing.retain(|key| !is_deleted(&key.topic_id));
            state.initialized.retain(|key| !is_deleted(&key.topic_id));
            state.deleting.retain(|id| !is_deleted(id));
            draft.set_share_state(state);
            env.append(draft.records, Continuation::Nothing);
        }
    }

    pub(super) fn initialized_share_partitions(&self, group_id: &str) -> Partitions {
        self.modern.get(group_id).map(|group| group.share_state().initialized.clone()).unwrap_or_default()
    }
}

impl Draft<'_> {
    pub(super) fn mark_initializing(&mut self, env: &Env, partitions: &Partitions) {
        let mut state = self.group.share_state().clone();
        for topic in partitions.iter().filter_map(|key| env.image.topic_by_id(key.topic_id)) {
            state.deleting.remove(&topic.id);
            state.names.entry(topic.id).or_insert_with(|| topic.name.clone());
        }
        state.initializing.extend(partitions);
        self.set_share_state(state);
    }

    fn delete_state(mut self, env: &mut Env, topics: &[Uuid], then: StateThen) {
        let mut state = self.group.share_state().clone();
        state.initializing.retain(|key| !topics.contains(&key.topic_id));
        state.initialized.retain(|key| !topics.contains(&key.topic_id));
        state.deleting.extend(topics);
        self.set_share_state(state);
        let existing = topics.iter().filter_map(|id| env.image.topic_by_id(*id));
        let partitions = existing
            .flat_map(|topic| topic.partitions.keys().map(|&partition| PartitionKey { topic_id: topic.id, partition }));
        let operations = partitions.map(|key| (key, StateOperation::Delete)).collect();
        self.call(env, operations, then);
    }

    /// Appends the records, and calls the share coordinator once they are committed.
    fn call(self, env: &mut Env, operations: Vec<(PartitionKey, StateOperation)>, then: StateThen) {
        let call = StateCall { group: self.group.id.clone(), operations, then };
        env.append(self.records, Continuation::ShareState(Box::new((call, Continuation::Nothing))));
    }

    fn set_share_state(&mut self, mut state: ShareTopics) {
        let ShareTopics { initializing, initialized, deleting, names } = &mut state;
        names.retain(|id, _| {
            deleting.contains(id)
                || initializing.range(of_topic(*id)).chain(initialized.range(of_topic(*id))).next().is_some()
        });
        if &state != self.group.share_state() {
            self.write(Change::ShareTopics(Some(state)));
        }
    }
}
