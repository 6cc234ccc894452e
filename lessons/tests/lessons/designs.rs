//! Checks that the outcome of each system-design exercise depends on the learner's choices.

use std::{fs, path::Path};

use lab_lessons::interview::design::{Exercise, Report, Trial, listings};
use lab_sim::sim::Scenario;

fn exercises() -> Vec<(&'static str, Exercise)> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("designs");
    let names = fs::read_dir(&directory).unwrap().map(|entry| entry.unwrap().file_name());
    let visible = names.filter(|name| !name.to_string_lossy().starts_with('.'));
    assert_eq!(visible.count(), listings().len(), "each file needs valid TOML and a `number`");

    let read = |name| Exercise::parse(&fs::read_to_string(directory.join(format!("{name}.toml"))).unwrap());
    listings().iter().map(|it| (it.name, read(it.name).unwrap_or_else(|why| panic!("{}: {why}", it.name)))).collect()
}

fn run(exercise: &Exercise, design: &[usize], seed: u64) -> Report {
    let mut trial = Trial::new(exercise, design, seed).unwrap();
    loop {
        if let Some(report) = trial.advance().unwrap_or_else(|why| panic!("design {design:?}: {why}")) {
            return report;
        }
    }
}

/// Returns every variation of the exercise's reference solution that changes only the choice at `index`. A solution
/// lists the selected option of each choice.
fn single_changes(exercise: &Exercise, index: usize) -> Vec<Vec<usize>> {
    let reference = exercise.reference();
    let others = (0..exercise.choices[index].options.len()).filter(|option| *option != reference[index]);
    others.map(|option| [&reference[..index], &[option], &reference[index + 1..]].concat()).collect()
}

#[test]
fn the_reference_design_meets_every_requirement() {
    for (name, exercise) in exercises() {
        for seed in [exercise.seed, exercise.seed + 1] {
            let report = run(&exercise, &exercise.reference(), seed);
            for (requirement, verdict) in exercise.requirements.iter().zip(report.verdicts) {
                assert!(verdict.has_held, "{name}, seed {seed}: {} Measured: {:?}", requirement.text, verdict.measured);
            }
        }
    }
}

#[test]
fn single_changes_show_that_every_choice_and_requirement_matters() {
    for (name, exercise) in exercises() {
        let mut unbroken: Vec<&String> = exercise.requirements.iter().map(|it| &it.text).collect();
        for (index, choice) in exercise.choices.iter().enumerate() {
            let mut matters = false;
            for design in single_changes(&exercise, index) {
                let verdicts = run(&exercise, &design, exercise.seed).verdicts;
                for (requirement, verdict) in exercise.requirements.iter().zip(verdicts) {
                    if !verdict.has_held {
                        let text = &requirement.text;
                        assert!(!verdict.causes.is_empty(), "{name}, design {design:?}: no cause explains {text:?}");
                        unbroken.retain(|other| *other != text);
                        matters = true;
                    }
                }
            }
            assert!(matters, "{name}: no option of {:?} breaks a requirement", choice.title);
        }
        assert!(unbroken.is_empty(), "{name}: no single change breaks {unbroken:?}");
    }
}

#[test]
fn acks_1_counts_a_click_twice_even_if_offsets_are_committed_first() {
    let (_, exercise) = exercises().into_iter().find(|(name, _)| *name == "activity-tracking").unwrap();
    let mut design = exercise.reference();
    for (choice, selected) in exercise.choices.iter().zip(&mut design) {
        let is_selected = |label: &str| ["`1`", "Before processing", "By partition and offset"].contains(&label);
        *selected = choice.options.iter().position(|option| is_selected(&option.label)).unwrap_or(*selected);
    }
    let verdicts = run(&exercise, &design, exercise.seed).verdicts;
    let index = exercise.requirements.iter().position(|it| it.text == "No click is counted twice.").unwrap();
    assert!(!verdicts[index].has_held && verdicts[index].causes.len() == 1, "{:?}", verdicts[index]);
}

#[test]
fn every_combination_of_options_is_a_valid_scenario() {
    for (name, exercise) in exercises() {
        let mut designs: Vec<Vec<usize>> = vec![Vec::new()];
        for choice in &exercise.choices {
            let extended = |option| designs.iter().map(move |design| [&design[..], &[option]].concat());
            designs = (0..choice.options.len()).flat_map(extended).collect();
        }
        for design in designs {
            let warnings = Scenario::parse(&exercise.scenario(&design).unwrap()).map(|it| it.setting_warnings());
            assert_eq!(warnings, Ok(Vec::new()), "{name}, design {design:?}");
        }
    }
}

#[test]
fn every_topic_of_a_reference_design_needs_two_in_sync_replicas() {
    for (name, exercise) in exercises() {
        let scenario = Scenario::parse(&exercise.scenario(&exercise.reference()).unwrap()).unwrap();
        for topic in scenario.lines().iter().filter(|line| line.kind == "topic") {
            assert_eq!(topic.get("min.insync.replicas"), "2", "{name}, topic {}", topic.name);
        }
    }
}

#[test]
fn a_failed_requirement_is_decided_at_its_cause() {
    let (_, exercise) = exercises().into_iter().find(|(name, _)| *name == "notifications").unwrap();
    let mut trial = Trial::new(&exercise, &[1, 2, 0, 1, 2, 0, 0], exercise.seed).unwrap();
    let report = std::iter::repeat_with(|| trial.advance().unwrap()).flatten().next().unwrap();
    let decided_ms = |measure: &str| {
        let index = exercise.requirements.iter().position(|it| it.measure == measure).unwrap();
        assert!(!report.verdicts[index].has_held, "{measure}");
        trial.decided_at(index).as_ms()
    };

    // The code is produced at 6 s, the senders restart at 11 s, and the leader crashes at 20 s.
    assert!((8000..19_000).contains(&decided_ms("Time until the provider had the code")));
    assert_eq!(decided_ms("Messages sent in time"), 19_000);
    assert!((11_000..30_000).contains(&decided_ms("Messages sent twice")));
    assert!((20_000..26_000).contains(&decided_ms("Acknowledged records lost")));
    assert_eq!(decided_ms("Records in the dead-letter topic"), report.session.cursor.as_ms());
}
