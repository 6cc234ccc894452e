//! One-sentence descriptions of the most important protocol fields.

/// The protocol fields that the page explains, as (field name in snake case, description), most important first. Each
/// description completes a sentence that begins with the field's name and value.
const MEANINGS: [(&str, &str); 32] = [
    ("fetch_offset", "is also an acknowledgement: a follower that fetches from this offset has every record below it."),
    ("high_watermark", "updates the follower's own high watermark when this response arrives."),
    ("last_fetched_epoch", "lets the leader detect whether the two logs have diverged (KIP-595)."),
    (
        "current_leader_epoch",
        "is the leader epoch that the sender knows; a leader with another epoch rejects the request (KIP-320).",
    ),
    ("diverging_epoch", "tells the follower where its log diverged, so that it truncates there."),
    ("leader_epoch", "increases with each leader election; a request with an older epoch is rejected."),
    ("partition_leader_epoch", "is set by the leader, and is not covered by the checksum."),
    ("base_offset", "is assigned by the leader on append; the producer does not know it."),
    (
        "base_sequence",
        "numbers the producer's records; a retry has the same sequence number and is not stored twice (KIP-98).",
    ),
    ("producer_id", "identifies an idempotent producer across connections and leaders (KIP-98)."),
    (
        "member_epoch",
        "is 0 to join and negative to leave; otherwise it fences a member with an old assignment (KIP-848).",
    ),
    ("server_assignor", "names the assignor with which the coordinator computes the target assignment (KIP-848)."),
    ("heartbeat_interval_ms", "is set by the coordinator, and bounds how soon the member learns of a new assignment."),
    ("delivery_count", "is how often these records have been acquired; at the limit they are archived (KIP-932)."),
    (
        "acknowledge_types",
        "is 1 to accept, 2 to release, 3 to reject, 4 to renew, or 0 for an offset without a record.",
    ),
    (
        "acquisition_lock_timeout_ms",
        "is how long the member has to acknowledge before the records are available again.",
    ),
    ("share_session_epoch", "is 0 to open the share session and -1 to close it, and otherwise counts its requests."),
    ("delivery_state", "is 0 for available, 2 for acknowledged and 4 for archived; locks are not stored (KIP-932)."),
    ("state_epoch", "increases when the group's offsets are reset, which fences writes of the earlier state."),
    ("auth_bytes", "is the SASL message: the user name and password for PLAIN, or a nonce or proof for SCRAM."),
    (
        "session_lifetime_ms",
        "is the time within which the client must authenticate again, or 0 for no limit (KIP-368).",
    ),
    ("acks", "selects the acknowledgement to wait for: 0 none, 1 the leader, -1 all in-sync replicas."),
    ("max_wait_ms", "is how long the broker may delay the response when too little data is available."),
    ("min_bytes", "is how much data the broker waits for before it responds."),
    ("session_id", "identifies a fetch session: later requests list only the partitions that changed (KIP-227)."),
    ("correlation_id", "matches a response to its request; responses arrive in request order."),
    ("error_code", "is 0 on success."),
    ("broker_epoch", "changes with each registration, so that messages from an earlier incarnation are rejected."),
    ("new_isr_with_epochs", "is the set of in-sync replicas that the leader proposes (KIP-497, KIP-903)."),
    ("log_start_offset", "is the earliest offset still in the log."),
    ("crc", "covers everything after it; the receiver of the batch verifies it."),
    ("throttle_time_ms", "is how long the client must wait because it exceeded a quota (KIP-219)."),
];

/// The remaining fields of a record batch, whose names mean something else in other messages.
const IN_BATCH: [(&str, &str); 14] = [
    ("batch_length", "counts the bytes after this field, so a reader can skip the batch."),
    ("magic", "is the version of the batch format."),
    ("attributes", "holds a batch's compression, timestamp type and transaction flags; a record's is unused."),
    ("last_offset_delta", "plus the base offset is the last offset of the batch."),
    ("base_timestamp", "is the first record's timestamp, from the producer's clock."),
    ("max_timestamp", "decides retention. With LogAppendTime the leader sets it, and it applies to every record."),
    ("producer_epoch", "fences an older producer with the same ID."),
    ("record_count", "is the number of records that share this header."),
    ("length", "counts the record's bytes after this field. A varint stores a small number doubled, in one byte."),
    ("timestamp_delta", "is added to the batch's base timestamp."),
    ("offset_delta", "is added to the batch's base offset, so the leader assigns offsets without rewriting records."),
    ("key", "is a length and then bytes, which the broker does not interpret."),
    ("value", "is a length and then bytes, which the broker does not interpret."),
    ("headers", "is the number of key-value pairs that follow the record's value."),
];

/// Returns the description of the protocol field at `path`, such as `topics[0].partitions[2].fetch_offset`. Returns
/// `None` if the field has no description.
pub(crate) fn of(path: &str) -> Option<&'static str> {
    let leaf = leaf(path);
    let of_batch = IN_BATCH.iter().filter(|_| path.contains("batch["));
    MEANINGS.iter().chain(of_batch).find(|(name, _)| *name == leaf).map(|(_, sentence)| *sentence)
}

/// Returns the last component of a path: `fetch_offset` for `topics[0].partitions[2].fetch_offset`.
pub(crate) fn leaf(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// Returns a protocol field's path without its last component: `topics[0]` for `topics[0].name`. Returns the string
/// `"message"` for a top-level field.
pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('.').map_or("message", |(parent, _)| parent)
}

/// Returns the importance of the protocol field at `path`, or 0 if it has no description. The side-by-side view of a
/// request and its response starts with the most important field of each highlighted.
pub(crate) fn weight(path: &str) -> usize {
    let leaf = leaf(path);
    MEANINGS.iter().position(|(name, _)| *name == leaf).map_or(0, |at| MEANINGS.len() - at)
}
