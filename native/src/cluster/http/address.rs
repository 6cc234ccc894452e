//! Binds the address of the page: that of `--http`, or else the first free one of the defaults.

use std::{io::ErrorKind, net::Ipv4Addr, ops::RangeInclusive};

use crate::base::{
    failure::{Failure, Outcome},
    listen::{Sockets, resolve_text},
};

const DEFAULT_PORT: u16 = 8080;
/// The ports to try if the default is in use. They leave 8081 to the Schema Registry.
const FALLBACK_PORTS: RangeInclusive<u16> = 8082..=8089;
const NEXT_STEP: &str = "Choose another address for the page with --http HOST:PORT.";

/// Binds the `HOST:PORT` of the option `--http`. Without the option, it binds a free port on the loopback addresses.
pub(crate) fn listen(http: Option<&str>) -> Outcome<Sockets> {
    let Some(http) = http else { return listen_by_default() };
    let Some(addresses) = resolve_text(http) else {
        return Err(Failure::usage(format!("invalid --http {http}: expected HOST:PORT, such as 127.0.0.1:8080")));
    };

    let first = addresses[0];
    Sockets::bind(&addresses).map_err(|error| match error.kind() {
        ErrorKind::AddrInUse => {
            Failure::new(format!("port {} of {} is in use", first.port(), first.ip())).next(NEXT_STEP)
        }
        _ => Failure::new(format!("cannot listen on {first}: {error}")),
    })
}

fn listen_by_default() -> Outcome<Sockets> {
    // Fixed ports come before a random one, because a browser keeps the learner's progress for each port.
    for port in [DEFAULT_PORT].into_iter().chain(FALLBACK_PORTS).chain([0]) {
        match Sockets::bind_exclusively(&[(Ipv4Addr::LOCALHOST, port).into()]) {
            Ok(sockets) if port == DEFAULT_PORT => return Ok(sockets),
            Ok(sockets) => {
                tracing::warn!("port {DEFAULT_PORT} is taken, so the page is at http://{}/", sockets.address);
                return Ok(sockets);
            }
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            Err(error) => {
                return Err(Failure::new(format!("cannot listen on 127.0.0.1:{port}: {error}")).next(NEXT_STEP));
            }
        }
    }
    Err(Failure::new("127.0.0.1 has no free port").next(NEXT_STEP))
}
