//! The bar above a question: progress, the optional clock and the button that ends the interview.

use gloo::timers::callback::Interval;
use lab_lessons::interview::LEVELS;
use yew::prelude::*;

use super::ViewProps;
use crate::{
    base::icon::Glyph,
    state::{context::use_lab, lab::InterviewCommand, saved::Clock},
};

#[component]
pub(super) fn Bar(ViewProps { interview }: &ViewProps) -> Html {
    let (lab, attempt) = (use_lab(), &interview.attempt);
    let place = match interview.is_kept {
        true => format!("Question {} of {}", attempt.at + 1, attempt.rounds.len()),
        false => interview.review.unwrap_or("Practice question").into(),
    };
    let level = LEVELS.iter().find(|(letter, _)| *letter == attempt.level);
    let step = |index: usize| html! { <i class={classes!((index < attempt.at).then_some("is-done"), (index == attempt.at).then_some("is-current"))}></i> };
    html! {
        <div class="iv-bar">
            <p>
                <b class="iv-place" role="status">{ place }if attempt.cluster_question.is_some() { { ", on the cluster" } } else if attempt.second { { ", follow-up" } }</b>
                if let Some((_, name)) = level { <small>{ format!(" · {name}") }</small> }
            </p>
            if interview.is_kept {
                <div class="ui-steps" aria-hidden="true">{ for (0..attempt.rounds.len()).map(step) }</div>
                if let Some(clock) = attempt.clock { <Countdown {clock} /> }
                <button class="ui-button" onclick={move |_| lab.send(InterviewCommand::End)}>{ "End interview" }</button>
            } else if interview.review.is_some() {
                <button class="ui-button" onclick={move |_| lab.send(InterviewCommand::End)}>{ "Back to your review" }</button>
            } else {
                <a class="ui-button" href="#course">{ "Back to the course" }</a>
            }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct CountdownProps {
    clock: Clock,
}

/// Renders the interview's countdown with a pause button. When time runs out, it shows "Time is up", but the learner
/// can still finish the interview.
#[component]
fn Countdown(CountdownProps { clock }: &CountdownProps) -> Html {
    let (lab, redraw) = (use_lab(), use_force_update());
    let seconds = (clock.left_ms(js_sys::Date::now()) / 1000.0).ceil() as u64;
    let is_paused = matches!(clock, Clock::Paused(_));
    use_effect_with(!is_paused && seconds > 0, move |is_running| {
        let interval = is_running.then(|| Interval::new(500, move || redraw.force_update()));
        move || drop(interval)
    });
    if seconds == 0 {
        return html! { <p class="iv-clock is-over" role="alert"><Glyph name="clock" /><b>{ "Time is up" }</b></p> };
    }
    let (label, glyph) = if is_paused { ("Resume", "play") } else { ("Pause", "pause") };
    html! {
        <>
            <p class="iv-clock" role="timer"><Glyph name="clock" /><b>{ format!("{}:{:02}", seconds / 60, seconds % 60) }</b><small>{ "left" }</small></p>
            <button class="ui-button" onclick={move |_| lab.send(InterviewCommand::ToggleClock)}><Glyph name={glyph} />{ label }</button>
        </>
    }
}
