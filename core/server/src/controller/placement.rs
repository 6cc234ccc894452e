//! Places the replicas of new partitions on the brokers that may take them.

use lab_common::id::NodeId;
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::placement::{Racks, UsableBroker};

use super::api::{ApiError, State, error};

/// The most partitions that Kafka's controller can place for one topic without running out of memory. To match Kafka, a
/// request for more fails as a whole with UNKNOWN_SERVER_ERROR.
pub(super) const MAX_PLACEABLE_PARTITIONS: usize = 100_000_000;

/// Chooses the replicas of new partitions, spread over racks. `partitions` is the number of new partitions. Returns one
/// replica list per partition, with the preferred leader first. Fails if all brokers are fenced, or if there are fewer
/// brokers than `replication_factor`.
pub(super) fn place(
    partitions: usize,
    replication_factor: usize,
    state: &mut State<'_>,
) -> Result<Vec<Vec<NodeId>>, ApiError> {
    // A controlled shutdown ends when the broker is fenced, although its registration keeps the flag (Kafka:
    // `BrokerHeartbeatManager.touch`).
    let usable = state.image.brokers().filter(|b| (b.fenced || !b.in_controlled_shutdown) && !b.is_cordoned());
    let usable: Vec<_> = usable.map(|b| UsableBroker { id: b.id, rack: b.rack.clone(), fenced: b.fenced }).collect();
    let mut racks = Racks::new(&usable, state.rng);

    let reject = |why: String| {
        let what = format!("Unable to replicate the partition {replication_factor} time(s): {why}");
        error(ErrorCode::InvalidReplicationFactor, what)
    };
    if usable.iter().all(|broker| broker.fenced) {
        return reject("All brokers are currently fenced, or have all their log directories cordoned.".into());
    }
    if replication_factor > usable.len() {
        return reject(format!(
            "The target replication factor of {replication_factor} cannot be reached because only {} broker(s) are \
             registered or some brokers have all their log directories cordoned.",
            usable.len()
        ));
    }
    Ok((0..partitions).map(|_| racks.next(replication_factor, state.rng)).collect())
}
