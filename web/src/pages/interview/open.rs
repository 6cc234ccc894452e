//! An open question: the learner answers, reveals the model answer and ticks the key points that they covered.

use std::rc::Rc;

use lab_lessons::interview::answers::Answer;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::{Footer, Unavailable};
use crate::{
    base::{dom, handlers::field_value, hooks::use_heading, icon::Glyph},
    state::{
        context::use_lab,
        lab::{InterviewCommand, InterviewView},
        library::use_answers,
        saved::{self, Outcome},
        typed,
    },
    views::widgets::text::filled,
};

#[derive(Properties, PartialEq)]
pub(super) struct OpenQuestionProps {
    pub id: String,
    pub interview: Rc<InterviewView>,
}

#[component]
pub(super) fn OpenQuestion(OpenQuestionProps { id, interview }: &OpenQuestionProps) -> Html {
    let interview = interview.clone();
    match use_answers().map(|answers| answers.iter().find(|answer| answer.id == *id)) {
        None => html! { <p role="status">{ "Loading the question…" }</p> },
        Some(None) => html! { <Unavailable {interview} /> },
        Some(Some(model)) => html! { <Card {model} {interview} /> },
    }
}

#[derive(Properties, PartialEq)]
struct CardProps {
    model: &'static Answer,
    interview: Rc<InterviewView>,
}

#[component]
fn Card(CardProps { model, interview }: &CardProps) -> Html {
    let lab = use_lab();
    let heading = use_heading();
    let attempt = &interview.attempt;
    let model: &'static Answer = model;
    let (kind, question) = match attempt.second {
        true => ("Follow-up", &model.follow_up.question),
        false => (model.kind.label(), &model.question),
    };

    let text = use_state_eq(|| typed::load(question));
    let given = String::clone(&text);
    let value = given.clone();
    let oninput = move |event: InputEvent| {
        let value = field_value(&event);
        typed::save(question, &value);
        text.set(value);
    };
    let reveal = move |_: MouseEvent| {
        typed::save(question, "");
        lab.send(InterviewCommand::RevealModelAnswer { given: given.trim().to_owned() });
    };

    // A learner who has not seen the key points would leave them unticked, so the main button leads to them first.
    let card = use_node_ref();
    let has_hidden_points = use_state_eq(|| false);
    use_effect_with(attempt.outcome().map(|it| it.score() == 0), {
        let card = card.clone();
        let has_hidden_points = has_hidden_points.setter();
        move |is_unticked| has_hidden_points.set(*is_unticked == Some(true) && hidden_points(&card).is_some())
    });
    let show_points = {
        let card = card.clone();
        let has_hidden_points = has_hidden_points.setter();
        move |_: MouseEvent| {
            hidden_points(&card).iter().for_each(dom::reveal_element);
            has_hidden_points.set(false);
        }
    };
    let instead = has_hidden_points.then(|| {
        html! { <button type="button" class="ui-button is-primary" onclick={show_points}>{ "Go to the key points" }</button> }
    });
    html! {
        <article class="ui-card iv-card iv-open" aria-label="Open question" ref={card}>
            <span class="ui-label">{ format!("{kind} · {}", model.module) }</span>
            if attempt.second { <p class="iv-note">{ "You were asked: " }{ filled(&model.question) }</p> }
            <h1 ref={heading} tabindex="-1" class={classes!((question.len() > 60).then_some("is-long"))}>{ filled(question) }</h1>
            if let Some(outcome) = attempt.outcome() {
                <Comparison {model} outcome={outcome.clone()} />
            } else {
                <label class="iv-field">
                    <span class="ui-label">{ "Your answer" }</span>
                    <textarea {value} {oninput} rows="6" maxlength="2000" aria-describedby="iv-advice" />
                </label>
                <p class="iv-note" id="iv-advice">{ "Say your answer aloud, as you would in an interview, or type it. Then compare it with the model answer." }</p>
            }
            <Footer attempt={attempt.clone()} follow_up={model.follow_up.question.clone()} {instead}>
                <button type="button" class="ui-button is-primary" onclick={reveal}>{ if interview.offers_cluster_question { "Test it on the cluster" } else { "Show the model answer" } }</button>
            </Footer>
        </article>
    }
}

/// Returns the scored key points of `card`, if they reach below the top of its footer.
fn hidden_points(card: &NodeRef) -> Option<Element> {
    let part = |selector| card.cast::<Element>()?.query_selector(selector).ok()?;
    let points = part(".iv-points")?;
    let footer = part(".iv-footer")?;
    (points.get_bounding_client_rect().bottom() > footer.get_bounding_client_rect().top()).then_some(points)
}

#[derive(Properties, PartialEq)]
struct ComparisonProps {
    model: &'static Answer,
    outcome: Outcome,
}

#[component]
fn Comparison(ComparisonProps { model, outcome }: &ComparisonProps) -> Html {
    let (lab, answer, points) = (use_lab(), use_node_ref(), use_node_ref());
    // Focus the model answer, because the button that revealed it is gone. The key points get the space below it.
    use_effect_with((answer.clone(), points.clone()), |(answer, points)| {
        points.cast::<Element>().iter().for_each(dom::reveal_element);
        if let Some(answer) = answer.cast::<HtmlElement>() {
            dom::reveal_element(&answer);
            drop(answer.focus());
        }
    });
    let missed = use_memo(model.id.clone(), |id| saved::load().missed_points(id).to_vec());
    let point = |(index, (text, is_covered)): (usize, &(String, bool))| {
        let lab = lab.clone();
        html! {
            <label>
                <input type="checkbox" checked={*is_covered} onchange={move |_| lab.send(InterviewCommand::ToggleKeyPoint(index))} />
                <span>{ filled(if text.is_empty() { "Yes, I made this point" } else { text }) }if missed.contains(text) { <small>{ " Missed last time" }</small> }</span>
            </label>
        }
    };
    html! {
        <>
            { given(outcome) }
            <section class="iv-model" aria-label="Model answer" ref={answer} tabindex="-1">
                <h2 class="ui-label"><Glyph name="talk" />{ "Model answer" }</h2>
                { for outcome.expected.iter().map(|text| html! { <p>{ filled(text) }</p> }) }
            </section>
            <fieldset class="iv-points" ref={points}>
                <legend>
                    { if outcome.is_follow_up { "Did your answer match?" } else { "Which key points did you cover?" } }
                    <small>{ format!("Self-assessed: {} of {}", outcome.score(), outcome.possible()) }</small>
                </legend>
                <div>{ for outcome.points.iter().enumerate().take(outcome.possible()).map(point) }</div>
            </fieldset>
            if outcome.extras > 0 {
                <fieldset class="iv-points is-extra">
                    <legend>{ "Beyond the question, and not scored" }</legend>
                    <div>{ for outcome.points.iter().enumerate().skip(outcome.possible()).map(point) }</div>
                </fieldset>
            }
            if !outcome.is_follow_up {
                <p class="iv-mistake"><b>{ "Common wrong answer: " }</b><q>{ filled(&model.mistake.claim) }</q>{ " " }{ filled(&model.mistake.correction) }</p>
                <a class="iv-see" href={model.link.address()}>
                    <span class="ui-badge"><Glyph name="play" /></span>
                    <span><b>{ "See it run" }</b>{ filled(&model.link.caption) }</span>
                    <Glyph name="arrow" />
                </a>
            }
        </>
    }
}

/// Renders the learner's answer to an interview question, or nothing if it was spoken aloud or skipped.
pub(super) fn given(outcome: &Outcome) -> Html {
    html! {
        if !outcome.given.is_empty() {
            <div class="iv-given"><span class="ui-label">{ "Your answer" }</span><p>{ filled(&outcome.given) }</p></div>
        }
    }
}
