//! `sim`: runs a scenario in the simulator, without the page.

use std::{
    fs::File,
    io::Write,
    path::{Path, PathBuf},
    time::Instant,
};

use clap::Args;
use lab_common::{id::NodeId, sorted::SortedMap};
use lab_sim::{
    recording::Recording,
    sim::{Scenario, World},
};
use serde_json::json;

use super::{duration_ms, print};
use crate::base::failure::{Failure, Outcome, While};

#[derive(Debug, Args)]
pub(super) struct SimArgs {
    /// Name or text of a scenario
    #[arg(long, default_value = "three-brokers", value_name = "NAME")]
    scenario: String,
    /// Seed of the run; the same seed gives the same run
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Simulated time to run for
    #[arg(long = "for", default_value = "60s", value_name = "TIME", value_parser = duration_ms)]
    for_ms: u64,
    /// The producers' linger.ms
    #[arg(long, value_name = "MS")]
    linger: Option<u64>,
    /// Write every event to this file, one JSON object per line
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Record each incarnation of each node into this directory, for `kafka-lab replay`
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn sim(args: &SimArgs) -> Outcome {
    let mut scenario = Scenario::parse(&args.scenario).map_err(Failure::usage)?;
    if let Some(ms) = args.linger {
        scenario = Scenario::parse(&format!("{},linger={ms}", scenario.name)).map_err(Failure::usage)?;
    }
    for warning in scenario.warnings() {
        eprintln!("warning: {warning}");
    }
    let began = Instant::now();
    let recording = args.record.is_some();
    let mut world = if recording { World::recorded(scenario, args.seed) } else { World::new(scenario, args.seed) };
    world.set_tracing(args.trace.is_some());
    world.run_for(args.for_ms);
    let wall_ms = began.elapsed().as_millis() as u64;
    if let Some(path) = &args.trace {
        let what = || format!("cannot write {}", path.display());
        let mut file = std::io::BufWriter::new(File::create(path).doing(what)?);
        for event in world.events_since(0) {
            let line = serde_json::to_string(event).expect("plain data");
            writeln!(file, "{line}").doing(what)?;
        }
        file.flush().doing(what)?;
    }
    if let Some(dir) = &args.record {
        save_recordings(&world, dir)?;
    }
    if let Some(halt) = world.halted() {
        return Err(Failure::new(halt.to_string()));
    }
    report(&world, &args.scenario, wall_ms, args.json);
    check_violations(&world)
}

/// Writes each simulated node's recorded inputs to a file in `dir`, such as `node-1.recording`. A restarted node gets
/// one more file per restart: `node-1.recording.2`, and so on.
fn save_recordings(world: &World, dir: &Path) -> Outcome {
    let what = || format!("cannot write recordings into {}", dir.display());
    std::fs::create_dir_all(dir).doing(what)?;
    let mut incarnations: SortedMap<NodeId, u32> = SortedMap::new();
    for bytes in world.recordings() {
        let header = Recording::open(bytes.clone()).expect("just recorded").header;
        let incarnation = incarnations.entry(header.program.node()).or_default();
        *incarnation += 1;
        let suffix = if *incarnation > 1 { format!(".{incarnation}") } else { String::new() };
        std::fs::write(dir.join(format!("node-{}.recording{suffix}", header.program.node())), bytes).doing(what)?;
    }
    Ok(())
}

pub(super) fn report(world: &World, scenario: &str, wall_ms: u64, as_json: bool) {
    let (sim_ms, hash) = (world.now().as_ms(), format!("{:016x}", world.hash()));
    if as_json {
        print::json(&json!({
            "scenario": scenario, "seed": world.seed(), "frames": world.frames_delivered(),
            "batches": world.acknowledged(), "events": world.events().len(), "hash": hash,
            "sim_ms": sim_ms, "wall_ms": wall_ms, "violations": world.violations(),
        }));
    } else {
        let speed = sim_ms as f64 / wall_ms.max(1) as f64;
        println!(
            "{scenario}, seed {}: {sim_ms} simulated ms in {wall_ms} ms ({speed:.0} times real time)",
            world.seed()
        );
        println!("{} frames, {} batches, hash {hash}", world.frames_delivered(), world.acknowledged());
        if world.scenario().mirror.is_some() {
            println!("No invariants were checked, because the cluster is mirrored.");
        }
    }
}

pub(super) fn check_violations(world: &World) -> Outcome {
    match world.violations() {
        [] => Ok(()),
        broken => Err(Failure::new(format!("invariants were violated:\n  {}", broken.join("\n  ")))),
    }
}
