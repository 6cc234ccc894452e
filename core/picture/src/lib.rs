//! The model of every picture that the page draws, computed from the cluster's view and events without a browser.
#![forbid(unsafe_code)]

pub mod activity;
pub mod cause;
pub mod cluster;
pub mod diagnosis;
pub mod frame;
pub mod marks;
pub mod motion;
pub mod moves;
pub mod narrative;
pub mod nodes;
mod order;
pub mod place;
pub mod quorum;
pub mod reconciliation;
pub mod replica;
pub mod rows;
mod scene;
mod subject;
pub mod system;
pub mod tiers;
pub mod unloaded;

pub use self::{order::Order, scene::Scene, subject::Subject};
