//! A question of "Quiz me", in the strip below the map.

use std::rc::Rc;

use lab_common::id::{NodeKind, TopicPartition};
use lab_lessons::{cluster_quiz::Target, quiz::AnswerOption};
use lab_runtime::view::{Action, ClusterView};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

use super::{
    mystery,
    stage::{Pressable, node_selector},
};
use crate::{
    base::{icon::Glyph, pace},
    state::{
        backend::action_label,
        context::{use_choose, use_lab},
        lab::{Lab, QuizStage, QuizView, Snapshot},
        ui::UiAction,
    },
    views::{cluster::record_selector, widgets::text::filled},
};

/// The time in which the map adapts to a new height.
const LAYOUT_MS: u32 = 100;

#[derive(Properties, PartialEq)]
pub(crate) struct ClusterQuestionProps {
    pub snapshot: Rc<Snapshot>,
    pub quiz: Rc<QuizView>,
}

#[component]
pub(crate) fn ClusterQuestion(ClusterQuestionProps { snapshot, quiz }: &ClusterQuestionProps) -> Html {
    let lab = use_lab();
    let choose = use_choose();
    let panel = use_node_ref();
    let is_solved = snapshot.mystery.as_ref().is_some_and(|it| it.named.is_some());
    use_effect_with(quiz.about.clone(), move |about| {
        about.iter().for_each(|it| choose.dispatch(UiAction::Large(it.clone())))
    });
    use_effect_with((quiz.about.clone(), quiz.stage.clone()), |(about, _)| scroll_to(about.as_ref()));
    use_effect_with((quiz.stage.clone(), is_solved, panel.clone()), |(stage, _, panel)| {
        // Each stage replaces the controls. But a learner who has acted on the map stays there.
        let is_lost = crate::base::focus::is_unclaimed();
        let first = panel.cast::<Element>().and_then(|it| it.query_selector("input, select, .is-primary").ok()?);
        if let Some(first) = first.filter(|_| is_lost || *stage == QuizStage::Open) {
            let _ = first.unchecked_ref::<HtmlElement>().focus();
        }
    });

    let prediction = || {
        let chosen = quiz.chosen.map(|index| quiz.question.options[index].text.as_str()).unwrap_or_default();
        html! { <><span class="qz-stem">{ filled(&quiz.question.stem) }</span><b>{ "Your answer: " }</b>{ filled(chosen) }</> }
    };
    let (status, controls) = match &quiz.stage {
        QuizStage::Preparing => {
            ("Looking at your cluster…".into(), html! { <progress aria-label="Preparing a question" /> })
        }
        QuizStage::Open => (Html::default(), form(&lab, quiz)),
        &QuizStage::Watching(end) => (prediction(), button(&lab, "Skip to the result", true, move |lab| lab.seek(end))),
        QuizStage::Performing(action) => {
            let label = format!("Now {}", fault_label(&snapshot.view, action));
            let action = action.clone();
            let perform = button(&lab, &label, false, move |lab| lab.act_or_notify(&action));
            (
                prediction(),
                html! { <><small>{ "This changes your real cluster." }</small>{ perform }{ button(&lab, "Skip", true, Lab::quiz_me) }</> },
            )
        }
        QuizStage::Observing => (
            prediction(),
            html! { <><small>{ "Waiting for the cluster's events" }</small><progress aria-label="Waiting for the cluster" /></> },
        ),
        QuizStage::Judged => (verdict(quiz), onwards(&lab, quiz)),
        QuizStage::Void(why) => (filled(why), button(&lab, "Next question", true, Lab::quiz_me)),
        QuizStage::HiddenFault if is_solved => (mystery::verdict(&lab, snapshot), onwards(&lab, quiz)),
        QuizStage::HiddenFault => (Html::default(), html! { <mystery::Guess snapshot={snapshot.clone()} /> }),
    };

    let is_playing = matches!(quiz.stage, QuizStage::Watching(_) | QuizStage::Observing);
    let (right, answered) = quiz.score;
    let subject = match () {
        () if quiz.is_copy => "This is a copy. Your own cluster is unchanged".into(),
        () if quiz.is_held => "The map is held for this question, while the cluster runs on".into(),
        () if quiz.stage == QuizStage::Open && snapshot.live.is_none() => {
            format!("A question about your cluster, at {}", pace::tenths(quiz.at.as_ms()))
        }
        () => "A question about your cluster".to_owned(),
    };
    let end = move |_| {
        lab.end_quiz();
        gloo::utils::document()
            .get_element_by_id("quiz-me")
            .iter()
            .for_each(|it| drop(it.unchecked_ref::<HtmlElement>().focus()));
    };
    html! {
        <section class={classes!("qz-panel", is_playing.then_some("is-playing"))} aria-label="Quiz" ref={panel}>
            <small>{ subject }if answered > 0 { { format!(" · {right} of {answered} correct") } }</small>
            <p role="status">{ status }</p>
            <div class="qz-controls">{ controls }</div>
            <button class="ui-icon" aria-label="End the quiz" title="End the quiz" onclick={end}><Glyph name="x" /></button>
        </section>
    }
}

/// Brings the row of `partition` or else the quorum into view, once the map has made room for the question.
fn scroll_to(partition: Option<&TopicPartition>) {
    let selector =
        partition.map_or("#cluster [data-node]".into(), |it| format!("#cluster [data-part^='replica:{it}@']"));
    let scroll = move || {
        if let Ok(Some(part)) = gloo::utils::document().query_selector(&selector) {
            let how = ScrollIntoViewOptions::new();
            how.set_block(ScrollLogicalPosition::Nearest);
            part.scroll_into_view_with_scroll_into_view_options(&how);
        }
    };
    gloo::timers::callback::Timeout::new(LAYOUT_MS, scroll).forget();
}

/// Describes a prediction's fault, as in "kill broker 2".
fn fault_label(view: &ClusterView, action: &Action) -> String {
    let (verb, id) = match action {
        Action::Kill { node } => ("kill", node),
        Action::Start { node } => ("start", node),
        other => return action_label(view, other),
    };
    let is_controller = view.nodes.iter().any(|node| node.id == *id && node.kind == NodeKind::Controller);
    format!("{verb} {} {id}", if is_controller { "controller" } else { "broker" })
}

/// Renders a button that ignores the second click of a double click, which was meant for the one that it replaced.
fn button(lab: &Lab, label: &str, is_primary: bool, press: impl Fn(&Lab) + 'static) -> Html {
    let lab = lab.clone();
    let onclick = Callback::from(move |event: MouseEvent| {
        if event.detail() < 2 {
            press(&lab);
        }
    });
    plain_button(label, is_primary, onclick)
}

fn plain_button(label: &str, is_primary: bool, onclick: Callback<MouseEvent>) -> Html {
    html! { <button key={label} type="button" class={classes!("ui-button", is_primary.then_some("is-primary"))} {onclick}>{ label }</button> }
}

fn form(lab: &Lab, quiz: &QuizView) -> Html {
    let options = &quiz.question.options;
    let onpress = Callback::from({
        let lab = lab.clone();
        move |index| lab.choose_answer(index)
    });
    let option = |(index, option): (usize, &AnswerOption)| {
        let is_chosen = quiz.chosen == Some(index);
        html! {
            <label class={classes!(is_chosen.then_some("is-chosen"))}>
                <input type="radio" name="answer" checked={is_chosen} onchange={onpress.reform(move |_| index)} /><span>{ filled(&option.text) }</span>
            </label>
        }
    };
    let selector = |option: &AnswerOption| match quiz.target? {
        Target::Node => option.number.map(node_selector),
        Target::Offset => Some(record_selector(quiz.about.as_ref()?, option.number?)),
    };
    let onsubmit = Callback::from({
        let lab = lab.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            lab.lock_in_answer();
        }
    });
    html! {
        <form aria-label="Question" data-kind={quiz.question.name.clone()} {onsubmit}>
            <p id="quiz-stem">{ filled(&quiz.question.stem) }</p>
            <div class="dr-options" role="radiogroup" aria-labelledby="quiz-stem">{ for options.iter().enumerate().map(option) }</div>
            <button class="ui-button is-primary" disabled={quiz.chosen.is_none()}>{ "Lock in" }</button>
            <Pressable selectors={Vec::from_iter(options.iter().map(selector))} chosen={quiz.chosen} onpress={onpress.clone()} />
        </form>
    }
}

fn verdict(quiz: &QuizView) -> Html {
    let options = &quiz.question.options;
    let (Some(chosen), Some(right)) = (quiz.chosen.map(|it| &options[it]), options.iter().find(|it| it.right)) else {
        return Html::default();
    };
    html! {
        <>
            <span class="qz-stem">{ filled(&quiz.question.stem) }</span>
            if !chosen.right { <span><b class="is-bad">{ "Not quite. " }</b>{ filled(&chosen.why) }</span> }
            <span><b class="is-good">{ if chosen.right { "Correct: " } else { "The answer: " } }{ filled(&right.text) }{ ". " }</b>{ filled(&right.why) }</span>
        </>
    }
}

/// Renders the ways on from a verdict.
fn onwards(lab: &Lab, quiz: &QuizView) -> Html {
    html! {
        <>
            if let Some((name, title)) = quiz.lesson { <a href={format!("#lesson={name}")}>{ format!("Lesson: {title}") }</a> }
            if quiz.is_copy { { button(lab, "Continue from here", false, Lab::continue_from_copy) } }
            { button(lab, "Next question", true, Lab::quiz_me) }
        </>
    }
}
