//! Opens a report file that the user chooses, or drops anywhere on the page.

use gloo::events::{EventListener, EventListenerOptions, EventListenerPhase};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{File, HtmlInputElement};
use yew::prelude::*;

use crate::{
    base::{file, icon::Glyph, location},
    state::challenge::{
        outcome::{Origin, Outcome},
        report,
    },
};

pub(super) struct Reports {
    open: Callback<File>,
    error: Option<String>,
}

/// A hook that accepts dropped reports. After opening one, it goes to the report's page and calls `on_open`.
#[hook]
pub(super) fn use_reports(on_open: Callback<()>) -> Reports {
    let error = use_state_eq(|| None);
    let open = use_callback((error.setter(), on_open), |file: File, (error, on_open)| {
        let (error, on_open) = (error.clone(), on_open.clone());
        spawn_local(async move {
            match file::read(&file, report::MAX_MEGABYTES).await.and_then(|text| report::parse(&text)) {
                Ok(report) => {
                    let address = Outcome::publish(report, Origin::File(file.name()));
                    location::go(&address);
                    error.set(None);
                    on_open.emit(());
                }
                Err(why) => error.set(Some(format!("{} was not opened: {why}.", file.name()))),
            }
        });
    });
    use_effect_with(open.clone(), |open| {
        let listeners = ["dragover", "drop"].map(|name| listen(name, open.clone()));
        move || drop(listeners)
    });
    Reports { open, error: (*error).clone() }
}

/// Handles a drag event with files before the editor does, which would insert their text.
fn listen(name: &'static str, open: Callback<File>) -> EventListener {
    let options = EventListenerOptions { phase: EventListenerPhase::Capture, passive: false };
    EventListener::new_with_options(&gloo::utils::window(), name, options, move |event| {
        let data = event.dyn_ref::<DragEvent>().and_then(DragEvent::data_transfer);
        let Some(data) = data.filter(|data| data.types().includes(&"Files".into(), 0)) else { return };
        event.prevent_default();
        event.stop_propagation();
        if let Some(file) = data.files().and_then(|files| files.item(0)).filter(|_| name == "drop") {
            open.emit(file);
        }
    })
}

impl Reports {
    pub(super) fn picker(&self, is_primary: bool) -> Html {
        let open = self.open.clone();
        let onchange = move |event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            input.files().and_then(|files| files.item(0)).into_iter().for_each(|file| open.emit(file));
            // The next run usually writes to the same file, which must count as a change.
            input.set_value("");
        };
        html! {
            <label class={classes!("ui-button", "ch-picker", is_primary.then_some("is-primary"))}>
                <input type="file" accept=".json,application/json" {onchange} /><Glyph name="consumer" />{ "Open a report" }
            </label>
        }
    }

    pub(super) fn error(&self) -> Html {
        html! { if let Some(error) = &self.error { <p class="ch-error" role="alert">{ error }</p> } }
    }
}
