//! Cards for applications that are built from processors, and for the systems outside Kafka that they use.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::{Action, ClusterView, ExternalView, ProcessState, RemoteStorageFault},
};
use yew::prelude::*;

use super::ProcessButtons;
use crate::state::{
    context::use_lab,
    lab::Lab,
    model::{
        application::{self, contents, topologies},
        health::count,
        tiered,
    },
};

/// The fixed part of the height, in pixels, of the card that shows an application or a system outside Kafka. It
/// includes the gap to the next card. Each line of text adds `LINE_HEIGHT`.
const FRAME_HEIGHT: f64 = 52.0;
const LINE_HEIGHT: f64 = 20.0;
/// The height in pixels of an application's card, which has three lines of text.
pub(super) const APPLICATION_HEIGHT: f64 = FRAME_HEIGHT + 3.0 * LINE_HEIGHT;

/// Returns the total height in pixels of the cards that [`external_cards`] renders.
pub(super) fn externals_height(view: &ClusterView) -> f64 {
    let store = view.remote_storage.iter().map(|store| tiered::summary(view, store));
    view.externals.iter().map(contents).chain(store).map(|lines| FRAME_HEIGHT + lines.len() as f64 * LINE_HEIGHT).sum()
}

/// Renders a status card for each simulated application that is defined as a chain of processing steps. The card shows
/// the application's steps, its counters and its last error.
pub(crate) fn application_cards(view: &ClusterView, lab: &Lab) -> Html {
    let cards = topologies(view).map(|(it, topology)| {
        let consumer = &it.consumer;
        let has_failed = application::failed_attempts(topology) > 0;
        let exception = has_failed.then(|| last_exception(lab, view, consumer.id)).flatten();
        // A running consumer's errors are routine and retried, such as COORDINATOR_NOT_AVAILABLE at its start.
        let fatal = consumer.last_error.as_ref().filter(|_| consumer.process == ProcessState::Down);
        let error = match fatal.or(exception.as_ref()) {
            Some(error) => format!("Last error: {error}"),
            None if has_failed => "Its last error is no longer in the event history".into(),
            None => "No processing errors since its start".into(),
        };
        let standby = Some(application::standby_tasks(Some(it))).filter(|tasks| *tasks > 0);
        let standby = standby.map(|tasks| format!(", {}", count(tasks, "standby task"))).unwrap_or_default();
        html! {
            <Card key={consumer.id.0} node={consumer.id} kind="application" process={consumer.process} state={application::state(it)}
                title={format!("Application {}", consumer.name)} tag={it.exactly_once.then_some("transactional")}
                lines={vec![application::flow(topology), application::counters(topology) + &standby, error]} />
        }
    });
    cards.collect()
}

/// Returns the exception from the last time that application `node` failed to process a record, up to the time of
/// `view`. Returns `None` if the event history has no such failure.
fn last_exception(lab: &Lab, view: &ClusterView, node: NodeId) -> Option<String> {
    lab.history(|history| {
        history.until(view.at).iter().rev().filter(|event| event.node == node).find_map(|event| match &event.kind {
            EventKind::Pipeline(PipelineEvent::Failed { exception, .. }) => Some(exception.clone()),
            _ => None,
        })
    })
}

/// Renders a status card for each simulated system outside Kafka that runs beside the cluster: a database, a message
/// queue broker, a schema registry or remote storage.
pub(crate) fn external_cards(view: &ClusterView) -> Html {
    let card = |external: &ExternalView| {
        let (kind, process) = (external.kind.name(), external.process);
        let title = kind[..1].to_uppercase() + &kind[1..];
        html! { <Card key={kind} node={external.id} {kind} {process} state={application::process_state(process)} {title} lines={contents(external)} /> }
    };
    let store = view.remote_storage.iter().map(|store| {
        html! { <RemoteStorage key="remote" fault={store.fault} lines={tiered::summary(view, store)} /> }
    });
    view.externals.iter().map(card).chain(store).collect()
}

#[derive(Properties, PartialEq)]
struct RemoteStorageProps {
    fault: RemoteStorageFault,
    lines: Vec<String>,
}

#[component]
fn RemoteStorage(props: &RemoteStorageProps) -> Html {
    let lab = use_lab();
    let (fault, verb) = match props.fault {
        RemoteStorageFault::None => (RemoteStorageFault::Cut, "Cut off"),
        _ => (RemoteStorageFault::None, "Restore"),
    };
    let can_act = lab.no_faults().is_none();
    let onclick = move |_| lab.act_or_notify(&Action::RemoteStorage { fault });
    html! {
        <section class="card sb-process" role="group" aria-label="Remote storage">
            <header>
                <h2>{ "Remote storage" }</h2>
                if can_act { <button class="btn low" aria-label={format!("{verb} remote storage")} {onclick}>{ verb }</button> }
            </header>
            { for props.lines.iter().map(|line| html! { <p title={line.clone()}>{ line }</p> }) }
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct CardProps {
    node: NodeId,
    /// The kind of process that the card shows, such as `database`. It appears in the labels of the card's buttons,
    /// after a verb such as "Kill".
    kind: &'static str,
    process: ProcessState,
    /// The card's status badge: its text, such as `running` or `blocked`, and whether it is styled as a fault.
    state: (&'static str, bool),
    title: String,
    /// The text of an optional second badge after the status badge, such as `transactional`.
    #[prop_or_default]
    tag: Option<&'static str>,
    lines: Vec<String>,
}

#[component]
fn Card(props: &CardProps) -> Html {
    let (state, is_fault) = props.state;
    html! {
        <section class="card sb-process" role="group" aria-label={props.title.clone()} data-node={props.node.to_string()} data-state={state}>
            <header>
                <h2>{ &props.title }</h2>
                <span class={classes!("badge", is_fault.then_some("fault"))}>{ state }</span>
                if let Some(tag) = props.tag { <span class="badge line">{ tag }</span> }
                <ProcessButtons node={props.node} kind={props.kind} process={props.process} narrow=true />
            </header>
            { for props.lines.iter().map(|line| html! { <p title={line.clone()}>{ line }</p> }) }
        </section>
    }
}
