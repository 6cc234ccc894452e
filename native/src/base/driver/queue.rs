//! The unsent frames of one connection, and the system calls that send them.
//!
//! A file slice stays a reference until the socket has space for it, and its file is held only during a system call.
//! A waiting response therefore costs neither memory for its records nor descriptors.

use std::{
    cell::RefCell,
    collections::VecDeque,
    fs::File,
    io::{self, ErrorKind, IoSlice},
    sync::Arc,
};

use bytes::{Buf, Bytes};
use lab_runtime::machine::Part;
use lab_storage::disk::FileSlice;
use tokio::{io::Interest, net::TcpStream, time::Instant};

use super::{
    files::{Files, report},
    tls::{self, Session},
};
use crate::base::disk::{Lease, page_cache};

/// The longest file slice that is copied to a plaintext socket. Up to this length, one write for several slices and
/// their headers costs less than a `sendfile` for each.
const COPY_MAX: u32 = 64 << 10;
/// The most bytes that are copied for one write to a plaintext socket.
const STAGE_MAX: usize = 512 << 10;
/// The most bytes in one `sendfile`. They are looked up in the page cache first, even if the socket then takes fewer.
#[cfg(target_os = "linux")]
const SEND_FILE_MAX: usize = 1 << 20;
/// The most bytes that a worker reads for a connection at a time. They stay in memory while the peer does not read.
const COLD_READ_MAX: u32 = 128 << 10;
/// The maximum number of buffers per vectored write.
const PIECES: usize = 32;

thread_local! {
    /// Holds copied bytes during one write. Those that the socket does not take are copied again later.
    static STAGE: RefCell<Vec<u8>> = RefCell::new(vec![0; STAGE_MAX]);
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    pieces: VecDeque<Piece>,
    /// The number of queued bytes that are in memory, as opposed to files.
    in_memory: usize,
    /// The slices that `sendfile` has taken since the queue was last empty. The socket refers to their pages, so a
    /// truncation can still change what the peer receives.
    lent: Vec<FileSlice>,
    /// The leases of the files that were queued since the queue was last empty.
    leases: Vec<Lease>,
}

/// The state of the first piece in a queue.
pub(super) enum Front {
    Empty,
    NotBefore(Instant),
    /// A worker must read these bytes for [`Queue::supply`].
    Cold(FileSlice),
    Writable,
}

#[derive(Debug)]
enum Piece {
    /// The 4-byte length prefix of a frame, and how many of those four bytes have been written to the socket.
    Length([u8; 4], u8),
    Bytes(Bytes),
    File(FileSlice, Route),
    /// A marker that holds back the output queued after it until this time, to simulate a slow network link.
    NotBefore(Instant),
}

/// The way in which the next bytes of a file slice reach the socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Route {
    ZeroCopy,
    Copy,
    /// The page cache lacks them. The rest of the slice is then copied, because `sendfile` would wait for the device.
    Worker,
}

impl Queue {
    pub(super) fn is_empty(&self) -> bool {
        self.pieces.is_empty()
    }

    pub(super) fn in_memory(&self) -> usize {
        self.in_memory
    }

    pub(super) fn push_delay(&mut self, until: Instant) {
        self.pieces.push_back(Piece::NotBefore(until));
    }

    pub(super) fn push_frame(&mut self, files: &impl Files, len: usize, parts: Vec<Part>) {
        let len = i32::try_from(len).expect("frames are smaller than 2 GiB");
        self.pieces.push_back(Piece::Length(len.to_be_bytes(), 0));

        for part in parts.into_iter().filter(|part| !part.is_empty()) {
            match part {
                Part::Bytes(bytes) => {
                    self.in_memory += bytes.len();
                    self.pieces.push_back(Piece::Bytes(bytes));
                }
                Part::File(slice) => {
                    let route = if slice.len > COPY_MAX { Route::ZeroCopy } else { Route::Copy };
                    self.pieces.push_back(Piece::File(slice, route));
                    self.leases.push(files.lease(slice.file));
                }
            }
        }
    }

    /// Removes a delay that has passed, and describes the first piece.
    pub(super) fn front(&mut self) -> Front {
        match self.pieces.front() {
            None => Front::Empty,
            Some(Piece::NotBefore(at)) if *at > Instant::now() => Front::NotBefore(*at),
            Some(Piece::NotBefore(_)) => {
                self.pieces.pop_front();
                self.front()
            }
            Some(Piece::File(slice, Route::Worker)) => {
                Front::Cold(FileSlice { len: slice.len.min(COLD_READ_MAX), ..*slice })
            }
            Some(_) => Front::Writable,
        }
    }

    /// Replaces the range of [`Front::Cold`] with its `bytes`. Fails if the file has changed during the read.
    pub(super) fn supply(&mut self, files: &impl Files, bytes: Bytes) -> io::Result<()> {
        let Some(Piece::File(slice, route)) = self.pieces.front_mut() else {
            unreachable!("a cold slice stays at the front");
        };
        check(files, slice)?;
        *route = Route::Copy;

        self.advance(bytes.len());
        self.in_memory += bytes.len();
        self.pieces.push_front(Piece::Bytes(bytes));
        Ok(())
    }

    /// Fails if the socket may hold bytes that have changed. The frame must then stay incomplete.
    pub(super) fn check_lent(&self, files: &impl Files) -> io::Result<()> {
        self.lent.iter().try_for_each(|slice| check(files, slice))
    }

    /// Writes once from a front that is [`Front::Writable`]. Returns the number of bytes, which is 0 if the front has
    /// turned out to be cold.
    pub(super) fn write(
        &mut self,
        files: &impl Files,
        stream: &TcpStream,
        tls: Option<&mut Session>,
    ) -> io::Result<usize> {
        let has_files = self.pieces.iter().take(PIECES).any(|piece| matches!(piece, Piece::File(..)));
        let written = match tls {
            None if !has_files => self.write_memory(|slices| stream.try_write_vectored(slices)),
            Some(tls) if !has_files => self.write_memory(|slices| tls.encrypt(slices)),
            // `try_io` reads no file while the socket is known to be full.
            None => stream.try_io(Interest::WRITABLE, || self.write_plaintext(files, stream)),
            // Encryption rules out zero copy, as it does in Kafka.
            Some(tls) => self.write_copy(files, tls::CHUNK, false, |bytes, _| tls.encrypt(&[IoSlice::new(bytes)])),
        }?;
        if written == 0 && !matches!(self.pieces.front(), Some(Piece::File(_, Route::Worker))) {
            return Err(ErrorKind::WriteZero.into());
        }

        self.advance(written);
        if self.pieces.is_empty() {
            self.lent.clear();
            self.leases.clear();
        }
        Ok(written)
    }

    fn write_memory(&self, write: impl FnOnce(&[IoSlice<'_>]) -> io::Result<usize>) -> io::Result<usize> {
        let mut slices = [IoSlice::new(&[]); PIECES];
        let mut count = 0;
        for bytes in self.pieces.iter().take(PIECES).map_while(Piece::memory) {
            slices[count] = IoSlice::new(bytes);
            count += 1;
        }
        write(&slices[..count])
    }

    #[cfg(target_os = "linux")]
    fn write_plaintext(&mut self, files: &impl Files, stream: &TcpStream) -> io::Result<usize> {
        use rustix::net::{SendFlags, send};

        if let Some(sent) = self.send_file(files, stream)? {
            return Ok(sent);
        }
        self.write_copy(files, STAGE_MAX, true, |bytes, precedes_zero_copy| {
            // A header shares a packet with its records, because each packet wakes the peer.
            let more = if precedes_zero_copy { SendFlags::MORE } else { SendFlags::empty() };
            Ok(send(stream, bytes, SendFlags::NOSIGNAL | more)?)
        })
    }

    /// Sends from the front with `sendfile`, and returns the number of bytes. Returns `None` if the front takes another
    /// route.
    #[cfg(target_os = "linux")]
    fn send_file(&mut self, files: &impl Files, stream: &TcpStream) -> io::Result<Option<usize>> {
        use rustix::io::Errno;

        let Some(Piece::File(slice, route @ Route::ZeroCopy)) = self.pieces.front_mut() else { return Ok(None) };
        let file = pin(files, slice)?;
        let mut position = slice.position;
        let len = SEND_FILE_MAX.min(slice.len as usize);
        if !page_cache::holds(&file, position, len) {
            *route = Route::Worker;
            return Ok(None);
        }

        match rustix::fs::sendfile(stream, &file, Some(&mut position), len) {
            Ok(sent @ 1..) => {
                if self.lent.last().is_none_or(|last| last.file != slice.file) {
                    self.lent.push(*slice);
                }
                Ok(Some(sent))
            }
            Err(error @ (Errno::AGAIN | Errno::INTR)) => Err(error.into()),
            // Some file systems reject `sendfile`, and a copy then succeeds, as in Java's `FileChannel.transferTo`.
            // After any other failure, the copy's read and write show whether the file or the socket is at fault.
            Ok(0) | Err(_) => {
                *route = Route::Copy;
                Ok(None)
            }
        }
    }

    #[cfg(not(target_os = "linux"))]
    fn write_plaintext(&mut self, files: &impl Files, stream: &TcpStream) -> io::Result<usize> {
        self.write_copy(files, STAGE_MAX, false, |bytes, _| Ok(rustix::io::write(stream, bytes)?))
    }

    /// Copies up to `max_len` bytes from the front, as far as they are cached. Passes them to `write`, with whether a
    /// slice follows that was left for `sendfile`.
    fn write_copy(
        &mut self,
        files: &impl Files,
        max_len: usize,
        has_zero_copy: bool,
        write: impl FnOnce(&[u8], bool) -> io::Result<usize>,
    ) -> io::Result<usize> {
        STAGE.with_borrow_mut(|stage| {
            let mut len = 0;
            for piece in &mut self.pieces {
                if has_zero_copy && matches!(piece, Piece::File(_, Route::ZeroCopy)) {
                    return write(&stage[..len], true);
                }
                let copied = piece.copy_to(files, &mut stage[len..max_len])?;
                len += copied;
                if copied == 0 || copied < piece.len() || len == max_len {
                    break;
                }
            }
            if len == 0 { Ok(0) } else { write(&stage[..len], false) }
        })
    }

    /// Removes the first `len` bytes.
    fn advance(&mut self, mut len: usize) {
        while len > 0 {
            let piece = self.pieces.front_mut().expect("only what was queued is written");
            let step = len.min(piece.len());
            match piece {
                Piece::Length(_, done) => *done += step as u8,
                Piece::Bytes(bytes) => {
                    bytes.advance(step);
                    self.in_memory -= step;
                }
                Piece::File(slice, _) => {
                    slice.position += step as u64;
                    slice.len -= step as u32;
                }
                Piece::NotBefore(_) => unreachable!("a marker holds no bytes"),
            }

            len -= step;
            if piece.len() == 0 {
                self.pieces.pop_front();
            }
        }
    }
}

impl Piece {
    fn len(&self) -> usize {
        match self {
            Self::File(slice, _) => slice.len as usize,
            _ => self.memory().map_or(0, <[u8]>::len),
        }
    }

    fn memory(&self) -> Option<&[u8]> {
        match self {
            Self::Length(bytes, done) => Some(&bytes[usize::from(*done)..]),
            Self::Bytes(bytes) => Some(bytes),
            Self::File(..) | Self::NotBefore(_) => None,
        }
    }

    /// Copies the first bytes to `buffer` without waiting for the device, and returns their number.
    fn copy_to(&mut self, files: &impl Files, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.len().min(buffer.len());
        let buffer = &mut buffer[..len];
        match self {
            Self::File(_, Route::Worker) => Ok(0),
            Self::File(slice, route) => match page_cache::read(&*pin(files, slice)?, buffer, slice.position) {
                Ok(0) => Err(report(files, slice, ErrorKind::UnexpectedEof.into())),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    *route = Route::Worker;
                    Ok(0)
                }
                Err(error) if error.kind() != ErrorKind::Interrupted => Err(report(files, slice, error)),
                read => read,
            },
            _ => {
                buffer.copy_from_slice(&self.memory().unwrap_or_default()[..len]);
                Ok(len)
            }
        }
    }
}

pub(super) fn pin(files: &impl Files, slice: &FileSlice) -> io::Result<Arc<File>> {
    check(files, slice)?;
    files.pin(slice).ok_or_else(|| report(files, slice, io::Error::other("it cannot be reopened")))
}

fn check(files: &impl Files, slice: &FileSlice) -> io::Result<()> {
    if !files.has_slice(slice) {
        return Err(io::Error::other("a file was truncated while it was being sent"));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
