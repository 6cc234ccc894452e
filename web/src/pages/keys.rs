//! Keyboard shortcuts. Each has a visible control as well, and all of them can be switched off.

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ProcessState};
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

use super::frame;
use crate::{
    base::{dom, roving},
    state::{
        backend::EventStep,
        lab::{Lab, PlaybackCommand, SandboxCommand, Snapshot},
        ui::{Dialog, Dock, Tab, UiAction, UiHandle},
    },
    views::cluster::next_scene,
};

/// The keyboard shortcuts as (keys, description) pairs, for the help dialog.
pub(crate) const KEYS: [(&str, &str); 23] = [
    ("Space", "play or pause; a focused button is pressed with Enter"),
    ("→ ←", "next, previous event"),
    ("Shift → ←", "next, previous interesting moment"),
    ("Home End", "start and end of the recording"),
    ("[ ]", "slower, faster"),
    ("K", "kill or start the focused broker, controller or consumer"),
    ("P", "pause or resume the focused broker, controller or consumer"),
    ("A", "add a consumer to the first group"),
    ("R", "produce one record"),
    ("V", "next scene"),
    ("+ −", "unfold, fold the topics and replicas"),
    ("W", "why?"),
    ("X", "toggle request and response side by side"),
    ("C", "compare two branches"),
    ("M", "metrics"),
    ("B", "show or hide background traffic"),
    ("/", "command line"),
    ("E", "event list"),
    ("D, Shift D", "announce the focused item; announce the whole cluster"),
    ("G", "glossary: the terms on the stage and their meanings"),
    ("?", "this help"),
    ("Esc", "close, or go back"),
    ("Tab, ↑ ↓", "move between controls, and inside a list"),
];

pub(crate) fn handle(event: &KeyboardEvent, lab: &Lab, ui: &UiHandle, snapshot: &Snapshot) {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    let tag = target.as_ref().map(|target| target.tag_name()).unwrap_or_default();
    let key = event.key();
    if key == "Escape" {
        return match (ui.dialog, ui.wide, ui.dock) {
            (Some(_), ..) => ui.dispatch(UiAction::Dialog(None)),
            (None, true, _) => ui.dispatch(UiAction::Wide(false)),
            (None, false, Some(_)) => ui.dispatch(UiAction::Dock(None)),
            // In the Sandbox, Escape also closes menus and definitions, and one press too many must not close the drawer.
            (None, false, None) if snapshot.course.is_none() => {}
            (None, false, None) => ui.dispatch(UiAction::Inspect(false)),
        };
    }
    if ui.dialog.is_none() && !event.alt_key() && !event.ctrl_key() && roving::handle(event, target.as_ref()) {
        return event.prevent_default();
    }
    if ui.dialog.is_some() || !ui.settings.shortcuts || event.ctrl_key() || event.meta_key() || event.alt_key() {
        return;
    }

    let kind = target.as_ref().and_then(|target| target.get_attribute("type")).unwrap_or_default();
    let range = kind == "range";
    let is_field = ["INPUT", "SELECT", "TEXTAREA"].contains(&tag.as_str()) && !range;
    // A radio button has no use for Enter, which therefore leads on from a free step's setting.
    if let Some(course) =
        snapshot.course.as_ref().filter(|_| (!is_field || kind == "radio") && !event.default_prevented())
    {
        let is_handled = frame::keys::handle(event, target.as_ref(), lab, course);
        if is_handled {
            return event.prevent_default();
        }
    }
    if is_field {
        return;
    }

    // A focused slider keeps its own keys. Space toggles playback, since Enter presses a focused button.
    let has_scene = snapshot.course.is_some();
    let is_scrolling = has_scene && target.as_ref().is_some_and(|it| it.matches(frame::keys::SCROLLS).unwrap_or(false));
    let is_taken = match key.as_str() {
        "ArrowRight" | "ArrowLeft" | "Home" | "End" => range || is_scrolling,
        // In a scene lesson, Space presses a focused button as usual, and the slash opens search.
        " " => has_scene && ["BUTTON", "SUMMARY"].contains(&tag.as_str()),
        "/" => has_scene,
        _ => false,
    };
    if !is_taken && shortcut(event, target.as_ref(), lab, ui, snapshot) {
        event.prevent_default();
    }
}

/// Performs the keyboard shortcut for the key pressed in `event`. `target` is the focused element. Returns `false` if
/// that key has no shortcut.
fn shortcut(event: &KeyboardEvent, target: Option<&Element>, lab: &Lab, ui: &UiHandle, snapshot: &Snapshot) -> bool {
    let shift = event.shift_key();
    match event.key().as_str() {
        " " => lab.send(PlaybackCommand::Toggle),
        "ArrowRight" => {
            lab.send(PlaybackCommand::Step(if shift { EventStep::NextInteresting } else { EventStep::Next }))
        }
        "ArrowLeft" => {
            lab.send(PlaybackCommand::Step(if shift { EventStep::PreviousInteresting } else { EventStep::Previous }))
        }
        "Home" => lab.send(PlaybackCommand::Seek(snapshot.from)),
        "End" => lab.send(PlaybackCommand::Seek(snapshot.head)),
        "[" => lab.send(PlaybackCommand::ShiftSpeed(-1)),
        "]" => lab.send(PlaybackCommand::ShiftSpeed(1)),
        "k" | "K" => on_node(target, snapshot, lab, |node, process| match process {
            ProcessState::Down => Action::Start { node },
            _ => Action::Kill { node },
        }),
        "p" | "P" => on_node(target, snapshot, lab, |node, process| match process {
            ProcessState::Paused => Action::Resume { node },
            _ => Action::Pause { node },
        }),
        "a" | "A" => press("Add consumer"),
        "r" | "R" => press("Produce"),
        "v" | "V" => ui.dispatch(UiAction::Scene(next_scene(&snapshot.view, ui.scene))),
        "+" | "=" => ui.dispatch(UiAction::Unfold(true)),
        "-" => ui.dispatch(UiAction::Unfold(false)),
        "x" | "X" => ui.dispatch(UiAction::Wide(!ui.wide)),
        "w" | "W" => ui.dispatch(UiAction::Tab(Tab::Why)),
        "b" | "B" => lab.send(PlaybackCommand::ShowBackground(!snapshot.background)),
        "/" => ui.dispatch(UiAction::Dock(Some(Dock::Console))),
        "e" | "E" => toggle(ui, Dock::Events),
        "m" | "M" => toggle(ui, Dock::Metrics),
        "c" | "C" if !lab.is_live() => toggle(ui, Dock::Compare),
        "d" => lab.notify(describe(target)),
        "D" => lab.notify(crate::state::model::describe(&snapshot.view)),
        "g" | "G" => ui.dispatch(UiAction::Dialog(Some(Dialog::Words))),
        "?" => ui.dispatch(UiAction::Dialog(Some(Dialog::Help))),
        _ => return false,
    }
    true
}

fn toggle(ui: &UiHandle, dock: Dock) {
    ui.dispatch(UiAction::Dock(if ui.dock == Some(dock) { None } else { Some(dock) }));
}

/// Performs an action on the broker, controller or consumer that has the keyboard focus. `target` is the focused
/// element. The `action` callback maps the node's id and process state to the action to perform. Shows an error if no
/// node is focused.
fn on_node(target: Option<&Element>, snapshot: &Snapshot, lab: &Lab, action: fn(NodeId, ProcessState) -> Action) {
    let group = target.and_then(|target| target.closest("[data-node]").ok().flatten());
    let id = group.and_then(|group| group.get_attribute("data-node")).and_then(|id| id.parse().ok()).map(NodeId);
    let view = &snapshot.view;
    let nodes = view.nodes.iter().map(|n| (n.id, n.process)).chain(view.consumers().map(|c| (c.id, c.process)));
    match nodes.into_iter().find(|(node, _)| Some(*node) == id) {
        Some((node, process)) => lab.send(SandboxCommand::Act(action(node, process))),
        None => lab
            .notify_error("Move the focus to a broker, controller or consumer first (Tab), then press the key again."),
    }
}

fn press(label: &str) {
    dom::press(&format!("button[data-press=\"{label}\"]"));
}

fn describe(target: Option<&Element>) -> String {
    let group = target.and_then(|target| target.closest("[aria-label]").ok().flatten());
    let Some(group) = group else { return "Nothing is focused.".into() };
    let name = group.get_attribute("aria-label").unwrap_or_default();
    match group.get_attribute("aria-description") {
        Some(description) => format!("{name}: {description}."),
        None => format!("{name}."),
    }
}
