//! What the lab has read from the pasted text, and the controls that change its assumptions.

use lab_break::{shown, text};
use lab_common::{order::Order, text::capitalize};
use lab_settings::{Key, Note, Origin, Place, Reading, Setting, Value, Word};
use yew::prelude::*;

use super::State;
use crate::{base::handlers::field_index, state::breaking::Edit, views::widgets::markdown::formatted};

/// The most line numbers of unused keys that are listed.
const MAX_LINES: usize = 12;

pub(super) fn places(state: &State) -> impl Fn(Place) -> String {
    |(file, line)| {
        if state.files.len() == 1 { format!("line {line}") } else { format!("file {}, line {line}", file + 1) }
    }
}

pub(super) fn heading(reading: &Reading) -> String {
    if reading.forms.is_empty() { "The settings".into() } else { format!("Read as {}", reading.forms.join(", ")) }
}

/// Renders each setting with its source. If `restarts` is set, a changed assumption runs the search again.
pub(super) fn settings(state: &State, reading: &Reading, restarts: bool) -> Html {
    let mut sections = shown::sections(reading, state.max_faults);
    let is_given = |section: &shown::Section| {
        section.settings.iter().any(|it| !matches!(it.origin, Origin::Assumed | Origin::Chosen))
    };
    sections.order_by_key(|section| !is_given(section));

    let section = |section: &shown::Section| {
        let settings = &section.subject.settings;
        let row = |&setting: &Setting| {
            let value = match is_open_to_choice(setting) {
                true => choice(state, setting, restarts),
                false => html! { <code>{ text::setting(setting.key, setting.value) }</code> },
            };
            html! {
                <>
                    <dd>{ value }<span>{ shown::origin(settings, setting.key, &places(state)) }</span></dd>
                    if let Some(text) = shown::in_runs(settings, setting.key, state.max_faults) { <dd class="bk-scaled">{ format!("It {text}.") }</dd> }
                </>
            }
        };

        let title = if section.sources.is_empty() {
            <&str>::from(section.part).into()
        } else {
            shown::sources(reading, section.sources, &places(state))
        };
        html! { <><dt>{ capitalize(&title) }if !is_given(section) { <small>{ "not pasted" }</small> }</dt>{ for section.settings.iter().map(row) }</> }
    };
    html! {
        <dl>
            { for sections.iter().map(section) }
            if !reading.unused_lines.is_empty() {
                <dt>{ "Not used" }</dt>
                <dd>{ "Addresses, names, credentials and other keys" }<span>{ unused_lines(state, reading) }</span></dd>
            }
        </dl>
    }
}

fn note(state: &State, note: &Note) -> Html {
    let place = note.place.map(|place| format!("{}: ", capitalize(&places(state)(place))));
    html! { <>{ place }{ formatted(&note.text) }</> }
}

/// Renders the lines that could change the verdict, and are in no run.
pub(super) fn gaps(state: &State, reading: &Reading) -> Html {
    let gaps = reading.gaps.iter().map(|gap| html! { <li><b>{ "Not checked. " }</b>{ note(state, &gap.note) }</li> });
    html! { if !reading.gaps.is_empty() { <ul class="bk-remarks bk-gaps" aria-label="Not checked">{ for gaps }</ul> } }
}

/// Renders the choices that the reader has made, and the keys that the runs leave out.
pub(super) fn remarks(state: &State, reading: &Reading) -> Html {
    html! {
        <ul class="bk-remarks">
            { for reading.notes.iter().map(|it| html! { <li>{ note(state, it) }</li> }) }
            if !reading.not_simulated.is_empty() { <li>{ formatted(&format!("Not simulated: `{}`.", reading.not_simulated.join("`, `"))) }</li> }
        </ul>
    }
}

fn unused_lines(state: &State, reading: &Reading) -> String {
    let lines = &reading.unused_lines;
    match lines[..] {
        [place] => places(state)(place),
        _ if lines.len() > MAX_LINES || state.files.len() > 1 => format!("{} lines", lines.len()),
        _ => format!("lines {}", Vec::from_iter(lines.iter().map(|(_, line)| line.to_string())).join(", ")),
    }
}

fn is_open_to_choice(setting: Setting) -> bool {
    setting.key == Key::Commit
        || matches!(setting.origin, Origin::Assumed | Origin::Chosen) && !values(setting.key).is_empty()
}

fn values(key: Key) -> Vec<Value> {
    let words = |words: &[Word]| words.iter().copied().map(Value::Word).collect();
    match key {
        Key::Acks => vec![Value::Word(Word::All), Value::Number(1), Value::Number(0)],
        Key::EnableIdempotence | Key::UncleanLeaderElection => words(&[Word::True, Word::False]),
        Key::AutoOffsetReset => words(&[Word::Earliest, Word::Latest, Word::None]),
        Key::Commit => words(&[Word::After, Word::Before, Word::Auto, Word::Background]),
        Key::IsolationLevel => words(&[Word::ReadCommitted, Word::ReadUncommitted]),
        Key::ReplicationFactor | Key::MinInsyncReplicas | Key::Brokers | Key::OffsetsReplicationFactor => {
            (1..=5).map(Value::Number).collect()
        }
        _ => Vec::new(),
    }
}

/// Renders the menu that changes an assumption. If it `restarts`, the search then runs again.
pub(super) fn choice(state: &State, Setting { key, value, .. }: Setting, restarts: bool) -> Html {
    if state.shared.is_some() {
        return html! { <code>{ text::setting(key, value) }</code> };
    }

    let mut values = values(key);
    values.extend(Some(value).filter(|value| !values.contains(value)));
    let options = Html::from_iter(
        values.iter().map(|it| html! { <option selected={*it == value}>{ text::setting(key, *it) }</option> }),
    );

    let edit = state.dispatcher();
    let max_faults = Some(state.max_faults);
    let onchange = move |event: Event| {
        edit.dispatch(Edit::Choose(key, values[field_index(&event)]));
        if restarts {
            edit.dispatch(Edit::Start { max_faults });
        }
    };
    html! { <select key={key.name()} aria-label={key.name()} {onchange}>{ options }</select> }
}
