//! The Why tab: the causal chain behind the selection. It shows at most five events, and the whole chain on request.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::cause;
use lab_runtime::{
    trace::{DirectoryChange, Event, EventKind, Names, TieredChange},
    view::ClusterView,
};
use yew::prelude::*;

use super::{setter::setting_changes, state::high_watermark_conditions};
use crate::{
    base::{handlers::toggles, pace},
    state::{
        backend::Ability,
        context::{use_choose, use_lab},
        lab::{Lab, PlaybackCommand, Snapshot},
        model::{self, directories},
        ui::{Selection, UiAction},
    },
};

/// The maximum number of events that the inspector's Why tab lists when it explains the causes of an event. The user
/// can expand the list to see the rest.
const CLAUSES: usize = 5;

#[derive(Properties, PartialEq)]
pub(crate) struct WhyProps {
    pub snapshot: Rc<Snapshot>,
    pub selection: Selection,
}

#[component]
pub(crate) fn Why(props: &WhyProps) -> Html {
    let lab = use_lab();
    let whole = use_state(|| false);
    if props.snapshot.hides_diagnosis() {
        return html! { <p class="why mid">{ "The causes are hidden until you answer." }</p> };
    }
    let Some((question, start)) = question(&lab, props) else {
        return html! { <p class="why mid">{ "No events for this selection yet. Press Play, or select an event." }</p> };
    };
    let partition = match &props.selection {
        Selection::Partition(partition) => Some(partition.clone()),
        _ => start.kind.partition().cloned(),
    };
    let chain = causes(&lab, start, partition.as_ref());
    let mut listed: Vec<&Event> = chain.iter().filter(|event| is_clause(event, partition.as_ref())).collect();
    // A request from outside the simulator has no cause, and would leave the list empty.
    if listed.is_empty() {
        listed.extend(&chain);
    }
    // Every voter reports the same commit, so show it only once.
    listed.dedup_by(|a, b| [a, b].iter().all(|e| matches!(e.kind, EventKind::MetadataHighWatermark { .. })));
    let short = !*whole && (listed.len() > CLAUSES || listed.len() < chain.len());
    let shown: Vec<&Event> = if *whole { chain.iter().collect() } else { shorten(&listed) };
    let toggle = toggles(&whole);
    let headline = match &props.selection {
        Selection::Partition(partition) => model::headline(&props.snapshot.view, partition),
        _ => None,
    };
    html! {
        <>
            <section class="why">
                <h2>{ question }</h2>
                <ol class="chain" aria-label="Causes, newest first">
                    { for shown.iter().enumerate().map(|(i, event)| html! { <Clause key={event.id.0} event={(*event).clone()} text={event.text(props.snapshot.view.as_ref())} first={i == 0} /> }) }
                </ol>
                if short { <button class="btn low" onclick={toggle}>{ format!("Show all {} events", chain.len()) }</button> }
                else if *whole { <button class="btn low" onclick={toggle}>{ "Show main causes" }</button> }
            </section>
            { for setting_changes(&lab, &chain).into_iter().map(|setter| setter.html(&props.snapshot)) }
            if let Some(h) = headline {
                { high_watermark_conditions(&h, props.snapshot.view.replica(NodeId(h.partition.leader), &h.partition.name)) }
            }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ClauseProps {
    pub event: Event,
    pub text: String,
    pub first: bool,
    /// The event's label in the history of one record, such as `appended`, or `None` outside such a history. Clicking a
    /// labelled event keeps the record selected.
    #[prop_or_default]
    pub what: Option<&'static str>,
    /// Whether the event is later than the current playback position.
    #[prop_or_default]
    pub is_ahead: bool,
}

/// Renders one event as an item in a list of causes or in a record's history. Clicking the item moves a simulation's
/// playback to the time of the event.
#[component]
pub(crate) fn Clause(props: &ClauseProps) -> Html {
    let (choose, lab) = (use_choose(), use_lab());
    let event = &props.event;
    let you = event.kind.is_action();
    let onclick = {
        let (id, at, frame) = (event.id, event.at, matches!(event.kind, EventKind::Sent(_)));
        let stays = props.what.is_some();
        Callback::from(move |_| {
            if lab.cluster(|cluster| cluster.unavailable_reason(Ability::Rewind)).is_none() {
                lab.send(PlaybackCommand::Seek(at));
            }
            if !stays {
                choose.dispatch(if frame { UiAction::Frame(id) } else { UiAction::Why(id) });
            }
        })
    };
    let rules = event.kind.rule();
    html! {
        <li class={classes!(props.first.then_some("first"), you.then_some("you"), props.is_ahead.then_some("ahead"))}>
            <button {onclick} title="Go to this event">
                <p>if let Some(what) = props.what { <b>{ what }</b>{ ": " } }{ &props.text }</p>
                <span class="rule"><span class="at">{ pace::seconds(event.at) }</span>
                    { if you { html! { <span>{ "your action" }</span> } } else { rules.split(", ").filter(|r| !r.is_empty()).map(|r| html! { <span>{ r }</span> }).collect() } }
                </span>
            </button>
        </li>
    }
}

/// Returns the Why tab's heading for the selected item, such as "Why does broker 2 lead?", and the event whose causes
/// the tab lists. Returns `None` if there is no relevant event yet.
fn question(lab: &Lab, props: &WhyProps) -> Option<(String, Event)> {
    let now = props.snapshot.now;
    let newest = |is_selected: &dyn Fn(&Event) -> bool| {
        lab.history(|history| history.until(now).iter().rev().find(|event| is_selected(event)).cloned())
    };
    match &props.selection {
        Selection::Event(id) => lab.event(*id).map(|event| ("Why did this happen?".into(), event)),
        Selection::Partition(partition) => {
            of_storage(&props.snapshot.view, partition, &newest).or_else(|| of_partition(partition, &newest))
        }
        Selection::Record(id) => {
            let stages = lab.history(|history| model::lifecycle(id, history.until(now), |event| lab.event(event)));
            let appended = stages.into_iter().find(|stage| matches!(stage.event.kind, EventKind::Appended { .. }))?;
            Some((format!("Why is there a record {}?", id.offset), appended.event))
        }
        Selection::Node(id) => {
            let about = |event: &Event| match &event.kind {
                EventKind::BrokerFenced { broker, .. } | EventKind::BrokerUnfenced { broker } => broker == id,
                kind => event.node == *id && kind.is_interesting(),
            };
            newest(&about).map(|event| (format!("What last happened to {}?", props.snapshot.view.name(*id)), event))
        }
    }
}

type Newest<'a> = &'a dyn Fn(&dyn Fn(&Event) -> bool) -> Option<Event>;

/// Explains a current problem of the partition's storage: a replica in a failed log directory, or a failing remote tier.
fn of_storage(view: &ClusterView, partition: &TopicPartition, newest: Newest<'_>) -> Option<(String, Event)> {
    model::brokers(view).find_map(|(node, broker)| {
        if let Some((number, _)) = directories::numbered(broker).find(|(_, it)| it.offline.contains(partition)) {
            let failed = newest(&|event| {
                matches!(&event.kind, EventKind::Directory(it)
                    if event.node == node.id && it.directory == number && matches!(it.change, DirectoryChange::Failed { .. }))
            });
            return Some((format!("Why is the replica on broker {} offline?", node.id), failed?));
        }
        broker.replica(partition).filter(|it| it.is_leader)?.tiered.as_ref()?.error.as_ref()?;
        let failed = newest(&|event| {
            matches!(&event.kind, EventKind::Tiered(it) if it.partition == *partition && matches!(it.change, TieredChange::Failed { .. }))
        });
        Some(("Why did a remote request fail?".into(), failed?))
    })
}

fn of_partition(partition: &TopicPartition, newest: Newest<'_>) -> Option<(String, Event)> {
    let decided = newest(&|event| {
        let same = event.kind.partition() == Some(partition);
        same && matches!(event.kind, EventKind::BecameLeader { .. } | EventKind::PartitionChanged { .. })
    })?;
    let question = match &decided.kind {
        EventKind::BecameLeader { .. } => format!("Why does broker {} lead?", decided.node),
        EventKind::PartitionChanged { leader, .. } if *leader < 0 => "Why is there no leader?".into(),
        EventKind::PartitionChanged { leader, previous_leader, .. } if leader != previous_leader => {
            format!("Why does broker {leader} lead?")
        }
        _ => "Why does the ISR have these members?".into(),
    };
    Some((question, decided))
}

/// Returns the causal chain of the event `start`, newest first: the event itself, its cause, that event's cause, and so
/// on.
///
/// A metadata log commit has no single cause. If `partition` is given, the controller's latest change to that partition
/// is taken as the commit's cause.
pub(super) fn causes(lab: &Lab, start: Event, partition: Option<&TopicPartition>) -> Vec<Event> {
    lab.history(|history| cause::chain(start, partition, history.all(), &|id| lab.event(id)))
}

/// Whether `event` belongs in the short list of causes that the inspector's Why tab shows by default. Sending a message
/// and replaying metadata are omitted, because they only pass a change from one node to another. If `partition` is
/// given, events about other partitions are omitted too.
fn is_clause(event: &Event, partition: Option<&TopicPartition>) -> bool {
    match &event.kind {
        EventKind::Sent(_) | EventKind::MetadataReplayed { .. } => false,
        kind => partition.is_none_or(|partition| kind.partition().is_none_or(|p| partition == p)),
    }
}

/// Shortens the causal chain `shown` to at most [`CLAUSES`] events by dropping events from the middle. The chain runs
/// from the newest event back to the root cause. The result keeps the newest events and the root cause.
fn shorten<'a>(shown: &[&'a Event]) -> Vec<&'a Event> {
    if shown.len() <= CLAUSES {
        return shown.to_vec();
    }
    shown[..CLAUSES - 1].iter().chain(shown.last()).copied().collect()
}
