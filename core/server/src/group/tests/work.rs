//! Tests that a request costs the same beside few and many members, groups and transactions.

use lab_common::work;

use super::World;

/// Returns the work of each of `commands`.
fn work_of(world: &mut World, commands: &[&str]) -> Vec<u64> {
    commands.iter().map(|command| work::measure(|| world.run(command))).collect()
}

#[test]
fn a_request_during_a_classic_rebalance_visits_no_other_member() {
    let [small, large] = [4, 40].map(|members| {
        let mut world = World::new();
        for member in 0..members {
            world.run(&format!("join M{member} v=3"));
        }
        world.run("wait 7s");
        world.run("leave M0");

        let work = work_of(&mut world, &["heartbeat M1", "join M1", "join New", "join New", "leave M2"]);
        assert!(world.printed.contains("M1: heartbeat REBALANCE_IN_PROGRESS"), "{}", world.printed);
        work
    });
    assert_eq!(large, small);
}

#[test]
fn offsets_and_deletions_visit_no_other_group() {
    let [small, large] = [4, 40].map(|groups| {
        let mut world = World::new();
        for group in 0..groups {
            world.run(&format!("commit A group=other{group} u-0=1"));
            world.run(&format!("join M{group} group=other{group}"));
        }
        let mut work = work_of(&mut world, &["commit A t-0=1", "topic-deleted t"]);

        for group in 0..groups {
            world.run(&format!("txn-commit A group=other{group} pid={group} u-0=2"));
        }
        let commands = [
            "txn-commit A pid=99 t-0=2 t-1=2",
            "end commit pid=99",
            "fetch A stable",
            "delete-offsets A t-0",
            "delete A g",
        ];
        work.extend(work_of(&mut world, &commands));
        assert!(world.printed.contains("offset g t-1 tombstone"), "{}", world.printed);
        work
    });
    assert_eq!(large, small);
}

#[test]
fn classic_members_that_expire_together_cost_linear_work() {
    let [small, large] = [20, 200].map(|members| {
        let mut world = World::new();
        for member in 0..members {
            world.run(&format!("join M{member} v=3"));
        }
        world.run("wait 7s");

        let work = work::measure(|| world.run("wait 120s"));
        world.run("heartbeat M1");
        assert!(world.printed.contains("M1: heartbeat UNKNOWN_MEMBER_ID"), "{}", world.printed);
        work
    });
    assert!(2 * small < large && large <= 12 * small, "from {small} to {large}");
}
