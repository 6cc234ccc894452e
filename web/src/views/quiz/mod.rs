//! The panel of every marked question: the learner answers, locks in, and reads the verdict. Each kind of answer has its
//! own component, and a [`Layout`] fits the panel to its place.

mod cause;
mod choices;
mod cluster;
mod hidden_fault;
mod number;
mod offered;
mod order;
mod stage;
mod verdict;
mod watching;
mod words;

pub(crate) use cluster::ClusterQuestion;
use lab_lessons::{Kind, quiz::Question};
pub use offered::Questions;
pub(crate) use verdict::status;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::{use_choose, use_lab},
        lab::{ActiveQuestion, Phase},
        ui::UiAction,
    },
    views::widgets::markdown::formatted,
};

/// The time in which the map adapts to a new height.
const LAYOUT_MS: u32 = 100;

/// The place of the panel.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// An interview's card, which also asks whether the learner is sure.
    Card { sure: Option<bool> },
    /// A lesson's text.
    Pane,
    /// Below the text of a directed step.
    Step,
    /// The strip below the map.
    Strip,
}

impl Layout {
    /// Whether there is no space to explain each option. The page then shows [`status`] in a live region of its own.
    fn is_compact(self) -> bool {
        matches!(self, Self::Step | Self::Strip)
    }

    /// Whether the lesson's main button locks the answer in. That button keeps the focus from step to step.
    fn is_in_lesson(self) -> bool {
        matches!(self, Self::Pane | Self::Step)
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct QuestionFormProps {
    pub active: ActiveQuestion,
    pub layout: Layout,
}

/// The props of the components that take an answer, such as a choice, a number or an ordering.
#[derive(Clone, Properties, PartialEq)]
struct AnswerProps {
    active: ActiveQuestion,
    question: Question,
    layout: Layout,
}

#[component]
pub(crate) fn QuestionForm(props: &QuestionFormProps) -> Html {
    let lab = use_lab();
    let active = &props.active;
    let layout = props.layout;
    let sure = if let Layout::Card { sure } = layout { Some(sure) } else { None };
    let next = use_node_ref();
    use_focus_after(active.is_judged() && sure.is_some(), &next);
    use_subject(active);
    let lock_in = use_scroll_to_lock_in(active);
    let focus = use_focus_soon();

    let question = match &active.question {
        Ok(question) => question,
        Err(waits) => return html! { <offered::Waiting name={active.name.clone()} waits={waits.clone()} {focus} /> },
    };
    let is_locked = !active.is_open();
    match layout {
        Layout::Strip if is_locked => return Html::default(),
        Layout::Card { .. } | Layout::Pane if active.is_watching() => {
            return watching::watching(active, question, layout.is_in_lesson());
        }
        _ => {}
    }

    let onsubmit = Callback::from(move |event: SubmitEvent| {
        event.prevent_default();
        lab.lock_in();
    });
    let (class, button_class) = match layout {
        Layout::Card { .. } | Layout::Pane => ("question", "btn main"),
        Layout::Step => ("dr-question", ""),
        Layout::Strip => ("qz-question", "ui-button is-primary"),
    };
    let name = if active.is_hidden_fault() { "What is broken?" } else { "Question" };
    let is_writing = question.kind == Kind::Words && !active.draft.is_submitted;
    let answer = AnswerProps { active: active.clone(), question: question.clone(), layout };
    html! {
        <form class={classes!(class, is_locked.then_some("is-locked"))} aria-label={name} data-kind={active.name.clone()} {onsubmit}>
            if layout == Layout::Step { { beats(active.phase) } }
            // The verdict goes on top, because the explanations below would push it out of view.
            if is_locked && !layout.is_compact() { { verdict::heading(&answer, next) } }
            { fields(answer) }
            if let Some(source) = question.source.as_ref().filter(|_| is_locked) { <details class="small dim"><summary>{ "Source" }</summary>{ source }</details> }
            if let Some(cause) = active.cause.as_ref().filter(|_| sure.is_some()) { <cause::Cause key={active.name.clone()} question={cause.clone()} /> }
            if let Some(sure) = sure { <Sure {sure} locked={is_locked} /> }
            if layout.is_in_lesson() {
                // Lets Enter submit the form.
                <button hidden=true />
            } else if !is_locked && !is_writing {
                <button ref={lock_in} class={button_class} disabled={!active.is_answered() || sure == Some(None)}>{ "Lock in" }</button>
            }
        </form>
    }
}

/// Renders the question's text and the controls that answer it.
fn fields(answer: AnswerProps) -> Html {
    let AnswerProps { active, question, layout } = &answer;
    let is_later = !question.reveal.actions.is_empty() && active.is_open() && *layout == Layout::Pane;
    let text = html! {
        <>
            <legend id="quiz-stem">{ formatted(&question.stem) }</legend>
            if let Some(instead) = &active.instead { <p class="small dim" style="margin:4px 0 8px">{ &instead.says }</p> }
            if let Some((command, printed)) = &question.output {
                <figure class="printed" tabindex="0" role="group" aria-label="Output"><code>{ format!("$ {command}") }</code><pre>{ for printed.lines().map(printed_line) }</pre></figure>
                if is_later { <p class="small dim on-stage">{ "The diagram shows the cluster before this command was run." }</p> }
            }
            if let Some(code) = &question.code {
                <figure class="printed" tabindex="0" role="group" aria-label="Program"><pre class="code">{ code }</pre></figure>
            }
            if active.is_open() && active.target.is_some() { <stage::Pressable ..answer.clone() /> }
        </>
    };

    let role = (*layout == Layout::Strip && !active.is_hidden_fault()).then_some("radiogroup");
    // A lesson's main button leads to the question.
    let tabindex = (layout.is_in_lesson() && active.is_open()).then_some("-1");
    let controls = match question.kind {
        _ if active.is_hidden_fault() => {
            let key = u8::from(active.miss.is_some());
            html! { <hidden_fault::Guess {key} ..answer /> }
        }
        Kind::One | Kind::Many | Kind::Stage => html! { <choices::Choices ..answer /> },
        Kind::Number => html! { <number::Number ..answer /> },
        Kind::Order => html! { <order::Order ..answer /> },
        Kind::Words => html! { <words::OwnWords ..answer /> },
    };
    html! { <fieldset class="choices" {role} {tabindex}>{ text }{ controls }</fieldset> }
}

/// Renders the learner's place in the life cycle of a prediction.
fn beats(phase: Phase) -> Html {
    let now = match phase {
        Phase::Open => 0,
        Phase::Locked | Phase::Playing => 1,
        Phase::Judged => 2,
    };
    let beat = |(at, name): (usize, &'static str)| {
        let glyph = ["done", "half", "todo"][(at.cmp(&now) as isize + 1) as usize];
        html! { <li aria-current={(at == now).then_some("step")}><Glyph name={glyph} />{ name }</li> }
    };
    html! { <ol class="dr-beats">{ for ["Predict", "Do it", "Result"].into_iter().enumerate().map(beat) }</ol> }
}

/// Renders one line of a Kafka CLI tool's output. A line of tab-separated fields wraps only between fields, so that a
/// field's name stays with its value.
fn printed_line(line: &str) -> Html {
    if !line.contains('\t') {
        return html! { <span>{ format!("{line}\n") }</span> };
    }
    html! { <span>{ for line.split_inclusive('\t').map(|field| html! { <span>{ field }</span> }) }</span> }
}

/// A hook that scrolls the "Lock in" button into view once the learner selects a single-choice answer, because a long
/// question could hide it. Returns the ref to attach to that button.
#[hook]
fn use_scroll_to_lock_in(active: &ActiveQuestion) -> NodeRef {
    let button = use_node_ref();
    let kind = active.question.as_ref().map(|question| question.kind);
    let chosen = kind.is_ok_and(|kind| matches!(kind, Kind::One | Kind::Stage) && active.draft.reply(kind).is_some());
    use_effect_with((chosen, button.clone()), |(chosen, button)| {
        // Do not scroll the options away from a keyboard user, who reaches the button with Tab.
        let by_keys = || matches!(gloo::utils::document().query_selector("form :focus-visible"), Ok(Some(_)));
        if let Some(button) = button.cast::<HtmlElement>().filter(|_| *chosen && !by_keys()) {
            reveal(&button);
        }
    });
    button
}

/// A hook that focuses `next` and scrolls it into view once the verdict appears (`locked`). Submitting
/// removes the "Lock in" button, so the keyboard focus would otherwise be lost.
#[hook]
fn use_focus_after(locked: bool, next: &NodeRef) {
    let next = next.clone();
    use_effect_with(locked, move |locked| {
        if let Some(next) = next.cast::<HtmlElement>().filter(|_| *locked) {
            let _ = next.focus();
            next.scroll_into_view_with_bool(false);
        }
    });
}

/// A hook that enlarges, in the cluster diagram, the partition that the quiz question mentions, if any.
#[hook]
fn use_subject(active: &ActiveQuestion) {
    let choose = use_choose();
    use_effect_with((active.about.clone(), active.name.clone(), active.of), move |(about, ..)| {
        if let Some(partition) = about {
            choose.dispatch(UiAction::Large(partition.clone()));
        }
    });

    // The map shares the window with a generated question, so its subject may be out of view.
    let part = match (active.application, &active.group, &active.about) {
        (Some(id), ..) if active.target.is_none() => format!("data-node='{id}'"),
        (_, Some(group), _) if active.target.is_none() => format!("data-part='group:{group}'"),
        (.., Some(partition)) => format!("data-part^='replica:{partition}@'"),
        _ => "data-node".into(),
    };
    use_effect_with((part, active.is_generated, active.phase), |(part, is_generated, _)| {
        let selector = format!("#cluster [{part}]");
        let scroll = move || gloo::utils::document().query_selector(&selector).iter().flatten().for_each(reveal);
        let timeout = is_generated.then(|| gloo::timers::callback::Timeout::new(LAYOUT_MS, scroll));
        move || drop(timeout)
    });
}

/// Scrolls as little as brings `element` into view.
fn reveal(element: &Element) {
    let how = ScrollIntoViewOptions::new();
    how.set_block(ScrollLogicalPosition::Nearest);
    element.scroll_into_view_with_scroll_into_view_options(&how);
}

/// A hook that returns a callback for moving the keyboard focus. The callback takes a CSS selector, and focuses the
/// matching element after the next render, so the element need not exist yet.
#[hook]
fn use_focus_soon() -> Callback<String> {
    let (requested, anew) = (use_mut_ref(|| None::<String>), use_force_update());
    let selector = requested.clone();
    use_effect(move || {
        let found =
            selector.take().and_then(|selector| web_sys::window()?.document()?.query_selector(&selector).ok()?);
        if let Some(element) = found.and_then(|found| found.dyn_into::<HtmlElement>().ok()) {
            let _ = element.focus();
        }
    });
    Callback::from(move |selector| {
        requested.replace(Some(selector));
        anew.force_update();
    })
}

#[derive(Properties, PartialEq)]
struct SureProps {
    sure: Option<bool>,
    locked: bool,
}

#[component]
fn Sure(props: &SureProps) -> Html {
    let lab = use_lab();
    html! {
        <fieldset class="sure" disabled={props.locked}>
            <legend>{ "How sure are you?" }</legend>
            { for [(true, "Sure"), (false, "Not sure")].into_iter().map(|(value, name)| {
                let lab = lab.clone();
                let onchange = Callback::from(move |_: Event| lab.set_confidence(value));
                html! { <label key={name} class="option"><input type="radio" name="sure" checked={props.sure == Some(value)} {onchange} /><span class="what">{ name }</span></label> }
            }) }
        </fieldset>
    }
}
