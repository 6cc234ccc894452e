//! The flights that are not records: a lesson's own messages, confirmations, votes, heartbeats, crowns and assignments.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::{Channel, Content, Mark, MarkChange, NOBODY, Transfer},
    frame::Flight,
    place::{Place, Spot},
};
use lab_runtime::{machine::Time, trace::EventKind};

use super::{PendingFlight, Reveal, ends::ScheduleInput, samples::Sample, trace::Entry};
use crate::step::{
    marks,
    picture::{Body, Heading, Hop, Messages, Row, Tone},
    places,
    places::CONTROLLER,
    plan::Source,
};

impl ScheduleInput<'_> {
    /// Returns a flight for each event that a row of messages declares.
    pub(super) fn hops(&self) -> Vec<PendingFlight> {
        let mut pending_flights = Vec::new();
        for sample in &self.samples[1..] {
            for row in &sample.picture.rows {
                let Body::Messages(messages) = &row.body else { continue };
                for (at, hop) in messages.hops.iter().enumerate().filter(|(_, hop)| hop.at == sample.at) {
                    let Some((flight, _)) = self.hop(sample, row, hop) else { continue };
                    // The messages of one instant keep their order.
                    let mut rest = messages.hops[at..].iter().filter_map(|hop| self.hop(sample, row, hop));
                    let is_arriving = hop.at > self.run.starts_at() && rest.any(|(_, is_arrival)| is_arrival);

                    let pending = if is_arriving {
                        PendingFlight::before(hop.at, flight)
                    } else {
                        PendingFlight::at(hop.at, flight)
                    };
                    let so_far = Messages { hops: messages.hops[..=at].to_vec(), ..messages.clone() };
                    pending_flights.push(PendingFlight { reveals: Some(Reveal::Hop(so_far)), ..pending });
                }
            }
        }
        pending_flights
    }

    /// Returns the flight of `hop`, and whether its event is the message's arrival rather than its departure.
    fn hop(&self, sample: &Sample, row: &Row, hop: &Hop) -> Option<(Flight, bool)> {
        let index = hop.event.checked_sub(self.run.premise.progress.evidence.seen())?;
        let Entry { event, received, .. } = self.entries.get(index as usize)?;
        let [left, right] = <[_; 2]>::try_from(places::participants(row)).ok()?;
        let [(sender, from), (receiver, to)] = match hop.heading {
            Heading::Right => [left, right],
            Heading::Left => [right, left],
            Heading::Nowhere => return None,
        };

        let [sender, receiver] = [sender, receiver].map(|participant| places::process(&sample.view, &participant.part));
        let is_arrival = sender != Some(event.node) && !event.kind.is_action();
        let joins_parties =
            |it: &Transfer| sender.is_none_or(|id| id == it.sender) && receiver.is_none_or(|id| id == it.receiver);
        let frame = match &event.kind {
            _ if is_arrival => received.clone(),
            EventKind::Sent(frame) => Some(Transfer::of_frame(event.id, event.at, frame)),
            _ => None,
        };
        // A lesson may also draw a call within a process, such as `send()`.
        let transfer =
            frame.filter(joins_parties).unwrap_or_else(|| Transfer::of_event(event, Channel::Other, Content::Hop));
        let transfer = Transfer { channel: Channel::Other, content: Content::Hop, is_lost: hop.is_lost, ..transfer };
        Some((Flight::new(transfer, from, to), is_arrival))
    }

    pub(super) fn add_messages(&self, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        let at = entry.event.at;
        for transfer in entry.effects.transfers.iter().filter(|transfer| !transfer.is_lost) {
            let flights = match transfer.channel {
                _ if transfer.content == Content::Heartbeat => Vec::from_iter(self.heartbeat(transfer)),
                Channel::Confirm => Vec::from_iter(self.confirmation(transfer)),
                Channel::FromController => Vec::from_iter(self.election_result(transfer)),
                Channel::Quorum => self.between_voters(transfer).unwrap_or_default(),
                _ => continue,
            };
            let shown_at = |flight: &Flight| if flight.is_pulse { at } else { self.last_on_wire(transfer) };
            pending_flights.extend(flights.into_iter().map(|flight| PendingFlight::at(shown_at(&flight), flight)));
        }

        for shift in &entry.effects.shifts {
            match &shift.mark {
                Mark::Leader => {
                    pending_flights.extend(self.crown(entry, shift).map(|flight| PendingFlight::at(at, flight)))
                }
                Mark::Reader(group) => pending_flights.extend(self.assignment(entry, group, shift)),
                _ => {}
            }
        }

        let flight = match (&entry.event.kind, &entry.received) {
            (EventKind::BatchAcked { .. }, Some(frame)) if frame.channel == Channel::Acknowledge => {
                self.acknowledgement(at, frame)
            }
            (EventKind::OffsetCommitted { partition, offset, .. }, Some(frame)) if frame.channel == Channel::Commit => {
                self.commit(at, frame, partition, *offset)
            }
            (EventKind::Appended { partition, .. }, Some(frame)) if frame.channel == Channel::Replicate => {
                let is_first = |it: &Flight| pending_flights.iter().all(|pending| pending.flight.to != it.to);
                self.new_replica(at, frame, partition).filter(is_first)
            }
            _ => None,
        };
        pending_flights.extend(flight.map(|flight| PendingFlight::before(at, flight)));
    }

    /// Returns the last instant before `transfer` arrives, or before an action may interfere with it.
    pub(super) fn last_on_wire(&self, transfer: &Transfer) -> Time {
        let mut actions = self.run.ending.world.actions().iter().map(|(at, _)| *at);
        let end = actions.find(|at| *at >= transfer.sent_at).unwrap_or(Time::MAX).min(transfer.arrives_at);
        Time(end.0.saturating_sub(1)).min(self.run.ends_at()).max(transfer.sent_at)
    }

    fn heartbeat(&self, transfer: &Transfer) -> Option<Flight> {
        let Sample { picture, view, .. } = self.before(transfer.sent_at);
        let from = places::in_rows(picture, view, transfer.sender)?;
        let to = match transfer.channel {
            Channel::ToController => places::of_part(picture, CONTROLLER)?,
            _ => picture.rows.iter().find_map(|row| match &row.body {
                Body::Group(group) if from.spot_in(&row.id).is_some() => {
                    places::coordinator(&self.run.plan, picture, group)
                }
                _ => None,
            })?,
        };
        Some(Flight { is_pulse: true, ..Flight::new(transfer.clone(), from, to) })
    }

    /// Returns a follower's Fetch request, in a step that shows the high watermark which it moves.
    fn confirmation(&self, fetch: &Transfer) -> Option<Flight> {
        self.has_pin("high-watermark").then_some(())?;
        let column = |broker| self.column(fetch.sent_at, fetch.partition.as_ref()?, broker, fetch.offsets.start - 1);
        Some(Flight::new(fetch.clone(), column(fetch.sender)?, column(fetch.receiver)?))
    }

    fn has_pin(&self, kind: &str) -> bool {
        self.run.plan.opening.spec(self.lesson).pins.iter().any(|pin| pin.split(':').next() == Some(kind))
    }

    /// Returns a leader's response to a producer that has a card. A row of messages draws its own.
    fn acknowledgement(&self, at: Time, response: &Transfer) -> Option<Flight> {
        let partition = response.partition.as_ref()?;
        self.replica(partition, response.sender)?;
        let from = self.column(at, partition, response.sender, response.offsets.start)?;
        let to = Some(self.process(at, response.receiver))
            .filter(|it| matches!(it, Place::Row(_, Spot::Whole | Spot::Item(_))))?;
        Some(Flight::new(Transfer { content: Content::message("Ack", Tone::Good), ..response.clone() }, from, to))
    }

    /// Returns an offset commit. It ends at the pin, which stands for the offset that the coordinator stores.
    fn commit(&self, at: Time, request: &Transfer, partition: &TopicPartition, offset: i64) -> Option<Flight> {
        let (lane, axis) = self.lane(at, partition, request.sender).filter(|_| self.has_pin("committed"))?;
        let (row, ..) = self.rows_of(partition).next()?;
        let Body::Log(log) = &self.before(at).picture.rows[row].body else { return None };

        // Auto-commit repeats an unchanged offset for ever.
        let column = |offset: i64| offset.clamp(axis.first, axis.end);
        let pin = log.pins.iter().find(|pin| pin.part == "committed-offset" && !pin.is_past);
        if column(pin.map_or(-1, |pin| pin.offset)) == column(offset) {
            return None;
        }
        let transfer =
            Transfer { content: Content::message(format!("Commit {offset}"), Tone::Leader), ..request.clone() };
        let last = Spot::Column((column(offset) - 1).max(axis.first));
        Some(Flight::new(transfer, self.place(lane, last.clone()), self.place(row, last)))
    }

    /// Returns a vote or the metadata records between two controllers that have a row.
    fn between_voters(&self, transfer: &Transfer) -> Option<Vec<Flight>> {
        let row_of = |id: NodeId| {
            self.run.plan.rows.iter().enumerate().find_map(|(index, row)| match row.source {
                Source::Metadata { controller, first } if controller == id => Some((index, first)),
                _ => None,
            })
        };
        let (from, first) = row_of(transfer.sender)?;
        let (to, _) = row_of(transfer.receiver)?;
        let flight = |transfer, spot: Spot| Flight::new(transfer, self.place(from, spot.clone()), self.place(to, spot));
        if transfer.partition.is_none() {
            return Some(vec![flight(transfer.clone(), Spot::Head)]);
        }

        let leader = self.after(transfer.sent_at).view.node(transfer.sender)?;
        let tiles = marks::metadata_tiles(leader, first, &transfer.offsets).into_iter();
        Some(
            tiles
                .map(|it| {
                    flight(Transfer { content: Content::Tile(it.clone()), ..transfer.clone() }, Spot::Column(it.offset))
                })
                .collect(),
        )
    }

    /// Returns the response from which an elected broker learns that it leads.
    fn election_result(&self, response: &Transfer) -> Option<Flight> {
        let to = self.replica(response.partition.as_ref()?, response.receiver)?;
        let from = places::controller(&self.before(response.sent_at).picture);
        Some(Flight::new(response.clone(), from, to))
    }

    fn crown(&self, entry: &Entry<'_>, shift: &MarkChange) -> Option<Flight> {
        let [from, to] = [shift.from, shift.to].map(|id| NodeId(id as i32)).map(|broker| {
            self.replica(&shift.partition, broker).or_else(|| self.chip(entry.event.at, &shift.partition, broker))
        });
        // The controller takes the leadership from one replica and gives it to another.
        let via = matches!(to, Some(Place::Row(_, Spot::Head)))
            .then(|| places::controller(&self.before(entry.event.at).picture));
        Some(Flight {
            via,
            ..Flight::new(Transfer::of_event(entry.event, Channel::Handover, Content::Crown), from?, to?)
        })
    }

    /// Returns a response that fills a replica which a reassignment is adding.
    fn new_replica(&self, at: Time, response: &Transfer, partition: &TopicPartition) -> Option<Flight> {
        let [from, to] = [response.sender, response.receiver].map(|broker| self.chip(at, partition, broker));
        let is_new = self.samples[0].view.replica(response.receiver, partition).is_none();
        is_new.then_some(Flight::new(Transfer { content: Content::Partition, ..response.clone() }, from?, to?))
    }

    /// Returns the head of the row that draws the replica of `partition` on `broker`.
    fn replica(&self, partition: &TopicPartition, broker: NodeId) -> Option<Place> {
        let (row, ..) = self.rows_of(partition).find(|(_, source, _)| **source == Source::Replica(broker))?;
        Some(self.place(row, Spot::Head))
    }

    /// Returns the chip of that replica in a row of placements, or its broker's card if the replica is gone.
    fn chip(&self, at: Time, partition: &TopicPartition, broker: NodeId) -> Option<Place> {
        let has_topic =
            |it: &Source| matches!(it, Source::Placement { topic } if topic.is_empty() || *topic == partition.topic);
        let row = &self.after(at).picture.rows[self.run.plan.rows.iter().position(|row| has_topic(&row.source))?];
        let cards = row.body.cards();

        let card = cards.iter().find(|card| card.name == broker.to_string())?;
        let chip = card.chips.iter().find(|chip| chip.part == format!("partition:{partition}"));
        Some(
            row.place(
                chip.map_or(Spot::Item(card.name.clone()), |chip| Spot::Chip(card.name.clone(), chip.part.clone())),
            ),
        )
    }

    /// Returns a partition on its way to the member that is assigned it, or back from the one that revokes it.
    fn assignment(&self, entry: &Entry<'_>, group: &str, shift: &MarkChange) -> Option<PendingFlight> {
        let event = entry.event;
        let is_its = |it: &Source| matches!(it, Source::Group { group: of, topic, .. } if of == group && *topic == shift.partition.topic);
        let row = self.run.plan.rows.iter().position(|row| is_its(&row.source))?;
        let name = &self.after(event.at).view.consumers().find(|consumer| consumer.id == event.node)?.name;
        let [queue, member] =
            [shift.partition.to_string(), format!("consumer:{name}")].map(|it| self.place(row, Spot::Item(it)));

        let of =
            |transfer| Transfer { partition: Some(shift.partition.clone()), content: Content::Partition, ..transfer };
        let local = of(Transfer::of_event(event, Channel::Handover, Content::Partition));
        Some(match entry.received.clone().filter(|frame| frame.channel == Channel::Membership) {
            _ if shift.to == NOBODY => PendingFlight::at(event.at, Flight::new(local, member, queue)),
            Some(response) => PendingFlight::before(event.at, Flight::new(of(response), queue, member)),
            None => PendingFlight::at(event.at, Flight::new(local, queue, member)),
        })
    }
}
