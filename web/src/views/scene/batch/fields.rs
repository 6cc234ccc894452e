//! A stored batch's size, and its bytes grouped into the fields that the Wire inspector decodes.

use std::fmt::Write as _;

use lab_lessons::format::scene::Part;
use lab_protocol::wire::{
    annotate::{Note, annotate_batches},
    batch::{BatchHeader, HEADER_LEN},
};
use lab_runtime::view::StoredBatch;
use yew::prelude::*;

use crate::{
    state::model::{count, record::clock},
    views::{scene::widgets, widgets::meaning},
};

/// The number of a field's bytes that are shown.
const MAX_FIELD_BYTES: usize = 8;
/// The number of characters of a field's value that are shown beside its bytes.
const MAX_VALUE_CHARS: usize = 14;
/// The size of the largest batch whose records are decoded.
const MAX_BATCH_BYTES: usize = 2 << 20;

#[derive(Properties, PartialEq)]
pub(super) struct BatchFieldsProps {
    pub batch: StoredBatch,
    pub partition: String,
    pub highlights: Vec<Part>,
    pub pointed: Option<Part>,
    pub max_records: usize,
}

/// The fields of the header, or of the record with an index.
type Section<'a> = (Option<usize>, Vec<(usize, &'a Note)>);

struct Fields<'a> {
    props: &'a BatchFieldsProps,
    header: BatchHeader,
    /// The index of the field that is described.
    current: Option<usize>,
    choose: Callback<usize>,
}

#[component]
pub(super) fn BatchFields(props: &BatchFieldsProps) -> Html {
    let notes = use_memo(props.batch.clone(), notes_of);
    let chosen = use_state(|| None::<usize>);
    use_effect_with((chosen.setter(), props.highlights.clone()), |(chosen, _)| chosen.set(None));
    let Some(header) = props.batch.header() else { return Html::default() };
    let mut sections = sections(&notes);
    let bar = size_bar(&header, &sections);
    sections.truncate(1 + props.max_records);
    let shown = sections.iter().map(|(_, fields)| fields.len()).sum();
    let highlighted = || notes.iter().position(|note| is_lit(props, &part_of(note)));
    let current = chosen.or_else(highlighted).filter(|index| *index < shown);
    let fields = Fields { props, header, current, choose: Callback::from(move |index| chosen.set(Some(index))) };
    let records = sections.iter().filter(|(record, _)| record.is_some()).count();
    let hidden = usize::try_from(header.record_count).unwrap_or(0).saturating_sub(records);
    let (title, size) = (format!("Newest batch of {}", props.partition), count(header.total_len(), "byte"));
    html! {
        <section class="sc-card" role="group" aria-label={title.clone()}>
            <div class={classes!("sc-batch-size", is_lit(props, "batch").then_some("is-lit"))} data-part="batch">
                { widgets::title("log", title, html! { <strong>{ size }</strong> }) }
                { bar }
            </div>
            <div data-roving="horizontal">{ for sections.iter().map(|section| fields.section(section)) }</div>
            if hidden > 0 && !header.is_compressed() { <small>{ format!("{} not shown", count(hidden, "more record")) }</small> }
            <p class="sc-meaning" aria-live="polite">{ description(current.map(|index| &notes[index])) }</p>
        </section>
    }
}

/// Decodes the fields that begin within the bytes that the view has.
fn notes_of(batch: &StoredBatch) -> Vec<Note> {
    let size = batch.header().map_or(0, |header| header.total_len());
    // The decoder needs a whole batch, so the missing end is filled in, and its fields are dropped.
    let mut bytes = batch.bytes.to_vec();
    bytes.resize(size.min(MAX_BATCH_BYTES), 0);
    let mut notes = annotate_batches(&bytes.into(), false);
    let known = |note: &Note| note.range.end.min(note.range.start + MAX_FIELD_BYTES) <= batch.bytes.len();
    notes.truncate(notes.iter().take_while(|note| known(note)).count());
    for note in notes.iter_mut().filter(|note| note.range.end > batch.bytes.len()) {
        note.value = "too long to show".into();
    }
    notes
}

fn sections(notes: &[Note]) -> Vec<Section<'_>> {
    let record_of = |note: &Note| note.path.split_once(".record[")?.1.split_once(']')?.0.parse().ok();
    let mut sections: Vec<Section<'_>> = Vec::new();
    for (index, note) in notes.iter().enumerate() {
        // Compressed records are one field.
        let record = record_of(note).or((note.range.start >= HEADER_LEN).then_some(0));
        match sections.last_mut() {
            Some((last, fields)) if *last == record => fields.push((index, note)),
            _ => sections.push((record, vec![(index, note)])),
        }
    }
    sections
}

fn size_of((_, fields): &Section<'_>) -> usize {
    fields.iter().map(|(_, note)| note.range.len()).sum()
}

/// Draws the header and each record in proportion to their sizes.
fn size_bar(header: &BatchHeader, sections: &[Section<'_>]) -> Html {
    let (total, records) = (header.total_len(), usize::try_from(header.record_count).unwrap_or(0));
    let rest = total - sections.iter().map(size_of).sum::<usize>();
    let piece = |section: &Section<'_>| {
        let bytes = size_of(section);
        let headers: usize =
            section.1.iter().filter(|(_, note)| is_in_headers(note)).map(|(_, note)| note.range.len()).sum();
        let name = if section.0.is_some() { "Record" } else { "Batch header" };
        html! { <i style={format!("flex:{bytes};--headers:{}%", 100 * headers / bytes.max(1))}><b>{ name }</b><span>{ format!("{bytes} B") }</span></i> }
    };
    let average = total as f64 / records.max(1) as f64;
    html! {
        <>
            <div class="sc-batch-bar" aria-hidden="true">{ for sections.iter().map(piece) }if rest > 0 { <i style={format!("flex:{rest}")} /> }</div>
            <small>
                <span>{ format!("{HEADER_LEN} header + {} in {}", total - HEADER_LEN, count(records, "record")) }</span>
                <span data-part="average">{ format!("{average:.0} bytes per record") }</span>
            </small>
        </>
    }
}

impl Fields<'_> {
    fn section(&self, section @ (record, fields): &Section<'_>) -> Html {
        let (part, name) = match record {
            None => ("header".to_owned(), "Header".to_owned()),
            Some(_) if self.header.is_compressed() => ("record".to_owned(), "Records".to_owned()),
            Some(index) => (format!("record:{index}"), format!("Record {index}")),
        };
        let class = if record.is_some() { "sc-batch-record" } else { "sc-batch-header" };
        let class = classes!(class, is_lit(self.props, &part).then_some("is-lit"));
        // A step that highlights some fields gets only those of the header's, unless it highlights the header too.
        let is_named = |part: &str| self.props.highlights.contains(&Part::parse(part));
        let is_whole =
            record.is_some() || is_named("header") || self.props.highlights.iter().all(|it| it.kind != "field");
        let (shown, others): (Vec<&(usize, &Note)>, Vec<_>) =
            fields.iter().partition(|(_, note)| is_whole || is_named(&part_of(note)));
        html! {
            <div key={part.clone()} {class} data-part={part.clone()} role="group" aria-label={name.clone()}>
                <p><b>{ name }</b><small>{ count(size_of(section), "byte") }</small></p>
                <div>
                    { for shown.iter().map(|&&(index, note)| self.field(index, note)) }
                    if !others.is_empty() { <small>{ count(others.len(), if shown.is_empty() { "field" } else { "other field" }) }</small> }
                </div>
            </div>
        }
    }

    fn field(&self, index: usize, note: &Note) -> Html {
        let (part, name, is_current) = (part_of(note), name_of(note), self.current == Some(index));
        let mut hex = String::new();
        for byte in self.props.batch.bytes.iter().skip(note.range.start).take(note.range.len().min(MAX_FIELD_BYTES)) {
            let _ = write!(hex, "{byte:02x} ");
        }
        let more = if note.range.len() > MAX_FIELD_BYTES { "…" } else { "" };
        let class = classes!(is_lit(self.props, &part).then_some("is-marked"), is_current.then_some("is-current"));
        let description = format!("{}, {}", note.value, count(note.range.len(), "byte"));
        let tabindex = if index == self.current.unwrap_or(0) { "0" } else { "-1" };
        let (onfocus, onclick) = (self.choose.reform(move |_| index), self.choose.reform(move |_| index));
        html! {
            <button key={index} {class} data-part={part} aria-description={description} {tabindex} {onfocus} {onclick}>
                <span>{ name }</span><code>{ hex.trim_end().to_owned() }{ more }</code><b>{ self.short_value(note) }</b>
            </button>
        }
    }

    fn short_value(&self, note: &Note) -> String {
        match meaning::leaf(&note.path) {
            "base_timestamp" => clock(self.header.base_timestamp),
            "max_timestamp" => clock(self.header.max_timestamp),
            "attributes" if note.range.start < HEADER_LEN => {
                if self.header.is_log_append_time() { "LogAppendTime" } else { "CreateTime" }.into()
            }
            "key" | "value" | "records" => match note.value.char_indices().nth(MAX_VALUE_CHARS) {
                Some((end, _)) => format!("{}…", &note.value[..end]),
                None => note.value.clone(),
            },
            _ => note.value.split(' ').next().unwrap_or_default().into(),
        }
    }
}

fn description(note: Option<&Note>) -> Html {
    let Some(note) = note else { return html! { <small>{ "Select a field to see what it means." }</small> } };
    let place = format!("{} at position {}.", count(note.range.len(), "byte"), note.range.start);
    let meaning = meaning::of(&note.path).unwrap_or_default();
    let value = note.value.trim_end_matches(" headers");
    html! { <><b>{ format!("{} {value}", name_of(note)) }</b>{ format!(" {meaning} {place}") }</> }
}

fn is_in_headers(note: &Note) -> bool {
    note.path.contains(".headers[")
}

fn name_of(note: &Note) -> String {
    format!("{}{}", if is_in_headers(note) { "header " } else { "" }, meaning::leaf(&note.path))
}

fn part_of(note: &Note) -> String {
    match meaning::leaf(&note.path) {
        _ if is_in_headers(note) => "field:headers".into(),
        "attributes" if note.range.start >= HEADER_LEN => "field:record_attributes".into(),
        name => format!("field:{name}"),
    }
}

fn is_lit(props: &BatchFieldsProps, part: &str) -> bool {
    let part = Part::parse(part);
    props.highlights.iter().chain(&props.pointed).any(|lit| lit.matches(&part))
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::batch::{Batch, BatchBuilder};

    use super::*;

    fn sizes(value: &[u8], records: usize) -> Vec<usize> {
        let mut builder = BatchBuilder::new();
        (0..records).for_each(|_| builder.push(0, Some(b"ana"), Some(value), &[]));
        let notes = notes_of(&StoredBatch::of(&Batch::parse(&builder.build()).unwrap()));
        assert!(notes.iter().all(|note| note.range.start < StoredBatch::MAX_BYTES && !note.value.contains("\\0")));
        sections(&notes).iter().map(size_of).collect()
    }

    #[test]
    fn sections_cover_only_the_bytes_that_the_view_has() {
        assert_eq!(sizes(b"tea", 2), [61, 13, 13]);
        assert_eq!(sizes(&[b'x'; 300], 5).len(), 3, "the header, one record and the start of another");
    }
}
