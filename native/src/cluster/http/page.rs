//! Serves the page's files, which are compiled into the binary. A binary without them serves build instructions
//! instead.

use std::borrow::Cow;

use axum::{
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::{Html, IntoResponse, Response},
};

/// A function that returns the content of one of the web page's static files by name, or `None` if there is no such
/// file.
pub type Files = fn(&str) -> Option<Cow<'static, [u8]>>;

/// The content codings with their files' endings, the smallest first. Browsers accept Brotli only over HTTPS and from
/// `localhost`.
const CODINGS: [(&str, &str); 2] = [("br", "br"), ("gzip", "gz")];

const MISSING: &str = "<!doctype html><title>Kafka lab</title>\
    <h1>The page is not built into this binary</h1>\
    <p>It was built with <code>--no-default-features</code>, or it is a debug build between releases. For a debug \
    build, run <code>cargo xtask page</code> and reload. Otherwise, install it with its default features.";

/// Builds the HTTP response for the static file at the URL `path`, where `/` means `index.html`. Sends a
/// precompressed copy if the `request` headers accept it.
pub(super) fn respond(files: Files, path: &str, request: &HeaderMap) -> Response {
    let name = match path.trim_start_matches('/') {
        "" => "index.html",
        name => name,
    };
    let accepted = request.get(header::ACCEPT_ENCODING).and_then(|accepted| accepted.to_str().ok()).unwrap_or_default();
    let mut usable = CODINGS.into_iter().filter(|(coding, _)| accepts(accepted, coding));
    let (coding, copy) =
        usable.find_map(|(coding, ending)| Some((coding, files(&format!("{name}.{ending}"))?))).unzip();

    // The binary has to inflate the original, so it is only asked for when no copy will do.
    let Some(file) = copy.or_else(|| files(name)) else {
        return match name {
            "index.html" => (StatusCode::SERVICE_UNAVAILABLE, Html(MISSING)).into_response(),
            _ => (StatusCode::NOT_FOUND, format!("not found: {path}\n")).into_response(),
        };
    };

    let mut response = file.into_response();
    let headers = response.headers_mut();
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if let Some(coding) = coding {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(coding));
    }
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type(name)));
    // Asset names contain a content hash, so they can be cached forever. The page itself and the service worker must be
    // revalidated.
    let cache =
        if name.contains('-') && !name.ends_with(".html") { "public, max-age=31536000, immutable" } else { "no-cache" };
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(cache));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // A framed page of a live cluster could be made to take clicks. The embedded view shows only simulations.
    if name != "embed.html" {
        headers.insert(header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
    }
    response
}

/// Returns whether the value of an `Accept-Encoding` header lists `coding` with a weight above zero (RFC 9110, 12.5.3).
fn accepts(header: &str, coding: &str) -> bool {
    header.split(',').any(|item| {
        let (name, weight) = item.split_once(';').unwrap_or((item, "q=1"));
        name.trim().eq_ignore_ascii_case(coding) && weight.contains(|digit| ('1'..='9').contains(&digit))
    })
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "wasm" => "application/wasm",
        "css" => "text/css; charset=utf-8",
        "txt" => "text/plain; charset=utf-8",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "ico" => "image/x-icon",
        "json" | "webmanifest" => "application/json",
        "woff2" => "font/woff2",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_copy_that_the_client_accepts_is_sent() {
        let files: Files = |name| (name != "b.js.br").then(Cow::default);
        for (path, accepted, expected) in [
            ("/a.js", "gzip, deflate, br", Some("br")),
            ("/b.js", "gzip, deflate, br", Some("gzip")),
            ("/a.js", "gzip, deflate", Some("gzip")),
            ("/a.js", "br;q=0.0, GZIP; q=0.5", Some("gzip")),
            ("/a.js", "identity", None),
        ] {
            let request = HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(accepted))]);
            let response = respond(files, path, &request);
            let coding = response.headers().get(header::CONTENT_ENCODING).map(|value| value.to_str().unwrap());
            assert_eq!(coding, expected, "{path} with {accepted}");
        }
    }
}
