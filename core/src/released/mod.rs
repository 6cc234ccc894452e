//! The modules of the facade, by the crate that they come from.
//!
//! Each one lists its names instead of importing a glob, because a name that the facade exports must be kept for ever.
//! An item that the project's own crates share stays out of these lists: they import it from its crate.
#![allow(clippy::module_inception, reason = "`lab_core::sim` comes from the crate `lab-sim`")]
#![allow(deprecated, reason = "deprecated names are released names too")]

pub(crate) mod client;
pub(crate) mod common;
pub(crate) mod history;
pub(crate) mod protocol;
pub(crate) mod runtime;
pub(crate) mod server;
pub(crate) mod sim;
pub(crate) mod storage;
