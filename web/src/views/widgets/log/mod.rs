//! A partition's log: as a compact `strip` of a given `size`, or as one large tile for each `record`.

pub(crate) mod interactive;
pub(crate) mod record;
pub(crate) mod size;
pub(crate) mod strip;

use yew::prelude::*;

use crate::state::{
    model::RecordId,
    ui::{Selection, UiAction, UiDispatcher},
};

/// Returns the handler that opens the record `id` in the inspector.
fn inspect(choose: &UiDispatcher, id: RecordId) -> Callback<MouseEvent> {
    let choose = choose.clone();
    Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Record(id.clone()))))
}
