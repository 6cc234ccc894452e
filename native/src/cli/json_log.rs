//! Formats each log event as one line of JSON, for log pipelines.

use std::fmt;

use serde_json::{Map, Value};
use tracing::{Event, Subscriber, field::Field};
use tracing_subscriber::{
    fmt::{
        FmtContext, FormatEvent, FormatFields,
        format::Writer,
        time::{FormatTime, SystemTime},
    },
    registry::LookupSpan,
};

use super::print;

/// Whether the environment selects JSON logs. The nodes of `up` inherit it.
pub(super) fn is_selected() -> bool {
    std::env::var("KAFKA_LAB_LOG_FORMAT").is_ok_and(|format| format.eq_ignore_ascii_case("json"))
}

pub(super) struct JsonLines;

impl<S: Subscriber + for<'a> LookupSpan<'a>, N: for<'a> FormatFields<'a> + 'static> FormatEvent<S, N> for JsonLines {
    fn format_event(&self, _: &FmtContext<'_, S, N>, mut writer: Writer<'_>, event: &Event<'_>) -> fmt::Result {
        let mut timestamp = String::new();
        SystemTime.format_time(&mut Writer::new(&mut timestamp))?;
        let mut line = Map::new();
        line.insert("timestamp".into(), timestamp.into());
        line.insert("level".into(), event.metadata().level().as_str().into());
        line.insert("logger".into(), logger(event.metadata().target()).into());
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            line.insert(field.name().into(), format!("{value:?}").into());
        });
        writeln!(writer, "{}", print::to_json(&Value::Object(line)))
    }
}

/// Returns the name of a `module`'s logger: its path without the layer.
fn logger(module: &str) -> String {
    match module.splitn(3, "::").collect::<Vec<_>>()[..] {
        ["kafka_lab", "base" | "client" | "server" | "cluster", rest] => format!("kafka_lab::{rest}"),
        _ => module.into(),
    }
}
