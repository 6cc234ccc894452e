//! Runs one state machine in isolation: its disk is in memory, its outputs are performed immediately, and the test
//! plays all its peers.

use bytes::{Bytes, BytesMut};
use lab_common::id::ConnId;
use lab_runtime::machine::{Ctx, Input, Machine, Now, Outbox, Output, Part, Time};
use lab_server::node::StartError;
use lab_sim::program::{Process, Program};
use lab_storage::disk::{Disk, MemDisk};

pub(super) struct IsolatedMachine {
    process: Process,
    disk: MemDisk,
    out: Outbox,
    now: Now,
    /// The requests that the state machine under test has sent and that await a response, each with its connection.
    pub requests: Vec<(ConnId, Bytes)>,
}

impl IsolatedMachine {
    pub(super) fn start(program: Program, mut disk: MemDisk) -> Result<Self, StartError> {
        let mut out = Outbox::new(program.node(), 0, false);
        let now = Now { mono: Time::from_ms(1), wall_ms: 1_700_000_000_000 };
        let process = program.start(&mut Ctx { now, disk: &mut disk, out: &mut out })?;
        let mut lone = Self { process, disk, out, now, requests: Vec::new() };
        lone.perform();
        Ok(lone)
    }

    pub(super) fn input(&mut self, input: Input) {
        self.handle(input);
        self.perform();
    }

    /// Fires the machine's next timer, if it has one.
    pub(super) fn wake(&mut self) {
        let Some(at) = self.process.deadline() else { return };
        let later = at.max(self.now.mono);
        self.now.wall_ms += later.ms_since(self.now.mono) as i64;
        self.now.mono = later;
        self.input(Input::Wake);
    }

    fn handle(&mut self, input: Input) {
        self.out.begin(None);
        self.process.handle(&mut Ctx { now: self.now, disk: &mut self.disk, out: &mut self.out }, input);
    }

    /// Performs the outputs of the state machine, such as disk syncs and background jobs, and feeds their results back
    /// to it until it emits no more. Requests that it sends are stored in `requests`.
    fn perform(&mut self) {
        while !self.out.is_empty() {
            let outputs: Vec<Output> = self.out.drain().collect();
            for output in outputs {
                match output {
                    Output::Sync { token, target } => {
                        let result = self.disk.sync(&target);
                        self.handle(Input::Synced { token, result });
                    }
                    Output::Job { token, job } => {
                        let result = job.run();
                        self.handle(Input::JobDone { token, result });
                    }
                    Output::Open { conn, .. } => {
                        let (peer, principal) = ("lone:1".into(), "User:ANONYMOUS".into());
                        self.handle(Input::Opened { conn, listener: None, peer, principal });
                    }
                    Output::Send { conn, parts, .. } if conn.is_outbound() => {
                        let frame = self.whole(&parts);
                        self.requests.push((conn, frame));
                    }
                    Output::Close { conn } => {
                        self.requests.retain(|(requested, _)| *requested != conn);
                        self.handle(Input::Closed { conn });
                    }
                    _ => {}
                }
            }
        }
    }

    fn whole(&self, parts: &[Part]) -> Bytes {
        let mut frame = BytesMut::new();
        for part in parts {
            match part {
                Part::Bytes(bytes) => frame.extend_from_slice(bytes),
                Part::File(slice) => {
                    let read = self.disk.read_at(slice.file, slice.position, slice.len as usize);
                    frame.extend_from_slice(&read.unwrap_or_default());
                }
            }
        }
        frame.freeze()
    }
}
