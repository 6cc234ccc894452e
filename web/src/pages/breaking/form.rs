//! The form into which the user pastes settings.

use lab_settings::{Client, EXAMPLES, FORMS, MAX_FILES};
use yew::prelude::*;

use super::{ScreenProps, State, TITLE, on, reading};
use crate::{
    base::{
        dom,
        handlers::{field_index, field_value, handler, toggles},
        hooks::use_heading,
        icon::Glyph,
        location,
        route::FINDINGS,
    },
    state::breaking::{Edit, Search},
    views::widgets::markdown::formatted,
};

const PLACEHOLDER: &str = "Paste application.yml, client properties, a Python dictionary, a Compose file, or the output of kafka-topics --describe";

#[component]
pub(super) fn Form(ScreenProps { state }: &ScreenProps) -> Html {
    let heading = use_heading();
    let is_help_open = use_state_eq(|| false);
    let file_count = use_mut_ref(|| state.files.len());
    use_effect_with(state.files.len(), move |count| {
        if file_count.replace(*count) < *count {
            dom::focus(&format!(".bk-files label:nth-of-type({count}) textarea"));
        }
    });
    let start = handler(state, |state, _| {
        if state.search != Search::Done {
            state.dispatch(Edit::Start { max_faults: None });
        }
        location::go(FINDINGS);
    });

    html! {
        <>
            <h1 ref={heading} tabindex="-1">{ TITLE }</h1>
            <p class="bk-lead">{ "Paste your service's Kafka settings. The lab looks for the fewest faults that lose, repeat or block your records." }</p>
            <div class="bk-two">
                <div class="bk-files">
                    { for (0..state.files.len()).map(|index| field(state, index)) }
                    { library(state) }
                    <p class="bk-note"><Glyph name="lock" />{ "This text is not sent, saved or put into links." }</p>
                </div>
                <div class="ui-card bk-read">
                    { match &state.reading {
                        _ if *is_help_open => help(state, &is_help_open),
                        None => examples(state, &is_help_open),
                        Some(Ok(read)) => html! {
                            <><h2>{ reading::heading(read) }</h2>{ reading::gaps(state, read) }{ reading::remarks(state, read) }{ reading::settings(state, read, false) }</>
                        },
                        Some(Err(error)) => html! {
                            <div role="alert">
                                <h2>{ error.place.map_or("These settings cannot be read".into(), |place| format!("Check {}", reading::places(state)(place))) }</h2>
                                <p class="warn">{ formatted(&error.text) }</p>
                                if !state.options.overrides.is_empty() { <button class="ui-button" onclick={on(state, || Edit::UndoChoices)}>{ "Undo my choices" }</button> }
                            </div>
                        },
                    } }
                </div>
            </div>
            <div class="bk-go">
                <button class="ui-button is-primary" disabled={state.read().is_none()} onclick={start}><Glyph name="bolt" />{ "Break them" }</button>
                <span>
                    if state.replaced.is_some() { <button class="bk-link" onclick={on(state, || Edit::Restore)}>{ "Restore my text" }</button>{ " · " } }
                    if state.files.len() < MAX_FILES { <button class="bk-link" onclick={on(state, || Edit::AddFile)}>{ "Add another file" }</button>{ " · " } }
                    <button class="bk-link" aria-expanded={is_help_open.to_string()} onclick={toggles(&is_help_open)}>{ "Examples, and what you can paste" }</button>
                </span>
            </div>
        </>
    }
}

fn field(state: &State, index: usize) -> Html {
    let oninput =
        handler(state, move |state, event: InputEvent| state.dispatch(Edit::Text(index, field_value(&event))));
    let label = if state.files.len() == 1 { "Your settings".into() } else { format!("File {}", index + 1) };
    html! {
        <label key={index}>
            <span class={(state.files.len() == 1).then_some("hide")}>{ label }</span>
            <textarea value={state.files[index].clone()} placeholder={PLACEHOLDER} spellcheck="false" autocomplete="off" autocapitalize="off" {oninput} />
        </label>
    }
}

/// Renders the menu that names the library whose defaults apply to properties.
fn library(state: &State) -> Html {
    let option = |client: Option<Client>| {
        let title = match client {
            None => "As the text shows, or else Java",
            Some(Client::Librdkafka) => "librdkafka (.NET, Go, Python, Rust)",
            Some(client) => client.title(),
        };
        html! { <option selected={client == state.options.client}>{ title }</option> }
    };

    let onchange = handler(state, |state, event: Event| {
        state.dispatch(Edit::Client(field_index(&event).checked_sub(1).map(|index| Client::ALL[index])));
    });
    html! {
        <label class="bk-library">
            { "Client library" }
            <select {onchange}>{ option(None) }{ for Client::ALL.iter().copied().map(Some).map(option) }</select>
        </label>
    }
}

fn examples(state: &State, is_help_open: &UseStateHandle<bool>) -> Html {
    let example = |example: &lab_settings::Example| {
        let text = example.text;
        let is_help_open = is_help_open.setter();
        let onclick = on(state, move || {
            is_help_open.set(false);
            Edit::Example(text)
        });
        html! { <button class="ui-button" {onclick}>{ example.title }</button> }
    };
    let heading = if state.files.iter().all(|text| text.trim().is_empty()) {
        "No service at hand? Try an example"
    } else {
        "Replace your text with an example"
    };
    html! { <><h2>{ heading }</h2><div class="bk-examples">{ for EXAMPLES.iter().map(example) }</div></> }
}

fn help(state: &State, is_help_open: &UseStateHandle<bool>) -> Html {
    html! {
        <>
            { examples(state, is_help_open) }
            <h2>{ "What you can paste" }</h2>
            <ul class="bk-forms">{ for FORMS.iter().map(|(name, text)| html! { <li><b>{ format!("{name}: ") }</b>{ *text }</li> }) }</ul>
        </>
    }
}
