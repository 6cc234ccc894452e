//! Maps log append errors to coordinator errors.

use lab_protocol::wire::error::ErrorCode;

/// Converts the error from a failed append to a coordinator's log into an error that the coordinator's clients expect.
/// For example, NOT_LEADER_OR_FOLLOWER becomes NOT_COORDINATOR (`CoordinatorOperationExceptionHelper`).
pub(crate) fn client_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::NotEnoughReplicas
        | ErrorCode::NotEnoughReplicasAfterAppend
        | ErrorCode::RequestTimedOut => ErrorCode::CoordinatorNotAvailable,
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge | ErrorCode::InvalidFetchSize => {
            ErrorCode::UnknownServerError
        }
        other => other,
    }
}
