//! The properties of applications and of the systems outside Kafka.

use lab_runtime::view::{ApplicationPhase, ApplicationView, ExternalKind, ProcessState, ServiceView};

use super::{Kind, Property};
use crate::goal::{
    Value,
    paths::Object,
    pipelines::{self, external, number_or_text},
};

properties! { call;
    Cluster: Object::Cluster(view) => {
        "application(" is Application:
            view.applications().find(|a| a.consumer.name == call.text()).map(Object::Application),
        "applications": view.applications().map(|a| a.consumer.name.clone()).collect::<Vec<_>>(),
        "table(" is Table: external(view, ExternalKind::Database)
            .and_then(|database| database.tables.iter().find(|table| table.name == call.text()).map(Object::Table)),
        "queue(" is Queue: external(view, ExternalKind::QueueBroker)
            .and_then(|broker| broker.queues.iter().find(|queue| queue.name == call.text()).map(Object::Queue)),
        "registry" is Registry: external(view, ExternalKind::SchemaRegistry).map(Object::Registry),
        "running_tasks(": pipelines::count_tasks(view, &call.text(), |it| it.task_status() == Some("RUNNING")),
        "idle_tasks(": pipelines::count_tasks(view, &call.text(), pipelines::is_idle),
        "failed_tasks(": pipelines::count_tasks(view, &call.text(), |it| it.task_status() == Some("FAILED")),
        "connections": view.applications().filter_map(ApplicationView::service).map(ServiceView::connections).sum::<usize>(),
        "blocked": view.applications().filter_map(pipelines::running_service).map(|it| it.blocked).sum::<usize>(),
        "events": view.applications().filter_map(ApplicationView::service).map(|it| it.accepted).sum::<u64>(),
    }
    Application: Object::Application(a) => {
        "producer" is Producer: Some(Object::Producer(&a.producer)),
        "consumer" is Consumer: Some(Object::Consumer(&a.consumer)),
        "exactly_once": a.exactly_once,
        "committed": a.committed,
        "aborted": a.aborted,
        "effects": a.effects,
        "effects_again": a.effects_again,
        "alive": a.consumer.process == ProcessState::Alive,
        "restoring": a.phase == ApplicationPhase::Restoring,
        "succeeded": pipelines::attempts(a).map(|counts| counts.succeeded).sum::<u64>(),
        "failed": pipelines::attempts(a).map(|counts| counts.failed).sum::<u64>(),
        "tasks": pipelines::stores(a).map(|store| store.task).collect::<Vec<_>>(),
        "active_tasks": pipelines::tasks(a, false).map(|task| task.id.as_str()).collect::<Vec<_>>(),
        "standby_tasks": pipelines::tasks(a, true).map(|task| task.id.as_str()).collect::<Vec<_>>(),
        "standby_state(": pipelines::tasks(a, true).flat_map(|task| &task.replica).flat_map(|store| &store.entries)
            .find(|(key, _)| *key == call.text()).map(|(_, value)| number_or_text(value)),
        "keys": pipelines::entries(a).map(|(key, _)| key.as_str()).collect::<Vec<_>>(),
        "state(": pipelines::entries(a).find(|(key, _)| *key == call.text()).map(|(_, value)| number_or_text(value)),
        "stream_time": pipelines::stores(a).filter_map(|store| store.stream_time).max(),
        "source_position": a.topology.as_ref().and_then(|topology| topology.position),
        "error": pipelines::error(a),
        "joined": pipelines::join(a).map(|join| join.joined),
        "unmatched": pipelines::join(a).map(|join| join.unmatched),
        "pending": pipelines::join(a).map(|join| join.pending),
        "task_of(": pipelines::task_of(a, &call.text()),
        "status": a.task_status(),
        "idle": pipelines::is_idle(a),
        "skipped": a.connector().map(|task| task.skipped),
        "dead_lettered": a.connector().map(|task| task.dead_lettered),
        "snapshot_rows": a.connector().map(|task| task.snapshot.map_or(0, |(copied, _)| copied)),
        "snapshot_total": a.connector().map(|task| task.snapshot.map_or(0, |(_, all)| all)),
        "snapshotting": a.task_status() == Some("RUNNING")
            && a.connector().and_then(|task| task.snapshot).is_some_and(|(copied, all)| copied < all),
        "sent": a.service().filter(|it| it.is_source).map(|it| it.processed),
        "received": a.service().filter(|it| !it.is_source).map(|it| it.processed),
        "blocked": pipelines::running_service(a).map_or(0, |it| it.blocked),
        "blocked_by": pipelines::running_service(a).and_then(|it| it.blocked_by.as_deref()),
    }
    Table: Object::Table(table) => {
        "rows": table.rows,
        "duplicates": table.duplicates,
        "rejected": table.rejected,
        "keys": table.tail.iter().map(|row| row.key.as_str()).collect::<Vec<_>>(),
        "values": table.tail.iter().map(|row| number_or_text(&row.value)).collect::<Vec<_>>(),
        "value(": table.tail.iter().rfind(|row| row.key == call.text()).map(|row| number_or_text(&row.value)),
    }
    Queue: Object::Queue(queue) => {
        "depth": queue.ready + queue.unacked,
        "ready": queue.ready,
        "unacked": queue.unacked,
        "acked": queue.acked,
    }
    Registry: Object::Registry(registry) => {
        "compatibility": registry.compatibility.as_str(),
        "versions(": registry.schemas.iter().filter(|schema| schema.subject == call.text()).count(),
    }
}
