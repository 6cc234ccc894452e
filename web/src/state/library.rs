//! Downloads lesson files on demand. The page's HTML lists the file names (written by `xtask/page`), so that
//! caching the page also caches the files.

use std::{cell::RefCell, collections::BTreeMap};

use gloo::timers::callback::Timeout;
use js_sys::Promise;
use lab_common::sorted::{SortedMap, SortedSet};
use lab_lessons::{
    course::{catalog::course_entries, is_loaded, register},
    interview::{
        Turn,
        answers::{self, Answer},
    },
    questions::cluster_quiz,
};
use serde::{Deserialize, de::DeserializeOwned};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, future_to_promise, spawn_local};
use web_sys::Response;
use yew::prelude::*;

use crate::{
    base::{hooks::use_loaded, route::Review, script::Script},
    state::saved,
};

/// The id of the HTML element that lists the lesson files, which the page downloads on demand. Its content is JSON that
/// maps each lesson name to a file name.
const NAMES: &str = "lessons";
/// The name of the file of model answers to interview questions, as listed in the page's index of downloadable files.
pub(crate) const ANSWERS: &str = "asked.md";
/// The times after which an unfinished download is requested again, and after which it fails.
const RETRY_MS: u32 = 10_000;
const TIMEOUT_MS: u32 = 60_000;

thread_local! {
    /// The `data:` URL of each image in the downloaded lessons, by its source.
    static IMAGES: RefCell<SortedMap<String, AttrValue>> = const { RefCell::new(SortedMap::new()) };
}

/// The state of the downloads that a button has started.
#[derive(Clone, Default, PartialEq)]
pub(crate) enum Loading {
    #[default]
    Idle,
    Files {
        done: usize,
        of: usize,
    },
    Failed(String),
}

/// A lesson's downloaded JSON file: the source text of its definition, prose, quiz and optional exercise.
#[derive(Deserialize)]
struct File {
    lesson: String,
    words: String,
    quiz: String,
    exercise: Option<String>,
    #[serde(default)]
    images: BTreeMap<String, String>,
}

impl File {
    fn register(self, name: &str) {
        if let Some(text) = self.exercise {
            lab_lessons::format::exercise::register(name, text);
        }
        for (source, url) in self.images {
            IMAGES.with_borrow_mut(|all| all.insert(source, url.into()));
        }
        register(name, [self.lesson, self.words, self.quiz]);
    }
}

/// Returns the names of the files that the URL fragment `address` needs and that have not been downloaded yet.
pub(crate) fn missing(address: &str) -> Vec<&'static str> {
    let address = address.trim_start_matches('#');
    let about = ["lesson=", "live&lesson=", "question="].iter().find_map(|begin| address.strip_prefix(begin));
    let name = about.unwrap_or_default().split(['/', '&']).next().unwrap_or_default();
    let mut names = SortedSet::from([name.to_owned()]);
    let review = address.strip_prefix("review=").map(Review::of);
    if address == "interview" || review.is_some() {
        names.insert(ANSWERS.into());
        names.extend(interview_lessons(review));
    }

    course_entries()
        .iter()
        .map(|entry| entry.name)
        .chain([cluster_quiz::NAME, ANSWERS])
        .filter(|known| names.contains(*known) && !is_here(known))
        .collect()
}

/// Returns the lessons that `review` needs, or else those of the stored interview's remaining questions.
fn interview_lessons(review: Option<Review>) -> Vec<String> {
    let saved = saved::load();
    let Some(review) = review else {
        return saved.attempt.map(|attempt| lessons_of(&attempt.rounds[attempt.at..])).unwrap_or_default();
    };

    let mut names = Vec::new();
    for answer in saved.reviewed(&review) {
        names.extend(answers::get(&answer.quiz).map(|model| model.link.lesson.clone()));
        names.extend(answer.teaching_lesson().map(|lesson| lesson.name.to_owned()));
        names.push(answer.lesson);
    }
    names
}

/// Returns the lessons whose clusters `turns` show. Those of open questions are known once [`ANSWERS`] is loaded.
pub(crate) fn lessons_of(turns: &[Turn]) -> Vec<String> {
    let mut names = Vec::new();
    for turn in turns {
        match turn {
            Turn::Open { open } => names.extend(answers::get(open).map(|model| model.link.lesson.clone())),
            Turn::Computed(_) => names.extend(turn.clone().into_lessons()),
        }
    }
    names
}

fn is_here(name: &str) -> bool {
    if name == ANSWERS { !answers::all().is_empty() } else { is_loaded(name) }
}

/// Downloads what the URL fragment `address` needs. Opening it reports what is still missing.
pub(crate) async fn fetch_for(address: &str) {
    if fetch_all(missing(address), &|_, _| ()).await.is_ok() {
        // The model answers name further lessons.
        fetch(missing(address)).await;
    }
}

/// Like [`fetch_all`], for a caller that reports a missing lesson when it opens that lesson.
pub(crate) async fn fetch(names: impl IntoIterator<Item = &'static str>) {
    let _ = fetch_all(Vec::from_iter(names), &|_, _| ()).await;
}

/// Downloads the lessons or [`ANSWERS`] in `names` concurrently and registers them, unless they are loaded already.
/// `on_progress` receives the number of finished downloads, and that of all.
pub(crate) async fn fetch_all(mut names: Vec<&str>, on_progress: &dyn Fn(usize, usize)) -> Result<(), String> {
    names.retain(|name| !is_here(name));
    let downloads = Vec::from_iter(names.iter().map(|name| Download::start(name)));
    for (index, download) in downloads.into_iter().enumerate() {
        on_progress(index, names.len());
        if names[index] == ANSWERS {
            let _ = download.json::<String>().await.map(|text| answers::load(&text));
        } else if let Some(file) = download.json::<File>().await {
            file.register(names[index]);
        }
    }

    names.retain(|name| !is_here(name));
    let failed = match names[..] {
        [] => return Ok(()),
        [name] => format!("The file “{name}”"),
        _ => format!("{} files", names.len()),
    };
    Err(format!("{failed} did not load. Check your connection and try again."))
}

/// Returns the address of the image that a lesson's text calls `source`.
pub(crate) fn image(source: &str) -> Option<AttrValue> {
    IMAGES.with_borrow(|all| all.get(source).cloned())
}

/// Downloads the model answers for interview questions, unless they are loaded already. If that fails, `answers::all()`
/// stays empty.
pub(crate) async fn fetch_answers() {
    fetch([ANSWERS]).await;
}

/// A hook that downloads the model answers to the job interview questions, and returns them. Returns `None` during the
/// download, and an empty slice if the download failed.
#[hook]
pub(crate) fn use_answers() -> Option<&'static [Answer]> {
    let is_settled = use_loaded(fetch_answers()).is_some();
    (is_settled || !answers::all().is_empty()).then(answers::all)
}

/// Downloads and parses the JSON file listed as `name` in the page's HTML. Returns `None` if it is not listed or cannot
/// be fetched or parsed.
pub(crate) async fn download<T: DeserializeOwned>(name: &str) -> Option<T> {
    Download::start(name).json().await
}

/// A file that is being downloaded. Unlike a future, it proceeds before it is awaited, so several can overlap.
pub(crate) struct Download(JsFuture);

impl Download {
    pub(crate) fn start(name: &str) -> Self {
        let name = name.to_owned();
        Self(future_to_promise(async move { Ok(download_text(&name).await.into()) }).into())
    }

    pub(crate) async fn json<T: DeserializeOwned>(self) -> Option<T> {
        serde_json::from_str(&self.0.await.ok()?.as_string()?).ok()
    }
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

/// Downloads the text at `address`. A browser's request has no time limit, so a stalled one would block its caller for ever.
async fn fetch_text(address: &str) -> Option<String> {
    let mut timers = Vec::new();
    let first_result = Promise::new(&mut |resolve, _| {
        let settle = move |text: Option<String>| drop(resolve.call1(&JsValue::NULL, &text.into()));
        let attempt = {
            let address = address.to_owned();
            let settle = settle.clone();
            move || spawn_local(async move { settle(request_text(&address).await) })
        };

        // The first request continues beside the second, because it may only be slow.
        timers.push(Timeout::new(RETRY_MS, attempt.clone()));
        timers.push(Timeout::new(TIMEOUT_MS, move || settle(None)));
        attempt();
    });
    JsFuture::from(first_result).await.ok()?.as_string()
}

async fn request_text(address: &str) -> Option<String> {
    let answer = JsFuture::from(web_sys::window()?.fetch_with_str(address)).await.ok()?;
    let answer: Response = answer.dyn_into().ok().filter(Response::ok)?;
    JsFuture::from(answer.text().ok()?).await.ok()?.as_string()
}
