//! The least CPU time that storing records can take: their bytes are read from a loopback socket and written to a file.

use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    thread,
};

use anyhow::{Result, ensure};

use crate::usage::thread_cpu_seconds;

/// The size of a record with a 100-byte value and no key, with its share of the header of a 16 KiB batch.
const RECORD_BYTES: u64 = 110;
/// The maximum size of a read or a write.
const BUFFER_BYTES: usize = 256 << 10;

/// Moves the bytes of `records`, and returns the receiving thread's CPU seconds per million records. The file is in the
/// temporary directory, like the clusters' logs, and is not synced.
pub(super) fn cpu_seconds_per_million(records: u64) -> Result<f64> {
    let bytes = records * RECORD_BYTES;
    let mut file = tempfile::tempfile()?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let outbound = TcpStream::connect(listener.local_addr()?)?;
    let (mut inbound, _) = listener.accept()?;
    let sender = thread::spawn(move || send(outbound, bytes));
    let mut buffer = vec![0; BUFFER_BYTES];
    let before = thread_cpu_seconds()?;
    // `io::copy` may use `splice`, which is not open to a broker, because it must see the bytes to validate them.
    loop {
        let len = inbound.read(&mut buffer)?;
        if len == 0 {
            break;
        }
        file.write_all(&buffer[..len])?;
    }
    let seconds = thread_cpu_seconds()? - before;
    sender.join().expect("the sender does not panic")?;
    let written = file.metadata()?.len();
    ensure!(written == bytes, "the floor's file has {written} of {bytes} bytes");
    Ok(seconds / (records as f64 / 1e6))
}

fn send(mut socket: TcpStream, mut bytes: u64) -> Result<()> {
    let buffer = vec![b'a'; BUFFER_BYTES];
    while bytes > 0 {
        let len = bytes.min(BUFFER_BYTES as u64);
        socket.write_all(&buffer[..len as usize])?;
        bytes -= len;
    }
    Ok(())
}
