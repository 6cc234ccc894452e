//! What crosses between the grader and its driver. A run is one process of the program, numbered from 0.

use bytes::Bytes;
use lab_common::id::NodeId;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::view::Action;

#[derive(Clone, Debug)]
pub enum Input {
    /// The time of [`Grader::deadline`](crate::Grader::deadline) has come.
    Wake,
    /// The program opened a connection to `broker`. The driver numbers connections from 1.
    Connected {
        conn: u32,
        run: usize,
        broker: NodeId,
    },
    /// A frame from the program, without its length prefix.
    Request {
        conn: u32,
        frame: Bytes,
    },
    /// The program closed a connection.
    Disconnected {
        conn: u32,
    },
    Response {
        conn: u32,
        frame: Bytes,
    },
    /// The broker closed a connection, or did not accept it.
    BrokerClosed {
        conn: u32,
    },
    /// A POST to the endpoint, which waits for an [`Output::Reply`].
    Post {
        id: u64,
        run: usize,
        body: Bytes,
        idempotency_key: Option<String>,
    },
    Printed {
        run: usize,
        text: Bytes,
    },
    /// The program is using the CPU, for example to compile itself.
    Busy {
        run: usize,
    },
    Exited {
        run: usize,
        exit: Exit,
    },
    /// An [`Output::Act`] has taken effect on every node, or was rejected.
    Acted(Result<(), String>),
    /// The schema ID for an [`Output::Register`], or the registry's error.
    Registered(Result<i32, String>),
    /// The standard output of an [`Output::Check`], or its error.
    Checked(Result<Bytes, String>),
    /// The registry is responding to a request of the program. `path` has no query.
    Lookup {
        run: usize,
        method: String,
        path: String,
        status: u16,
    },
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Status(i32),
    Signal(i32),
    /// The browser stopped an endless loop.
    Hung,
}

#[derive(Clone, Debug)]
pub enum Output {
    /// Start the program with `KAFKA_LAB_INSTANCE`, write `stdin` to it and close that.
    Start {
        run: usize,
        instance: u32,
        stdin: Bytes,
    },
    /// Signal the program's process group.
    Signal {
        run: usize,
        signal: Signal,
    },
    /// Send a request to `broker`. The first one opens the broker's side of `conn`.
    Forward {
        conn: u32,
        broker: NodeId,
        frame: Bytes,
    },
    /// Send a response to the program.
    Respond {
        conn: u32,
        api: ApiKey,
        version: i16,
        frame: Bytes,
    },
    /// Close both sides of a connection, after the frames that were sent on it.
    Close {
        conn: u32,
    },
    /// Respond to a POST. With the status [`NO_RESPONSE`], close its connection instead.
    Reply {
        id: u64,
        status: u16,
    },
    Act(Action),
    /// Register an Avro schema in the cluster's registry.
    Register {
        subject: String,
        schema: String,
    },
    /// Begin or end an outage, in which the registry responds to the program's requests with status 503.
    RegistryOutage(bool),
    /// Run the shell command that lists what the application's sink holds.
    Check {
        command: String,
    },
}

pub const NO_RESPONSE: u16 = 0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    Kill,
    Terminate,
    Pause,
    Resume,
}
