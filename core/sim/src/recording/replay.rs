//! Replays a recording.

use bytes::Bytes;
use lab_common::{id::Token, sorted::SortedMap};
use lab_runtime::{
    job::Job,
    machine::{Ctx, Input, Machine, Now, Outbox, Output, Time},
};
use lab_storage::disk::{DiskError, MemDisk};

use super::{
    ReplayError,
    file::{Entry, Header, Reader, VERSION, is_recording},
    legacy,
    watch::{Watch, WatchedDisk},
};
use crate::program::Process;

/// A recording of one process's inputs, opened for replay. Only its header has been parsed, and cloning it is cheap.
#[derive(Clone, Debug)]
pub struct Recording {
    pub header: Header,
    entries: Reader,
}

/// The summary of a successful replay, in which every input produced the same outputs and disk changes as in the
/// recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// The hash of all outputs and disk changes that the program produced during the replay.
    pub hash: u64,
    /// The number of inputs replayed, not counting the process start.
    pub inputs: u64,
    /// The number of outputs that the program produced, such as sent frames and disk sync requests. Trace events are
    /// not counted.
    pub outputs: u64,
    /// The recorded time at which the last replayed input arrived.
    pub at: Time,
    /// Whether the recording ends with a clean exit. If not, the recorded process was killed or is still running.
    pub ended: bool,
}

impl Recording {
    /// Whether `bytes` starts with the text that identifies a recording file. The rest of the file is not validated.
    pub fn recognizes(bytes: &[u8]) -> bool {
        is_recording(bytes)
    }

    /// Opens a recording by parsing its header. The entries are parsed later, during the replay.
    pub fn open(bytes: impl Into<Bytes>) -> Result<Self, ReplayError> {
        let (header, entries) = Reader::open(bytes.into())?;
        Ok(Self { header, entries })
    }

    /// Returns the number of inputs in the recording, not counting the process start. Decodes every entry without
    /// replaying it, and fails if an entry is corrupt.
    pub fn count_inputs(&self) -> Result<u64, ReplayError> {
        let (mut entries, mut inputs) = (self.entries.clone(), 0);
        while let Some(entry) = entries.next()? {
            inputs += u64::from(matches!(entry, Entry::Told { input: Some(_), .. }));
        }
        Ok(inputs)
    }

    #[cfg(test)]
    pub(crate) fn last_input(&self) -> Option<Input> {
        let mut entries = self.entries.clone();
        let entries = std::iter::from_fn(|| entries.next().unwrap());
        entries.filter_map(|entry| if let Entry::Told { input, .. } = entry { input } else { None }).last()
    }

    /// Runs the recorded program again on an in-memory disk, with the recorded files, inputs and disk errors. Fails at
    /// the first input whose outputs or disk changes differ from the recording.
    pub fn replay(&self) -> Result<Replayed, ReplayError> {
        let mut entries = self.entries.clone();
        let mut files = Vec::new();
        let first = loop {
            match entries.next()? {
                Some(Entry::File { path, content }) => files.push((path, content)),
                other => break other,
            }
        };
        let out = Outbox::resume(self.header.program.node(), self.header.numbering).with_release(self.header.release);
        let mut replay = Replay {
            header: &self.header,
            disk: MemDisk::with_files(files),
            out,
            watch: Watch::for_replay_of(&self.header),
            process: None,
            jobs: SortedMap::new(),
            done: Replayed { hash: 0, inputs: 0, outputs: 0, at: Time::ZERO, ended: false },
        };
        let mut entry = first;
        while let Some(recorded) = entry {
            let damaged = |what: &str| ReplayError::Damaged { at: entries.at(), what: what.into() };
            let (now, input) = match recorded {
                Entry::Told { now, input } if input.is_some() == replay.process.is_some() => (now, input),
                Entry::End if replay.process.is_some() => {
                    replay.done.ended = true;
                    break;
                }
                _ => return Err(damaged("an entry is out of order")),
            };
            if now.mono < replay.done.at {
                return Err(damaged("its time goes backwards"));
            }
            let (times, outcome) = match entries.next()? {
                Some(Entry::FileTimes(times)) => (times, entries.next()?),
                outcome => (Vec::new(), outcome),
            };
            replay.watch.plan_times(times);
            let did = match outcome {
                Some(Entry::Did { errors, hash }) => Some((errors, u64::from_le_bytes(hash))),
                None => None,
                Some(_) => return Err(ReplayError::Damaged { at: entries.at(), what: "an outcome is missing".into() }),
            };
            replay.step(now, input, did)?;
            entry = entries.next()?;
        }
        Ok(replay.done)
    }
}

struct Replay<'a> {
    header: &'a Header,
    disk: MemDisk,
    out: Outbox,
    watch: Watch,
    process: Option<Process>,
    /// The unfinished background jobs, by operation ID, kept so that a job can be rerun if its recorded result cannot
    /// be decoded. Empty unless a different version of Kafka Lab made the recording.
    jobs: SortedMap<Token, Job>,
    done: Replayed,
}

impl Replay<'_> {
    /// Replays one `input`, or the process start if it is `None`. Fails if the outcome differs from the recorded one in
    /// `did`: the disk errors, and a hash of the outputs and disk changes.
    ///
    /// `did` is `None` if the process died on this input. The input then runs only to reproduce the crash, and is not
    /// compared or counted.
    fn step(
        &mut self,
        now: Now,
        input: Option<Input>,
        did: Option<(Vec<(u32, DiskError)>, u64)>,
    ) -> Result<(), ReplayError> {
        let name = input.as_ref().map_or_else(|| "input 0 (the start)".into(), |input| self.name(input, now));
        let input = input.map(|input| self.with_job_result(input));
        let started = input.is_none();
        self.watch.plan(did.as_ref().map_or_else(Vec::new, |(errors, _)| errors.clone()));
        self.out.begin(None);
        let mut disk = WatchedDisk { disk: &mut self.disk, watch: &mut self.watch };
        let mut ctx = Ctx { now, disk: &mut disk, out: &mut self.out };
        match (&mut self.process, input) {
            (Some(process), Some(input)) => process.handle(&mut ctx, input),
            _ => match self.header.program.clone().start(&mut ctx) {
                Ok(process) => self.process = Some(process),
                // Another version makes other disk calls, so a recorded error can hit the wrong one. The hashes below
                // then report the difference.
                Err(_) if self.header.made_by != VERSION && did.is_some() => {}
                Err(error) => return Err(ReplayError::NotStarted { why: error.to_string() }),
            },
        }
        let (errors, replayed) = self.watch.end_step(&mut self.disk, self.out.written());
        for output in self.out.drain() {
            if let Output::Job { token, job } = output
                && self.header.made_by != VERSION
            {
                self.jobs.insert(token, job);
            }
        }
        if let Some(process) = &mut self.process {
            // Drivers collect the results of clients after each input.
            drop(process.take_results());
        }
        let Some((recorded_errors, recorded)) = did else { return Ok(()) };
        if recorded != replayed || recorded_errors != errors || self.process.is_none() {
            let made_by = self.header.made_by.clone();
            let inputs = self.done.inputs;
            return Err(ReplayError::Differs { input: name, inputs, at: now.mono, recorded, replayed, made_by });
        }
        self.done.hash = replayed;
        self.done.outputs = self.watch.outputs;
        self.done.inputs += u64::from(!started);
        self.done.at = now.mono;
        Ok(())
    }

    fn with_job_result(&mut self, input: Input) -> Input {
        let Input::JobDone { token, result } = input else { return input };
        let job = self.jobs.remove(&token).filter(|_| result == legacy::UNKNOWN_RESULT);
        Input::JobDone { token, result: job.map_or(result, |job| job.run()) }
    }

    /// Returns a description of the next input for an error message: its number in the recording, its kind and its
    /// time, as in `input 7 (a command, at 250 ms)`.
    fn name(&self, input: &Input, now: Now) -> String {
        let what = match input {
            Input::Wake => "a wake".into(),
            Input::Opened { conn, .. } | Input::Accepted { conn, .. } => {
                format!("the opening of connection {}", conn.0)
            }
            Input::Frame { conn, bytes, .. } => format!("a frame of {} bytes on connection {}", bytes.len(), conn.0),
            Input::Writable { conn } => format!("a writable event on connection {}", conn.0),
            Input::Closed { conn } => format!("the end of connection {}", conn.0),
            Input::Synced { .. } => "a sync completion".into(),
            Input::JobDone { .. } => "the result of a job".into(),
            Input::RemoteDone { .. } => "a response of remote storage".into(),
            Input::Loaded { .. } => "the end of a read".into(),
            Input::Shutdown => "the request to stop".into(),
            Input::Command(_) => "a command".into(),
        };
        format!("input {} ({what}, at {} ms)", self.done.inputs + 1, now.mono.as_ms())
    }
}
