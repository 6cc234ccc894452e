//! Schedules a running cluster's flights. The schedule grows with each event.

use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::ClusterView,
};

use super::{
    decisions::Decisions, delay::MAX_HELD_MS, following::RecordFollower, journey::Journeys, reading::ReadingTime,
    waits::Waits,
};
use crate::{
    activity::{Activity, Channel, Content, Effects, History, MarkChange, Transfer},
    frame::{Clock, Flight, Focus, Frame, HOP_MS, LONG_HOP_MS, Pace, Schedule},
};

/// The kind of cluster whose events are scheduled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A simulation, which usually runs at `rate` times real time.
    Simulated { rate: u32 },
    /// A real cluster. Its screen time is wall-clock time, so the scheduler must make up for each hold.
    Real,
}

pub struct LiveScheduler {
    /// The transfers that the picture can draw. A change applies to later events.
    pub focus: Focus,
    /// Whether the user plays the cluster faster than usual, and so does not want to wait for routine records.
    pub is_sped_up: bool,
    pub(super) source: Source,
    pub(super) activity: Activity,
    pub(super) schedule: Schedule,
    /// The time of the event that is being observed.
    pub(super) now: Time,
    /// The time of the latest action. On a real cluster, it can be ahead of `now`.
    pub(super) acted_at: Time,
    /// The screen time until which the clock stands still for a crown or a wire. Frames leave afterwards.
    stands_until: f64,

    pub(super) decisions: Decisions,
    pub(super) journeys: Journeys,
    pub(super) following: RecordFollower,
    pub(super) waits: Waits,
    pub(super) reading: ReadingTime,
}

impl LiveScheduler {
    pub fn new(source: Source) -> Self {
        let rate = if let Source::Simulated { rate } = source { rate } else { 1 };
        Self {
            focus: Focus::default(),
            is_sped_up: false,
            source,
            activity: Activity::default(),
            schedule: Schedule::new(Clock::new(Time::ZERO, rate)),
            now: Time::ZERO,
            acted_at: Time::ZERO,
            stands_until: 0.0,
            decisions: Decisions::default(),
            journeys: Journeys::default(),
            following: RecordFollower::default(),
            waits: Waits::default(),
            reading: ReadingTime::default(),
        }
    }

    pub fn source(&self) -> Source {
        self.source
    }

    pub fn clock(&self) -> &Clock {
        &self.schedule.clock
    }

    pub fn frame(&self, screen: f64) -> Frame {
        self.schedule.frame(screen)
    }

    pub fn history(&self, time: Time) -> History<'_> {
        self.activity.until(time)
    }

    /// Adds the cluster's next event, which may be a background event.
    pub fn observe(&mut self, event: &Event) {
        // A real cluster's event can reach the page after its instant has been shown, and nothing may travel for it then.
        // Nor may an event before an action keep the picture from getting there.
        let is_in_time = event.at >= self.now.max(self.acted_at);
        self.now = self.now.max(event.at);
        let Effects { transfers, shifts } = self.activity.observe(event);

        if event.kind.is_action() {
            self.acted_at = self.acted_at.max(event.at);
        }
        if event.kind.is_action() || event.kind == EventKind::Stopped {
            self.interrupt();
        }
        self.observe_waits(event);
        self.observe_journey(event);
        self.following.observe(event);
        self.reading.observe(event);

        for shift in shifts.into_iter().filter(|_| is_in_time) {
            self.show_shift(event, shift);
        }
        for mut transfer in transfers {
            let is_own = self.recognize_own(event, &mut transfer);
            if is_in_time && self.focus.has_channel(transfer.channel) {
                self.show_transfer(transfer, is_own);
            }
        }
    }

    /// Takes the standing faults from `view`, because their events have been evicted from a long run's trace.
    pub fn restore_faults(&mut self, view: &ClusterView) {
        self.activity.restore_faults(view);
    }

    fn show_transfer(&mut self, transfer: Transfer, is_own: bool) {
        match transfer.channel {
            _ if is_own => self.send_decisive(transfer, LONG_HOP_MS),
            Channel::ToController => self.pulse(transfer),
            // The map has no wire for a member's heartbeats, or for a follower's requests.
            _ if transfer.content == Content::Heartbeat => {}
            Channel::Confirm => {}
            Channel::Quorum | Channel::FromController | Channel::Membership => self.send_decision(transfer),
            _ if !self.focus.includes(&transfer) => {}
            Channel::Replicate => self.replicate(transfer),
            _ => self.follow(transfer),
        }
    }

    /// Ends whatever travels, so that nothing is drawn crossing a new fault, and an action is not kept waiting.
    pub(super) fn interrupt(&mut self) {
        self.schedule.cancel_flights(self.now);
        self.schedule.clock.release(self.now);
        self.decisions = Decisions::default();
        self.reading.until = 0.0;
        self.journeys.forget_after(self.now);
        self.following.rest(self.screen());
        self.plan_waits();
    }

    /// Drops the holds by which the picture of a real cluster is behind, and adds none before the action at `acted_at`.
    pub(super) fn catch_up(&mut self, acted_at: Time) {
        self.acted_at = self.acted_at.max(acted_at);
        self.schedule = Schedule::new(Clock::new(Time::ZERO, 1));
        self.stands_until = 0.0;
    }

    /// Returns the screen time of the event that is being observed.
    pub(super) fn screen(&self) -> f64 {
        self.clock().screen(self.now)
    }

    /// Returns the screen time by which holds have put the picture of a real cluster behind.
    pub(super) fn held_ms(&self) -> f64 {
        if self.source == Source::Real { self.departure() - self.now.0 as f64 / 1000.0 } else { 0.0 }
    }

    pub(super) fn can_hold(&self) -> bool {
        self.held_ms() + LONG_HOP_MS <= MAX_HELD_MS
    }

    pub(super) fn departure(&self) -> f64 {
        self.screen().max(self.stands_until)
    }

    /// Lets `transfer` travel for `ms`, or on a slow link for as long as it takes. Returns the screen time that this adds.
    pub(super) fn send(&mut self, transfer: Transfer, ms: f64) -> f64 {
        let start = self.departure();

        // A lost frame really stays on its wire, so the clock need not wait for it.
        if transfer.is_lost {
            self.schedule.add_flight(Flight::on_map(transfer), start..start + ms);
            return 0.0;
        }

        let added_ms = self.hold(transfer.arrives_at, start + ms);
        let end = self.clock().screen(transfer.arrives_at).max(start + ms);
        self.schedule.add_flight_until_arrival(Flight::on_map(transfer), start..end);
        added_ms
    }

    /// Stops the clock at this instant for a long hop. Returns the screen time that this adds.
    pub(super) fn stand_still(&mut self) -> f64 {
        self.stands_until = self.screen() + LONG_HOP_MS;
        self.hold(self.now, self.stands_until)
    }

    pub(super) fn hold(&mut self, time: Time, screen: f64) -> f64 {
        let added_ms = self.schedule.clock.hold(self.now, time.max(Time(self.now.0 + 1)), screen);
        self.plan_waits();
        added_ms
    }

    pub(super) fn slide(&mut self, shift: MarkChange, ms: f64) {
        let start = self.screen();
        if self.focus.has_partition(&shift.partition) {
            self.schedule.add_slide(shift, start..start + ms);
        }
    }

    fn pulse(&mut self, transfer: Transfer) {
        // At a high rate, pulses would merge into a flicker.
        let start = self.screen();
        if !matches!(self.clock().pace(start), Pace::FastForward(4..)) {
            self.schedule.add_flight(Flight { is_pulse: true, ..Flight::on_map(transfer) }, start..start + HOP_MS);
        }
    }
}
