//! Controlled shutdown (KIP-291, KIP-631): hand over leadership, flush the logs, and write the clean shutdown marker.
//!
//! Every wait is bounded. Kafka's broker waits for the controller indefinitely, and hangs if the quorum stopped first.
//! This one exits after a few seconds, and its partitions get new leaders when its broker session expires.

use lab_common::bug;
use lab_runtime::machine::{Ctx, Output, Time};

use super::{Broker, component::Component};

/// The longest time that a broker in controlled shutdown waits without a response from the controller. After this time,
/// the broker stops waiting for its leaderships to move and shuts down.
const SILENCE_MAX_MS: u64 = 2000;
/// The time limit for moving leadership to other brokers during a controlled shutdown. After it, the broker shuts down
/// anyway.
const HAND_OVER_MAX_MS: u64 = 5000;
const FLUSH_MAX_MS: u64 = 2500;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shutdown {
    HandingOver { since: Time },
    Flushing { until: Time },
    Done,
}

pub(super) struct ShutdownComponent;

impl Component for ShutdownComponent {
    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.drive_shutdown(ctx);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        match broker.shutdown? {
            Shutdown::HandingOver { since } => Some(broker.handover_deadline(since)),
            Shutdown::Flushing { until } => Some(until),
            Shutdown::Done => None,
        }
    }
}

impl Broker {
    pub(super) fn begin_shutdown(&mut self, ctx: &mut Ctx) {
        if self.shutdown.is_some() {
            return;
        }
        let now = ctx.now.mono;
        self.shutdown = Some(Shutdown::HandingOver { since: now });
        self.lifecycle.wants_shutdown = true;
        self.lifecycle.last_answer = now;
        self.lifecycle.schedule_immediately(now);
        self.drive_shutdown(ctx);
    }

    fn drive_shutdown(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        // A broker that can no longer follow the metadata would still be elected, and never learn of it. Kafka's halts
        // too, without a controlled shutdown (`KafkaRaftClientDriver.doWork`).
        if self.failure().is_some() && self.shutdown != Some(Shutdown::Done) && !bug!(BrokerOutlivesMetadataLog) {
            self.shutdown = Some(Shutdown::Done);
            return ctx.out.push(Output::Exit);
        }
        if let Some(Shutdown::HandingOver { since }) = self.shutdown {
            let pointless = !self.config.controlled_shutdown_enable || !self.lifecycle.is_registered();
            let given_up = now >= self.handover_deadline(since);
            if pointless || given_up || self.lifecycle.may_shut_down {
                self.shutdown = Some(Shutdown::Flushing { until: now.plus_ms(FLUSH_MAX_MS) });
                // Close all connections first, because the flush would not cover later appends.
                for conn in self.conns.all() {
                    self.close(ctx, conn);
                }
                self.replicas.stop_following(ctx);
                self.replicas.flush_all(ctx);
                self.raft.shutdown(ctx);
            }
        }
        if let Some(Shutdown::Flushing { until }) = self.shutdown {
            let flushed = !self.replicas.is_flushing();
            if flushed || now >= until {
                let in_order = self.replicas.close(ctx.disk);
                if in_order && flushed {
                    // Write the markers last, because they certify that everything else is on disk.
                    self.replicas.mark_clean_shutdown(ctx.disk, self.lifecycle.clean_shutdown_epoch());
                }
                self.shutdown = Some(Shutdown::Done);
                ctx.out.push(Output::Exit);
            }
        }
    }

    /// Whether shutdown has reached the point where the logs are being flushed and closed, or are already closed.
    pub(super) fn is_closing(&self) -> bool {
        matches!(self.shutdown, Some(Shutdown::Flushing { .. } | Shutdown::Done))
    }

    fn handover_deadline(&self, since: Time) -> Time {
        self.lifecycle.last_answer.plus_ms(SILENCE_MAX_MS).min(since.plus_ms(HAND_OVER_MAX_MS))
    }
}
