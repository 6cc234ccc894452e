//! "Do it for real": a lesson's exercise, as a note in the summary and as a dialog with commands to copy.

use lab_lessons::format::exercise::{self, Exercise};
use yew::prelude::*;

use crate::{
    state::{
        context::{chooses, use_choose, use_lab},
        ui::{Dialog, UiAction},
    },
    views::widgets::{command::Command, text::filled},
};

pub(crate) const TITLE: &str = "Do it for real";

pub(super) fn of(lesson: &str) -> Option<Exercise> {
    Exercise::parse(lesson, exercise::text(lesson)?).ok()
}

/// Renders the goal of the current lesson's hands-on exercise, and the button that opens its shell commands in a
/// dialog.
#[component]
pub(super) fn ExerciseNote() -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let Some(exercise) = lab.lesson().and_then(|lesson| of(&lesson.name)) else { return Html::default() };
    let onclick = chooses(&choose, UiAction::Dialog(Some(Dialog::Exercise)));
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
    let needs = if exercise.needs_kafka() {
        format!("`kafka-lab`, a POSIX shell such as bash or zsh, and Apache Kafka. {}", exercise::GET_KAFKA)
    } else if exercise.needs_python() {
        format!("`kafka-lab`, a POSIX shell such as bash or zsh, and Python. {}", exercise::GET_PYTHON)
    } else {
        "only `kafka-lab` and a POSIX shell, such as bash or zsh.".into()
    };
    let introduction = format!(
        "Paste the commands into one terminal, in order. They need {needs} The commands use disposable clusters, so \
         your other clusters are not affected."
    );
    html! {
        <div class="ex-exercise">
            <p class="ex-goal">{ filled(&exercise.goal) }</p>
            <p>{ filled(&introduction) }</p>
            <ol>
                { for (1..).zip(&exercise.steps).map(|(number, step): (usize, _)| html! {
                    <li>
                        <p>{ filled(&step.text) }</p>
                        <Command text={step.run.clone()} label={format!("Copy command {number}")} />
                        if let Some(expect) = &step.expect { <p class="ex-expect"><b>{ "Observe: " }</b>{ filled(expect) }</p> }
                    </li>
                }) }
            </ol>
        </div>
    }
}
