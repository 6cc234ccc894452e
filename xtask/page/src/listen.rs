//! Binds the address of `cargo xtask lab`, by the rules of `kafka-lab serve`, on which this crate must not depend.

use std::{
    io::{self, ErrorKind},
    net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs},
};

use anyhow::{Context, Result};

/// The ports to try without `--http`. They leave 8081 to the Schema Registry.
const DEFAULT_PORTS: [u16; 10] = [8080, 8082, 8083, 8084, 8085, 8086, 8087, 8088, 8089, 0];

/// Binds the `HOST:PORT` of `--http`, or else the first free default. The first socket has the address to announce.
pub(crate) fn listen(http: Option<&str>) -> Result<Vec<TcpListener>> {
    let Some(http) = http else { return first_free(&DEFAULT_PORTS) };
    anyhow::ensure!(http.contains(':'), "--http needs HOST:PORT, such as 127.0.0.1:8080, but got {http:?}");
    bind(http).with_context(|| format!("cannot listen on {http}; choose another address with --http HOST:PORT"))
}

fn first_free(ports: &[u16]) -> Result<Vec<TcpListener>> {
    for port in ports {
        if let Ok(sockets) = bind((Ipv4Addr::LOCALHOST, *port)) {
            return Ok(sockets);
        }
    }
    anyhow::bail!("cannot listen on 127.0.0.1; choose another address with --http HOST:PORT")
}

fn bind(address: impl ToSocketAddrs) -> io::Result<Vec<TcpListener>> {
    let address = address.to_socket_addrs()?.min_by_key(SocketAddr::is_ipv6).ok_or(ErrorKind::AddrNotAvailable)?;
    let main = TcpListener::bind(address)?;
    if address.ip() != Ipv4Addr::LOCALHOST && address.ip() != Ipv4Addr::UNSPECIFIED {
        return Ok(vec![main]);
    }

    // A client may take `localhost` to mean `::1`.
    match TcpListener::bind((Ipv6Addr::LOCALHOST, main.local_addr()?.port())) {
        Ok(second) => Ok(vec![main, second]),
        Err(error) if error.kind() == ErrorKind::AddrInUse => Err(error),
        Err(_) => Ok(vec![main]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_default_port_is_replaced_when_it_is_in_use() {
        let taken = listen(Some("127.0.0.1:0")).unwrap();
        let address = taken[0].local_addr().unwrap();
        assert!(listen(Some(&address.to_string())).is_err());

        let sockets = first_free(&[address.port(), 0]).unwrap();
        assert_ne!(sockets[0].local_addr().unwrap(), address);
        assert_eq!(sockets.len(), if TcpListener::bind("[::1]:0").is_ok() { 2 } else { 1 });
    }
}
