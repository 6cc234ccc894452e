//! The handbook page: a sidebar of chapters and the sheet of the open one. Its addresses are `#handbook=CHAPTER/NAME`.

use yew::prelude::*;

use super::{ArticleList, Chapter, show_top};
use crate::icon::Glyph;

#[derive(Properties, PartialEq)]
pub(super) struct HandbookProps {
    /// `CHAPTER`, `CHAPTER/NAME`, or empty for the glossary.
    pub place: String,
}

#[component]
pub(super) fn Handbook(props: &HandbookProps) -> Html {
    let (slug, target) = props.place.split_once('/').unwrap_or((&props.place, ""));
    let named = Chapter::ALL.into_iter().find(|chapter| chapter.slug() == slug);
    let chapter = named.unwrap_or(Chapter::Glossary);
    let article = chapter.find(target).map(|article| article.name);
    let is_unknown = (named.is_none() && !slug.is_empty()) || (article.is_none() && !target.is_empty());
    let heading = use_node_ref();
    use_effect_with((chapter, article, heading.clone()), |(_, article, heading)| {
        if article.is_none() {
            show_top(heading);
        }
    });
    let link = |other: Chapter| {
        html! { <a href={format!("#handbook={}", other.slug())} aria-current={(other == chapter).then_some("page")}>{ other.title() }</a> }
    };
    let print = Callback::from(|_: MouseEvent| drop(gloo::utils::window().print()));
    html! {
        <div class="ui-page hb-page">
            <nav class="hb-contents" aria-label="Handbook"><span class="ui-label">{ "Reference" }</span>{ for Chapter::ALL.map(link) }</nav>
            <main class="ui-card hb-sheet">
                <div class="hb-head">
                    <div><span class="ui-label">{ "Handbook · Apache Kafka 4.3" }</span><h1 tabindex="-1" ref={heading}>{ chapter.title() }</h1></div>
                    <button class="ui-button" onclick={print}><Glyph name="print" />{ "Print" }</button>
                </div>
                <p class="hb-lead">{ introduction(chapter) }</p>
                if is_unknown { <p class="co-notice" role="alert">{ "This link names an entry that the handbook does not have. Try the filter or the search." }</p> }
                // The key clears the filter, which could hide the linked entry.
                <div><ArticleList key={props.place.clone()} {chapter} target={article} /></div>
            </main>
        </div>
    }
}

fn introduction(chapter: Chapter) -> &'static str {
    match chapter {
        Chapter::Glossary => "Kafka's terms and protocol requests, with the lessons that teach them.",
        Chapter::Settings => {
            "The broker, topic and client settings that the lab acts on or the lessons use, with Kafka's defaults."
        }
        Chapter::Errors => {
            "The protocol's error codes with their Java exceptions, and common exceptions that only clients raise. \
             After a retriable error, the same request may succeed later."
        }
    }
}
