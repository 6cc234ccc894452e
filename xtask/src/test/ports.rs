//! `--take-ports`: occupies the default ports, as the README's other commands do while a developer runs the tests.

use std::{
    io::ErrorKind,
    net::{Ipv4Addr, TcpListener},
};

use anyhow::{Context, Result};

/// The ports of `cargo xtask lab`, and of `kafka-lab up --schema-registry` beside it.
const DEFAULTS: [u16; 9] = [8080, 8081, 8082, 9092, 9093, 9094, 9192, 9193, 9194];

/// Listens on each default port that is still free, until this process ends.
pub(super) fn take() -> Result<()> {
    for port in DEFAULTS {
        let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => continue,
            result => result.with_context(|| format!("cannot take port {port}"))?,
        };

        // Closing each connection makes a test that uses a default address fail instead of hang.
        std::thread::spawn(move || {
            for _connection in listener.incoming().flatten() {
                eprintln!("xtask: closed a connection to port {port}, which no test may use");
            }
        });
    }
    Ok(())
}
