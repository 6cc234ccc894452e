//! Web storage that may be blocked or full. A value that the browser rejects is held in memory until the tab closes.

use std::cell::RefCell;

use lab_common::sorted::SortedMap;

/// The key of the theme and other preferences, which all pages of a host share. `index.html` reads it too.
pub(crate) const SETTINGS_KEY: &str = "kafka-lab.settings";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Storage {
    Local,
    Session,
}

thread_local! {
    static UNSAVED: RefCell<SortedMap<(Storage, String), String>> = const { RefCell::new(SortedMap::new()) };
}

/// Whether the document is `embed.html`. It may stand in anyone's article, so it neither reads nor writes storage.
pub(crate) fn is_embedded() -> bool {
    document_has("data-embedded")
}

fn document_has(attribute: &str) -> bool {
    let root = web_sys::window().and_then(|window| window.document()?.document_element());
    root.is_some_and(|root| root.has_attribute(attribute))
}

/// Returns the browser's key for `key`. An exported course adds its directory, because another course or the lab on the
/// same host may have lessons of the same names.
fn scoped(key: &str) -> String {
    if key == SETTINGS_KEY || !document_has("data-exported") {
        return key.into();
    }
    let path = gloo::utils::window().location().pathname().unwrap_or_default();
    format!("{} {key}", path.trim_end_matches(|letter| letter != '/'))
}

impl Storage {
    pub(crate) fn get(self, key: &str) -> Option<String> {
        let unsaved = UNSAVED.with_borrow(|unsaved| unsaved.get(&(self, key.into())).cloned());
        unsaved.or_else(|| self.area()?.get_item(&scoped(key)).ok()?)
    }

    pub(crate) fn set(self, key: &str, value: String) {
        let is_saved = self.area().is_some_and(|area| area.set_item(&scoped(key), &value).is_ok());
        UNSAVED.with_borrow_mut(|unsaved| match is_saved {
            true => unsaved.remove(&(self, key.into())),
            false => unsaved.insert((self, key.into()), value),
        });
    }

    pub(crate) fn remove(self, key: &str) {
        UNSAVED.with_borrow_mut(|unsaved| unsaved.remove(&(self, key.into())));
        if let Some(area) = self.area() {
            let _ = area.remove_item(&scoped(key));
        }
    }

    /// Whether a value stored under `key` survives a page reload. False if storage is blocked, or if the last write of
    /// `key` failed and is held only in memory.
    pub(crate) fn persists(self, key: &str) -> bool {
        self.area().is_some() && UNSAVED.with_borrow(|unsaved| !unsaved.contains_key(&(self, key.into())))
    }

    /// Returns the browser's `localStorage` or `sessionStorage`, or `None` if it is unavailable, for example because
    /// site data is blocked.
    fn area(self) -> Option<web_sys::Storage> {
        let window = web_sys::window().filter(|_| !is_embedded())?;
        match self {
            Self::Local => window.local_storage().ok()?,
            Self::Session => window.session_storage().ok()?,
        }
    }
}
