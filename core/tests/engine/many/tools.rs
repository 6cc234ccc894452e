//! The work of Kafka's tools, which must grow no faster than the number of topics, groups and transactions.

use lab_client::tool::catalog;
use lab_common::work;
use lab_protocol::{
    acl::STANDARD_AUTHORIZER,
    wire::{
        init_producer_id::InitProducerIdRequest,
        share_group_heartbeat::ShareGroupHeartbeatRequest,
        streams_group_heartbeat::{StreamsGroupHeartbeatRequest, Subtopology, Topology},
    },
};
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, World};

use super::cluster::{Cluster, LONG_MS};

const FEW: usize = 8;
const MANY: usize = 40;

/// Each command, with a text that its output contains. `LAST` is the highest number, and `[[...]]` is repeated for each
/// number `#`. The commands run in this order on one cluster.
const COMMANDS: [(&str, &str); 43] = [
    ("kafka-topics --list", "t-LAST"),
    ("kafka-topics --describe", "Topic: t-LAST"),
    ("kafka-console-producer --topic t-0 <<< '[[r-#\\n]]'", ""),
    ("kafka-console-consumer --include t-.* --from-beginning --max-messages COUNT", "r-LAST"),
    ("kafka-get-offsets", "t-LAST:0:0"),
    ("kafka-get-offsets --time max-timestamp", "t-0:0:"),
    ("kafka-configs --describe --entity-type topics --all", "topic t-LAST are"),
    ("kafka-configs --describe --entity-type groups", "group g-LAST are"),
    ("kafka-groups --list", "g-LAST"),
    ("kafka-consumer-groups --list", "g-LAST"),
    ("kafka-consumer-groups --describe --all-groups", "g-LAST"),
    ("kafka-consumer-groups --describe --all-groups --state", "g-LAST"),
    ("kafka-consumer-groups --reset-offsets --all-groups --all-topics --to-latest --execute", "g-LAST"),
    ("kafka-consumer-groups --reset-offsets --group wide [[--topic t-# ]] --to-latest --execute", "t-LAST"),
    ("kafka-consumer-groups --describe --group wide", "t-LAST"),
    ("kafka-consumer-groups --delete-offsets [[--group g-# ]] --topic t-0", "from group g-LAST"),
    ("kafka-consumer-groups --delete --all-groups", "'g-LAST'"),
    ("kafka-share-groups --describe --all-groups", "share-LAST"),
    ("kafka-share-groups --reset-offsets --group share-0 [[--topic t-# ]] --to-earliest --execute", "t-LAST"),
    ("kafka-console-share-consumer --group share-0 --topic t-0 --max-messages COUNT", "r-LAST"),
    ("kafka-share-groups --delete --all-groups", "was successful"),
    ("kafka-streams-groups --describe --all-groups --state", "streams-LAST"),
    ("kafka-streams-groups --reset-offsets --all-groups --all-input-topics --to-latest --execute", "NEW-OFFSET"),
    ("kafka-streams-groups --delete --all-groups --delete-all-internal-topics", "was successful"),
    ("kafka-transactions list", "x-LAST"),
    ("kafka-transactions find-hanging --broker-id 1", "Duration(min)"),
    ("kafka-acls --add --allow-principal User:a --operation Read [[--topic t-# ]]", "name=t-LAST"),
    ("kafka-acls --list [[--topic t-# ]]", "name=t-LAST"),
    ("kafka-acls --remove --force [[--topic t-# ]]", ""),
    ("kafka-log-dirs --describe", "t-LAST-0"),
    ("kafka-leader-election --election-type preferred --all-topic-partitions", ""),
    (
        r#"kafka-delete-records --offset-json-file '{"partitions":[ [[{"topic":"t-#","partition":0,"offset":-1},]] ]}'"#,
        "t-LAST-0",
    ),
    (
        r#"kafka-reassign-partitions --generate --broker-list 1 --topics-to-move-json-file '{"topics":[ [[{"topic":"t-#"},]] ]}'"#,
        "Proposed",
    ),
    ("kafka-reassign-partitions --execute --throttle 1000 PLAN", "Successfully started"),
    ("kafka-reassign-partitions --verify PLAN", "Clearing topic-level"),
    ("kafka-reassign-partitions --cancel PLAN", "None of the specified"),
    ("kafka-topics --alter --topic t-.* --partitions 2", ""),
    ("kafka-metadata-quorum describe --status", "LeaderId"),
    ("kafka-broker-api-versions", "(id: 1"),
    ("kafka-features describe", "metadata.version"),
    ("kafka-cluster cluster-id", "Cluster ID"),
    ("kafka-topics --delete --topic t-.*", ""),
    ("kafka-topics --list", "other"),
];
const PLAN: &str = r#"--reassignment-json-file '{"partitions":[ [[{"topic":"t-#","partition":0,"replicas":[1]},]] ]}'"#;

/// Starts a cluster with `count` topics, transactional IDs, and empty groups of each type.
fn cluster(count: usize) -> World {
    let acls = [("authorizer.class.name", STANDARD_AUTHORIZER), ("super.users", "User:ANONYMOUS")];
    let mut cluster = Cluster::start_with("brokers=1, group.initial.rebalance.delay.ms=0", &acls);
    run(&mut cluster.world, "kafka-transactions forceTerminateTransaction --transactionalId first");
    for number in 0..count {
        let topic = format!("t-{number}");
        cluster.create_topic(&topic, 1, &[1]);
        run(
            &mut cluster.world,
            &format!("kafka-consumer-groups --reset-offsets --group g-{number} --topic {topic} --to-latest --execute"),
        );

        let transactional_id = Some(format!("x-{number}"));
        cluster.request(
            4,
            &InitProducerIdRequest { transactional_id, transaction_timeout_ms: LONG_MS, ..Default::default() },
        );
        let share = ShareGroupHeartbeatRequest {
            group_id: format!("share-{number}"),
            member_id: "only".into(),
            subscribed_topic_names: Some(vec![topic.clone()]),
            ..Default::default()
        };
        assert_eq!(cluster.request(1, &share).error_code, 0);
        assert_eq!(cluster.request(1, &ShareGroupHeartbeatRequest { member_epoch: -1, ..share }).error_code, 0);

        let subtopologies =
            vec![Subtopology { subtopology_id: "0".into(), source_topics: vec![topic], ..Default::default() }];
        let leave = StreamsGroupHeartbeatRequest {
            group_id: format!("streams-{number}"),
            member_id: "only".into(),
            member_epoch: -1,
            ..Default::default()
        };
        let join = StreamsGroupHeartbeatRequest {
            member_epoch: 0,
            rebalance_timeout_ms: LONG_MS,
            topology: Some(Topology { epoch: 0, subtopologies }),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            process_id: Some("process".into()),
            ..leave.clone()
        };
        assert_eq!([join, leave].map(|request| cluster.request(0, &request).error_code), [0, 0]);
    }
    cluster.world
}

fn expand(template: &str, count: usize) -> String {
    let template = template.replace("PLAN", PLAN).replace("LAST", &(count - 1).to_string());
    let template = template.replace("COUNT", &count.to_string());
    let Some((before, (part, after))) = template.split_once("[[").and_then(|(a, b)| Some((a, b.split_once("]]")?)))
    else {
        return template;
    };
    let parts = String::from_iter((0..count).map(|number| part.replace('#', &number.to_string())));
    [before, parts.trim_end_matches(',').trim_end_matches("\\n"), after].concat()
}

fn start(world: &mut World, line: &str) -> usize {
    world.act(&Action::Type { line: line.into() }).unwrap();
    world.typed().unwrap().number
}

/// Runs the tool in `line`, which must succeed, and returns its output.
fn run(world: &mut World, line: &str) -> String {
    let number = start(world, line);
    let deadline = world.now().plus_ms(60_000);
    while world.typed().unwrap().runs && world.now() < deadline {
        world.run_for(20);
    }
    let output = world.typed().unwrap().said;
    assert!(world.has_command_succeeded(number), "{line}: {output}");
    output
}

#[test]
fn the_work_of_every_tool_grows_with_its_job() {
    let is_covered = |name: &str| COMMANDS.iter().any(|(line, _)| line.split(' ').next() == Some(name));
    // `kafka-storage` uses no cluster.
    assert_eq!(Vec::from_iter(catalog().map(|(name, _)| name).filter(|name| !is_covered(name))), ["kafka-storage"]);

    let [few, many] = [FEW, MANY].map(|count| {
        let mut world = cluster(count);
        COMMANDS.map(|(line, expected)| {
            let mut output = String::new();
            let units = work::measure(|| output = run(&mut world, &expand(line, count)));
            assert!(output.contains(&expand(expected, count)), "{line}: {output}");
            units
        })
    });
    // Five times the items take up to five times the work if it is linear, and 25 times if it is quadratic.
    let rows = COMMANDS.iter().zip(few).zip(many).filter(|((_, few), many)| *many >= 7 * few);
    let rows = Vec::from_iter(rows.map(|(((line, _), few), many)| format!("{line}: {few} units, then {many}")));
    assert!(rows.is_empty(), "{}", rows.join("\n"));
}

#[test]
fn a_tool_prints_as_it_goes_and_can_be_cloned_meanwhile() {
    let mut world = cluster(FEW);
    start(&mut world, "kafka-share-groups --describe --all-groups --state");
    while !world.typed().unwrap().said.contains("share-2") {
        world.run_for(1);
    }
    let early = world.typed().unwrap();
    assert!(early.runs && !early.said.contains("share-7"), "{}", early.said);

    let [original, clone] = [world.clone(), world].map(|mut world| {
        world.run_for(5000);
        world.typed().unwrap().said
    });
    assert_eq!(original, clone);
    assert!(original.starts_with(&early.said));
    assert_eq!(original.matches("has no active members").count(), FEW);
}

#[test]
fn a_batch_reaches_every_coordinator_and_keeps_each_groups_result() {
    let mut world = World::new(Scenario::parse("controllers=1, offsets.topic.num.partitions=3").unwrap(), 1);
    world.set_tracing(false);
    world.run_for(5000);
    run(&mut world, "kafka-topics --create --topic jobs --partitions 1");
    run(&mut world, "kafka-console-producer --topic jobs <<< '0\\n1\\n2\\n3\\n4\\n5'");
    for number in 0..6 {
        let reset = "kafka-consumer-groups --reset-offsets --topic jobs --execute";
        run(&mut world, &format!("{reset} --group g-{number} --to-offset {number}"));
    }

    let states = run(&mut world, "kafka-consumer-groups --describe --all-groups --state");
    assert!(["(1)", "(2)", "(3)"].iter().all(|coordinator| states.contains(coordinator)), "{states}");
    run(&mut world, "kafka-consumer-groups --reset-offsets --all-groups --all-topics --shift-by 1 --execute");
    let described = run(&mut world, "kafka-consumer-groups --describe --all-groups");
    let described = Vec::from_iter(described.split_whitespace()).join(" ");
    for number in 0..6 {
        assert!(described.contains(&format!("g-{number} jobs 0 {} 6 {}", number + 1, 5 - number)), "{described}");
    }

    start(&mut world, &expand("kafka-consumer-groups --delete --group absent [[--group g-# ]]", 6));
    world.run_for(2000);
    let deleted = world.typed().unwrap().said;
    assert_eq!(deleted.matches("could not be deleted").count(), 1, "{deleted}");
    assert!(deleted.contains("successfully: 'g-0', 'g-1', 'g-2', 'g-3', 'g-4', 'g-5'"), "{deleted}");
}
