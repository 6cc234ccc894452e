//! Holds a CreateTopics response until this broker has loaded the new topics. Only a test cluster enables this.
//!
//! Kafka responds once the controller has committed the topics, so the client's next request races with the broker's
//! metadata fetch, and may fail with UNKNOWN_TOPIC_OR_PARTITION.

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{api::ApiKey, create_topics::CreateTopicsRequest, frame};
use lab_runtime::{
    machine::{Ctx, Part, Time},
    reply::Reply,
};

use super::{Broker, component::Component};
use crate::{
    metadata::image::MetadataImage,
    waiters::{Waiter, Waiters},
};

/// The longest wait for a topic, which another client may have deleted before this broker saw it.
const MAX_WAIT_MS: u64 = 5000;

/// Each response watches the names of its topics.
pub(super) type HeldResponses = Waiters<String, HeldResponse>;

#[derive(Clone, Debug)]
pub(super) struct HeldResponse {
    reply: Reply,
    frame: Bytes,
    /// The name and ID of each topic. Responses before version 7 have no IDs.
    topics: Vec<(String, Uuid)>,
}

pub(super) struct NewTopicsComponent;

impl Broker {
    /// Makes this broker respond to CreateTopics only when it can serve the new topics.
    #[must_use]
    pub fn awaiting_new_topics(mut self) -> Self {
        self.held_responses = Some(Box::default());
        self
    }

    /// Passes on the controller's response `frame` to the forwarded request `body`, now or when its topics are loaded.
    pub(super) fn respond_to_forwarded(&mut self, ctx: &mut Ctx, reply: Reply, body: &Bytes, frame: Bytes) {
        if let Some(held) = &mut self.held_responses
            && let Some(topics) = created_topics(&reply, body, &frame)
        {
            let conn = reply.conn;
            let keys = topics.iter().map(|(name, _)| name.clone()).collect();
            let request = HeldResponse { reply, frame, topics };
            let wait_ms = if request.is_loaded(&self.image) { 0 } else { MAX_WAIT_MS };
            held.push(Waiter { conn, deadline: ctx.now.mono.plus_ms(wait_ms), keys, request });
        } else {
            self.conns.respond_with_frame(ctx, &reply, vec![Part::Bytes(frame)]);
        }
    }

    /// Wakes the responses that wait for the topic `id`, which was just added to the image.
    pub(super) fn topic_loaded(&mut self, id: Uuid) {
        if let (Some(held), Some(topic)) = (&mut self.held_responses, self.image.topic_by_id(id)) {
            held.wake(&topic.name);
        }
    }
}

impl Component for NewTopicsComponent {
    fn poll(&self, broker: &mut Broker, ctx: &mut Ctx) {
        let Some(held) = &mut broker.held_responses else { return };
        let now = ctx.now.mono;
        for (id, waiter) in held.take_due(now) {
            if waiter.deadline <= now || waiter.request.is_loaded(&broker.image) {
                let HeldResponse { reply, frame, .. } = waiter.request;
                broker.conns.respond_with_frame(ctx, &reply, vec![Part::Bytes(frame)]);
            } else {
                held.put_back(id, waiter);
            }
        }
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        broker.held_responses.as_ref()?.deadline()
    }
}

impl HeldResponse {
    /// Whether `image` has the topics. The ID tells a new topic from one of the same name that was just deleted.
    fn is_loaded(&self, image: &MetadataImage) -> bool {
        self.topics.iter().all(|(name, id)| image.topic_id(name).is_some_and(|loaded| id.is_zero() || loaded == *id))
    }
}

fn created_topics(reply: &Reply, body: &Bytes, response: &Bytes) -> Option<Vec<(String, Uuid)>> {
    if reply.api_key != ApiKey::CreateTopics
        || frame::decode_body::<CreateTopicsRequest>(reply.version, body).ok()?.validate_only
    {
        return None;
    }

    let (_, response) = frame::parse_response::<CreateTopicsRequest>(reply.version, response).ok()?;
    Some(
        response
            .topics
            .into_iter()
            .filter(|topic| topic.error_code == 0)
            .map(|topic| (topic.name, topic.topic_id))
            .collect(),
    )
}
