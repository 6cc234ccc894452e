//! Request faults, and the grader that judges a Kafka application by what happens to its records under faults.
//!
//! A [`Grader`] runs one round of a [`Challenge`], or a [`Chaos`] run. It is a deterministic state machine that sits
//! between the program and the brokers, and owns the program's HTTP endpoint. A driver performs its I/O: the native one
//! with processes and sockets, and [`simulated`] in the browser. [`fault`] injects request faults into a running broker.
//!
//! # How a verdict is reached
//!
//! - Requests trigger the faults, not the clock. The program reaches the brokers through a relay, which can hold, drop
//!   or reject a request. The endpoint can hold or fail a POST, and the Schema Registry can fail a lookup. The seed
//!   decides the input and which record a fault hits. Your program's own timing still differs between runs.
//! - Only outcomes count. The history checker compares the input with the POSTs and the output topics. Settings seen on
//!   the wire, such as `acks=1`, and requests to the Schema Registry appear only in the explanation.
//! - A fault that never fired proves nothing. The round is then inconclusive, for example if the program commits no
//!   offset within 35 s.
//! - An overloaded machine gets a second try. If the grader itself was paused for 0.5 s in a round that did not pass,
//!   it repeats the round once. If that happens again, and the program only missed a time limit (`stalled`,
//!   `no-connection` or a late exit), the round is inconclusive.
//! - You do not wait for Kafka's timeouts. After a kill, the grader removes the instance from its group and aborts its
//!   open transaction, and the timeline says so. Broker sessions last 3 s, and members of the consumer protocol send a
//!   heartbeat every 0.5 s.
//!
//! # What a pass does not show
//!
//! - Faults are short. A request is held for about 7 s at most, so a mistake that depends on a timeout passes if that
//!   timeout is longer. Examples are librdkafka's auto-commit every 10 s, a `flush(10)` that checks the delivery
//!   reports but not how many records remain, a producer that sends a record again after 10 s, and a consumer in
//!   `rebuild-state` that reads for a fixed 10 s. No timeout helps a producer that ignores its delivery reports
//!   (`too-large`), or a consumer that waits for a quiet topic (`live-updates`).
//! - An outage ends after 12 attempts, or after 5 s for the endpoint and 7 s for the Schema Registry, so the grader
//!   misses a program that skips a record only after more retries.
//! - One broker leads every partition in `durable-producer`, so a program passes without the workaround for a bug in
//!   KafkaJS, which can lose records when it retries a `send()` that spans several brokers.
//! - Every record of `schema-change` is valid Avro. Malformed records are the subject of `poison-pill`.
//! - The grader aborts the transaction of a killed instance, so a random `transactional.id`, which is safe, does not
//!   delay the recovery as it would in production.
//! - The zombie of `exactly-once` stays paused until its replacement has caught up, so the grader misses a KafkaJS
//!   program that initializes its transactions only after it has read its offsets.
//! - No running instance of `rebalance` is removed from its group, so `onPartitionsLost` is not tested. Even a correct
//!   program can send its buffer before it learns of the removal.
#![forbid(unsafe_code)]
// The supported interfaces are the commands, the HTTP routes and the report's format.
#![doc(hidden)]

mod challenge;
pub mod fault;
mod io;
pub mod report;
mod round;
pub mod simulated;

pub use self::{
    challenge::{Challenge, Round},
    io::{Exit, Input, NO_RESPONSE, Output, Signal},
    report::Report,
    round::{Chaos, ChaosFault, Cluster, Field, Grader, Identity, Remainder, Schedule, Serializer, Sink, skipped},
};
