//! Runs a world for goals, which must see every event although the world evicts old ones.

use super::World;
use crate::goal::Evidence;

/// The number of unobserved events at which the evidence catches up. A world without a timeline keeps twice as many.
const MAX_UNOBSERVED_EVENTS: u64 = 35_000;
const SLICE_MS: u64 = 100;

impl World {
    /// Runs the simulation for `ms` like [`Self::run_for`], and passes events to `evidence` before they are evicted.
    /// The caller still has to observe the newest ones.
    pub fn run_observed(&mut self, ms: u64, evidence: &mut Evidence) {
        let end = self.now().plus_ms(ms);
        loop {
            self.run_until(end.min(self.now().plus_ms(SLICE_MS)));
            if self.events().len() as u64 >= evidence.seen() + MAX_UNOBSERVED_EVENTS {
                evidence.observe(&self.view(), self.events_since(evidence.seen() as usize));
            }
            if self.now() >= end || self.halted().is_some() {
                return;
            }
        }
    }
}
