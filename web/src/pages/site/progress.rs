//! The learner's stored progress, and its export and import as a file.

use wasm_bindgen_futures::spawn_local;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::{
    base::file,
    state::saved::{self, use_saved_progress},
};

/// The maximum size, in megabytes, of a file of saved course progress that can be imported. A browser's local storage holds
/// no more than this.
const MAX_MEGABYTES: u32 = 5;
const NAME: &str = "kafka-lab-progress.json";

#[component]
pub(crate) fn Progress() -> Html {
    let saved = use_saved_progress();
    let message = use_state(|| None::<String>);
    // A data URL contains the file, so nothing is sent to a server.
    let address = format!("data:application/json;charset=utf-8,{}", js_sys::encode_uri_component(&saved.to_file()));
    let onchange = {
        let message = message.clone();
        Callback::from(move |event: Event| {
            let Some(input) = event.target_dyn_into::<HtmlInputElement>() else { return };
            let Some(file) = input.files().and_then(|files| files.item(0)) else { return };
            let message = message.clone();
            spawn_local(async move {
                let name = file.name();
                let read = file::read(&file, MAX_MEGABYTES).await;
                message.set(Some(match read.and_then(|text| saved::import(&text)) {
                    Ok(says) => format!("Added. Your progress is now: {says}."),
                    Err(why) => format!("{name} was not imported: {why}. Nothing has changed."),
                }));
                // Reset the input, so that the same file can be chosen again.
                input.set_value("");
            });
        })
    };
    let kept = match saved::persists() {
        true => "Progress is stored only in this browser.",
        false => "This browser's storage is blocked or full: save it as a file before you leave this page.",
    };
    html! {
        <>
            <h2>{ "Your progress" }</h2>
            <p class="small">{ format!("{}. {kept}", saved.summary()) }</p>
            if !saved.unreadable.is_empty() {
                <p class="small">{ "Some stored entries could not be read. The saved file lists them under \"unreadable\"." }</p>
            }
            <p class="files">
                <a class="btn" download={NAME} href={address}>{ "Save as a file" }</a>
                <label class="btn file"><input type="file" accept=".json,application/json" {onchange} />{ "Add from a file" }</label>
            </p>
            <p class="small" role="status">{ (*message).clone() }</p>
        </>
    }
}
