//! A blocking-style request API for admin tools.
//!
//! A state machine cannot block, so the tool is rerun from the start whenever a response arrives. Earlier requests are
//! served from a cache, and the first request without a cached response ends the run with [`Stop::Waits`]. A tool must
//! therefore be deterministic: its requests and output depend only on its flags and these responses.
//!
//! A rerun repeats all earlier work, so a tool must not send a request for each group, topic or partition from a plain
//! loop. It uses [`Cluster::each`] or [`Cluster::each_batch`], which rerun only the current item.
//!
//! If a broker is unreachable or reports a transient error, the responses since the last checkpoint are discarded. The
//! next run therefore repeats the lookup that led to that broker. Output is held back until the next checkpoint.

mod steps;

use std::fmt;

use bytes::Bytes;
use lab_common::{id::Endpoint, printable::printable, sorted::SortedMap, work};
use lab_protocol::wire::{
    api::Request,
    error::ErrorCode,
    frame,
    metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse},
};
use lab_runtime::{
    machine::{Ctx, Input},
    net::{NetworkEvent, NetworkSettings},
};

pub(super) use self::steps::Main;
use self::steps::{Loop, Value};
use super::admin::{API_TIMEOUT_MS, AdminError, Destination, Transport, is_transient};
use crate::client::{AdminConfig, Links};

/// The reason why a command-line tool returned early: it failed, it was used wrongly, or it needs a response. Tools
/// cannot block, so a waiting tool is rerun from the start when its response arrives.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Stop {
    /// The tool needs a response that has not arrived yet. This is not a failure: the tool is run again from the start
    /// once the response is cached.
    Waits,
    /// The command line is invalid.
    Misused(String),
    Failed(ToolError),
}

/// An error from a broker or from the tool itself, such as a timeout.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ToolError {
    pub code: ErrorCode,
    pub text: String,
}

impl ToolError {
    /// Creates an error as Kafka's client does: with the server's message, or else the error code's default message.
    /// A lab broker words its default messages differently, so those are replaced too.
    pub(super) fn new(code: i16, text: Option<&str>) -> Self {
        let code = ErrorCode::from_code(code);
        let text = text.filter(|text| !text.is_empty() && *text != code.message());
        let text = text.unwrap_or_else(|| super::errors::default_message(code));
        Self { code, text: printable(text).into() }
    }
}

impl From<fmt::Error> for Stop {
    fn from(_: fmt::Error) -> Self {
        unreachable!("writing to a String cannot fail")
    }
}

impl From<AdminError<Self>> for Stop {
    fn from(error: AdminError<Self>) -> Self {
        match error {
            AdminError::Transport(stop) => stop,
            AdminError::Rejected { code, message, .. } => Self::Failed(ToolError::new(code, message.as_deref())),
        }
    }
}

/// Returns an error that stops the tool if the Kafka error `code` is not 0. `text` is the server's error message, if it
/// sent one.
pub(super) fn check(code: i16, text: Option<&str>) -> Result<(), Stop> {
    if code == 0 { Ok(()) } else { Err(Stop::Failed(ToolError::new(code, text))) }
}

/// Returns an error that stops the tool with `text` as a one-line message. Control characters in `text` are escaped.
pub(super) fn failed<T>(text: impl AsRef<str>) -> Result<T, Stop> {
    Err(Stop::Failed(ToolError { code: ErrorCode::None, text: printable(text.as_ref()).into() }))
}

/// Returns a usage error, which stops the tool and prints `text` followed by the tool's options.
pub(super) fn misused<T>(text: impl AsRef<str>) -> Result<T, Stop> {
    Err(Stop::Misused(printable(text.as_ref()).into()))
}

/// The configuration of an admin tool's client.
#[derive(Clone, Debug)]
pub(super) struct AdminSettings {
    pub network: NetworkSettings,
    pub api_timeout_ms: u64,
    pub retry_backoff_ms: u64,
}

impl AdminSettings {
    pub(super) fn of(client: &AdminConfig) -> Self {
        Self { network: client.network(), api_timeout_ms: API_TIMEOUT_MS, retry_backoff_ms: client.retry_backoff_ms }
    }

    /// Applies the `--timeout` of the group tools, which also bounds each request.
    pub(super) fn set_timeout(&mut self, timeout_ms: u32) {
        self.api_timeout_ms = timeout_ms.into();
        self.network.request_timeout_ms = self.network.request_timeout_ms.min(timeout_ms.into());
    }
}

#[derive(Clone)]
enum CachedResponse {
    Frame {
        version: i16,
        frame: Bytes,
    },
    /// The request failed without a response.
    Nothing(ToolError),
    /// The results of a finished [`Cluster::each`].
    Loop(Result<Vec<Value>, Stop>),
}

/// The state of the code that a response reruns: a tool's main function, or one step of a loop.
#[derive(Clone, Default)]
struct Task {
    responses: Vec<CachedResponse>,
    /// The length of `responses` when the newest response arrived, until a Metadata response there has been applied.
    newest: Option<usize>,
    /// The number of responses cached at the last [`Cluster::checkpoint`]. A retriable error discards only the
    /// responses after these, and their requests are sent again.
    kept: usize,
    /// The time at which the tool began to retry. It stops retrying `api_timeout_ms` later.
    /// `Cluster::checkpoint` resets this to `None`.
    restarted_ms: Option<u64>,
    /// Whether a broker has responded with NOT_CONTROLLER, so that the controller must be looked up.
    seeks_controller: bool,
    /// The length of the output that earlier runs have printed, and that a rerun therefore skips.
    printed_bytes: usize,
}

/// An admin tool's connections and the responses received so far. A tool cannot block, so it is rerun after each
/// response, and reads the earlier responses from this cache.
#[derive(Clone)]
pub(super) struct ResponseCache {
    links: Links<()>,
    /// The seed of the tool's own random values, which must be the same in each run.
    pub seed: u64,
    /// The Unix time at which the tool started. Unlike the current time, it selects the same requests in each run.
    pub start_wall_ms: i64,
    began_ms: u64,
    task: Task,
    /// The loops that enclose `task`, with the innermost last.
    loops: Vec<Loop>,
    under_way: bool,
    /// The broker to which the pending request must go, and whether the connection to it has failed.
    target: Option<(i32, bool)>,
    api_timeout_ms: u64,
    retry_backoff_ms: u64,
    not_before_ms: u64,
    wake_ms: Option<u64>,
}

impl ResponseCache {
    pub(super) fn new(client: &AdminConfig, settings: AdminSettings, ctx: &Ctx<'_>) -> Self {
        let links =
            Links::new(&client.bootstrap, settings.network, &client.security, fastrand::Rng::with_seed(client.seed));
        Self {
            links,
            seed: client.seed,
            wake_ms: None,
            start_wall_ms: ctx.now.wall_ms,
            began_ms: ctx.ms(),
            task: Task::default(),
            loops: Vec::new(),
            under_way: false,
            target: None,
            api_timeout_ms: settings.api_timeout_ms,
            retry_backoff_ms: settings.retry_backoff_ms,
            not_before_ms: 0,
        }
    }

    /// Handles a network or timer input, and caches any response. Returns `true` if no request is in flight. The caller
    /// should then [resume](Self::resume) the admin tool.
    pub(super) fn handle(&mut self, ctx: &mut Ctx<'_>, input: &Input) -> bool {
        self.links.handle(ctx, input);
        self.links.expire(ctx);
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { version, frame, .. } => {
                    (self.under_way, self.target, self.began_ms) = (false, None, ctx.ms());
                    self.task.responses.push(CachedResponse::Frame { version, frame });
                    self.task.newest = Some(self.task.responses.len());
                }
                NetworkEvent::Lost { .. } => self.schedule_retry(ctx.ms()),
                NetworkEvent::Disconnected { node, .. } => {
                    if let Some((id, has_failed)) = &mut self.target {
                        *has_failed |= *id == node.0;
                    }
                }
            }
        }
        self.update_deadline(ctx.ms());
        !self.under_way
    }

    /// Retries the pending request after the backoff.
    fn schedule_retry(&mut self, now_ms: u64) {
        self.under_way = false;
        self.not_before_ms = now_ms + self.retry_backoff_ms;
    }

    /// Discards the responses since the last checkpoint, so that their requests are sent again after the backoff.
    fn restart(&mut self, now_ms: u64) {
        // The deadline includes the time that the failed request took.
        self.task.restarted_ms.get_or_insert(self.began_ms);
        self.task.responses.truncate(self.task.kept);
        self.schedule_retry(now_ms);
    }

    fn is_past_retry_deadline(&self, now_ms: u64) -> bool {
        self.task.restarted_ms.is_some_and(|at_ms| now_ms >= at_ms + self.api_timeout_ms)
    }

    /// Starts the first request's timeout at `now_ms`, so that it excludes the time spent waiting for the user.
    pub(crate) fn restart_timeout(&mut self, now_ms: u64) {
        self.began_ms = now_ms;
    }

    pub(super) fn retry_cause(&self) -> Option<String> {
        self.links.connect_error()
    }

    fn fail_request(&mut self, code: ErrorCode, why: &str) {
        self.target = None;
        self.task.responses.push(CachedResponse::Nothing(ToolError { code, text: printable(why).into() }));
    }

    pub(crate) fn deadline_ms(&self) -> Option<u64> {
        self.wake_ms
    }

    /// Recomputes the next wake-up time, which is the next network timeout or the next attempt to send a request,
    /// whichever is earlier.
    pub(crate) fn update_deadline(&mut self, now_ms: u64) {
        let rest = (!self.under_way).then_some(self.not_before_ms.max(now_ms + 50));
        self.wake_ms = self.links.deadline_ms(now_ms).into_iter().chain(rest).min();
    }
}

/// Lets an admin tool be written as if its requests blocked. At first a request returns `Stop::Waits`, which ends the
/// tool's function. When the response arrives, the function is rerun from the start, and the same request returns the
/// cached response.
pub(super) struct Cluster<'a, 'b> {
    pub ctx: &'a mut Ctx<'b>,
    pub memory: &'a mut ResponseCache,
    next: usize,
    /// Whether a request of this run has returned [`Stop::Waits`].
    is_waiting: bool,
    /// The loop at whose start this run has ended.
    started: Option<Loop>,
}

impl Transport for Cluster<'_, '_> {
    type Error = Stop;

    /// Returns this request's cached response, if there is one. Otherwise sends the request once the broker is ready,
    /// and returns `Stop::Waits`. The tool runs again from the start when the response arrives.
    ///
    /// Fails with UNSUPPORTED_VERSION if the broker lacks the API or the negotiated version cannot encode the request.
    fn request_with<R: Request>(
        &mut self,
        limit: i16,
        call: &str,
        to: Destination,
        request: impl FnOnce(i16) -> R,
        error: fn(&R::Response) -> i16,
    ) -> Result<R::Response, Stop> {
        let to = match to {
            Destination::Controller if self.memory.task.seeks_controller => {
                match self.metadata(call, Some(&[]))?.controller_id {
                    ..0 => Destination::Any,
                    id => Destination::Broker(id),
                }
            }
            to => to,
        };
        if self.next == self.memory.task.responses.len()
            && let Some(peer) = self.ready(call, to)
            && let Err(why) = self.send(peer, limit, request)
        {
            self.memory.fail_request(ErrorCode::UnsupportedVersion, &why);
        }
        let response = match self.memory.task.responses.get(self.next) {
            None => return self.wait(),
            Some(CachedResponse::Frame { version, frame }) => {
                work::count(frame.len());
                frame::parse_response::<R>(*version, frame).ok()
            }
            Some(CachedResponse::Loop(_)) => None,
            Some(CachedResponse::Nothing(rejection)) => {
                self.next += 1;
                return Err(Stop::Failed(rejection.clone()));
            }
        };
        let Some((_, response)) = response else { return failed("Cannot parse the broker's response") };
        self.accept(error(&response))?;
        Ok(response)
    }

    fn request_if_supported<R: Request + Clone>(
        &mut self,
        call: &str,
        broker: i32,
        request: &R,
        error: fn(&R::Response) -> i16,
    ) -> Result<Option<R::Response>, Stop> {
        match self.request(call, Destination::Broker(broker), request, error) {
            Err(Stop::Failed(ToolError { code: ErrorCode::UnsupportedVersion, .. })) => Ok(None),
            response => response.map(Some),
        }
    }

    fn retrying<T, E>(&mut self, mut call: impl FnMut(&mut Self) -> Result<T, E>) -> Result<T, E> {
        self.checkpoint();
        let result = call(self);
        if !self.is_waiting {
            self.checkpoint();
        }
        result
    }

    fn metadata(&mut self, call: &str, topics: Option<&[&str]>) -> Result<MetadataResponse, Stop> {
        let topic = |name: &&str| MetadataRequestTopic { name: Some((*name).into()), ..Default::default() };
        let topics = topics.map(|names| names.iter().map(topic).collect());
        let request = MetadataRequest { topics, allow_auto_topic_creation: false, ..Default::default() };
        let metadata = self.request(call, Destination::Any, &request, |_| 0)?;
        // Only the newest response updates the addresses, because cached ones may be stale. It does so once: a
        // rerun would close the connection to a bootstrap server that the tool has since fallen back to (KIP-899).
        if self.memory.task.newest.take_if(|newest| *newest == self.next).is_some() {
            let endpoint = |host: &str, port: i32| Endpoint { host: host.into(), port: port as u16 };
            let brokers: SortedMap<i32, Endpoint> =
                metadata.brokers.iter().map(|broker| (broker.node_id, endpoint(&broker.host, broker.port))).collect();
            self.memory.links.set_brokers(self.ctx, brokers);
            self.memory.links.set_cluster_id(metadata.cluster_id.as_ref());
        }
        Ok(metadata)
    }

    fn add_broker(&mut self, id: i32, host: &str, port: i32) {
        self.memory.links.add_broker(id, Endpoint { host: host.into(), port: port as u16 });
    }

    fn missing_result(_: Option<&str>) -> Result<(), Stop> {
        Ok(())
    }
}

impl<'a, 'b> Cluster<'a, 'b> {
    fn new(ctx: &'a mut Ctx<'b>, memory: &'a mut ResponseCache) -> Self {
        Self { ctx, memory, next: 0, is_waiting: false, started: None }
    }

    /// Marks the requests made so far as final, so that they are never sent again. Without this, a retry resends
    /// every request since the previous checkpoint. Call it after a change that must not be applied twice. A broker that
    /// was looked up earlier must be looked up again afterwards.
    pub(super) fn checkpoint(&mut self) {
        if self.next > self.memory.task.kept {
            (self.memory.task.kept, self.memory.task.restarted_ms) = (self.next, None);
        }
    }

    fn wait<T>(&mut self) -> Result<T, Stop> {
        self.is_waiting = true;
        Err(Stop::Waits)
    }

    fn send<R: Request>(&mut self, peer: i32, limit: i16, request: impl FnOnce(i16) -> R) -> Result<(), String> {
        let name = R::KEY.name();
        let version = self.memory.links.version::<R>(peer, limit).ok_or(format!("The node does not support {name}"))?;
        let request = request(version);
        frame::try_request_parts(version, 0, "", &request)
            .map_err(|why| format!("Cannot send {name} to the node: {why}"))?;
        self.memory.links.send(self.ctx, peer, version, &request, ());
        self.memory.under_way = true;
        Ok(())
    }

    /// Returns a broker for the destination `to` that can take a request now, if there is one. Fails the request if the
    /// API timeout has expired or the requested broker is unknown. `call` names the operation in that error.
    fn ready(&mut self, call: &str, to: Destination) -> Option<i32> {
        let now_ms = self.ctx.ms();
        if self.memory.under_way || now_ms < self.memory.not_before_ms {
            return None;
        }
        // Java's admin client does not retry a rejected login either.
        if let Some(error) = self.memory.links.login_error() {
            self.memory.fail_request(ErrorCode::None, &error);
            return None;
        }
        if now_ms >= self.memory.began_ms + self.memory.api_timeout_ms {
            self.time_out(call);
            return None;
        }
        match to {
            Destination::Any | Destination::Controller => self.memory.links.any_ready(self.ctx),
            Destination::Broker(id) => self.is_broker_ready(call, id).then_some(id),
        }
    }

    /// Whether broker `id` can take a request now. If it is unreachable, restarts from the last checkpoint, because its
    /// role may move to another broker. If the user named it, the tool returns to it until the deadline.
    fn is_broker_ready(&mut self, call: &str, id: i32) -> bool {
        let (now_ms, is_known) = (self.ctx.ms(), id < 0 || self.memory.links.knows(id));
        if !is_known && self.memory.task.restarted_ms.is_none() {
            let why = format!("Broker {id} is not among the live brokers. Call: {call}");
            self.memory.fail_request(ErrorCode::None, &why);
        } else if is_known && self.memory.target.take() != Some((id, true)) {
            self.memory.target = Some((id, false));
            return self.memory.links.ready(self.ctx, id);
        } else if self.memory.is_past_retry_deadline(now_ms) {
            self.time_out(call);
        } else {
            self.memory.restart(now_ms);
        }
        false
    }

    fn time_out(&mut self, call: &str) {
        let cause = self.memory.retry_cause().map(|cause| format!(" ({cause})")).unwrap_or_default();
        let why = format!("Timed out waiting for a node assignment. Call: {call}{cause}");
        self.memory.fail_request(ErrorCode::None, &why);
    }

    /// Consumes the next cached response, and decides from its error `code` whether to use it (`Ok`) or retry
    /// (`Stop::Waits`).
    ///
    /// Only the newest response can cause a retry, and only with a transient error such as NOT_COORDINATOR. The tool
    /// then resends all requests since the last `checkpoint`, until the API timeout expires.
    fn accept(&mut self, code: i16) -> Result<(), Stop> {
        self.next += 1;
        let is_newest = self.next == self.memory.task.responses.len() && self.next > self.memory.task.kept;
        if !is_transient(code) || !is_newest || self.memory.is_past_retry_deadline(self.ctx.ms()) {
            return Ok(());
        }
        // Looking up the controller changes the sequence of requests, so it is safe only if no cached responses are
        // kept.
        self.memory.task.seeks_controller |= code == ErrorCode::NotController.code() && self.memory.task.kept == 0;
        self.memory.restart(self.ctx.ms());
        self.wait()
    }
}
