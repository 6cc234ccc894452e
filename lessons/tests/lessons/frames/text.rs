//! A frame as short text.

use std::fmt::Write;

use lab_picture::{
    activity::{Content, History, is_drawn},
    frame::{Countdown, Flight, Frame, Timer},
    replica::{self, ReplicaStanding},
    rows::TileKind,
};
use lab_runtime::view::ClusterView;

/// The number of a replica's newest records that the map can have space for.
pub(crate) const DRAWN_RECORDS: i64 = 8;

pub(crate) fn label(flight: &Flight) -> String {
    let transfer = &flight.transfer;
    match &transfer.content {
        Content::Records { count, .. } => format!("×{count}"),
        Content::Own(record) => record.value.clone().unwrap_or_default(),
        Content::Tile(tile) => tile.value.escape_debug().to_string(),
        Content::Message { text, .. } => text.clone(),
        Content::Partition => transfer.partition.as_ref().expect("it carries a partition").to_string(),
        other => format!("{other:?}"),
    }
}

pub(crate) fn flight(flight: &Flight) -> String {
    let arrow = if flight.transfer.is_lost { "-x" } else { "->" };
    format!("{}: {} {arrow} {}", label(flight), flight.from, flight.to)
}

pub(crate) fn countdown(countdown: &Countdown) -> String {
    format!("timer on {}: {} ({} ms)", countdown.place, countdown.outcome(), countdown.timer.length_ms)
}

pub(crate) fn motion(frame: &Frame) -> String {
    let mut text = format!("at {} µs, {:?}\n", frame.time.0, frame.pace);
    for (it, share) in &frame.flights {
        writeln!(text, "{} {}, {share:.2}", if it.is_pulse { "pulse" } else { "flight" }, flight(it)).unwrap();
    }
    for (shift, share) in &frame.slides {
        writeln!(text, "slide {} {:?} {} to {}, {share:.2}", shift.partition, shift.mark, shift.from, shift.to)
            .unwrap();
    }
    text + &frame.countdowns.iter().map(|it| countdown(it) + "\n").collect::<String>()
}

/// Returns the values that the map draws. `?` marks a record that is not committed, and `!` one that has diverged.
pub(crate) fn map(view: &ClusterView, history: History<'_>) -> String {
    let mut text = String::new();
    for headline in view.headline().iter().filter(|it| is_drawn(&it.partition.name)) {
        let name = &headline.partition.name;
        for (broker, log) in view.nodes.iter().filter_map(|node| Some((node, view.replica(node.id, name)?))) {
            let standing = ReplicaStanding::of(view, headline, broker.id);
            write!(text, "{name}@{} {:?} {standing:?} hw {}:", broker.id, broker.process, log.high_watermark).unwrap();
            for offset in (log.log_end_offset - DRAWN_RECORDS).max(0)..log.log_end_offset {
                let mark = match replica::tile(view, history, headline, log, offset).map(|tile| tile.kind) {
                    Some(TileKind::Uncommitted) => "?",
                    Some(TileKind::Diverged) => "!",
                    _ => "",
                };
                write!(text, " {offset}{mark}").unwrap();
            }
            text.push('\n');
        }
    }

    for producer in view.writers() {
        writeln!(text, "{}: {} acknowledged, {} waiting", producer.name, producer.acked, producer.waiting).unwrap();
    }
    for group in view.groups() {
        let committed = Vec::from_iter(group.committed.iter().map(|(_, offset)| offset));
        writeln!(
            text,
            "{} on {}: {:?}, committed {committed:?}, lag {}",
            group.id, group.coordinator, group.state, group.lag
        )
        .unwrap();
    }
    for deadline in view.deadlines().iter().filter(|deadline| Timer::of(view, deadline).is_overdue) {
        writeln!(text, "{:?} of {} in {} ms", deadline.kind, deadline.subject, deadline.at.ms_since(view.at)).unwrap();
    }
    text
}
