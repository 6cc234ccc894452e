//! UnregisterController (key 94): removes the registration of a decommissioned controller, whose supported feature
//! levels would otherwise block upgrades (Kafka: `ClusterControlManager.unregisterController`). The voters do not change.

use lab_protocol::wire::{
    error::ErrorCode,
    metadata_records::UnregisterControllerRecord,
    unregister_controller::{UnregisterControllerRequest, UnregisterControllerResponse},
};

use super::{
    api::{Command, Decision, State, top_level_message},
    write::Batch,
};
use crate::metadata::{configs::METADATA_VERSION, features::UNREGISTER_CONTROLLER_SINCE};

impl Command for UnregisterControllerRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let controller_id = self.controller_id;
        let (error, message) = if controller_id == state.config.node_id.0 {
            (ErrorCode::InvalidRequest, "Controller cannot unregister itself while it is active.".into())
        } else if state.image.feature_level(METADATA_VERSION) < UNREGISTER_CONTROLLER_SINCE {
            let message = "The current MetadataVersion is too old to support controller unregistration.";
            (ErrorCode::UnsupportedVersion, message.into())
        } else if !state.image.controllers().any(|controller| controller.id.0 == controller_id) {
            (
                ErrorCode::ControllerIdNotRegistered,
                format!("Controller ID {controller_id} is not currently registered."),
            )
        } else {
            let mut batch = Batch::default();
            batch.push(UnregisterControllerRecord { controller_id });
            return Decision { batch, response: UnregisterControllerResponse::default() };
        };
        UnregisterControllerResponse { error_message: Some(message), ..self.reject(error) }.into()
    }

    fn reject(&self, error: ErrorCode) -> UnregisterControllerResponse {
        UnregisterControllerResponse {
            error_code: error.code(),
            error_message: top_level_message(error),
            ..Default::default()
        }
    }
}
