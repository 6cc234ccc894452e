//! A numeric answer. After it is locked in, the correct value and any matching misconception are explained.

use yew::prelude::*;

use super::{AnswerProps, choices::reason};
use crate::{
    base::handlers::field_value,
    state::{context::use_lab, lab::QuestionCommand},
    views::widgets::markdown::formatted,
};

#[component]
pub(super) fn Number(props: &AnswerProps) -> Html {
    let lab = use_lab();
    let AnswerProps { active, question, .. } = props;
    let oninput = move |event: InputEvent| lab.send(QuestionCommand::Type(field_value(&event)));
    let typed = active.draft.typed.trim().parse::<i64>().ok();
    // Explain an incorrect value only if the learner entered it.
    let shown = question.options.iter().filter(|option| option.right || option.number == typed);
    html! {
        <>
            <label class="number"><span>{ "Your number" }</span>
                <input type="text" inputmode="numeric" autocomplete="off" maxlength="12" value={active.draft.typed.clone()} disabled={!active.is_open()} {oninput} />
            </label>
            if active.is_open() && typed.is_none() && !active.draft.typed.trim().is_empty() {
                <p class="small dim" role="status">{ "Enter a whole number, using digits only." }</p>
            }
            if !active.is_open() {
                { for shown.map(|option| html! {
                    <div key={option.name.clone()} class={if option.right { "option happened" } else { "option missed" }}>
                        <span class="what">{ formatted(&option.text) }</span>
                        { reason(option, if option.right && props.active.watch.is_none() { "Correct answer" } else if option.right { "This is what happened" } else { "Your answer" }) }
                    </div>
                }) }
            }
        </>
    }
}
