//! A server's authentication phase, frame by frame.

use bytes::Bytes;
use lab_protocol::{
    security::{Login, Mechanism, Secret, exchange::ClientExchange},
    wire::{
        api::Request,
        api_versions::ApiVersionsRequest,
        describe_cluster::DescribeClusterRequest,
        error::ErrorCode,
        expire_delegation_token::ExpireDelegationTokenRequest,
        frame::parse_response,
        sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse},
        sasl_handshake::SaslHandshakeRequest,
    },
};
use lab_runtime::trace::SecurityEvent;

use super::server::{PASSWORD, Server, config, encode};

pub(super) fn login(mechanism: Mechanism, username: &str, password: &str) -> Login {
    Login { mechanism, username: username.into(), secret: Secret::new(password) }
}

impl Server {
    /// Sends a request, and returns the response if it comes immediately.
    pub(super) fn call<R: Request>(&mut self, version: i16, request: &R) -> Option<R::Response> {
        self.receive(encode(version, request));
        self.response::<R>(version)
    }

    pub(super) fn response<R: Request>(&mut self, version: i16) -> Option<R::Response> {
        self.responses.pop().map(|frame| parse_response::<R>(version, &frame).unwrap().1)
    }

    pub(super) fn handshake(&mut self, version: i16, mechanism: &str) -> Option<i16> {
        self.call(version, &SaslHandshakeRequest { mechanism: mechanism.into() }).map(|response| response.error_code)
    }

    pub(super) fn authenticate(&mut self, token: impl Into<Bytes>) -> Option<SaslAuthenticateResponse> {
        self.call(2, &SaslAuthenticateRequest { auth_bytes: token.into() })
    }

    /// Runs a whole login, and returns the session's lifetime if it succeeds.
    pub(super) fn log_in(&mut self, login: &Login) -> Option<i64> {
        assert_eq!(self.handshake(1, login.mechanism.name()), Some(0));
        let (mut exchange, mut token) = ClientExchange::start(login, "nonce");
        loop {
            let response = self.authenticate(token)?;
            match exchange.step(&response.auth_bytes).ok()? {
                Some(next) => token = next,
                None => return Some(response.session_lifetime_ms),
            }
        }
    }

    pub(super) fn is_serving(&mut self) -> bool {
        self.call(1, &DescribeClusterRequest::default()).is_some()
    }

    /// Returns the cause in the only failure that the server logged.
    pub(super) fn logged_cause(&self) -> &str {
        let causes = self.events.iter().filter_map(|event| match event {
            SecurityEvent::AuthenticationFailed { why, .. } => Some(why.as_str()),
            _ => None,
        });
        let &[cause] = causes.collect::<Vec<_>>().as_slice() else { panic!("not one failure: {:?}", self.events) };
        cause
    }

    /// Checks that SASL_AUTHENTICATION_FAILED arrives only after the delay, and returns its message.
    pub(super) fn delayed_failure(&mut self) -> String {
        self.run_for(99);
        assert!(self.responses.is_empty() && !self.is_closed);
        self.run_for(1);
        let response = self.response::<SaslAuthenticateRequest>(2).unwrap();
        assert!(self.is_closed);
        assert_eq!(response.error_code, ErrorCode::SaslAuthenticationFailed.code());
        response.error_message.unwrap()
    }
}

#[test]
fn each_mechanism_logs_in_with_framed_and_with_raw_tokens() {
    let mut server = Server::start(config(&[]));
    for mechanism in [Mechanism::Plain, Mechanism::ScramSha256, Mechanism::ScramSha512] {
        let alice = login(mechanism, "alice", PASSWORD);
        server.connect();
        assert_eq!(server.call(0, &ApiVersionsRequest::default()).unwrap().error_code, 0);
        assert_eq!(server.log_in(&alice), Some(0));
        assert!(
            matches!(&server.events[..], [SecurityEvent::Authenticated { principal, .. }] if principal == "User:alice")
        );
        server.run_for(60_000);
        assert!(server.is_authenticated && server.is_serving());
        assert_eq!(server.handshake(1, mechanism.name()), Some(ErrorCode::IllegalSaslState.code()));

        server.connect();
        assert_eq!(server.handshake(0, mechanism.name()), Some(0));
        let (mut exchange, token) = ClientExchange::start(&alice, "nonce");
        let mut next = Some(token);
        while let Some(token) = next {
            server.receive(token);
            next = exchange.step(&server.responses.pop().unwrap()).unwrap();
        }
        assert!(server.is_authenticated && server.is_serving());
    }
}

#[test]
fn wrong_credentials_fail_after_the_delay_and_log_their_cause() {
    let mut server = Server::start(config(&[]));
    let plain = "Authentication failed: Invalid username or password";
    let scram =
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256";
    for (mechanism, user, message, cause) in [
        (Mechanism::Plain, "alice", plain, "PLAIN: wrong password for user alice"),
        (Mechanism::Plain, "eve", plain, "PLAIN: unknown user"),
        (Mechanism::ScramSha256, "alice", scram, "SCRAM-SHA-256: wrong password for user alice"),
        (Mechanism::ScramSha256, "bob", scram, "SCRAM-SHA-256: unknown user"),
    ] {
        server.connect();
        assert_eq!(server.log_in(&login(mechanism, user, "guess")), None);
        // Neither a request nor a second attempt is handled during the delay.
        assert!(!server.is_serving() && server.authenticate(format!("\0alice\0{PASSWORD}")).is_none());
        assert_eq!((server.delayed_failure().as_str(), server.logged_cause()), (message, cause));
        assert!(!server.is_authenticated);
    }
}

#[test]
fn malformed_tokens_and_other_identities_are_rejected() {
    let mut server = Server::start(config(&[]));
    for (mechanism, token, cause) in [
        ("PLAIN", "alice", "expected 3 tokens, got 1"),
        ("PLAIN", "\0eve\0", "password not specified"),
        ("PLAIN", "bob\0alice\0alice-secret", "authorization id that is different"),
        ("SCRAM-SHA-512", "n,a=bob,n=alice,r=x", "authorization id that is different"),
        ("SCRAM-SHA-512", "n,,n=al=ice,r=x", "malformed"),
        ("SCRAM-SHA-512", "p=tls-unique,,n=alice,r=x", "malformed"),
        ("SCRAM-SHA-512", "n,,n=alice,r=x,tokenauth=true", "delegation tokens"),
    ] {
        server.connect();
        server.handshake(1, mechanism);
        server.authenticate(token);
        server.delayed_failure();
        assert!(server.logged_cause().contains(cause), "{token:?}: {}", server.logged_cause());
    }
}

#[test]
fn a_recorded_scram_login_cannot_be_replayed() {
    let mut server = Server::start(config(&[]));
    let (mut exchange, first) = ClientExchange::start(&login(Mechanism::ScramSha256, "alice", PASSWORD), "nonce");
    server.handshake(1, "SCRAM-SHA-256");
    let proof = exchange.step(&server.authenticate(first.clone()).unwrap().auth_bytes).unwrap().unwrap();
    server.connect();
    server.handshake(1, "SCRAM-SHA-256");
    server.authenticate(first);
    server.authenticate(proof);
    server.delayed_failure();
    assert!(server.logged_cause().contains("wrong nonce"));
}

#[test]
fn an_unauthenticated_connection_can_only_authenticate() {
    let mut server = Server::start(config(&[("listener.name.controller.sasl.server.max.receive.size", "100")]));
    let mut closes = |cause: &str, act: fn(&mut Server)| {
        server.connect();
        act(&mut server);
        assert!(server.is_closed && !server.is_authenticated, "{cause}");
        assert!(server.logged_cause().contains(cause), "{}", server.logged_cause());
    };
    closes("requires security.protocol=SASL_PLAINTEXT", |server| assert!(!server.is_serving()));
    closes("unexpected SaslAuthenticate", |server| assert!(server.authenticate("\0bob\0b").is_none()));
    closes("not a Kafka request", |server| server.receive("GET / HTTP/1.1"));
    closes("101 bytes exceeds sasl.server.max.receive.size=100", |server| server.receive(vec![0; 101]));
    closes("no login within 10000 ms", |server| server.run_for(10_000));
    closes("unexpected ApiVersions", |server| {
        assert!(server.call(0, &ApiVersionsRequest::default()).is_some());
        assert!(server.call(0, &ApiVersionsRequest::default()).is_none());
    });
    closes("unexpected DescribeCluster request during", |server| {
        server.handshake(1, "PLAIN");
        assert!(!server.is_serving());
        server.run_for(100);
    });
    closes("GSSAPI is not in sasl.enabled.mechanisms", |server| {
        server.handshake(1, "GSSAPI");
        server.run_for(100);
        let response = server.response::<SaslHandshakeRequest>(1).unwrap();
        assert_eq!((response.error_code, response.mechanisms.len()), (ErrorCode::UnsupportedSaslMechanism.code(), 3));
    });
}

#[test]
fn a_session_expires_unless_the_same_user_renews_it() {
    let mut server = Server::start(config(&[("listener.name.controller.plain.connections.max.reauth.ms", "5000")]));
    let alice = login(Mechanism::Plain, "alice", PASSWORD);
    assert_eq!(server.log_in(&alice), Some(5000));
    // An idle connection may re-authenticate after its session has expired, but only once a second.
    server.run_for(6000);
    assert_eq!(server.log_in(&alice), Some(5000));
    assert_eq!(server.handshake(1, "PLAIN"), Some(ErrorCode::IllegalSaslState.code()));
    server.run_for(5000);
    assert!(server.is_serving());
    server.run_for(1);
    assert!(!server.is_serving() && server.is_closed);
    assert_eq!(server.logged_cause(), "the session of user alice expired without re-authentication");

    server.connect();
    server.log_in(&alice);
    assert_eq!(server.log_in(&login(Mechanism::Plain, "bob", "b")), None);
    assert_eq!(server.delayed_failure(), "Cannot change principals during re-authentication from User.alice: User.bob");

    server.connect();
    server.log_in(&alice);
    server.handshake(1, "SCRAM-SHA-256");
    server.run_for(100);
    assert!(server.is_closed && server.logged_cause().contains("cannot change from PLAIN to SCRAM-SHA-256"));
}

#[test]
fn an_authenticated_client_learns_that_delegation_tokens_are_disabled() {
    let mut server = Server::start(config(&[]));
    server.log_in(&login(Mechanism::Plain, "bob", "b"));
    let response = server.call(2, &ExpireDelegationTokenRequest::default()).unwrap();
    assert_eq!(response.error_code, ErrorCode::DelegationTokenAuthDisabled.code());
}
