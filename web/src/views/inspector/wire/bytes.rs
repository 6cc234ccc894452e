//! The hex dump and decoded fields of one message. Hovering over or focusing a field highlights its bytes, and vice
//! versa.

use ::bytes::Bytes;
use lab_protocol::wire::{
    annotate::{FrameKind, Note, annotate},
    api::ApiKey,
};
use lab_runtime::trace::FrameFacts;
use yew::prelude::*;

use crate::{
    base::{dom, handlers::handler},
    views::widgets::meaning,
};

/// The maximum number of a message's bytes shown in the hex dump. The rest are summarized as "and N more bytes".
const MAX_BYTES: usize = 4096;
const MAX_FIELDS: usize = 400;

#[derive(Properties, PartialEq)]
pub(crate) struct BytesProps {
    pub bytes: Bytes,
    pub facts: FrameFacts,
    /// The number of bytes per row of the hex dump.
    pub row: usize,
    /// Whether to use the wide layout, meant for showing a request and its response side by side. It groups the
    /// message's decoded fields under headings, and describes the highlighted field.
    #[prop_or_default]
    pub roomy: bool,
}

#[component]
pub(crate) fn BytesOf(props: &BytesProps) -> Html {
    let notes = use_memo(props.bytes.clone(), |bytes| {
        let what = match ApiKey::from_code(props.facts.api_key) {
            Some(api_key) if props.facts.response => {
                FrameKind::Response { api_key, api_version: props.facts.api_version }
            }
            _ => FrameKind::Request,
        };
        annotate(bytes, what)
    });
    let chosen = use_state(|| None::<usize>);
    let choose = handler(&chosen, |chosen, index: usize| chosen.set(Some(index)));
    // The wide layout initially highlights the most informative field.
    let first = || notes.iter().enumerate().map(|(i, n)| (meaning::weight(&n.path), usize::MAX - i)).max();
    let lit = chosen.or_else(|| first().filter(|(weight, _)| props.roomy && *weight > 0).map(|(_, i)| usize::MAX - i));
    let id = id_of(&props.facts);
    // A click on a byte brings its field into view and gives it the focus.
    let go = handler(&choose, move |choose, index: usize| {
        choose.emit(index);
        dom::focus(&format!("#{id}-{index}"));
    });
    html! {
        <>
            { hex(props, &notes, lit, &choose, &go) }
            if props.roomy { { field_description(&notes, lit) } }
            { fields(props, &notes, lit, &choose) }
        </>
    }
}

/// Returns the prefix for the DOM ids of a protocol message's decoded fields. Requests and responses have different
/// prefixes, so that both can be shown at once.
fn id_of(facts: &FrameFacts) -> &'static str {
    if facts.response { "answer" } else { "question" }
}

/// Renders the name, value, meaning and byte position of the highlighted protocol field. `notes` are the message's
/// decoded fields, and `lit` is the index of the highlighted one.
fn field_description(notes: &[Note], lit: Option<usize>) -> Html {
    let Some(note) = lit.and_then(|lit| notes.get(lit)) else { return Html::default() };
    let length = note.range.len();
    let bytes = if length == 1 { "1 byte".into() } else { format!("{length} bytes") };
    html! {
        <p class="meaning" aria-live="polite"><b>{ format!("{} {}", meaning::leaf(&note.path), note.value) }</b>{ " " }
            { meaning::of(&note.path).unwrap_or_default() }{ " " }
            <span class="dim">{ format!("{bytes} at {:03x}, {}.", note.range.start, note.kind) }</span></p>
    }
}

fn hex(props: &BytesProps, notes: &[Note], lit: Option<usize>, choose: &Callback<usize>, go: &Callback<usize>) -> Html {
    let lit = lit.and_then(|lit| notes.get(lit)).map_or(0..0, |note| note.range.clone());
    let owner = |at: usize| notes.partition_point(|note| note.range.end <= at);
    let on = |at: usize| lit.contains(&at).then_some("on");
    let rows = props.bytes.chunks(props.row).take(MAX_BYTES / props.row).enumerate().map(|(row, chunk)| {
        let base = row * props.row;
        let cells = chunk.iter().enumerate().map(|(i, byte)| {
            let at = base + i;
            let note = owner(at);
            let hover = choose.reform(move |_: MouseEvent| note);
            let click = go.reform(move |_: MouseEvent| note);
            let ends = notes.get(note).is_some_and(|n| n.range.end == at + 1);
            let class = classes!(on(at), (*byte == 0).then_some("z"), ends.then_some("end"));
            html! { <span key={at} {class} onmouseenter={hover} onclick={click}>{ format!("{byte:02x}") }</span> }
        });
        let text = chunk.iter().enumerate().map(|(i, b)| {
            let letter = if (32..127).contains(b) { *b as char } else { '·' };
            html! { <span key={i} class={classes!(on(base + i))}>{ letter }</span> }
        });
        html! {
            <>
                <span class="off">{ format!("{base:03x}") }</span>
                <span class="bytes">{ for cells }</span>
                <span class="asc">{ for text }</span>
            </>
        }
    });
    let more = props.bytes.len().saturating_sub(MAX_BYTES);
    html! {
        <>
            <div class="hexview" role="img" aria-label={format!("{} bytes, decoded in the fields below", props.bytes.len())}>{ for rows }</div>
            if more > 0 { <p class="block small dim">{ format!("and {more} more bytes") }</p> }
        </>
    }
}

fn fields(props: &BytesProps, notes: &[Note], lit: Option<usize>, choose: &Callback<usize>) -> Html {
    let mut heading = "";
    let fields = notes.iter().enumerate().take(MAX_FIELDS).map(|(i, note)| {
        let hover = choose.reform(move |_: MouseEvent| i);
        let focus = choose.reform(move |_: FocusEvent| i);
        let parent = meaning::parent(&note.path);
        let begins = props.roomy && parent != heading;
        heading = parent;
        let name = if props.roomy { meaning::leaf(&note.path) } else { note.path.as_str() };
        let on = lit == Some(i);
        let tabindex = if on || (lit.is_none() && i == 0) { "0" } else { "-1" };
        html! {
            <>
                if begins { <h4 aria-hidden="true">{ parent }</h4> }
                <button key={i} id={format!("{}-{i}", id_of(&props.facts))} class={on.then_some("on")} {tabindex} onmouseenter={hover} onfocus={focus}
                    title={format!("{}, {}: {}", note.path, note.kind, note.value)}>
                    <span class="o">{ format!("{:03x}", note.range.start) }</span><span class="p">{ name }</span><span class="v">{ &note.value }</span>
                </button>
            </>
        }
    });
    let fields: Html = fields.collect();
    html! {
        <div class={classes!("fields", props.roomy.then_some("roomy"))} role="group" aria-label={format!("Fields of the {}", if props.facts.response { "response" } else { "request" })} data-roving="vertical">{ fields }</div>
    }
}
