//! The frame of a scene lesson: the text with its one primary button, the scene, and the tools that open over it.

mod action;
mod inspect;
mod pane;
mod playback;
mod prose;
mod summary;
mod what_if;

use std::rc::Rc;

use lab_lessons::Part;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use self::{inspect::Inspect, pane::Pane, playback::Playback};
use crate::{
    lab::Snapshot,
    route::Section,
    scene::{SceneView, Subject},
    site::SiteHeader,
    ui::Ui,
};

#[derive(Properties, PartialEq)]
pub(crate) struct FrameProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub(crate) fn Frame(props: &FrameProps) -> Html {
    let FrameProps { snapshot, ui } = props;
    let pointed = use_state_eq(|| None::<Part>);
    let Some((course, step)) = snapshot.course.as_ref().and_then(|course| Some((course, course.scene.as_ref()?)))
    else {
        return Html::default();
    };
    let onpointerover = Callback::from({
        let pointed = pointed.setter();
        move |event: PointerEvent| pointed.set(part_at(&event))
    });
    let onfocusin = Callback::from({
        let pointed = pointed.setter();
        move |event: FocusEvent| pointed.set(part_at(&event))
    });
    let place = format!("Step {} of {}", course.step + 1, course.steps);
    let title = html! { <><b class="ls-title">{ &course.title }</b><small>{ place }</small></> };
    let subject = Subject::new(step.scene, course.about.clone().unwrap_or_else(|| ui.partition.clone()));
    let is_watching = snapshot.watching.is_some();
    html! {
        <div class="ui-site ls-frame" {onpointerover} {onfocusin}>
            <SiteHeader section={Section::Course} title={title} />
            <Pane course={course.clone()} playing={snapshot.playing} watching={snapshot.watching} pointed={(*pointed).clone()} />
            <main class="ls-stage" id="cluster" tabindex="-1" aria-label="Cluster">
                <SceneView snapshot={snapshot.clone()} {subject} pointed={(*pointed).clone()} verbs={step.verbs.clone()}
                    highlights={if is_watching { Vec::new() } else { step.highlights.clone() }} />
                <Playback snapshot={snapshot.clone()} is_covered={ui.inspecting} />
            </main>
            if ui.inspecting { <Inspect snapshot={snapshot.clone()} ui={ui.clone()} /> }
        </div>
    }
}

/// The part that an event is on, in the text or in the scene.
fn part_at(event: &Event) -> Option<Part> {
    let element = event.target()?.dyn_into::<Element>().ok()?.closest("[data-part]").ok()??;
    Some(Part::parse(&element.get_attribute("data-part")?))
}
