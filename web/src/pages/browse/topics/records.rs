//! The card of records: the controls that choose them, the table, and the progress of the scan.

use std::rc::Rc;

use lab_browse::{
    filter::EXAMPLES,
    formats::{DataFormat, Formats},
    records::Seek,
    resend::Resend,
    time::Clock,
    topics::Topic,
};
use yew::prelude::*;

use super::{export::ExportButton, resend::Selection, table::Table, topic::Modal};
use crate::{
    base::{handlers::edit, icon::Glyph},
    pages::browse::widgets::{
        CommandButton, Dialog, choice, icon_button, problem, quiet_button, select, step_button, text_field,
    },
    state::browse::{
        format::{counted, excerpt, number},
        hooks::use_cluster,
        listing::{Listing, Mode, Progress, Reading},
        scan::Scan,
    },
};

/// The ways to read, each with its name and the position that it starts from.
const MODES: [(Mode, &str, &str); 4] = [
    (Mode::Live, "Live", ""),
    (Mode::Oldest, "Oldest", ""),
    (Mode::Offset, "Offset", "0"),
    (Mode::Time, "Time", "-15m"),
];

#[derive(Properties, PartialEq)]
pub(super) struct RecordsProps {
    pub reading: UseStateHandle<Reading>,
    pub scan: Scan,
    pub topic: Rc<Topic>,
    /// The partition and offset of the open record.
    pub open: Option<(i32, i64)>,
    pub on_open: Callback<(i32, i64)>,
    pub on_close: Callback<()>,
    pub on_modal: Callback<Modal>,
}

#[component]
pub(super) fn Records(props: &RecordsProps) -> Html {
    let (cluster, is_paused, held) = (use_cluster(), use_state(|| false), use_mut_ref(Rc::<Listing>::default));
    let (reading, latest) = (&props.reading, &props.scan.listing);
    let is_held = latest.is_live() && (*is_paused || props.open.is_some());
    if !is_held || held.borrow().progress == Progress::Scanning || !Rc::ptr_eq(&held.borrow().request, &latest.request)
    {
        held.replace(latest.clone());
    }
    let shown = held.borrow().clone();
    let mut rows = shown.rows.clone();
    if shown.request.seek.is_backward() != (reading.mode == Mode::Live) {
        rows.reverse();
    }
    let on_close = props.open.map(|_| props.on_close.clone()).unwrap_or_default();
    let on_resume = edit(&is_paused, move |is_paused, _| {
        *is_paused = false;
        on_close.emit(());
    });
    let (glyph, label) = if *is_paused { ("play", "Resume") } else { ("pause", "Pause") };
    let mut request = (*shown.request).clone();
    if shown.is_live() {
        request.seek = Seek::Since(shown.earlier.clone());
    }
    html! {
        <div class="ui-card br-sheet br-records">
            <div class="br-tools">
                { controls(reading, &props.topic.summary.name, props.topic.partitions.len(), &cluster.clock()) }
                <FilterField reading={reading.clone()} />
                if latest.is_live() { { icon_button(glyph, label, edit(&is_paused, |it, _| *it = !*it)) } }
                <div class="br-options">
                    { formats_button(&reading.formats, &props.on_modal) }
                    <label>
                        <input type="checkbox" checked={reading.latest_per_key} onchange={restart(reading, false, |it, _: Event| it.latest_per_key ^= true)} />
                        { "Latest per key" }
                    </label>
                </div>
            </div>
            { problem(props.scan.mistake.clone().map(Into::into).or_else(|| latest.problem.clone()).as_ref()) }
            if latest.is_live() { { arrivals(latest, &shown, is_held.then_some(*is_paused), on_resume) } } else { { way_back(reading) } }
            // The key scrolls each new page to its top.
            <Table key={format!("{:?}", shown.request)} {rows} filter={shown.request.filter.clone()} is_live={shown.is_live() && !is_held}
                open={props.open} on_open={props.on_open.clone()}>if props.scan.mistake.is_none() { { emptiness(&shown) } }</Table>
            <footer>
                { progress(latest, &props.scan.toggle, &cluster.clock()) }
                { paging(reading, &shown, &props.topic) }
                <ExportButton listing={shown.clone()} />
                if !shown.request.latest_per_key && !props.topic.summary.is_internal { { resend_button(&shown, props) } }
                <CommandButton command={request.command(cluster.connection())} />
            </footer>
        </div>
    }
}

/// Returns a callback that changes what is read, and so returns to its first page.
fn restart<T: 'static>(reading: &UseStateHandle<Reading>, is_typing: bool, change: fn(&mut Reading, T)) -> Callback<T> {
    edit(reading, move |reading, value| {
        (reading.page, reading.is_typing) = (None, is_typing);
        change(reading, value);
    })
}

fn controls(reading: &UseStateHandle<Reading>, topic: &str, partitions: usize, clock: &Clock) -> Html {
    let mode = MODES.iter().position(|(mode, ..)| *mode == reading.mode).unwrap_or_default();
    let on_mode = restart(reading, false, |reading, index: usize| {
        if reading.mode != MODES[index].0 {
            (reading.mode, reading.position) = (MODES[index].0, MODES[index].2.into());
        }
    });
    let on_position = restart(reading, true, |reading, text| reading.position = text);
    let on_partition =
        restart(reading, false, |it, index: usize| it.partition = index.checked_sub(1).map(|it| it as i32));
    let names =
        std::iter::once("All partitions".into()).chain((0..partitions).map(|it| partition_name(topic, it as i32)));
    let field = match reading.mode {
        Mode::Offset => Some(("mark", "Offset".to_owned())),
        Mode::Time => Some(("clock", format!("Time ({})", clock.zone()))),
        Mode::Live | Mode::Oldest => None,
    };
    let modes = MODES.map(|(mode, name, _)| if mode == Mode::Live && reading.latest_per_key { "Newest" } else { name });
    let is_live = reading.page.is_none() && !reading.latest_per_key;
    html! {
        <>
            { choice(if is_live { "br-seg br-live" } else { "br-seg" }, "Read from", &modes, mode, &on_mode) }
            if let Some((glyph, label)) = field {
                <div class="br-marked br-position"><Glyph name={glyph} />{ text_field(&label, &reading.position, &label, on_position) }</div>
            }
            { select("Partition", &names.collect::<Vec<_>>(), reading.partition.map_or(0, |it| it.max(0) as usize + 1), on_partition) }
        </>
    }
}

/// Renders the button that opens the choice of formats, and names those that are chosen.
fn formats_button(formats: &Formats, on_modal: &Callback<Modal>) -> Html {
    let parts =
        [("key", &formats.key), ("value", &formats.value)].into_iter().filter(|(_, it)| **it != DataFormat::Auto);
    let chosen = Vec::from_iter(parts.map(|(part, format)| format!("{part} {}", excerpt(format.label(), 20))));
    let label = if chosen.is_empty() { "Formats".into() } else { format!("Formats: {}", chosen.join(", ")) };
    quiet_button("schema", &label, on_modal.reform(|_| Modal::Formats))
}

fn resend_button(listing: &Listing, RecordsProps { reading, scan, on_modal, .. }: &RecordsProps) -> Html {
    let read = &listing.request;
    let starts_here = matches!(reading.mode, Mode::Offset | Mode::Time);
    let request = Resend {
        topic: read.topic.clone(),
        partition: read.partition,
        from: if starts_here { listing.earlier.clone() } else { Vec::new() },
        filter: read.filter.clone(),
        formats: read.formats.clone(),
        ..Resend::default()
    };
    let has_dead_letters = listing.rows.iter().any(|row| row.dead_letter.is_some());
    let selection = Rc::new(Selection { request, here: Some(listing.earlier.clone()), has_dead_letters });
    // While a field has a mistake, the list is still that of an earlier filter.
    let onclick = (!listing.rows.is_empty() && scan.mistake.is_none())
        .then(|| on_modal.reform(move |_| Modal::Resend(selection.clone())));
    step_button("producer", "Resend", onclick)
}

/// Returns Kafka's name of a partition, or a shorter one if that would not fit in a control.
pub(super) fn partition_name(topic: &str, partition: i32) -> String {
    if topic.len() <= 12 { format!("{topic}-{partition}") } else { format!("Partition {partition}") }
}

#[derive(Properties, PartialEq)]
struct FilterProps {
    reading: UseStateHandle<Reading>,
}

#[component]
fn FilterField(FilterProps { reading }: &FilterProps) -> Html {
    let has_help = use_state(|| false);
    let (on_input, on_close) =
        (restart(reading, true, |it, text| it.filter = text), edit(&has_help, |it, ()| *it = false));
    let example = |(filter, meaning): &(&'static str, &str)| {
        let (filter, on_input, on_close) = (*filter, on_input.clone(), on_close.clone());
        let onclick = move |_| {
            on_input.emit(filter.into());
            on_close.emit(());
        };
        html! { <li><button class="br-mono" {onclick}>{ filter }</button>{ *meaning }</li> }
    };
    html! {
        <div class="br-marked">
            <Glyph name="filter" />
            { text_field("Filter", &reading.filter, "Text or expression", on_input.clone()) }
            { icon_button("info", "Examples of expressions", edit(&has_help, |it, _| *it = true)) }
            if *has_help {
                <Dialog title="Examples of expressions" on_close={on_close.clone()}>
                    <p>{ "The server scans the topic, and sends only the records that match. Choose an example to edit it." }</p>
                    <ul class="br-examples">{ for EXAMPLES.iter().map(example) }</ul>
                </Dialog>
            }
        </div>
    }
}

/// Renders the line above a live list. `is_paused` is `None` while the list moves.
fn arrivals(latest: &Listing, shown: &Listing, is_paused: Option<bool>, on_resume: Callback<MouseEvent>) -> Html {
    let is_filtered = !latest.request.filter.is_empty();
    let count = (latest.matched - shown.matched + if is_filtered { 0 } else { latest.skipped - shown.skipped }) as i64;
    let reason = match is_paused {
        Some(true) => "the list is paused".into(),
        Some(false) => "the list holds still while a record is open".into(),
        None if latest.skipped > 0 => {
            format!("{} arrived too fast to be listed", counted(latest.skipped as i64, "record"))
        }
        None => "new records appear at the top".into(),
    };
    let label = counted(count, if is_filtered { "new matching record" } else { "new record" });
    html! {
        <div class="br-held">
            if count > 0 { <button onclick={on_resume}><Glyph name="up" />{ label }</button> } else { { "Live" } }
            <span>{ format!("· {reason}") }</span>
        </div>
    }
}

/// Renders the line above a list that does not move: the latest records, or an earlier page of a live list.
fn way_back(reading: &UseStateHandle<Reading>) -> Html {
    if reading.latest_per_key {
        let onclick = restart(reading, false, |reading, _: MouseEvent| reading.refreshes += 1);
        return html! {
            <div class="br-held">
                <button {onclick}><Glyph name="replay" />{ "Refresh" }</button>
                <span>{ "· the last committed record of each key, as compaction would leave it" }</span>
            </div>
        };
    }
    if reading.mode != Mode::Live {
        return Html::default();
    }
    let onclick = restart(reading, false, |_, _: MouseEvent| ());
    html! { <div class="br-held"><button {onclick}><Glyph name="up" />{ "Back to the newest records" }</button></div> }
}

fn emptiness(listing: &Listing) -> Html {
    let text = if !listing.rows.is_empty() || listing.problem.is_some() {
        return Html::default();
    } else if listing.progress == Progress::Scanning {
        "Reading …"
    } else if listing.progress == Progress::Cancelled {
        "No record has matched so far."
    } else if listing.scanned > 0 && !listing.request.filter.is_empty() {
        "No record matches the filter."
    } else if listing.has_earlier {
        "There are no records from this position on."
    } else {
        "There are no records here yet."
    };
    html! { <p class="br-empty" role="status">{ text }</p> }
}

fn progress(listing: &Listing, toggle: &Callback<()>, clock: &Clock) -> Html {
    if let Some((read, left)) = listing.indexing
        && listing.problem.is_none()
    {
        return html! {
            <>
                <progress aria-label="Keys" max={(read + left).to_string()} value={read.to_string()} />
                <p>{ format!("Read the keys of {} of {} records.", number(read as i64), number((read + left) as i64)) }</p>
            </>
        };
    }
    let [scanned, matched, total] =
        [listing.scanned, listing.matched, listing.scanned + listing.remaining].map(|it| number(it as i64));
    let first = if listing.request.partition.is_some() { listing.rows.first() } else { None };
    let text = match (listing.progress, &listing.request.seek, first) {
        (Progress::Scanning | Progress::Cancelled, ..) if listing.remaining > 0 => {
            let is_scanning = listing.progress == Progress::Scanning;
            let (verb, glyph, label) =
                if is_scanning { ("Scanned", "stop", "Cancel") } else { ("Cancelled after", "play", "Continue") };
            return html! {
                <>
                    <progress aria-label="Scan" max={(listing.scanned + listing.remaining).to_string()} value={listing.scanned.to_string()} />
                    <p>{ format!("{verb} {scanned} of {total} records. ") }if !listing.request.filter.is_empty() { <b>{ matched }</b>{ " matched." } }</p>
                    { quiet_button(glyph, label, toggle.reform(drop)) }
                </>
            };
        }
        _ if !listing.request.filter.is_empty() => {
            html! { <><b>{ matched }</b>{ format!(" of {scanned} scanned records matched.") }</> }
        }
        (_, Seek::Time(ms), Some(first)) => {
            html! { <>{ format!("The first offset at or after {} is ", clock.moment(*ms)) }<b>{ number(first.offset) }</b>{ "." }</> }
        }
        _ => html! { <span class="br-aside">{ "Reading here commits no offsets." }</span> },
    };
    html! { <p>{ text }</p> }
}

fn paging(reading: &UseStateHandle<Reading>, listing: &Listing, topic: &Topic) -> Html {
    let is_behind = |(partition, offset): &(i32, i64)| {
        topic.partitions.get(*partition as usize).is_some_and(|it| it.end_offset > Some(*offset))
    };
    // Records may have arrived since the page was read.
    let has_later = listing.has_later || listing.later.iter().any(is_behind);
    let turn = |is_possible: bool, seek: Seek| {
        is_possible.then(|| edit(reading, move |it, _| (it.page, it.is_typing) = (Some(seek.clone()), false)))
    };
    if listing.progress != Progress::Finished && listing.remaining > 0 {
        return Html::default();
    }
    html! {
        <>
            { step_button("left", "Earlier", turn(listing.has_earlier, Seek::Before(listing.earlier.clone()))) }
            if !listing.is_live() { { step_button("right", "Later", turn(has_later, Seek::After(listing.later.clone()))) } }
        </>
    }
}
