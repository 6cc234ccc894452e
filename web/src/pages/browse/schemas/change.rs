//! The dialogs that register and delete a schema.

use lab_browse::schemas::{CheckSchema, DeleteSchema, Reference, RegisterSchema, SchemaCheck, Verdict, Version};
use lab_common::decoded::Comments;
use yew::prelude::*;

use crate::{
    base::{
        file,
        handlers::{chosen_file, edit, field_value},
        location::go,
        route::subject_address,
    },
    pages::browse::widgets::{Confirm, Tone, flag, icon_button, problem, quiet_button, segments, text_field, write},
    state::browse::{
        format::{counted, excerpt},
        hooks::{Action, use_action, use_cluster, use_poll, use_settled},
    },
};

/// The registry's names of the formats, with the labels and the extensions of their files.
const TYPES: [(&str, &str, &str); 3] =
    [("AVRO", "Avro", ".avsc"), ("PROTOBUF", "Protobuf", ".proto"), ("JSON", "JSON Schema", ".json")];
const MAX_FILE_MEGABYTES: u32 = 1;
const MAX_MESSAGES: usize = 5;

#[derive(Properties, PartialEq)]
pub(super) struct RegisterProps {
    /// The version to start from, or `None` for a subject that the user names.
    pub base: Option<RegisterSchema>,
    pub on_done: Callback<()>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn RegisterDialog(props: &RegisterProps) -> Html {
    let cluster = use_cluster();
    let action = use_action();
    let reading = use_action();
    let form = use_state(|| {
        props.base.clone().unwrap_or(RegisterSchema { schema_type: TYPES[0].0.into(), ..Default::default() })
    });
    let subject = if props.base.is_some() { &form.subject } else { form.subject.trim() };
    let request = Some(RegisterSchema { subject: subject.into(), ..(*form).clone() })
        .filter(|it| !it.subject.is_empty() && !it.text.trim().is_empty());
    let settled = use_settled(request.clone());
    let checked = use_poll(settled.filter(|it| Some(it) == request.as_ref()).map(CheckSchema), 0);
    // If the check itself fails, the registry still decides about the registration.
    let is_pointless =
        checked.data.as_ref().is_some_and(|it| matches!(it.verdict, Verdict::Known(_) | Verdict::Incompatible(_)));
    let is_ready = (checked.data.is_some() || checked.problem.is_some()) && !is_pointless;
    let commands = Vec::from_iter(request.as_ref().map(|request| request.command(cluster.connection())));
    let on_done = {
        let subject = subject.to_owned();
        props.on_done.reform(move |version: Version| go(&subject_address(&subject, Some(version.version))))
    };
    let title = props.base.as_ref().map_or("New schema".into(), |base| format!("New version of {}", base.subject));
    let format = TYPES.iter().position(|(name, ..)| *name == form.schema_type).unwrap_or_default();
    let oninput = edit(&form, |form, event: InputEvent| form.text = field_value(&event));
    html! {
        <Confirm {title} verb="Register" {is_ready} on_confirm={write(&action, request, on_done)} {action}
            on_close={props.on_close.clone()} {commands} is_command_open=false>
            if props.base.is_none() {
                <label>{ "Subject" }{ text_field("Subject", &form.subject, "orders-value", edit(&form, |form, text| form.subject = text)) }</label>
            }
            { segments("Schema format", &TYPES.map(|(_, label, _)| label), format, edit(&form, |form, it: usize| form.schema_type = TYPES[it].0.into())) }
            <div class="ui-label">
                { "Schema" }
                <input type="file" accept=".avsc,.proto,.json" aria-label="Load a schema file" onchange={load(&form, &reading)} />
            </div>
            <textarea class="br-field bs-editor" aria-label="Schema" spellcheck="false" value={form.text.clone()} {oninput} />
            { references(&form) }
            <div role="status">{ checked.data.as_deref().map(verdict) }</div>
            { problem(reading.problem.as_ref().or(checked.problem.as_ref())) }
        </Confirm>
    }
}

/// Returns the callback that puts a chosen file into the form.
fn load(form: &UseStateHandle<RegisterSchema>, action: &Action) -> Callback<Event> {
    let on_read = edit(form, |form, (name, text): (String, String)| {
        // A `.json` file may also hold Avro, so it does not change the format.
        if let Some((format, ..)) = TYPES[..2].iter().find(|(.., extension)| name.ends_with(extension)) {
            form.schema_type = (*format).into();
        }
        form.text = text;
    });
    let action = action.clone();
    Callback::from(move |event: Event| {
        let Some(chosen) = chosen_file(&event) else {
            return;
        };
        let on_read = on_read.clone();
        action.run(async move {
            let text = file::read_checked(&chosen, MAX_FILE_MEGABYTES, Comments::Slashes).await;
            on_read.emit((chosen.name(), text.map_err(|why| format!("Cannot read {}: {why}.", chosen.name()))?));
            Ok(())
        });
    })
}

fn references(form: &UseStateHandle<RegisterSchema>) -> Html {
    let row = |(index, reference): (usize, &Reference)| {
        let version = if reference.version == 0 { String::new() } else { reference.version.to_string() };
        let on_version =
            edit(form, move |form, text: String| form.references[index].version = text.trim().parse().unwrap_or(0));
        html! {
            <div class="br-line bs-reference">
                { text_field("Reference name", &reference.name, "Type or import", edit(form, move |form, text| form.references[index].name = text)) }
                { text_field("Reference subject", &reference.subject, "Subject", edit(form, move |form, text| form.references[index].subject = text)) }
                { text_field("Reference version", &version, "Version", on_version) }
                { icon_button("x", "Remove the reference", edit(form, move |form, _| drop(form.references.remove(index)))) }
            </div>
        }
    };
    let on_add = edit(form, |form, _| form.references.push(Reference { version: 1, ..Reference::default() }));
    html! {
        <>
            <div class="ui-label">{ "References" }{ quiet_button("plus", "Add a reference", on_add) }</div>
            { for form.references.iter().enumerate().map(row) }
        </>
    }
}

fn verdict(SchemaCheck { verdict, warnings }: &SchemaCheck) -> Html {
    let (tone, glyph, text, reasons) = match verdict {
        Verdict::First => (Tone::Ok, "check", "The schema is valid, and would be the subject's first.".into(), &[][..]),
        Verdict::Known(version) => (Tone::Blue, "info", format!("This schema is already version {version}."), &[][..]),
        Verdict::Compatible(level) => {
            (Tone::Ok, "check", format!("The compatibility level {level} accepts it."), &[][..])
        }
        Verdict::Incompatible(reasons) => {
            (Tone::Warn, "x", "The registry rejects it as incompatible:".into(), &reasons[..])
        }
    };
    let more = reasons.len().saturating_sub(MAX_MESSAGES) + warnings.len().saturating_sub(MAX_MESSAGES);
    html! {
        <>
            <p class="br-note">{ flag(tone, glyph, &text) }</p>
            { for reasons.iter().take(MAX_MESSAGES).map(|it| html! { <p class="br-note">{ excerpt(it, 400) }</p> }) }
            { for warnings.iter().take(MAX_MESSAGES).map(|it| html! { <p class="br-note">{ flag(Tone::Warn, "alert", &excerpt(it, 400)) }</p> }) }
            if more > 0 { <p class="br-note">{ format!("{} not shown.", counted(more as i64, "further message")) }</p> }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct DeleteProps {
    pub subject: String,
    /// The version that is shown.
    pub version: i32,
    /// The number of the subject's versions.
    pub versions: usize,
    pub on_done: Callback<()>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn DeleteDialog(props: &DeleteProps) -> Html {
    let cluster = use_cluster();
    let action = use_action();
    // The dialog keeps the version that was shown when it opened, even if a newer one is registered meanwhile.
    let version = *use_state(|| props.version);
    let request =
        use_state(|| DeleteSchema { subject: props.subject.clone(), version: Some(version), is_permanent: false });
    let commands = vec![request.command(cluster.connection())];
    let remains = request.version.is_some() && props.versions > 1;
    let address = if remains { subject_address(&props.subject, None) } else { "#schemas".into() };
    let on_done = props.on_done.reform(move |_| go(&address));
    let title = match request.version {
        Some(version) => format!("Delete version {version} of {}?", props.subject),
        None => format!("Delete {} with {}?", props.subject, counted(props.versions as i64, "version")),
    };
    let verb = request.version.map_or("Delete the subject".into(), |version| format!("Delete version {version}"));
    let on_scope = edit(&request, move |request, index: usize| request.version = (index == 0).then_some(version));
    html! {
        <Confirm {title} {verb}
            typed={request.is_permanent.then(|| AttrValue::from(props.subject.clone()))}
            on_confirm={write(&action, Some((*request).clone()), on_done)} {action} on_close={props.on_close.clone()} {commands}>
            { segments("What to delete", &["This version", "The whole subject"], usize::from(request.version.is_none()), on_scope) }
            <label class="br-tick br-target">
                <input type="checkbox" checked={request.is_permanent} onchange={edit(&request, |it, _| it.is_permanent ^= true)} />
                { "Delete permanently" }
            </label>
            <p>
                if request.is_permanent {
                    { "Records that were written with a deleted schema can no longer be decoded, unless another subject has it. This cannot be undone." }
                } else {
                    { "A soft delete takes the schema out of lookups and compatibility checks. Records that were written with it can still be decoded." }
                }
            </p>
        </Confirm>
    }
}
