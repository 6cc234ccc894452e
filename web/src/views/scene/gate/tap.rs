//! The gate reduced to one connection: a wire with an eavesdropper on it, and the broker's TLS and login checks.

use lab_drawing::geometry::{Path, Point, Rect, rect};
use lab_runtime::{
    trace::{Event, EventKind, PipelineEvent, SecurityEvent},
    view::{ClientView, SecurityView},
};
use yew::prelude::*;

use super::{CHECKS, capture, client};
use crate::{
    base::icon::Glyph,
    state::model::security,
    views::{
        scene::{
            canvas::{Canvas, Card, Line},
            context::SceneContext,
            widgets,
        },
        widgets::record::Shape,
    },
};

struct Layout {
    client: Rect,
    capture: Rect,
    broker: Rect,
    checks: [Rect; 2],
    log: Rect,
    /// The wire's points at the client, the tap, the two checks and the log.
    way: [Point; 5],
}

impl Layout {
    fn wide(width: f64) -> Self {
        let x = width - 424.0;
        Self {
            client: rect(0.0, 66.0, 156.0, 108.0),
            capture: rect(0.0, 236.0, x - 24.0, 178.0),
            broker: rect(x, 0.0, 424.0, 414.0),
            checks: [rect(x + 12.0, 48.0, 104.0, 180.0), rect(x + 124.0, 48.0, 136.0, 180.0)],
            log: rect(x + 276.0, 48.0, 136.0, 354.0),
            way: [156.0, x.midpoint(156.0), x + 64.0, x + 192.0, x + 276.0].map(|x| (x, 120.0)),
        }
    }

    fn narrow(width: f64) -> Self {
        Self {
            client: rect(0.0, 0.0, width, 34.0),
            capture: rect(104.0, 42.0, width - 104.0, 148.0),
            broker: rect(0.0, 198.0, width, 180.0),
            checks: [224.0, 262.0].map(|y| rect(6.0, y, width - 12.0, 34.0)),
            log: rect(6.0, 308.0, width - 12.0, 64.0),
            way: [34.0, 116.0, 241.0, 279.0, 308.0].map(|y| (50.0, y)),
        }
    }
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, security: &SecurityView, view: &ClientView) -> f64 {
    let layout = if cx.is_narrow() { Layout::narrow(cx.width) } else { Layout::wide(cx.width) };
    let [start, tap, tls, login, end] = layout.way;
    let who = view.who();
    let access = security::access(view);
    let has_new_password = has_new_password(cx, view);
    let password = |text: &'static str, class: &'static str| html! { <span class={classes!("gt-password", class)}><Glyph name="badge" />{ text }</span> };

    let broker = html! { if has_new_password.is_some() { { password("New SCRAM password", "is-new") } } };
    canvas.area(["broker", "Broker"], layout.broker, broker);
    let content = html! {
        <>
            <code>{ access.protocol.name() }</code>
            { has_new_password.map(|is_new| if is_new { password("New password", "is-new") } else { password("Old password", "is-old") }) }
        </>
    };
    let title = widgets::title_of(cx, who.name);
    canvas.part([&format!("client:{}", who.name), &title], ["producer", "gt-client"], layout.client, content);

    let mut stops = client::stops(cx, view, security, security::error(cx.events, view).is_some());
    // The broker has decided before the client learns of it.
    let mut since_start =
        cx.events.iter().rev().take_while(|event| event.node != who.id || event.kind != EventKind::Started);
    if since_start.any(|event| is_rejection(event, who.name)) {
        stops[1] = (client::Outcome::Failed, format!("{} failed", access.mechanism));
    }
    if stops[0].0 == client::Outcome::Passed {
        stops[0].1 = "Decrypts".into();
    }
    let has_failed = stops.iter().any(|(outcome, _)| *outcome == client::Outcome::Failed);
    // Until the client has sent something, the checks would give a prediction away.
    let has_begun = has_failed || !cx.flights.is_empty() || capture::has_any(cx, who);
    for (index, point) in [tls, login].into_iter().enumerate() {
        let (part, _, title, _) = CHECKS[index];
        let (outcome, text) =
            if has_begun { stops[index].clone() } else { (client::Outcome::Unreached, String::new()) };
        let (class, glyph) = outcome.look();
        let card = Card::new(part, layout.checks[index], classes!("sc-set", "gt-check", class)).named(title, "");
        canvas.card(card, html! { <><b>{ title }</b><small>{ text }</small></> });
        if cx.is_narrow() {
            canvas.landmark("", layout.checks[index].grown(-6.0));
        }
        let light = html! { <Glyph name={glyph} {class} /> };
        canvas.mark(&format!("light:{part}"), Rect::around(point, (28.0, 28.0)), "gt-light", light);
    }

    let name = &cx.subject.partition;
    let (first, next) = cx.extent(name, 0);
    let records = widgets::records(cx, name, first.max(next - cx.pick(6, 3))..next, Shape::ShortRow);
    canvas.part(["topic", &name.to_string()], ["disk", "gt-log"], layout.log, records);
    canvas.part(["capture", "Eavesdropper"], ["search", "gt-capture"], layout.capture, capture::secrets(cx, who));

    let wire = |from, to| Path::through(&[from, to]);
    if stops[0].0 == client::Outcome::Passed {
        canvas.wire(&wire(start, tls), Line::Tunnel);
    }
    canvas.wire(&wire(tap, cx.pick((tap.0, layout.capture.y), (layout.capture.x, tap.1))), Line::Broken);
    canvas.mark("tap", Rect::around(tap, (28.0, 28.0)), "sc-fault", html! { <Glyph name="search" /> });
    canvas.link(["client", "topic"], &wire(start, end), Line::Idle);
    canvas.carry(["client", "tls"], &wire(start, tls));
    canvas.carry(["client", "authentication"], &wire(start, login));
    canvas.carry(["tls", "topic"], &wire(tls, end));
    layout.broker.bottom()
}

fn is_rejection(event: &Event, name: &str) -> bool {
    let EventKind::Security(decision) = &event.kind else { return false };
    matches!(&**decision, SecurityEvent::AuthenticationFailed { client, .. } if client == name)
}

/// Returns whether `client` has got a password since an administrator replaced its user's, if one has.
fn has_new_password(cx: &SceneContext<'_>, client: &ClientView) -> Option<bool> {
    let user = security::access(client).principal.trim_start_matches("User:");
    let mut is_configured = false;
    for event in cx.events.iter().rev() {
        match &event.kind {
            EventKind::Pipeline(PipelineEvent::Configured { key, .. })
                if key == "sasl.password" && event.node == client.who().id =>
            {
                is_configured = true;
            }
            EventKind::Typed { line } if line.contains("[password=") && line.split(' ').any(|word| word == user) => {
                return Some(is_configured);
            }
            _ => {}
        }
    }
    None
}
