//! Writes the rare events of a node's state machines to its log, with the same text that the page shows. Also counts
//! some of them.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use lab_core::{
    id::{NodeId, NodeKind},
    printable::printable,
    trace::{DirectoryChange, EventKind},
    wire::error::ErrorCode,
};
use tracing::{error, info, warn};

use crate::base::driver::throttle::{self, Category};

/// The minimum interval between identical lines in a node's log. Duplicates within this time are dropped. Warnings
/// about repeating failures are rate-limited by [`throttle`] instead.
const DEDUP_WINDOW: Duration = Duration::from_secs(10);
/// The maximum number of recent log lines that are remembered in order to suppress duplicates.
const MAX_TRACKED_LINES: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Journal {
    logged: BTreeMap<String, Instant>,
    pub(super) isr_shrinks: u64,
    pub(super) isr_expands: u64,
    pub(super) elections: u64,
}

impl Journal {
    /// Writes an event to the node's log, and counts ISR changes and quorum elections.
    ///
    /// `kind` is the event, and `node` is the ID and role (broker or controller) of its source. The `address_of`
    /// closure looks up the address of another node that the log line mentions.
    pub(super) fn write(
        &mut self,
        node: (NodeId, NodeKind),
        kind: &EventKind,
        address_of: impl Fn(NodeId) -> Option<String>,
    ) {
        match kind {
            EventKind::IsrShrinkAsked { .. } => self.isr_shrinks += 1,
            EventKind::IsrExpandAsked { .. } => self.isr_expands += 1,
            EventKind::QuorumLeaderElected { .. } => self.elections += 1,
            _ => {}
        }
        let line = kind.text(node.0, &node);
        let at =
            |id: NodeId| address_of(id).map_or_else(String::new, |address| format!(" (node {id} is at {address})"));
        let (category, line) = match kind {
            EventKind::ConnectionRejected { remote, why } => return throttle::warn_rejected(remote, why),
            EventKind::FetchFailed { leader, .. } => (Category::Replication, line + &at(*leader)),
            EventKind::TurnedAway { by, error } => (Category::Registration, line + &at(*by) + advice(*error)),
            EventKind::RegistrationTimedOut { .. } => {
                return error!("{line}. Check that the controllers are running, reachable and have this cluster ID");
            }
            EventKind::Directory(event)
                if matches!(event.change, DirectoryChange::Failed { .. } | DirectoryChange::Halted { .. }) =>
            {
                return error!("{}. Repair or replace the disk, and restart the broker", printable(&line));
            }
            EventKind::Directory(event) => {
                let is_warning = matches!(event.change, DirectoryChange::Recreated | DirectoryChange::SetAside);
                return self.write_once(line, is_warning);
            }
            EventKind::AppendRefused { .. } => (Category::Storage, line),
            EventKind::OutOfSpace { full: true } => (Category::Storage, line + ". Free space; no restart is needed"),
            _ => return self.write_once(printable(&line).into_owned(), is_warning(kind)),
        };
        throttle::warn(category, &line, &line);
    }

    fn write_once(&mut self, line: String, is_warning: bool) {
        let now = Instant::now();
        if self.logged.get(&line).is_some_and(|at| now - *at < DEDUP_WINDOW) {
            return;
        }
        self.logged.retain(|_, at| now - *at < DEDUP_WINDOW);
        if self.logged.len() < MAX_TRACKED_LINES {
            self.logged.insert(line.clone(), now);
        }
        if is_warning { warn!("{line}") } else { info!("{line}") }
    }
}

/// Returns troubleshooting advice for the Kafka error code `error`, with which a controller rejected a broker. The text
/// is appended to the log line. It is empty if there is no advice for that code.
fn advice(error: i16) -> &'static str {
    match ErrorCode::from_code(error) {
        ErrorCode::DuplicateBrokerRegistration => {
            ". After a restart this lasts up to broker.session.timeout.ms; if it persists, two brokers share a node.id"
        }
        ErrorCode::InconsistentClusterId => ". Format all nodes with the same cluster id",
        ErrorCode::StaleBrokerEpoch | ErrorCode::BrokerIdNotRegistered => ". Restart the broker to register it again",
        _ => "",
    }
}

/// Whether an event of this `kind` is written to the node's log as a warning rather than at the info level.
fn is_warning(kind: &EventKind) -> bool {
    match kind {
        // In a controlled shutdown the broker asks to be fenced, so `silent_ms` is 0.
        EventKind::BrokerFenced { silent_ms, .. } => *silent_ms > 0,
        EventKind::Truncated { .. } | EventKind::MetadataTruncated { .. } | EventKind::IsrShrinkAsked { .. } => true,
        EventKind::Recovered { cut_bytes, .. } => *cut_bytes > 0,
        EventKind::ConfigChanged { without_effect, .. } => without_effect.is_some(),
        _ => false,
    }
}
