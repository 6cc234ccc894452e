//! Writes the rare events of a node's state machines to its log, with the same text that the page shows. Also counts
//! some of them.

use std::time::{Duration, Instant};

use lab_common::{
    id::{NodeId, NodeKind},
    printable::printable,
    sorted::SortedMap,
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::trace::{DirectoryChange, EventKind, LogLevel};
use tracing::{error, info, warn};

use crate::base::driver::throttle::{self, Category};

/// The minimum interval between identical lines in a node's log. Duplicates within this time are dropped. Warnings
/// about repeating failures are rate-limited by [`throttle`] instead.
const DEDUP_WINDOW: Duration = Duration::from_secs(10);
/// The maximum number of recent log lines that are remembered in order to suppress duplicates.
const MAX_TRACKED_LINES: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Journal {
    logged: SortedMap<String, Instant>,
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
        // The category is that of a warning which repeats while its cause lasts.
        let (category, line) = match kind {
            EventKind::ConnectionRejected { remote, why } => return throttle::warn_rejected(remote, why),
            EventKind::FetchFailed { leader, .. } => (Some(Category::Replication), line + &at(*leader)),
            EventKind::TurnedAway { by, error } => (Some(Category::Registration), line + &at(*by) + advice(*error)),
            EventKind::AppendRefused { .. } => (Some(Category::Storage), line),
            EventKind::OutOfSpace { full: true } => {
                (Some(Category::Storage), line + ". Free space; no restart is needed")
            }
            EventKind::RegistrationTimedOut { .. } => {
                (None, line + ". Check that the controllers are running, reachable and have this cluster ID")
            }
            EventKind::Directory(event)
                if matches!(event.change, DirectoryChange::Failed { .. } | DirectoryChange::Halted { .. }) =>
            {
                (None, line + ". Repair or replace the disk, and restart the broker")
            }
            _ => (None, line),
        };
        match (kind.level(), category) {
            (LogLevel::Warn, Some(category)) => throttle::warn(category, &line, &line),
            (level, _) => self.write_once(printable(&line).into_owned(), level),
        }
    }

    fn write_once(&mut self, line: String, level: LogLevel) {
        let now = Instant::now();
        if self.logged.get(&line).is_some_and(|at| now - *at < DEDUP_WINDOW) {
            return;
        }
        self.logged.retain(|_, at| now - *at < DEDUP_WINDOW);
        if self.logged.len() < MAX_TRACKED_LINES {
            self.logged.insert(line.clone(), now);
        }
        match level {
            LogLevel::Info => info!("{line}"),
            LogLevel::Warn => warn!("{line}"),
            LogLevel::Error => error!("{line}"),
        }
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
