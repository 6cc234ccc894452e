//! The table of all topics.

use lab_browse::topics::{ListTopics, TopicList, TopicOrder, TopicSummary};
use lab_common::text::duration_in_words;
use yew::prelude::*;

use super::{count_bound, fault, is_compacted, known, rate, trend};
use crate::{
    base::{handlers::edit, icon::Glyph, route::topic_address},
    pages::browse::{
        frame::{Heading, MAX_NAMES, search_field},
        widgets::{CommandButton, Tone, flag, loading, pager, problem, select, sparkline},
    },
    state::browse::{
        format::{counted, number, size},
        hooks::{Polled, use_cluster},
    },
};

const ORDERS: [(TopicOrder, &str); 3] =
    [(TopicOrder::Name, "By name"), (TopicOrder::Records, "Most records first"), (TopicOrder::Size, "Largest first")];

pub(super) fn topic_list(
    query: &UseStateHandle<ListTopics>,
    topics: &Polled<TopicList>,
    on_search: Callback<String>,
    on_create: Callback<MouseEvent>,
) -> Html {
    let order = ORDERS.iter().position(|(order, _)| *order == query.order).unwrap_or_default();
    let on_order = edit(query, |query, index: usize| (query.order, query.skip) = (ORDERS[index].0, 0));
    let on_internal =
        edit(query, |query, _: Event| (query.include_internal, query.skip) = (!query.include_internal, 0));
    let on_page = edit(query, |query, skip| query.skip = skip);
    html! {
        <>
            <Heading icon="log" title="Topics" summary={html! { <Totals /> }}>
                <button class="ui-button is-primary" onclick={on_create}><Glyph name="plus" />{ "New topic" }</button>
            </Heading>
            <div class="ui-card br-sheet br-topics">
                <div class="br-tools">
                    { search_field("Find a topic", &query.search, on_search) }
                    { select("Order", &ORDERS.map(|(_, name)| name.into()), order, on_order) }
                    <label><input type="checkbox" checked={query.include_internal} onchange={on_internal} />{ "Internal topics" }</label>
                </div>
                { problem(topics.problem.as_ref()) }
                if let Some(list) = &topics.data {
                    { table(list, !query.search.is_empty()) }
                    <footer>
                        { pager("topic", query.skip, MAX_NAMES, list.matching, &on_page) }
                        <CommandButton command={list.command.clone()} />
                    </footer>
                } else if topics.problem.is_none() {
                    { loading("the topics") }
                }
            </div>
        </>
    }
}

#[component]
fn Totals() -> Html {
    let cluster = use_cluster();
    let info = &cluster.info;
    let totals =
        [(info.topics, "topic"), (info.brokers.len(), "broker")].map(|(count, noun)| counted(count as i64, noun));
    let down = cluster.brokers_down();
    html! { <>{ totals.join(" on ") }if down > 0 { { format!(", {down} of them down") } }</> }
}

fn table(list: &TopicList, is_searching: bool) -> Html {
    if list.topics.is_empty() {
        let text =
            if is_searching { "No topic matches." } else { "There are no topics yet. Create one with New topic." };
        return html! { <p class="br-empty" role="status">{ text }</p> };
    }
    html! {
        <div class="br-scroll">
            <table class="br-table" aria-label="Topics">
                <thead><tr>
                    <th>{ "Topic" }</th><th class="is-number">{ "Partitions" }</th><th class="is-number br-wide">{ "Replication factor" }</th>
                    <th class="is-number">{ "Records" }</th><th class="is-number br-wide">{ "Size" }</th>
                    <th class="is-number br-wide">{ "Retention" }</th><th class="is-number br-wide">{ "Records per second" }</th>
                </tr></thead>
                <tbody>{ for list.topics.iter().map(row) }</tbody>
            </table>
        </div>
    }
}

fn row(topic: &TopicSummary) -> Html {
    let retention = match (topic.cleanup_policy.as_deref(), topic.retention_ms) {
        (Some("compact"), _) => "Compacted".into(),
        (_, Some(ms)) if is_compacted(topic) && ms >= 0 => format!("Compacted, {}", duration_in_words(ms)),
        (_, Some(..0)) => "No time limit".into(),
        (_, ms) => known(ms, duration_in_words),
    };
    html! {
        <tr key={topic.name.clone()}>
            <td>
                <a href={topic_address(&topic.name)}>{ &topic.name }</a>
                if topic.is_internal { <span class="dim">{ "internal " }</span> }
                { fault(topic).map(|fault| flag(Tone::Warn, "alert", &fault)).unwrap_or_default() }
            </td>
            <td class="is-number">{ number(topic.partitions as i64) }</td>
            <td class="is-number br-wide">{ topic.replication_factor }</td>
            <td class="is-number"><span class="dim">{ count_bound(topic) }</span>{ known(topic.records, number) }</td>
            <td class="is-number br-wide">{ known(topic.size_bytes, size) }</td>
            <td class="is-number br-wide">{ retention }</td>
            <td class="is-number br-wide">{ sparkline(&trend(topic), None) }<span class="br-rate">{ rate(topic) }</span></td>
        </tr>
    }
}
