//! "Do it for real": a lesson's exercise, as a note in the summary and as a dialog with commands to copy.

use gloo::timers::callback::Timeout;
use lab_lessons::exercise::{self, Exercise};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::{use_choose, use_lab},
        ui::{Dialog, UiAction},
    },
    views::widgets::text::filled,
};

pub(crate) const TITLE: &str = "Do it for real";
/// How long the status message, such as "Copied.", stays visible after the user presses a copy button.
const STATUS_MS: u32 = 4000;

pub(super) fn of(lesson: &str) -> Option<Exercise> {
    Exercise::parse(lesson, exercise::text(lesson)?).ok()
}

/// Renders the goal of the current lesson's hands-on exercise, and the button that opens its shell commands in a
/// dialog.
#[component]
pub(super) fn ExerciseNote() -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let Some(exercise) = lab.lesson().and_then(|lesson| of(&lesson.name)) else { return Html::default() };
    let onclick = Callback::from(move |_| choose.dispatch(UiAction::Dialog(Some(Dialog::Exercise))));
    html! {
        <>
            <p>{ filled(&exercise.goal) }</p>
            <p><button class="ui-button" aria-haspopup="dialog" {onclick}>{ "Show the commands" }</button></p>
        </>
    }
}

/// Renders the contents of the dialog for a lesson's hands-on exercise, which the learner does in their own terminal.
/// It shows the goal, then each step's instruction, shell command and expected result.
#[component]
pub(crate) fn ExerciseSteps() -> Html {
    let lab = use_lab();
    let Some(exercise) = lab.lesson().and_then(|lesson| of(&lesson.name)) else { return Html::default() };
    html! {
        <div class="ex-exercise">
            <p class="ex-goal">{ filled(&exercise.goal) }</p>
            <p>{ filled("Paste the commands into one terminal, in order. They need only `kafka-lab` and a POSIX shell, such as bash or zsh. They use a separate practice cluster, so your other clusters are not affected.") }</p>
            <ol>
                { for (1..).zip(&exercise.steps).map(|(number, step): (usize, _)| html! {
                    <li>
                        <p>{ filled(&step.text) }</p>
                        <Command text={step.run.clone()} {number} />
                        if let Some(expect) = &step.expect { <p class="ex-expect"><b>{ "Observe: " }</b>{ filled(expect) }</p> }
                    </li>
                }) }
            </ol>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct CommandProps {
    text: AttrValue,
    number: usize,
}

#[component]
fn Command(props: &CommandProps) -> Html {
    let is_copied = use_state_eq(|| None::<bool>);
    let onclick = Callback::from({
        let (is_copied, text) = (is_copied.setter(), props.text.clone());
        move |_: MouseEvent| {
            let (is_copied, text) = (is_copied.clone(), text.clone());
            spawn_local(async move {
                // Outside a secure context, `navigator.clipboard` is undefined.
                let clipboard = gloo::utils::window().navigator().clipboard();
                is_copied
                    .set(Some(!clipboard.is_undefined() && JsFuture::from(clipboard.write_text(&text)).await.is_ok()));
                Timeout::new(STATUS_MS, move || is_copied.set(None)).forget();
            });
        }
    });
    let (glyph, status) = match *is_copied {
        None => ("copy", ""),
        Some(true) => ("done", "Copied."),
        Some(false) => ("copy", "The browser blocked copying. Select the text instead."),
    };
    // Each word is one box, so that a line breaks at a space and not at the hyphen of an option.
    let words =
        props.text.split(' ').enumerate().map(|(i, word)| html! { <>if i > 0 { { " " } }<span>{ word }</span></> });
    html! {
        <>
            <div class="ex-command">
                <code>{ for words }</code>
                <button class="ui-icon" aria-label={format!("Copy command {}", props.number)} {onclick}><Glyph name={glyph} /></button>
            </div>
            <p role="status" class={classes!((*is_copied != Some(false)).then_some("hide"))}>{ status }</p>
        </>
    }
}
