//! A world to run Kafka in: discrete events, one seed, links and disks that fail on command, and a memory of it all.
//!
//! Read `scenario` (what a world is made of), `world` (how it moves), `network`, `session` and `timeline` (how it is
//! kept, shared and rewound), `check` (what must never happen) and `fuzz` (trying to make it happen).

mod act;
mod action;
#[cfg(test)]
mod any_request;
pub mod check;
pub mod compare;
mod console;
pub mod facts;
pub mod fuzz;
mod history;
mod limits;
mod network;
mod node;
mod outcome;
mod process;
pub mod reach;
mod scenario;
pub mod script;
mod session;
pub mod timeline;
pub mod trial;
mod view;
mod what_if;
mod world;

pub use action::{parse_action, print_action, read_action, unescape};
pub use history::History;
pub use outcome::{MEASURES, Measure, Outcome};
pub use scenario::{
    Choice, Draft, Line, Load, Mistake, Scenario, TopicSpec, Traffic, broker_endpoint, controller_endpoint, scenarios,
    settings, starts, write,
};
pub use session::{LinkError, Session};
pub use what_if::WhatIf;
pub use world::{Answer, Halt, World};

use lab_runtime::trace::Event;

/// Events that people see by default: all but background traffic.
pub fn visible(event: &Event) -> bool {
    !event.kind.is_background()
}

/// Moments worth jumping to: faults, elections, ISR changes, errors.
pub fn interesting(event: &Event) -> bool {
    event.kind.is_interesting()
}
