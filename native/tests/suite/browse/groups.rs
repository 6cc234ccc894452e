//! Describing groups, and resetting, exporting and restoring their offsets.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Stdio},
};

use kafka_lab::client::{
    admin::Client,
    clients::{RunningProducer, block_on},
};
use lab_browse::{
    cluster::DescribeCluster,
    groups::{
        CancelReset, DeleteGroup, DescribeGroup, ExportOffsets, Finding, Group, Kind, ListGroups, Method, Others, Plan,
        PreviewReset, ResetOffsets, ResetState, Status, Target, TopicGroups,
    },
};
use lab_client::{
    client::{ProducerConfig, Record},
    tool::admin::is_transient,
};
use lab_protocol::wire::{
    error::ErrorCode,
    join_group::{JoinGroupRequest, JoinGroupRequestProtocol},
};

use super::{Browser, lab, unique};

/// A consumer's process, killed on drop.
struct Consumer(Child);

impl Consumer {
    fn start(args: &[&str]) -> Self {
        Self(lab::lab(args).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    }

    fn join(browser: &Browser, topic: &str, group: &str, protocol: &str) -> Self {
        Self::start(&[
            "consume",
            topic,
            "--group",
            group,
            "--group-protocol",
            protocol,
            "--bootstrap",
            &browser.bootstrap,
        ])
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

/// Creates a topic with two partitions of 10 records each.
fn orders(browser: &Browser) -> String {
    let topic = browser.create("orders", 2, &[]);
    browser.shell(&format!("for p in 0 1; do seq 10 | kafka-lab produce {topic} --partition $p --bootstrap $B; done"));
    topic
}

fn until(browser: &Browser, group: &str, is_ready: impl Fn(&Group) -> bool) -> Group {
    let request = DescribeGroup { group: group.into() };
    lab::until(group, || browser.try_call(&request).ok().flatten().filter(|group| is_ready(group)))
}

fn request(group: &str, topic: &str, partition: Option<i32>, to: Target) -> PreviewReset {
    PreviewReset { group: group.into(), topic: Some(topic.into()), partition, to }
}

/// Previews a reset of all of `topic`, and applies it.
fn reset(browser: &Browser, group: &str, topic: &str, to: Target) {
    let plan = lab::until("a coordinator", || browser.try_call(&request(group, topic, None, to.clone())).ok());
    browser.call(&ResetOffsets { plan, method: Method::Now });
}

/// Returns a group's offsets as its coordinator has them now.
fn offsets(browser: &Browser, group: &str) -> Vec<i64> {
    let csv = browser.call(&ExportOffsets { group: group.into() });
    csv.lines().map(|line| line.rsplit(',').next().unwrap().parse().unwrap()).collect()
}

fn targets(plan: &Plan) -> Vec<i64> {
    plan.changes.iter().map(|change| change.to).collect()
}

/// Joins `group` as a worker of Kafka Connect would.
fn join_as_worker(browser: &Browser, group: &str) {
    let mut client = Client::connect(browser.bootstrap.as_str()).unwrap();
    let mut request = JoinGroupRequest {
        group_id: group.into(),
        session_timeout_ms: 120_000,
        rebalance_timeout_ms: 120_000,
        protocol_type: "connect".into(),
        protocols: vec![JoinGroupRequestProtocol { name: "sessioned".into(), ..Default::default() }],
        ..Default::default()
    };
    lab::until("the worker to join", || {
        let response = client.call(&request).unwrap();
        let code = response.error_code;
        assert!(code == 0 || code == ErrorCode::MemberIdRequired.code() || is_transient(code), "{code}");
        request.member_id = response.member_id;
        (code == 0).then_some(())
    });
}

#[test]
fn groups_of_every_type_are_described() {
    let browser = Browser::start();
    let (topic, prefix) = (orders(&browser), unique("types"));
    let [classic, connect, consumer, share, stored] = ["a", "b", "c", "d", "e"].map(|name| format!("{prefix}-{name}"));
    reset(&browser, &stored, &topic, Target::Offset(4));
    let share_consumer = ["tool", "kafka-console-share-consumer", "--bootstrap-server", &browser.bootstrap];
    let _members = [
        Consumer::join(&browser, &topic, &classic, "classic"),
        Consumer::join(&browser, &topic, &consumer, "consumer"),
        Consumer::start(&[&share_consumer[..], &["--topic", &topic, "--group", &share]].concat()),
    ];
    join_as_worker(&browser, &connect);
    for name in [&classic, &consumer] {
        let group =
            until(&browser, name, |group| group.summary.status == Some(Status::Ok) && group.summary.lag == Some(0));
        assert_eq!(group.members[0].assignment, [(topic.clone(), vec![0, 1])]);
        assert!(group.partitions.iter().all(|partition| partition.owner == Some(0)), "{group:?}");
    }
    let shared = until(&browser, &share, |group| group.members.iter().any(|member| !member.assignment.is_empty()));
    assert!(shared.partitions.iter().all(|partition| partition.owner.is_none() && partition.status.is_none()));
    let workers = until(&browser, &connect, |group| group.members.len() == 1);
    assert!(
        workers.partitions.is_empty() && workers.findings.iter().any(|it| it.lesson == "kafka-connect"),
        "{workers:?}"
    );

    let mut listed = browser.call(&ListGroups { search: prefix.to_uppercase() }).groups;
    listed.sort_by(|a, b| a.name.cmp(&b.name));
    let kinds: Vec<Kind> = listed.iter().map(|group| group.kind).collect();
    assert_eq!(kinds, [Kind::Classic, Kind::Connect, Kind::Consumer, Kind::Share, Kind::OffsetsOnly]);
    let of_topic = browser.call(&TopicGroups { topic: topic.clone() });
    assert_eq!(of_topic.iter().find(|it| it.group == stored).map(|it| (it.lag, it.positions[1].offset)), Some((12, 4)));
    assert_eq!(browser.call(&DescribeGroup { group: unique("missing") }), None);

    let plan = browser.call(&request(&share, &topic, None, Target::Earliest));
    browser.assert_rejects(&ResetOffsets { plan, method: Method::RemoveMembers }, 400, "cannot remove the members");
    browser.assert_rejects(&DeleteGroup { group: classic }, 400, "NON_EMPTY_GROUP");
    browser.call(&DeleteGroup { group: stored.clone() });
    assert_eq!(browser.call(&DescribeGroup { group: stored }), None);
}

#[test]
fn a_reset_and_its_command_commit_what_was_previewed() {
    let browser = Browser::start();
    let (topic, group) = (orders(&browser), unique("-it's $(a), \"b\""));
    for (partition, to, expected) in [
        (None, Target::Earliest, [0, 0]),
        (None, Target::Offset(99), [10, 10]),
        (None, Target::Time(0), [0, 0]),
        (Some(1), Target::Latest, [5, 10]),
        (Some(0), Target::Shift(-2), [3, 5]),
        (Some(1), Target::Skip(None), [5, 6]),
        (Some(1), Target::Skip(Some(5)), [5, 6]),
        (Some(1), Target::SkipWithOthers { record: 7, others: 2 }, [5, 8]),
    ] {
        reset(&browser, &group, &topic, Target::Offset(5));
        let plan = browser.call(&request(&group, &topic, partition, to));
        assert_eq!(offsets(&browser, &group), [5, 5], "a preview changes nothing");
        let command = browser.call(&ResetOffsets { plan, method: Method::Now }).command;
        assert_eq!(offsets(&browser, &group), expected);
        reset(&browser, &group, &topic, Target::Offset(5));
        browser.shell(&command);
        assert_eq!(offsets(&browser, &group), expected, "{command}");
    }
    let [skip, latest, earliest] =
        [(Some(0), Target::Skip(None)), (None, Target::Latest), (None, Target::Earliest)].map(|(partition, to)| {
            ResetOffsets { plan: browser.call(&request(&group, &topic, partition, to)), method: Method::Now }
        });
    browser.shell(&format!("seq 3 | kafka-lab produce {topic} --partition 0 --bootstrap $B"));
    browser.call(&latest);
    assert_eq!(offsets(&browser, &group), [13, 10], "the end is looked up when the reset is applied");
    browser.assert_rejects(&skip, 400, "has changed from 5 to 13");
    browser.shell(&format!("seq 3 | kafka-lab produce {topic} --partition 0 --bootstrap $B"));
    let deletion = format!(r#"{{"version":1,"partitions":[{{"topic":"{topic}","partition":0,"offset":14}}]}}"#);
    browser.shell(&format!(
        "echo '{deletion}' >d.json; kafka-lab tool kafka-delete-records --bootstrap-server $B --offset-json-file d.json"
    ));
    browser.assert_rejects(&earliest, 400, "offset 0 is outside");
    assert_eq!(offsets(&browser, &group), [13, 10]);
    until(&browser, &group, |group| group.findings[0].title.ends_with("is out of range"));
    for (partition, to, words) in [
        (Some(1), Target::Skip(None), "no record was found"),
        (Some(1), Target::Skip(Some(10)), "has no record at offset 10"),
        (Some(1), Target::Skip(Some(3)), "already past"),
        (Some(2), Target::Latest, "has no partition 2"),
    ] {
        browser.assert_rejects(&request(&group, &topic, partition, to), 400, words);
    }
}

#[test]
fn a_skip_passes_only_as_many_records_as_it_names() {
    let browser = Browser::start();
    let (topic, group) = (orders(&browser), unique("g"));
    let skip = |to| request(&group, &topic, Some(0), to);
    lab::until("a coordinator", || browser.try_call(&skip(Target::Skip(Some(0)))).ok());
    browser.assert_rejects(&skip(Target::Skip(Some(3))), 400, "would also skip 3 other records");
    reset(&browser, &group, &topic, Target::Offset(5));
    browser.assert_rejects(&skip(Target::Skip(Some(6))), 400, "would also skip 1 other record.");
    browser.assert_rejects(&skip(Target::SkipWithOthers { record: 8, others: 2 }), 400, "3 other records");

    let others = Some(Others { from: 5, count: 3 });
    let finding = Finding { partition: Some((topic.clone(), 0)), record: Some(8), others, ..Finding::default() };
    let (_, file) = browser.http(&browser.call(&finding.export().unwrap()).url, &[], None);
    let offset = |line| serde_json::from_str::<serde_json::Value>(line).unwrap()["offset"].as_i64().unwrap();
    assert_eq!(String::from_utf8(file).unwrap().lines().map(offset).collect::<Vec<_>>(), [5, 6, 7, 8]);
}

#[test]
fn a_reset_that_is_applied_later_does_not_change_direction() {
    let browser = Browser::start();
    let (topic, group) = (orders(&browser), unique("g"));
    let preview = |to| ResetOffsets { plan: browser.call(&request(&group, &topic, Some(0), to)), method: Method::Now };
    reset(&browser, &group, &topic, Target::Offset(5));
    let file = Target::File(format!("{topic},0,7"));
    let [forward, restore, backward, future] =
        [Target::Offset(7), file, Target::Offset(2), Target::Time(i64::MAX)].map(preview);
    reset(&browser, &group, &topic, Target::Offset(1));
    browser.assert_rejects(&backward, 400, "would now move the group forward");
    reset(&browser, &group, &topic, Target::Offset(9));
    browser.assert_rejects(&forward, 400, "would now move the group backward");
    browser.assert_rejects(&restore, 400, "would now move the group backward");
    browser.call(&backward);
    let applied = ResetState::Applied(format!("{topic}-0 from offset 9 to offset 2"));
    assert_eq!(until(&browser, &group, |_| true).reset, Some(applied));
    browser.shell(&format!("seq 3 | kafka-lab produce {topic} --partition 0 --bootstrap $B"));
    browser.call(&future);
    assert_eq!(offsets(&browser, &group), [13, 9]);
}

#[test]
fn a_waiting_reset_to_the_latest_offset_uses_the_end_at_that_time() {
    let browser = Browser::start();
    let (topic, by_command, by_page) = (orders(&browser), unique("command"), unique("page"));
    let groups = [&by_command, &by_page];
    let members = groups.map(|group| Consumer::join(&browser, &topic, group, "consumer"));
    for group in groups {
        until(&browser, group, |group| group.members.len() == 1);
    }
    let plan = browser.call(&request(&by_page, &topic, Some(0), Target::Latest));
    let shown = browser.call(&ResetOffsets { plan, method: Method::WhenEmpty }).command;
    assert!(shown.contains("--partition 0 --to latest --wait"), "{shown}");
    let reset = ["groups", "reset-offsets", &by_command, "--topic", &topic, "--partition", "0", "--to", "latest"];
    let mut command = lab::lab(&[&reset[..], &["--wait", "--json", "--bootstrap", &browser.bootstrap]].concat());
    let mut command = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut notes = BufReader::new(command.stderr.take().unwrap()).lines();
    assert!(notes.any(|line| line.unwrap().contains("waiting until")));

    browser.shell(&format!("seq 10 | kafka-lab produce {topic} --partition 0 --bootstrap $B"));
    for (member, group) in members.iter().zip(groups) {
        until(&browser, group, |group| group.partitions.first().is_some_and(|it| it.offset == Some(20)));
        lab::signal(member.0.id(), "TERM");
    }
    let printed: serde_json::Value = serde_json::from_slice(&command.wait_with_output().unwrap().stdout).unwrap();
    assert_eq!([&printed["offsets"][0]["from"], &printed["offsets"][0]["to"]], [20, 20]);
    let applied = until(&browser, &by_page, |group| !matches!(group.reset, Some(ResetState::Waiting(_))));
    assert_eq!(applied.reset, Some(ResetState::Applied(format!("{topic}-0 from offset 20 to offset 20"))));
    assert_eq!(groups.map(|group| offsets(&browser, group)[0]), [20, 20]);
}

#[test]
fn exported_offsets_are_restored_by_the_page_and_by_both_commands() {
    let browser = Browser::start();
    let (topic, group, other) = (orders(&browser), unique("g"), unique("h"));
    reset(&browser, &group, &topic, Target::Offset(3));
    reset(&browser, &other, &topic, Target::Offset(7));
    let (export, connection) = (ExportOffsets { group: group.clone() }, browser.call(&DescribeCluster {}).connection);
    let (csv, file) = (browser.call(&export), export.file_name());
    assert_eq!(browser.shell(&format!("{}; cat {file}", export.command(&connection))), csv);
    let tool = "kafka-lab tool kafka-consumer-groups --bootstrap-server $B --reset-offsets";
    assert_eq!(
        browser.shell(&format!("{tool} --group {group} --all-topics --to-current --dry-run --export")).trim(),
        csv.trim()
    );
    browser.shell(&format!("kafka-lab groups export-offsets {group} {other} --bootstrap $B >both.csv"));
    for restore in [
        format!("{tool} --group {group} --group {other} --from-file both.csv --execute"),
        format!("kafka-lab groups restore-offsets {group} {other} --from-file both.csv --bootstrap $B"),
    ] {
        browser.shell(&format!(
            "for g in {group} {other}; do kafka-lab groups reset-offsets $g --shift-by -2 --bootstrap $B; done"
        ));
        assert_eq!(offsets(&browser, &other), [5, 5]);
        browser.shell(&restore);
        assert_eq!([offsets(&browser, &group), offsets(&browser, &other)], [[3, 3], [7, 7]]);
    }
    let restore = |text: String| PreviewReset { group: other.clone(), to: Target::File(text), ..Default::default() };
    assert_eq!(targets(&browser.call(&restore(csv))), [3, 3]);
    let clamped = browser.call(&restore(format!("{topic},1,99\r\n")));
    assert_eq!((targets(&clamped), clamped.notes.len()), (vec![10], 1));
    browser.assert_rejects(&restore(format!("{topic},0,1\n{topic},5,1")), 400, "has no partition 5");
    browser.assert_rejects(&restore(format!("{topic};0;1")), 400, "separated by commas");
    browser.assert_rejects(&restore(format!("{group},{topic},0,1")), 400, "no offsets for group");

    let attached = Browser::attach(&browser.bootstrap, &[]);
    let plan = attached.call(&request(&group, &topic, None, Target::Latest));
    for method in [Method::Now, Method::WhenEmpty, Method::RemoveMembers] {
        attached.assert_rejects(&ResetOffsets { plan: plan.clone(), method }, 403, "--allow-writes");
    }
    attached.assert_rejects(&DeleteGroup { group: group.clone() }, 403, "--allow-writes");
    assert_eq!(offsets(&attached, &group), [3, 3]);
}

#[test]
fn a_group_with_members_is_reset_once_they_leave_or_are_removed() {
    let browser = Browser::start();
    let topic = orders(&browser);
    let [cancelled, waiting, removed] = ["cancelled", "waiting", "removed"].map(unique);
    let members = [(&cancelled, "classic"), (&waiting, "classic"), (&removed, "consumer")];
    let members = members.map(|(group, protocol)| Consumer::join(&browser, &topic, group, protocol));
    let rewind = |group: &str, method| {
        until(&browser, group, |group| {
            group.summary.lag == Some(0) && group.partitions.iter().all(|it| it.offset.is_some())
        });
        ResetOffsets { plan: browser.call(&request(group, &topic, None, Target::Offset(2))), method }
    };
    browser.assert_rejects(&rewind(&waiting, Method::Now), 502, "only while it has no members");
    for group in [&cancelled, &waiting] {
        browser.call(&rewind(group, Method::WhenEmpty));
    }
    browser.assert_rejects(&rewind(&waiting, Method::RemoveMembers), 400, "is waiting");
    assert!(matches!(browser.call(&CancelReset { group: cancelled.clone() }), Some(ResetState::Waiting(_))));
    for (member, group) in members.iter().zip([&cancelled, &waiting]) {
        assert_eq!(offsets(&browser, group), [10, 10]);
        lab::signal(member.0.id(), "TERM");
        until(&browser, group, |group| !group.is_active());
    }
    let applied = until(&browser, &waiting, |group| matches!(group.reset, Some(ResetState::Applied(_))));
    assert_eq!((applied.summary.lag, offsets(&browser, &cancelled)), (Some(16), vec![10, 10]));

    let reset = rewind(&removed, Method::RemoveMembers);
    lab::signal(members[2].0.id(), "STOP");
    browser.shell(&reset.command(&browser.call(&DescribeCluster {}).connection));
    assert_eq!(offsets(&browser, &removed), [2, 2]);
    lab::signal(members[2].0.id(), "CONT");
    lab::until("the member to rejoin and catch up", || (offsets(&browser, &removed) == [10, 10]).then_some(()));
}

#[test]
fn a_marker_is_not_lag_and_an_open_transaction_is_named() {
    let browser = Browser::start();
    let (topic, group) = (browser.create("payments", 1, &[]), unique("g"));
    let config = ProducerConfig { transactional_id: Some(unique("t")), ..Default::default() };
    block_on(async {
        let producer = RunningProducer::start(&browser.bootstrap, config)?;
        let send = async || {
            producer.begin();
            producer
                .send(Record { topic: topic.clone(), value: Some("x".into()), ..Default::default() })
                .await
                .unwrap();
            kafka_lab::client::clients::check(&producer.flush().await).unwrap();
        };
        send().await;
        producer.end(true).await?;
        send().await;
        producer.end(true).await?;
        reset(&browser, &group, &topic, Target::Offset(1));
        assert_eq!(targets(&browser.call(&request(&group, &topic, Some(0), Target::Skip(None)))), [3]);
        reset(&browser, &group, &topic, Target::Offset(3));
        let found = until(&browser, &group, |it| (it.summary.lag, it.summary.status) == (Some(1), Some(Status::Ok)));
        assert!(found.findings[0].advice.starts_with("This lag consists only of transaction markers"), "{found:?}");
        send().await;
        Ok(())
    })
    .unwrap();
    let console = ["tool", "kafka-console-consumer", "--bootstrap-server", &browser.bootstrap, "--topic", &topic];
    let _member =
        Consumer::start(&[&console[..], &["--group", &group, "--isolation-level", "read_committed"]].concat());
    let is_named = |finding: &Finding| finding.title.contains("open transaction");
    let group = until(&browser, &group, |group| group.findings.iter().any(is_named));
    let finding = group.findings.into_iter().find(is_named).unwrap();
    assert!(finding.record == Some(4) && !finding.can_skip, "{finding:?}");
}
