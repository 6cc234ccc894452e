//! Writes a recording while a state machine runs.

use bytes::Bytes;
use lab_runtime::machine::{Ctx, Input, Machine};

use super::{
    file::{self, Entry, Header},
    watch::{Watch, WatchedDisk},
};

/// The destination to which a recording's bytes are written, such as a file. Once a write returns, its bytes must
/// survive a crash of the recorded process.
pub trait Sink {
    fn write(&mut self, bytes: &[u8]);
}

impl Sink for Vec<u8> {
    fn write(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }
}

/// Records a state machine's run so that it can be replayed. It forwards each input to the state machine, and writes
/// the input and its outcome to the sink `S`.
#[derive(Clone, Debug)]
pub struct Recorder<S = Vec<u8>> {
    sink: S,
    watch: Watch,
}

impl<S: Sink> Recorder<S> {
    /// Creates a recorder, and writes `header` and the process's initial files to `sink`. The argument `files` gives
    /// each file on the disk as (path, content), sorted by path.
    pub fn new(mut sink: S, header: &Header, files: impl IntoIterator<Item = (String, Bytes)>) -> Self {
        sink.write(&file::begin(header));
        let mut recorder = Self { sink, watch: Watch::of(header) };
        for (path, content) in files {
            recorder.write(&Entry::File { path, content });
        }
        recorder
    }

    /// Runs `start`, which creates the state machine, and records that as the first step of the recording. Returns the
    /// result of `start`.
    pub fn start<R>(&mut self, ctx: &mut Ctx<'_>, start: impl FnOnce(&mut Ctx<'_>) -> R) -> R {
        self.step(ctx, None, start)
    }

    /// Passes one input to `machine`. The input is recorded first, so that the recording shows the cause of a crash.
    pub fn handle(&mut self, machine: &mut impl Machine, ctx: &mut Ctx<'_>, input: Input) {
        let now = ctx.now;
        self.write(&Entry::Told { now, input: Some(&input) });
        self.watched(ctx, |ctx| machine.handle(ctx, input));
    }

    fn step<R>(&mut self, ctx: &mut Ctx<'_>, input: Option<&Input>, run: impl FnOnce(&mut Ctx<'_>) -> R) -> R {
        let now = ctx.now;
        self.write(&Entry::Told { now, input });
        self.watched(ctx, run)
    }

    fn watched<R>(&mut self, ctx: &mut Ctx<'_>, run: impl FnOnce(&mut Ctx<'_>) -> R) -> R {
        let written = ctx.out.written().len();
        let mut disk = WatchedDisk { disk: &mut *ctx.disk, watch: &mut self.watch };
        let result = run(&mut Ctx { now: ctx.now, disk: &mut disk, out: &mut *ctx.out });
        let (errors, hash) = self.watch.end_step(ctx.disk, &ctx.out.written()[written..]);
        let times = self.watch.take_times();
        if !times.is_empty() {
            self.write(&Entry::FileTimes(times));
        }
        self.write(&Entry::Did { errors, hash: hash.to_le_bytes() });
        result
    }

    /// Writes the recording's final entry, which says that the process exited cleanly.
    pub fn end(&mut self) {
        self.write(&Entry::End);
    }

    pub(crate) fn sink(&self) -> &S {
        &self.sink
    }

    pub(crate) fn into_sink(self) -> S {
        self.sink
    }

    fn write(&mut self, entry: &Entry<&Input>) {
        let mut bytes = Vec::new();
        file::write(entry, &mut bytes);
        self.sink.write(&bytes);
    }
}
