//! The dialog in which the user chooses the formats of a topic's keys and values.

use lab_browse::{
    formats::{CheckSchemaFiles, DataFormat, Formats, SchemaFile, SchemaFiles},
    records::ReadRecords,
};
use lab_common::decoded::Comments;
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::{
    base::{file, handlers::edit},
    pages::browse::widgets::{Dialog, Equivalent, Tone, button, flag, problem, select},
    state::browse::{
        api::Problem,
        hooks::{Polled, use_action, use_cluster, use_poll},
        kept,
    },
};

const MAX_FILES: u32 = 50;
const MAX_FILE_MEGABYTES: u32 = 1;

#[derive(Properties, PartialEq)]
pub(super) struct FormatsProps {
    /// The request of the table, which has the current formats.
    pub request: ReadRecords,
    pub on_apply: Callback<Formats>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn FormatsDialog(props: &FormatsProps) -> Html {
    let cluster = use_cluster();
    let formats = use_state(|| props.request.formats.clone());
    let unsaved = use_state(|| None::<Problem>);
    let key_files = use_poll(check(&formats.key), 0);
    let value_files = use_poll(check(&formats.value), 0);
    let is_ready = is_complete(&formats.key, &key_files) && is_complete(&formats.value, &value_files);
    let request = ReadRecords { formats: (*formats).clone(), ..props.request.clone() };
    let commands = Vec::from_iter(is_ready.then(|| request.command(cluster.connection())));
    let onclick = {
        let info = cluster.info.clone();
        let on_apply = props.on_apply.clone();
        let on_close = props.on_close.clone();
        let unsaved = unsaved.setter();
        move |_| {
            on_apply.emit(request.formats.clone());
            match kept::keep_formats(&info, &request.topic, &request.formats) {
                true => on_close.emit(()),
                false => unsaved.set(Some(UNSAVED.to_owned().into())),
            }
        }
    };
    html! {
        <Dialog title={format!("Formats of {}", props.request.topic)} on_close={props.on_close.clone()}>
            <Choice part="Key" format={formats.key.clone()} messages={key_files.data} problem={key_files.problem}
                on_change={edit(&formats, |formats, format| formats.key = format)} />
            <Choice part="Value" format={formats.value.clone()} messages={value_files.data} problem={value_files.problem}
                on_change={edit(&formats, |formats, format| formats.value = format)} />
            <p class="br-note">{ "The table, filters, exports and Produce use this choice. This web browser keeps it for the topic." }</p>
            <Equivalent {commands} />
            { problem(unsaved.as_ref()) }
            <footer>
                { button("", "Cancel", props.on_close.reform(drop)) }
                <button class="ui-button is-small is-primary" disabled={!is_ready} {onclick}>{ "Apply" }</button>
            </footer>
        </Dialog>
    }
}

const UNSAVED: &str =
    "The formats apply, but only until you reload, because this web browser's storage is blocked or full.";

fn check(format: &DataFormat) -> Option<CheckSchemaFiles> {
    let DataFormat::File(schema) = format else { return None };
    (!schema.files.is_empty()).then(|| CheckSchemaFiles { files: schema.files.clone() })
}

/// Whether `format` needs no file, or has valid ones and names one of their `messages`.
fn is_complete(format: &DataFormat, messages: &Polled<Vec<String>>) -> bool {
    let DataFormat::File(schema) = format else { return true };
    messages.data.as_ref().is_some_and(|names| names.len() <= 1 || schema.message.is_some())
}

#[derive(Properties, PartialEq)]
struct ChoiceProps {
    part: &'static str,
    format: DataFormat,
    /// The Protobuf messages of the format's files, once they have been parsed.
    messages: Option<std::rc::Rc<Vec<String>>>,
    problem: Option<Problem>,
    on_change: Callback<DataFormat>,
}

#[component]
fn Choice(props: &ChoiceProps) -> Html {
    let has_registry = use_cluster().has_registry();
    let action = use_action();
    let is_offered = |format: &DataFormat| *format != DataFormat::Registry || has_registry || *format == props.format;
    let mut offered = Vec::from_iter(DataFormat::NAMED.into_iter().filter(is_offered));
    let mut names = Vec::from_iter(offered.iter().map(|format| format.label().to_owned()));
    let current = offered.iter().position(|format| *format == props.format).unwrap_or(offered.len());
    offered.push(DataFormat::File(SchemaFiles::default()));
    names.push("Protobuf or Avro file".into());
    let onchange = {
        let action = action.clone();
        let on_change = props.on_change.clone();
        move |event: Event| {
            let input = event.target_unchecked_into::<HtmlInputElement>();
            let on_change = on_change.clone();
            // The earlier files must not be applied if these cannot be read.
            on_change.emit(DataFormat::File(SchemaFiles::default()));
            action.run(async move {
                on_change.emit(DataFormat::File(SchemaFiles { files: read(&input).await?, message: None }));
                Ok(())
            });
        }
    };
    html! {
        <div class="br-choice">
            <label>{ props.part }{ select(&format!("{} format", props.part), &names, current, props.on_change.reform(move |it: usize| offered[it].clone())) }</label>
            <p class="br-note">{ meaning(&props.format) }</p>
            if let DataFormat::File(schema) = &props.format {
                <input type="file" multiple=true accept=".proto,.avsc,.avro,.json" aria-label={format!("{} schema files", props.part)} {onchange} />
                { file_fields(props, schema) }
                { problem(action.problem.as_ref().or(props.problem.as_ref())) }
            }
        </div>
    }
}

fn meaning(format: &DataFormat) -> &'static str {
    match format {
        DataFormat::Auto => {
            "A schema of this topic's subjects, Kafka's own format in an internal topic, or else the stored text or bytes."
        }
        DataFormat::Text => "UTF-8, as StringSerializer writes it.",
        DataFormat::Json => "JSON without a schema ID. Anything else is marked.",
        DataFormat::Hex => "The stored bytes, in hexadecimal.",
        DataFormat::Registry => "The schema whose ID a record has, under any subject.",
        DataFormat::Short => "2 bytes, as Java's ShortSerializer writes them.",
        DataFormat::Int => "4 bytes, as Java's IntegerSerializer writes them.",
        DataFormat::Long => "8 bytes, as Java's LongSerializer writes them. Kafka Streams stores counts so.",
        DataFormat::Float => "4 bytes, as Java's FloatSerializer writes them.",
        DataFormat::Double => "8 bytes, as Java's DoubleSerializer writes them.",
        DataFormat::Uuid => "36 characters, as Java's UUIDSerializer writes them.",
        DataFormat::BinaryUuid => "16 bytes, the most significant first.",
        DataFormat::File(_) => {
            "For records without a schema ID. Choose a .proto or .avsc file together with the files that it imports."
        }
    }
}

/// Renders the choice of the main file and of the message.
fn file_fields(props: &ChoiceProps, schema: &SchemaFiles) -> Html {
    let files = schema.files.clone();
    let names = Vec::from_iter(files.iter().map(|file| file.name.clone()));
    let on_main = props.on_change.reform(move |index: usize| {
        let mut files = files.clone();
        files[..=index].rotate_right(1);
        DataFormat::File(SchemaFiles { files, message: None })
    });
    let messages = props.messages.as_deref().cloned().unwrap_or_default();
    let current = messages.iter().position(|name| Some(name) == schema.message.as_ref()).map_or(0, |index| index + 1);
    let options = [vec!["Choose a message".to_owned()], messages.clone()].concat();
    let chosen = schema.clone();
    let on_message = props.on_change.reform(move |index: usize| {
        DataFormat::File(SchemaFiles { message: index.checked_sub(1).map(|it| messages[it].clone()), ..chosen.clone() })
    });
    html! {
        <>
            if names.len() > 1 { <label>{ "Main file" }{ select(&format!("{} main file", props.part), &names, 0, on_main) }</label> }
            if options.len() > 2 { <label>{ "Message" }{ select(&format!("{} message", props.part), &options, current, on_message) }</label> }
            if let (Some(name), Some(_)) = (names.first(), &props.messages) {
                <p class="br-note" role="status">{ flag(Tone::Ok, "check", &format!("{name} is valid.")) }</p>
            }
        </>
    }
}

/// Reads the chosen files. One that no other mentions comes first, since that is most likely the schema's own.
async fn read(input: &HtmlInputElement) -> Result<Vec<SchemaFile>, String> {
    let Some(chosen) = input.files() else { return Ok(Vec::new()) };
    if chosen.length() > MAX_FILES {
        return Err(format!("Choose at most {MAX_FILES} files."));
    }
    let mut files = Vec::new();
    for file in (0..chosen.length()).filter_map(|index| chosen.item(index)) {
        let text = file::read_checked(&file, MAX_FILE_MEGABYTES, Comments::Slashes).await;
        files.push(SchemaFile {
            text: text.map_err(|why| format!("Cannot read {}: {why}.", file.name()))?,
            name: file.name(),
        });
    }
    let is_mentioned = |file: &SchemaFile| {
        let stem = file.name.split('.').next().unwrap_or_default().to_lowercase();
        files.iter().any(|other| other.name != file.name && other.text.to_lowercase().contains(&stem))
    };
    if let Some(main) = files.iter().position(|file| !is_mentioned(file)) {
        files[..=main].rotate_right(1);
    }
    Ok(files)
}
