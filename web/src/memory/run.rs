//! What somebody did to a cluster without a lesson, for as long as its tab is open: a page that is loaded again, or come back to, goes on
//! where it was.

use lab_core::seam::Time;
use wasm_bindgen::JsValue;

use crate::{
    lenient::{parse, to_json},
    storage::Storage,
};

/// Keeps a session, and how far it was played, under the address at which it began.
pub fn keep(address: &str, session: &str, head: Time) {
    Storage::Session.set(&key(address), to_json(&format!("{} {session}", head.0)));
}

/// What was kept there. Whoever goes to an address anew begins anew; whoever loads the page again, or comes back by the browser's
/// button, was there: that place of the history has a mark.
pub fn kept(address: &str) -> Option<(String, Time)> {
    let history = web_sys::window()?.history().ok()?;
    if history.state().is_ok_and(|mark| mark.is_null()) {
        let _ = history.replace_state(&JsValue::TRUE, "");
        forget(address);
    }
    let kept: String = parse(&Storage::Session.get(&key(address))?)?;
    let (head, session) = kept.split_once(' ')?;
    Some((session.into(), Time(head.parse().ok()?)))
}

pub fn forget(address: &str) {
    Storage::Session.remove(&key(address));
}

fn key(address: &str) -> String {
    format!("kafka-lab.run {address}")
}
