//! Tests of the quorum in its own small simulator: scripts with golden output, and random faults with invariant checks.

mod check;
mod random;
mod script;
mod world;
