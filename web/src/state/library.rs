//! Downloads lesson files on demand. The page's HTML lists the file names (written by `xtask/page`), so that
//! caching the page also caches the files.

use std::collections::BTreeMap;

use lab_common::sorted::SortedSet;
use lab_lessons::{
    answers::{self, Answer},
    cluster_quiz, course_entries, is_loaded, register,
};
use serde::{Deserialize, de::DeserializeOwned};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::Response;
use yew::prelude::*;

use crate::{base::script::Script, state::memory::Memory};

/// The id of the HTML element that lists the lesson files, which the page downloads on demand. Its content is JSON that
/// maps each lesson name to a file name.
const NAMES: &str = "lessons";
/// The name of the file of model answers to interview questions, as listed in the page's index of downloadable files.
const ANSWERS: &str = "asked.md";

/// A lesson's downloaded JSON file: the source text of its definition, prose, quiz and optional exercise.
#[derive(Deserialize)]
struct File {
    lesson: String,
    words: String,
    quiz: String,
    exercise: Option<String>,
}

impl File {
    fn register(self, name: &str) {
        if let Some(text) = self.exercise {
            lab_lessons::exercise::register(name, text);
        }
        register(name, [self.lesson, self.words, self.quiz]);
    }
}

/// Returns the names of the lessons that the URL fragment `address` needs and that have not been downloaded yet.
pub fn missing(address: &str) -> Vec<&'static str> {
    let address = address.trim_start_matches('#');
    let about = ["lesson=", "live&lesson=", "question="].iter().find_map(|begin| address.strip_prefix(begin));
    let name = about.unwrap_or_default().split(['/', '&']).next().unwrap_or_default();
    let mut names = SortedSet::from([name.to_owned()]);
    if address == "interview" {
        // A stored interview resumes, so it needs the lessons of its questions, and that of a follow-up's cluster.
        let attempt = Memory::load().attempt.unwrap_or_default();
        names.extend(attempt.outcomes.last().map(|outcome| outcome.lesson.clone()));
        names.extend(attempt.rounds.into_iter().flat_map(|round| round.into_lessons()));
    }
    course_entries()
        .iter()
        .map(|entry| entry.name)
        .chain([cluster_quiz::NAME])
        .filter(|known| names.contains(*known) && !is_loaded(known))
        .collect()
}

/// Downloads and registers the lessons listed in `names`, skipping those that are already loaded. Failures are ignored
/// here; the user sees an error when opening such a lesson.
pub async fn fetch(names: impl IntoIterator<Item = &'static str>) {
    for name in names.into_iter().filter(|name| !is_loaded(name)) {
        if let Some(file) = download::<File>(name).await {
            file.register(name);
        }
    }
}

/// Registers the lesson that `kafka-lab lesson serve` has put into the page's HTML, if any.
pub(crate) fn register_served() {
    if let Some(name) = embedded::<String>("served-name")
        && let Some(file) = embedded::<File>("served-lesson")
    {
        file.register(&name);
    }
}

/// Downloads the model answers for interview questions, unless they are loaded already. If that fails, `answers::all()`
/// stays empty.
pub(crate) async fn fetch_answers() {
    if answers::all().is_empty()
        && let Some(text) = download::<String>(ANSWERS).await
    {
        let _ = answers::load(&text);
    }
}

/// A hook that downloads the model answers to the job interview questions, and returns them. Returns `None` during the
/// download, and an empty slice if the download failed.
#[hook]
pub(crate) fn use_answers() -> Option<&'static [Answer]> {
    let is_settled = use_state_eq(|| !answers::all().is_empty());
    let settle = is_settled.setter();
    use_effect_with((), move |()| {
        spawn_local(async move {
            fetch_answers().await;
            settle.set(true);
        });
    });
    is_settled.then(answers::all)
}

/// Downloads and parses the JSON file listed as `name` in the page's HTML. Returns `None` if it is not listed or cannot
/// be fetched or parsed.
pub(crate) async fn download<T: DeserializeOwned>(name: &str) -> Option<T> {
    serde_json::from_str(&download_text(name).await?).ok()
}

async fn download_text(name: &str) -> Option<String> {
    let address = files().get(name)?.clone();
    match fetch_text(&address).await {
        Some(text) => Some(text),
        None => fetch_text(&replacement(name, &address).await?).await,
    }
}

/// Imports the JavaScript module listed as `name` in the page's HTML.
pub(crate) async fn import(name: &str) -> Result<Script, String> {
    let failed = || format!("{name} did not load. Check your connection and reload the page");
    let address = files().get(name).ok_or_else(failed)?.clone();
    if let Ok(script) = Script::import(&address).await {
        return Ok(script);
    }

    let address = replacement(name, &address).await.ok_or_else(failed)?;
    Script::import(&address).await.map_err(|_| failed())
}

/// Returns the new address of the file `name`, if a deploy has replaced the one at `missing`. A tab without a service
/// worker has no other copy, and a reload would discard its cluster.
async fn replacement(name: &str, missing: &str) -> Option<String> {
    // The query bypasses the HTTP cache, which may still have the document of this release.
    let document = fetch_text(&format!("./?missing={missing}")).await?;
    let (_, rest) = document.split_once(format!("id=\"{NAMES}\">").as_str())?;
    let (list, _) = rest.split_once("</script>")?;

    let files: BTreeMap<String, String> = serde_json::from_str(list).ok()?;
    files.get(name).filter(|address| *address != missing).cloned()
}

/// Parses the JSON in the page's element with this `id`.
pub(crate) fn embedded<T: DeserializeOwned>(id: &str) -> Option<T> {
    serde_json::from_str(&web_sys::window()?.document()?.get_element_by_id(id)?.text_content()?).ok()
}

fn files() -> BTreeMap<String, String> {
    embedded(NAMES).unwrap_or_default()
}

async fn fetch_text(address: &str) -> Option<String> {
    let answer = JsFuture::from(web_sys::window()?.fetch_with_str(address)).await.ok()?;
    let answer: Response = answer.dyn_into().ok().filter(Response::ok)?;
    JsFuture::from(answer.text().ok()?).await.ok()?.as_string()
}
