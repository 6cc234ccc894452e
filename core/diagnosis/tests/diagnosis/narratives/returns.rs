//! A broker that has returned, but cannot serve or lead yet.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::Activity,
    replica::{self, ReplicaStanding},
    unloaded,
};
use lab_runtime::view::ClusterView;

use super::{
    cases::{narrate, run},
    endings::{assert_ending, latest},
    run::Run,
};

const SHOP: &str = "shop,controllers=1";

#[test]
fn a_quick_restart_waits_for_the_old_session() {
    let waits = "Broker 1 cannot register until its old session expires (broker.session.timeout.ms).";
    let mut quick = run(SHOP, "kill:1 2s start:1 1s");
    assert_ending(&quick, &["You started broker 1.", waits]);

    quick.wait(10_000);
    assert!(latest(&quick).steps.iter().any(|it| it.text == waits), "the step remains");

    for script in ["kill:1 12s start:1 2s", "stop:1 3s start:1 2s", "kill:A 2s start:A 2s", "add-broker 2s"] {
        assert!(!narrate(SHOP, script).contains("cannot register"), "{script}");
    }
}

#[test]
fn a_returned_broker_that_may_not_lead_says_why() {
    let mut run = run(SHOP, "kill:2 12s kill:3 12s kill:1 12s");
    let eligible = |run: &Run| {
        run.world.view().headline().into_iter().find(|it| it.partition.name == orders()).unwrap().partition.elr
    };

    for (broker, was_eligible, reason) in [
        (3, true, "a crash can lose records, so it is no longer eligible"),
        (2, false, "it is outside the ISR, and may lack committed records"),
    ] {
        assert_eq!(eligible(&run).contains(&NodeId(broker)), was_eligible);
        run.script(&format!("start:{broker} 2s")).unwrap();
        assert_ending(&run, &[&format!("Broker {broker} may not lead orders-0: {reason}.")]);
        assert!(!eligible(&run).contains(&NodeId(broker)));
        assert!(latest(&run).is_over, "the next moves are withheld");
    }

    run.script("start:1 3s").unwrap();
    assert!(latest(&run).steps.iter().all(|it| !it.text.contains("may not lead")));
}

#[test]
fn a_starting_broker_keeps_its_records() {
    let broker = NodeId(1);
    let mut run = run(SHOP, "kill:1 2s");
    let before = run.world.view().replica(broker, &orders()).unwrap().clone();

    // It also keeps them if it is killed again before it has loaded them.
    for script in ["start:1 1s", "kill:1 1s"] {
        run.script(script).unwrap();
        let view = drawn(&run);
        let log = view.replica(broker, &orders()).unwrap();
        assert_eq!((log.log_end_offset, &log.tail), (before.log_end_offset, &before.tail));

        for headline in view.headline() {
            assert_eq!(ReplicaStanding::of(&view, &headline, broker), ReplicaStanding::Unloaded);
        }
    }
}

#[test]
fn a_starting_broker_has_records_that_no_other_replica_shows_but_none_on_a_new_disk() {
    let broker = NodeId(1);
    let mut run = run("one-in-sync,controllers=1,brokers=1,rf=1", "kill:1 start:1 1s");
    let view = drawn(&run);
    let log = view.replica(broker, &orders()).unwrap();
    let activity = Activity::default();
    let tile = |offset| replica::tile(&view, activity.until(view.at), &view.headline()[0], log, offset);
    assert!(tile(log.log_end_offset - 1).is_some() && tile(log.log_end_offset).is_none());

    run.script("kill:1 disk-replace:1 start:1 1s").unwrap();
    assert_eq!(drawn(&run).replica(broker, &orders()), None);
}

fn drawn(run: &Run) -> ClusterView {
    let mut view = run.world.view();
    unloaded::add_logs(&mut view, &run.trace);
    view
}

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}
