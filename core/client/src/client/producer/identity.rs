//! The producer ID and epoch, and sequence number resets (KIP-98, KIP-360).

use bytes::Bytes;
use lab_common::bug;
use lab_protocol::wire::{error::ErrorCode, frame, init_producer_id::InitProducerIdRequest};
use lab_runtime::{machine::Ctx, net::backoff_ms};

use super::{Producer, Tag, coordinator::CoordinatorType};
use crate::client::last_error::LastError;

impl Producer {
    /// Requests the producer ID immediately instead of at the first record (`initTransactions`). The request aborts any
    /// transaction left open under the same transactional ID, so an application can have that done before it consumes
    /// anything.
    pub(crate) fn init_transactions(&mut self, ctx: &mut Ctx<'_>) {
        self.inits = self.config.transactional_id.is_some();
        self.drive(ctx);
    }

    pub(super) fn send_init_producer_id(&mut self, ctx: &mut Ctx<'_>) {
        let needed = self.idempotent() && self.identity.is_none() && (self.inits || !self.topics.is_empty());
        if !needed || self.is_init_in_flight || ctx.ms() < self.identity_not_before_ms {
            return;
        }
        let transactional_id = self.config.transactional_id.clone();
        let peer = match transactional_id {
            Some(_) => self.own_coordinator(ctx),
            None => self.links.any_ready(ctx),
        };
        let Some(peer) = peer else { return };
        let Some(version) = self.links.negotiate::<InitProducerIdRequest>(peer, 5) else { return };
        let request = InitProducerIdRequest {
            transaction_timeout_ms: transactional_id.as_ref().map_or(i32::MAX, |_| self.config.transaction_timeout_ms),
            transactional_id,
            ..InitProducerIdRequest::default()
        };
        self.links.send(ctx, peer, version, &request, Tag::InitProducerId);
        self.is_init_in_flight = true;
    }

    pub(super) fn handle_init_producer_id_response(&mut self, ctx: &mut Ctx<'_>, version: i16, frame: &Bytes) {
        match frame::parse_response::<InitProducerIdRequest>(version, frame) {
            Ok((_, response)) if response.error_code == 0 => {
                self.is_init_in_flight = false;
                (self.identity_failures, self.retried_error, self.denial) = (0, None, None);
                self.identity = Some((response.producer_id, response.producer_epoch));
            }
            Ok((_, response)) => {
                let error = ErrorCode::from_code(response.error_code);
                self.last_error =
                    Some(LastError { code: Some(error), text: format!("InitProducerId: {}", error.name()) });
                self.retried_error = Some(error);
                self.note_denial(error);
                if self.config.transactional_id.is_some() {
                    self.coordinator_failed(ctx, CoordinatorType::Transaction, error);
                }
                self.identity_failed(ctx);
            }
            Err(_) => self.identity_failed(ctx),
        }
    }

    pub(super) fn identity_failed(&mut self, ctx: &mut Ctx<'_>) {
        self.is_init_in_flight = false;
        self.identity_failures += 1;
        let (base, max) = (self.config.retry_backoff_ms, self.config.retry_backoff_max_ms);
        self.identity_not_before_ms = ctx.ms() + backoff_ms(base, max, self.identity_failures, &mut self.rng);
    }

    /// Recovers from sequence number gaps left by failed or expired batches, by bumping the producer epoch. Each
    /// partition restarts at sequence 0 once it has no batch in flight under the old epoch. A transactional producer
    /// aborts its transaction instead.
    pub(super) fn resolve_sequences(&mut self, ctx: &mut Ctx<'_>) {
        let Some(mut identity) = self.identity else { return };
        if self.config.transactional_id.is_some() {
            return self.resolve_in_transaction(ctx, identity);
        }
        for queue in self.topics.values_mut().flat_map(|t| &mut t.partitions) {
            if queue.unresolved && !queue.has_numbered() {
                queue.unresolved = false;
                queue.renumber |= !queue.is_next(queue.next_sequence);
            }
            let is_drained = queue.in_flight.is_empty();
            bug!(RenumberedInFlight => is_drained = true);
            if queue.renumber && is_drained {
                if queue.producer == Some(identity) {
                    let Some(epoch) = identity.1.checked_add(1) else {
                        // The epoch is exhausted, so request a new producer ID.
                        self.identity = None;
                        return;
                    };
                    identity.1 = epoch;
                }
                queue.renumber = false;
                queue.unresolved = false;
                queue.pending.iter_mut().for_each(|b| {
                    if b.numbered.is_some() {
                        b.seal(None, false);
                    }
                });
                (queue.producer, queue.next_sequence, queue.acked_sequence) = (Some(identity), 0, None);
            }
            if queue.producer != Some(identity) && !queue.has_numbered() {
                (queue.producer, queue.next_sequence, queue.acked_sequence) = (Some(identity), 0, None);
            }
        }
        self.identity = Some(identity);
    }
}
