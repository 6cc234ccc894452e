//! Halts a world that makes no progress in simulated time or outgrows its memory (`docs/reference/limits.md`).
//!
//! The guard counts steps and bytes, never wall-clock time, so a run halts at the same step on every computer. It
//! changes nothing that a state machine can observe, so a run that does not halt keeps its hash.

use lab_common::sorted::SortedMap;
use lab_runtime::machine::Time;
use lab_storage::disk::MemDisk;
use thiserror::Error;

use super::World;
use crate::{
    program::Process,
    sim::{network::Item, node::Node},
};

/// The limit on simulator steps per simulated millisecond. A simulation that exceeds it by more than `BURST_STEPS` in
/// total is considered stuck, and halts. For comparison, 1,000 records per second need about five steps per
/// millisecond.
const STEPS_PER_MS: u64 = 500;
const BURST_STEPS: u64 = 20_000;
/// The number of bytes of network traffic that count as one extra step towards a caller's limit on simulator steps.
/// Simulating that much traffic takes about as long as one step.
const STEP_BYTES: u64 = 2048;
/// The simulation is halted if its logs and queued records use more than this much memory, in MiB. A simulation that
/// supports rewinding runs in a browser, so it uses the lower limit `MAX_TIMELINE_MIB` instead.
const MAX_MIB: u64 = 1024;
const MAX_TIMELINE_MIB: u64 = 512;
/// The maximum total number of files on all simulated disks, beyond which the simulation halts. A replica starts with
/// about four files, and each further segment adds about four.
const MAX_FILES: usize = 100_000;
/// The maximum number of partition replicas in the simulated cluster, including those of topics created during the run.
/// The simulation halts if the cluster exceeds it.
const MAX_REPLICAS: usize = 20_000;
/// The number of simulator steps between checks of the cluster's replica count against its limit. It is small because
/// one request can create thousands of replicas.
const COUNT_STEPS: u64 = 32;
/// The maximum total size in bytes of the network frames kept for inspection. Above this size, all kept frames are
/// dropped. A replay of the run can rebuild them.
const MAX_KEPT_FRAME_BYTES: usize = 64 << 20;
/// The estimated memory in bytes of one queued input, frame or record, without its payload. Used to check the
/// simulation's memory limit.
const ITEM_BYTES: usize = 200;
/// The maximum number of simulator steps between measurements of memory use. Memory is measured sooner if
/// `MEASURE_BYTES` bytes have been sent.
const MEASURE_STEPS: u64 = 4096;
const MEASURE_BYTES: u64 = 8 << 20;
/// To save memory, identical files on the simulated disks are deduplicated each time that the disks have grown by this
/// many bytes in total.
const SHARE_BYTES: u64 = 64 << 20;

/// Describes when and why a simulation was stopped permanently, for example because it exceeded a memory or step limit.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("the simulation stopped at {} ms: {why}", at.as_ms())]
pub struct Halt {
    pub at: Time,
    pub why: String,
}

#[derive(Clone, Default)]
pub(super) struct Guard {
    pub halt: Option<Halt>,
    /// Whether snapshots of this simulation have been saved for rewinding. Snapshots keep deleted log segments in
    /// memory, so every byte ever produced then counts towards the memory limit.
    pub has_keyframes: bool,
    /// The accumulated number of simulator steps above the allowed rate. Each step adds one, and each simulated
    /// millisecond subtracts [`STEPS_PER_MS`], down to zero. The simulation halts when this passes `BURST_STEPS`.
    excess_steps: u64,
    counted_ms: u64,
    /// The metadata log offset at which the number of replicas was last checked against its limit. The check is skipped
    /// while the offset is unchanged.
    counted_offset: i64,
    unmeasured_steps: u64,
    unmeasured_bytes: u64,
    /// The total size in bytes of all requests and responses sent on the simulated network so far.
    sent_bytes: u64,
    /// The total bytes of all Produce requests so far, used to estimate the logs' memory use. Current log sizes are not
    /// enough, because the snapshots kept for rewinding still hold deleted segments.
    produced_bytes: u64,
    /// The lowest total size of the simulated disks since identical files were last deduplicated. They are deduplicated
    /// again once the disks have grown by `SHARE_BYTES` from this size.
    shared_at_bytes: u64,
}

impl Guard {
    pub(crate) fn count_frame(&mut self, frame: &[u8], is_request: bool) {
        self.unmeasured_bytes += frame.len() as u64;
        self.sent_bytes += frame.len() as u64;
        // A request begins with its API key, and Produce is key 0.
        if is_request && frame.starts_with(&[0, 0]) {
            self.produced_bytes += frame.len() as u64;
        }
    }
}

impl World {
    /// Returns why this world halted, if it exceeded a limit. A halted world takes no more steps and rejects actions.
    pub fn halted(&self) -> Option<&Halt> {
        self.guard.halt.as_ref()
    }

    /// Runs one simulator step, and returns its cost for step budgets: 1, plus 1 for every `STEP_BYTES` bytes that it
    /// sent on the network.
    pub(in crate::sim) fn weighed_step(&mut self) -> usize {
        let before = self.guard.sent_bytes;
        self.step();
        1 + ((self.guard.sent_bytes - before) / STEP_BYTES) as usize
    }

    pub(super) fn halt(&mut self, why: String) {
        self.guard.halt.get_or_insert(Halt { at: self.now, why });
    }

    /// Counts the simulator step that was just taken, and halts the simulation if simulated time has stopped advancing.
    /// A step that `cannot_loop` is not held against it. Also periodically checks the limits on memory, files and
    /// replicas.
    pub(super) fn guard_step(&mut self, cannot_loop: bool) {
        let (guard, ms) = (&mut self.guard, self.now.as_ms());
        let allowed = (ms - guard.counted_ms).saturating_mul(STEPS_PER_MS);
        (guard.excess_steps, guard.counted_ms) =
            (guard.excess_steps.saturating_sub(allowed) + u64::from(!cannot_loop), ms);
        guard.unmeasured_steps += 1;
        if guard.excess_steps > BURST_STEPS {
            self.halt(format!(
                "simulated time makes no progress, with more than {STEPS_PER_MS} steps per millisecond; \
                 raise latency, or a wait or interval that is set to 0"
            ));
        } else if guard.unmeasured_steps >= MEASURE_STEPS || guard.unmeasured_bytes >= MEASURE_BYTES {
            (guard.unmeasured_steps, guard.unmeasured_bytes) = (0, 0);
            self.guard_memory();
        } else if guard.unmeasured_steps.is_multiple_of(COUNT_STEPS) {
            self.guard_replicas();
        }
    }

    fn guard_replicas(&mut self) {
        let images = self.nodes.iter().filter_map(|node| match &node.process {
            Some(Process::Controller(controller)) => Some(controller.image()),
            _ => None,
        });
        let Some(image) = images.max_by_key(|image| image.offset()) else { return };
        if std::mem::replace(&mut self.guard.counted_offset, image.offset()) == image.offset() {
            return;
        }
        let partitions = image.topics().flat_map(|topic| topic.partitions.values());
        if partitions.map(|partition| partition.replicas.len()).sum::<usize>() > MAX_REPLICAS {
            self.halt(format!("the cluster has more than {MAX_REPLICAS} replicas; create fewer partitions"));
        }
    }

    fn guard_memory(&mut self) {
        if self.frames.iter().map(|(_, frame)| frame.len()).sum::<usize>() > MAX_KEPT_FRAME_BYTES {
            self.frames = self.frames.forgotten();
        }
        let on_disks: u64 = self.nodes.iter().map(|node| node.disk.used()).sum();
        self.guard.shared_at_bytes = self.guard.shared_at_bytes.min(on_disks);
        if on_disks >= self.guard.shared_at_bytes + SHARE_BYTES {
            MemDisk::share(self.nodes.iter_mut().map(|node| &mut node.disk));
            self.guard.shared_at_bytes = on_disks;
        }
        let logs = if on_disks < SHARE_BYTES { on_disks } else { self.distinct_disk_bytes() };
        let logs = logs + self.remote.bytes();
        let (logs, max_mib) = match self.guard.has_keyframes {
            true => (logs.max(self.guard.produced_bytes), MAX_TIMELINE_MIB),
            false => (logs, MAX_MIB),
        };
        let queued = self.in_flight_bytes() + self.nodes.iter().map(queued_bytes).sum::<u64>();
        if logs + queued > max_mib << 20 {
            self.halt(format!(
                "logs and queued records take more than {max_mib} MiB; lower the load or simulate a shorter time"
            ));
        } else if self.nodes.iter().map(|node| node.disk.files().count()).sum::<usize>() > MAX_FILES {
            self.halt(format!("the disks hold more than {MAX_FILES} files; use fewer partitions or larger segments"));
        } else if self.remote.objects().len() > MAX_FILES {
            self.halt(format!("remote storage holds more than {MAX_FILES} objects; use larger segments"));
        }
    }

    /// Returns the total size of the files on all simulated disks. A path that exists on several disks, as with
    /// replicas, counts once at its largest size.
    fn distinct_disk_bytes(&self) -> u64 {
        let mut longest: SortedMap<&str, u64> = SortedMap::new();
        for (path, len) in self.nodes.iter().flat_map(|node| node.disk.files()) {
            let known = longest.entry(path).or_default();
            *known = len.max(*known);
        }
        longest.values().sum()
    }

    fn in_flight_bytes(&self) -> u64 {
        let items = self.net.conns.values().flat_map(|conn| &conn.flows).flat_map(|flow| &flow.queue);
        let payload = |item: &Item| if let Item::Frame { bytes, .. } = item { bytes.len() } else { 0 };
        items.map(|queued| (ITEM_BYTES + payload(&queued.item)) as u64).sum()
    }
}

/// Estimates the bytes of memory that `node` holds outside its disk: inputs queued while it is paused, a producer's
/// buffered records, and its recording for replay.
fn queued_bytes(node: &Node) -> u64 {
    let producer = match &node.process {
        Some(Process::Producer(producer)) => Some(&**producer),
        Some(Process::Application(application)) => Some(application.producer()),
        _ => None,
    };
    let buffered = producer.map_or(0, |producer| producer.buffered_bytes() + producer.waiting() as usize * ITEM_BYTES);
    let recorded = node.recorder.as_ref().map_or(0, |recorder| recorder.sink().len());
    (node.parked.len() * ITEM_BYTES + buffered + recorded) as u64
}
