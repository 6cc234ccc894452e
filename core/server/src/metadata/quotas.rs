//! Client quotas in the metadata log (KIP-546): entities, values and describe filters (Kafka: `ClientQuotaEntity`,
//! `ClientQuotasImage.describe`). `crate::quota` enforces them.

use std::{collections::BTreeMap, fmt};

use lab_protocol::wire::{
    describe_client_quotas as describe,
    error::ErrorCode,
    metadata_records::{ClientQuotaRecord, EntityData},
};

/// The type of entity that a client quota applies to. The variants sort in the order in which Kafka lists the types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntityType {
    ClientId,
    User,
    Ip,
}

impl EntityType {
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        match name {
            "client-id" => Some(Self::ClientId),
            "user" => Some(Self::User),
            "ip" => Some(Self::Ip),
            _ => None,
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::ClientId => "client-id",
            Self::User => "user",
            Self::Ip => "ip",
        }
    }
}

/// The clients that a quota applies to: a user, a client id, a combination of both, or an IP address. The map gives the
/// name for each entity type. A name of `None` selects that type's default quota, which covers the clients that have no
/// quota of their own.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct QuotaEntity(pub BTreeMap<EntityType, Option<String>>);

impl QuotaEntity {
    /// Returns the quota entity that `record` applies to, or `None` if the record has an unknown entity type.
    pub(crate) fn from_record(record: &ClientQuotaRecord) -> Option<Self> {
        let part = |e: &EntityData| Some((EntityType::from_name(&e.entity_type)?, e.entity_name.clone()));
        record.entity.iter().map(part).collect::<Option<_>>().map(Self)
    }

    /// Builds the metadata record that sets this entity's quota `key`, such as `producer_byte_rate`, to `value`. If
    /// `value` is `None`, the record removes the quota.
    pub fn to_record(&self, key: &str, value: Option<f64>) -> ClientQuotaRecord {
        let entity = self
            .0
            .iter()
            .map(|(kind, name)| EntityData { entity_type: kind.name().into(), entity_name: name.clone() })
            .collect();
        ClientQuotaRecord { entity, key: key.into(), value: value.unwrap_or_default(), remove: value.is_none() }
    }
}

impl fmt::Display for QuotaEntity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, (kind, name)) in self.0.iter().enumerate() {
            let and = if i > 0 { ", " } else { "" };
            write!(f, "{and}{} {}", kind.name(), name.as_deref().unwrap_or("<default>"))?;
        }
        Ok(())
    }
}

/// All client quotas: for each entity, a map from quota name, such as `producer_byte_rate`, to its value. A value is
/// stored as the bits of an `f64`, so that two NaN values compare as equal.
pub type Quotas = BTreeMap<QuotaEntity, BTreeMap<String, u64>>;

/// A condition in a DescribeClientQuotas filter on the name of one entity type, such as the user.
enum NameFilter {
    /// Matches only the entity with this name, or the default entity if the name is `None`.
    Exactly(Option<String>),
    Any,
}

type Rejection = (ErrorCode, String);

/// Returns the entries of a DescribeClientQuotas response: each entity that matches the request's filter, with its
/// quotas. Fails if the filter is invalid (Kafka: `ClientQuotasImage.describe`).
pub(crate) fn describe(
    quotas: &Quotas,
    request: &describe::DescribeClientQuotasRequest,
) -> Result<Vec<describe::EntryData>, Rejection> {
    let filter = filter(&request.components)?;
    let matches = |entity: &QuotaEntity| {
        let requested = filter.iter().all(|(kind, requested)| match (entity.0.get(kind), requested) {
            (Some(name), NameFilter::Exactly(exactly)) => name == exactly,
            (found, _) => found.is_some(),
        });
        requested && (!request.strict || entity.0.keys().all(|kind| filter.contains_key(kind)))
    };
    let entry = |(entity, values): (&QuotaEntity, &BTreeMap<String, u64>)| describe::EntryData {
        entity: entity
            .0
            .iter()
            .map(|(kind, name)| describe::EntityData { entity_type: kind.name().into(), entity_name: name.clone() })
            .collect(),
        values: values
            .iter()
            .map(|(key, &bits)| describe::ValueData { key: key.clone(), value: f64::from_bits(bits) })
            .collect(),
    };
    Ok(quotas.iter().filter(|(entity, _)| matches(entity)).map(entry).collect())
}

fn filter(components: &[describe::ComponentData]) -> Result<BTreeMap<EntityType, NameFilter>, Rejection> {
    let invalid = |why: String| Err((ErrorCode::InvalidRequest, why));
    let mut filter = BTreeMap::new();
    for component in components {
        let name = &component.entity_type;
        if name.is_empty() {
            return invalid("Invalid empty entity type.".into());
        }
        let Some(kind) = EntityType::from_name(name) else {
            return Err((ErrorCode::UnsupportedVersion, format!("Unsupported entity type {name}")));
        };
        if filter.contains_key(&kind) {
            return invalid(format!("Entity type {name} cannot appear more than once in the filter."));
        }
        let requested = match (component.match_type, &component.match_) {
            (0, Some(exactly)) => NameFilter::Exactly(Some(exactly.clone())),
            (0, None) => return invalid("Request specified MATCH_TYPE_EXACT, but set match string to null.".into()),
            (1, None) => NameFilter::Exactly(None),
            (1, Some(_)) => {
                return invalid("Request specified MATCH_TYPE_DEFAULT, but also specified a match string.".into());
            }
            (2, None) => NameFilter::Any,
            (2, Some(_)) => {
                return invalid("Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.".into());
            }
            (other, _) => return invalid(format!("Unknown match type {other}")),
        };
        filter.insert(kind, requested);
    }
    if filter.contains_key(&EntityType::Ip) && filter.len() > 1 {
        return invalid(
            "Invalid entity filter component combination. IP filter component should not be used with user or clientId \
             filter component."
                .into(),
        );
    }
    Ok(filter)
}
