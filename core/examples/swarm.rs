//! A standalone simulation fuzzer for `cargo xtask swarm`: `swarm SCENARIO FIRST COUNT` prints each seed that violates
//! an invariant.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "it reports its throughput")]

use std::{
    panic::catch_unwind,
    process::ExitCode,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Instant,
};

use lab_core::sim::fuzz;

#[cfg(not(target_arch = "wasm32"))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [scenario, first, count] = &args[..] else { panic!("swarm SCENARIO FIRST COUNT") };
    let [first, count] = [first, count].map(|number| number.parse::<u64>().expect("a number"));
    if let Err(error) = fuzz::scenario(first, scenario) {
        eprintln!("{error}");
        return ExitCode::FAILURE;
    }
    let [next, broken, sim_ms, frames] = [0; 4].map(AtomicU64::new);
    let began = Instant::now();
    let work = || {
        while let Some(done) = Some(next.fetch_add(1, Relaxed)).filter(|done| *done < count) {
            let seed = first + done;
            let violation = catch_unwind(|| {
                let outcome = fuzz::run(seed, scenario).expect("the scenario name was validated");
                sim_ms.fetch_add(outcome.sim_ms, Relaxed);
                frames.fetch_add(outcome.frames, Relaxed);
                outcome.violations.into_iter().next()
            });
            if let Some(violation) = violation.unwrap_or_else(|_| Some("a state machine panicked".into())) {
                broken.fetch_add(1, Relaxed);
                println!("seed {seed}: {violation}");
            }
            if done % 1000 == 999 {
                eprintln!("{} of {count} seeds after {} s", done + 1, began.elapsed().as_secs());
            }
        }
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| (0..cores).for_each(|_| _ = scope.spawn(work)));
    let rate = count as f64 / began.elapsed().as_secs_f64() / cores as f64;
    let [broken, sim_ms, frames] = [broken, sim_ms, frames].map(AtomicU64::into_inner);
    println!(
        "{count} seeds, {rate:.1} per second per core: {} simulated s, {frames} frames, {broken} seed(s) violated an invariant",
        sim_ms / 1000
    );
    ExitCode::from(u8::from(broken > 0))
}
