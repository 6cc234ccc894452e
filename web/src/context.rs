//! The two handles every component may use: the cluster and what is being looked at.

use std::rc::Rc;

use lab_core::goal::Mishap;
use yew::prelude::*;

use crate::{
    lab::Lab,
    model::RecordId,
    ui::{Choose, UiDispatcher},
};

#[derive(Clone, PartialEq)]
pub struct Handles {
    pub lab: Lab,
    pub choose: UiDispatcher,
}

#[hook]
pub fn use_lab() -> Lab {
    use_context::<Handles>().expect("App provides the handles").lab
}

#[hook]
pub fn use_choose() -> UiDispatcher {
    use_context::<Handles>().expect("App provides the handles").choose
}

#[hook]
pub fn use_marked() -> Marked {
    use_context::<Marked>().unwrap_or_default()
}

/// Records that stand out. Beside the handles, since only records are drawn anew when it changes.
#[derive(Clone, Default, PartialEq)]
pub struct Marked {
    /// The one that is inspected.
    pub picked: Option<RecordId>,
    pub mishaps: Rc<[Mishap]>,
}

/// A click that chooses something, stable between renders.
#[hook]
pub fn use_click<F: Fn() -> Choose + 'static>(choice: F) -> Callback<MouseEvent> {
    let choose = use_choose();
    Callback::from(move |_| choose.dispatch(choice()))
}
