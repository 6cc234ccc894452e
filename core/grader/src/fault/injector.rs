//! Applies request faults around a broker, which knows nothing of them. Without a rule, an input costs one branch.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    id::{ConnId, Uuid},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    api::ApiKey,
    error::ErrorCode,
    fetch::{FetchRequest, FetchResponse},
    frame::{RequestHead, decode_body, parse_request, parse_response, peek_correlation_id},
    produce::{ProduceRequest, TopicProduceResponse},
    records::Records,
};
use lab_runtime::seam::{Ctx, Input, Machine, Output, Part, Time};

use super::{
    Effect, RequestFault,
    reject::{self, TopicRef},
};

/// A broker into which faults can be injected.
pub trait Target: Machine {
    fn topic_id(&self, name: &str) -> Option<Uuid>;
}

/// Counts one firing of a rule for the whole cluster, and returns whether its `count` allowed it.
type Claim = Box<dyn FnMut() -> bool>;

struct Rule {
    fault: RequestFault,
    api: ApiKey,
    effect: Effect,
    claim: Claim,
}

/// What to do to the response of a request.
enum Edit {
    Drop,
    /// Adds the failed topics, which were taken out of a Produce request.
    Add(RequestHead, Vec<TopicProduceResponse>),
}

/// A state machine that passes its inputs to `machine`, unless a request fault matches them.
pub struct Injector<M> {
    pub machine: M,
    rules: Vec<Rule>,
    /// The end of each delay, with the delayed request and any that followed it on its connection.
    delayed: SortedMap<ConnId, (Time, VecDeque<Input>)>,
    /// The edits by connection and correlation ID.
    edits: SortedMap<(ConnId, i32), Edit>,
}

impl<M: Target> Injector<M> {
    pub fn new(machine: M) -> Self {
        Self { machine, rules: Vec::new(), delayed: SortedMap::new(), edits: SortedMap::new() }
    }

    /// Replaces the rules, of which the first that matches applies. Without any rule, delayed requests are released.
    pub fn set_rules(&mut self, rules: impl Iterator<Item = (RequestFault, Claim)>) {
        let resolve = |(fault, claim): (RequestFault, Claim)| {
            fault.resolve().ok().map(|(api, effect)| Rule { fault, api, effect, claim })
        };
        self.rules = rules.filter_map(resolve).collect();
        if self.rules.is_empty() {
            self.delayed.values_mut().for_each(|(until, _)| *until = Time::ZERO);
        }
    }

    fn receive(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        let Input::Frame { conn, bytes, cause } = input else { return self.pass(ctx, input) };
        let frame = |bytes| Input::Frame { conn, bytes, cause };
        if let Some((_, queue)) = self.delayed.get_mut(&conn) {
            return queue.push_back(frame(bytes));
        }
        let request = parse_request(&bytes).ok().filter(|_| !conn.is_outbound());
        let Some((head, body)) = request else { return self.pass(ctx, frame(bytes)) };
        let Some(bytes) = self.without_fetch_session(ctx, conn, &head, &body, bytes) else { return };
        match self.fire(&head, &body) {
            None => self.pass(ctx, frame(bytes)),
            Some((Effect::Delay(ms), _)) => {
                ctx.out.push(Output::Mute { conn });
                let earlier = self.delayed.insert(conn, (ctx.now.mono.plus_ms(ms), [frame(bytes)].into()));
                assert!(earlier.is_none(), "a request behind a delayed one waits in its queue");
            }
            // As in Kafka, a producer with acks=0 learns of a failure only from the closed connection.
            Some((effect, _)) if produce(&head, &body).is_some_and(|request| request.acks == 0) => {
                if effect == Effect::DropResponse {
                    self.pass(ctx, frame(bytes));
                }
                self.close(ctx, conn);
            }
            Some((Effect::DropResponse, _)) => {
                self.edits.insert((conn, head.correlation_id), Edit::Drop);
                self.pass(ctx, frame(bytes));
            }
            Some((Effect::Error(error), topic)) => {
                if let Some((rest, failed)) = topic.and_then(|topic| split_produce(&head, &body, &topic, error)) {
                    self.edits.insert((conn, head.correlation_id), Edit::Add(head, failed));
                    return self.pass(ctx, frame(rest));
                }
                match reject::reject(&head, &body, error) {
                    Some(response) => ctx.out.send(conn, vec![Part::Bytes(response)]),
                    None => self.pass(ctx, frame(bytes)),
                }
            }
        }
    }

    /// Returns the effect and the topic of the first rule that matches a request and has not used up its count.
    fn fire(&mut self, head: &RequestHead, body: &Bytes) -> Option<(Effect, Option<TopicRef>)> {
        for rule in self.rules.iter_mut().filter(|rule| rule.selects(head)) {
            let topic =
                rule.fault.topic.as_ref().map(|name| (name.clone(), self.machine.topic_id(name).unwrap_or(Uuid::ZERO)));
            let is_named = |topic| reject::topics(head, body).into_iter().flatten().any(|it| is_same(&it, topic));
            if topic.as_ref().is_none_or(is_named) {
                if (rule.claim)() {
                    return Some((rule.effect, topic));
                }
                rule.fault.count = Some(0);
            }
        }
        None
    }

    /// An incremental fetch does not name its partitions (KIP-227), so a rule that needs them ends the client's fetch
    /// session. Returns the frame to go on with, or `None` if the client was told to send a full fetch.
    fn without_fetch_session(
        &self,
        ctx: &mut Ctx<'_>,
        conn: ConnId,
        head: &RequestHead,
        body: &Bytes,
        frame: Bytes,
    ) -> Option<Bytes> {
        let needs_partitions = |rule: &Rule| rule.fault.topic.is_some() || rule.fault.error.is_some();
        if head.api_key != ApiKey::Fetch || !self.rules.iter().any(|rule| rule.selects(head) && needs_partitions(rule))
        {
            return Some(frame);
        }
        let Ok(request) = decode_body::<FetchRequest>(head.api_version, body) else { return Some(frame) };
        if request.session_epoch <= 0 {
            return Some(reject::request(head, &FetchRequest { session_epoch: -1, ..request }).unwrap_or(frame));
        }
        let response = FetchResponse { error_code: ErrorCode::FetchSessionIdNotFound.code(), ..Default::default() };
        ctx.out.send(conn, vec![Part::Bytes(reject::response::<FetchRequest>(head, &response))]);
        None
    }

    /// Passes an input to the broker, and edits its responses.
    fn pass(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        // A recording hashes the outbox, which must therefore hold only the broker's outputs.
        let mut outputs: Vec<Output> = ctx.out.drain().collect();
        self.machine.handle(ctx, input);
        let mut dropped = Vec::new();
        for mut output in ctx.out.drain() {
            if let Output::Send { conn, parts, .. } = &mut output
                && let Some(Part::Bytes(first)) = parts.first()
                && let Some(id) = peek_correlation_id(first)
            {
                match self.edits.remove(&(*conn, id)) {
                    Some(Edit::Drop) => dropped.push(*conn),
                    Some(Edit::Add(head, failed)) => add_topics(parts, &head, failed),
                    None => {}
                }
                if dropped.contains(conn) {
                    continue;
                }
            }
            outputs.push(output);
        }
        outputs.into_iter().for_each(|output| ctx.out.push(output));
        dropped.into_iter().for_each(|conn| self.close(ctx, conn));
    }

    fn close(&mut self, ctx: &mut Ctx<'_>, conn: ConnId) {
        ctx.out.push(Output::Close { conn });
        self.handle(ctx, Input::Closed { conn });
    }

    fn release_due(&mut self, ctx: &mut Ctx<'_>) {
        let due: Vec<_> = self.delayed.take_if(|_, (until, _)| *until <= ctx.now.mono);
        for (conn, (_, mut queue)) in due {
            ctx.out.push(Output::Unmute { conn });
            self.pass(ctx, queue.pop_front().expect("a queue begins with the delayed request"));
            queue.into_iter().for_each(|input| self.receive(ctx, input));
        }
    }
}

impl<M: Target> Machine for Injector<M> {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        if self.rules.is_empty() && self.delayed.is_empty() && self.edits.is_empty() {
            return self.machine.handle(ctx, input);
        }
        match input {
            Input::Closed { conn } => {
                self.delayed.remove(&conn);
                self.edits.retain(|(of, _), _| *of != conn);
            }
            Input::Wake => self.release_due(ctx),
            _ => {}
        }
        self.receive(ctx, input);
    }

    fn deadline(&self) -> Option<Time> {
        self.delayed.values().map(|(until, _)| *until).chain(self.machine.deadline()).min()
    }
}

impl Rule {
    fn selects(&self, head: &RequestHead) -> bool {
        self.api == head.api_key && self.fault.applies_to(head.client_id.as_deref()) && self.fault.count != Some(0)
    }
}

fn is_same(a: &TopicRef, b: &TopicRef) -> bool {
    a.0 == b.0 || (a.1 == b.1 && a.1 != Uuid::ZERO)
}

fn produce(head: &RequestHead, body: &Bytes) -> Option<ProduceRequest> {
    (head.api_key == ApiKey::Produce).then(|| decode_body(head.api_version, body).ok())?
}

/// Takes `topic` out of a Produce request that also has other topics. Returns the rest, and the response for `topic`.
fn split_produce(
    head: &RequestHead,
    body: &Bytes,
    topic: &TopicRef,
    error: ErrorCode,
) -> Option<(Bytes, Vec<TopicProduceResponse>)> {
    let mut request = produce(head, body)?;
    let failed = request.topic_data.extract_if(.., |it| is_same(&(it.name.clone(), it.topic_id), topic)).collect();
    let rest = reject::request(head, &request).filter(|_| !request.topic_data.is_empty())?;
    Some((rest, reject::produce_topics(failed, error.code())))
}

fn add_topics(parts: &mut Vec<Part>, head: &RequestHead, failed: Vec<TopicProduceResponse>) {
    let frame = Records::Parts(parts.clone()).bytes();
    if let Ok((_, mut response)) = parse_response::<ProduceRequest>(head.api_version, &frame) {
        response.responses.extend(failed);
        *parts = vec![Part::Bytes(reject::response::<ProduceRequest>(head, &response))];
    }
}
