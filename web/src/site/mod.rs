//! The parts of the page around the clusters: the header, the course page and the handbook.

mod header;

use yew::prelude::*;

pub(crate) use header::SiteHeader;

use crate::route::{Document, Section};

#[derive(Properties, PartialEq)]
pub(crate) struct DocumentProps {
    pub document: Document,
}

#[component]
pub(crate) fn DocumentPage(props: &DocumentProps) -> Html {
    let section = match props.document {
        Document::Course(_) => Section::Course,
        Document::Handbook(_) => Section::Handbook,
    };
    html! { <div class="ui-site"><SiteHeader {section} /></div> }
}
