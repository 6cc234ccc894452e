//! UnregisterBroker (key 64): removes a broker's registration and takes it out of every ISR (KIP-746; Kafka:
//! `ReplicationControlManager.unregisterBroker`). Its replicas stay in the assignments until they are reassigned. A
//! running broker is not consulted: its heartbeats are rejected until it restarts and registers again.

use lab_common::id::NodeId;
use lab_protocol::wire::{
    error::ErrorCode,
    metadata_records::UnregisterBrokerRecord,
    unregister_broker::{UnregisterBrokerRequest, UnregisterBrokerResponse},
};
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::{Command, Decision, State, top_level_message},
    election,
    write::Batch,
};

impl Command for UnregisterBrokerRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let id = NodeId(self.broker_id);
        let Some(broker_epoch) = state.image.broker(id).map(|broker| broker.epoch) else {
            let message = format!("Broker ID {} is not currently registered", self.broker_id);
            let error_code = ErrorCode::BrokerIdNotRegistered.code();
            return UnregisterBrokerResponse { error_code, error_message: Some(message), ..Default::default() }.into();
        };
        let mut batch = Batch::default();
        let why = format!("broker {id} was unregistered");
        election::handle_broker_unregistered(id, state, &mut batch, (ElectionTrigger::Unregistered, &why));
        batch.push(UnregisterBrokerRecord { broker_id: self.broker_id, broker_epoch });
        Decision { batch, response: UnregisterBrokerResponse::default() }
    }

    fn reject(&self, error: ErrorCode) -> UnregisterBrokerResponse {
        UnregisterBrokerResponse {
            error_code: error.code(),
            error_message: top_level_message(error),
            ..Default::default()
        }
    }
}
