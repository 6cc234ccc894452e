//! Summarizes frames for display: a label, a record count and whether the frame is background traffic. Background
//! frames carry no new data or state: heartbeats, empty fetches, the quorum's idle `NoOp` records and version
//! handshakes.

mod groups;
mod requests;
mod responses;
mod security;

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use lab_common::{
    id::{NodeId, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    api::ApiKey,
    batch::{self, Batch},
    error::ErrorCode,
    frame::{self, decode_body},
    produce::ProduceRequest,
    records::Records,
};
use lab_runtime::{
    machine::Time,
    trace::{FrameDetail, FrameFacts},
    view::Payload,
};
use lab_server::metadata::record::MetadataRecord;

use self::{requests::request, responses::response};

/// The per-connection state used to match responses to requests, and to summarize each protocol frame for display.
#[derive(Clone, Debug, Default)]
pub struct ConnFacts {
    /// The requests sent on this connection that have had no response yet, oldest first. Each response is matched
    /// against this queue.
    pub pending: VecDeque<Pending>,
    /// Whether the last Fetch response on this connection had nothing new. If so, the next Fetch request is displayed
    /// as background traffic.
    idle: bool,
    /// For each (topic id, partition) fetched on this connection: the last high watermark sent, and the end offset of
    /// the last records shown to the user.
    ///
    /// A Fetch response that only advances the high watermark is normally background traffic. These offsets tell
    /// whether it commits records that the user has seen, in which case it is shown.
    progress: SortedMap<(Uuid, i32), FetchProgress>,
}

#[derive(Clone, Copy, Debug, Default)]
struct FetchProgress {
    high_watermark: i64,
    shown_end: i64,
}

#[derive(Clone, Copy, Debug)]
pub struct Pending {
    correlation_id: i32,
    pub api_key: i16,
    api_version: i16,
    /// Whether the request expects no response, which is the case for Produce with acks=0.
    has_no_response: bool,
    pub arrives_at: Time,
}

impl ConnFacts {
    /// Returns the oldest request on this connection that is still waiting for a response, if any. Produce requests
    /// with acks=0 are skipped, because they get none.
    pub(crate) fn waiting(&self) -> Option<&Pending> {
        self.pending.iter().find(|request| !request.has_no_response)
    }
}

/// Maps topic ids to names for display. It is filled from the Metadata responses and metadata log records seen on the
/// simulated network.
pub type TopicNames = BTreeMap<Uuid, String>;

/// The sender, receiver, direction and arrival time of one request or response on the simulated network.
pub struct Sent {
    pub from: NodeId,
    pub to: NodeId,
    pub response: bool,
    pub arrives_at: Time,
}

/// Records that `frame`, a request or response, was sent on the connection `conn`, and returns the frame's summary for
/// display. If `watched` is false, no summary is built and the result is `None`. Fails if a response matches no request
/// or is out of order, which is an invariant violation.
pub fn describe(
    conn: &mut ConnFacts,
    names: &mut TopicNames,
    sent: &Sent,
    frame: &Bytes,
    watched: bool,
) -> Result<Option<FrameFacts>, String> {
    let int16 = |at: usize| frame.get(at..at + 2).map_or(-1, |b| i16::from_be_bytes([b[0], b[1]]));
    let int32 = |at: usize| frame.get(at..at + 4).map_or(-1, |b| i32::from_be_bytes([b[0], b[1], b[2], b[3]]));
    let request = if sent.response {
        let correlation_id = int32(0);
        while conn.pending.front().is_some_and(|p| p.has_no_response && p.correlation_id != correlation_id) {
            conn.pending.pop_front();
        }
        match conn.pending.pop_front() {
            Some(request) if request.correlation_id == correlation_id => request,
            Some(expected) => {
                return Err(format!(
                    "{} answered correlation id {correlation_id} to {} while {} waits first",
                    sent.from, sent.to, expected.correlation_id
                ));
            }
            None => return Err(format!("{} answered {} without being asked", sent.from, sent.to)),
        }
    } else {
        let (api_key, api_version, correlation_id) = (int16(0), int16(2), int32(4));
        let has_no_response = api_key == ApiKey::Produce.code() && acks_zero(frame);
        let arrives_at = sent.arrives_at;
        let request = Pending { correlation_id, api_key, api_version, has_no_response, arrives_at };
        conn.pending.push_back(request);
        request
    };
    if !watched {
        return Ok(None);
    }
    let described = match ApiKey::from_code(request.api_key) {
        Some(key) if sent.response => response(conn, names, key, request.api_version, frame),
        Some(key) => self::request(conn, names, key, request.api_version, frame),
        None => None,
    };
    let Summary { label, records, payloads, background, detail } = described.unwrap_or_else(|| {
        let name = ApiKey::from_code(request.api_key).map_or("an unknown API", ApiKey::name);
        if sent.response { summary(format!("answers {name}")) } else { summary(name.to_string()) }
    });
    let facts = FrameFacts {
        api_key: request.api_key,
        api_version: request.api_version,
        correlation_id: request.correlation_id,
        background,
        records,
        payloads,
        label,
        detail,
        ..unknown(sent, frame.len())
    };
    Ok(Some(facts))
}

/// Returns a placeholder summary for a request or response that cannot be decoded. It has only the route and arrival
/// time from `sent`, and the size `bytes`.
pub(crate) fn unknown(sent: &Sent, bytes: usize) -> FrameFacts {
    FrameFacts {
        encrypted: false,
        from: sent.from,
        to: sent.to,
        api_key: -1,
        api_version: -1,
        correlation_id: -1,
        response: sent.response,
        bytes: bytes as u32,
        arrives_at: sent.arrives_at,
        background: false,
        records: 0,
        payloads: Vec::new(),
        label: "an unreadable frame".into(),
        detail: None,
    }
}

struct Summary {
    label: String,
    records: u32,
    payloads: Vec<Payload>,
    background: bool,
    detail: Option<FrameDetail>,
}

fn summary(label: String) -> Summary {
    Summary { label, records: 0, payloads: Vec::new(), background: false, detail: None }
}

fn background_summary(label: String) -> Summary {
    Summary { background: true, ..summary(label) }
}

fn membership_error(key: ApiKey, code: i16) -> Summary {
    let label = format!("answers {}: {}", key.name(), error(code));
    Summary { detail: Some(FrameDetail::MembershipError { error: code }), ..summary(label) }
}

fn acks_zero(frame: &Bytes) -> bool {
    frame::parse_request(frame)
        .ok()
        .and_then(|(head, body)| decode_body::<ProduceRequest>(head.api_version, &body).ok())
        .is_some_and(|request| request.acks == 0)
}

struct Counted {
    records: u32,
    first: i64,
    end: i64,
    first_sequence: Option<i32>,
    worth_showing: bool,
}

fn batches(records: &Records) -> impl Iterator<Item = Batch> {
    batch::batches(&records.bytes()).map_while(Result::ok)
}

fn count(records: &Records) -> Counted {
    let mut counted = Counted { records: 0, first: -1, end: -1, first_sequence: None, worth_showing: false };
    for batch in batches(records) {
        let header = batch.header;
        if counted.records == 0 {
            (counted.first, counted.first_sequence) = (header.base_offset, Some(header.base_sequence));
        }
        counted.records += header.record_count as u32;
        counted.end = header.next_offset();
        counted.worth_showing = true;
    }
    counted
}

/// Counts the metadata log records in a Fetch response, and adds any topics that those records create to `names`. The
/// result's `worth_showing` is false if every record is a `NoOp`, which an idle quorum writes (KIP-835).
fn count_metadata(names: &mut TopicNames, records: &Records) -> Counted {
    let mut counted = Counted { worth_showing: false, ..count(records) };
    for batch in batches(records) {
        if batch.header.is_control() {
            counted.worth_showing = true;
            continue;
        }
        for record in batch.records().map_while(Result::ok) {
            match record.value.as_ref().map(MetadataRecord::decode) {
                Some(Ok(MetadataRecord::NoOp(_))) => {}
                Some(Ok(MetadataRecord::Topic(topic))) => {
                    names.insert(topic.topic_id, topic.name);
                    counted.worth_showing = true;
                }
                _ => counted.worth_showing = true,
            }
        }
    }
    counted
}

fn topic_name(names: &TopicNames, name: &str, id: Uuid) -> String {
    if !name.is_empty() {
        name.into()
    } else if id == Uuid::METADATA_TOPIC {
        "__cluster_metadata".into()
    } else {
        names.get(&id).cloned().unwrap_or_else(|| id.to_string())
    }
}

fn error(code: i16) -> String {
    if code == 0 { "done".into() } else { ErrorCode::from_code(code).name().into() }
}
