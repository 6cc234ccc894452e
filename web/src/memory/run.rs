//! What somebody did to a cluster without a lesson, for as long as its tab is open: a page that is loaded again, or come back to, goes on
//! where it was.

use gloo::storage::{SessionStorage, Storage};
use lab_core::seam::Time;
use wasm_bindgen::JsValue;

/// Keeps a session, and how far it was played, under the address at which it began. A browser that refuses storage forgets.
pub fn keep(address: &str, session: &str, head: Time) {
    let _ = SessionStorage::set(key(address), format!("{} {session}", head.0));
}

/// What was kept there. Whoever goes to an address anew begins anew; whoever loads the page again, or comes back by the browser's
/// button, was there: that place of the history has a mark.
pub fn kept(address: &str) -> Option<(String, Time)> {
    let history = web_sys::window()?.history().ok()?;
    if history.state().is_ok_and(|mark| mark.is_null()) {
        let _ = history.replace_state(&JsValue::TRUE, "");
        forget(address);
    }
    let kept: String = SessionStorage::get(key(address)).ok()?;
    let (head, session) = kept.split_once(' ')?;
    Some((session.into(), Time(head.parse().ok()?)))
}

pub fn forget(address: &str) {
    SessionStorage::delete(key(address));
}

fn key(address: &str) -> String {
    format!("kafka-lab.run {address}")
}
