//! The driver for the browser: it runs a round against the simulator, in step with a JavaScript runtime.
//!
//! The runtime has no clock and no network. Each [`Step`] gives a run the time and what has arrived, and [`Stepped`]
//! returns what the run did. Bytes are base64.

use std::collections::VecDeque;

use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::{Buf, Bytes, BytesMut};
use lab_common::{hash::child_seed, id::NodeId, sorted::SortedMap, time::Time};
use lab_sim::sim::{Scenario, Session, World, broker_endpoint};
use serde::{Deserialize, Serialize};

use crate::{Challenge, Exit, Grader, Input, Output, Signal, report::RoundReport};

/// The Unix time at which the simulator's clock starts.
const WALL_MS: i64 = 1_767_225_600_000;
const EFFECT_URL: &str = "http://endpoint/effects";
/// The time that anything takes to reach the program, so that a loop of requests advances the clock.
const LATENCY_MS: u64 = 1;
const MAX_FRAME_BYTES: usize = 4 << 20;
/// The traffic in a round after which the program is stopped, because the session keeps all of it.
const MAX_FRAMES: usize = 20_000;
const MAX_BYTES: usize = 32 << 20;

#[derive(Clone, Debug)]
pub enum Next {
    /// Pass this to the runtime, and its reply to [`Simulation::stepped`].
    Step(Step),
    Kill(usize),
    Done,
}

#[derive(Clone, Debug, Serialize)]
pub struct Step {
    pub run: usize,
    pub now_ms: u64,
    pub wall_ms: i64,
    pub inputs: Vec<ToProgram>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ToProgram {
    Start { env: SortedMap<&'static str, String>, stdin: String, seed: u32 },
    Connected { socket: u64 },
    Data { socket: u64, bytes: String },
    Closed { socket: u64 },
    Response { request: u64, status: u16, body: String },
    Terminate {},
}

#[derive(Clone, Debug, Deserialize)]
pub struct Stepped {
    pub run: usize,
    /// When the run's next timer is due.
    pub deadline_ms: Option<f64>,
    pub outputs: Vec<FromProgram>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum FromProgram {
    Connect {
        socket: u64,
        host: String,
        port: u32,
    },
    Write {
        socket: u64,
        bytes: String,
    },
    Close {
        socket: u64,
    },
    Post {
        request: u64,
        url: String,
        body: String,
        /// The exact bytes of a body that is not UTF-8.
        #[serde(default)]
        body_base64: Option<String>,
        idempotency_key: Option<String>,
    },
    Print {
        text: String,
    },
    Exit {
        code: i32,
    },
    /// The runtime stopped an endless loop.
    Hang {},
}

#[derive(Default)]
struct Process {
    inbox: Vec<ToProgram>,
    /// When it next needs a step.
    due: Option<u64>,
    is_paused: bool,
    has_exited: bool,
}

struct Socket {
    run: usize,
    socket: u64,
    /// The bytes that do not make a whole frame yet.
    partial: BytesMut,
}

pub struct Simulation {
    world: World,
    scenario: String,
    grader: Grader,
    has_endpoint: bool,
    inputs: VecDeque<Input>,
    processes: Vec<Process>,
    sockets: SortedMap<u32, Socket>,
    /// The broker of each connection that is open in the world.
    wires: SortedMap<u32, NodeId>,
    /// The run and the runtime's number of each POST. The index is its ID.
    posts: Vec<(usize, u64)>,
    conns: u32,
    /// The requests, POSTs and connection attempts of the program, and their size.
    sent_frames: usize,
    sent_bytes: usize,
    killed: Vec<usize>,
    report: Option<RoundReport>,
}

impl Simulation {
    pub fn new(challenge: &Challenge, round: usize, seed: u64) -> Self {
        let grader = Grader::new(challenge, round, seed, WALL_MS);
        let mut cluster = grader.cluster();
        // The short delay of real clusters avoids a bug of kafka-python, which does not run here.
        cluster.configs.insert("group.initial.rebalance.delay.ms".into(), "0".into());
        let copies = cluster.brokers.min(3);
        let mut scenario = format!("controllers=1\nbrokers={}\n", cluster.brokers);
        // As on one machine, a transaction's markers are then written before the program begins the next.
        scenario.push_str("latency=0.05\njitter=0\nfsync=0.1\n");
        let replication = ["offsets.topic.replication.factor", "transaction.state.log.replication.factor"];
        scenario.extend(replication.map(|key| format!("{key}={copies}\n")));
        scenario.push_str(&format!("transaction.state.log.min.isr={}\n", copies.min(2)));
        // The consumer protocol's settings are left out, because KafkaJS has only the classic protocol.
        let configs = cluster.configs.iter().filter(|(key, _)| !key.starts_with("group.consumer."));
        scenario.extend(configs.map(|(key, value)| format!("{key}={value}\n")));
        Self {
            world: World::new(Scenario::parse(&scenario).expect("the grader's scenario is valid"), seed),
            scenario,
            grader,
            has_endpoint: challenge.has_endpoint(),
            inputs: [Input::Wake].into(),
            processes: Vec::new(),
            sockets: SortedMap::new(),
            wires: SortedMap::new(),
            posts: Vec::new(),
            conns: 0,
            sent_frames: 0,
            sent_bytes: 0,
            killed: Vec::new(),
            report: None,
        }
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.world.now().as_ms()
    }

    /// Runs the cluster and the grader until the runtime has something to do.
    pub fn advance(&mut self) -> Next {
        loop {
            self.settle();
            let now = self.now_ms();
            if let Some(run) = self.killed.pop() {
                return Next::Kill(run);
            } else if self.report.is_some() {
                return Next::Done;
            }
            let due = |process: &Process| process.due.filter(|_| !process.is_paused && !process.has_exited);
            if let Some(run) = self.processes.iter().position(|process| due(process).is_some_and(|due| due <= now)) {
                self.processes[run].due = None;
                let inputs = std::mem::take(&mut self.processes[run].inbox);
                return Next::Step(Step { run, now_ms: now, wall_ms: WALL_MS + now as i64, inputs });
            }
            let timer = self.processes.iter().filter_map(due).chain(self.grader.deadline()).min();
            let timer = Time::from_ms(timer.unwrap_or(now + 1000).max(now + 1));
            self.world.run_until(self.world.next_at().map_or(timer, |next| next.min(timer)));
            if self.grader.deadline().is_some_and(|deadline| deadline <= self.now_ms()) {
                self.inputs.push_back(Input::Wake);
            }
        }
    }

    /// Passes inputs to the grader until neither it nor the brokers have anything more to say at this instant.
    fn settle(&mut self) {
        while self.report.is_none() {
            for (conn, frame) in self.world.take_wire_responses() {
                self.inputs
                    .push_back(frame.map_or(Input::BrokerClosed { conn }, |frame| Input::Response { conn, frame }));
            }
            let Some(input) = self.inputs.pop_front() else { return };
            self.grader.handle(self.now_ms(), input).into_iter().for_each(|output| self.perform(output));
            self.report = self.grader.take_report();
        }
    }

    fn perform(&mut self, output: Output) {
        match output {
            Output::Start { run, instance, stdin } => self.start(run, instance, &stdin),
            Output::Signal { run, signal: Signal::Kill } => self.end(run, Exit::Signal(9)),
            Output::Signal { run, signal: Signal::Terminate } => self.send(run, ToProgram::Terminate {}),
            Output::Signal { run, signal } => self.processes[run].is_paused = signal == Signal::Pause,
            Output::Forward { conn, broker, frame } => match self.world.send_on_wire(conn, broker, &frame) {
                Ok(()) => _ = self.wires.insert(conn, broker),
                Err(_) => self.inputs.push_back(Input::BrokerClosed { conn }),
            },
            Output::Respond { conn, frame, .. } => {
                if let Some(&Socket { run, socket, .. }) = self.sockets.get(&conn) {
                    let bytes = STANDARD.encode([&(frame.len() as u32).to_be_bytes()[..], &frame].concat());
                    self.send(run, ToProgram::Data { socket, bytes });
                }
            }
            Output::Close { conn } => {
                // The broker may have closed it already.
                if let Some(broker) = self.wires.remove(&conn) {
                    let _ = self.world.send_on_wire(conn, broker, &[]);
                }
                if let Some(Socket { run, socket, .. }) = self.sockets.remove(&conn) {
                    self.send(run, ToProgram::Closed { socket });
                }
            }
            Output::Reply { id, status } => {
                let (run, request) = self.posts[id as usize];
                self.send(run, ToProgram::Response { request, status, body: String::new() });
            }
            Output::Act(action) => {
                let result = self.world.act(&action);
                self.inputs.push_back(Input::Acted(result));
            }
            Output::Check { .. } => self.inputs.push_back(Input::Checked(Err("the browser has no shell".into()))),
            // The browser has no registry, so the round ends at its first schema.
            Output::RegistryOutage(_) => {}
            Output::Register { .. } => {
                self.inputs.push_back(Input::Registered(Err("the browser has no Schema Registry".into())));
            }
        }
    }

    fn start(&mut self, run: usize, instance: u32, stdin: &[u8]) {
        let brokers: Vec<String> =
            self.world.scenario().brokers.iter().map(|id| broker_endpoint(*id).to_string()).collect();
        let mut env = SortedMap::from([
            ("KAFKA_BOOTSTRAP_SERVERS", brokers.join(",")),
            ("KAFKA_LAB_INSTANCE", instance.to_string()),
        ]);
        env.extend(self.has_endpoint.then(|| ("KAFKA_LAB_EFFECT_URL", EFFECT_URL.into())));
        self.processes.push(Process::default());
        let seed = child_seed(self.world.seed(), run as u64) as u32;
        self.send(run, ToProgram::Start { env, stdin: String::from_utf8_lossy(stdin).into(), seed });
    }

    fn send(&mut self, run: usize, input: ToProgram) {
        let arrival = self.now_ms() + LATENCY_MS;
        let process = &mut self.processes[run];
        process.inbox.push(input);
        process.due = Some(process.due.map_or(arrival, |due| due.min(arrival)));
    }

    fn end(&mut self, run: usize, exit: Exit) {
        if !self.processes[run].has_exited {
            self.processes[run].has_exited = true;
            self.killed.push(run);
            let closed = self.sockets.take_if(|_, socket| socket.run == run);
            self.inputs.extend(closed.into_iter().map(|(conn, _)| Input::Disconnected { conn }));
            self.inputs.push_back(Input::Exited { run, exit });
        }
    }

    /// Takes the runtime's reply to a [`Step`].
    pub fn stepped(&mut self, Stepped { run, deadline_ms, outputs }: Stepped) {
        let soonest = self.now_ms() + 1;
        let Some(process) = self.processes.get_mut(run) else { return };
        process.due = deadline_ms.map(|ms| (ms.ceil() as u64).max(soonest));
        for output in outputs {
            if self.processes[run].has_exited {
                return;
            }
            self.receive(run, output);
            if self.sent_frames > MAX_FRAMES || self.sent_bytes > MAX_BYTES {
                let text = format!("The program sent more than {MAX_FRAMES} requests or {} MiB.\n", MAX_BYTES >> 20);
                self.inputs.push_back(Input::Printed { run, text: text.into() });
                self.end(run, Exit::Hung);
            }
        }
    }

    fn receive(&mut self, run: usize, output: FromProgram) {
        let find =
            |socket| self.sockets.iter().find(|(_, it)| (it.run, it.socket) == (run, socket)).map(|(conn, _)| *conn);
        match output {
            FromProgram::Connect { socket, host, port } => self.connect(run, socket, &format!("{host}:{port}")),
            FromProgram::Write { socket, bytes } => {
                if let Some(conn) = find(socket) {
                    self.write(conn, &STANDARD.decode(&bytes).unwrap_or_default());
                }
            }
            FromProgram::Close { socket } => {
                if let Some(conn) = find(socket) {
                    self.sockets.remove(&conn);
                    self.inputs.push_back(Input::Disconnected { conn });
                }
            }
            FromProgram::Post { request, url, body, body_base64, idempotency_key } if url.starts_with(EFFECT_URL) => {
                let exact = body_base64.and_then(|text| STANDARD.decode(text).ok());
                let body = exact.unwrap_or_else(|| body.into_bytes());
                self.sent_frames += 1;
                self.sent_bytes += body.len();
                self.inputs.push_back(Input::Post {
                    id: self.posts.len() as u64,
                    run,
                    body: body.into(),
                    idempotency_key,
                });
                self.posts.push((run, request));
            }
            FromProgram::Post { request, .. } => {
                self.send(run, ToProgram::Response { request, status: 404, body: String::new() })
            }
            FromProgram::Print { text } => self.inputs.push_back(Input::Printed { run, text: text.into() }),
            FromProgram::Exit { code } => self.end(run, Exit::Status(code)),
            FromProgram::Hang {} => self.end(run, Exit::Hung),
        }
    }

    fn connect(&mut self, run: usize, socket: u64, address: &str) {
        self.sent_frames += 1;
        let brokers = &self.world.scenario().brokers;
        let Some(&broker) = brokers.iter().find(|id| broker_endpoint(**id).to_string() == address) else {
            return self.send(run, ToProgram::Closed { socket });
        };
        self.conns += 1;
        self.sockets.insert(self.conns, Socket { run, socket, partial: BytesMut::new() });
        self.inputs.push_back(Input::Connected { conn: self.conns, run, broker });
        self.send(run, ToProgram::Connected { socket });
    }

    fn write(&mut self, conn: u32, bytes: &[u8]) {
        let Some(Socket { partial, .. }) = self.sockets.get_mut(&conn) else { return };
        self.sent_bytes += bytes.len();
        partial.extend_from_slice(bytes);
        while let Some(len) = partial.first_chunk().map(|prefix| u32::from_be_bytes(*prefix) as usize) {
            if len > MAX_FRAME_BYTES {
                return self.inputs.push_back(Input::BrokerClosed { conn });
            } else if partial.len() < 4 + len {
                return;
            }
            partial.advance(4);
            self.sent_frames += 1;
            let frame: Bytes = partial.split_to(len).freeze();
            self.inputs.push_back(Input::Request { conn, frame });
        }
    }

    /// Returns the round's report, and the session that replays its cluster. Call it after [`Next::Done`].
    pub fn finish(self) -> (RoundReport, Session) {
        let seed = self.world.seed();
        let actions = self.world.actions().to_vec();
        let cursor = self.world.now();
        (self.report.unwrap_or_default(), Session { scenario: self.scenario, seed, actions, cursor })
    }
}
