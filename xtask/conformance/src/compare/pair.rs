//! Sends each request to both clusters and compares the responses.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use serde_json::{Value as Json, json};

use super::{
    decode, diff,
    diff::Difference,
    encode,
    groups::{self, Epochs},
    normalize,
    request::{Request, show},
    schema::Api,
    side::{RESPONSE_TIMEOUT, ReadResult, Side},
    value::Value,
};

pub(super) type Apis = BTreeMap<i16, Api>;

pub(super) struct Pair<'a> {
    pub apis: &'a Apis,
    pub kafka: Side,
    pub lab: Side,
    correlation_id: i32,
    epochs: Epochs,
    /// Whether the share group of this round has been given a dead-letter topic.
    has_dead_letters: bool,
}

/// The responses of Apache Kafka and Kafka Lab to one request, and the differences between them.
pub(super) struct Outcome {
    pub kafka: Received,
    pub lab: Received,
    pub differences: Vec<Difference>,
    /// Whether the round's share group had a dead-letter topic.
    pub has_dead_letters: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Received {
    Response(Value),
    /// The broker sent no response, which is correct for a Produce request with `acks=0`.
    Nothing,
    Closed,
    Silence,
    Unreadable(String),
}

impl Received {
    pub(super) fn text(&self, api: &Api, version: i16) -> String {
        match self {
            Self::Response(value) => show(&api.response.fields, value, version),
            Self::Nothing => "no answer, as asked".into(),
            Self::Closed => "closed".into(),
            Self::Silence => "silence".into(),
            Self::Unreadable(why) => format!("unreadable: {why}"),
        }
    }

    /// Returns the number of authorization errors in the response.
    pub(super) fn denials(&self, api: &Api, version: i16) -> usize {
        self.text(api, version).matches("_AUTHORIZATION_FAILED").count()
    }

    pub(super) fn body(&self) -> &Value {
        if let Self::Response(value) = self { value } else { &Value::Null }
    }
}

/// The response timeout for requests that a broker answers immediately. It does not apply to requests that a broker may
/// hold back, such as Fetch or JoinGroup.
const SHORT_TIMEOUT: Duration = Duration::from_secs(3);

const API_VERSIONS: i16 = 18;

impl<'a> Pair<'a> {
    pub(super) fn new(apis: &'a Apis, kafka: &str, lab: &str) -> Self {
        Self {
            apis,
            kafka: Side::new(kafka),
            lab: Side::new(lab),
            correlation_id: 0,
            epochs: Epochs::default(),
            has_dead_letters: false,
        }
    }

    /// Starts the test round with the number `round`. Requests to Apache Kafka and Kafka Lab then use that round's
    /// prefix in topic and group names, and the ids seen in earlier rounds are discarded.
    pub(super) fn begin(&mut self, round: u64) {
        self.kafka.names.begin(round);
        self.lab.names.begin(round);
        self.epochs = Epochs::default();
        self.has_dead_letters = false;
        self.kafka.close_share_sessions();
        self.lab.close_share_sessions();
    }

    /// Builds a request for the API with this `key` and `version`. `fields` is a JSON object that uses Kafka's field
    /// names; omitted fields keep their defaults.
    pub(super) fn request(&self, key: i16, version: i16, fields: &Json) -> Request {
        Request::new(key, version, Value::from_json(&self.apis[&key].request.fields, fields))
    }

    pub(super) fn exchange(&mut self, request: &Request) -> Result<Outcome> {
        let api = &self.apis[&request.key];
        let request = &self.epochs.resolve(api, request);
        self.correlation_id = self.correlation_id.wrapping_add(2);
        let id = self.correlation_id;
        let has_no_response = request.key == 0 && *request.body.get(&api.request.fields, "Acks") == Value::Int(0);
        let probe = has_no_response.then(|| self.request(API_VERSIONS, 0, &json!({})));
        for side in [&mut self.kafka, &mut self.lab] {
            (side.connection, side.sender) = (groups::connection(api, request), request.sender);
            if let Some(sender) = request.sender {
                side.connection += &format!(" {} {}", sender.user, sender.to_controller);
            }
            side.send(&encode::frame(api, request, id, &side.names))?;
            if let Some(probe) = &probe {
                side.send(&encode::frame(&self.apis[&API_VERSIONS], probe, id + 1, &side.names))?;
            }
        }
        let until = Instant::now() + if may_be_delayed(request.key) { RESPONSE_TIMEOUT } else { SHORT_TIMEOUT };
        let known = self.kafka.names.known();
        let mut responses = Vec::new();
        for side in [&mut self.kafka, &mut self.lab] {
            responses.push(receive_response(api, request.version, id, has_no_response, side, until)?);
        }
        // If the sides learned different numbers of values, their symbols would no longer correspond.
        if self.kafka.names.known() != self.lab.names.known() {
            self.kafka.names.forget(known);
            self.lab.names.forget(known);
        }
        let (lab, kafka) = (responses.pop().expect("two"), responses.pop().expect("two"));
        self.epochs.observe(api, request, kafka.body());
        let is_probe = request.sender.is_some_and(|sender| sender.is_probe);
        let differences = match (&kafka, &lab) {
            _ if is_probe && kafka.denials(api, request.version) == lab.denials(api, request.version) => Vec::new(),
            (Received::Response(kafka), Received::Response(lab)) => {
                diff::diff(&api.response.fields, kafka, lab, request.version)
            }
            _ if kafka == lab => Vec::new(),
            _ => vec![Difference {
                path: String::new(),
                kafka: kafka.text(api, request.version),
                lab: lab.text(api, request.version),
            }],
        };
        self.has_dead_letters |= groups::enables_dead_letters(self, request);
        Ok(Outcome { kafka, lab, differences, has_dead_letters: self.has_dead_letters })
    }

    /// Sends a setup request to both Apache Kafka and Kafka Lab, retrying until neither response has an error code.
    /// Fails after 100 attempts.
    pub(super) fn retry_until_ok(&mut self, request: &Request) -> Result<Outcome> {
        let api = &self.apis[&request.key];
        let mut last = String::new();
        for _ in 0..100 {
            let outcome = self.exchange(request)?;
            let done = |received: &Received| match received {
                Received::Response(value) => !normalize::has_error(&api.response.fields, value),
                _ => false,
            };
            if done(&outcome.kafka) && done(&outcome.lab) {
                return Ok(outcome);
            }
            let text = |received: &Received| received.text(api, request.version);
            last = format!("Kafka {}, lab {}", text(&outcome.kafka), text(&outcome.lab));
            std::thread::sleep(Duration::from_millis(50));
        }
        anyhow::bail!("{} keeps failing: {last}", request.text(api))
    }
}

/// Whether a broker may delay its response to the API with this `key`, for example until the request's timeout or until
/// other group members join.
fn may_be_delayed(key: i16) -> bool {
    matches!(key, 1 | 2 | 11 | 14 | 21 | 43 | 78)
}

fn receive_response(
    api: &Api,
    version: i16,
    id: i32,
    has_no_response: bool,
    side: &mut Side,
    until: Instant,
) -> Result<Received> {
    Ok(match side.receive(until)? {
        ReadResult::Closed => Received::Closed,
        ReadResult::Silence => Received::Silence,
        ReadResult::Frame(frame) if has_no_response && frame.starts_with(&(id + 1).to_be_bytes()) => Received::Nothing,
        ReadResult::Frame(frame) => match read(api, version, id, &frame) {
            Ok(body) => Received::Response(normalize::normalize(api, &body, &mut side.names)),
            Err(error) => Received::Unreadable(format!("{error:#}")),
        },
    })
}

fn read(api: &Api, version: i16, id: i32, frame: &[u8]) -> Result<Value> {
    // Only ApiVersions responds to an unsupported version, and it does so in version 0 (KIP-511).
    let readable = decode::response(api, version, frame);
    let readable = match readable {
        Err(_) if api.key == API_VERSIONS => decode::response(api, 0, frame),
        other => other,
    };
    let (correlation_id, body) = readable?;
    anyhow::ensure!(correlation_id == id, "correlation id {correlation_id} in place of {id}");
    Ok(body)
}

/// Sends ApiVersions to the broker at `address`, and returns the (minimum, maximum) version that it supports for each
/// API key.
pub(super) fn served(apis: &Apis, address: &str) -> Result<BTreeMap<i16, (i16, i16)>> {
    let mut side = Side::new(address);
    let api = &apis[&API_VERSIONS];
    let request = Request::new(API_VERSIONS, 0, Value::defaults(&api.request.fields));
    side.send(&encode::frame(api, &request, 1, &side.names))?;
    let ReadResult::Frame(frame) = side.receive(Instant::now() + RESPONSE_TIMEOUT)? else {
        anyhow::bail!("{address} did not respond to ApiVersions")
    };
    let (_, body) = decode::response(api, 0, &frame)?;
    let keys = body.get(&api.response.fields, "ApiKeys");
    let entry = |item: &Value| match item {
        Value::Struct(values) => Some((values[0].int() as i16, (values[1].int() as i16, values[2].int() as i16))),
        _ => None,
    };
    keys.items().iter().map(|item| entry(item).context("an entry of ApiVersions")).collect()
}
