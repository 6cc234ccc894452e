//! The lines of a schema or of a difference, and a version's references.

use lab_browse::schemas::{Comparison, Line, Reading, Reference, Version, VersionText};
use yew::prelude::*;

use crate::{
    base::route::subject_address,
    pages::browse::widgets::{Tone, flag},
    state::browse::format::{counted, excerpt, visible},
};

const MAX_MESSAGE_CHARS: usize = 400;
const MAX_NOTES: usize = 5;

pub(super) fn view(text: &VersionText) -> Html {
    let is_difference = text.comparison.is_some();
    let label = if is_difference { "Changed lines" } else { "Schema text" };
    html! {
        <>
            <div class="bs-notes" role="status">
                { text.comparison.as_ref().map(|it| notes(it, &text.version)) }
                { for text.notes.iter().take(MAX_NOTES).map(|it| html! { <p>{ flag(Tone::Blue, "info", &excerpt(it, MAX_MESSAGE_CHARS)) }</p> }) }
                if let Some(problem) = &text.problem { <p>{ flag(Tone::Warn, "alert", &excerpt(problem, MAX_MESSAGE_CHARS)) }</p> }
            </div>
            <div class={classes!("br-scroll", "bs-lines", is_difference.then_some("is-difference"))} tabindex="0" role="region" aria-label={label}>
                { for text.lines.iter().map(|it| line(it, is_difference)) }
            </div>
        </>
    }
}

fn notes(comparison: &Comparison, version: &Version) -> Html {
    let Comparison { base, added, removed, readings } = comparison;
    let changes = match (added, removed) {
        (0, 0) => "the texts are the same".into(),
        _ => format!("{} added and {removed} removed", counted(*added as i64, "line")),
    };
    let references = if base.references == version.references { "" } else { " The references differ." };
    let reading = |Reading { reader, writer, violation, risks }: &Reading| match violation {
        None if let Some(first) = risks.first() => {
            let risk = excerpt(first.trim_end_matches('.'), MAX_MESSAGE_CHARS);
            let more = if risks.len() > 1 {
                format!(" ({})", counted(risks.len() as i64 - 1, "further risk"))
            } else {
                String::new()
            };
            let text = format!(
                "The registry accepts it, but version {reader} may not read all data written with version {writer}: {risk}{more}."
            );
            flag(Tone::Warn, "alert", &text)
        }
        None => flag(Tone::Ok, "check", &format!("Version {reader} can read data written with version {writer}.")),
        Some(violation) => {
            let reason = excerpt(violation, MAX_MESSAGE_CHARS);
            flag(
                Tone::Warn,
                "x",
                &format!("Version {reader} cannot read data written with version {writer}: {reason}."),
            )
        }
    };
    html! {
        <>
            <p>{ format!("From version {} to version {}: {changes}.{references}", base.version, version.version) }</p>
            { for readings.iter().map(|it| html! { <p>{ reading(it) }</p> }) }
        </>
    }
}

fn line(Line { old, new, text }: &Line, is_difference: bool) -> Html {
    let (class, sign) = match (old, new) {
        _ if !is_difference => ("", None),
        (None, None) => return html! { <p class="is-gap">{ text }</p> },
        (None, _) => ("is-added", Some(("+", "Added"))),
        (_, None) => ("is-removed", Some(("−", "Removed"))),
        _ => ("", None),
    };
    html! {
        <div {class}>
            if is_difference {
                <i aria-hidden="true">{ *old }</i>
            }
            <i aria-hidden="true">{ *new }</i>
            if let Some((sign, name)) = sign { <b role="img" aria-label={name}>{ sign }</b> }
            <code>{ visible(&text.replace('\t', "    ")) }</code>
        </div>
    }
}

/// Lists the references of the version, and those of the base if they differ.
pub(super) fn references(text: &VersionText) -> Html {
    let base = text.comparison.as_ref().map(|it| &it.base).filter(|base| base.references != text.version.references);
    let item = |Reference { name, subject, version }: &Reference| {
        html! {
            <li>
                <span class="br-mono">{ excerpt(name, 300) }</span>{ " is " }
                <a href={subject_address(subject, Some(*version))}>{ format!("version {version} of {}", excerpt(subject, 300)) }</a>
            </li>
        }
    };
    let list = |version: &Version| {
        html! {
            <>
                <div class="ui-label"><h3>{ format!("References of version {}", version.version) }</h3></div>
                <ul class="bs-references">{ for version.references.iter().map(item) }</ul>
            </>
        }
    };
    [&text.version].into_iter().chain(base).filter(|it| !it.references.is_empty()).map(list).collect()
}
