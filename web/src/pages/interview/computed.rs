//! A question from a lesson, and the cluster that it is about.

use std::rc::Rc;

use lab_common::text::tenths;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::{Footer, InterviewPageProps, ViewProps};
use crate::{
    base::{hooks::use_heading, icon::Glyph},
    state::{
        context::{use_click, use_lab},
        lab::{InterviewScreen, Snapshot},
        ui::{Ui, UiAction},
    },
    views::{
        cluster::ClusterPicture,
        inspector::Inspector,
        quiz::{Layout, QuestionForm},
        widgets::{health::HealthLine, markdown::formatted},
    },
};

#[component]
pub(super) fn ComputedQuestion(ViewProps { interview }: &ViewProps) -> Html {
    let heading = use_heading();
    let InterviewScreen::Asking { topic, says, active, sure, scene, .. } = &interview.place else {
        return Html::default();
    };
    let is_computed = scene.is_some() || active.question.as_ref().is_ok_and(|question| question.source.is_none());
    html! {
        <article class="ui-card iv-card">
            <h1 class="ui-label" ref={heading} tabindex="-1">{ format!("{} · {topic}", if is_computed { "Scenario" } else { "Knowledge check" }) }</h1>
            // In a follow-up stored by release 0.2.0, the text may be only a lead-in that ends with a colon. Omit it.
            if let Some(says) = says.as_ref().filter(|says| !says.ends_with(':')) { <p class="iv-change">{ formatted(says) }</p> }
            <QuestionForm active={(**active).clone()} layout={Layout::Card { sure: *sure }} />
            <Footer attempt={interview.attempt.clone()} />
        </article>
    }
}

#[component]
pub(super) fn Cluster(InterviewPageProps { snapshot, ui }: &InterviewPageProps) -> Html {
    let (lab, section, close) = (use_lab(), use_node_ref(), use_click(|| UiAction::Inspect(false)));
    let place = snapshot.interview.as_ref().map(|interview| &interview.place);
    let is_showing = matches!(place, Some(InterviewScreen::Asking { showing: true, .. }));
    let is_watching = matches!(place, Some(InterviewScreen::Asking { active, .. }) if active.is_watching());
    let is_locked = matches!(place, Some(InterviewScreen::Asking { active, .. }) if !active.is_open());
    let last_locked = use_mut_ref(|| false);
    let was_locked = last_locked.replace(is_locked);
    use_effect_with((is_showing, section.clone()), move |(is_showing, section)| {
        // With reduced motion, "Lock in" gives the verdict immediately, and that must stay in view.
        if let Some(section) = section.cast::<Element>().filter(|_| *is_showing && (is_watching || was_locked)) {
            section.scroll_into_view_with_bool(false);
        }
    });
    let skip_button = use_node_ref();
    use_effect_with((is_watching, skip_button.clone()), |(is_watching, button)| {
        // The button that began the demonstration has disappeared, and the keyboard focus with it.
        if let Some(button) = button.cast::<HtmlElement>().filter(|_| *is_watching) {
            let _ = button.focus();
        }
    });
    let Some(InterviewScreen::Asking { active, scene: Some((scene, partition)), .. }) = place else {
        return Html::default();
    };
    let partition = partition.as_ref().unwrap_or(&ui.partition).clone();
    let has_events = active.question.as_ref().is_ok_and(|question| !question.reveal.actions.is_empty());
    let toggle = lab.clone();
    let skip = Callback::from({
        let lab = lab.clone();
        move |_: MouseEvent| lab.skip_demonstration()
    });
    let back = move |_: MouseEvent| {
        // This button is about to disappear, so the focus returns to "Show me".
        let show_me = gloo::utils::document().query_selector(".question .result + button").ok().flatten();
        show_me.iter().for_each(|button| drop(button.unchecked_ref::<HtmlElement>().focus()));
        lab.back_to_my_run();
    };
    let (label, glyph) = if snapshot.playing { ("Pause the cluster", "pause") } else { ("Play the cluster", "play") };
    html! {
        <section class="iv-cluster" id="cluster" tabindex="-1" aria-label="Cluster" ref={section}>
            if is_showing {
                <HealthLine snapshot={snapshot.clone()} focus={partition.clone()} />
            } else {
                <p class="ui-health"><Glyph name="info" />{
                    if has_events && !active.has_premise { "The cluster now, before anything else happens." } else { "The cluster that the question describes." }
                }</p>
            }
            <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} scene={*scene} {partition} callouts={active.callouts()} has_status=false />
            if is_showing {
                <div class="iv-playback">
                    <button class="ui-icon" aria-label={label} title={label} onclick={move |_| toggle.toggle()}><Glyph name={glyph} /></button>
                    <span>{ tenths(snapshot.now.as_ms()) }</span>
                    if is_watching {
                        <button class="ui-button iv-skip" ref={skip_button} onclick={skip}>{ "Skip to the result" }</button>
                    } else {
                        <button class="ui-button" onclick={back}>{ "Back to the question" }</button>
                    }
                </div>
            }
            { inspector(snapshot, ui, close) }
        </section>
    }
}

/// Renders the inspector over the cluster, if the learner has opened it.
pub(super) fn inspector(snapshot: &Rc<Snapshot>, ui: &Rc<Ui>, close: Callback<MouseEvent>) -> Html {
    html! {
        if ui.inspecting {
            <div class="iv-inspect">
                <button class="ui-button" onclick={close}>{ "Close the inspector" }</button>
                <Inspector snapshot={snapshot.clone()} ui={ui.clone()} />
            </div>
        }
    }
}
