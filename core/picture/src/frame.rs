//! One frame of any moving picture, and the schedule from which frames are read.
//!
//! A frame has no offsets, counts or states of its own. The page takes those from the cluster's view at [`Frame::time`],
//! so they belong to one instant. A network hop takes a millisecond, so a scheduler holds the [`Clock`] until it has been seen.

mod clock;
mod focus;
mod timers;

use std::ops::Range;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::machine::Time;

pub use self::{
    clock::{Clock, Pace, PaceLabel},
    focus::Focus,
    timers::{Countdown, Timer, Timers},
};
use crate::{
    activity::{Mark, MarkChange, Transfer, evict},
    place::Place,
};

/// The screen time of a short hop. Like every screen time, it is in milliseconds at speed 1.
pub const HOP_MS: f64 = 600.0;
/// The screen time of a hop whose label must be read, of the crown, and of a wire that moves.
pub const LONG_HOP_MS: f64 = 1200.0;
/// The screen time in which a pin slides to another offset.
pub const SLIDE_MS: f64 = 400.0;
/// The share of its wire at which a lost message stops, short of the mark of a cut.
pub const BEFORE_CUT: f64 = 0.4;

const MAX_SCHEDULED: usize = 20_000;
/// The number of most recently started flights or slides that a frame considers.
const MAX_OVERLAP: usize = 256;

/// A transfer between two places of a picture.
#[derive(Clone, Debug, PartialEq)]
pub struct Flight {
    pub transfer: Transfer,
    pub from: Place,
    pub to: Place,
    /// A place on its way.
    pub via: Option<Place>,
    /// Whether the flight only flashes on its wire, without holding the clock.
    pub is_pulse: bool,
}

impl Flight {
    pub fn new(transfer: Transfer, from: Place, to: Place) -> Self {
        Self { transfer, from, to, via: None, is_pulse: false }
    }

    /// Whether both its ends are in one row of a step's picture, which then has the wire.
    pub fn is_within_row(&self) -> bool {
        matches!(&self.from, Place::Row(row, _) if self.to.spot_in(row).is_some())
    }

    /// Returns the flight of `transfer` between the places that its sender and its receiver have on the map.
    pub fn on_map(transfer: Transfer) -> Self {
        let [from, to] = transfer.channel.ends(transfer.partition.as_ref(), transfer.sender, transfer.receiver);
        Self::new(transfer, from, to)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Frame {
    pub time: Time,
    pub pace: Pace,
    /// Everything that is on its way, with the share of that way which it has covered.
    pub flights: Vec<(Flight, f64)>,
    /// The marks that are gliding to the place of their present value, with the share that they have covered.
    pub slides: Vec<(MarkChange, f64)>,
    /// The time-outs that the picture names in words.
    pub countdowns: Vec<Countdown>,
}

impl Frame {
    pub fn slide(&self, partition: &TopicPartition, mark: &Mark) -> Option<&(MarkChange, f64)> {
        self.slides.iter().rfind(|(shift, _)| shift.partition == *partition && shift.mark == *mark)
    }

    /// Returns where to draw a mark whose offset in the view is `offset`.
    pub fn position(&self, partition: &TopicPartition, mark: &Mark, offset: i64) -> f64 {
        let slide = self.slide(partition, mark).filter(|(shift, _)| shift.to == offset);
        offset as f64 - slide.map_or(0.0, |(shift, share)| (shift.to - shift.from.max(0)) as f64 * (1.0 - share))
    }

    /// Returns the share of a column by which a broker's log, which ends at `end`, has yet to scroll.
    pub fn scroll(&self, partition: &TopicPartition, broker: NodeId, end: i64) -> f64 {
        (end as f64 - self.position(partition, &Mark::LogEnd(broker), end)).min(1.0)
    }

    /// Returns the flights that are not pulses.
    pub fn travelling(&self) -> impl Iterator<Item = &Flight> {
        self.flights.iter().map(|(flight, _)| flight).filter(|flight| !flight.is_pulse)
    }

    /// Adapts the frame to a user who prefers less motion: a message stands midway on its wire, and marks jump.
    pub fn reduce_motion(&mut self) {
        self.slides.clear();
        self.flights.retain(|(flight, _)| !flight.is_pulse);
        self.flights.iter_mut().for_each(|(_, share)| *share = BEFORE_CUT);
    }
}

/// Something that is drawn during a span of screen time.
struct Timed<T> {
    item: T,
    span: Range<f64>,
    /// The cluster's time until which the item stays at the end of its way, even after `span`.
    stays_until: Time,
    /// The cluster's time at which an action cancelled the item, or `Time::MAX`.
    cancelled_at: Time,
}

/// Flights and slides in screen time, with the clock that maps screen time to the cluster's.
pub struct Schedule {
    pub clock: Clock,
    flights: Vec<Timed<Flight>>,
    slides: Vec<Timed<MarkChange>>,
}

impl Schedule {
    pub fn new(clock: Clock) -> Self {
        Self { clock, flights: Vec::new(), slides: Vec::new() }
    }

    pub fn add_flight(&mut self, flight: Flight, span: Range<f64>) {
        insert(&mut self.flights, flight, span, Time::ZERO);
    }

    /// Adds a flight that is drawn until it has arrived, even if later holds delay its arrival beyond `span`.
    pub(crate) fn add_flight_until_arrival(&mut self, flight: Flight, span: Range<f64>) {
        let arrives_at = flight.transfer.arrives_at;
        insert(&mut self.flights, flight, span, arrives_at);
    }

    pub(crate) fn add_slide(&mut self, shift: MarkChange, span: Range<f64>) {
        insert(&mut self.slides, shift, span, Time::ZERO);
    }

    /// Ends every flight so far at the cluster's time `at`.
    pub(crate) fn cancel_flights(&mut self, at: Time) {
        for flight in self.flights.iter_mut().rev().take(MAX_OVERLAP) {
            flight.cancelled_at = flight.cancelled_at.min(at);
        }
    }

    pub fn frame(&self, screen: f64) -> Frame {
        let time = self.clock.time(screen);
        let mut flights = current(&self.flights, screen, time);
        for (_, share) in flights.iter_mut().filter(|(flight, _)| flight.transfer.is_lost && !flight.is_pulse) {
            *share = share.min(BEFORE_CUT);
        }

        let slides = current(&self.slides, screen, time);
        Frame { time, pace: self.clock.pace(screen), flights, slides, countdowns: Vec::new() }
    }
}

/// Keeps `all` in the order of their starts.
fn insert<T>(all: &mut Vec<Timed<T>>, item: T, span: Range<f64>, stays_until: Time) {
    assert!(span.start < span.end, "whatever moves takes screen time");
    evict(all, MAX_SCHEDULED);
    let index = all.partition_point(|other| other.span.start <= span.start);
    all.insert(index, Timed { item, span, stays_until, cancelled_at: Time::MAX });
}

fn current<T: Clone>(all: &[Timed<T>], screen: f64, time: Time) -> Vec<(T, f64)> {
    let begun = all.partition_point(|timed| timed.span.start <= screen);
    let recent = all[begun.saturating_sub(MAX_OVERLAP)..begun].iter();
    let drawn =
        recent.filter(|timed| (screen < timed.span.end || time < timed.stays_until) && time < timed.cancelled_at);
    drawn.map(|timed| (timed.item.clone(), progress(&timed.span, screen))).collect()
}

/// Returns the share of a way that is covered during `span` by the screen time `screen`, without a jolt at either end.
pub fn progress(span: &Range<f64>, screen: f64) -> f64 {
    let share = ((screen - span.start) / (span.end - span.start)).clamp(0.0, 1.0);
    share * share * (3.0 - 2.0 * share)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hold_puts_off_a_later_arrival_instead_of_hurrying_to_it() {
        let at = |ms| Time::ZERO.plus_ms(ms);
        let mut clock = Clock::new(Time::ZERO, 1);
        clock.hold(at(0), at(2000), 600.0);
        clock.hold(at(10), at(12), 2500.0);

        assert_eq!([12, 2000].map(|ms| clock.screen(at(ms))), [2500.0, 4488.0]);
        assert_eq!(clock.pace(3000.0), Pace::RealTime);
    }
}
