//! Tests of seeking, forking and varying, mostly with toy nodes that ping each other.

use lab_common::id::NodeId;
use lab_runtime::trace::EventKind;

use super::{super::process::Role, *};

fn timeline() -> Timeline {
    let roles = vec![(NodeId(1), Role::Toy), (NodeId(2), Role::Toy)];
    Timeline::of(World::with_nodes(Scenario::cluster("toys", 0, 2), 7, roles), Vec::new())
}

fn ms(ms: u64) -> Time {
    Time::from_ms(ms)
}

const KILL: Action = Action::Kill { node: NodeId(2) };
const START: Action = Action::Start { node: NodeId(2) };

#[test]
fn seeking_back_and_forth_shows_the_same_state() {
    let mut t = timeline();
    t.seek(ms(12_345));
    t.act(&KILL).unwrap();
    t.seek(ms(20_000));
    t.act(&START).unwrap();
    let times = [0, 1, 4999, 5000, 5001, 12_344, 12_345, 12_346, 15_000, 20_000, 20_001, 31_000];
    let hashes = times.map(|at| {
        t.seek(ms(at));
        assert_eq!(t.now(), ms(at));
        t.world().hash()
    });
    let mut rng = fastrand::Rng::with_seed(5);
    for _ in 0..200 {
        let i = rng.usize(0..times.len());
        t.seek(ms(times[i]));
        assert_eq!(t.world().hash(), hashes[i], "at {} ms", times[i]);
    }
    assert_eq!(t.head(), ms(31_000));
    assert_eq!(t.branches().len(), 1);
}

#[test]
fn a_budget_stops_play_between_steps_without_changing_anything() {
    let (mut a, mut b) = (timeline(), timeline());
    a.seek(ms(9000));
    let mut rounds = 0;
    while !b.play(ms(9000), 3) {
        rounds += 1;
    }
    assert!(rounds > 5);
    assert_eq!(a.world().hash(), b.world().hash());
}

#[test]
fn acting_in_the_past_forks_and_both_branches_stay() {
    let mut t = timeline();
    t.seek(ms(10_000));
    t.act(&KILL).unwrap();
    t.seek(ms(30_000));
    let first = t.world().hash();
    t.seek(ms(8000));
    t.act(&Action::Pause { node: NodeId(1) }).unwrap();
    assert_eq!(t.current_branch(), 1);
    assert_eq!(t.branches()[1].parent, Some((0, ms(8000))));
    t.seek(ms(30_000));
    let second = t.world().hash();
    assert_ne!(first, second);
    t.switch(0, ms(30_000)).unwrap();
    assert_eq!(t.world().hash(), first);
    t.switch(1, ms(60_000)).unwrap();
    assert_eq!((t.now(), t.world().hash()), (ms(30_000), second));
    assert!(t.switch(9, ms(0)).is_err());
}

#[test]
fn a_fork_goes_the_same_way_until_somebody_acts() {
    let mut t = timeline();
    t.seek(ms(10_000));
    let there = t.world().hash();
    t.seek(ms(4000));
    t.fork();
    assert_eq!((t.current_branch(), t.head()), (1, ms(4000)));
    t.seek(ms(10_000));
    assert_eq!(t.world().hash(), there);
    t.act(&KILL).unwrap();
    t.switch(0, ms(10_000)).unwrap();
    assert_eq!((t.head(), t.world().hash()), (ms(10_000), there));
}

#[test]
fn branches_know_when_they_parted() {
    let mut t = timeline();
    t.seek(ms(10_000));
    t.seek(ms(8000));
    t.fork(); // 1, from 0 at 8 s
    t.seek(ms(9000));
    t.fork(); // 2, from 1 at 9 s
    t.seek(ms(3000));
    t.fork(); // 3, from 2 at 3 s, which was still branch 0
    let parted = |a, b| t.parted(a, b).as_ms();
    assert_eq!((parted(0, 1), parted(1, 0), parted(1, 2), parted(0, 2)), (8000, 8000, 9000, 8000));
    assert_eq!((parted(0, 3), parted(2, 3), parted(1, 3)), (3000, 3000, 3000));
    assert_eq!(t.parted(2, 2), Time::MAX);
    let there = t.world_of(0, ms(10_000)).unwrap().hash();
    assert_eq!((t.now(), t.current_branch()), (ms(3000), 3), "asking for another world moves nothing");
    t.switch(0, ms(10_000)).unwrap();
    assert_eq!(t.world().hash(), there);
}

#[test]
fn next_and_previous_find_the_same_events() {
    let mut t = timeline();
    t.seek(ms(6000));
    t.act(&KILL).unwrap();
    t.seek(ms(12_000));
    t.act(&START).unwrap();
    t.seek(ms(0));
    let mut forward = Vec::new();
    while let Some(event) = t.next_event(super::super::interesting, 30_000) {
        assert_eq!(t.now(), event.at);
        forward.push(event.kind);
    }
    assert_eq!(forward, [EventKind::Killed, EventKind::Started]);
    assert_eq!(t.now(), ms(12_000), "where there is nothing to find the cursor stays");
    t.seek(ms(20_000));
    let mut backward = Vec::new();
    while let Some(event) = t.previous_event(super::super::interesting) {
        backward.push(event.kind);
    }
    assert_eq!(backward, [EventKind::Started, EventKind::Killed]);
}

#[test]
fn after_an_hour_a_short_way_back_is_a_short_replay() {
    let mut t = timeline();
    for now in (3_600_000..3_900_000).step_by(5000) {
        t.seek(ms(now));
        let kept: Vec<u64> = t.keyframes[0].iter().map(|world| world.now().as_ms()).collect();
        assert!(kept.iter().any(|at| (now - 50_000..=now - 10_000).contains(at)), "{kept:?}");
        assert!(kept.windows(2).all(|two| two[1] - two[0] < 600_000), "{kept:?}");
    }
}

#[test]
fn a_forgotten_frame_is_rebuilt() {
    let mut t = timeline();
    t.seek(ms(2500));
    let sent = t.world().events().iter().next().unwrap().id;
    let frame = t.frame(sent).unwrap();
    t.seek(ms(3_600_000));
    assert!(t.keyframes[0].len() <= MAX_KEYFRAMES);
    t.seek(ms(1000));
    assert_eq!(t.world().frame(sent), None);
    assert_eq!(t.frame(sent), Some(frame));
}

#[test]
fn going_back_remembers_what_happened_until_then() {
    let mut t = timeline();
    let reported = |t: &Timeline| t.world().events().iter().map(|event| (event.id, event.at)).collect::<Vec<_>>();
    t.seek(ms(7_300));
    let before = reported(&t);
    t.seek(ms(61_000));
    t.seek(ms(7_300));
    assert_eq!(reported(&t), before);
    // A fork shares its parent's events up to the fork, and the parent keeps its later ones.
    t.act(&KILL).unwrap();
    assert_eq!(reported(&t)[..before.len()], before);
    t.seek(ms(30_000));
    t.switch(0, ms(61_000)).unwrap();
    assert_eq!(reported(&t)[..before.len()], before);
    // Seeking to a time whose events were evicted replays part of the history.
    t.seek(ms(22_000_000));
    assert!(reported(&t)[0].1 > ms(3_000_000), "it has forgotten");
    t.seek(ms(3_000_000));
    let since = reported(&t)[0].1;
    assert!((2_400_000..2_970_000).contains(&since.as_ms()), "{since:?}");
    assert!(t.keyframes[0].iter().skip(1).all(|world| world.events().iter().next().is_none()));
}

#[test]
fn an_action_that_cannot_be_done_is_dropped() {
    let roles = vec![(NodeId(1), Role::Toy), (NodeId(2), Role::Toy)];
    let world = World::with_nodes(Scenario::cluster("toys", 0, 2), 7, roles);
    let mut t = Timeline::of(world, vec![(ms(1000), START), (ms(2000), KILL)]);
    t.seek(ms(3000));
    assert_eq!(t.session().actions, [(ms(2000), KILL)]);
    assert_eq!(t.world().actions(), [(ms(2000), KILL)]);
}

#[test]
fn the_same_seed_with_another_setting_does_the_same_otherwise() {
    let mut t = Timeline::new(&Session::new("sandbox", 7)).unwrap();
    t.act(&Action::Kill { node: NodeId(1) }).unwrap();
    t.seek(t.now().plus_ms(4000));
    let (before, at) = (t.world().hash(), t.now());
    for (setting, why) in [
        ("min.insync.replicas=2", "changes nothing"),
        ("min.insync.replica=1", "did you mean"),
        ("broker.session.timeout.ms=x", "broker.session.timeout.ms"),
    ] {
        let error = t.vary(setting).expect_err(setting);
        assert!(error.contains(why), "{error}");
        assert_eq!((t.world().hash(), t.branches().len()), (before, 1));
    }
    t.vary("broker.session.timeout.ms=3000").unwrap();
    assert_eq!((t.now(), t.current_branch(), t.original()), (at, 1, Some(0)));
    let fenced = |t: &Timeline| t.world().events_since(0).any(|e| matches!(e.kind, EventKind::BrokerFenced { .. }));
    assert!(fenced(&t), "a shorter session has ended");
    // Its link reproduces it, and a fork of it still knows the original branch.
    assert_eq!(Timeline::new(&t.session()).unwrap().world().hash(), t.world().hash());
    t.fork();
    assert_eq!(t.original(), Some(0));
    t.switch(0, at).unwrap();
    assert_eq!((t.world().hash(), t.original()), (before, None));
    assert!(!fenced(&t));
}

#[test]
fn the_same_is_done_in_another_cluster() {
    let text = |racks: [&str; 3]| {
        let racks = racks.iter().zip(1..).map(|(rack, id)| format!("broker {id} broker.rack={rack}\n"));
        format!("brokers=3\n{}topic orders partitions=1 rf=2\nproducer P1", racks.collect::<String>())
    };
    let mut t = Timeline::new(&Session::new(&text(["a", "a", "b"]), 7)).unwrap();
    t.seek(ms(12_000));
    t.act(&Action::Kill { node: NodeId(1) }).unwrap();
    t.seek(ms(14_000));
    assert!(t.rebuild_from_start(&text(["a", "a", "b"])).is_err());
    assert_eq!(t.rebuild_from_start(&text(["a", "b", "c"])), Ok(ms(14_000)));
    t.seek(ms(14_000));
    let branch = &t.branches()[1];
    assert_eq!(branch.setting.as_deref(), Some("broker.rack=b of broker 2, broker.rack=c of broker 3"));
    assert_eq!((branch.actions.len(), t.original(), t.current_branch()), (1, Some(0), 1));
    assert_eq!(Timeline::new(&t.session()).unwrap().world().hash(), t.world().hash());
}

#[test]
fn an_old_branch_keeps_no_snapshots_of_its_own_and_replays_to_the_same_state() {
    let mut timeline = Timeline::new(&Session::new("one-broker", 1)).unwrap();
    let mut hashes = Vec::new();
    for _ in 0..6 {
        let from = timeline.now();
        timeline.seek(from.plus_ms(12_000));
        hashes.push((timeline.now(), timeline.world().hash()));
        timeline.seek(from.plus_ms(6000));
        timeline.act(&Action::Heal).unwrap();
    }

    let is_shared = |frame: &Rc<World>| timeline.keyframes[6].iter().any(|it| Rc::ptr_eq(it, frame));
    assert!(timeline.keyframes[..5].iter().flatten().all(is_shared));
    for (branch, (at, hash)) in hashes.into_iter().enumerate() {
        timeline.switch(branch, at).unwrap();
        assert_eq!(timeline.world().hash(), hash, "branch {branch}");
        assert!(timeline.world().events().iter().any(|event| event.at.plus_ms(10_000) < at));
    }
}
