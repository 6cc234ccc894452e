//! Checks the keys of all kinds against forks, on the clusters of `states.toml` and on generated ones.
//!
//! By default, a kind that applies to most clusters is checked on some of them. `QUIZ_STATES=300` or `100..300` checks
//! every kind on those generated clusters, and `QUIZ_KINDS=a,b` only these kinds.

use std::{
    collections::{BTreeMap, BTreeSet},
    env, fs,
    ops::Range,
};

use lab_common::id::TopicPartition;
use lab_diagnosis::{
    narrative::Narratives,
    status::{Diagnosis, Evidence},
};
use lab_lessons::{
    format::model::Lesson,
    questions::{
        cluster_quiz::{self, Cluster, Finding, PosedQuestion, Preferences, SkipReason, Target},
        quiz::{AnswerOption, Question},
    },
};
use lab_runtime::view::ClusterView;
use lab_sim::{goal::Value, sim::World};
use serde::Deserialize;

use super::{
    bank, check,
    clusters::{self, Sample},
    path, world,
};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    generated: u64,
    stride: u64,
    seeds: Vec<u64>,
    state: Vec<State>,
}

#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
struct State {
    scenario: String,
    script: String,
    shares_roles: bool,
    on: Vec<String>,
    keys: BTreeMap<String, BTreeSet<String>>,
    opens_with: Option<(String, String)>,
}

#[derive(Debug, Default)]
struct Counts {
    confirmed: u64,
    contradicted: u64,
    undecided: u64,
}

#[derive(Default)]
struct Tally {
    /// The counts of each kind, on `sim`, `up` and `attach`.
    counts: BTreeMap<(String, &'static str), Counts>,
    questions: Vec<Question>,
    failures: Vec<String>,
}

fn table() -> Table {
    toml::from_str(&fs::read_to_string(path("tests/lessons/cluster_quiz/states.toml")).unwrap()).unwrap()
}

/// Returns the views in which `world` is asked about.
fn views(world: &World, shares_roles: bool) -> Vec<(&'static str, ClusterView)> {
    let view = if shares_roles { clusters::with_shared_roles(world.view()) } else { world.view() };
    let mut views = Vec::from_iter((!shares_roles).then(|| ("sim", view.clone())));
    views.extend(clusters::attached(view.clone()).map(|view| ("attach", view)));
    views.push(("up", view));
    views
}

fn cluster<'a>(mode: &str, world: &'a World, view: &'a ClusterView) -> Cluster<'a> {
    match mode {
        "sim" => Cluster::Simulated(world),
        "up" => Cluster::Real(view),
        _ => Cluster::Attached(view),
    }
}

fn diagnosis(world: &World, view: &ClusterView) -> Diagnosis {
    let mut narratives = Narratives::default();
    for event in world.events_since(0) {
        narratives.observe(event);
    }
    let events: Vec<_> = world.events_since(0).filter(|event| !event.kind.is_background()).cloned().collect();
    let evidence = Evidence { events: &events, lag: &[], narratives: &narratives, since: world.scenario().opens_at };
    Diagnosis::of(view, evidence, &TopicPartition::new("", 0))
}

/// Returns what the outcome says about Kafka. A broker's ID says nothing, so it counts by its place in the replica list.
fn meaning(posed: &PosedQuestion, view: &ClusterView) -> String {
    let (Some(Target::Node), Value::Int(id)) = (posed.target, &posed.outcome) else { return posed.outcome.to_string() };
    let about = view.headline().into_iter().find(|it| Some(&it.partition.name) == posed.about.as_ref());
    let place = about.and_then(|it| it.partition.replicas.iter().position(|replica| i64::from(replica.0) == *id));
    place.map_or("no replica".into(), |place| format!("replica {}", place + 1))
}

impl Tally {
    fn add(&mut self, sample: &Sample, mode: &'static str, finding: Finding) {
        let counts = self.counts.entry((finding.kind.clone(), mode)).or_default();
        match finding.result {
            Ok(posed) => {
                counts.confirmed += 1;
                self.questions.extend((!finding.is_diagnosed).then_some(posed.question));
            }
            Err(SkipReason::Overtaken | SkipReason::TooBusy) => counts.undecided += 1,
            Err(skip_reason) => {
                counts.contradicted += 1;
                let report = format!("{} on {mode}, cluster {}: {skip_reason}", finding.kind, sample.seed);
                println!("{} {report}", if sample.is_settled { "settled:" } else { "unsettled:" });
                self.failures.extend(sample.is_settled.then_some(report));
            }
        }
    }

    fn attempts(&self, kind: &str, mode: &'static str) -> u64 {
        self.counts.get(&(kind.into(), mode)).map_or(0, |it| it.confirmed + it.contradicted + it.undecided)
    }

    /// Returns by how much a learner who takes the option with the highest `score` beats chance.
    fn advantage(&self, score: fn(&AnswerOption) -> usize) -> f64 {
        let gain = |question: &Question| {
            let guess = question.options.iter().rev().max_by_key(|option| score(option)).unwrap();
            f64::from(u8::from(guess.right)) - 1.0 / question.options.len() as f64
        };
        self.questions.iter().map(gain).sum::<f64>() / self.questions.len() as f64
    }
}

fn requested_seeds() -> Option<Range<u64>> {
    let text = env::var("QUIZ_STATES").ok()?;
    let (from, to) = text.split_once("..").unwrap_or(("0", &text));
    Some(from.parse().unwrap()..to.parse().unwrap())
}

fn is_requested(kind: &str) -> bool {
    env::var("QUIZ_KINDS").map_or(true, |kinds| kinds.split(',').any(|it| it == kind))
}

fn banks() -> [Lesson; 2] {
    [bank(), clusters::bank_for_shared_roles()]
}

#[test]
fn no_fork_contradicts_a_key_on_a_settled_cluster() {
    let banks = banks();
    let table = table();
    let stride = if requested_seeds().is_some() { 0 } else { table.stride };

    let mut tally = Tally::default();
    for sample in requested_seeds().unwrap_or(0..table.generated).map(clusters::generated) {
        println!("cluster {}: {} | {}", sample.seed, sample.scenario, sample.script);
        let world = world(&sample.scenario, sample.seed, &sample.script);
        let bank = &banks[usize::from(sample.shares_roles)];
        for (mode, view) in views(&world, sample.shares_roles) {
            let diagnosis = Some(diagnosis(&world, &view));
            let preferences = Preferences { seed: sample.seed, diagnosis, ..Preferences::default() };
            let is_due = |kind: &str| is_requested(kind) && tally.attempts(kind, mode) * stride <= sample.seed;
            let findings = cluster_quiz::audit(bank, cluster(mode, &world, &view), &world, &preferences, &is_due);
            for finding in findings.unwrap() {
                tally.add(&sample, mode, finding);
            }
        }
    }

    for ((kind, mode), counts) in &tally.counts {
        println!("{kind} on {mode}: {counts:?}");
    }
    for question in &tally.questions {
        check(question);
    }
    assert!(tally.failures.is_empty(), "{:#?}", tally.failures);

    let advantages = [tally.advantage(|_| 0), tally.advantage(|option| option.text.len())];
    println!("the first and the longest option beat chance by {advantages:?}");
    assert!(advantages.iter().all(|it| *it < 0.07) || env::var("QUIZ_KINDS").is_ok());
}

#[test]
fn the_state_decides_the_answer_of_each_general_kind() {
    let banks = banks();
    let mut failures = Vec::new();
    // The meanings of each kind by seed. With the same seed, only the cluster differs.
    let mut meanings = BTreeMap::<(String, u64), BTreeSet<String>>::new();

    for (index, state) in table().state.iter().enumerate() {
        let world = world(&state.scenario, 1, &state.script);
        let bank = &banks[usize::from(state.shares_roles)];
        let is_listed = |mode: &str| mode == "sim" || state.on.iter().any(|it| it == mode);
        let views: Vec<_> = views(&world, state.shares_roles).into_iter().filter(|it| is_listed(it.0)).collect();
        assert_eq!(views.len(), state.on.len() + usize::from(!state.shares_roles));

        for (mode, view) in &views {
            let cluster = cluster(mode, &world, view);
            let mut keys: BTreeMap<_, _> = state.keys.keys().map(|kind| (kind.clone(), BTreeSet::new())).collect();
            for seed in table().seeds {
                let has_variants = |kind: &str| seed == 0 || !bank.quiz(kind).unwrap().draw.is_empty();
                let is_included = |kind: &str| state.keys.contains_key(kind) && has_variants(kind);
                let preferences = Preferences { seed, ..Preferences::default() };
                for finding in cluster_quiz::audit(bank, cluster, &world, &preferences, &is_included).unwrap() {
                    let key = finding.result.map_or_else(String::from, |posed| {
                        check(&posed.question);
                        let played = (*mode == "sim" && seed == 0).then_some(&world);
                        failures.extend(crate::question_pictures::faults_of_posed(&posed, view, played));
                        meaning(&posed, view)
                    });
                    keys.get_mut(&finding.kind).unwrap().insert(key.clone());
                    meanings.entry((finding.kind, seed)).or_default().insert(key);
                }
            }

            for (kind, found) in keys.iter().filter(|(kind, found)| state.keys[*kind] != **found) {
                failures.push(format!("state {index} on {mode}: {kind} has the keys {found:?}"));
            }
            if let Some((kind, partition)) = &state.opens_with
                && !super::quiz(bank, cluster, 1, 3).iter().any(|it| it.name == *kind && it.stem.contains(partition))
            {
                failures.push(format!("state {index} on {mode}: {kind} is not among the first questions"));
            }
        }
    }

    let general = fs::read_to_string(path("cluster-quiz/quiz.toml")).unwrap();
    for template in banks[0].quizzes.iter().filter(|it| general.contains(&format!("\nname = \"{}\"", it.name))) {
        if !meanings.iter().any(|((kind, _), keys)| *kind == template.name && keys.len() > 1) {
            failures.push(format!("{} has the same answer in all states", template.name));
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}
