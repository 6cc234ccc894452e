//! A controller with a SASL listener, on an in-memory disk. The user `alice` has the password [`PASSWORD`].

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::id::{ConnId, Endpoint, NodeId};
use lab_protocol::{
    config::{NodeConfig, Voter},
    security::{Mechanism, scram},
    wire::{api::Request, frame},
};
use lab_runtime::{
    machine::{Ctx, Input, Listener, Machine, Now, Outbox, Output, Part, Time},
    trace::{EventKind, SecurityEvent},
};
use lab_server::{controller::Controller, node};
use lab_storage::disk::MemDisk;

pub(super) const PASSWORD: &str = "alice-secret";
pub(super) const START_MS: i64 = 1_700_000_000_000;

/// Returns the configuration of the controller, with `settings` replacing the defaults of these tests.
pub(super) fn config(settings: &[(&str, &str)]) -> NodeConfig {
    let plain = Mechanism::Plain.login_module();
    let jaas = format!("{plain} required username=bob password=b user_bob=b user_alice=\"{PASSWORD}\";");
    let defaults = [
        ("controller.listener.names", "CONTROLLER"),
        ("listener.security.protocol.map", "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT"),
        ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"),
        ("sasl.mechanism.controller.protocol", "PLAIN"),
        ("listener.name.controller.plain.sasl.jaas.config", &jaas),
    ];
    NodeConfig {
        cluster_id: "sasl".into(),
        node_id: NodeId(101),
        voters: vec![Voter { id: NodeId(101), endpoint: Endpoint { host: "controller".into(), port: 9093 } }],
        properties: defaults.iter().chain(settings).map(|&(key, value)| (key.into(), value.into())).collect(),
        ..NodeConfig::default()
    }
}

#[derive(Clone)]
pub(super) struct Server {
    controller: Controller,
    disk: MemDisk,
    out: Outbox,
    pub now: Now,
    /// The latest connection, and what the server has done with it.
    pub conn: ConnId,
    pub responses: Vec<Bytes>,
    pub is_authenticated: bool,
    pub is_closed: bool,
    pub events: Vec<SecurityEvent>,
}

impl Server {
    /// Starts the controller, waits until it has committed the bootstrap credentials, and connects.
    pub(super) fn start(config: NodeConfig) -> Self {
        let (mut disk, mut out) = (MemDisk::new(), Outbox::new(config.node_id, 1, true));
        let credentials = [Mechanism::ScramSha256, Mechanism::ScramSha512]
            .map(|mechanism| scram::credential("alice", mechanism, PASSWORD, b"salt", 4096).unwrap());
        node::format_with_credentials(&mut disk, &config, &BTreeMap::new(), &credentials).unwrap();
        let now = Now { mono: Time::ZERO, wall_ms: START_MS };
        let controller = Controller::start(config, &mut Ctx { now, disk: &mut disk, out: &mut out }).unwrap();
        let (conn, responses, events) = (ConnId(0), Vec::new(), Vec::new());
        let mut server =
            Self { controller, disk, out, now, conn, responses, is_authenticated: false, is_closed: false, events };
        server.handle(Input::Wake);
        server.run_for(5000);
        server.connect();
        server
    }

    /// Replaces the connection with a new one.
    pub(super) fn connect(&mut self) {
        self.handle(Input::Closed { conn: self.conn });
        self.conn.0 += 1;
        (self.responses, self.events, self.is_authenticated, self.is_closed) = Default::default();
        let (peer, principal) = ("10.0.0.1:5".into(), "User:ANONYMOUS".into());
        self.handle(Input::Opened { conn: self.conn, listener: Some(Listener::Controller), peer, principal });
    }

    pub(super) fn receive(&mut self, bytes: impl Into<Bytes>) {
        self.handle(Input::Frame { conn: self.conn, bytes: bytes.into(), cause: None });
    }

    pub(super) fn run_for(&mut self, ms: u64) {
        let end = self.now.mono.plus_ms(ms);
        while self.now.mono < end {
            let mono = self.controller.deadline().map_or(end, |at| at.clamp(self.now.mono, end));
            self.now = Now { mono, wall_ms: START_MS + mono.as_ms() as i64 };
            self.handle(Input::Wake);
        }
    }

    /// Advances the clock by `ms` without running the timers on the way, and opens a connection if none has logged in.
    #[allow(dead_code, reason = "the input fuzzer shares this file")]
    pub(super) fn skip(&mut self, ms: u64) {
        self.now = Now { mono: self.now.mono.plus_ms(ms), wall_ms: self.now.wall_ms + ms as i64 };
        if !self.is_authenticated {
            self.connect();
        }
    }

    fn handle(&mut self, input: Input) {
        self.controller.handle(&mut Ctx { now: self.now, disk: &mut self.disk, out: &mut self.out }, input);
        for output in self.out.drain().collect::<Vec<_>>() {
            match output {
                Output::Sync { token, target } => {
                    let result = self.disk.sync(&target);
                    self.handle(Input::Synced { token, result });
                }
                Output::Send { parts, .. } => self.responses.push(concat(&parts)),
                Output::Close { .. } => self.is_closed = true,
                Output::Authenticated { .. } => self.is_authenticated = true,
                Output::Trace { kind, .. } => {
                    if let EventKind::Security(event) = *kind {
                        self.events.push(*event);
                    }
                }
                _ => {}
            }
        }
    }
}

pub(super) fn encode<R: Request>(version: i16, request: &R) -> Bytes {
    concat(&frame::request_parts(version, 7, "test", request))
}

pub(super) fn concat(parts: &[Part]) -> Bytes {
    let bytes = |part: &Part| match part {
        Part::Bytes(bytes) => bytes.to_vec(),
        Part::File(_) => panic!("these tests fetch no records"),
    };
    parts.iter().flat_map(bytes).collect()
}
