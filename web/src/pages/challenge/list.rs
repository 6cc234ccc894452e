//! The list of challenges.

use yew::prelude::*;

use super::reports::use_reports;
use crate::{
    base::{hooks::use_heading, icon::Glyph},
    state::{
        challenge::{Listing, listings},
        saved::use_saved_progress,
    },
    views::widgets::text::filled,
};

#[derive(Properties, PartialEq)]
pub(super) struct ListProps {
    pub notice: Option<AttrValue>,
    /// Called when a report has been opened.
    #[prop_or_default]
    pub on_report: Callback<()>,
}

#[component]
pub(super) fn List(props: &ListProps) -> Html {
    let (heading, saved, reports) = (use_heading(), use_saved_progress(), use_reports(props.on_report.clone()));
    let is_solved = |listing: &Listing| saved.challenges.contains(&listing.name);
    let solved = listings().iter().filter(|listing| is_solved(listing)).count();
    let card = |(number, listing): (usize, &Listing)| {
        html! {
            <li>
                <a class="ui-card co-path" href={listing.address()}>
                    <h2><span>{ number }</span>{ " " }{ &listing.title }</h2>
                    <p>{ filled(&listing.summary) }</p>
                    <div class="ch-tags">
                        <small>{ if listing.browser { "In the browser, or on your machine" } else { "On your machine" } }</small>
                        if is_solved(listing) { <b><Glyph name="done" />{ "Solved" }</b> }
                    </div>
                </a>
            </li>
        }
    };
    html! {
        <main class="ui-page co-page ch-list">
            <div class="ch-intro">
                <div>
                    <div class="co-title">
                        <h1 ref={heading} tabindex="-1">{ "Challenges" }</h1><p>{ format!("{solved} of {} solved", listings().len()) }</p>
                    </div>
                    <p>{ filled("Write a small producer or consumer. The lab runs it, injects faults at the worst moment, and shows which \
                        record was lost or duplicated, and why. To see a run of `kafka-lab challenge` or `kafka-lab chaos` here, open \
                        the file that `--report` wrote, or drop it on this page.") }</p>
                </div>
                { reports.picker(false) }
            </div>
            if let Some(notice) = &props.notice { <p class="co-notice" role="alert">{ notice }</p> }
            { reports.error() }
            <ol class="co-grid" aria-label="Challenges">{ for (1..).zip(listings()).map(card) }</ol>
        </main>
    }
}
