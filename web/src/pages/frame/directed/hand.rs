//! The controls that stand in the picture: a step's button, and the knobs that name a row.

use lab_lessons::step::{
    self, Captions, Domain, Knob, StepControl, StepSpec,
    picture::{Control, ControlKind},
};
use lab_runtime::machine::Time;
use lab_sim::goal::Value;
use yew::prelude::*;

use super::knobs;
use crate::{
    base::icon::Glyph,
    state::{
        context::sends,
        lab::{DirectedView, Lab, LessonCommand, StepPhase},
        settings::less_motion,
    },
    views::widgets::markdown::formatted,
};

/// Returns the controls for the picture's layout, and the element of each.
pub(super) fn controls(
    lab: &Lab,
    captions: &Captions<'_>,
    spec: &StepSpec,
    view: &DirectedView,
    now: Time,
) -> (Vec<Control>, Vec<Html>) {
    if view.is_borrowed {
        return Default::default();
    }
    let all_knobs = spec.knobs();
    let timed = with_moment(all_knobs, view, now);
    // Without motion, nothing plays, and the slider sets the moment.
    let needs_run = all_knobs.iter().any(Knob::is_moment) && !less_motion();
    let is_due = match spec.play {
        Some(_) => timed.is_some() || view.phase != StepPhase::Started && !needs_run,
        None => view.phase == StepPhase::Ready && view.faults.is_empty() && !view.is_predicting(),
    };

    let element = |StepControl { control, knob, choice }: StepControl| {
        let element = match (control.kind, knob) {
            (ControlKind::Field | ControlKind::Slider { .. }, Some(knob)) => {
                knobs::control(lab, captions, view, knob, &all_knobs[knob])
            }
            (ControlKind::Try, _) => {
                let mut values = timed.as_ref().unwrap_or(&view.knobs).clone();
                let mut is_set = None;
                if let Some((knob, choice)) = knob.zip(choice) {
                    is_set = (!needs_run).then(|| view.knobs[knob] == choice);
                    values[knob] = choice;
                }
                button(&control, is_set, sends(lab, LessonCommand::PlayTry { values, continues: timed.is_some() }))
            }
            _ => button(&control, None, sends(lab, LessonCommand::PerformStep)),
        };
        (control, element)
    };
    let all = step::controls(spec, captions, &view.variables, view.control.clone(), is_due && !view.is_altered);
    all.into_iter().map(element).unzip()
}

/// Returns the knobs with their moment set to `now`, if a try is running whose own moment has not come.
fn with_moment(knobs: &[Knob], view: &DirectedView, now: Time) -> Option<Vec<Value>> {
    if view.phase != StepPhase::Started {
        return None;
    }
    let index = knobs.iter().position(Knob::is_moment)?;
    let Domain::Range { from, .. } = knobs[index].domain else { return None };
    let next_ms = (now.ms_since(view.span?.0) as i64 + 1).max(from);

    let mut values = view.knobs.clone();
    let planned = std::mem::replace(&mut values[index], Value::Int(next_ms));
    (planned.as_int()? > next_ms).then_some(values)
}

fn button(control: &Control, is_set: Option<bool>, onclick: Callback<MouseEvent>) -> Html {
    let class = classes!("dr-press", (!control.is_shown).then_some("is-reserved"));
    html! {
        <button {class} aria-pressed={is_set.map(|it| it.to_string())} {onclick}>
            <Glyph name="bolt" /><span>{ formatted(&control.label) }</span>
        </button>
    }
}
