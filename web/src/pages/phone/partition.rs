//! A partition as one row per replica, on a shared offset axis.

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_runtime::view::{ClusterView, Headline, ProcessState};
use yew::prelude::*;

use crate::{
    base::icon::Crown,
    state::{
        context::use_choose,
        model::{self, Role, Strip},
        ui::{Selection, UiAction},
    },
    views::{
        stage::move_button,
        widgets::log::{interactive::Log, size::Size, strip::LogStrip},
    },
};

#[derive(Properties, PartialEq)]
pub struct PartitionProps {
    pub view: Rc<ClusterView>,
    pub headline: Headline,
    /// Whether this is the partition that the user is inspecting. It is drawn larger, with `children` as a caption
    /// below it.
    pub big: bool,
    pub children: Html,
}

#[component]
pub fn Partition(props: &PartitionProps) -> Html {
    let choose = use_choose();
    let (view, h) = (&props.view, &props.headline);
    let name = h.partition.name.clone();
    let pick = {
        let name = name.clone();
        Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Partition(name.clone()))))
    };
    let records = if props.big { Size::PHONE.cells() as usize } else { 0 };
    let under = (h.partition.isr.len() as i32) < h.partition.min_insync_replicas;
    html! {
        <section class="pt">
            <header>
                <button class="pick" onclick={pick} aria-label={format!("Inspect {name}")}>{ name.to_string() }</button>
                if props.big { <span data-word="leader epoch" class={classes!("badge", if h.partition.leader < 0 { "fault" } else { "lead" })}>{ format!("epoch {}", h.partition.leader_epoch) }</span> }
                <span class="end"><span data-word="in-sync replicas" class={under.then_some("warn")}>{ model::isr_label(&h.partition) }</span><span data-word="high watermark">{ "HW " }<b>{ if h.high_watermark < 0 { "–".to_owned() } else { h.high_watermark.to_string() } }</b></span></span>
            </header>
            { for h.partition.replicas.iter().filter_map(|id| Some(row(view, *id, &model::strip(view, h, *id, records)?, props.big))) }
            if props.big { { props.children.clone() } }
        </section>
    }
}

fn row(view: &ClusterView, id: NodeId, strip: &Strip, big: bool) -> Html {
    let process = view.node(id).map_or(ProcessState::Down, |node| node.process);
    let down = process == ProcessState::Down;
    let state = match strip.role {
        Role::Leader => "leader",
        _ if down => "down",
        _ if process == ProcessState::Paused => "paused",
        Role::InSync => "in sync",
        Role::Out => "out of ISR",
    };
    let pulse = big && view.in_flight.iter().any(|f| !f.facts.background && f.facts.to == id && f.facts.records > 0);
    let class = classes!("rw", down.then_some("down"), (!big).then_some("little"), pulse.then_some("pulse"));
    html! {
        <div key={id.0} {class}>
            <span class="nm">{ format!("B{id}") }
                if strip.role == Role::Leader { <Crown /> } if strip.was_leader { <Crown was=true /> }
                if strip.role == Role::InSync && big { <svg width="11" height="11" viewBox="0 0 11 11" aria-hidden="true"><path class="tick" d="M2 5.8 4.5 8.3 9 3" /></svg> }
            </span>
            if big { <span class="st" data-word="replica">{ strip.reassignment.unwrap_or(state) }</span> } else { <span class="far" data-word="high watermark">{ format!("HW {}", strip.high_watermark) }</span> }
            if big { <Log strip={strip.clone()} size={Size::PHONE} />{ move_button(strip) } } else { <LogStrip strip={strip.clone()} size={Size::LITTLE} /> }
        </div>
    }
}
