//! The REST API: checks of the request, routes, and the response's media type.
//!
//! Each request runs on a blocking thread of its own, so that neither parsing nor waiting for Kafka delays another.

mod call;
mod candidate;
mod delete;
mod query;
mod register;
mod settings;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    Router,
    body::to_bytes,
    extract::{Request, State},
    http::{HeaderMap, HeaderName, StatusCode, header},
    response::{IntoResponse, Response},
};
use lab_formats::Format;
use serde_json::{Value, json};

use self::call::{Call, segments, subject_name};
use super::{
    error::{ApiError, ApiResult, Code},
    store::Store,
};
use crate::base::{
    http_login::{CHALLENGE, HttpLogin},
    origin::{host, is_own_host, same_origin},
};

/// The media types of requests and responses, the preferred one first.
const MEDIA_TYPES: [&str; 3] =
    ["application/vnd.schemaregistry.v1+json", "application/vnd.schemaregistry+json", "application/json"];
/// The release of Confluent's registry whose behaviour this one follows.
const CONFLUENT_VERSION: &str = "8.3.1";
const MAX_BODY_BYTES: usize = 4 << 20;
const HEALTH_TIMEOUT: Duration = Duration::from_secs(2);

struct Server {
    store: Store,
    hosts: Vec<String>,
    login: Option<HttpLogin>,
}

/// The body of a successful response.
enum Reply {
    Json(Value),
    /// The text of a schema.
    Text(String),
}

pub(super) fn router(store: Store, hosts: Vec<String>, login: Option<HttpLogin>) -> Router {
    Router::new().fallback(respond).with_state(Arc::new(Server { store, hosts, login }))
}

async fn respond(State(server): State<Arc<Server>>, request: Request) -> Response {
    let media_type = accepted(request.headers());
    let result = match media_type {
        Some(_) => handle(server, request).await,
        None => Err(Code::NotAcceptable.because(format!("The header Accept must allow {}.", MEDIA_TYPES.join(" or ")))),
    };
    let (status, body) = match result {
        Ok(Reply::Json(value)) => (200, value.to_string()),
        Ok(Reply::Text(text)) => (200, text),
        Err(ApiError { code, message }) => {
            (code.status(), json!({ "error_code": code as u16, "message": message }).to_string())
        }
    };
    let headers =
        [(header::CONTENT_TYPE, media_type.unwrap_or(MEDIA_TYPES[0])), (header::X_CONTENT_TYPE_OPTIONS, "nosniff")];
    let status = StatusCode::from_u16(status).expect("every code has a status");
    let challenge = (status == StatusCode::UNAUTHORIZED).then_some([(header::WWW_AUTHENTICATE, CHALLENGE)]);
    (status, headers, challenge, body).into_response()
}

async fn handle(server: Arc<Server>, request: Request) -> ApiResult<Reply> {
    let (head, body) = request.into_parts();
    // Probes use any name, and learn nothing.
    if head.uri.path() != "/healthz" {
        check_sender(&head.headers, &server.hosts)?;
        if server.login.as_ref().is_some_and(|login| !login.accepts(&head.headers)) {
            return Err(Code::Unauthorized.because("This registry needs a login, because its cluster is secured."));
        }
    }
    let body = to_bytes(body, MAX_BODY_BYTES).await.map_err(|_| {
        Code::BodyTooLarge.because(format!("The request body is larger than {} MiB.", MAX_BODY_BYTES >> 20))
    })?;
    let content_type = media_types(&head.headers, header::CONTENT_TYPE).next();
    let is_json = |it: &String| it == "application/octet-stream" || MEDIA_TYPES.contains(&it.as_str());
    if let Some(other) = content_type.filter(|it| !body.is_empty() && !is_json(it)) {
        return Err(Code::UnsupportedMediaType.because(format!("Send Content-Type: {}, not {other}.", MEDIA_TYPES[0])));
    }
    let arrived = Instant::now();
    let work = tokio::task::spawn_blocking(move || {
        let (call, segments) = (Call::new(&server.store, &head, body, arrived)?, segments(head.uri.path())?);
        let method = if head.method == "HEAD" { "GET" } else { head.method.as_str() };
        route(&call, method, &segments.iter().map(String::as_str).collect::<Vec<_>>())
    });
    work.await.unwrap_or_else(|_| Err(Code::Store.because("The registry is stopping.")))
}

/// Rejects requests that a web page of another site makes through the user's browser.
fn check_sender(headers: &HeaderMap, hosts: &[String]) -> ApiResult {
    if !is_own_host(host(headers), hosts) {
        return Err(Code::WrongHost.because(format!(
            "This server is not {}. Use its IP address or localhost, or allow the name with --schema-registry-host.",
            host(headers)
        )));
    }
    if !same_origin(headers) {
        return Err(Code::Forbidden.because("Another site's page may not use this registry."));
    }
    Ok(())
}

/// Returns the media types that the header `name` lists, without their parameters.
fn media_types(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = String> {
    let listed = headers.get_all(name).into_iter().flat_map(|value| value.to_str().unwrap_or_default().split(','));
    listed.filter_map(|it| Some(it.split(';').next()?.trim().to_ascii_lowercase())).filter(|it| !it.is_empty())
}

/// Returns the media type to respond with, or `None` if the client accepts none.
fn accepted(headers: &HeaderMap) -> Option<&'static str> {
    let listed: Vec<String> = media_types(headers, header::ACCEPT).collect();
    let accepts_any = listed.is_empty() || listed.iter().any(|it| it == "*/*" || it == "application/*");
    MEDIA_TYPES.into_iter().find(|ours| listed.iter().any(|it| it == ours)).or(accepts_any.then_some(MEDIA_TYPES[0]))
}

fn route(call: &Call, method: &str, path: &[&str]) -> ApiResult<Reply> {
    let value = match (method, path) {
        ("GET" | "POST", [""]) => json!({}),
        ("GET", ["healthz"]) => match call.store.read(Instant::now() + HEALTH_TIMEOUT) {
            Ok(_) => json!({}),
            Err(_) => return Err(Code::Unhealthy.because("The registry cannot read _schemas.")),
        },
        ("GET", ["v1", "metadata", "id"]) => {
            let clusters =
                json!({ "kafka-cluster": call.store.cluster_id, "schema-registry-cluster": "schema-registry" });
            json!({ "scope": { "path": [], "clusters": clusters } })
        }
        ("GET", ["v1", "metadata", "version"]) => {
            json!({ "version": CONFLUENT_VERSION, "commitId": concat!("kafka-lab-", env!("CARGO_PKG_VERSION")) })
        }
        ("GET", ["schemas"]) => query::schemas(call)?,
        ("GET", ["schemas", "types"]) => json!(Format::ALL),
        ("GET", ["schemas", "ids", id]) => query::by_id(call, id)?,
        ("GET", ["schemas", "ids", id, "schema"]) => return query::by_id(call, id).map(text_of),
        ("GET", ["schemas", "ids", id, "subjects"]) => query::subjects_of_id(call, id)?,
        ("GET", ["schemas", "ids", id, "versions"]) => query::versions_of_id(call, id)?,
        ("GET", ["schemas", "guids", guid]) => query::by_guid(call, guid)?,
        ("GET", ["schemas", "guids", guid, "ids"]) => query::ids_of_guid(call, guid)?,
        ("GET", ["subjects"]) => query::subjects(call)?,
        (_, ["subjects", _, "metadata"] | ["subjects", _, "versions", _, "tags"] | ["dek-registry", ..]) => {
            return Err(ApiError::unsupported("data contracts"));
        }
        (_, ["subjects", subject, rest @ ..]) => return route_subject(call, method, subject_name(subject)?, rest),
        ("POST", ["compatibility", "subjects", subject, "versions", version @ ..]) if version.len() < 2 => {
            register::test_compatibility(call, subject_name(subject)?, version.first().copied())?
        }
        (_, [kind @ ("config" | "mode"), subject @ ..]) if subject.len() < 2 => {
            // The default context is the whole registry (`QualifiedSubject.isDefaultContext`).
            let scope = subject.first().filter(|it| **it != ":.:").map(|subject| subject_name(subject)).transpose()?;
            match (method, *kind) {
                ("GET", "config") => settings::config(call, scope)?,
                ("PUT", "config") => settings::set_config(call, scope)?,
                ("DELETE", "config") => settings::delete_config(call, scope)?,
                ("GET", _) => settings::mode(call, scope)?,
                ("PUT", _) => settings::set_mode(call, scope)?,
                ("DELETE", _) => settings::delete_mode(call, scope)?,
                _ => return Err(not_allowed(method)),
            }
        }
        ("GET", ["contexts"]) => call.page(["."])?,
        // Current serializers look for a topic's associated subject, before they derive one from its name.
        ("GET", ["associations", ..]) => json!([]),
        (_, ["contexts", ..]) => return Err(ApiError::unsupported("contexts")),
        (_, [feature @ ("exporters" | "associations"), ..]) => return Err(ApiError::unsupported(feature)),
        (_, [""] | ["subjects" | "schemas"] | ["schemas", "types"] | ["schemas", "ids", _])
        | (_, ["compatibility", "subjects", _, "versions"] | ["compatibility", "subjects", _, "versions", _]) => {
            return Err(not_allowed(method));
        }
        _ => return Err(no_route()),
    };
    Ok(Reply::Json(value))
}

/// Routes a request whose `path` follows `/subjects/SUBJECT`.
fn route_subject(call: &Call, method: &str, subject: &str, path: &[&str]) -> ApiResult<Reply> {
    let value = match (method, path) {
        ("POST", []) => register::look_up(call, subject)?,
        ("DELETE", []) => delete::subject(call, subject)?,
        ("GET", ["versions"]) => query::versions(call, subject)?,
        ("POST", ["versions"]) => register::register(call, subject)?,
        ("GET", ["versions", version]) => query::version(call, subject, version)?,
        ("DELETE", ["versions", version]) => delete::version(call, subject, version)?,
        ("GET", ["versions", version, "schema"]) => return query::version(call, subject, version).map(text_of),
        ("GET", ["versions", version, "referencedby"]) => query::referenced_by(call, subject, version)?,
        (_, [] | ["versions"] | ["versions", _] | ["versions", _, "schema" | "referencedby"]) => {
            return Err(not_allowed(method));
        }
        _ => return Err(no_route()),
    };
    Ok(Reply::Json(value))
}

fn text_of(described: Value) -> Reply {
    Reply::Text(described["schema"].as_str().unwrap_or_default().into())
}

fn not_allowed(method: &str) -> ApiError {
    Code::MethodNotAllowed.because(format!("This path does not support {method}."))
}

fn no_route() -> ApiError {
    Code::NotFound.because("No such path. Write a slash in a subject's name as %2F.")
}
