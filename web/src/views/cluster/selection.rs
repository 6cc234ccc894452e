//! Selecting a part of the map: a partition, a topic, a group or the quorum then takes the grid's place.

use lab_common::id::TopicPartition;
use lab_lessons::format::scene::Scene;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use super::{
    MapContext, PartitionChoice,
    edit::{AddBroker, AddPartition, AddTopic},
};
use crate::{
    base::icon::Glyph,
    state::{
        model,
        ui::{Selection, UiAction},
    },
    views::widgets::menu::Menu,
};

impl MapContext<'_> {
    /// Whether the user chooses the subject. A question or a lesson's step has its own.
    pub(super) fn can_select(&self) -> bool {
        self.lesson.is_none() || self.props.snapshot.course.as_ref().is_some_and(|course| course.scene.is_free)
    }

    /// Returns the callback that shows `scene`, with `partition` open if there is one.
    pub(super) fn on_select(&self, scene: Option<Scene>, partition: Option<&TopicPartition>) -> Callback<MouseEvent> {
        let choose = self.choose.clone();
        let partition = partition.cloned();
        Callback::from(move |_| {
            // The pressed button disappears, and would take the keyboard focus with it.
            if let Ok(Some(button)) = gloo::utils::document().query_selector(".mp-nav > button") {
                let _ = button.unchecked_into::<HtmlElement>().focus();
            }
            partition.iter().for_each(|it| choose.dispatch(UiAction::Open(Selection::Partition(it.clone()))));
            choose.dispatch(UiAction::Scene(scene));
        })
    }

    /// Draws the buttons in the map's corner. The first is one element in every selection, so that it keeps the focus.
    pub(super) fn navigation(&self) -> Html {
        let is_whole = self.props.scene.is_none();
        if !is_whole && (self.lesson.is_some() || !self.is_map()) {
            return Html::default();
        }

        let ui = &self.props.ui;
        let is_log = self.props.scene == Some(Scene::Log);
        let toggle = |action: fn(bool) -> UiAction, is_on: bool| {
            let choose = self.choose.clone();
            Callback::from(move |_| choose.dispatch(action(!is_on)))
        };
        let (onclick, text, title) = match is_whole {
            false => (self.on_select(None, None), "Whole cluster", None),
            true if ui.shows_all => {
                (toggle(UiAction::ShowAll, true), "Show one", Some("Follow one partition or group"))
            }
            true => {
                (toggle(UiAction::ShowAll, false), "Show all", Some("Show all partitions, wires, timers and buttons"))
            }
        };

        html! {
            <div class="mp-nav">
                if !is_whole || self.is_guided { <button class="cl-button" {title} {onclick}>if !is_whole { <Glyph name="left" /> }{ text }</button> }
                // The map turns to an election by itself, and must not take an open menu away.
                if (is_whole || ui.follows_vote) && self.props.controls.can_edit { { self.add_menu() } }
                // An embedded view has no list of scenes.
                if is_whole && self.is_guided && !self.props.can_produce { <button class="cl-button" onclick={self.on_select(Some(Scene::Flow), None)}>{ "Records" }</button> }
                if is_log || is_whole && (!self.is_calm() || ui.unfolded) {
                    <button class="cl-button" aria-expanded={ui.unfolded.to_string()} title="Show or fold all records, replicas and topics, also internal ones (+ and −)"
                        onclick={toggle(UiAction::Unfold, ui.unfolded)}>{ if ui.unfolded { "Fold" } else { "Unfold" } }</button>
                }
                if (is_log || self.props.scene == Some(Scene::Group)) && self.headlines.len() > 1 {
                    <PartitionChoice view={self.props.snapshot.view.clone()} partition={self.props.partition.clone()} />
                }
            </div>
        }
    }

    fn add_menu(&self) -> Html {
        let topic = &self.props.partition.topic;
        let partitions = self.headlines.iter().filter(|it| it.partition.name.topic == *topic).count() as i32;
        html! {
            <Menu label="Add to the cluster" class="cl-button" face={html! { <><Glyph name="plus" />{ "Add" }</> }}>
                <AddBroker />
                <AddTopic />
                if partitions > 0 && !model::is_internal_topic(topic) { <AddPartition topic={topic.clone()} {partitions} /> }
            </Menu>
        }
    }
}
