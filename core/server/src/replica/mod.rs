//! A broker's partition replicas: leaders that append and track follower progress, followers that replicate, and
//! delayed requests. This module does not handle client connections; the broker passes in requests and takes out
//! responses.
//!
//! | Rule | File |
//! |---|---|
//! | Advancing the high watermark; shrinking and expanding the ISR | `leader.rs` |
//! | Completing a delayed Produce (acks=all); `min.insync.replicas` on append | `produce.rs` |
//! | Completing a delayed Fetch; how far a consumer may read | `fetch.rs` |
//! | Truncating a follower's diverging log | `fetcher/response.rs` |
//! | `flush.messages` and `flush.ms` | `flush_policy.rs` |
//! | The log directory of a replica; its failure; moves | `placement.rs`, `dir_failure.rs`, `moves.rs` |
//! | A replica with a damaged file, or with two logs that disagree | `damage.rs` |
//! | A replica that has lost records | `incomplete.rs`, `refill.rs`, `comparison.rs` |
//! | Deleting what was set aside | `set_aside.rs` |
//! | Deleting a replica, setting it aside and taking it back | `strays.rs`, with the evidence in `replayed.rs` |
//! | Copying segments to remote storage, and reading them | `tiered.rs`, `fetch/remote.rs`, `fetcher/rebuild.rs` |
//! | Replication throttles | `throttle.rs` |
//! | Directing a consumer to a follower in its rack | `selector.rs` |

pub mod leader;
mod mutations;
pub mod settings;

pub mod partition;
pub mod partitions;

pub(crate) mod loads;
pub(crate) mod purgatory;
pub mod session;

pub(crate) mod log_dir;
pub(crate) mod manager;

pub(crate) mod alter_partition;
mod assigned;
mod cleaner;
mod comparison;
mod damage;
mod deadlines;
pub mod delete_records;
mod dir_failure;
mod directories;
mod disk_space;
mod durability;
pub mod fetch;
mod fetcher;
mod flush_policy;
mod incomplete;
mod moves;
mod placement;
pub mod produce;
pub(crate) mod refill;
mod replayed;
pub(crate) mod selector;
mod set_aside;
mod stats;
mod strays;
pub(crate) mod throttle;
mod tiered;
mod walk;

use lab_common::id::{NodeId, Uuid};

use crate::metadata::image::MetadataImage;

/// Identifies a partition by topic id, so that a recreated topic is distinct from the deleted one of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PartitionKey {
    pub topic_id: Uuid,
    pub partition: i32,
}

/// Returns the id, host, port and rack of each distinct broker in `leaders`, using its address on `listener`. Responses
/// include these so that clients can find a partition's new leader (KIP-951).
pub(crate) fn leader_endpoints<'a>(
    image: &'a MetadataImage,
    mut leaders: Vec<NodeId>,
    listener: &'a str,
) -> impl Iterator<Item = (i32, String, i32, Option<String>)> + 'a {
    leaders.sort_unstable();
    leaders.dedup();
    leaders.into_iter().filter_map(|id| {
        let broker = image.broker(id)?;
        let endpoint = broker.client_endpoint(listener)?;
        Some((id.0, endpoint.host.clone(), i32::from(endpoint.port), broker.rack.clone()))
    })
}
