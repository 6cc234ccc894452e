//! The panel in which a reset is composed and previewed.

use std::rc::Rc;

use lab_browse::{
    groups::{Finding, Group, Kind, Method, PreviewReset, ResetOffsets, Target},
    time::Clock,
};
use lab_common::decoded::Comments;
use yew::prelude::*;

use super::{dialogs::ResetDialog, preview::preview};
use crate::{
    base::{
        file,
        handlers::{chosen_file, edit},
        icon::Glyph,
    },
    pages::browse::{
        POLL_MS,
        widgets::{Equivalent, Panel, ReadOnlyNote, loading, problem, segments, select, text_field},
    },
    state::browse::{
        format::counted,
        hooks::{clock, use_action, use_cluster, use_poll},
    },
};

const MAX_FILE_MEGABYTES: u32 = 1;

#[derive(Clone, Copy, Default, PartialEq)]
enum Mode {
    Skip,
    #[default]
    Earliest,
    Latest,
    Time,
    Offset,
    Shift,
    File,
}

const MODES: [Mode; 6] = [Mode::Skip, Mode::Earliest, Mode::Latest, Mode::Time, Mode::Offset, Mode::Shift];
const MODE_NAMES: [&str; 6] = ["Skip", "Earliest", "Latest", "Time", "Offset", "Shift"];

/// A topic and one of its partitions. `None` means all.
type Scope = (Option<String>, Option<i32>);

#[derive(Clone, Default, PartialEq)]
pub(super) struct Form {
    mode: Mode,
    scope: Scope,
    /// Whether the topic is typed, because the group has no offset in it yet.
    is_other_topic: bool,
    value: String,
    /// The time at which `value` was typed, from which an age such as `-15m` counts.
    typed_at_ms: i64,
    /// The number of other records that the user has agreed to skip with the record at `value`.
    others: usize,
    file: Option<String>,
    removes_members: bool,
}

impl Form {
    /// Returns the form that skips the record of `finding`.
    pub(super) fn skip(finding: &Finding) -> Self {
        let value = finding.record.map(|offset| offset.to_string()).unwrap_or_default();
        let others = finding.others.map_or(0, |others| others.count);
        Self { mode: Mode::Skip, scope: finding.partition.clone().unzip(), value, others, ..Self::default() }
    }

    pub(super) fn suggested(group: &Group) -> Self {
        let blocked = group.findings.iter().find(|finding| finding.can_skip);
        blocked.map_or_else(|| Self { is_other_topic: group.topics.is_empty(), ..Self::default() }, Self::skip)
    }

    pub(super) fn restore() -> Self {
        Self { mode: Mode::File, ..Self::default() }
    }

    fn enter(&mut self, value: String) {
        self.value = value;
        self.typed_at_ms = clock(false).now_ms;
        // The agreement to skip other records was for the previous value.
        self.others = 0;
    }

    /// Returns the request for the preview, or else what the user must still enter.
    fn request(&self, group: &str, clock: Clock) -> Result<PreviewReset, &'static str> {
        let (topic, partition) = self.scope.clone();
        let number = self.value.trim().replace(',', "").parse::<i64>().ok();
        let offset = number.filter(|offset| *offset >= 0).ok_or("Enter an offset.");
        let to = match self.mode {
            Mode::File => Target::File(self.file.clone().ok_or("Each line of the file is TOPIC,PARTITION,OFFSET.")?),
            _ if self.is_other_topic && topic.as_deref().is_none_or(str::is_empty) => return Err("Enter a topic."),
            Mode::Skip if partition.is_none() => return Err("Choose the partition in which to skip a record."),
            Mode::Skip if self.others > 0 => Target::SkipWithOthers { record: offset?, others: self.others },
            Mode::Skip => Target::Skip(if self.value.trim().is_empty() { None } else { Some(offset?) }),
            Mode::Earliest => Target::Earliest,
            Mode::Latest => Target::Latest,
            Mode::Time => {
                Target::Time(Clock { now_ms: self.typed_at_ms, ..clock }.parse(&self.value).ok_or(
                    "Enter a time such as 10:30, 2026-01-31 10:30 or -15m, or Unix milliseconds (not seconds).",
                )?)
            }
            Mode::Offset => Target::Offset(offset?),
            Mode::Shift => Target::Shift(number.ok_or("Enter a number of offsets, such as 1 or -100.")?),
        };
        Ok(PreviewReset { group: group.into(), topic, partition, to })
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct ResetProps {
    pub group: Rc<Group>,
    /// The initial content of the form.
    pub form: Form,
    pub on_close: Callback<()>,
    pub on_change: Callback<()>,
}

#[component]
pub(super) fn ResetPanel(props: &ResetProps) -> Html {
    let (cluster, group, form) = (use_cluster(), &props.group, use_state(|| props.form.clone()));
    use_effect_with((props.form.clone(), form.setter()), |(initial, form)| form.set(initial.clone()));
    // The choice about members stays, so that it does not flicker while a consumer crashes and restarts.
    let (had_members, confirming) = (use_mut_ref(|| false), use_state(|| None::<ResetOffsets>));
    *had_members.borrow_mut() |= group.is_active();
    let method = match (*had_members.borrow(), form.removes_members) {
        (false, _) => Method::Now,
        (true, false) => Method::WhenEmpty,
        (true, true) => Method::RemoveMembers,
    };
    let (request, is_file) = (form.request(&group.summary.name, cluster.clock()), form.mode == Mode::File);
    let polled = use_poll(request.clone().ok(), if is_file || confirming.is_some() { 0 } else { POLL_MS });
    let plan = if polled.problem.is_none() { polled.data } else { None };
    let reset = plan.as_deref().map(|plan| ResetOffsets { plan: plan.clone(), method });
    let commands = Vec::from_iter(reset.as_ref().map(|reset| reset.command(cluster.connection())));
    let (confirmed, on_confirm) = ((*confirming).clone(), Callback::from(move |reset| confirming.set(reset)));
    let label = plan
        .as_ref()
        .map_or("Reset".into(), |plan| format!("Reset {}", counted(plan.changes.len() as i64, "partition")));
    let footer = html! {
        <button class="ui-button is-primary" disabled={reset.is_none() || !cluster.can_write()}
            onclick={on_confirm.reform(move |_| reset.clone())}>{ label }</button>
    };
    let (on_close, on_change) = (props.on_close.clone(), props.on_change.clone());
    let on_done = Callback::from(move |_| {
        on_change.emit(());
        on_close.emit(());
    });
    html! {
        <Panel title={if is_file { "Restore offsets" } else { "Reset offsets" }} on_close={props.on_close.clone()} {footer}>
            if is_file { <FileField on_read={edit(&form, |form, bytes| form.file = bytes)} /> }
            else { { fields(group, &form, *cluster.is_local_time) } }
            { match (request, &plan) {
                (Err(missing), _) => html! { <p class="br-note">{ missing }</p> },
                (_, Some(plan)) => preview(plan),
                _ if polled.problem.is_some() => problem(polled.problem.as_ref()),
                _ => loading("the preview"),
            } }
            if method != Method::Now { { members(group.summary.kind, &form) } }
            <ReadOnlyNote />
            <Equivalent {commands} />
            if let Some(reset) = confirmed {
                <ResetDialog {reset} kind={group.summary.kind} on_close={on_confirm.reform(|()| None)} {on_done} />
            }
        </Panel>
    }
}

fn fields(group: &Group, form: &UseStateHandle<Form>, is_local_time: bool) -> Html {
    let mut scopes: Vec<Scope> = vec![(None, None)];
    scopes.extend(group.topics.iter().map(|topic| (Some(topic.clone()), None)));
    scopes.extend(group.partitions.iter().map(|it| (Some(it.topic.clone()), Some(it.partition))));
    if !form.is_other_topic && !scopes.contains(&form.scope) {
        scopes.push(form.scope.clone());
    }
    let name = |scope: &Scope| match scope {
        (Some(topic), Some(partition)) => format!("Only {topic}-{partition}"),
        (Some(topic), None) => format!("All of {topic}"),
        (None, _) => "All partitions".into(),
    };
    let names: Vec<String> = scopes.iter().map(name).chain(["Another topic".into()]).collect();
    let current = scopes.iter().position(|scope| *scope == form.scope && !form.is_other_topic).unwrap_or(scopes.len());
    let on_scope = edit(form, move |form, index: usize| {
        (form.scope, form.is_other_topic) = (scopes.get(index).cloned().unwrap_or_default(), index == scopes.len());
        // The offset of a record means nothing in another partition.
        if form.mode == Mode::Skip {
            form.enter(String::new());
        }
    });
    let on_mode = edit(form, |form, index: usize| {
        form.mode = MODES[index];
        form.enter(String::new());
    });
    let on_value = edit(form, Form::enter);
    let on_topic = edit(form, |form, text: String| form.scope.0 = Some(text.trim().into()));
    let value = match form.mode {
        Mode::Skip => Some(("past", "Offset of the record to skip", "the next record")),
        Mode::Time => Some(("to", if is_local_time { "Local time" } else { "Time in UTC" }, "10:30 or -15m")),
        Mode::Offset => Some(("to", "New offset", "offset")),
        Mode::Shift => Some(("by", "Offsets to shift by", "+1 or -100")),
        Mode::Earliest | Mode::Latest | Mode::File => None,
    };
    html! {
        <div class="gr-fields">
            <p class="ui-label">{ "Move to" }</p>
            { segments("Move to", &MODE_NAMES, MODES.iter().position(|mode| *mode == form.mode).unwrap_or(0), on_mode) }
            <div class="br-line">
                { select("Partitions to reset", &names, current, on_scope) }
                if let Some((word, label, placeholder)) = value { { word }{ text_field(label, &form.value, placeholder, on_value) } }
            </div>
            if form.is_other_topic { { text_field("Topic", form.scope.0.as_deref().unwrap_or_default(), "Topic", on_topic) } }
        </div>
    }
}

/// Renders the choice of what to do about the group's members.
fn members(kind: Kind, form: &UseStateHandle<Form>) -> Html {
    let option = |removes: bool, label: &'static str, note: &'static str| {
        let onchange = edit(form, move |form, _: Event| form.removes_members = removes);
        html! {
            <label>
                <input type="radio" name="members" aria-label={label} checked={form.removes_members == removes} {onchange} />
                <span><b>{ label }{ ". " }</b>{ note }</span>
            </label>
        }
    };
    html! {
        <fieldset class="gr-members">
            <legend><Glyph name="alert" />{ "Kafka resets only a group without members" }</legend>
            { option(false, "Wait until it is empty", "You then stop or restart the consumers.") }
            if matches!(kind, Kind::Classic | Kind::Consumer) {
                { option(true, "Remove the members", "For consumers that keep retrying or crashing. They rejoin by themselves.") }
            }
        </fieldset>
    }
}

#[derive(Properties, PartialEq)]
struct FileProps {
    on_read: Callback<Option<String>>,
}

#[component]
fn FileField(props: &FileProps) -> Html {
    let action = use_action();
    let onchange = {
        let (action, on_read) = (action.clone(), props.on_read.clone());
        move |event: Event| {
            let (chosen, on_read) = (chosen_file(&event), on_read.clone());
            on_read.emit(None);
            action.run(async move {
                let Some(chosen) = chosen else { return Ok(()) };
                let text = file::read_checked(&chosen, MAX_FILE_MEGABYTES, Comments::None).await;
                on_read.emit(Some(text.map_err(|why| format!("Cannot read {}: {why}.", chosen.name()))?));
                Ok(())
            });
        }
    };
    html! {
        <>
            <label class="gr-file">{ "Offsets file" }<input type="file" accept=".csv,.txt,text/csv" {onchange} /></label>
            { problem(action.problem.as_ref()) }
        </>
    }
}
