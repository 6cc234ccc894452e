//! A proxy that behaves like a learner's line. Chromium's own throttling delivers well below the rate that it is given.

use std::{
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Mutex,
    thread::{sleep, spawn},
    time::{Duration, Instant},
};

const ROUND_TRIP: Duration = Duration::from_millis(40);
/// The time for one byte at 20 Mbit/s.
const BYTE: Duration = Duration::from_nanos(400);

/// Forwards connections to `server` until the process ends, and returns the proxy's address.
pub(super) fn start(server: SocketAddr) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    spawn(move || listener.incoming().flatten().for_each(|browser| drop(spawn(move || connect(browser, server)))));
    Ok(address)
}

fn connect(browser: TcpStream, server: SocketAddr) -> io::Result<()> {
    // The time at which the line has delivered all earlier bytes. The connections share it.
    static FREE_AT: Mutex<Option<Instant>> = Mutex::new(None);
    sleep(ROUND_TRIP);
    let server = TcpStream::connect(server)?;
    let (from, to) = (browser.try_clone()?, server.try_clone()?);
    spawn(move || copy(from, to, |_| ROUND_TRIP));
    copy(server, browser, |bytes| {
        let (mut free_at, now) = (FREE_AT.lock().expect("no thread panics"), Instant::now());
        // A late wake-up of this thread must not lower the rate.
        let start = free_at.filter(|at| now < *at + Duration::from_millis(10)).unwrap_or(now);
        free_at.insert(start + BYTE * bytes).saturating_duration_since(now)
    })
}

fn copy(mut from: TcpStream, mut to: TcpStream, delay: impl Fn(u32) -> Duration) -> io::Result<()> {
    let mut buffer = [0; 16 << 10];
    to.set_nodelay(true)?;
    while let len @ 1.. = from.read(&mut buffer)? {
        sleep(delay(len as u32));
        to.write_all(&buffer[..len])?;
    }
    Ok(())
}
