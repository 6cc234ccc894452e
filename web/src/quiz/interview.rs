//! Interview mode: what shall be asked, question after question with a follow-up each, and what came of it.

use std::{collections::BTreeSet, rc::Rc};

use lab_lessons::{
    LIST,
    interview::{LEVELS, MINUTES, modules},
};
use yew::prelude::*;

use super::QuestionForm;
use crate::{
    context::use_lab,
    lab::{InterviewView, Place},
    memory::{Answer, Memory, use_memory},
};

#[derive(Properties, PartialEq)]
pub struct InterviewProps {
    pub interview: Rc<InterviewView>,
}

#[component]
pub fn InterviewPane(props: &InterviewProps) -> Html {
    let interview = &props.interview;
    let body = match &interview.place {
        Place::Choosing => html! { <Choosing /> },
        Place::Asking { .. } => html! { <Asking interview={interview.clone()} /> },
        Place::Done => html! { <Done answers={interview.answers.clone()} /> },
    };
    html! {
        <aside class="lesson course" aria-label="Lesson">
            if let Some(trouble) = &interview.trouble { <p class="small" role="status">{ trouble }</p> }
            { body }
        </aside>
    }
}

/// Level and topics.
#[component]
fn Choosing() -> Html {
    let lab = use_lab();
    let level = use_state(|| LEVELS[0].0);
    let all = modules();
    let chosen = use_state(|| {
        // Of what somebody has begun to learn, else of everything.
        let taken = Memory::load().lessons;
        let begun = LIST.iter().filter(|lesson| taken.contains_key(lesson.name)).map(|lesson| lesson.module.to_owned());
        let begun: BTreeSet<String> = begun.collect();
        if begun.is_empty() { all.iter().map(|module| (*module).to_owned()).collect() } else { begun }
    });
    let memory = use_memory();
    let minutes = use_state(|| MINUTES[1]);
    let due = memory.due(js_sys::Date::now());
    let onsubmit = {
        let (lab, level, chosen, minutes) = (lab, level.clone(), chosen.clone(), minutes.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            lab.begin_interview(*level, (*chosen).clone(), *minutes);
        })
    };
    html! {
        <form class="question interview" aria-label="Interview" {onsubmit}>
            <div class="body">
                <p class="over">{ "Interview" }</p>
                <h1>{ "What happens next, and why?" }</h1>
                <p class="text">{ "Most questions are about the cluster beside them, and some have a follow-up. Say first how sure you are. Where something happens, you can watch it after the verdict." }</p>
                <fieldset>
                    <legend>{ "Level" }</legend>
                    { for LEVELS.iter().map(|(letter, name)| {
                        let level = level.clone();
                        let checked = *level == *letter;
                        let onchange = Callback::from(move |_: Event| level.set(*letter));
                        html! { <label key={*letter} class="option"><input type="radio" name="level" {checked} {onchange} /><span class="what">{ *name }</span></label> }
                    }) }
                </fieldset>
                <fieldset>
                    <legend>{ "Time" }</legend>
                    { for MINUTES.into_iter().map(|time| {
                        let minutes = minutes.clone();
                        let checked = *minutes == time;
                        let onchange = Callback::from(move |_: Event| minutes.set(time));
                        html! { <label key={time} class="option"><input type="radio" name="minutes" {checked} {onchange} /><span class="what">{ format!("{time} minutes") }</span></label> }
                    }) }
                </fieldset>
                <fieldset>
                    <legend>{ "Topics" }</legend>
                    { for all.iter().map(|module| {
                        let (chosen, name) = (chosen.clone(), (*module).to_owned());
                        let checked = chosen.contains(*module);
                        let onchange = Callback::from(move |_: Event| {
                            let mut next = (*chosen).clone();
                            if !next.remove(&name) {
                                next.insert(name.clone());
                            }
                            chosen.set(next);
                        });
                        html! { <label key={*module} class="option"><input type="checkbox" {checked} {onchange} /><span class="what">{ *module }</span></label> }
                    }) }
                </fieldset>
                if !due.is_empty() { <p class="small dim">{ format!("First what you may have forgotten: {}.", due.keys().cloned().collect::<Vec<_>>().join(", ")) }</p> }
            </div>
            <div class="foot"><button class="btn tall main" disabled={chosen.is_empty()}>{ "Begin" }</button></div>
        </form>
    }
}

#[component]
fn Asking(props: &InterviewProps) -> Html {
    let lab = use_lab();
    let Place::Asking { number, of, topic, concept, has_follow_up, says, asked, sure, showing } =
        &props.interview.place
    else {
        return Html::default();
    };
    let back = {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.back_to_my_run())
    };
    let go_on = {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.go_on())
    };
    let over = asked.locked;
    let next = match (*has_follow_up, number == of) {
        (true, _) => "Follow-up",
        (false, false) => "Next question",
        (false, true) => "See how it went",
    };
    html! {
        <>
            <div class="body">
                <p class="over" role="status">{ format!("Question {number} of {of}{}", if says.is_some() { ", follow-up" } else { "" }) }</p>
                <h1>{ topic }</h1>
                if *showing {
                    <section class="showing" role="status">
                        <p>{ "You are watching the answer on a branch of its own." }</p>
                        <button class="btn" onclick={back}>{ "Back to my run" }</button>
                    </section>
                }
                if let Some(says) = says { <h2 class="step">{ crate::lesson::filled(says) }</h2> }
                <QuestionForm asked={(**asked).clone()} sure={Some(*sure)} />
                if over { <p class="small dim">{ format!("This was about: {concept}.") }</p> }
            </div>
            <div class="foot">
                <button class={classes!("btn", "tall", over.then_some("main"))} onclick={go_on}>{ if over { next } else { "Skip question" } }</button>
            </div>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct DoneProps {
    answers: Vec<Answer>,
}

/// A map of what is known and what is not: no mark.
#[component]
fn Done(props: &DoneProps) -> Html {
    let lab = use_lab();
    let again = Callback::from(move |_: MouseEvent| lab.another_interview());
    let mut concepts: Vec<&String> = props.answers.iter().map(|answer| &answer.concept).collect();
    concepts.sort();
    concepts.dedup();
    let mut rows: Vec<(u32, &String, String, &str, String)> =
        concepts.into_iter().map(|c| skill(c, &props.answers)).collect();
    rows.sort_by_key(|(rank, ..)| *rank);
    html! {
        <>
            <div class="body">
                <p class="over">{ "Interview" }</p>
                <h1 role="status">{ "How it went" }</h1>
                if rows.is_empty() { <p class="text">{ "Nothing was answered." }</p> }
                <ul class="skills" aria-label="Skills">
                    { for rows.iter().map(|(rank, concept, count, says, lesson)| html! {
                        <li key={concept.to_string()} class={if *rank < 2 { "missed" } else { "" }}>
                            <b>{ concept }</b><span class="small dim">{ count }</span>
                            <span class="small">{ *says }{ " " }if *rank < 4 { <a href={format!("#lesson={lesson}")}>{ "to its lesson" }</a> }</span>
                        </li>
                    }) }
                </ul>
                <p class="small dim">{ "Kept in this browser only. What went wrong is asked first the next time, in another cluster; what you knew comes back when you may have forgotten it." }</p>
            </div>
            <div class="foot"><button class="btn tall main" onclick={again}>{ "Once more" }</button></div>
        </>
    }
}

/// Rank (what to look at first), concept, counts, what it means, and the lesson to go to.
fn skill<'a>(concept: &'a String, answers: &[Answer]) -> (u32, &'a String, String, &'static str, String) {
    let of: Vec<&Answer> = answers.iter().filter(|answer| answer.concept == *concept).collect();
    let right = of.iter().filter(|answer| answer.right).count();
    let (rank, says) = match () {
        () if of.iter().any(|a| !a.right && a.sure) => {
            (0, "You were sure, and something was wrong or missing: look at this first.")
        }
        () if right < of.len() => (1, "Something was wrong or missing."),
        () if of.iter().any(|a| !a.sure) => (3, "Right, though you were not sure."),
        () => (4, "Right, and you were sure."),
    };
    let lesson = of.first().map(|answer| answer.lesson.clone()).unwrap_or_default();
    (rank, concept, format!("{right} of {} right", of.len()), says, lesson)
}
