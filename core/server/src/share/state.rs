//! The stored state of a share-partition, the operations on it, and its records (`ShareGroupOffset`,
//! `PersisterStateBatchCombiner`).

use bytes::Bytes;
use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    message::Message,
    primitive::{DecodeError, Reader},
    read_share_group_state::StateBatch,
    share_state_records::{ShareSnapshotKey, ShareSnapshotValue, ShareUpdateKey, ShareUpdateValue},
};
use lab_runtime::view::DeliveryState;

use super::{ShareError, ShareKey};
use crate::coordinator::{
    CoordinatorRecord,
    framing::{key, read_value, value},
};

/// A request to the share coordinator about one share-partition. A start offset of -1 means "not given".
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum StateOperation {
    Initialize {
        state_epoch: i32,
        start_offset: i64,
    },
    /// Reads the state, and fences the leaders of earlier epochs.
    Read {
        leader_epoch: i32,
    },
    Write {
        state_epoch: i32,
        update: ShareUpdateValue,
    },
    Delete,
    Summary,
}

/// The result of an operation. Only `Read` and `Summary` return more than the default value.
pub(crate) type StateResult = Result<ShareSnapshotValue, ShareError>;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum StateRecord {
    /// The whole state, or the tombstone that deletes it.
    Snapshot(ShareKey, Option<ShareSnapshotValue>),
    Update(ShareKey, ShareUpdateValue),
    Unknown,
}

impl CoordinatorRecord for StateRecord {
    fn encode_key(&self) -> Bytes {
        let (Self::Snapshot(of, _) | Self::Update(of, _)) = self else { unreachable!("unknown records are only read") };
        let group_id = of.group.clone();
        let topic_id = of.partition.topic_id;
        let partition = of.partition.partition;
        match self {
            Self::Snapshot(..) => key(&ShareSnapshotKey { group_id, topic_id, partition }),
            _ => key(&ShareUpdateKey { group_id, topic_id, partition }),
        }
    }

    fn encode_value(&self) -> Option<Bytes> {
        match self {
            Self::Snapshot(_, snapshot) => snapshot.as_ref().map(|snapshot| value(0, snapshot)),
            Self::Update(_, update) => Some(value(0, update)),
            Self::Unknown => None,
        }
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(key);
        // Both key types have the same fields.
        let kind = reader.i16()?;
        let key = ShareSnapshotKey::decode(0, &mut reader)?.into();
        Ok(match kind {
            0 => Self::Snapshot(key, read_value(value)?),
            1 => read_value(value)?.map_or(Self::Unknown, |update| Self::Update(key, update)),
            _ => Self::Unknown,
        })
    }
}

/// Applies an update to the state that precedes it.
pub(super) fn merge(state: &mut ShareSnapshotValue, update: &ShareUpdateValue) {
    if update.start_offset != -1 {
        state.start_offset = update.start_offset;
    }
    if update.leader_epoch != -1 {
        state.leader_epoch = update.leader_epoch;
    }
    state.delivery_complete_count = update.delivery_complete_count;
    state.state_batches = combine(state.state_batches.iter().chain(&update.state_batches), state.start_offset);
}

/// Returns sorted batches that do not overlap, without the offsets below `start_offset`. Where batches overlap, the
/// higher delivery count wins and then the higher state, so the order in which writes arrive does not matter.
pub(super) fn combine<'a>(batches: impl IntoIterator<Item = &'a StateBatch>, start_offset: i64) -> Vec<StateBatch> {
    let mut edges: Vec<(i64, (i16, i8), i32)> = Vec::new();
    for batch in batches.into_iter().filter(|batch| batch.last_offset >= batch.first_offset.max(start_offset)) {
        let rank = (batch.delivery_count, batch.delivery_state);
        edges
            .extend([(batch.first_offset.max(start_offset), rank, 1), (batch.last_offset.saturating_add(1), rank, -1)]);
    }
    edges.sort_unstable();
    let mut open = SortedMap::<(i16, i8), i32>::new();
    let mut combined = Vec::<StateBatch>::new();
    for pair in edges.windows(2) {
        let (first_offset, rank, step) = pair[0];
        let (end, ..) = pair[1];
        *open.entry(rank).or_default() += step;
        if open[&rank] == 0 {
            open.remove(&rank);
        }
        let Some(&(delivery_count, delivery_state)) = open.keys().next_back().filter(|_| first_offset < end) else {
            continue;
        };
        match combined.last_mut() {
            Some(last)
                if (last.last_offset + 1, last.delivery_count, last.delivery_state)
                    == (first_offset, delivery_count, delivery_state) =>
            {
                last.last_offset = end - 1;
            }
            _ => combined.push(StateBatch { first_offset, last_offset: end - 1, delivery_state, delivery_count }),
        }
    }
    combined
}

/// Decodes a stored delivery state. Acquisitions are never stored, so any other code counts as available.
pub(super) fn delivery_state(code: i8) -> DeliveryState {
    let stored = [DeliveryState::Acknowledged, DeliveryState::Archiving, DeliveryState::Archived];
    stored.into_iter().find(|state| *state as i8 == code).unwrap_or(DeliveryState::Available)
}
