//! Per-connection client information: the client's identity and its last request. It is used only for display.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{api::ApiKey, api_versions::ApiVersionsRequest, frame::RequestHead};
use lab_runtime::{
    machine::Time,
    view::{ConnectionView, PositionView},
};

use super::Broker;
use crate::{
    metadata::image::MetadataImage,
    replica::{PartitionKey, fetch::PlannedPartition},
};

const SOFTWARE_CHARS: usize = 80;

/// The client ID, client software and recent activity of one connection, collected from its requests for display.
#[derive(Clone, Debug, Default)]
pub(super) struct Client {
    id: String,
    /// The name and version of the client software, sent since ApiVersions v3 (KIP-511).
    software: String,
    /// The API version of this client's latest request to each API, keyed by API key.
    versions: SortedMap<i16, i16>,
    requests: u64,
    last: Option<(i16, Time)>,
    /// The ID of the latest fetch session on this connection, or 0 if there is none. The broker uses the ID to look up
    /// the consumer's fetch offsets for display.
    session: i32,
    /// The partitions and offsets in the consumer's latest Fetch request, kept for display. Empty if the consumer uses
    /// a fetch session, because the session stores them.
    positions: Vec<PlannedPartition>,
}

impl Client {
    pub(super) fn record_request(&mut self, head: &RequestHead, now: Time) {
        let id = head.client_id.as_deref().unwrap_or_default();
        if self.id != id {
            id.clone_into(&mut self.id);
        }
        self.versions.insert(head.api_key.code(), head.api_version);
        self.requests += 1;
        self.last = Some((head.api_key.code(), now));
    }

    pub(super) fn record_software(&mut self, request: &ApiVersionsRequest) {
        let ApiVersionsRequest { client_software_name: name, client_software_version: version, .. } = request;
        let text = format!("{name} {version}");
        // Truncated, because it is stored for the lifetime of the connection and only displayed.
        self.software = text.trim().chars().take(SOFTWARE_CHARS).collect();
    }

    pub(super) fn record_fetch(&mut self, session: i32, partitions: &[PlannedPartition]) {
        self.session = session;
        self.positions.clear();
        if session == 0 {
            self.positions.extend_from_slice(partitions);
        }
    }
}

impl Broker {
    /// Returns views of the client connections, excluding those from other brokers.
    pub(super) fn client_views(&self) -> Vec<ConnectionView> {
        let clients = self.conns.iter().filter(|c| c.node.is_none());
        let views = clients.filter_map(|c| {
            let (last_request, last_at) = c.client.last?;
            let positions = c.client.positions.iter().chain(self.replicas.sessions().partitions(c.client.session));
            Some(ConnectionView {
                client_id: c.client.id.clone(),
                address: c.peer.clone(),
                software: c.client.software.clone(),
                versions: c.client.versions.iter().map(|(key, version)| (api_name(*key), *version)).collect(),
                requests: c.client.requests,
                last_request: api_name(last_request),
                last_at,
                positions: positions.filter_map(|p| self.position(p)).collect(),
            })
        });
        views.collect()
    }

    fn position(&self, position: &PlannedPartition) -> Option<PositionView> {
        let topic = topic_name(&self.image, position)?;
        let key = self.image.topic_id(&topic).map(|topic_id| PartitionKey { topic_id, partition: position.index });
        let replica = key.and_then(|key| self.replicas.get(key));
        Some(PositionView {
            committed: -1,
            name: TopicPartition::new(topic, position.index),
            position: position.fetch_offset,
            high_watermark: replica.map_or(-1, |p| p.high_watermark()),
        })
    }
}

fn topic_name(image: &MetadataImage, position: &PlannedPartition) -> Option<String> {
    if !position.topic.is_empty() {
        return Some(position.topic.to_string());
    }
    image.topic_by_id(position.topic_id).map(|topic| topic.name.clone())
}

fn api_name(key: i16) -> String {
    ApiKey::from_code(key).map_or_else(|| key.to_string(), |key| key.name().to_string())
}
