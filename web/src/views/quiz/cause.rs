//! The optional bonus question after a correct answer: which event decided the outcome? It is not scored.

use lab_lessons::questions::quiz::Question;
use lab_runtime::machine::Time;
use yew::prelude::*;

use super::choices::reason;
use crate::base::{handlers::sets, pace};

#[derive(Properties, PartialEq)]
pub(super) struct CauseProps {
    pub question: Question,
}

/// Renders the unscored bonus question after a correct quiz answer: which cluster event decided the outcome? Selecting
/// an event submits it and reveals when each event happened.
#[component]
pub(super) fn Cause(props: &CauseProps) -> Html {
    let chosen = use_state(|| None::<usize>);
    let Question { stem, options, .. } = &props.question;
    let right = chosen.map(|i| options[i].right);
    let option = |(i, option): (usize, &lab_lessons::questions::quiz::AnswerOption)| {
        let onchange = sets(&chosen, Some(i));
        let is_mine = *chosen == Some(i);
        let class = match (right.is_some(), option.right, is_mine) {
            (true, true, _) => "option happened",
            (true, false, true) => "option missed",
            _ => "option",
        };
        let at = option.number.map(|at_us| format!("at {}", pace::seconds(Time(at_us as u64)))).unwrap_or_default();
        html! {
            <label key={option.name.clone()} {class}>
                <input type="radio" name="cause" checked={is_mine} disabled={right.is_some()} {onchange} />
                <span class="what">{ &option.text }</span>
                if right.is_some() { { reason(option, &at) } }
            </label>
        }
    };
    html! {
        <fieldset class="choices cause">
            <legend>{ stem }</legend>
            { for options.iter().enumerate().map(option) }
            <p role="status">{ match right {
                None => "",
                Some(true) => "Correct.",
                Some(false) => "No, another event decided it.",
            } }</p>
        </fieldset>
    }
}
