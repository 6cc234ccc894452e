//! The text of a directed step: its opening and, once it has played, the explanation below that.

use std::rc::Rc;

use lab_lessons::{
    format::scene::Part,
    step::{self, Captions},
};
use web_sys::Element;
use yew::prelude::*;

use super::{
    super::{prose::Prose, snippet::snippet},
    knobs,
};
use crate::{
    base::{
        dom::{exists, reveal, reveal_if_open},
        hooks::use_window_width,
    },
    state::{context::use_lab, lab::OpenLessonView},
    views::widgets::markdown::formatted,
};

#[derive(Properties, PartialEq)]
pub(in super::super) struct StepTextProps {
    pub course: Rc<OpenLessonView>,
    pub playing: bool,
    pub pointed: Option<Part>,
}

#[component]
pub(in super::super) fn StepText(StepTextProps { course, playing, pointed }: &StepTextProps) -> Html {
    let lab = use_lab();
    let opening = use_node_ref();
    let result = course.directed.as_ref().and_then(|view| view.outcome.as_ref()).map(|it| it.is_target_met);
    let tries = course.directed.as_ref().and_then(|view| view.tries.last()).map(|last| last.number);
    let width = use_window_width();
    use_effect_with((opening.clone(), result, tries, width), |(opening, ..)| {
        opening.cast::<Element>().iter().for_each(fold_if_cramped);
    });
    use_scroll_to_picture(*playing, result.is_some(), tries);

    let Some((lesson, view)) = lab.lesson().zip(course.directed.as_ref()) else { return Html::default() };
    let captions = Captions::of(&lesson, course.step);
    let step = &lesson.steps[course.step];
    let words = &lesson.words;
    let is_free = step::of(step).is_some_and(|spec| spec.play.is_some());
    let after = captions.after_key();
    let outcome =
        view.outcome.as_ref().filter(|it| words.has(&after) && !view.is_borrowed && (!is_free || it.is_target_met));

    let heading = formatted(&view.variables.fill(words.heading(&captions.key)));
    let paragraphs = Prose::new(course, &view.variables, pointed.as_ref()).paragraphs(words.paragraphs(&captions.key));
    let variables = outcome.map_or(&view.variables, |outcome| &outcome.variables);
    let mut prose = Prose::new(course, variables, pointed.as_ref());
    // An aside could give a prediction away, so it waits for the result.
    let is_undecided = view.outcome.is_none() && step::of(step).is_some_and(|it| it.is_prediction());
    let aside = if !is_undecided { captions.line("aside") } else { None };
    let aside = aside.map(|aside| aside.split_once(" | ").unwrap_or(("Note", aside)));
    let code = step.scene.as_ref().and_then(|scene| scene.code.as_ref());
    html! {
        <>
            if outcome.is_some() {
                <details class="dr-opening" ref={opening} open=true><summary>{ heading }</summary>{ paragraphs }</details>
            } else {
                <div class="dr-opening"><h2>{ heading }</h2>{ paragraphs }</div>
            }
            <div class="dr-after" aria-live="polite">
                if outcome.is_some() {
                    <h2>{ formatted(&variables.fill(words.heading(&after))) }</h2>
                    { prose.paragraphs(words.paragraphs(&after)) }
                }
            </div>
            if let Some(code) = code {
                <div class="dr-wide">{ snippet(code) }</div>
                <details class="dr-more dr-narrow" ontoggle={reveal_if_open}><summary>{ "Code" }</summary>{ snippet(code) }</details>
            }
            { knobs::tries(&captions, step, view) }
            if let Some((label, text)) = aside {
                <details class="dr-more dr-aside" ontoggle={reveal_if_open}><summary>{ formatted(label) }</summary><p>{ prose.render(text) }</p></details>
            }
        </>
    }
}

/// Folds the `opening` if the pane would otherwise have to scroll.
fn fold_if_cramped(opening: &Element) {
    let Some(pane) = opening.parent_element() else { return };
    let _ = opening.toggle_attribute_with_force("open", true);
    let _ = opening.toggle_attribute_with_force("open", pane.scroll_height() <= pane.client_height());
    pane.set_scroll_top(0);
}

/// Where the page scrolls, brings the picture into view when the step starts, and the result when it has ended. Only
/// the beginning of the explanation comes into view, so that most of the picture stays.
#[hook]
fn use_scroll_to_picture(is_playing: bool, has_result: bool, tries: Option<usize>) {
    let before = use_mut_ref(|| (has_result, tries));
    use_effect_with((is_playing, has_result, tries), move |_| {
        let (had_result, earlier_tries) = before.replace((has_result, tries));
        // A control must not move away while the learner sets it.
        let is_setting = exists(".dr-knob :is(:focus, :active)");
        let targets: &[&str] = if is_playing {
            &[".ls-stage", ".dr-stage"]
        } else if tries != earlier_tries || has_result && !had_result && !is_setting {
            &[".dr-after > h2", ".dr-status", ".dr-note:is(.is-good, .is-bad)"]
        } else {
            &[]
        };

        for target in targets {
            reveal(target);
        }
    });
}
