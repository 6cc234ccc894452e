//! The tools, `kafka-lab groups` and `attach` on consumer, share and streams groups with members.

use std::{
    io::{BufRead, BufReader},
    process::Child,
};

use kafka_lab::client::admin::Client;
use lab_protocol::wire::streams_group_heartbeat::{StreamsGroupHeartbeatRequest, Subtopology, TopicInfo, Topology};
use lab_runtime::view::{GroupType, GroupView};
use serde_json::{Value, json};

use super::{Tools, lab::until, numbered, run, signal, stderr};

/// A console consumer that runs until it is dropped, and then leaves its group.
struct Member(Child);

impl Member {
    /// Starts a console consumer, and waits until it has printed `lines` records.
    fn start(tools: &Tools, line: &str, lines: usize) -> Self {
        let mut member = Self(tools.spawn(line));
        assert_eq!(BufReader::new(member.0.stdout.as_mut().unwrap()).lines().take(lines).count(), lines, "{line}");
        member
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        signal(self.0.id(), "TERM");
        self.0.wait().unwrap();
    }
}

impl Tools {
    /// Runs one of the lab's own commands, and returns its standard output.
    #[track_caller]
    fn lab(&self, line: &str) -> String {
        let output = run(&[line.split(' ').collect(), vec!["--bootstrap", &self.1]].concat());
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    fn described(&self, group: &str) -> Value {
        serde_json::from_str(&self.lab(&format!("groups describe {group} --json"))).unwrap()
    }

    /// Returns the cells under `heading` in the table that a tool prints.
    #[track_caller]
    fn column(&self, line: &str, heading: &str) -> Vec<String> {
        let table = self.text(line);
        let mut rows = table.trim().lines().map(|row| row.split_whitespace().collect::<Vec<_>>());
        let index = rows.next().unwrap().iter().position(|cell| *cell == heading);
        let mut cells: Vec<String> = rows.map(|row| row[index.expect(&table)].into()).collect();
        cells.sort();
        cells
    }

    /// Returns the only group, as `attach` shows it.
    fn attached_group(&self) -> GroupView {
        let (_attached, handle) = kafka_lab::cluster::attach::Attached::new(&self.1).unwrap();
        let [group] = handle.view.borrow().groups().try_into().unwrap();
        group
    }
}

#[test]
fn a_migrating_consumer_group_is_described() {
    let tools = Tools::up();
    tools.topic("t", b"a\nb\n");
    assert_eq!(tools.lab("consume t --group g --group-protocol consumer --exit"), "a\nb\n");
    assert_eq!(tools.column("kafka-groups --list", "TYPE"), ["Consumer"]);
    tools.lab("groups reset-offsets g --to 1");

    let consume = "kafka-console-consumer --topic t --group g --command-property group.protocol=consumer";
    tools.fails(&format!("{consume} --command-property session.timeout.ms=9000"), "cannot be set when");
    let _modern = Member::start(&tools, &format!("{consume} --command-property group.remote.assignor=range"), 1);
    let members = "kafka-consumer-groups --describe --group g --members --verbose";
    let described = tools.described("g");
    assert_eq!(
        (&described["protocol"], &described["members"][0]["target_assignment"]),
        (&json!("range"), &json!(["t-0"]))
    );
    assert_eq!(tools.column(members, "CURRENT-EPOCH"), [described["group_epoch"].to_string()]);
    assert_eq!(tools.column(members, "TARGET-ASSIGNMENT"), ["t:0"]);
    assert!(!tools.text(members).contains("UPGRADED"));
    tools.fails("kafka-consumer-groups --reset-offsets --group g --topic t --to-latest --execute", "is inactive");

    let _classic = Member::start(&tools, "kafka-console-consumer --topic t --group g", 0);
    until("the classic member", || (tools.column(members, "GROUP").len() == 2).then_some(()));
    assert_eq!(tools.column(members, "UPGRADED"), ["false", "true"]);
    let group = tools.attached_group();
    let classic = group.members.iter().filter(|member| member.reconciliation.as_ref().unwrap().is_classic);
    assert_eq!((group.group_type, group.members.len(), classic.count()), (GroupType::Consumer, 2, 1));
}

#[test]
fn a_share_group_acknowledges_only_what_was_written_and_is_described() {
    let tools = Tools::up();
    let all = numbered(3000);
    tools.topic("jobs", all.as_bytes());
    tools.text("kafka-configs --alter --group w --add-config share.auto.offset.reset=earliest");
    let consume = "kafka-console-share-consumer --topic jobs --group w";
    tools.fails(&format!("{consume} --command-property auto.offset.reset=earliest"), "not supported");

    // The first record is not an integer. It stays available unless the option rejects it.
    let integers = format!("{consume} --value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer");
    tools.fails(&integers, "Cannot format jobs-0 at offset 0");
    assert_eq!(tools.text(&format!("{consume} --max-messages 1 --release")), "record-000000\n");
    assert_eq!(tools.text(&format!("{integers} --max-messages 1 --reject-message-on-error")), "");
    assert!(tools.text(&format!("{consume} --max-messages 2989")).lines().eq(all.lines().skip(1).take(2989)));
    until("the start offset", || (tools.described("w")["partitions"][0]["start_offset"] == 2990).then_some(()));
    assert_eq!(tools.column("kafka-share-groups --describe --group w", "LAG"), ["10"]);
    let group = tools.attached_group();
    assert_eq!((group.group_type, group.share_partitions[0].start_offset, group.lag), (GroupType::Share, 2990, 10));

    let member = Member::start(&tools, consume, 10);
    assert_eq!(tools.column("kafka-share-groups --describe --group w --members", "ASSIGNMENT"), ["jobs:0"]);
    assert_eq!(tools.attached_group().members[0].client_id, "console-share-consumer");
    until("attach to show no lag", || (tools.attached_group().lag == 0).then_some(()));
    tools.fails("kafka-share-groups --reset-offsets --group w --all-topics --to-latest --execute", "is not empty");
    tools.fails("kafka-share-groups --delete-offsets --group w --topic jobs", "not empty");
    tools.fails("kafka-share-groups --delete --group w", "is not EMPTY");
    drop(member);

    tools.lab("groups reset-offsets w --to 7");
    assert_eq!(tools.text(&format!("{consume} --max-messages 1")), "record-000007\n");
    tools.lab("groups delete w");
    assert_eq!(tools.text("kafka-share-groups --list --timeout 20000"), "");
}

#[test]
fn a_streams_group_is_described_and_repeats_a_lost_assignment() {
    let tools = Tools::up();
    tools.topic("one", b"a\n");
    tools.lab("topics create two --partitions 2");
    let configs =
        "streams.num.standby.replicas=1,streams.initial.rebalance.delay.ms=0,streams.assignment.interval.ms=0";
    tools.text(&format!("kafka-configs --alter --group app --add-config {configs}"));
    tools.lab("groups reset-offsets app --topic one --to earliest");
    let subtopology = Subtopology {
        subtopology_id: "0".into(),
        source_topics: vec!["one".into(), "two".into()],
        state_changelog_topics: vec![TopicInfo { name: "app-changelog".into(), ..Default::default() }],
        ..Default::default()
    };
    let mut client = Client::connect(tools.1.as_str()).unwrap();
    // Each heartbeat reports no tasks, as that of a member that has lost every response.
    let mut heartbeat = |member: &str, member_epoch| {
        let topology = Topology { epoch: 0, subtopologies: vec![subtopology.clone()] };
        let request = StreamsGroupHeartbeatRequest {
            group_id: "app".into(),
            member_id: member.into(),
            member_epoch,
            rebalance_timeout_ms: 60_000,
            topology: (member_epoch == 0).then_some(topology),
            process_id: Some(format!("process-{member}")),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            ..Default::default()
        };
        client.call(&request).unwrap()
    };
    let first =
        until("the changelog", || Some(heartbeat("a", 0)).filter(|it| it.active_tasks.iter().flatten().count() > 0));
    assert_eq!(heartbeat("a", first.member_epoch).active_tasks, first.active_tasks);
    for member in ["b", "a", "b"] {
        heartbeat(member, 0);
    }

    let described = tools.described("app");
    let of_members = |field: &str| json!([described["members"][0][field], described["members"][1][field]]);
    assert_eq!(described["state"], "Stable");
    assert_eq!(of_members("active_tasks"), json!([["0_0"], ["0_1"]]));
    assert_eq!(of_members("standby_tasks"), json!([["0_1"], ["0_0"]]));
    assert_eq!(of_members("assignment"), json!([["one-0", "two-0"], ["two-1"]]));
    assert!(tools.lab("groups describe app").split_whitespace().rev().take(4).eq(["0_0", "0_1", "process-b", "b"]));
    let group = tools.attached_group();
    let tasks = group.members[1].tasks.as_ref().unwrap().assigned.to_string();
    assert_eq!((group.group_type, group.lag, &*tasks), (GroupType::Streams, 1, "active task 0_1 and standby task 0_0"));
}
