//! ShareAcknowledge, and the checks and acknowledgements that ShareFetch has in common with it (KIP-932;
//! `KafkaApis.handleShareAcknowledgeRequest`).

use lab_common::sorted::SortedMap;
use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        share_acknowledge::{ShareAcknowledgeRequest, ShareAcknowledgeResponse},
        share_fetch::{AcknowledgementBatch, GAP, INITIAL_EPOCH, REJECT, RENEW},
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::pending::PendingShare;
use crate::{
    broker::{Broker, api::Api},
    replica::PartitionKey,
    share::{ShareError, sessions::SessionKey, settings::ShareSettings},
};

/// The longest member ID, in UTF-16 code units. A UUID fits.
const MEMBER_ID_MAX: usize = 36;

/// Checks the length of a share group member's ID (`KafkaApis.isMemberIdValid`).
pub(in crate::broker) fn check_member_id(id: &str) -> Result<(), ErrorCode> {
    if (1..=MEMBER_ID_MAX).contains(&id.encode_utf16().count()) { Ok(()) } else { Err(ErrorCode::InvalidRequest) }
}

impl Api for ShareAcknowledgeRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let epoch = self.share_session_epoch;
        let session = broker.share_session_key(&reply, self.group_id, self.member_id).and_then(|key| match epoch {
            INITIAL_EPOCH => Err(ErrorCode::InvalidShareSessionEpoch),
            _ => broker.shares.sessions.advance(&key, epoch).map(|_| key),
        });
        let session = match session {
            Ok(session) => session,
            Err(error) => {
                return broker.conns.respond::<Self>(
                    ctx,
                    &reply,
                    &ShareAcknowledgeResponse { error_code: error.code(), ..Default::default() },
                );
            }
        };
        let mut batches = SortedMap::new();
        for topic in self.topics {
            let key = |partition| PartitionKey { topic_id: topic.topic_id, partition };
            batches.extend(
                topic.partitions.into_iter().map(|part| (key(part.partition_index), part.acknowledgement_batches)),
            );
        }
        let mut request = PendingShare::new(reply, session, epoch);
        broker.acknowledge(ctx, &mut request, batches, self.is_renew_ack);
        broker.shares.pending.submit(request);
    }
}

impl Broker {
    /// Checks that the client may use share groups and this group, and that it has identified itself.
    pub(super) fn share_session_key(
        &self,
        reply: &Reply,
        group: Option<String>,
        member: Option<String>,
    ) -> Result<SessionKey, ErrorCode> {
        if !self.has_share_groups() {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let group = group.ok_or(ErrorCode::InvalidRequest)?;
        if !self.may(reply, Resource::Group(&group)) {
            return Err(ErrorCode::GroupAuthorizationFailed);
        }
        let member = member.unwrap_or_default();
        check_member_id(&member).map(|()| (group, member))
    }

    /// Checks that the partition exists and that the client may read it.
    pub(super) fn check_share_partition(&self, reply: &Reply, key: PartitionKey) -> Result<(), ErrorCode> {
        let topic = self.image.topic_by_id(key.topic_id).ok_or(ErrorCode::UnknownTopicId)?;
        if !self.may(reply, Resource::Topic(&topic.name)) {
            return Err(ErrorCode::TopicAuthorizationFailed);
        }
        topic.partitions.get(&key.partition).map(|_| ()).ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    pub(super) fn acknowledge(
        &mut self,
        ctx: &mut Ctx,
        request: &mut PendingShare,
        batches: SortedMap<PartitionKey, Vec<AcknowledgementBatch>>,
        is_renew: bool,
    ) {
        let (group, member) = &request.session;
        let settings = ShareSettings::of(&self.image, &self.config, group);
        let mut empty = Vec::new();
        let mut has_valid = false;
        for (key, batches) in batches {
            let checked = match self.check_share_partition(&request.reply, key) {
                Err(ErrorCode::UnknownTopicId) => Err(ErrorCode::UnknownTopicId),
                _ if !are_well_formed(&batches, is_renew) => Err(ErrorCode::InvalidRequest),
                checked => checked,
            };
            if checked.is_ok() && batches.is_empty() {
                empty.push((key, Some(Ok(()))));
                continue;
            }
            has_valid |= checked.is_ok();
            let must_wait = checked.map_err(ShareError::from).and_then(|()| match self.shares.loaded_mut(group, key) {
                Some(partition) => partition.acknowledge(ctx, request.reply.conn, member, &batches, &settings),
                None => Err(ShareError::from(ErrorCode::UnknownTopicOrPartition).with_default_message()),
            });
            request.acknowledgements.insert(
                key,
                Some(must_wait).filter(|must_wait| *must_wait != Ok(true)).map(|result| result.map(|_| ())),
            );
        }
        // A partition without acknowledgements is listed only beside one that has some (`handleAcknowledgements`).
        if has_valid {
            request.acknowledgements.extend(empty);
        }
    }
}

/// Whether the batches are in order, and each has one known acknowledge type or one for each offset
/// (`KafkaApis.validateAcknowledgementBatches`).
fn are_well_formed(batches: &[AcknowledgementBatch], is_renew: bool) -> bool {
    let known = GAP..=if is_renew { RENEW } else { REJECT };
    let mut previous_last = -1;
    batches.iter().all(|AcknowledgementBatch { first_offset, last_offset, acknowledge_types: types }| {
        let is_ordered = (std::mem::replace(&mut previous_last, *last_offset)..=*last_offset).contains(first_offset);
        let has_each = last_offset.checked_sub(*first_offset) == Some(types.len() as i64 - 1);
        is_ordered && (types.len() == 1 || has_each) && types.iter().all(|kind| known.contains(kind))
    })
}
