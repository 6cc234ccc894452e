//! Fuzzes SASL: a server in every state of a login, a client's handling of the server's tokens, and the JAAS parser.

#[path = "../../../engine/sasl/server.rs"]
mod server;

use bytes::Bytes;
use fastrand::Rng;
use lab_protocol::{
    security::{Login, Mechanism, Secret, exchange::ClientExchange, jaas},
    wire::{
        api::ApiKey, api_versions::ApiVersionsRequest, describe_cluster::DescribeClusterRequest, frame::parse_response,
        sasl_authenticate::SaslAuthenticateRequest, sasl_handshake::SaslHandshakeRequest,
    },
};

use self::server::{PASSWORD, Server, config, encode};
use super::{BLOCK, assert_memory_bounded, mutate::mutate};

/// A password that no mutation turns into a valid one. It has the form of a JWT, to reach that parser.
const GUESS: &str = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhbGljZSJ9.AAAA";

pub(super) fn blocks() -> Box<dyn FnMut(u64)> {
    let mut config = config(&[("connections.max.reauth.ms", "2000")]);
    let mechanisms = Mechanism::ALL.map(Mechanism::name).join(",");
    config.properties.insert("sasl.enabled.mechanisms".into(), mechanisms);
    config.properties.insert("sasl.oauthbearer.jwks.endpoint.url".into(), "file:/jwks".into());
    config.properties.insert("sasl.oauthbearer.expected.audience".into(), "kafka".into());
    config.properties.insert("sasl.oauthbearer.allow.unverified.issuer".into(), "true".into());
    config.jwks.insert("file:/jwks".into(), include_str!("../../../engine/sasl/jwks.json").into());
    let started = Server::start(config);
    Box::new(move |seed| {
        let (mut rng, mut server) = (Rng::with_seed(seed), started.clone());
        for _ in 0..BLOCK {
            parse_jaas(&mut rng);
            connection(&mut rng, &mut server);
        }
    })
}

fn parse_jaas(rng: &mut Rng) {
    let mut text = br#"/* a */ b.C required username="a\101\"" password='b' user_c=d // e
        ;"#
    .to_vec();
    mutate(rng, &mut text);
    let text = String::from_utf8_lossy(&text);
    assert_memory_bounded(text.len(), 16 << 10, 256, "a JAAS config", || drop(jaas::parse(&text)));
    let quoted = jaas::parse(&format!("M required key={};", jaas::quote(&text))).expect("a quoted value can be read");
    assert_eq!(quoted.options["key"].expose(), text);
}

/// Runs up to two logins on a new connection, so that the second may be a re-authentication.
fn connection(rng: &mut Rng, server: &mut Server) {
    server.connect();
    let password = if rng.bool() { PASSWORD } else { GUESS };
    for _ in 0..rng.usize(1..=2) {
        // A SCRAM login takes milliseconds, so most logins use another mechanism.
        let cheap = if rng.bool() { Mechanism::Plain } else { Mechanism::OAuthBearer };
        let mechanism = if rng.u8(..8) == 0 { Mechanism::ALL[rng.usize(1..3)] } else { cheap };
        log_in(rng, server, &Login { mechanism, username: "alice".into(), secret: Secret::new(password) });
        server.run_for(rng.u64(..3000));
    }
    assert!(!server.is_authenticated || password == PASSWORD, "logged in without the password");
    assert!(!format!("{:?}", server.events).contains(PASSWORD), "{:?}", server.events);
    server.run_for(10_000);
    assert!(server.is_authenticated || server.is_closed, "an unauthenticated connection stays open");
}

fn log_in(rng: &mut Rng, server: &mut Server, login: &Login) {
    if rng.bool() {
        send(rng, server, encode(0, &ApiVersionsRequest::default()));
    }
    let version = rng.i16(0..=1);
    send(rng, server, encode(version, &SaslHandshakeRequest { mechanism: login.mechanism.name().into() }));
    let (mut exchange, mut token) = ClientExchange::start(login, "nonce");
    for _ in 0..3 {
        let auth_bytes = maybe_mutated(rng, token);
        let frame = if version == 0 { auth_bytes } else { encode(2, &SaslAuthenticateRequest { auth_bytes }) };
        let Some(response) = send(rng, server, frame) else { return };
        let framed = parse_response::<SaslAuthenticateRequest>(2, &response).ok().filter(|_| version > 0);
        match exchange.step(&maybe_mutated(rng, framed.map_or(response, |(_, framed)| framed.auth_bytes))) {
            Ok(None) => return,
            Ok(Some(next)) => token = next,
            Err(_) => token = Bytes::from_static(b"\x01"),
        }
    }
}

/// Sends `frame`, a mutation of it or an unrelated request, and returns the response.
fn send(rng: &mut Rng, server: &mut Server, frame: Bytes) -> Option<Bytes> {
    let is_probe = rng.u8(..16) == 0;
    let frame = if is_probe { encode(1, &DescribeClusterRequest::default()) } else { maybe_mutated(rng, frame) };
    // After a login, a mutation could fetch records, which the target `requests` covers.
    if server.is_authenticated && frame.starts_with(&ApiKey::Fetch.code().to_be_bytes()) {
        return None;
    }
    server.responses.clear();
    assert_memory_bounded(frame.len(), 256 << 10, 256, "a login request", || server.receive(frame.clone()));
    let response = server.responses.pop();
    assert!(!is_probe || server.is_authenticated || response.is_none(), "served a request before the login");
    response
}

fn maybe_mutated(rng: &mut Rng, bytes: Bytes) -> Bytes {
    let mut bytes = bytes.to_vec();
    if rng.u8(..6) == 0 {
        mutate(rng, &mut bytes);
    }
    bytes.into()
}
