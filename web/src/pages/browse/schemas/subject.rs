//! One subject: the text of a version or its changes, beside the list of versions.

use lab_browse::schemas::{
    CopyVersion, DescribeSubject, DescribeVersions, MAX_LINES, ReadVersion, RegisterSchema, Subject, VersionText,
};
use yew::prelude::*;

use super::{
    POLL_MS,
    change::{DeleteDialog, RegisterDialog},
    text,
};
use crate::{
    base::{
        handlers::edit,
        icon::Glyph,
        route::{subject_address, topic_address},
    },
    pages::browse::{
        frame::Heading,
        widgets::{Equivalent, loading, pager, problem, segments, select, write},
    },
    state::browse::{
        format::counted,
        hooks::{use_action, use_poll, use_search},
    },
};

/// The number of versions on one page of their list.
const LISTED_VERSIONS: usize = 10;

#[derive(Properties, PartialEq)]
pub(super) struct SubjectProps {
    pub subject: String,
    /// `None` follows the latest version.
    pub version: Option<i32>,
}

#[derive(Clone)]
enum Modal {
    Register(RegisterSchema),
    Delete,
}

#[component]
pub(super) fn SubjectView(props: &SubjectProps) -> Html {
    let polled = use_poll(Some(DescribeSubject { subject: props.subject.clone() }), POLL_MS);
    let action = use_action();
    let modal = use_state(|| None);
    let versions = polled.data.as_ref().map(|subject| subject.versions.clone());
    let version =
        props.version.filter(|it| *it > 0).or(versions.as_ref().and_then(|it| it.last().copied())).unwrap_or(1);
    let copy = CopyVersion { subject: props.subject.clone(), version };
    let on_new = write(&action, Some(copy), edit(&modal, |modal, base| *modal = Some(Modal::Register(base))));
    let on_close = edit(&modal, |modal, ()| *modal = None);
    let refresh = polled.refresh.clone();
    let on_done = on_close.reform(move |()| refresh.emit(()));
    let dialog = (*modal).clone().map(|modal| match modal {
        Modal::Register(base) => html! { <RegisterDialog base={Some(base)} {on_done} {on_close} /> },
        Modal::Delete => html! {
            <DeleteDialog subject={props.subject.clone()} {version} versions={versions.as_ref().map_or(0, Vec::len)} {on_done} {on_close} />
        },
    });
    html! {
        <>
            <Heading icon="schema" title={props.subject.clone()} summary={polled.data.as_deref().map(summary).unwrap_or_default()}>
                if versions.is_some() {
                    <button class="ui-button" onclick={edit(&modal, |it, _| *it = Some(Modal::Delete))}><Glyph name="trash" />{ "Delete" }</button>
                    <button class="ui-button is-primary" onclick={on_new.reform(drop)}><Glyph name="plus" />{ "New version" }</button>
                }
            </Heading>
            <>{ dialog }</>
            { problem(polled.problem.as_ref().or(action.problem.as_ref())) }
            if let Some(versions) = versions {
                <Versions subject={props.subject.clone()} {versions} {version} />
            } else if polled.problem.is_none() {
                { loading("the subject") }
            } else {
                <p class="br-empty"><a href="#schemas">{ "Show all subjects" }</a></p>
            }
        </>
    }
}

fn summary(Subject { summary, versions }: &Subject) -> Html {
    html! {
        <>
            if let Some(latest) = &summary.latest { <b>{ &latest.format }</b>{ " · " } }
            { counted(versions.len() as i64, "version") }
            if let Some(level) = &summary.compatibility { { " · compatibility " }<b>{ level }</b> }
            if let Some(topic) = &summary.topic { { " · topic " }<a href={topic_address(topic)}>{ topic }</a> }
        </>
    }
}

#[derive(Clone, Properties, PartialEq)]
struct VersionsProps {
    subject: String,
    versions: Vec<i32>,
    version: i32,
}

#[component]
fn Versions(props: &VersionsProps) -> Html {
    let (version, is_comparing, chosen) = (props.version, use_state_eq(|| false), use_state_eq(|| None));
    let others: Vec<i32> = props.versions.iter().rev().copied().filter(|it| *it != version).collect();
    let previous = others.iter().position(|it| *it < version).unwrap_or(others.len().saturating_sub(1));
    let position = others.iter().position(|it| Some(*it) == *chosen).unwrap_or(previous);
    let base = if *is_comparing { others.get(position).copied() } else { None };
    let skip = use_state_eq(|| 0);
    use_effect_with((version, base, skip.setter()), |(.., skip)| skip.set(0));
    let read = use_search(Some(ReadVersion { subject: props.subject.clone(), version, base, skip: *skip }), 0);
    let shown = if read.problem.is_none() { read.data.as_deref() } else { None };
    // The previous response stays meanwhile, so that the pager keeps the focus.
    let is_current = |it: &VersionText| {
        (it.version.version, it.comparison.as_ref().map(|it| it.base.version), it.skip) == (version, base, *skip)
    };
    let on_mode = Callback::from(move |index| is_comparing.set(index == 1));
    let names: Vec<String> = others.iter().map(|it| format!("From version {it}")).collect();
    let on_base = Callback::from(move |index: usize| chosen.set(others.get(index).copied()));
    html! {
        <div class="br-split">
            <section class="ui-card br-sheet bs-sheet" aria-label="Schema">
                <div class="br-tools">
                    <h2>
                        { format!("Version {version}") }
                        if let Some(shown) = shown.filter(|it| it.version.version == version) {
                            <span>{ format!(" schema ID {}", shown.version.id) }</span>
                        }
                    </h2>
                    if base.is_some() { { select("Version to compare with", &names, position, on_base) } }
                    if !names.is_empty() { { segments("View", &["Text", "Changes"], usize::from(base.is_some()), on_mode) } }
                </div>
                { problem(read.problem.as_ref()) }
                if let Some(shown) = shown {
                    { if is_current(shown) { text::view(shown) } else { loading("the schema") } }
                    if shown.total > MAX_LINES {
                        <footer>{ pager("line", *skip, MAX_LINES, shown.total, &edit(&skip, |skip, to| *skip = to)) }</footer>
                    }
                } else if read.problem.is_none() {
                    { loading("the schema") }
                }
            </section>
            <section class="ui-card br-panel bs-side" aria-label="Versions">
                <header><h2>{ "Versions" }</h2></header>
                <div>
                    <VersionList ..props.clone() />
                    { shown.map(text::references) }
                    <Equivalent commands={Vec::from_iter(shown.map(|it| it.command.clone()))} open=true />
                </div>
            </section>
        </div>
    }
}

/// Lists the versions with their IDs, newest first, starting on the page that has the selected one.
#[component]
fn VersionList(props: &VersionsProps) -> Html {
    let newest_first = || props.versions.iter().rev().copied();
    let start = newest_first().position(|it| it == props.version).unwrap_or(0) / LISTED_VERSIONS * LISTED_VERSIONS;
    let skip = use_state_eq(|| start);
    use_effect_with((start, skip.setter()), |(start, skip)| skip.set(*start));
    let versions: Vec<i32> = newest_first().skip(*skip).take(LISTED_VERSIONS).collect();
    let details = use_search(Some(DescribeVersions { subject: props.subject.clone(), versions: versions.clone() }), 0);
    let details = details.data.unwrap_or_default();
    let item = |version: i32| {
        html! {
            <li key={version}>
                <a href={subject_address(&props.subject, Some(version))} aria-current={(version == props.version).then_some("true")}>
                    { format!("Version {version}") }
                    if props.versions.last() == Some(&version) { <small>{ " latest" }</small> }
                    <span>{ details.iter().find(|it| it.version == version).map(|it| format!(" ID {}", it.id)) }</span>
                </a>
            </li>
        }
    };
    html! {
        <>
            <ul class="bs-versions">{ for versions.into_iter().map(item) }</ul>
            if props.versions.len() > LISTED_VERSIONS || *skip > 0 {
                <div class="bs-pager">{ pager("version", *skip, LISTED_VERSIONS, props.versions.len(), &edit(&skip, |skip, to| *skip = to)) }</div>
            }
        </>
    }
}
