//! The producer, the consumer and Kafka's command-line tools. They reach a server only through the wire protocol.
#![forbid(unsafe_code)]

pub mod client;
pub mod tool;

mod deprecated;
