//! The calls that check and produce a record.

use bytes::Bytes;
use lab_browse::produce::{Acks, Payload, PreviewProduce, Produce, ProducePreview, Produced};
use lab_client::client::{self, ProducerConfig, Record, partition_for_key};

use super::{Routes, Session};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        clients::send_one,
        records::{Encoder, Role, bytes_of_hex, offsets},
    },
};

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(preview).call(produce)
}

fn preview(session: &mut Session, PreviewProduce(request): PreviewProduce) -> Outcome<ProducePreview> {
    let partitions = count_partitions(session, &request)?;
    let (key, value) = (encode(session, "key", &request.key), encode(session, "value", &request.value));
    let by_key = key.as_ref().ok().and_then(Option::as_ref).map(|key| partition_for_key(key, partitions) as i32);
    let size = |bytes: Result<Option<Bytes>, String>| bytes.map(|bytes| bytes.map_or(0, |bytes| bytes.len()));
    Ok(ProducePreview { partition: request.partition.or(by_key), key: size(key), value: size(value) })
}

fn produce(session: &mut Session, request: Produce) -> Outcome<Produced> {
    // This also keeps the producer from creating the topic.
    count_partitions(session, &request)?;
    let header = |(name, value): &(String, Payload)| match value {
        Payload::Schema { .. } => Err(format!("the header {name} cannot have a schema")),
        value => Ok((name.clone(), encode(session, &format!("header {name}"), value)?)),
    };
    let mut record = Record {
        topic: request.topic.clone(),
        partition: request.partition,
        key: encode(session, "key", &request.key).map_err(Failure::usage)?,
        value: encode(session, "value", &request.value).map_err(Failure::usage)?,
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

fn encode(session: &Session, part: &str, payload: &Payload) -> Result<Option<Bytes>, String> {
    let bytes = match payload {
        Payload::Null => return Ok(None),
        Payload::Text(text) => Ok(text.clone().into()),
        Payload::Hex(digits) => bytes_of_hex(digits),
        Payload::Schema { id, json, message } => {
            let schema = session.required_registry().and_then(|registry| Ok(registry.schema(*id)?));
            let schema = schema.map_err(|failure| format!("cannot get schema {id}: {}", failure.cause()))?;
            Encoder { id: *id, schema, message: message.clone() }.encode(json.as_bytes())
        }
    };
    bytes.map(Some).map_err(|why| format!("the {part} {why}"))
}
