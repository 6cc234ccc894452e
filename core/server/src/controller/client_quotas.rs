//! AlterClientQuotas (key 49, KIP-546; Kafka: `ClientQuotaControlManager`).

use std::{collections::BTreeMap, net::IpAddr};

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    alter_client_quotas::{
        AlterClientQuotasRequest, AlterClientQuotasResponse, EntityData, EntryData, OpData, ResponseEntityData,
        ResponseEntryData,
    },
    error::ErrorCode,
};

use super::{
    api::{ApiError, Command, Decision, State, error},
    write::Batch,
};
use crate::metadata::quotas::{EntityType, QuotaEntity};

/// The numeric type that a quota's value must fit, such as `Long` for `producer_byte_rate` (Kafka: `QuotaConfig`).
#[derive(Clone, Copy)]
enum Kind {
    Double,
    Long,
    Int,
}

const USER_AND_CLIENT_KEYS: &[(&str, Kind)] = &[
    ("producer_byte_rate", Kind::Long),
    ("consumer_byte_rate", Kind::Long),
    ("request_percentage", Kind::Double),
    ("controller_mutation_rate", Kind::Double),
];
const IP_KEYS: &[(&str, Kind)] = &[("connection_creation_rate", Kind::Int)];

/// The clients that a quota applies to, not yet validated, as (entity type, name) pairs. A `None` name selects that
/// type's default quota. Each type appears once, in the order of Kafka's responses.
type RequestedEntity = Vec<(String, Option<String>)>;

impl Command for AlterClientQuotasRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let mut batch = Batch::default();
        let mut responses: Vec<(RequestedEntity, Result<(), ApiError>)> = Vec::new();
        let mut places: SortedMap<RequestedEntity, usize> = SortedMap::new();
        for entry in &self.entries {
            let requested = normalize_entity(&entry.entity);
            let keys_repeat = repeats(&entry.ops);
            // A duplicate entity gets an error, but its first occurrence is still applied.
            let known = places.get(&requested).copied();
            let result = if known.is_some() || keys_repeat {
                error(ErrorCode::InvalidRequest, format!("Ignoring duplicate entity {}", java_text(&requested)))
            } else {
                alter(&requested, &entry.ops, state).map(|records| batch.append(records))
            };
            match known {
                Some(place) => responses[place].1 = result,
                None => {
                    places.insert(requested.clone(), responses.len());
                    responses.push((requested, result));
                }
            }
        }
        if self.validate_only {
            batch = Batch::default();
        }
        let entries = responses.into_iter().map(|(requested, result)| response_entry(requested, result)).collect();
        Decision { batch, response: AlterClientQuotasResponse { entries, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> AlterClientQuotasResponse {
        let rejected = |entry: &EntryData| {
            response_entry(normalize_entity(&entry.entity), Err((error, Some(error.message().into()))))
        };
        AlterClientQuotasResponse { entries: self.entries.iter().map(rejected).collect(), ..Default::default() }
    }
}

/// Converts a request's quota entity to (entity type, name) pairs in a fixed order, so that entities can be compared.
/// If a type appears twice, the last one wins.
fn normalize_entity(entity: &[EntityData]) -> RequestedEntity {
    let rank = |name: &str| EntityType::from_name(name).map_or((1, None), |kind| (0, Some(kind)));
    let parts: SortedMap<_, _> =
        entity.iter().map(|e| ((rank(&e.entity_type), e.entity_type.as_str()), e.entity_name.clone())).collect();
    parts.into_iter().map(|((_, kind), name)| (kind.to_owned(), name)).collect()
}

fn repeats(ops: &[OpData]) -> bool {
    let mut keys: Vec<&str> = ops.iter().map(|op| op.key.as_str()).collect();
    keys.sort_unstable();
    keys.windows(2).any(|pair| pair[0] == pair[1])
}

/// Formats a quota entity for an error message, in the same way as Java's `ClientQuotaEntity.toString`.
fn java_text(requested: &RequestedEntity) -> String {
    let part = |(kind, name): &(String, Option<String>)| format!("{kind}={}", name.as_deref().unwrap_or("null"));
    format!("ClientQuotaEntity(entries={{{}}})", requested.iter().map(part).collect::<Vec<_>>().join(", "))
}

fn response_entry(requested: RequestedEntity, result: Result<(), ApiError>) -> ResponseEntryData {
    let (error, error_message) = result.err().unwrap_or((ErrorCode::None, None));
    let part = |(entity_type, entity_name)| ResponseEntityData { entity_type, entity_name };
    ResponseEntryData { error_code: error.code(), error_message, entity: requested.into_iter().map(part).collect() }
}

/// Validates the changes `ops` to the quotas of one entity, such as a user, and returns the metadata records that apply
/// them. Fails if the entity or any one of the changes is invalid.
fn alter(requested: &RequestedEntity, ops: &[OpData], state: &State<'_>) -> Result<Batch, ApiError> {
    let entity = entity(requested)?;
    let keys = keys_of(&entity)?;
    let mut batch = Batch::default();
    for op in ops {
        let current = state.image.quota(&entity, &op.key);
        if op.remove {
            if current.is_some() {
                batch.push(entity.to_record(&op.key, None));
            }
            continue;
        }
        check(keys, &op.key, op.value)?;
        if current.map(f64::to_bits) != Some(op.value.to_bits()) {
            batch.push(entity.to_record(&op.key, Some(op.value)));
        }
    }
    Ok(batch)
}

/// Converts the quota entity named in a request to a `QuotaEntity`. Fails if the entity has no parts, an unknown entity
/// type or an empty name (Kafka: `ClientQuotaControlManager.validateEntity`).
fn entity(requested: &RequestedEntity) -> Result<QuotaEntity, ApiError> {
    if requested.is_empty() {
        return error(ErrorCode::InvalidRequest, "Invalid empty client quota entity");
    }
    let mut parts = BTreeMap::new();
    for (name, value) in requested {
        let Some(kind) = EntityType::from_name(name) else {
            return error(ErrorCode::InvalidRequest, format!("Unhandled client quota entity type: {name}"));
        };
        if value.as_deref() == Some("") {
            return error(ErrorCode::InvalidRequest, format!("Empty {name} not supported"));
        }
        parts.insert(kind, value.clone());
    }
    Ok(QuotaEntity(parts))
}

/// Returns the name and value type of each quota that can be set on `entity`, such as `producer_byte_rate` for a user.
/// Fails if the entity has an invalid IP address, or combines an IP address with a user or client ID (Kafka:
/// `ClientQuotaControlManager.configKeysForEntityType`).
fn keys_of(entity: &QuotaEntity) -> Result<&'static [(&'static str, Kind)], ApiError> {
    let Some(address) = entity.0.get(&EntityType::Ip) else { return Ok(USER_AND_CLIENT_KEYS) };
    if entity.0.len() > 1 {
        return error(
            ErrorCode::InvalidRequest,
            "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId",
        );
    }
    match address {
        Some(address) if !is_address(address) => {
            error(ErrorCode::InvalidRequest, format!("{address} is not a valid IP or resolvable host."))
        }
        _ => Ok(IP_KEYS),
    }
}

/// Whether `text` is an IP address or `localhost`. Kafka also accepts any resolvable host name, but this controller
/// does no DNS lookups.
fn is_address(text: &str) -> bool {
    let bare = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    bare.parse::<IpAddr>().is_ok() || text == "localhost"
}

/// Checks that `key` is among the allowed quota `keys`, and that `value` is positive and fits the key's type (Kafka:
/// `ClientQuotaControlManager.validateQuotaKeyValue`). NaN is accepted, as in Kafka.
fn check(keys: &[(&str, Kind)], key: &str, value: f64) -> Result<(), ApiError> {
    let reject = |why: String| error(ErrorCode::InvalidRequest, why);
    let Some((_, kind)) = keys.iter().find(|(known, _)| *known == key) else {
        return reject(format!("Invalid configuration key {key}"));
    };
    if !value.is_finite() {
        return reject(format!("Quota {key} must be a finite number"));
    }
    if value <= 0.0 {
        return reject(format!("Quota {key} must be greater than 0"));
    }
    let (most, name) = match kind {
        Kind::Double => return Ok(()),
        Kind::Long => (i64::MAX as f64, "a LONG"),
        Kind::Int => (f64::from(i32::MAX), "an INT"),
    };
    if value > most {
        return reject(format!("Proposed value for {key} is too large for {name}."));
    }
    // Values within 1e-6 of an integer count as integers.
    if ((value + 1e-6) as i64 as f64 - value).abs() > 1e-6 {
        return reject(format!("{key} cannot be a fractional value."));
    }
    Ok(())
}
