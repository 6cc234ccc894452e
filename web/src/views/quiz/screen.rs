//! The screen of every question outside a lesson: its text in the lessons' pane, beside a picture of what it is about.

use std::rc::Rc;

use lab_drawing::rows::Staging;
use lab_lessons::step::DrawnQuestion;
use yew::prelude::*;

use super::terms;
use crate::{
    base::{hooks::use_is_phone, icon::Glyph},
    state::{
        context::use_choose,
        lab::{ActiveQuestion, Snapshot},
        ui::UiAction,
    },
    views::drawing::PictureView,
};

#[derive(Properties, PartialEq)]
pub(crate) struct QuestionScreenProps {
    pub snapshot: Rc<Snapshot>,
    /// The content of the header, after the logo.
    pub header: Html,
    pub stage: Stage,
    /// The map of the whole cluster, which one press shows in place of the picture.
    pub whole: Html,
    /// Whether the learner has made that press.
    pub shows_whole: bool,
    /// Plays the outcome again.
    pub onreplay: Option<Callback<MouseEvent>>,
    /// The content of the pane.
    pub children: Html,
}

/// What stands beside the pane.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    Picture,
    /// The map, because searching it is the task or there is no question.
    Whole,
    /// The place for a picture that is still to come.
    Reserved,
    /// Nothing, because the question is about no cluster.
    Absent,
}

#[component]
pub(crate) fn QuestionScreen(props: &QuestionScreenProps) -> Html {
    let choose = use_choose();
    let is_phone = use_is_phone();
    let active = props.snapshot.question();
    let drawn = use_drawn(&props.snapshot, active.filter(|_| props.stage == Stage::Picture));
    use_effect_with((active.map(|it| (it.name.clone(), it.of)), choose.clone()), |(_, choose)| {
        let choose = choose.clone();
        move || choose.dispatch(UiAction::ShowWhole(false))
    });
    // On a phone, the verdict begins in the picture, which is above the options.
    use_effect_with(active.map(|it| (it.name.clone(), it.is_open())), |_| {
        gloo::utils::document_element().set_scroll_top(0)
    });

    let has_picture = !drawn.picture.rows.is_empty();
    let is_whole = props.stage == Stage::Whole || props.stage == Stage::Picture && props.shows_whole;
    let is_bare = !is_whole && !has_picture && props.stage != Stage::Reserved;
    let label = match (is_whole, is_phone) {
        (false, false) => "Show the whole cluster",
        (false, true) => "Show all",
        (true, false) => "Show only the question's parts",
        (true, true) => "Show less",
    };
    let toggle = html! {
        if props.stage == Stage::Picture {
            <button class="ui-button qz-toggle" onclick={move |_| choose.dispatch(UiAction::ShowWhole(!is_whole))}>{ label }</button>
        }
    };
    let is_toggle_in_header = is_phone || is_bare;

    html! {
        <div class={classes!("qz-screen", "ui-site", is_bare.then_some("is-bare"))}>
            <header class="ui-header" role="banner">
                <a class="ui-brand" href="#" aria-label="Kafka Lab home"><svg aria-hidden="true"><use href="#logo" /></svg><span>{ "Kafka Lab" }</span></a>
                <>{ props.header.clone() }</>
                if is_toggle_in_header { { toggle.clone() } }
            </header>
            <main class="qz-pane question" id={is_bare.then_some("cluster")} tabindex="-1">{ props.children.clone() }</main>
            if !is_bare {
                <section class="qz-stage" id={(!is_whole).then_some("cluster")} tabindex="-1" aria-label="The cluster in the question">
                    if is_whole {
                        { props.whole.clone() }
                    } else if let Some(active) = active.filter(|_| has_picture) {
                        <div class="dr-stage"><PictureView staging={staging(&drawn)}>{ terms::of_picture(active, &drawn) }</PictureView></div>
                    } else if active.is_some() {
                        <p class="qz-reserved">{ "Lock in your answer, and a simulated cluster plays this case." }</p>
                    }
                    <footer class="qz-footer">
                        if let Some(onclick) = props.onreplay.clone() {
                            <button class="ui-button" {onclick}><Glyph name="play" />{ "Watch again" }</button>
                        } else if has_picture && !is_whole && !drawn.omitted.is_empty() {
                            <small>{ format!("Not shown: {}.", drawn.omitted.join(", ")) }</small>
                        }
                        if !is_toggle_in_header { { toggle } }
                    </footer>
                </section>
            }
        </div>
    }
}

/// A hook that draws the picture of `active` whenever it or the cluster has changed.
#[hook]
fn use_drawn(snapshot: &Snapshot, active: Option<&ActiveQuestion>) -> Rc<DrawnQuestion> {
    let picture = active.and_then(|active| Some((active.picture.clone()?, active.is_open())));
    use_memo((picture, snapshot.view.at), |(picture, _)| {
        picture.as_ref().map(|(picture, is_open)| picture.draw(&snapshot.view, *is_open)).unwrap_or_default()
    })
}

fn staging(drawn: &DrawnQuestion) -> Rc<Staging> {
    Rc::new(Staging::of_question(drawn.picture.clone(), drawn.surroundings.clone(), drawn.has_numbered_tiles))
}
