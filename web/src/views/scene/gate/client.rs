//! A client of a secured cluster: its principal, its progress or error, and its connection.

use lab_core::view::ClientView;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::model::{security, subject::Hop},
    views::{
        scene::{context::Cx, controls, widgets},
        widgets::log::record::Shape,
    },
};

/// Renders the card and the connection of `client`. With `full_rate`, the card has a meter that is full at that rate.
pub(super) fn draw(cx: &Cx<'_>, client: &ClientView, full_rate: Option<u64>) -> Html {
    let (who, access) = (client.who(), security::access(client));
    let (glyph, kind, class, progress) = match client {
        ClientView::Producer(p) => {
            let progress = format!("{} acknowledged, {} waiting, {} failed", p.acked, p.waiting, p.failed);
            ("producer", "Producer", widgets::process_class(p.process), progress)
        }
        ClientView::Consumer(c) => {
            let group = c.group_id.as_ref().map(|id| format!(" in group {id}")).unwrap_or_default();
            let progress = widgets::consumer_state(c).map_or_else(|| format!("{} read{group}", c.read), String::from);
            ("consumer", "Consumer", widgets::consumer_class(c), progress)
        }
        ClientView::Application(a) => {
            ("app", "Application", widgets::process_class(who.process), format!("{} read", a.consumer.read))
        }
    };
    let (name, part) = (format!("{kind} {}", who.name), format!("client:{}", who.name));
    let error = security::error(cx.events, client);
    let principal = html! { <code data-word="principal">{ security::principal(access) }</code> };
    html! {
        <>
            <section class={classes!("sc-card", "sc-party", class, cx.lit(&part))} data-part={part.clone()} data-node={who.id.to_string()} role="group" aria-label={name.clone()}>
                { widgets::title(glyph, name, principal) }
                <small>{ progress }</small>
                if let Some(full_rate) = full_rate { { meter(cx, client, full_rate) } }
                if let Some(error) = &error { <p class="sc-error"><Glyph name="alert" /><span>{ error }</span></p> }
                { controls::process(cx, who.id, &format!("{} {}", kind.to_lowercase(), who.name), who.process) }
            </section>
            { connection(cx, client, error.is_some()) }
        </>
    }
}

/// Returns a sentence for the status line if the client is rejected or throttled.
pub(super) fn status(cx: &Cx<'_>, client: &ClientView) -> Option<String> {
    let state = match security::error(cx.events, client) {
        Some(_) if security::access(client).is_denied => "not authorized",
        Some(_) => "unable to connect",
        None if security::access(client).throttle_ms > 0 => "throttled",
        None => return None,
    };
    Some(format!("Client {} is {state}.", client.who().name))
}

fn meter(cx: &Cx<'_>, client: &ClientView, full_rate: u64) -> Html {
    let (rate, access) = (security::byte_rate(cx.view, cx.events, client.who().id), security::access(client));
    let delay = match (access.throttle_ms, access.throttled_ms) {
        (0, 0) => html! { <small>{ "Never throttled" }</small> },
        (0, _) => html! { <small>{ "Not throttled now" }</small> },
        (ms, _) => html! { <span class="sc-warning">{ format!("Throttled for {ms} ms") }</span> },
    };
    html! {
        <div class="sc-rate">
            <b>{ security::rate_text(rate) }</b>{ delay }
            <i aria-hidden="true" style={format!("--share:{}%", 100 * rate / full_rate.max(1))}></i>
        </div>
    }
}

/// Renders the connection's protocol and mechanism, and the records that travel on it.
fn connection(cx: &Cx<'_>, client: &ClientView, has_error: bool) -> Html {
    let (id, access) = (client.who().id, security::access(client));
    let is_encrypted = access.protocol.uses_tls();
    let flights = cx.flights.iter().filter(|flight| cx.has_motion && flight.progress >= 0.0).filter_map(|flight| {
        let share = match flight.hop {
            Hop::Produce if flight.frame.from == id => flight.progress,
            Hop::Consume if flight.frame.to == id => 1.0 - flight.progress,
            _ => return None,
        };
        let cargo = match cx.cargo(flight).first() {
            Some(chip) if !flight.frame.encrypted => chip.inline(Shape::Letter),
            _ => html! { <Glyph name="lock" /> },
        };
        Some(html! { <span style={format!("left:{}%", (share * 100.0) as i32)}>{ cargo }</span> })
    });
    html! {
        <div class={classes!("sc-connection", is_encrypted.then_some("is-encrypted"), has_error.then_some("is-broken"))}
            role="group" aria-label={format!("Connection of {}", client.who().name)}>
            <b><Glyph name={if is_encrypted { "lock" } else { "unlock" }} />{ if is_encrypted { "TLS (model)" } else { "Not encrypted" } }</b>
            <div aria-hidden="true">{ for flights }</div>
            <small>{ &access.mechanism }</small>
        </div>
    }
}
