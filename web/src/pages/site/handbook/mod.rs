//! The handbook: a sidebar and the open sheet, which is the overview, a module's page, a model answer or a reference chapter.

mod answers;
mod module;
mod overview;
mod pages;
mod sheet;

use lab_lessons::{course, coverage, handbook::slug};
use yew::prelude::*;

pub(super) use pages::{loaded_pages, use_pages};

use super::{ArticleList, Chapter};
use sheet::Sheet;

/// Identifies a handbook page. It corresponds to the `PAGE` part of the URL fragment `#handbook=PAGE/TARGET`.
#[derive(Clone, Debug, PartialEq)]
enum Place {
    Overview,
    /// The handbook page that summarizes one module (group of lessons) of the course. Holds the module's name.
    Module(String),
    Answers,
    Reference(Chapter),
}

impl Place {
    fn modules() -> impl Iterator<Item = Self> {
        course::modules().into_iter().map(|module| Self::Module(module.name))
    }

    fn references() -> impl Iterator<Item = Self> {
        [Self::Answers].into_iter().chain(Chapter::ALL.map(Self::Reference))
    }

    fn named(name: &str) -> Option<Self> {
        Self::modules().chain(Self::references()).chain([Self::Overview]).find(|place| place.slug() == name)
    }

    fn slug(&self) -> String {
        match self {
            Self::Overview => String::new(),
            Self::Module(name) => slug(name),
            Self::Answers => "answers".into(),
            Self::Reference(chapter) => chapter.slug().into(),
        }
    }

    fn address(&self) -> String {
        if *self == Self::Overview { "#handbook".into() } else { format!("#handbook={}", self.slug()) }
    }

    fn title(&self) -> &str {
        match self {
            Self::Overview => "Overview",
            Self::Module(name) => name,
            Self::Answers => "Model answers",
            Self::Reference(chapter) => chapter.title(),
        }
    }
}

pub(super) fn module_address(module: &str) -> String {
    Place::Module(module.into()).address()
}

pub(super) fn comparison_address(module: &str, comparison: &str) -> String {
    format!("{}/{comparison}", module_address(module))
}

pub(super) fn answer_address(id: &str) -> String {
    format!("{}/{id}", Place::Answers.address())
}

#[derive(Properties, PartialEq)]
pub(super) struct HandbookProps {
    /// The URL fragment's text after `#handbook=`: `PAGE`, `PAGE/TARGET` for an entry within a page, or empty for the
    /// overview.
    pub place: String,
}

#[component]
pub(super) fn Handbook(props: &HandbookProps) -> Html {
    let (name, target) = props.place.split_once('/').unwrap_or((&props.place, ""));
    let named = Place::named(name);
    let is_unknown = named.is_none();
    let place = named.unwrap_or(Place::Overview);
    let link = |other: Place| {
        html! { <a href={other.address()} aria-current={(other == place).then_some("page")}>{ other.title() }</a> }
    };
    let sheet = match &place {
        Place::Overview => html! { <overview::Overview {is_unknown} /> },
        Place::Module(name) => html! { <module::ModulePage module={name.clone()} target={target.to_owned()} /> },
        Place::Answers => match coverage::all().find(|question| question.id.eq_ignore_ascii_case(target)) {
            Some(question) => html! { <answers::AnswerPage {question} /> },
            None => html! { <answers::AnswerList is_unknown={!target.is_empty()} /> },
        },
        Place::Reference(chapter) => reference(*chapter, target),
    };
    html! {
        <div class="ui-page hb-page">
            <nav class="hb-contents" aria-label="Handbook">
                { link(Place::Overview) }
                <div class="hb-modules"><span class="ui-label">{ "Modules" }</span>{ for Place::modules().map(link) }</div>
                <span class="ui-label">{ "Reference" }</span>{ for Place::references().map(link) }
            </nav>
            // The key remounts the sheet for each address. This resets the scroll position and the filter, which could
            // hide a linked entry.
            <main class="ui-card hb-sheet"><div key={props.place.clone()}>{ sheet }</div></main>
        </div>
    }
}

fn reference(chapter: Chapter, target: &str) -> Html {
    let article = chapter.find(target).map(|article| article.name);
    let introduction = match chapter {
        Chapter::Glossary => "Kafka's terms and protocol requests, with the lessons that teach them.",
        Chapter::Settings => {
            "Every broker, topic, producer and consumer setting that the lab acts on, and others that the course mentions. \
             The defaults are those of Kafka and its Java clients."
        }
        Chapter::Errors => {
            "The protocol's error codes with their Java exceptions, and common exceptions that only clients raise. \
             After a retriable error, the same request may succeed later."
        }
    };
    html! {
        <Sheet title={chapter.title()} has_target={article.is_some()} is_unknown={article.is_none() && !target.is_empty()}>
            <p class="hb-lead">{ introduction }</p>
            <ArticleList {chapter} target={article} />
        </Sheet>
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn every_sheet_has_its_own_address() {
        for place in Place::modules().chain(Place::references()).chain([Place::Overview]) {
            assert_eq!(Place::named(&place.slug()), Some(place));
        }
        assert_eq!(module_address("KRaft controllers"), "#handbook=kraft-controllers");
        assert_eq!(Place::named("nonsense"), None);
    }
}
