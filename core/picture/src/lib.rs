//! The model of every picture that the page draws, computed from the cluster's view and events without a browser.
#![forbid(unsafe_code)]

pub mod activity;
pub mod board;
pub mod frame;
pub mod key;
pub mod marks;
pub mod motion;
pub mod nodes;
pub mod place;
pub mod quorum;
pub mod replica;
pub mod rows;
mod scene;
pub mod surroundings;
pub mod system;
pub mod tiers;
pub mod unloaded;

pub use self::scene::Scene;
