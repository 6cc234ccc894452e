//! A loopback proxy that makes a lab broker look like an older release of Apache Kafka, or like one with a full disk.

use std::{
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::mpsc,
    thread,
};

use bytes::Bytes;
use lab_protocol::wire::{
    api::{ApiKey, Request},
    api_versions::{ApiVersionsRequest, ApiVersionsResponse},
    error::ErrorCode,
    frame::{self, RequestHead},
    produce::ProduceRequest,
    records::Records,
};

/// A function with which the proxy alters a broker's response. It receives the request's header and the response frame,
/// and returns the frame to send to the client.
pub(crate) type Rewrite = fn(&RequestHead, Bytes) -> Bytes;

/// The highest version that two older Kafka releases support, for each API that the client commands use. Each row is
/// (API, version in Kafka 2.8.2 with ZooKeeper, version in Kafka 3.9.1 with KRaft). `None` means that the release lacks
/// the API.
const NEWEST: [Row; 21] = [
    (ApiKey::Produce, Some(9), Some(11)),
    (ApiKey::Fetch, Some(12), Some(17)),
    (ApiKey::ListOffsets, Some(6), Some(9)),
    (ApiKey::Metadata, Some(11), Some(12)),
    (ApiKey::OffsetCommit, Some(8), Some(9)),
    (ApiKey::OffsetFetch, Some(7), Some(9)),
    (ApiKey::FindCoordinator, Some(3), Some(6)),
    (ApiKey::JoinGroup, Some(7), Some(9)),
    (ApiKey::Heartbeat, Some(4), Some(4)),
    (ApiKey::LeaveGroup, Some(4), Some(5)),
    (ApiKey::SyncGroup, Some(5), Some(5)),
    (ApiKey::DescribeGroups, Some(5), Some(5)),
    (ApiKey::ListGroups, Some(4), Some(5)),
    (ApiKey::CreateTopics, Some(7), Some(7)),
    (ApiKey::DeleteTopics, Some(6), Some(6)),
    (ApiKey::InitProducerId, Some(4), Some(5)),
    (ApiKey::DescribeConfigs, Some(4), Some(4)),
    (ApiKey::DeleteGroups, Some(2), Some(2)),
    (ApiKey::IncrementalAlterConfigs, Some(1), Some(1)),
    (ApiKey::DescribeQuorum, None, Some(2)),
    (ApiKey::DescribeCluster, Some(0), Some(1)),
];

pub(crate) fn kafka_2_8(request: &RequestHead, response: Bytes) -> Bytes {
    if request.api_key == ApiKey::ApiVersions && request.api_version > 3 {
        let rejection = ApiVersionsResponse { error_code: ErrorCode::UnsupportedVersion as i16, ..Default::default() };
        return Records::Parts(frame::response_parts::<ApiVersionsRequest>(0, request.correlation_id, &rejection))
            .bytes();
    }
    limit_versions(request, response, |row| row.1)
}

pub(crate) fn kafka_3_9(request: &RequestHead, response: Bytes) -> Bytes {
    limit_versions(request, response, |row| row.2)
}

/// Rewrites a response so that the broker appears not to support InitProducerId, like a broker from before idempotent
/// producers (KIP-98).
pub(crate) fn without_init_producer_id(request: &RequestHead, response: Bytes) -> Bytes {
    limit_versions(request, response, |row| row.1.filter(|_| row.0 != ApiKey::InitProducerId))
}

pub(crate) fn full_disk(request: &RequestHead, response: Bytes) -> Bytes {
    change::<ProduceRequest>(request, response, |response| {
        for partition in response.responses.iter_mut().flat_map(|topic| &mut topic.partition_responses) {
            partition.error_code = ErrorCode::KafkaStorageError as i16;
        }
    })
}

/// Starts a proxy for the broker on `broker_port`, and returns the proxy's address. The proxy passes every response
/// through `rewrite`, and runs until the test process exits.
pub(crate) fn start(broker_port: u16, rewrite: Rewrite) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            thread::spawn(move || relay(&client, broker_port, address.port(), rewrite));
        }
    });
    address.to_string()
}

fn relay(client: &TcpStream, broker_port: u16, proxy_port: u16, rewrite: Rewrite) -> io::Result<()> {
    let broker = &TcpStream::connect(("127.0.0.1", broker_port))?;
    let (sent, requests) = mpsc::channel();
    thread::scope(|scope| {
        scope.spawn(move || {
            while let Ok(request) = read_frame(client) {
                let _ = sent.send(frame::parse_request(&request).unwrap().0);
                let _ = write_frame(broker, &request);
            }
            broker.shutdown(Shutdown::Both)
        });
        while let Ok(response) = read_frame(broker) {
            let id = frame::peek_correlation_id(&response);
            let request = requests.iter().find(|request| Some(request.correlation_id) == id).unwrap();
            let _ = write_frame(client, &advertise(&rewrite(&request, response), broker_port, proxy_port));
        }
        client.shutdown(Shutdown::Both)
    })
}

/// Returns `response` with each occurrence of the broker's address replaced by the proxy's, so that clients keep
/// connecting through the proxy. A byte search is enough, because in every response the port directly follows the host.
fn advertise(response: &[u8], broker_port: u16, proxy_port: u16) -> Vec<u8> {
    let address = |port: u16| [&b"127.0.0.1"[..], &i32::from(port).to_be_bytes()].concat();
    let (old, new, mut response) = (address(broker_port), address(proxy_port), response.to_vec());
    while let Some(at) = response.windows(old.len()).position(|window| window == old) {
        response[at..at + new.len()].copy_from_slice(&new);
    }
    response
}

type Row = (ApiKey, Option<i16>, Option<i16>);

fn limit_versions(request: &RequestHead, response: Bytes, newest: fn(&Row) -> Option<i16>) -> Bytes {
    change::<ApiVersionsRequest>(request, response, |response| {
        response.api_keys.retain_mut(|api| {
            let newest = NEWEST.iter().find(|row| row.0.code() == api.api_key).and_then(newest);
            api.max_version = newest.unwrap_or_default();
            newest.is_some()
        });
    })
}

fn change<R: Request>(request: &RequestHead, response: Bytes, change: impl FnOnce(&mut R::Response)) -> Bytes {
    if request.api_key != R::KEY {
        return response;
    }
    let (correlation_id, mut response) = frame::parse_response::<R>(request.api_version, &response).unwrap();
    change(&mut response);
    Records::Parts(frame::response_parts::<R>(request.api_version, correlation_id, &response)).bytes()
}

fn read_frame(mut stream: &TcpStream) -> io::Result<Bytes> {
    let mut prefix = [0; 4];
    stream.read_exact(&mut prefix)?;
    let mut frame = vec![0; u32::from_be_bytes(prefix) as usize];
    stream.read_exact(&mut frame)?;
    Ok(frame.into())
}

fn write_frame(mut stream: &TcpStream, frame: &[u8]) -> io::Result<()> {
    stream.write_all(&[&(frame.len() as u32).to_be_bytes()[..], frame].concat())
}
