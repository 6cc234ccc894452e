//! A round against the simulator, with a producer that sends each line of its input to broker 1 in its own request.

use base64::{Engine, engine::general_purpose::STANDARD};
use lab_core::{
    sim::{Session, World},
    wire::{
        batch::BatchBuilder,
        frame::request_parts,
        produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
        records::Records,
    },
};
use lab_grader::{
    Challenge,
    report::{RoundReport, Verdict},
    simulated::{FromProgram, Next, Simulation, Stepped, ToProgram},
};

fn write(line: &str) -> FromProgram {
    let ((key, value), mut batch) = (line.split_once(' ').unwrap(), BatchBuilder::new());
    batch.push(0, Some(key.as_bytes()), Some(value.as_bytes()), &[]);
    let partition_data = vec![PartitionProduceData { index: 0, records: batch.build().into() }];
    let topic_data = vec![TopicProduceData { name: "orders".into(), partition_data, ..Default::default() }];
    let request = ProduceRequest { acks: -1, timeout_ms: 1000, topic_data, ..Default::default() };
    let frame = Records::Parts(request_parts(9, 0, "test", &request)).bytes();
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
