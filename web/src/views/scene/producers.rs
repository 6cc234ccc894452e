//! Displays the outcome of producers' sends in scenes.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{EventKind, Names},
    view::{FailureChannel, ProducerFailure, ProducerView},
};
use yew::prelude::*;

use super::context::Cx;

/// The maximum number of producers that get their own row of counters in the diagram's producer box.
const MAX_ROWS: usize = 3;

/// Renders a warning if any of `producers` is retrying a send or has failed sends, and otherwise nothing. The warning
/// includes that producer's latest exception and its class.
pub(super) fn send_errors(cx: &Cx<'_>, producers: &[&ProducerView]) -> Html {
    let failed: u64 = producers.iter().map(|producer| producer.failed).sum();
    let is_retrying =
        |producer: &&&ProducerView| producer.batches.iter().any(|it| it.attempts > u32::from(it.in_flight));
    let (state, about) = match producers.iter().find(is_retrying) {
        Some(producer) => ("Retrying".to_owned(), Some(producer)),
        None => (format!("{failed} failed"), last_to_fail(cx, producers)),
    };
    let text = about.map(|it| match it.failure.as_deref().map(failure_label).or_else(|| it.last_error.clone()) {
        Some(error) => format!("{state}: {error}"),
        None => state,
    });
    text.map_or_else(Html::default, |text| warning(&text))
}

/// Returns the producer that failed a send most recently, if any has.
fn last_to_fail<'a, 'p>(cx: &Cx<'_>, producers: &'a [&'p ProducerView]) -> Option<&'a &'p ProducerView> {
    let failed = || producers.iter().filter(|producer| producer.failed > 0);
    let first = failed().next()?;
    let is_failure = |kind: &EventKind| matches!(kind, EventKind::BatchFailed { .. } | EventKind::ProducerFailed(_));
    let mut failures = cx.events.iter().rev().filter(|event| is_failure(&event.kind));
    failures.find_map(|event| failed().find(|producer| producer.id == event.node)).or(Some(first))
}

/// Renders the exception and class of a producer's latest failure, if it has had one.
pub(super) fn latest_failure(producer: &ProducerView) -> Html {
    let Some(failure) = &producer.failure else { return Html::default() };
    let when = if failure.channel == FailureChannel::Retried { "Retrying" } else { "Last error" };
    warning(&format!("{when}: {}", failure_label(failure)))
}

fn failure_label(failure: &ProducerFailure) -> String {
    format!("{} ({})", failure.exception, failure.class.label())
}

/// Renders a warning, whose lines may break between the words of an exception's or an error code's name.
fn warning(text: &str) -> Html {
    let starts_word = |at: &usize| {
        let (before, next) = (text.as_bytes()[at - 1], text.as_bytes()[*at]);
        before == b'_' || before.is_ascii_lowercase() && next.is_ascii_uppercase()
    };
    let cuts: Vec<usize> = [0].into_iter().chain((1..text.len()).filter(starts_word)).chain([text.len()]).collect();
    let piece = |cut: &[usize]| html! { <>{ text[cut[0]..cut[1]].to_owned() }<wbr /></> };
    html! { <small class="sc-warning sc-trouble" title={text.to_owned()}>{ for cuts.windows(2).map(piece) }</small> }
}

/// Renders a row for each producer with its `acks` setting and record counts, so that the settings can be compared.
/// Returns `None` if all producers have the same `acks`.
pub(super) fn rows(cx: &Cx<'_>, producers: &[&ProducerView]) -> Option<Html> {
    let first = producers.first()?;
    let row = |producer: &&ProducerView| {
        let done = format!("{} {}", producer.acked, if producer.acks == "0" { "sent" } else { "acked" });
        html! {
            <li key={producer.id.0}>
                <b>{ &producer.name }</b>
                <code>{ format!("acks={}", producer.acks) }</code>
                if !cx.is_narrow() || producer.waiting == 0 { <small>{ done }</small> }
                if producer.waiting > 0 { <small class="sc-warning">{ format!("{} waiting", producer.waiting) }</small> }
                if producer.failed > 0 && !cx.is_narrow() { <small class="sc-warning">{ format!("{} failed", producer.failed) }</small> }
            </li>
        }
    };
    let differ = producers.iter().any(|producer| producer.acks != first.acks);
    differ.then(|| html! { <ul class="sc-producers">{ for producers.iter().take(MAX_ROWS).map(row) }</ul> })
}

/// Renders how many batches the latest producers needed for their acknowledged records.
pub(super) fn batch_counts(cx: &Cx<'_>) -> Html {
    let mut totals: Vec<(NodeId, usize, usize)> = Vec::new();
    for event in cx.events.iter().rev() {
        let EventKind::BatchAcked { records, .. } = event.kind else { continue };
        match totals.iter_mut().find(|(id, ..)| *id == event.node) {
            Some((_, all, batches)) => (*all, *batches) = (*all + records as usize, *batches + 1),
            None => totals.push((event.node, records as usize, 1)),
        }
    }
    let row = |&(id, records, batches): &(NodeId, usize, usize)| {
        let unit = if batches == 1 { "batch" } else { "batches" };
        html! { <small key={id.0}><b>{ cx.view.name(id) }</b>{ format!(": {records} in {batches} {unit}") }</small> }
    };
    html! { <div class="sc-batch-counts">{ for totals.iter().take(cx.pick(MAX_ROWS, 1)).rev().map(row) }</div> }
}
