//! Rounds against the simulator, with a producer that sends each line of its input to broker 1 in its own request, and
//! with a consumer that never fetches.

use base64::{Engine, engine::general_purpose::STANDARD};
use lab_grader::{
    Challenge,
    report::{EventKind, RoundReport, Verdict},
    simulated::{FromProgram, Next, Simulation, Stepped, ToProgram},
};
use lab_protocol::wire::{
    api::Request,
    batch::BatchBuilder,
    consumer_protocol::{self, ConsumerProtocolAssignment, TopicPartitions},
    frame::{parse_response, request_parts},
    join_group::{JoinGroupRequest, JoinGroupRequestProtocol},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
    sync_group::{SyncGroupRequest, SyncGroupRequestAssignment},
};
use lab_sim::sim::{Session, World};

fn write(line: &str) -> FromProgram {
    let ((key, value), mut batch) = (line.split_once(' ').unwrap(), BatchBuilder::new());
    batch.push(0, Some(key.as_bytes()), Some(value.as_bytes()), &[]);
    let partition_data = vec![PartitionProduceData { index: 0, records: batch.build().into() }];
    let topic_data = vec![TopicProduceData { name: "orders".into(), partition_data, ..Default::default() }];
    let request = ProduceRequest { acks: -1, timeout_ms: 1000, topic_data, ..Default::default() };
    send(9, &request)
}

fn send(version: i16, request: &impl Request) -> FromProgram {
    let frame = Records::Parts(request_parts(version, 0, "test", request)).bytes();
    FromProgram::Write { socket: 1, bytes: STANDARD.encode([&(frame.len() as u32).to_be_bytes()[..], &frame].concat()) }
}

/// Runs the round `slow-broker`. The producer exits after its last response, or after sending if it does not flush.
fn grade(flushes: bool) -> (RoundReport, Session) {
    let definition = include_str!("../../../lessons/challenges/first-producer/challenge.toml");
    let text = include_str!("../../../lessons/challenges/first-producer/en.md");
    let mut simulation = Simulation::new(&Challenge::parse("first-producer", definition, text).unwrap(), 1, 7);
    let (mut input, mut unanswered) = (String::new(), 0);
    loop {
        let step = match simulation.advance() {
            Next::Step(step) => step,
            Next::Kill(_) => continue,
            Next::Done => return simulation.finish(),
        };
        let mut outputs = Vec::new();
        for received in step.inputs {
            match received {
                ToProgram::Start { stdin, .. } => {
                    (unanswered, input) = (stdin.lines().count(), stdin);
                    outputs.push(FromProgram::Connect { socket: 1, host: "broker-1".into(), port: 9092 });
                }
                ToProgram::Connected { .. } => outputs.extend(input.lines().map(write)),
                _ => unanswered -= 1,
            }
        }
        if unanswered == 0 || (!flushes && outputs.len() > 1) {
            outputs.push(FromProgram::Exit { code: 0 });
        }
        simulation.stepped(Stepped { run: step.run, deadline_ms: None, outputs });
    }
}

#[test]
fn a_round_is_deterministic_and_its_session_replays_the_cluster() {
    let (report, session) = grade(true);
    assert_eq!(report.verdict, Verdict::Passed, "{}", report.summary);
    assert_eq!(grade(true), (report, session.clone()));
    let world = World::from_session(&Session::from_link(&session.to_link()).unwrap()).unwrap();
    let brokers = world.view().nodes.into_iter().filter_map(|node| node.broker);
    let orders = brokers.flat_map(|broker| broker.replicas).filter(|replica| replica.name.topic == "orders");
    assert_eq!(orders.map(|replica| replica.log_end_offset).sum::<i64>(), 30);
    assert_eq!(world.violations(), [] as [String; 0]);
}

#[test]
fn a_producer_that_does_not_flush_loses_every_record() {
    let (report, _) = grade(false);
    let [violation] = &report.violations[..] else { panic!("{:?}", report.violations) };
    assert_eq!((violation.kind.as_str(), violation.affected.len()), ("lost", 30));
    assert!(violation.steps.iter().any(|step| step.note.contains("exited meanwhile")), "{violation:?}");
}

#[test]
fn overload_excuses_only_a_missed_time_limit() {
    let (mut report, _) = grade(false);
    report.excuse_overload();
    assert_eq!(report.verdict, Verdict::Failed);
    report.violations[0].is_time_limit = true;
    report.excuse_overload();
    assert_eq!((report.verdict, report.violations.len()), (Verdict::Inconclusive, 0));
}

/// Returns the SyncGroup request with which a consumer assigns itself a partition, given its JoinGroup `response`.
fn sync_group(response: &str) -> FromProgram {
    let frame = STANDARD.decode(response).unwrap()[4..].to_vec();
    let (_, joined) = parse_response::<JoinGroupRequest>(3, &frame.into()).unwrap();
    assert_eq!(joined.error_code, 0);

    let assigned_partitions = vec![TopicPartitions { topic: "orders".into(), partitions: vec![0] }];
    let assignment =
        consumer_protocol::encode(&ConsumerProtocolAssignment { assigned_partitions, ..Default::default() });
    let request = SyncGroupRequest {
        group_id: "shipping".into(),
        generation_id: joined.generation_id,
        member_id: joined.member_id.clone(),
        assignments: vec![SyncGroupRequestAssignment { member_id: joined.member_id, assignment }],
        ..Default::default()
    };
    send(2, &request)
}

#[test]
fn a_stalled_consumer_is_explained_by_its_last_events() {
    let definition = include_str!("../../../lessons/challenges/at-least-once/challenge.toml");
    let text = include_str!("../../../lessons/challenges/at-least-once/en.md");
    let mut simulation = Simulation::new(&Challenge::parse("at-least-once", definition, text).unwrap(), 0, 7);
    let join = JoinGroupRequest {
        group_id: "shipping".into(),
        session_timeout_ms: 45_000,
        rebalance_timeout_ms: 45_000,
        protocol_type: "consumer".into(),
        protocols: vec![JoinGroupRequestProtocol { name: "range".into(), ..Default::default() }],
        ..Default::default()
    };

    let mut has_joined = false;
    let (report, session) = loop {
        let step = match simulation.advance() {
            Next::Step(step) => step,
            Next::Kill(_) => continue,
            Next::Done => break simulation.finish(),
        };
        let mut outputs = Vec::new();
        for received in step.inputs {
            match received {
                ToProgram::Start { .. } => {
                    outputs.push(FromProgram::Connect { socket: 1, host: "broker-1".into(), port: 9092 });
                }
                ToProgram::Connected { .. } => outputs.push(send(3, &join)),
                ToProgram::Data { bytes, .. } if !has_joined => {
                    has_joined = true;
                    outputs.push(sync_group(&bytes));
                }
                _ => {}
            }
        }
        simulation.stepped(Stepped { run: step.run, deadline_ms: None, outputs });
    };

    let [violation] = &report.violations[..] else { panic!("{:?}", report.violations) };
    let [_input, started, assigned] = &violation.steps[..] else { panic!("{violation:?}") };
    assert_eq!(violation.kind, "stalled");
    assert_eq!(report.events[started.event].kind, EventKind::Started);
    assert_eq!(assigned.text, "Group shipping assigned orders-0 to instance 1.");
    assert_eq!(assigned.note, "The instance never sent a Fetch request for these partitions.");
    assert!(session.scenario.contains("\ngroup.initial.rebalance.delay.ms=0\n"), "{}", session.scenario);
}
