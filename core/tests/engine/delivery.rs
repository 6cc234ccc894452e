//! Tests of storing records in a simulated cluster: batches that are too large, `flush.messages`, and the space that
//! is left.

use std::collections::BTreeSet;

use lab_common::id::NodeId;
use lab_protocol::wire::{describe_log_dirs::DescribeLogDirsRequest, frame, records::Records};
use lab_runtime::{machine::Time, trace::EventKind, view::Action};
use lab_sim::{
    recording::Recording,
    sim::{ExternalResponse, Scenario, Session, World},
};

/// Types `line` in the console, and returns the command's output.
fn run(world: &mut World, line: &str) -> String {
    world.act(&Action::Type { line: line.into() }).unwrap();
    world.run_for(10_000);
    world.typed().unwrap().said
}

/// Produces `lines` to a topic with `max.message.bytes=2000`. Returns the producer's output and the topic's records.
fn produce_and_consume(options: &str, lines: &[String]) -> (String, Vec<String>) {
    let mut world = World::new(Scenario::parse("one-broker,quiet,orders.max.message.bytes=2000").unwrap(), 1);
    world.run_for(5000);
    let produce = format!("kafka-console-producer --topic orders {options} <<< '{}'", lines.join("\n"));
    let output = run(&mut world, &produce);
    let read = run(&mut world, "kafka-console-consumer --topic orders --from-beginning --timeout-ms 5000");
    assert_eq!(world.violations(), [] as [String; 0]);
    (output, read.lines().filter(|line| line.starts_with('r')).map(str::to_owned).collect())
}

fn lines(count: usize) -> Vec<String> {
    (0..count).map(|number| format!("r{number:03}")).collect()
}

#[test]
fn a_batch_that_is_too_large_is_stored_in_parts_and_in_order() {
    for options in [
        "",
        "--command-property enable.idempotence=false --command-property retries=0",
        // The second batch is small enough, and must not overtake the first.
        "--batch-size 5000",
    ] {
        assert_eq!(produce_and_consume(options, &lines(500)), (String::new(), lines(500)), "{options}");
    }
}

#[test]
fn only_the_record_that_is_too_large_fails() {
    let mut input = lines(20);
    input.insert(10, "r".repeat(3000));
    let (output, read) = produce_and_consume("", &input);
    assert_eq!(output.matches("RecordTooLargeException").count(), 1, "{output}");
    assert_eq!(read, lines(20));
}

/// Runs `session` for a minute. Returns how many offsets were acknowledged, and how many of them a second time.
fn acknowledged(session: &Session) -> (usize, usize) {
    let mut world = World::from_session(session).unwrap();
    world.run_until(Time::from_ms(60_000));
    let offsets = world.events_since(0).filter_map(|event| match event.kind {
        EventKind::BatchAcked { base_offset, records, .. } => Some(base_offset..base_offset + i64::from(records)),
        _ => None,
    });
    let offsets: Vec<i64> = offsets.flatten().collect();
    let distinct = offsets.iter().collect::<BTreeSet<_>>().len();
    (distinct, offsets.len() - distinct)
}

#[test]
fn a_power_loss_overwrites_nothing_with_flush_messages() {
    let link = "1/one-broker,orders.flush.messages=1/7/c60000000/20000000:power-loss:1/21000000:start:1~903b";
    let mut session = Session::from_link(link).unwrap();
    let (distinct, overwritten) = acknowledged(&session);
    assert!(distinct > 80 && overwritten == 0, "{overwritten} of {distinct}");
    session.scenario = "one-broker".into();
    assert!(acknowledged(&session).1 > 10, "by default, the same power loss loses records");
}

/// Returns the total and the usable bytes of broker 1's log directory.
fn volume(world: &mut World) -> (i64, i64) {
    let request = Records::Parts(frame::request_parts(4, 1, "test", &DescribeLogDirsRequest::default())).bytes();
    let ExternalResponse::Frame(bytes) = world.request_as("User:ANONYMOUS", NodeId(1), request, 5000) else {
        panic!("the broker does not respond");
    };
    let dir = &frame::parse_response::<DescribeLogDirsRequest>(4, &bytes).unwrap().1.results[0];
    (dir.total_bytes, dir.usable_bytes)
}

#[test]
fn describe_log_dirs_reports_the_volume_and_a_replay_repeats_it() {
    let mut world = World::recorded(Scenario::parse("one-broker,quiet").unwrap(), 7);
    world.run_for(5000);
    let (total, usable) = volume(&mut world);
    assert!(0 < usable && usable < total, "{usable} of {total}");
    world.act(&Action::DiskFull { node: NodeId(1), full: true }).unwrap();
    assert_eq!(volume(&mut world), (total, 0));
    // The disk of a replay is not full, so only the recorded size gives the same response.
    for bytes in world.recordings() {
        Recording::open(bytes).unwrap().replay().unwrap();
    }
}
