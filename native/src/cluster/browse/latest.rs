//! Keeps the index of a topic's keys between the calls that page through its latest records.

use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use lab_common::id::Uuid;

use super::{Session, session::lock};
use crate::{
    base::failure::Outcome,
    client::records::{Latest, Query, offsets},
};

const MAX_INDEXES: usize = 2;
/// The time after its last use at which an index is evicted.
const MAX_IDLE: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(super) struct Indexes(Mutex<Vec<Kept>>);

struct Kept {
    /// The topic's name and ID, and the selected partitions. The ID tells a topic from an earlier one of that name.
    scope: (String, Uuid, Vec<i32>),
    used_at: Instant,
    latest: Arc<Latest>,
}

impl Indexes {
    pub(super) fn evict_idle(&self) {
        lock(&self.0).retain(|kept| kept.used_at.elapsed() < MAX_IDLE);
    }
}

/// Reads further keys until the time `until`. Returns the query of the latest records, or else the numbers of offsets
/// that have been read and that are left.
///
/// A call that `continues` a list keeps a complete index as it is. A newer record would hide its key's older one from
/// the pages that are yet to come, although it is not on them itself.
pub(super) fn narrow(
    session: &mut Session,
    query: Query,
    continues: bool,
    patience: Duration,
    until: Instant,
) -> Outcome<Result<Query, (u64, u64)>> {
    let id = offsets::topic(&mut session.cluster, &query.topic)?.topic_id;
    let scope = (query.topic.clone(), id, query.partitions.clone());
    let indexes = &session.browser.indexes().0;
    // A call takes the index out while it reads, so that it does not hold the lock.
    let kept = lock(indexes).extract_if(.., |kept| kept.scope == scope).next();
    let mut latest = kept.map(|kept| kept.latest).unwrap_or_default();
    let progress = match continues && latest.is_complete {
        true => None,
        false => Arc::make_mut(&mut latest).extend(&mut session.cluster, &query, patience, until)?,
    };
    let mut indexes = lock(indexes);
    indexes.insert(0, Kept { scope, used_at: Instant::now(), latest: latest.clone() });
    indexes.truncate(MAX_INDEXES);
    Ok(progress.map_or_else(|| Ok(query.only_latest(latest)), Err))
}
