//! `window.lab`: the page's API for scripts and tests. It accepts the same actions as the console.

use std::{cell::LazyCell, rc::Rc};

use js_sys::{JSON, Object, Promise, Reflect};
use lab_runtime::view::Action;
use wasm_bindgen::{JsValue, closure::Closure};

use crate::state::{
    backend::{self, Run},
    lab::{self, ClusterCommand, Lab},
    words,
};

/// Installs `window.lab` with these functions:
///
/// - `view()` returns the cluster view.
/// - `events(since)` returns the events after the first `since`.
/// - `act(action)` returns null or an error message. With a live cluster it returns a promise of that. `until
///   CONDITION` and `wait 5s` run the simulation until then.
/// - `bench(run)` takes `{scenario, seed, seconds, linger}` and returns what `kafka-lab sim --json` prints, or throws
///   on invalid input. With `{session}`, it replays that link instead.
/// - `replay(base64)` takes a base64 recording from `kafka-lab up --record` and returns `{node, program, hash, inputs,
///   matches, why}`.
pub(crate) fn install(lab: &Lab) {
    let lab = lab.clone();
    install_with(move || lab);
}

/// Installs the scripting API `window.lab` like [`install`], but opens the cluster lazily: `open` runs when a script
/// first uses it.
pub(crate) fn install_with(open: impl FnOnce() -> Lab + 'static) {
    let lab = Rc::new(LazyCell::new(open));
    let Some(window) = web_sys::window() else { return };
    let object = Object::new();
    let view = {
        let lab = lab.clone();
        Closure::<dyn Fn() -> JsValue>::new(move || to_js(&lab.view()))
    };
    let events = {
        let lab = lab.clone();
        Closure::<dyn Fn(JsValue) -> JsValue>::new(move |since: JsValue| {
            to_js(&lab.cluster(|cluster| cluster.events_since(since.as_f64().unwrap_or(0.0).max(0.0) as usize)))
        })
    };
    let act = {
        let lab = lab.clone();
        Closure::<dyn Fn(JsValue) -> JsValue>::new(move |action: JsValue| match read(&action, &lab) {
            _ if action.as_string().is_some_and(|line| lab::is_wait(&line)) => {
                error_or_null(lab.send(ClusterCommand::RunUntil(action.as_string().unwrap_or_default())))
            }
            Ok(action) if lab.is_live() => act_async(&lab, &action).into(),
            Ok(action) => error_or_null(lab.send(ClusterCommand::Act(action))),
            Err(error) => JsValue::from_str(&error),
        })
    };
    let bench = Closure::<dyn Fn(JsValue) -> Result<JsValue, JsValue>>::new(|run: JsValue| {
        bench(&run).map_err(|error| js_sys::Error::new(&error).into())
    });
    let replay = Closure::<dyn Fn(String) -> Result<JsValue, JsValue>>::new(|base64: String| {
        backend::replay(&base64).map(|outcome| to_js(&outcome)).map_err(|error| js_sys::Error::new(&error).into())
    });
    put(&object, "view", view.into_js_value());
    put(&object, "events", events.into_js_value());
    put(&object, "act", act.into_js_value());
    put(&object, "bench", bench.into_js_value());
    put(&object, "replay", replay.into_js_value());
    put(&window, "lab", object.into());
}

fn bench(run: &JsValue) -> Result<JsValue, String> {
    let run = if run.is_undefined() { Run::default() } else { from_js(run)? };
    let clock = web_sys::window().and_then(|window| window.performance()).ok_or("this browser has no clock")?;
    backend::bench(&run, || clock.now()).map(|outcome| to_js(&outcome))
}

fn error_or_null(result: Result<(), String>) -> JsValue {
    result.err().map_or(JsValue::NULL, |error| JsValue::from_str(&error))
}

/// Sends a user's action to a real cluster. Returns a JavaScript promise that resolves to null on success, or to an
/// error message.
fn act_async(lab: &Lab, action: &Action) -> Promise {
    Promise::new(&mut |resolve, _| {
        lab.act_then(action, move |result| drop(resolve.call1(&JsValue::NULL, &error_or_null(result))));
    })
}

/// Parses the argument of `window.lab.act` into an action on the cluster. The argument may be a JavaScript object, JSON
/// text, or a console command such as `kill 1`.
fn read(action: &JsValue, lab: &Lab) -> Result<Action, String> {
    match action.as_string() {
        Some(line) if line.trim_start().starts_with('{') => {
            serde_json::from_str(&line).map_err(|error| format!("invalid action: {error}"))
        }
        Some(line) => words::parse(&line, &lab.view()),
        None => from_js(action),
    }
}

fn from_js<T: serde::de::DeserializeOwned>(value: &JsValue) -> Result<T, String> {
    let text = JSON::stringify(value).ok().and_then(|text| text.as_string()).unwrap_or_default();
    serde_json::from_str(&text).map_err(|error| format!("cannot parse the input: {error}"))
}

fn to_js(value: &impl serde::Serialize) -> JsValue {
    serde_json::to_string(value).ok().and_then(|text| JSON::parse(&text).ok()).unwrap_or(JsValue::NULL)
}

fn put(object: &JsValue, name: &str, value: JsValue) {
    let _ = Reflect::set(object, &name.into(), &value);
}
