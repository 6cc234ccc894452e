//! Hooks that poll the cluster browser's API and send its writes.

use std::{
    cell::{Cell, RefCell},
    future::poll_fn,
    pin::Pin,
    rc::Rc,
    task::Poll,
    time::Duration,
};

use gloo::timers::callback::Timeout;
use lab_browse::{Call, Connection, time::Clock};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use super::api::{self, NO_CLUSTER, NO_RESPONSE, Problem};

/// The pause before a call is repeated that got no response.
pub(crate) const RETRY_MS: u32 = 1000;
/// The pause after a key press before a call is made.
pub(crate) const TYPING_MS: u32 = 250;
/// The pause between calls to a server without a cluster, which is usually a static host.
const NO_CLUSTER_MS: u32 = 10_000;

type Work<T> = Pin<Box<dyn Future<Output = T>>>;

/// Background work that is cancelled when this is dropped.
pub(crate) struct Task {
    _work: Rc<RefCell<Work<()>>>,
}

impl Task {
    pub(crate) fn spawn(work: impl Future<Output = ()> + 'static) -> Self {
        Self::spawn_boxed(Box::pin(work))
    }

    fn spawn_boxed(work: Work<()>) -> Self {
        let work = Rc::new(RefCell::new(work));
        let weak = Rc::downgrade(&work);
        spawn_local(poll_fn(move |cx| weak.upgrade().map_or(Poll::Ready(()), |it| it.borrow_mut().as_mut().poll(cx))));
        Self { _work: work }
    }
}

pub(crate) async fn sleep(ms: u32) {
    yew::platform::time::sleep(Duration::from_millis(ms.into())).await;
}

/// Sleeps for `ms`, and then for as long as the tab is hidden.
pub(crate) async fn rest(ms: u32) {
    sleep(ms).await;
    while gloo::utils::document().hidden() {
        sleep(250).await;
    }
}

/// The latest response to a repeated call.
pub(crate) struct Polled<T> {
    /// The last successful response, which a later failure does not clear.
    pub data: Option<Rc<T>>,
    pub problem: Option<Problem>,
    pub refresh: Callback<()>,
}

impl<T> Clone for Polled<T> {
    fn clone(&self) -> Self {
        Self { data: self.data.clone(), problem: self.problem.clone(), refresh: self.refresh.clone() }
    }
}

/// A hook that makes a call, and repeats it `every_ms` after each response unless that is 0.
#[hook]
pub(crate) fn use_poll<C: Call>(request: Option<C>, every_ms: u32) -> Polled<C::Response> {
    use_parsed(request, every_ms, false)
}

/// Like [`use_poll`], but keeps the previous request's data until the response arrives, so that a list does not flicker
/// while the user types.
#[hook]
pub(crate) fn use_search<C: Call>(request: Option<C>, every_ms: u32) -> Polled<C::Response> {
    use_parsed(request, every_ms, true)
}

#[hook]
fn use_parsed<C: Call>(request: Option<C>, every_ms: u32, keeps_data: bool) -> Polled<C::Response> {
    let Polled { data, problem, refresh } = use_text(C::PATH, request.as_ref().map(api::body), every_ms, keeps_data);
    let parsed = use_memo(data, |text| text.as_ref().map(|text| api::parse::<C>(text).map(Rc::new)).transpose());
    match &*parsed {
        Ok(data) => Polled { data: data.clone(), problem, refresh },
        Err(unreadable) => Polled { data: None, problem: Some(unreadable.clone()), refresh },
    }
}

#[derive(Default)]
struct Latest {
    body: Option<String>,
    text: Option<Rc<String>>,
    problem: Option<Problem>,
}

/// The part of [`use_poll`] that is compiled only once. It renders again only when the response has changed.
#[hook]
fn use_text(path: &'static str, body: Option<String>, every_ms: u32, keeps_data: bool) -> Polled<String> {
    let (latest, redraw, round) = (use_mut_ref(Latest::default), use_force_update(), use_state(|| 0_u32));
    let rounds = Cell::new(0);
    let refresh = use_callback(round.setter(), move |(), round| {
        rounds.set(rounds.get() + 1);
        round.set(rounds.get());
    });
    if latest.borrow().body != body {
        let text = if keeps_data && body.is_some() { latest.take().text } else { None };
        latest.replace(Latest { body: body.clone(), text, problem: None });
    }
    let shared = latest.clone();
    use_effect_with((body, every_ms, *round), move |(body, ..)| {
        let task = body.clone().map(|body| Task::spawn(repeat(path, body, every_ms, shared, redraw)));
        move || drop(task)
    });
    let latest = latest.borrow();
    Polled { data: latest.text.clone(), problem: latest.problem.clone(), refresh }
}

async fn repeat(path: &str, body: String, every_ms: u32, latest: Rc<RefCell<Latest>>, redraw: UseForceUpdateHandle) {
    loop {
        let response = api::post(path, &body).await;
        let pause_ms = match response.as_ref().map_err(|problem| problem.status) {
            Err(NO_CLUSTER) => NO_CLUSTER_MS,
            Err(NO_RESPONSE) => every_ms.max(RETRY_MS),
            _ => every_ms,
        };
        if latest.borrow_mut().update(response) {
            redraw.force_update();
        }
        if pause_ms == 0 {
            return;
        }
        rest(pause_ms).await;
    }
}

impl Latest {
    /// Stores a response, and returns whether anything changed.
    fn update(&mut self, response: Result<String, Problem>) -> bool {
        let (text, problem) = match response {
            Ok(text) if self.text.as_deref() != Some(&text) => (Some(Rc::new(text)), None),
            response => (self.text.clone(), response.err()),
        };
        let has_changed = text != self.text || problem != self.problem;
        (self.text, self.problem) = (text, problem);
        has_changed
    }
}

/// A hook that returns `value` as it was when it last stayed unchanged for a moment.
#[hook]
pub(crate) fn use_settled<T: Clone + PartialEq + 'static>(value: T) -> T {
    let settled = use_state_eq(|| value.clone());
    let setter = settled.setter();
    use_effect_with(value, move |value| {
        let value = value.clone();
        let timer = Timeout::new(TYPING_MS, move || setter.set(value));
        move || drop(timer)
    });
    (*settled).clone()
}

/// The state of the writes of one form.
#[derive(Clone, PartialEq)]
pub(crate) struct Action {
    pub is_busy: bool,
    pub problem: Option<Problem>,
    state: UseStateSetter<(bool, Option<Problem>)>,
}

impl Action {
    /// Runs `work`, unless earlier work is still running. It is not cancelled when the form closes.
    pub(crate) fn run(&self, work: impl Future<Output = Result<(), Problem>> + 'static) {
        self.run_boxed(Box::pin(work));
    }

    fn run_boxed(&self, work: Work<Result<(), Problem>>) {
        if !self.is_busy {
            let state = self.state.clone();
            state.set((true, None));
            spawn_local(async move { state.set((false, work.await.err())) });
        }
    }
}

#[hook]
pub(crate) fn use_action() -> Action {
    let state = use_state(|| (false, None::<Problem>));
    Action { is_busy: state.0, problem: state.1.clone(), state: state.setter() }
}

/// The cluster that the browser shows, as a context of its pages.
#[derive(Clone, PartialEq)]
pub(crate) struct Cluster {
    pub info: Rc<lab_browse::cluster::Cluster>,
    pub refresh: Callback<()>,
    /// The reason why `info` is out of date.
    pub problem: Option<Problem>,
    pub is_local_time: UseStateHandle<bool>,
}

impl Cluster {
    /// Returns the number of brokers that have replicas, but are down or fenced.
    pub(crate) fn brokers_down(&self) -> usize {
        self.info.brokers.iter().filter(|broker| broker.address.is_none()).count()
    }

    /// Returns the clock with the time zone that the user has chosen.
    pub(crate) fn clock(&self) -> Clock {
        clock(*self.is_local_time)
    }

    pub(crate) fn connection(&self) -> &Connection {
        &self.info.connection
    }

    pub(crate) fn can_write(&self) -> bool {
        !self.info.is_read_only
    }

    pub(crate) fn has_registry(&self) -> bool {
        self.connection().schema_registry_url.is_some()
    }
}

#[hook]
pub(crate) fn use_cluster() -> Cluster {
    use_context::<Cluster>().expect("the browser's pages are inside `BrowsePage`")
}

/// Returns the web browser's clock, which shows and reads times in its own zone if `is_local`, and otherwise in UTC.
pub(crate) fn clock(is_local: bool) -> Clock {
    let local_offset_ms = |ms: i64| (js_sys::Date::new(&(ms as f64).into()).get_timezone_offset() * -60_000.0) as i64;
    Clock { now_ms: js_sys::Date::now() as i64, local_offset_ms, is_local }
}
