//! The identity of the object store. An empty mount point, another bucket or a web server accepts puts and deletes just
//! as the cluster's store does, so a broker reads the store's marker before it relies on them. Kafka has no such check.
//!
//! The first broker that needs the store puts a marker, reads it back, and records its ID in `__remote_log_metadata`.
//! The first such record counts, so brokers that see different stores cannot both succeed. The key of a marker contains
//! its ID, so neither a race nor a second cluster in the same store overwrites one.
//!
//! - If segments are listed but no ID is, the store gets its marker once a broker finds most of a sample of those
//!   segments in it.
//! - To move the store, stop the brokers and copy all its objects. A copy of the marker makes any store pass, even an
//!   outdated one.
//! - To accept a store that lacks the marker, such as the replacement of a lost one, create the object that the error
//!   names, with the text that it gives. The records that the store lacks stay unreadable.

use lab_common::{
    bug,
    id::{NodeId, Token, Uuid},
};
use lab_runtime::{
    machine::{Ctx, Part, Time},
    remote::{RemoteError, RemoteRequest, RemoteResult},
};
use lab_storage::log::remote_index::checksum;

use super::{
    MARKER_PREFIX,
    cache::INDEX_MAX_BYTES,
    catalog::{self, Catalog},
    segment::Object,
    tasks::{Outgoing, RECORD_WAIT_MS, UNRECORDED, resend_at},
};

const MARKER_MAX_BYTES: u32 = 256;
/// The number of listed segments that are looked for before a store without a marker is adopted.
const SAMPLE_SEGMENTS: usize = 9;
const ADVICE: &str =
    "Check that the store is mounted, and that all brokers have the same directory, or bucket and key.prefix";

/// Checks on request that the store is the cluster's. One check serves all partitions that wait for it.
#[derive(Clone, Debug)]
pub(crate) struct StoreIdentity {
    node: NodeId,
    /// The ID that this broker gives to a store that has never been used.
    proposal: Uuid,
    /// Whether a caller waits for a check that has not started yet.
    is_wanted: bool,
    running: Option<(Time, Step)>,
    /// The start and the result of the last finished check.
    last: Option<(Time, Result<(), String>)>,
    /// Whether callers have reason to ask again at once, as after a check has finished.
    pub has_news: bool,
}

#[derive(Clone, Debug)]
enum Step {
    /// Waits until the catalog has the store's ID, or is known to have none.
    Loading,
    /// Reads one object of some listed segments. `pending` has their checksums.
    Sampling {
        id: Uuid,
        pending: Vec<(Token, u32)>,
        found: usize,
        total: usize,
    },
    Writing {
        id: Uuid,
        token: Token,
    },
    /// Reads the marker. `if_absent` describes a store that lacks it.
    Reading {
        id: Uuid,
        token: Token,
        if_absent: String,
    },
    /// Waits until the catalog has an ID, which may be another broker's.
    Recording {
        id: Uuid,
        send_at: Time,
    },
}

/// The broker's evidence of the cluster's earlier use of remote storage, apart from the catalog.
pub(crate) struct History<'a> {
    /// The ID of `__remote_log_metadata`. A store that has segments but no marker gets it too.
    pub topic_id: Uuid,
    /// Describes the remote records of a replica that the catalog does not list, if there are any.
    pub unlisted: &'a dyn Fn() -> Option<String>,
}

/// Whether the store is trusted without a check, as by the releases before the marker.
pub(crate) fn is_unchecked(ctx: &Ctx) -> bool {
    ctx.disk.replays_old_recording() || bug!(StoreIdentityIgnored)
}

impl StoreIdentity {
    pub(crate) fn new(node: NodeId, proposal: Uuid) -> Self {
        Self { node, proposal, is_wanted: false, running: None, last: None, has_news: false }
    }

    /// Returns the result of a check that started at `since` or later. Without one, requests it and returns `None`.
    pub(crate) fn confirm(&mut self, ctx: &Ctx, since: Time) -> Option<Result<(), String>> {
        assert!(since <= ctx.now.mono, "a check that starts now serves every caller");
        if is_unchecked(ctx) {
            return Some(Ok(()));
        }
        if let Some((_, result)) = self.last.as_ref().filter(|(started, _)| *started >= since) {
            return Some(result.clone());
        }
        self.is_wanted |= self.running.as_ref().is_none_or(|(started, _)| *started < since);
        None
    }

    /// Starts a requested check, and continues one that waits for the catalog.
    pub(crate) fn advance(&mut self, ctx: &mut Ctx, catalog: &Catalog, history: &History) {
        if self.running.is_none() && self.is_wanted {
            self.is_wanted = false;
            self.running = Some((ctx.now.mono, Step::Loading));
        }
        let Some((started, step @ (Step::Loading | Step::Recording { .. }))) = &mut self.running else { return };
        if let Some(id) = catalog.store_id {
            *step = read(ctx, id, "the store is not the one that this cluster has used so far".into());
        } else if ctx.now.mono >= started.plus_ms(RECORD_WAIT_MS) {
            self.finish(Err(UNRECORDED.into()));
        } else if matches!(step, Step::Loading) && catalog.is_complete() {
            // The ID may be among the missing records, and a new record would compete with them when they return.
            match (history.unlisted)() {
                Some(why) => self.finish(Err(why)),
                None => match sample(ctx, catalog, history.topic_id) {
                    Some(sampling) => *step = sampling,
                    None => *step = write(ctx, self.proposal),
                },
            }
        }
    }

    /// Notes the result of an operation on the store, if it is part of the running check.
    pub(crate) fn complete(&mut self, ctx: &mut Ctx, catalog: &Catalog, done: Token, result: &RemoteResult) {
        let Some((_, step)) = &mut self.running else { return };
        match step {
            Step::Sampling { id, pending, found, total } => {
                let Some(at) = pending.iter().position(|(token, _)| *token == done) else { return };
                let (_, expected) = pending.swap_remove(at);
                match result {
                    Ok(bytes) => *found += usize::from(checksum(bytes) == expected),
                    Err(RemoteError::NotFound) => {}
                    Err(error) => return self.finish(Err(format!("cannot read the store: {error}"))),
                }
                // A majority tolerates a lost object, and two different stores cannot both have one.
                if 2 * *found > *total {
                    *step = write(ctx, *id);
                } else if pending.is_empty() {
                    let if_absent = format!("the store has {found} of {total} segments that this cluster has copied");
                    *step = read(ctx, *id, if_absent);
                }
            }
            Step::Writing { id, token } if *token == done => match result {
                Ok(_) => *step = read(ctx, *id, "the store does not return what was written to it".into()),
                Err(error) => {
                    let why = format!("cannot write {}: {error}", key(*id));
                    self.finish(Err(why));
                }
            },
            Step::Reading { id, token, if_absent } if *token == done => match verify(*id, result, if_absent) {
                Ok(()) if catalog.store_id != Some(*id) => *step = Step::Recording { id: *id, send_at: ctx.now.mono },
                verdict => self.finish(verdict),
            },
            Step::Loading | Step::Writing { .. } | Step::Reading { .. } | Step::Recording { .. } => {}
        }
    }

    /// Returns the record of the store's ID if it is due. The caller reports the outcome to [`Self::written`].
    pub(crate) fn take_record(&mut self, ctx: &Ctx) -> Option<Outgoing> {
        let Some((_, Step::Recording { id, send_at })) = &mut self.running else { return None };
        if *send_at > ctx.now.mono {
            return None;
        }
        *send_at = Time::MAX;
        let value = catalog::store_record(*id, self.node, ctx.now.wall_ms);
        Some(Outgoing { id: *id, partition: catalog::STORE_PARTITION, value, metadata_offset: -1 })
    }

    pub(crate) fn written(&mut self, now: Time, record: Uuid, is_acknowledged: bool) {
        if let Some((_, Step::Recording { id, send_at })) = &mut self.running
            && *id == record
        {
            *send_at = resend_at(now, is_acknowledged).min(*send_at);
        }
    }

    pub(crate) fn deadline(&self) -> Time {
        match &self.running {
            _ if self.has_news => Time::ZERO,
            Some((started, Step::Loading)) => started.plus_ms(RECORD_WAIT_MS),
            Some((started, Step::Recording { send_at, .. })) => started.plus_ms(RECORD_WAIT_MS).min(*send_at),
            Some((_, Step::Sampling { .. } | Step::Writing { .. } | Step::Reading { .. })) | None => Time::MAX,
        }
    }

    fn finish(&mut self, result: Result<(), String>) {
        let (started, _) = self.running.take().expect("a check is running");
        self.last = Some((started, result));
        self.has_news = true;
    }
}

fn key(id: Uuid) -> String {
    format!("{MARKER_PREFIX}{id}")
}

fn text(id: Uuid) -> String {
    format!("store.id={id}")
}

fn read(ctx: &mut Ctx, id: Uuid, if_absent: String) -> Step {
    let token = ctx.out.remote(RemoteRequest::Get { key: key(id), position: 0, len: MARKER_MAX_BYTES });
    Step::Reading { id, token, if_absent }
}

fn write(ctx: &mut Ctx, id: Uuid) -> Step {
    let parts = vec![Part::Bytes(format!("{}\n", text(id)).into())];
    Step::Writing { id, token: ctx.out.remote(RemoteRequest::Put { key: key(id), parts }) }
}

/// Starts to look for listed segments in the store. Returns `None` if the cluster has no segment there.
fn sample(ctx: &mut Ctx, catalog: &Catalog, id: Uuid) -> Option<Step> {
    let copied = catalog.all().filter(|segment| segment.is_readable());
    let copied: Vec<_> = copied.filter_map(|segment| Some((segment, segment.checksums?))).collect();
    let mut pending = Vec::new();
    for (segment, checksums) in copied.iter().rev().step_by(copied.len().div_ceil(SAMPLE_SEGMENTS).max(1)) {
        let key = segment.key(Object::LeaderEpochs.extension());
        let token = ctx.out.remote(RemoteRequest::Get { key, position: 0, len: INDEX_MAX_BYTES });
        pending.push((token, checksums[Object::LeaderEpochs as usize]));
    }
    let total = pending.len();
    (total > 0).then_some(Step::Sampling { id, pending, found: 0, total })
}

/// Checks the result of reading the marker of `id`.
fn verify(id: Uuid, result: &RemoteResult, if_absent: &str) -> Result<(), String> {
    match result {
        Ok(bytes) if bytes.trim_ascii() == text(id).as_bytes() => Ok(()),
        Ok(_) | Err(RemoteError::NotFound) => {
            Err(format!("{if_absent}: it has no object {} with the text {}. {ADVICE}", key(id), text(id)))
        }
        Err(error) => Err(format!("cannot read {}: {error}", key(id))),
    }
}
