//! Requests with a schema: registration, import, lookup and the compatibility test.

use std::sync::Arc;

use lab_formats::CompatibilityPolicy;
use lab_schema::Level;
use serde_json::{Value, json};
use tracing::warn;

use super::{
    call::{Call, version_number},
    candidate::{Candidate, SchemaRequest, Search},
    delete::check_unreferenced,
    query::describe_version,
};
use crate::registry::{
    error::{ApiError, ApiResult, Code},
    record::{Change, Definition, Entry, Fingerprint, Mode},
    references::Reference,
    state::{State, missing_reference},
};

const INCOMPLETE_SEARCH: &str = "the subject is so large that its oldest versions were compared only by their text";

pub(super) fn register(call: &Call, name: &str) -> ApiResult<Value> {
    let request = SchemaRequest::of(call)?;
    let mut turn = None;
    loop {
        let state = call.read()?;
        let subject = state.unaliased(name).to_owned();
        let candidate = Candidate::parse(call, &state, &subject, &request)?;
        let mut versions = state.versions(&subject, false);
        versions.retain(|(version, entry)| {
            request.id().is_none_or(|id| id == entry.id) && request.version().is_none_or(|it| it == *version)
        });
        // Serializers register their schema at every start, so this must work in read-only mode too.
        match candidate.search(&state, &versions) {
            Search::Found(version, entry) => return Ok(registered(call, version, entry)),
            Search::Incomplete => warn!("a new version of {subject:?} may repeat an old one: {INCOMPLETE_SEARCH}"),
            Search::Absent => {}
        }
        if turn.is_none() {
            // Concurrent registrations in one subject would keep invalidating each other's checks.
            turn = Some(call.store.take_turn(&subject, call.deadline)?);
        }
        check(&state, &subject, &request, &candidate)?;
        // A schema that returns after its soft deletion keeps its ID.
        let former = candidate.find_text(&state, &state.versions(&subject, true));
        let former = former.map(|(_, entry)| entry.definition.clone());
        let former = former.filter(|definition| !definition.is_contract());
        let (as_sent, definition) = (candidate.as_sent, former.unwrap_or_else(|| Arc::new(candidate.definition)));
        let checked = Basis::of(&state, &subject, &definition.references);
        drop(state);
        let written = call.write(|state| {
            if Basis::of(state, &subject, &definition.references) != checked {
                return Ok((Vec::new(), None));
            }
            let id = choose_id(state, &request, &definition, &as_sent)?;
            let version = choose_version(state, &subject, &request, id)?;
            let mut changes = Vec::from_iter(vacate(state, &subject, version, id, &definition)?);
            let is_retired = state.owner(id).is_some() && state.definition(id).is_none();
            assert!(!is_retired || request.id() == Some(id), "ID {id} would be given to another schema");
            let entry =
                Entry { id, definition: stored_form(state, id, &definition), is_deleted: false, timestamp_ms: None };
            let response = registered(call, version, &entry);
            changes.push(Change::Schema { subject: subject.clone(), version, entry: Some(entry) });
            Ok((changes, Some(response)))
        })?;
        if let Some(response) = written {
            return Ok(response);
        }
    }
}

pub(super) fn look_up(call: &Call, subject: &str) -> ApiResult<Value> {
    let (request, state) = (SchemaRequest::of(call)?, call.read()?);
    let subject = state.unaliased(subject);
    state.find(subject, None, call.flag("deleted"))?;
    let candidate = Candidate::parse(call, &state, subject, &request)?;
    let mut search = candidate.search(&state, &state.versions(subject, false));
    if call.flag("deleted") && !matches!(search, Search::Found(..)) {
        search = candidate.search(&state, &state.versions(subject, true));
    }
    match search {
        Search::Found(version, entry) => describe_version(call, &state, (subject, version, entry)),
        Search::Absent => Err(Code::SchemaNotFound.because("Schema not found")),
        Search::Incomplete => Err(Code::SchemaNotFound.because(format!("Schema not found, but {INCOMPLETE_SEARCH}"))),
    }
}

/// Tests a schema against one `version`, or else against those that a registration would compare it with.
pub(super) fn test_compatibility(call: &Call, subject: &str, version: Option<&str>) -> ApiResult<Value> {
    let version = version.map(version_number).transpose()?;
    let request = SchemaRequest::of(call)?;
    let state = call.read()?;
    let subject = state.unaliased(subject);
    let earlier = match version {
        Some(version) => tested_version(&state, subject, version)?,
        None => earlier_versions(&state, subject)?,
    };
    let parsed = Candidate::parse(call, &state, subject, &request);
    let candidate = match parsed.and_then(|candidate| candidate.check_new(&state, subject).map(|()| candidate)) {
        // A verbose test reports an invalid schema as its verdict (`CompatibilityResource`).
        Err(error) if error.code == Code::InvalidSchema && call.flag("verbose") => {
            return Ok(json!({ "is_compatible": false, "messages": [error.message] }));
        }
        checked => checked?,
    };
    let conflicts = candidate.conflicts(&state, subject, &earlier);
    let mut response = json!({ "is_compatible": conflicts.is_empty() });
    if call.flag("verbose") {
        let messages = if conflicts.is_empty() { candidate.warnings(&state, subject, &earlier) } else { conflicts };
        response["messages"] = json!(messages);
    }
    Ok(response)
}

/// Returns the `version` that a test names, or the latest for `None`. A new subject has no latest version to conflict
/// with, so that a build can test its first schema (`CompatibilityResource`).
fn tested_version<'a>(state: &'a State, subject: &str, version: Option<i32>) -> ApiResult<Vec<(i32, &'a Entry)>> {
    match (state.select(subject, version, false), version) {
        (Err(error), Some(number)) if error.code == Code::SubjectNotFound => Err(ApiError::no_version(number)),
        (Err(error), None) if error.code == Code::SubjectNotFound => {
            state.check_readable(subject, 0).map(|()| Vec::new())
        }
        (found, _) => Ok(vec![found?]),
    }
}

fn registered(call: &Call, version: i32, entry: &Entry) -> Value {
    if call.accepts_more_fields {
        return json!({ "id": entry.id, "version": version, "guid": entry.definition.guid() });
    }
    json!({ "id": entry.id })
}

/// Checks that the subject's mode and compatibility level allow a new version with this schema.
fn check(state: &State, subject: &str, request: &SchemaRequest, candidate: &Candidate) -> ApiResult {
    state.check_writable(Some(subject))?;
    let not_permitted = |why: &str| Err(Code::NotPermitted.because(format!("Subject '{subject}' {why}.")));
    match (state.mode(Some(subject)), request.id()) {
        (Mode::Import, Some(_)) => return Ok(()),
        (Mode::Import, None) => return not_permitted("is in import mode, so the request needs a positive id"),
        (_, Some(_)) => return not_permitted("is not in import mode, so the request may not have an id"),
        (_, None) => {}
    }
    candidate.check_new(state, subject)?;
    let is_deleted = |it: &&Reference| state.entry(&it.subject, it.version).is_none_or(|entry| entry.is_deleted);
    if let Some(deleted) = candidate.definition.references.iter().find(is_deleted) {
        return Err(missing_reference(deleted));
    }
    let (level, versions) = (state.level(Some(subject)), earlier_versions(state, subject)?);
    if versions.last().is_some_and(|(_, latest)| latest.definition.is_contract()) {
        return Err(ApiError::unsupported(&format!("data contracts, and subject '{subject}' has one")));
    }
    if let Some(setting) = state.contract_setting(subject) {
        return Err(ApiError::unsupported(&format!(
            "data contracts, and the setting {setting} applies to subject '{subject}'"
        )));
    }
    let conflicts = candidate.conflicts(state, subject, &versions);
    if conflicts.is_empty() {
        return Ok(());
    }
    Err(Code::Incompatible.because(format!(
        "Schema being registered is incompatible with an earlier schema for subject \"{subject}\" under {level}: {}",
        conflicts.join("; ")
    )))
}

/// Returns the versions that a new one would follow. Fails if the level needs one whose record cannot be read.
fn earlier_versions<'a>(state: &'a State, subject: &str) -> ApiResult<Vec<(i32, &'a Entry)>> {
    let versions = state.versions(subject, false);
    match state.level(Some(subject)) {
        Level::None => {}
        level if level.is_transitive() => state.check_readable(subject, 0)?,
        _ => state.check_readable(subject, versions.last().map_or(0, |(latest, _)| *latest))?,
    }
    Ok(versions)
}

/// The facts on which the checks of a registration depend. They are repeated if one has changed before the write.
#[derive(PartialEq)]
struct Basis {
    mode: Mode,
    level: Level,
    policy: CompatibilityPolicy,
    validates_new_schemas: bool,
    /// The number, ID and deletion flag of the subject's versions, and then of the referenced ones.
    versions: Vec<(i32, Option<(i32, bool)>)>,
}

impl Basis {
    fn of(state: &State, subject: &str, references: &[Reference]) -> Self {
        let own = state.versions(subject, true).into_iter().map(|(version, entry)| (version, Some(entry)));
        let referenced = references.iter().map(|it| (it.version, state.entry(&it.subject, it.version)));
        let unreadable = state.unreadable_versions(subject).map(|version| (version, None));
        let versions = own
            .chain(unreadable)
            .chain(referenced)
            .map(|(version, entry)| (version, entry.map(|it| (it.id, it.is_deleted))));
        Self {
            mode: state.mode(Some(subject)),
            level: state.level(Some(subject)),
            policy: state.policy(subject),
            validates_new_schemas: state.validates_new_schemas(subject),
            versions: versions.collect(),
        }
    }
}

/// Returns the ID for the schema `new`, which may be stored in the form that has the fingerprint `as_sent`.
fn choose_id(state: &State, request: &SchemaRequest, new: &Definition, as_sent: &Fingerprint) -> ApiResult<i32> {
    let fingerprints = [&new.fingerprint, as_sent];
    let Some(id) = request.id() else {
        return fingerprints.into_iter().find_map(|it| state.id_of(it)).map_or_else(|| state.next_id(), Ok);
    };
    // After a permanent deletion, the versions that the schema referred to may hold other schemas.
    let is_comparable = new.references.is_empty() || state.definition(id).is_some();
    match state.owner(id) {
        Some(owner) if is_comparable && fingerprints.contains(&owner) => Ok(id),
        Some(_) => {
            let owner = if state.definition(id).is_some() { "another schema" } else { "a deleted schema" };
            Err(Code::NotPermitted.because(format!("ID {id} belongs to {owner}, and an ID never changes its schema.")))
        }
        None => state.check_ids_known().map(|()| id),
    }
}

/// Returns the text and GUID that `id` already has, if any, so that all its versions agree. Otherwise `new` gets its
/// GUID.
fn stored_form(state: &State, id: i32, new: &Arc<Definition>) -> Arc<Definition> {
    if let Some((.., entry)) = state.uses(id).next_back() {
        return entry.definition.clone();
    }
    // Confluent's hash leaves out the format, but a GUID must never stand for two schemas.
    let is_taken = state.known_as(&new.derived_guid).any(|other| other.definition.fingerprint != new.fingerprint);
    Arc::new(new.with_guid(if is_taken { &new.fingerprint } else { &new.derived_guid }))
}

fn choose_version(state: &State, subject: &str, request: &SchemaRequest, id: i32) -> ApiResult<i32> {
    let Some(version) = request.version() else { return state.next_version(subject) };
    if request.id().is_none() {
        let next = state.next_version(subject)?;
        let wrong = || ApiError::invalid_schema(format!("the next version of '{subject}' is {next}, not {version}"));
        return if version == next { Ok(next) } else { Err(wrong()) };
    }
    let is_taken = state.entry(subject, version).is_some_and(|entry| entry.id != id && !entry.is_deleted)
        || state.unreadable_versions(subject).any(|other| other == version);
    if is_taken {
        return Err(Code::NotPermitted.because(format!("Version {version} of subject '{subject}' has another schema.")));
    }
    Ok(version)
}

/// Lets an import give a soft-deleted version's number to the schema `new` with another `id`. As that deletes the
/// version permanently, the returned record keeps its ID reserved.
fn vacate(state: &State, subject: &str, version: i32, id: i32, new: &Definition) -> ApiResult<Option<Change>> {
    let Some(old) = state.entry(subject, version).filter(|entry| entry.id != id) else { return Ok(None) };
    assert!(old.is_deleted, "version {version} would lose its schema");
    // A reference names a version, so it would lead to another schema afterwards.
    check_unreferenced(state, subject, Some(version), true)?;
    if new.references.iter().any(|it| it.subject == subject && it.version == version) {
        return Err(ApiError::invalid_schema(format!("it refers to version {version}, which it would replace")));
    }
    Ok(Some(Change::Reserve(old.id, old.definition.fingerprint.clone())))
}
