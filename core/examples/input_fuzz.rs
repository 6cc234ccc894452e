//! The input fuzzer behind `cargo xtask input-fuzz KIND`: runs millions of the inputs that `core/tests/wire/input_fuzz` only
//! samples. Arguments: KIND INPUTS SEED.
//!
//! It stops on a panic, an input that takes more than ten seconds, or memory use over the limit, and prints the seed.
//! Reproduce the failure with `cargo xtask input-fuzz KIND --inputs 1 --seed SEED`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // Measures time and detects hangs.

use std::{
    process::ExitCode,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

#[path = "../tests/wire/input_fuzz/kinds/mod.rs"]
mod kinds;
#[path = "../tests/wire/memory.rs"]
mod memory;
#[allow(unused_imports)]
#[path = "../tests/wire/messages.rs"]
mod messages;
#[path = "../tests/wire/mutate.rs"]
mod mutate;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [kind, inputs, seed] = &args[..] else { return usage() };
    let (Ok(inputs), Ok(seed)) = (inputs.parse::<u64>(), seed.parse::<u64>()) else { return usage() };
    let Some(mut run) = kinds::by_name(kind) else { return usage() };
    let at = Arc::new(AtomicU64::new(seed));
    watch(Arc::clone(&at));
    let begun = Instant::now();
    let blocks = inputs.div_ceil(kinds::BLOCK);
    for block in seed..seed + blocks {
        at.store(block, Ordering::Relaxed);
        if std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| run(block))).is_err() {
            eprintln!(
                "{kind}: seed {block} failed; reproduce with: cargo xtask input-fuzz {kind} --inputs 1 --seed {block}"
            );
            return ExitCode::FAILURE;
        }
    }
    println!("{kind}: {} inputs from seed {seed} in {:.0} s", blocks * kinds::BLOCK, begun.elapsed().as_secs_f64());
    ExitCode::SUCCESS
}

fn usage() -> ExitCode {
    eprintln!("input-fuzz KIND INPUTS SEED, where KIND is one of {}", kinds::NAMES.join(", "));
    ExitCode::FAILURE
}

/// Starts a watchdog thread that exits the process if the fuzzer spends more than ten seconds on one block of inputs.
/// `at` holds the seed of the block that is running.
fn watch(at: Arc<AtomicU64>) {
    std::thread::spawn(move || {
        let mut last = (u64::MAX, Instant::now());
        loop {
            std::thread::sleep(Duration::from_millis(200));
            let block = at.load(Ordering::Relaxed);
            if block != last.0 {
                last = (block, Instant::now());
            } else if last.1.elapsed() > Duration::from_secs(10) {
                eprintln!("seed {block} timed out after 10 s");
                std::process::exit(1);
            }
        }
    });
}
