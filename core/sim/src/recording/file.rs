//! Writes and reads the recording file that `docs/reference/files.md` describes. Reading never allocates more than the
//! file's size.

use bytes::{Buf, Bytes};
use lab_protocol::release::Release;
use lab_runtime::machine::{Input, Now, Numbering, Outbox};
use lab_storage::disk::DiskError;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{ReplayError, legacy};
use crate::program::Program;

/// The text at the start of every recording file. The format version follows it on the same line.
const MAGIC: &str = "kafka-lab recording ";
const FORMAT_VERSION: &str = "1";
/// The version of this build of Kafka Lab. It is written to the header of each new recording.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The size in bytes of the prefix before each entry of a recording: its length and its CRC-32C checksum, both
/// little-endian.
const PREFIX: usize = 8;

/// The header of a recording file, which says which program was recorded and by which version of Kafka Lab. It is
/// stored as JSON so that people can read it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Header {
    /// The version of Kafka Lab that made the recording.
    pub made_by: String,
    pub program: Program,
    /// The node's id counters when the process started, so that a replay allocates the same ids for events,
    /// connections, disk syncs and background jobs. They may be nonzero, because a simulated node keeps counting across
    /// restarts.
    pub numbering: Numbering,
    /// The release of Apache Kafka that the program followed. Recordings that name none followed 4.3.
    #[serde(default = "first_release")]
    pub release: Release,
    /// Whether the program's logs marked their unflushed segments, which those of 0.4.0 and earlier did not.
    #[serde(default)]
    pub marks_segments: bool,
    /// Whether the program ran with `Disk::has_safeguards`, which those of 0.5.0 and earlier did not. While it is
    /// recorded, this value takes the place of its disk's.
    #[serde(default)]
    pub has_safeguards: bool,
    /// Whether those safeguards included `Disk::repairs_logs`, which those of 0.6.0 did not.
    #[serde(default)]
    pub repairs_logs: bool,
    /// Whether the program ran with `Disk::reads_index_pages`, which those of 0.6.0 and earlier did not.
    #[serde(default)]
    pub reads_index_pages: bool,
}

fn first_release() -> Release {
    Release::Kafka4_3
}

impl Header {
    /// Creates the header for recording `program`, which is about to start. It saves the ID counters from `out`, so
    /// that a replay gives events, connections and asynchronous operations the same IDs.
    pub fn new(program: Program, out: &Outbox) -> Self {
        Self {
            made_by: VERSION.into(),
            program,
            numbering: out.numbering(),
            release: out.release(),
            marks_segments: true,
            has_safeguards: false,
            repairs_logs: true,
            reads_index_pages: true,
        }
    }
}

/// One entry in a recording file, such as an input or its outcome. The type parameter `I` is [`Input`] when a recording
/// is read, and a reference to an input when a recording is written.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Entry<I> {
    /// A file that was on the disk when the recorded process started. These entries precede all others in the
    /// recording.
    File { path: String, content: Bytes },
    /// An input to the recorded state machine, and the time at which the input arrived. The entry is written before the
    /// state machine handles the input. If `input` is `None`, the entry marks the start of the process.
    Told { now: Now, input: Option<I> },
    /// The outcome of handling the input in the preceding entry. `errors` lists the disk calls that failed, each with
    /// its index among the disk calls made for that input. `hash` is a hash of all the program's outputs and disk
    /// changes so far.
    Did { errors: Vec<(u32, DiskError)>, hash: [u8; 8] },
    /// The process exited cleanly.
    End,
    /// The file modification times that the state machine read while handling one input, in the order read. This entry
    /// precedes that input's `Did` entry.
    FileTimes(Vec<Option<i64>>),
}

/// Returns the first bytes of a recording file: the line that identifies the file format, followed by the encoded
/// `header`.
pub(super) fn begin(header: &Header) -> Vec<u8> {
    let mut out = format!("{MAGIC}{FORMAT_VERSION}\n").into_bytes();
    frame(&serde_json::to_vec(header).expect("plain data"), &mut out);
    out
}

pub(super) fn write(entry: &Entry<&Input>, out: &mut Vec<u8>) {
    frame(&postcard::to_vec(entry).expect("plain data"), out);
}

fn frame(payload: &[u8], out: &mut Vec<u8>) {
    let len = u32::try_from(payload.len()).expect("an entry is far below 4 GB");
    out.extend(len.to_le_bytes());
    out.extend(crc32c::crc32c(payload).to_le_bytes());
    out.extend(payload);
}

/// Whether `bytes` starts with the text that identifies a recording file. The format version is not checked.
pub(super) fn is_recording(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC.as_bytes())
}

/// A decoder that reads the entries of a recording one at a time.
#[derive(Clone, Debug)]
pub(super) struct Reader {
    rest: Bytes,
    /// The position of the next unread byte in the recording file, used to report where it is corrupt.
    at: u64,
    /// The version of Kafka Lab that made the recording, which determines how its entries are decoded.
    made_by: String,
}

impl Reader {
    /// Parses the magic line and the header. Returns the header and a reader positioned at the first entry.
    pub(super) fn open(bytes: Bytes) -> Result<(Header, Self), ReplayError> {
        let claim = bytes.strip_prefix(MAGIC.as_bytes()).ok_or(ReplayError::NotARecording)?;
        let form = claim.iter().take(20).take_while(|&&byte| byte != b'\n').copied().collect::<Vec<u8>>();
        if form != FORMAT_VERSION.as_bytes() {
            return Err(ReplayError::OtherForm { found: String::from_utf8_lossy(&form).into_owned() });
        }
        let begins = (MAGIC.len() + FORMAT_VERSION.len() + 1).min(bytes.len());
        let mut reader = Self { rest: bytes.slice(begins..), at: begins as u64, made_by: String::new() };
        let unreadable = |what: String| ReplayError::NoHeader { what };
        let payload = reader.payload().map_err(|error| unreadable(error.to_string()))?;
        let payload = payload.ok_or_else(|| unreadable("the recording ends too early".into()))?;
        let header: Header = serde_json::from_slice(&payload).map_err(|error| unreadable(error.to_string()))?;
        reader.made_by.clone_from(&header.made_by);
        Ok((header, reader))
    }

    /// Returns the next entry, or `None` at the end of the file. A partly written last entry counts as the end.
    pub(super) fn next(&mut self) -> Result<Option<Entry<Input>>, ReplayError> {
        let at = self.at;
        let Some(payload) = self.payload()? else { return Ok(None) };
        let entry = match self.made_by.as_str() {
            VERSION => decode(&payload),
            legacy::FIRST_RELEASE => legacy::decode(&payload).map_or_else(|| decode(&payload), Ok),
            _ => decode(&payload).or_else(|what| legacy::decode(&payload).ok_or(what)),
        };
        entry.map(Some).map_err(|what| ReplayError::Damaged { at, what })
    }

    fn payload(&mut self) -> Result<Option<Bytes>, ReplayError> {
        let word = |i: usize| self.rest.get(i..i + 4).map(|b| u32::from_le_bytes(b.try_into().expect("four bytes")));
        let (Some(len), Some(crc)) = (word(0), word(4)) else { return Ok(None) };
        let len = len as usize;
        if self.rest.len() - PREFIX < len {
            return Ok(None);
        }
        let payload = self.rest.slice(PREFIX..PREFIX + len);
        if crc32c::crc32c(&payload) != crc {
            return Err(ReplayError::Damaged { at: self.at, what: "an entry's checksum does not match".into() });
        }
        self.rest.advance(PREFIX + len);
        self.at += (PREFIX + len) as u64;
        Ok(Some(payload))
    }

    pub(super) fn at(&self) -> u64 {
        self.at
    }
}

fn decode<T: DeserializeOwned>(payload: &[u8]) -> Result<T, String> {
    match postcard::take_from_bytes(payload) {
        Ok((entry, [])) => Ok(entry),
        Ok((_, rest)) => Err(format!("an entry is followed by {} unexpected bytes", rest.len())),
        Err(error) => Err(format!("an entry cannot be read: {error}")),
    }
}
