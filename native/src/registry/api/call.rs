//! One request: its path, parameters and body.

use std::{
    borrow::Cow,
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{extract::Query, http::request::Parts};
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::base::text::{Comments, decode};
use crate::registry::{
    error::{ApiError, ApiResult, Code},
    state::State,
    store::{Plan, Store},
};

/// The time for which a request waits for Kafka. A failover with Kafka's default settings takes about half of it.
const TIMEOUT: Duration = Duration::from_secs(25);
const MAX_SUBJECT_BYTES: usize = 1024;

pub(super) struct Call<'a> {
    pub(super) store: &'a Store,
    pub(super) deadline: Instant,
    /// Whether the client has declared that it tolerates more fields in a response than it knows.
    pub(super) accepts_more_fields: bool,
    parameters: Vec<(String, String)>,
    body: Bytes,
}

impl<'a> Call<'a> {
    pub(super) fn new(store: &'a Store, head: &Parts, body: Bytes, arrived: Instant) -> ApiResult<Self> {
        let Query(parameters) =
            Query::try_from_uri(&head.uri).map_err(|it| Code::BadRequest.because(it.body_text()))?;
        let accepts_more_fields = head.headers.contains_key("confluent-accept-unknown-properties");
        let call = Self { store, deadline: arrived + TIMEOUT, accepts_more_fields, parameters, body };
        call.parameter("subject").map(without_context).transpose()?;
        Ok(call)
    }

    pub(super) fn read(&self) -> ApiResult<Arc<State>> {
        self.store.read(self.deadline)
    }

    pub(super) fn write<T>(&self, plan: impl Fn(&State) -> ApiResult<Plan<T>>) -> ApiResult<T> {
        self.store.write(self.deadline, plan)
    }

    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Whether the parameter `name` is true. Python's client sends `True`.
    pub(super) fn flag(&self, name: &str) -> bool {
        self.parameter(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns the [selected](Self::select) `items` as an array.
    pub(super) fn page<T: Serialize>(&self, items: impl IntoIterator<Item = T>) -> ApiResult<Value> {
        Ok(json!(self.select(items)?.collect::<Vec<_>>()))
    }

    /// Returns the part of `items` that the parameters `offset` and `limit` select. A negative limit means none.
    pub(super) fn select<T>(&self, items: impl IntoIterator<Item = T>) -> ApiResult<impl Iterator<Item = T>> {
        let number = |name: &str| match self.parameter(name).filter(|text| !text.is_empty()).map(str::parse::<i64>) {
            Some(Err(_)) => Err(Code::BadRequest.because(format!("The parameter {name} must be an integer."))),
            parsed => Ok(parsed.and_then(|number| usize::try_from(number.ok()?).ok())),
        };
        let (offset, limit) = (number("offset")?.unwrap_or(0), number("limit")?.unwrap_or(usize::MAX));
        Ok(items.into_iter().skip(offset).take(limit))
    }

    pub(super) fn body<T: DeserializeOwned>(&self) -> ApiResult<T> {
        let invalid = |why: String| Code::BadRequest.because(format!("The request body is not valid: {why}"));
        // A body is often a file, as with `curl --data @FILE`.
        let text = decode(&self.body).checked(Comments::None).map_err(|error| invalid(error.to_string()))?;
        let json = text.trim_ascii();
        match json.chars().next() {
            Some('{') => serde_json::from_str(json).map_err(|error| invalid(error.to_string())),
            Some(_) => Err(Code::BadRequest.because("The request body must be a JSON object.")),
            None => Err(Code::Unprocessable.because("The request needs a JSON object as its body.")),
        }
    }
}

/// Splits `path` into its decoded segments.
pub(super) fn segments(path: &str) -> ApiResult<Vec<String>> {
    let decoded = path.trim_matches('/').split('/').map(|it| percent_decode_str(it).decode_utf8().map(Cow::into_owned));
    decoded.collect::<Result<_, _>>().map_err(|_| Code::BadRequest.because("The path is not valid UTF-8."))
}

/// Removes the qualifier of the default context from a subject or prefix, and rejects any other context.
pub(super) fn without_context(name: &str) -> ApiResult<&str> {
    let name = name.strip_prefix(":.:").or(name.strip_prefix(":*:")).unwrap_or(name);
    if name.starts_with(":.") { Err(ApiError::unsupported("contexts")) } else { Ok(name) }
}

pub(super) fn subject_name(text: &str) -> ApiResult<&str> {
    let name = without_context(text)?;
    let problem = match name {
        "" => "is empty".into(),
        // HTTP clients remove the first two from a path, and Confluent reserves the others.
        "." | ".." | "__GLOBAL" | "__EMPTY" => format!("{name} is reserved"),
        _ if name.len() > MAX_SUBJECT_BYTES => format!("is longer than {MAX_SUBJECT_BYTES} bytes"),
        _ if name.contains(char::is_control) => "contains a control character".into(),
        _ => return Ok(name),
    };
    Err(Code::InvalidSubject.because(format!("The subject's name {problem}.")))
}

/// Parses a version. `None` is the latest.
pub(super) fn version_number(text: &str) -> ApiResult<Option<i32>> {
    match text.parse() {
        Ok(number @ 1..) => Ok(Some(number)),
        Ok(-1) => Ok(None),
        _ if text.eq_ignore_ascii_case("latest") => Ok(None),
        _ => Err(Code::InvalidVersion.because(format!(
            "The specified version '{text}' is not a valid version id. Use a positive 32-bit integer or \"latest\"."
        ))),
    }
}
