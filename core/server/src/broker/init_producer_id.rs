//! InitProducerId: assigns an idempotent producer an ID from the block that the controller allocated to this broker
//! (KIP-98, KIP-730; Kafka: `RPCProducerIdManager`). The transaction coordinator handles requests that have a
//! transactional ID.

use std::collections::VecDeque;

use lab_protocol::{
    authorize::Resource,
    wire::{
        allocate_producer_ids::{AllocateProducerIdsRequest, AllocateProducerIdsResponse},
        error::ErrorCode,
        init_producer_id::{InitProducerIdRequest, InitProducerIdResponse},
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
    trace::EventKind,
};

use super::{
    Broker, api::Api, component::Component, controller_channel::ControllerRequest, controller_requests::Purpose,
};
use crate::transaction::{Producer, init_producer_id::Init};

const RETRY_MS: u64 = 100;

/// The block of producer IDs that the controller allocated to this broker, and the InitProducerId requests that are
/// waiting for an ID.
#[derive(Clone, Debug, Default)]
pub(super) struct ProducerIds {
    next: i64,
    left: i32,
    waiting: VecDeque<(Reply, Time)>,
    is_requested: bool,
    /// Whether the transaction coordinator found the current block of producer IDs exhausted. If so, the broker must
    /// request a new block from the controller.
    is_needed: bool,
    retry_at: Option<Time>,
}

impl ProducerIds {
    /// Takes the next producer ID from the block that the controller allocated to this broker, for use by the
    /// transaction coordinator. If the block is used up, returns `None` and schedules a request for a new block
    /// (`RPCProducerIdManager.generateProducerId`).
    pub(super) fn take(&mut self) -> Option<i64> {
        self.is_needed = self.left == 0;
        if self.is_needed {
            return None;
        }
        let id = self.next;
        self.next += 1;
        self.left -= 1;
        Some(id)
    }
}

pub(super) struct ProducerIdsComponent;

impl Component for ProducerIdsComponent {
    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.drive_producer_ids(ctx);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        let ids = &broker.producer_ids;
        ids.waiting.front().map(|&(_, deadline)| deadline).into_iter().chain(ids.retry_at).min()
    }
}

impl Api for InitProducerIdRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let denied = match &self.transactional_id {
            Some(id) => Some(Resource::TransactionalId(id)).filter(|&id| !broker.may(&reply, id)),
            None => {
                let access = broker.access(&reply).quietly();
                // The last check only logs the denial, which Kafka leaves out.
                let allowed = access.may(Resource::Cluster)
                    || access.may(Resource::SomeTopic)
                    || broker.may(&reply, Resource::Cluster);
                (!allowed).then_some(Resource::Cluster)
            }
        };
        if let Some(resource) = denied {
            return broker.respond_init_producer_id(ctx, &reply, Err(resource.denied()));
        }
        let half_known = (self.producer_id == -1) != (self.producer_epoch == -1);
        if half_known || self.transactional_id.as_ref().is_some_and(String::is_empty) {
            return broker.respond_init_producer_id(ctx, &reply, Err(ErrorCode::InvalidRequest));
        }
        if let Some(transactional_id) = self.transactional_id {
            let timeout_ms = self.transaction_timeout_ms;
            if !(1..=broker.config.transaction_max_timeout_ms).contains(&timeout_ms) {
                return broker.respond_init_producer_id(ctx, &reply, Err(ErrorCode::InvalidTransactionTimeout));
            }
            let expected = Producer { id: self.producer_id, epoch: self.producer_epoch };
            let expected = Some(expected).filter(|&expected| expected != Producer::NONE);
            return broker.init_transactions(ctx, reply, Init { transactional_id, timeout_ms, expected });
        }
        let deadline = ctx.now.mono.plus_ms(broker.config.request_timeout_ms / 2);
        broker.producer_ids.waiting.push_back((reply, deadline));
        broker.drive_producer_ids(ctx);
    }
}

impl Broker {
    /// Assigns producer IDs to the waiting InitProducerId requests, and fails those that have timed out. Requests a new
    /// block of IDs from the controller if more are needed.
    pub(super) fn drive_producer_ids(&mut self, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        while self.producer_ids.left > 0
            && let Some((reply, _)) = self.producer_ids.waiting.pop_front()
        {
            let id = self.producer_ids.next;
            self.producer_ids.next += 1;
            self.producer_ids.left -= 1;
            self.respond_init_producer_id(ctx, &reply, Ok(Producer { id, epoch: 0 }));
        }
        while let Some((_, deadline)) = self.producer_ids.waiting.front()
            && *deadline <= now
            && let Some((reply, _)) = self.producer_ids.waiting.pop_front()
        {
            // The error is retriable.
            self.respond_init_producer_id(ctx, &reply, Err(ErrorCode::CoordinatorLoadInProgress));
        }
        let ids = &mut self.producer_ids;
        let due = ids.retry_at.is_none_or(|at| at <= now);
        if due {
            ids.retry_at = None;
        }
        if (ids.is_needed || !ids.waiting.is_empty()) && !ids.is_requested && due && self.lifecycle.is_registered() {
            ids.is_requested = true;
            let request = AllocateProducerIdsRequest {
                broker_id: self.config.node_id.0,
                broker_epoch: self.lifecycle.broker_epoch,
            };
            self.channels.forwarding.send(ctx, &request, Purpose::ProducerIds, None);
        }
    }

    pub(super) fn producer_ids_allocated(
        &mut self,
        ctx: &mut Ctx,
        question: ControllerRequest<Purpose>,
        response: &AllocateProducerIdsResponse,
    ) {
        if response.error_code == ErrorCode::NotController.code() {
            return self.channels.forwarding.retry(ctx, question);
        }
        self.producer_ids.is_requested = false;
        if response.error_code == 0 && response.producer_id_len > 0 {
            let first = response.producer_id_start;
            let count = response.producer_id_len;
            self.producer_ids.next = first;
            self.producer_ids.left = count;
            self.producer_ids.is_needed = false;
            ctx.out.trace(|| EventKind::ProducerIdsAllocated { first, count });
        } else {
            self.producer_ids.retry_at = Some(ctx.now.mono.plus_ms(RETRY_MS));
        }
        self.drive_producer_ids(ctx);
    }

    pub(super) fn respond_init_producer_id(
        &mut self,
        ctx: &mut Ctx,
        reply: &Reply,
        producer: Result<Producer, ErrorCode>,
    ) {
        let response = match producer {
            Ok(Producer { id: producer_id, epoch: producer_epoch }) => {
                InitProducerIdResponse { producer_id, producer_epoch, ..Default::default() }
            }
            Err(error) => InitProducerIdResponse {
                error_code: error.code(),
                producer_id: -1,
                producer_epoch: -1,
                ..Default::default()
            },
        };
        self.conns.respond::<InitProducerIdRequest>(ctx, reply, &response);
    }
}
