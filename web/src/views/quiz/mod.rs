//! Marked questions: the learner answers, locks in, and reads the verdict. Each kind of answer has its own component, and
//! a [`Layout`] fits it to its place. Lessons use [`QuestionForm`]. "Quiz me" and interviews put a [`QuestionPanel`] on a
//! [`QuestionScreen`].

mod aftermath;
mod cause;
mod choices;
mod cluster;
mod hidden_fault;
mod number;
mod offered;
mod order;
mod panel;
mod screen;
mod stage;
mod terms;
mod verdict;
mod watching;
mod words;

pub(crate) use cluster::ClusterQuiz;
use lab_lessons::questions::{quiz::Question, reply::Kind};
pub(crate) use offered::Questions;
pub(crate) use panel::{QuestionPanel, button};
pub(crate) use screen::{QuestionScreen, Stage};
pub(crate) use verdict::step_status;
use yew::prelude::*;

use crate::{
    base::{
        dom,
        handlers::{handler, on_submit},
        icon::Glyph,
    },
    state::{
        context::{use_choose, use_lab},
        lab::{ActiveQuestion, Lab, Phase, QuestionCommand},
        ui::UiAction,
    },
    views::widgets::markdown::formatted,
};

/// The place of the panel.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// A lesson's text.
    Pane,
    /// Below the text of a directed step.
    Step,
    /// The panel of "Quiz me" and of interviews.
    Panel,
}

impl Layout {
    /// Whether there is no space to explain each option. The verdict then stands in a live region of its own.
    fn is_compact(self) -> bool {
        self != Self::Pane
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

/// A lesson's question. The lesson's main button locks the answer in, and keeps the focus from step to step.
#[component]
pub(crate) fn QuestionForm(props: &QuestionFormProps) -> Html {
    let lab = use_lab();
    let active = &props.active;
    let layout = props.layout;
    use_subject(active);
    let focus = use_focus_soon();

    let question = match &active.question {
        Ok(question) => question,
        Err(waits) => return html! { <offered::Waiting name={active.name.clone()} waits={waits.clone()} {focus} /> },
    };
    if layout == Layout::Pane && active.is_watching() {
        return watching::watching(active, question);
    }

    let is_locked = !active.is_open();
    let class = if layout == Layout::Step { "dr-question" } else { "question" };
    let answer = AnswerProps { active: active.clone(), question: question.clone(), layout };
    html! {
        <form class={classes!(class, is_locked.then_some("is-locked"))} aria-label="Question" data-kind={active.name.clone()} onsubmit={lock_in(&lab)}>
            if layout == Layout::Step { { beats(active.phase) } }
            // The verdict goes on top, because the explanations below would push it out of view.
            if is_locked && !layout.is_compact() { { verdict::heading(&answer) } }
            { fields(answer) }
            if is_locked { { source(question) } }
            // Lets Enter submit the form.
            <button hidden=true />
        </form>
    }
}

fn lock_in(lab: &Lab) -> Callback<SubmitEvent> {
    on_submit(lab, |lab| lab.send(QuestionCommand::LockIn))
}

/// Returns the handler of a main button. It ignores the second click of a double click, because the first has already
/// given the button another action.
pub(crate) fn on_press(lab: &Lab, press: impl Fn(&Lab) + 'static) -> Callback<MouseEvent> {
    handler(lab, move |lab, event: MouseEvent| {
        if event.detail() < 2 {
            press(lab);
        }
    })
}

fn source(question: &Question) -> Html {
    html! { if let Some(source) = &question.source { <details class="small dim"><summary>{ "Source" }</summary>{ source }</details> } }
}

/// Renders the question's text and the controls that answer it.
fn fields(answer: AnswerProps) -> Html {
    let AnswerProps { active, question, layout } = &answer;
    let is_later = !question.reveal.actions.is_empty() && active.is_open() && *layout == Layout::Pane;
    let text = html! {
        <>
            <legend id="quiz-stem">{ if *layout == Layout::Panel { verdict::stem(question) } else { formatted(&question.stem) } }</legend>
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

    let role =
        (*layout == Layout::Panel && matches!(question.kind, Kind::One | Kind::Stage) && !active.is_hidden_fault())
            .then_some("radiogroup");
    // A lesson's main button leads to the question.
    let tabindex = (*layout != Layout::Panel && active.is_open()).then_some("-1");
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

/// A hook that enlarges, in the cluster diagram, the partition that the quiz question mentions, if any.
#[hook]
fn use_subject(active: &ActiveQuestion) {
    let choose = use_choose();
    use_effect_with((active.about.clone(), active.name.clone(), active.of), move |(about, ..)| {
        if let Some(partition) = about {
            choose.dispatch(UiAction::Large(partition.clone()));
        }
    });
}

/// A hook that returns a callback for moving the keyboard focus. The callback takes a CSS selector, and focuses the
/// matching element after the next render, so the element need not exist yet.
#[hook]
fn use_focus_soon() -> Callback<String> {
    let (requested, anew) = (use_mut_ref(|| None::<String>), use_force_update());
    let selector = requested.clone();
    use_effect(move || selector.take().iter().for_each(|selector| dom::focus(selector)));
    Callback::from(move |selector| {
        requested.replace(Some(selector));
        anew.force_update();
    })
}
