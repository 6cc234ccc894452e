//! `NetworkClient` logs in to a real server.

use lab_common::id::{ConnId, Endpoint, NodeId};
use lab_protocol::{
    security::{ClientSecurity, Login, Mechanism, SecurityProtocol},
    wire::describe_cluster::DescribeClusterRequest,
};
use lab_runtime::{
    machine::{Ctx, Input, Outbox, Output},
    net::{NetworkClient, NetworkEvent, NetworkSettings},
    trace::SecurityEvent,
};
use lab_storage::disk::MemDisk;

use super::{
    logins::login,
    server::{PASSWORD, Server, concat, config},
};

const NODE: NodeId = NodeId(101);

struct Pair {
    server: Server,
    client: NetworkClient<u32>,
    out: Outbox,
    conn: ConnId,
}

impl Pair {
    fn connect(settings: &[(&str, &str)], login: Login, discover_broker_versions: bool) -> Self {
        let network = NetworkSettings {
            client_id: "test".into(),
            reconnect_backoff_ms: 0,
            reconnect_backoff_max_ms: 0,
            socket_connection_setup_timeout_ms: 1000,
            request_timeout_ms: 1000,
            discover_broker_versions,
        };
        let mut client = NetworkClient::new(network, fastrand::Rng::with_seed(1));
        client.set_security(ClientSecurity { protocol: SecurityProtocol::SaslPlaintext, login: Some(login) });
        let (server, out) = (Server::start(config(settings)), Outbox::new(NodeId(1000), 0, false));
        let mut pair = Self { server, client, out, conn: ConnId(0) };
        pair.with(|client, ctx| assert!(!client.ready(ctx, NODE, &Endpoint { host: "controller".into(), port: 9093 })));
        pair.run_for(100);
        pair
    }

    fn with(&mut self, act: impl FnOnce(&mut NetworkClient<u32>, &mut Ctx<'_>)) {
        act(&mut self.client, &mut Ctx { now: self.server.now, disk: &mut MemDisk::new(), out: &mut self.out });
    }

    fn run_for(&mut self, ms: u64) {
        self.exchange();
        self.server.run_for(ms);
        self.exchange();
    }

    /// Carries frames in both directions until neither side has any.
    fn exchange(&mut self) {
        while !self.out.is_empty() || !self.server.responses.is_empty() {
            for output in self.out.drain().collect::<Vec<_>>() {
                match output {
                    Output::Open { conn, .. } => {
                        self.conn = conn;
                        let opened =
                            Input::Opened { conn, listener: None, peer: String::new(), principal: String::new() };
                        self.with(|client, ctx| client.handle(ctx, &opened));
                    }
                    Output::Send { parts, .. } => self.server.receive(concat(&parts)),
                    _ => {}
                }
            }
            for bytes in std::mem::take(&mut self.server.responses) {
                let frame = Input::Frame { conn: self.conn, bytes, cause: None };
                self.with(|client, ctx| client.handle(ctx, &frame));
            }
        }
    }
}

#[test]
fn requests_keep_their_order_across_re_authentications() {
    for (mechanism, discover) in
        [(Mechanism::Plain, false), (Mechanism::ScramSha256, true), (Mechanism::ScramSha512, false)]
    {
        let mut pair =
            Pair::connect(&[("connections.max.reauth.ms", "2000")], login(mechanism, "alice", PASSWORD), discover);
        assert!(pair.client.is_ready(NODE));
        for tag in 0..90 {
            pair.with(|client, ctx| client.send(ctx, NODE, 1, &DescribeClusterRequest::default(), tag));
            if tag % 3 == 2 {
                pair.run_for(250);
            }
        }
        let tags = pair.client.take_events().into_iter().map(|event| match event {
            NetworkEvent::Answer { tag, .. } => tag,
            other => panic!("{other:?}"),
        });
        assert!(tags.eq(0..90));
        let renewals =
            pair.server.events.iter().filter(|e| matches!(e, SecurityEvent::Authenticated { again: true, .. }));
        assert!((3..=4).contains(&renewals.count()), "{:?}", pair.server.events);
        assert!(!pair.server.is_closed && pair.client.deadline().is_none());
    }
}

#[test]
fn a_failed_login_disconnects_with_javas_error() {
    let error = |settings: &[(&str, &str)], login| {
        let mut pair = Pair::connect(settings, login, true);
        assert_eq!(pair.client.take_events(), [NetworkEvent::Disconnected { node: NODE, refused: false }]);
        pair.client.login_error().unwrap().to_string()
    };
    assert_eq!(
        error(&[], login(Mechanism::Plain, "alice", "guess")),
        "SaslAuthenticationException: Authentication failed: Invalid username or password"
    );
    assert_eq!(
        error(&[("sasl.enabled.mechanisms", "PLAIN")], login(Mechanism::ScramSha256, "alice", PASSWORD)),
        "UnsupportedSaslMechanismException: Client SASL mechanism 'SCRAM-SHA-256' not enabled in the server, enabled \
         mechanisms are [PLAIN]"
    );
    assert_eq!(
        error(
            &[("listener.security.protocol.map", "CONTROLLER:PLAINTEXT")],
            login(Mechanism::Plain, "alice", PASSWORD)
        ),
        "IllegalSaslStateException: Unexpected handshake request with client mechanism PLAIN, enabled mechanisms are []"
    );
}
