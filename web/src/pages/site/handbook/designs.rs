//! The list of worked system designs, and the sheet of one.

use lab_lessons::handbook::{Comparison, worked_designs::WorkedDesign};
use yew::prelude::*;

use super::{
    module::{diagram, notes_and_table},
    sheet::{Sheet, citations, steps, unavailable},
    use_contents, worked_design_address,
};
use crate::views::widgets::text::filled;

#[derive(Properties, PartialEq)]
pub(super) struct DesignsProps {
    /// The name of one design, or empty for the list.
    pub target: String,
}

#[component]
pub(super) fn Designs(DesignsProps { target }: &DesignsProps) -> Html {
    let designs = use_contents().map(|contents| contents.designs.as_slice());
    if let Some(design) = designs.unwrap_or_default().iter().find(|design| design.name == *target) {
        return html! { <div key="design" class="hb-answer"><Sheet title={design.title.clone()} context="Worked design">{ details(design) }</Sheet></div> };
    }
    let entry = |design: &WorkedDesign| {
        html! { <div><dt><a href={worked_design_address(&design.name)}>{ &design.title }</a></dt><dd>{ filled(&design.prompt) }</dd></div> }
    };
    let listed = designs.filter(|designs| !designs.is_empty());
    html! {
        <div key="list">
            <Sheet title="Worked designs" is_unknown={listed.is_some() && !target.is_empty()}>
                <p class="hb-lead">
                    { "Answers to system-design prompts: the topics, their events and keys, their size, and what fails. To have your own settings tested, take the " }
                    <a href="#design">{ "design exercises" }</a>{ "." }
                </p>
                if let Some(listed) = listed {
                    <dl class="hb-section hb-answers">{ for listed.iter().map(entry) }</dl>
                } else {
                    { unavailable("the handbook", designs.is_none()) }
                }
            </Sheet>
        </div>
    }
}

fn details(design: &WorkedDesign) -> Html {
    let part = |part: &Comparison| html! { <section class="hb-section"><h2>{ &part.title }</h2>{ notes_and_table(part, &[]) }</section> };
    html! {
        <>
            <div class="hb-summary">
                <div><p class="hb-lead">{ filled(&design.prompt) }</p>{ for design.parts.iter().take(1).map(part) }</div>
                { diagram(&design.diagram, &design.diagram_text) }
            </div>
            { for design.parts.iter().skip(1).map(part) }
            { steps(&design.links) }
            { citations(&design.citations) }
        </>
    }
}
