//! The articles of one reference chapter, alphabetical and with a filter. The handbook and the glossary dialog share it.

use yew::prelude::*;

use super::{
    Chapter,
    handbook::{message_address, messages_of},
    lesson_address,
    reference::{Article, Definition},
    search::MAX_QUERY_CHARS,
};
use crate::base::{dom, handlers::field_value, route::plain_name};

#[derive(Properties, PartialEq)]
pub(crate) struct ArticleListProps {
    pub chapter: Chapter,
    /// The name of the reference entry (a glossary term, setting or error) to scroll to and highlight.
    #[prop_or_default]
    pub target: Option<&'static str>,
    /// If set, only the reference entries (glossary terms, settings or errors) with these names are listed.
    #[prop_or_default]
    pub only: Option<Vec<&'static str>>,
    /// Called when the user clicks a link from a reference entry to a lesson. The glossary dialog uses it to close
    /// itself.
    #[prop_or_default]
    pub on_follow: Callback<MouseEvent>,
    /// Whether the pages on error messages have been downloaded. Their links shift the layout, so the list then scrolls to
    /// the `target` again.
    #[prop_or_default]
    pub has_messages: bool,
    /// Whether each entry has an ID, as on a plain page. The application can show one chapter twice.
    #[prop_or_default]
    pub has_anchors: bool,
}

#[component]
pub(crate) fn ArticleList(props: &ArticleListProps) -> Html {
    let (filter, target) = (use_state(String::new), use_node_ref());
    use_effect_with((props.target, props.has_messages, target.clone()), |(.., target)| {
        dom::jump_to(target);
    });
    let oninput = use_callback(filter.setter(), |event: InputEvent, filter| {
        filter.set(field_value(&event));
    });
    let (all, query) = (props.chapter.articles(), filter.trim().to_lowercase());
    let is_allowed = |article: &&Article| props.only.as_ref().is_none_or(|names| names.contains(&article.name));
    let shown: Vec<&Article> = all.iter().filter(is_allowed).filter(|article| article.is_named_like(&query)).collect();
    let letter = |articles: &[&Article]| {
        let initial = articles[0].initial().to_string();
        html! {
            <section key={initial.clone()}>
                <h2>{ &initial }</h2>
                <dl>{ for articles.iter().map(|article| entry(article, props, &target)) }</dl>
            </section>
        }
    };
    html! {
        <div class={classes!("hb-list", (props.chapter != Chapter::Glossary).then_some("is-code"))}>
            <div class="hb-filter">
                <input type="text" aria-label="Filter" placeholder="Filter by name" autocomplete="off" spellcheck="false"
                    maxlength={MAX_QUERY_CHARS.to_string()} value={(*filter).clone()} {oninput} />
                <span role="status">{ format!("{} of {} entries", shown.len(), all.len()) }</span>
            </div>
            if shown.is_empty() { <p class="hb-empty">{ "No entry has that name. Try a shorter filter." }</p> }
            <div>{ for shown.chunk_by(|a, b| a.initial() == b.initial()).map(letter) }</div>
        </div>
    }
}

fn entry(article: &Article, props: &ArticleListProps, target: &NodeRef) -> Html {
    let is_target = props.target == Some(article.name);
    let node = if is_target { target.clone() } else { NodeRef::default() };
    let id = props.has_anchors.then(|| plain_name(article.name));
    html! {
        <div key={article.name} {id} class="hb-entry" ref={node} tabindex={is_target.then_some("-1")} aria-current={is_target.then_some("true")}>
            <dt>
                <b>{ breakable(article.name) }</b>
                if !article.aliases.is_empty() { { " " }<small>{ article.aliases.join(", ") }</small> }
            </dt>
            <dd>{ explanation(article, &props.on_follow) }</dd>
        </div>
    }
}

/// Renders an article's definitions, and the links to its error messages and lessons.
fn explanation(article: &Article, on_follow: &Callback<MouseEvent>) -> Html {
    let link = |lesson: &&lab_lessons::course::Entry| html! { <a href={lesson_address(lesson)} onclick={on_follow}>{ lesson.title }</a> };
    let messages = messages_of(article.name).map(|page| {
        html! { <p class="hb-lessons"><span>{ "Causes and remedies:" }</span><a href={message_address(&page.name)} onclick={on_follow}>{ &page.title }</a></p> }
    });
    html! {
        <>
            { for article.definitions.iter().map(definition) }
            { for messages }
            if !article.lessons.is_empty() {
                <p class="hb-lessons"><span>{ if article.lessons.len() == 1 { "Lesson:" } else { "Lessons:" } }</span>{ for article.lessons.iter().map(link) }</p>
            }
        </>
    }
}

/// Renders the identifier `name` with an optional line break after each dot and underscore, so that a long name can
/// wrap.
pub(super) fn breakable(name: &str) -> Html {
    name.split_inclusive(['.', '_']).map(|part| html! { <>{ part }<wbr /></> }).collect()
}

fn definition(definition: &Definition) -> Html {
    html! {
        <>
            if !definition.label.is_empty() {
                <p class="hb-facts">
                    { &definition.label }
                    if let Some(default) = &definition.default { { " · Default: " }<b>{ default }</b> }
                </p>
            }
            <p>{ &definition.text }</p>
        </>
    }
}
