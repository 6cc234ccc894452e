//! The sentences of a report, which the page and the command share.

use lab_common::text::{count, tenths};
use lab_settings::{Key, Origin, Part, Reading, Setting, Settings, Value, Word};

use crate::{
    Change, Finding, Harm, HarmKind, Measures, Place, Report,
    plan::{CRASH_LINGER_MS, SHORT_RETENTION_MS},
    scenario::{SCALED_RETENTION_MS, is, number},
};

/// The heading of a report's limits.
pub const LIMITS: &str = "Problems that your settings share with the recommended ones";

/// Returns a finding's name in a list, such as "1 record lost".
pub fn title(Finding { harm, measures, .. }: &Finding) -> String {
    let records = count(harm.records, "record");
    match (harm.kind, harm.place) {
        (HarmKind::Lost, Place::Log) => format!("{records} lost"),
        (HarmKind::Lost, Place::Consumer) => format!("{records} never processed"),
        (HarmKind::Duplicated, Place::Log) => format!("{records} stored twice"),
        (HarmKind::Duplicated, Place::Consumer) => format!("{records} processed twice"),
        (HarmKind::Reordered, _) => "Records out of order".into(),
        (HarmKind::AbortedRead, _) => format!("{} processed", count(harm.records, "aborted record")),
        (HarmKind::Blocked, Place::Consumer) => "The consumer cannot start".into(),
        (HarmKind::Blocked, _) if measures.failed_sends > 0 => {
            format!("{} failed", count(measures.failed_sends, "send"))
        }
        (HarmKind::Blocked, _) => format!("Writes blocked for {} s", measures.pause_ms / 1000),
    }
}

/// Returns its faults, such as "1 fault: the leader crashes".
pub fn faults(finding: &Finding) -> String {
    format!("{}: {}", count(finding.plan().faults, "fault"), finding.plan().summary)
}

/// Returns the finding as one sentence without a full stop, such as "One broker crash loses a record".
pub fn headline(finding: &Finding) -> String {
    let Harm { kind, place, records, .. } = finding.harm;
    let records = if records == 1 { "a record".into() } else { count(records, "record") };
    let effect = match (kind, place) {
        (HarmKind::Lost, Place::Log) => format!("loses {records}"),
        (HarmKind::Lost, Place::Consumer) => format!("leaves {records} unprocessed"),
        (HarmKind::Duplicated, Place::Log) => format!("stores {records} twice"),
        (HarmKind::Duplicated, Place::Consumer) => format!("has {records} processed twice"),
        (HarmKind::Reordered, _) => "reorders records".into(),
        (HarmKind::AbortedRead, _) => "reaches the consumer".into(),
        (HarmKind::Blocked, Place::Consumer) => "cannot start".into(),
        (HarmKind::Blocked, _) if finding.measures.failed_sends > 0 => "makes sends fail".into(),
        (HarmKind::Blocked, _) => "blocks all writes".into(),
    };
    format!("{} {effect}", finding.plan().subject)
}

/// Returns the last sentence of a narrative.
pub(crate) fn ending(harm: &Harm, measures: &Measures, settings: &Settings) -> String {
    let records = count(harm.records, "record");
    let is_one = harm.records == 1;
    let [are, them] = if is_one { ["is", "it"] } else { ["are", "them"] };

    match (harm.kind, harm.place) {
        (HarmKind::Lost, Place::Log) if number(settings, Key::Acks) == 0 => {
            format!("{records} {are} missing from the log. With acks=0, the producer counted {them} as sent.")
        }
        (HarmKind::Lost, Place::Log) => {
            let has_followers = number(settings, Key::ReplicationFactor) > 1;
            let cause = if number(settings, Key::Acks) == 1 && has_followers {
                " With acks=1, the leader acknowledges a record before its followers have it."
            } else {
                ""
            };
            format!("{records} {are} missing from the log, and the producer saw no error.{cause}")
        }
        (HarmKind::Lost, Place::Consumer) => format!("The group has moved past {records} that it never processed."),
        (HarmKind::Duplicated, Place::Log) => {
            let cause = without_idempotence(settings, "the broker cannot recognize a retry");
            format!("The producer has sent {records} again, and the log now has {them} twice.{cause}")
        }
        (HarmKind::Duplicated, Place::Consumer) => format!("The consumer has processed {records} a second time."),
        (HarmKind::Reordered, _) => {
            let cause = without_idempotence(settings, "the broker does not check the order");
            format!("A retried record has reached the log after one that was sent later.{cause}")
        }
        (HarmKind::AbortedRead, _) => format!("The consumer has processed {records} of aborted transactions."),
        (HarmKind::Blocked, Place::Consumer) => format!("The consumer has processed none of {records}."),
        (HarmKind::Blocked, _) if measures.failed_sends > 0 => {
            format!("The producer has reported {} to the application.", count(measures.failed_sends, "failed send"))
        }
        (HarmKind::Blocked, _) => {
            format!("No record was acknowledged for {}, while {records} waited.", tenths(measures.pause_ms))
        }
    }
}

/// Returns a space and a sentence that names the lack of idempotence as the cause of `effect`, or nothing if the
/// producer is idempotent. Only its batches have the sequence numbers that a broker checks (KIP-98).
fn without_idempotence(settings: &Settings, effect: &str) -> String {
    match settings.get(Key::EnableIdempotence).origin {
        _ if is(settings, Key::EnableIdempotence, Word::True) => String::new(),
        Origin::Because(key) => {
            format!(" With {}, idempotence is off, so {effect}.", setting(key, settings.get(key).value))
        }
        _ => format!(" Without idempotence, {effect}."),
    }
}

/// Returns the sentence with which the replay of a finding's repair ends.
pub(crate) fn repaired_ending(harm: &Harm) -> &'static str {
    match (harm.kind, harm.place) {
        (HarmKind::Lost, Place::Log) => "With the change, the log has every record that the producer reported as sent.",
        (HarmKind::Lost, Place::Consumer) => "With the change, the consumer skips no record.",
        (HarmKind::Duplicated, Place::Log) => "With the change, the log has no record twice.",
        (HarmKind::Duplicated, Place::Consumer) => "With the change, the consumer processes no record twice.",
        (HarmKind::Reordered, _) => "With the change, the log has the records in the order of sending.",
        (HarmKind::AbortedRead, _) => "With the change, the consumer sees only committed records.",
        (HarmKind::Blocked, Place::Consumer) => "With the change, the consumer starts.",
        (HarmKind::Blocked, Place::Log) => "With the change, no send fails, and none waits for 30 s.",
    }
}

/// Returns the rows that compare a finding's run with that of its repair, each as its label and the two values.
pub fn comparison(finding: &Finding) -> Vec<(&'static str, [String; 2])> {
    let Some(repair) = &finding.repair else { return Vec::new() };
    let both = |value: &dyn Fn(&Measures) -> String| [value(&finding.measures), value(&repair.measures)];
    let label = |kind| match (kind, finding.harm.place) {
        (HarmKind::Lost, Place::Log) => "Records lost",
        (HarmKind::Lost, Place::Consumer) => "Records never processed",
        (HarmKind::Duplicated, Place::Log) => "Records stored twice",
        (HarmKind::Duplicated, Place::Consumer) => "Records processed twice",
        (HarmKind::Reordered, _) => "Records that overtook another",
        (HarmKind::AbortedRead, _) => "Aborted records processed",
        (HarmKind::Blocked, _) => "Records that failed or waited",
    };

    // A repair can trade the harm for one that the recommended settings have too.
    let others = repair.measures.harms.iter().map(|harm| harm.kind).filter(|kind| *kind != finding.harm.kind);
    let kinds = [finding.harm.kind].into_iter().chain(others);
    let mut rows = Vec::from_iter(kinds.map(|kind| (label(kind), both(&|it| it.records(kind).to_string()))));

    if finding.harm.place == Place::Log {
        rows.push(("Time to acknowledge", both(&|it| format!("{} ms", it.ack_ms))));
        rows.push(("Longest pause in writes", both(&|it| tenths(it.pause_ms))));
    }
    let replicas = repair.changes.iter().find(|change| change.key == Key::ReplicationFactor);
    rows.extend(replicas.map(|change| ("Replicas of each record", [change.from.to_string(), change.to.to_string()])));
    rows
}

/// Returns the sentences that qualify the times of a [`comparison`].
pub fn times(finding: &Finding, settings: &Settings) -> String {
    match finding.plan().max_linger_ms {
        limit if limit < number(settings, Key::LingerMs) => {
            format!("Times are simulated, here with linger.ms={limit}, as if your batches filled up that quickly.")
        }
        _ => "Times are simulated.".into(),
    }
}

/// Returns the verdict of a complete search without findings.
pub fn nothing_found(report: &Report) -> [String; 2] {
    [
        format!("No weak setting found with up to {}", count(report.max_faults, "fault")),
        format!(
            "In {}, your settings did no worse than the recommended ones. This does not show that they are safe: the lab did \
             not run your code, or try every sequence of faults.",
            count(report.plans, "fault plan")
        ),
    ]
}

/// Returns a setting as `key=value`, or in words if Kafka has no such key.
pub fn setting(key: Key, value: Value) -> String {
    match (key, value) {
        (Key::Commit, Value::Word(Word::After)) => "commits after processing".into(),
        (Key::Commit, Value::Word(Word::Before)) => "commits before processing".into(),
        (Key::Commit, Value::Word(Word::Auto)) => "automatic commits in poll".into(),
        (Key::Commit, _) => "automatic commits in the background".into(),
        (Key::Transactions, Value::Word(Word::True)) => "transactions".into(),
        (Key::Transactions, _) => "no transactions".into(),
        (Key::Brokers, _) => count(value, "broker"),
        (Key::Racks, Value::Number(0)) => "no racks".into(),
        (Key::Racks, _) => count(value, "rack"),
        _ => format!("{}={value}", key.name()),
    }
}

/// Returns the old and the new line of a repair, in the spelling of the user's form.
pub fn change(reading: &Reading, Change { key, from, to }: Change) -> [String; 2] {
    let name = reading.spellings.iter().find(|(it, _)| *it == key).map(|(_, name)| name.as_str());
    match (key, from) {
        (Key::Commit, Value::Word(Word::Auto | Word::Background)) => {
            let name = name.unwrap_or("enable.auto.commit");
            [format!("{name}=true"), format!("{name}=false, and commit after processing")]
        }
        (Key::Commit | Key::Brokers | Key::Racks, _) => [from, to].map(|value| setting(key, value)),
        _ => [from, to].map(|value| format!("{}={value}", name.unwrap_or(key.name()))),
    }
}

/// Returns the sentence on the other findings that the repair of `finding` removes, if there are any.
pub fn also_removes(report: &Report, finding: &Finding) -> Option<String> {
    let others = &finding.repair.as_ref()?.also_removes;
    let titles = Vec::from_iter(others.iter().map(|index| format!("\"{}\"", title(&report.findings[*index]))));
    (!titles.is_empty()).then(|| format!("It also removes {}.", titles.join(" and ")))
}

/// Returns the sentence on the pasted principal settings that no repair changes, if there are any. It leaves out
/// [`automatic_commits`], which have their own.
pub fn kept(report: &Report, settings: &Settings) -> Option<String> {
    // Any setting may be the cause of a finding that has no repair.
    let repairs = report.findings.iter().map(|finding| finding.repair.as_ref()).collect::<Option<Vec<_>>>()?;
    let is_changed = |key| repairs.iter().flat_map(|repair| &repair.changes).any(|change| change.key == key);

    let pasted = PRINCIPAL.iter().map(|key| settings.get(*key)).filter(|it| matches!(it.origin, Origin::Line { .. }));
    let has_verdict = |key| key == Key::Commit && automatic_commits(report, settings).is_some();
    let kept = pasted.filter(|it| !is_changed(it.key) && !has_verdict(it.key));
    let kept = Vec::from_iter(kept.map(|it| setting(it.key, it.value)));
    (!repairs.is_empty() && !kept.is_empty()).then(|| format!("No repair needs to change these: {}.", kept.join(", ")))
}

/// Returns the verdict on Java's automatic commits, if they cause no finding. Many users expect them to.
pub fn automatic_commits(report: &Report, settings: &Settings) -> Option<String> {
    // Any setting may be the cause of a finding that has no repair.
    let is_suspected = |finding: &Finding| {
        finding.repair.as_ref().is_none_or(|repair| repair.changes.iter().any(|change| change.key == Key::Commit))
    };
    if !is(settings, Key::Commit, Word::Auto) || report.findings.iter().any(is_suspected) {
        return None;
    }

    // `ConsumerCoordinator.maybeAutoCommitOffsetsAsync` runs inside `poll`, before that returns new records.
    let is_repeat = |it: &&Finding| it.harm.kind == HarmKind::Duplicated && it.harm.place == Place::Consumer;
    let repeat = report.limits.iter().find(is_repeat)?;
    Some(format!(
        "Automatic commits lost no record, because the simulated consumer finishes its records before it polls again. \
         If your code passes records to another thread, they can be lost, so commit manually after processing them. \
         {}, which also happens with manual commits.",
        headline(repeat)
    ))
}

/// Returns where a value comes from. `place` names a file's line.
pub fn origin(settings: &Settings, origin: Origin, place: &dyn Fn(usize, usize) -> String) -> String {
    match origin {
        Origin::Line { file, line } => place(file, line),
        Origin::Cluster => "the cluster".into(),
        Origin::JavaDefault => "Java's default".into(),
        Origin::SpringDefault => "Spring's default".into(),
        Origin::LibrdkafkaDefault => "librdkafka's default".into(),
        Origin::BrokerDefault => "Kafka's default".into(),
        Origin::Because(key) => format!("because {}", setting(key, settings.get(key).value)),
        Origin::Assumed => "assumed".into(),
        Origin::Chosen => "your choice".into(),
    }
}

/// The keys that decide most findings. They are shown even where they have their default, and can be chosen if assumed.
pub const PRINCIPAL: [Key; 9] = [
    Key::Acks,
    Key::EnableIdempotence,
    Key::AutoOffsetReset,
    Key::Commit,
    Key::IsolationLevel,
    Key::ReplicationFactor,
    Key::MinInsyncReplicas,
    Key::UncleanLeaderElection,
    Key::Brokers,
];

/// Returns the settings of `part` that are worth showing: the principal ones, and those that someone has set.
pub fn shown(settings: &Settings, part: Part) -> Vec<Setting> {
    let is_shown = |it: &&Setting| {
        PRINCIPAL.contains(&it.key)
            || matches!(it.origin, Origin::Line { .. } | Origin::Cluster | Origin::Chosen | Origin::Because(_))
    };
    settings.all().iter().filter(|it| it.key.part() == part).filter(is_shown).copied().collect()
}

/// Returns the principal settings that nothing pasted has decided.
pub fn assumed(settings: &Settings) -> Vec<String> {
    let assumed = PRINCIPAL.iter().map(|key| settings.get(*key)).filter(|it| it.origin == Origin::Assumed);
    assumed.map(|it| setting(it.key, it.value)).collect()
}

/// Returns the sentences on how the runs differ from the user's system.
pub fn simplifications(settings: &Settings) -> Vec<String> {
    let mut all = vec![
        "Each run has one partition on Kafka 4, and a record every 400 ms. The consumer processes each in 100 ms."
            .to_owned(),
        "Your producer runs with the recommended consumer, and your consumer with the recommended producer.".into(),
    ];

    if number(settings, Key::LingerMs) > CRASH_LINGER_MS {
        all.push(format!(
            "The plan that crashes the leader has linger.ms={CRASH_LINGER_MS}, as if your batches filled up that quickly."
        ));
    }
    if (0..SHORT_RETENTION_MS).contains(&number(settings, Key::RetentionMs)) {
        all.push(format!(
            "A retention of under a day is scaled to {} s, and the outage with it.",
            SCALED_RETENTION_MS / 1000
        ));
    }
    if is(settings, Key::Transactions, Word::True) {
        all.push("The producer uses transactions only in the plan that aborts one.".into());
    }
    all
}
