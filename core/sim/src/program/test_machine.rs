//! A state machine for testing the simulator itself. It pings its neighbor once a second and responds to pings.

use bytes::Bytes;
use lab_common::id::{ConnId, Endpoint, NodeId};
use lab_runtime::machine::{Ctx, Input, Machine, Output, Part, Time};

#[derive(Clone, Debug)]
pub struct Toy {
    id: NodeId,
    conn: Option<ConnId>,
    usable: bool,
    next_ms: u64,
    pub sent: i32,
    pub responses: Vec<i32>,
    pub closed: u32,
}

impl Toy {
    pub(crate) fn start(id: NodeId, ctx: &mut Ctx<'_>) -> Self {
        ctx.out.push(Output::Listen);
        Self { id, conn: None, usable: false, next_ms: ctx.ms() + 1000, sent: 0, responses: Vec::new(), closed: 0 }
    }

    /// Builds a ping. It is only the start of a BrokerHeartbeat v0 header, which is enough for the simulator to
    /// recognize a request.
    fn request(correlation_id: i32) -> Vec<Part> {
        let mut frame = vec![0, 63, 0, 0];
        frame.extend(correlation_id.to_be_bytes());
        vec![Part::Bytes(Bytes::from(frame))]
    }
}

impl Machine for Toy {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            Input::Wake if ctx.ms() >= self.next_ms => {
                self.next_ms += 1000;
                if let Some(conn) = self.conn.filter(|_| self.usable) {
                    self.sent += 1;
                    ctx.out.send(conn, Self::request(self.sent));
                } else if self.conn.is_none() {
                    let host = format!("broker-{}", self.id.0 % 2 + 1);
                    self.conn = Some(ctx.out.open(Endpoint { host, port: 9092 }));
                }
            }
            Input::Opened { conn, .. } => self.usable |= Some(conn) == self.conn,
            Input::Frame { conn, bytes, .. } if Some(conn) == self.conn => {
                self.responses.push(i32::from_be_bytes(bytes[..4].try_into().unwrap()));
            }
            Input::Frame { conn, bytes, .. } => ctx.out.send(conn, vec![Part::Bytes(bytes.slice(4..8))]),
            Input::Closed { conn } => {
                self.closed += 1;
                if Some(conn) == self.conn {
                    (self.conn, self.usable) = (None, false);
                }
            }
            Input::Shutdown => ctx.out.push(Output::Exit),
            _ => {}
        }
    }

    fn deadline(&self) -> Option<Time> {
        Some(Time::from_ms(self.next_ms))
    }
}
