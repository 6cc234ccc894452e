//! Checks the knobs of free steps: their places in the picture.

use lab_sim::goal::Value;

use crate::{
    format::{diagnostic::Diagnostic, fill::Variables, model::Lesson},
    step,
    step::{
        Captions, Domain, Knob, StepRun,
        picture::{Body, Picture},
    },
};

/// Returns the reason why `picture` has no place for the control of `knob`, if there is one.
pub(super) fn place_problem(knob: &Knob, premise: &Variables, picture: &Picture) -> Option<String> {
    let name = &knob.name;
    for value in knob.domain.values().iter().chain([&knob.start]) {
        let id = knob.row(value, premise)?;
        let Some(row) = picture.rows.iter().find(|row| row.id == id) else {
            return Some(format!("the knob {name} is on {id}, which is not drawn"));
        };

        let (Domain::Range { .. }, Value::Int(offset)) = (&knob.domain, value) else { continue };
        let (Body::Log(_), Some(axis)) = (&row.body, row.axis) else {
            return Some(format!("the knob {name} is a pin, but {id} is not a log"));
        };
        // A narrow screen may fold the columns before the subject.
        if !(axis.subject..=axis.end).contains(offset) {
            return Some(format!("the knob {name} can be {offset}, which is not a column of {id}: set `offsets`"));
        }
    }
    None
}

/// Implements the deprecated function of this name. No check uses it.
pub(crate) fn trivial_free_steps(lesson: &Lesson) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for (index, step) in lesson.steps.iter().enumerate() {
        let Some(play) = step::of(step).and_then(|spec| spec.play.as_ref()) else { continue };
        let mut tries: Vec<Vec<Value>> =
            vec![play.knobs.iter().map(last_value).collect(), play.knobs.iter().map(opposite_end).collect()];
        tries.dedup();

        for values in tries {
            if StepRun::of_try(lesson, index, &values).is_ok_and(|run| run.outcome.is_target_met) {
                let problem = format!("the target is met with every knob at its far end: {}", Value::List(values));
                let cure = "measure what the remedy costs, and limit that in `target`";
                found.push(lesson.diagnostic(&Captions::of(lesson, index).key, problem, cure));
            }
        }
    }
    found
}

/// Returns the last choice or the highest number. A typed word has no end, and keeps its start.
fn last_value(knob: &Knob) -> Value {
    knob.domain.values().pop().unwrap_or_else(|| knob.start.clone())
}

/// Returns the end that is farther from the knob's start, or the last value if both are equally far.
fn opposite_end(knob: &Knob) -> Value {
    let values = knob.domain.values();
    let upper_half = &values[values.len().div_ceil(2)..];
    if upper_half.contains(&knob.start) { values[0].clone() } else { last_value(knob) }
}
