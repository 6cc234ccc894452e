//! Copies a link to the current moment.

use wasm_bindgen_futures::{JsFuture, spawn_local};

use super::Lab;

/// Copies a link to the clipboard that replays the current simulation up to the current simulated time. If the
/// clipboard is unavailable, the link is displayed instead.
pub(crate) fn share(lab: &Lab) {
    let fragment = match lab.share() {
        Ok(fragment) => fragment,
        Err(why) => return lab.notify_error(why),
    };
    let Some(window) = web_sys::window() else { return };
    let page = window.location().href().unwrap_or_default();
    // The query may hold the token of a live cluster.
    let address = format!("{}#{fragment}", page.split(['?', '#']).next().unwrap_or_default());
    let lab = lab.clone();
    spawn_local(async move {
        // Outside a secure context, as on plain http from another machine, `navigator.clipboard` is undefined.
        let clipboard = window.navigator().clipboard();
        if !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(&address)).await.is_ok() {
            lab.notify("Copied a link to this moment. It holds the scenario, the seed and all your actions.");
        } else {
            lab.show_link(address);
        }
    });
}
