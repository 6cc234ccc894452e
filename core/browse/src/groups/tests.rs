//! Tests of the diagnosis, on histories with one sample per second.

use super::*;
use crate::records::{Content, Format, Record, State};

const JSON: &str = r#"{"amount":1}"#;

/// Returns a stable group whose one member owns `orders-0`.
fn group(offset: i64, end: i64) -> Group {
    let assignment = vec![("orders".into(), vec![0])];
    let member = Member { id: "m".into(), client_id: "app".into(), assignment, ..Member::default() };
    let (log, lag) = (Some(Log { start: 0, stable: end, end }), Some((end - offset).max(0)));
    let partition =
        Partition { topic: "orders".into(), owner: Some(0), offset: Some(offset), log, lag, ..Partition::default() };
    let summary = Summary { name: "g".into(), state: "Stable".into(), member_count: Some(1), ..Summary::default() };
    Group { summary, members: vec![member], partitions: vec![partition], ..Group::default() }
}

fn emptied(mut group: Group) -> Group {
    (group.summary.state, group.members, group.partitions[0].owner) = ("Empty".into(), Vec::new(), None);
    group
}

fn watch(seconds: i64, describe: impl Fn(i64) -> Group) -> History {
    let mut history = History::default();
    (0..=seconds).for_each(|second| history.observe(describe(second), second * 1000));
    history
}

/// Returns records from offset 0. `marker` and `null` stand for a commit marker and a tombstone.
fn records(values: &[&str]) -> Vec<Record> {
    let record = |(text, offset): (&&str, i64)| {
        let format = if serde_json::from_str::<serde_json::Value>(text).is_ok() { Format::Json } else { Format::Text };
        let value = Content { size: text.len(), format, text: text.to_string(), ..Content::default() };
        let state = if *text == "marker" { State::CommitMarker } else { State::Plain };
        Record { offset, state, value: (*text != "null").then_some(value), ..Record::default() }
    };
    values.iter().zip(0..).map(record).collect()
}

fn examined(mut history: History, values: &[&str]) -> History {
    let (_, from) = history.missing_evidence().next().unwrap();
    history.add_evidence("orders", 0, Evidence::of(&records(values), from, values.len() as i64));
    assert_eq!(history.missing_evidence().count(), 0);
    history
}

fn first(history: &History) -> Finding {
    history.describe().findings.remove(0)
}

#[test]
fn a_stalled_group_is_linked_to_the_record_that_stands_out() {
    assert_eq!(first(&watch(64, |_| group(2, 6))).title, "Watching g");
    let stalled = || watch(65, |_| group(2, 6));
    for (values, record, cause) in [
        ([JSON, JSON, "{oops", JSON, JSON, JSON], 2, "The likely cause is the next record, which is invalid JSON"),
        ([JSON, JSON, "marker", "null", JSON, JSON], 3, "The likely cause is the next record, which is a tombstone"),
        (
            [JSON, JSON, JSON, JSON, r#"{"amount":"1"}"#, JSON],
            4,
            "A possible cause is the record at offset 4, which has a string",
        ),
        ([JSON, JSON, "{}", JSON, JSON, JSON], 2, "The likely cause is the next record, which lacks the field amount"),
    ] {
        let finding = first(&examined(stalled(), &values));
        assert_eq!(finding.observation, "app owns it, but its offset has not moved from 2 for at least 65 seconds.");
        assert!(finding.advice.starts_with(cause), "{}", finding.advice);
        assert_eq!((finding.record, finding.can_skip), (Some(record), cause.contains("next record")));
    }
}

#[test]
fn no_record_is_blamed_without_evidence() {
    let mut handled = [JSON; 30];
    (handled[0], handled[2]) = ("null", "null");
    for values in [&[JSON; 6][..], &handled, &[JSON, "a", "b", JSON, "c", JSON]] {
        let finding = first(&examined(watch(65, |_| group(2, values.len() as i64)), values));
        assert!(finding.advice.starts_with("No waiting record stands out") && !finding.can_skip, "{finding:?}");
    }
}

#[test]
fn a_trailing_marker_is_not_a_stall() {
    let history = examined(watch(15, |_| group(2, 3)), &[JSON, JSON, "marker"]);
    assert_eq!((history.summary().status, first(&history).level), (Some(Status::Ok), Level::Good));
}

#[test]
fn the_window_adapts_to_a_consumer_that_commits_rarely() {
    let status = |seconds, last_commit: i64| {
        watch(seconds, |second| group(second.min(last_commit) / 60 * 600, second * 10 + 1)).summary().status
    };
    assert_eq!(
        [status(179, 999), status(235, 999), status(310, 180)],
        [Status::Ok, Status::Ok, Status::Stalled].map(Some)
    );
}

#[test]
fn a_crash_loop_is_stalled_even_between_its_runs() {
    let history = watch(21, |second| {
        let mut group = group(2, 6);
        group.members[0].id = format!("run {second}");
        if second % 4 == 0 { group } else { emptied(group) }
    });
    assert_eq!(history.summary().status, Some(Status::Stalled));
    assert!(first(&history).observation.ends_with("joined at least 5 times, as in a crash loop."));
    let unseen = watch(21, |second| Group { epoch: Some(second as i32 / 4 * 2), ..emptied(group(2, 6)) });
    assert_eq!(first(&unseen), first(&history));
}

#[test]
fn a_reset_does_not_count_as_progress() {
    let mut history = watch(20, |_| group(2, 6));
    history.restart_window(20_500);
    for second in 21..86 {
        history.observe(group(3, 6), second * 1000);
        assert_eq!(
            (history.summary().status, first(&history).observation.as_str()),
            (None, "no commit seen yet, and its lag is 3.")
        );
    }
    history.observe(group(3, 6), 86_000);
    assert_eq!(history.summary().status, Some(Status::Stalled));
    history.observe(group(6, 6), 87_000);
    assert_eq!(first(&history).title, "g is keeping up");
}

#[test]
fn each_condition_has_its_own_finding() {
    let changed = |change: fn(&mut Group)| {
        watch(65, |_| {
            let mut group = group(2, 6);
            change(&mut group);
            group
        })
    };
    for (history, title) in [
        (watch(15, |second| group(second, 10 + 1000 * second)), "g is falling behind on orders-0"),
        (watch(15, |_| emptied(group(2, 6))), "g has no members"),
        (watch(0, |_| group(9, 6)), "The offset of g in orders-0 is out of range"),
        (
            changed(|it| it.partitions[0].log = Some(Log { start: 4, stable: 6, end: 6 })),
            "The offset of g in orders-0 is out of range",
        ),
        (
            changed(|it| it.partitions[0].log = Some(Log { start: 0, stable: 2, end: 6 })),
            "g is stalled at an open transaction in orders-0",
        ),
        (changed(|it| it.partitions[0].log = Some(Log { start: 0, stable: 4, end: 6 })), "g is stalled on orders-0"),
        (changed(|it| it.partitions[0].log = None), "The lag of orders-0 is unknown"),
        (changed(|it| it.partitions[0].owner = None), "No member of g owns orders-0"),
        (
            changed(|it| (it.partitions[0].offset, it.partitions[0].lag) = (None, None)),
            "g has no committed offset in orders-0",
        ),
        (changed(|it| it.summary.state = "PreparingRebalance".into()), "g is rebalancing"),
        (changed(|it| it.members.push(Member::default())), "1 member is idle"),
        (changed(|it| it.summary.kind = Kind::Share), "g is a share group"),
    ] {
        let findings = history.describe().findings;
        assert!(findings.iter().any(|finding| finding.title == title), "{title}: {findings:?}");
    }
}

#[test]
fn the_history_and_the_description_are_bounded() {
    let samples = watch(2000, |second| group(second, second + 1)).samples("orders", 0);
    assert!(samples.len() <= 90 && (1_400_000..1_420_000).contains(&samples[0].at_ms), "{samples:?}");

    let mut large = group(0, 0);
    large.members = (0..1000).map(|index| Member { id: index.to_string(), ..Member::default() }).collect();
    let partition = |index| Partition {
        partition: index as i32,
        owner: Some(index),
        lag: Some(index as i64),
        ..Partition::default()
    };
    large.partitions = (0..1000).map(partition).collect();
    let described = watch(0, |_| large.clone()).describe();
    assert_eq!(
        (described.partitions.len(), described.members.len(), described.partition_count),
        (MAX_ROWS, MAX_ROWS, 1000)
    );
    let worst = described.partitions.last().unwrap();
    assert_eq!((worst.partition, described.members[worst.owner.unwrap()].id.as_str()), (999, "999"));
}

#[test]
fn a_streams_group_is_not_ready_and_a_standby_is_not_idle() {
    let mut streams = group(5, 5);
    streams.summary.kind = Kind::Streams;
    let standby = Tasks { standby: vec![Default::default()], ..Tasks::default() };
    streams.members.extend([standby, Tasks::default()].map(|tasks| Member { tasks, ..Member::default() }));
    assert_eq!(watch(1, |_| streams.clone()).describe().findings[1].title, "1 member is idle");
    streams.summary.state = "NotReady".into();
    assert_eq!(first(&watch(1, |_| streams.clone())).title, "g is not ready");
}

/// Returns 40 orders, of which the one at `invalid` is not JSON, and the one at `unusual` has a null optional field.
fn orders(invalid: usize, unusual: usize) -> Vec<&'static str> {
    let mut values = vec![r#"{"coupon":"A"}"#; 40];
    values[unusual] = r#"{"coupon":null}"#;
    values[invalid] = "oops";
    values
}

#[test]
fn a_skip_is_one_click_only_if_it_passes_one_record_however_the_consumer_commits() {
    let mut transactional = orders(12, 25);
    transactional[11] = "marker";
    let mut with_markers = transactional.clone();
    with_markers[7] = "marker";
    // Each consumer fails at offset 12. The numbers are its committed offset, and the other records that a skip passes.
    for (style, values, committed, can_skip, others) in [
        ("Java's auto-commit, failing to deserialize", orders(12, 25), 12, true, None),
        ("Java's auto-commit, failing in its handler", orders(12, 25), 0, false, Some(12)),
        ("commitSync for each record", orders(12, 25), 12, true, None),
        ("commitSync for each batch of 10", orders(12, 25), 10, false, Some(2)),
        ("librdkafka's stored offsets", orders(12, 25), 13, false, None),
        ("librdkafka's stored offsets, before an unusual record", orders(12, 13), 13, false, None),
        ("a sink that committed a minute ago", orders(12, 25), 4, false, Some(8)),
        ("a transaction for each record", transactional, 11, true, None),
        ("a transaction for each batch", with_markers, 7, false, Some(3)),
    ] {
        let finding = first(&examined(watch(65, |_| group(committed, 40)), &values));
        let offered = (finding.record, finding.can_skip, finding.others.map(|others| others.count));
        assert_eq!(offered, (Some(12), can_skip, others), "{style}");
        assert_eq!(finding.export().and_then(|export| export.limit), others.map(|count| count as u64 + 1), "{style}");
        for unknown in ["not the record on which a consumer is working", "No commit was seen yet"] {
            assert!(finding.advice.contains(unknown), "{style}: {}", finding.advice);
        }
        let once_more = |second| if second == 3 { group(committed, 40) } else { emptied(group(committed, 40)) };
        let stopped = first(&examined(watch(15, once_more), &values));
        assert_eq!((stopped.record, stopped.can_skip, stopped.others), (Some(12), can_skip, finding.others), "{style}");
    }
}

#[test]
fn only_the_next_record_is_named_for_a_group_that_never_rejoined() {
    for (committed, record) in [(1, None), (11, None), (12, Some(12)), (13, None)] {
        let always_empty = watch(30, |_| emptied(group(committed, 40)));
        // The consumer joins, commits and leaves while it is watched.
        let ran_once = watch(30, |second| match second {
            0 => emptied(group(committed - 1, 40)),
            1 => group(committed - 1, 40),
            2 => group(committed, 40),
            _ => emptied(group(committed, 40)),
        });
        for history in [always_empty, ran_once] {
            let finding = first(&examined(history, &orders(12, 25)));
            assert_eq!(finding.title, "g has no members");
            assert_eq!((finding.record, finding.can_skip, finding.others), (record, record.is_some(), None));
            assert_eq!(finding.advice.contains("cause"), record.is_some(), "{committed}: {}", finding.advice);
        }
    }
}

#[test]
fn a_healthy_consumer_is_never_stalled_whenever_the_watch_begins() {
    // A record arrives every `pause` seconds. The consumer commits all of them every `interval` seconds.
    for (interval, pause) in [(1, 1), (5, 1), (30, 1), (60, 1), (60, 57), (61, 1)] {
        for (begin, kind) in (0..interval).step_by(7).flat_map(|it| [(it, Kind::Classic), (it, Kind::OffsetsOnly)]) {
            let mut history = History::default();
            for second in begin..300 {
                let mut group = group(second / interval * interval / pause, second / pause + i64::from(pause == 1));
                if kind == Kind::OffsetsOnly {
                    group = emptied(group);
                    group.summary.kind = kind;
                }
                history.observe(group, second * 1000);
                let finding = first(&history);
                assert_ne!(finding.level, Level::Problem, "{interval} {pause} {begin} {second}: {finding:?}");
            }
            assert_eq!(history.summary().status, Some(Status::Ok));
        }
    }
}

#[test]
fn a_stall_takes_a_minute_to_diagnose_unless_frequent_commits_were_seen() {
    let unknown = |seconds| examined(watch(seconds, |_| group(12, 40)), &orders(12, 25));
    let watching = first(&unknown(60));
    assert_eq!((watching.observation.as_str(), watching.record), ("no commit seen yet, and its lag is 28.", None));
    assert_eq!([64, 65].map(|seconds| unknown(seconds).summary().status), [None, Some(Status::Stalled)]);

    let was_idle = watch(40, |second| group(12, if second < 5 { 12 } else { 40 }));
    assert_eq!(first(&was_idle).observation, watching.observation);

    let frequent = |seconds| watch(seconds, |second| group(second.min(10) / 5, 40));
    assert_eq!([24, 25].map(|seconds| frequent(seconds).summary().status), [Status::Ok, Status::Stalled].map(Some));
    assert!(!first(&frequent(25)).advice.contains("No commit"));
}

#[test]
fn a_consumer_that_never_commits_has_an_unknown_position() {
    let uncommitted = |_| {
        let mut group = group(0, 40);
        group.partitions[0].offset = None;
        group.partitions[0].lag = None;
        group
    };
    assert_eq!(first(&watch(60, uncommitted)).observation, "no commit seen yet.");
    let findings = examined(watch(65, uncommitted), &orders(0, 25)).describe().findings;
    assert!(findings.iter().all(|it| it.level == Level::Note && !it.can_skip && it.others.is_none()), "{findings:?}");
    assert!(findings.iter().any(|it| it.advice.starts_with("Its position is therefore unknown")), "{findings:?}");

    let crash_loop = watch(15, |second| {
        let mut group = uncommitted(second);
        group.members[0].id = format!("run {}", second / 4);
        group
    });
    assert!(first(&examined(crash_loop, &orders(0, 25))).can_skip);
}
