//! Renders a lesson's Markdown as HTML. Its values must already be filled in.

use lab_lessons::course::glossary;
use lab_lessons::format::{
    markdown::{self, Element, Node},
    words::Inline,
};
use yew::prelude::*;

use super::text::{linked, styled};
use crate::{base::storage::is_embedded, state::library};

/// Renders a run of text, in which it may explain terms and link parts of the picture.
pub(crate) type Spans<'a> = &'a mut dyn FnMut(Vec<Inline>) -> Html;

/// Renders a heading, a label or another text that has an element around it already.
pub(crate) fn formatted(text: &str) -> Html {
    formatted_with(text, &mut styled)
}

/// The same, with a button for the definition of each glossary term that is not `known` yet.
pub(crate) fn with_terms(text: &str, known: &mut Vec<&'static str>) -> Html {
    let mut span = |span| match span {
        Inline::Plain(text) | Inline::Tie { text, .. } => linked(&text, known, &[]),
        Inline::Code(code) if let Some(word) = glossary::of_code(&code).filter(|it| !known.contains(&it.name)) => {
            known.push(word.name);
            html! { <button type="button" class="word" data-word={word.name} aria-description={word.means}><code>{ code }</code></button> }
        }
        other => styled(vec![other]),
    };
    formatted_with(text, &mut |spans| spans.into_iter().map(&mut span).collect())
}

pub(crate) fn formatted_with(text: &str, spans: Spans<'_>) -> Html {
    let content = nodes(markdown::parse(text), spans);
    if markdown::is_blocks(text) {
        html! { <div class="md-blocks">{ content }</div> }
    } else {
        content
    }
}

/// Renders a section's paragraph, or the list, table or code in its place.
pub(crate) fn paragraph(text: &str) -> Html {
    paragraph_with(text, &mut styled)
}

pub(crate) fn paragraph_with(text: &str, spans: Spans<'_>) -> Html {
    let content = formatted_with(text, spans);
    if markdown::is_blocks(text) || text.is_empty() {
        content
    } else {
        html! { <p>{ content }</p> }
    }
}

fn nodes(all: Vec<Node>, spans: Spans<'_>) -> Html {
    let mut html = Vec::new();
    for node in all {
        html.push(match node {
            Node::Spans(run) => spans(run),
            Node::Element(kind, children) => element(kind, children, spans),
            Node::CodeBlock(code) => html! { <pre tabindex="0"><code>{ code }</code></pre> },
            Node::Image { source, description } => image(source, description),
            Node::LineBreak => html! { <br /> },
            Node::Rule => html! { <hr /> },
        });
    }
    html.into_iter().collect()
}

fn element(kind: Element, children: Vec<Node>, spans: Spans<'_>) -> Html {
    // The button of a term cannot stand within a link.
    let content = if matches!(kind, Element::Link(_)) { nodes(children, &mut styled) } else { nodes(children, spans) };
    let tag = match kind {
        Element::Link(address) => return link(address, content),
        Element::List(Some(first)) => return html! { <ol start={first.to_string()}>{ content }</ol> },
        Element::Table => {
            return html! { <div class="md-table" tabindex="0"><table><tbody>{ content }</tbody></table></div> };
        }
        Element::Cell { is_header, align } => {
            let tag = if is_header { "th" } else { "td" };
            return html! { <@{tag} style={format!("text-align:{align}")}>{ content }</@> };
        }
        Element::List(None) => "ul",
        Element::Paragraph => "p",
        Element::Heading => "h3",
        Element::Quote => "blockquote",
        Element::Item => "li",
        Element::Row => "tr",
        Element::Strong => "b",
        Element::Emphasis => "em",
    };
    html! { <@{tag}>{ content }</@> }
}

/// Renders a link. Only one within the lab opens in the same tab, because leaving the page would discard its cluster.
fn link(address: String, content: Html) -> Html {
    let href = match address.starts_with('#') {
        true if !is_embedded() => return html! { <a class="md-link" href={address}>{ content }</a> },
        true => format!("./{address}"),
        false => address,
    };
    html! { <a class="md-link" {href} target="_blank" rel="noopener noreferrer">{ content }</a> }
}

fn image(source: String, description: String) -> Html {
    let address = if markdown::is_web(&source) { Some(source.into()) } else { library::image(&source) };
    match address {
        Some(src) => html! { <img class="md-image" {src} alt={description} referrerpolicy="no-referrer" /> },
        None => html! { { description } },
    }
}
