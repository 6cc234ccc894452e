//! The view state chosen by the user. It is a reducer, so every change is a named action.

use std::rc::Rc;

use lab_common::id::{EventId, NodeId, TopicPartition};
use lab_lessons::Scene;
use yew::prelude::*;

use crate::state::{model::RecordId, settings::Settings};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// Draws the cluster as a matrix, with a row per broker and a column per partition. This layout suits large
    /// clusters.
    Fleet,
    /// The layout of the cluster diagram that shows one card per broker, with its replicas. Controllers and clients are
    /// drawn too.
    Brokers,
    /// The layout of the cluster diagram that shows the replicas of one partition, stacked and aligned by offset.
    Partitions,
}

impl Layout {
    pub const ALL: [Self; 3] = [Self::Fleet, Self::Brokers, Self::Partitions];

    pub fn name(self) -> &'static str {
        match self {
            Self::Fleet => "Fleet",
            Self::Brokers => "Brokers",
            Self::Partitions => "Partitions",
        }
    }

    /// Returns the next more detailed layout if `by` is 1, or the next less detailed one if `by` is -1. Zooming in goes
    /// from Fleet to Brokers to Partitions, and stops at either end.
    pub fn zoom(self, by: isize) -> Self {
        let at = Self::ALL.iter().position(|layout| *layout == self).unwrap_or(1);
        Self::ALL[at.saturating_add_signed(by).min(Self::ALL.len() - 1)]
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tab {
    State,
    Why,
    Wire,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dock {
    Console,
    Events,
    Metrics,
    Compare,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialog {
    Build,
    Help,
    Words,
    Settings,
    Fidelity,
    /// The dialog that compares two alternative histories (branches) of a forked simulation. It is used only on phones,
    /// because larger screens show the comparison in a panel.
    Compare,
    Reset,
    /// The "Do it for real" dialog, which lists the shell commands for the current lesson's hands-on exercise.
    Exercise,
    /// The dialog for reassigning a replica of the selected partition to another broker. Holds the id of the broker
    /// that hosts the replica now.
    Move(NodeId),
    /// The dialog that sets how long a consumer takes to process each record. Holds the consumer's id.
    Slow(NodeId),
}

/// The item that the user has selected, whose details the inspector panel shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selection {
    Partition(TopicPartition),
    Node(NodeId),
    Event(EventId),
    Record(RecordId),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Ui {
    pub layout: Layout,
    /// The scene that the user has chosen to see instead of the cluster diagram, or `None` to show the diagram. A scene
    /// is an animated view of one aspect of the cluster, such as replication or the controller quorum.
    pub scene: Option<Scene>,
    pub selection: Selection,
    /// The most recently selected partition. The cluster diagram draws its replicas' logs larger than those of other
    /// partitions. Selecting a node or an event does not change this field.
    pub partition: TopicPartition,
    pub tab: Tab,
    /// Whether the user has expanded the brokers' cards in the cluster diagram to show more partitions than the default
    /// number.
    pub unfolded: bool,
    /// The id of the event in which the selected request or response was sent, if the user has selected one. The Wire
    /// tab of the inspector (the details panel) shows that message's bytes.
    pub frame: Option<EventId>,
    /// Whether the Wire tab of the inspector (the details panel) is enlarged to cover the cluster diagram. That tab
    /// shows the bytes of a request or response.
    pub wide: bool,
    pub dock: Option<Dock>,
    pub dialog: Option<Dialog>,
    pub settings: Settings,
    /// The tab selected in the bottom panel of the phone layout. The tabs show the lesson, the details of the selected
    /// item, and the command console.
    pub sheet: Sheet,
    pub sheet_up: bool,
    /// Whether the user has opened the details panel, timeline and console on a page that hides them by default, such
    /// as an animated lesson.
    pub inspecting: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sheet {
    Lesson,
    Inspect,
    Console,
}

pub enum UiAction {
    Layout(Layout),
    Scene(Option<Scene>),
    Select(Selection),
    /// Enlarges this partition's replica logs in the cluster diagram. If the details panel is showing a different
    /// partition, it also switches to this one.
    Large(TopicPartition),
    Tab(Tab),
    /// Expands the broker cards to show all their partitions (`true`), or collapses them to the default number.
    Unfold(bool),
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
    Sheet(Sheet),
    SheetUp(bool),
    Inspect(bool),
}

impl Ui {
    /// Creates the initial view state. The cluster diagram uses `layout`, and `partition` is selected and drawn
    /// enlarged.
    pub fn new(partition: TopicPartition, layout: Layout) -> Self {
        Self {
            layout,
            scene: None,
            selection: Selection::Partition(partition.clone()),
            partition,
            tab: Tab::State,
            unfolded: false,
            frame: None,
            wide: false,
            dock: None,
            dialog: None,
            settings: Settings::load(),
            sheet: Sheet::Lesson,
            sheet_up: false,
            inspecting: false,
        }
    }
}

impl Ui {
    fn select(&mut self, selection: Selection) {
        if let Selection::Partition(partition) | Selection::Record(RecordId { partition, .. }) = &selection {
            self.partition = partition.clone();
        }
        if self.tab == Tab::Wire {
            self.tab = Tab::State;
        }
        self.wide = false;
        // On a phone, the first touch on a record shows only its card, and the second opens the inspector.
        if !matches!(selection, Selection::Record(_)) || selection == self.selection {
            self.sheet = Sheet::Inspect;
        }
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
                | UiAction::Frame(_)
                | UiAction::Why(_)
                | UiAction::Dock(Some(_))
                | UiAction::Layout(_)
                | UiAction::Wide(true)
        );
        match action {
            UiAction::Inspect(inspecting) => ui.inspecting = inspecting,
            UiAction::Layout(layout) => (ui.layout, ui.scene) = (layout, None),
            UiAction::Scene(scene) => ui.scene = scene,
            UiAction::Select(selection) => ui.select(selection),
            UiAction::Large(partition) => {
                if matches!(ui.selection, Selection::Partition(_)) {
                    ui.selection = Selection::Partition(partition.clone());
                }
                ui.partition = partition;
            }
            UiAction::Tab(tab) => {
                ui.wide &= tab == Tab::Wire;
                ui.tab = tab;
            }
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
                ui.sheet = Sheet::Inspect;
            }
            UiAction::Why(event) => {
                ui.selection = Selection::Event(event);
                ui.wide = false;
                ui.tab = Tab::Why;
                ui.sheet = Sheet::Inspect;
            }
            UiAction::Dock(dock) => ui.dock = dock,
            UiAction::Dialog(dialog) => ui.dialog = dialog,
            UiAction::Settings(settings) => {
                // Close Compare, which would cover the subject of the tour's next step.
                ui.dock.take_if(|dock| *dock == Dock::Compare && settings.tour_step > ui.settings.tour_step);
                ui.settings = settings;
            }
            UiAction::Sheet(sheet) => {
                ui.sheet_up = if ui.sheet == sheet { !ui.sheet_up } else { ui.sheet_up || sheet != Sheet::Lesson };
                ui.sheet = sheet;
            }
            UiAction::SheetUp(up) => ui.sheet_up = up,
        }
        if ui == *self { self } else { Rc::new(ui) }
    }
}

pub type UiHandle = UseReducerHandle<Ui>;
pub type UiDispatcher = UseReducerDispatcher<Ui>;
