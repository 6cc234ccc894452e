//! Checks the knobs of free steps: their places in the picture.

use lab_sim::goal::Value;

use crate::{
    format::fill::Variables,
    step::{
        Domain, Knob,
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
