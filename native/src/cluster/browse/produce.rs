//! The calls that check and produce a record.

use std::time::{Duration, Instant};

use bytes::Bytes;
use lab_browse::{
    Filter,
    produce::{Acks, FindKey, KeySearch, Payload, PreviewProduce, Produce, ProducePreview, Produced},
    records::Seek,
};
use lab_client::client::{self, ProducerConfig, Record, partition_for_key};

use super::{Routes, Session};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        clients::send_one,
        records::{Codec, Decoder, Encoder, Query, Role, Scan, Step, bytes_of_hex, offsets},
    },
};

/// The time for which the newest records are searched for a key.
const KEY_SEARCH: Duration = Duration::from_millis(700);

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(preview).call(find_key).call(produce)
}

fn preview(session: &mut Session, PreviewProduce(request): PreviewProduce) -> Outcome<ProducePreview> {
    let partitions = count_partitions(session, &request)?;
    let mut notes = Vec::new();
    let key = encode(session, "key", &request.key, &mut notes);
    let value = encode(session, "value", &request.value, &mut notes);
    let by_key = key.as_ref().ok().and_then(Option::as_ref).map(|key| partition_for_key(key, partitions) as i32);
    let size = |bytes: Result<Option<Bytes>, String>| bytes.map(|bytes| bytes.map_or(0, |bytes| bytes.len()));
    Ok(ProducePreview { partition: request.partition.or(by_key), key: size(key), value: size(value), notes })
}

fn find_key(session: &mut Session, request: FindKey) -> Outcome<KeySearch> {
    let Some(key) = encode(session, "key", &request.key, &mut Vec::new()).map_err(Failure::usage)? else {
        return Ok(KeySearch::default());
    };
    let newest = Query::new(&request.topic, None, &Seek::Newest, "")?;
    let query = Query { filter: Filter::for_key(&key), skips_markers: true, ..newest };
    let decoder = Decoder::default();
    let until = Instant::now() + KEY_SEARCH;
    let mut scan = Scan::start(&mut session.cluster, &query, &decoder, 1, Duration::ZERO)?;
    let found = match scan.next(until)? {
        Step::Match(entry) if entry.record(&decoder).problem.is_none() => Some((entry.partition, entry.offset)),
        Step::Match(_) | Step::Paused | Step::End => None,
    };
    Ok(KeySearch { found, is_partial: scan.remaining() > 0 || !scan.problems.is_empty() })
}

fn produce(session: &mut Session, request: Produce) -> Outcome<Produced> {
    // This also keeps the producer from creating the topic.
    count_partitions(session, &request)?;
    // The preview has shown the notes.
    let encode = |part: &str, payload: &Payload| encode(session, part, payload, &mut Vec::new());
    let header = |(name, value): &(String, Payload)| match value {
        Payload::Schema { .. } => Err(format!("the header {name} cannot have a schema")),
        value => Ok((name.clone(), encode(&format!("header {name}"), value)?)),
    };
    let mut record = Record {
        topic: request.topic.clone(),
        partition: request.partition,
        key: encode("key", &request.key).map_err(Failure::usage)?,
        value: encode("value", &request.value).map_err(Failure::usage)?,
        headers: request.headers.iter().map(header).collect::<Result<_, _>>().map_err(Failure::usage)?,
        timestamp: None,
    };
    for (role, payload) in [(Role::Key, &request.key), (Role::Value, &request.value)] {
        if matches!(payload, Payload::Schema { .. }) {
            role.remove_header(&mut record);
        }
    }
    let acks = match request.acks {
        Acks::All => client::Acks::All,
        Acks::Leader => client::Acks::Leader,
        Acks::None => client::Acks::None,
    };
    // The topic's `max.message.bytes` decides what is too large. Idempotence requires acks=all (KIP-98).
    let defaults = ProducerConfig::default();
    let (max_request_size, enable_idempotence) = (defaults.buffer_memory, request.acks == Acks::All);
    let config = ProducerConfig { acks, enable_idempotence, max_request_size, ..defaults };
    let (partition, offset) = send_one(session.browser.target()?, config, record)?;
    Ok(Produced { partition, offset, command: request.command(&session.connection()) })
}

/// Returns the number of the topic's partitions. Fails if the topic or the requested partition does not exist.
fn count_partitions(session: &mut Session, request: &Produce) -> Outcome<usize> {
    let topic = offsets::topic(&mut session.cluster, &request.topic)?;
    offsets::check_partition(&topic, request.partition.unwrap_or_default())?;
    Ok(topic.partitions.len())
}

fn encode(session: &Session, part: &str, payload: &Payload, notes: &mut Vec<String>) -> Result<Option<Bytes>, String> {
    let bytes = match payload {
        Payload::Null => return Ok(None),
        Payload::Text(text) => Ok(text.clone().into()),
        Payload::Hex(digits) => bytes_of_hex(digits),
        Payload::Schema { id, json, message } => {
            let schema = session.required_registry().and_then(|registry| Ok(registry.schema(*id)?));
            let schema = schema.map_err(|failure| format!("cannot get schema {id}: {}", failure.cause()))?;
            Encoder::Registered { id: *id, schema, message: message.clone() }.encode(json.as_bytes(), notes)
        }
        Payload::Formatted { format, text } => match Codec::new(format).map_err(|failure| failure.one_line())? {
            codec if codec.is_fixed() => Encoder::Chosen(codec).encode(text.as_bytes(), notes),
            _ => Err("needs the ID of a schema".into()),
        },
    };
    bytes.map(Some).map_err(|why| format!("the {part} {why}"))
}
