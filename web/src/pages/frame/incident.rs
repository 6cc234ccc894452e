//! The task of an incident, which stays in view while its report scrolls: the reply to a move, the goals and the offers.

use lab_lessons::format::model::Lesson;
use yew::prelude::*;

use super::{action::offers, pane::goals, reply::reply};
use crate::{
    state::lab::{Lab, OpenLessonView},
    views::widgets::markdown::formatted,
};

pub(super) fn task(lab: &Lab, lesson: &Lesson, course: &OpenLessonView) -> Html {
    let step = lesson.steps.get(course.step);
    let instruction = step.and_then(|step| lesson.words.label(&step.key(), "instruction"));
    html! {
        <section class="ls-task" aria-label="Task" tabindex="-1">
            { course.scene.reply.as_ref().map(|it| reply(lab, it)) }
            <p>{ instruction.map(|text| formatted(&course.variables.fill_known_sentences(text))) }</p>
            { goals(lesson, course, true) }
            { offers(lab, course) }
        </section>
    }
}
