//! The panel of a topic's settings, and the dialogs that change, empty or delete the topic.

use std::rc::Rc;

use lab_browse::{
    Done,
    cluster::{DescribeSettings, Setting},
    topics::{AddPartitions, ChangeSettings, DeleteTopic, EmptyTopic, Topic},
};
use lab_common::text::duration_in_words;
use yew::prelude::*;

use super::{count_bound, records::partition_name};
use crate::{
    base::{handlers::edit, location::go},
    pages::browse::{
        frame::search_field,
        widgets::{
            Confirm, Equivalent, Panel, ReadOnlyNote, Tone, button, flag, icon_button, loading, problem, select,
            text_field, write,
        },
    },
    state::browse::{
        format::{counted, excerpt, size},
        hooks::{use_action, use_cluster, use_poll},
    },
};

/// The settings whose change can make the brokers delete records.
const DELETING: [&str; 3] = ["cleanup.policy", "retention.bytes", "retention.ms"];

#[derive(Clone)]
enum Asking {
    Change(Setting),
    Grow,
    Empty,
    Delete,
}

#[derive(Properties, PartialEq)]
pub(super) struct SettingsProps {
    pub topic: Rc<Topic>,
    pub on_change: Callback<()>,
    pub on_close: Callback<()>,
}

#[component]
pub(super) fn SettingsPanel(SettingsProps { topic, on_change, on_close }: &SettingsProps) -> Html {
    let (search, asking) = (use_state(String::new), use_state(|| None));
    // Brokers learn of a change shortly after the controller has confirmed it.
    let described = use_poll(Some(DescribeSettings::Topic(topic.summary.name.clone())), crate::pages::browse::POLL_MS);
    let ask = |question: Asking| edit(&asking, move |asking, _: MouseEvent| *asking = Some(question.clone()));
    let refreshers = [described.refresh.clone(), on_change.clone()];
    let on_done = edit(&asking, move |asking, _: Done| {
        *asking = None;
        refreshers.iter().for_each(|refresh| refresh.emit(()));
    });
    let form = Form { topic: topic.clone(), on_done, on_close: edit(&asking, |asking, ()| *asking = None) };
    let needle = search.trim().to_lowercase();
    let all = described.data.iter().flat_map(|it| &it.settings).filter(|setting| setting.name.contains(&needle));
    let (own, inherited): (Vec<_>, Vec<_>) = all.partition(|setting| setting.source == "topic");
    let footer = html! {
        <>
            { button("", "Add partitions", ask(Asking::Grow)) }
            <button class="ui-button is-small is-danger" onclick={ask(Asking::Empty)}>{ "Empty topic" }</button>
            <button class="ui-button is-small is-danger" onclick={ask(Asking::Delete)}>{ "Delete topic" }</button>
        </>
    };
    let heading = html! { <>{ "Settings " }<span>{ format!("of {}", topic.summary.name) }</span></> };
    html! {
        <Panel title="Settings" {heading} {footer} on_close={on_close.clone()}>
            { search_field("Find a setting", &search, edit(&search, |search, text| *search = text)) }
            <ReadOnlyNote />{ problem(described.problem.as_ref()) }
            if let Some(settings) = &described.data {
                <ul class="br-settings">{ for own.iter().chain(&inherited).map(|it| item(it, ask(Asking::Change((*it).clone())))) }</ul>
                if own.is_empty() && inherited.is_empty() { <p class="br-empty">{ "No setting matches." }</p> }
                <Equivalent commands={vec![settings.command.clone()]} />
            } else if described.problem.is_none() {
                { loading("the settings") }
            }
            { match (*asking).clone() {
                None => Html::default(),
                Some(Asking::Change(setting)) => html! { <ChangeDialog {form} {setting} /> },
                Some(Asking::Grow) => html! { <GrowDialog ..form /> },
                Some(Asking::Empty) => html! { <EmptyDialog ..form /> },
                Some(Asking::Delete) => html! { <DeleteDialog ..form /> },
            } }
        </Panel>
    }
}

fn item(setting: &Setting, on_edit: Callback<MouseEvent>) -> Html {
    html! {
        <li key={setting.name.clone()}>
            <div>
                <code>{ &setting.name }</code>
                <b>{ value(&setting.name, setting.value.as_deref()) }</b>{ " " }
                if setting.source == "topic" { <small class="br-blue">{ "set on this topic" }</small> } else { <small>{ &setting.source }</small> }
            </div>
            if !setting.is_read_only { { icon_button("sliders", &format!("Change {}", setting.name), on_edit) } }
        </li>
    }
}

/// Formats the value of the setting `name`, with a readable form of a duration or size.
fn value(name: &str, value: Option<&str>) -> String {
    let Some(value) = value.filter(|value| !value.is_empty()) else { return "not set".into() };
    match (name.rsplit('.').next(), value.trim().parse()) {
        (Some("ms" | "bytes"), Ok(i64::MAX)) => format!("{value} (no limit)"),
        (_, Ok(-1)) if DELETING.contains(&name) => "-1 (no limit)".into(),
        (Some("ms"), Ok(ms @ 1000..)) => format!("{value} ({})", duration_in_words(ms)),
        (Some("bytes"), Ok(bytes @ 1000..)) => format!("{value} ({})", size(bytes)),
        _ => excerpt(value, 500),
    }
}

/// The properties that the dialogs share.
#[derive(Clone, Properties, PartialEq)]
struct Form {
    topic: Rc<Topic>,
    on_done: Callback<Done>,
    on_close: Callback<()>,
}

#[derive(Properties, PartialEq)]
struct ChangeProps {
    form: Form,
    setting: Setting,
}

#[component]
fn ChangeDialog(ChangeProps { form, setting }: &ChangeProps) -> Html {
    let (cluster, action, name) = (use_cluster(), use_action(), &setting.name);
    let (text, is_reset) = (use_state(|| setting.value.clone().unwrap_or_default()), use_state(|| false));
    let new = (!*is_reset).then(|| text.trim().to_owned());
    let request = ChangeSettings { topic: form.topic.summary.name.clone(), changes: vec![(name.clone(), new)] };
    let commands = vec![request.command(cluster.connection())];
    let after = if *is_reset { "the broker's default".into() } else { value(name, Some(&text)) };
    html! {
        <Confirm title={format!("Change {name}")} verb="Change setting" on_confirm={write(&action, Some(request), form.on_done.clone())}
            {action} on_close={form.on_close.clone()} {commands}>
            if !*is_reset { <label>{ "New value" }{ text_field("New value", &text, "", edit(&text, |it, text| *it = text)) }</label> }
            if setting.source == "topic" {
                <label class="br-tick"><input type="checkbox" checked={*is_reset} onchange={edit(&is_reset, |it, _| *it = !*it)} />{ "Reset to the default" }</label>
            }
            <p>{ "From " }<b>{ value(name, setting.value.as_deref()) }</b>{ " to " }<b>{ after }</b>{ "." }</p>
            if DELETING.contains(&name.as_str()) {
                <p class="br-note">{ flag(Tone::Warn, "alert", "This also applies to existing records, which the brokers may then delete permanently.") }</p>
            }
        </Confirm>
    }
}

#[component]
fn GrowDialog(form: &Form) -> Html {
    let (cluster, action, current) = (use_cluster(), use_action(), form.topic.partitions.len() as i32);
    let (topic, text) = (&form.topic.summary.name, use_state(|| (current + 1).to_string()));
    let total = text.trim().parse().ok().filter(|total| *total > current);
    let request = total.map(|partitions| AddPartitions { topic: topic.clone(), partitions });
    let commands = Vec::from_iter(request.as_ref().map(|request| request.command(cluster.connection())));
    html! {
        <Confirm title={format!("Add partitions to {topic}")} verb="Add partitions" is_ready={total.is_some()}
            on_confirm={write(&action, request, form.on_done.clone())} {action} on_close={form.on_close.clone()} {commands}>
            <label>{ format!("New total, more than {current}") }{ text_field("New total", &text, "", edit(&text, |it, text| *it = text)) }</label>
            <p>{ "Partitions cannot be removed again. Many keys will map to another partition, while their existing records \
                  stay where they are, so a key's order is not guaranteed across the change." }</p>
        </Confirm>
    }
}

#[component]
fn EmptyDialog(form: &Form) -> Html {
    let cluster = use_cluster();
    let action = use_action();
    let Topic { summary, partitions, .. } = &*form.topic;
    let request = use_state(|| EmptyTopic { topic: summary.name.clone(), partition: None });
    let commands = vec![request.command(cluster.connection())];
    let names = partitions.iter().map(|it| partition_name(&summary.name, it.partition));
    let names: Vec<String> = std::iter::once("All partitions".into()).chain(names).collect();
    let on_choose =
        edit(&request, |request, index: usize| request.partition = index.checked_sub(1).map(|it| it as i32));
    let chosen = partitions.iter().filter(|it| request.partition.is_none_or(|partition| partition == it.partition));
    let records: Option<i64> = chosen.map(|it| Some(it.end_offset? - it.start_offset?)).sum();
    let amount =
        records.map_or("all records".into(), |it| format!("{}{}", count_bound(summary), counted(it, "record")));
    let is_compact_only = summary.cleanup_policy.as_ref().is_some_and(|policy| !policy.contains("delete"));
    html! {
        <Confirm title={format!("Empty {}?", summary.name)} verb="Delete the records" typed={AttrValue::from(summary.name.clone())}
            on_confirm={write(&action, Some((*request).clone()), form.on_done.clone())} {action} on_close={form.on_close.clone()} {commands}>
            <label>{ "Partitions" }{ select("Partitions to empty", &names, request.partition.map_or(0, |it| it as usize + 1), on_choose) }</label>
            <p>{ format!(
                "This deletes {amount}, and any that arrive until then. It cannot be undone. The settings remain and the offsets \
                 continue, so a group that has not read the records falls back on auto.offset.reset."
            ) }</p>
            if is_compact_only {
                <p class="br-note">{ flag(Tone::Warn, "alert", "Kafka rejects this unless cleanup.policy includes delete.") }</p>
            }
        </Confirm>
    }
}

#[component]
fn DeleteDialog(form: &Form) -> Html {
    let (cluster, action, summary) = (use_cluster(), use_action(), &form.topic.summary);
    let request = DeleteTopic { topic: summary.name.clone() };
    let commands = vec![request.command(cluster.connection())];
    let on_done = form.on_done.reform(|done| {
        go("#topics");
        done
    });
    html! {
        <Confirm title={format!("Delete {}?", summary.name)} verb="Delete topic" typed={AttrValue::from(summary.name.clone())}
            on_confirm={write(&action, Some(request), on_done)} {action} on_close={form.on_close.clone()} {commands}>
            <p>{ format!(
                "This deletes its {} with all their records, and the groups' committed offsets for them. It cannot be undone.",
                counted(summary.partitions as i64, "partition")
            ) }</p>
        </Confirm>
    }
}
