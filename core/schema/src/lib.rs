//! Schema compatibility: the Schema Registry's [levels](Level), and [Avro](avro)'s schemas and resolution rules.
//!
//! The real registry, the simulator's registry and the lesson's schema editor all get their verdicts from this crate.
//! It also holds the [JSON scanner](json), which the record formats and the cluster browser share.
//!
//! # Why no Avro crate is used
//!
//! A verdict must equal that of Apache Avro's Java library, which Confluent's Schema Registry uses, and this crate is
//! part of the page's WASM module. `serde_json` parses the text, but neither Avro crate fits above it:
//!
//! - The parser of `apache-avro` 0.23 differs from Java's. Of the 8,029 valid schemas in this crate's test cases, it
//!   rejects 1,186 and panics on 3; of the 2,167 invalid ones, it accepts 77. Most rejections are for defaults that
//!   Java tolerates, such as `""` for a `uuid` string. On the pairs that both parse, 181 of its 6,834 verdicts differ:
//!   it ignores the aliases of named types, for example. It also brings 55 crates, none of them optional.
//! - `serde_avro_fast` 2.1 has no check, and its parser drops the aliases and defaults on which a check depends.
//!
//! `cargo xtask avro` compares this crate with the Java library.

#![forbid(unsafe_code)]

pub mod avro;
pub mod json;
mod level;
mod violation;

pub use self::{
    level::Level,
    violation::{Conflict, Direction, Violation},
};
