//! The page before the browser has a cluster, which explains how to start one.

use yew::prelude::*;

use super::widgets::loading;
use crate::{
    state::browse::api::{NO_CLUSTER, NO_RESPONSE, NO_TOKEN, Problem},
    views::widgets::{command::Command, project::project_links},
};

const WAYS: [(&str, &str, &str); 3] = [
    ("A disposable cluster", "One process whose data is deleted when it stops.", "kafka-lab dev --http 127.0.0.1:0"),
    ("A cluster to keep", "Three brokers that you can kill and restart.", "kafka-lab up"),
    ("Any existing Kafka", "Read-only, unless you add --allow-writes.", "kafka-lab attach --bootstrap HOST:9092"),
];

pub(super) fn without_cluster(problem: Option<&Problem>) -> Html {
    let Some(problem) = problem else { return html! { <main class="br-start">{ loading("the cluster") }</main> } };
    let (title, text) = match problem.status {
        NO_CLUSTER | NO_RESPONSE => (
            "No cluster is running behind this page",
            "This page browses the topics, records, groups and schemas of a running cluster. Run one of these \
             commands, and open the address that it prints. If kafka-lab up is already running, kafka-lab status \
             shows its address.",
        ),
        NO_TOKEN => ("This cluster needs its token", problem.message.as_str()),
        _ => ("The cluster is unavailable", problem.message.as_str()),
    };
    let way = |(name, text, command): (&str, &str, &'static str)| {
        html! {
            <li class="ui-card">
                <h2>{ name }</h2><p>{ text }</p><Command text={command} label={format!("Copy {command}")} />
            </li>
        }
    };
    html! {
        <main class="br-start">
            <h1>{ title }</h1>
            <p role="status">{ text }</p>
            if matches!(problem.status, NO_CLUSTER | NO_RESPONSE) {
                <ul>{ for WAYS.map(way) }</ul>
                { project_links() }
                <p>{ "The " }<a href="#sandbox">{ "Sandbox" }</a>{ " simulates a cluster without any installation." }</p>
            } else if problem.status != NO_TOKEN {
                <p>{ "This page keeps trying. " }<a href="#live">{ "Show the brokers" }</a></p>
            }
        </main>
    }
}
