//! Settings that persist between visits: one object in local storage, read and written only here.

use serde::{Deserialize, Serialize};

use crate::base::{
    lenient::{Object, parse, salvage, to_json},
    storage::{SETTINGS_KEY, Storage},
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Theme {
    #[default]
    System,
    Light,
    Dark,
}

impl Theme {
    pub(crate) const ALL: [Self; 3] = [Self::System, Self::Light, Self::Dark];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::System => "follows the system",
            Self::Light => "light",
            Self::Dark => "dark",
        }
    }

    pub(crate) fn next(self) -> Self {
        match self {
            Self::System => Self::Light,
            Self::Light => Self::Dark,
            Self::Dark => Self::System,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Settings {
    pub theme: Theme,
    /// Whether single-key shortcuts are enabled. WCAG 2.1.4 requires a way to turn them off.
    pub shortcuts: bool,
    /// Whether to turn off the animation of messages in the diagrams, even if the operating system does not request
    /// reduced motion.
    pub less_motion: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self { theme: Theme::System, shortcuts: true, less_motion: false }
    }
}

impl Settings {
    pub(crate) fn load() -> Self {
        Storage::Local.get(SETTINGS_KEY).and_then(|text| salvage(&text, |_| true)).unwrap_or_default()
    }

    /// Saves these settings to the browser's local storage. Only fields that differ from the saved settings are
    /// written, so saved fields that this version does not know or cannot parse are preserved.
    pub(crate) fn store(&self) {
        let fields = |settings: &Self| parse::<Object>(&to_json(settings)).unwrap_or_default();
        let (before, mut changed) = (fields(&Self::load()), fields(self));
        changed.retain(|name, value| before.get(name) != Some(value));
        if !changed.is_empty() {
            let mut stored: Object = Storage::Local.get(SETTINGS_KEY).and_then(|text| parse(&text)).unwrap_or_default();
            stored.append(&mut changed);
            Storage::Local.set(SETTINGS_KEY, to_json(&stored));
        }
    }

    /// Applies the theme and the reduced-motion setting to the page, by setting `data-theme` and `data-motion` on the
    /// root element.
    pub(crate) fn apply(&self) {
        let Some(window) = web_sys::window() else { return };
        let matches = |query: &str| window.match_media(query).ok().flatten().is_some_and(|m| m.matches());
        let dark = match self.theme {
            Theme::System => matches("(prefers-color-scheme: dark)"),
            Theme::Light => false,
            Theme::Dark => true,
        };
        let less = self.less_motion || matches("(prefers-reduced-motion: reduce)");
        if let Some(root) = window.document().and_then(|document| document.document_element()) {
            let _ = root.set_attribute("data-theme", if dark { "dark" } else { "light" });
            let _ = root.set_attribute("data-motion", if less { "less" } else { "full" });
        }
    }
}

/// Whether animations are turned off, by either the page's settings or the operating system's reduced-motion
/// preference. Reads the `data-motion` attribute that `Settings::apply` sets.
pub(crate) fn less_motion() -> bool {
    let root = web_sys::window().and_then(|window| window.document()).and_then(|document| document.document_element());
    root.and_then(|root| root.get_attribute("data-motion")).as_deref() == Some("less")
}
