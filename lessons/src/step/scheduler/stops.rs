//! The instants at which a step's clock stands still, in the order in which they play.

use lab_common::order::Order;
use lab_picture::activity::{Channel, Content};
use lab_runtime::machine::Time;

use super::{PendingFlight, samples::Sample};
use crate::step::picture::{Body, Picture, Row};

/// Events that are this close in the cluster's time are seen as one.
pub(super) const TOGETHER_MS: u64 = 20;
/// A row that changes more often shows routine traffic, which does not end a wait.
const MAX_SHELF_CHANGES: usize = 14;

pub(super) struct Stop {
    pub at: Time,
    pub reason: Reason,
}

pub(super) enum Reason {
    /// The picture has changed by more than a figure.
    Change,
    Slides(Vec<PinSlide>),
    /// These flights are on their wires at the same time.
    Flights(Vec<PendingFlight>),
    Callout,
}

/// A pin that has advanced by a number of `columns` at the instant `at`.
#[derive(Clone)]
pub(super) struct PinSlide {
    pub at: Time,
    pub row: usize,
    pub pin: usize,
    pub columns: i64,
}

pub(super) fn list(samples: &[Sample], pending_flights: Vec<PendingFlight>) -> Vec<Stop> {
    let is_calm = |row: &usize| match samples[0].picture.rows[*row].body {
        Body::Shelf(_) => {
            samples.chunk_by(|a, b| a.picture.rows[*row].body == b.picture.rows[*row].body).count() <= MAX_SHELF_CHANGES
        }
        Body::Plot(_) | Body::Bands(_) | Body::Traffic(_) => false,
        _ => true,
    };
    let calm: Vec<usize> = (0..samples[0].picture.rows.len()).filter(is_calm).collect();
    let has_scene = samples[0].picture.rows.iter().any(|row| matches!(row.body, Body::Scene(_)));

    // The sort is stable, so this is also their order within an instant.
    let mut stops = Vec::new();
    for [before, after] in samples.array_windows() {
        let has_changed =
            calm.iter().any(|row| outline(&before.picture.rows[*row]) != outline(&after.picture.rows[*row]));
        stops.extend(
            (has_changed || has_scene && after.changes_scene).then_some(Stop { at: after.at, reason: Reason::Change }),
        );

        let slides = slides(&before.picture, after);
        stops.extend((!slides.is_empty()).then_some(Stop { at: after.at, reason: Reason::Slides(slides) }));
    }
    stops.extend(
        pending_flights.into_iter().map(|pending| Stop { at: pending.at, reason: Reason::Flights(vec![pending]) }),
    );
    stops.order_by_key(|stop| stop.at);

    let notes = samples[0].picture.rows.iter().flat_map(|row| &row.notes).filter(|note| note.number.is_some());
    for note in notes {
        add_callout(&mut stops, note.at);
    }
    join_flights(stops)
}

/// Adds a callout on an event at `at`. A commit or an assignment takes effect just after its event, so the callout
/// waits for that.
fn add_callout(stops: &mut Vec<Stop>, at: Time) {
    let is_effect = |stop: &&Stop| match &stop.reason {
        _ if stop.at.ms_since(at) > TOGETHER_MS => false,
        Reason::Flights(pending_flights) => pending_flights[0].flight.transfer.content == Content::Partition,
        _ => true,
    };
    let first = stops.partition_point(|stop| stop.at <= at);
    let index = first + stops[first..].iter().take_while(is_effect).count();
    let at = stops[..index].last().map_or(at, |stop| stop.at.max(at));
    stops.insert(index, Stop { at, reason: Reason::Callout });
}

/// Lets each flight travel with the previous ones, if it has the same purpose and is on its wire by then.
fn join_flights(stops: Vec<Stop>) -> Vec<Stop> {
    let mut joined: Vec<Stop> = Vec::new();
    for mut stop in stops {
        let previous = joined.iter_mut().rfind(|previous| !matches!(previous.reason, Reason::Change));
        match (previous, &mut stop.reason) {
            (Some(Stop { reason: Reason::Flights(group), .. }), Reason::Flights(next))
                if goes_with(group, &next[0]) =>
            {
                group.append(next);
            }
            _ => joined.push(stop),
        }
    }
    joined
}

fn goes_with(group: &[PendingFlight], next: &PendingFlight) -> bool {
    let PendingFlight { at, flight: first, .. } = &group[0];
    let transfer = &next.flight.transfer;
    let is_on_wire = next.at == *at || transfer.sent_at <= *at && next.at.ms_since(*at) <= TOGETHER_MS;
    // Two labels that meet on one wire could not be read, and a row draws one hop at a time.
    let is_opposite = group.iter().any(|pending| pending.flight.to == next.flight.from);
    let is_label = next.flight.is_within_row() && matches!(transfer.content, Content::Message { .. });
    let is_covered = is_label && group.iter().any(|pending| pending.flight.from == next.flight.from);
    is_on_wire
        && !is_opposite
        && !is_covered
        && transfer.channel == first.transfer.channel
        && transfer.channel != Channel::Other
}

/// Returns the pins whose offsets in the view change at the instant of `after`.
fn slides(before: &Picture, after: &Sample) -> Vec<PinSlide> {
    let mut slides = Vec::new();
    for (row, (old, new)) in before.rows.iter().zip(&after.picture.rows).enumerate().filter(|_| after.is_exact) {
        let (Body::Log(old), Body::Log(new), Some(axis)) = (&old.body, &new.body, new.axis) else { continue };
        for pin in &new.pins {
            let Some(earlier) = old.pins.iter().find(|earlier| earlier.id == pin.id) else { continue };
            let [from, to] = [earlier, pin].map(|pin| pin.offset.clamp(axis.first, axis.end));
            slides.extend((from != to).then_some(PinSlide { at: after.at, row, pin: pin.id, columns: to - from }));
        }
    }
    slides
}

/// Returns the words of `row` without its figures, because a counter that runs does not end a wait.
fn outline(row: &Row) -> String {
    let mut text = row.participant.to_string() + &row.marks().concat();
    text.retain(char::is_alphabetic);
    text
}
