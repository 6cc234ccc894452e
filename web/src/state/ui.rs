//! The view state chosen by the user. It is a reducer, so every change is a named action.

use std::rc::Rc;

use lab_common::id::{EventId, NodeId, TopicPartition};
pub(crate) use lab_controller::{lab::Dock, panels::series::Measure};
use lab_diagnosis::Subject;
use lab_picture::Scene;
use yew::prelude::*;

use crate::state::{model::RecordId, settings::Settings};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tab {
    State,
    Why,
    Wire,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialog {
    Build,
    Help,
    Words,
    Settings,
    Fidelity,
    Reset,
    RestartLesson,
    Share,
    /// The "Do it for real" dialog, which lists the shell commands for the current lesson's hands-on exercise.
    Exercise,
    /// The dialog for reassigning a replica of the selected partition to another broker. Holds the id of the broker
    /// that hosts the replica now.
    Move(NodeId),
    /// The dialog that sets how long a consumer takes to process each record. Holds the consumer's id.
    Slow(NodeId),
    /// The dialog that creates a topic.
    Topic,
}

/// The item that the user has selected, whose details the inspector panel shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Selection {
    Partition(TopicPartition),
    Node(NodeId),
    Event(EventId),
    Record(RecordId),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Ui {
    /// The scene that the user has chosen, such as replication, or `None` for the whole cluster.
    pub scene: Option<Scene>,
    pub selection: Selection,
    /// The partition that is open in the picture. Selecting a node or an event does not change it.
    pub partition: TopicPartition,
    /// The group that is the map's subject instead of the open partition.
    pub(crate) group: Option<String>,
    /// Whether a vote has opened the quorum's scene, which then closes when the vote is over.
    pub(crate) follows_vote: bool,
    /// Whether every partition has its colour and its wires, and not only the subject.
    pub(crate) shows_all: bool,
    /// The producer whose card is open, if it is not the first.
    pub(crate) producer: Option<NodeId>,
    /// The chart that comes first under Metrics.
    pub(crate) chart: Option<Measure>,
    pub tab: Tab,
    /// Whether the picture shows every topic and replica, instead of folding some into counts.
    pub unfolded: bool,
    /// Whether the whole cluster is shown in place of a question's picture.
    pub shows_whole: bool,
    /// The id of the event in which the selected request or response was sent, if the user has selected one. The Wire
    /// tab of the inspector (the details panel) shows that message's bytes.
    pub frame: Option<EventId>,
    /// Whether the Wire tab of the inspector (the details panel) is enlarged to cover the cluster diagram. That tab
    /// shows the bytes of a request or response.
    pub wide: bool,
    pub dock: Option<Dock>,
    pub dialog: Option<Dialog>,
    pub settings: Settings,
    /// Whether the user has opened the details panel, timeline and console on a page that hides them by default, such
    /// as an animated lesson.
    pub inspecting: bool,
}

#[derive(Clone)]
pub(crate) enum UiAction {
    Scene(Option<Scene>),
    /// Opens a part in the picture and in the inspector.
    Select(Selection),
    /// Like `Select`, but leaves a closed inspector closed.
    Open(Selection),
    /// Opens this partition in the picture. An inspector that shows another partition follows.
    Large(TopicPartition),
    /// Makes this the map's subject. `None` only ends the scene of a vote.
    Follow(Option<Subject>),
    ShowAll(bool),
    Producer(NodeId),
    Chart(Measure),
    Tab(Tab),
    Unfold(bool),
    ShowWhole(bool),
    /// Opens the Wire tab of the inspector (the details panel), which shows the bytes of a request or response. Holds
    /// the id of the event in which that message was sent.
    Frame(EventId),
    /// Enlarges the Wire tab, which shows the bytes of a request or response, to cover the cluster diagram (`true`), or
    /// restores its normal size (`false`).
    Wide(bool),
    /// Selects this event and opens the Why tab of the inspector (the details panel), which shows the event's causes.
    Why(EventId),
    Dock(Option<Dock>),
    Dialog(Option<Dialog>),
    Settings(Settings),
    Inspect(bool),
}

impl Ui {
    /// Creates the initial view state, with the whole cluster and with `partition` open.
    pub(crate) fn new(partition: TopicPartition) -> Self {
        Self {
            scene: None,
            selection: Selection::Partition(partition.clone()),
            partition,
            group: None,
            follows_vote: false,
            shows_all: false,
            producer: None,
            chart: None,
            tab: Tab::State,
            unfolded: false,
            shows_whole: false,
            frame: None,
            wide: false,
            dock: None,
            dialog: None,
            settings: Settings::load(),
            inspecting: false,
        }
    }

    pub(crate) fn subject(&self) -> Subject {
        match &self.group {
            _ if self.scene == Some(Scene::Quorum) => Subject::Quorum,
            Some(group) => Subject::Group(group.clone()),
            None => Subject::Partition(self.partition.clone()),
        }
    }

    fn follow(&mut self, subject: Option<Subject>) {
        if std::mem::take(&mut self.follows_vote) {
            self.scene = None;
        }

        match subject {
            // A scene stays on the partition for which the user has opened it.
            Some(Subject::Partition(partition)) if self.scene.is_none() => self.open(partition),
            Some(Subject::Group(group)) => self.group = Some(group),
            Some(Subject::Quorum) if self.scene.is_none() && !self.shows_all => {
                self.scene = Some(Scene::Quorum);
                self.follows_vote = true;
            }
            _ => {}
        }
    }

    fn open(&mut self, partition: TopicPartition) {
        if matches!(self.selection, Selection::Partition(_)) {
            self.selection = Selection::Partition(partition.clone());
        }
        self.partition = partition;
        self.group = None;
    }

    fn select(&mut self, selection: Selection) {
        if let Selection::Partition(partition) | Selection::Record(RecordId { partition, .. }) = &selection {
            self.open(partition.clone());
        }
        if self.tab == Tab::Wire {
            self.tab = Tab::State;
        }
        self.wide = false;
        self.selection = selection;
    }
}

impl Reducible for Ui {
    type Action = UiAction;

    fn reduce(self: Rc<Self>, action: UiAction) -> Rc<Self> {
        let mut ui = (*self).clone();
        ui.inspecting |= matches!(
            action,
            UiAction::Select(_)
                | UiAction::Tab(_)
                | UiAction::Chart(_)
                | UiAction::Frame(_)
                | UiAction::Why(_)
                | UiAction::Dock(Some(_))
                | UiAction::Wide(true)
        );
        match action {
            UiAction::Inspect(inspecting) => ui.inspecting = inspecting,
            UiAction::Scene(scene) => {
                ui.scene = scene;
                ui.follows_vote = false;
            }
            UiAction::Select(selection) | UiAction::Open(selection) => ui.select(selection),
            UiAction::Large(partition) => ui.open(partition),
            UiAction::Follow(subject) => ui.follow(subject),
            UiAction::ShowAll(shows_all) => {
                ui.shows_all = shows_all;
                ui.unfolded &= shows_all;
            }
            UiAction::Producer(producer) => ui.producer = Some(producer),
            UiAction::Chart(chart) => {
                ui.chart = Some(chart);
                ui.dock = Some(Dock::Metrics);
            }
            UiAction::Tab(tab) => {
                ui.wide &= tab == Tab::Wire;
                ui.tab = tab;
            }
            UiAction::ShowWhole(shows_whole) => ui.shows_whole = shows_whole,
            UiAction::Unfold(unfolded) => ui.unfolded = unfolded,
            UiAction::Wide(wide) => {
                ui.wide = wide;
                if wide {
                    ui.tab = Tab::Wire;
                }
            }
            UiAction::Frame(frame) => {
                ui.frame = Some(frame);
                ui.selection = Selection::Event(frame);
                ui.tab = Tab::Wire;
            }
            UiAction::Why(event) => {
                ui.selection = Selection::Event(event);
                ui.wide = false;
                ui.tab = Tab::Why;
            }
            UiAction::Dock(dock) => ui.dock = dock,
            UiAction::Dialog(dialog) => ui.dialog = dialog,
            UiAction::Settings(settings) => ui.settings = settings,
        }
        if ui == *self { self } else { Rc::new(ui) }
    }
}

pub(crate) type UiHandle = UseReducerHandle<Ui>;
pub(crate) type UiDispatcher = UseReducerDispatcher<Ui>;
