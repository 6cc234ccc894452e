//! The backend for a live cluster, connected through `/api/live` on the server that served the page.

use std::{
    cell::RefCell,
    collections::{BTreeMap, VecDeque},
    rc::Rc,
};

use bytes::Bytes;

use lab_common::{id::EventId, sorted::SortedMap};
use lab_runtime::{
    live::{Assembly, ClientMessage, LiveRequest, ServerMessage, add_clients},
    machine::Time,
    trace::{Event, EventKind},
    view::{Action, ClusterView, FrameView, TerminalCommand},
};

use super::{Ability, backlog::Backlog};

/// The most by which the cluster's clock runs on after a report. Any further, and the healthy nodes' sessions would seem
/// to expire while the page is merely busy.
const MAX_UNREPORTED_MS: u64 = 600;
/// The time within which a second press on a node's button is taken for a double click.
const DOUBLE_CLICK_MS: f64 = 700.0;
/// The maximum number of events retained from a live cluster.
const MAX_EVENTS: usize = 20_000;
/// The time for which `lab.view()` lists a request or response as in flight. The real transfer takes only microseconds.
const SHOWN_MS: u64 = 800;
/// The maximum number of a live cluster's requests and responses that the page tracks as travelling between nodes.
const MAX_IN_FLIGHT: usize = 200;
/// The maximum number of Kafka requests and responses whose raw bytes the page caches after fetching them from the
/// server.
const MAX_CACHED_FRAMES: usize = 100;

/// The state of the page's WebSocket connection to a real cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LiveState {
    pub connected: bool,
    pub bootstrap: String,
    /// The error that prevents the page from showing the real cluster, if any.
    pub error: Option<String>,
}

/// The sending half of the connection to a live cluster, which the driver supplies.
pub trait Socket {
    /// Returns `false` if the connection is closed.
    fn send(&self, text: &str) -> bool;

    /// Closes the connection, and delivers no further message.
    fn close(&self);
}

/// The server's reports, and the requests that await its response.
#[derive(Default)]
struct LiveConnection {
    state: LiveState,
    cannot: BTreeMap<String, String>,
    view: Assembly,
    /// The server's time at its last update, paired with the browser's clock in milliseconds at that moment. Used to
    /// estimate the server's time between updates.
    clock: Option<(Time, f64)>,
    flying: VecDeque<FrameView>,
    events: Vec<Event>,
    /// The number of events that the page no longer has or never received, because the page or the server dropped them.
    forgotten: usize,
    /// Error messages of rejected actions, not yet shown.
    rejected: Vec<String>,
    /// Callbacks that await the response to an action, by request id.
    waiting: SortedMap<u64, ActionCallback>,
    /// The raw bytes of Kafka requests and responses, keyed by the ID of their `Sent` event. A value is `None` until
    /// the server supplies the bytes.
    frames: SortedMap<EventId, Option<Bytes>>,
    typed: Option<TerminalCommand>,
    socket: Option<Box<dyn Socket>>,
    next_id: u64,
    /// Whether the user has left the cluster's page, perhaps before the socket was opened.
    is_closed: bool,
    backlog: Backlog,
    /// The latest action on a process, with the page's time.
    latest: Option<(Action, f64)>,
}

/// A callback that receives the result of an action.
type ActionCallback = Box<dyn FnOnce(Result<(), String>)>;

/// A handle to a real cluster, which the page observes and controls through a WebSocket. The driver passes the
/// server's messages to a clone of it.
#[derive(Clone)]
pub struct Live {
    shared: Rc<RefCell<LiveConnection>>,
    /// Returns the time of day, in milliseconds since the Unix epoch.
    unix_ms: fn() -> f64,
}

impl Live {
    pub fn new(unix_ms: fn() -> f64) -> Self {
        Self { shared: Rc::default(), unix_ms }
    }

    pub fn attach(&self, socket: Box<dyn Socket>) {
        self.shared.borrow_mut().socket = Some(socket);
    }

    /// Applies a message from the server.
    pub fn receive(&self, text: &str) {
        match serde_json::from_str(text) {
            Ok(message) => self.shared.borrow_mut().apply(message, (self.unix_ms)()),
            Err(error) => self.fail(format!("The server sent a message that this page cannot parse: {error}")),
        }
    }

    /// Records the error that prevents the page from showing the cluster.
    pub fn fail(&self, error: String) {
        self.shared.borrow_mut().state.error = Some(error);
    }

    /// Records that the connection has been lost, and fails the actions that await a response.
    pub fn detach(&self) {
        let mut shared = self.shared.borrow_mut();
        shared.state.connected = false;
        shared.state.error.get_or_insert("The cluster has stopped. The page reconnects when it returns.".into());
        shared.socket = None;
        let waiting = std::mem::take(&mut shared.waiting);
        drop(shared);
        for done in waiting.into_values() {
            done(Err("the connection to the cluster closed before the response arrived".into()));
        }
    }

    /// Whether the user has left the cluster's page, so that no socket needs to be opened.
    pub fn is_closed(&self) -> bool {
        self.shared.borrow().is_closed
    }

    pub(crate) fn unavailable_reason(&self, ability: Ability) -> Option<String> {
        let (word, ours) = match ability {
            Ability::Rewind => ("rewind", "A real cluster cannot be rewound: only a simulation can."),
            Ability::Fork => ("fork", "A real cluster cannot be forked: only a simulation can."),
            Ability::Share => (
                "share",
                "A real cluster cannot be shared: a link replays a simulation from its scenario, seed and actions.",
            ),
            // The bytes of recent messages are requested on demand.
            Ability::Bytes => return None,
            // The server reports whether it supports faults.
            Ability::Faults => return self.shared.borrow().cannot.get("faults").cloned(),
        };
        Some(self.shared.borrow().cannot.get(word).cloned().unwrap_or_else(|| ours.into()))
    }

    /// Ends the connection, and with it a lesson's cluster.
    pub(crate) fn close(&self) {
        let mut shared = self.shared.borrow_mut();
        shared.is_closed = true;
        if let Some(socket) = shared.socket.take() {
            socket.close();
        }
    }

    pub(crate) fn state(&self) -> LiveState {
        self.shared.borrow().state.clone()
    }

    /// Returns the cluster's current state as its nodes report it. Clients send no reports, so client state is derived
    /// from what the brokers know.
    pub(crate) fn view(&self) -> ClusterView {
        let shared = self.shared.borrow();
        let mut view = shared.view.view().clone();
        view.at = self.now();
        // The page stores the events, so it supplies their count.
        view.events = (shared.forgotten + shared.events.len()) as u64;
        view.in_flight = shared.flying.iter().filter(|frame| frame.facts.arrives_at > view.at).cloned().collect();
        add_clients(&mut view);
        view
    }

    /// Returns the server's time at its latest update.
    pub(crate) fn reported_at(&self) -> Option<Time> {
        self.shared.borrow().clock.map(|(at, _)| at)
    }

    pub(crate) fn now(&self) -> Time {
        self.shared.borrow().now((self.unix_ms)())
    }

    /// Returns the milliseconds by which the real cluster is ahead of `time`.
    pub(crate) fn ms_ahead_of(&self, time: Time) -> u64 {
        self.shared.borrow().backlog.present((self.unix_ms)()).ms_since(time)
    }

    /// Whether the page should draw nothing now, so that it can read the messages that have piled up.
    pub(crate) fn should_skip(&self) -> bool {
        let mut shared = self.shared.borrow_mut();
        shared.state.connected && shared.backlog.should_skip((self.unix_ms)())
    }

    /// Returns the raw bytes of the request or response whose `Sent` event has this `id`, if they are cached. Otherwise
    /// requests them from the server and returns `None`. The page is notified to render again when they arrive.
    pub(crate) fn frame(&self, id: EventId) -> Option<Bytes> {
        let mut shared = self.shared.borrow_mut();
        if let Some(known) = shared.frames.get(&id) {
            return known.clone();
        }
        if shared.frames.len() >= MAX_CACHED_FRAMES {
            shared.frames.pop_first();
        }
        if shared.send(LiveRequest::Frame { frame: id }).is_ok() {
            shared.frames.insert(id, None);
        }
        None
    }

    pub(crate) fn event_count(&self) -> usize {
        let shared = self.shared.borrow();
        shared.forgotten + shared.events.len()
    }

    pub(crate) fn events_since(&self, index: usize) -> Vec<Event> {
        let shared = self.shared.borrow();
        shared.events.iter().skip(index.saturating_sub(shared.forgotten)).cloned().collect()
    }

    pub(crate) fn event(&self, id: EventId) -> Option<Event> {
        self.shared.borrow().events.iter().rev().find(|event| event.id == id).cloned()
    }

    /// Sends the action. A rejection is reported later by [`Self::take_rejections`].
    pub(crate) fn act(&mut self, action: &Action) -> Result<(), String> {
        let mut shared = self.shared.borrow_mut();
        let now_ms = (self.unix_ms)();
        if matches!(action, Action::Kill { .. } | Action::Stop { .. } | Action::Start { .. })
            && let Some((before, at_ms)) = shared.latest.replace((action.clone(), now_ms))
            && before == *action
            && now_ms - at_ms < DOUBLE_CLICK_MS
        {
            return Ok(());
        }
        shared.send(request_for(action)?).map(|_| ())
    }

    /// Sends a user's action, such as killing a broker, to the real cluster. Calls `done` with the server's result when
    /// it arrives, or immediately with an error if the action cannot be sent.
    pub(crate) fn act_then(&mut self, action: &Action, done: impl FnOnce(Result<(), String>) + 'static) {
        let mut shared = self.shared.borrow_mut();
        match request_for(action).and_then(|request| shared.send(request)) {
            Ok(id) => drop(shared.waiting.insert(id, Box::new(done))),
            Err(error) => done(Err(error)),
        }
    }

    /// Returns the latest Kafka tool command typed into the page's console, with its output so far, or `None` if there
    /// is none.
    pub(crate) fn typed(&self) -> Option<TerminalCommand> {
        self.shared.borrow().typed.clone()
    }

    pub(crate) fn take_rejections(&mut self) -> Vec<String> {
        std::mem::take(&mut self.shared.borrow_mut().rejected)
    }
}

/// Converts `action` to a request for the server that runs the real cluster. Fails for `Action::Configure`, which works
/// only in a simulation.
fn request_for(action: &Action) -> Result<LiveRequest, String> {
    match action {
        Action::Configure { .. } => Err("configure works only in the Sandbox, because a real cluster's clients are \
            separate programs. For a topic or a broker, use kafka-configs"
            .into()),
        action => Ok(LiveRequest::Act(action.clone())),
    }
}

impl LiveConnection {
    /// The server's current time, extrapolated from the last update. The limit keeps a jump of the browser's clock from
    /// putting the picture in the future.
    fn now(&self, unix_ms: f64) -> Time {
        let at = self.view.view().at;
        match self.clock {
            Some((then, clock_ms)) => at.max(then.plus_ms(MAX_UNREPORTED_MS.min((unix_ms - clock_ms) as u64))),
            None => at,
        }
    }

    fn send(&mut self, ask: LiveRequest) -> Result<u64, String> {
        self.next_id += 1;
        let message = ClientMessage { id: self.next_id, ask };
        let text = serde_json::to_string(&message).map_err(|error| error.to_string())?;
        let socket = self.socket.as_ref().ok_or("not connected to a cluster")?;
        let is_sent = socket.send(&text);
        if is_sent { Ok(self.next_id) } else { Err("the connection to the cluster is closed".into()) }
    }

    fn apply(&mut self, message: ServerMessage, unix_ms: f64) {
        match message {
            ServerMessage::Hello { bootstrap, cannot, .. } => {
                self.state = LiveState { connected: true, bootstrap, error: None };
                self.cannot = cannot.into_iter().map(|c| (c.what, c.why)).collect();
            }
            ServerMessage::Failed { why } => self.state.error = Some(format!("The lesson cannot run: {why}")),
            ServerMessage::Bootstrap { bootstrap } => self.state.bootstrap = bootstrap,
            ServerMessage::Update(update) => {
                self.clock = Some((update.at, unix_ms));
                self.backlog.note(update.at, unix_ms);
                if let Err(problem) = self.view.apply(*update) {
                    self.state.error = Some(format!("{problem}. Reload the page."));
                }
            }
            ServerMessage::Events { events, dropped } => {
                self.forgotten += dropped as usize;
                let now = self.now(unix_ms);
                for event in &events {
                    if let EventKind::Sent(facts) = &event.kind {
                        // A late event counts as recent, or it would never be listed.
                        let sent_at = event.at.max(Time(now.0.saturating_sub(SHOWN_MS * 250)));
                        let mut facts = (**facts).clone();
                        facts.arrives_at = sent_at.plus_ms(SHOWN_MS);
                        if self.flying.len() == MAX_IN_FLIGHT {
                            self.flying.pop_front();
                        }
                        self.flying.push_back(FrameView { event: event.id, sent_at, facts });
                    }
                }
                self.events.extend(events);
                let surplus = self.events.len().saturating_sub(MAX_EVENTS);
                self.events.drain(..surplus);
                self.forgotten += surplus;
            }
            ServerMessage::Done { id, error } => match self.waiting.remove(&id) {
                // If a callback is waiting, only the callback receives the error.
                Some(done) => done(error.map_or(Ok(()), Err)),
                None => self.rejected.extend(error),
            },
            ServerMessage::Typed(typed) => self.typed = Some(typed),
            ServerMessage::Frame { frame, hex, .. } => {
                self.frames.insert(frame, hex::decode(hex).ok().map(Bytes::from));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use lab_common::id::NodeId;
    use lab_runtime::live::Update;

    use super::*;

    thread_local! {
        static NOW_MS: Cell<f64> = const { Cell::new(0.0) };
    }

    impl Socket for Rc<Cell<usize>> {
        fn send(&self, _: &str) -> bool {
            self.update(|sent| sent + 1);
            true
        }

        fn close(&self) {}
    }

    #[test]
    fn a_busy_page_lets_no_session_run_out_and_knows_its_delay() {
        let live = Live::new(|| NOW_MS.get());
        let update = Update { version: 1, at: Time::from_ms(20_000), ..Update::default() };
        live.receive(&serde_json::to_string(&ServerMessage::Update(Box::new(update))).unwrap());

        NOW_MS.set(8000.0);
        assert!(live.view().at < Time::from_ms(21_000), "{:?}", live.view().at);
        assert_eq!(live.ms_ahead_of(Time::from_ms(20_000)), 8000);
    }

    #[test]
    fn a_double_click_kills_once() {
        let sent = Rc::new(Cell::new(0));
        let mut live = Live::new(|| NOW_MS.get());
        live.attach(Box::new(sent.clone()));

        for (at_ms, node, count) in [(0.0, 1, 1), (200.0, 1, 1), (300.0, 2, 2), (5000.0, 2, 3)] {
            NOW_MS.set(at_ms);
            live.act(&Action::Kill { node: NodeId(node) }).unwrap();
            assert_eq!(sent.get(), count, "at {at_ms} ms");
        }
    }
}
