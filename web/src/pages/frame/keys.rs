//! The keys that lead through a lesson. They press its visible buttons, so the two cannot disagree.

use web_sys::{Element, KeyboardEvent};

use super::{
    action::MAIN_BUTTON,
    question::{self, QUESTION},
};
use crate::{
    base::dom::{exists, press},
    state::lab::{Lab, OpenLessonView, PlaybackCommand},
};

/// The keys and their descriptions, for the help dialog.
pub(crate) const KEYS: [(&str, &str); 5] = [
    ("→", "what the main button does; it never answers a question for you"),
    ("←", "previous step"),
    ("Enter, Space", "the main button, unless another control has the focus; in an incident, Space plays or pauses"),
    ("↓", "from a question to its options; Space or Enter chooses one, and Enter then locks it in"),
    ("Shift → ←", "next, previous moment of the run"),
];

/// The code and the tables of a lesson's text, which the arrow keys scroll.
pub(crate) const SCROLLS: &str = ".ls-pane :is(pre, figure, .md-table)";
/// The elements in which the arrow keys change a value, or step through the events.
const USES_ARROWS: &str = "input, .ls-inspect";
/// The elements that Enter presses or submits. Space is left to them too.
const USES_ENTER: &str = "a[href], button, summary, [role=button], form :is(input, textarea), .ls-inspect";
/// An option that has the focus without being selected, so that Enter has nothing to submit.
const UNCHOSEN: &str = ".ls-pane .choices [type=radio]:not(:checked)";

/// Performs the lesson's meaning of the key. `target` is the focused element. Returns `false` if it has none there.
pub(crate) fn handle(event: &KeyboardEvent, target: Option<&Element>, lab: &Lab, course: &OpenLessonView) -> bool {
    let is_in = |selector: &str| target.is_some_and(|it| matches!(it.closest(selector), Ok(Some(_))));
    let is_on_question = target.is_some_and(|it| it.matches(QUESTION).unwrap_or(false));
    let span = course.directed.as_ref().filter(|view| !view.is_altered).and_then(|view| view.span);
    let asking = format!("{MAIN_BUTTON}[data-asks]");
    let key = event.key();

    match key.as_str() {
        "ArrowRight" | "ArrowLeft" | "Home" | "End" if is_in(USES_ARROWS) || is_in(SCROLLS) => return false,
        "ArrowRight" | "ArrowLeft" if event.shift_key() && span.is_none() => return false,
        "ArrowRight" | "ArrowLeft" if event.shift_key() => {
            lab.send(PlaybackCommand::StepThroughChanges { is_later: key == "ArrowRight" })
        }
        "Home" if let Some((start, _)) = span => lab.send(PlaybackCommand::SeekInStep(start)),
        "End" if let Some((_, end)) = span => lab.send(PlaybackCommand::SeekInStep(end)),
        "Enter" if is_in(UNCHOSEN) && !event.repeat() => press(":focus"),
        "Enter" | " " if is_in(USES_ENTER) => return false,
        " " if course.is_incident || is_in("input") => return false,
        // A held key must not rush through the steps.
        "ArrowRight" | "ArrowLeft" | "Enter" | " " if event.repeat() => {}
        "ArrowDown" | "Enter" | " " if is_on_question => question::enter(),
        "ArrowDown" if is_in(&asking) => question::enter(),
        "ArrowRight" | "Enter" | " " if exists(&asking) => question::show(),
        "ArrowRight" | "Enter" | " " => press(MAIN_BUTTON),
        "ArrowLeft" => press(".ls-back button"),
        _ => return false,
    }
    true
}
