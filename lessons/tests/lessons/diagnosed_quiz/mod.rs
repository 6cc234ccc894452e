//! Tests that the diagnosis chooses the question, on the faults in `diagnosed_quiz/*.toml`. These and the bank are read
//! from disk, so a built test sees changes to them.
//!
//! `FAULT=TEXT` selects the faults whose `FILE/NAME` contains the text, and `QUIZ_SEED` varies the questions.
//! `--nocapture` prints them.

mod premises;

use std::{
    env, fs,
    path::{Path, PathBuf},
    time::Instant,
};

use lab_common::id::TopicPartition;
use lab_diagnosis::{
    narrative::{HarmKind, Narratives},
    status::{Diagnosis, Evidence, Problem},
};
use lab_lessons::{
    format::{
        line::{Line, read as read_line},
        model::Lesson,
    },
    questions::{
        cluster_quiz::{self, Cluster, History, PosedQuestion, Preferences, SkipReason, Status, Step},
        quiz::{Question, Reveal},
    },
};
use lab_runtime::{
    metrics::{LagHistory, LagStatus},
    trace::Event,
    view::Action,
};
use lab_sim::sim::{Scenario, World};
use serde::Deserialize;

use crate::question_pictures::faults_of_posed;

/// Lists the names of the problems that need a chain. A new problem does not compile until it is in one of the lists.
macro_rules! problems {
    ($($name:ident $(($harm:ident))?),*; exempt: $($exempt:pat_param),*) => {{
        let name = |problem| match problem {
            $(Problem::$name $((HarmKind::$harm))?)|* $(| $exempt)* => format!("{problem:?}"),
        };
        vec![$(name(Problem::$name $((HarmKind::$harm))?)),*]
    }};
}

fn problems_with_chains() -> Vec<String> {
    problems!(
        LostMajority, Unavailable, WrongAddress, FullDisk, UnderMinIsr, WaitingForFollower, NoActiveController,
        StalledGroup, Application, NetworkFault, FailedDirectory, RemoteStorage, UnderReplicated, Reassignment,
        NodeDown, UnknownBroker, DirectoryMove, Rebalance, ClientRejected, ProducerFailing, ProducerWaiting,
        HangingTransaction, Lag, PrimaryDown, SlowConsumer, Overtaken, ProducerDown, ConsumerDown,
        Harm(Lost), Harm(Skipped), Harm(ReadTwice), Harm(Aborted);
        exempt:
        // There is no fault.
        Problem::None,
        // There is no cluster to ask about.
        Problem::NotConnected,
        // The page's picture of a real node is out of date, so it cannot decide an answer.
        Problem::StaleReport,
        // Writes are blocked only by a problem of the servers or the network, whose chain is asked instead.
        Problem::Harm(HarmKind::Blocked)
    )
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    fault: Vec<Fault>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fault {
    name: String,
    scenario: String,
    script: String,
    moments: Vec<Moment>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Moment {
    /// The time since the previous moment, which further lines may follow.
    after: String,
    /// The problem, the kind, and the name or text of the right option of the first question.
    problem: String,
    first: String,
    answer: Option<String>,
    /// The clusters without forks, of `up` and `attach`, whose first question must concern the same problem.
    #[serde(default)]
    also: Vec<String>,
}

/// A simulation, with the evidence that the page collects from it.
struct Run {
    world: World,
    events: Vec<Event>,
    narratives: Narratives,
    lag: LagHistory,
    seen: usize,
}

impl Run {
    fn new(scenario: &str) -> Self {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), 1);
        world.set_tracing(true);
        world.set_checking(false);

        let mut run =
            Self { world, events: Vec::new(), narratives: Narratives::default(), lag: LagHistory::default(), seen: 0 };
        run.wait(run.world.scenario().opens_at.as_ms());
        run
    }

    fn script(&mut self, script: &str) {
        for line in script.split_terminator(';') {
            match read_line(line, &[]).unwrap() {
                Line::Wait(ms) => self.wait(ms),
                Line::Act(action) => self.act(&action).expect(line),
                Line::Try(action) => drop(self.act(&action)),
                other => panic!("{other:?}"),
            }
        }
    }

    fn act(&mut self, action: &Action) -> Result<(), String> {
        self.world.act(action).map_err(|why| format!("{action:?}: {why}"))?;
        self.narratives.note(self.world.now(), action);
        Ok(())
    }

    fn wait(&mut self, ms: u64) {
        for start in (0..ms.max(1)).step_by(1000) {
            self.world.run_for((ms - start).min(1000));
            if ms - start <= (LagStatus::WINDOW_SECONDS + 2) * 1000 {
                self.lag.observe(&self.world.view());
            }
        }

        for event in self.world.events_since(self.seen) {
            self.narratives.observe(event);
            if !event.kind.is_background() {
                self.events.push(event.clone());
            }
        }
        self.seen = self.world.events().len();
    }

    /// Returns the preferences of a learner for whom every concept is due, which must not outrank the diagnosis.
    fn preferences(&self, bank: &Lesson) -> Preferences {
        let view = self.world.view();
        let status = |id: String| self.lag.status(&id, view.at).map(|status| (id, status));
        let lag = &Vec::from_iter(view.groups().into_iter().filter_map(|group| status(group.id)));
        let evidence =
            Evidence { events: &self.events, lag, narratives: &self.narratives, since: self.world.scenario().opens_at };

        Preferences {
            seed: env::var("QUIZ_SEED").map_or(1, |text| text.parse().unwrap()),
            due: bank.quizzes.iter().map(|template| (template.concept.clone(), 100)).collect(),
            diagnosis: Some(Diagnosis::of(&view, evidence, &TopicPartition::new("orders", 0))),
            kind: None,
        }
    }

    /// Poses a question as if the cluster were real.
    fn pose_live(&self, bank: &Lesson, history: &mut History, kind: Option<&str>) -> Option<PosedQuestion> {
        let preferences = Preferences { kind: kind.map(String::from), ..self.preferences(bank) };
        cluster_quiz::next_question(bank, Cluster::Real(&self.world.view()), &preferences, history)
    }

    /// Performs the trial of `posed`, and checks that the cluster confirms its key.
    fn perform(&mut self, bank: &Lesson, posed: PosedQuestion) {
        let mut trial = posed.trial.unwrap();
        self.act(trial.action()).unwrap();

        let mut status = Status::Running;
        while status == Status::Running {
            let seen = self.events.len();
            self.wait(2000);
            status = trial.observe(bank, &self.world.view(), &self.events[seen..]);
        }
        assert_eq!(status, Status::Decided(posed.question));
    }
}

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn bank() -> Lesson {
    cluster_quiz::read_bank(&path("cluster-quiz")).unwrap_or_else(|errors| panic!("{errors}"))
}

/// Returns the kinds in the chains of all diagnoses, without the general ones, which `cluster_quiz/states.toml` covers.
fn kinds_of_chains() -> Vec<String> {
    let [lesson, ..] = lab_catalog::files::read_parts(&path("cluster-quiz")).unwrap();
    let general = fs::read_to_string(path("cluster-quiz/quiz.toml")).unwrap();
    let table: toml::Table = toml::from_str(&lesson).unwrap();

    let chains = table["diagnosis"].as_array().unwrap().iter();
    let steps = chains.flat_map(|chain| ["why", "follows", "repair", "price"].map(|step| chain.get(step))).flatten();
    let kinds = steps.flat_map(|step| step.as_array().unwrap()).map(|kind| kind.as_str().unwrap().to_owned());
    kinds.filter(|kind| !general.contains(&format!("\nname = \"{kind}\""))).collect()
}

fn faults() -> Vec<Fault> {
    let mut faults = Vec::new();
    for file in lab_catalog::files::list(&path("tests/lessons/diagnosed_quiz")).unwrap() {
        let table: Table = toml::from_str(&fs::read_to_string(&file).unwrap()).unwrap_or_else(|why| panic!("{why}"));
        let stem = file.file_stem().unwrap().to_string_lossy();
        faults.extend(table.fault.into_iter().map(|it| Fault { name: format!("{stem}/{}", it.name), ..it }));
    }
    faults
}

/// A question of a chain.
struct Link {
    problem: String,
    step: Step,
    question: Question,
    elapsed_ms: u128,
}

/// Poses the questions of all chains, and adds their skip reasons and flaws of form to `errors`.
fn chains(bank: &Lesson, cluster: Cluster<'_>, preferences: &Preferences, errors: &mut Vec<String>) -> Vec<Link> {
    let mut history = History::default();
    let mut links = Vec::new();
    loop {
        let start = Instant::now();
        let posed = cluster_quiz::next_question(bank, cluster, preferences, &mut history);
        let is_error = |skip_reason: &&String| {
            skip_reason.contains("in its chain")
                || skip_reason.starts_with("facts")
                || history.step().is_some() && posed.is_some()
        };
        errors.extend(history.skip_reasons.iter().filter(is_error).cloned());

        let (Some(posed), Some(problem), Some(step)) = (posed, history.problem(), history.step()) else { return links };
        errors.extend(match cluster {
            Cluster::Simulated(world) => faults_of_posed(&posed, &world.view(), Some(world)),
            Cluster::Real(view) | Cluster::Attached(view) => faults_of_posed(&posed, view, None),
        });
        let question = posed.question;
        errors.extend(flaws(&question));
        assert!(step != Step::Why || question.reveal == Reveal::default(), "{} plays the repair", question.name);
        links.push(Link { problem: format!("{problem:?}"), step, question, elapsed_ms: start.elapsed().as_millis() });
    }
}

/// Returns the texts that do not fit the panel, lack a value, or have the wrong number of sentences.
fn flaws(question: &Question) -> Vec<String> {
    let fits = |text: &str, limit| text.replace('`', "").len() <= limit && !text.contains('…');
    let mut texts = vec![(&question.stem, fits(&question.stem, 220))];
    for option in &question.options {
        let sentences = if option.right { 2 } else { 1 };
        texts.push((&option.text, fits(&option.text, 44)));
        texts.push((&option.why, fits(&option.why, 340) && option.why.split(". ").count() == sentences));
    }
    texts
        .iter()
        .filter(|(_, is_good)| !is_good)
        .map(|(text, _)| format!("{}: badly formed: {text}", question.name))
        .collect()
}

fn print(Link { problem, step, question, elapsed_ms }: &Link) {
    println!("  {problem} {step:?} {} ({elapsed_ms} ms): {}", question.name, question.stem);
    for option in &question.options {
        println!("    {} {} | {}", if option.right { '+' } else { '-' }, option.text, option.why);
    }
}

/// Checks the chains at one moment of a fault, and returns their questions.
fn check_moment(bank: &Lesson, run: &Run, moment: &Moment, errors: &mut Vec<String>) -> Vec<Link> {
    let preferences = run.preferences(bank);
    let health = &preferences.diagnosis.as_ref().unwrap().health;
    println!("{:?}: {}: {}", health.problem, health.symptom, health.cause);

    let links = chains(bank, Cluster::Simulated(&run.world), &preferences, errors);
    links.iter().for_each(print);
    let is_expected = |link: &Link| {
        let right = link.question.options.iter().find(|option| option.right).unwrap();
        let has_answer = moment.answer.as_ref().is_none_or(|answer| [&right.name, &right.text].contains(&answer));
        link.problem == moment.problem && link.question.name == moment.first && has_answer
    };
    if !links.first().is_some_and(is_expected) {
        errors.push(format!(
            "the first question is not {} about {}, with {:?}",
            moment.first, moment.problem, moment.answer
        ));
    }

    let view = run.world.view();
    let mut without_epochs = view.clone();
    for broker in without_epochs.nodes.iter_mut().filter_map(|node| node.broker.as_mut()) {
        broker.broker_epoch = -1;
    }
    for name in &moment.also {
        let cluster = if name == "up" { Cluster::Real(&view) } else { Cluster::Attached(&without_epochs) };
        let live = chains(bank, cluster, &preferences, errors);
        println!("  on {name}: {:?}", Vec::from_iter(live.iter().map(|link| &link.question.name)));
        if live.first().is_none_or(|link| link.problem != moment.problem) {
            errors.push(format!("on {name}, the first question is not about {}", moment.problem));
        }

        // No fork has confirmed a question that the simulation did not get in the same words.
        let is_confirmed = |it: &Link| {
            links
                .iter()
                .any(|link| link.question.stem == it.question.stem && link.question.options == it.question.options)
        };
        let is_unconfirmed = |kind: &str| live.iter().any(|it| it.question.name == kind && !is_confirmed(it));
        for finding in cluster_quiz::audit(bank, cluster, &run.world, &preferences, &is_unconfirmed).unwrap() {
            if let Err(skip_reason @ SkipReason::Contradicted { .. }) = finding.result {
                errors.push(format!("on {name}, {}: {skip_reason}", finding.kind));
            }
        }
    }
    links
}

#[test]
fn each_fault_is_asked_about_first_and_each_problem_has_a_chain() {
    let bank = bank();
    let filter = env::var("FAULT").unwrap_or_default();
    let mut unconfirmed = kinds_of_chains();
    let mut without_chain = problems_with_chains();
    let mut failures = Vec::new();

    for fault in faults().iter().filter(|fault| fault.name.contains(&filter)) {
        let mut run = Run::new(&fault.scenario);
        run.script(&fault.script);
        for moment in &fault.moments {
            run.script(&format!("wait {}", moment.after));
            let label = format!("{} after {}", fault.name, moment.after);
            print!("\n== {label}: ");

            let mut errors = Vec::new();
            let links = check_moment(&bank, &run, moment, &mut errors);
            failures.extend(errors.iter().map(|error| format!("! {label}: {error}")));

            unconfirmed.retain(|kind| links.iter().all(|link| link.question.name != *kind));
            let has = |problem: &String, step| links.iter().any(|link| link.problem == *problem && link.step == step);
            without_chain.retain(|it| !(has(it, Step::Why) && has(it, Step::Follows) && has(it, Step::Repair)));
        }
    }

    println!("problems without a whole chain: {without_chain:?}");
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
    assert!(unconfirmed.is_empty() || !filter.is_empty(), "no fork has confirmed {unconfirmed:?}");
    assert!(without_chain.is_empty() || !filter.is_empty());
}

#[test]
fn a_risk_that_no_diagnosis_names_comes_before_the_review() {
    let bank = bank();
    let open = "topic t partitions=1,producer P1 transactional.id=x transaction=30000,traffic t every=500,opens=12000";
    for (scenario, kind) in [("compaction", "compaction"), ("shop,rf=2", "write-after-crash"), (open, "stable-offset")]
    {
        let run = Run::new(scenario);
        let mut preferences = run.preferences(&bank);
        preferences.due.remove(&bank.quiz(kind).unwrap().concept);

        let view = run.world.view();
        let first = |cluster| cluster_quiz::next_question(&bank, cluster, &preferences, &mut History::default());
        assert_eq!(first(Cluster::Simulated(&run.world)).unwrap().question.name, kind);
        // The view of an attached cluster has no keys to ask about.
        assert!(kind == "compaction" || first(Cluster::Attached(&view)).unwrap().question.name == kind, "{kind}");
    }
}

#[test]
fn a_quiz_ends_instead_of_repeating_itself_and_each_question_can_be_reopened() {
    let bank = bank();
    let mut run = Run::new("shop");
    run.script("kill 1; wait 12s");
    let cluster = Cluster::Simulated(&run.world);
    let preferences = run.preferences(&bank);

    let mut history = History::default();
    let mut kinds = Vec::new();
    while let Some(PosedQuestion { question, .. }) =
        cluster_quiz::next_question(&bank, cluster, &preferences, &mut history)
    {
        assert!(!kinds.contains(&question.name), "{} follows {kinds:?}", question.name);
        kinds.push(question.name.clone());

        let only = Preferences { kind: Some(question.name.clone()), ..preferences.clone() };
        let reopened = cluster_quiz::next_question(&bank, cluster, &only, &mut History::default());
        assert_eq!(reopened.map(|it| it.question), Some(question));
    }
    assert!(kinds.len() >= 8, "{kinds:?}");
}

#[test]
fn a_real_cluster_is_restored_before_it_is_broken_again() {
    let bank = bank();
    for (scenario, kind) in [("shop", "next-leader"), ("shop,rf=2", "write-after-crash"), ("shop", "controller-crash")]
    {
        let mut run = Run::new(scenario);
        let mut history = History::default();
        let crash = run.pose_live(&bank, &mut history, Some(kind)).expect(kind);
        run.perform(&bank, crash);
        let start = Action::Start { node: history.restoration(&run.world.view()).unwrap() };

        // The learner declines every offer.
        let mut declining = history.clone();
        let mut actions = Vec::new();
        for _ in 0..30 {
            let posed = run.pose_live(&bank, &mut declining, None).unwrap();
            actions.push(posed.trial.map(|trial| trial.action().clone()));
        }
        assert!(actions.iter().flatten().all(|action| *action == start), "{actions:?}");
        assert!(actions[..5].iter().any(Option::is_some) && actions[29].is_some(), "{actions:?}");

        history.skip_to_restoration();
        let restart = run.pose_live(&bank, &mut history, None).unwrap();
        run.perform(&bank, restart);
        assert_eq!(run.preferences(&bank).diagnosis.unwrap().health.problem, Problem::None);
        assert!(run.pose_live(&bank, &mut history, Some("stopped-partitions")).unwrap().trial.is_some());
    }
}
