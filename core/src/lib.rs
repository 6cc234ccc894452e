//! Kafka as pure state machines. Read the modules in this order: each uses only those before it, which `cargo xtask tidy`
//! holds.
//!
//! `seam` is all that crosses between logic and world. Before it stand its nouns, and `trace` and `view`, which are what people
//! see; after it Kafka itself, and `sim`, a world to run it in.
#![forbid(unsafe_code)]

// Files shared with the tests outside name this crate as they do.
#[cfg(test)]
extern crate self as lab_core;
#[cfg(test)]
mod testdata;

// Before the others, to which it brings `bug!`.
#[macro_use]
pub mod zoo;

// What everything is told with.
pub mod hash;
pub mod id;
mod pattern;
pub mod printable;
pub mod random;
pub mod time;

pub mod disk;

pub mod wire;

pub mod authorize;
pub mod command;
pub mod config;
pub mod trace;
pub mod view;

// A log is files and batches, and knows nothing of those who write it.
pub mod log;

pub mod job;

pub mod seam;

// Who asks, and connections of both kinds.
pub mod reply;

pub mod net;

// What all nodes know.
pub mod metadata;
pub mod node;
pub mod security;

pub mod raft;

pub mod controller;

pub mod replica;

pub mod assign;

pub mod coordinator;

pub mod group;

pub mod transaction;

pub mod broker;

pub mod client;

pub mod tool;

pub mod program;

pub mod recording;

pub mod goal;

pub mod sim;

pub mod fidelity;
pub mod live;

mod deprecated;
