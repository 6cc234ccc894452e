//! One replica in the grid: its role, its newest records, and on a leader the offsets that slide along them.

use lab_common::{
    id::{NodeId, TopicPartition},
    text::tenths,
};
use lab_drawing::style::tile_class;
use lab_picture::key::KeyStyle;
use lab_picture::{
    activity::Mark,
    marks,
    motion::Stage,
    place::Place,
    replica::{self, ReplicaStanding},
    rows::TileKind,
};
use lab_runtime::view::{Headline, InTransaction, NodeView, ProcessState, ReplicaView};
use yew::prelude::*;

use super::MapContext;
use crate::{base::icon::Glyph, views::widgets::parts::ring};
use lab_controller::panels::window::{End, ReplicaWindow, Window};

/// The age of an unacknowledged batch from which the records that wait behind it are counted.
const STALLED_MS: u64 = 300;

impl MapContext<'_> {
    pub(super) fn cell(&self, headline: &Headline, node: &NodeView) -> Html {
        let name = &headline.partition.name;
        // The crown and wires may still leave from a replica that has just been removed.
        if !headline.partition.replicas.contains(&node.id) {
            return html! { <div data-place={Place::Replica(name.clone(), node.id).to_string()} /> };
        }
        let replica = self.view.replica(node.id, name);
        let standing = ReplicaStanding::of(self.view, headline, node.id);
        let is_elected = self.history.former(name, &Mark::Leader, node.id).is_some();
        let crown = self.frame.slide(name, &Mark::Leader).is_none().then_some("crown");
        let tiles = self.row_of(name).tiles;
        let is_chip = tiles < 3;
        let is_quiet = self.is_replica_quiet(headline, node.id);
        let (class, glyph, word) = match standing {
            ReplicaStanding::Elected => ("is-leader", crown, "Elected"),
            ReplicaStanding::Outgoing => ("", Some("crown-hollow"), "Outgoing"),
            ReplicaStanding::Leader => ("is-leader", crown, if is_elected { "Elected" } else { "Leader" }),
            // The broker's own claim is evidence, but that it is stale is the diagnosis.
            ReplicaStanding::StaleLeader if self.props.snapshot.hides_diagnosis() => {
                ("is-bad", Some("crown-hollow"), "Leader")
            }
            ReplicaStanding::StaleLeader => {
                ("is-bad is-stale", Some("crown-hollow"), if is_chip { "Stale" } else { "Stale leader" })
            }
            ReplicaStanding::InSync => ("", None, "In sync"),
            ReplicaStanding::OutOfSync => ("is-bad", Some("alert"), if is_chip { "Out" } else { "Out of sync" }),
            ReplicaStanding::Adding => ("is-absent", Some("plus"), "Adding"),
            ReplicaStanding::Removing => ("", None, "Leaving"),
            ReplicaStanding::Unloaded => ("", None, "Not loaded"),
            ReplicaStanding::NoLog => ("is-bad", Some("alert"), "No log"),
        };

        let leader = self.view.replica(NodeId(headline.partition.leader), name);
        let timer = self.timers.replica_lag(name, NodeId(headline.partition.leader), node.id);
        let timer =
            if standing == ReplicaStanding::InSync && node.process == ProcessState::Alive { timer } else { None };
        let is_down = node.process == ProcessState::Down;
        let detail = match timer {
            Some(timer) => format!("Lags, {} left", tenths(timer.left_ms)),

            None if is_quiet && standing == ReplicaStanding::Leader => String::new(),
            None => replica.map(|it| self.detail(headline, standing, it, leader, is_down)).unwrap_or_default(),
        };

        let is_routine = is_quiet && tiles > 0 && standing == ReplicaStanding::InSync && timer.is_none();
        let onclick = is_quiet.then(|| self.on_open(name));
        let place = Place::Replica(name.clone(), node.id).to_string();
        html! {
            <div class={classes!("mp-cell", "cl-replica", class, is_quiet.then_some("is-quiet"))} {onclick} data-place={place.clone()} data-part={place}
                data-replica={self.props.controls.can_edit.then(|| name.to_string())}>
                <p title={format!("{word}. {detail}")}>
                    if let Some(timer) = timer { { ring(timer, "replica.lag.time.max.ms") } } else if let Some(name) = glyph { <Glyph {name} /> }
                    <b class={classes!(is_routine.then_some("hide"))}>{ word }</b><span>{ &detail }</span>
                </p>
                if let Some(replica) = replica.filter(|_| tiles > 0) { { self.newest(headline, node.id, replica, standing) } }
            </div>
        }
    }

    fn detail(
        &self,
        headline: &Headline,
        standing: ReplicaStanding,
        replica: &ReplicaView,
        leader: Option<&ReplicaView>,
        is_down: bool,
    ) -> String {
        let diverged = leader
            .map_or(0, |leader| replica.tail.iter().rev().take_while(|it| marks::has_diverged(it, leader)).count());
        let leader_end = leader.map_or(0, |log| log.log_end_offset);
        let behind = leader_end - replica.log_end_offset;
        match standing {
            ReplicaStanding::Elected => "Not leading yet".into(),
            // A new leader's high watermark lags until its followers have fetched from it (KIP-207).
            ReplicaStanding::Leader
                if replica.high_watermark < replica::committed_to(self.history, headline, replica) =>
            {
                format!("High watermark {}, lagging", replica.high_watermark)
            }
            ReplicaStanding::Leader if self.is_calm() && has_transactions(replica) => {
                format!("Last stable offset {}", replica.last_stable_offset)
            }
            ReplicaStanding::Leader => format!("High watermark {}", replica.high_watermark),
            // A real broker reports its records only while a page watches it, so one that went down earlier has none.
            _ if replica.tail.is_empty() && replica.log_end_offset > replica.log_start_offset && is_down => {
                format!("Log ends at {}", replica.log_end_offset)
            }
            _ if diverged > 0 && !self.props.snapshot.hides_diagnosis() => {
                format!("{diverged}{} diverged", if diverged == replica.tail.len() { "+" } else { "" })
            }
            ReplicaStanding::OutOfSync | ReplicaStanding::Adding if behind > 0 => format!("{behind} behind"),
            _ => String::new(),
        }
    }

    fn window(&self, headline: &Headline) -> Window {
        let partition = &headline.partition;
        let end = |broker: NodeId| {
            let offset = self.view.replica(broker, &partition.name)?.log_end_offset;
            Some(End { offset, position: self.frame.position(&partition.name, &Mark::LogEnd(broker), offset) })
        };
        let logs: Vec<End> = partition.replicas.iter().filter_map(|id| end(*id)).collect();
        Window::new(self.row_of(&partition.name).tiles as i64 - 1, end(NodeId(partition.leader)), &logs)
    }

    /// Draws a replica's newest records. One that reaches the leader fills the slot at the right, and then all logs scroll.
    fn newest(&self, headline: &Headline, broker: NodeId, replica: &ReplicaView, standing: ReplicaStanding) -> Html {
        let end = replica.log_end_offset;
        let places = self.row_of(&replica.name).tiles as f64;
        let is_quiet = self.is_replica_quiet(headline, broker);
        let ReplicaWindow { left, records, gap, is_gap_shortened, later } =
            self.window(headline).stretch(replica.log_start_offset..end);
        let place = |offset: i64| format!("--at:{:.2}", offset as f64 - left);

        let own = self.scheduler.journey(self.view.at).filter(|(journey, _)| journey.partition == replica.name);
        let tile = |offset: i64| {
            let tile = replica::tile(self.view, self.history, headline, replica, offset)?;
            let record = if tile.kind != TileKind::Removed {
                replica.tail.iter().rfind(|record| record.offset == offset)
            } else {
                None
            };
            let is_own = own
                .as_ref()
                .zip(record)
                .is_some_and(|((_, stages), it)| stages.contains(&Stage::Appended { offset, epoch: it.epoch }));
            let class = classes!(
                "mp-tile",
                KeyStyle::of(tile.key.as_deref()).class,
                tile_class(tile.kind),
                (tile.kind == TileKind::Open).then_some("is-transactional"),
                is_own.then_some("is-own")
            );
            let text = match record.map(|it| it.transaction) {
                Some(InTransaction::CommitMarker) => "✓".to_owned(),
                Some(InTransaction::AbortMarker) => "✕".to_owned(),
                _ => short(offset),
            };
            Some(html! {
                <li key={offset} {class} style={place(offset)} data-offset={text} data-record={offset.to_string()}>
                    <span class="hide">{ format!("Offset {offset}: {tile}") }</span>
                    { record.filter(|_| !is_quiet).map(|record| self.record_button(broker, replica, record, offset + 1 == records.end)) }
                </li>
            })
        };

        let mut pins = Vec::new();
        if standing == ReplicaStanding::Leader && !is_quiet {
            let ReplicaView { high_watermark, last_stable_offset: stable, .. } = *replica;
            let line = self.frame.position(&replica.name, &Mark::Committed, high_watermark);
            pins.push(("is-watermark", "High watermark", high_watermark, line));
            if stable < high_watermark {
                pins.push(("is-stable", "Last stable offset", stable, stable as f64));
            }
            // The group's card has the same sign beside the word "committed".
            if let Some([_, committed]) = self.group_offsets(&replica.name) {
                pins.push(("is-committed", "Committed offset", committed, committed as f64));
            }
        }
        let pins = pins.into_iter().filter(|(.., offset, _)| *offset >= 0).map(|(class, name, offset, position)| {
            let at = position - left;
            let style = format!("--at:{:.2}", at.clamp(0.0, places));
            html! { <i class={classes!("mp-pin", class, (at < -0.01).then_some("is-earlier"))} {style} title={format!("{name} {offset}")} /> }
        });

        let lacking = |offset: i64| {
            html! { <i class={classes!("mp-gap", (is_gap_shortened && offset == end).then_some("is-shortened"))} style={place(offset)} /> }
        };
        let unread = if standing == ReplicaStanding::Leader { self.unread(&replica.name, broker) } else { None };
        let title = match unread {
            Some(count) => Some(format!("{count} more arrived, and wait behind an unanswered request")),
            None => (later > 0).then(|| format!("Its log ends at offset {end}")),
        };
        let more = unread.or((later > 0).then_some(later));
        html! {
            <div class="mp-log" {title}>
                <i class="mp-slot" data-more={more.map(|count| format!("+{count}"))} />
                <i class="mp-end" style={format!("--at:{:.2}", (end as f64 - left).clamp(0.0, places - 1.0))} />
                <div>{ for gap.map(lacking) }</div>
                <ul aria-label={format!("Records of {} on broker {broker}", replica.name)} data-roving="horizontal">
                    { for records.clone().filter_map(tile) }
                </ul>
                <>{ for pins }</>
            </div>
        }
    }

    /// Returns the number of records that wait in a broker's connections behind a stalled request, if there are any.
    fn unread(&self, partition: &TopicPartition, broker: NodeId) -> Option<i64> {
        let mut batches =
            self.view.writers().flat_map(|it| &it.batches).filter(|it| it.in_flight && it.name == *partition);
        let is_stalled = batches.any(|batch| self.view.at.ms_since(batch.created) > STALLED_MS);
        // A real broker reports a request only when it reads it.
        let sent = self
            .history
            .value(partition, &Mark::Unread(broker))
            .filter(|_| is_stalled && self.props.snapshot.live.is_none())?;

        let requests =
            self.view.in_flight.iter().map(|frame| &frame.facts).filter(|it| it.to == broker && !it.response);
        let on_wires =
            requests.flat_map(|it| &it.payloads).filter(|it| it.name == *partition).map(|it| i64::from(it.count));
        Some(sent - on_wires.sum::<i64>()).filter(|count| *count > 0)
    }
}

fn has_transactions(replica: &ReplicaView) -> bool {
    (0..replica.high_watermark).contains(&replica.last_stable_offset)
        || replica.tail.iter().any(|it| it.transaction != InTransaction::None)
}

/// Returns an offset's last digits, which fit a tile.
fn short(offset: i64) -> String {
    if offset < 1000 { offset.to_string() } else { format!("…{:02}", offset % 100) }
}

/// Returns the CSS selector of the record at `offset` in the log of a partition's leader.
pub(crate) fn record_selector(partition: &TopicPartition, offset: i64) -> String {
    format!("#cluster .is-leader[data-part^='replica:{partition}@'] [data-record='{offset}']")
}
