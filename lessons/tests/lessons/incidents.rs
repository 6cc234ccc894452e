//! Tests when an incident says that its goal is out of reach.

use lab_lessons::{
    course::lesson,
    run::{outlook::Outlook, progress::Progress},
};
use lab_sim::sim::{Scenario, World, read_action};

/// Makes the moves `lines` in the incident "orders are rejected", and returns the outlook with its reason.
fn after(lines: &[&str]) -> (Outlook, Option<String>) {
    let lesson = lesson("incident-stalled").unwrap();
    let mut world = World::new(Scenario::parse(&lesson.scenario).unwrap(), lesson.seed);
    world.run_until(lesson.begins_at);
    let mut progress = Progress::begin(&lesson, &world.view());

    for line in lines {
        let seen = world.events().len();
        world.act(&read_action(&progress.facts.fill(line)).unwrap()).unwrap();
        world.run_for(2000);
        progress.observe(&lesson, &world.view(), world.events_since(seen));
    }
    (progress.outlook(&lesson, &world, true), progress.obstacle(&lesson, &world, &[]))
}

#[test]
fn a_move_that_leaves_no_solution_is_told_before_a_goal_breaks() {
    let (outlook, why) = after(&["start {stranger}"]);
    assert_eq!(outlook, Outlook::Lost);
    assert!(why.as_ref().is_some_and(|why| why.contains("Start only one broker")), "{why:?}");
}

#[test]
fn a_move_that_another_can_complete_is_not_lost() {
    for lines in [&["start {mate}"][..], &["start {lonely}"], &["heal"]] {
        assert_eq!(after(lines), (Outlook::NeedsMove, None), "{lines:?}");
    }
}
