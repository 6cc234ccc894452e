//! Sandbox runs in session storage, so that a reload or a return to the Sandbox resumes where the user left off.
//!
//! A run is stored under the address at which it started, such as `sandbox`, `scenario=groups` or `s=...`.

use lab_runtime::machine::Time;
use wasm_bindgen::JsValue;

use crate::base::{
    lenient::{parse, to_json},
    route::SANDBOX,
    storage::Storage,
};

/// The key in the browser's session storage that identifies the simulation last shown on the Sandbox page. The stored
/// value is that simulation's URL fragment.
const CURRENT: &str = "kafka-lab.current-run";
/// What parts a fragment from the number of a further run. A browser escapes the spaces in a fragment.
const NUMBER: &str = " run ";

/// Saves a free-play (Sandbox) simulation in the browser's session storage, under the URL fragment `address`.
///
/// `session` is the simulation, encoded like a share link. `head` is the furthest time that the simulation has reached.
pub(crate) fn save(address: &str, session: &str, head: Time, branches: Option<String>) {
    Storage::Session.set(&key(address), to_json(&format!("{} {session}", head.0)));
    match branches {
        Some(branches) => Storage::Session.set(&branches_key(address), branches),
        None => Storage::Session.remove(&branches_key(address)),
    }
}

pub(crate) fn load_branches(address: &str) -> Option<String> {
    Storage::Session.get(&branches_key(address))
}

/// Returns the endless series of addresses under which runs of `fragment` are stored.
pub(crate) fn addresses(fragment: &str) -> impl Iterator<Item = String> {
    std::iter::once(fragment.to_owned()).chain((2..).map(move |n| format!("{fragment}{NUMBER}{n}")))
}

/// Returns the URL fragment at which the run under `address` started.
pub(crate) fn fragment_of(address: &str) -> &str {
    address.rsplit_once(NUMBER).map_or(address, |(fragment, _)| fragment)
}

/// Loads the simulation that the free-play Sandbox saved under the URL fragment `address`, if there is a valid one.
/// Returns it encoded as for a share link, with the furthest simulated time that it reached.
pub(crate) fn load(address: &str) -> Option<(String, Time)> {
    let kept: String = parse(&Storage::Session.get(&key(address))?)?;
    let (head, session) = kept.split_once(' ')?;
    Some((session.into(), Time(head.parse().ok()?)))
}

pub(crate) fn remove(address: &str) {
    Storage::Session.remove(&key(address));
    Storage::Session.remove(&branches_key(address));
}

/// Chooses which saved free-play (Sandbox) run to resume when the page opens at `fragment`. Returns that run's URL
/// fragment, or `None` to start a new run.
///
/// A reload or the Back button resumes the run in the browser's history entry. A link to `#sandbox` resumes the run
/// shown last.
pub(crate) fn to_resume(fragment: &str) -> Option<String> {
    let entry = gloo::utils::history().state().unwrap_or(JsValue::NULL);
    // Releases up to 0.3 marked a visited entry with `true`.
    let recorded = entry.as_string().or_else(|| entry.is_truthy().then(|| fragment.to_owned()));
    recorded.or_else(|| (fragment == SANDBOX).then(current))
}

/// Returns the URL fragment of the simulation last shown in the Sandbox, the page's free-play mode. Returns the
/// fragment `sandbox` if there is no such simulation.
pub(crate) fn current() -> String {
    Storage::Session.get(CURRENT).unwrap_or_else(|| SANDBOX.into())
}

pub(crate) fn set_current(address: &str) {
    Storage::Session.set(CURRENT, address.into());
}

/// Makes a reload or the Back button resume the user's free-play (Sandbox) simulation. Stores `address`, the URL
/// fragment under which the simulation is saved, in the browser's current history entry.
pub(crate) fn mark_history(address: &str) {
    let _ = gloo::utils::history().replace_state(&address.into(), "");
}

/// Remembers that this browser tab created the share link `address`, a URL fragment such as `s=...`. When this tab
/// opens the link, it skips the introduction for shared simulations.
pub(crate) fn mark_own(address: &str) {
    Storage::Session.set(&own_key(address), "true".into());
}

pub(crate) fn is_own(address: &str) -> bool {
    Storage::Session.get(&own_key(address)).is_some()
}

fn key(address: &str) -> String {
    format!("kafka-lab.run {address}")
}

fn branches_key(address: &str) -> String {
    format!("kafka-lab.branches {address}")
}

fn own_key(address: &str) -> String {
    format!("kafka-lab.own-run {address}")
}

const TOOLS_KEY: &str = "kafka-lab.tools";

/// Whether this tab last showed the Sandbox with all its tools.
pub(crate) fn are_tools_open() -> bool {
    Storage::Session.get(TOOLS_KEY).is_some_and(|it| it == "open")
}

pub(crate) fn set_tools_open(is_open: bool) {
    Storage::Session.set(TOOLS_KEY, if is_open { "open" } else { "closed" }.into());
}
