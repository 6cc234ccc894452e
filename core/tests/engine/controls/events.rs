//! The events that link an output to its input, and those of offset resets and fetches.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{EventKind, FrameDetail, PipelineEvent},
    view::Action,
};
use lab_sim::{goal::Expr, sim::World};

use super::{opened_with, produce};

/// Describes each `Emitted` and `RowRead` event, and asserts that it is hidden and causes nothing.
fn flow(world: &World) -> Vec<String> {
    let mut lines = Vec::new();
    for event in world.events_since(0) {
        let (route, record) = match &event.kind {
            EventKind::Pipeline(PipelineEvent::Emitted { input, offset, target, record }) => {
                (format!("{input}@{offset} to {target}"), record)
            }
            EventKind::Pipeline(PipelineEvent::RowRead { table, record }) => (format!("row of {table}"), record),
            _ => continue,
        };

        assert!(event.kind.is_background() && !event.kind.is_interesting());
        assert!(world.events_since(0).all(|other| other.cause != Some(event.id)));
        lines.push(format!("{route}: {}", record.value.as_deref().unwrap_or_default()));
    }
    lines
}

#[test]
fn each_output_names_its_input() {
    let mut world = opened_with(
        r#"topic retry, topic dead, topic changes, topic counts
        application T1 steps="fail if value~7" exactly-once=off retry-topics=retry dead-letter=dead
        application T2 subscribe=dead steps="count | to counts" changelog=changes exactly-once=off"#,
    );
    produce(&mut world, "6");
    produce(&mut world, "7");
    world.run_for(20_000);

    assert_eq!(
        flow(&world),
        ["orders-0@1 to retry: 7", "retry-0@0 to dead: 7", "dead-0@0 to changes: 1", "dead-0@0 to counts: 1"]
    );
}

#[test]
fn a_row_is_read_because_of_the_response_of_the_database() {
    let mut world = opened_with(
        r#"topic events, topic positions, table sales, table outbox
        application T1 steps="insert sales outbox" exactly-once=off
        application T2 source=table:outbox changelog=positions steps="to events""#,
    );
    produce(&mut world, "7");
    world.run_for(3000);

    assert_eq!(
        flow(&world),
        ["orders-0@0 to sales: 7", "orders-0@0 to outbox: 7", "row of outbox: 7", "outbox-0@0 to events: 7"]
    );
    let read = world.events_since(0).find(|it| matches!(it.kind, EventKind::Pipeline(PipelineEvent::RowRead { .. })));
    let cause = world.event(read.unwrap().cause.unwrap()).unwrap();
    assert!(
        matches!(&cause.kind, EventKind::Sent(frame) if frame.response && frame.from == world.view().externals[0].id)
    );
}

#[test]
fn a_snapshot_reads_each_row() {
    let world = opened_with(
        r#"topic positions, table customers, traffic customers from=1000 every=100 records="ana=cc:1; bob=cc:2"
        application T1 connector=cdc source=table:customers changelog=positions steps="to orders""#,
    );

    let rows: Vec<String> = flow(&world).into_iter().filter(|line| line.starts_with("row")).collect();
    assert_eq!(rows, ["row of customers: cc:1", "row of customers: cc:2"]);
}

#[test]
fn a_consumer_resets_a_position_that_retention_has_deleted() {
    let mut world = opened_with("consumer A subscribe=orders, log.retention.check.interval.ms=2000, retention.ms=1000");
    let (node, partition) = (NodeId(1101), TopicPartition::new("orders", 0));
    world.act(&Action::Pause { node }).unwrap();
    world.run_for(1000);
    produce(&mut world, "7");
    world.run_for(5000);

    world.act(&Action::Resume { node }).unwrap();
    world.run_for(2000);

    let kinds = || world.events_since(0).map(|event| &event.kind);
    assert!(kinds().any(|it| *it == EventKind::RetentionApplied { partition: partition.clone(), from: 0, to: 1 }));
    let resets: Vec<_> = kinds().filter(|it| matches!(it, EventKind::OffsetReset { .. })).collect();
    assert_eq!(resets, [&EventKind::OffsetReset { partition, from: Some(0), to: 1 }]);
}

#[test]
fn a_fetch_that_is_not_background_has_its_offsets() {
    let mut world = opened_with("consumer A subscribe=orders");
    let known = world.events().len();
    produce(&mut world, "7");
    world.run_for(3000);

    let mut details = Vec::new();
    for event in world.events_since(known) {
        if let EventKind::Sent(frame) = &event.kind
            && frame.api_key == 1
            && !frame.response
        {
            assert_eq!(frame.detail.is_none(), frame.background);
            details.extend(frame.detail.clone());
        }
    }
    assert!(details.contains(&FrameDetail::Fetch { offsets: vec![(TopicPartition::new("orders", 0), 1)] }));
}

#[test]
fn a_goal_names_the_argument_of_its_first_call() {
    let parse = |text| Expr::parse(text, &[]).unwrap();
    let both = parse(r#"table("outbox").values == table("sales").values"#);

    assert!(both.argument_of("table").is_some());
    assert_eq!(both.argument_of("table"), parse(r#"table("outbox").values"#).argument_of("table"));
    assert_eq!(both.argument_of("application"), None);
}
