//! Presses the main button of each preset at several instants, and checks its claim against the run and the narrative.
//! `PRESET_PRESSES=N` sets the number of instants, and `PRESET=TITLE` selects one preset.

use std::collections::BTreeSet;

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::{
    Subject,
    cluster::{controllers, headlines, is_internal},
    moves::{Moment, Move, PRESETS, Preset, suggest},
    status::{Level, Problem, tiered},
};
use lab_runtime::{
    trace::{Event, EventKind, GroupEvent, PipelineEvent},
    view::{ClusterView, ConsumerView, InTransaction, PartitionView, ProcessState, ProducerView, RecordView},
};
use lab_sim::sim::{Outcome, Session};

use super::run::Run;

/// The presses are spread over this time after the opening. No period of the presets' traffic divides it.
const SPAN_MS: u64 = 11_311;

/// What a claim leads a user to expect.
struct Expectation {
    title: &'static str,
    button: &'static str,
    /// The time after the press within which the claim must show.
    seconds: u64,
    /// Phrases of the narrative.
    told: &'static [&'static str],
    holds: fn(&Trial) -> bool,
}

const fn expect(
    title: &'static str,
    button: &'static str,
    seconds: u64,
    told: &'static [&'static str],
    holds: fn(&Trial) -> bool,
) -> Expectation {
    Expectation { title, button, seconds, told, holds }
}

const EXPECTATIONS: [Expectation; 21] = [
    expect("Failover", "Kill the leader", 14, &["No acknowledged record was lost"], survives),
    expect("Transactions", "Kill P1", 72, &["consumers wait at the last stable offset", "aborted it"], waits_for_abort),
    expect("Compaction", "Replay the log", 2, &["compaction had removed the others"], skips_old_records),
    expect("Retention", "Skip ahead 30 s", 15, &["that B has not read"], deletes_unread_records),
    expect("Share groups", "Kill consumer A", 17, &["delivered to another member"], delivers_again),
    expect("Zones", "Switch off rack", 22, &["No acknowledged record was lost"], survives),
    expect("Nine brokers", "Kill the leader", 12, &["You killed broker"], elects_few_leaders),
    expect("Eager rebalance", "Add a consumer", 5, &["A revoked 4 partitions", "moved from A to B"], revokes_all),
    expect("Cooperative rebalance", "Add a consumer", 8, &["revoked", "moved from"], revokes_only_what_moves),
    expect("Consumer protocol", "Add a consumer", 12, &["revoked", "moved from"], revokes_only_what_moves),
    expect("Static members", "Restart consumer A", 3, &["did not rebalance"], does_not_rebalance),
    expect("Growing lag", "Add 2 consumers", 60, &["moved from"], drains_backlog),
    expect("Two zones", "Switch off rack", 14, &["the controllers need a majority"], stops_writes),
    expect("One in-sync replica", "Kill the followers", 14, &["alone now acknowledges"], relies_on_one_replica),
    expect("Exactly once", "Crash T1", 16, &["aborted: read_committed", "payments has no duplicate"], pays_once),
    expect("Pipelines", "Kill T3", 16, &["T4 restored a state store"], restores_from_changelog),
    expect("Streams groups", "Kill T1", 16, &["no record to restore"], restores_nothing),
    expect("Security", "Remove P1's ACL", 3, &["TopicAuthorizationException"], denies_writes),
    expect("Quotas", "Flood from P2", 8, &["throttles it", "P1 is not throttled"], throttles_one_producer),
    expect("Log directories", "Fail a disk", 5, &["took log directory 2"], keeps_other_directory),
    expect("Tiered storage", "Cut remote storage", 14, &["stay on the brokers' disks"], keeps_segments),
];

#[test]
fn the_main_button_of_each_preset_shows_its_claim_at_any_instant() {
    assert_eq!(PRESETS.each_ref().map(|it| it.title), EXPECTATIONS.each_ref().map(|it| it.title));
    let presses = std::env::var("PRESET_PRESSES").ok().map(|it| it.parse().unwrap());
    let only = std::env::var("PRESET").ok();

    let mut failures = Vec::new();
    for (preset, expected) in PRESETS.iter().zip(&EXPECTATIONS) {
        if only.as_ref().is_some_and(|it| it != preset.title) {
            continue;
        }

        // A move that waits for a moment is the most sensitive to the instant.
        let waits = first_moves(&open(preset, 0), preset)[0].deferred.is_some();
        let presses: u64 = presses.unwrap_or(if waits { 12 } else { 5 });
        for delay_ms in (0..presses).map(|index| index * SPAN_MS / (presses - 1).max(1)) {
            let verdict = Trial::run(preset, expected, delay_ms);
            failures.extend(verdict.err().map(|why| format!("{}, pressed after {delay_ms} ms: {why}", preset.title)));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn each_preset_opens_on_its_claim_and_its_group() {
    for preset in &PRESETS {
        let run = open(preset, 0);
        assert_eq!(run.diagnosis().narratives, [], "a narrative would take the place of the claim of {}", preset.title);
        assert!(preset.group.is_none_or(|id| run.view.groups().iter().any(|it| it.id == id)), "{}", preset.title);
        assert!(first_moves(&run, preset).iter().all(|it| it.label.len() <= 24), "{}", preset.title);
        assert_eq!(Preset::named(preset.built_in_name()), Some(preset));
    }
}

#[test]
fn a_moment_that_never_comes_times_out_without_an_action() {
    let mut run = Run::new("transactions,quiet,opens=9000", Session::PAGE_SEED);
    let kill = first_moves(&run, Preset::named("transactions").unwrap()).remove(0);
    assert!(matches!(kill.deferred.as_ref().unwrap().moment, Moment::OpenTransaction(_)));

    assert_eq!(run.make(&kill), None);
    assert_eq!(run.world.actions(), []);
}

#[test]
fn a_removed_acl_can_be_restored_and_a_quota_raised() {
    for (name, repair) in [("secure", "Restore the ACL"), ("quotas", "Raise the quota")] {
        let preset = Preset::named(name).unwrap();
        let mut run = open(preset, 0);
        run.make(&first_moves(&run, preset)[0]);
        run.wait(8000);
        assert_ne!(run.health().level, Level::Healthy, "{name}");

        let next = suggest(&run.view, &run.diagnosis(), run.evidence(), &Subject::Quorum, None, false);
        run.make(next.iter().find(|it| it.label == repair).expect(repair));
        run.wait(40_000);
        assert_eq!(run.health().level, Level::Healthy, "{name}: {}", run.line());
    }
}

/// Opens a preset as the page does, on a partition that broker 1 leads, and plays it for `ms`.
fn open(preset: &Preset, ms: u64) -> Run {
    let mut run = Run::new(preset.name, Session::PAGE_SEED);
    run.focus = partitions(&run.view).into_iter().find(|it| it.leader == 1).map_or(run.focus, |it| it.name);
    run.wait(ms);
    run
}

fn first_moves(run: &Run, preset: &Preset) -> Vec<Move> {
    let subject = preset.group.map_or_else(|| Subject::Partition(run.focus.clone()), |it| Subject::Group(it.into()));
    suggest(&run.view, &run.diagnosis(), run.evidence(), &subject, Some(preset), false)
}

/// A run after one press.
struct Trial {
    run: Run,
    before: ClusterView,
    /// The view half-way between the press and the end.
    midway: ClusterView,
    first_event: usize,
}

impl Trial {
    fn run(preset: &Preset, expected: &Expectation, delay_ms: u64) -> Result<(), String> {
        let mut run = open(preset, delay_ms);
        let moves = first_moves(&run, preset);
        let main = moves.first().filter(|it| it.label.starts_with(expected.button));
        let main = main.ok_or_else(|| format!("the moves are {moves:?}"))?;

        let before = run.view.clone();
        let first_event = run.events.len();
        let waited_ms = run.make(main).ok_or("its moment did not come")?;
        run.wait(expected.seconds * 500);
        let midway = run.view.clone();
        run.wait(expected.seconds * 500);

        let steps = run.diagnosis().narratives.into_iter().flat_map(|it| it.steps);
        let narrative = steps.map(|it| it.text).collect::<Vec<_>>().join("\n    ");
        let report = format!("after a wait of {waited_ms} ms, {}\n    {narrative}", run.line());
        println!("{}, pressed after {delay_ms} ms: {report}", preset.title);

        if !(expected.holds)(&Self { run, before, midway, first_event }) {
            return Err(format!("the run contradicts the claim {report}"));
        }
        match expected.told.iter().find(|it| !narrative.contains(**it)) {
            Some(phrase) => Err(format!("the narrative lacks {phrase:?} {report}")),
            None => Ok(()),
        }
    }

    fn events(&self) -> impl Iterator<Item = &Event> {
        self.run.events[self.first_event..].iter()
    }

    fn has(&self, matches: fn(&EventKind) -> bool) -> bool {
        self.events().any(|it| matches(&it.kind))
    }

    /// Returns the number of a producer's records that were acknowledged in the second half.
    fn late_acknowledgements(&self, name: &str) -> u64 {
        producer(&self.run.view, name).acked - producer(&self.midway, name).acked
    }

    /// Returns the partitions that have another leader than before.
    fn failovers(&self) -> Vec<(PartitionView, PartitionView)> {
        let pairs = partitions(&self.before).into_iter().zip(partitions(&self.run.view));
        pairs.filter(|(old, new)| old.leader != new.leader).collect()
    }

    fn revoked(&self) -> BTreeSet<TopicPartition> {
        let revoked = self.events().flat_map(|it| match &it.kind {
            EventKind::PartitionsRevoked { partitions, .. } => partitions.clone(),
            _ => Vec::new(),
        });
        revoked.collect()
    }

    /// Returns the partitions that have another consumer than before.
    fn moved(&self) -> BTreeSet<TopicPartition> {
        owners(&self.run.view).difference(&owners(&self.before)).map(|(partition, _)| partition.clone()).collect()
    }

    fn restored(&self) -> Vec<u64> {
        let restored = self.events().filter_map(|it| match it.kind {
            EventKind::Pipeline(PipelineEvent::Restored { records, .. }) => Some(records),
            _ => None,
        });
        restored.collect()
    }
}

fn partitions(view: &ClusterView) -> Vec<PartitionView> {
    headlines(view).into_iter().map(|it| it.partition).filter(|it| !is_internal(it)).collect()
}

fn producer<'a>(view: &'a ClusterView, name: &str) -> &'a ProducerView {
    view.producers().find(|it| it.name == name).unwrap()
}

fn consumer<'a>(view: &'a ClusterView, name: &str) -> &'a ConsumerView {
    view.consumers().find(|it| it.name == name).unwrap()
}

fn owners(view: &ClusterView) -> BTreeSet<(TopicPartition, NodeId)> {
    view.consumers().flat_map(|it| it.positions.iter().map(|at| (at.name.clone(), it.id))).collect()
}

fn records<'a>(view: &'a ClusterView, topic: &str) -> Vec<&'a RecordView> {
    tiered::leaders(view).filter(|it| it.name.topic == *topic).flat_map(|it| &it.tail).collect()
}

// The claims.

fn survives(trial: &Trial) -> bool {
    let failovers = trial.failovers();
    !failovers.is_empty()
        && failovers.iter().all(|(old, new)| old.isr.contains(&NodeId(new.leader)))
        && trial.late_acknowledgements("P1") > 0
        && Outcome::of(&trial.run.world).lost == 0
}

fn waits_for_abort(trial: &Trial) -> bool {
    let is_held_back = |view| tiered::leaders(view).any(|it| it.last_stable_offset < it.high_watermark);
    is_held_back(&trial.midway) && !is_held_back(&trial.run.view)
}

fn skips_old_records(trial: &Trial) -> bool {
    let [before, after] = [&trial.before, &trial.run.view].map(|view| consumer(view, "A"));
    let read = after.read - before.read;
    read >= 10 && read + 25 <= after.positions[0].position as u64
}

fn deletes_unread_records(trial: &Trial) -> bool {
    let is_overtaken = |view| {
        let position = consumer(view, "B").positions[0].position;
        tiered::leaders(view).any(|it| position < it.log_start_offset)
    };
    is_overtaken(&trial.midway)
        || is_overtaken(&trial.run.view)
        || trial.has(|it| matches!(it, EventKind::OffsetReset { from: Some(from), to, .. } if from < to))
}

fn delivers_again(trial: &Trial) -> bool {
    let killed = consumer(&trial.run.view, "A");
    let Some(held) = killed.share.as_ref().and_then(|it| it.held.iter().find(|it| it.delivery_count == 1)) else {
        return false;
    };
    trial.events().any(|it| {
        matches!(&it.kind, EventKind::Group(GroupEvent::Acquired { records, .. })
            if Some(&records.member) != killed.member_id.as_ref()
                && records.partition == held.partition
                && (records.first..=records.last).contains(&held.offset))
    })
}

fn elects_few_leaders(trial: &Trial) -> bool {
    survives(trial) && trial.failovers().len() <= 3
}

fn revokes_all(trial: &Trial) -> bool {
    trial.revoked().len() == 4 && trial.moved().len() == 2
}

fn revokes_only_what_moves(trial: &Trial) -> bool {
    !trial.moved().is_empty() && trial.revoked() == trial.moved()
}

fn does_not_rebalance(trial: &Trial) -> bool {
    trial.has(|it| matches!(it, EventKind::StaticMemberReturned { .. }))
        && !trial.has(|it| matches!(it, EventKind::RebalanceStarted { .. }))
        && owners(&trial.run.view) == owners(&trial.before)
}

fn drains_backlog(trial: &Trial) -> bool {
    let backlog = |view: &ClusterView| {
        let processed: u64 = view.consumers().map(|it| it.read - it.unprocessed).sum();
        producer(view, "P1").acked as i64 - processed as i64
    };
    backlog(&trial.before) > 20 && backlog(&trial.run.view) < backlog(&trial.midway)
}

fn stops_writes(trial: &Trial) -> bool {
    let running = controllers(&trial.run.view).filter(|it| it.process == ProcessState::Alive).count();
    running == 1 && trial.late_acknowledgements("P1") == 0 && trial.run.health().problem == Problem::LostMajority
}

fn relies_on_one_replica(trial: &Trial) -> bool {
    let view = &trial.run.view;
    partitions(view)[0].isr.len() == 1 && producer(view, "P1").acks == "all" && trial.late_acknowledgements("P1") > 0
}

fn pays_once(trial: &Trial) -> bool {
    let payments = records(&trial.run.view, "payments");
    let values = |state| payments.iter().filter(move |it| it.transaction == state).map(|it| &it.value);
    let copies = |value| values(InTransaction::Committed).filter(|it| *it == value).count();

    values(InTransaction::Aborted).next().is_some()
        && values(InTransaction::Aborted).chain(values(InTransaction::Committed)).all(|it| copies(it) == 1)
}

fn restores_from_changelog(trial: &Trial) -> bool {
    trial.restored().iter().any(|records| *records > 0)
}

fn restores_nothing(trial: &Trial) -> bool {
    let running = trial.run.view.applications().filter(|it| it.consumer.process == ProcessState::Alive);
    let tasks = running.filter_map(|it| it.streams.as_ref()).flat_map(|it| &it.tasks);
    tasks.filter(|it| !it.is_standby).count() == 3
        && trial.restored() == [0]
        && trial.run.diagnosis().harms.iter().all(|it| it.records < 5)
}

fn denies_writes(trial: &Trial) -> bool {
    producer(&trial.run.view, "P1").access.is_denied && trial.late_acknowledgements("P1") == 0
}

fn throttles_one_producer(trial: &Trial) -> bool {
    let [quiet, noisy] = ["P1", "P2"].map(|name| producer(&trial.run.view, name));
    noisy.access.throttle_ms > 0
        && noisy.waiting > 100
        && quiet.access.throttled_ms == 0
        && trial.late_acknowledgements("P1") >= 7
}

fn keeps_other_directory(trial: &Trial) -> bool {
    let view = &trial.run.view;
    let degraded = partitions(view).iter().filter(|it| it.is_under_replicated()).count();
    view.nodes.iter().all(|it| it.process == ProcessState::Alive) && degraded == 2
}

fn keeps_segments(trial: &Trial) -> bool {
    let oldest = |view| tiered::leaders(view).find(|it| it.tiered.is_some()).unwrap().segments[0];
    tiered::backlog(&trial.run.view) >= 3 && oldest(&trial.run.view) <= producer(&trial.before, "P1").acked as i64
}
