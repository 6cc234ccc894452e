//! The picture of a cluster that no step directs: in the Sandbox, on a live cluster, in an incident and beside a question.
//!
//! It is a map: controllers above, producers on the left, consumers on the right, and a board between them. The board holds
//! the `grid` of brokers and partitions, or the sections of a selection or a scene. `views::motion` draws the wires and
//! what travels on them. On the user's own cluster, one `subject` has the colour and one `sentence` tells what happened.
//! In an incident, the map shows everything, and `callouts` lists it. The other modules are the parts and their controls.

mod asides;
mod assignment;
mod buttons;
mod callouts;
mod caption;
mod cell;
mod choice;
mod clients;
mod drag;
mod edit;
mod extent;
mod grid;
mod groups;
mod layout;
mod legend;
mod logs;
mod nodes;
mod produce;
mod producers;
mod quorum;
mod rack;
mod reassign;
mod sections;
mod selection;
mod sentence;
mod subject;
mod system;
mod topics;
mod wiring;

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::Subject;
use lab_drawing::style::NARROW_PX;
use lab_lessons::format::{
    model::Lesson,
    scene::{Part, Scene},
};
use lab_picture::{
    activity::History,
    frame::{Frame, Timers},
    motion::LiveScheduler,
    place::Place,
};
use lab_runtime::view::{ClusterView, Headline};
use yew::prelude::*;

pub(crate) use self::{
    buttons::Controls,
    caption::Caption,
    cell::record_selector,
    choice::{PartitionChoice, SceneChoice, next_scene},
    edit::{ProcessingForm, TopicForm},
    legend::Legend,
    produce::ProduceForm,
    reassign::MoveForm,
};
use self::{
    callouts::{Badges, Strip},
    layout::{CONSUMERS_PX, Layout, LayoutInput, PRODUCERS_PX},
    sections::{Section, is_map},
    sentence::Sentence,
};
use crate::{
    base::hooks::use_size,
    state::{
        context::{Marked, chooses, use_choose, use_lab, use_marked},
        lab::{Callout, Lab, Narration, Snapshot},
        model::{self, group::Group},
        ui::{Measure, Ui, UiAction, UiDispatcher},
    },
    views::{
        motion::{map::MapLayer, use_focus, with_frames_in_flight},
        scene::SceneView,
        widgets::{
            group::{highlighted_first, use_groups},
            health::HealthLine,
            mirror::WholeMirror,
        },
    },
};

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct ClusterProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
    /// The scene, or `None` for the whole cluster.
    pub scene: Option<Scene>,
    /// The partition that is open.
    pub partition: TopicPartition,
    #[prop_or_default]
    pub controls: Controls,
    #[prop_or_default]
    pub highlights: Vec<Part>,
    /// The part that the user points at, in the picture or in a lesson's text.
    #[prop_or_default]
    pub pointed: Option<Part>,
    /// The callouts that replace those derived from the events.
    #[prop_or_default]
    pub callouts: Option<Vec<Callout>>,
    /// Whether the line on the cluster's health stands above the picture.
    #[prop_or(true)]
    pub has_status: bool,
    /// Whether the map has the form for producing a record.
    #[prop_or_default]
    pub can_produce: bool,
}

/// The input of every section.
struct MapContext<'a> {
    props: &'a ClusterProps,
    view: &'a ClusterView,
    frame: &'a Frame,
    scheduler: &'a LiveScheduler,
    history: History<'a>,
    timers: Timers<'a>,
    headlines: Vec<Headline>,
    groups: Vec<Group>,

    /// Whether the picture says where to look, which it must not while the learner has to find that out.
    is_guided: bool,
    subject: Option<Subject>,
    callouts: Vec<Callout>,
    shown: Vec<Section>,
    layout: Layout,
    is_narrow: bool,
    lab: Lab,
    lesson: Option<Rc<Lesson>>,
    choose: UiDispatcher,
    marked: Marked,
}

#[component]
pub(crate) fn ClusterPicture(props: &ClusterProps) -> Html {
    let lab = use_lab();
    let ClusterProps { snapshot, partition, .. } = props;
    let is_form = props.highlights.iter().any(|part| part.kind == "calculator" || part.kind == "schema-editor");
    let narration = Rc::new(match &props.callouts {
        Some(callouts) if !callouts.is_empty() => {
            Narration { narratives: vec![callouts.clone()], ..Narration::default() }
        }
        None if !is_form => lab.narration(snapshot, partition),
        _ => Narration::default(),
    });
    let is_guided = lab.lesson().is_none() && props.callouts.is_none() && snapshot.question().is_none();
    subject::use_lead(narration.lead.clone().filter(|_| lab.lesson().is_none()));
    let strip = |is_reserved: bool| {
        // A replay's narrative is above the picture, and a question's verdict beside it.
        if is_guided && snapshot.narrative.is_some() || snapshot.question().is_some() {
            return Html::default();
        }
        if is_guided {
            return html! { <Sentence snapshot={snapshot.clone()} ui={props.ui.clone()} narration={narration.clone()} /> };
        }
        html! {
            <Strip snapshot={snapshot.clone()} narration={narration.clone()} {is_reserved} has_links={lab.lesson().is_none()} can_edit={props.controls.can_edit} />
        }
    };

    // Lessons of 0.3.0 name the flow scene for a secured cluster.
    let scene =
        props.scene.map(|it| if it == Scene::Flow && snapshot.view.security.is_some() { Scene::Gate } else { it });
    let has_editor = props.highlights.iter().any(|part| part.kind == "schema-editor");
    let content = match scene.filter(|scene| has_editor || sections::of_scene(Some(*scene)).is_empty()) {
        Some(scene) => html! {
            <>
                <SceneView snapshot={snapshot.clone()} subject={model::subject::Subject::new(scene, partition.clone())} highlights={props.highlights.clone()}
                    pointed={props.pointed.clone()} verbs={props.controls.verbs.clone()} targets={props.controls.targets.clone()}
                    has_status={props.has_status} theme={props.ui.settings.theme} />
                if !is_guided && !narration.narratives.is_empty() { <Badges narration={narration.clone()} /> }
                if is_guided || !narration.narratives.is_empty() { { strip(false) } }
            </>
        },
        None => html! {
            <>
                if props.has_status { <HealthLine snapshot={snapshot.clone()} focus={partition.clone()} has_why=true /> }
                <Map cluster={ClusterProps { scene, ..props.clone() }} narration={narration.clone()} {is_guided} />
                { strip(props.callouts.is_none() && (lab.lesson().is_none() || scene.is_none())) }
            </>
        },
    };
    html! { <ContextProvider<Controls> context={props.controls.clone()}>{ content }</ContextProvider<Controls>> }
}

#[derive(Properties, PartialEq)]
struct MapProps {
    cluster: ClusterProps,
    narration: Rc<Narration>,
    is_guided: bool,
}

#[component]
fn Map(MapProps { cluster: props, narration, is_guided }: &MapProps) -> Html {
    let area = use_node_ref();
    let stage = use_node_ref();
    let (width, _) = use_size(&area);
    let (_, height) = use_size(&stage);
    let lab = use_lab();
    let lesson = lab.lesson();

    let snapshot = &props.snapshot;
    let view = &snapshot.view;
    let scheduler = snapshot.playhead.scheduler.borrow();
    let headlines = model::headlines(view);
    let groups = use_groups(snapshot);
    let groups = highlighted_first(groups, view, &props.highlights);

    let brokers: Vec<NodeId> = model::brokers(view).map(|(node, _)| node.id).collect();
    let open = headlines.iter().find(|it| it.partition.name == props.partition);
    let replicas = open.map(|open| open.partition.replicas.clone()).unwrap_or_default();
    let callouts: Vec<Callout> = narration.callouts().cloned().collect();
    let subject = if *is_guided { subject::of(props, &groups) } else { None };
    let mut shown = sections::shown(props.scene, lesson.is_none(), brokers.len() > replicas.len(), &callouts);
    let is_incident = snapshot.course.as_ref().is_some_and(|course| course.is_incident);
    if is_incident {
        let partitions = headlines.iter().filter(|it| it.partition.name.topic == props.partition.topic).count();
        sections::keep_evidence(&mut shown, props.scene, quorum::is_quorum_well(view), partitions);
    }

    let is_narrow = width < NARROW_PX;
    let sides_px = if !is_map(props.scene, lesson.is_none()) || !shown.contains(&Section::Consumers) {
        0.0
    } else if shown.contains(&Section::Producers) {
        PRODUCERS_PX + CONSUMERS_PX
    } else {
        CONSUMERS_PX
    };
    let columns = if props.scene.is_none() { brokers.len() } else { 0 };
    let rows = headlines.iter().filter(|it| !model::is_internal(&it.partition) || it.partition.name == props.partition);
    let rack_px = if view.nodes.iter().any(|node| node.rack.is_some()) { 40.0 } else { 0.0 };
    let layout = Layout::new(&LayoutInput {
        width,
        height: height - rack_px,
        is_narrow,
        sides_px,
        brokers: columns,
        partitions: rows.count(),
        replicas: replicas.len(),
        subject: subject.as_ref(),
        has_cards: view.applications().next().is_some() || view.remote_storage.is_some(),
    });

    let drawn = if shown.contains(&Section::Brokers) {
        brokers
    } else if shown.contains(&Section::Replicas) {
        replicas
    } else {
        Vec::new()
    };
    let choose = use_choose();
    let marked = use_marked();
    let cx = MapContext {
        props,
        view,
        frame: &snapshot.frame,
        scheduler: &scheduler,
        history: scheduler.history(view.at),
        timers: Timers::of(view),
        headlines,
        groups,

        is_guided: *is_guided,
        subject,
        callouts,
        shown,
        layout,
        is_narrow,
        lab,
        lesson,
        choose,
        marked,
    };
    use_focus(cx.focus());
    // While they move, flights must not take a press that is meant for a button.
    let choose = (!snapshot.is_animated).then(|| cx.choose.clone());

    let class = classes!(
        "dr-picture",
        "cl-picture",
        if layout.has_sides { "has-sides" } else { "is-stacked" },
        is_narrow.then_some("is-narrow"),
        layout.is_compact.then_some("is-compact"),
        cx.is_calm().then_some("is-calm"),
        is_incident.then_some("is-symptom-first"),
        props.ui.follows_vote.then_some("is-voting"),
        cx.subject_group().map(|_| "is-about-group")
    );
    html! {
        <div class="cl-stage" data-scene={props.scene.map_or("cluster", Scene::name)} ref={stage}>
            <div {class} ref={area}>
                if view.nodes.is_empty() { { cx.nothing() } } else {
                    { cx.navigation() }
                    { cx.section(&Section::Controllers) }
                    { cx.section(&Section::Producers) }
                    <div class="mp-board" data-place={Place::Board.to_string()}>
                        // In an incident, a faulty link is evidence, which no narrative may displace.
                        if cx.lesson.is_some() { { asides::links(view, true) } }
                        <>{ for cx.shown.iter().filter(|it| !sections::AROUND.contains(it)).map(|it| cx.section(it)) }</>
                    </div>
                    { cx.section(&Section::Consumers) }
                    if layout.is_compact && !layout.has_sides { <div class="cl-section mp-rest">{ cx.rest() }</div> }
                    // A system lays its own wires.
                    if !cx.shown.contains(&Section::System) {
                        <MapLayer frame={with_frames_in_flight(snapshot, props.ui.inspecting)} links={Rc::<[_]>::from(cx.wires())} onpress={cx.on_wire()} view={view.clone()} {choose} />
                    }
                    if !is_guided { <Badges narration={narration.clone()} /> }
                }
            </div>
            <WholeMirror snapshot={snapshot.clone()} {drawn} has_groups={!cx.shown.contains(&Section::Consumers)} />
            if props.controls.can_edit { <drag::ReplicaDrag /> }
        </div>
    }
}

impl MapContext<'_> {
    /// Keeps the first `most` of `items`, unless the picture is unfolded. Returns a button that counts the others.
    fn fold<T>(&self, items: &mut Vec<T>, most: usize, noun: &str) -> Html {
        if self.props.ui.unfolded || items.len() <= most {
            return Html::default();
        }
        let text = format!("+{}", model::count(items.len() - most, noun));
        items.truncate(most);
        html! { <button class="dr-chip cl-more" onclick={chooses(&self.choose, UiAction::Unfold(true))}>{ text }</button> }
    }

    fn section(&self, section: &Section) -> Html {
        let class = format!("cl-section cl-{section:?}").to_lowercase();
        html! { if self.shown.contains(section) { <div {class}>{ self.draw(*section) }</div> } }
    }

    fn draw(&self, section: Section) -> Html {
        match section {
            Section::Controllers => self.controllers(false),
            Section::MetadataLogs => self.controllers(true),
            Section::Producers => self.producers(),
            Section::Brokers if self.layout.is_grid => self.grid(),
            Section::Brokers => self.brokers(),
            Section::Topics if self.layout.is_compact && !self.layout.has_sides => Html::default(),
            Section::Topics => self.rest(),
            Section::Extent => self.extent().unwrap_or_default(),
            Section::Replicas => self.replicas(),
            Section::Logs => self.logs(),
            Section::Queues => self.queues(),
            Section::Received => self.received_shelves(),
            Section::Consumers => html! { <>{ self.groups() }{ self.consumers() }</> },
            Section::Applications => self.applications(),
            Section::System => self.system(),
        }
    }

    /// Draws the partitions without a row and the brokers without a column. On a phone, they follow the consumers.
    fn rest(&self) -> Html {
        html! { <>{ self.topics() }if self.layout.has_other_brokers { { self.brokers() } }</> }
    }

    fn is_map(&self) -> bool {
        is_map(self.props.scene, self.lesson.is_none())
    }

    /// Draws a lag or a rate. On the user's own cluster, pressing it opens its chart.
    fn charted(&self, measure: Measure, name: String, content: Html) -> Html {
        if !self.props.can_produce {
            return content;
        }
        html! { <button class="mp-charted" title={format!("Open the chart of {name}")} onclick={chooses(&self.choose, UiAction::Chart(measure))}>{ content }</button> }
    }

    /// Returns the partition that is open, if it exists.
    fn open(&self) -> Option<&Headline> {
        self.headlines.iter().find(|it| it.partition.name == self.props.partition)
    }

    /// Returns the classes of a part that is highlighted, pointed at, or evidence for an answer.
    fn emphasis(&self, part: &str) -> Classes {
        let part = Part::parse(part);
        let is_lit = self.props.pointed.iter().chain(&self.props.highlights).any(|it| it.matches(&part));
        let is_noted = self.callouts.iter().any(|callout| callout.at.is_none() && callout.part.as_ref() == Some(&part));
        classes!(is_lit.then_some("is-lit"), is_noted.then_some("is-noted"))
    }

    /// Says why no node is known.
    fn nothing(&self) -> Html {
        let error = self.props.snapshot.live.as_ref().and_then(|live| live.error.clone());
        html! {
            <div class="cl-nothing" role="status">
                <p>{ error.unwrap_or_else(|| "Connecting to the cluster …".into()) }</p>
                <a href="#sandbox">{ "Open the sandbox" }</a>
            </div>
        }
    }
}
