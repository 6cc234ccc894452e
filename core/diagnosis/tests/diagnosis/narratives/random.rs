//! Overlapping random faults. `NARRATIVE_SEEDS=FIRST..END` runs other seeds, and `--nocapture` prints their narratives.

use fastrand::Rng;
use lab_common::time::Time;
use lab_runtime::view::{ClusterView, ProcessState};
use lab_sim::sim::Outcome;

use super::{
    oracle::{Moment, Oracle},
    run::{Run, isolate, text},
};

const SCENARIOS: [&str; 6] = [
    "sandbox,P1.acks=1",
    "groups",
    "shop",
    "sandbox,P1.acks=1,unclean.leader.election.enable=true",
    "consumer-groups",
    "shop,P1.acks=1",
];

/// A seed in which a later action both delays an effect and would have caused it alone.
const DELAYED_EFFECT: u64 = 535;

#[test]
fn every_narrative_agrees_with_the_trace_and_the_history_checker() {
    let mut failures = Vec::new();
    for seed in seeds() {
        if let Err(why) = check(seed) {
            failures.push(format!("seed {seed}: {why}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

fn seeds() -> Vec<u64> {
    let Ok(seeds) = std::env::var("NARRATIVE_SEEDS") else { return (0..10).chain([DELAYED_EFFECT]).collect() };
    let (first, end) = seeds.split_once("..").expect("a range, such as 0..100");
    (first.parse().unwrap()..end.parse().unwrap()).collect()
}

fn check(seed: u64) -> Result<(), String> {
    let mut rng = Rng::with_seed(seed);
    let scenario = SCENARIOS[seed as usize % SCENARIOS.len()];
    let mut run = Run::new(scenario, seed, Time::from_ms(25_000));
    let start = run.world.clone();
    let mut script = scenario.to_owned();
    let mut moments = vec![moment(&run)];

    for turn in 0..6 {
        let action = action(&mut rng, &run.world.view());
        if turn < 5 && run.script(&action).is_ok() {
            script += &format!(" {action}");
        }
        let seconds = if turn < 5 { rng.choice([1, 3, 6, 12, 20, 40]).unwrap() } else { 30 };
        script += &format!(" {seconds}s");
        for _ in 0..2 {
            run.wait(seconds * 500);
            moments.push(moment(&run));
        }
    }

    println!("\nseed {seed}: {script}\n{}", text(&moments[moments.len() - 2].narratives));
    Oracle::new(&run, &start, &moments).check().map_err(|why| format!("{script}\n{why}"))
}

fn moment(run: &Run) -> Moment {
    let view = run.world.view();
    Moment { narratives: run.narratives(&view), outcome: Outcome::of(&run.world), view }
}

fn action(rng: &mut Rng, view: &ClusterView) -> String {
    let nodes = view.nodes.iter().map(|it| (it.id, it.process)).chain(view.consumers().map(|it| (it.id, it.process)));
    let repair = |(id, process)| match process {
        ProcessState::Down => Some(format!("start:{id}")),
        ProcessState::Paused => Some(format!("resume:{id}")),
        _ => None,
    };
    let mut repairs: Vec<String> = nodes.filter_map(repair).collect();
    if let Some(link) = view.links.first() {
        repairs.extend(["heal".into(), "heal".into(), format!("heal:{}:{}", link.a, link.b)]);
    }
    if let Some(repair) = rng.choice(repairs).filter(|_| rng.u8(..5) < 2) {
        return repair;
    }

    let broker = rng.i32(1..=3);
    let other = broker % 3 + 1;
    let controller = rng.i32(101..=103);
    let fault = rng.choice(["kill", "kill", "stop", "pause", "power-loss"]).unwrap();
    match rng.u8(..14) {
        0..3 => format!("{fault}:{broker}"),
        3..5 => format!("{fault}:{controller}"),
        5 => format!("{fault}:A"),
        6 | 7 => isolate(broker),
        8 => isolate(controller),
        9 => format!("cut:{broker}:{}", rng.choice([other, controller]).unwrap()),
        10 => format!("slow:{broker}:{other}:300"),
        11 => format!("admin:reassign:orders-{}:{broker},{other}", rng.u8(..3)),
        12 => format!("disk-full:{broker}"),
        _ => "another-consumer:A".into(),
    }
}
