//! File contents, stored as copy-on-write chunks.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

/// The size in bytes of the chunks in which a simulated file is stored. A sync or snapshot clones the file, and the
/// clones share all full chunks. A later write therefore copies only the last, partial chunk.
const CHUNK: usize = 4 << 10;

/// The bytes of one file on the in-memory disk. They are stored as fixed-size chunks, which clones of the file share,
/// followed by a shorter tail.
#[derive(Clone, Debug, Default)]
pub(super) struct Content {
    chunks: Arc<Vec<Bytes>>,
    tail: Arc<BytesMut>,
}

impl Content {
    pub(super) fn len(&self) -> usize {
        self.chunks.len() * CHUNK + self.tail.len()
    }

    pub(super) fn append(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let tail = Arc::make_mut(&mut self.tail);
            let take = bytes.len().min(CHUNK - tail.len());
            tail.extend_from_slice(&bytes[..take]);
            bytes = &bytes[take..];
            if tail.len() == CHUNK {
                // Copy the bytes, because the tail grows by doubling and may have twice the capacity needed.
                let full = Bytes::copy_from_slice(tail);
                tail.clear();
                Arc::make_mut(&mut self.chunks).push(full);
            }
        }
    }

    pub(super) fn read(&self, position: usize, len: usize) -> Bytes {
        let end = self.len().min(position.saturating_add(len));
        if position >= end {
            return Bytes::new();
        }
        let chunk = position / CHUNK;
        if chunk < self.chunks.len() && (end - 1) / CHUNK == chunk {
            return self.chunks[chunk].slice(position - chunk * CHUNK..end - chunk * CHUNK);
        }
        let mut out = BytesMut::with_capacity(end - position);
        let mut at = position;
        while at < end {
            let chunk = at / CHUNK;
            let bytes: &[u8] = self.chunks.get(chunk).map_or(&self.tail[..], |c| &c[..]);
            let to = bytes.len().min(end - chunk * CHUNK);
            out.extend_from_slice(&bytes[at - chunk * CHUNK..to]);
            at = chunk * CHUNK + to;
        }
        out.freeze()
    }

    /// Saves memory by pointing this file's chunks at the identical chunks of `other`; the content does not change.
    /// Works backwards from the end, and stops at the first chunk that differs or is already shared.
    pub(super) fn share(&mut self, other: &Self) {
        for at in (0..self.chunks.len().min(other.chunks.len())).rev() {
            let own = &self.chunks[at];
            let others = &other.chunks[at];
            if own.as_ptr() == others.as_ptr() || own != others {
                return;
            }
            Arc::make_mut(&mut self.chunks)[at] = others.clone();
        }
    }

    pub(super) fn truncate(&mut self, len: usize) {
        if len >= self.len() {
            return;
        }
        let whole = len / CHUNK;
        if whole < self.chunks.len() {
            let tail = BytesMut::from(&self.chunks[whole][..len - whole * CHUNK]);
            Arc::make_mut(&mut self.chunks).truncate(whole);
            self.tail = Arc::new(tail);
        } else {
            Arc::make_mut(&mut self.tail).truncate(len - whole * CHUNK);
        }
    }
}
