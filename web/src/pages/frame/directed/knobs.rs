//! The controls of a free step, and the table of its tries.

use lab_lessons::{
    format::model::{Lesson, Step},
    step::{self, Captions, Domain, Knob, StepSpec},
};
use lab_sim::goal::Value;
use yew::prelude::*;

use crate::{
    base::{
        handlers::{field_value, handler},
        icon::Glyph,
    },
    state::lab::{DirectedView, Lab, LessonCommand, Try},
    views::widgets::markdown::formatted,
};

/// A range with more values gets a slider instead of two buttons.
const MAX_STEPPED: i64 = 8;

pub(super) fn panel(lab: &Lab, captions: &Captions<'_>, spec: &StepSpec, view: &DirectedView) -> Html {
    let knobs = spec.knobs().iter().enumerate();
    let knobs = knobs.filter(|(_, knob)| knob.on.is_none() || knob.is_moment());
    html! { <div class="dr-knobs" role="group" aria-label="Settings">{ for knobs.map(|(index, knob)| control(lab, captions, view, index, knob)) }</div> }
}

/// Renders the control of the `knob` with this `index`.
pub(super) fn control(lab: &Lab, captions: &Captions<'_>, view: &DirectedView, index: usize, knob: &Knob) -> Html {
    let values = view.knobs.clone();
    let onset = handler(lab, move |lab, (value, is_final): (Value, bool)| {
        let mut values = values.clone();
        values[index] = value;
        lab.send(LessonCommand::SetKnobs { values, is_final });
    });
    let labels: Vec<(Value, String)> =
        knob.domain.values().into_iter().map(|it| (it.clone(), captions.knob(knob, &it))).collect();
    let text = captions.knob(knob, &view.knobs[index]);
    let name = captions.first("knob", &knob.name).to_owned();
    html! { <Control key={index} {name} domain={knob.domain.clone()} is_dragged={knob.on.is_some()} {labels} {text} value={view.knobs[index].clone()} {onset} /> }
}

/// Returns the knobs of a try in words.
pub(in super::super) fn settings(lesson: &Lesson, it: &Try) -> String {
    let captions = Captions::of(lesson, it.step);
    let knobs = step::of(&lesson.steps[it.step]).into_iter().flat_map(StepSpec::knobs);
    let setting = |(knob, value): (&Knob, &Value)| {
        format!("{}: {}", captions.first("knob", &knob.name), captions.knob(knob, value))
    };
    Vec::from_iter(knobs.zip(&it.knobs).map(setting)).join("; ")
}

#[derive(Properties, PartialEq)]
struct ControlProps {
    name: String,
    domain: Domain,
    /// Every value, with its text.
    labels: Vec<(Value, String)>,
    value: Value,
    /// The text of that value.
    text: String,
    /// Whether a range is a slider, however few values it has.
    is_dragged: bool,
    /// Called with each new value, and whether the learner has finished setting it.
    onset: Callback<(Value, bool)>,
}

#[component]
fn Control(props: &ControlProps) -> Html {
    let ControlProps { name, domain, labels, value, text, onset, is_dragged } = props;
    // A typed text that the knob cannot have stays in its field, beside the reason.
    let invalid = use_state_eq(|| None::<String>);
    use_effect_with((value.clone(), invalid.setter()), |(_, invalid)| invalid.set(None));
    let typed = (*invalid).clone().unwrap_or_else(|| value.to_string());
    let label = name.replace('`', "");

    let onchange = Callback::from({
        let (onset, domain, invalid) = (onset.clone(), domain.clone(), invalid.setter());
        move |event: Event| {
            let text = field_value(&event);
            let value = domain.parse(text.trim());
            invalid.set(value.is_none().then_some(text));
            value.into_iter().for_each(|value| onset.emit((value, event.type_() == "change")));
        }
    });
    let oninput = onchange.reform(|event: InputEvent| event.into());
    let is_stepped = matches!(*domain, Domain::Range { from, to, by } if (to - from) / by < MAX_STEPPED && !is_dragged);
    let is_invalid = invalid.is_some().then_some("true");

    let input = match *domain {
        Domain::Range { from, to, by } if is_stepped => {
            let button = |sign: &'static str, word: &str, next: i64| {
                let is_allowed = (from..=to).contains(&next);
                let onclick = is_allowed.then(|| onset.reform(move |_| (Value::Int(next), true)));
                html! { <button aria-label={format!("{word} {label}")} aria-disabled={(!is_allowed).then_some("true")} {onclick}>{ sign }</button> }
            };
            let now = value.as_int().unwrap_or(from);
            html! {
                <div class="dr-stepper">
                    { button("−", "Decrease", now - by) }
                    <input type="number" aria-label={label.clone()} min={from.to_string()} max={to.to_string()} step={by.to_string()} value={typed} aria-invalid={is_invalid} {oninput} {onchange} />
                    { button("+", "Increase", now + by) }
                </div>
            }
        }
        Domain::Range { from, to, by } => {
            html! { <input type="range" aria-label={label} aria-valuetext={text.clone()} min={from.to_string()} max={to.to_string()} step={by.to_string()} value={typed} {oninput} {onchange} /> }
        }
        Domain::Choices(_) => {
            let choice = |(choice, text): &(Value, String)| {
                let chosen = choice.clone();
                html! { <label><input type="radio" name={label.clone()} checked={choice == value} onchange={onset.reform(move |_| (chosen.clone(), true))} /><span>{ formatted(text) }</span></label> }
            };
            html! { <div class="dr-choices" role="radiogroup" aria-label={label.clone()}>{ for labels.iter().map(choice) }</div> }
        }
        Domain::Word => html! {
            <input type="text" aria-label={label} value={typed} aria-invalid={is_invalid} maxlength={Domain::MAX_LETTERS.to_string()} autocapitalize="off" spellcheck="false"
                title="Letters, digits and hyphens" {oninput} {onchange} />
        },
    };
    let has_unit = matches!(domain, Domain::Range { .. }) && (!is_stepped || *text != value.to_string());
    let allowed = || match domain {
        Domain::Word => format!("Type 1 to {} letters, digits or hyphens.", Domain::MAX_LETTERS),
        _ => format!("Use one of {}.", Vec::from_iter(labels.iter().map(|(it, _)| it.to_string())).join(", ")),
    };
    html! {
        <div class="dr-knob">
            <span>{ formatted(name) }if has_unit { <b>{ text }</b> }</span>
            { input }
            if invalid.is_some() { <small role="alert">{ allowed() }</small> }
        </div>
    }
}

pub(super) fn tries(captions: &Captions<'_>, step: &Step, view: &DirectedView) -> Html {
    let play = step::of(step).and_then(|spec| spec.play.as_ref());
    if view.tries.is_empty() {
        return Html::default();
    }
    let Some(play) = play else { return Html::default() };
    let names = play.knobs.iter().map(|knob| captions.first("knob", &knob.name));
    let names = names.chain(play.figures.iter().map(|(name, _)| captions.first("figure", name)));
    let row = |it: &Try| {
        let knobs = play
            .knobs
            .iter()
            .zip(&it.knobs)
            .map(|(knob, value)| html! { <td>{ formatted(&captions.knob(knob, value)) }</td> });
        let (tone, glyph, verdict) =
            if it.outcome.is_target_met { ("is-good", "done", ", target met") } else { ("is-bad", "fail", ", missed") };
        // Of several figures, some may be fine in a try that missed the target.
        let class = (play.figures.len() == 1).then_some(tone);
        let figures = play.figures.iter().zip(&it.outcome.figures);
        let figures =
            figures.map(|((name, _), value)| html! { <td {class}>{ captions.value("figure", name, value) }</td> });
        html! { <tr><th scope="row" class={tone}>{ it.number }<Glyph name={glyph} /><span class="hide">{ verdict }</span></th>{ for knobs }{ for figures }</tr> }
    };
    html! {
        <table class="dr-tries" aria-label="Tries">
            <thead><tr><th scope="col">{ "Try" }</th>{ for names.map(|name| html! { <th scope="col">{ formatted(name) }</th> }) }</tr></thead>
            <tbody>{ for view.tries.iter().skip(view.tries.len().saturating_sub(Try::LISTED)).map(row) }</tbody>
        </table>
    }
}
