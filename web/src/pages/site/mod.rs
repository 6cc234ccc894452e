//! The parts of the page around the clusters: the header, search, the course page and the handbook.

mod articles;
mod course;
mod handbook;
mod header;
pub(crate) mod progress;
mod search;

pub(crate) use articles::ArticleList;
pub(crate) use handbook::{
    FORMER_TASKS_PLACE, MESSAGES_INTRODUCTION, TASKS_INTRODUCTION, answer_address, comparison_address, fetch_contents,
    loaded_contents, message_address, module_address, plain_sheet, real_cluster_address, task_address, tasks_address,
    worked_design_address,
};
pub(crate) use header::SiteHeader;
use lab_common::text::count as counted;
use lab_controller::site::reference;
use lab_lessons::interview::design::listings;
pub(crate) use reference::{Chapter, aliases};
use yew::prelude::*;

pub(crate) use self::course::path_place;
use crate::{
    base::{
        dom, focus,
        hooks::use_title,
        route::{Document, Section, lesson_address},
    },
    pages::{
        breaking::{self, BreakPage},
        challenge::{ChallengePage, ReportPage},
        design::DesignPage,
    },
    state::challenge,
};

#[derive(Properties, PartialEq)]
pub(crate) struct DocumentProps {
    pub document: Document,
}

#[component]
pub(crate) fn DocumentPage(props: &DocumentProps) -> Html {
    let (section, page) = match &props.document {
        Document::Course(path) => (Section::Course, html! { <course::CoursePage path={path.clone()} /> }),
        Document::Challenge(name) => (Section::Course, html! { <ChallengePage name={name.clone()} /> }),
        Document::Break(place) => (Section::Sandbox, html! { <BreakPage place={place.clone()} /> }),
        Document::Report => (Section::Course, html! { <ReportPage /> }),
        Document::Design(name) => (Section::Interview, html! { <DesignPage name={name.clone()} /> }),
        Document::Handbook(place) => (Section::Handbook, html! { <handbook::Handbook place={place.clone()} /> }),
    };
    let has_search = !matches!(props.document, Document::Course(_));
    let title = match &props.document {
        Document::Course(_) => Some("Course"),
        Document::Challenge(name) => Some(challenge::listing(name).map_or("Challenges", |it| &it.title)),
        Document::Break(_) => Some(breaking::TITLE),
        Document::Report => Some("Report"),
        Document::Design(name) => {
            Some(listings().iter().find(|it| it.name == name).map_or("System design", |it| it.title))
        }
        // Each sheet sets its own.
        Document::Handbook(_) => None,
    };
    html! {
        <div class="ui-site">
            if let Some(text) = title { <Title {text} /> }
            <SiteHeader {section} {has_search} />{ page }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct TitleProps {
    pub text: AttrValue,
}

/// Sets the tab's title, and renders nothing.
#[component]
pub(crate) fn Title(props: &TitleProps) -> Html {
    use_title(&props.text);
    Html::default()
}

/// Scrolls a newly opened page to the top. Also focuses `heading` if the keyboard focus was lost, which happens when
/// the clicked link disappears with the old page.
fn show_top(heading: &NodeRef) {
    gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0);
    if focus::is_unclaimed() {
        dom::focus_node(heading);
    }
}
