//! The page layout of a scene lesson: the text pane with its primary button, the scene, and the drawer with the
//! inspection tools.

pub(crate) mod action;
mod alert;
pub(crate) mod directed;
mod earlier;
mod evidence;
pub(crate) mod exercise;
mod incident;
pub(crate) mod inspect;
pub(crate) mod keys;
mod navigation;
mod pane;
mod picker;
pub(crate) mod playback;
mod prose;
mod question;
mod reply;
pub(crate) mod snippet;
mod summary;

use lab_lessons::format::scene::Part;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use self::{earlier::side, inspect::Inspect, pane::Pane, picker::Picker, playback::Playback};
use crate::{
    base::{dom, handlers::handler, route::Section},
    pages::site::SiteHeader,
    state::context::{PageProps, use_lab},
    views::cluster::{ClusterPicture, Controls},
};

#[component]
pub(crate) fn Frame(props: &PageProps) -> Html {
    let (PageProps { snapshot, ui }, lab) = (props, use_lab());
    let pointed = use_state_eq(|| None::<Part>);
    let Some(course) = &snapshot.course else { return Html::default() };
    let (step, is_inspecting) = (&course.scene, ui.inspecting && !snapshot.shows_only_metrics());
    let onpointerover = handler(&pointed, |pointed, event: PointerEvent| pointed.set(part_at(&event)));
    let onfocusin = handler(&pointed, |pointed, event: FocusEvent| pointed.set(part_at(&event)));
    let place = pane::place(course);
    let title =
        html! { <><b class="ls-title">{ &course.title }</b><small>{ place.trim_start_matches("Step ") }</small></> };
    let scene = if step.is_free { ui.scene } else { Some(step.scene) };
    let partition = course.about.clone().filter(|_| !step.is_free).unwrap_or_else(|| ui.partition.clone());
    let highlights = if snapshot.watching.is_none() { step.highlights.clone() } else { Vec::new() };
    let callouts = course.active.as_ref().and_then(|active| active.callouts());
    let side = lab.lesson().map(|lesson| side::panel(&lesson, course, &snapshot.view, pointed.as_ref()));
    let is_directed = course.directed.is_some() && snapshot.watching.is_none();
    let layout = match lab.lesson().and_then(|lesson| directed::own(&lesson, course)) {
        Some(_) => Some("is-directed"),
        None if course.is_incident => Some("is-incident"),
        None if is_directed && course.showing => Some("is-shown"),
        None if is_directed && course.directed.as_deref().and_then(directed::drawn_success).is_some() => {
            Some("is-closing is-text-first")
        }
        None if is_directed => Some("is-closing is-bare"),
        // A directed lesson's step that shows a scene, such as the schema editor, tells the learner what to do there.
        None => lab.lesson().filter(|it| lab_lessons::step::of(&it.steps[0]).is_some()).map(|_| "is-text-first"),
    };
    // A directed step that highlights a part, such as the schema editor, is not about the cluster's health.
    let has_status = (layout != Some("is-text-first") || step.highlights.is_empty()) && !snapshot.shows_only_metrics();
    html! {
        <div class={classes!("ui-site", "ls-frame", layout, is_inspecting.then_some("is-inspecting"))} {onpointerover} {onfocusin}>
            <button class="skip" onclick={|_: MouseEvent| dom::focus(action::MAIN_BUTTON)}>{ "Skip to the main button" }</button>
            <SiteHeader section={Section::Course} title={title} />
            <Pane course={course.clone()} playing={snapshot.playing} watching={snapshot.watching} side={side.clone().unwrap_or_default()} pointed={(*pointed).clone()} />
            <main class="ls-stage" id="cluster" tabindex="-1" aria-label="Cluster">
                if is_directed {
                    <directed::Stage snapshot={snapshot.clone()} pointed={(*pointed).clone()} is_covered={is_inspecting} />
                } else {
                    if step.is_free { <Picker view={snapshot.view.clone()} {scene} partition={partition.clone()} /> }
                    <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} {scene} {partition} {highlights} pointed={(*pointed).clone()}
                        controls={Controls::of_step(&step.verbs, &step.targets)} {callouts} {has_status} />
                    { side }
                    <Playback snapshot={snapshot.clone()} focus={ui.partition.clone()} is_covered={is_inspecting} />
                }
            </main>
            if is_inspecting { <Inspect snapshot={snapshot.clone()} ui={ui.clone()} /> }
        </div>
    }
}

/// Returns the diagram part, such as a broker, named by the `data-part` attribute closest to the event's target. Both
/// the diagram and linked terms in the lesson's text have this attribute.
fn part_at(event: &Event) -> Option<Part> {
    let element = event.target()?.dyn_into::<Element>().ok()?.closest("[data-part]").ok()??;
    Some(Part::parse(&element.get_attribute("data-part")?))
}
