//! The table of subjects.

use lab_browse::schemas::{ListSubjects, MAX_DETAILS, RegisterSchema, SubjectSummary};
use yew::prelude::*;

use super::{POLL_MS, change::RegisterDialog};
use crate::{
    base::{
        handlers::edit,
        icon::Glyph,
        route::{subject_address, topic_address},
    },
    pages::browse::{
        frame::{Heading, search_field},
        widgets::{CommandButton, loading, pager, problem},
    },
    state::browse::{
        format::excerpt,
        hooks::{use_cluster, use_search},
    },
};

#[derive(Properties, PartialEq)]
pub(super) struct SubjectsProps {
    pub search: String,
    pub on_search: Callback<String>,
}

#[component]
pub(super) fn Subjects(props: &SubjectsProps) -> Html {
    let (cluster, skip) = (use_cluster(), use_state_eq(|| 0));
    let polled = use_search(Some(ListSubjects { search: props.search.clone(), skip: *skip }), POLL_MS);
    let on_search = props.on_search.reform({
        let skip = skip.setter();
        move |text| {
            skip.set(0);
            text
        }
    });
    let is_registering = use_state(|| false);
    let on_close = edit(&is_registering, |it, ()| *it = false);
    let url = cluster.connection().schema_registry_url.clone();
    let content = match &polled.data {
        None if polled.problem.is_some() => Html::default(),
        None => loading("the subjects"),
        Some(list) if list.matching == 0 => {
            let none = "The registry has no subject yet. A serializer registers one when it writes its first record.";
            html! { <p class="br-empty" role="status">{ if props.search.trim().is_empty() { none } else { "No subject matches." } }</p> }
        }
        Some(list) => html! {
            <>
                <div class="br-scroll">
                    <table class="br-table bs-subjects" aria-label="Subjects">
                        <thead><tr>
                            <th>{ "Subject" }</th><th>{ "Format" }</th><th class="is-number br-wide">{ "Latest version" }</th>
                            <th class="is-number br-wide">{ "Schema ID" }</th><th>{ "Compatibility" }</th><th class="br-wide">{ "Topic" }</th>
                        </tr></thead>
                        <tbody>{ for list.subjects.iter().map(row) }</tbody>
                    </table>
                </div>
                <footer>
                    { pager("subject", *skip, MAX_DETAILS, list.matching, &edit(&skip, |skip, to| *skip = to)) }
                    <CommandButton command={list.command.clone()} />
                </footer>
            </>
        },
    };
    html! {
        <>
            <Heading icon="schema" title="Schemas" summary={html! { <span class="br-mono bs-url">{ url }</span> }}>
                <button class="ui-button is-primary" onclick={edit(&is_registering, |it, _| *it = true)}><Glyph name="plus" />{ "New schema" }</button>
            </Heading>
            <section class="ui-card br-sheet">
                <div class="br-tools">{ search_field("Find a subject", &props.search, on_search) }</div>
                { problem(polled.problem.as_ref()) }
                { content }
            </section>
            if *is_registering { <RegisterDialog base={None::<RegisterSchema>} on_done={cluster.refresh} {on_close} /> }
        </>
    }
}

fn row(subject: &SubjectSummary) -> Html {
    let (latest, name) = (subject.latest.as_ref(), &subject.name);
    html! {
        <tr key={name.clone()}>
            <th scope="row"><a href={subject_address(name, None)}>{ excerpt(name, 300) }</a></th>
            <td>{ latest.map_or("Unknown", |it| &it.format) }</td>
            <td class="is-number br-wide">{ latest.map(|it| it.version) }</td>
            <td class="is-number br-wide">{ latest.map(|it| it.id) }</td>
            // The zero-width space lets a narrow column break the name.
            <td>{ subject.compatibility.as_deref().unwrap_or("Unknown").replace('_', "_\u{200b}") }</td>
            <td class="br-wide">if let Some(topic) = &subject.topic { <a href={topic_address(topic)}>{ topic }</a> }</td>
        </tr>
    }
}
