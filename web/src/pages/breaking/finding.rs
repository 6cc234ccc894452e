//! One finding: its narrative, its repair, and the links that play both in the Sandbox.

use std::rc::Rc;

use lab_break::{Change, Finding, HarmKind, NarrativeLine, Place, Repair, Row, SEED, text};
use lab_common::text::tenths;
use lab_runtime::machine::Time;
use lab_settings::Reading;
use yew::prelude::*;

use super::{State, reading};
use crate::{
    base::icon::Glyph,
    state::{backend::Session, breaking::Search, driver, lab::LEAD_MS},
};

pub(super) fn card(state: &State, read: &Reading, finding: &Finding) -> Html {
    let last = finding.narrative.len() - 1;
    let line = |(index, line): (usize, &NarrativeLine)| {
        let text = match () {
            () if index == last => html! { <b class="warn">{ &line.text }</b> },
            () if line.is_action => html! { <b>{ &line.text }</b> },
            () => html! { <span>{ &line.text }</span> },
        };
        html! { <li><time>{ tenths(line.at.as_ms()) }</time>{ text }</li> }
    };

    html! {
        <section class="ui-card bk-case" aria-label="Finding">
            <div>
                <h2>{ "What happens" }</h2>
                { records(finding) }
                <ol class="bk-narrative">{ for finding.narrative.iter().enumerate().map(line) }</ol>
                { link("ui-button is-primary", &finding.scenario, &finding.narrative, html! { <><Glyph name="play" />{ "Play it in the Sandbox" }</> }) }
            </div>
            <div>
                <h2>{ "The smallest change" }</h2>
                if let Some(it) = &finding.repair { { repair(state, read, finding, it) } }
                else if state.search == Search::Running { <p class="mid">{ "The lab is looking for a change that removes this finding and adds no other." }</p> }
                else { <p class="mid">{ "The search ended before it had found one." }</p> }
            </div>
        </section>
    }
}

/// Renders a link that plays `scenario` in the Sandbox, from just before the first line of its `narrative`.
pub(super) fn link(class: &'static str, scenario: &str, narrative: &[NarrativeLine], label: Html) -> Html {
    let cursor = Time::from_ms(narrative[0].at.as_ms().saturating_sub(LEAD_MS));
    let href = format!("#s={}", Session { cursor, ..Session::new(scenario, SEED) }.to_link());

    let address = href.clone();
    let narrative: Rc<[NarrativeLine]> = narrative.into();
    html! { <a {class} {href} onclick={move |_| driver::narrate_when_opened(&address, narrative.clone())}>{ label }</a> }
}

/// Draws the records around the harm, as they were written and as they arrived.
fn records(finding: &Finding) -> Html {
    let labels = match finding.harm.place {
        Place::Log => ["Sent", "In the log"],
        Place::Consumer => ["Offsets", "Processed"],
    };
    let mark = if finding.harm.kind == HarmKind::Lost { "is-lost" } else { "is-harmed" };

    let row = |(label, row): (&'static str, &Row)| {
        let tile = |(number, is_harmed): &(u64, bool)| html! { <i class={is_harmed.then_some(mark)}>{ number }</i> };
        let numbers = Vec::from_iter(row.iter().map(|(number, _)| number.to_string())).join(", ");
        html! { <p role="img" aria-label={format!("{label}: {numbers}")}><span>{ label }</span>{ for row.iter().map(tile) }</p> }
    };
    html! { if !finding.harm.rows.is_empty() { <div class="bk-logs key-none">{ for labels.into_iter().zip(&finding.harm.rows).map(row) }</div> } }
}

fn repair(state: &State, read: &Reading, finding: &Finding, repair: &Repair) -> Html {
    let change = |change: &Change| {
        let [old, new] = text::change(read, *change);
        let part: &str = change.key.part().into();
        html! { <><small>{ format!("{part}, {}", reading::origin(state, read, change.key)) }</small><del>{ format!("- {old}") }</del><ins>{ format!("+ {new}") }</ins></> }
    };
    let row = |(label, [yours, changed]): (&'static str, [String; 2])| {
        html! { <tr><th scope="row">{ label }</th><td>{ yours }</td><td>{ changed }</td></tr> }
    };

    html! {
        <>
            <div class="bk-diff">{ for repair.changes.iter().map(change) }</div>
            <table>
                <thead><tr><th>{ "The same faults" }</th><th>{ "Yours" }</th><th>{ "Changed" }</th></tr></thead>
                <tbody>{ for text::comparison(finding).into_iter().map(row) }</tbody>
            </table>
            <p class="mid">{ text::also_removes(&state.report, finding).map(|it| it + " ") }{ text::times(finding, &read.settings) }</p>
            { link("ui-button", &repair.scenario, &repair.narrative, html! { <><Glyph name="replay" />{ "Replay with the change" }</> }) }
        </>
    }
}
