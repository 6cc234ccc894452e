//! Port allocation for processes under test. Ports are below the ephemeral range and are never given out twice within
//! one test process.

use std::{
    net::TcpListener,
    sync::atomic::{AtomicU16, Ordering},
};

/// Offset of a cluster's controller ports from its broker ports.
const CONTROLLERS_AFTER: u16 = 100;
/// Consecutive ports per cluster: the brokers, the page, and a spare for an added node.
const CLUSTER: u16 = 5;

/// Returns a base port for a cluster. It is free, as are the next four ports and the five ports 100 higher.
pub fn free_ports() -> u16 {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    // Concurrent test binaries start at different points in the range 20,000 to 32,000.
    let begin = (std::process::id() % 60) as u16 * 2 * CONTROLLERS_AFTER;
    loop {
        let next = NEXT.fetch_add(1, Ordering::Relaxed);
        let in_a_row = CONTROLLERS_AFTER / CLUSTER;
        let (hundreds, rest) = (next / in_a_row, next % in_a_row);
        let base = 20_000 + (begin + hundreds * 2 * CONTROLLERS_AFTER) % 12_000 + rest * CLUSTER;
        let free = |port| TcpListener::bind(("127.0.0.1", port)).is_ok();
        if (0..CLUSTER).all(|i| free(base + i) && free(base + CONTROLLERS_AFTER + i)) {
            return base;
        }
    }
}
