//! Tells the page that its cluster is read-only. [`crate::client::admin::read_only`] enforces it.

use lab_runtime::live::UnsupportedFeature;

use crate::{client::admin::read_only::REASON, cluster::supervisor::Handle};

const WRITES: &str = "writes";

/// Returns the entry of [`Handle::cannot`] that marks a cluster as read-only.
pub(super) fn feature() -> UnsupportedFeature {
    UnsupportedFeature { what: WRITES.into(), why: REASON.into() }
}

/// Returns the message with which to reject a write, or `None` if writes are allowed.
pub(crate) fn reason(cluster: &Handle) -> Option<&str> {
    cluster.cannot.iter().find(|cannot| cannot.what == WRITES).map(|cannot| cannot.why.as_str())
}
