//! The what-if comparison as a table with a column for each run. Both runs are simulated when the table is first shown.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use lab_lessons::{
    format::{fill::Variables, model::Lesson},
    run::what_if::{Measured, WhatIf},
};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::{sends, use_lab},
        lab::LessonCommand,
    },
    views::widgets::markdown::formatted,
};

/// The delay before the page simulates each of the two runs that a lesson's summary compares. Simulating blocks the
/// page, so the delay lets the progress bar update first.
const BEFORE_RUN_MS: u32 = 30;

#[derive(Properties, PartialEq)]
pub(crate) struct WhatIfProps {
    pub variables: Variables,
    /// Which of the two simulation runs compared in the lesson's summary is shown in the diagram: 0 or 1. `None` if the
    /// diagram shows the learner's own run.
    pub watching: Option<usize>,
}

#[component]
pub(crate) fn WhatIfTable(props: &WhatIfProps) -> Html {
    let lab = use_lab();
    let runs = use_state(|| Ok::<Vec<Rc<Measured>>, String>(Vec::new()));
    use_effect_with((runs.as_ref().map(Vec::len).ok(), lab.clone()), {
        let runs = runs.clone();
        move |(measured, lab)| {
            let next = measured.filter(|run| *run < 2).zip(lab.lesson());
            let timer = next.map(|(run, lesson)| {
                Timeout::new(BEFORE_RUN_MS, move || runs.set(measure(&lesson, run, (*runs).clone())))
            });
            move || drop(timer)
        }
    });
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let (words, Some(what_if)) = (&lesson.words, &lesson.what_if) else { return Html::default() };
    let runs = match runs.as_deref() {
        Ok([left, right]) => [left.clone(), right.clone()],
        Ok(done) => {
            return html! { <p role="status"><progress max="2" value={done.len().to_string()} aria-label="Comparison" />{ " Running the comparison…" }</p> };
        }
        Err(why) => return html! { <p role="alert">{ format!("The comparison could not be run: {why}") }</p> },
    };
    let label = |name: &str| props.variables.fill(words.label("what-if", name).unwrap_or_default());
    let watch = |run: usize| {
        let is_shown = props.watching == Some(run);
        let show = LessonCommand::WatchRun { run, session: runs[run].session.clone() };
        let onclick = sends(&lab, if is_shown { LessonCommand::BackToMyRun } else { show });
        let name = format!("Watch {}", label(&what_if.runs[run].name).replace('`', ""));
        html! { <td><button class="ls-watch" aria-label={name} aria-pressed={is_shown.to_string()} {onclick}><Glyph name="play" />{ "Watch" }</button></td> }
    };
    html! {
        <>
            <table class="ls-what-if">
                <caption>{ formatted(&props.variables.fill(words.heading("what-if"))) }</caption>
                <thead><tr><td></td>{ for what_if.runs.iter().map(|run| html! { <th scope="col">{ formatted(&label(&run.name)) }</th> }) }</tr></thead>
                <tbody>
                    { rows(what_if, &runs, label) }
                    <tr><td></td>{ watch(0) }{ watch(1) }</tr>
                </tbody>
            </table>
            { for words.paragraphs("what-if").iter().map(|text| html! { <p class="ls-footnote">{ formatted(&props.variables.fill_known_sentences(text)) }</p> }) }
        </>
    }
}

fn measure(
    lesson: &Lesson,
    run: usize,
    earlier: Result<Vec<Rc<Measured>>, String>,
) -> Result<Vec<Rc<Measured>>, String> {
    let what_if = lesson.what_if.as_ref().ok_or("this lesson has none")?;
    let mut runs = earlier?;
    runs.push(Rc::new(what_if.measure(lesson, run, lesson.seed)?));
    Ok(runs)
}

fn rows(what_if: &WhatIf, runs: &[Rc<Measured>; 2], label: impl Fn(&str) -> String) -> Html {
    let rows = what_if.figures.iter().enumerate().map(|(index, figure)| {
        let cells = [&runs[0].cells[index], &runs[1].cells[index]];
        let cell = |run: usize| {
            let is_better = figure.winner(cells) == Some(run);
            let text = cells[run].text.clone().unwrap_or_else(|| "–".into());
            html! { <td class={is_better.then_some("is-better")}>if is_better { <Glyph name="check" /> }{ text }if is_better { <span class="hide">{ ", better" }</span> }</td> }
        };
        html! { <tr><th scope="row">{ formatted(&label(&figure.name)) }</th>{ cell(0) }{ cell(1) }</tr> }
    });
    rows.collect()
}
