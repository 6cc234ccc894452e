//! "Find the fault": the lab injects a hidden fault, and the learner identifies it.

use std::rc::Rc;

use lab_common::id::{NodeId, NodeKind};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    base::pace,
    state::{
        context::use_lab,
        lab::{Fault, Mystery, Snapshot},
    },
};

#[derive(Properties, PartialEq)]
pub struct FindTheFaultProps {
    pub snapshot: Rc<Snapshot>,
}

#[component]
pub fn FindTheFault(props: &FindTheFaultProps) -> Html {
    let lab = use_lab();
    let again = {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| lab.break_something())
    };
    let body = match &props.snapshot.mystery {
        None => html! {
            <>
                <p class="small">{ "The lab injects a hidden fault. Inspect the cluster, then name the fault." }</p>
                <button class="btn low" onclick={again}>{ "Break something for me" }</button>
            </>
        },
        Some(mystery) if mystery.named.is_none() => html! { <Name snapshot={props.snapshot.clone()} /> },
        Some(mystery) => {
            let at = mystery.at;
            let show = Callback::from(move |_: MouseEvent| {
                lab.seek(at);
                lab.play(true);
            });
            html! {
                <>
                    <p class="small" role="status"><b>{ if mystery.is_right() { "Correct. " } else { "The fault was a different one. " } }</b>{ solution(mystery) }</p>
                    <button class="btn low" onclick={show}>{ "Show me" }</button>{ " " }
                    <button class="btn low" onclick={again}>{ "Break something else" }</button>
                </>
            }
        }
    };
    html! { <section><h2>{ "Find the fault" }</h2>{ body }</section> }
}

fn solution(mystery: &Mystery) -> String {
    format!("Since {} broker {} {}.", pace::seconds(mystery.at), mystery.broker, mystery.fault.name())
}

/// Renders the "Find the fault" form, in which the user guesses which broker is faulty and what its fault is.
#[component]
fn Name(props: &FindTheFaultProps) -> Html {
    let lab = use_lab();
    let (who, what) = (use_node_ref(), use_node_ref());
    let brokers = props.snapshot.view.nodes.iter().filter(|node| node.kind != NodeKind::Controller).map(|node| node.id);
    let onsubmit = {
        let (who, what) = (who.clone(), what.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let chosen =
                |select: &NodeRef| select.cast::<HtmlSelectElement>().and_then(|select| select.value().parse().ok());
            if let (Some(broker), Some(fault)) = (chosen(&who), chosen(&what)) {
                lab.name_fault(NodeId(broker), Fault::ALL[fault as usize]);
            }
        })
    };
    html! {
        <form class="fault" {onsubmit} aria-label="What is broken?">
            <p class="small">{ "A fault has just been injected. What is it?" }</p>
            if let Some((broker, fault)) = props.snapshot.mystery.as_ref().and_then(|mystery| mystery.missed) {
                <p class="small" role="status"><b>{ "Not quite. " }</b>{ format!("Your answer was that broker {broker} {}. Look again: you have one more try.", fault.name()) }</p>
            }
            <select ref={who} class="field" aria-label="Which broker" required=true>
                <option value="" selected=true>{ "Which broker?" }</option>
                { for brokers.map(|id| html! { <option key={id.0} value={id.to_string()}>{ format!("Broker {id}") }</option> }) }
            </select>
            <select ref={what} class="field" aria-label="What is wrong with it" required=true>
                <option value="" selected=true>{ "What is wrong with it?" }</option>
                { for Fault::ALL.iter().enumerate().map(|(i, fault)| html! { <option key={i} value={i.to_string()}>{ fault.name() }</option> }) }
            </select>
            <button class="btn low">{ "Lock in" }</button>
        </form>
    }
}
