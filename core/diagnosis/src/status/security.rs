//! The errors of a client that a secured cluster rejects.

use lab_runtime::{
    trace::{Event, EventKind, SecurityEvent},
    view::{AccessView, ClientView, ProcessState},
};

pub fn access(client: &ClientView) -> &AccessView {
    match client {
        ClientView::Producer(producer) => &producer.access,
        ClientView::Consumer(consumer) => &consumer.access,
        ClientView::Application(application) => &application.consumer.access,
    }
}

/// Returns a running client's authentication or authorization error, or else its latest failed TLS handshake.
pub fn error(events: &[Event], client: &ClientView) -> Option<String> {
    let who = Some(client.who()).filter(|who| who.process != ProcessState::Down)?;
    // Only the server reports a failed handshake, with the address that the simulator gives the client.
    let host = format!("client-{}:", who.id);
    let handshake = |event: &Event| match &event.kind {
        EventKind::Started | EventKind::BatchAcked { .. } | EventKind::RecordsRead { .. } if event.node == who.id => {
            Some(None)
        }
        EventKind::Security(change) if let SecurityEvent::TlsFailed { remote, why } = &**change => {
            remote.starts_with(&host).then(|| Some(format!("TLS handshake failed: {why}")))
        }
        _ => None,
    };
    let failed_handshake = || events.iter().rev().find_map(handshake).flatten();
    access(client).error.clone().or_else(failed_handshake)
}
