//! Downloads the handbook's pages on first use.

use std::sync::OnceLock;

use lab_lessons::handbook::{self, Page};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::state::library;

/// The key passed to `library::download` to fetch the handbook's content.
const FILE: &str = "handbook/";

static PAGES: OnceLock<Vec<Page>> = OnceLock::new();

/// Returns the handbook's summary pages, one per course module, in course order. Returns an empty slice until they have
/// been downloaded.
pub(in crate::pages::site) fn loaded_pages() -> &'static [Page] {
    PAGES.get().map_or(&[], Vec::as_slice)
}

/// A Yew hook that returns the handbook's summary pages, one per course module, and downloads them on first use.
/// Returns `None` during the download, and an empty slice if the download failed.
#[hook]
pub(in crate::pages::site) fn use_pages() -> Option<&'static [Page]> {
    let is_settled = use_state_eq(|| PAGES.get().is_some());
    let settle = is_settled.setter();
    use_effect_with((), move |()| {
        spawn_local(async move {
            if PAGES.get().is_none()
                && let Some(files) = library::download(FILE).await
                && let Ok(pages) = handbook::parse(&files)
            {
                PAGES.get_or_init(|| pages);
            }
            settle.set(true);
        });
    });
    is_settled.then(loaded_pages)
}
