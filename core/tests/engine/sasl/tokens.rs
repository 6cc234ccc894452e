//! OAUTHBEARER. The tokens in `tokens.json` were signed with OpenSSL, by the keys in `jwks.json` unless they are forged.
//! Each has a name, and the cause for which it is rejected, if any. They were issued at `START_MS`, for an hour.

use lab_protocol::security::Mechanism;

use super::{
    logins::login,
    server::{Server, config},
};

fn server() -> Server {
    let mut config = config(&[
        ("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER"),
        ("listener.name.controller.oauthbearer.sasl.oauthbearer.jwks.endpoint.url", "file:/jwks.json"),
        ("sasl.oauthbearer.expected.audience", "kafka,other"),
        ("sasl.oauthbearer.expected.issuer", "https://issuer.example"),
    ]);
    config.jwks.insert("file:/jwks.json".into(), include_str!("jwks.json").into());
    Server::start(config)
}

#[test]
fn only_valid_tokens_log_in_and_their_sessions_end_with_them() {
    let tokens: Vec<(String, Option<String>, String)> = serde_json::from_str(include_str!("tokens.json")).unwrap();
    let started = server();
    for (name, cause, token) in tokens {
        let mut server = started.clone();
        let lifetime_ms = server.log_in(&login(Mechanism::OAuthBearer, "", &token));
        let Some(cause) = cause else {
            assert_eq!(lifetime_ms, Some(3_595_000), "{name}");
            assert!(server.is_serving() && format!("{:?}", server.events).contains("User:alice"), "{name}");
            continue;
        };
        assert!(lifetime_ms.is_none() && server.logged_cause().contains(&cause), "{name}: {}", server.logged_cause());
        server.authenticate("\x01");
        assert_eq!(server.delayed_failure(), r#"{"status":"invalid_token"}"#);
        assert!(!server.is_authenticated && server.logged_cause().contains(&cause));
    }
}

#[test]
fn an_expired_token_ends_its_session_and_cannot_renew_it() {
    let tokens: Vec<(String, Option<String>, String)> = serde_json::from_str(include_str!("tokens.json")).unwrap();
    let alice = login(Mechanism::OAuthBearer, "", &tokens[0].2);
    let mut server = server();
    server.skip(3_590_000);
    server.log_in(&alice);
    server.run_for(5000);
    assert!(server.is_serving());
    server.run_for(1);
    let mut renewing = server.clone();
    assert!(!server.is_serving() && server.is_closed);
    assert_eq!(server.logged_cause(), "the session of user alice expired without re-authentication");

    // Within `sasl.oauthbearer.clock.skew.seconds`, the token still logs in, but for no time at all.
    let mut skewed = renewing.clone();
    assert_eq!(skewed.log_in(&alice), Some(0));
    skewed.run_for(1);
    assert!(!skewed.is_serving() && skewed.is_closed);

    renewing.skip(60_000);
    assert_eq!(renewing.log_in(&alice), None);
    assert!(renewing.logged_cause().contains("expired"), "{}", renewing.logged_cause());
    assert!(!renewing.is_serving());
}
