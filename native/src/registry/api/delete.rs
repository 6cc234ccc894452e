//! Soft and permanent deletion of versions and subjects.

use lab_common::sorted::SortedMap;
use serde_json::{Value, json};

use super::call::{Call, version_number};
use crate::registry::{
    error::{ApiResult, Code},
    record::{Change, Entry},
    state::State,
};

pub(super) fn version(call: &Call, name: &str, version: &str) -> ApiResult<Value> {
    let (requested, is_permanent) = (version_number(version)?, call.flag("permanent"));
    call.write(|state| {
        let subject = state.unaliased(name);
        state.check_writable(Some(subject))?;
        let (version, entry) = state.select(subject, requested, is_permanent || requested.is_some())?;
        let what = format!("Version {version} of subject '{subject}'");
        check_stage(&what, entry.is_deleted, is_permanent, [Code::VersionSoftDeleted, Code::VersionNotSoftDeleted])?;
        check_unreferenced(state, subject, Some(version), is_permanent)?;
        if is_permanent {
            return Ok((remove(subject, &[(version, entry)]), json!(version)));
        }
        let entry = Some(Entry { is_deleted: true, ..entry.clone() });
        Ok((vec![Change::Schema { subject: subject.into(), version, entry }], json!(version)))
    })
}

pub(super) fn subject(call: &Call, name: &str) -> ApiResult<Value> {
    let is_permanent = call.flag("permanent");
    call.write(|state| {
        let subject = state.unaliased(name);
        state.check_writable(Some(subject))?;
        let (last, _) = state.find(subject, None, true)?;
        let (what, is_deleted) = (format!("Subject '{subject}'"), state.versions(subject, false).is_empty());
        check_stage(&what, is_deleted, is_permanent, [Code::SubjectSoftDeleted, Code::SubjectNotSoftDeleted])?;
        check_unreferenced(state, subject, None, is_permanent)?;
        let (versions, scope) = (state.versions(subject, is_permanent), Some(subject.to_owned()));
        let mut changes = if is_permanent { remove(subject, &versions) } else { Vec::new() };
        changes.push(Change::DeleteSubject(subject.into(), (!is_permanent).then_some(last)));
        if state.configs.contains_key(&scope) {
            changes.push(Change::Config(scope.clone(), None));
        }
        if is_permanent && state.modes.contains_key(&scope) {
            changes.push(Change::Mode(scope, None));
        }
        Ok((changes, versions.iter().map(|(version, _)| *version).collect()))
    })
}

/// Checks that a soft deletion comes first, and only once. `codes` are the errors for the soft and the permanent one.
fn check_stage(what: &str, is_deleted: bool, is_permanent: bool, codes: [Code; 2]) -> ApiResult {
    match (is_deleted, is_permanent) {
        (true, false) => Err(codes[0].because(format!("{what} was soft deleted. Add permanent=true to remove it."))),
        (false, true) => Err(codes[1].because(format!("{what} must be soft deleted first. Omit permanent=true."))),
        _ => Ok(()),
    }
}

/// Checks that no remaining schema refers to a `version` of `subject`, or to any for `None`. Soft-deleted schemas
/// prevent only a permanent deletion, which would make their IDs unusable.
pub(super) fn check_unreferenced(state: &State, subject: &str, version: Option<i32>, is_permanent: bool) -> ApiResult {
    let is_target = |name: &str, number: i32| name == subject && version.is_none_or(|version| version == number);
    let referrer = state.entries().find(|(name, number, entry)| {
        (is_permanent || !entry.is_deleted)
            && !is_target(name, *number)
            && entry.definition.references.iter().any(|it| is_target(&it.subject, it.version))
    });
    let Some((name, number, _)) = referrer else { return Ok(()) };
    let how = if is_permanent { " permanently" } else { "" };
    Err(Code::ReferenceExists
        .because(format!("Version {number} of subject '{name}' has a reference to '{subject}'. Delete it{how} first.")))
}

/// Returns the tombstones of `versions`, after records that keep their IDs reserved once compaction has removed them.
fn remove(subject: &str, versions: &[(i32, &Entry)]) -> Vec<Change> {
    let ids: SortedMap<_, _> =
        versions.iter().map(|(_, entry)| (entry.id, entry.definition.fingerprint.clone())).collect();
    let reservations = ids.into_iter().map(|(id, fingerprint)| Change::Reserve(id, fingerprint));
    let tombstone = |&(version, _): &(i32, &Entry)| Change::Schema { subject: subject.into(), version, entry: None };
    reservations.chain(versions.iter().map(tombstone)).collect()
}
