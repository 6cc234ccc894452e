//! The end of a fuzzer run, for a world whose faults came from a scripted test.

use super::Fuzz;
use crate::sim::World;

/// Undoes the faults of `world`, and runs the liveness check and the final checks. Fails with the remaining problem if
/// the cluster does not converge.
pub(in crate::sim) fn converge(world: &mut World) -> Result<(), String> {
    if world.checks.is_none() {
        return Err("the checkers are off in this world".into());
    }

    let mut fuzz = Fuzz::of(world.clone());
    let converged = fuzz.heal_and_converge(|_| false);
    *world = fuzz.world;
    converged
}
