//! The map's grid, in which brokers are columns and partitions are rows.

use lab_common::id::TopicPartition;
use lab_lessons::Scene;
use lab_picture::place::Place;
use lab_runtime::view::{Headline, NodeView};
use yew::prelude::*;

use super::{
    Cx,
    edit::{AddPartition, AddTopic},
    nodes::buttons,
    rack::RackGroup,
    topics::{open_label, problem},
};
use crate::{
    state::{
        model::{self, rack::Rack},
        ui::Selection,
    },
    views::directed::tone_class,
};

impl Cx<'_> {
    /// Returns the partitions that have a row. If not all do, those that are open or in a narrative take the last rows.
    pub(super) fn grid_rows(&self) -> Vec<&Headline> {
        let ui = &self.props.ui;
        let open = &self.props.partition;
        let is_listed =
            |it: &&Headline| ui.unfolded || !model::is_internal(&it.partition) || it.partition.name == *open;
        let mut all: Vec<&Headline> = self.headlines.iter().filter(is_listed).collect();
        if ui.unfolded || all.len() <= self.layout.rows {
            return all;
        }
        if let Selection::Node(id) = &ui.selection
            && all.iter().any(|it| it.partition.replicas.contains(id))
        {
            all.retain(|it| it.partition.replicas.contains(id));
            return all;
        }

        let subjects = self.subjects();
        let is_subject = |it: &Headline| subjects.contains(&it.partition.name);
        let folded = all.split_off(self.layout.rows);
        let free = all.iter_mut().rev().filter(|it| !is_subject(it));
        free.zip(folded.into_iter().rev().filter(|it| is_subject(it))).for_each(|(row, subject)| *row = subject);
        all
    }

    /// Returns the open partition, that of the learner's record, and those that a callout is about.
    pub(super) fn subjects(&self) -> Vec<TopicPartition> {
        let reported = self.callouts.iter().filter_map(|callout| {
            let part = callout.part.as_ref().filter(|part| ["partition", "replica"].contains(&part.kind.as_str()))?;
            let (topic, index) = part.name.as_deref()?.split('@').next()?.rsplit_once('-')?;
            Some(TopicPartition::new(topic, index.parse().ok()?))
        });
        let own = self.film.journey(self.view.at).map(|(journey, _)| journey.partition.clone());
        [self.props.partition.clone()].into_iter().chain(own).chain(reported).collect()
    }

    pub(super) fn grid(&self) -> Html {
        let rows = self.grid_rows();
        let mut racks = model::rack::racks(self.view);
        racks.retain(|it| it.name.is_some() || !it.brokers.is_empty());
        let class = classes!(
            "mp-grid",
            racks.iter().any(|rack| rack.name.is_some()).then_some("has-racks"),
            (!self.layout.is_column_wide).then_some("is-slim"),
            (!self.layout.is_tall()).then_some("is-low"),
            (self.layout.tiles == 0).then_some("has-chips"),
        );

        let rack = |rack: Rack| {
            let columns: Html =
                rack.brokers.iter().filter_map(|id| Some(self.column(self.view.node(*id)?, &rows))).collect();
            let style = format!("flex-grow:{}", rack.brokers.len().max(1));
            let key = rack.name.clone().unwrap_or_default();
            html! { <div {key} class="mp-rack" {style}><RackGroup {rack}><div class="mp-columns">{ columns }</div></RackGroup></div> }
        };
        html! {
            <div {class} style={format!("--row:{}px;--tiles:{}", self.layout.row_px, self.layout.tiles)}>
                <div class="mp-labels">
                    <div class="mp-head">if !self.is_narrow { { self.topic_buttons() } }</div>
                    <>{ for rows.iter().map(|row| self.label(row)) }</>
                </div>
                <>{ for racks.into_iter().map(rack) }</>
            </div>
        }
    }

    pub(super) fn topic_buttons(&self) -> Html {
        let topic = &self.props.partition.topic;
        let partitions = self.headlines.iter().filter(|it| it.partition.name.topic == *topic).count() as i32;
        html! {
            <>
                <AddTopic />
                if partitions > 0 && !model::is_internal_topic(topic) { <AddPartition topic={topic.clone()} {partitions} /> }
            </>
        }
    }

    fn label(&self, row: &Headline) -> Html {
        let partition = &row.partition;
        let name = &partition.name;
        let part = format!("partition:{name}");
        let minimum = Some(partition.min_insync_replicas).filter(|it| *it > 0).map(|it| format!(", min. {it}"));
        let isr = match partition.leader {
            ..0 => "No leader".to_owned(),
            _ => format!("{} in sync{}", partition.isr.len(), minimum.unwrap_or_default()),
        };
        let replicas = format!("Replicas {}", model::list(&partition.replicas, ", "));
        let facts = format!("{replicas}, high watermark {}", row.high_watermark);

        let class = classes!("mp-label", problem(partition).map(|_| "is-bad"), self.emphasis(&part));
        html! {
            <div key={name.to_string()} class="mp-row">
                <div {class} data-part={part} aria-current={(*name == self.props.partition).then_some("true")}>
                    <b><span>{ &name.topic }</span>{ format!("-{}", name.partition) }</b>
                    <small class="mp-replicas">{ replicas }</small>
                    <small class="mp-isr">{ isr }</small>
                    <button aria-label={open_label(name, problem(partition))} onclick={self.on_select(Some(Scene::Replication), Some(name))}
                        title={format!("Show the replicas of {name} side by side. {facts}, leader epoch {}.", model::number_or_unknown(partition.leader_epoch))} />
                </div>
            </div>
        }
    }

    fn column(&self, node: &NodeView, rows: &[&Headline]) -> Html {
        let id = node.id;
        let party = self.broker_party(node);
        let is_folded = |it: &&Headline| {
            it.partition.replicas.contains(&id)
                && !model::is_internal(&it.partition)
                && !rows.iter().any(|row| std::ptr::eq(*row, *it))
        };
        let folded: Vec<&Headline> = self.headlines.iter().filter(is_folded).collect();
        let late = folded.iter().filter(|it| !it.partition.isr.contains(&id)).count();

        let class = classes!("mp-column", "dr-part", tone_class(party.tone), self.emphasis(&party.part));
        html! {
            <div key={id.0} {class} role="group" aria-label={party.name.clone()} aria-description={model::broker_description(self.view, node, &self.headlines)}
                data-node={id.to_string()} data-state={self.view.state_of(node).name()} data-part={party.part.clone()}>
                <div class="mp-head" data-place={Place::Node(id).to_string()}>
                    { self.selectable(id, &party, self.session_ring(id)) }{ buttons(node, "broker") }
                </div>
                { self.heartbeats(node) }
                <>{ for rows.iter().map(|row| html! { <div key={row.partition.name.to_string()} class="mp-row">{ self.cell(row, node) }</div> }) }</>
                <div class="mp-foot">
                    if !folded.is_empty() { { self.folded(id, folded.len(), late) } }
                    { for self.remarks(node).into_iter().map(|remark| html! { <small title={remark.clone()}>{ remark }</small> }) }
                </div>
            </div>
        }
    }

    /// Labels the wire from a broker to the active controller, with the time that its session has left once it is silent.
    fn heartbeats(&self, node: &NodeView) -> Html {
        let (text, is_bad) = match self.session_left(node) {
            Some(left) if self.layout.is_column_wide => (format!("Session ends in {left}"), true),
            Some(left) => (left, true),
            None if !self.layout.is_column_wide || self.props.snapshot.no_faults.is_some() => return Html::default(),
            None if self.view.running_controller().is_none() => ("No active controller".into(), false),
            None if model::fenced(self.view, node.id) => ("No session".into(), true),
            None => ("Heartbeats".into(), false),
        };
        html! { <small class={classes!("mp-beat", is_bad.then_some("is-bad"))}>{ text }</small> }
    }
}
