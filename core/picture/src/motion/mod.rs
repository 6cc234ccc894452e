//! The scheduler for a cluster whose future is unknown, because the user may act at any instant. A [`LiveScheduler`] adds to its
//! schedule as events arrive, and never looks ahead.
//!
//! Three kinds of transfer travel, and each holds the clock until it has arrived: elections and rebalances
//! (`decisions.rs`), the learner's own record (`journey.rs`), and one routine record at a time (`following.rs`). All
//! other records appear when they are appended. Waits for a time-out are hurried (`waits.rs`), and a narrative's
//! step stays until it has been read (`reading.rs`).
//!
//! A real cluster cannot be held, so its whole view is shown late instead (`delay.rs`).

mod buffer;
mod decisions;
mod delay;
mod following;
mod journey;
mod reading;
mod scheduler;
mod waits;

pub use self::{
    delay::{Delay, MAX_DELAY_MS},
    journey::{Journey, Stage},
    scheduler::{LiveScheduler, Source},
};
