//! Two branches side by side: their differences at the same instant, and the events that occurred in only one of them.

use lab_common::text::tenths;
use lab_runtime::{machine::Time, trace::Event as Happened};
use yew::prelude::*;

use super::vary::Vary;
use crate::{
    base::{
        handlers::{field_value, handler},
        pace,
    },
    state::{
        backend::{Branch, MEASURES, Side},
        context::{SnapshotProps, use_lab},
    },
};

#[component]
pub(crate) fn Compare(props: &SnapshotProps) -> Html {
    let lab = use_lab();
    let branches = &props.snapshot.branches;
    // Initially compare the current branch with its parent.
    let (left, right) = first_pair(branches);
    let (left, right) = (use_state(|| left), use_state(|| right));
    let heads: Vec<_> = branches.iter().map(|branch| branch.head.0 / 1_000_000).collect();
    // Playback moves the head continuously; recomputing once per simulated second is enough.
    let found =
        use_memo((*left, *right, heads), |(left, right, _)| lab.cluster(|cluster| cluster.compare(*left, *right)));
    if branches.len() < 2 {
        return html! {
            <div class="compare">
                <Vary />
                <p class="mid">{ "There is only one branch so far. To create a second, run again with another setting, or rewind the timeline and take a different action. This view then shows how the two differ." }</p>
            </div>
        };
    }
    let pick = |chosen: &UseStateHandle<usize>, label: &'static str| {
        let onchange = handler(chosen, |state, event: Event| {
            if let Ok(branch) = field_value(&event).parse() {
                state.set(branch);
            }
        });
        html! {
            <select class="field" aria-label={label} {onchange}>
                { for branches.iter().enumerate().map(|(i, branch)| html! {
                    <option key={i} value={i.to_string()} selected={i == **chosen}>{ &branch.name }</option>
                }) }
            </select>
        }
    };
    let body = match &*found {
        Err(error) => html! { <p class="warn">{ error }</p> },
        Ok(_) if left == right => html! { <p class="mid">{ "These are the same branch." }</p> },
        Ok(found) => html! {
            <>
                <p class="small mid" role="status">{ format!(
                    "{}; compared at {}. {}{}", history(found.parted), pace::seconds(found.at),
                    played_on(&branches[*left].name, &found.left), played_on(&branches[*right].name, &found.right),
                ) }</p>
                <div class="versus">
                    <table>
                        <caption class="hide">{ "Differences" }</caption>
                        <thead><tr><td></td><td></td><th>{ &branches[*left].name }</th><th>{ &branches[*right].name }</th></tr></thead>
                        <tbody>
                            { for MEASURES.iter().enumerate().map(|(i, measure)| {
                                let [left, right] = found.outcomes.map(|outcome| measure.text(&outcome));
                                // Always show the first metric, because users look for it. Unknown values may differ.
                                let is_known = !found.outcomes.iter().any(measure.is_unknown);
                                if left == right && is_known && i > 0 { return Html::default() }
                                html! { <tr key={measure.name}><td><b>{ "total" }</b></td><td class="dim">{ measure.name }</td><td>{ left }</td><td>{ right }</td></tr> }
                            }) }
                            { for found.differences.iter().map(|d| html! {
                            <tr key={format!("{} {}", d.subject, d.what)}><td><b>{ &d.subject }</b></td><td class="dim">{ d.what }</td><td>{ &d.left }</td><td>{ &d.right }</td></tr>
                            }) }
                        </tbody>
                    </table>
                    if found.differences.is_empty() { <p class="mid">{ "No differences at this time." }</p> }
                    { only(&branches[*left].name, &found.left) }
                    { only(&branches[*right].name, &found.right) }
                </div>
            </>
        },
    };
    html! {
        <div class="compare" role="group" aria-label="Compare branches">
            <Vary />
            <div class="pick">{ pick(&left, "Left branch") }<span>{ "against" }</span>{ pick(&right, "Right branch") }</div>
            { body }
        </div>
    }
}

fn first_pair(branches: &[Branch]) -> (usize, usize) {
    let current = branches.iter().position(|branch| branch.current).unwrap_or(0);
    match branches.get(current).and_then(|branch| branch.parent) {
        Some((parent, _)) => (parent, current),
        None => (current, branches.len().saturating_sub(1)),
    }
}

fn history(parted: Time) -> String {
    match parted {
        Time::ZERO => "Two runs with the same seed".into(),
        parted => format!("Identical until {}", pace::seconds(parted)),
    }
}

fn played_on(name: &str, side: &Side) -> String {
    match side.played_on_ms {
        0 => String::new(),
        ms => format!("For the comparison, {name} was run for another {}. ", tenths(ms)),
    }
}

/// Renders the events that occurred only in the run called `name`, one of two runs being compared.
fn only(name: &str, side: &Side) -> Html {
    let line = |(event, words): (&Happened, &String)| {
        html! { <li key={event.id.0}><span class="mono dim">{ pace::seconds(event.at) }</span>{ " " }{ words }</li> }
    };
    html! {
        <section>
            <h3>{ format!("Only in {name}") }</h3>
            if side.events.is_empty() { <p class="small dim">{ "no notable events" }</p> }
            <ul class="small">{ for side.events.iter().zip(&side.words).map(line) }</ul>
            if side.more > 0 { <p class="small dim">{ format!("and {} more", side.more) }</p> }
        </section>
    }
}
