//! The challenges: their list, the page of one, and the page of a report that belongs to none.

mod editor;
mod list;
mod prose;
mod reports;
mod run;
mod tabs;
mod task;
mod verdict;
mod workbench;

use std::rc::Rc;

use yew::prelude::*;

pub(crate) use self::prose::prose;
use self::{list::List, reports::use_reports};
use crate::{
    base::{
        hooks::{use_heading, use_loaded},
        icon::Glyph,
    },
    state::challenge::{
        Content, listing,
        outcome::{OTHER, Outcome},
    },
    views::verdict::{RoundView, Rounds, result, round_icon},
};

#[derive(Properties, PartialEq)]
pub(crate) struct ChallengeProps {
    /// The challenge's name. If it is empty or unknown, the page lists all challenges.
    pub name: String,
}

#[component]
pub(crate) fn ChallengePage(ChallengeProps { name }: &ChallengeProps) -> Html {
    if listing(name).is_some() {
        return html! { <Download key={name.clone()} name={name.clone()} /> };
    }
    let notice = (!name.is_empty()).then_some("The address names no known challenge. Select one of these.");
    html! { <List {notice} /> }
}

#[component]
fn Download(ChallengeProps { name }: &ChallengeProps) -> Html {
    let name = name.clone();
    let content = use_loaded(async move { Content::download(&name).await.map(Rc::new) });
    match &*content {
        None => html! { <p class="ch-waiting" role="status">{ "Loading the challenge…" }</p> },
        Some(Err(why)) => {
            html! { <main class="ch-waiting"><p role="alert">{ format!("The challenge could not be loaded: {why}.") }</p></main> }
        }
        Some(Ok(content)) => html! { <workbench::Workbench content={Rc::clone(content)} /> },
    }
}

/// Renders an opened report of `kafka-lab chaos`, or of a challenge that this page does not have.
#[component]
pub(crate) fn ReportPage() -> Html {
    let redraw = use_force_update();
    match Outcome::latest(OTHER) {
        Some(_) => html! { <OtherReport /> },
        None => html! {
            <List notice="A report is not kept after a reload. Open its file again." on_report={move |()| redraw.force_update()} />
        },
    }
}

#[component]
fn OtherReport() -> Html {
    let heading = use_heading();
    let redraw = use_redraw();
    let reports = use_reports(redraw.clone());
    let Some(outcome) = Outcome::latest(OTHER) else { return Html::default() };
    let props = verdict::props(&outcome, &redraw);
    let title = if outcome.report.challenge == "chaos" { "Chaos run" } else { &outcome.report.challenge };
    html! {
        <main class="ch-frame is-report">
            { header(title, &heading, Html::default()) }
            <section class="ch-side" aria-label="Report">
                <h2 class="ch-result"><span role="status">{ round_icon(outcome.report.verdict) }{ result(&outcome.report) }</span></h2>
                <p class="ch-summary">{ verdict::run_label(&outcome) }</p>
                <Rounds ..props.clone() />
            </section>
            <div class="ch-stage"><RoundView key={outcome.number} ..props /></div>
            <div class="ch-actions">{ reports.error() }{ reports.picker(true) }{ verdict::output_button(&outcome, &redraw) }</div>
        </main>
    }
}

/// A hook that returns a callback which renders the component again, after a change to state that outlives it.
#[hook]
fn use_redraw() -> Callback<()> {
    let redraw = use_force_update();
    use_callback((), move |(), ()| redraw.force_update())
}

/// Renders the link to the list and the page's `title`, followed by `tools`.
fn header(title: &str, heading: &NodeRef, tools: Html) -> Html {
    html! {
        <div class="ch-header">
            <a class="ui-icon" href="#challenges" aria-label="Challenges" title="All challenges"><Glyph name="left" /></a>
            <h1 ref={heading} tabindex="-1">{ title }</h1>
            { tools }
        </div>
    }
}
