//! Controls that change a running cluster from its picture: its brokers, topics, producers and consumers.

mod acks;
mod topic;

use lab_common::id::NodeId;
use lab_diagnosis::moves;
use lab_runtime::{command::ConsumerCommand, view::Action};
use web_sys::HtmlInputElement;
use yew::prelude::*;

pub(crate) use self::{
    acks::AcksChoice,
    topic::{AddPartition, AddTopic, TopicForm},
};
use super::buttons::use_controls;
use crate::{
    base::{handlers::on_submit, icon::Glyph},
    state::{
        context::{use_choose, use_lab},
        lab::{ClusterCommand, SandboxCommand},
        ui::{Dialog, UiAction},
    },
    views::widgets::menu::MenuItem,
};

#[derive(Properties, PartialEq)]
pub(crate) struct AddBrokerProps {
    /// The rack to which the button adds a broker. If `None`, the new broker joins the rack with the fewest brokers.
    #[prop_or_default]
    pub rack: Option<String>,
}

#[component]
pub(crate) fn AddBroker(props: &AddBrokerProps) -> Html {
    let lab = use_lab();
    if !use_controls().can_edit {
        return Html::default();
    }
    let action = Action::AddBroker { rack: props.rack.clone() };
    // The broker registers with the controller only while time runs.
    let onclick = move |_| lab.send(SandboxCommand::ActAndPlay(action.clone()));
    let Some(rack) = &props.rack else {
        return html! { <MenuItem label="Add broker" hint="It is empty until you drag a replica onto it" {onclick} /> };
    };

    let label = format!("Add broker to rack {rack}");
    html! { <button class="cl-button cl-add" aria-label={label.clone()} title={label} {onclick}><Glyph name="plus" /></button> }
}

#[derive(Properties, PartialEq)]
pub(crate) struct SlowConsumerProps {
    pub consumer: NodeId,
    pub name: String,
    pub processing_ms: u64,
}

/// The menu items that slow a consumer until its lag grows, restore its speed, or ask for its processing time.
#[component]
pub(crate) fn SlowConsumer(SlowConsumerProps { consumer, name, processing_ms }: &SlowConsumerProps) -> Html {
    let lab = use_lab();
    let choose = use_choose();
    let controls = use_controls();
    if !controls.can_edit || lab.is_live() {
        return Html::default();
    }

    let consumer = *consumer;
    let view = lab.view();
    let slow = lab.history(|history| moves::slowing(&view, history.until(view.at), consumer));
    let fast = Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms: 0 } };
    let act = Callback::from(move |action: Action| controls.act(&lab, &action));
    html! {
        <>
            <MenuItem label={format!("Slow consumer {name}")} hint="Make it slower than its records arrive" onclick={act.reform(move |_| slow.clone())} />
            if *processing_ms > 0 { <MenuItem label={format!("Run consumer {name} at full speed")} onclick={act.reform(move |_| fast.clone())} /> }
            <MenuItem label="Set the processing time" hint={format!("Now {processing_ms} ms per record")}
                onclick={move |_| choose.dispatch(UiAction::Dialog(Some(Dialog::Slow(consumer))))} />
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ProcessingFormProps {
    pub consumer: NodeId,
}

#[component]
pub(crate) fn ProcessingForm(props: &ProcessingFormProps) -> Html {
    let (lab, choose, field, consumer) = (use_lab(), use_choose(), use_node_ref(), props.consumer);
    let current = use_memo(consumer, |id| lab.view().consumers().find(|it| it.id == *id).cloned().unwrap_or_default());
    let onsubmit = on_submit(&field, move |field| {
        // The browser has already checked that the value is a whole number within the limits.
        let Some(ms) = field.cast::<HtmlInputElement>().map(|field| field.value_as_number() as u64) else { return };
        let action = Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms } };
        match lab.send(ClusterCommand::Act(action)) {
            Ok(()) => choose.dispatch(UiAction::Dialog(None)),
            Err(error) => lab.notify_error(error),
        }
    });
    html! {
        <form class="sb-form" {onsubmit}>
            <p>{ format!("Consumer {} spends {} ms on each record. ", current.name, current.processing_ms) }
                { "Its lag grows when it is slower than the producers." }</p>
            <label>{ "Processing time per record (ms)" }
                <input class="field" ref={field} type="number" min="0" max="600000" required=true />
            </label>
            <button class="btn main">{ "Apply" }</button>
        </form>
    }
}
