//! Yew contexts available to every component: the cluster and the UI state dispatcher.

use std::rc::Rc;

use lab_sim::goal::ProcessingAnomaly;
use yew::prelude::*;

use crate::{
    base::handlers::handler,
    state::{
        lab::{Command, Lab},
        model::RecordId,
        ui::{UiAction, UiDispatcher},
    },
};

#[derive(Clone, PartialEq)]
pub(crate) struct Handles {
    pub lab: Lab,
    pub choose: UiDispatcher,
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
