//! The pages of topics: the list, and one topic with its partitions, records and settings.

mod content;
mod create;
mod dead_letter;
pub(super) mod export;
mod formats;
mod list;
mod partitions;
mod produce;
mod record;
mod records;
mod resend;
mod settings;
mod table;
mod topic;

use std::rc::Rc;

use gloo::{events::EventListener, utils::window};
use lab_browse::topics::{ListTopics, TopicSummary};
use yew::prelude::*;

use super::{
    POLL_MS,
    frame::{Entry, Frame, MAX_NAMES, NameList, Search, Tab},
    widgets::{Tone, quiet_button},
};
use crate::{
    base::{
        handlers::edit,
        route::{Browse, TopicPlace, topic_address},
    },
    state::browse::{
        format::{counted, number},
        hooks::{use_cluster, use_search},
    },
};

#[derive(Properties, PartialEq)]
pub(super) struct TopicsProps {
    pub place: TopicPlace,
}

#[component]
pub(super) fn TopicsPage(TopicsProps { place }: &TopicsProps) -> Html {
    let (cluster, is_creating) = (use_cluster(), use_state(|| false));
    let query = use_state(|| ListTopics { limit: MAX_NAMES, ..ListTopics::default() });
    let request = ListTopics { search: query.search.trim().into(), ..(*query).clone() };
    let request = if place.name.is_some() { ListTopics { skip: 0, ..request } } else { request };
    let visits = use_visits(place);
    let topics = use_search(Some(request), POLL_MS);
    let on_search = edit(&query, |query, search| (query.search, query.skip) = (search, 0));
    let on_create = edit(&is_creating, |is_creating, _: MouseEvent| *is_creating = true);
    let on_change = Callback::from({
        let refreshers = [topics.refresh.clone(), cluster.refresh];
        move |()| refreshers.iter().for_each(|refresh| refresh.emit(()))
    });
    let (list, page) = match &place.name {
        None => (Html::default(), list::topic_list(&query, &topics, on_search, on_create)),
        Some(name) => {
            let entries: Vec<Entry> = topics.data.iter().flat_map(|list| &list.topics).map(entry).collect();
            let matching = topics.data.as_ref().map_or(0, |list| list.matching);
            let search = Search { text: query.search.clone(), on_input: on_search, matching };
            // Another address, or another cluster behind the same server, starts afresh.
            let key = format!("{place:?}{visits}{}", cluster.info.cluster_id);
            (
                html! {
                    <>
                        <NameList noun="topic" entries={Rc::new(entries)} current={name.clone()} {search} />
                        { quiet_button("plus", "New topic", on_create) }
                    </>
                },
                html! { <topic::TopicPage {key} name={name.clone()} place={place.clone()} on_change={on_change.clone()} /> },
            )
        }
    };
    html! {
        <>
            <Frame tab={Tab::Topics} {list}>{ page }</Frame>
            if *is_creating { <create::CreateDialog on_close={edit(&is_creating, |it, ()| *it = false)} {on_change} /> }
        </>
    }
}

/// A hook that counts the returns to `place`. A topic's page changes its address without navigating, so a link to the
/// place where it began must start it again.
#[hook]
fn use_visits(place: &TopicPlace) -> u32 {
    let visits = use_state(|| 0);
    use_effect_with((place.clone(), visits.clone()), |(place, visits)| {
        let place = Some(Browse::Topics(place.clone()));
        let visits = visits.clone();
        let listener = EventListener::new(&window(), "hashchange", move |_| {
            if Browse::of(&window().location().hash().unwrap_or_default()) == place {
                visits.set(*visits + 1);
            }
        });
        move || drop(listener)
    });
    *visits
}

/// Returns the words before a topic's record count. Compaction leaves gaps, so the offsets give only an upper bound.
fn count_bound(topic: &TopicSummary) -> &'static str {
    if is_compacted(topic) && topic.records.is_some_and(|records| records > 0) { "at most " } else { "" }
}

fn entry(topic: &TopicSummary) -> Entry {
    let kind = if is_compacted(topic) { "Compacted".into() } else { counted(topic.partitions as i64, "partition") };
    let activity = match rate(topic) {
        _ if topic.records == Some(0) => " · empty".into(),
        Some(rate) if rate == "0" => " · idle".into(),
        Some(rate) => format!(" · {rate}/s"),
        None => String::new(),
    };
    let fault = fault(topic);
    Entry {
        name: topic.name.clone(),
        href: topic_address(&topic.name),
        flag: fault.is_some().then_some((Tone::Warn, "alert")),
        note: fault.unwrap_or(kind + &activity),
        trend: trend(topic),
    }
}

fn is_compacted(topic: &TopicSummary) -> bool {
    topic.cleanup_policy.as_ref().is_some_and(|policy| policy.contains("compact"))
}

/// Formats the current number of records per second, once it has been measured.
fn rate(topic: &TopicSummary) -> Option<String> {
    let rate = *topic.rates.last()?;
    Some(if rate > 0.0 && rate < 0.95 { format!("{:.1}", rate.max(0.1)) } else { number(rate.round() as i64) })
}

fn trend(topic: &TopicSummary) -> Vec<f64> {
    topic.rates.iter().copied().map(f64::from).collect()
}

/// Describes the worst state of the topic's partitions, unless all are healthy.
fn fault(topic: &TopicSummary) -> Option<String> {
    let states = [(topic.offline_partitions, "offline"), (topic.under_replicated_partitions, "under-replicated")];
    states.iter().find(|(count, _)| *count > 0).map(|(count, state)| format!("{} {state}", number(*count as i64)))
}

/// Formats a number that the cluster may not have reported.
fn known(value: Option<i64>, format: fn(i64) -> String) -> String {
    value.map_or_else(|| "unknown".into(), format)
}
