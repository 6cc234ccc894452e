//! Yew contexts available to every component: the cluster and the UI state dispatcher.

use std::rc::Rc;

use lab_sim::goal::ProcessingAnomaly;
use yew::prelude::*;

use crate::{
    base::handlers::handler,
    state::{
        lab::{Command, Lab, Snapshot},
        model::RecordId,
        ui::{Ui, UiAction, UiDispatcher},
    },
};

#[derive(Clone, PartialEq)]
pub(crate) struct Handles {
    pub lab: Lab,
    pub choose: UiDispatcher,
}

/// The properties of a component that needs only the snapshot.
#[derive(Properties, PartialEq)]
pub(crate) struct SnapshotProps {
    pub snapshot: Rc<Snapshot>,
}

/// The properties of a page or panel, which also depends on what the user has opened.
#[derive(Properties, PartialEq)]
pub(crate) struct PageProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[hook]
pub(crate) fn use_lab() -> Lab {
    use_context::<Handles>().expect("App provides the handles").lab
}

#[hook]
pub(crate) fn use_choose() -> UiDispatcher {
    use_context::<Handles>().expect("App provides the handles").choose
}

#[hook]
pub(crate) fn use_marked() -> Marked {
    use_context::<Marked>().unwrap_or_default()
}

/// The records that the page highlights: the selected record, and any that a consumer group skipped or processed twice.
/// This is a separate Yew context, so that a change re-renders only the components that show records.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Marked {
    /// The record selected in the inspector.
    pub picked: Option<RecordId>,
    pub anomalies: Rc<[ProcessingAnomaly]>,
}

/// A hook that returns a click handler. On each click, the handler calls `choice` and applies the resulting `UiAction`
/// to the page's UI state.
#[hook]
pub(crate) fn use_click<F: Fn() -> UiAction + 'static>(choice: F) -> Callback<MouseEvent> {
    handler(&use_choose(), move |choose, _| choose.dispatch(choice()))
}

/// Returns a handler that applies `action` to the page's UI state.
pub(crate) fn chooses<E>(choose: &UiDispatcher, action: UiAction) -> Callback<E> {
    handler(choose, move |choose, _| choose.dispatch(action.clone()))
}

/// Returns a handler that sends `command` to the controller.
pub(crate) fn sends<E>(lab: &Lab, command: impl Command<Output = ()> + Clone + 'static) -> Callback<E> {
    handler(lab, move |lab, _| lab.send(command.clone()))
}
