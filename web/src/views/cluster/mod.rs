//! The picture of a cluster that no step directs: in the Sandbox, on a live cluster, in an incident and beside a question.
//!
//! It has the marks of a directed picture, in sections. The whole cluster has every section, and a scene has those of
//! its subject. `callouts` places what happened below the parts, and `flights` moves messages between them. The other
//! modules are the controls on and around the picture.

mod buttons;
mod callouts;
mod caption;
mod choice;
mod clients;
mod drag;
mod edit;
mod flights;
mod groups;
mod legend;
mod logs;
mod nodes;
mod produce;
mod rack;
mod reassign;
mod topics;

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_lessons::{Lesson, Part, Scene};
use lab_runtime::view::{ClusterView, Headline};
use yew::prelude::*;

pub(crate) use self::{
    buttons::Controls,
    caption::Caption,
    choice::{PartitionChoice, SceneChoice, next_scene},
    edit::{ProcessingForm, TopicForm},
    legend::Legend,
    produce::ProduceForm,
    reassign::MoveForm,
};
use crate::{
    base::hooks::use_size,
    state::{
        context::{Marked, use_choose, use_lab, use_marked},
        lab::{Lab, Snapshot},
        model::{self, aftermath::Callout, group::Group, subject::Subject},
        ui::{Selection, Ui, UiAction, UiDispatcher},
    },
    views::{
        directed::NARROW_PX,
        scene::SceneView,
        widgets::{group::use_groups, health::HealthLine, mirror::WholeMirror},
    },
};

#[derive(Properties, PartialEq)]
pub(crate) struct ClusterProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
    /// The subject, or `None` for the whole cluster.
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
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Section {
    Controllers,
    MetadataLogs,
    Producers,
    Brokers,
    Topics,
    /// The open partition on each of its brokers.
    Replicas,
    /// The logs of the partitions that the scene is about.
    Logs,
    Consumers,
    Applications,
    /// The contents of state stores, tables and queues.
    Stores,
}

/// The input of every section.
struct Cx<'a> {
    props: &'a ClusterProps,
    view: &'a ClusterView,
    headlines: Vec<Headline>,
    groups: Vec<Group>,
    callouts: Vec<Callout>,
    width: f64,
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
    // A hidden fault must be found in the cluster's state.
    let is_hidden = snapshot.mystery.as_ref().is_some_and(|it| it.named.is_none()) || snapshot.shows_only_metrics();
    let is_form = props.highlights.iter().any(|part| part.kind == "calculator" || part.kind == "schema-editor");
    let callouts = match &props.callouts {
        Some(callouts) => callouts.clone(),
        None if is_hidden || is_form => Vec::new(),
        None => lab.history(|history| {
            let since = snapshot.acts_from.max(snapshot.from);
            model::aftermath::callouts(&snapshot.view, history.until(snapshot.now), since, partition)
        }),
    };
    // Lessons of 0.3.0 name the flow scene for a secured cluster.
    let scene =
        props.scene.map(|it| if it == Scene::Flow && snapshot.view.security.is_some() { Scene::Gate } else { it });
    let has_editor = props.highlights.iter().any(|part| part.kind == "schema-editor");
    let content = match scene.filter(|scene| has_editor || sections(Some(*scene)).is_empty()) {
        Some(scene) => html! {
            <>
                <SceneView snapshot={snapshot.clone()} subject={Subject::new(scene, partition.clone())} highlights={props.highlights.clone()}
                    pointed={props.pointed.clone()} verbs={props.controls.verbs.clone()} targets={props.controls.targets.clone()}
                    has_status={props.has_status} theme={props.ui.settings.theme} />
                <div class="cl-below dr-picture"><callouts::Lines callouts={callouts.into_iter().zip(1..).collect::<Vec<_>>()} /></div>
            </>
        },
        None => html! {
            <>
                if props.has_status { <HealthLine snapshot={snapshot.clone()} focus={partition.clone()} has_why=true /> }
                <Sections snapshot={snapshot.clone()} ui={props.ui.clone()} {scene} partition={partition.clone()} controls={props.controls.clone()}
                    highlights={props.highlights.clone()} pointed={props.pointed.clone()} callouts={Some(callouts)} />
            </>
        },
    };
    html! { <ContextProvider<Controls> context={props.controls.clone()}>{ content }</ContextProvider<Controls>> }
}

/// Returns the sections of a scene from top to bottom. A scene with a layout of its own has none.
fn sections(scene: Option<Scene>) -> &'static [Section] {
    use Section::{
        Applications, Brokers, Consumers, Controllers, Logs, MetadataLogs, Producers, Replicas, Stores, Topics,
    };
    match scene {
        None => &[Controllers, Brokers, Topics, Replicas, Producers, Consumers, Applications],
        Some(Scene::Replication | Scene::Storage) => &[Producers, Controllers, Replicas],
        Some(Scene::Quorum) => &[MetadataLogs, Brokers],
        Some(Scene::Flow) => &[Producers, Logs, Consumers],
        Some(Scene::Log) => &[Logs, Producers, Consumers],
        Some(Scene::Group) => &[Logs, Consumers],
        Some(Scene::Pipeline | Scene::Services) => &[Applications, Stores, Logs, Producers, Consumers],
        Some(_) => &[],
    }
}

#[component]
fn Sections(props: &ClusterProps) -> Html {
    let area = use_node_ref();
    let (width, _) = use_size(&area);
    let snapshot = &props.snapshot;
    let lab = use_lab();
    let subject = props.scene.map(|scene| Subject::new(scene, props.partition.clone()));
    use_effect_with((lab.clone(), subject.clone()), |(lab, subject)| {
        lab.pace_for(subject.clone());
        let lab = lab.clone();
        move || lab.pace_for(None)
    });
    let cx = Cx {
        props,
        view: &snapshot.view,
        headlines: model::headlines(&snapshot.view),
        groups: use_groups(snapshot),
        callouts: props.callouts.clone().unwrap_or_default(),
        width,
        is_narrow: width < NARROW_PX,
        lesson: lab.lesson(),
        lab,
        choose: use_choose(),
        marked: use_marked(),
    };
    let shown = cx.sections();
    let section = |section: &Section| {
        let home = |callout: &Callout| homes(callout).iter().find(|it| shown.contains(it)).or(shown.last()).copied();
        let is_here = |(callout, _): &(Callout, usize)| home(callout) == Some(*section);
        let callouts: Vec<(Callout, usize)> = cx.callouts.iter().cloned().zip(1..).filter(is_here).collect();
        let name = format!("{section:?}").to_lowercase();
        html! {
            <div key={name.clone()} class={format!("cl-section cl-{name}")}>
                { cx.draw(*section) }
                if !callouts.is_empty() { <callouts::Lines {callouts} /> }
            </div>
        }
    };
    let has_brokers = shown.contains(&Section::Brokers);
    let drawn: Vec<NodeId> = match cx.open() {
        _ if has_brokers => model::brokers(cx.view).map(|(node, _)| node.id).collect(),
        Some(open) if shown.contains(&Section::Replicas) => open.partition.replicas.clone(),
        _ => Vec::new(),
    };
    html! {
        <div class="cl-stage" data-scene={props.scene.map_or("cluster", Scene::name)}>
            <div class={classes!("dr-picture", "cl-picture", cx.is_narrow.then_some("is-narrow"))} ref={area}>
                if cx.view.nodes.is_empty() { { cx.nothing() } } else {
                    { cx.links() }
                    <>{ for shown.iter().map(section) }</>
                    <flights::Flights snapshot={snapshot.clone()} {subject} />
                }
            </div>
            <WholeMirror snapshot={snapshot.clone()} {drawn} has_groups={!shown.contains(&Section::Consumers)} />
            if props.controls.can_edit { <drag::ReplicaDrag /> }
        </div>
    }
}

/// Returns the sections that can have the part of `callout`, the best first.
fn homes(callout: &Callout) -> &'static [Section] {
    use Section::{
        Applications, Brokers, Consumers, Controllers, Logs, MetadataLogs, Producers, Replicas, Stores, Topics,
    };
    match callout.part.as_ref().map_or("", |part| part.kind.as_str()) {
        "broker" | "link" => &[Brokers, Replicas, Logs],
        "controller" | "quorum" | "metadata-log" => &[Controllers, MetadataLogs],
        "producer" | "partitioner" | "buffer" => &[Producers],
        "consumer" | "group" | "coordinator" | "phases" | "lag" => &[Consumers],
        "partition" | "topic" => &[Logs, Topics, Replicas],
        "isr" | "key" | "high-watermark" | "last-stable-offset" | "committed-offset" | "log-start" => &[Replicas, Logs],
        "table" | "store" | "queue" => &[Stores],
        _ => &[Applications, Replicas, Logs],
    }
}

impl Cx<'_> {
    /// Returns the scene's sections, and those that the selection or a callout adds.
    fn sections(&self) -> Vec<Section> {
        let mut shown = sections(self.props.scene).to_vec();
        let is_controller = |id: &NodeId| self.view.node(*id).is_some_and(|node| node.controller.is_some());
        if self.props.scene.is_none() && matches!(&self.props.ui.selection, Selection::Node(id) if is_controller(id)) {
            shown.insert(1, Section::MetadataLogs);
        }
        let replicas = self.open().map_or(0, |open| open.partition.replicas.len());
        if self.props.scene == Some(Scene::Replication) && model::brokers(self.view).count() > replicas {
            shown.insert(2, Section::Brokers);
        }
        // The evidence for a question's answer must be drawn.
        for homes in self.callouts.iter().filter(|callout| callout.event.is_none()).map(homes) {
            if !homes.iter().any(|home| shown.contains(home)) {
                shown.push(homes[0]);
            }
        }
        shown
    }

    /// Keeps the first `most` of `items`, unless the picture is unfolded. Returns a button that counts the others.
    fn fold<T>(&self, items: &mut Vec<T>, most: usize, noun: &str) -> Html {
        if self.props.ui.unfolded || items.len() <= most {
            return Html::default();
        }
        let text = format!("+{}", model::health::count(items.len() - most, noun));
        items.truncate(most);
        let choose = self.choose.clone();
        html! { <button class="dr-chip cl-more" onclick={move |_| choose.dispatch(UiAction::Unfold(true))}>{ text }</button> }
    }

    fn draw(&self, section: Section) -> Html {
        match section {
            Section::Controllers => self.controllers(),
            Section::MetadataLogs => self.metadata_logs(),
            Section::Producers => self.producers(),
            Section::Brokers => self.brokers(),
            Section::Topics => self.topics(),
            Section::Replicas => self.replicas(),
            Section::Logs => self.logs(),
            Section::Consumers => html! { <>{ self.groups() }{ self.consumers() }</> },
            Section::Applications => self.applications(),
            Section::Stores => self.stores(),
        }
    }

    /// Returns the partition that is open, if it exists.
    fn open(&self) -> Option<&Headline> {
        self.headlines.iter().find(|it| it.partition.name == self.props.partition)
    }

    /// Returns the classes of a part that is highlighted, pointed at, or the subject of a callout.
    fn emphasis(&self, part: &str) -> Classes {
        let part = Part::parse(part);
        let is_lit = self.props.pointed.iter().chain(&self.props.highlights).any(|it| it.matches(&part));
        let is_noted = self.callouts.iter().any(|callout| callout.part.as_ref() == Some(&part));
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
