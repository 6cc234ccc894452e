//! Reads the transfers from requests and responses.

use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::{Event, FrameDetail, FrameFacts, Payload};

use super::{Activity, Channel, Content, Mark, Transfer, is_drawn};
use crate::rows::Tone;

pub(super) const METADATA_TOPIC: &str = "__cluster_metadata";

impl Activity {
    /// Returns what a picture may show of `frame`, which `event` reports.
    pub(super) fn read_frame(&mut self, event: &Event, frame: &FrameFacts) -> Vec<Transfer> {
        use ApiKey::{ConsumerGroupHeartbeat, ShareGroupHeartbeat, StreamsGroupHeartbeat};

        let is_lost = !self.is_open(frame.from, frame.to);
        let on = |channel| Transfer { channel, is_lost, ..Transfer::of_frame(event.id, event.at, frame) };
        let heartbeat = |channel| Transfer { content: Content::Heartbeat, ..on(channel) };
        let payloads = frame.payloads.iter().filter(|payload| is_drawn(&payload.name));
        let Some(api) = ApiKey::from_code(frame.api_key) else {
            return Vec::from_iter((!frame.background && !frame.response).then(|| on(Channel::External)));
        };

        match (api, frame.response) {
            (ApiKey::Produce, false) => payloads.map(|payload| self.write(on(Channel::Write), payload)).collect(),
            (ApiKey::Produce, true) => payloads.map(|it| acknowledgement(on(Channel::Acknowledge), it)).collect(),
            (ApiKey::Fetch, false) if let Some(FrameDetail::Fetch { offsets }) = &frame.detail => {
                let mut confirmations = Vec::new();
                for (name, offset) in offsets {
                    let was_unconfirmed = self.unconfirmed.remove(&(frame.from, name.clone()));
                    if !was_unconfirmed {
                        continue;
                    }

                    let (channel, content) = match name.topic.as_str() {
                        METADATA_TOPIC => (Channel::Quorum, Content::message("Stored", Tone::Good)),
                        _ => (Channel::Confirm, Content::message(format!("Fetch from {offset}"), Tone::Leader)),
                    };
                    let offsets = *offset..*offset;
                    confirmations.push(Transfer { partition: Some(name.clone()), offsets, content, ..on(channel) });
                }
                confirmations
            }
            (ApiKey::Fetch | ApiKey::ShareFetch, true) if !frame.background || frame.records > 0 => {
                self.fetched(&on(Channel::Read), frame)
            }
            (ApiKey::Vote, _) | (ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch, false) => {
                self.voters.extend([frame.from, frame.to]);
                vec![on(Channel::Quorum)]
            }
            (ApiKey::BrokerHeartbeat, false) => {
                self.brokers.insert(frame.from);
                vec![heartbeat(Channel::ToController)]
            }
            (ApiKey::Heartbeat | ConsumerGroupHeartbeat | ShareGroupHeartbeat | StreamsGroupHeartbeat, false) => {
                self.members.insert(frame.from);
                vec![heartbeat(Channel::Membership)]
            }
            (ApiKey::JoinGroup | ApiKey::LeaveGroup, false) | (ApiKey::SyncGroup, true) => {
                vec![on(Channel::Membership)]
            }
            (ApiKey::OffsetCommit | ApiKey::TxnOffsetCommit, false) => vec![on(Channel::Commit)],
            _ if frame.background => Vec::new(),
            (ConsumerGroupHeartbeat | ShareGroupHeartbeat | StreamsGroupHeartbeat, true) => match frame.detail {
                None => {
                    vec![Transfer { content: Content::message("Assignment", Tone::Plain), ..on(Channel::Membership) }]
                }
                Some(_) => vec![on(Channel::Membership)],
            },
            (ApiKey::ShareAcknowledge, false) => vec![on(Channel::Commit)],
            (ApiKey::EndTxn, false) => vec![on(Channel::EndTransaction)],
            (ApiKey::WriteTxnMarkers, false) => vec![on(Channel::Marker)],
            _ => Vec::new(),
        }
    }

    fn write(&mut self, request: Transfer, payload: &Payload) -> Transfer {
        self.producers.insert(request.sender);
        self.set(&payload.name, Mark::Target(request.sender), request.receiver.0.into());
        if !request.is_lost {
            self.count_unread(request.receiver, &payload.name, payload.count.into());
        }

        Transfer { offsets: 0..0, ..records(request, payload) }
    }

    fn fetched(&mut self, response: &Transfer, frame: &FrameFacts) -> Vec<Transfer> {
        let is_broker = self.brokers.contains(&frame.to);
        let mut transfers = Vec::new();
        for payload in frame.payloads.iter().filter(|payload| payload.count > 0) {
            let mut transfer = records(response.clone(), payload);
            if payload.name.topic == METADATA_TOPIC && (!is_broker || self.voters.contains(&frame.to)) {
                transfer.channel = Channel::Quorum;
                transfer.content = Content::message("Metadata", Tone::Leader);
            } else if !is_drawn(&payload.name) {
                continue;
            } else if is_broker {
                transfer.channel = Channel::Replicate;
            }

            if transfer.channel != Channel::Read {
                self.unconfirmed.insert((frame.to, payload.name.clone()));
            }
            transfers.push(transfer);
        }

        // A broker applies a metadata record once a response reports it as committed (KIP-631).
        if transfers.is_empty() && !frame.background && self.metadata.committed >= self.metadata.decided {
            let content = Content::message(format!("Broker {} leads", frame.to), Tone::Leader);
            let message = Transfer { channel: Channel::FromController, content, ..response.clone() };
            let elections = self.elections.extract_if(.., |it| it.controller == frame.from && it.leader == frame.to);
            transfers.extend(elections.map(|it| Transfer { partition: Some(it.partition), ..message.clone() }));
        }
        transfers
    }
}

fn records(frame: Transfer, payload: &Payload) -> Transfer {
    Transfer {
        partition: Some(payload.name.clone()),
        offsets: payload.base_offset..payload.base_offset.saturating_add(payload.count.into()),
        content: Content::Records { count: payload.count, first: payload.records.first().cloned() },
        ..frame
    }
}

/// A response names only the first offset of its batch.
fn acknowledgement(response: Transfer, payload: &Payload) -> Transfer {
    let offset = payload.base_offset;
    let (offsets, content) = match payload.error {
        0 => (offset..offset.saturating_add(1), Content::message(format!("Stored at {offset}"), Tone::Good)),
        _ => (0..0, Content::message("Rejected", Tone::Bad)),
    };
    Transfer { partition: Some(payload.name.clone()), offsets, content, ..response }
}
