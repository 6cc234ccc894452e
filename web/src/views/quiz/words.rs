//! A free-text answer, which the learner then compares with a list of key points and misconceptions.

use yew::prelude::*;

use super::{AnswerProps, choices::Choices};
use crate::{
    base::handlers::{field_value, handler},
    state::{
        context::{sends, use_lab},
        lab::QuestionCommand,
    },
};

#[component]
pub(super) fn OwnWords(props: &AnswerProps) -> Html {
    let lab = use_lab();
    let draft = &props.active.draft;
    let oninput = handler(&lab, |lab, event: InputEvent| lab.send(QuestionCommand::Type(field_value(&event))));
    let compare = sends(&lab, QuestionCommand::SubmitText);
    html! {
        <>
            <label class="words"><span>{ "In your own words" }</span>
                <textarea rows="4" maxlength="1000" value={draft.typed.clone()} readonly={draft.is_submitted} {oninput} />
            </label>
            if draft.is_submitted {
                <p class="small dim" role="status">{ "Select the statements that your answer included. Some of them are misconceptions." }</p>
                <Choices ..props.clone() />
            } else {
                <button type="button" class={if props.layout.is_compact() { "ui-button is-primary" } else { "btn" }} disabled={draft.typed.trim().is_empty()} onclick={compare}>{ "Compare with the key points" }</button>
            }
        </>
    }
}
