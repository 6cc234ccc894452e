//! Records a node's input. Without a recorder, the wrapper costs only a branch.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use lab_protocol::{
    config::table::{self, Kind, Scope},
    wire::api::ApiKey,
};
use lab_runtime::machine::{Ctx, Input, Machine, Outbox, Output, Time};
use lab_server::metadata::image::{ConfigResource, MetadataImage, ResourceType};
use lab_sim::{
    program::Program,
    recording::{Header, Recorder, Sink},
};
use lab_storage::disk::Disk;
use tracing::{error, info};

use super::{jobs::finish_small_job, machine::Viewed};
use crate::base::{
    disk::FileDisk,
    failure::{Failure, Outcome, While},
};

/// The maximum total size of a node's files when a recording starts. The recording includes all of them, and a replay
/// holds them in memory.
const FILES_MAX: usize = 256 << 20;

/// The file to which a node's inputs are recorded, for `kafka-lab replay`. Each entry is written immediately, so a
/// killed node loses none.
#[derive(Debug)]
pub(super) struct RecordingFile {
    file: File,
    path: PathBuf,
    /// Whether a write to the recording file has failed. If so, nothing more is written, because entries after a gap
    /// could not be replayed.
    broken: bool,
}

impl Sink for RecordingFile {
    fn write(&mut self, bytes: &[u8]) {
        if self.broken {
            return;
        }
        if let Err(error) = self.file.write_all(bytes) {
            self.broken = true;
            error!("the recording {} ends here: {error}", self.path.display());
        }
    }
}

#[derive(Debug)]
pub(super) struct Recording {
    recorder: Recorder<RecordingFile>,
    path: PathBuf,
}

/// Starts recording a broker's or controller's inputs for `kafka-lab replay`. The file is `path` or, if that exists,
/// `path.2`, `path.3` and so on.
///
/// The recording begins with a copy of the files on `disk`, so this fails if they are too large. `salt` is the number
/// that the node mixes into the IDs it generates.
pub(super) fn begin(path: &Path, program: Program, salt: u8, disk: &FileDisk) -> Outcome<Recording> {
    let files = disk.image().doing(|| format!("cannot read {}", disk.root().display()))?;
    let size: usize = files.iter().map(|(_, content)| content.len()).sum();
    if size > FILES_MAX {
        return Err(Failure::new(format!(
            "{} contains {} MB, but a recording includes all existing data and allows at most {} MB",
            disk.root().display(),
            size >> 20,
            FILES_MAX >> 20
        ))
        .next("Record a new cluster instead: `kafka-lab up --fresh --record`."));
    }
    let (file, path) = create(path).doing(|| format!("cannot write the recording {}", path.display()))?;
    info!("the {} is recorded in {}", program.name(), path.display());
    let header = Header::new(program.clone(), &Outbox::new(program.node(), salt, false));
    let header = Header { has_safeguards: disk.has_safeguards(), ..header };
    Ok(Recording {
        recorder: Recorder::new(RecordingFile { file, path: path.clone(), broken: false }, &header, files),
        path,
    })
}

fn create(path: &Path) -> io::Result<(File, PathBuf)> {
    for incarnation in 1.. {
        let mut numbered = path.as_os_str().to_owned();
        if incarnation > 1 {
            numbered.push(format!(".{incarnation}"));
        }
        // It holds the node's records and settings, wherever it is put.
        match File::options().write(true).create_new(true).mode(0o600).open(&numbered) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            file => return Ok((file?, numbered.into())),
        }
    }
    unreachable!("some file number is free")
}

/// Wraps a state machine and, if recording is enabled, records the machine's inputs for replay.
#[derive(Debug)]
pub(super) struct Recorded<M> {
    pub(super) machine: M,
    recording: Option<Recording>,
}

impl<M> Recorded<M> {
    /// Creates a state machine by calling the `start` closure, and wraps it so that it can be recorded. If a `recording`
    /// is given, the startup and all later inputs are recorded for replay.
    pub(super) fn start<E>(
        mut recording: Option<Recording>,
        ctx: &mut Ctx<'_>,
        start: impl FnOnce(&mut Ctx<'_>) -> Result<M, E>,
    ) -> Result<Self, E> {
        let machine = match &mut recording {
            None => start(ctx)?,
            Some(recording) => recording.recorder.start(ctx, start)?,
        };
        Ok(Self { machine, recording })
    }
}

impl<M: Viewed> Recorded<M> {
    fn step(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        let Some(Recording { recorder, path }) = &mut self.recording else { return self.machine.handle(ctx, input) };
        if is_secret_request(&input) {
            error!("the recording {} ends here, because the next request holds a password", path.display());
            recorder.end();
            self.recording = None;
            return self.machine.handle(ctx, input);
        }
        recorder.handle(&mut self.machine, ctx, input);
        // Replicated metadata reveals its secrets only when it is applied, which is after it was recorded.
        if holds_secrets(self.machine.metadata()) {
            let result = fs::remove_file(&path)
                .map_or_else(|error| format!("must be deleted ({error})"), |()| "is deleted".into());
            error!("the recording {} {result}, because the cluster's metadata holds passwords", path.display());
            self.recording = None;
        } else if ctx.out.written().contains(&Output::Exit) {
            recorder.end();
            self.recording = None;
        }
    }
}

impl<M: Viewed> Machine for Recorded<M> {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        self.step(ctx, input);
        while let Some(done) = finish_small_job(ctx.out) {
            ctx.out.begin(None);
            self.step(ctx, done);
        }
    }

    fn deadline(&self) -> Option<Time> {
        self.machine.deadline()
    }
}

/// Whether `input` is a request with a password, which a client can send even to a PLAINTEXT listener.
fn is_secret_request(input: &Input) -> bool {
    let Input::Frame { conn, bytes, .. } = input else { return false };
    let api_key = bytes.first_chunk().and_then(|code| ApiKey::from_code(i16::from_be_bytes(*code)));
    let mentions = |word: &str| bytes.windows(word.len()).any(|window| window == word.as_bytes());
    match api_key.filter(|_| !conn.is_outbound()) {
        Some(ApiKey::SaslAuthenticate | ApiKey::AlterUserScramCredentials) => true,
        Some(ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs | ApiKey::Envelope) => {
            table::keys(Scope::Broker).iter().any(|key| key.kind.is_sensitive() && mentions(key.name))
        }
        _ => false,
    }
}

fn holds_secrets(image: &MetadataImage) -> bool {
    let is_secret = |key: &str| table::broker_kind(key) == Kind::Password;
    let has_password = |name: &str| {
        let resource = ConfigResource { kind: ResourceType::Broker, name: name.into() };
        image.configs(&resource).any(|(key, _)| is_secret(key))
    };
    !image.scram_credentials().is_empty() || image.configured(ResourceType::Broker).any(has_password)
}
