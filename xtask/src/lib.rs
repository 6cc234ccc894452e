//! `cargo xtask NAME`: the tasks that build, test and package the project. The public modules also serve the crates
//! `xtask/conformance`, `xtask/bench` and `xtask/site`, which a test run does not have to build.

mod avro;
pub mod cargo;
mod challenges;
mod checkout;
pub mod cluster;
mod compat;
pub mod cpu;
mod dist;
mod examples;
mod frameworks;
mod input_fuzz;
pub mod install;
pub mod interrupt;
mod invariants;
pub mod lab;
mod lint;
mod mutations;
mod notices;
pub mod peer;
mod recording;
pub mod results;
pub mod schemas;
pub mod site;
mod snippets;
mod swarm;
pub mod tasks;
mod test;
mod tidy;
pub mod tools;

use std::{env, process::ExitCode};

use anyhow::Result;
pub use test::raise_file_limit;
pub use xtask_page::{root, target};

/// Calls `run` with the program's arguments, and prints its error. It is the `main` of each crate of tasks.
pub fn main(run: fn(&[String]) -> Result<()>) -> ExitCode {
    let args = Vec::from_iter(env::args().skip(1));
    match run(&args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}
