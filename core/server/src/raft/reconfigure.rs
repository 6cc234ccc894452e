//! The leader's side of changing the voters (KIP-853; Kafka: `AddVoterHandler`, `RemoveVoterHandler`,
//! `UpdateVoterHandler`), and the upgrade from `kraft.version` 0.
//!
//! A change adds or removes one voter, so any majority of the old set overlaps any majority of the new one. That holds
//! only between neighbours. A change therefore waits until the previous one is committed, and until the leader has
//! committed a record of its own epoch, which rules out an earlier leader's uncommitted change.

use lab_common::{bug, id::NodeId, order::Order};
use lab_protocol::wire::{
    api_versions::{ApiVersionsRequest, ApiVersionsResponse},
    error::ErrorCode,
};
use lab_runtime::{
    machine::{Ctx, Time},
    net::CLIENT_SOFTWARE_VERSION,
};

use super::{
    Raft, ReplicaKey, Role,
    requests::RequestKind,
    voters::{DYNAMIC_KRAFT_VERSION, VoterNode, dynamic_quorum_records, voters_record},
};
use crate::metadata::configs::KRAFT_VERSION;

/// The id under which the leader connects to a node that it is about to add.
pub(super) const NEW_VOTER: NodeId = NodeId(i32::MIN);

/// Why a change of the voters failed, as (error code, message).
pub type VoterChangeError = (ErrorCode, String);

/// The addition or removal that the leader is working on.
#[derive(Clone, Debug)]
pub(super) struct VoterChange {
    epoch: i32,
    pub(super) deadline: Time,
    stage: Stage,
}

#[derive(Clone, Debug)]
enum Stage {
    /// The leader is requesting the `kraft.version` range of the node to add.
    Probing { voter: VoterNode, ack_when_committed: bool },
    /// The new set is in the log at `offset`.
    Committing { offset: i64 },
}

fn timed_out<T>(message: impl Into<String>) -> Result<T, VoterChangeError> {
    Err((ErrorCode::RequestTimedOut, message.into()))
}

fn not_leader<T>() -> Result<T, VoterChangeError> {
    Err((ErrorCode::NotLeaderOrFollower, String::new()))
}

/// Formats a key as Kafka's error messages do.
fn key_text(key: ReplicaKey) -> String {
    format!("ReplicaKey(id={}, directoryId={})", key.id, key.directory_id)
}

impl Raft {
    /// Checks whether this node could start adding the voter `key` now.
    pub fn check_add_voter(&self, key: ReplicaKey) -> Result<(), VoterChangeError> {
        self.check_change("adding")?;
        if self.voters.latest().get(key.id).is_some() {
            let key = key_text(key);
            let voters = self.voters_text();
            let message = format!("The voter id for {key} is already part of the set of voters {voters}.");
            return Err((ErrorCode::DuplicateVoter, message));
        }
        Ok(())
    }

    /// Checks whether this node could remove the voter `key` now. Kafka reports the last voter as not found.
    pub fn check_remove_voter(&self, key: ReplicaKey) -> Result<(), VoterChangeError> {
        self.check_change("removing")?;
        let latest = self.voters.latest();
        if !latest.contains(key) || latest.voters.len() == 1 {
            let message =
                format!("Cannot remove voter {} from the set of voters {}", key_text(key), self.voters_text());
            return Err((ErrorCode::VoterNotFound, message));
        }
        Ok(())
    }

    /// Starts adding `voter`. Unless this fails, [`Self::take_voter_change_result`] returns the outcome later.
    pub(crate) fn add_voter(
        &mut self,
        ctx: &mut Ctx<'_>,
        voter: VoterNode,
        ack_when_committed: bool,
    ) -> Result<(), VoterChangeError> {
        self.check_add_voter(voter.key)?;
        self.begin_change(ctx, Stage::Probing { voter, ack_when_committed });
        Ok(())
    }

    /// Starts removing the voter `key`. Unless this fails, [`Self::take_voter_change_result`] returns the outcome later.
    pub(crate) fn remove_voter(&mut self, ctx: &mut Ctx<'_>, key: ReplicaKey) -> Result<(), VoterChangeError> {
        self.check_remove_voter(key)?;
        self.now = ctx.now.mono;
        let mut voters = self.voters.latest().voters.clone();
        voters.retain(|voter| voter.key.id != key.id);
        let offset = self.log.end_offset();
        self.append_control(ctx, &[voters_record(&voters)]);
        self.begin_change(ctx, Stage::Committing { offset });
        Ok(())
    }

    pub(crate) fn take_voter_change_result(&mut self) -> Option<Result<(), VoterChangeError>> {
        self.change_result.take()
    }

    /// Records a voter's addresses and versions. A static quorum's leader only remembers them for the upgrade.
    pub(crate) fn update_voter(&mut self, ctx: &mut Ctx<'_>, voter: VoterNode) -> Result<(), ErrorCode> {
        self.now = ctx.now.mono;
        let latest = self.voters.latest();
        if !latest.contains(voter.key) {
            return Err(ErrorCode::VoterNotFound);
        }
        if latest.is_dynamic() {
            self.check_change("updating").map_err(|(error, _)| error)?;
            let voters = latest.replacing(&voter);
            if voters != latest.voters {
                self.append_control(ctx, &[voters_record(&voters)]);
                self.drive(ctx);
            }
        } else if let Role::Leader(leader) = &mut self.role {
            leader.reported.insert(voter.key.id, voter);
        }
        Ok(())
    }

    /// Returns the voters with which a static quorum becomes dynamic, or `None` unless every voter has reported its
    /// directory id and its support for that version (`LeaderState.maybeAppendUpgradedKRaftVersion`).
    pub(crate) fn upgraded_voters(&self) -> Option<Vec<VoterNode>> {
        let Role::Leader(leader) = &self.role else { return None };
        let reported =
            |id| if id == self.config.node_id { Some(self.local_node()) } else { leader.reported.get(&id).cloned() };
        self.voters
            .latest()
            .ids()
            .map(|id| reported(id).filter(|voter| voter.supports(DYNAMIC_KRAFT_VERSION)))
            .collect()
    }

    /// Upgrades the quorum to `kraft.version` 1. Does nothing unless [`Self::upgraded_voters`] returns them.
    pub(crate) fn upgrade_kraft_version(&mut self, ctx: &mut Ctx<'_>) {
        self.now = ctx.now.mono;
        if let Some(voters) = self.upgraded_voters() {
            self.append_control(ctx, &dynamic_quorum_records(&voters));
            self.drive(ctx);
        }
    }

    /// Advances the pending change, and makes a leader resign once its own removal is committed.
    pub(super) fn drive_voter_change(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(change) = &self.change {
            let committed = self.high_watermark.unwrap_or(-1);
            match &change.stage {
                _ if !self.is_leader() || change.epoch != self.election.epoch => self.end_change(ctx, not_leader()),
                Stage::Committing { offset } if committed > *offset => self.end_change(ctx, Ok(())),
                _ if change.deadline <= self.now => self.end_change(ctx, timed_out("The request timed out.")),
                Stage::Committing { .. } => {}
                Stage::Probing { voter, .. } => {
                    if let Some(endpoint) = voter.endpoint(&self.listener)
                        && self.network.ready(ctx, NEW_VOTER, endpoint)
                        && !self.network.is_busy(NEW_VOTER)
                    {
                        let request = ApiVersionsRequest {
                            client_software_name: "kafka-lab".into(),
                            client_software_version: CLIENT_SOFTWARE_VERSION.into(),
                            ..Default::default()
                        };
                        self.send_request(ctx, NEW_VOTER, RequestKind::ApiVersions, &request);
                    }
                }
            }
        }
        self.update_standing();
        if !self.is_voter {
            self.resign(ctx);
        }
    }

    /// Continues adding a voter with its ApiVersions `response`, which is `None` if the connection failed.
    pub(super) fn handle_new_voter_response(&mut self, ctx: &mut Ctx<'_>, response: Option<&ApiVersionsResponse>) {
        let Some(VoterChange { epoch, stage: Stage::Probing { voter, ack_when_committed }, .. }) = self.change.clone()
        else {
            return;
        };
        let voter = match self.check_new_voter(epoch, voter, response) {
            Ok(voter) => voter,
            Err(error) => return self.end_change(ctx, Err(error)),
        };
        let mut voters = self.voters.latest().voters.clone();
        voters.push(voter);
        voters.order_by_key(|voter| voter.key);
        let offset = self.log.end_offset();
        self.network.close(ctx, NEW_VOTER);
        self.append_control(ctx, &[voters_record(&voters)]);
        if !ack_when_committed && self.is_leader() {
            self.end_change(ctx, Ok(()));
        } else if let Some(change) = &mut self.change {
            change.stage = Stage::Committing { offset };
        }
    }

    /// Returns `voter` with the versions of its `response`, if it supports this quorum and has caught up.
    fn check_new_voter(
        &self,
        epoch: i32,
        voter: VoterNode,
        response: Option<&ApiVersionsResponse>,
    ) -> Result<VoterNode, VoterChangeError> {
        let Role::Leader(leader) = &self.role else { return not_leader() };
        if epoch != self.election.epoch {
            return not_leader();
        }
        let error = response.map_or(ErrorCode::BrokerNotAvailable, |it| ErrorCode::from_code(it.error_code));
        let Some(response) = response.filter(|_| error == ErrorCode::None) else {
            let error = error.name();
            return timed_out(format!("Aborted add voter operation for since API_VERSIONS returned an error {error}"));
        };
        let feature = response.supported_features.iter().find(|feature| feature.name == KRAFT_VERSION);
        let (min, max) = feature.map_or((0, 0), |feature| (feature.min_version, feature.max_version));
        let key = key_text(voter.key);
        let voter = VoterNode { kraft_versions: (min, max), ..voter };
        let level = self.kraft_version();
        if !voter.supports(level) {
            let message = format!(
                "Aborted add voter operation for {key} since the {KRAFT_VERSION} range (min: {min}, max: {max}) \
                 doesn't support the finalized version {level}"
            );
            return Err((ErrorCode::InvalidRequest, message));
        }
        // A voter that is far behind would stall commits until it has caught up.
        if leader.observers.get(&voter.key).is_none_or(|progress| progress.last_caught_up_wall_ms.is_none()) {
            return timed_out(format!("Aborted add voter operation for {key} since it is lagging behind"));
        }
        Ok(voter)
    }

    fn check_change(&self, verb: &str) -> Result<(), VoterChangeError> {
        let Role::Leader(leader) = &self.role else { return not_leader() };
        let latest = self.voters.latest();
        if !latest.is_dynamic() {
            let message = format!("Cluster doesn't support {verb} voter because the {KRAFT_VERSION} feature is 0");
            return Err((ErrorCode::UnsupportedVersion, message));
        }
        if self.change.is_some() {
            return timed_out("Request timed out waiting for leader to handle previous voter change request");
        }
        let Some(committed) = leader.high_watermark else {
            return timed_out("Request timed out waiting for leader to establish HWM and fence previous voter changes");
        };
        let is_committed = latest.offset < committed;
        bug!(VoterChangeBeforeCommit => is_committed = true);
        if !is_committed {
            return timed_out(format!(
                "Request timed out waiting for voters to commit the latest voter change at Optional[{}] with HWM \
                 {committed}",
                latest.offset
            ));
        }
        Ok(())
    }

    fn begin_change(&mut self, ctx: &mut Ctx<'_>, stage: Stage) {
        let deadline = ctx.now.mono.plus_ms(self.config.controller_quorum_request_timeout_ms);
        self.change = Some(VoterChange { epoch: self.election.epoch, deadline, stage });
        self.drive(ctx);
    }

    fn end_change(&mut self, ctx: &mut Ctx<'_>, result: Result<(), VoterChangeError>) {
        self.network.close(ctx, NEW_VOTER);
        self.change = None;
        self.change_result = Some(result);
    }

    fn voters_text(&self) -> String {
        let keys: Vec<_> = self.voters.latest().voters.iter().map(|voter| key_text(voter.key)).collect();
        format!("[{}]", keys.join(", "))
    }
}
