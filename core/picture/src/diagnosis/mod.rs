//! The diagnosis of a cluster: its most serious problem, and the cause.

mod health;

pub mod application;
mod clients;
pub mod directories;
pub mod security;
pub mod tiered;

pub mod why;

pub use self::{
    clients::ClientHistory,
    health::{Health, Level},
};
