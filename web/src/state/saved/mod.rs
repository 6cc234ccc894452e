//! The storage of the learner's progress: one value in local storage, read and written only here. The controller's
//! module of the same name has the rules.

pub(crate) mod run;

use std::cell::Cell;

pub(crate) use lab_controller::saved::*;
use lab_lessons::course::{self, OWN};
use yew::prelude::*;

use crate::base::{
    hooks::use_window_state,
    lenient::to_json,
    storage::{Storage, is_embedded},
};

const KEY: &str = "kafka-lab.learner";

/// The name of the DOM event that signals a change to the learner's stored progress. Browsers do not send it to the tab
/// that made the change, so the page dispatches the event manually after importing a progress file.
pub(crate) const CHANGED: &str = "storage";

pub(crate) fn load() -> SavedProgress {
    let (mut saved, mut unreadable) = read_stored();
    saved.unreadable.append(&mut unreadable);
    saved
}

fn read_stored() -> (SavedProgress, Vec<Unreadable>) {
    Storage::Local.get(KEY).map(|text| SavedProgress::read(&text)).unwrap_or_default()
}

/// Whether the browser can store the learner's progress in local storage. If it cannot, the progress is lost when
/// the user leaves the page.
pub(crate) fn persists() -> bool {
    Storage::Local.persists(KEY)
}

/// Moves any invalid entries of the stored progress into its `unreadable` list, where they are kept for repair.
/// Returns a message that tells the user, or `None` if all entries are valid.
pub(crate) fn set_aside_unreadable() -> Option<String> {
    let (_, unreadable) = read_stored();
    if unreadable.is_empty() {
        return None;
    }
    store(&load());
    Some(format!(
        "Stored progress could not be read ({}). Nothing was deleted: \"Save as a file\" in Settings includes what is unreadable.",
        unreadable_paths(&unreadable)
    ))
}

/// Returns a warning for the learner if the browser cannot store their progress. The warning is returned only once
/// per page load, and later calls return `None`.
pub(crate) fn warn_if_unsaved() -> Option<String> {
    thread_local!(static HAS_WARNED: Cell<bool> = const { Cell::new(false) });
    let warning = "This browser's storage is blocked or full, so your progress lasts until you leave this page. \
                   To keep it, use \"Save as a file\" in Settings (in a lesson, under Inspect).";
    (!persists() && !is_embedded() && !HAS_WARNED.replace(true)).then(|| warning.into())
}

pub(crate) fn store(saved: &SavedProgress) {
    Storage::Local.set(KEY, to_json(saved));
}

pub(crate) fn mark_solved(challenge: &str) {
    let mut saved = load();
    if saved.challenges.insert(challenge.into()) {
        store(&saved);
    }
}

pub(crate) fn mark_won(level: &str, moves: usize) {
    let mut saved = load();
    saved.note_win(level, moves);
    store(&saved);
}

/// Stores the learning path that the learner follows. `None` is the whole course.
pub(crate) fn follow_path(path: Option<&str>) {
    // A teacher's page has no choice to store, and must keep the one that was made in the lab at its address.
    if course::path(OWN).is_none() {
        let mut saved = load();
        saved.path = Some(path.unwrap_or(WHOLE_COURSE).into());
        store(&saved);
    }
}

/// Merges an exported progress file, given as its `text`, into the progress stored in this browser. Returns a
/// summary for the user, or the reason why the file cannot be imported.
pub(crate) fn import(text: &str) -> Result<String, String> {
    let (file, unreadable) = SavedProgress::from_file(text)?;
    let mut saved = load();
    saved.add(file);
    store(&saved);
    if let (Some(window), Ok(changed)) = (web_sys::window(), Event::new(CHANGED)) {
        let _ = window.dispatch_event(&changed);
    }
    if unreadable.is_empty() {
        return Ok(saved.summary());
    }
    Ok(format!("{}. Skipped as unreadable or beyond the limits: {}", saved.summary(), unreadable_paths(&unreadable)))
}

/// Whether another browser tab has changed the stored state of the lesson or interview that is open in this tab.
/// `changed` is the browser's storage event, and `address` is this tab's URL fragment.
pub(crate) fn has_moved(changed: &Event, address: &str) -> bool {
    let text = |field: &str| js_sys::Reflect::get(changed, &field.into()).ok()?.as_string();
    let place = |field| {
        let (mut saved, _) = text(field).map(|text| SavedProgress::read(&text)).unwrap_or_default();
        let left = address.strip_prefix("#lesson=").and_then(|lesson| saved.places.remove(lesson));
        let attempt = if address == "#interview" { saved.attempt } else { None };
        (left.map(|left| SavedPosition { at_ms: 0.0, ..left }), attempt)
    };
    text("key").as_deref() == Some(KEY) && place("oldValue") != place("newValue")
}

/// A hook that returns the learner's stored progress, and re-renders when another tab or an import changes it.
#[hook]
pub(crate) fn use_saved_progress() -> SavedProgress {
    SavedProgress::clone(&use_window_state(CHANGED, load))
}
