//! Requests that read subjects, versions and schemas.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use lab_common::sorted::{SortedMap, SortedSet};
use lab_formats::Format;
use serde_json::{Value, json};

use super::call::{Call, version_number, without_context};
use crate::registry::{
    error::{ApiError, ApiResult, Code},
    record::{CONTRACT_FIELDS, Definition, Entry},
    state::State,
};

/// The time after which a known schema is served from memory.
const KNOWN_SCHEMA_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) fn subjects(call: &Call) -> ApiResult<Value> {
    let (state, prefix, deletion) = (call.read()?, prefix(call)?, Deletion::of(call));
    let listed = state.subjects.iter().filter(|(subject, versions)| {
        subject.starts_with(prefix) && deletion.includes(versions.values().all(|entry| entry.is_deleted))
    });
    call.page(listed.map(|(subject, _)| subject))
}

pub(super) fn versions(call: &Call, subject: &str) -> ApiResult<Value> {
    let (state, deletion) = (call.read()?, Deletion::of(call));
    let subject = state.unaliased(subject);
    state.find(subject, None, deletion.includes(true))?;
    let listed = state.versions(subject, true).into_iter().filter(|(_, entry)| deletion.includes(entry.is_deleted));
    call.page(listed.map(|(version, _)| version))
}

pub(super) fn version(call: &Call, subject: &str, version: &str) -> ApiResult<Value> {
    let (version, state) = (version_number(version)?, call.read()?);
    let subject = state.unaliased(subject);
    let (version, entry) = state.select(subject, version, call.flag("deleted"))?;
    describe_version(call, &state, (subject, version, entry))
}

pub(super) fn referenced_by(call: &Call, subject: &str, version: &str) -> ApiResult<Value> {
    let (version, state) = (version_number(version)?, call.read()?);
    let subject = state.unaliased(subject);
    let (version, _) = state.select(subject, version, true)?;
    let refers =
        |entry: &Entry| entry.definition.references.iter().any(|it| it.subject == subject && it.version == version);
    let referrers = state.entries().filter(|(.., entry)| !entry.is_deleted && refers(entry));
    call.page(referrers.map(|(.., entry)| entry.id).collect::<SortedSet<_>>())
}

pub(super) fn schemas(call: &Call) -> ApiResult<Value> {
    let (state, prefix) = (call.read()?, prefix(call)?);
    let aliases = if call.flag("aliases") { aliases(&state, prefix) } else { SortedMap::new() };
    let mut listed = Vec::new();
    for subject in state.subjects.keys().filter(|it| it.starts_with(prefix) || aliases.contains_key(it.as_str())) {
        let versions = state.versions(subject, call.flag("deleted"));
        let skipped = if call.flag("latestOnly") { versions.len().saturating_sub(1) } else { 0 };
        listed.extend(versions.into_iter().skip(skipped).map(|(version, entry)| (subject.as_str(), version, entry)));
    }
    let mut response = Vec::new();
    for (subject, version, entry) in call.select(listed)? {
        let mut described = describe_version(call, &state, (subject, version, entry))?;
        if let Some(names) = aliases.get(subject) {
            described["aliases"] = json!(names);
        }
        response.push(described);
    }
    Ok(Value::Array(response))
}

/// Returns the aliases that start with `prefix`, by the subject for which they stand.
fn aliases<'a>(state: &'a State, prefix: &str) -> SortedMap<&'a str, Vec<&'a str>> {
    let mut aliases: SortedMap<&str, Vec<&str>> = SortedMap::new();
    for name in state.configs.keys().flatten().filter(|name| name.starts_with(prefix)) {
        let subject = state.unaliased(name);
        if subject != name {
            aliases.entry(subject).or_default().push(name);
        }
    }
    aliases
}

pub(super) fn by_id(call: &Call, id: &str) -> ApiResult<Value> {
    let number = id.parse().map_err(|_| no_schema(id))?;
    let state = read_unless_known(call, |state| state.definition(number).is_some())?;
    let definition = state.definition(number).ok_or_else(|| no_schema(id))?;
    let mut described = describe(call, &state, definition)?;
    // Several versions can share the ID. The requested subject comes first, and then a version that is not deleted.
    let requested = call.parameter("subject").map(without_context).transpose()?.map(|it| state.unaliased(it));
    let uses = state.uses(number);
    if let Some(found) = uses.min_by_key(|(subject, _, entry)| (Some(*subject) != requested, entry.is_deleted)) {
        add_version(&mut described, found);
    }
    if call.flag("fetchMaxId") {
        described["maxId"] = json!(state.entries().map(|(.., entry)| entry.id).max());
    }
    Ok(described)
}

pub(super) fn subjects_of_id(call: &Call, id: &str) -> ApiResult<Value> {
    call.page(uses(call, id)?.into_iter().map(|(subject, _)| subject).collect::<SortedSet<_>>())
}

pub(super) fn versions_of_id(call: &Call, id: &str) -> ApiResult<Value> {
    call.page(uses(call, id)?.into_iter().map(|(subject, version)| json!({ "subject": subject, "version": version })))
}

pub(super) fn by_guid(call: &Call, guid: &str) -> ApiResult<Value> {
    let state = read_unless_known(call, |state| !with_guid(state, guid).is_empty())?;
    let entry = with_guid(&state, guid).pop().ok_or_else(|| no_schema(guid))?;
    let mut described = describe(call, &state, &entry.definition)?;
    described["guid"] = json!(entry.definition.guid());
    Ok(described)
}

pub(super) fn ids_of_guid(call: &Call, guid: &str) -> ApiResult<Value> {
    let ids: SortedSet<i32> = with_guid(&*call.read()?, guid).iter().map(|entry| entry.id).collect();
    if ids.is_empty() {
        return Err(no_schema(guid));
    }
    call.page(ids.into_iter().map(|id| json!({ "context": ".", "id": id })))
}

pub(super) fn describe_version(call: &Call, state: &State, found: (&str, i32, &Entry)) -> ApiResult<Value> {
    let (.., entry) = found;
    let mut described = describe(call, state, &entry.definition)?;
    described["id"] = json!(entry.id);
    add_version(&mut described, found);
    Ok(described)
}

fn add_version(described: &mut Value, (subject, version, entry): (&str, i32, &Entry)) {
    described["subject"] = json!(subject);
    described["version"] = json!(version);
    described["guid"] = json!(entry.definition.guid());
    described["ts"] = json!(entry.timestamp_ms);
    described["deleted"] = json!(entry.is_deleted);
}

fn describe(call: &Call, state: &State, definition: &Definition) -> ApiResult<Value> {
    let format = call.parameter("format").unwrap_or_default().to_ascii_lowercase();
    let mut described = match (definition.format, format.as_str()) {
        // Readers of the records that were written with release 0.4.0 rely on the order that it served.
        (Format::Protobuf, "serialized") if definition.stored_guid().is_none() => {
            json!({ "schema": state.parse(definition)?.serialized() })
        }
        (Format::Protobuf, "serialized") => json!({ "schema": state.parse(definition)?.serialized_by_index() }),
        (Format::Avro, "resolved") if !definition.references.is_empty() => {
            return Err(ApiError::unsupported("format=resolved"));
        }
        _ => json!({ "schema": definition.text }),
    };
    if definition.format != Format::Avro {
        described["schemaType"] = json!(definition.format);
    }
    if !definition.references.is_empty() {
        described["references"] = json!(definition.references);
    }
    // Clients must see the rules that another registry stored, which may tell them to encrypt a field.
    for (field, value) in CONTRACT_FIELDS.iter().filter_map(|field| definition.other.get_key_value(*field)) {
        described[field] = value.clone();
    }
    Ok(described)
}

/// Returns the newest state, or the cached one if Kafka is unavailable and that state `has_schema`. An ID's schema
/// never changes, so deserializers can keep working.
fn read_unless_known(call: &Call, has_schema: impl Fn(&State) -> bool) -> ApiResult<Arc<State>> {
    if !has_schema(&call.store.cached()) {
        return call.read();
    }
    Ok(call.store.read(Instant::now() + KNOWN_SCHEMA_TIMEOUT).unwrap_or_else(|_| call.store.cached()))
}

fn uses(call: &Call, id: &str) -> ApiResult<SortedSet<(String, i32)>> {
    let state = call.read()?;
    let number = id.parse().ok().filter(|id| state.definition(*id).is_some()).ok_or_else(|| no_schema(id))?;
    let listed = state.uses(number).filter(|(.., entry)| call.flag("deleted") || !entry.is_deleted);
    Ok(listed.map(|(subject, version, _)| (subject.into(), version)).collect())
}

/// Returns the versions of the one schema that `guid` names.
fn with_guid<'a>(state: &'a State, guid: &str) -> Vec<&'a Entry> {
    let known = || state.known_as(guid);
    // Confluent's hash leaves out the format, so two schemas can share it. The one that reports it comes first.
    let owner = known().min_by_key(|entry| (!entry.definition.guid().eq_ignore_ascii_case(guid), entry.id));
    let owner = owner.map(|entry| &entry.definition.fingerprint);
    known().filter(|entry| Some(&entry.definition.fingerprint) == owner).collect()
}

fn no_schema(id: &str) -> ApiError {
    Code::SchemaNotFound.because(format!("Schema {id} not found"))
}

/// Returns the prefix of the subjects to list. Python's client names the parameter `subject`.
fn prefix<'a>(call: &'a Call) -> ApiResult<&'a str> {
    without_context(call.parameter("subjectPrefix").or(call.parameter("subject")).unwrap_or_default())
}

/// The treatment of soft-deleted items in a list.
#[derive(Clone, Copy)]
enum Deletion {
    Excluded,
    Included,
    Only,
}

impl Deletion {
    fn of(call: &Call) -> Self {
        match (call.flag("deletedOnly") || call.flag("deleted_only"), call.flag("deleted")) {
            (true, _) => Self::Only,
            (_, true) => Self::Included,
            _ => Self::Excluded,
        }
    }

    fn includes(self, is_deleted: bool) -> bool {
        match self {
            Self::Excluded => !is_deleted,
            Self::Included => true,
            Self::Only => is_deleted,
        }
    }
}
