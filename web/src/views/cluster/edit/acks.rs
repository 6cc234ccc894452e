//! The switch for a producer's `acks`.

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ProcessState};
use yew::prelude::*;

use crate::{
    state::{
        context::use_lab,
        lab::{ClusterCommand, Lab},
    },
    views::cluster::buttons::{Controls, use_controls},
};

/// Each value of `acks`, with its meaning.
const VALUES: [(&str, &str); 3] =
    [("0", "Do not wait for a response"), ("1", "Wait for the leader"), ("all", "Wait for all in-sync replicas")];

#[derive(Properties, PartialEq)]
pub(crate) struct AcksChoiceProps {
    pub producer: NodeId,
    /// The producer's name, such as "P1".
    pub name: String,
    pub acks: String,
}

#[component]
pub(crate) fn AcksChoice(props: &AcksChoiceProps) -> Html {
    let lab = use_lab();
    let controls = use_controls();
    if !controls.can_edit || lab.is_live() {
        return html! { <code class="ct-acks">{ format!("acks={}", props.acks) }</code> };
    }

    let producer = props.producer;
    let button = |(value, title): (&'static str, &'static str)| {
        let lab = lab.clone();
        let controls = controls.clone();
        let onclick = move |_| set_acks(&lab, &controls, producer, value);
        html! {
            <button class="cl-button" aria-label={format!("acks={value} for {}", props.name)} aria-pressed={(props.acks == value).to_string()} {title} {onclick}>{ value }</button>
        }
    };
    html! { <span class="ct-acks"><code>{ "acks" }</code>{ for VALUES.map(button) }</span> }
}

/// Changes the setting and restarts the producer, because a Kafka producer reads its settings only when it starts.
fn set_acks(lab: &Lab, controls: &Controls, id: NodeId, acks: &str) {
    let view = lab.view();
    let Some(producer) = view.producers().find(|it| it.id == id) else { return };
    let name = &producer.name;
    let is_running = producer.process == ProcessState::Alive;
    if is_running && producer.acks == acks {
        return;
    }
    if producer.transactional_id.is_some() && acks != "all" {
        return lab.notify_error(format!("{name} has a transactional.id, and transactions require acks=all."));
    }

    if let Err(why) =
        lab.send(ClusterCommand::Act(Action::Configure { node: id, key: "acks".into(), value: acks.into() }))
    {
        return lab.notify_error(why);
    }
    if !is_running {
        return lab.notify(format!("{name} will use acks={acks} when it next starts."));
    }

    if producer.waiting > 0 {
        lab.notify(format!("{name} delivers or fails the records that it holds, and then restarts with acks={acks}."));
    }
    controls.act(lab, &Action::RestartProducer { producer: id });
}
