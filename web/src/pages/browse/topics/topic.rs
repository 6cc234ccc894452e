//! The page of one topic: its heading, partitions and records, and the panel beside them.

use std::{cell::RefCell, rc::Rc};

use lab_browse::{
    groups::{TopicGroup, TopicGroups},
    topics::{DescribeTopic, Topic},
};
use yew::prelude::*;

use super::{
    is_compacted, partitions::Partitions, produce::ProducePanel, rate, record::RecordPanel, records::Records,
    settings::SettingsPanel,
};
use crate::{
    base::{icon::Glyph, route::TopicPlace},
    pages::browse::{
        POLL_MS,
        frame::Heading,
        widgets::{edit, loading, problem},
    },
    state::browse::{
        api::{NO_RESPONSE, NOT_FOUND, Problem},
        draft::Draft,
        format::{duration, number, size},
        hooks::use_poll,
        scan::{Mode, Reading, use_scan},
    },
};

/// The content of the panel beside the records.
#[derive(Clone, PartialEq)]
enum Side {
    Closed,
    Record(i32, i64),
    Produce(Rc<Draft>),
    Settings,
}

#[derive(Properties, PartialEq)]
pub(super) struct TopicProps {
    pub name: AttrValue,
    pub place: TopicPlace,
    /// Reports that the topic was changed or deleted.
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn TopicPage(props: &TopicProps) -> Html {
    let described = use_poll(Some(DescribeTopic { topic: props.name.to_string() }), POLL_MS);
    let groups = use_poll(Some(TopicGroups { topic: props.name.to_string() }), POLL_MS).data.unwrap_or_default();
    let failure = described.problem.filter(|problem| problem.status != NO_RESPONSE);
    let is_missing = failure.as_ref().is_some_and(|problem| problem.status == NOT_FOUND);
    let refreshers = [described.refresh, props.on_change.clone()];
    let on_change = Callback::from(move |()| refreshers.iter().for_each(|refresh| refresh.emit(())));
    match described.data.filter(|_| !is_missing) {
        Some(topic) => html! { <Described {topic} {groups} place={props.place.clone()} {failure} {on_change} /> },
        None => html! {
            <>
                <Heading icon="log" title={props.name.clone()} />
                if is_missing {
                    <p role="alert">{ "This cluster has no topic of this name. " }<a href="#topics">{ "Show all topics" }</a></p>
                } else if failure.is_some() {
                    { problem(failure.as_ref()) }
                } else {
                    { loading("the topic") }
                }
            </>
        },
    }
}

#[derive(Properties, PartialEq)]
struct DescribedProps {
    topic: Rc<Topic>,
    groups: Rc<Vec<TopicGroup>>,
    place: TopicPlace,
    /// The failure of the last attempt to refresh `topic`.
    failure: Option<Problem>,
    on_change: Callback<()>,
}

#[component]
fn Described(DescribedProps { topic, groups, place, failure, on_change }: &DescribedProps) -> Html {
    let reading = use_state(|| Reading {
        mode: if place.offset.is_some() { Mode::Offset } else { Mode::Live },
        position: place.offset.map(|offset| offset.to_string()).unwrap_or_default(),
        partition: place.partition,
        filter: place.filter.clone().unwrap_or_default(),
        ..Reading::default()
    });
    let side = use_state(|| place.partition.zip(place.offset).map_or(Side::Closed, |(it, at)| Side::Record(it, at)));
    let (scan, kept) = (use_scan(&topic.summary.name, &reading), use_mut_ref(|| None));
    let on_close = edit(&side, |side, ()| *side = Side::Closed);
    let on_open = edit(&side, |side, (partition, offset)| *side = Side::Record(partition, offset));
    let (topic, groups, on_change) = (topic.clone(), groups.clone(), on_change.clone());
    let panel = match (*side).clone() {
        Side::Closed => Html::default(),
        Side::Record(partition, offset) => {
            let on_edit = edit(&side, |side, draft| *side = Side::Produce(Rc::new(draft)));
            let close = on_close.clone();
            let on_follow = edit(&reading, move |reading, filter| {
                *reading = Reading { filter, schemas: reading.schemas, ..Reading::default() };
                close.emit(());
            });
            let (key, on_close) = (format!("{partition}@{offset}"), on_close.clone());
            html! { <RecordPanel {key} topic={topic.clone()} groups={groups.clone()} {partition} {offset} schemas={reading.schemas} {on_follow} {on_edit} {on_close} /> }
        }
        Side::Produce(draft) => html! {
            <ProducePanel topic={topic.clone()} {draft} kept={kept.clone()} {on_change} on_open={on_open.clone()} on_close={on_close.clone()} />
        },
        Side::Settings => html! { <SettingsPanel topic={topic.clone()} {on_change} on_close={on_close.clone()} /> },
    };
    let open = if let Side::Record(partition, offset) = *side { Some((partition, offset)) } else { None };
    html! {
        <>
            { heading(&topic, &side, &kept) }
            { problem(failure.as_ref()) }
            <Partitions topic={topic.clone()} {groups} listing={scan.listing.clone()} />
            <div class="br-split">
                <Records {reading} {scan} {topic} {open} {on_open} {on_close} />
                <>{ panel }</>
            </div>
        </>
    }
}

fn heading(topic: &Rc<Topic>, side: &UseStateHandle<Side>, kept: &Rc<RefCell<Option<Draft>>>) -> Html {
    let (is_producing, has_settings) = (matches!(**side, Side::Produce(_)), **side == Side::Settings);
    let draft = Rc::new(kept.borrow().clone().unwrap_or_else(|| Draft::new(topic)));
    let toggle =
        |is_open: bool, to: Side| edit(side, move |side, _| *side = if is_open { Side::Closed } else { to.clone() });
    html! {
        <Heading icon="log" title={topic.summary.name.clone()} summary={summary(topic)}>
            <button class="ui-button" aria-expanded={has_settings.to_string()} onclick={toggle(has_settings, Side::Settings)}>
                <Glyph name="sliders" />{ "Settings" }
            </button>
            <button class="ui-button is-primary" aria-expanded={is_producing.to_string()} onclick={toggle(is_producing, Side::Produce(draft))}>
                <Glyph name="producer" />{ "Produce" }
            </button>
        </Heading>
    }
}

fn summary(topic: &Topic) -> Html {
    let it = &topic.summary;
    let expires = it.cleanup_policy.as_ref().is_some_and(|policy| policy.contains("delete"));
    // Compaction leaves gaps, so the offsets give only an upper bound.
    let bound = if is_compacted(it) && it.records != Some(0) { "at most " } else { "" };
    let facts = [
        it.records.map(|records| (bound, number(records), if records == 1 { " record" } else { " records" })),
        it.size_bytes.map(|bytes| ("", size(bytes), "")),
        rate(it).map(|rate| ("", rate, " per second")),
        is_compacted(it).then(|| ("", "compacted".into(), "")),
        it.retention_ms.filter(|ms| expires && *ms >= 0).map(|ms| ("kept for ", duration(ms), "")),
        topic.value_schema.as_ref().map(|schema| ("", schema.format.clone(), "")),
    ];
    let fact = |(index, (before, value, after)): (usize, (&str, String, &str))| {
        html! { <>{ if index > 0 { " · " } else { "" } }{ before }<b>{ value }</b>{ after }</> }
    };
    facts.into_iter().flatten().enumerate().map(fact).collect()
}
