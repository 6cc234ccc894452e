//! AllocateProducerIds (key 67): allocates blocks of producer IDs to brokers (KIP-730; Kafka:
//! `ProducerIdControlManager`).

use lab_common::{bug, id::NodeId};
use lab_protocol::wire::{
    allocate_producer_ids::{AllocateProducerIdsRequest, AllocateProducerIdsResponse},
    error::ErrorCode,
    metadata_records::ProducerIdsRecord,
};

use super::{
    api::{Command, Decision, State},
    write::Batch,
};

/// The number of producer IDs in a block (Kafka: `ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`).
const BLOCK: i64 = 1000;

impl Command for AllocateProducerIdsRequest {
    const OF_USERS: bool = false;

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        if let Err(error) = state.check_broker_epoch(NodeId(self.broker_id), self.broker_epoch) {
            return self.reject(error).into();
        }
        let first = state.image.next_producer_id();
        let next_block = first.checked_add(BLOCK);
        bug!(ProducerIdsTwice => next_block = Some(first));
        let Some(next_producer_id) = next_block else {
            return self.reject(ErrorCode::UnknownServerError).into();
        };
        let mut batch = Batch::default();
        batch.push(ProducerIdsRecord { broker_id: self.broker_id, broker_epoch: self.broker_epoch, next_producer_id });
        let response = AllocateProducerIdsResponse {
            producer_id_start: first,
            producer_id_len: BLOCK as i32,
            ..Default::default()
        };
        Decision { batch, response }
    }

    fn reject(&self, error: ErrorCode) -> AllocateProducerIdsResponse {
        AllocateProducerIdsResponse { error_code: error.code(), ..Default::default() }
    }
}
