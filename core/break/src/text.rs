//! The sentences of a report, which the page and the command share.

use lab_common::text::{count, tenths};
use lab_settings::{Client, Key, Origin, Reading, Setting, Settings, Value, Word};

use crate::{
    Finding, Harm, HarmKind, Measures, Place, Plan, Report, Verdict,
    plan::Shape,
    scenario::{is, number},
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
        (HarmKind::Blocked, Place::Consumer) if measures.pause_ms > 0 => {
            format!("Processing stopped for {} s", measures.pause_ms / 1000)
        }
        (HarmKind::Blocked, Place::Consumer) => "The consumer processes nothing".into(),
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
        (HarmKind::Blocked, Place::Consumer) if finding.measures.pause_ms > 0 => {
            format!("stops processing for {} s", finding.measures.pause_ms / 1000)
        }
        (HarmKind::Blocked, Place::Consumer) => "gets no record processed".into(),
        (HarmKind::Blocked, _) if finding.measures.failed_sends > 0 => "makes sends fail".into(),
        (HarmKind::Blocked, _) => "blocks all writes".into(),
    };
    format!("{} {effect}", finding.plan().subject)
}

/// Returns the last sentence of a narrative.
pub(crate) fn ending(plan: &Plan, harm: &Harm, measures: &Measures, settings: &Settings) -> String {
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
            } else if plan.name == "stale-replica" && is(settings, Key::UncleanLeaderElection, Word::True) {
                " The unclean election made the stale replica the leader, and the others truncated their logs to match it."
            } else if plan.name == "lone-leader-disk" && number(settings, Key::MinInsyncReplicas) == 1 {
                " With min.insync.replicas=1, no follower was eligible to lead. The empty leader was elected again, and the \
                 followers truncated their logs to match it."
            } else {
                ""
            };
            format!("{records} {are} missing from the log, and the producer saw no error.{cause}")
        }
        (HarmKind::Lost, Place::Consumer) => {
            let cause = match settings.get(Key::Commit).value {
                _ if plan.shape == Shape::NewGroup && is(settings, Key::AutoOffsetReset, Word::Latest) => {
                    " With auto.offset.reset=latest, a new group starts at the end of the log."
                }
                _ if plan.shape != Shape::Session => "",
                Value::Word(Word::Background) => " The background commit covered a record that was still in progress.",
                _ => " The consumer had committed their offsets before it processed them.",
            };
            format!("The group has moved past {records} that it never processed.{cause}")
        }
        (HarmKind::Duplicated, Place::Log) => {
            let cause = without_idempotence(settings, "the broker cannot recognize a retry");
            format!("The producer has sent {records} again, and the log now has {them} twice.{cause}")
        }
        (HarmKind::Duplicated, Place::Consumer) => {
            let cause = if plan.shape == Shape::Outage { " Its committed offsets had expired." } else { "" };
            format!("The consumer has processed {records} a second time.{cause}")
        }
        (HarmKind::Reordered, _) => {
            let cause = without_idempotence(settings, "the broker does not check the order");
            format!("A retried record has reached the log after one that was sent later.{cause}")
        }
        (HarmKind::AbortedRead, _) => format!("The consumer has processed {records} of aborted transactions."),
        (HarmKind::Blocked, Place::Consumer) if measures.pause_ms > 0 => {
            format!(
                "The consumer has waited {} for its partition, until the session of the crashed one expired.",
                tenths(measures.pause_ms)
            )
        }
        (HarmKind::Blocked, Place::Consumer) => format!("The consumer has processed none of {records}."),
        (HarmKind::Blocked, _) if measures.failed_sends > 0 => {
            let failed = count(measures.failed_sends, "failed send");
            format!("The producer has reported {failed} to the application, which must send again or risk a loss.")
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
        (HarmKind::Blocked, Place::Consumer) => "With the change, the consumer resumes within two minutes.",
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

    if finding.harm.kind == HarmKind::Blocked && finding.harm.place == Place::Consumer && finding.measures.pause_ms > 0
    {
        rows.push(("Time to resume", both(&|it| tenths(it.pause_ms))));
    }
    if finding.harm.place == Place::Log {
        rows.push(("Time to acknowledge", both(&|it| format!("{} ms", it.ack_ms))));
        rows.push(("Longest pause in writes", both(&|it| tenths(it.pause_ms))));
    }
    let replicas = repair.changes.iter().find(|change| change.key == Key::ReplicationFactor);
    rows.extend(replicas.map(|change| ("Replicas of each record", [change.from.to_string(), change.to.to_string()])));
    rows
}

/// Returns the verdict of a complete search without findings, and what it leaves open.
pub fn without_findings(reading: &Reading, report: &Report, verdict: Verdict) -> [String; 2] {
    let plans = count(report.plans, "fault plan");
    if verdict == Verdict::Incomplete {
        return [
            "No verdict, because some lines were not checked".into(),
            format!(
                "In {plans}, the other settings did no worse than the recommended ones. The unchecked lines could change that."
            ),
        ];
    }

    // `DefaultErrorHandler` has `FixedBackOff(0, 9)`, and its recoverer only logs the record.
    let has_listener =
        reading.sources.iter().any(|it| it.client == Some(Client::Spring) && it.part == lab_settings::Part::Consumer);
    let spring = if has_listener {
        " Spring's default error handler, for example, skips a record after ten attempts."
    } else {
        ""
    };
    let faults = count(report.max_faults, "fault");
    let presumed = presumed_replication(reading);
    let values = Vec::from_iter(presumed.iter().map(|it| setting(it.key, it.value))).join(" and ");
    let title = if presumed.is_empty() {
        format!("No weak setting found with up to {faults}")
    } else {
        format!("No weak setting found, if your topic has {values}")
    };
    let advice = if presumed.iter().any(|it| it.origin == Origin::Assumed) {
        "Kafka's default is 1, so add the output of kafka-topics --describe. "
    } else {
        ""
    };
    [
        title,
        format!(
            "{advice}In {plans} with up to {faults}, your settings did no worse than the recommended ones. This does not \
             show that your settings are safe: the lab did not check your code, or try every sequence of faults.{spring}"
        ),
    ]
}

/// Returns the settings of replication that the input leaves open, and in which the runs have better values than Kafka's
/// defaults (`default.replication.factor` and `min.insync.replicas`).
fn presumed_replication(reading: &Reading) -> Vec<Setting> {
    let presumed = |key: Key| {
        let mut all = reading.subjects.iter().map(|subject| subject.settings.get(key));
        all.find(|it| matches!(it.origin, Origin::Assumed | Origin::Chosen) && it.value != Value::Number(1))
    };
    [Key::ReplicationFactor, Key::MinInsyncReplicas].into_iter().filter_map(presumed).collect()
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

/// Returns the sentences on the repair of `finding`: why it has several changes, and which other findings it removes.
pub fn repair_notes(report: &Report, finding: &Finding) -> Vec<String> {
    let Some(repair) = &finding.repair else { return Vec::new() };
    let mut notes = Vec::new();
    if repair.changes.len() > 1 {
        notes.push("Without one of these changes, the problem remains or another one arises.".into());
    }
    let titles = repair.also_removes.iter().map(|index| format!("\"{}\"", title(&report.findings[*index])));
    if !repair.also_removes.is_empty() {
        notes.push(format!("The change also removes {}.", Vec::from_iter(titles).join(" and ")));
    }
    notes
}

/// Returns the verdict on Java's automatic commits, if they cause no finding. Many users expect them to.
pub fn automatic_commits(reading: &Reading, report: &Report) -> Option<String> {
    // Any setting may be the cause of a finding that has no repair.
    let is_suspected = |finding: &Finding| {
        finding.repair.as_ref().is_none_or(|repair| repair.changes.iter().any(|change| change.key == Key::Commit))
    };
    let is_automatic = reading.subjects.iter().any(|subject| is(&subject.settings, Key::Commit, Word::Auto));
    if !is_automatic || report.findings.iter().any(is_suspected) {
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
