//! Port allocation for processes under test. Ports are below the ephemeral range and are never given out twice within
//! one test process.

use std::{
    net::TcpListener,
    sync::atomic::{AtomicU16, Ordering},
};

/// The number that is added to a test cluster's first broker port to get its first controller port.
const CONTROLLERS_AFTER: u16 = 100;
/// The number of consecutive ports reserved for each test cluster. They are used by its brokers, its web page and one
/// node that a test may add.
const CLUSTER: u16 = 5;

/// Returns the first broker port for a new test cluster. The five ports starting there are free, and so are the five
/// ports starting 100 higher, which are for the controllers.
pub(crate) fn free_ports() -> u16 {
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
