//! Downloads the handbook on first use.

use std::{collections::BTreeMap, sync::OnceLock};

use lab_lessons::handbook::{self, error_pages, pasted::near, tasks, worked_designs};
use yew::prelude::*;

use super::Contents;
use crate::{base::hooks::use_loaded, state::library};

/// The files of `lessons/handbook`, by name.
static FILES: OnceLock<BTreeMap<String, String>> = OnceLock::new();
static CONTENTS: OnceLock<Contents> = OnceLock::new();
static NO_CONTENTS: Contents =
    Contents { modules: Vec::new(), tasks: Vec::new(), errors: Vec::new(), areas: None, designs: Vec::new() };

/// Returns the handbook's contents, which are empty until they have been downloaded.
pub(crate) fn loaded_contents() -> &'static Contents {
    CONTENTS.get().unwrap_or(&NO_CONTENTS)
}

/// Returns the SVG markup of the diagrams of the comparison `name` on the page of `module`, in order.
pub(super) fn comparison_diagrams(module: &str, name: &str) -> Vec<&'static String> {
    let slug = handbook::slug(module);
    (1..u8::MAX).map_while(|number| FILES.get()?.get(&format!("{slug}.{name}.{number}.svg"))).collect()
}

/// Downloads the handbook's contents, unless they are loaded already. If that fails, they stay empty.
pub(crate) async fn fetch_contents() {
    if CONTENTS.get().is_none()
        && let Some(contents) = download().await
    {
        CONTENTS.get_or_init(|| contents);
    }
}

async fn download() -> Option<Contents> {
    let [errors, modules, designs] = ["errors/", "handbook/", "worked-designs/"].map(library::Download::start);
    let errors = errors.json().await?;
    let files: BTreeMap<String, String> = modules.json().await?;
    let files = FILES.get_or_init(|| files);
    Some(Contents {
        modules: handbook::parse(files).ok()?,
        tasks: tasks::parse(files).ok()?,
        errors: error_pages::parse(&errors).ok()?,
        areas: near::areas(&errors),
        designs: worked_designs::parse(&designs.json().await?).ok()?,
    })
}

/// A hook that downloads the handbook's contents on first use. Returns `None` during the download, and empty contents
/// if it failed.
#[hook]
pub(in crate::pages::site) fn use_contents() -> Option<&'static Contents> {
    let is_settled = use_loaded(fetch_contents()).is_some();
    (is_settled || CONTENTS.get().is_some()).then(loaded_contents)
}
