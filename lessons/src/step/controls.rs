//! The controls that stand in a step's picture: its button, and the knobs that name a row.

use lab_sim::goal::Value;

use super::{
    Captions, Domain, StepSpec,
    picture::{Control, ControlKind},
};
use crate::format::fill::Variables;

/// A control, with what it sets.
pub struct StepControl {
    pub control: Control,
    /// The index of its knob.
    pub knob: Option<usize>,
    /// The value that a button gives that knob.
    pub choice: Option<Value>,
}

/// Returns the controls of the step `spec`, whose button stands on `button_row`. Its buttons are shown if one `is_due`.
pub fn controls(
    spec: &StepSpec,
    captions: &Captions<'_>,
    variables: &Variables,
    button_row: Option<String>,
    is_due: bool,
) -> Vec<StepControl> {
    let label = captions.line("button").unwrap_or_default();
    let kind = if spec.play.is_some() { ControlKind::Try } else { ControlKind::Action };
    let button = |row: String, label: &str| Control { row, label: variables.fill(label), kind, is_shown: is_due };
    let mut all =
        Vec::from_iter(button_row.map(|row| StepControl { control: button(row, label), knob: None, choice: None }));

    for (index, knob) in spec.knobs().iter().enumerate() {
        let Some(row) = knob.row(&knob.start, variables) else { continue };
        let mut add =
            |control: Control, choice: Option<Value>| all.push(StepControl { control, knob: Some(index), choice });
        let input = |kind| Control { row, label: captions.first("knob", &knob.name).into(), kind, is_shown: true };
        match &knob.domain {
            Domain::Word => add(input(ControlKind::Field), None),
            Domain::Range { from, to, .. } => add(input(ControlKind::Slider { first: *from, last: *to }), None),
            Domain::Choices(choices) => {
                for (row, choice) in choices.iter().filter_map(|it| Some((knob.row(it, variables)?, it))) {
                    let label = label.replace(&format!("{{{}}}", knob.name), &captions.knob(knob, choice));
                    add(button(row, &label), Some(choice.clone()));
                }
            }
        }
    }
    all
}
