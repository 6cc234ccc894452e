//! Every admin tool that needs a coordinator, a leader or all brokers finishes when that broker is killed, before the
//! tool starts or while it runs.

use lab_common::id::NodeId;
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, World};

/// Broker 1 leads every partition, and is therefore every coordinator.
const SETUP: [&str; 8] = [
    "kafka-topics --create --topic __consumer_offsets --replica-assignment 1:2:3",
    "kafka-topics --create --topic __transaction_state --replica-assignment 1:2:3",
    "kafka-topics --create --topic __share_group_state --replica-assignment 1:2:3",
    "kafka-topics --create --topic jobs --replica-assignment 1:2:3",
    r"kafka-console-producer --topic jobs <<< 'a\nb\nc\nd\ne'",
    "kafka-consumer-groups --reset-offsets --group billing --topic jobs --to-offset 1 --execute",
    "kafka-share-groups --reset-offsets --group workers --topic jobs --to-earliest --execute",
    "kafka-transactions forceTerminateTransaction --transactionalId shop",
];
const KILL: Action = Action::Kill { node: NodeId(1) };
const PLAN: &str = r#"--reassignment-json-file '{"partitions":[{"topic":"jobs","partition":0,"replicas":[3,2]}]}'"#;

fn cluster() -> World {
    let text = "controllers=1, broker.session.timeout.ms=1500, broker.heartbeat.interval.ms=300, \
                offsets.topic.num.partitions=1, transaction.state.log.num.partitions=1, \
                share.coordinator.state.topic.num.partitions=1";
    let mut world = World::new(Scenario::parse(text).unwrap(), 1);
    world.set_tracing(false);
    world.run_for(5000);
    for line in SETUP {
        run(&mut world, line);
        world.run_for(300);
    }
    world
}

fn start(world: &mut World, line: &str) {
    world.act(&Action::Type { line: line.into() }).unwrap();
}

/// Waits for the running tool, and returns its output with single spaces between the words.
fn finish(world: &mut World) -> String {
    let deadline = world.now().plus_ms(90_000);
    while world.typed().unwrap().runs {
        assert!(world.now() < deadline, "the tool does not exit");
        world.run_for(1);
    }
    world.typed().unwrap().said.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn run(world: &mut World, line: &str) -> String {
    start(world, line);
    finish(world)
}

/// Runs `line` in copies of `world`, and kills broker 1 at each of `instants` evenly spaced times, from just before the
/// tool starts until just before it would end. Calls `check` with each world and output.
fn with_failover(world: &World, line: &str, instants: u64, check: impl Fn(&mut World, String)) {
    let mut healthy = world.clone();
    run(&mut healthy, line);
    let duration_ms = healthy.now().ms_since(world.now());
    for after_ms in (0..duration_ms).step_by(duration_ms.div_ceil(instants) as usize) {
        let mut world = world.clone();
        start(&mut world, line);
        world.run_for(after_ms);
        world.act(&KILL).unwrap();
        let output = finish(&mut world);
        check(&mut world, output);
    }
}

#[test]
fn every_tool_follows_a_failover() {
    let world = cluster();
    let [execute, verify] = ["execute", "verify"].map(|it| format!("kafka-reassign-partitions --{it} {PLAN}"));
    // A deletion whose response was lost finds no group the second time, as with Kafka's tools.
    let deleted = "was successful|GroupIdNotFoundException";
    for (line, expected) in [
        ("kafka-consumer-groups --list", "billing"),
        ("kafka-consumer-groups --describe --group billing", "billing jobs 0 1 5 4"),
        ("kafka-consumer-groups --delete --group billing", deleted),
        ("kafka-consumer-groups --delete-offsets --group billing --topic jobs", "jobs 0 Successful"),
        ("kafka-share-groups --describe --group workers", "workers jobs 0 0"),
        ("kafka-share-groups --reset-offsets --group workers --topic jobs --to-latest --execute", "workers jobs 0 5"),
        ("kafka-share-groups --delete-offsets --group workers --topic jobs", "jobs Successful|no offset information"),
        ("kafka-share-groups --delete --group workers", deleted),
        ("kafka-groups --list", "billing"),
        ("kafka-get-offsets --topic jobs", "jobs:0:5"),
        (
            r#"kafka-delete-records --offset-json-file '{"partitions":[{"topic":"jobs","partition":0,"offset":2}]}'"#,
            "low_watermark: 2",
        ),
        ("kafka-transactions list", "TransactionState"),
        ("kafka-transactions describe --transactional-id shop", "Empty"),
        ("kafka-transactions describe-producers --topic jobs --partition 0", "CurrentTransactionStartOffset"),
        ("kafka-transactions find-hanging --topic jobs", "Duration(min)"),
        ("kafka-transactions forceTerminateTransaction --transactionalId shop", ""),
        (
            "kafka-transactions abort --topic jobs --partition 0 --producer-id 9 --producer-epoch 0 --coordinator-epoch 0",
            "",
        ),
        ("kafka-configs --describe --entity-type brokers", "Default configs"),
        ("kafka-log-dirs --describe", "Received log directory information"),
        ("kafka-broker-api-versions", "(id: 3"),
        (&execute, "Successfully started"),
        (&verify, "Clearing topic-level throttles"),
    ] {
        with_failover(&world, line, 6, |_, output| {
            let is_expected = |text: &str| if text.is_empty() { output.is_empty() } else { output.contains(text) };
            assert!(expected.split('|').any(is_expected) && !output.contains("Timed out"), "{line}: {output}");
        });
    }
}

#[test]
fn a_shift_whose_response_is_lost_shifts_once() {
    let line = "kafka-consumer-groups --reset-offsets --group billing --topic jobs --shift-by 1 --execute";
    with_failover(&cluster(), line, 200, |world, output| {
        assert!(output.ends_with("billing jobs 0 2"), "{output}");
        let described = run(world, "kafka-consumer-groups --describe --group billing");
        assert!(described.contains("billing jobs 0 2 5 3"), "{described}");
    });
}

#[test]
fn repeated_lookups_do_not_extend_the_deadline() {
    let mut world = cluster();
    // Without a controller, there is no failover.
    world.act(&Action::Kill { node: NodeId(101) }).unwrap();
    world.act(&KILL).unwrap();
    let began = world.now();
    let output = run(&mut world, "kafka-consumer-groups --describe --group billing --timeout 5000");
    assert!(output.contains("Timed out") && output.contains("describeConsumerGroups (cannot connect"), "{output}");
    assert!((5000..6500).contains(&world.now().ms_since(began)));
}

#[test]
fn a_tool_waits_for_the_broker_that_the_user_named() {
    let mut world = cluster();
    world.act(&KILL).unwrap();
    start(&mut world, "kafka-configs --describe --entity-type brokers --entity-name 1");
    world.run_for(5000);
    world.act(&Action::Start { node: NodeId(1) }).unwrap();
    assert_eq!(finish(&mut world), "Dynamic configs for broker 1 are:");
}
