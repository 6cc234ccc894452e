//! Dragging a replica onto another broker. Any element with `data-replica` inside a broker's `data-node` can be
//! dragged.
//!
//! Touch input scrolls the stage instead of dragging, so touch and keyboard users move a replica with the Move button.

use std::{cell::RefCell, rc::Rc};

use gloo::events::EventListener;
use lab_common::id::NodeId;
use lab_runtime::view::PartitionView;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::reassign::move_replica;
use crate::state::{context::use_lab, lab::Lab, model::reassign};

/// The distance in pixels that the pointer must move while pressed to start a drag. A shorter movement is a click.
const THRESHOLD_PX: i32 = 6;

struct Drag {
    partition: PartitionView,
    from: NodeId,
    targets: Vec<NodeId>,
    start: (i32, i32),
    /// The pointer's position, or `None` until it has moved at least `THRESHOLD_PX`.
    position: Option<(i32, i32)>,
    /// The broker under the pointer, if the dragged replica may be moved to it.
    over: Option<NodeId>,
}

impl Drag {
    fn begin(lab: &Lab, event: &PointerEvent) -> Option<Self> {
        if event.button() != 0 || event.pointer_type() == "touch" {
            return None;
        }
        let handle = event.target_dyn_into::<Element>()?.closest("[data-replica]").ok()??;
        let (name, view) = (handle.get_attribute("data-replica")?, lab.view());
        let partition = view.headline().into_iter().map(|h| h.partition).find(|it| it.name.to_string() == name)?;
        let (targets, start) = (reassign::targets(&view, &partition), (event.client_x(), event.client_y()));
        Some(Self { partition, from: broker_of(&handle)?, targets, start, position: None, over: None })
    }

    fn follow(&mut self, event: &PointerEvent) {
        let (x, y) = (event.client_x(), event.client_y());
        if self.position.is_some() || (x - self.start.0).abs() + (y - self.start.1).abs() >= THRESHOLD_PX {
            let below = gloo::utils::document().element_from_point(x as f32, y as f32);
            self.position = Some((x, y));
            self.over = below.as_ref().and_then(broker_of).filter(|broker| self.targets.contains(broker));
        }
    }
}

fn broker_of(element: &Element) -> Option<NodeId> {
    element.closest("[data-node]").ok()??.get_attribute("data-node")?.parse().ok().map(NodeId)
}

/// Updates the drag-and-drop `state` for one pointer or key event, and starts a reassignment when a replica is dropped
/// on an eligible broker. Returns whether a redraw is needed.
fn handle(lab: &Lab, state: &RefCell<Option<Drag>>, event: &Event) -> bool {
    let before = state.take();
    let was_visible = before.as_ref().is_some_and(|drag| drag.position.is_some());
    let is_escape = event.dyn_ref::<KeyboardEvent>().is_some_and(|event| event.key() == "Escape");
    let after = match (event.type_().as_str(), event.dyn_ref::<PointerEvent>(), before) {
        ("pointerdown", Some(event), _) => Drag::begin(lab, event),
        ("pointermove", Some(event), Some(mut drag)) => {
            drag.follow(event);
            Some(drag)
        }
        ("pointerup", _, Some(Drag { partition, from, over: Some(to), .. })) => {
            move_replica(lab, &partition, from, to);
            None
        }
        ("keydown", _, drag) if !is_escape => drag,
        _ => None,
    };
    let is_visible = after.as_ref().is_some_and(|drag| drag.position.is_some());
    state.replace(after);
    was_visible || is_visible
}

/// Implements dragging a replica to another broker. During a drag, it draws a label at the pointer and outlines the
/// brokers that can accept the replica.
#[component]
pub(super) fn ReplicaDrag() -> Html {
    let (lab, redraw) = (use_lab(), use_force_update());
    let state = use_mut_ref(|| None::<Drag>);
    let shared = Rc::clone(&state);
    use_effect_with((), move |()| {
        let listeners = ["pointerdown", "pointermove", "pointerup", "pointercancel", "keydown"].map(|kind| {
            let (lab, state, redraw) = (lab.clone(), Rc::clone(&shared), redraw.clone());
            EventListener::new(&gloo::utils::document(), kind, move |event| {
                if handle(&lab, &state, event) {
                    redraw.force_update();
                }
            })
        });
        move || drop(listeners)
    });
    let state = state.borrow();
    let Some(drag @ Drag { position: Some((x, y)), .. }) = &*state else { return Html::default() };
    let outline = |broker: &NodeId| {
        let line = if drag.over == Some(*broker) { "solid" } else { "dotted" };
        format!("#cluster [data-node='{broker}']{{outline:2px {line} var(--leader);outline-offset:-1px}}")
    };
    let name = &drag.partition.name;
    html! {
        <>
            <style>{ drag.targets.iter().map(outline).collect::<String>() }</style>
            <div class="sb-dragged" style={format!("--x:{x}px;--y:{y}px")} aria-hidden="true">
                { drag.over.map_or_else(|| name.to_string(), |to| format!("Move {name} to broker {to}")) }
            </div>
        </>
    }
}
