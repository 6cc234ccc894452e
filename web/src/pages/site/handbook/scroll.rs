//! Keeps the handbook's scroll position across a reload. The browser cannot, because a sheet is empty when the page has loaded.

use gloo::{events::EventListener, utils::window};
use yew::prelude::*;

use crate::base::{hooks::use_size, storage::Storage};

const KEY: &str = "kafka-lab.handbook-scroll";

/// A hook that returns the ref for the element whose height grows as the sheet at `place` is downloaded.
#[hook]
pub(super) fn use_kept_scroll(place: &str) -> NodeRef {
    let content = use_node_ref();
    let (_, height) = use_size(&content);
    let kept = use_mut_ref(|| take(place));

    use_effect_with(place.to_owned(), {
        let kept = kept.clone();
        move |place| {
            let place = place.clone();
            let save = EventListener::new(&window(), "pagehide", move |_| {
                Storage::Session.set(KEY, format!("{} {place}", window().scroll_y().unwrap_or_default()));
            });
            // From the reader's first input on, the position is the reader's.
            let inputs = ["wheel", "pointerdown", "keydown", "hashchange"].map(|name| {
                let kept = kept.clone();
                EventListener::new(&window(), name, move |_| *kept.borrow_mut() = None)
            });
            move || drop((save, inputs))
        }
    });
    use_effect_with(height, move |_| {
        if let Some(y) = *kept.borrow() {
            window().scroll_to_with_x_and_y(0.0, y);
        }
    });
    content
}

/// Removes the stored position, and returns it if it belongs to `place`.
fn take(place: &str) -> Option<f64> {
    let stored = Storage::Session.get(KEY)?;
    Storage::Session.remove(KEY);

    let (y, stored_place) = stored.split_once(' ')?;
    y.parse().ok().filter(|_| stored_place == place)
}
