//! The notices above a group's partitions: its diagnosis, and the progress of a reset.

use std::rc::Rc;

use lab_browse::{
    groups::{CancelReset, Finding, Group, Level, Method, ResetState},
    records::Export,
};
use yew::prelude::*;

use super::reset::Form;
use crate::{
    base::{icon::Glyph, route::record_address},
    pages::browse::{
        topics::export::download,
        widgets::{button, problem},
    },
    state::browse::{
        api,
        format::{counted, excerpt},
        hooks::use_action,
    },
};

/// The number of characters that are shown of a sentence, which may contain names of any length.
const MAX_TEXT: usize = 900;

fn notice(level: Level, title: &str, observation: &str, below: Html, actions: Html) -> Html {
    let (class, glyph) = match level {
        Level::Problem => ("is-problem", "alert"),
        Level::Note => ("is-note", "info"),
        Level::Good => ("is-good", "check"),
    };
    html! {
        <div class={classes!("gr-notice", class)}>
            <Glyph name={glyph} />
            <div><h2><b>{ excerpt(title, MAX_TEXT) }{ ": " }</b>{ excerpt(observation, MAX_TEXT) }</h2><p>{ below }</p></div>
            <div class="gr-actions">{ actions }</div>
        </div>
    }
}

pub(super) fn diagnosis(group: &Group, on_skip: &Callback<Form>) -> Html {
    let item = |finding: &Finding| {
        let below = html! {
            <>{ excerpt(&finding.advice, MAX_TEXT) }{ " " }<a href={format!("#lesson={}", finding.lesson)}>{ "Open the lesson" }</a></>
        };
        let form = Form::skip(finding);
        let skip = match finding.others {
            _ if matches!(group.reset, Some(ResetState::Waiting(_))) => None,
            Some(others) => Some(format!("Skip it and {}", counted(others.count as i64, "other record"))),
            None => finding.can_skip.then(|| "Skip the record".to_owned()),
        };
        let actions = html! {
            if let (Some((topic, partition)), Some(offset)) = (&finding.partition, finding.record) {
                <a class="ui-button is-small" href={record_address(topic, *partition, offset)}>
                    { "Open the record" }<Glyph name="arrow" />
                </a>
                if let Some(request) = finding.export() { <ExportSkipped {request} /> }
                if let Some(label) = skip {
                    { button("", &label, on_skip.reform(move |_| form.clone())) }
                }
            }
        };
        notice(finding.level, &finding.title, &finding.observation, below, actions)
    };
    html! {
        <section class="gr-notices" aria-label="Diagnosis">
            // Only the title is announced, because the rest changes every second.
            <p class="hide" role="status">{ group.findings.first().map(|finding| excerpt(&finding.title, MAX_TEXT)) }</p>
            { for group.findings.iter().map(item) }
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct ExportSkippedProps {
    request: Export,
}

/// The button that saves the records which a skip would pass.
#[component]
fn ExportSkipped(ExportSkippedProps { request }: &ExportSkippedProps) -> Html {
    let action = use_action();
    let label = format!("Export these {}", counted(request.limit.unwrap_or_default() as i64, "record"));
    let onclick = download(&action, request.clone(), Callback::noop()).reform(drop);
    html! { <>{ button("", &label, onclick) }{ problem(action.problem.as_ref()) }</> }
}

#[derive(Properties, PartialEq)]
pub(super) struct ResetNoticeProps {
    pub group: Rc<Group>,
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn ResetNotice(props: &ResetNoticeProps) -> Html {
    let action = use_action();
    let is_waiting = matches!(props.group.reset, Some(ResetState::Waiting(_)));
    let on_cancel = {
        let (action, group, on_change) = (action.clone(), props.group.summary.name.clone(), props.on_change.clone());
        Callback::from(move |_| {
            let (request, on_change) = (CancelReset { group: group.clone() }, on_change.clone());
            action.run(async move {
                let state = api::call(&request).await?;
                on_change.emit(());
                match state {
                    Some(ResetState::Applied(plan)) if is_waiting => {
                        Err(format!("The reset of {plan} was applied before it could be cancelled.").into())
                    }
                    _ => Ok(()),
                }
            });
        })
    };
    let shown = props.group.reset.as_ref().map(|state| {
        let (level, title, observation, below) = match state {
            ResetState::Waiting(plan) => (
                Level::Note,
                "A reset is waiting",
                format!("{plan}, as soon as the group is empty."),
                format!(
                    "Stop or restart all of its consumers. One that is killed remains a member until its session times \
                     out. The server waits for up to {} minutes, even if you close this page.",
                    Method::WAIT_MINUTES
                ),
            ),
            ResetState::Applied(plan) => (Level::Good, "The reset was applied", format!("{plan}."), String::new()),
            ResetState::Failed(why) => {
                (Level::Problem, "The reset failed", format!("{}.", why.trim_end_matches('.')), String::new())
            }
        };
        let label = if is_waiting { "Cancel the reset" } else { "Dismiss" };
        notice(level, title, &observation, below.into(), button("", label, on_cancel))
    });
    html! { <div class="gr-notices" role="status" aria-label="Latest reset">{ shown }{ problem(action.problem.as_ref()) }</div> }
}
