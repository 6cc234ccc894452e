//! Each deadline in the view is the time at which its holder really acts.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    trace::{EventKind, GroupEvent, PipelineEvent, ShareOutcome},
    view::{Action, Deadline, DeadlineKind},
};
use lab_sim::sim::World;

use super::{P1, isolate, opened, opened_with, produce};

const A: NodeId = NodeId(1101);
const MEMBER: &str = "consumer A subscribe=orders group.id=billing";

fn find(world: &World, kind: DeadlineKind) -> Option<Deadline> {
    world.view().deadlines().into_iter().find(|deadline| deadline.kind == kind)
}

/// Asserts that the earliest deadline of `kind` stays the same until it is due, and that its holder's next event that
/// `is_expiry` happens in that millisecond.
#[track_caller]
fn expire(world: &mut World, kind: DeadlineKind, is_expiry: impl Fn(&EventKind) -> bool) -> Deadline {
    let deadline = find(world, kind).expect("the timer runs");
    let known = world.events().len();
    assert!(deadline.since <= world.now(), "{deadline:?}");

    while deadline.at.ms_since(world.now()) > 1 {
        world.run_for(deadline.at.ms_since(world.now()) / 2);
        assert!(world.view().deadlines().contains(&deadline), "{deadline:?} became {:?}", find(world, kind));
    }

    world.run_for(1000);
    let event = world.events_since(known).find(|event| event.node == deadline.holder && is_expiry(&event.kind));
    assert_eq!(event.map(|event| event.at.as_ms()), Some(deadline.at.as_ms()), "{deadline:?}");
    deadline
}

fn length_ms(deadline: &Deadline) -> u64 {
    deadline.at.ms_since(deadline.since)
}

/// Returns the leader of `orders-0`, and one of its followers.
fn replicas(world: &World) -> (NodeId, NodeId) {
    let headline = world.view().headline().into_iter().find(|it| it.partition.name.topic == "orders").unwrap();
    (headline.partition.replicas[0], headline.partition.replicas[1])
}

fn produced(lines: &str) -> World {
    let mut world = opened_with(lines);
    produce(&mut world, "7");
    world.run_for(1000);
    world
}

#[test]
fn broker_session() {
    let mut world = opened("shop");
    world.act(&Action::Kill { node: NodeId(2) }).unwrap();
    world.run_for(5000);

    let deadline = expire(&mut world, DeadlineKind::BrokerSession, |it| matches!(it, EventKind::BrokerFenced { .. }));

    assert_eq!(deadline.subject, NodeId(2));
    assert!(world.view().deadlines().iter().all(|it| it.subject != NodeId(2)));
}

#[test]
fn member_session_of_each_protocol() {
    let streams = "application T1 group.id=counts group.protocol=streams steps=count changelog=counts-store-changelog";
    for line in [MEMBER, &format!("{MEMBER} group.protocol=consumer"), &format!("{MEMBER} type=share"), streams] {
        let mut world = opened_with(line);
        let node = world.view().consumers().next().unwrap().id;
        world.act(&Action::Kill { node }).unwrap();
        world.run_for(500);

        let deadline = expire(&mut world, DeadlineKind::MemberSession, |it| matches!(it, EventKind::MemberLeft { .. }));

        assert_eq!(deadline.subject, node, "{line}");
    }
}

#[test]
fn a_restarted_member_has_only_its_previous_session_while_it_joins() {
    let mut world = opened_with(&format!("{MEMBER} session.timeout.ms=9000"));
    world.act(&Action::Kill { node: A }).unwrap();
    world.act(&Action::Start { node: A }).unwrap();
    world.run_for(2000);

    let sessions = world.view().deadlines().into_iter().filter(|it| it.kind == DeadlineKind::MemberSession);
    assert_eq!(sessions.map(|it| (it.subject, length_ms(&it))).collect::<Vec<_>>(), [(A, 9000)]);
}

#[test]
fn replica_lag() {
    let mut world = produced("replica.lag.time.max.ms=7000");
    let (leader, follower) = replicas(&world);
    world.act(&Action::Cut { a: leader, b: follower, one_way: false }).unwrap();
    assert_eq!(find(&world, DeadlineKind::ReplicaLag), None);
    produce(&mut world, "8");
    world.run_for(1000);

    let deadline = expire(&mut world, DeadlineKind::ReplicaLag, |it| matches!(it, EventKind::IsrShrinkAsked { .. }));

    assert_eq!((deadline.subject, deadline.partition), (follower, Some(TopicPartition::new("orders", 0))));
}

#[test]
fn election() {
    let mut world = opened("shop");
    world.act(&Action::Kill { node: world.view().active_controller().unwrap().id }).unwrap();
    world.run_for(100);
    assert_eq!(find(&world, DeadlineKind::BrokerSession), None);

    let deadline = expire(&mut world, DeadlineKind::Election, |it| matches!(it, EventKind::RaftRole { .. }));

    assert_eq!(length_ms(&deadline), 2000);
}

#[test]
fn poll_interval() {
    let mut world = produced(&format!("{MEMBER} processing=20000 max.poll.interval.ms=6000"));

    let is_leave_group = |it: &EventKind| matches!(it, EventKind::Sent(frame) if frame.api_key == 13);
    let deadline = expire(&mut world, DeadlineKind::PollInterval, is_leave_group);

    assert_eq!((deadline.holder, length_ms(&deadline)), (A, 6000));
}

#[test]
fn transaction() {
    let mut world = produced("transactional.id=shop, transaction=10000, transaction.timeout.ms=15000");
    world.run_for(2000);
    world.act(&Action::Kill { node: P1 }).unwrap();

    let deadline = expire(&mut world, DeadlineKind::Transaction, |it| matches!(it, EventKind::Appended { .. }));

    assert_eq!(deadline.subject, P1);
    assert_eq!(world.view().transactions().next().unwrap().1.state, "CompleteAbort");
}

#[test]
fn acquisition_lock() {
    let mut world = produced(&format!("{MEMBER} type=share processing=50000"));

    let deadline = expire(&mut world, DeadlineKind::AcquisitionLock, |it| {
        matches!(it, EventKind::Group(GroupEvent::Settled { outcome: ShareOutcome::LockExpired, .. }))
    });

    assert_eq!((deadline.subject, length_ms(&deadline)), (A, 30_000));
}

#[test]
fn linger_request_and_delivery() {
    let mut world = produced("linger.ms=400, request.timeout.ms=3000, delivery.timeout.ms=8000");
    isolate(&mut world, P1);
    produce(&mut world, "8");
    world.run_for(10);

    let linger = expire(&mut world, DeadlineKind::Linger, |it| matches!(it, EventKind::BatchSent { .. }));
    let request = expire(&mut world, DeadlineKind::Request, |it| matches!(it, EventKind::BatchRetried { .. }));
    let delivery = expire(&mut world, DeadlineKind::Delivery, |it| matches!(it, EventKind::BatchFailed { .. }));

    assert_eq!(request.subject, replicas(&world).0);
    assert_eq!([&linger, &request, &delivery].map(length_ms), [400, 3000, 8000]);
}

#[test]
fn initial_delay_and_join_timeout() {
    let later = "subscribe=orders group.id=billing runs=later max.poll.interval.ms=6000";
    let mut world = opened_with(&format!("consumer A {later}, consumer B {later}"));

    for expected_ms in [3000, 6000] {
        world.act(&Action::AddConsumer { consumer: None }).unwrap();
        world.run_for(2000);

        let deadline =
            expire(&mut world, DeadlineKind::Rebalance, |it| matches!(it, EventKind::GenerationBegan { .. }));

        assert_eq!(length_ms(&deadline), expected_ms);
        isolate(&mut world, A);
    }
}

#[test]
fn retry_backoff() {
    let application = r#"application T1 steps="fail if value~7" exactly-once=off processing=0 backoff=4000"#;
    let mut world = produced(application);
    let is_attempt = |it: &EventKind| matches!(it, EventKind::Pipeline(PipelineEvent::Failed { .. }));
    assert_eq!(length_ms(&expire(&mut world, DeadlineKind::RetryBackoff, is_attempt)), 4000);
}

#[test]
fn retry_topic() {
    let mut world = produced(
        r#"topic retry, application T1 steps="fail if value~7" exactly-once=off processing=0 retry-topics=retry"#,
    );
    let deadline = find(&world, DeadlineKind::RetryBackoff).unwrap();
    assert_eq!(deadline.partition, Some(TopicPartition::new("retry", 0)));

    // The partition resumes at the deadline, but its record arrives only with the next Fetch response.
    let limit = deadline.at.plus_ms(600);
    let attempt =
        world.run_until_event(|it| matches!(it.kind, EventKind::Pipeline(PipelineEvent::Failed { .. })), limit);
    assert!(attempt.unwrap().at >= deadline.at);
}

#[test]
fn auto_commit() {
    let mut world = produced(MEMBER);

    let is_offset_commit = |it: &EventKind| matches!(it, EventKind::Sent(frame) if frame.api_key == 8);
    expire(&mut world, DeadlineKind::AutoCommit, is_offset_commit);

    assert_eq!(find(&world, DeadlineKind::AutoCommit), None);
}

#[test]
fn retention_check() {
    let mut world = produced("log.retention.check.interval.ms=25000, retention.ms=1000");

    let deadline = expire(&mut world, DeadlineKind::RetentionCheck, |it| {
        matches!(it, EventKind::RetentionApplied { from: 0, to: 1, .. })
    });

    assert_eq!(length_ms(&deadline), 25_000);
}

#[test]
fn a_paused_process_has_no_deadlines() {
    let mut world = produced(MEMBER);

    while let Some(deadline) = world.view().deadlines().pop() {
        world.act(&Action::Pause { node: deadline.holder }).unwrap();
        assert!(world.view().deadlines().iter().all(|it| it.holder != deadline.holder));
    }
}
