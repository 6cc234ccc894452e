//! The parts that all handbook sheets share: the heading, notices, links to lessons, sources and inline formatting.

use lab_lessons::{
    course::entry,
    format::citation::{Citation, Citations},
    interview::answers::Link,
};
use yew::prelude::*;

use crate::{
    base::{hooks::use_title, icon::Glyph},
    pages::site::show_top,
    views::widgets::text::filled,
};

#[derive(Properties, PartialEq)]
pub(super) struct SheetProps {
    pub title: AttrValue,
    /// An extra label for the line above the handbook page's title, such as "Module 2".
    #[prop_or_default]
    pub context: Option<AttrValue>,
    /// Whether the URL points to an entry within this handbook page. If so, the page skips its usual scroll to the top,
    /// so that the entry stays in view.
    #[prop_or_default]
    pub has_target: bool,
    /// Whether the URL names a handbook page or entry that does not exist. If so, a notice is shown above the content.
    #[prop_or_default]
    pub is_unknown: bool,
    /// The name of the entry that the URL points to, which the tab's title then has.
    #[prop_or_default]
    pub entry: Option<AttrValue>,
    pub children: Html,
}

#[component]
pub(super) fn Sheet(props: &SheetProps) -> Html {
    let heading = use_node_ref();
    use_title(props.entry.as_ref().unwrap_or(&props.title));
    use_effect_with((props.has_target, heading.clone()), |(has_target, heading)| {
        if !has_target {
            show_top(heading);
        }
    });
    let label = ["Handbook"].into_iter().chain(props.context.as_deref()).chain(["Apache Kafka 4.4"]);
    let print = Callback::from(|_: MouseEvent| drop(gloo::utils::window().print()));
    html! {
        <>
            <div class="hb-head">
                <div><span class="ui-label">{ Vec::from_iter(label).join(" · ") }</span><h1 tabindex="-1" ref={heading}>{ filled(&props.title) }</h1></div>
                <button class="ui-button" onclick={print}><Glyph name="print" />{ "Print" }</button>
            </div>
            if props.is_unknown { <p class="co-notice" role="alert">{ "This link names an entry that the handbook does not have. Try the search." }</p> }
            { props.children.clone() }
        </>
    }
}

/// Renders the links to the lesson steps that show a sheet's subject.
pub(super) fn steps(links: &[Link]) -> Html {
    let step = |link: &Link| {
        let title = entry(&link.lesson).map_or("Lesson", |lesson| lesson.title);
        html! { <div><dt><a href={link.address()}>{ title }</a></dt><dd>{ filled(&link.caption) }</dd></div> }
    };
    html! { <section class="hb-section"><h2>{ "In the course" }</h2><dl class="hb-answers">{ for links.iter().map(step) }</dl></section> }
}

pub(super) fn citations(citations: &Citations) -> Html {
    let item = |prefix: &str, citation: &Citation| match &citation.url {
        Some(url) => html! { <li>{ prefix }<a href={url.clone()} rel="noopener">{ filled(&citation.text) }</a></li> },
        None => html! { <li>{ prefix }{ filled(&citation.text) }</li> },
    };
    html! {
        if *citations != Citations::default() {
            <details class="hb-sources">
                <summary>{ "Sources" }</summary>
                <ul>{ for citations.sources.iter().map(|it| item("", it)) }{ for citations.asked.iter().map(|it| item("Asked in: ", it)) }</ul>
            </details>
        }
    }
}

/// Renders a placeholder for missing content: a loading message if `is_loading`, otherwise a download error. `what`
/// names the content, such as "the handbook".
pub(super) fn unavailable(what: &str, is_loading: bool) -> Html {
    match is_loading {
        true => html! { <p class="hb-empty" role="status">{ format!("Loading {what}…") }</p> },
        false => {
            html! { <p class="co-notice" role="alert">{ format!("Could not download {what}. Check your connection and reload the page.") }</p> }
        }
    }
}
