//! Sessions on a broker of a simulated cluster, whose invariant checkers watch the same frames.

use lab_common::id::{ConnId, NodeId};
use lab_protocol::{
    security::{Mechanism, exchange::ClientExchange},
    wire::{
        api::Request, error::ErrorCode, frame::parse_response, metadata::MetadataRequest,
        sasl_authenticate::SaslAuthenticateRequest, sasl_handshake::SaslHandshakeRequest,
    },
};
use lab_sim::sim::{ExternalResponse, Scenario, World, read_action};

use super::{logins::login, server::encode};

const BROKER: NodeId = NodeId(1);
const MECHANISMS: [Mechanism; 3] = [Mechanism::Plain, Mechanism::ScramSha256, Mechanism::ScramSha512];

struct Client {
    world: World,
    conn: ConnId,
}

/// Starts a cluster whose sessions last five seconds.
fn cluster() -> World {
    let text = "brokers=1,controllers=1,listener CLIENTS mechanisms=\"PLAIN,SCRAM-SHA-256,SCRAM-SHA-512\",\
                user alice,user bob,connections.max.reauth.ms=5000";
    let mut world = World::new(Scenario::parse(text).unwrap(), 1);
    world.run_for(5000);
    world
}

impl Client {
    fn connect(mut world: World) -> Self {
        let conn = world.connect_to_listener("CLIENTS", BROKER).unwrap();
        Self { world, conn }
    }

    /// Returns the response to `request`, or `None` if the broker closes the connection instead.
    fn call<R: Request>(&mut self, version: i16, request: &R) -> Option<R::Response> {
        match self.world.request_on(BROKER, self.conn, encode(version, request), 1000) {
            ExternalResponse::Frame(frame) => Some(parse_response::<R>(version, &frame).unwrap().1),
            ExternalResponse::Closed => None,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the session's lifetime, or the error with which the login failed.
    fn log_in(&mut self, mechanism: Mechanism, user: &str) -> Result<i64, ErrorCode> {
        let handshake = self.call(1, &SaslHandshakeRequest { mechanism: mechanism.name().into() }).unwrap();
        assert_eq!(handshake.error_code, 0);
        let credentials = login(mechanism, user, &format!("{user}-secret"));
        let (mut exchange, mut auth_bytes) = ClientExchange::start(&credentials, "nonce");
        loop {
            let response = self.call(2, &SaslAuthenticateRequest { auth_bytes }).unwrap();
            if response.error_code != 0 {
                return Err(ErrorCode::from_code(response.error_code));
            }
            match exchange.step(&response.auth_bytes).unwrap() {
                Some(next) => auth_bytes = next,
                None => return Ok(response.session_lifetime_ms),
            }
        }
    }

    fn is_served(&mut self) -> bool {
        self.call(12, &MetadataRequest::default()).is_some()
    }
}

#[test]
fn a_broker_serves_a_session_until_it_expires() {
    let world = cluster();
    for mechanism in MECHANISMS {
        let mut client = Client::connect(world.clone());
        assert_eq!(client.log_in(mechanism, "alice"), Ok(5000));
        client.world.run_for(4000);
        assert_eq!(client.log_in(mechanism, "alice"), Ok(5000));
        client.world.run_for(5000);
        assert!(client.is_served(), "{mechanism:?}");
        client.world.run_for(1);
        assert!(!client.is_served(), "{mechanism:?}");
        assert_eq!(client.world.violations(), [""; 0]);
    }
}

#[test]
fn a_broker_rejects_re_authentication_as_another_user() {
    let world = cluster();
    for mechanism in MECHANISMS {
        let mut client = Client::connect(world.clone());
        client.log_in(mechanism, "alice").unwrap();
        assert_eq!(client.log_in(mechanism, "bob"), Err(ErrorCode::SaslAuthenticationFailed), "{mechanism:?}");
        assert_eq!(client.world.violations(), [""; 0]);
    }
}

#[test]
fn impossible_re_authentications_are_rejected() {
    let (mut secured, mut open) = (cluster(), World::new(Scenario::parse("brokers=1,controllers=1").unwrap(), 1));
    open.run_for(5000);
    let error = |world: &mut World, line| world.act(&read_action(line).unwrap()).unwrap_err();
    assert!(error(&mut secured, "reauthenticate 101 alice bob").contains("not a broker"));
    assert!(error(&mut secured, "reauthenticate 1 alice eve").contains("there is no user \"eve\""));
    assert!(error(&mut open, "reauthenticate 1 alice bob").contains("no listener has PLAIN"));
}
