//! A producer's latest failure in a scene.

use lab_runtime::view::{FailureChannel, ProducerView};
use yew::prelude::*;

/// Renders the exception and class of a producer's latest failure, if it has had one.
pub(super) fn latest_failure(producer: &ProducerView) -> Html {
    let Some(failure) = &producer.failure else { return Html::default() };
    let when = if failure.channel == FailureChannel::Retried { "Retrying" } else { "Last error" };
    warning(&format!("{when}: {} ({})", failure.exception, failure.class.label()))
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
