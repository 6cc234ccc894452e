//! `/#schemas`: the subjects of the cluster's Schema Registry, their versions, and the difference between two of them.

mod change;
mod list;
mod subject;
mod text;

use std::rc::Rc;

use lab_browse::{command::quote, schemas::FindSubjects};
use yew::prelude::*;

use super::frame::{Entry, Frame, Heading, NameList, Search, Tab};
use crate::{
    base::route::subject_address,
    state::browse::hooks::{use_cluster, use_search},
    views::widgets::command::Command,
};

/// The pause between two calls. Schemas change rarely, and each call makes several requests to the registry.
const POLL_MS: u32 = 5000;

#[derive(Properties, PartialEq)]
pub(super) struct SchemasProps {
    pub subject: Option<String>,
    pub version: Option<i32>,
}

#[component]
pub(super) fn SchemasPage(props: &SchemasProps) -> Html {
    let (cluster, search) = (use_cluster(), use_state(String::new));
    let subject = props.subject.clone().filter(|_| cluster.has_registry());
    let found = use_search(subject.is_some().then(|| FindSubjects { search: (*search).clone() }), POLL_MS);
    let (text, setter) = ((*search).clone(), search.setter());
    let on_input = Callback::from(move |text| setter.set(text));
    let Some(subject) = subject else {
        return html! {
            <Frame tab={Tab::Schemas}>
                if cluster.has_registry() { <list::Subjects search={text} on_search={on_input} /> } else { <NoRegistry /> }
            </Frame>
        };
    };
    let entry = |name: &String| Entry {
        name: name.clone(),
        href: subject_address(name, None),
        note: String::new(),
        flag: None,
        trend: Vec::new(),
    };
    let found = found.data.unwrap_or_default();
    let (entries, search) =
        (Rc::new(found.names.iter().map(entry).collect()), Search { text, on_input, matching: found.matching });
    let list = html! { <NameList noun="subject" {entries} current={subject.clone()} {search} /> };
    html! {
        <Frame tab={Tab::Schemas} {list}>
            <subject::SubjectView key={subject.clone()} subject={subject.clone()} version={props.version} />
        </Frame>
    }
}

/// Explains how to start a registry, or to name an existing one.
#[component]
fn NoRegistry() -> Html {
    let cluster = use_cluster();
    let connection = cluster.connection();
    let config = connection.command_config.as_ref().map(|file| format!(" --command-config {}", quote(file)));
    let options = format!("--bootstrap {}{}", quote(&connection.bootstrap), config.unwrap_or_default());
    let ways = if cluster.info.is_attached {
        [
            (
                "Attach again, with the URL of the cluster's registry:",
                format!("kafka-lab attach {options} --schema-registry-url http://127.0.0.1:8081"),
            ),
            (
                "If it has none, start one first. It keeps its schemas in the topic _schemas:",
                format!("kafka-lab schema-registry {options}"),
            ),
        ]
    } else {
        [
            ("Stop the cluster, and start it again with a registry:", "kafka-lab up --schema-registry".into()),
            ("Or start a disposable cluster with one:", "kafka-lab dev --http --schema-registry".into()),
        ]
    };
    let way = |(text, command): (&str, String)| html! { <><p>{ text }</p><Command label={format!("Copy {command}")} text={command} /></> };
    html! {
        <>
            <Heading icon="schema" title="Schemas" />
            <section class="ui-card bs-absent">
                <h2>{ "No Schema Registry is connected" }</h2>
                <p>
                    { "A registry stores the Avro, Protobuf and JSON schemas that records name by ID. " }
                    <a href="#lesson=schema-registry">{ "Lesson: Serializers and Schema Registry" }</a>
                </p>
                { for ways.map(way) }
            </section>
        </>
    }
}
