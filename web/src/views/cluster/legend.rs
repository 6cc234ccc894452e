//! The legend, which explains the marks of replicas and records.

use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::{
        context::use_click,
        ui::{Dialog, UiAction},
    },
};

const UNCOMMITTED: &str = "not committed\nA dashed record is in this replica's log, but is not yet below the high watermark, or its transaction is open. A record's colour stands for its key.";

#[component]
pub(crate) fn Legend() -> Html {
    let open_glossary = use_click(|| UiAction::Dialog(Some(Dialog::Words)));
    html! {
        <section class="legend" aria-label="Legend">
            <span class="dr-chip is-leader" data-word="leader"><Glyph name="crown" />{ "leader" }</span>
            <span class="dr-chip" data-word="in-sync replicas">{ "in sync" }</span>
            <span class="dr-chip is-bad"><Glyph name="alert" />{ "out of sync" }</span>
            <span class="dr-chip is-absent" data-word="committed" data-tells={UNCOMMITTED}>{ "not committed" }</span>
            <button class="btn low quiet" onclick={open_glossary}>{ "Glossary" }</button>
        </section>
    }
}
