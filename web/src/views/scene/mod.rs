//! The scenes that have a layout of their own, such as an axis of event time. Each is a row of a directed picture, or
//! stands for the picture of the cluster.
//!
//! A scene is a function that lays itself out for a size and fills a `canvas`. `context` is its input, and
//! `widgets` and `controls` are shared components. It only lays the routes of flights, which `views::motion` draws.
//!
//! # Add a scene
//!
//! A lesson's new picture is a layout in `lab-drawing`, which is checked without a browser. Add a scene only for a view of
//! the Sandbox that has controls of its own.
//!
//! 1. Add a variant to `Scene` and `Scene::ALL` in `core/picture/src/scene.rs`. List the parts that lessons may
//!    highlight in `lessons/src/format/scene.rs`.
//! 2. If the sections of the cluster's picture can draw it, list them in `web/src/views/cluster/sections.rs`.
//!    Otherwise, write a `draw` function in `web/src/views/scene`. It reads a `SceneContext` (view, events and size), computes
//!    rectangles for the wide and the narrow layout, and puts cards, wires and routes on a `Canvas`. It derives
//!    everything from its input, so rewinding and live clusters need no extra code.
//! 3. List the requests that it draws in `core/picture/src/frame/focus.rs`, and put its styles in a file of
//!    `static/css`, as `gate.css` does.
//! 4. Give each part a `data-part` attribute. Highlights and links in the text find it by that. A callout can
//!    point to the canvas's cards and marks, and to its landmarks within a card.

mod canvas;
mod context;
mod controls;
mod layer;

mod producers;
mod track;
mod widgets;

mod batch;
mod dashboard;
mod directories;
mod gate;
mod join;
mod machine;
mod mirroring;
mod schema_editor;
mod sizing;
mod tiered;
mod transaction;
mod windows;

use std::{cell::OnceCell, rc::Rc};

use lab_common::id::NodeId;
use lab_drawing::geometry::rect;
use lab_lessons::format::scene::{Part, Scene};
use lab_picture::{frame::Focus, place::Place};
use yew::prelude::*;

use self::{
    canvas::Canvas,
    context::SceneContext,
    gate::Captured,
    layer::{Moving, SceneLayer},
};
use crate::{
    base::hooks::use_size,
    state::{
        context::{use_lab, use_marked},
        lab::Snapshot,
        model::{self, subject::Subject},
        settings::Theme,
    },
    views::{
        drawing::SceneLandmarks,
        motion::use_focus,
        widgets::{health::HealthLine, mirror},
    },
};

/// The largest (width, height), in CSS pixels, at which a lesson diagram is laid out. Given more space, the diagram is
/// magnified instead of spread out.
const FULL_SIZE: (f64, f64) = (1100.0, 740.0);
/// The minimum width, in CSS pixels, at which a lesson diagram is laid out. In less space the diagram is clipped.
const MIN_WIDTH: f64 = 300.0;
/// The space, in CSS pixels, left around a lesson diagram for outlines and shadows.
const MARGIN: f64 = 8.0;

#[derive(Properties, PartialEq)]
pub(crate) struct SceneViewProps {
    pub snapshot: Rc<Snapshot>,
    pub subject: Subject,
    #[prop_or_default]
    pub highlights: Vec<Part>,
    /// The diagram element that the user is hovering over or has focused, either directly or through a linked term in
    /// the lesson text.
    #[prop_or_default]
    pub pointed: Option<Part>,
    /// The names of the actions, such as `kill` and `start`, that the learner can trigger with buttons in the diagram.
    /// A subset of [`lab_lessons::format::scene::SCENE_VERBS`].
    #[prop_or_default]
    pub verbs: Vec<&'static str>,
    /// The nodes on which the lesson step expects the learner to act. If any are listed, only nodes of the same kinds
    /// get action buttons. For example, listing one broker gives buttons to all brokers.
    #[prop_or_default]
    pub targets: Vec<NodeId>,
    /// Whether the one-line summary of the cluster's health is shown above the diagram.
    #[prop_or(true)]
    pub has_status: bool,
    /// Whether the scene is a row of a directed step, whose height it must not exceed.
    #[prop_or_default]
    pub is_row: bool,
    /// The colour theme, on which the dashboard's charts depend.
    #[prop_or_default]
    pub theme: Option<Theme>,
}

#[component]
pub(crate) fn SceneView(props: &SceneViewProps) -> Html {
    let (lab, marked, area) = (use_lab(), use_marked(), use_node_ref());
    let (SceneViewProps { snapshot, subject, .. }, size) = (props, use_size(&area));
    let focus = Focus::of_scene(subject.scene, &subject.partition);
    use_focus(focus.clone());
    let reporter = use_context::<SceneLandmarks>();
    let mut landmarks = Vec::new();
    let scheduler = snapshot.playhead.scheduler.borrow();
    let captured = use_mut_ref(Captured::default);
    let zoom = (size.0 / FULL_SIZE.0).min(size.1 / (FULL_SIZE.1 + 2.0 * MARGIN)).max(1.0);
    let mut event = None;
    let picture = lab.history(|event_history| {
        let (view, events) = (&*snapshot.view, event_history.until(snapshot.now));
        let cx = SceneContext {
            subject,
            view,
            shared_view: &snapshot.view,
            events,
            headlines: model::headlines(view),
            flights: snapshot.frame.flights.iter().map(|(flight, _)| flight).filter(|it| matches!(it.from, Place::Part(_)) || focus.includes(&it.transfer)).collect(),
            history: scheduler.history(view.at),
            width: (size.0 / zoom - 2.0 * MARGIN).floor().max(MIN_WIDTH),
            height: (size.1 / zoom - 2.0 * MARGIN).floor(),
            is_row: props.is_row,
            highlights: &props.highlights,
            pointed: props.pointed.as_ref(),
            verbs: if snapshot.no_faults.is_some() { &[] } else { &props.verbs },
            targets: &props.targets,
            picked: marked.picked.as_ref(),
            lab: &lab,
            theme: props.theme,
            captured: &captured,
            produced: OnceCell::new(),
        };
        let mut canvas = Canvas::new(&cx);
        let height = draw(&cx, &mut canvas);
        event = canvas.event.take();
        let width = cx.width;
        let mirror = (subject.scene != Scene::Dashboard).then(|| html! { <div class="hide">{ mirror::brokers(view, &cx.headlines, &canvas.nodes) }{ mirror::partitions(&cx.headlines, false) }</div> });
        // A step has its scene in the middle of its row.
        let top = if props.is_row { ((cx.height - height) / 2.0).max(0.0).round() } else { 0.0 };
        landmarks = canvas.landmarks(top, zoom);
        let routes = std::mem::take(&mut canvas.routes);
        let layer = html! { <SceneLayer {routes} {width} view={snapshot.view.clone()} /> };
        let style = format!("top:{top}px;width:{width}px;height:{height}px;zoom:{zoom:.3}");
        html! { <>{ mirror }<div class={classes!("sc-scene", cx.is_narrow().then_some("is-narrow"))} {style} data-scene={subject.scene.name()}>{ canvas.finish() }{ layer }</div></> }
    });
    use_effect_with((reporter, landmarks), |(reporter, landmarks)| {
        reporter.iter().for_each(|reporter| reporter.0.set(landmarks.clone()));
    });
    // The Sandbox has the cluster's health in its bar, without the scene's own sentence.
    let is_sandbox = snapshot.course.is_none() && (snapshot.live.is_some() || lab.workspace().address.is_some());
    html! {
        <>
            if props.has_status { <HealthLine snapshot={snapshot.clone()} focus={subject.partition.clone()} {event} has_why=true /> }
            else if is_sandbox { <p class="sc-note-line">{ event }</p> }
            <div class="sc-area" ref={area}><Moving frame={snapshot.frame.clone()}>{ picture }</Moving></div>
        </>
    }
}

/// Draws the kind of lesson diagram that `cx.subject` selects onto `canvas`. Returns its height in CSS pixels.
fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    if cx.highlight("schema-editor").is_some() {
        canvas.custom(html! { <schema_editor::SchemaEditor key="schema-editor" /> });
        return cx.height;
    }
    let needs_partition = !matches!(cx.subject.scene, Scene::Dashboard | Scene::Directories);
    if cx.view.nodes.is_empty() || needs_partition && cx.partition(&cx.subject.partition).is_none() {
        return empty(cx, canvas, "This scene needs a topic, and the cluster has none yet.");
    }
    match cx.subject.scene {
        Scene::Gate if let Some(security) = &cx.view.security => gate::draw(cx, canvas, security),
        Scene::Gate => empty(cx, canvas, "This scene needs a cluster with listeners or quotas."),
        Scene::Windows => windows::draw(cx, canvas),
        Scene::Machine => machine::draw(cx, canvas),
        Scene::Dashboard => dashboard::draw(cx, canvas),
        Scene::Batch => batch::draw(cx, canvas),
        Scene::Transaction => transaction::draw(cx, canvas),
        Scene::Join => join::draw(cx, canvas),
        Scene::Mirror => mirroring::draw(cx, canvas),
        Scene::Sizing => sizing::draw(cx, canvas),
        Scene::Tiered => tiered::draw(cx, canvas),
        Scene::Directories => directories::draw(cx, canvas),
        Scene::Flow
        | Scene::Replication
        | Scene::Group
        | Scene::Quorum
        | Scene::Log
        | Scene::Pipeline
        | Scene::Storage
        | Scene::Services => empty(cx, canvas, "This scene has no layout of its own: declare its rows instead."),
    }
}

/// Draws a box with the explanation `why` in place of a diagram that has nothing to show. Returns the box's height in
/// CSS pixels.
fn empty(cx: &SceneContext<'_>, canvas: &mut Canvas, why: &'static str) -> f64 {
    let card = canvas::Card::new("empty", rect(0.0, 0.0, cx.width, 120.0), "sc-card sc-empty is-absent");
    canvas.card(card, html! { { why } });
    120.0
}
