//! Plays the motion of each preset under random faults. `FRAME_SEEDS=FIRST..END` runs other seeds.

use fastrand::Rng;
use lab_common::id::NodeId;
use lab_picture::{
    activity::{Channel, is_drawn},
    frame::Frame,
    motion::{LiveScheduler, Source},
};
use lab_runtime::{
    trace::EventKind,
    view::{ClusterView, ProcessState},
};
use lab_sim::sim::{Scenario, World, parse_action, scenarios};

use super::{
    rules::{self, Commitments, Verdict, require},
    text,
};

/// Shorter than any flight.
const TICK_MS: f64 = 330.0;
const ACTIONS: usize = 5;

#[test]
fn every_frame_of_every_preset_is_true_under_random_faults() {
    let presets: Vec<&str> = scenarios().map(|(name, _)| name).collect();
    let seeds = std::env::var("FRAME_SEEDS").unwrap_or(format!("0..{}", presets.len()));
    let (first, end) = seeds.split_once("..").expect("a range, such as 0..100");

    let mut failures = Vec::new();
    for seed in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        let mut rng = Rng::with_seed(seed);
        let mut run = Run::open(presets[seed as usize % presets.len()], seed);
        let verdict = run.play(rng.f64() * 5.0).and_then(|()| {
            (0..ACTIONS).try_for_each(|_| {
                run.act(&action(&mut rng, &run.world.view()));
                run.play(rng.choice([1.0, 3.0, 8.0, 16.0]).unwrap())
            })
        });
        failures.extend(verdict.err().map(|fault| format!("seed {seed}: {fault}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_former_coordinator_does_not_bring_its_offsets_back() {
    let mut run = Run::open("shop", 0x7F3A);
    run.play(6.0).unwrap();
    let view = run.world.view();
    run.act(&isolate(&view, view.groups()[0].coordinator));
    run.play(60.0).unwrap();
    run.act("heal");
    run.play(15.0).unwrap();
}

#[test]
fn an_acknowledged_record_stays_committed_during_an_election() {
    let mut run = Run::open("sandbox,quiet", 1);
    run.act("produce:1001:orders:0:=ana:tea");
    while run.world.view().producers().all(|producer| producer.acked == 0) {
        run.play(0.0).unwrap();
    }
    run.act(&format!("kill:{}", run.world.view().headline()[0].partition.leader));
    run.play(16.0).unwrap();
}

struct Run {
    world: World,
    scheduler: LiveScheduler,
    screen: f64,
    seen: usize,
    commitments: Commitments,
    script: String,
}

impl Run {
    fn open(preset: &str, seed: u64) -> Self {
        let scenario = Scenario::parse(preset).unwrap();
        let opens_at = scenario.opens_at;
        let scheduler = LiveScheduler::new(Source::Simulated { rate: 1 });
        let world = World::new(scenario, seed);
        let mut run =
            Self { world, scheduler, screen: 0.0, seen: 0, commitments: Commitments::default(), script: preset.into() };
        run.world.run_until(opens_at);
        run.feed();
        run.screen = run.scheduler.clock().screen(opens_at);
        run
    }

    /// Performs those of the actions in `line` that apply to the cluster.
    fn act(&mut self, line: &str) {
        for word in line.split(' ') {
            let action = parse_action(word).unwrap();
            if self.world.act(&action).is_ok() {
                self.scheduler.note(self.world.now(), &action);
                self.script += &format!(" {word}");
            }
            self.feed();
        }
        self.script += &format!(" at {} ms;", self.world.now().as_ms());
    }

    fn feed(&mut self) {
        for event in self.world.events_since(self.seen) {
            self.scheduler.observe(event);
            self.commitments.observe(event);
        }
        self.seen = self.world.events().len();
    }

    /// Plays `seconds` of screen time, or at least one frame, as the page does.
    fn play(&mut self, seconds: f64) -> Verdict {
        for _ in 0..=(seconds * 1000.0 / TICK_MS) as usize {
            self.screen += TICK_MS;
            while let due = self.scheduler.clock().time(self.screen)
                && self.world.now() < due
            {
                self.world.run_until(self.world.next_at().map_or(due, |next| next.min(due)));
                self.feed();
            }

            let frame = self.scheduler.frame(self.screen);
            let view = self.world.view();
            self.scheduler.observe_deadlines(&view);
            self.check(&frame, &view).map_err(|fault| {
                format!(
                    "{fault}\n{}\n{}{}",
                    self.script,
                    text::motion(&frame),
                    text::map(&view, self.scheduler.history(view.at))
                )
            })?;
        }
        Ok(())
    }

    fn check(&mut self, frame: &Frame, view: &ClusterView) -> Verdict {
        rules::check_frame(frame, view, &self.world)?;
        for transfer in frame.travelling().map(|flight| &flight.transfer).filter(|it| it.channel != Channel::Handover) {
            // This is why counts, lag, the status line and the inspector, which all read the view, agree with the flights.
            let event = self.world.event(transfer.event).map(|event| &event.kind);
            let is_on_wire = matches!(event, Some(EventKind::Sent(frame)) if view.at < frame.arrives_at);
            require(is_on_wire || transfer.is_lost, "a flight is not on the network at this instant")?;
            let is_blocked =
                rules::is_cut(view, transfer.sender, transfer.receiver) || !rules::is_running(view, transfer.receiver);
            require(!transfer.is_lost || is_blocked, "a flight is lost on an open link")?;
        }

        self.commitments.check_offsets(view)?;
        self.commitments.check_records(view, self.scheduler.history(view.at))
    }
}

fn isolate(view: &ClusterView, node: NodeId) -> String {
    Vec::from_iter(view.nodes.iter().map(|other| format!("cut:{node}:{}", other.id))).join(" ")
}

fn action(rng: &mut Rng, view: &ClusterView) -> String {
    let clients = view.clients.iter().map(|client| client.who()).map(|client| (client.id, client.process));
    let processes = Vec::from_iter(view.nodes.iter().map(|node| (node.id, node.process)).chain(clients));
    let repair = |&(id, process): &(NodeId, ProcessState)| match process {
        ProcessState::Down => Some(format!("start:{id}")),
        ProcessState::Paused => Some(format!("resume:{id}")),
        _ => None,
    };
    let mut repairs: Vec<String> = processes.iter().filter_map(repair).collect();
    repairs.extend(view.links.iter().take(1).flat_map(|link| ["heal".into(), format!("heal:{}:{}", link.a, link.b)]));
    if let Some(repair) = rng.choice(repairs).filter(|_| rng.u8(..5) < 2) {
        return repair;
    }

    let brokers = Vec::from_iter(view.nodes.iter().filter(|node| node.broker.is_some()).map(|node| node.id));
    let [broker, other] = [(); 2].map(|()| *rng.choice(&brokers).unwrap());
    let (any, _) = *rng.choice(&processes).unwrap();
    let fault = rng.choice(["kill", "kill", "stop", "pause", "power-loss"]).unwrap();
    let partition =
        rng.choice(Vec::from_iter(view.headline().into_iter().map(|it| it.partition.name).filter(is_drawn)));
    match (rng.u8(..14), partition, view.active_controller()) {
        (0..3, ..) => format!("{fault}:{broker}"),
        (3, _, Some(controller)) => format!("{fault}:{}", controller.id),
        (4, _, Some(controller)) => isolate(view, controller.id),
        (5 | 6, ..) => isolate(view, broker),
        (7, ..) => format!("cut:{broker}:{any}{}", if rng.bool() { ":one-way" } else { "" }),
        (8, ..) => format!("slow:{broker}:{any}:{}", rng.u32(100..2000)),
        (9, Some(partition), _) => format!("admin:reassign:{partition}:{broker},{other}"),
        (10, Some(partition), _) => format!("produce:1001:{}::=me:mine", partition.topic),
        (11, ..) => "another-consumer:1101".into(),
        _ => format!("{fault}:{any}"),
    }
}
