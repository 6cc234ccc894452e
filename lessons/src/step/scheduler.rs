//! The scheduler for a directed step. Its whole run is known in advance, so only what its rows show gets screen time.
//!
//! `trace` pairs each event with the frame that caused it. `records`, `messages` and `scenes` turn those into flights
//! between the rows, whose places they look up in `samples`. `stops` lists the instants at which the clock stands still,
//! and `schedule` gives screen time to them and to the `waits` in between.

mod bootstrap;
mod ends;
mod messages;
mod nodes;
mod records;
mod samples;
mod scenes;
mod schedule;
mod stops;
mod system;
mod tiers;
mod trace;
mod waits;

use std::ops::Range;

use lab_common::id::NodeId;
use lab_picture::{
    activity::Content,
    frame::{Flight, Frame, Pace, Schedule, progress},
    place::{Place, Spot},
};
use lab_runtime::{
    machine::Time,
    view::{ClusterView, Deadline},
};

use self::{ends::ScheduleInput, stops::PinSlide};
use super::{
    StepRun,
    picture::{Body, Messages, Picture},
};
use crate::format::model::Lesson;

/// The screen time for which the premise is shown, before the step's action.
pub const PREMISE_MS: f64 = 250.0;

/// A flight that has no screen time yet.
#[derive(Clone)]
struct PendingFlight {
    /// The instant at which it is shown. For a frame, that is the last one before it takes effect.
    at: Time,
    flight: Flight,
    reveals: Option<Reveal>,
}

/// A mark that appears with a flight, where one instant has several events that must be seen in turn.
#[derive(Clone)]
enum Reveal {
    /// The last of these messages of the row at which the flight ends.
    Hop(Messages),
    /// The delivery in the column at which the flight ends.
    Delivery,
}

impl PendingFlight {
    fn at(at: Time, flight: Flight) -> Self {
        Self { at, flight, reveals: None }
    }

    /// Returns a pending flight that takes effect at the time `effect`.
    fn before(effect: Time, flight: Flight) -> Self {
        Self::at(Time(effect.0.saturating_sub(1)), flight)
    }
}

pub struct StepScheduler {
    schedule: Schedule,
    /// The screen times at which the callouts appear, in the order of their numbers.
    pub callouts: Vec<f64>,
    /// The screen times at which something has arrived or changed.
    changes: Vec<f64>,
    reveals: Vec<(Range<f64>, PendingFlight)>,
    slides: Vec<(Range<f64>, PinSlide)>,
    /// The deadlines that get a countdown while the cluster holds them.
    awaited: Vec<Deadline>,
    /// The lesson's names for the clients, which the countdowns use.
    clients: Vec<(NodeId, String)>,
}

impl StepScheduler {
    pub fn new(lesson: &Lesson, run: &StepRun) -> Self {
        let entries = trace::entries(run);
        let samples = samples::draw(lesson, run, &entries);
        let pending_flights = ScheduleInput::new(lesson, run, &entries, &samples).pending_flights();

        let view = run.ending.progress.evidence.view();
        let named = |id| (id, run.plan.actor(lesson, view, &Place::Node(id)).name);
        let clients = view.clients.iter().map(|client| named(client.who().id)).collect();
        Self { clients, ..schedule::fit(lesson, run, &samples, pending_flights) }
    }

    /// Returns the screen time of the ending, in milliseconds.
    pub fn length(&self) -> f64 {
        self.schedule.clock.end().1
    }

    pub fn time(&self, screen: f64) -> Time {
        self.schedule.clock.time(screen.clamp(0.0, self.length()))
    }

    /// Returns the screen time from which the clock runs on from `time`.
    pub fn screen(&self, time: Time) -> f64 {
        self.schedule.clock.screen(time).min(self.length())
    }

    pub fn pace(&self, screen: f64) -> Pace {
        self.schedule.clock.pace(screen)
    }

    /// Returns the screen time of the next change after `screen`, or of the one before it.
    pub fn neighbour(&self, screen: f64, is_later: bool) -> f64 {
        let mut changes = self.changes.iter().copied();
        match is_later {
            true => changes.find(|change| *change > screen).unwrap_or(self.length()),
            false => changes.rfind(|change| *change < screen).unwrap_or_default(),
        }
    }

    /// Returns the frame at `screen`, from the cluster's `view` at that time and the `picture` that is drawn from it.
    pub fn frame(&self, screen: f64, picture: &Picture, view: &ClusterView) -> Frame {
        let mut frame = self.schedule.frame(screen);
        frame.flights.retain(|(flight, _)| !has_lost_its_wire(flight, picture));
        if screen >= PREMISE_MS {
            frame.countdowns = waits::countdowns(&self.awaited, picture, view);
        }
        for countdown in &mut frame.countdowns {
            let concerned = [countdown.deadline.subject, countdown.deadline.holder];
            countdown.client = self.clients.iter().find(|(id, _)| concerned.contains(id)).map(|(_, name)| name.clone());
        }
        frame
    }

    /// Sets `picture` in motion, which is drawn from the cluster at the time of `screen`. This changes none of its
    /// values: it only reveals the callouts and events of one instant in turn, and lets pins glide to their offsets.
    pub fn animate(&self, screen: f64, picture: &mut Picture) {
        let time = self.time(screen);
        let revealed = self.callouts.partition_point(|start| *start <= screen);
        for (index, row) in picture.rows.iter_mut().enumerate() {
            for note in &mut row.notes {
                note.is_due &= note.number.is_some_and(|number| number <= revealed);
            }
            match &mut row.body {
                Body::Messages(messages) => self.reveal_hops(screen, &row.id, messages),
                Body::Lane(lane) => {
                    for (_, pending) in
                        self.reveals.iter().filter(|(span, pending)| pending.at == time && screen < span.end)
                    {
                        lane.statuses
                            .retain(|status| pending.flight.to.spot_in(&row.id) != Some(&Spot::Column(status.offset)));
                    }
                }
                Body::Log(log) => {
                    for (span, slide) in self.slides.iter().filter(|(_, it)| it.row == index && it.at == time) {
                        if let Some(pin) = log.pins.iter_mut().find(|pin| pin.id == slide.pin) {
                            pin.slide = slide.columns as f64 * (progress(span, screen) - 1.0);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    /// Makes the message that is on its wire the last of `messages`, which are those of the row with the ID `row`.
    fn reveal_hops(&self, screen: f64, row: &str, messages: &mut Messages) {
        let time = self.time(screen);
        for (span, pending) in
            self.reveals.iter().filter(|(span, pending)| pending.at == time || span.contains(&screen))
        {
            let (Some(Reveal::Hop(so_far)), Some(_)) = (&pending.reveals, pending.flight.to.spot_in(row)) else {
                continue;
            };
            let has_happened = so_far.hops.last().is_some_and(|hop| hop.at <= time);
            if has_happened && span.end <= screen || !has_happened && screen < span.start {
                continue;
            }

            messages.folded = so_far.folded;
            messages.hops = so_far.hops[..so_far.hops.len() - usize::from(screen < span.start)].to_vec();
            if screen < span.end {
                return;
            }
        }
    }
}

/// Whether `flight` is a record's pulse that is still fading after its member has revoked the partition.
fn has_lost_its_wire(flight: &Flight, picture: &Picture) -> bool {
    let is_record = matches!(flight.transfer.content, Content::Records { .. });
    is_record
        && picture.rows.iter().any(|row| match (&row.body, flight.from.spot_in(&row.id), flight.to.spot_in(&row.id)) {
            (Body::Group(group), Some(Spot::Item(partition)), Some(Spot::Item(member))) => {
                !group.queues.iter().any(|queue| queue.name == *partition && queue.reader.part == *member)
            }
            _ => false,
        })
}
