//! Cards for consume-transform-produce applications: their transaction state, and the external side effects that no
//! abort undoes.

use lab_runtime::view::{ApplicationView, ProcessState};
use yew::prelude::*;

use super::ProcessButtons;
use crate::{base::icon::Icon, state::model};

/// The height in pixels of the card that shows a consume-transform-produce application, including the gap above it.
pub const HEIGHT: f64 = 84.0;

#[derive(Properties, PartialEq)]
pub struct ApplicationProps {
    pub application: ApplicationView,
}

#[component]
pub fn ApplicationCard(props: &ApplicationProps) -> Html {
    let a = &props.application;
    let name = &a.consumer.name;
    let phase = model::phase_label(a.producer.transaction);
    let is_fenced = a.producer.transaction == lab_runtime::view::TransactionPhase::Fenced;
    let who = model::transactional_label(&a.producer).unwrap_or_else(|| "no transactions".into());
    let guarantee = if a.exactly_once { "exactly once" } else { "at least once" };
    let ends = format!("this run: {} committed, {} aborted", a.committed, a.aborted);
    let payments = effects(a);
    let down = a.consumer.process == ProcessState::Down;
    let description = [guarantee, &who, &ends, &payments].join(", ");
    html! {
        <section class="card clients application" role="group" aria-label={format!("Application {name}")} aria-description={description}
            data-transaction={a.producer.transaction.name()} data-effects={a.effects.to_string()}>
            <header>
                <Icon name="producer" /><h2>{ format!("{name} writes {}", a.into) }</h2>
                <span class="badge line" data-word="exactly once">{ guarantee }</span>
                if a.exactly_once { <span class={classes!("badge", if is_fenced { "fault" } else { "line" })} data-word={if is_fenced { "fenced" } else { "transaction" }}>{ phase }</span> }
                if down { <span class="badge fault">{ "DOWN" }</span> }
                <span class="push"></span><ProcessButtons node={a.consumer.id} kind="application" process={a.consumer.process} narrow=true />
            </header>
            <p class="micro dim fact"><span data-word="transactional id" title={who.clone()}>{ &who }</span><span class="push">{ ends }</span></p>
            <p class="micro fact" data-word="outside effect" title="Kafka's transactions cover only Kafka: an external side effect is repeated when the application reprocesses a record">{ payments }</p>
        </section>
    }
}

/// Returns the text that reports how many side effects outside Kafka (such as payments) the application `a` has
/// performed since it started. The text also says how many were duplicates, if any were.
fn effects(a: &ApplicationView) -> String {
    match a.effects_again {
        0 => format!("External side effects since its start: {}", a.effects),
        again => format!("External side effects since its start: {}, {again} of them repeated", a.effects),
    }
}
