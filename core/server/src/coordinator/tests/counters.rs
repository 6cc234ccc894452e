//! A minimal coordinator that exercises the whole runtime: named counters that can expire on a timer.

use bytes::Bytes;
use lab_common::{id::EventId, sorted::SortedMap};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        error::ErrorCode,
        primitive::{DecodeError, Reader, Writer},
    },
};

use crate::coordinator::{CoordinatorRecord, CoordinatorShard, Env};

#[derive(Clone, Debug, Default)]
pub(super) struct Counters {
    values: SortedMap<String, i64>,
}

/// A record with a counter's new value, or a tombstone if the value is `None`.
#[derive(Clone, Debug)]
pub(super) struct CounterRecord {
    pub name: String,
    pub value: Option<i64>,
}

/// A response from the test coordinator. `who` names the client, `text` is the line to print, and `cause` identifies
/// the script line that triggered the response.
#[derive(Clone, Debug)]
pub(super) struct Response {
    pub who: String,
    pub text: String,
    pub cause: Option<EventId>,
}

impl Counters {
    pub(super) fn add(&mut self, env: &mut Env<Self>, who: &str, name: &str, by: i64) {
        let value = self.values.get(name).copied().unwrap_or(0) + by;
        env.append(
            vec![CounterRecord { name: name.into(), value: Some(value) }],
            response(env, who, format!("{name}={value}")),
        );
    }

    /// Reads a counter. Appends no records, but responds only once earlier writes are committed.
    pub(super) fn read(&mut self, env: &mut Env<Self>, who: &str, name: &str) {
        let text = self.values.get(name).map_or("none".into(), |value| format!("{name}={value}"));
        env.append(Vec::new(), response(env, who, text));
    }
}

fn response(env: &Env<Counters>, who: &str, text: String) -> Response {
    Response { who: who.into(), text, cause: env.ctx.out.cause() }
}

impl CoordinatorRecord for CounterRecord {
    fn encode_key(&self) -> Bytes {
        self.name.clone().into()
    }

    fn encode_value(&self) -> Option<Bytes> {
        let mut writer = Writer::new();
        writer.i64(self.value?);
        Some(writer.into_bytes())
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError> {
        let value = value.map(|value| Reader::new(value).i64()).transpose()?;
        Ok(Self { name: String::from_utf8_lossy(key).into_owned(), value })
    }
}

impl CoordinatorShard for Counters {
    const TOPIC: &'static str = "__counters";

    type Record = CounterRecord;
    type Then = Response;
    type Timer = String;
    type Effect = Response;

    fn write_timeout_ms(_config: &NodeConfig) -> u64 {
        5000
    }

    fn replay(&mut self, _offset: i64, record: CounterRecord, _now_ms: i64) {
        match record.value {
            Some(value) => self.values.insert(record.name, value),
            None => self.values.remove(&record.name),
        };
    }

    fn loaded(&mut self, env: &mut Env<Self>, records: u64) {
        env.emit(response(env, "everybody", format!("loaded {records} records: {:?}", self.values)));
    }

    fn go_on(&mut self, env: &mut Env<Self>, then: Response, result: Result<(), ErrorCode>) {
        env.emit(match result {
            Ok(()) => then,
            Err(error) => Response { text: error.name().into(), ..then },
        });
    }

    fn timer_due(&mut self, env: &mut Env<Self>, name: String) {
        let text = format!("{name} has ended");
        env.append(vec![CounterRecord { name, value: None }], response(env, "everybody", text));
    }

    fn unload(&mut self, env: &mut Env<Self>) {
        env.emit(response(env, "everybody", "the counters are elsewhere".into()));
    }
}
