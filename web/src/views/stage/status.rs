//! The row above the stage: the cluster's health, and the note that a shared link carries.

use std::rc::Rc;

use lab_common::id::TopicPartition;
use yew::prelude::*;

use crate::{
    base::{icon::Icon, pace},
    state::{context::use_lab, lab::Snapshot},
    views::widgets::health::HealthLine,
};

#[derive(Properties, PartialEq)]
pub(crate) struct StatusRowProps {
    pub snapshot: Rc<Snapshot>,
    pub focus: TopicPartition,
}

#[component]
pub(crate) fn StatusRow(props: &StatusRowProps) -> Html {
    let shared_at = use_lab().workspace().shared_at;
    html! {
        <div class="sb-status">
            <HealthLine snapshot={props.snapshot.clone()} focus={props.focus.clone()} />
            if let Some(at) = shared_at {
                <span class="badge lead" role="note" aria-label="Shared moment"><Icon name="share" class="xs" />{ format!("Shared moment at {}", pace::seconds(at)) }</span>
            }
        </div>
    }
}
