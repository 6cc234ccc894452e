//! The clients of a listener that serves `localhost` on both loopback addresses.
//!
//! The client's resolver picks one of the two, so a rule for either must cover both. The driver marks such a peer as
//! Java prints a resolved name: `localhost/127.0.0.1:5000`. The mark is part of an input, so a recording keeps it.

/// The start of a marked peer or host.
pub const MARK: &str = "localhost/";

/// The loopback addresses, in canonical form.
pub const ADDRESSES: [&str; 2] = ["127.0.0.1", "::1"];

pub fn is_marked(peer: &str) -> bool {
    peer.starts_with(MARK)
}

pub fn without_mark(peer: &str) -> &str {
    peer.strip_prefix(MARK).unwrap_or(peer)
}
