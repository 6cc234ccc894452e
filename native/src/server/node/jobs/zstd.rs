//! Decompresses with libzstd, through buffers of the same sizes as Kafka's (`ZstdCompression.wrapForInput`).
//!
//! What libzstd accepts depends on those sizes, and a batch that Java cannot read would block its consumers.

use std::{
    cell::Cell,
    io::{self, BufReader, ErrorKind, Read},
};

use bytes::{Buf, Bytes};
use zstd_safe::{DCtx, InBuffer, OutBuffer, ResetDirective};

/// The largest context that a thread keeps. A high level or a large window needs hundreds of megabytes.
pub(super) const CONTEXT_BYTES_MAX: usize = 8 << 20;
/// The bytes that Kafka requests at a time (`ZstdCompression.decompressionOutputSize`). libzstd checks less if a whole
/// frame fits in them.
const OUTPUT_BYTES: usize = 16 << 10;
/// The bit in a frame's header descriptor that is set if the window is as large as the content (RFC 8878, 3.1.1.1.1.2).
const SINGLE_SEGMENT: u8 = 0x20;

// Creating a context costs more than a small batch does.
thread_local! {
    static IDLE: Cell<Option<(Window, DCtx<'static>)>> = const { Cell::new(None) };
}

/// Returns a reader of the frames in `compressed`.
pub(super) fn reader(compressed: Bytes) -> impl Read + Send + Sync {
    // Kafka creates a context for each batch. A used one keeps its buffer, so after a frame with a larger window it would
    // accept matches that reach beyond this frame's window.
    let window = Window::of_only_frame(&compressed);
    let context = match IDLE.take() {
        Some((last, context)) if Some(last) == window => context,
        Some(_) | None => DCtx::create(),
    };

    let stream = Stream {
        context: Some(context),
        window,
        piece: Bytes::new(),
        rest: compressed,
        needs_input: true,
        may_end: true,
    };
    // A read of at least this size bypasses the buffer.
    BufReader::with_capacity(OUTPUT_BYTES, stream)
}

/// How far back a frame's matches may reach.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Window {
    WholeContent,
    /// The frame's `Window_Descriptor`.
    Limited(u8),
}

impl Window {
    /// Returns `None` unless `compressed` is exactly one frame.
    fn of_only_frame(compressed: &[u8]) -> Option<Self> {
        if zstd_safe::find_frame_compressed_size(compressed) != Ok(compressed.len()) {
            return None;
        }
        let &[descriptor, window] = compressed.get(4..)?.first_chunk()?;
        Some(if descriptor & SINGLE_SEGMENT == 0 { Self::Limited(window) } else { Self::WholeContent })
    }
}

struct Stream {
    /// `None` only while the stream is dropped.
    context: Option<DCtx<'static>>,
    window: Option<Window>,
    /// The unread part of the current piece of input. zstd-jni passes its input to libzstd in such pieces.
    piece: Bytes,
    rest: Bytes,
    needs_input: bool,
    /// Whether a frame has ended in the current piece. zstd-jni then overlooks a truncated frame after it.
    may_end: bool,
}

impl Read for Stream {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let context = self.context.as_mut().expect("the stream has its context");
        let len = buf.len().min(OUTPUT_BYTES);
        let mut output = OutBuffer::around(&mut buf[..len]);

        while output.pos() < len {
            if self.needs_input {
                if self.rest.is_empty() {
                    let is_cut = !self.may_end && output.pos() == 0;
                    return if is_cut { Err(invalid("the frame is cut short")) } else { Ok(output.pos()) };
                }
                self.piece = self.rest.split_to(DCtx::in_size().min(self.rest.len()));
                self.may_end = false;
            }

            let mut input = InBuffer::around(&self.piece);
            let result = context.decompress_stream(&mut output, &mut input);
            let is_frame_end = result.map_err(|code| invalid(zstd_safe::get_error_name(code)))? == 0;
            self.piece.advance(input.pos());
            self.may_end |= is_frame_end;

            // A full output may have left more in the context.
            self.needs_input = if is_frame_end { self.piece.is_empty() } else { output.pos() < len };
            if is_frame_end && output.pos() > 0 {
                break;
            }
        }
        Ok(output.pos())
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        let (Some(window), Some(mut context)) = (self.window, self.context.take()) else { return };
        let is_reset = context.reset(ResetDirective::SessionOnly).is_ok();
        if is_reset && context.sizeof() <= CONTEXT_BYTES_MAX {
            IDLE.set(Some((window, context)));
        }
    }
}

fn invalid(why: &'static str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}
