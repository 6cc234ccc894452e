//! The protocol between a node process and its supervisor: one JSON message per line, over a socket pair that the node
//! inherits as standard input. End of file means that the supervisor is gone, and the node then stops cleanly.

use bytes::BytesMut;
use lab_common::id::EventId;
use lab_runtime::{
    trace::Event,
    view::{BrokerView, ControllerView},
};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{
        UnixStream,
        unix::{OwnedReadHalf, OwnedWriteHalf},
    },
};

use super::faults::CountedFault;
pub use super::requests::RequestMetrics;
use crate::base::driver::{Counters, LinkTable};

/// A message to a node process from its supervisor, the parent process that manages the cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "order", rename_all = "snake_case")]
pub enum Order {
    /// Replaces the node's injected network faults (cut or delayed links) with those in `table`.
    Links { table: LinkTable },
    /// Tells the node whether a browser has the cluster's page open. While one does, the node reports more often and
    /// sends its events.
    Watch { on: bool },
    /// Asks the node to send its status report immediately, including its partitions, replicas and consumer groups.
    Report,
    /// Requests the captured bytes of a network frame, identified by the ID of the event that reported it.
    Frame { frame: EventId },
    /// Replaces the broker's request faults.
    Faults { faults: Vec<CountedFault> },
}

/// A message from a node to the supervisor.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "news", rename_all = "snake_case")]
pub(crate) enum NodeMessage {
    Report(Box<Report>),
    Events {
        events: Vec<Event>,
    },
    /// The node's response to a request for the bytes of a captured network frame. The field `kept` holds the bytes, or
    /// is `None` if the node no longer has them.
    Frame {
        frame: EventId,
        kept: Option<CapturedFrame>,
    },
}

/// A request or response that a node captured for display on the web page. `hex` holds its first bytes in hexadecimal,
/// and `len` is its full length.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CapturedFrame {
    pub hex: String,
    pub len: u32,
}

/// The state and metrics of a node's broker and controller, which the node sends to its supervisor periodically.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// Whether this report includes the lists of partitions, replicas and consumer groups. They are sent only on
    /// demand, because they can be very long.
    pub whole: bool,
    pub controller: Option<ControllerView>,
    pub broker: Option<BrokerView>,
    /// Whether no controller has accepted the broker's heartbeats for a broker session, so that it may have been fenced
    /// without knowing it.
    #[serde(default)]
    pub has_lost_controller: bool,
    pub counters: Counters,
    /// The process's resident set size (physical memory in use), in bytes.
    pub rss_bytes: u64,
    /// The CPU time (user plus system) that the process has used since it started, in milliseconds.
    pub cpu_ms: u64,
    /// The bytes that the process has read from and written to storage. `None` where the system does not report them.
    #[serde(default)]
    pub disk_bytes: Option<(u64, u64)>,
    /// The request count and latency of each Kafka API that this node has served.
    pub requests: Vec<RequestMetrics>,
    /// The number of ISR shrinks that this node has requested.
    pub isr_shrinks: u64,
    pub isr_expands: u64,
    pub elections: u64,
}

/// Reads one JSON message per line.
pub struct Lines(tokio::io::Lines<BufReader<OwnedReadHalf>>);

/// Writes one JSON message per line.
pub struct LineWriter {
    stream: OwnedWriteHalf,
    unsent: BytesMut,
}

pub(crate) fn split(stream: UnixStream) -> (Lines, LineWriter) {
    let (read, write) = stream.into_split();
    (Lines(BufReader::with_capacity(64 << 10, read).lines()), LineWriter { stream: write, unsent: BytesMut::new() })
}

impl Lines {
    /// Returns the next message, or `None` at the end of the stream or after a read error.
    pub(crate) async fn next<T: for<'de> Deserialize<'de>>(&mut self) -> Option<Result<T, serde_json::Error>> {
        let line = self.0.next_line().await.ok().flatten()?;
        Some(serde_json::from_str(&line))
    }

    /// Like [`Self::next`], but parses a report directly. Serde would first copy a tagged enum into a tree of values,
    /// which is slow with thousands of partitions.
    pub(crate) async fn next_from_node(&mut self) -> Option<Result<NodeMessage, serde_json::Error>> {
        let line = self.0.next_line().await.ok().flatten()?;
        let is_report = line.starts_with(r#"{"news":"report","#);
        Some(if is_report { serde_json::from_str(&line).map(NodeMessage::Report) } else { serde_json::from_str(&line) })
    }
}

impl Report {
    /// Completes a partial status report with the lists of replicas, groups and partitions from `before`, the node's
    /// previous report. Does nothing if this report is already complete.
    pub(crate) fn complete_from(&mut self, before: Self) {
        if self.whole {
            return;
        }
        if let (Some(now), Some(before)) = (&mut self.broker, before.broker) {
            (now.replicas, now.groups, now.stats) = (before.replicas, before.groups, before.stats);
        }
        let active = |report: ControllerView| report.active;
        if let (Some(now), Some(before)) =
            (self.controller.as_mut().and_then(|c| c.active.as_mut()), before.controller.and_then(active))
        {
            now.partitions = before.partitions;
        }
    }
}

impl LineWriter {
    /// Sends `message`. If the call is cancelled, the rest is sent before the next message.
    pub(crate) async fn send<T: Serialize>(&mut self, message: &T) -> std::io::Result<()> {
        self.unsent.extend_from_slice(&serde_json::to_vec(message).map_err(std::io::Error::other)?);
        self.unsent.extend_from_slice(b"\n");
        self.stream.write_all_buf(&mut self.unsent).await
    }

    /// Returns the number of bytes that cancelled calls have left.
    pub(super) fn backlog(&self) -> usize {
        self.unsent.len()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn a_cancelled_message_arrives_whole() {
        let (near, far) = UnixStream::pair().unwrap();
        let ((_, mut writer), (mut lines, _far)) = (split(near), split(far));
        let long = "x".repeat(4 << 20);
        assert!(tokio::time::timeout(Duration::from_millis(1), writer.send(&long)).await.is_err());
        let read = async { [lines.next::<String>().await, lines.next().await].map(|line| line.unwrap().unwrap()) };
        let (sent, received) = tokio::join!(writer.send(&"next"), read);
        assert!(sent.is_ok() && received == [long, "next".into()]);
    }
}
