//! The broker and the KRaft controller.
//!
//! The [`controller`] writes [`metadata`] records through [`raft`]. The [`broker`] replays them, serves partitions through
//! [`replica`], and hosts the [`group`], [`transaction`] and [`share`] coordinators on one [`coordinator`] runtime.
#![forbid(unsafe_code)]

pub mod broker;
pub mod controller;
pub mod coordinator;
pub mod group;
pub mod metadata;
pub mod node;
pub mod raft;
pub mod remote;
pub mod replica;
pub mod security;
pub mod set_aside;
pub mod share;
pub mod transaction;

mod authorizer;
mod quota;
mod waiters;
