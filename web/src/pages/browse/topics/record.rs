//! The panel that shows one record.

use std::rc::Rc;

use lab_browse::{
    filter::literal,
    groups::TopicGroup,
    records::{Content, Export, ExportFormat, Format, GetRecord, Record, Schemas, Seek, State},
    topics::Topic,
};
use yew::prelude::*;

use super::{
    content::ContentView,
    export::download,
    partitions::positions_in,
    table::{key, kind},
};
use crate::{
    base::route::{group_address, record_address},
    pages::browse::widgets::{Equivalent, Panel, Tone, button, edit, flag, loading, problem, quiet_button},
    state::browse::{
        api,
        draft::{Draft, MAX_EDITED_BYTES},
        format::{counted, date_time, excerpt, number, size},
        hooks::{use_action, use_search},
    },
    views::widgets::command::use_copy_button,
};

/// The length up to which a key is shown only as a chip.
const SHORT_KEY_BYTES: usize = 28;
/// The size of the headers beyond which they are folded, so that the value stays in view.
const MAX_OPEN_HEADER_BYTES: usize = 400;
const MAX_HEADER_CHARACTERS: usize = 2000;

#[derive(Properties, PartialEq)]
pub(super) struct RecordProps {
    pub topic: Rc<Topic>,
    pub groups: Rc<Vec<TopicGroup>>,
    pub partition: i32,
    pub offset: i64,
    pub schemas: Schemas,
    /// Receives the filter that selects the record's key.
    pub on_follow: Callback<String>,
    pub on_edit: Callback<Draft>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn RecordPanel(props: &RecordProps) -> Html {
    let (name, partition, offset) = (&props.topic.summary.name, props.partition, props.offset);
    let (max_bytes, action) = (use_state(|| 0), use_action());
    let request = GetRecord { topic: name.clone(), partition, offset, max_bytes: *max_bytes, schemas: props.schemas };
    let found = use_search(Some(request.clone()), 0);
    let link = link(name, partition, offset).into();
    let (tools, copied) = use_copy_button(&link, &"Copy a link to this record".into(), "link");
    let on_edit = Callback::from({
        let (action, topic, on_edit) = (action.clone(), props.topic.clone(), props.on_edit.clone());
        move |_| {
            let (topic, on_edit) = (topic.clone(), on_edit.clone());
            let request = GetRecord { max_bytes: MAX_EDITED_BYTES, ..request.clone() };
            action.run(async move {
                on_edit.emit(Draft::of(&api::call(&request).await?.record, &topic)?);
                Ok(())
            });
        }
    });
    let record = found.data.as_ref().map(|found| &found.record);
    let footer = record.filter(|it| !it.state.is_marker() && it.state != State::Corrupt).map(|record| {
        let filter = record.key.as_ref().filter(|key| !key.is_truncated).map(key_filter);
        let follow =
            filter.map(|filter| button("filter", "Follow this key", props.on_follow.reform(move |_| filter.clone())));
        html! {
            <>
                <div class="br-outcome">{ problem(action.problem.as_ref()) }</div>
                { follow.unwrap_or_default() }{ button("producer", "Edit and produce", on_edit) }
            </>
        }
    });
    let (topic, seek, format) = (name.clone(), Seek::Offset(offset), ExportFormat::Raw);
    let export = Export { topic, partition: Some(partition), seek, limit: Some(1), format, ..Export::default() };
    let on_save = download(&action, export, Callback::noop()).reform(drop);
    let on_more = (*max_bytes == 0).then(|| edit(&max_bytes, |it, _| *it = MAX_EDITED_BYTES));
    let heading = html! { <>{ format!("{name}-{partition} ") }<span>{ "offset " }</span>{ number(offset) }</> };
    html! {
        <Panel title="Record" {heading} {tools} {footer} on_close={props.on_close.clone()}>
            { copied }{ problem(found.problem.as_ref()) }
            if let Some(found) = &found.data {
                { facts(&found.record, &props.groups) }
                { contents(&found.record, on_more, on_save) }
                <Equivalent commands={vec![found.command.clone()]} />
            } else if found.problem.is_none() {
                { loading("the record") }
            }
        </Panel>
    }
}

/// Returns the record's full address. It leaves out the page's token, because it may be sent to others.
fn link(topic: &str, partition: i32, offset: i64) -> String {
    let location = gloo::utils::window().location();
    let page = location.origin().unwrap_or_default() + &location.pathname().unwrap_or_default();
    page + &record_address(topic, partition, offset)
}

fn key_filter(key: &Content) -> String {
    if key.format == Format::Bytes {
        format!("key == 0x{}", key.text)
    } else {
        format!("key == {}", literal(&key.text))
    }
}

fn facts(record: &Record, groups: &[TopicGroup]) -> Html {
    let positions = positions_in(groups, record.partition);
    let lagging: Vec<_> = positions.iter().filter(|(_, position)| position.offset <= record.offset).collect();
    let link = |(index, (group, _)): (usize, &&(&TopicGroup, _))| {
        html! { <>{ if index > 0 { ", " } else { "" } }<a href={group_address(&group.group)}>{ excerpt(&group.group, 60) }</a></> }
    };
    let pair = |name: &str, value: Html| html! { <><dt>{ name }</dt><dd>{ value }</dd></> };
    let time = if record.timestamp < 0 { "none".into() } else { date_time(record.timestamp) + " UTC" };
    let is_transactional = !matches!(record.state, State::Plain | State::Corrupt);
    html! {
        <>
            if let Some((tone, glyph, name, meaning)) = kind(record) { <p class="br-cause">{ flag(tone, glyph, name) }<br />{ meaning }</p> }
            <dl class="br-pairs">
                if !record.state.is_marker() { { pair("Key", key(record)) } }
                { pair(if record.is_log_append_time { "LogAppendTime" } else { "CreateTime" }, time.into()) }
                if record.state == State::Committed { { pair("Transaction", flag(Tone::Ok, "check", "Committed")) } }
                if let Some(id) = record.producer_id.filter(|_| is_transactional) { { pair("Producer ID", id.to_string().into()) } }
                if !matches!(record.compression.as_str(), "" | "none") { { pair("Compression", record.compression.clone().into()) } }
                if !lagging.is_empty() { { pair("In the lag of", lagging.iter().enumerate().map(link).collect()) } }
            </dl>
        </>
    }
}

fn contents(record: &Record, on_more: Option<Callback<MouseEvent>>, on_save: Callback<MouseEvent>) -> Html {
    let header = |(name, value): &(String, Option<Content>)| {
        let value = match value {
            None => html! { <span class="dim">{ "null" }</span> },
            Some(value) => {
                let (start, end) =
                    (if value.format == Format::Bytes { "0x" } else { "" }, if value.is_truncated { "…" } else { "" });
                format!("{start}{}{end}", excerpt(&value.text, MAX_HEADER_CHARACTERS)).into()
            }
        };
        html! { <><dt>{ excerpt(name, MAX_HEADER_CHARACTERS) }</dt><dd>{ value }</dd></> }
    };
    let is_complex = |key: &&Content| key.format != Format::Text || key.size > SHORT_KEY_BYTES || key.problem.is_some();
    let omitted = record.header_count.saturating_sub(record.headers.len());
    let header_bytes: usize =
        record.headers.iter().map(|(name, it)| name.len() + it.as_ref().map_or(0, |it| it.size)).sum();
    let headers = html! {
        <>
            <dl class="br-pairs br-mono">{ for record.headers.iter().map(header) }</dl>
            if omitted > 0 { <p class="br-note">{ format!("{} more are in an export.", number(omitted as i64)) }</p> }
        </>
    };
    html! {
        <>
            if header_bytes > MAX_OPEN_HEADER_BYTES {
                <details class="br-equivalent"><summary>{ counted(record.header_count as i64, "header") }</summary>{ headers }</details>
            } else if !record.headers.is_empty() {
                <h3 class="ui-label">{ "Headers" }</h3>{ headers }
            }
            if let Some(value) = &record.value {
                if value.is_truncated {
                    <div class="br-line br-large">
                        <b>{ size(value.size as i64) }</b>
                        if let Some(on_more) = on_more.filter(|_| value.format != Format::Bytes) { { quiet_button("down", "Show more", on_more) } }
                        { quiet_button("consumer", "Download the value", on_save) }
                    </div>
                }
                <ContentView name="Value" content={value.clone()} />
            } else if !record.state.is_marker() {
                <h3 class="ui-label">{ "Value" }</h3>
                <p>{ flag(Tone::Blue, "trash", "Tombstone") }<br />{ "The value is null. In a compacted topic, that deletes the key's earlier records." }</p>
            }
            if let Some(key) = record.key.as_ref().filter(is_complex) { <ContentView name="Key" content={key.clone()} /> }
        </>
    }
}
