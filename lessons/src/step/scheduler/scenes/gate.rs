//! The flights through a broker's security checks. A request ends at the check that rejects it.
//!
//! A client logs in on each of its connections, and repeats a rejected request. Only the first of each kind travels.

use lab_common::id::NodeId;
use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::{EventKind, SecurityEvent};

use super::{Entry, PendingFlight, ScheduleInput, Tone, between, labelled};

impl ScheduleInput<'_> {
    /// Returns what reaches a check or the log from the first client. The earlier messages of a login go to `pending_flights`.
    pub(super) fn on_tapped_wire(
        &self,
        entry: &Entry<'_>,
        pending_flights: &mut Vec<PendingFlight>,
    ) -> Option<Vec<Flight>> {
        let event = entry.event;
        let client = self.after(event.at).view.clients.first()?.who().id;
        let frame = entry.received.as_ref().filter(|frame| frame.sender == client);
        let EventKind::Security(decision) = &event.kind else {
            if !frame?.is_encrypted {
                return self.records_between(entry, "client", "topic");
            }
            // The network carries nothing of the record. It reappears where the broker decrypts it.
            let mut flights = vec![between(labelled(frame?, "Encrypted", Tone::Good), "client", "tls")];
            for record in self.arrived_records(entry)? {
                flights.push(between(Transfer::of_event(event, Channel::Handover, record.content), "tls", "topic"));
            }
            return Some(flights);
        };

        match **decision {
            SecurityEvent::TlsFailed { .. } => {
                let hello = Transfer::of_event(event, Channel::Other, Content::message("Connect", Tone::Plain));
                self.once(entry, client, between(hello, "client", "tls"), pending_flights)
            }
            SecurityEvent::Authenticated { .. } | SecurityEvent::AuthenticationFailed { .. } => {
                let frame = frame?;
                let exchange = self.login_exchange(frame);
                // PLAIN has one message (RFC 4616), and SCRAM three until the server can decide (RFC 5802).
                let (text, tone) = match exchange.len() {
                    1 if !frame.is_encrypted => ("Password", Tone::Bad),
                    3 if !frame.is_encrypted => ("Proof", Tone::Leader),
                    _ => ("Login", Tone::Leader),
                };
                let last = self.once(
                    entry,
                    client,
                    between(labelled(frame, text, tone), "client", "authentication"),
                    pending_flights,
                )?;
                if let ([_, challenge, name], false) = (&exchange[..], frame.is_encrypted) {
                    let name = between(labelled(name, "User name", tone), "client", "authentication");
                    let challenge = between(labelled(challenge, "Challenge", tone), "authentication", "client");
                    pending_flights
                        .extend([name, challenge].map(|it| PendingFlight::before(it.transfer.arrives_at, it)));
                }
                Some(last)
            }
            SecurityEvent::LoginFailed { .. } if event.node == client => {
                let response = labelled(entry.received.as_ref()?, "Rejected", Tone::Bad);
                self.once(entry, client, between(response, "authentication", "client"), pending_flights)
            }
            _ => None,
        }
    }

    /// Returns the SaslAuthenticate frames that end with `last`, newest first.
    fn login_exchange(&self, last: &Transfer) -> Vec<Transfer> {
        let mut exchange = Vec::new();
        let mut next = Some(last.event);
        while let Some(event) = next.and_then(|id| self.run.ending.world.event(id)) {
            if let EventKind::Sent(frame) = &event.kind {
                if frame.api_key != ApiKey::SaslAuthenticate.code() {
                    break;
                }
                exchange.push(Transfer::of_frame(event.id, event.at, frame));
            }
            next = event.cause;
        }
        exchange
    }

    /// Returns what passes the authorizer with the event of `entry`, or is stopped by it.
    pub(super) fn at_authorizer(&self, entry: &Entry<'_>, pending_flights: &[PendingFlight]) -> Option<Vec<Flight>> {
        let event = entry.event;
        let frame = entry.received.as_ref()?;
        let client = if self.after(event.at).view.node(event.node).is_some() { frame.sender } else { event.node };
        let card = format!("client:{client}");
        let check = |text: &str| if text.starts_with("Group") { "check:group" } else { "check:topic" };
        let once =
            |transfer, from: &str, to: &str| self.once(entry, client, between(transfer, from, to), pending_flights);

        let mut flights = match &event.kind {
            EventKind::Appended { partition, .. } if *partition == self.about => {
                self.records_between(entry, &card, "topic")
            }
            EventKind::RecordsRead { partition, .. } if *partition == self.about => {
                self.records_between(entry, "topic", &card)
            }
            EventKind::LeaderLearned { .. } => once(labelled(frame, "Metadata", Tone::Good), "check:topic", &card),
            EventKind::MemberJoined { .. } => once(frame.clone(), &card, "group"),
            EventKind::Security(decision) => match &**decision {
                SecurityEvent::Denied { resource, api, .. } => {
                    once(labelled(frame, api, Tone::Leader), &card, check(resource))
                }
                SecurityEvent::NotAuthorized { error } => {
                    once(labelled(frame, "Denied", Tone::Bad), check(error), &card)
                }
                _ => None,
            },
            _ => None,
        }?;

        // This picture has no eavesdropper, and the authorizer sees each request decrypted.
        for flight in &mut flights {
            flight.transfer.is_encrypted = false;
        }
        Some(flights)
    }

    /// Returns `flight`, unless `pending_flights` have one like it since `client` last started.
    fn once(
        &self,
        entry: &Entry<'_>,
        client: NodeId,
        flight: Flight,
        pending_flights: &[PendingFlight],
    ) -> Option<Vec<Flight>> {
        let mut earlier = self.entries.iter().map(|it| it.event).filter(|it| it.at <= entry.event.at);
        let started_at = earlier.rfind(|it| it.node == client && it.kind == EventKind::Started).map(|it| it.at);
        let mut since =
            pending_flights.iter().filter(|pending| Some(pending.at) >= started_at).map(|pending| &pending.flight);
        let is_repeat = since
            .any(|it| it.from == flight.from && it.to == flight.to && it.transfer.content == flight.transfer.content);
        (!is_repeat).then(|| vec![flight])
    }
}
