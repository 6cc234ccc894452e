//! The panel that shows one record.

use std::rc::Rc;

use lab_browse::{
    dead_letter::binary_number,
    filter::literal,
    formats::Formats,
    groups::TopicGroup,
    records::{Content, Export, ExportFormat, Format, GetRecord, Record, Seek, State},
    resend::{Contents, Readers, Resend},
    time::Clock,
    topics::{DescribeTopic, Topic},
};
use yew::prelude::*;

use super::{
    content::ContentView,
    dead_letter::{self, StackTrace},
    export::download,
    partitions::positions_in,
    resend::Selection,
    table::{key, kind, lacks_copy},
    topic::Modal,
};
use crate::{
    base::{
        handlers::edit,
        route::{group_address, record_address},
    },
    pages::browse::widgets::{Equivalent, Panel, Tone, button, code, flag, loading, problem, quiet_button},
    state::browse::{
        api::{self, Problem},
        draft::{Draft, MAX_EDITED_BYTES},
        format::{counted, excerpt, number, size},
        hooks::{use_action, use_cluster, use_search},
        place::format_options,
        resend::whole_preview,
    },
    views::widgets::command::use_copy_button,
};

/// The length up to which a key is shown only as a chip.
const SHORT_KEY_BYTES: usize = 28;
/// The size of the headers beyond which they are folded, so that the value stays in view.
const MAX_OPEN_HEADER_BYTES: usize = 400;
/// The length of a header's name, and that up to which its value is shown on its line.
const MAX_LINE_CHARACTERS: usize = 200;

#[derive(Properties, PartialEq)]
pub(super) struct RecordProps {
    pub topic: Rc<Topic>,
    pub groups: Rc<Vec<TopicGroup>>,
    pub partition: i32,
    pub offset: i64,
    pub formats: Formats,
    pub on_modal: Callback<Modal>,
    /// Receives the filter that selects the record's key.
    pub on_follow: Callback<String>,
    pub on_edit: Callback<Draft>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn RecordPanel(props: &RecordProps) -> Html {
    let (name, partition, offset) = (&props.topic.summary.name, props.partition, props.offset);
    let (max_bytes, action) = (use_state(|| 0), use_action());
    let clock = use_cluster().clock();
    let formats = props.formats.clone();
    let request =
        GetRecord { topic: name.clone(), partition, offset, max_bytes: *max_bytes, formats, ..GetRecord::default() };
    let found = use_search(Some(request.clone()), 0);
    let link = (link(name, partition, offset) + &format_options(&props.formats)).into();
    let (tools, copied) = use_copy_button(&link, &"Copy a link to this record".into(), "link");
    let on_edit = Callback::from({
        let (action, topic, on_edit) = (action.clone(), props.topic.clone(), props.on_edit.clone());
        move |_| {
            let (topic, on_edit) = (topic.clone(), on_edit.clone());
            let request = GetRecord { max_bytes: MAX_EDITED_BYTES, ..request.clone() };
            action.run(async move {
                on_edit.emit(draft(request, &topic).await?);
                Ok(())
            });
        }
    });
    let record = found.data.as_ref().map(|found| &found.record);
    let footer = record.filter(|it| !it.state.is_marker() && it.state != State::Corrupt).map(|record| {
        let has_dead_letters = record.dead_letter.is_some();
        let selection = Rc::new(Selection { request: Resend::record(name, partition, offset), here: None, has_dead_letters });
        let on_resend = props.on_modal.reform(move |_| Modal::Resend(selection.clone()));
        let [resend, edit] = if has_dead_letters { ["Send back", "Edit and send back"] } else { ["Resend to a topic", "Edit and produce"] };
        html! {
            <>
                <div class="br-outcome">{ problem(action.problem.as_ref()) }</div>
                { button(if has_dead_letters { "replay" } else { "arrow" }, resend, on_resend) }{ button("producer", edit, on_edit) }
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
                { found.record.dead_letter.as_ref().map(dead_letter::summary) }
                if found.record.dead_letter.is_none() { { facts(&found.record, props, &clock) } }
                { contents(&found.record, on_more, on_save, &props.on_modal.reform(|_| Modal::Formats)) }
                if found.record.dead_letter.is_some() { { facts(&found.record, props, &clock) } }
                <Equivalent commands={vec![found.command.clone()]} />
            } else if found.problem.is_none() {
                { loading("the record") }
            }
        </Panel>
    }
}

/// Returns an editable copy of a record. That of a dead letter goes to the original partition, without the headers that
/// describe the failure.
async fn draft(request: GetRecord, topic: &Topic) -> Result<Draft, Problem> {
    let mut record = api::call(&request).await?.record;
    let Some(letter) = record.dead_letter.clone() else { return Ok(Draft::of(&record, topic, &request.formats)?) };
    let origin = api::call(&DescribeTopic { topic: letter.topic.clone() }).await?;

    // The server decides what the letter stands for, as it does for Send back.
    let resend = Resend::record(&request.topic, request.partition, request.offset);
    let mut preview = whole_preview(&resend).await?;
    if preview.compared > 0 && preview.difference.is_some() {
        preview = whole_preview(&Resend { if_different: Some(Contents::Original), ..resend }).await?;
    }
    let mut notes = vec![format!("It failed with: {}", letter.short_cause())];
    notes.extend(preview.obstacles.iter().map(|it| format!("Check before you send: {}.", it.reason)));
    notes.extend(preview.readers.as_ref().map(Readers::note));
    if let Some((partition, offset)) = letter.partition.zip(letter.offset).filter(|_| preview.compared > 0) {
        record =
            api::call(&GetRecord { topic: letter.topic.clone(), partition, offset, ..request.clone() }).await?.record;
        notes.extend(
            preview.difference.map(|it| format!("This is the original record. The dead letter has {}", it.letter)),
        );
    } else if lacks_copy(&record) {
        return Err("This dead letter has neither key nor value, and its original record is gone.".to_owned().into());
    }

    let listed = record.headers.len();
    record.headers.retain(|(name, _)| !letter.has_added(name));
    record.header_count -= listed - record.headers.len();
    Ok(Draft { notes, partition: letter.partition, ..Draft::of(&record, &origin, &request.formats)? })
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

fn facts(record: &Record, props: &RecordProps, clock: &Clock) -> Html {
    let positions = positions_in(&props.groups, record.partition);
    let (lagging, past): (Vec<_>, Vec<_>) =
        positions.iter().partition(|(_, position)| position.offset <= record.offset);
    let filter = record.key.as_ref().filter(|key| !key.is_truncated).map(key_filter);
    let follow =
        filter.map(|it| quiet_button("filter", "Follow this key", props.on_follow.reform(move |_| it.clone())));
    let link = |(index, (group, _)): (usize, &&(&TopicGroup, _))| {
        html! { <>{ if index > 0 { ", " } else { "" } }<a href={group_address(&group.group)}>{ excerpt(&group.group, 60) }</a></> }
    };
    let pair = |name: &str, value: Html| html! { <><dt>{ name }</dt><dd>{ value }</dd></> };
    let time = if record.timestamp < 0 {
        "none".into()
    } else {
        format!("{} {}", clock.date_time(record.timestamp), clock.zone())
    };
    let is_transactional = !matches!(record.state, State::Plain | State::Corrupt);
    html! {
        <>
            if let Some((tone, glyph, name, meaning)) = kind(record) { <p class="br-cause">{ flag(tone, glyph, name) }<br />{ meaning }</p> }
            <dl class="br-pairs">
                if !record.state.is_marker() { { pair("Key", html! { <div class="br-follow">{ key(record) }{ follow }</div> }) } }
                { pair(if record.is_log_append_time { "LogAppendTime" } else { "CreateTime" }, time.into()) }
                if record.state == State::Committed { { pair("Transaction", flag(Tone::Ok, "check", "Committed")) } }
                if let Some(id) = record.producer_id.filter(|_| is_transactional) { { pair("Producer ID", id.to_string().into()) } }
                if !matches!(record.compression.as_str(), "" | "none") { { pair("Compression", record.compression.clone().into()) } }
                if !lagging.is_empty() { { pair("In the lag of", lagging.iter().enumerate().map(link).collect()) } }
                if !past.is_empty() { { pair("Committed by", past.iter().enumerate().map(link).collect()) } }
            </dl>
        </>
    }
}

fn header((name, value): &(String, Option<Content>)) -> Html {
    let value = value.as_ref().map_or(html! { <span class="dim">{ "null" }</span> }, |value| {
        let start = if value.format == Format::Bytes { "0x" } else { "" };
        let text = format!("{start}{}{}", value.text, if value.is_truncated { "…" } else { "" });
        let line = excerpt(text.lines().next().unwrap_or_default(), MAX_LINE_CHARACTERS);
        match hex::decode(&value.hex).ok().and_then(|bytes| binary_number(name.as_bytes(), &bytes)) {
            Some(number) => html! { <>{ number }<span class="dim">{ format!(" (0x{})", value.hex) }</span></> },
            None if text.len() <= MAX_LINE_CHARACTERS => excerpt(&text, MAX_LINE_CHARACTERS).into(),
            None => html! { <details><summary>{ line }</summary>{ code(&text, false) }</details> },
        }
    });
    html! { <><dt>{ excerpt(name, MAX_LINE_CHARACTERS) }</dt><dd>{ value }</dd></> }
}

fn contents(
    record: &Record,
    on_more: Option<Callback<MouseEvent>>,
    on_save: Callback<MouseEvent>,
    on_formats: &Callback<MouseEvent>,
) -> Html {
    let is_cut = record.headers.iter().any(|(_, value)| value.as_ref().is_some_and(|it| it.is_truncated));
    let stack_trace = record.dead_letter.as_ref().map(|letter| letter.stack_trace.clone()).filter(|it| !it.is_empty());
    let is_complex = |key: &&Content| {
        key.format != Format::Text || key.size > SHORT_KEY_BYTES || key.problem.is_some() || key.decoded_as.is_some()
    };
    let omitted = record.header_count.saturating_sub(record.headers.len());
    let header_bytes: usize =
        record.headers.iter().map(|(name, it)| name.len() + it.as_ref().map_or(0, |it| it.size)).sum();
    let headers = html! {
        <>
            <dl class={classes!("br-pairs", "br-mono", (header_bytes > MAX_OPEN_HEADER_BYTES).then_some("is-stacked"))}>
                { for record.headers.iter().map(header) }
            </dl>
            if let Some(on_more) = on_more.clone().filter(|_| is_cut) { { quiet_button("down", "Show more of the headers", on_more) } }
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
                <ContentView name="Value" content={value.clone()} {on_formats} />
            } else if lacks_copy(record) {
                <h3 class="ui-label">{ "Value" }</h3>
                <p>{ "This dead letter has neither key nor value. Send back takes them from the original record." }</p>
            } else if !record.state.is_marker() {
                <h3 class="ui-label">{ "Value" }</h3>
                <p>{ flag(Tone::Blue, "trash", "Tombstone") }<br />{ "The value is null. In a compacted topic, that deletes the key's earlier records." }</p>
            }
            if let Some(key) = record.key.as_ref().filter(is_complex) { <ContentView name="Key" content={key.clone()} {on_formats} /> }
            if let Some(text) = stack_trace { <StackTrace {text} /> }
        </>
    }
}
