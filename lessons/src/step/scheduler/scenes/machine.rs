//! The flights into and out of a broker's page cache.

use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::Flight,
};
use lab_runtime::trace::{EventKind, RecordPreview};

use super::{Entry, ScheduleInput, Tone, between, labelled};

impl ScheduleInput<'_> {
    /// Returns an event's flights in the page-cache scene: records to a replica, or the acknowledgement to their producer.
    pub(super) fn between_caches(&self, entry: &Entry<'_>) -> Option<Vec<Flight>> {
        let transfers = match entry.event.kind {
            EventKind::BatchAcked { .. } => vec![labelled(entry.received.as_ref()?, "Ack", Tone::Good)],
            _ => self.arrived_records(entry)?,
        };
        let plain = transfers.into_iter().map(|transfer| Transfer { is_encrypted: false, ..transfer });
        Some(plain.filter_map(|transfer| self.to_replica(&transfer)).collect())
    }

    /// Returns the legs of a Fetch response within its broker when it is sent, and its last leg when it is read.
    pub(super) fn copies(&self, entry: &Entry<'_>) -> Option<Vec<Flight>> {
        let read = entry.received.as_ref().filter(|_| matches!(entry.event.kind, EventKind::RecordsRead { .. }));
        let mut frames = entry.effects.transfers.iter().chain(read);
        let mut response =
            frames.find(|it| it.channel == Channel::Read && it.partition.as_ref() == Some(&self.about))?.clone();
        if let Content::Records { first, .. } = &mut response.content {
            let tile = self.stored(entry.event.at, &self.about, response.sender, response.offsets.start);
            *first = tile.map(|tile| RecordPreview { key: tile.key, value: Some(tile.value) });
        }

        // `PlaintextTransportLayer.transferFrom` leaves the transfer to the kernel. `SslTransportLayer.transferFrom`
        // reads the file into a buffer, encrypts that into another, and writes the result to the socket.
        let way: &[&str] = match response.is_encrypted {
            true => &["page-cache", "buffer", "tls", "socket:tls"],
            false => &["page-cache", "socket:plain"],
        };
        if read.is_some() {
            let reader = format!("reader:{}", response.receiver);
            return Some(vec![between(response, way.last()?, &reader)]);
        }

        let copy = Transfer::of_event(entry.event, Channel::Other, response.content);
        let leg = |[from, to]: &[&str; 2]| {
            between(
                Transfer { is_encrypted: *from == "tls", offsets: response.offsets.clone(), ..copy.clone() },
                from,
                to,
            )
        };
        Some(way.array_windows().map(leg).collect())
    }
}
