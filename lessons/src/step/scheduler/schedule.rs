//! Gives screen time to each stop, and to the waits between them.

use lab_common::order::Order;
use lab_picture::{
    activity::{Channel, Content},
    frame::{Clock, Flight, HOP_MS, LONG_HOP_MS, SLIDE_MS, Schedule},
};
use lab_runtime::{machine::Time, trace::EventKind};

use super::{
    PREMISE_MS, PendingFlight, StepScheduler,
    samples::Sample,
    stops::{self, Reason, Stop, TOGETHER_MS},
    waits::{self, Wait, WaitKind},
};
use crate::{
    format::model::Lesson,
    step::{Knob, StepRun},
};

/// In a longer step, only the first flights of each kind travel. A hop is never shortened.
const MAX_LENGTH_MS: f64 = 36_000.0;
/// The screen time divided among a step's hops. Each gets between `HOP_MS` and `LONG_HOP_MS`.
const HOPS_MS: f64 = 8000.0;
/// The screen time that its waits share.
const WAITS_MS: f64 = 9000.0;
/// A wait plays in real time up to the first length, and never takes more than the second.
const WAIT_MS: (f64, f64) = (4000.0, 5500.0);
/// The most screen time of a wait without a countdown, while something goes on and while nothing does.
const BUSY_MS: f64 = 2500.0;
const IDLE_MS: f64 = 500.0;
/// The screen time for which a change stands before the next, and the most that all changes get.
const REST_MS: (f64, f64) = (200.0, 4000.0);
/// The screen time for which nothing moves after a callout.
const CALLOUT_PAUSE_MS: f64 = 1300.0;
/// The minimum screen time between two callouts.
const CALLOUT_INTERVAL_MS: f64 = 2500.0;
/// The most routine records that a step follows.
const MAX_FOLLOWED: usize = 3;

/// Returns the schedule with as many of `pending_flights` as can be played in time.
pub(super) fn fit(
    lesson: &Lesson,
    run: &StepRun,
    samples: &[Sample],
    mut pending_flights: Vec<PendingFlight>,
) -> StepScheduler {
    let mut pulses: Vec<PendingFlight> = pending_flights.extract_if(.., |pending| pending.flight.is_pulse).collect();
    pulses.order_by_key(|pending| pending.at);
    let mut stops = stops::list(samples, pending_flights);

    let instants = [run.starts_at()].into_iter().chain(stops.iter().map(|stop| stop.at)).chain([run.ends_at()]);
    let instants: Vec<Time> = instants.collect();
    let (waits, awaited) = waits::find(run, samples, &instants, &pulses);

    // Time passes evenly where it is an axis of the picture, or where the learner chooses a moment.
    let mut knobs = run.plan.opening.spec(lesson).knobs().iter();
    let mut pacing =
        Pacing { waits, has_time_axis: run.plan.has_time_axis(), has_moment: knobs.any(Knob::is_moment), haste: 1.0 };
    let wanted_ms: f64 = instants.array_windows().map(|[from, to]| pacing.screen_ms(*from, *to)).sum();
    pacing.haste = (wanted_ms / WAITS_MS).max(1.0);

    let mut most = stops.len();
    loop {
        let mut scheduler = schedule(run, &stops, &pacing, &pulses);
        if scheduler.length() <= MAX_LENGTH_MS || most == 0 {
            scheduler.awaited = awaited;
            scheduler.add_pulses(pulses, run);
            return scheduler;
        }
        most = most * 3 / 4;
        keep_first(&mut stops, most);
    }
}

/// Leaves the first `most` slides and flights of each channel. What the others bring simply appears.
fn keep_first(stops: &mut [Stop], most: usize) {
    let mut kinds: Vec<Option<Channel>> = Vec::new();
    for stop in stops {
        let kind = match &stop.reason {
            Reason::Flights(pending_flights) => Some(pending_flights[0].flight.transfer.channel),
            Reason::Slides(_) => None,
            Reason::Change | Reason::Callout => continue,
        };
        // Records are the last to go.
        let is_detail = matches!(kind, None | Some(Channel::Confirm | Channel::Acknowledge | Channel::Commit));
        kinds.push(kind);
        if kinds.iter().filter(|other| **other == kind).count() > if is_detail { most.div_ceil(4) } else { most } {
            stop.reason = Reason::Change;
        }
    }
}

/// The routine records that a step can follow, and how many more it may follow.
struct RoutineRecords<'a> {
    records: Vec<&'a PendingFlight>,
    left: usize,
}

impl<'a> RoutineRecords<'a> {
    /// A group's reads are the subject. Writes are only their context, unless the step would have no other flights.
    fn of(pulses: &'a [PendingFlight], has_flights: bool) -> Self {
        let records = pulses.iter().filter(|pending| pending.flight.transfer.content != Content::Heartbeat);
        let (writes, reads): (Vec<_>, Vec<_>) = records.partition(|pending| is_write(&pending.flight));
        match reads.is_empty() {
            true => Self { records: writes, left: usize::from(!has_flights) },
            false => Self { records: reads, left: MAX_FOLLOWED },
        }
    }
}

struct Pacing {
    waits: Vec<Wait>,
    has_time_axis: bool,
    has_moment: bool,
    /// The factor by which all waits are shortened, so that they fit their share.
    haste: f64,
}

impl Pacing {
    fn kind(&self, from: Time) -> Option<WaitKind> {
        self.waits.iter().find(|wait| (wait.from..wait.to).contains(&from)).map(|wait| wait.kind)
    }

    /// Returns the screen time in which the clock runs between two stops.
    fn screen_ms(&self, from: Time, to: Time) -> f64 {
        let gap_ms = ms_between(from, to);
        let most_ms = match self.kind(from) {
            _ if self.has_time_axis => gap_ms,
            Some(WaitKind::Busy) if !self.has_moment => BUSY_MS,
            Some(WaitKind::Idle) if !self.has_moment => IDLE_MS,
            _ => (WAIT_MS.0 + (gap_ms - WAIT_MS.0) / 4.0).min(WAIT_MS.1),
        };
        // The label of the pace names a whole rate.
        gap_ms / (self.haste * (gap_ms / most_ms).max(1.0)).round()
    }
}

fn schedule(run: &StepRun, stops: &[Stop], pacing: &Pacing, pulses: &[PendingFlight]) -> StepScheduler {
    let flights = stops.iter().filter(|stop| matches!(stop.reason, Reason::Flights(_))).count();
    let changes = stops.iter().filter(|stop| matches!(stop.reason, Reason::Change)).count();
    let hop_ms = (HOPS_MS / flights as f64).clamp(HOP_MS, LONG_HOP_MS);
    let rest_ms = (REST_MS.1 / changes as f64).min(REST_MS.0);

    let mut scheduler = StepScheduler::starting_at(run.starts_at());
    let mut routine = RoutineRecords::of(pulses, flights > 0);
    for (index, stop) in stops.iter().enumerate() {
        // A frame on a slow link travels while the clock runs.
        let departure = match &stop.reason {
            Reason::Flights(pending_flights) => {
                slow_departure(pending_flights).map_or(stop.at, |sent_at| sent_at.max(scheduler.now()))
            }
            _ => stop.at,
        };
        scheduler.run(departure, pacing, &mut routine);

        match &stop.reason {
            Reason::Change => {
                scheduler.changes.push(scheduler.length());
                // Whatever follows immediately gives it time enough.
                let next = stops.get(index + 1).map_or(run.ends_at(), |next| next.at);
                if next.ms_since(stop.at) > TOGETHER_MS {
                    scheduler.stand((rest_ms - pacing.screen_ms(stop.at, next)).max(0.0));
                }
            }
            Reason::Slides(slides) => {
                let span = scheduler.length()..scheduler.length() + SLIDE_MS;
                scheduler.slides.extend(slides.iter().map(|slide| (span.clone(), slide.clone())));
                scheduler.stand(SLIDE_MS);
            }
            Reason::Flights(pending_flights) => scheduler.fly(pending_flights, hop_ms),
            Reason::Callout => {
                scheduler.stand(
                    scheduler
                        .callouts
                        .last()
                        .map_or(0.0, |last| last + CALLOUT_INTERVAL_MS - scheduler.length())
                        .max(0.0),
                );
                scheduler.callouts.push(scheduler.length());
                scheduler.changes.push(scheduler.length());
                scheduler.stand(CALLOUT_PAUSE_MS);
            }
        }
    }

    scheduler.run(run.ends_at(), pacing, &mut routine);
    scheduler.stand(REST_MS.0);
    // Of the changes that are seen as one, the last is worth stepping to.
    scheduler.changes =
        scheduler.changes.chunk_by(|a, b| b - a < TOGETHER_MS as f64).map(|run| run[run.len() - 1]).collect();
    scheduler
}

/// Returns when the last of `pending_flights` was sent, if they have been on their wires for longer than a rest since.
fn slow_departure(pending_flights: &[PendingFlight]) -> Option<Time> {
    let PendingFlight { at, flight, .. } = &pending_flights[0];
    let sent_at = pending_flights.iter().map(|pending| pending.flight.transfer.sent_at).max()?;
    (*at < flight.transfer.arrives_at && ms_between(sent_at, *at) > REST_MS.0).then_some(sent_at)
}

fn is_write(flight: &Flight) -> bool {
    flight.transfer.channel == Channel::Write
}

fn ms_between(from: Time, to: Time) -> f64 {
    to.0.saturating_sub(from.0) as f64 / 1000.0
}

impl StepScheduler {
    fn starting_at(start: Time) -> Self {
        let mut clock = Clock::new(start, 1);
        clock.advance(start, PREMISE_MS);
        Self {
            schedule: Schedule::new(clock),
            callouts: Vec::new(),
            changes: Vec::new(),
            reveals: Vec::new(),
            slides: Vec::new(),
            awaited: Vec::new(),
            clients: Vec::new(),
        }
    }

    /// Returns the cluster's time at the end of what is scheduled so far.
    fn now(&self) -> Time {
        self.schedule.clock.end().0
    }

    fn stand(&mut self, ms: f64) {
        self.schedule.clock.advance(self.now(), ms);
    }

    /// Lets the clock run until `to`. If nothing is awaited meanwhile, a `routine` record may travel halfway.
    fn run(&mut self, to: Time, pacing: &Pacing, routine: &mut RoutineRecords<'_>) {
        let from = self.now();
        if to <= from {
            return;
        }
        let mut ms = pacing.screen_ms(from, to);

        let can_follow = routine.left > 0 && pacing.kind(from) == Some(WaitKind::Busy) && ms >= LONG_HOP_MS;
        let second_half = Time(from.0.midpoint(to.0))..to;
        if let Some(pending) = routine.records.iter().find(|pending| can_follow && second_half.contains(&pending.at)) {
            let before_ms = ms * ms_between(from, pending.at) / ms_between(from, to);
            self.schedule.clock.advance(pending.at, before_ms);
            self.fly(
                &[PendingFlight::at(pending.at, Flight { is_pulse: false, ..pending.flight.clone() })],
                HOP_MS.midpoint(LONG_HOP_MS),
            );
            routine.left -= 1;
            ms -= before_ms;
        }
        self.schedule.clock.advance(to, ms);
    }

    fn fly(&mut self, pending_flights: &[PendingFlight], hop_ms: f64) {
        let PendingFlight { at, flight, .. } = &pending_flights[0];
        let ms = match flight.transfer.content {
            Content::Crown => LONG_HOP_MS,
            // Its label must be read.
            Content::Hop | Content::Partition | Content::Message { .. } => hop_ms.midpoint(LONG_HOP_MS),
            _ => hop_ms,
        };
        let start = self.length();
        self.schedule.clock.advance(*at, ms.max(ms_between(self.now(), *at).min(WAIT_MS.0)));

        let span = start..self.length();
        for pending in pending_flights {
            self.schedule.add_flight(pending.flight.clone(), span.clone());
            self.reveals.extend(pending.reveals.is_some().then(|| (span.clone(), pending.clone())));
        }
    }

    /// Adds each pulse whose wire is free, unless an action comes before it has faded.
    fn add_pulses(&mut self, pulses: Vec<PendingFlight>, run: &StepRun) {
        let faults = run.events().filter(|event| event.kind.is_action() || event.kind == EventKind::Stopped);
        let faults: Vec<Time> = faults.map(|event| event.at).collect();
        let mut fading: Vec<(f64, Flight)> = Vec::new();
        for PendingFlight { at, flight, .. } in pulses {
            let start = self.screen(at);
            let end = start + HOP_MS;
            fading.retain(|(end, _)| *end + REST_MS.0 > start);

            let is_free = fading.iter().all(|(_, other)| (&other.from, &other.to) != (&flight.from, &flight.to));
            let is_calm = || !faults.iter().any(|fault| (flight.transfer.sent_at..=self.time(end)).contains(fault));
            // A routine write must not draw the eye away from whatever holds the clock.
            let distracts = is_write(&flight) && ms_between(at, self.time(end)) < HOP_MS / 2.0;
            if is_free && !distracts && end <= self.length() && is_calm() {
                fading.push((end, flight.clone()));
                self.schedule.add_flight(flight, start..end);
            }
        }
    }
}
