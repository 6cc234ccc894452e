//! The interview page: the setup form, one question at a time, and the result.

mod bar;
mod computed;
mod open;
mod report;
mod results;
mod review;
mod setup;
mod step;
mod topics;

use std::rc::Rc;

use yew::prelude::*;

use crate::{
    base::{hooks::use_heading, route::Section},
    pages::{design::exercise_links, site::SiteHeader},
    state::{
        context::{PageProps, sends, use_lab},
        lab::{InterviewCommand, InterviewScreen, InterviewView, Lab},
        saved::InterviewAttempt,
    },
    views::{quiz::button, widgets::markdown::formatted},
};

#[derive(Properties, PartialEq)]
struct ViewProps {
    interview: Rc<InterviewView>,
}

#[component]
pub(crate) fn InterviewPage(PageProps { snapshot, ui }: &PageProps) -> Html {
    let Some(interview) = snapshot.interview.clone() else { return Html::default() };
    // Each question starts with fresh form state.
    let key = format!("{}-{}-{}", interview.attempt.at, interview.attempt.second, interview.attempt.item().is_some());
    let (question, has_scene) = match &interview.place {
        InterviewScreen::Choosing => {
            return page(html! { <><setup::Setup {interview} />{ system_design() }</> }, false);
        }
        InterviewScreen::Done if interview.review.is_some() => return html! { <BackToReport /> },
        InterviewScreen::Done if interview.is_kept => {
            return page(html! { <><report::Report {interview} />{ system_design() }</> }, false);
        }
        InterviewScreen::Done => {
            return page(html! { <><results::Results {interview} />{ system_design() }</> }, false);
        }
        InterviewScreen::Open(id) => (
            html! { <open::OpenQuestion {key} id={id.clone()} interview={interview.clone()} /> },
            interview.step.is_some(),
        ),
        InterviewScreen::Unavailable => (html! { <Unavailable {key} interview={interview.clone()} /> }, false),
        InterviewScreen::Asking { .. } => {
            return html! { <computed::ComputedQuestion {key} snapshot={snapshot.clone()} ui={ui.clone()} /> };
        }
    };
    let has_side = !has_scene && interview.is_kept;
    let body = html! {
        <>
            <bar::Bar interview={interview.clone()} />
            <div class={classes!("iv-desk", has_scene.then_some("has-scene"), has_side.then_some("has-side"))}>
                <>{ question }</>
                if interview.step.is_some() { <step::RunningStep snapshot={snapshot.clone()} ui={ui.clone()} /> }
                if has_side { <results::ResultsSoFar {interview} /> }
            </div>
        </>
    };
    page(body, has_scene)
}

/// Renders the interview practice page with `body` as its main content. `has_scene` says whether `body` includes a
/// cluster diagram. Without a diagram, the accessibility link "Skip to the cluster" leads to the main content instead.
fn page(body: Html, has_scene: bool) -> Html {
    html! {
        <div class="ui-site iv-site">
            <SiteHeader section={Section::Interview} />
            <main class={classes!("ui-page", has_scene.then_some("is-wide"))} id={(!has_scene).then_some("cluster")} tabindex="-1" aria-label="Interview practice">
                { body }
            </main>
        </div>
    }
}

/// Leaves a finished review. Its address is replaced, so that the browser's Back button does not ask it again.
#[component]
fn BackToReport() -> Html {
    use_effect_with((), |()| drop(gloo::utils::window().location().replace("#interview")));
    Html::default()
}

/// Renders the card that links to the system-design exercises.
fn system_design() -> Html {
    html! { <section class="ui-card iv-card sd-offer"><h2>{ "System design" }</h2>{ exercise_links() }</section> }
}

/// Renders an error card in place of an interview question whose lesson or model answer could not be loaded. The
/// learner can skip the question.
#[component]
fn Unavailable(ViewProps { interview }: &ViewProps) -> Html {
    let heading = use_heading();
    html! {
        <article class="ui-card iv-card">
            <h1 ref={heading} tabindex="-1">{ "This question could not be loaded" }</h1>
            <p>{ "Check your connection and reload the page, or skip the question." }</p>
            if let Some(error) = &interview.error { <p class="iv-note">{ format!("Details: {error}.") }</p> }
            <Footer attempt={interview.attempt.clone()} />
        </article>
    }
}

#[derive(Properties, PartialEq)]
struct FooterProps {
    attempt: InterviewAttempt,
    /// The text of the follow-up question, if it is known in advance. It is previewed once the current question is
    /// answered.
    #[prop_or_default]
    follow_up: Option<String>,
    /// A button that replaces those which leave the question.
    #[prop_or_default]
    instead: Option<Html>,
    /// The primary button to show while the question is unanswered, such as "Show the model answer".
    #[prop_or_default]
    children: Html,
}

/// Renders the buttons below an open question, or one that could not be loaded.
#[component]
fn Footer(FooterProps { attempt, follow_up, instead, children }: &FooterProps) -> Html {
    let lab = use_lab();
    let is_answered = attempt.outcome().is_some();
    html! {
        <footer class="iv-footer">
            if let Some(question) = follow_up.as_ref().filter(|_| is_answered && attempt.has_follow_up()) {
                <div><span class="ui-label">{ "Follow-up" }</span><h2>{ formatted(question) }</h2></div>
            }
            { instead.clone().unwrap_or_else(|| ways_on(&lab, attempt)) }
            if !is_answered { { children.clone() } }
        </footer>
    }
}

/// Renders the buttons that skip a question, go to its follow-up, or go to the next question.
fn ways_on(lab: &Lab, attempt: &InterviewAttempt) -> Html {
    let main = |label, wants_follow_up| {
        button(lab, label, true, move |lab| lab.send(InterviewCommand::NextQuestion { wants_follow_up }))
    };
    let skip = sends(lab, InterviewCommand::NextQuestion { wants_follow_up: false });
    html! {
        if attempt.outcome().is_none() {
            <button type="button" class="ui-quiet" onclick={skip}>{ "Skip question" }</button>
        } else if attempt.holds_model_answer() {
            { main("Show the model answer", false) }
        } else if attempt.has_follow_up() {
            <button type="button" class="ui-quiet" aria-label="Skip the follow-up" onclick={skip}>{ "Skip" }</button>
            { main("Answer the follow-up", true) }
        } else if attempt.at + 1 == attempt.rounds.len() {
            { main("See the results", false) }
        } else {
            { main("Next question", false) }
        }
    }
}
