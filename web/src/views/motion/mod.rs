//! The layer of wires and flights over every picture. It draws one frame, and has no timer of its own.

mod flights;
pub(crate) mod map;

use std::rc::Rc;

use lab_drawing::{Motion, Wire};
use lab_picture::frame::{Focus, Frame};
use lab_runtime::view::ClusterView;
use yew::prelude::*;

pub(crate) use self::flights::with_frames_in_flight;
use crate::{
    state::{
        context::use_lab,
        lab::{NarrativeScope, SandboxCommand, Snapshot},
        ui::{Ui, UiDispatcher},
    },
    views::drawing::wires::{Press, wire},
};

#[derive(Properties, PartialEq)]
pub(crate) struct LayerProps {
    pub motion: Motion,
    /// The width within which the flights' labels stay.
    pub width: f64,
    /// The view in which to look up names, and the records that a response carries.
    #[prop_or_default]
    pub view: Option<Rc<ClusterView>>,
    /// The click handler of each link, by the link's index. Without them, wires cannot be pressed.
    #[prop_or_default]
    pub presses: Rc<[Press]>,
    /// With this, a message opens in the inspector when it is pressed.
    #[prop_or_default]
    pub choose: Option<UiDispatcher>,
    #[prop_or_default]
    pub node_ref: NodeRef,
}

/// Paints the wires and flights of one `Motion`. It covers its parent, which must be positioned.
#[component]
pub(crate) fn Layer(props: &LayerProps) -> Html {
    let Motion { class, wires, routes } = &props.motion;
    let flights = routes.iter().map(|route| flights::flight(route, props.view.as_deref(), props.choose.as_ref()));

    // The inspector lists the same messages, and each node's menu its links, for the keyboard and for screen readers.
    html! {
        <div class={classes!("mo-layer", *class, props.choose.is_some().then_some("is-still"))} style={format!("--width:{}px", props.width)}
            ref={props.node_ref.clone()} aria-hidden="true">
            <svg><Wires wires={wires.clone()} presses={props.presses.clone()} /><g>{ for routes.iter().map(flights::trail) }</g></svg>
            <>{ for flights }</>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct WiresProps {
    wires: Vec<Wire>,
    presses: Rc<[Press]>,
}

/// As a component, the wires are not painted again while only flights move.
#[component]
fn Wires(WiresProps { wires, presses }: &WiresProps) -> Html {
    let press = |wire: &Wire| presses.get(wire.link?);
    // The mark of a cut lies above all wires, so that pressing it never cuts another one.
    let cross = |wire: &Wire| {
        let (x, y) = wire.cross?;
        let path = AttrValue::from(format!("M{x:.0} {y:.0}m-5-5l10 10m0-10l-10 10"));
        Some(html! { <g class="mo-cross"><path d={path.clone()} />{ press(wire).map(|press| press.area(path)) }</g> })
    };
    html! { <><g>{ for wires.iter().map(|it| wire(it, press(it))) }</g><g>{ for wires.iter().filter_map(cross) }</g></> }
}

/// Returns the newest frame, and renders the caller again for each frame between two snapshots. `frame` is the
/// snapshot's own.
#[hook]
pub(crate) fn use_moving_frame(frame: &Rc<Frame>) -> Rc<Frame> {
    let lab = use_lab();
    let redraw = use_force_update();
    use_effect_with(lab.clone(), |lab| {
        let redraw: Rc<dyn Fn()> = Rc::new(move || redraw.force_update());
        lab.on_motion(&redraw);
        move || drop(redraw)
    });
    lab.frame_since_snapshot().unwrap_or_else(|| frame.clone())
}

/// Reports what the calling picture can draw, so that the scheduler holds the clock for nothing else.
#[hook]
pub(crate) fn use_focus(focus: Focus) {
    let lab = use_lab();
    use_effect_with((lab, focus), |(lab, focus)| {
        lab.send(SandboxCommand::SetFocus(Some(focus.clone())));
        let lab = lab.clone();
        move || lab.send(SandboxCommand::SetFocus(None))
    });
}

/// Tells the controller that the caller shows the latest narrative. The picture then turns to an action's subject, and
/// waits for the user to read.
#[hook]
pub(crate) fn use_telling(ui: &Ui) {
    let lab = use_lab();
    let follows_narrative = ui.follows_vote || (ui.scene.is_none() && !ui.shows_all);
    let scope = NarrativeScope { partition: ui.partition.clone(), subject: follows_narrative.then(|| ui.subject()) };
    use_effect_with((lab, scope), |(lab, scope)| {
        lab.send(SandboxCommand::SetNarrativeScope(Some(scope.clone())));
        let lab = lab.clone();
        move || lab.send(SandboxCommand::SetNarrativeScope(None))
    });
}

/// Draws the label that says how the picture's time relates to the cluster's.
pub(crate) fn pace_label(snapshot: &Snapshot) -> Html {
    let is_fast = snapshot.pace.as_ref().is_some_and(|pace| pace.is_fast);
    html! { if let Some(pace) = &snapshot.pace { <span class="mo-pace"><b class={classes!(is_fast.then_some("is-fast"))}>{ &pace.text }</b></span> } }
}
