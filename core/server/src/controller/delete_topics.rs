//! DeleteTopics (key 20): deletes topics by name or, since version 6, by ID (Kafka: `ControllerApis.deleteTopics`).

use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    authorize::{Operation, Resource},
    wire::{
        delete_topics::{DeletableTopicResult, DeleteTopicsRequest, DeleteTopicsResponse},
        error::ErrorCode,
        metadata_records::RemoveTopicRecord,
    },
};

use super::{
    api::{Command, Decision, State},
    partitions::DUPLICATE_NAME,
    write::Batch,
};
use crate::metadata::image::TopicImage;

impl Command for DeleteTopicsRequest {
    /// Returns `None`: the request as a whole needs no permission, because each of its topics is authorized separately.
    /// The Delete permission on either the cluster or the topic is enough (`ControllerApis.deleteTopics`).
    fn needs(&self) -> Option<Resource<'_>> {
        None
    }

    fn decide(&self, version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        if !state.config.delete_topic_enable {
            let code = if version < 3 { ErrorCode::InvalidRequest } else { ErrorCode::TopicDeletionDisabled };
            return self.reject(code).into();
        }
        let mut batch = Batch::default();
        let mut responses = Vec::new();
        let (names, ids) = Provided::from_request(self, &mut responses);
        // Kafka resolves names and IDs on the controller, which times out immediately.
        if self.timeout_ms <= 0 && !(names.once.is_empty() && ids.once.is_empty()) {
            return self.reject(ErrorCode::RequestTimedOut).into();
        }
        let found = find_deletable(state, &names, ids, &mut responses);
        for (topic_id, topic) in found {
            if let Err((error, _)) = state.charge_mutations(topic.partitions.len()) {
                responses.push(not_deleted(Some(&topic.name), topic_id, error, None));
                continue;
            }
            batch.push(RemoveTopicRecord { topic_id });
            responses.push(DeletableTopicResult { name: Some(topic.name.clone()), topic_id, ..Default::default() });
        }
        let throttle_time_ms = state.mutations.throttle_time_ms();
        Decision { batch, response: DeleteTopicsResponse { responses, throttle_time_ms } }
    }

    fn reject(&self, error: ErrorCode) -> DeleteTopicsResponse {
        let responses = requested_topics(self)
            .map(|(name, id)| DeletableTopicResult { error_message: None, ..not_deleted(name, id, error, None) })
            .collect();
        DeleteTopicsResponse { responses, ..Default::default() }
    }
}

/// Returns the requested topics that exist and that the sender may delete, and adds an error to `responses` for each
/// other one. A sender that may not describe a topic learns neither its name nor whether it exists.
fn find_deletable<'a>(
    state: &State<'a>,
    names: &Provided<&str>,
    ids: Provided<Uuid>,
    responses: &mut Vec<DeletableTopicResult>,
) -> SortedMap<Uuid, &'a TopicImage> {
    let has_cluster_access = state.allows_quietly(Operation::Delete, Resource::Cluster);
    let may = |operation, name: &str| has_cluster_access || state.allows(operation, Resource::Topic(name));
    let denied = ErrorCode::TopicAuthorizationFailed;
    // Resolve IDs first, then names. A topic given by both its name and its ID is rejected.
    let mut found = SortedMap::new();
    for id in ids.once {
        match state.image.topic_by_id(id) {
            Some(topic) if may(Operation::Delete, &topic.name) => _ = found.insert(id, topic),
            Some(topic) => {
                let name = Some(topic.name.as_str()).filter(|name| may(Operation::Describe, name));
                responses.push(not_deleted(name, id, denied, None));
            }
            None => responses.push(not_deleted(None, id, ErrorCode::UnknownTopicId, None)),
        }
    }
    for &name in &names.once {
        let mut fail = |id, error, message| responses.push(not_deleted(Some(name), id, error, message));
        match state.image.topic(name) {
            _ if !may(Operation::Describe, name) => fail(Uuid::ZERO, denied, None),
            None => fail(Uuid::ZERO, ErrorCode::UnknownTopicOrPartition, None),
            Some(_) if !may(Operation::Delete, name) => fail(Uuid::ZERO, denied, None),
            Some(topic) if ids.repeated.contains(&topic.id) || found.contains_key(&topic.id) => {
                found.remove(&topic.id);
                let message = "The provided topic name maps to an ID that was already supplied.";
                fail(topic.id, ErrorCode::InvalidRequest, Some(message));
            }
            Some(topic) => _ = found.insert(topic.id, topic),
        }
    }
    found
}

/// Returns each topic in a DeleteTopics request as a (name, ID) pair. A missing name is `None`, and a missing ID is
/// zero. Requests can give topic IDs since version 6.
fn requested_topics(request: &DeleteTopicsRequest) -> impl Iterator<Item = (Option<&str>, Uuid)> {
    let by_name = request.topic_names.iter().map(|name| (Some(name.as_str()), Uuid::ZERO));
    by_name.chain(request.topics.iter().map(|t| (t.name.as_deref(), t.topic_id)))
}

fn not_deleted(name: Option<&str>, topic_id: Uuid, code: ErrorCode, message: Option<&str>) -> DeletableTopicResult {
    let name = name.map(String::from);
    let error_message = Some(message.unwrap_or(code.message()).to_owned());
    DeletableTopicResult { name, topic_id, error_code: code.code(), error_message }
}

/// The topic names, or the topic IDs, in a DeleteTopics request. `once` holds those listed exactly once, and `repeated`
/// holds the duplicates, which are rejected.
struct Provided<T> {
    once: SortedSet<T>,
    repeated: SortedSet<T>,
}

impl<T: Ord + Copy> Provided<T> {
    fn new() -> Self {
        Self { once: SortedSet::new(), repeated: SortedSet::new() }
    }

    fn add(&mut self, item: T) {
        if self.repeated.contains(&item) || !self.once.insert(item) {
            self.once.remove(&item);
            self.repeated.insert(item);
        }
    }
}

impl Provided<Uuid> {
    /// Collects the topics to delete from `request`, and returns those given by name and those given by ID. Adds an
    /// error to `responses` for each duplicate, and for each entry that has both a name and an ID, or neither.
    fn from_request<'a>(
        request: &'a DeleteTopicsRequest,
        responses: &mut Vec<DeletableTopicResult>,
    ) -> (Provided<&'a str>, Self) {
        let mut names = Provided::new();
        let mut ids = Self::new();
        let mut reject = |name, id, why| responses.push(not_deleted(name, id, ErrorCode::InvalidRequest, Some(why)));
        for requested in requested_topics(request) {
            match requested {
                (None, Uuid::ZERO) => reject(None, Uuid::ZERO, "Neither topic name nor id were specified."),
                (None, id) => ids.add(id),
                (Some(name), Uuid::ZERO) => names.add(name),
                (Some(_), _) => reject(requested.0, requested.1, "You may not specify both topic name and topic id."),
            }
        }
        names.repeated.iter().for_each(|name| reject(Some(name), Uuid::ZERO, DUPLICATE_NAME));
        ids.repeated.iter().for_each(|&id| reject(None, id, "Duplicate topic id."));
        (names, ids)
    }
}
