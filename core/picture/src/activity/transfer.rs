//! The things that pass from one process to another. Each is taken from one event.

use std::ops::Range;

use lab_common::id::{EventId, NodeId, TopicPartition};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    machine::Time,
    trace::{Event, FrameDetail, FrameFacts, RecordPreview},
};

use super::frames::METADATA_TOPIC;
use crate::{
    place::Place,
    rows::{Tile, Tone},
};

#[derive(Clone, Debug, PartialEq)]
pub struct Transfer {
    pub event: EventId,
    pub sent_at: Time,
    /// The time of its arrival, unless a later fault delays it.
    pub arrives_at: Time,
    pub sender: NodeId,
    pub receiver: NodeId,
    pub channel: Channel,
    /// The partition that it is about. A frame with records for several is one transfer for each.
    pub partition: Option<TopicPartition>,
    /// The offsets that it carries or acknowledges. They are empty until a leader has assigned them.
    pub offsets: Range<i64>,
    pub content: Content,
    /// Whether a cut link or a stopped receiver keeps it from arriving.
    pub is_lost: bool,
    pub is_encrypted: bool,
}

/// The purpose of a transfer, which also decides its wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    Write,
    Acknowledge,
    Replicate,
    /// A follower's next Fetch request, which reports how far its log goes (`Partition.updateFollowerFetchState`).
    Confirm,
    Read,
    /// Between two controllers.
    Quorum,
    ToController,
    FromController,
    /// Between a group's member and its coordinator, about the membership.
    Membership,
    /// An offset commit, or a share consumer's acknowledgement.
    Commit,
    EndTransaction,
    /// From a transaction coordinator to a partition's leader.
    Marker,
    /// To or from a system outside Kafka.
    External,
    /// A change of leader or of assignment. It happens within one process, and crosses no link.
    Handover,
    Other,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Content {
    /// One record or a batch. Only a Produce request previews its `first` record: the others are in the sender's log.
    Records {
        count: u32,
        first: Option<RecordPreview>,
    },
    /// The learner's record.
    Own(RecordPreview),
    /// One record, as a step's rows draw it.
    Tile(Tile),
    Heartbeat,
    Message {
        text: String,
        tone: Tone,
    },
    /// The latest message of a row of messages, which draws it on its own wire.
    Hop,
    Crown,
    /// The transfer's partition.
    Partition,
}

impl Transfer {
    /// Returns a whole frame as one message.
    pub fn of_frame(event: EventId, sent_at: Time, frame: &FrameFacts) -> Self {
        Self {
            event,
            sent_at,
            arrives_at: frame.arrives_at,
            sender: frame.from,
            receiver: frame.to,
            channel: Channel::Other,
            partition: None,
            offsets: 0..0,
            content: Content::of_frame(frame),
            is_lost: false,
            is_encrypted: frame.encrypted,
        }
    }

    /// Returns a transfer that `event` reports without a frame.
    pub fn of_event(event: &Event, channel: Channel, content: Content) -> Self {
        Self {
            event: event.id,
            sent_at: event.at,
            arrives_at: event.at,
            sender: event.node,
            receiver: event.node,
            channel,
            partition: event.kind.partition().cloned(),
            offsets: 0..0,
            content,
            is_lost: false,
            is_encrypted: false,
        }
    }
}

impl Channel {
    /// Returns the places on the map at which this channel leaves `sender` and reaches `receiver`.
    pub fn ends(self, partition: Option<&TopicPartition>, sender: NodeId, receiver: NodeId) -> [Place; 2] {
        let log = |broker| partition.map_or(Place::Node(broker), |name| Place::Replica(name.clone(), broker));
        match self {
            Self::Write => [Place::Producer(sender), log(receiver)],
            Self::Acknowledge => [log(sender), Place::Producer(receiver)],
            Self::Replicate | Self::Confirm | Self::Handover => [log(sender), log(receiver)],
            Self::Read => [log(sender), Place::Node(receiver)],
            Self::Quorum => [Place::Controller(sender), Place::Controller(receiver)],
            Self::ToController => [Place::Node(sender), Place::Controller(receiver)],
            Self::FromController => [Place::Controller(sender), Place::Node(receiver)],
            Self::EndTransaction => [Place::Producer(sender), Place::Node(receiver)],
            Self::Membership | Self::Commit | Self::Marker | Self::External | Self::Other => {
                [Place::Node(sender), Place::Node(receiver)]
            }
        }
    }
}

impl Content {
    pub fn message(text: impl Into<String>, tone: Tone) -> Self {
        Self::Message { text: text.into(), tone }
    }

    /// Returns a frame as a message that says what it means, or else names its API.
    fn of_frame(frame: &FrameFacts) -> Self {
        let api = ApiKey::from_code(frame.api_key);
        let name = api.map_or("Call", ApiKey::name);
        let text = match (&frame.detail, api, frame.response) {
            (Some(FrameDetail::Vote { granted: true }), ..) => return Self::message("Yes", Tone::Good),
            (Some(FrameDetail::Vote { granted: false }), ..) => return Self::message("No", Tone::Bad),
            (Some(FrameDetail::MembershipError { .. }), ..) => return Self::message("Rejoin", Tone::Bad),
            (Some(FrameDetail::Call { operation }), ..) => operation.clone(),
            (Some(FrameDetail::PreVote), ..) => format!("Pre-vote for {}?", frame.from),
            (_, Some(ApiKey::Vote), false) => format!("Vote for {}?", frame.from),
            (_, Some(ApiKey::BeginQuorumEpoch), false) => format!("{} leads", frame.from),
            (_, Some(ApiKey::EndQuorumEpoch), false) => format!("{} resigns", frame.from),
            (_, Some(ApiKey::SyncGroup), true) => "Assignment".into(),
            (_, Some(ApiKey::OffsetCommit), false) => "Commit".into(),
            (_, Some(ApiKey::WriteTxnMarkers), false) => "Marker".into(),
            _ if frame.records > 0 && frame.payloads.iter().any(|it| it.name.topic == METADATA_TOPIC) => {
                "Metadata".into()
            }
            _ if frame.records == 1 => format!("{name}, 1 record"),
            _ if frame.records > 1 => format!("{name}, {} records", frame.records),
            _ => name.into(),
        };
        Self::message(text, if frame.response { Tone::Plain } else { Tone::Leader })
    }
}
