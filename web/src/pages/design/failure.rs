//! The first requirement that a design failed, which the Sandbox names above the design's run.

use lab_common::text::tenths;
use lab_lessons::interview::design::{Exercise, Report};
use lab_runtime::machine::Time;
use yew::prelude::*;

use crate::{
    base::storage::Storage,
    state::{context::use_lab, saved::run},
    views::widgets::text::filled,
};

/// Returns the index of the first requirement that did not hold.
pub(super) fn first(report: &Report) -> Option<usize> {
    report.verdicts.iter().position(|verdict| !verdict.has_held)
}

/// Stores the failure of `report` for the Sandbox, which is about to open the run at `address`.
pub(super) fn remember(address: &str, exercise: &Exercise, report: &Report) {
    run::mark_own(address);
    if let Some(index) = first(report) {
        let requirement = &exercise.requirements[index];
        let measured = report.verdicts[index].measured.as_deref().unwrap_or("never");
        let text = format!("{} {}: {measured}.", requirement.text, requirement.measure);
        Storage::Session.set(&key(address), format!("{}\n{text}", heading(index, report.session.cursor)));
    }
}

/// Renders the failed requirement, if the Sandbox shows the run of a design that has one.
#[component]
pub(crate) fn FailedRequirement() -> Html {
    let address = use_lab().workspace().address.clone();
    let stored = address.and_then(|address| Storage::Session.get(&key(&address))).unwrap_or_default();
    html! {
        if let Some((heading, text)) = stored.split_once('\n') {
            <p class="sd-failure" role="note" aria-label="Failed requirement"><b>{ heading }</b>{ " " }{ filled(text) }</p>
        }
    }
}

fn heading(index: usize, at: Time) -> String {
    format!("Requirement {} failed at {}:", index + 1, tenths(at.as_ms()))
}

fn key(address: &str) -> String {
    format!("kafka-lab.failed-requirement {address}")
}
