//! Draws a system: its actors in one line, its data stores in another, and the wires between them.
//!
//! A step's row `system` and the scene Pipeline share it.

mod layout;
mod parts;

use std::rc::Rc;

use lab_lessons::format::scene::Part;
use lab_picture::{
    frame::Frame,
    system::{DataStore, System},
};
use lab_runtime::view::ClusterView;
use yew::prelude::*;

use self::layout::Layout;
use super::Cx;
use crate::{
    base::hooks::use_size,
    views::{
        motion::{
            Layer, Routing,
            system::{Arrangement, gap_place},
            use_revision,
        },
        widgets::markdown::formatted,
    },
};

#[derive(Properties, PartialEq)]
pub(crate) struct SystemProps {
    pub system: Rc<System>,
    pub frame: Rc<Frame>,
    /// The parts that are highlighted or pointed at.
    pub lit: Vec<Part>,
    /// The buttons and details of actors, by their names.
    #[prop_or_default]
    pub extras: Vec<(String, Html)>,
    /// The view in which to look up the records that a response carries.
    #[prop_or_default]
    pub view: Option<Rc<ClusterView>>,
}

struct Drawing<'a> {
    props: &'a SystemProps,
    layout: Layout,
}

#[component]
pub(crate) fn SystemView(props: &SystemProps) -> Html {
    let area = use_node_ref();
    let (width, _) = use_size(&area);
    let revision = use_revision();
    let system = &props.system;
    let drawing = Drawing { props, layout: Layout::new(system, width, !props.extras.is_empty()) };

    let arrangement = drawing.layout.arrangement;
    let routing = Routing::System { system: system.clone(), arrangement };
    let areas = system.data_stores.chunk_by(|a, b| a.area == b.area).map(|data_stores| drawing.area(data_stores));
    html! {
        <div class={classes!("sy-system", if arrangement == Arrangement::Lines { "is-level" } else { "is-upright" })} style={drawing.layout.style()} ref={area}>
            <ul class="hide">{ for system.marks().into_iter().map(|mark| html! { <li>{ formatted(&mark) }</li> }) }</ul>
            <div class="sy-line sy-actors">{ for system.actors.iter().map(|actor| drawing.actor(actor)) }</div>
            <div class="sy-gap" data-place={gap_place().to_string()} />
            <div class="sy-line sy-stations" aria-hidden="true">{ for areas }</div>
            <Layer frame={props.frame.clone()} {routing} {revision} view={props.view.clone()} />
        </div>
    }
}

impl Drawing<'_> {
    /// Draws the boundary of Kafka or of another system, and within it that of a transaction.
    fn area(&self, data_stores: &[DataStore]) -> Html {
        let run = |run: &[DataStore]| {
            let parts = run.iter().map(|data_store| self.data_store(data_store));
            html! {
                <div class={classes!("sy-line", run[0].is_atomic.then_some("sy-atomic"))}>
                    { for parts }
                    if run[0].is_atomic { <b>{ "One transaction" }</b> }
                </div>
            }
        };
        html! {
            <div class="sy-area">
                <div class="sy-line">{ for data_stores.chunk_by(|a, b| a.is_atomic == b.is_atomic).map(run) }</div>
                <b>{ data_stores[0].area.name() }</b>
            </div>
        }
    }
}

impl Cx<'_> {
    /// Draws the row that is a system.
    pub(super) fn system(&self, system: &Rc<System>) -> Html {
        let controls = self.props.controls.iter().filter(|(id, _)| *id == self.row.id).map(|(_, it)| it.clone());
        let frame = self.props.frame.clone().unwrap_or_default();
        html! {
            <key={self.row.id.clone()}>
                <SystemView system={system.clone()} {frame} lit={Vec::from_iter(self.props.pointed.clone())} />
                <div class="sy-buttons">{ for controls }</div>
            </>
        }
    }
}
