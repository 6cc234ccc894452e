//! The panel below the board: what has happened, and the buttons that move time.

use lab_campaign::{Command, Control, Crumb, Level, Mood, Panel, levels};
use lab_lessons::course::entry;
use yew::prelude::*;

use super::{address, share::ChallengeButton};
use crate::{
    base::{
        icon::Glyph,
        location,
        route::{CampaignPlace, RELEASE, lesson_address},
    },
    views::widgets::markdown::formatted,
};

/// The number of turns that the trail has space for.
const MAX_CRUMBS: usize = 7;

#[derive(Properties, PartialEq)]
pub(super) struct PanelProps {
    pub level: &'static Level,
    pub panel: Panel,
    /// The number of moves with which the player has won.
    pub moves: Option<usize>,
    /// The session of that attempt.
    pub solution: Option<String>,
    pub send: Callback<Command>,
    pub primary: NodeRef,
    /// Returns whether a button must ignore a press.
    pub is_guarded: Callback<(), bool>,
}

#[component]
pub(super) fn PanelView(props: &PanelProps) -> Html {
    let PanelProps { level, panel, send, .. } = props;
    let (class, glyph) = match panel.mood {
        Mood::Playing => ("is-playing", "right"),
        Mood::Repairing => ("is-watching", "timer"),
        Mood::Replaying => ("is-watching", "shield"),
        Mood::Won => ("is-won", "bolt"),
        Mood::Failed => ("is-failed", "fail"),
        Mood::Defended => ("is-defended", "shield"),
    };
    let challenge = props.moves.filter(|_| panel.mood == Mood::Defended);

    html! {
        <section class={classes!("lr-panel", class)} aria-label="Story">
            <div class="lr-story">
                if !panel.trail.is_empty() { { trail(&panel.trail, send) } }
                <div aria-live="polite" aria-atomic="true">
                    if !panel.heading.is_empty() {
                        <h2><Glyph name={glyph} /><span>{ formatted(&panel.heading) }</span>if !panel.badge.is_empty() { <small>{ &panel.badge }</small> }</h2>
                    }
                    <p>if !panel.later.is_empty() { <span class="lr-later">{ format!("{} ", panel.later) }</span> }{ formatted(&panel.text) }</p>
                    if !panel.aside.is_empty() { <p class="lr-aside">{ formatted(&panel.aside) }</p> }
                </div>
                if let Some(session) = &props.solution { { further(level, session) } }
            </div>
            <div class="lr-controls">
                { main_button(props) }
                <>{ for panel.others.iter().map(|it| control(it, props)) }</>
                if let Some(moves) = challenge { <ChallengeButton class="lr-quiet" place={CampaignPlace::Level { number: level.number, moves: Some(moves) }} /> }
            </div>
        </section>
    }
}

/// Renders the main button. It is one element in every mood, so that it keeps the keyboard focus.
fn main_button(props: &PanelProps) -> Html {
    let (label, destination) = match (&props.panel.primary, levels().get(props.level.number)) {
        (Some(control), _) => (control.label.to_owned(), String::new()),
        (None, Some(next)) => (format!("Level {}", next.number), address(next)),
        (None, None) => ("See the ending".into(), CampaignPlace::Levels.address()),
    };
    let command = props.panel.primary.as_ref().map(|control| control.command);
    let send = props.send.clone();
    let is_guarded = props.is_guarded.clone();
    let onclick = move |_| match command {
        _ if is_guarded.emit(()) => {}
        Some(command) => send.emit(command),
        None => location::go(&destination),
    };
    html! { <button class="ui-button is-primary" ref={props.primary.clone()} {onclick}>{ label }<Glyph name="right" /></button> }
}

fn control(control: &Control, props: &PanelProps) -> Html {
    let command = control.command;
    let (glyph, class) = match command {
        Command::Undo => ("replay", None),
        Command::Hint => ("info", None),
        Command::Skip => ("next", None),
        Command::Defend => ("prev", Some("lr-wide")),
        _ => ("prev", Some("lr-restart")),
    };
    let send = props.send.clone();
    let is_guarded = props.is_guarded.clone();
    // A result puts its own buttons where Skip was.
    let onclick = move |_| {
        if command == Command::Skip || !is_guarded.emit(()) {
            send.emit(command);
        }
    };
    html! {
        <button class={classes!("lr-quiet", class)} aria-disabled={(!control.is_enabled).then_some("true")} {onclick}>
            <Glyph name={glyph} />{ control.label }
        </button>
    }
}

/// Renders the latest turns, each of which the player can return to.
fn trail(crumbs: &[Crumb], send: &Callback<Command>) -> Html {
    let crumb = |(index, crumb): (usize, &Crumb)| {
        let class = classes!(crumb.is_move.then_some("is-move"));
        let content = html! { <>if crumb.is_move { <Glyph name="bolt" /> }{ &crumb.label }</> };
        match index + 1 == crumbs.len() {
            true => html! { <b {class} aria-current="step">{ content }</b> },
            false => {
                html! { <><button {class} onclick={send.reform(move |_| Command::Rewind(index))}>{ content }</button><Glyph name="right" /></> }
            }
        }
    };
    let shown = crumbs.iter().enumerate().skip(crumbs.len().saturating_sub(MAX_CRUMBS));
    html! { <nav class="lr-trail" aria-label="Go back to a stop">{ for shown.map(crumb) }</nav> }
}

/// Renders the links to the level's lesson, and to the winning `session`.
fn further(level: &Level, session: &str) -> Html {
    html! {
        <p class="lr-aside">
            if let Some(lesson) = entry(&level.lesson) { { "Lesson: " }<a href={lesson_address(lesson)}>{ formatted(lesson.title) }</a> }
            <span class="lr-wide">{ " · " }<a href={format!("#s={session}&release={RELEASE}")}>{ "Your win in the Sandbox" }</a></span>
        </p>
    }
}
