//! Sandbox runs in session storage, so that a reload or a return to the Sandbox resumes where the user left off.
//!
//! A run is stored under the address at which it started, such as `sandbox`, `scenario=groups` or `s=...`.

use lab_core::seam::Time;
use wasm_bindgen::JsValue;

use crate::{
    lenient::{parse, to_json},
    route::SANDBOX,
    storage::Storage,
};

/// The storage key for the address of the run that the Sandbox showed last.
const CURRENT: &str = "kafka-lab.current-run";

/// Stores a session and how far it was played.
pub fn save(address: &str, session: &str, head: Time) {
    Storage::Session.set(&key(address), to_json(&format!("{} {session}", head.0)));
}

/// Returns the session stored under `address`, in link form, and the time up to which it was played.
pub fn load(address: &str) -> Option<(String, Time)> {
    let kept: String = parse(&Storage::Session.get(&key(address))?)?;
    let (head, session) = kept.split_once(' ')?;
    Some((session.into(), Time(head.parse().ok()?)))
}

pub fn remove(address: &str) {
    Storage::Session.remove(&key(address));
}

/// Returns the address of the run that a visit to `fragment` resumes, or `None` if the visit starts a new run.
///
/// A reload and the Back button resume the run recorded in the history entry. A link to `#sandbox` resumes the current
/// run.
pub(crate) fn to_resume(fragment: &str) -> Option<String> {
    let entry = gloo::utils::history().state().unwrap_or(JsValue::NULL);
    // Releases up to 0.3 marked a visited entry with `true`.
    let recorded = entry.as_string().or_else(|| entry.is_truthy().then(|| fragment.to_owned()));
    recorded.or_else(|| (fragment == SANDBOX).then(current))
}

/// The address of the run that the Sandbox showed last.
pub(crate) fn current() -> String {
    Storage::Session.get(CURRENT).unwrap_or_else(|| SANDBOX.into())
}

pub(crate) fn set_current(address: &str) {
    Storage::Session.set(CURRENT, address.into());
}

/// Records the run in the current history entry.
pub(crate) fn mark_history(address: &str) {
    let _ = gloo::utils::history().replace_state(&address.into(), "");
}

/// Notes that this tab created an `s=` address, which is therefore not a shared link.
pub(crate) fn mark_own(address: &str) {
    Storage::Session.set(&own_key(address), "true".into());
}

pub(crate) fn is_own(address: &str) -> bool {
    Storage::Session.get(&own_key(address)).is_some()
}

fn key(address: &str) -> String {
    format!("kafka-lab.run {address}")
}

fn own_key(address: &str) -> String {
    format!("kafka-lab.own-run {address}")
}
