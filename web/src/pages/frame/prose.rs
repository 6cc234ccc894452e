//! Renders a step's text. A term that links to a part of the scene is styled like that part, and hovering over either
//! highlights both.

use lab_lessons::{
    course::glossary,
    format::{fill::Variables, scene::Part, words::Inline},
};
use lab_picture::key::KeyStyle;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::lab::OpenLessonView,
    views::widgets::{
        markdown::{formatted_with, paragraph_with},
        text::{linked, split_suffix, unbroken},
    },
};

/// A renderer for the text of one lesson step. It explains each glossary term where the term first appears.
pub(super) struct Prose<'a> {
    variables: &'a Variables,
    pointed: Option<&'a Part>,
    explained: Vec<&'static str>,
    familiar: &'a [&'static str],
}

impl<'a> Prose<'a> {
    pub(super) fn new(course: &'a OpenLessonView, variables: &'a Variables, pointed: Option<&'a Part>) -> Self {
        Self { variables, pointed, explained: Vec::new(), familiar: &course.familiar_terms }
    }

    /// Renders lesson text as HTML, replacing each variable with its value. A sentence is omitted if one of its
    /// variables has no value. Returns `None` if no text remains.
    pub(super) fn render(&mut self, text: &str) -> Option<Html> {
        let text = Some(self.variables.fill_known_sentences(text)).filter(|text| !text.is_empty())?;
        Some(formatted_with(&text, &mut |spans| self.spans(spans)))
    }

    pub(super) fn paragraphs(&mut self, texts: &[String]) -> Html {
        let variables = self.variables;
        let known = texts.iter().map(|text| variables.fill_known_sentences(text));
        known.map(|text| paragraph_with(&text, &mut |spans| self.spans(spans))).collect()
    }

    fn spans(&mut self, spans: Vec<Inline>) -> Html {
        let mut piece = |piece| match piece {
            Inline::Plain(text) => linked(&text, &mut self.explained, self.familiar),
            Inline::Strong(text) => html! { <b>{ linked(&text, &mut self.explained, self.familiar) }</b> },
            Inline::Code(text) => html! { <code>{ text }</code> },
            Inline::Tie { text, part } => tie(&text, &Part::parse(&part), self.pointed, &mut self.explained),
        };
        let mut pieces = spans.into_iter().peekable();
        let mut html = Vec::new();
        while let Some(next) = pieces.next() {
            let mut suffix = String::new();
            let is_button = match &next {
                Inline::Strong(text) => glossary::word(text).is_some(),
                piece => matches!(piece, Inline::Tie { .. }),
            };
            if is_button && let Some(Inline::Plain(rest)) = pieces.peek_mut() {
                suffix = rest.drain(..split_suffix(rest).0.len()).collect();
            }
            html.push(unbroken(piece(next), &suffix));
        }
        html.into_iter().collect()
    }
}

fn tie(text: &str, part: &Part, pointed: Option<&Part>, explained: &mut Vec<&'static str>) -> Html {
    let lit = pointed.is_some_and(|pointed| pointed.matches(part)).then_some("is-lit");
    let word = glossary::word(text).or_else(|| glossary::word(&part.kind.replace('-', " ")));
    explained.extend(word.map(|word| word.name));
    let (class, mark) = if part.kind == "key" {
        let key = KeyStyle::of(part.name.as_deref());
        (classes!("is-key", key.class), html! { <i aria-hidden="true">{ key.letter }</i> })
    } else {
        let (glyph, tone) = icon_and_tone(&part.kind);
        (classes!(tone), html! { <Glyph name={glyph} /> })
    };
    html! {
        <button type="button" class={classes!("ls-tie", class, lit)} data-part={part.to_string()}
            data-word={word.map(|word| word.name)} aria-description={word.map(|word| word.means)}>{ mark }{ text }</button>
    }
}

/// Returns (icon name, optional CSS colour class) for a kind of diagram element, such as `producer` or `isr`. The
/// lesson text uses them to style a term like the element that it refers to.
fn icon_and_tone(kind: &str) -> (&'static str, Option<&'static str>) {
    match kind {
        "producer" | "buffer" => ("producer", None),
        "partitioner" => ("split", Some("is-active")),
        "consumer" => ("consumer", None),
        "broker" | "coordinator" | "listener" => ("broker", None),
        "controller" | "quorum" | "epoch" | "member-epoch" => ("hex", None),
        "session-timer" | "election-timer" | "lag-timer" => ("timer", Some("is-warning")),
        "link" | "dropped" => ("alert", Some("is-warning")),
        "isr" | "elr" => ("isr", Some("is-good")),
        "votes" => ("check", Some("is-good")),
        "high-watermark" | "last-stable-offset" | "start-offset" => ("hw", Some("is-mark")),
        "committed-offset" => ("mark", Some("is-mark")),
        "position" => ("play", Some("is-mark")),
        "lag" | "heartbeat" => ("pulse", None),
        "service" | "sources" | "destinations" | "application" | "code" | "client" | "box" | "properties" => {
            ("app", None)
        }
        "connections" | "socket" | "zero-copy" => ("plug", None),
        "target" => ("arrow", Some("is-active")),
        "lock" => ("timer", Some("is-active")),
        "delivery-count" => ("replay", None),
        "group" => ("group", None),
        "phases" => ("dot", Some("is-active")),
        "policy" | "quotas" => ("sliders", None),
        "active-segment" | "window" | "future" => ("log", Some("is-active")),
        "external" | "table" => ("external", None),
        "capture" => ("search", None),
        "acls" => ("shield", None),
        "queue" | "request-queue" => ("menu", None),
        "registry" | "schema-editor" => ("book", None),
        "store" => ("copy", None),
        "grace" | "stream-time" => ("clock", Some("is-mark")),
        "page-cache" => ("memory", None),
        "disk" | "directory" => ("disk", None),
        "remote-tier" => ("cloud", None),
        "network-threads" | "handlers" => ("threads", None),
        "tls" => ("lock", None),
        "authentication" => ("badge", None),
        "record" | "headers" => ("tag", None),
        _ => ("log", None),
    }
}
