//! The flow scene of a secured cluster: each client's connection to the brokers, and the ACLs and quotas that govern it.
//!
//! Errors, principals and ACLs are text of any length, so CSS lays this scene out (`static/css/gate.css`).

mod capture;
mod client;

use lab_core::{
    trace::{EventKind, SecurityEvent},
    view::{ClientView, ListenerView, SecurityView},
};
use yew::prelude::*;

pub(super) use self::capture::Captured;
use super::{canvas::Canvas, context::Cx, widgets};
use crate::{
    base::icon::Glyph,
    state::model::{self, security},
    views::widgets::log::record::Shape,
};

const MAX_CLIENTS: usize = 4;
const MAX_RULES: usize = 12;

/// Draws the scene, and returns a nominal height. The style sheet lets the content decide the actual height.
pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, security: &SecurityView) -> f64 {
    let clients: Vec<&ClientView> = cx.view.clients.iter().take(MAX_CLIENTS).collect();
    let more = cx.view.clients.len() - clients.len();
    let has_quotas = !security.quotas.is_empty() || cx.highlight("quotas").is_some();
    let is_exposed = |client: &&&ClientView| !security::access(client).protocol.uses_tls();
    // A step that asks what a capture reveals highlights something else, so that the scene does not answer it.
    let tapped = match cx.highlight("capture") {
        Some(_) => clients.first(),
        None => clients.iter().find(is_exposed).filter(|_| cx.highlights.is_empty()),
    };
    let rates = clients.iter().map(|client| security::byte_rate(cx.view, cx.events, client.who().id));
    let full_rate = has_quotas.then(|| rates.max().unwrap_or_default());
    canvas.event = clients.iter().find_map(|client| client::status(cx, client));
    canvas.custom(html! {
        <div key="access" class="sc-access" style={format!("--rows:{}", clients.len() + 1)}>
            { for clients.iter().map(|client| client::draw(cx, client, full_rate)) }
            if more > 0 { <small class="sc-more">{ format!("and {more} more, listed in the inspector") }</small> }
            { brokers(cx, security) }
            <div class="sc-panels">
                { tapped.map(|client| capture::draw(cx, client.who())) }
                if security.authorizer { { acls(cx, security) } }
                if has_quotas { { quotas(cx, security) } }
            </div>
        </div>
    });
    cx.height
}

/// Renders a card that lessons highlight as `part`. It takes the focus, so that a keyboard can scroll to it.
fn panel(cx: &Cx<'_>, part: &'static str, glyph: &'static str, title: String, content: Html) -> Html {
    html! {
        <section class={classes!("sc-card", cx.lit(part))} data-part={part} tabindex="0" role="group" aria-label={title.clone()}>
            { widgets::title(glyph, title, Html::default()) }{ content }
        </section>
    }
}

fn brokers(cx: &Cx<'_>, security: &SecurityView) -> Html {
    let listener = |listener: &ListenerView| {
        let part = format!("listener:{}", listener.name);
        html! {
            <li class={classes!(cx.lit(&part))} data-part={part.clone()}>
                <Glyph name={if listener.protocol.uses_tls() { "lock" } else { "unlock" }} />
                <b>{ &listener.name }</b><small>{ format!("port {}", listener.port) }</small><code>{ listener.protocol.name() }</code>
            </li>
        }
    };
    let name = &cx.subject.partition;
    let tail = cx.log(name).map_or(&[][..], |log| &log.tail);
    let newest = &tail[tail.len().saturating_sub(cx.pick(3, 2))..];
    let chips = newest.iter().filter_map(|record| cx.chip_at(name, record.offset));
    let stored = model::health::count(cx.extent(name, 0).1.saturating_sub(cx.incoming(name)) as usize, "record");
    let ids: Vec<_> = model::brokers(cx.view).map(|(node, _)| node.id).collect();
    let title = if let [only] = ids[..] { format!("Broker {only}") } else { format!("{} brokers", ids.len()) };
    html! {
        <section class="sc-card sc-servers" role="group" aria-label="Listeners and log">
            { widgets::title("broker", title, Html::default()) }
            <ul class="sc-listeners" aria-label="Listeners">{ for security.listeners.iter().map(listener) }</ul>
            <div class={classes!("sc-stored", cx.lit("topic"))} data-part={format!("topic:{}", name.topic)}>
                <small><b>{ name.to_string() }</b>{ format!(", {stored} written") }</small>
                <div>{ for chips.map(|chip| chip.inline(Shape::Row)) }</div>
            </div>
            if let Some((line, age_ms)) = last_rejection(cx) {
                <div><small>{ format!("Latest rejection in the log, {} s ago", age_ms / 1000) }</small><p class="sc-logged">{ line }</p></div>
            }
        </section>
    }
}

/// Returns the newest failed handshake, failed login or denied request that a server logged, and its age in milliseconds.
fn last_rejection(cx: &Cx<'_>) -> Option<(String, u64)> {
    cx.last(|event| match &event.kind {
        EventKind::Security(change) => match &**change {
            SecurityEvent::AuthenticationFailed { why, .. } | SecurityEvent::TlsFailed { why, .. } => Some(why.clone()),
            SecurityEvent::Denied { principal, operation, resource, api, .. } => {
                Some(format!("{principal} was denied {operation} on {resource} ({api} request)"))
            }
            _ => None,
        },
        _ => None,
    })
}

fn acls(cx: &Cx<'_>, security: &SecurityView) -> Html {
    let rows = security.acls.iter().map(|acl| {
        let [permission, principal, operation, resource] = security::acl_cells(acl);
        html! {
            <li><span class={if acl.allow { "sc-good" } else { "sc-warning" }}>{ permission }</span>
                <code>{ principal }</code><b>{ operation }</b><span>{ resource }</span></li>
        }
    });
    let content = html! { <>{ rules(rows, "No ACL exists.") }{ last_command(cx, "kafka-acls") }</> };
    panel(cx, "acls", "shield", "ACLs".into(), content)
}

fn quotas(cx: &Cx<'_>, security: &SecurityView) -> Html {
    let rows = security.quotas.iter().map(|quota| {
        let [entity, limit] = security::quota_cells(quota);
        html! { <li><b>{ entity }</b><code>{ limit }</code></li> }
    });
    let content = html! { <>{ rules(rows, "No quota is set.") }{ last_command(cx, "_rate=") }</> };
    panel(cx, "quotas", "sliders", "Quotas".into(), content)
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
fn last_command(cx: &Cx<'_>, text: &str) -> Html {
    let begins_at = cx.lab.lesson().map(|lesson| lesson.begins_at).unwrap_or_default();
    let typed = cx.events.iter().rev().take_while(|event| event.at >= begins_at).find_map(|event| match &event.kind {
        EventKind::Typed { line } if line.contains(text) => Some(line.clone()),
        _ => None,
    });
    html! { if let Some(line) = typed { <div><small>{ "Latest command" }</small><p class="sc-logged">{ line }</p></div> } }
}
