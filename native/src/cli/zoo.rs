//! `zoo`: the bugs that core can be given, to see who catches them (docs/zoo.md). `LAB_BUG=NAME` lets one out.

use std::{io::Write, panic, process::exit, sync::mpsc, thread, time::Duration};

use clap::Args;
use lab_core::{
    sim::fuzz,
    zoo::{BUGS, IS_OPEN},
};

use crate::failure::{Failure, Outcome};

/// First all seeds run in worlds that are drawn for them, which catch most; then in the sandbox, and with a group.
const SCENARIOS: [&str; 3] =
    [fuzz::ANY, "sandbox", "groups,commit=after,processing=10,max.poll.records=20,max.poll.interval.ms=8000"];

const HOW_TO_BUILD: &str = "In a checkout, `cargo xtask test binary` builds target/checked/kafka-lab, which can.";

/// A seed takes a second. What takes so long does not end.
const LIMIT: Duration = Duration::from_secs(600);

#[derive(Debug, Args)]
pub(super) struct ZooArgs {
    /// Look for the first of so many seeds that catches what LAB_BUG=NAME lets out, instead of listing the bugs
    #[arg(long, value_name = "N")]
    seeds: Option<u64>,
    /// The first seed
    #[arg(long, default_value_t = 1)]
    start: u64,
}

/// Prints a line for each bug: name, where it belongs, what it does. Or one for the seed that catches the bug, if any does:
/// seed, scenario, the broken promise, what was seen. Between them are tabs.
pub(super) fn run(args: &ZooArgs) -> Outcome {
    let Some(seeds) = args.seeds else {
        BUGS.iter().for_each(|(bug, of, what)| println!("{bug:?}\t{of}\t{}", what.trim()));
        if !IS_OPEN {
            eprintln!("This build cannot switch mutations on. {HOW_TO_BUILD}");
        }
        return Ok(());
    };
    if !IS_OPEN {
        return Err(Failure::usage("this build cannot switch mutations on").next(HOW_TO_BUILD));
    }
    for scenario in SCENARIOS {
        for seed in args.start..args.start.saturating_add(seeds) {
            if let Some(wrong) = wrong(seed, scenario) {
                println!("{seed}\t{scenario}\t{wrong}");
                return Ok(());
            }
        }
    }
    Ok(())
}

/// The first promise that the seed breaks, and the details. A panic of core ends the search: it is printed likewise.
fn wrong(seed: u64, scenario: &'static str) -> Option<String> {
    panic::set_hook(Box::new(move |why| {
        let what = why.payload_as_str().unwrap_or_default().lines().next().unwrap_or_default();
        let file = why.location().map_or("", |at| at.file());
        println!("{seed}\t{scenario}\tassertion in {file}\t{what}");
        let _ = std::io::stdout().flush();
        exit(0);
    }));
    let (tell, told) = mpsc::channel();
    thread::spawn(move || {
        let outcome = fuzz::run(seed, scenario).expect("the scenario has a name");
        let _ = tell.send(outcome.violations.first().map(|broken| broken.replacen(": ", "\t", 1)));
    });
    told.recv_timeout(LIMIT).unwrap_or_else(|_| Some("every seed ends\tthis one does not".into()))
}
