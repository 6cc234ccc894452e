//! The panel that composes and produces a record.

use std::{cell::RefCell, rc::Rc};

use lab_browse::{
    formats::{DataFormat, Formats},
    produce::{Acks, FindKey, KeySearch, Payload, PreviewProduce, ProducePreview, Produced},
    records::SchemaRef,
    topics::{DescribeTopic, Topic},
};
use yew::prelude::*;

use super::{content::schema_name, records::partition_name};
use crate::{
    base::{
        handlers::{edit, field_value},
        icon::Glyph,
        route::record_address,
    },
    pages::browse::widgets::{
        Equivalent, Panel, ReadOnlyNote, Tone, flag, icon_button, problem, quiet_button, select, text_field, write,
    },
    state::browse::{
        draft::{Draft, Encoding, Part},
        format::{excerpt, number, size},
        hooks::{use_action, use_cluster, use_poll, use_search, use_settled},
    },
};

const ACKS: [(Acks, &str); 3] = [(Acks::All, "acks=all"), (Acks::Leader, "acks=1"), (Acks::None, "acks=0")];

#[derive(Properties, PartialEq)]
pub(super) struct ProduceProps {
    pub topic: Rc<Topic>,
    pub formats: Formats,
    /// The record to start from.
    pub draft: Rc<Draft>,
    /// Receives the record as it is edited, so that closing the panel does not lose it.
    pub kept: Rc<RefCell<Option<Draft>>>,
    pub on_change: Callback<()>,
    pub on_open: Callback<(i32, i64)>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn ProducePanel(props: &ProduceProps) -> Html {
    let (cluster, action, name) = (use_cluster(), use_action(), &props.topic.summary.name);
    let (draft, produced) = (use_state(|| (*props.draft).clone()), use_state(|| None::<(String, Produced)>));
    props.kept.replace(Some((*draft).clone()));
    let request = draft.request(name);
    let settled = use_settled(request.clone());
    let other = use_poll((settled.topic != *name).then(|| DescribeTopic { topic: settled.topic.clone() }), 0);
    // Until another topic has been described, the form offers neither its partitions nor its schemas.
    let target = if request.topic == *name { props.topic.clone() } else { other.data.unwrap_or_default() };
    let is_searched = target.partitions.len() > 1 && settled.key != Payload::Null;
    let search = use_poll(is_searched.then(|| FindKey { topic: settled.topic.clone(), key: settled.key.clone() }), 0);
    let preview = use_search(Some(PreviewProduce(settled)), 0);
    let commands = vec![request.command(cluster.connection())];
    let on_change = props.on_change.clone();
    let heading = html! { <>{ "Produce " }<span>{ format!("to {}", excerpt(&request.topic, 249)) }</span></> };
    let topic = request.topic.clone();
    let on_done = edit(&produced, move |produced, result| {
        *produced = Some((topic.clone(), result));
        on_change.emit(());
    });
    let produce = write(&action, Some(request), on_done);
    let onclick = move |event: MouseEvent| {
        // A local broker responds between the two clicks of a double click.
        if event.detail() <= 1 {
            produce.emit(());
        }
    };
    let acks = ACKS.iter().position(|(acks, _)| *acks == draft.acks).unwrap_or_default();
    let footer = html! {
        <>
            <div class="br-outcome">
                <ReadOnlyNote />{ problem(action.problem.as_ref()) }
                <p role="status">
                    if let Some((topic, it)) = produced.as_ref().filter(|_| action.problem.is_none() && !action.is_busy) {
                        { outcome(topic, it, (topic == name).then_some(&props.on_open)) }
                    }
                </p>
            </div>
            { select("Acknowledgements", &ACKS.map(|(_, name)| name.into()), acks, edit(&draft, |it, index: usize| it.acks = ACKS[index].0)) }
            <button class="ui-button is-primary" disabled={!cluster.can_write()} aria-disabled={action.is_busy.then_some("true")}
                {onclick}><Glyph name="producer" />{ "Produce 1 record" }</button>
        </>
    };
    let checked = if preview.problem.is_none() { preview.data.as_deref() } else { None };
    html! {
        <Panel title="Produce" {heading} {footer} on_close={props.on_close.clone()}>
            if !draft.notes.is_empty() {
                <div class="br-letter">{ for draft.notes.iter().map(|note| html! { <p>{ excerpt(note, 400) }</p> }) }</div>
            }
            if let Some(topic) = &draft.topic {
                <div class="ui-label"><h3>{ "Topic" }</h3></div>
                <div class="br-line">{ text_field("Target topic", topic, "", edit(&draft, |draft, text| draft.topic = Some(text))) }</div>
            }
            { key_fields(props, &target, &draft, checked) }
            { search.data.zip(checked.and_then(|it| it.partition)).map(|(search, to)| key_warning(&target, &search, to, &draft)) }
            { value_fields(props, &target, &draft, checked) }
            { for checked.iter().flat_map(|it| &it.notes).map(|it| html! { <p class="br-note">{ flag(Tone::Blue, "info", &excerpt(it, 400)) }</p> }) }
            { header_fields(&draft) }
            { problem(preview.problem.as_ref()) }
            <Equivalent {commands} />
        </Panel>
    }
}

/// Describes the produced record. `on_open` is `None` if it is in another topic.
fn outcome(topic: &str, produced: &Produced, on_open: Option<&Callback<(i32, i64)>>) -> Html {
    let partition = produced.partition;
    let Some(offset) = produced.offset else {
        return flag(
            Tone::Blue,
            "info",
            &format!("Sent to {topic}-{partition}. With acks=0, the broker does not confirm it."),
        );
    };
    html! {
        <>
            { flag(Tone::Ok, "check", &format!("Produced to {topic}-{partition} at offset {}.", number(offset))) }
            if let Some(on_open) = on_open {
                { quiet_button("arrow", "Show", on_open.reform(move |_| (partition, offset))) }
            } else {
                <a class="ui-quiet" href={record_address(topic, partition, offset)}><Glyph name="arrow" />{ "Show" }</a>
            }
        </>
    }
}

/// Warns if the key's newest record is in another partition than `target`, which this record would go to.
fn key_warning(topic: &Topic, search: &KeySearch, target: i32, draft: &UseStateHandle<Draft>) -> Html {
    let is_tombstone = draft.value.encoding == Encoding::Null;
    match search.found {
        Some((found, _)) if found != target => {
            let name = partition_name(&topic.summary.name, found);
            let effect =
                if is_tombstone { "a tombstone elsewhere does not delete it" } else { "its order holds only there" };
            let on_use = edit(draft, move |draft, _| {
                draft.partition = Some(found);
                draft.is_partition_inherited = true;
            });
            html! {
                <div class="br-note br-elsewhere" role="status">
                    { flag(Tone::Warn, "alert", &format!("This key's newest record is in {name}, and {effect}. Clients hash keys differently.")) }
                    { quiet_button("arrow", &format!("Use {name}"), on_use) }
                </div>
            }
        }
        None if search.is_partial && draft.partition.is_none() => html! {
            <p class="br-note">{ "The newest records do not have this key. An older one may be in another partition, since clients hash keys differently." }</p>
        },
        Some(_) | None => Html::default(),
    }
}

fn key_fields(
    props: &ProduceProps,
    topic: &Topic,
    draft: &UseStateHandle<Draft>,
    preview: Option<&ProducePreview>,
) -> Html {
    let on_part = edit(draft, Draft::set_key);
    let name = |partition: i32| partition_name(&topic.summary.name, partition);
    let by_key = match preview.and_then(|preview| preview.partition).filter(|_| draft.partition.is_none()) {
        Some(partition) => format!("{}, by murmur2", name(partition)),
        None if draft.key.text.is_empty() => "Any partition".into(),
        None => "By the key".into(),
    };
    let existing = (0..topic.partitions.len() as i32).map(Some);
    let missing = draft.partition.filter(|it| *it as usize >= topic.partitions.len()).map(Some);
    let choices: Vec<Option<i32>> = std::iter::once(None).chain(existing).chain(missing).collect();
    let partitions: Vec<String> = choices.iter().map(|it| it.map_or_else(|| by_key.clone(), name)).collect();
    let current = choices.iter().position(|it| *it == draft.partition).unwrap_or_default();
    let on_partition = edit(draft, move |draft, index: usize| {
        draft.partition = choices[index];
        draft.is_partition_inherited = false;
    });
    let offered = encodings(&props.draft.key, &props.formats.key, topic.key_schema.as_ref(), false);
    let hint = if draft.key.encoding == Encoding::Hex { "empty" } else { "null" };
    let mistake = preview.and_then(|preview| preview.key.as_ref().err());
    html! {
        <>
            <div class="ui-label"><h3>{ "Key" }</h3>{ encoding_select("Key format", offered, &draft.key, &on_part) }</div>
            <div class="br-line br-route">
                { text_field("Key", &draft.key.text, hint, change(&draft.key, &on_part, |part, text| part.text = text)) }
                <Glyph name="arrow" class="br-blue" />
                { select("Target partition", &partitions, current, on_partition) }
            </div>
            { message_field("Key message type", &draft.key, &on_part) }
            <p class="br-note" role="status">if let Some(mistake) = mistake { { flag(Tone::Warn, "alert", &excerpt(mistake, 1000)) } }</p>
        </>
    }
}

fn value_fields(
    props: &ProduceProps,
    topic: &Topic,
    draft: &UseStateHandle<Draft>,
    preview: Option<&ProducePreview>,
) -> Html {
    let (value, on_part) = (&draft.value, edit(draft, |draft, part| draft.value = part));
    let offered = encodings(&props.draft.value, &props.formats.value, topic.value_schema.as_ref(), true);
    let oninput = change(value, &on_part, |part, event: InputEvent| {
        part.text = field_value(&event);
    });
    let looks_like_json = value.encoding == Encoding::Text && value.text.trim_start().starts_with(['{', '[']);
    let json = looks_like_json.then(|| serde_json::from_str::<serde::de::IgnoredAny>(&value.text));
    let note = match (preview.map(|preview| preview.value.as_ref().map(|bytes| size(*bytes as i64))), json) {
        _ if value.encoding == Encoding::Null => "A null value deletes its key from a compacted topic.".into(),
        _ if value.text.is_empty() => Html::default(),
        (None, _) => Html::default(),
        (Some(Err(mistake)), _) => flag(Tone::Warn, "alert", &excerpt(mistake, 1000)),
        (Some(Ok(size)), _) if matches!(value.encoding, Encoding::Schema(_)) => {
            flag(Tone::Ok, "check", &format!("Matches the schema. {size} with its ID."))
        }
        (_, Some(Err(error))) => {
            flag(Tone::Warn, "alert", &format!("Not valid JSON: {error}. It would be sent as it is."))
        }
        (Some(Ok(size)), Some(Ok(_))) => flag(Tone::Ok, "check", &format!("Valid JSON. {size}.")),
        (Some(Ok(size)), None) => size.into(),
    };
    let hint = match value.encoding {
        Encoding::Hex => "Hexadecimal digits, such as 00 ff",
        Encoding::Schema(_) => "JSON, which is encoded with the schema",
        Encoding::Format(DataFormat::File(_)) => "JSON, which is encoded with the schema",
        Encoding::Text | Encoding::Null | Encoding::Format(_) => "",
    };
    html! {
        <>
            <div class="ui-label"><h3>{ "Value" }</h3>{ encoding_select("Value format", offered, value, &on_part) }</div>
            if value.encoding != Encoding::Null {
                <textarea class="br-field" aria-label="Value" placeholder={hint} spellcheck="false" value={value.text.clone()} {oninput} />
            }
            { message_field("Value message type", value, &on_part) }
            <p class="br-note" role="status">{ note }</p>
        </>
    }
}

fn header_fields(draft: &UseStateHandle<Draft>) -> Html {
    let header = |(index, (name, value)): (usize, &(String, Part))| {
        let on_part = edit(draft, move |draft, part| draft.headers[index].1 = part);
        html! {
            <div class="br-line">
                { text_field("Header name", name, "Name", edit(draft, move |draft, text| draft.headers[index].0 = text)) }
                if value.encoding != Encoding::Null { { text_field("Header value", &value.text, "Value", change(value, &on_part, |part, text| part.text = text)) } }
                { encoding_select("Header format", vec![Encoding::Text, Encoding::Hex, Encoding::Null], value, &on_part) }
                { icon_button("x", "Remove the header", edit(draft, move |draft, _| drop(draft.headers.remove(index)))) }
            </div>
        }
    };
    html! {
        <>
            <div class="ui-label"><h3>{ "Headers" }</h3>{ quiet_button("plus", "Add a header", edit(draft, |it, _| it.headers.push(Default::default()))) }</div>
            { for draft.headers.iter().enumerate().map(header) }
        </>
    }
}

/// Returns a callback that sends a changed copy of `part` to `on_part`.
fn change<T: 'static>(part: &Part, on_part: &Callback<Part>, change: impl Fn(&mut Part, T) + 'static) -> Callback<T> {
    let part = part.clone();
    on_part.reform(move |value| {
        let mut part = part.clone();
        change(&mut part, value);
        part
    })
}

/// Returns the encodings to offer: the plain ones, the topic's latest schema, the named formats, the chosen one, and
/// the one that the record started with.
fn encodings(first: &Part, chosen: &DataFormat, latest: Option<&SchemaRef>, is_nullable: bool) -> Vec<Encoding> {
    let mut all = vec![Encoding::Text, Encoding::Hex];
    all.extend(is_nullable.then_some(Encoding::Null));
    all.extend(latest.cloned().map(Encoding::Schema));
    let formats = DataFormat::NAMED.iter().chain([chosen]).map(|format| Encoding::of(format, None)).collect::<Vec<_>>();
    for encoding in formats.into_iter().chain([first.encoding.clone()]) {
        if !all.contains(&encoding) {
            all.push(encoding);
        }
    }
    all
}

fn encoding_select(label: &str, mut offered: Vec<Encoding>, part: &Part, on_part: &Callback<Part>) -> Html {
    // The topic may have a newer schema by now.
    if !offered.contains(&part.encoding) {
        offered.push(part.encoding.clone());
    }
    let name = |encoding: &Encoding| match encoding {
        Encoding::Text => "Text".into(),
        Encoding::Hex => "Hex".into(),
        Encoding::Null if label.starts_with("Value") => "Null (tombstone)".into(),
        Encoding::Null => "Null".into(),
        Encoding::Format(format) => excerpt(format.label(), 60),
        Encoding::Schema(schema) => format!("{}: {}", schema.format, schema_name(schema)),
    };
    let names: Vec<String> = offered.iter().map(name).collect();
    let current = offered.iter().position(|it| *it == part.encoding).unwrap_or_default();
    select(
        label,
        &names,
        current,
        change(part, on_part, move |part, index: usize| part.encoding = offered[index].clone()),
    )
}

fn message_field(label: &str, part: &Part, on_part: &Callback<Part>) -> Html {
    if !matches!(&part.encoding, Encoding::Schema(schema) if schema.format == "Protobuf") {
        return Html::default();
    }
    let on_input = change(part, on_part, |part, text| part.message = text);
    html! { <div class="br-line br-note">{ "Message" }{ text_field(label, &part.message, "The schema's first", on_input) }</div> }
}
