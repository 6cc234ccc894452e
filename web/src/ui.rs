//! The view state chosen by the user. It is a reducer, so every change is a named action.

use std::rc::Rc;

use lab_core::id::{EventId, NodeId, TopicPartition};
use lab_lessons::Scene;
use yew::prelude::*;

use crate::{model::RecordId, settings::Settings};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// A matrix with a row per broker and a column per partition, for large clusters.
    Fleet,
    /// A card for each broker with the replicas that it hosts, drawn together with the controllers and clients.
    Brokers,
    /// The replicas of one partition, stacked and aligned by offset.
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

    /// Returns the next more detailed layout (`by` = 1) or the next less detailed one (`by` = -1), in the order Fleet,
    /// Brokers, Partitions. It stops at either end.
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
    /// The dialog that compares two timeline branches. It is used only on phones, because larger screens show the
    /// comparison in a panel.
    Compare,
    Reset,
    /// The dialog that lists the commands for the current lesson's exercise.
    Exercise,
    /// The form that moves this broker's replica of the selected partition.
    Move(NodeId),
    /// The form that sets this consumer's processing time.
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
    /// The scene that the user has chosen to see instead of `layout`, if any. A scene is an animated view of one aspect
    /// of the cluster, such as replication or the quorum.
    pub scene: Option<Scene>,
    pub selection: Selection,
    /// The partition whose log is drawn large in the cluster diagram. It stays the same while the user selects a node
    /// or an event.
    pub partition: TopicPartition,
    pub tab: Tab,
    /// Whether broker cards show all of their partitions.
    pub unfolded: bool,
    /// The protocol message whose bytes the inspector's Wire tab shows, identified by its event.
    pub frame: Option<EventId>,
    /// Whether the inspector's Wire tab, which shows a message's bytes, is expanded over the cluster diagram.
    pub wide: bool,
    pub dock: Option<Dock>,
    pub dialog: Option<Dialog>,
    pub settings: Settings,
    /// The tab selected in the bottom panel of the phone layout: the lesson, the inspector or the console.
    pub sheet: Sheet,
    pub sheet_up: bool,
    /// Whether the inspector, timeline and console are open on top of a lesson's animated scene. Applies only to
    /// lessons that show a scene.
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
    /// Draws this partition large in the cluster diagram. If the current selection is a partition, this one replaces
    /// it.
    Large(TopicPartition),
    Tab(Tab),
    /// Expands the broker cards to show all their partitions (`true`), or collapses them to the default number.
    Unfold(bool),
    /// Opens the inspector's Wire tab on the bytes of the protocol message with this event id.
    Frame(EventId),
    /// Expands the inspector's Wire tab over the cluster diagram (`true`), or collapses it.
    Wide(bool),
    /// Opens the inspector's Why tab, which shows the causes of this event.
    Why(EventId),
    Dock(Option<Dock>),
    Dialog(Option<Dialog>),
    Settings(Settings),
    Sheet(Sheet),
    SheetUp(bool),
    Inspect(bool),
}

impl Ui {
    /// Creates the initial state with this partition enlarged and selected, in the given layout.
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
            UiAction::Select(_) | UiAction::Tab(_) | UiAction::Frame(_) | UiAction::Why(_) | UiAction::Dock(Some(_))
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
