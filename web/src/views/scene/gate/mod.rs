//! The gate scene: the checks that each client's requests pass, and the ACLs and quotas behind them.
//!
//! Errors, principals and ACLs are text of any length, so CSS lays this scene out (`static/css/gate.css`). A step can
//! reduce it to the `tap` on one connection, or to the `authorizer`.

mod authorizer;
mod capture;
mod client;
mod quota;
mod tap;

use lab_runtime::{
    trace::{EventKind, SecurityEvent},
    view::{AclView, ClientView, ListenerView, SecurityView},
};
use yew::prelude::*;

pub(super) use self::capture::Captured;
use super::{canvas::Canvas, context::SceneContext, widgets};
use crate::{base::icon::Glyph, state::model::security};

const MAX_CLIENTS: usize = 4;
const MAX_RULES: usize = 12;
/// The checks in the order in which a broker makes them, as (part, icon, title, title on a phone).
const CHECKS: [(&str, &str, &str, &str); 5] = [
    ("tls", "lock", "TLS", "TLS"),
    ("authentication", "badge", "Authentication", "Login"),
    ("acls", "shield", "ACL check", "ACLs"),
    ("topic", "log", "Log", "Log"),
    ("quotas", "sliders", "Quota", "Quota"),
];

/// Draws the scene, and returns a nominal height. The style sheet lets the content decide the actual height.
pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, security: &SecurityView) -> f64 {
    if let Some(client) = cx.highlight("tap").and(cx.view.clients.first()) {
        return tap::draw(cx, canvas, security, client);
    }
    if cx.highlight("authorizer").is_some() {
        return authorizer::draw(cx, canvas, security);
    }

    let clients: Vec<&ClientView> = cx.view.clients.iter().take(MAX_CLIENTS).collect();
    let more = cx.view.clients.len() - clients.len();
    let has_quotas = !security.quotas.is_empty() || cx.highlight("quotas").is_some();
    let is_exposed = |client: &&&ClientView| !security::access(client).protocol.uses_tls();
    // A step that asks what a capture reveals highlights something else, so that the scene does not answer it.
    let tapped = match cx.highlight("capture") {
        Some(_) => clients.first(),
        None => clients.iter().find(is_exposed).filter(|_| cx.highlights.is_empty()),
    };
    let column = |index: usize| {
        let (part, glyph, title, short) = CHECKS[index];
        html! {
            <div class={classes!("sc-card", "sc-column", cx.lit(part))} data-part={part} style={format!("--column:{}", index + 2)} aria-hidden="true">
                <b><Glyph name={glyph} />{ cx.pick(title, short) }</b>
            </div>
        }
    };
    canvas.custom(html! {
        <div key="gate" class="sc-access">
            <div class="sc-gate" style={format!("--rows:{}", 2 * clients.len() + 1)}>
                <small class="sc-phase is-connection">{ "Once per connection" }</small><small class="sc-phase is-request">{ "On every request" }</small>
                { for (0..CHECKS.len()).map(column) }
                { for clients.iter().enumerate().map(|(row, client)| client::draw(cx, client, security, row)) }
            </div>
            if more > 0 { <small class="sc-more">{ format!("and {more} more, listed in the inspector") }</small> }
            <div class="sc-panels">
                { tapped.map(|client| capture::draw(cx, client.who())) }
                if security.authorizer { { acls(cx, security) } }
                if has_quotas { { quota::draw(cx, &clients, security) } }
                if !security.authorizer && !has_quotas || cx.highlight("listener").is_some() { { listeners(cx, security) } }
                if let Some((line, age_ms)) = last_rejection(cx) {
                    { panel(cx, "rejection", "broker", "In the broker's log".into(), html! { <p class="sc-logged">{ format!("{} s ago: {line}", age_ms / 1000) }</p> }) }
                }
            </div>
        </div>
    });
    cx.height
}

/// Renders a card that lessons highlight as `part`. It takes the focus, so that a keyboard can scroll to it.
fn panel(cx: &SceneContext<'_>, part: &'static str, glyph: &'static str, title: String, content: Html) -> Html {
    html! {
        <section class={classes!("sc-card", cx.lit(part))} data-part={part} tabindex="0" role="group" aria-label={title.clone()}>
            { widgets::title(glyph, title, Html::default()) }{ content }
        </section>
    }
}

fn listeners(cx: &SceneContext<'_>, security: &SecurityView) -> Html {
    let listener = |listener: &ListenerView| {
        let part = format!("listener:{}", listener.name);
        html! {
            <li class={classes!(cx.lit(&part))} data-part={part.clone()}>
                <Glyph name={if listener.protocol.uses_tls() { "lock" } else { "unlock" }} />
                <b>{ &listener.name }</b><small>{ format!("port {}", listener.port) }</small><code>{ listener.protocol.name() }</code>
            </li>
        }
    };
    let list = html! { <ul class="sc-listeners">{ for security.listeners.iter().map(listener) }</ul> };
    panel(cx, "listeners", "broker", "Listeners".into(), list)
}

/// Returns the newest failed handshake, failed login or denied request that a server logged, and its age in milliseconds.
fn last_rejection(cx: &SceneContext<'_>) -> Option<(String, u64)> {
    cx.events.iter().rev().find_map(|event| {
        let EventKind::Security(change) = &event.kind else { return None };
        let line = match &**change {
            SecurityEvent::AuthenticationFailed { why, .. } | SecurityEvent::TlsFailed { why, .. } => why.clone(),
            SecurityEvent::Denied { principal, operation, resource, api, .. } => {
                format!("{principal} was denied {operation} on {resource} ({api} request)")
            }
            _ => return None,
        };
        Some((line, cx.view.at.ms_since(event.at)))
    })
}

fn acls(cx: &SceneContext<'_>, security: &SecurityView) -> Html {
    let row = |(index, acl): (usize, &AclView)| {
        let [permission, principal, operation, resource] = security::acl_cells(acl);
        html! {
            <li><i>{ index + 1 }</i><span class={if acl.allow { "sc-good" } else { "sc-warning" }}>{ permission }</span>
                <code>{ principal }</code><b>{ operation }</b><span>{ resource }</span></li>
        }
    };
    let content = html! {
        <>
            { rules(security.acls.iter().enumerate().map(row), "No ACL exists.") }
            if !cx.is_narrow() { <small>{ "Rules have no order. A matching Deny wins." }</small> }
            { last_command(cx, "kafka-acls") }
        </>
    };
    panel(cx, "acls", "shield", "ACLs".into(), content)
}

fn rules(rows: impl ExactSizeIterator<Item = Html>, if_empty: &'static str) -> Html {
    let count = rows.len();
    html! {
        <>
            if count == 0 { <small>{ if_empty }</small> } else { <ul class="sc-rules">{ for rows.take(MAX_RULES) }</ul> }
            if count > MAX_RULES { <small>{ format!("and {} more, listed in the inspector", count - MAX_RULES) }</small> }
        </>
    }
}

/// Renders the newest console command that contains `text`, unless it was part of an incident's injected fault.
fn last_command(cx: &SceneContext<'_>, text: &str) -> Html {
    let begins_at = cx.lab.lesson().map(|lesson| lesson.begins_at).unwrap_or_default();
    let typed = cx.events.iter().rev().take_while(|event| event.at >= begins_at).find_map(|event| match &event.kind {
        EventKind::Typed { line } if line.contains(text) => Some(line.clone()),
        _ => None,
    });
    html! { if let Some(line) = typed { <div><small>{ "Latest command" }</small><p class="sc-logged">{ line }</p></div> } }
}
