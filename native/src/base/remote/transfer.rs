//! Streams the bytes of an operation, and tracks its progress for the timeout.

use std::{
    fs::File,
    io::{self, Read},
    os::unix::fs::FileExt,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
};

use bytes::Bytes;

/// The content of an object that is being uploaded.
#[derive(Clone, Debug, Default)]
pub(crate) struct Upload(pub(crate) Vec<Piece>);

#[derive(Clone, Debug)]
pub(crate) enum Piece {
    Bytes(Bytes),
    /// A range of an open file, which stays readable if the file is deleted.
    File {
        file: Arc<File>,
        position: u64,
        len: u64,
    },
}

impl Upload {
    pub(super) fn len(&self) -> u64 {
        self.0.iter().map(Piece::len).sum()
    }

    /// Returns up to `len` bytes of the content from `start`.
    pub(super) fn slice(&self, mut start: u64, mut len: u64) -> Self {
        let mut pieces = Vec::new();
        for piece in &self.0 {
            let skipped = start.min(piece.len());
            let taken = len.min(piece.len() - skipped);
            pieces.push(match piece {
                Piece::Bytes(bytes) => Piece::Bytes(bytes.slice(skipped as usize..(skipped + taken) as usize)),
                Piece::File { file, position, .. } => {
                    Piece::File { file: Arc::clone(file), position: position + skipped, len: taken }
                }
            });
            start -= skipped;
            len -= taken;
        }
        Self(pieces)
    }

    /// Returns a reader of the whole content. It fails if a file ends early, so that no short object is stored.
    pub(super) fn reader(&self) -> impl Read {
        UploadReader { rest: &self.0, done: 0 }
    }
}

impl Piece {
    pub(super) fn len(&self) -> u64 {
        match self {
            Self::Bytes(bytes) => bytes.len() as u64,
            Self::File { len, .. } => *len,
        }
    }

    /// Fills `buffer` with the bytes from `offset` in this piece.
    pub(super) fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        match self {
            Self::Bytes(bytes) => (&bytes[offset as usize..]).read_exact(buffer),
            Self::File { file, position, .. } => file
                .read_exact_at(buffer, position + offset)
                .map_err(|error| io::Error::other(format!("cannot read the local file: {error}"))),
        }
    }
}

struct UploadReader<'a> {
    rest: &'a [Piece],
    /// The bytes already read from the first piece of `rest`.
    done: u64,
}

impl Read for UploadReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while let [piece, later @ ..] = self.rest {
            if self.done < piece.len() {
                let len = (piece.len() - self.done).min(buffer.len() as u64);
                piece.read_exact_at(&mut buffer[..len as usize], self.done)?;
                self.done += len;
                return Ok(len as usize);
            }
            (self.rest, self.done) = (later, 0);
        }
        Ok(0)
    }
}

/// A counter that an operation's thread advances, shared with the task that waits for it.
#[derive(Clone, Default)]
pub(super) struct Progress(Arc<Shared>);

#[derive(Default)]
struct Shared {
    steps: AtomicU64,
    is_cancelled: AtomicBool,
    parent: Option<Progress>,
}

/// Cancels an operation when it is dropped.
pub(super) struct Cancel(Progress);

impl Drop for Cancel {
    fn drop(&mut self) {
        self.0.0.is_cancelled.store(true, Relaxed);
    }
}

impl Progress {
    /// Returns the progress of a new operation, whose steps also count for `self`.
    pub(super) fn begin(&self) -> (Self, Cancel) {
        let progress = Self(Arc::new(Shared { parent: Some(self.clone()), ..Shared::default() }));
        (progress.clone(), Cancel(progress))
    }

    pub(super) fn steps(&self) -> u64 {
        self.0.steps.load(Relaxed)
    }

    /// Records progress. Fails if the caller has abandoned the operation.
    pub(super) fn advance(&self) -> io::Result<()> {
        self.0.steps.fetch_add(1, Relaxed);
        self.0.parent.iter().try_for_each(Self::advance)?;
        if self.0.is_cancelled.load(Relaxed) { Err(io::Error::other("the operation was cancelled")) } else { Ok(()) }
    }

    /// Returns a reader that counts a step for each read from `reader`.
    pub(super) fn track(&self, reader: impl Read) -> impl Read {
        Tracked(reader, self)
    }
}

struct Tracked<'a, R>(R, &'a Progress);

impl<R: Read> Read for Tracked<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.1.advance()?;
        self.0.read(buffer)
    }
}
