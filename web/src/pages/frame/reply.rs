//! The reply to the learner's latest move: what it changed, and what is still unmet.

use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::sends,
        lab::{Lab, LessonCommand, MoveReply, Verdict},
    },
    views::widgets::markdown::formatted,
};

pub(super) fn reply(lab: &Lab, reply: &MoveReply) -> Html {
    let (class, glyph, title) = match reply.verdict {
        Verdict::Open => ("", "info", "Your move"),
        Verdict::NeedsMove => ("", "info", "Not there yet"),
        Verdict::Wrong => ("is-wrong", "alert", "That did not solve it"),
        Verdict::Lost => ("is-wrong", "alert", "The goal is out of reach"),
    };
    let button = |label: &'static str, command| html! { <button class="ui-quiet" onclick={sends(lab, command)}>{ label }</button> };
    let changes = match &reply.changes[..] {
        [] if reply.why.is_some() || !reply.can_undo => None,
        [] => Some("No broker or client has reported a change yet.".to_owned()),
        // The lesson's own explanation says the rest.
        [first, ..] if reply.why.is_some() => Some(first.clone()),
        changes => Some(changes.join(" ")),
    };
    html! {
        <section class={classes!("ls-reply", class)} aria-label="Reply to your move" tabindex="0">
            <header>
                <h3><Glyph name={glyph} />{ title }</h3>
                if reply.verdict == Verdict::Lost { { button("Continue anyway", LessonCommand::DismissReview) } }
                else if reply.can_undo && reply.verdict != Verdict::Wrong { { button("Undo this move", LessonCommand::UndoMove) } }
            </header>
            <div role="status">
                if let Some(changes) = changes { <p>{ changes }</p> }
                if let Some(why) = &reply.why { <p>{ formatted(why) }</p> }
                if let Some(unmet) = &reply.unmet { <p class="ls-unmet"><Glyph name="todo" /><span>{ formatted(unmet) }</span></p> }
            </div>
        </section>
    }
}
