//! `mutations`: mutation testing. Lists the bugs that can be injected into core, or finds a seed that detects one
//! (docs/develop/testing.md). `LAB_BUG=NAME` enables a bug.

use std::{io::Write, panic, process::exit, sync::mpsc, thread, time::Duration};

use clap::Args;
use lab_common::mutations::{BUGS, Bug, IS_ENABLED, has};
use lab_sim::sim::fuzz;

use crate::base::failure::{Failure, Outcome};

/// The scenarios that mutation testing tries for most bugs: random clusters, the default cluster, and
/// a cluster with a consumer group.
const SCENARIOS: [&str; 3] =
    [fuzz::ANY, "sandbox", "groups,commit=after,processing=10,max.poll.records=20,max.poll.interval.ms=8000"];

const HOW_TO_BUILD: &str = "In a checkout, `cargo xtask test binary` builds target/checked/kafka-lab, which can.";

/// The time limit for simulating one seed during mutation testing. A seed normally takes a second, so a run that takes
/// this long is considered hung.
const SEED_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Debug, Args)]
pub(super) struct MutationsArgs {
    /// Instead of listing the mutations, search N seeds for the first that detects the one enabled by LAB_BUG=NAME
    #[arg(long, value_name = "N")]
    seeds: Option<u64>,
    /// First seed
    #[arg(long, default_value_t = 1)]
    start: u64,
}

/// Runs `kafka-lab mutations`, the mutation testing command.
///
/// Without `--seeds`, lists the bugs that can be injected, each with its name, component and description, separated by
/// tabs. With `--seeds`, runs simulations until one detects the bug that is currently injected. It then prints that
/// simulation's seed, its scenario and the violated invariant.
pub(super) fn run(args: &MutationsArgs) -> Outcome {
    let Some(seeds) = args.seeds else {
        BUGS.iter().for_each(|(bug, of, what)| println!("{bug:?}\t{of}\t{}", what.trim()));
        if !IS_ENABLED {
            eprintln!("This build cannot switch mutations on. {HOW_TO_BUILD}");
        }
        return Ok(());
    };
    if !IS_ENABLED {
        return Err(Failure::usage("this build cannot switch mutations on").next(HOW_TO_BUILD));
    }
    let scenarios: &[&str] = match BUGS.iter().find(|&&(bug, ..)| has(bug)).map(|&(_, of, _)| of) {
        _ if has(Bug::ReassignmentEndsEarly) => &[fuzz::ANY_OPERATIONS],
        _ if has(Bug::UnknownRecoveryPointIsZero) => &[fuzz::ANY_STORAGE],
        _ if has(Bug::VerificationExpiresByTicks) => &[fuzz::ANY_TIERED],
        Some("dynamic quorum") => &[fuzz::ANY_QUORUM],
        Some("log directories") => &[fuzz::ANY_DISKS],
        Some("failed syncs") => &[fuzz::ANY_STORAGE],
        Some("tiered storage") => &[fuzz::ANY_TIERED],
        Some("security") => &[fuzz::ANY_SECURITY],
        Some("applications") => &[fuzz::PIPELINES],
        Some("consumer groups") => &[fuzz::ANY_CONSUMER_GROUPS],
        Some("streams groups") => &[fuzz::ANY_STREAMS_GROUPS],
        Some("share groups") => &[fuzz::ANY_SHARE_GROUPS],
        _ => &SCENARIOS,
    };
    for seed in args.start..args.start.saturating_add(seeds) {
        // The first scenario detects most bugs, so the others get only every fourth seed.
        for &scenario in if seed % 4 == 0 { scenarios } else { &scenarios[..1] } {
            // The safeguards repair some effects of a bug in Kafka's rules. Only storage has rules of its own with them.
            let options = if fuzz::STORAGE_FAMILIES.contains(&scenario) { "" } else { ",safeguards=off" };
            let scenario = format!("{scenario}{options}");
            if let Some(wrong) = first_violation(seed, scenario.clone()) {
                println!("{seed}\t{scenario}\t{wrong}");
                return Ok(());
            }
        }
    }
    Ok(())
}

/// Simulates `scenario` with `seed`, and returns the first invariant violation, or `None` if there is none. The result
/// is the invariant's name and the details, separated by a tab. A run that times out is reported as `hang`.
///
/// If the simulation panics, this prints the panic as a violation and exits the process.
fn first_violation(seed: u64, scenario: String) -> Option<String> {
    let run = format!("{seed}\t{scenario}");
    panic::set_hook(Box::new(move |why| {
        let what = why.payload_as_str().unwrap_or_default().lines().next().unwrap_or_default();
        let file = why.location().map_or("", |at| at.file());
        println!("{run}\tassertion in {file}\t{what}");
        let _ = std::io::stdout().flush();
        exit(0);
    }));
    let (tell, receiver) = mpsc::channel();
    thread::spawn(move || {
        let outcome = fuzz::run(seed, &scenario).expect("the scenario is valid");
        let _ = tell.send(outcome.violations.first().map(|broken| broken.replacen(": ", "\t", 1)));
    });
    receiver.recv_timeout(SEED_TIMEOUT).unwrap_or_else(|_| Some("hang\tthe seed did not end".into()))
}
