//! The controls of a free step, and the table of its tries.

use lab_lessons::{
    Step,
    directed::{self, Captions, Direction, Domain, Knob},
};
use lab_sim::goal::Value;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::lab::{DirectedView, Lab, Try},
    views::widgets::text::filled,
};

/// A range with more values gets a slider instead of two buttons.
const MAX_STEPPED: i64 = 8;
/// Earlier tries are not listed.
const MAX_TRIES: usize = 3;

pub(super) fn panel(lab: &Lab, captions: &Captions<'_>, direction: &Direction, view: &DirectedView) -> Html {
    let knobs = direction.play.iter().flat_map(|play| &play.knobs).zip(&view.knobs).enumerate();
    let control = |(index, (knob, value)): (usize, (&Knob, &Value))| {
        let lab = lab.clone();
        let values = view.knobs.clone();
        let onset = Callback::from(move |value: Value| {
            let mut values = values.clone();
            values[index] = value;
            lab.set_knobs(values);
        });
        let labels: Vec<(Value, String)> =
            knob.domain.values().into_iter().map(|it| (it.clone(), captions.knob(knob, &it))).collect();
        html! { <Control key={index} name={captions.first("knob", &knob.name).to_owned()} domain={knob.domain.clone()} {labels} value={value.clone()} {onset} /> }
    };
    html! { <div class="dr-knobs" role="group" aria-label="Settings">{ for knobs.map(control) }</div> }
}

#[derive(Properties, PartialEq)]
struct ControlProps {
    name: String,
    domain: Domain,
    /// Every value, with its text.
    labels: Vec<(Value, String)>,
    value: Value,
    onset: Callback<Value>,
}

#[component]
fn Control(props: &ControlProps) -> Html {
    let ControlProps { name, domain, labels, value, onset } = props;
    // A try takes a moment to prepare, so a slider shows its value while it moves and sets it when it is released.
    let dragged = use_state_eq(|| None::<Value>);
    let shown = dragged.as_ref().unwrap_or(value);
    let text = labels.iter().find(|(it, _)| it == shown).map(|(_, text)| text.clone()).unwrap_or_default();
    let label = name.replace('`', "");
    let read = |event: &Event, domain: &Domain| {
        let text = event.target_unchecked_into::<HtmlInputElement>().value();
        let value =
            if *domain == Domain::Word { text.trim().into() } else { text.parse().map_or(Value::None, Value::Int) };
        domain.contains(&value).then_some(value)
    };
    let onchange = Callback::from({
        let onset = onset.clone();
        let domain = domain.clone();
        let dragged = dragged.setter();
        let before = value.to_string();
        move |event: Event| {
            dragged.set(None);
            match read(&event, &domain) {
                Some(value) => onset.emit(value),
                None => event.target_unchecked_into::<HtmlInputElement>().set_value(&before),
            }
        }
    });
    let input = match *domain {
        Domain::Range { from, to, by } if (to - from) / by < MAX_STEPPED => {
            let button = |sign: &'static str, word: &str, next: i64| {
                let onset = onset.clone();
                let is_allowed = (from..=to).contains(&next);
                let onclick = move |_| {
                    if is_allowed {
                        onset.emit(Value::Int(next));
                    }
                };
                html! { <button aria-label={format!("{word} {label}")} aria-disabled={(!is_allowed).then_some("true")} {onclick}>{ sign }</button> }
            };
            let now = value.as_int().unwrap_or(from);
            html! {
                <div class="dr-stepper">
                    { button("−", "Decrease", now - by) }
                    <input type="number" aria-label={label.clone()} min={from.to_string()} max={to.to_string()} step={by.to_string()} value={now.to_string()} {onchange} />
                    { button("+", "Increase", now + by) }
                </div>
            }
        }
        Domain::Range { from, to, by } => {
            let dragged = dragged.setter();
            let domain = domain.clone();
            let oninput = move |event: InputEvent| dragged.set(read(&event, &domain));
            html! { <input type="range" aria-label={label} aria-valuetext={text.clone()} min={from.to_string()} max={to.to_string()} step={by.to_string()} value={shown.to_string()} {oninput} {onchange} /> }
        }
        Domain::Choices(_) => {
            let choice = |(choice, text): &(Value, String)| {
                let onset = onset.clone();
                let chosen = choice.clone();
                html! { <label><input type="radio" name={label.clone()} checked={choice == value} onchange={move |_| onset.emit(chosen.clone())} /><span>{ filled(text) }</span></label> }
            };
            html! { <div class="dr-choices" role="radiogroup" aria-label={label.clone()}>{ for labels.iter().map(choice) }</div> }
        }
        Domain::Word => html! {
            <input type="text" aria-label={label} value={value.to_string()} maxlength={Domain::MAX_LETTERS.to_string()} autocapitalize="off" spellcheck="false"
                title="Letters, digits and hyphens" {onchange} />
        },
    };
    let has_unit = matches!(domain, Domain::Range { from, to, by } if (to - from) / by >= MAX_STEPPED || text != shown.to_string());
    html! { <div class="dr-knob"><span>{ filled(name) }if has_unit { <b>{ text }</b> }</span>{ input }</div> }
}

pub(super) fn tries(captions: &Captions<'_>, step: &Step, view: &DirectedView) -> Html {
    let play = directed::of(step).and_then(|direction| direction.play.as_ref());
    let Some(play) = play.filter(|_| !view.tries.is_empty()) else { return Html::default() };
    let names = play.knobs.iter().map(|knob| captions.first("knob", &knob.name));
    let names = names.chain(play.figures.iter().map(|(name, _)| captions.first("figure", name)));
    let row = |(index, it): (usize, &Try)| {
        let knobs = play
            .knobs
            .iter()
            .zip(&it.knobs)
            .map(|(knob, value)| html! { <td>{ filled(&captions.knob(knob, value)) }</td> });
        let (tone, glyph, verdict) =
            if it.outcome.is_target_met { ("is-good", "done", ", target met") } else { ("is-bad", "fail", ", missed") };
        // Of several figures, some may be fine in a try that missed the target.
        let class = (play.figures.len() == 1).then_some(tone);
        let figures = play.figures.iter().zip(&it.outcome.figures);
        let figures =
            figures.map(|((name, _), value)| html! { <td {class}>{ captions.value("figure", name, value) }</td> });
        html! { <tr><th scope="row" class={tone}>{ index + 1 }<Glyph name={glyph} /><span class="hide">{ verdict }</span></th>{ for knobs }{ for figures }</tr> }
    };
    html! {
        <table class="dr-tries" aria-label="Tries">
            <thead><tr><th scope="col">{ "Try" }</th>{ for names.map(|name| html! { <th scope="col">{ filled(name) }</th> }) }</tr></thead>
            <tbody>{ for view.tries.iter().enumerate().skip(view.tries.len().saturating_sub(MAX_TRIES)).map(row) }</tbody>
        </table>
    }
}
