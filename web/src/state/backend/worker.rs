//! Runs seeds in a web worker, with the page's own WebAssembly module, while the page keeps playing.

use gloo::events::EventListener;
use js_sys::Array;
use lab_sim::sim::{Outcome, Session, WhatIf};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{
    Blob, BlobPropertyBag, DedicatedWorkerGlobalScope, MessageEvent, Url, Worker, WorkerOptions, WorkerType,
};

/// A job for a web worker: simulate `session` twice for each of `seeds`, once unchanged and once with the scenario
/// `setting` applied.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Task {
    /// The scenario and actions to simulate, encoded as in a share link.
    pub session: String,
    pub setting: String,
    pub seeds: Vec<u64>,
}

/// A seed and the outcomes of its two simulations: first unchanged, then with the setting under comparison.
pub type SeedResult = (u64, [Outcome; 2]);

/// Installs the worker's message handler if this code runs in a web worker. Returns `true` in a worker, and `false` on
/// the page.
pub fn work() -> bool {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return false };
    let tell = scope.clone();
    EventListener::new(&scope, "message", move |event| {
        let Some(task) = message::<Task>(event) else { return };
        let session = Session::from_link(&task.session).map_err(|error| error.to_string());
        let result = match session.and_then(|session| WhatIf::new(&session, &task.setting)) {
            Ok(what_if) => task.seeds.iter().try_for_each(|seed| send(&Ok((*seed, what_if.run(*seed))), &tell)),
            Err(why) => send(&Err(why), &tell),
        };
        result.expect("a worker can post a message to its page");
    })
    .forget();
    // Signal that the worker is ready for a task.
    scope.post_message(&JsValue::NULL).is_ok()
}

fn send(result: &Result<SeedResult, String>, to: &DedicatedWorkerGlobalScope) -> Result<(), JsValue> {
    to.post_message(&serde_json::to_string(result).expect("outcomes serialize to JSON").into())
}

fn message<T: DeserializeOwned>(event: &web_sys::Event) -> Option<T> {
    let text = event.dyn_ref::<MessageEvent>()?.data().as_string()?;
    serde_json::from_str(&text).ok()
}

/// A handle to a web worker that runs one simulation experiment with many random seeds in the background. Dropping it
/// terminates the worker immediately.
pub struct RunningWorker {
    worker: Worker,
    _listener: EventListener,
}

impl RunningWorker {
    /// Starts a web worker that runs the simulations in `task`. The callback `on_result` receives each seed's result as it
    /// arrives, or an error if the task is invalid.
    pub fn begin(task: &Task, on_result: impl Fn(Result<SeedResult, String>) + 'static) -> Result<Self, String> {
        let worker = start().ok_or("this browser does not allow the page to start a web worker")?;
        let (to, task) = (worker.clone(), serde_json::to_string(task).expect("a task is JSON"));
        let listener = EventListener::new(&worker, "message", move |event| match message(event) {
            Some(ended) => on_result(ended),
            None => drop(to.post_message(&task.as_str().into())),
        });
        Ok(Self { worker, _listener: listener })
    }
}

impl Drop for RunningWorker {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

/// Starts a web worker that runs the same WebAssembly module as the page, or returns `None` if that fails. The names of
/// the module's files are read from the page's script tag, which is the only place that has them.
fn start() -> Option<Worker> {
    let window = web_sys::window()?;
    let script = window.document()?.query_selector("script[type=module]").ok()??.text_content()?;
    let mut files = script.split(['"', '\'']).filter(|text| text.ends_with(".js") || text.ends_with(".wasm"));
    let address = |file: &str| Url::new_with_base(file, &window.location().href().ok()?).ok().map(|url| url.href());
    let (program, wasm) = (address(files.next()?)?, address(files.find(|file| file.ends_with(".wasm"))?)?);
    let text = format!("import init from {program:?}; init({{ module_or_path: {wasm:?} }});");
    let kind = BlobPropertyBag::new();
    kind.set_type("text/javascript");
    let blob = Blob::new_with_str_sequence_and_options(&Array::of1(&text.into()), &kind).ok()?;
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    Worker::new_with_options(&Url::create_object_url_with_blob(&blob).ok()?, &options).ok()
}
