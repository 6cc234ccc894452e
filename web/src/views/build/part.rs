//! One scenario line as form fields. Common and explicitly set keys get a field; the rest are in a drop-down list.

use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::{
    base::{handlers::field_value, icon::Icon},
    state::backend::{Choice, Line},
};

/// An edit that the form makes to one line of the scenario text, such as the line that declares a topic.
pub(crate) enum LineEdit {
    /// Sets one setting of the scenario line, given as (key, value). A value of `None` restores the default.
    Choice(&'static str, Option<String>),
    Name(String),
    /// Removes the line from the scenario text.
    Nothing,
}

#[derive(Properties, PartialEq)]
pub(crate) struct PartProps {
    pub line: Line,
    pub put: Callback<LineEdit>,
    /// The scenario's error message, if the error is in the line that these form fields edit. `None` if the scenario is
    /// valid or the error is elsewhere.
    pub error: Option<String>,
}

/// Whether the form shows a field for `key` even if the scenario's `line` does not set it.
fn is_always_shown(line: &Line, key: &str) -> bool {
    let keys: &[&str] = match line.kind {
        "" => &["disks", "remote-storage"],
        "broker" => &["broker.rack"],
        "topic" => &["min.insync.replicas"],
        "producer" => &["acks"],
        "consumer" if line.get("type") == "share" => &["type", "group.id", "release", "reject", "runs"],
        "consumer" if line.get("group.id").is_empty() => &["type", "group.id", "runs"],
        "consumer" => &["type", "group.id", "group.protocol", "runs"],
        "group" => &["share.auto.offset.reset"],
        "table" => &["unique"],
        "application" if line.get("steps").is_empty() => &["steps", "source", "exactly-once"],
        "application" => &[
            "steps",
            "source",
            "exactly-once",
            "group.id",
            "on-error",
            "attempts",
            "retry-topics",
            "dead-letter",
            "changelog",
        ],
        "traffic" | "load" => &["keys"],
        "accident" => &["at"],
        _ => &[],
    };
    keys.contains(&key)
}

/// Whether the setting `key` has any effect, given the other settings in the scenario `line`. The form hides settings
/// that have none. For example, an application's `subscribe` matters only if its source is `topics`.
fn applies(line: &Line, key: &str) -> bool {
    match (line.kind, key) {
        ("application", "into") => line.get("steps").is_empty(),
        ("application", "subscribe" | "exactly-once") => line.get("source") == "topics",
        _ => true,
    }
}

#[component]
pub(crate) fn Part(props: &PartProps) -> Html {
    let PartProps { line, put, error } = props;
    // Keys that were picked from the drop-down list but have no value yet.
    let requested = use_state(Vec::<&'static str>::new);
    let is_shown = |c: &&Choice| c.said || is_always_shown(line, c.key) || requested.contains(&c.key);
    let (shown, others): (Vec<&Choice>, Vec<&Choice>) =
        line.choices.iter().filter(|c| applies(line, c.key)).partition(is_shown);
    let whose = if line.kind.is_empty() { "the cluster".into() } else { format!("{} {}", line.kind, line.name) };
    let onmore = {
        let (requested, keys) = (requested.clone(), others.iter().map(|choice| choice.key).collect::<Vec<_>>());
        Callback::from(move |event: Event| {
            let select = event.target_unchecked_into::<HtmlSelectElement>();
            let chosen = keys.iter().copied().filter(|key| *key == select.value());
            requested.set(requested.iter().copied().chain(chosen).collect());
            select.set_value("");
        })
    };
    let onremove = put.reform(|_: MouseEvent| LineEdit::Nothing);
    html! {
        <div class={classes!("part", line.kind, error.is_some().then_some("invalid"))} role="group" aria-label={whose.clone()}>
            { name_field(line, put) }
            { for shown.into_iter().map(|choice| field(choice, &whose, put)) }
            <select class="field more" hidden={line.choices.is_empty()} aria-label={format!("Add a setting to {whose}")} onchange={onmore}>
                <option value="" selected=true>{ "more …" }</option>
                { for others.iter().map(|choice| html! { <option key={choice.key} value={choice.key} title={choice.words()}>{ choice.key }</option> }) }
            </select>
            if !["", "broker"].contains(&line.kind) {
                <button type="button" class="btn quiet low icon" aria-label={format!("Remove {whose}")} onclick={onremove}><Icon name="cross" class="s" /></button>
            }
            if let Some(error) = error { <p class="warn">{ error }</p> }
        </div>
    }
}

/// Renders the name in a scenario line, such as a topic's name. It is plain text for clients and brokers, and otherwise
/// an input field that sends edits to `put`. The line of cluster-wide settings has no name.
fn name_field(line: &Line, put: &Callback<LineEdit>) -> Html {
    let label = match line.kind {
        "" => return Html::default(),
        "topic" => "name",
        "table" | "queue" | "group" | "mirror" => line.kind,
        "traffic" | "load" => "to topic",
        "accident" => "fault",
        kind => return html! { <b class="name">{ format!("{kind} {}", line.name) }</b> },
    };
    let onchange = put.reform(|event: Event| LineEdit::Name(field_value(&event)));
    let what = if label == line.kind { "name" } else { label };
    html! {
        <label class="named"><span>{ label }</span>
            <input class="field" aria-label={format!("{what} of {} {}", line.kind, line.name)} value={line.name.clone()} {onchange} /></label>
    }
}

/// Returns the unit, such as `ms`, that the form shows beside the setting `key`. Returns `None` if the setting has no
/// unit or its name already includes the unit.
fn unit(key: &str) -> Option<&'static str> {
    match key {
        "at" | "backoff" | "retry-delay" | "every" | "from" | "fsync" | "jitter" | "latency" | "opens"
        | "processing" | "transaction" => Some("ms"),
        "size" | "batch.size" => Some("bytes"),
        "rate" => Some("records/s"),
        _ => None,
    }
}

fn field(choice: &Choice, whose: &str, put: &Callback<LineEdit>) -> Html {
    let key = choice.key;
    let label = if key == "rf" { "replication factor" } else { key };
    let name = format!("{label} of {whose}");
    let to_edit = move |value: String| LineEdit::Choice(key, Some(value).filter(|value| !value.is_empty()));
    let values = choice.values();
    let by_default = if choice.default.is_empty() { String::new() } else { format!("\nDefault: {}", choice.default) };
    let input = if values.is_empty() {
        let onchange = put.reform(move |event: Event| to_edit(field_value(&event)));
        let value = if choice.said { choice.value.clone() } else { String::new() };
        // Escape closes the dialog before the field reports its change.
        let (put, before) = (put.clone(), value.clone());
        let onkeydown = Callback::from(move |event: KeyboardEvent| {
            let typed = field_value(&event);
            if event.key() == "Escape" && typed != before {
                put.emit(to_edit(typed));
            }
        });
        html! { <input class="field" aria-label={name} aria-description={unit(key)} placeholder={choice.default.clone()} {value} {onchange} {onkeydown} /> }
    } else {
        let onchange = put.reform(move |event: Event| to_edit(field_value(&event)));
        // The scenario text may set a value that is not among the options.
        let other = Some(choice.value.as_str()).filter(|value| !values.contains(value));
        // The browser ignores `selected` once the user has chosen an option, so set the element's value too.
        let option = |value: &str| html! { <option value={value.to_owned()} selected={choice.value == value}>{ value }</option> };
        html! { <select class="field" aria-label={name} ~value={choice.value.clone()} {onchange}>{ for other.into_iter().chain(values.iter().copied()).map(option) }</select> }
    };
    html! { <label key={key} class={(key == "steps").then_some("steps-field")} data-tells={format!("{label}\n{}{by_default}", choice.words())}><span>{ label }{ unit(key).map(|unit| format!(" ({unit})")) }</span>{ input }</label> }
}
