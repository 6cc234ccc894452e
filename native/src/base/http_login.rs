//! The user and password that an HTTP server of a secured cluster requires (RFC 7617).

use axum::{
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use base64::prelude::{BASE64_STANDARD, Engine};
use lab_protocol::security::Secret;
use subtle::ConstantTimeEq;

use super::failure::{Failure, Outcome};

/// The value of the header `WWW-Authenticate`.
pub(crate) const CHALLENGE: &str = r#"Basic realm="kafka-lab""#;

#[derive(Clone, Debug)]
pub(crate) struct HttpLogin(Secret);

impl HttpLogin {
    pub(crate) fn new(user: &str, password: &str) -> Self {
        Self(Secret::new(format!("{user}:{password}")))
    }

    /// Reads `USER:PASSWORD` from the environment variable `name`, if that is set.
    pub(crate) fn of_variable(name: &str) -> Outcome<Option<Self>> {
        let Some(text) = std::env::var(name).ok().filter(|text| !text.is_empty()) else { return Ok(None) };
        match text.split_once(':') {
            Some((user, password)) if !password.is_empty() => Ok(Some(Self::new(user, password))),
            _ => Err(Failure::usage(format!("{name} must be USER:PASSWORD"))),
        }
    }

    /// Returns `USER:PASSWORD`.
    pub(crate) fn user_info(&self) -> &str {
        self.0.expose()
    }

    pub(crate) fn accepts(&self, headers: &HeaderMap) -> bool {
        let given = credentials(headers, "Basic").and_then(|encoded| BASE64_STANDARD.decode(encoded).ok());
        given.is_some_and(|given| given.ct_eq(self.user_info().as_bytes()).into())
    }
}

/// Returns what the header `Authorization` has after `scheme`.
pub(crate) fn credentials<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let (given, credentials) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    given.eq_ignore_ascii_case(scheme).then_some(credentials.trim())
}

/// Returns the response to a request for metrics that lacks the login.
pub(crate) fn metrics_denied() -> Response {
    let text = "the metrics of a secured cluster name its topics and groups, so they need a login\n";
    (StatusCode::UNAUTHORIZED, [(header::WWW_AUTHENTICATE, CHALLENGE)], text).into_response()
}
