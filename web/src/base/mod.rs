//! The lowest layer: browser services and small helpers that know nothing of a cluster's state.

pub(crate) mod dom;
pub(crate) mod file;
pub(crate) mod focus;
pub(crate) mod frames;
pub(crate) mod handlers;
pub(crate) mod hooks;
pub(crate) mod icon;
pub(crate) mod location;
pub(crate) mod luck;
pub(crate) mod roving;
pub(crate) mod script;
pub(crate) mod storage;

pub(crate) use lab_controller::{lenient, pace, route};
