//! The campaign "Lose a record", in which the player is the fault. It needs no page.
//!
//! `levels.toml` has the levels. A `run` performs the player's `moves` on a simulated cluster, and halts at each event
//! that concerns the order. That is a `turn`, which has the `facts` of those events and the cluster's `state`. At the
//! end, the history checker gives the `verdict`. A [`Game`] keeps the turns of one attempt, and describes the current
//! one as a [`Screen`]. The tests search every level's moves.
#![forbid(unsafe_code)]

mod level;

mod facts;
mod moves;
mod run;
mod state;
mod turn;
mod verdict;

mod board;
mod narration;
mod rescue;

mod game;
mod screen;

#[cfg(test)]
mod tests;

pub use self::{
    game::{Command, Game},
    level::{Level, levels},
    screen::{Control, Crumb, Mood, Panel, Screen, Stock},
};

pub const TITLE: &str = "Lose a record";
pub const OFFER: &str = "Make Kafka lose an order in 11 short levels, and see which setting stops you.";
