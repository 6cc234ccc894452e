//! Hand-encoded requests for any broker, so that timings measure the broker rather than a client.

use std::{
    io::{Read, Write},
    net::TcpStream,
    time::Duration,
};

use anyhow::{Context, Result};

pub(crate) fn connect(address: &str) -> Result<TcpStream> {
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    Ok(stream)
}

/// Sends a request with a non-flexible header and returns the response body.
pub(crate) fn call(stream: &mut TcpStream, api_key: u8, version: u8, body: &[u8]) -> Result<Vec<u8>> {
    // Key, version, correlation id, client id "b".
    let header = [0, api_key, 0, version, 0, 0, 0, 1, 0, 1, b'b'];
    let len = u32::try_from(header.len() + body.len())?;
    stream.write_all(&[&len.to_be_bytes(), &header[..], body].concat())?;
    let mut len = [0; 4];
    stream.read_exact(&mut len)?;
    let mut bytes = Vec::new();
    stream.take(u32::from_be_bytes(len).into()).read_to_end(&mut bytes)?;
    Ok(bytes.get(4..).context("the response has no correlation id")?.to_vec())
}
