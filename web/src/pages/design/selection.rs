//! Saves the options selected in a system-design exercise to session storage, so that they survive a reload.
//!
//! They are stored by title and label, not by index, so that an edited exercise never restores a different option.

use std::collections::BTreeMap;

use lab_common::sorted::SortedMap;
use lab_lessons::interview::design::{Choice, Exercise};

use crate::base::{
    lenient::{parse, to_json},
    storage::Storage,
};

/// The index of the option that the learner selected for each decision of a system design exercise, by decision index.
/// Decisions not made yet have no entry.
pub(super) type Selection = SortedMap<usize, usize>;

/// Loads the selection for the exercise called `name`. Unreadable data, and unknown choices and options, are ignored.
pub(super) fn load(name: &str, exercise: &Exercise) -> Selection {
    let labels: BTreeMap<String, String> =
        Storage::Session.get(&key(name)).and_then(|text| parse(&text)).unwrap_or_default();
    let selected = |(index, choice): (usize, &Choice)| {
        let label = labels.get(&choice.title)?;
        Some((index, choice.options.iter().position(|option| option.label == *label)?))
    };
    exercise.choices.iter().enumerate().filter_map(selected).collect()
}

pub(super) fn save(name: &str, exercise: &Exercise, selection: &Selection) {
    let mut labels = SortedMap::new();
    for (&index, &option) in selection {
        let choice = &exercise.choices[index];
        labels.insert(&choice.title, &choice.options[option].label);
    }
    Storage::Session.set(&key(name), to_json(&labels));
}

/// Notes that `design` has been run, as the indexes of its options.
pub(super) fn save_run(name: &str, design: &[usize]) {
    Storage::Session.set(&run_key(name), format!("{design:?}"));
}

/// Whether `design` is the one that was run last in this tab.
pub(super) fn was_run(name: &str, design: &[usize]) -> bool {
    Storage::Session.get(&run_key(name)) == Some(format!("{design:?}"))
}

fn run_key(name: &str) -> String {
    format!("kafka-lab.design-result {name}")
}

fn key(name: &str) -> String {
    format!("kafka-lab.design {name}")
}
