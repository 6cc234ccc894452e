//! Selecting a part of the map: a partition, a topic, a group or the quorum then takes the grid's place.

use lab_common::id::TopicPartition;
use lab_lessons::Scene;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use super::{Cx, edit::AddBroker};
use crate::{
    base::icon::Glyph,
    state::ui::{Selection, UiAction},
};

impl Cx<'_> {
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
        if !is_whole && (self.lesson.is_some() || !super::is_map(self.props.scene)) {
            return Html::default();
        }
        let is_unfolded = self.props.ui.unfolded;
        let choose = self.choose.clone();
        html! {
            <div class="mp-nav">
                <button class="cl-button" onclick={self.on_select(is_whole.then_some(Scene::Quorum), None)}>
                    if is_whole { { "Quorum" } } else { <Glyph name="left" />{ "Whole cluster" } }
                </button>
                if is_whole {
                    <button class="cl-button" title={format!("Show the keys and values in {}", self.props.partition.topic)}
                        onclick={self.on_select(Some(Scene::Flow), None)}>{ "Records" }</button>
                    <button class="cl-button" aria-expanded={is_unfolded.to_string()} title="Show or fold every topic and replica, also internal ones (+ and −)"
                        onclick={move |_| choose.dispatch(UiAction::Unfold(!is_unfolded))}>{ if is_unfolded { "Fold" } else { "Unfold" } }</button>
                    <AddBroker />
                    if self.is_narrow || !self.layout.is_grid { { self.topic_buttons() } }
                }
            </div>
        }
    }
}
