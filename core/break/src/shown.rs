//! Describes the settings in a report: their sources, their changes, and how the runs differ from them.

use lab_common::text::count;
use lab_settings::{Client, Key, Origin, Part, Place, Reading, Setting, Settings, Source, Subject, Value, Word};

use crate::{
    Edit, Finding, Plan, edits,
    plan::PLANS,
    scenario::{self, OUTAGE_DAYS, PROCESSING_MS, is, number},
    text::setting,
};

/// The most sources that a sentence names.
const MAX_NAMED: usize = 5;

/// Explains the names in a narrative, which are not the user's.
pub const NAMES: &str = "The simulation calls your topic orders, and your group billing.";

/// Names a line of a file.
pub type Places<'a> = &'a dyn Fn(Place) -> String;

/// The settings of one part, which its sources share.
pub struct Section<'a> {
    pub part: Part,
    /// None if the part was not given.
    pub sources: &'a [usize],
    pub subject: &'a Subject,
    /// The principal settings, and those that someone has set or that a run changes.
    pub settings: Vec<Setting>,
}

/// Returns the different settings of each part.
pub fn sections(reading: &Reading, max_faults: u32) -> Vec<Section<'_>> {
    let mut sections: Vec<Section> = Vec::new();
    for part in [Part::Producer, Part::Consumer, Part::Topic, Part::Broker] {
        for subject in &reading.subjects {
            let is_shown = |it: &&Setting| {
                let is_set = it.origin.is_explicit() || matches!(it.origin, Origin::Because(_));
                // A default for the requests in flight is lowered only to a number that the runs never reach.
                let is_changed = it.key != Key::MaxInFlight && in_runs(&subject.settings, it.key, max_faults).is_some();
                it.key.is_principal() || is_set || is_changed
            };
            let settings = Vec::from_iter(
                subject.settings.all().iter().filter(|it| it.key.part() == part).filter(is_shown).copied(),
            );

            let sources = subject.sources(part);
            if !sections.iter().any(|other| other.sources == sources && other.settings == settings) {
                sections.push(Section { part, sources, subject, settings });
            }
        }
    }
    sections
}

/// Returns how the runs differ from the value of `key`, if any does.
pub fn in_runs(settings: &Settings, key: Key, max_faults: u32) -> Option<String> {
    let plans = PLANS.iter().filter(|plan| plan.faults <= max_faults && plan.applies_to(settings));
    let runs = Vec::from_iter(plans.filter_map(|plan| Some((plan, scenario::simulated(settings, plan, key)?))));
    let changed = Vec::from_iter(runs.iter().filter(|(_, run)| run.reason.is_some()));

    let is_retention = matches!(key, Key::RetentionMs | Key::OffsetsRetentionMinutes);
    if is_retention && runs.is_empty() && settings.get(key).origin.is_explicit() {
        return Some(format!("outlasts the outage of {OUTAGE_DAYS} days, so no run needs it"));
    }

    let (_, first) = changed.first()?;
    let names = Vec::from_iter(changed.iter().map(|(plan, _)| plan.name)).join(" and ");
    let plans = if changed.len() > 2 { String::new() } else { format!(" in {names}") };
    Some(format!("runs as {}{plans}, {}", first.value, first.reason?))
}

/// Returns the sentences that qualify the times of a finding's run.
pub fn times(reading: &Reading, finding: &Finding) -> String {
    let settings = &reading.subjects[finding.subjects[0]].settings;
    let change = |it: &Setting| {
        let run = scenario::simulated(settings, finding.plan(), it.key).filter(|_| it.origin.is_explicit())?;
        Some(format!(" This run has {}, {}.", setting(it.key, run.value), run.reason?))
    };
    format!("Times are simulated.{}", String::from_iter(settings.all().iter().filter_map(change)))
}

/// Returns where a value comes from.
pub fn origin(settings: &Settings, key: Key, places: Places) -> String {
    match settings.get(key).origin {
        Origin::Line { file, line } => places((file, line)),
        Origin::Cluster => "the cluster".into(),
        Origin::Link => "the link".into(),
        Origin::Default(client) => format!("{}'s default", client.title()),
        Origin::BrokerDefault => "Kafka's default".into(),
        Origin::Because(key) => format!("because {}", setting(key, settings.get(key).value)),
        Origin::Assumed => "assumed".into(),
        Origin::Chosen => "your choice".into(),
    }
}

/// Names a source, as in "topic orders (line 4)" or "producer with profile prod (line 9)".
pub fn source(source: &Source, places: Places) -> String {
    let part: &str = source.part.into();
    let name = source.name.as_ref().map(|name| format!("{}{name}", if source.client.is_some() { " of " } else { " " }));
    let profiles = source.profiles.as_ref().map(|names| format!(" with profile {names}"));
    let place = source.place.map(|place| format!(" ({})", places(place)));
    format!("{part}{}", String::from_iter([name, profiles, place].into_iter().flatten()))
}

/// Names the sources with these `indexes`, or the first few of them.
pub fn sources(reading: &Reading, indexes: &[usize], places: Places) -> String {
    let mut names =
        Vec::from_iter(indexes.iter().take(MAX_NAMED).map(|&index| source(&reading.sources[index], places)));
    if indexes.len() > MAX_NAMED {
        names.push(format!("and {} more", indexes.len() - MAX_NAMED));
    }
    names.join(", ")
}

/// Returns the indexes of the sources that the repair of `finding` changes.
pub fn causes(reading: &Reading, finding: &Finding) -> Vec<usize> {
    let mut indexes = Vec::new();
    for index in edits(reading, [finding]).iter().filter_map(|edit| edit.source) {
        if !indexes.contains(&index) {
            indexes.push(index);
        }
    }
    indexes
}

/// A change as the user would write it.
#[derive(PartialEq, Eq)]
pub struct Difference {
    pub old: String,
    pub new: String,
    /// The lines that have the old value, or else where that comes from.
    pub origins: Vec<String>,
}

/// Returns the changes of `findings`. Sources that need the same text share an entry.
pub fn differences<'a>(
    reading: &Reading,
    findings: impl IntoIterator<Item = &'a Finding>,
    places: Places,
) -> Vec<Difference> {
    let mut all: Vec<Difference> = Vec::new();
    for edit in edits(reading, findings) {
        let [old, new] = spell(reading, edit);
        let origin = origin_of(reading, edit, places);
        match all.iter_mut().find(|other| other.old == old && other.new == new) {
            Some(same) if same.origins.contains(&origin) => {}
            Some(same) => same.origins.push(origin),
            None => all.push(Difference { old, new, origins: vec![origin] }),
        }
    }

    for difference in all.iter_mut().filter(|it| it.origins.len() > MAX_NAMED) {
        let more = difference.origins.drain(MAX_NAMED..).count();
        difference.origins.push(format!("and {more} more"));
    }
    all
}

fn spell(reading: &Reading, Edit { source, key, from, to }: Edit) -> [String; 2] {
    let source = source.map(|index| &reading.sources[index]);
    let entry = |value| source.and_then(|source| source.spell(key, value));

    match (key, from, source.and_then(|source| source.client)) {
        (Key::Commit, _, Some(Client::KafkaGo)) => {
            ["ReadMessage".into(), "FetchMessage, and CommitMessages after processing".into()]
        }
        (Key::EnableIdempotence, _, Some(Client::KafkaGo)) => {
            ["kafka-go's Writer".into(), "a library with an idempotent producer".into()]
        }
        (Key::Commit, Value::Word(Word::Auto | Word::Background), _) => {
            let [old, new] = [Word::True, Word::False]
                .map(|word| entry(Value::Word(word)).unwrap_or(format!("enable.auto.commit={}", Value::Word(word))));
            [old, format!("{new}, and commit after processing")]
        }
        (Key::Commit | Key::Brokers | Key::Racks, ..) => [from, to].map(|value| setting(key, value)),
        _ => [from, to].map(|value| entry(value).unwrap_or_else(|| setting(key, value))),
    }
}

fn origin_of(reading: &Reading, edit: Edit, places: Places) -> String {
    let has_value = |subject: &&Subject| subject.settings.get(edit.key).value == edit.from;
    let has_source = |subject: &&Subject| edit.source.is_none_or(|index| subject.sources_of(edit.key).contains(&index));
    let settings =
        &reading.subjects.iter().filter(has_value).find(has_source).expect("an edit comes from a subject").settings;

    let own = edit.source.map(|index| &reading.sources[index]);
    match (own.and_then(|it| it.place_of(edit.key)), own) {
        (Some(place), _) if settings.get(edit.key).origin != Origin::Chosen => places(place),
        (None, Some(own)) if own.place.is_some() && !settings.get(edit.key).origin.is_explicit() => {
            format!(
                "{} for the {}",
                origin(settings, edit.key, places),
                source(own, places).replace(" (", " at ").replace(')', "")
            )
        }
        _ => origin(settings, edit.key, places),
    }
}

/// Returns the principal settings that nothing in the input has decided.
pub fn assumed(reading: &Reading) -> Vec<Setting> {
    let mut assumed = Vec::new();
    for setting in reading.subjects.iter().flat_map(|subject| subject.settings.all()) {
        if setting.origin == Origin::Assumed && setting.key.is_principal() && !assumed.contains(setting) {
            assumed.push(*setting);
        }
    }
    assumed
}

/// Returns the sentences on how the runs differ from the user's system.
pub fn simplifications(reading: &Reading) -> Vec<String> {
    let mut all = vec![
        format!(
            "Each run has one partition on Kafka 4, and a record every 400 ms. The consumer processes each in {PROCESSING_MS} ms."
        ),
        NAMES.into(),
        "Your producer runs with the recommended consumer, and your consumer with the recommended producer.".into(),
    ];

    if reading.subjects.len() > 1 {
        let combinations = count(reading.subjects.len(), "different combination");
        all.push(format!(
            "The input does not show which client uses which topic, so the lab checked all {combinations}."
        ));
    }
    if reading.subjects.iter().any(|subject| is(&subject.settings, Key::Transactions, Word::True)) {
        all.push("The producer uses transactions only in the plan that aborts one.".into());
    }
    all
}

/// Returns the command that runs the user's program on the topic and the brokers of `settings`. It injects the fault of
/// `plan` if `chaos` has one like it, and otherwise all of its own.
pub fn chaos(settings: &Settings, plan: Option<&Plan>) -> String {
    let mut words = vec!["kafka-lab chaos".to_owned()];
    let has_consumer = settings.get(Key::AutoOffsetReset).origin != Origin::Assumed;
    let is_reading = plan.map_or(has_consumer, |plan| plan.place == crate::Place::Consumer);
    words.push(if is_reading { "--input INPUT --output OUTPUT --allow-duplicates" } else { "--topic TOPIC" }.into());
    words.extend(plan.and_then(|plan| plan.chaos).map(|fault| format!("--fault {fault}")));

    let differs = |key: &Key| settings.get(*key).value != key.recommended();
    let pair = |key: Key| setting(key, settings.get(key).value);
    // `chaos` has three brokers.
    words.extend(
        Some(number(settings, Key::ReplicationFactor))
            .filter(|it| *it < 3)
            .map(|it| format!("--replication-factor {it}")),
    );
    let of_topic = [Key::MinInsyncReplicas, Key::UncleanLeaderElection, Key::RetentionMs].into_iter().filter(differs);
    words.extend(of_topic.map(|key| format!("--topic-config {}", pair(key))));

    let fits = |key: &Key| *key != Key::OffsetsReplicationFactor || number(settings, *key) < 3;
    let of_brokers = [Key::OffsetsReplicationFactor, Key::OffsetsRetentionMinutes, Key::ReplicaLagTimeMaxMs];
    words.extend(of_brokers.into_iter().filter(differs).filter(fits).map(|key| format!("--config {}", pair(key))));
    words.join(" ") + " -- YOUR-PROGRAM"
}

/// Returns the words that introduce the [`chaos`] command of `plan`.
pub fn chaos_lead(plan: &Plan) -> &'static str {
    match plan.chaos {
        Some(_) if plan.is_chaos_different => "Test your program for the same weakness, with another fault:",
        Some(_) => "Try this fault on your program:",
        None => "chaos cannot inject this fault. It tries its own faults on your program with:",
    }
}
