//! The controllers: a row above the map or, when the quorum is selected, the whole stage with their metadata logs.

use crate::views::widgets::parts::majority;
use crate::views::widgets::parts::metadata_tile;
use crate::views::widgets::parts::who;
use lab_common::{order::Order, text::tenths};
use lab_drawing::style::tone_class;
use lab_picture::{Scene, marks, place::Place, quorum, quorum::VoterCount};
use lab_runtime::view::{ClusterView, ControllerView, DeadlineKind, NodeView, ProcessState};
use yew::prelude::*;

use super::{MapContext, asides, buttons::ProcessButtons};
use crate::{
    state::{lab::Aside, model},
    views::widgets::parts::ring,
};

impl MapContext<'_> {
    pub(super) fn controllers(&self, has_logs: bool) -> Html {
        let mut voters: Vec<&NodeView> = model::controllers(self.view).collect();
        let standbys = voters.len().saturating_sub(1);
        // A phone needs the height, and pressing the active controller opens all of them.
        let is_folded = self.is_narrow && self.is_calm() && !has_logs && is_quorum_well(self.view);
        voters.retain(|node| !is_folded || node.controller.as_ref().is_some_and(|it| it.active.is_some()));
        // On the map, a controller stands as near to its rack as it can.
        voters.order_by_key(|node| node.rack.as_ref().filter(|_| !has_logs));

        let card = |(node, index): (&NodeView, usize)| {
            let rack = if !has_logs && !self.is_narrow { node.rack.as_ref() } else { None };
            let mut participant = quorum::voter(node, !self.layout.is_compact && rack.is_none());
            // A card has room for the votes or for the rack.
            if let Some(VoterCount { count, voters, .. }) = VoterCount::of_ballots(node) {
                participant.state =
                    format!("{} {}{}", participant.state, "●".repeat(count), "○".repeat(voters.saturating_sub(count)));
            } else if is_folded && standbys > 0 {
                participant.state = format!("Active, with {standbys} on standby");
            } else if let Some(rack) = rack {
                participant.state = format!("{}, rack {rack}", participant.state);
            }
            let timer = self
                .timers
                .get(DeadlineKind::Election, node.id)
                .filter(|timer| has_logs || self.shows_timer(timer))
                .map(|timer| ring(timer, "Time until it asks for votes"));
            let name = match self.is_calm() && !has_logs {
                true => html! {
                    <div class="cl-name">
                        { timer }{ who(&participant) }
                        <button aria-label={format!("Open controller {} in the quorum", node.id)} title={participant.state.clone()} onclick={self.on_select(Some(Scene::Quorum), None)} />
                    </div>
                },
                false => self.selectable(node.id, &participant, timer),
            };

            let class = classes!(
                "mp-voter",
                "dr-card",
                "dr-part",
                tone_class(participant.tone),
                self.emphasis(&participant.part)
            );
            html! {
                <div key={node.id.0} {class} style={format!("--index:{index};--side:{}", index % 2 + 1)} role="group" aria-label={participant.name.clone()}
                    aria-description={voter_description(node)} data-node={node.id.to_string()} data-part={participant.part.clone()} data-place={Place::Controller(node.id).to_string()}>
                    <div class="dr-head">{ name }<ProcessButtons node={node.id} name={format!("controller {}", node.id)} process={node.process} is_folded={self.layout.is_compact} /></div>
                    if let Some(log) = node.controller.as_ref().filter(|_| has_logs) { { self.metadata_log(node, log) } }
                </div>
            }
        };

        html! {
            <>
                { VoterCount::of_available(self.view).filter(|_| has_logs).map(majority) }
                <div class={classes!(if has_logs { "mp-quorum" } else { "mp-voters" }, is_folded.then_some("is-folded"))} role="group" aria-label="Controllers" aria-description={quorum_description(self.view)} data-part="quorum">
                    { for voters.into_iter().zip(1..).map(card) }
                </div>
                if has_logs && self.is_guided && !self.history.ballots().is_empty() { { asides::draw(Aside::Ballots, &self.props.snapshot) } }
            </>
        }
    }

    fn metadata_log(&self, node: &NodeView, log: &ControllerView) -> Html {
        let epoch = log.epoch;
        let vote = log
            .voted_for
            .map(|it| if it == node.id { ", voted for itself".into() } else { format!(", voted for {it}") });
        let timer =
            self.timers.get(DeadlineKind::Election, node.id).map(|it| format!("Times out in {}", tenths(it.left_ms)));

        let shelf = marks::metadata_log(node, marks::first_metadata_offset(self.view));
        html! {
            <>
                <p><b>{ format!("Epoch {epoch}{}", vote.unwrap_or_default()) }</b><span>{ timer }</span></p>
                <ul class="mp-metadata" aria-label={format!("Metadata log of controller {}", node.id)} data-part="metadata-log">{ for shelf.tiles.iter().map(metadata_tile) }</ul>
                <p><span>{ format!("Metadata log ends at {}", model::number_or_unknown(log.log_end_offset)) }</span>
                    <span>{ format!("Committed to {}", model::number_or_unknown(log.high_watermark)) }</span></p>
            </>
        }
    }
}

/// Whether every controller runs and follows the active one, and no link of theirs is faulty.
pub(super) fn is_quorum_well(view: &ClusterView) -> bool {
    let active = view.running_controller().map(|node| node.id);
    let is_well = |node: &NodeView| {
        node.process == ProcessState::Alive
            && node.controller.as_ref().is_some_and(|it| it.leader == active && !it.is_observer)
            && view.links.iter().all(|link| link.a != node.id && link.b != node.id)
    };
    active.is_some() && model::controllers(view).all(is_well)
}

fn voter_description(node: &NodeView) -> String {
    match (node.process, &node.controller) {
        (ProcessState::Alive, Some(controller)) if controller.active.is_some() => "alive, active".into(),
        (ProcessState::Alive, Some(controller)) if controller.leader.is_some() => "alive, voter".into(),
        (ProcessState::Alive, Some(controller)) => format!("alive, {}", controller.role.name()),
        (process, _) => process.name().into(),
    }
}

fn quorum_description(view: &ClusterView) -> String {
    let active = view.active_controller().filter(|node| node.process == ProcessState::Alive);
    let active = active.map_or_else(|| "no active controller".into(), |node| format!("active controller {}", node.id));
    let epoch = model::controllers(view).filter_map(|node| Some(node.controller.as_ref()?.epoch)).max().unwrap_or(0);
    let up = model::controllers(view).filter(|node| node.process == ProcessState::Alive).count();
    format!("{active}, quorum epoch {epoch}, {up} of {} voters up", model::controllers(view).count())
}
