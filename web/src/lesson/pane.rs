//! A lesson beside its cluster: where you are, what to do, what is reached, what it meant.

use std::rc::Rc;

use lab_core::goal::Mishap;
use lab_lessons::{GoalState, Lesson, Line, Variables};
use web_sys::Element;
use yew::prelude::*;

use super::{
    box_mark,
    list::{CourseLink, NextLesson},
    words::{filled, rich, told},
};
use crate::{
    backend::Step,
    context::use_lab,
    icon::Icon,
    lab::{CourseView, Lab},
    memory::Left,
    quiz::{QuestionForm, Questions},
};

#[derive(Properties, PartialEq)]
pub struct PaneProps {
    pub course: Rc<CourseView>,
}

#[component]
pub fn Pane(props: &PaneProps) -> Html {
    let lab = use_lab();
    let course = &props.course;
    let body = use_node_ref();
    use_top_of(&body, (course.step, course.turned));
    let lesson = lab.lesson();
    let step = lesson.as_ref().and_then(|lesson| lesson.steps.get(course.step));
    let (Some(lesson), Some(step)) = (&lesson, step) else { return Html::default() };
    let key = format!("step.{}", step.name);
    let variables = &course.variables;
    let back = {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.back_to_my_run())
    };
    let again = {
        let name = lesson.name.clone();
        Callback::from(move |_: MouseEvent| begin_again(&name))
    };
    html! {
        <aside class={classes!("lesson", "course", course.boss.then_some("incident"))} aria-label="Lesson">
            <div class="body" ref={body}>
                { place(course) }
                if course.showing {
                    <section class="showing" role="status">
                        <p>{ if course.turned { "This is the same seed with the other setting. Your own run waits where you left it." } else { "You are watching the answer on a branch of its own. Your run waits where you left it." } }</p>
                        if course.turned { { for told(lesson.words.paragraphs("turn"), variables).map(|p| html! { <p class="text">{ p }</p> }) } }
                        if course.turned { { mishaps(course) }{ watch(&lab, lesson) } }
                        <button class="btn" onclick={back}>{ "Back to my run" }</button>
                    </section>
                }
                <h2 class="step">{ rich(lesson.words.heading(&key), variables) }</h2>
                { for told(lesson.words.paragraphs(&key), variables).map(|p| html! { <p class="text">{ p }</p> }) }
                if lab.is_live() { <p class="small dim" style="margin-top:8px">{ "These are real processes, in real time: where a text says Play, only wait." }</p> }
                if !course.offers.is_empty() { <p class="offers">{ for course.offers.iter().map(|(label, lines)| offer(&lab, label, lines)) }</p> }
                if let Some(asked) = &course.asked { <QuestionForm asked={asked.clone()} /> }
                <section class="goals">
                    <h2>{ "Goals" }</h2>
                    <Goals goals={course.goals.clone()} labels={course.goals.iter().map(|g| variables.fill(lesson.words.heading(&format!("goal.{}", g.name)))).collect::<Vec<_>>()} />
                    if !course.hints.is_empty() {
                        <ol class="hints" aria-label="Hints">{ for course.hints.iter().map(|hint| html! { <li>{ filled(hint) }</li> }) }</ol>
                        if let Some(lines) = &course.help { { offer(&lab, "Do it for me", lines) } }
                    }
                </section>
                // What one has reached is not true of a run with another setting.
                if course.passed && !(course.showing && course.turned) {
                    <section class="passed">
                        <h2 role="status"><Icon name="check" />{ rich(lesson.words.heading("done"), variables) }</h2>
                        { for told(lesson.words.paragraphs("done"), variables).map(|p| html! { <p class="text">{ p }</p> }) }
                        // A lesson's steps may order more than its goals need: nobody is told off for following them.
                        if let Some((did, enough)) = course.acts.filter(|(did, enough)| course.boss || did <= enough && is_one_act_a_button(lesson)) { <p class={(!course.boss).then_some("small dim")}>{ if course.boss { credit(did, lesson) } else { par(did, enough) } }</p> }
                        if lesson.turn.is_some() && !course.showing && !lab.is_live() { { turn(&lab, lesson, variables) } }
                        <Questions questions={course.questions.clone()} asked={course.asked.as_ref().map(|asked| asked.name.clone())} />
                    </section>
                }
                <p style="margin-top:12px">
                    if !lab.is_live() {
                        <button class="btn low quiet" onclick={again}>{ "Begin this lesson again" }</button>
                    }
                    <CourseLink />
                </p>
                { more(lesson, variables, lab.is_live()) }
            </div>
            { foot(&lab, course) }
        </aside>
    }
}

/// A new step, and a run with another setting, is read from its beginning, whichever part of the page scrolls.
#[hook]
fn use_top_of(body: &NodeRef, place: (usize, bool)) {
    let body = body.clone();
    use_effect_with(place, move |_| {
        let mut around = body.cast::<Element>();
        while let Some(element) = around {
            element.set_scroll_top(0);
            around = element.parent_element();
        }
    });
}

/// The other run stands at its end, and what differs may be over by then.
fn watch(lab: &Lab, lesson: &Lesson) -> Html {
    let (lab, begin) = (lab.clone(), lesson.begins_at);
    let onclick = Callback::from(move |_: MouseEvent| {
        lab.seek(begin);
        lab.play(true);
    });
    html! { <button class="btn" style="margin-right:8px" {onclick}>{ "Watch it from the beginning" }</button> }
}

/// What went wrong in both runs: those records may long have left the strips.
fn mishaps(course: &CourseView) -> Html {
    let line = |(is_done_again, what)| {
        let count = |all: &[Mishap]| all.iter().filter(|mishap| mishap.is_done_again == is_done_again).count();
        let (here, own) = (count(&course.mishaps), count(&course.own_mishaps));
        html! { if here + own > 0 { <p class="text"><b>{ format!("Records {what}: {here} here, {own} in your run.") }</b></p> } }
    };
    [(false, "not done"), (true, "done twice")].into_iter().map(line).collect()
}

/// Where one is in the course.
fn place(course: &CourseView) -> Html {
    if course.boss {
        return html! {
            <>
                <p class="over">{ format!("Incident, {}", course.module) }</p>
                <h1>{ &course.title }</h1>
            </>
        };
    }
    let dot = |i| {
        if i == course.step {
            "now"
        } else if i < course.step {
            "past"
        } else {
            ""
        }
    };
    html! {
        <>
            <p class="over">{ format!("Lesson {}, step {} of {}", course.number, course.step + 1, course.steps) }</p>
            <h1>{ &course.title }</h1>
            <div class="dots" aria-hidden="true">{ for (0..course.steps).map(|i| html! { <i key={i} class={dot(i)}></i> }) }</div>
        </>
    }
}

/// Forgets where one is, so that the page loads the lesson from its beginning.
fn begin_again(lesson: &str) {
    Left::forget(lesson);
    if let Some(window) = web_sys::window() {
        let _ = window.location().reload();
    }
}

/// A button that does what the lesson offers.
fn offer(lab: &Lab, label: &str, lines: &Result<Vec<Line>, String>) -> Html {
    let (lab, lines) = (lab.clone(), lines.clone());
    let onclick = Callback::from(move |_: MouseEvent| match &lines {
        Ok(lines) => lines.iter().for_each(|line| match line {
            Line::Act(action) => lab.wish(action),
            Line::Step(events) => (0..*events).for_each(|_| lab.step(Step::Next)),
            _ => {}
        }),
        Err(why) => lab.say(why.clone()),
    });
    html! { <button key={label.to_owned()} class="btn" {onclick}>{ label }</button> }
}

/// How much somebody did, beside what is enough.
fn par(did: usize, enough: usize) -> String {
    let times = |n: usize| if n == 1 { "one act".to_owned() } else { format!("{n} acts") };
    if did <= enough {
        format!("You did it with {}: nobody needs fewer.", times(did))
    } else {
        format!("You did it with {}. The goals can be reached with {}.", times(did), times(enough))
    }
}

/// Where one button is several acts, their number tells nobody anything.
fn is_one_act_a_button(lesson: &Lesson) -> bool {
    !lesson.steps.iter().flat_map(|step| &step.offer).any(|offer| offer.contains(';'))
}

/// Whether an incident was solved in so few acts that its module counts as known.
fn credit(did: usize, lesson: &Lesson) -> String {
    let (most, module) = (lesson.most_acts(), &lesson.module);
    if did <= most {
        format!("{} You have tested out of the module {module}.", par(did, lesson.par()))
    } else {
        format!(
            "{} Up to {most} show that you know the module {module}. Begin again: the next incident is another one.",
            par(did, lesson.par())
        )
    }
}

/// The same cluster with another value of one setting.
fn turn(lab: &Lab, lesson: &Lesson, variables: &Variables) -> Html {
    let lab = lab.clone();
    let onclick = Callback::from(move |_: MouseEvent| lab.turn());
    html! {
        <section class="turn">
            <h2>{ rich(lesson.words.heading("turn"), variables) }</h2>
            { for told(lesson.words.paragraphs("turn"), variables).map(|p| html! { <p class="text">{ p }</p> }) }
            <button class="btn" {onclick}>{ "Run it again with " }<code>{ lesson.turn.clone() }</code></button>
        </section>
    }
}

/// What is different outside of the lesson, and where it comes from.
fn more(lesson: &Lesson, variables: &Variables, is_live: bool) -> Html {
    html! {
        <section class="aside">
            { for ["simplified", "for-real"].iter().filter(|key| lesson.words.has(key)).map(|key| html! {
                <details key={*key}><summary>{ lesson.words.heading(key) }</summary>
                    { for told(lesson.words.paragraphs(key), variables).map(|p| html! { <p>{ p }</p> }) }
                    if *key == "for-real" && lesson.native && !is_live {
                        <p><a href={format!("#live&lesson={}", lesson.name)}>{ "This lesson on the running cluster" }</a></p>
                    }
                </details>
            }) }
            <details><summary>{ "Sources" }</summary><ul class="plain">{ for lesson.sources.iter().map(|s| html! { <li>{ s }</li> }) }</ul></details>
        </section>
    }
}

fn foot(lab: &Lab, course: &CourseView) -> Html {
    let last = course.step + 1 == course.steps;
    let go = |to: usize| {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.go_to_step(to))
    };
    let hint = {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.hint())
    };
    html! {
        <div class="foot">
            if last && course.passed { <NextLesson number={course.number} /> }
            if !last { <button class={classes!("btn", "tall", course.step_done.then_some("main"))} onclick={go(course.step + 1)}>{ if course.step_done { "Next step" } else { "Skip step" } }</button> }
            if course.step > 0 { <button class="btn quiet tall" onclick={go(course.step - 1)}>{ "Back" }</button> }
            if !course.passed && !course.boss { <button class="btn quiet tall" data-press="Hint" onclick={hint}>{ "Hint" }</button> }
            <span class="small dim push" role="status">{ if course.goals.iter().any(|goal| goal.broken && !goal.met) { "a goal is missed" } else if !last && course.step_done { "done" } else if last && !course.passed && !course.boss { "not every goal is met yet" } else { "" } }</span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct GoalsProps {
    goals: Vec<GoalState>,
    labels: Vec<String>,
}

#[component]
fn Goals(props: &GoalsProps) -> Html {
    html! {
        <ul class="steps" aria-label="Goals">
            { for props.goals.iter().zip(&props.labels).map(|(goal, label)| html! {
                <li key={goal.name.clone()} data-met={if goal.met { "true" } else { "false" }}>
                    { if goal.broken { out_of_reach() } else { box_mark(goal.met) } }
                    <span>
                        { filled(label) }
                        if goal.broken { <b class="warn">{ " Not in this run any more: go back in time to before it happened, or begin again." }</b> }
                        else { <span class="hide">{ if goal.met { ", met" } else { ", not yet" } }</span> }
                    </span>
                </li>
            }) }
        </ul>
    }
}

fn out_of_reach() -> Html {
    html! { <svg class="box" viewBox="0 0 18 18" aria-hidden="true"><rect x="1" y="1" width="16" height="16" rx="4" fill="var(--warn)" /><path d="m5.5 5.5 7 7m0-7-7 7" stroke="var(--panel)" stroke-width="2" /></svg> }
}
