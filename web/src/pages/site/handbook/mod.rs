//! The handbook: a sidebar and the open sheet, which is the overview, a module's page, a task, a model answer,
//! a worked design, an error message, a reference chapter or the guide to a real cluster.

mod answers;
mod designs;
mod messages;
mod module;
mod overview;
mod pages;
mod real_cluster;
mod scroll;
mod sheet;
mod tasks;

use lab_lessons::{
    course,
    handbook::{error_pages::ErrorPage, slug},
    interview::coverage,
};
pub(crate) use messages::MESSAGES_INTRODUCTION;
pub(super) use pages::use_contents;
pub(crate) use pages::{Contents, fetch_contents, loaded_contents};
pub(super) use real_cluster::REAL_CLUSTER_TITLE;
use sheet::Sheet;
pub(crate) use tasks::{TASKS_INTRODUCTION, TASKS_TITLE};
use yew::prelude::*;

use super::{ArticleList, Chapter};

/// The place of the table of commands up to 0.7.0, which now opens the list of tasks.
pub(crate) const FORMER_TASKS_PLACE: &str = "topics-and-partitions/commands";

/// Identifies a handbook page. It corresponds to the `PAGE` part of the URL fragment `#handbook=PAGE/TARGET`.
#[derive(Clone, Debug, PartialEq)]
enum Place {
    Overview,
    /// The handbook page that summarizes one module (group of lessons) of the course. Holds the module's name.
    Module(String),
    Tasks,
    Answers,
    Designs,
    Messages,
    Reference(Chapter),
    RealCluster,
}

impl Place {
    fn modules() -> impl Iterator<Item = Self> {
        course::modules().into_iter().map(|module| Self::Module(module.name))
    }

    fn references() -> impl Iterator<Item = Self> {
        [Self::Tasks, Self::Answers, Self::Designs, Self::Messages]
            .into_iter()
            .chain(Chapter::ALL.map(Self::Reference))
            .chain([Self::RealCluster])
    }

    fn named(name: &str) -> Option<Self> {
        Self::modules().chain(Self::references()).chain([Self::Overview]).find(|place| place.slug() == name)
    }

    fn slug(&self) -> String {
        match self {
            Self::Overview => String::new(),
            Self::Module(name) => slug(name),
            Self::Tasks => "tasks".into(),
            Self::Answers => "answers".into(),
            Self::Designs => "designs".into(),
            Self::Messages => "messages".into(),
            Self::Reference(chapter) => chapter.slug().into(),
            Self::RealCluster => "real-cluster".into(),
        }
    }

    fn address(&self) -> String {
        if *self == Self::Overview { "#handbook".into() } else { format!("#handbook={}", self.slug()) }
    }

    fn title(&self) -> &str {
        match self {
            Self::Overview => "Overview",
            Self::Module(name) => name,
            Self::Tasks => TASKS_TITLE,
            Self::Answers => "Model answers",
            Self::Designs => "Worked designs",
            Self::Messages => "Error messages",
            Self::Reference(chapter) => chapter.title(),
            Self::RealCluster => REAL_CLUSTER_TITLE,
        }
    }
}

pub(crate) fn module_address(module: &str) -> String {
    Place::Module(module.into()).address()
}

pub(crate) fn comparison_address(module: &str, comparison: &str) -> String {
    format!("{}/{comparison}", module_address(module))
}

pub(crate) fn tasks_address() -> String {
    Place::Tasks.address()
}

pub(crate) fn task_address(name: &str) -> String {
    format!("{}/{name}", tasks_address())
}

pub(crate) fn answer_address(id: &str) -> String {
    format!("{}/{id}", Place::Answers.address())
}

pub(crate) fn worked_design_address(name: &str) -> String {
    format!("{}/{name}", Place::Designs.address())
}

pub(crate) fn message_address(name: &str) -> String {
    format!("{}/{name}", Place::Messages.address())
}

pub(crate) fn real_cluster_address() -> String {
    Place::RealCluster.address()
}

/// Returns the downloaded pages on the messages of the error code or exception `name`.
pub(crate) fn messages_of(name: &str) -> impl Iterator<Item = &'static ErrorPage> {
    loaded_contents().errors.iter().filter(move |page| page.codes.iter().any(|code| code == name))
}

#[derive(Properties, PartialEq)]
pub(super) struct HandbookProps {
    /// The URL fragment's text after `#handbook=`: `PAGE`, `PAGE/TARGET` for an entry within a page, or empty for the
    /// overview.
    pub place: String,
}

#[component]
pub(super) fn Handbook(props: &HandbookProps) -> Html {
    let (name, target) = split_place(&props.place);
    let content = scroll::use_kept_scroll(&props.place);
    let named = Place::named(name);
    let is_unknown = named.is_none();
    let place = named.unwrap_or(Place::Overview);
    let link = |other: Place| {
        html! { <a href={other.address()} aria-current={(other == place).then_some("page")}>{ other.title() }</a> }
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
            <main class="ui-card hb-sheet" ref={content}><div key={props.place.clone()}>{ sheet(&place, target, is_unknown) }</div></main>
        </div>
    }
}

/// Splits `PAGE/TARGET` into its parts.
fn split_place(place: &str) -> (&str, &str) {
    if place == FORMER_TASKS_PLACE { ("tasks", "") } else { place.split_once('/').unwrap_or((place, "")) }
}

fn sheet(place: &Place, target: &str, is_unknown: bool) -> Html {
    match place {
        Place::Overview => html! { <overview::Overview {is_unknown} /> },
        Place::Module(name) => html! { <module::ModulePage module={name.clone()} target={target.to_owned()} /> },
        Place::Tasks => html! { <tasks::Tasks target={target.to_owned()} /> },
        Place::Answers => match coverage::all().find(|question| question.id.eq_ignore_ascii_case(target)) {
            Some(question) => html! { <answers::AnswerPage {question} /> },
            None => html! { <answers::AnswerList is_unknown={!target.is_empty()} /> },
        },
        Place::Designs => html! { <designs::Designs target={target.to_owned()} /> },
        Place::Messages => html! { <messages::Messages target={target.to_owned()} /> },
        Place::Reference(chapter) => html! { <Reference chapter={*chapter} target={target.to_owned()} /> },
        Place::RealCluster => real_cluster::sheet(),
    }
}

/// Renders what the URL fragment `address` points to, for a plain page. There, an entry or a comparison stands alone.
pub(crate) fn plain_sheet(address: &str) -> Html {
    let (name, target) = split_place(address.trim_start_matches("#handbook="));
    match Place::named(name) {
        Some(Place::Reference(chapter)) => html! {
            <Sheet title={chapter.title()} context="Reference">
                <p class="hb-lead">{ chapter.introduction() }</p>
                <ArticleList {chapter} has_anchors=true />
            </Sheet>
        },
        Some(Place::Module(module)) if let Some(table) = module::find_comparison(&module, target) => html! {
            <div class="hb-answer">
                <Sheet title={table.title.clone()} context={module.clone()}>
                    <div class="hb-section">{ module::notes_and_table(table, &pages::comparison_diagrams(&module, &table.name)) }</div>
                    <p class="hb-see"><span>{ "Revise the module:" }</span><a href={module_address(&module)}>{ &module }</a></p>
                </Sheet>
            </div>
        },
        place => sheet(place.as_ref().unwrap_or(&Place::Overview), target, place.is_none()),
    }
}

#[derive(Properties, PartialEq)]
struct ReferenceProps {
    chapter: Chapter,
    target: String,
}

#[component]
fn Reference(ReferenceProps { chapter, target }: &ReferenceProps) -> Html {
    let article = chapter.find(target).map(|article| article.name);
    // The error codes link to the pages on their messages, so the list is rendered again once those have arrived.
    let has_messages = use_contents().is_some() && *chapter == Chapter::Errors;
    html! {
        <Sheet title={chapter.title()} has_target={article.is_some()} is_unknown={article.is_none() && !target.is_empty()} entry={article}>
            <p class="hb-lead">{ chapter.introduction() }</p>
            <ArticleList chapter={*chapter} target={article} {has_messages} />
        </Sheet>
    }
}

#[cfg(test)]
mod tests {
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
