//! Heartbeat: keeps a member's session alive and notifies it of a rebalance
//! (`GroupMetadataManager.classicGroupHeartbeatToClassicGroup`).

use lab_common::bug;
use lab_protocol::wire::{error::ErrorCode, heartbeat::HeartbeatRequest};

use super::{ClassicGroup, State};
use crate::group::Env;

impl ClassicGroup {
    pub(in crate::group) fn heartbeat(&mut self, env: &mut Env, request: &HeartbeatRequest) -> ErrorCode {
        if self.is_in(State::Dead) {
            return ErrorCode::CoordinatorNotAvailable;
        }
        if let Err(error) = self.validate_member(&request.member_id, request.group_instance_id.as_deref()) {
            return error;
        }
        if request.generation_id != self.generation {
            return ErrorCode::IllegalGeneration;
        }
        match self.state {
            State::Empty | State::Dead => ErrorCode::UnknownMemberId,
            State::PreparingRebalance => {
                if !bug!(HeartbeatInVain) {
                    self.refresh_session(env, &request.member_id);
                }
                ErrorCode::RebalanceInProgress
            }
            // A member that is waiting for the assignment need not rejoin, so there is no error.
            State::CompletingRebalance | State::Stable => {
                self.refresh_session(env, &request.member_id);
                ErrorCode::None
            }
        }
    }
}
