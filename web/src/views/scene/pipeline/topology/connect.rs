//! The pipeline scene for connectors: each one's input, stages and output in order, with its tasks and errors.
//!
//! CSS lays it out (`static/css/scene-applications.css`).

use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::{ApplicationView, ConnectorView, ProcessState, SourceKind, TopologyView},
};
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::model::{application::topologies, health::count},
    views::{
        scene::{canvas::Canvas, context::Cx, controls, widgets},
        widgets::log::record::{Chip, Shape},
    },
};

const RECORDS_SHOWN: usize = 6;

struct Connector<'a> {
    /// The tasks that the connector runs, in order.
    tasks: Vec<&'a ApplicationView>,
    /// The task whose last record the stages show.
    topology: &'a TopologyView,
    state: &'a ConnectorView,
}

/// Whether every application is a connector's task. Otherwise the general diagram draws them all.
pub(super) fn applies(cx: &Cx<'_>) -> bool {
    let mut applications = cx.view.applications().peekable();
    applications.peek().is_some() && applications.all(|it| it.connector().is_some())
}

pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas) -> f64 {
    let mut names: Vec<&str> = Vec::new();
    for connector in cx.view.applications().filter_map(ApplicationView::connector) {
        if !names.contains(&&*connector.name) {
            names.push(&connector.name);
        }
    }
    let mut shown: Vec<Connector<'_>> = names.into_iter().filter_map(|name| Connector::new(cx, name)).collect();
    let is_named = |it: &Connector<'_>| cx.highlights.iter().any(|part| part.name.as_ref() == Some(&it.state.name));
    let is_deployed = |it: &Connector<'_>| it.tasks.iter().filter_map(|task| task.connector()).any(|it| it.is_deployed);
    if shown.iter().any(is_named) {
        shown.retain(is_named);
    } else if shown.iter().any(is_deployed) {
        shown.retain(is_deployed);
    }
    canvas.custom(html! { <div key="connect" class="cn-scene">{ for shown.iter().map(|it| it.draw(cx)) }</div> });
    cx.height
}

impl<'a> Connector<'a> {
    fn new(cx: &Cx<'a>, name: &str) -> Option<Self> {
        let is_own = |(task, _): &(&ApplicationView, _)| task.connector().is_some_and(|it| it.name == name);
        let mut own: Vec<_> = topologies(cx.view).filter(is_own).collect();
        let first = own.first()?.1;
        own.truncate(if first.source == SourceKind::Topics { first.connector.as_ref()?.tasks_max } else { 1 });
        let worked = cx.last(|event| {
            let is_work = matches!(
                event.kind,
                EventKind::RecordProcessed { .. } | EventKind::Pipeline(PipelineEvent::Failed { .. })
            );
            own.iter().find(|(task, _)| is_work && task.consumer.id == event.node)
        });
        let failed = own.iter().find(|(_, topology)| topology.error.is_some());
        let topology = failed.or(worked.map(|(task, _)| task)).map_or(first, |(_, topology)| topology);
        Some(Self { tasks: own.iter().map(|(task, _)| *task).collect(), topology, state: topology.connector.as_ref()? })
    }

    fn is_sink(&self) -> bool {
        self.topology.source == SourceKind::Topics
    }

    fn part(&self, kind: &str) -> String {
        format!("{kind}:{}", self.state.name)
    }

    fn draw(&self, cx: &Cx<'_>) -> Html {
        let (topology, part) = (self.topology, self.part("connector"));
        let title = format!("{} connector {}", if self.is_sink() { "Sink" } else { "Source" }, self.state.name);
        let input = topology.inputs.first().map(|name| if self.is_sink() { topic(cx, name) } else { table(cx, name) });
        let output = topology.tables.first().map(|name| table(cx, name));
        let output = output.or_else(|| topology.outputs.first().map(|name| topic(cx, name)));
        // A source's own processor only names its topic.
        let steps = if self.is_sink() { self.state.stages + 1 } else { self.state.stages };
        html! {
            <div key={part.clone()} class="cn-row">
                { input }
                <section class={classes!("sc-card", "cn-connector", cx.lit(&part))} data-part={part.clone()} role="group" aria-label={title.clone()}>
                    { widgets::title("plug", title, Html::default()) }
                    <ol class="cn-stages" aria-label="Stages">{ for (0..steps).map(|index| self.stage(cx, index)) }</ol>
                    <div class="cn-facts">{ self.tasks(cx) }{ self.errors(cx) }</div>
                    { self.snapshot(cx) }
                </section>
                { output }
            </div>
        }
    }

    /// Renders the stage `index`, with the last record's value after it. The index after the last stage is `put()`.
    fn stage(&self, cx: &Cx<'_>, index: usize) -> Html {
        let (topology, state) = (self.topology, self.state);
        let (kind, name, step) = match index {
            _ if index == state.converter => ("converter", "Converter", index),
            _ if index < state.stages => ("transforms", "Transform", index),
            _ => ("put", "put()", topology.steps.len() - 1),
        };
        let record = topology.record.as_ref();
        let exception = record
            .filter(|it| it.step.is_some_and(|step| step.min(state.stages) == index))
            .and_then(|it| it.exception.as_ref());
        let (text, part) = (&topology.steps[step], self.part(kind));
        let label = cx.lab.lesson().and_then(|lesson| lesson.labels.get(text).cloned());
        let class_name = text.split(' ').next().filter(|_| index < state.stages).unwrap_or("Connector code");
        html! {
            <li class={classes!(exception.map(|_| "is-failed"), cx.lit(&part))} data-part={part.clone()}>
                <div><b>{ name }</b><small>{ class_name }</small></div>
                <span>{ label.unwrap_or_else(|| topology.step_labels[step].clone()) }</span>
                if let Some(exception) = exception { <b class="sc-warning">{ exception.split(':').next() }</b> }
                else if let Some(value) = state.trail.get(index + 1) { <code title={value.clone()}>{ value }</code> }
            </li>
        }
    }

    fn tasks(&self, cx: &Cx<'_>) -> Html {
        let task = |(number, task): (usize, &&ApplicationView)| {
            let (client, status) = (&task.consumer, task.task_status().unwrap_or_default());
            let partitions: Vec<String> = client.positions.iter().map(|it| it.name.partition.to_string()).collect();
            let (class, work) = match client.process {
                _ if task.topology.as_ref().is_some_and(|it| it.error.is_some()) => ("is-failed", String::new()),
                ProcessState::Down => ("is-idle", String::new()),
                ProcessState::Paused => ("is-failed", "Process paused".into()),
                _ if task.connector().is_some_and(|it| it.is_idle) => ("is-idle", "Idle".into()),
                _ if !self.is_sink() => ("is-running", "Reads the table".into()),
                _ => (
                    "is-running",
                    format!("Partition{} {}", if partitions.len() > 1 { "s" } else { "" }, partitions.join(", ")),
                ),
            };
            let name = format!("task {number} of {}", self.state.name);
            html! {
                <li {class} data-node={client.id.to_string()}>
                    <span>{ format!("Task {number}") }</span><b>{ status }</b><small>{ work }</small>
                    { controls::process(cx, client.id, &name, client.process) }
                </li>
            }
        };
        let part = self.part("tasks");
        html! {
            <div class={classes!("cn-tasks", cx.lit(&part))} data-part={part.clone()}>
                <code>{ format!("tasks.max={}", self.state.tasks_max) }</code>
                <ul>{ for self.tasks.iter().enumerate().map(task) }</ul>
            </div>
        }
    }

    fn errors(&self, cx: &Cx<'_>) -> Html {
        let skipped: u64 = self.tasks.iter().filter_map(|task| task.connector()).map(|it| it.skipped).sum();
        let (part, dead_letter) = (self.part("errors"), self.topology.dead_letter.as_deref());
        html! {
            <div class={classes!("cn-errors", cx.lit(&part))} data-part={part.clone()}>
                <code>{ format!("errors.tolerance={}", if self.state.tolerates_errors { "all" } else { "none" }) }</code>
                if let Some(error) = &self.topology.error { <p class="sc-warning">{ error }</p> }
                else if !self.state.tolerates_errors { <p>{ "An error fails the task" }</p> }
                else if dead_letter.is_none() { <p class={(skipped > 0).then_some("sc-warning")}>{ format!("{} dropped", count(skipped as usize, "record")) }</p> }
                if let Some(name) = dead_letter { <p>{ "Dead letters go to" }</p>{ topic(cx, name) } }
            </div>
        }
    }

    fn snapshot(&self, cx: &Cx<'_>) -> Html {
        let (part, runs) = (self.part("snapshot"), self.tasks[0].task_status() == Some("RUNNING"));
        let (copied, all) = self.state.snapshot.unwrap_or((0, 0));
        let text = match self.state.snapshot {
            _ if self.is_sink() => return Html::default(),
            Some(_) if copied < all => {
                format!("{} {copied} of {}", if runs { "Copied" } else { "Interrupted after" }, count(all, "row"))
            }
            Some(_) if runs => format!("Copied {}, now streaming changes", count(all, "row")),
            Some(_) => format!("Copied {}", count(all, "row")),
            None if runs && self.topology.position > Some(0) => "Not needed, streaming from the stored position".into(),
            None => "Not started".into(),
        };
        html! {
            <div class={classes!("cn-snapshot", cx.lit(&part))} data-part={part.clone()}>
                <b>{ "Snapshot" }</b><span>{ text }</span><i style={format!("--done:{}%", 100 * copied / all.max(1))}></i>
            </div>
        }
    }
}

/// Renders a topic with its newest records.
fn topic(cx: &Cx<'_>, name: &str) -> Html {
    let logs: Vec<_> = cx.partitions_of(name).iter().filter_map(|partition| cx.log(partition)).collect();
    let mut records: Vec<_> = logs.iter().flat_map(|log| &log.tail).collect();
    records.sort_by_key(|record| record.timestamp_ms);
    let total = logs.iter().map(|log| log.log_end_offset - log.log_start_offset).sum::<i64>() as usize;
    let size = match logs.len() {
        ..=1 => count(total, "record"),
        partitions => format!("{}, {partitions} partitions", count(total, "record")),
    };
    let newest = records.iter().skip(records.len().saturating_sub(RECORDS_SHOWN));
    store(cx, ("topic", "log"), name, size, newest.map(|it| (it.key.as_deref(), &*it.value)).collect())
}

/// Renders a database table with its newest rows.
fn table(cx: &Cx<'_>, name: &str) -> Html {
    let mut tables = cx.view.externals.iter().flat_map(|external| external.tables.iter().map(move |it| (external, it)));
    let Some((database, table)) = tables.find(|(_, it)| it.name == name) else { return Html::default() };
    let size = match database.process {
        ProcessState::Alive => format!("Table, {}", count(table.rows, "row")),
        process => format!("The database is {}", process.name()),
    };
    let newest = table.tail.iter().skip(table.tail.len().saturating_sub(RECORDS_SHOWN));
    store(cx, ("table", "disk"), name, size, newest.map(|row| (Some(&*row.key), &*row.value)).collect())
}

fn store(
    cx: &Cx<'_>,
    (kind, glyph): (&str, &'static str),
    name: &str,
    size: String,
    items: Vec<(Option<&str>, &str)>,
) -> Html {
    let part = format!("{kind}:{name}");
    let item = |(key, value): (Option<&str>, &str)| {
        html! { <li>{ cx.styled(Chip::new(key, Some(value))).inline(Shape::Letter) }<code title={value.to_owned()}>{ value }</code></li> }
    };
    html! {
        <section class={classes!("sc-card", "cn-store", cx.lit(&part))} data-part={part.clone()} role="group" aria-label={format!("{kind} {name}")}>
            <div><div class="sc-title"><Glyph name={glyph} /><b>{ name }</b></div><small>{ size }</small></div>
            <ul>{ for items.into_iter().map(item) }</ul>
        </section>
    }
}
