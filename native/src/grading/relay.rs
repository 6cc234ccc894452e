//! The sockets between the program and the brokers. Each run of the program has its own port for each broker, so that
//! the grader knows which run sent a request, and responses name those ports instead of the brokers' own.

use std::{
    collections::HashMap,
    net::{Ipv4Addr, SocketAddr},
};

use axum::serve::Listener;
use bytes::Bytes;
use lab_common::id::NodeId;
use lab_grader::Input;
use lab_protocol::wire::{
    api::{ApiKey, Request},
    describe_cluster::DescribeClusterRequest,
    fetch::FetchRequest,
    find_coordinator::FindCoordinatorRequest,
    frame::{parse_response, response_parts},
    metadata::MetadataRequest,
    produce::ProduceRequest,
    records::Records,
    share_acknowledge::ShareAcknowledgeRequest,
    share_fetch::ShareFetchRequest,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
    select,
    sync::mpsc,
    task::JoinSet,
};

use super::{Inbox, Message};
use crate::base::{
    failure::{Outcome, While},
    listen::{Incoming, Sockets},
};

/// Kafka's default `socket.request.max.bytes`.
const MAX_FRAME_BYTES: u32 = 100 << 20;

/// The queue of frames for one socket. Dropping it closes the socket after them.
type Writer = mpsc::UnboundedSender<Bytes>;

pub(super) struct Relay {
    /// The address of broker 1, 2, and so on.
    brokers: Vec<String>,
    /// For each run, its port of broker 1, 2, and so on.
    ports: Vec<Vec<u16>>,
    to_program: HashMap<u32, (usize, Writer)>,
    to_broker: HashMap<u32, Writer>,
    conns: u32,
    inbox: Inbox,
}

pub(super) async fn bind() -> Outcome<(Incoming, SocketAddr)> {
    let what = || "cannot listen on 127.0.0.1".into();
    let sockets: Sockets = Sockets::bind(&[(Ipv4Addr::LOCALHOST, 0).into()]).doing(what)?;
    let address = sockets.address;
    Ok((sockets.incoming().doing(what)?, address))
}

impl Relay {
    pub(super) fn new(bootstrap: &str, inbox: Inbox) -> Self {
        let brokers = bootstrap.split(',').map(String::from).collect();
        Self { brokers, ports: Vec::new(), to_program: HashMap::new(), to_broker: HashMap::new(), conns: 0, inbox }
    }

    /// Opens the ports of the next run, and returns its `bootstrap.servers`.
    pub(super) async fn listen(&mut self, run: usize, tasks: &mut JoinSet<()>) -> Outcome<String> {
        let mut addresses = Vec::new();
        for broker in 0..self.brokers.len() {
            let ((mut listener, address), inbox) = (bind().await?, self.inbox.clone());
            addresses.push(address);
            tasks.spawn(async move {
                loop {
                    let (stream, _) = listener.accept().await;
                    let _ = inbox.send(Message::Accepted { run, broker, stream }).await;
                }
            });
        }
        self.ports.push(addresses.iter().map(SocketAddr::port).collect());
        Ok(addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(","))
    }

    pub(super) fn accept(&mut self, run: usize, broker: usize, stream: TcpStream, tasks: &mut JoinSet<()>) -> Input {
        self.conns += 1;
        let (conn, inbox, (writer, frames)) = (self.conns, self.inbox.clone(), mpsc::unbounded_channel());
        self.to_program.insert(conn, (run, writer));
        tasks.spawn(async move {
            exchange(stream, frames, &inbox, |frame| Input::Request { conn, frame }).await;
            let _ = inbox.send(Message::Input(Input::Disconnected { conn })).await;
        });
        Input::Connected { conn, run, broker: NodeId(broker as i32 + 1) }
    }

    pub(super) fn forward(&mut self, conn: u32, broker: NodeId, frame: Bytes, tasks: &mut JoinSet<()>) {
        let writer = self.to_broker.entry(conn).or_insert_with(|| {
            let address = usize::try_from(broker.0 - 1).ok().and_then(|index| self.brokers.get(index)).cloned();
            let (inbox, (writer, frames)) = (self.inbox.clone(), mpsc::unbounded_channel());
            tasks.spawn(async move {
                if let Ok(stream) = TcpStream::connect(address.unwrap_or_default()).await {
                    exchange(stream, frames, &inbox, |frame| Input::Response { conn, frame }).await;
                }
                let _ = inbox.send(Message::Input(Input::BrokerClosed { conn })).await;
            });
            writer
        });
        let _ = writer.send(frame);
    }

    pub(super) fn respond(&self, conn: u32, api: ApiKey, version: i16, frame: Bytes) {
        if let Some((run, writer)) = self.to_program.get(&conn) {
            let _ = writer.send(readdress(api, version, &frame, &self.ports[*run]).unwrap_or(frame));
        }
    }

    pub(super) fn close(&mut self, conn: u32) {
        self.to_program.remove(&conn);
        self.to_broker.remove(&conn);
    }
}

/// Writes `frames` to a socket and reports the frames that it reads, until either side has finished.
async fn exchange(
    stream: TcpStream,
    mut frames: mpsc::UnboundedReceiver<Bytes>,
    inbox: &Inbox,
    input: impl Fn(Bytes) -> Input,
) {
    let _ = stream.set_nodelay(true);
    let (reader, mut writer) = stream.into_split();
    let read = async {
        let mut reader = BufReader::new(reader);
        while let Ok(len @ ..=MAX_FRAME_BYTES) = reader.read_u32().await {
            let mut frame = Vec::new();
            let is_whole =
                (&mut reader).take(len.into()).read_to_end(&mut frame).await.is_ok_and(|read| read == len as usize);
            if !is_whole || inbox.send(Message::Input(input(frame.into()))).await.is_err() {
                break;
            }
        }
    };
    let write = async {
        // After a failed write, the frames that the peer sent before it left must still be read.
        while let Some(frame) = frames.recv().await {
            let _ = writer.write_all(&[&(frame.len() as u32).to_be_bytes()[..], &frame].concat()).await;
        }
    };
    select! {
        () = read => {}
        () = write => {}
    }
}

/// Returns a response with `ports` in place of the brokers' own, or `None` if it names no broker.
fn readdress(api: ApiKey, version: i16, frame: &Bytes, ports: &[u16]) -> Option<Bytes> {
    type Brokers<'a> = Vec<(i32, &'a mut i32)>;
    fn edit<R: Request>(
        version: i16,
        frame: &Bytes,
        ports: &[u16],
        brokers: fn(&mut R::Response) -> Brokers,
    ) -> Option<Bytes> {
        let (correlation_id, mut response) = parse_response::<R>(version, frame).ok()?;
        let own = |id: i32| ports.get(usize::try_from(id - 1).ok()?).copied();
        let edited = brokers(&mut response).into_iter().filter_map(|(id, port)| own(id).map(|own| *port = own.into()));
        (edited.count() > 0).then(|| Records::Parts(response_parts::<R>(version, correlation_id, &response)).bytes())
    }
    macro_rules! edit {
        ($request:ident, $list:ident, $id:ident) => {
            edit::<$request>(version, frame, ports, |it| it.$list.iter_mut().map(|it| (it.$id, &mut it.port)).collect())
        };
    }
    match api {
        ApiKey::Metadata => edit!(MetadataRequest, brokers, node_id),
        ApiKey::DescribeCluster => edit!(DescribeClusterRequest, brokers, broker_id),
        ApiKey::FindCoordinator if version >= 4 => edit!(FindCoordinatorRequest, coordinators, node_id),
        ApiKey::FindCoordinator => {
            edit::<FindCoordinatorRequest>(version, frame, ports, |it| vec![(it.node_id, &mut it.port)])
        }
        // These name a new leader (KIP-951).
        ApiKey::Produce => edit!(ProduceRequest, node_endpoints, node_id),
        ApiKey::Fetch => edit!(FetchRequest, node_endpoints, node_id),
        ApiKey::ShareFetch => edit!(ShareFetchRequest, node_endpoints, node_id),
        ApiKey::ShareAcknowledge => edit!(ShareAcknowledgeRequest, node_endpoints, node_id),
        _ => None,
    }
}
