//! The replay of a run in the Sandbox: the link to it, and its narrative above the picture.

use std::rc::Rc;

use lab_break::{Finding, Harm, HarmKind, Place, Row, SEED};
use lab_common::text::tenths;
use lab_runtime::machine::Time;
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, route::FINDINGS},
    state::{
        backend::Session,
        driver,
        lab::{LEAD_MS, Replay},
    },
};

pub(super) fn of(finding: &Finding) -> Rc<Replay> {
    let repaired = finding.repair.as_ref().map(|repair| Replay {
        scenario: repair.scenario.clone(),
        lines: repair.narrative.clone(),
        harm: None,
        repaired: None,
    });
    Rc::new(Replay {
        scenario: finding.scenario.clone(),
        lines: finding.narrative.clone(),
        harm: Some(finding.harm.clone()),
        repaired: repaired.map(Rc::new),
    })
}

/// Renders a link that plays `replay` in the Sandbox, from just before its first line.
pub(super) fn link(class: &'static str, replay: &Rc<Replay>, label: Html) -> Html {
    let cursor = Time::from_ms(replay.lines[0].at.as_ms().saturating_sub(LEAD_MS));
    let href = format!("#s={}", Session { cursor, ..Session::new(&replay.scenario, SEED) }.to_link());

    let address = href.clone();
    let replay = replay.clone();
    html! { <a {class} {href} onclick={move |_| driver::narrate_when_opened(&address, replay.clone())}>{ label }</a> }
}

/// Renders the link to the same faults with the repair, if `replay` has one.
pub(super) fn repaired_link(class: &'static str, replay: &Replay) -> Option<Html> {
    Some(link(class, replay.repaired.as_ref()?, html! { <><Glyph name="replay" />{ "Replay with the change" }</> }))
}

/// Draws the records around the harm, as they were written and as they arrived.
pub(super) fn records(harm: &Harm) -> Html {
    let labels = match harm.place {
        Place::Log => ["Sent", "In the log"],
        Place::Consumer => ["Offsets", "Processed"],
    };
    let mark = if harm.kind == HarmKind::Lost { "is-lost" } else { "is-harmed" };

    let row = |(label, row): (&'static str, &Row)| {
        let tile = |(number, is_harmed): &(u64, bool)| html! { <i class={is_harmed.then_some(mark)}>{ number }</i> };
        let numbers = Vec::from_iter(row.iter().map(|(number, _)| number.to_string())).join(", ");
        html! { <p role="img" aria-label={format!("{label}: {numbers}")}><span>{ label }</span>{ for row.iter().map(tile) }</p> }
    };
    html! { if !harm.rows.is_empty() { <div class="bk-logs key-none">{ for labels.into_iter().zip(&harm.rows).map(row) }</div> } }
}

/// Renders, above the Sandbox's picture, the sentence of `replay` that holds at `now`. The harmed records appear with
/// the last one, since the picture's log has moved on by then.
pub(crate) fn narrated(replay: &Replay, now: Time) -> Html {
    let narrated = replay.lines.partition_point(|line| line.at <= now);
    let is_over = narrated == replay.lines.len();
    // The sentences of one instant stand together, but the last one stands alone.
    let latest = replay.lines[..narrated].last().map(|line| line.at);
    let lines = replay.lines[if is_over { narrated - 1 } else { 0 }..narrated]
        .iter()
        .filter(|line| latest.is_some_and(|latest| latest.ms_since(line.at) < 100));

    html! {
        <div class={classes!("bk-narrated", is_over.then_some("is-over"))}>
            <p role="status" aria-label="Narrative">
                if let Some(at) = latest { <time>{ tenths(at.as_ms()) }</time> } else { { "The first fault is about to happen." } }
                { for lines.map(|line| format!(" {}", line.text)) }
            </p>
            if is_over {
                { replay.harm.as_ref().map(records) }
                { repaired_link("ui-button is-primary", replay) }
            }
            <a class="ui-quiet" href={FINDINGS} aria-label="Back to the findings"><Glyph name="left" />{ "Findings" }</a>
        </div>
    }
}
