//! The server of the live cluster browser: the calls of `lab_browse`, under `/api/browse/`. It uses only Kafka's public
//! APIs, so it serves `up`, `dev` and `attach` alike.

mod cluster;
mod content;
mod export;
mod groups;
mod latest;
mod produce;
mod records;
mod resend;
mod routes;
mod schemas;
mod session;
mod subjects;
mod topics;

use axum::Router;

pub(crate) use self::session::Browser;
use self::{routes::Routes, session::Session};

/// Returns the routes of the calls, which the caller must protect with the page's token.
pub(crate) fn router(browser: &Browser) -> Router {
    let parts = [
        cluster::routes,
        topics::routes,
        records::routes,
        produce::routes,
        resend::routes,
        export::routes,
        schemas::routes,
        groups::routes,
    ];
    parts.into_iter().fold(Routes::new(browser.clone()), |routes, add| add(routes)).finish()
}

/// Returns the route that streams an export, for which the ticket in its path stands in for the token.
pub(crate) fn downloads(browser: &Browser) -> Router {
    export::download_route(browser.clone())
}
