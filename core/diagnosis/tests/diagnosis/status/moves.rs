//! The suggested moves, pressed as a newcomer would.

use lab_diagnosis::{
    Subject,
    moves::{Move, slowing, suggest},
    status::{Level, Problem},
};
use lab_runtime::{
    trace::EventKind,
    view::{NodeState, ProcessState},
};
use lab_sim::sim::Outcome;

use super::run::Run;

/// A run whose subject follows the latest narrative, as on the page.
struct Visit {
    run: Run,
    subject: Subject,
    is_real: bool,
    pressed: Vec<String>,
}

impl Visit {
    fn new(scenario: &str, seed: u64) -> Self {
        let run = Run::new(scenario, seed);
        Self { subject: Subject::Partition(run.focus.clone()), run, is_real: false, pressed: Vec::new() }
    }

    fn moves(&mut self) -> Vec<Move> {
        let diagnosis = self.run.diagnosis();
        if let Some(subject) = diagnosis.narratives.last().and_then(|it| it.subject.clone()) {
            self.subject = subject;
        }
        suggest(&self.run.view, &diagnosis, self.run.evidence(), &self.subject, None, self.is_real)
    }

    fn labels(&mut self) -> String {
        self.moves().into_iter().map(|it| it.label).collect::<Vec<_>>().join(", ")
    }

    /// Presses a move, and waits until the next ones have been offered for a second.
    fn press(&mut self, index: usize) {
        let moves = self.moves();
        let chosen = &moves[index % moves.len()];
        assert!(moves.len() <= 3 && chosen.label.len() <= 24, "{moves:?}");
        println!("{} ms, {}: {} of [{}]", self.run.view.at.as_ms(), self.run.line(), chosen.label, self.labels());

        self.run.make(chosen);
        self.pressed.push(chosen.label.clone());

        let mut before = self.labels();
        for _ in 0..100 {
            self.run.wait(1000);
            let labels = self.labels();
            if !labels.is_empty() && labels == before {
                return;
            }
            before = labels;
        }
        panic!("a dead end after {:?}", self.pressed);
    }

    fn press_first_until(&mut self, is_done: impl Fn(&Self) -> bool) {
        while !is_done(self) {
            assert!(self.pressed.len() < 25, "{:?}: {}", self.pressed, self.run.line());
            self.press(0);
        }
    }

    fn is_repaired(&self) -> bool {
        let view = &self.run.view;
        self.run.health().level == Level::Healthy
            && view.nodes.iter().all(|it| view.state_of(it) == NodeState::Alive)
            && view.consumers().all(|it| (it.process == ProcessState::Alive || it.read == 0) && it.processing_ms <= 300)
            && view.producers().all(|it| it.acks == "all")
    }
}

#[test]
fn the_first_moves_tour_the_shop() {
    for seed in [0x7F3A, 1] {
        let mut visit = Visit::new("shop", seed);
        let opened = visit.run.events.len();
        visit.press(0);
        assert!(visit.labels().contains("too, Start broker"), "{}", visit.labels());
        visit.press(0);
        assert_eq!(visit.run.health().problem, Problem::UnderMinIsr);

        visit.press_first_until(|it| it.pressed.iter().any(|label| label == "Add a consumer"));
        assert!(visit.labels().starts_with("Kill the controller, Kill consumer A"), "{}", visit.labels());
        visit.press_first_until(|it| it.pressed.iter().any(|label| label == "Set acks=all"));
        assert!(!visit.pressed.iter().any(|it| it.contains(" consumer ")), "{:?}", visit.pressed);

        let milestones: [fn(&EventKind) -> bool; 5] = [
            |it| matches!(it, EventKind::PartitionChanged { elected: Some(_), .. }),
            |it| matches!(it, EventKind::AppendRefused { .. }),
            |it| matches!(it, EventKind::MemberJoined { .. }),
            |it| matches!(it, EventKind::QuorumLeaderElected { .. }),
            |it| matches!(it, EventKind::Truncated { .. }),
        ];
        let mut events = visit.run.events[opened..].iter();
        for (index, is_reached) in milestones.iter().enumerate() {
            assert!(events.any(|it| is_reached(&it.kind)), "seed {seed} misses milestone {index}");
        }

        visit.run.wait(25_000);
        let lost = Outcome::of(&visit.run.world).lost;
        let line = visit.run.line();
        assert!(line.starts_with(&format!("Healthy: all replicas are in sync. {lost} acknowledged record")), "{line}");
        assert!(lost > 0 && visit.is_repaired());

        visit.press_first_until(|it| it.pressed.iter().any(|label| label == "Isolate the leader again"));
        visit.press_first_until(Visit::is_repaired);
        assert_eq!(Outcome::of(&visit.run.world).lost, lost);
        assert!(!visit.labels().contains("Isolate"), "{}", visit.labels());
    }
}

#[test]
fn each_cluster_steadily_leads_with_what_is_special() {
    for (scenario, labels) in [
        ("shop", "Kill the leader, Add a consumer, Kill the controller"),
        ("one-broker", "Kill the broker"),
        ("transactions", "Kill P1"),
        ("three-racks", "Switch off rack b"),
        ("share-groups", "Kill consumer A, Add a consumer, Slow consumer A"),
        ("short-retention", "Skip ahead 30 s, Speed up consumer B"),
        ("disks", "Fail a disk"),
        ("tiered", "Cut remote storage"),
    ] {
        let mut visit = Visit::new(scenario, 0x7F3A);
        let first = visit.labels();
        assert!(first.starts_with(labels), "{scenario}: {first}");
        for _ in 0..12 {
            visit.run.wait(730);
            assert_eq!(visit.labels(), first, "{scenario}");
        }
    }
}

#[test]
fn first_moves_repair_what_random_ones_have_broken() {
    let scenarios =
        ["shop", "one-broker", "transactions", "two-racks", "share-groups", "short-retention", "disks", "tiered"];
    for (seed, scenario) in (1..).zip(scenarios) {
        println!("{scenario}");
        let mut random = fastrand::Rng::with_seed(seed);
        let mut visit = Visit::new(scenario, seed);
        visit.press(0);
        for _ in 0..3 {
            visit.press(random.usize(..6));
        }
        visit.press_first_until(Visit::is_repaired);
    }
}

#[test]
fn faults_that_no_move_injects_have_repairs_too() {
    let mut visit = Visit::new("sandbox", 1);
    visit.run.script(&["disk-fail 1", "disk-full 2", "pause 101", "slow 2 3 50", "kill A", "55s"]);
    visit.press_first_until(Visit::is_repaired);
}

#[test]
fn a_transaction_timeout_can_be_skipped() {
    let mut visit = Visit::new("transactions,P1.transaction=30000,P1.transaction.timeout.ms=15000", 1);
    visit.press(0);
    assert_eq!(visit.labels(), "Skip ahead, Start P1");
    visit.press(0);
    assert_eq!(visit.labels(), "Start P1");
}

#[test]
fn a_real_cluster_is_offered_only_faults_of_nodes() {
    for scenario in ["shop", "short-retention", "transactions"] {
        let mut visit = Visit { is_real: true, ..Visit::new(scenario, 1) };
        assert_eq!(visit.labels(), "Kill the leader, Kill the controller", "{scenario}");
    }
}

#[test]
fn a_slowed_consumer_falls_behind_within_seconds() {
    let mut run = Run::new("shop", 0x7F3A);
    let consumer = run.view.consumers().find(|it| it.name == "B").unwrap().id;
    run.act(&slowing(&run.view, &run.events, consumer));
    run.wait(10_000);
    assert_eq!(run.health().symptom, "Group billing is falling behind");
}

#[test]
fn skipping_ahead_lets_retention_delete_unread_records() {
    let mut visit = Visit::new("short-retention", 6);
    visit.press(0);

    // The skip must stay first for a visitor who hesitates, too.
    while visit.labels().starts_with("Skip ahead") {
        assert!(visit.run.view.at.as_ms() < 90_000, "{}", visit.run.line());
        visit.run.wait(1000);
    }
    let sentence = visit.run.diagnosis().narratives.pop().unwrap().steps.pop().unwrap().text;
    assert!(sentence.starts_with("B skipped "), "{sentence}");

    visit.press_first_until(Visit::is_repaired);
    visit.run.wait(2000);
    assert!(visit.run.line().contains("records were skipped"), "{}", visit.run.line());
}

#[test]
fn a_group_leads_with_a_rebalance() {
    for scenario in ["groups", "consumer-groups"] {
        let mut visit = Visit::new(scenario, 1);
        visit.subject = Subject::Group(visit.run.view.consumers().find_map(|it| it.group_id.clone()).unwrap());
        assert_eq!(visit.labels(), "Add a consumer, Kill consumer A, Slow consumer A");
    }
}

#[test]
fn the_first_repair_of_an_offline_partition_starts_an_eligible_replica() {
    let mut visit = Visit::new("topic orders partitions=1 rf=3,opens=15000", 1);
    visit.run.script(&["kill 1", "12s", "kill 2", "12s", "kill 3", "12s"]);
    assert!(visit.labels().starts_with("Start broker 3"), "{}", visit.labels());
}

#[test]
fn a_real_clusters_repair_stays_the_main_button_after_the_failover() {
    let mut visit = Visit { is_real: true, ..Visit::new("shop", 1) };
    visit.press(0);
    for _ in 0..15 {
        assert!(visit.labels().starts_with("Start broker"), "{}", visit.labels());
        visit.run.wait(1000);
    }
    assert!(visit.labels().contains("Kill broker"), "{}", visit.labels());
}
