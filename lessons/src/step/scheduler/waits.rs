//! The stretches in which a step's clock runs. A wait names the deadline that ends it, shows something going on, or is cut.

use lab_picture::{
    activity::Content,
    frame::{Countdown, Timer},
    place::Place,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, GroupEvent, PipelineEvent},
    view::{ClusterView, Deadline, DeadlineKind},
};
use lab_sim::sim::timeline;

use super::{PendingFlight, samples::Sample, stops::TOGETHER_MS};
use crate::step::{
    StepRun,
    picture::{Body, Picture},
    places,
};

/// A shorter gap between two stops is not a wait, and a shorter time-out gets no countdown.
const SHORTEST_MS: u64 = 700;
/// The most time between a deadline and the change that it causes.
const EFFECT_MS: u64 = 300;
const MAX_COUNTDOWNS: usize = 2;

pub(super) struct Wait {
    pub from: Time,
    pub to: Time,
    pub kind: WaitKind,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum WaitKind {
    /// A countdown runs.
    Named,
    /// Records flow or figures change.
    Busy,
    Idle,
}

/// Returns the waits between the instants `stops`, and the deadlines that deserve a countdown.
pub(super) fn find(
    run: &StepRun,
    samples: &[Sample],
    stops: &[Time],
    pulses: &[PendingFlight],
) -> (Vec<Wait>, Vec<Deadline>) {
    let mut replay = timeline::beginning_with(run.premise.world.clone(), run.ending.world.actions().to_vec());
    let mut gaps = Vec::new();
    for &[from, to] in stops.array_windows().filter(|[from, to]| to.ms_since(*from) >= SHORTEST_MS) {
        replay.seek(Time(to.0 - 1000 * EFFECT_MS));
        gaps.push((from, to, replay.world().view()));
    }

    let ending = &samples[samples.len() - 1];
    let events: Vec<&Event> = run.events().filter(|event| !event.kind.is_background()).collect();
    let ends_gap =
        |deadline: &Deadline| gaps.iter().any(|(_, to, view)| (view.at..=to.plus_ms(1)).contains(&deadline.at));
    let views = samples.iter().map(|sample| &sample.view).chain(gaps.iter().map(|(.., view)| view));
    let mut awaited = Vec::new();
    for deadline in views.flat_map(ClusterView::deadlines).filter(|it| it.at.ms_since(it.since) >= SHORTEST_MS) {
        if expires(&events, &deadline)
            && !awaited.contains(&deadline)
            && matters(&deadline, ending, ends_gap(&deadline))
        {
            awaited.push(deadline);
        }
    }

    let wait = |(from, to, last_view): (Time, Time, ClusterView)| {
        let [first, last] =
            [from.plus_ms(TOGETHER_MS), last_view.at].map(|at| samples.partition_point(|it| it.at <= at) - 1);
        let mut views = samples[first + 1..last + 1].iter().map(|sample| &sample.view).chain([&last_view]);
        let records = pulses.iter().filter(|pending| pending.flight.transfer.content != Content::Heartbeat);
        let kind = match () {
            () if views.any(|view| !countdowns(&awaited, &ending.picture, view).is_empty()) => WaitKind::Named,
            () if samples[first].picture != samples[last].picture => WaitKind::Busy,
            () if records.filter(|pending| (from..last_view.at).contains(&pending.at)).count() > 2 => WaitKind::Busy,
            () => WaitKind::Idle,
        };
        Wait { from, to, kind }
    };
    (gaps.into_iter().map(wait).collect(), awaited)
}

/// Whether `deadline` runs out with an effect. Most are renewed in time, and a periodic check often finds nothing to do.
fn expires(events: &[&Event], deadline: &Deadline) -> bool {
    let later = events[events.partition_point(|event| event.at.plus_ms(1) < deadline.at)..].iter();
    let due = later.take_while(|event| event.at.ms_since(deadline.at) <= TOGETHER_MS);
    due.filter(|event| event.node == deadline.holder).any(|Event { kind, .. }| match deadline.kind {
        DeadlineKind::BrokerSession => {
            matches!(kind, EventKind::BrokerFenced { broker, .. } if *broker == deadline.subject)
        }
        DeadlineKind::MemberSession => matches!(kind, EventKind::MemberLeft { .. }),
        DeadlineKind::ReplicaLag => matches!(kind, EventKind::IsrShrinkAsked { .. }),
        DeadlineKind::Election => matches!(kind, EventKind::RaftRole { .. }),
        DeadlineKind::Transaction => matches!(kind, EventKind::Transaction(_)),
        DeadlineKind::AcquisitionLock => matches!(kind, EventKind::Group(GroupEvent::Settled { .. })),
        DeadlineKind::Delivery => matches!(kind, EventKind::BatchFailed { .. }),
        DeadlineKind::Request => matches!(kind, EventKind::BatchRetried { .. } | EventKind::BatchFailed { .. }),
        DeadlineKind::Rebalance => matches!(kind, EventKind::GenerationBegan { .. }),
        DeadlineKind::Linger => matches!(kind, EventKind::BatchSent { .. }),
        DeadlineKind::RetentionCheck => matches!(kind, EventKind::RetentionApplied { .. }),
        DeadlineKind::PollInterval | DeadlineKind::AutoCommit => matches!(kind, EventKind::Sent(_)),
        DeadlineKind::RetryBackoff => {
            matches!(
                kind,
                EventKind::Sent(_) | EventKind::RecordsRead { .. } | EventKind::Pipeline(PipelineEvent::Failed { .. })
            )
        }
    })
}

/// Whether an expiring `deadline` concerns a step that ends with `ending`. It `ends_wait` if the picture changes with it.
fn matters(deadline: &Deadline, ending: &Sample, ends_wait: bool) -> bool {
    let has_row = || matches!(place(deadline, &ending.picture, &ending.view), Place::Row(..));
    let has_commit =
        |body: &Body| matches!(body, Body::Log(log) if log.pins.iter().any(|pin| pin.part == "committed-offset"));
    let omits_subject = |body: &Body| match body {
        Body::Traffic(traffic) => traffic
            .endpoints
            .iter()
            .all(|it| places::process(&ending.view, &it.card.participant.part) != Some(deadline.subject)),
        _ => false,
    };
    match deadline.kind {
        // A link names every actor of its step. The timer of another would give a hidden fault away.
        _ if ending.picture.rows.iter().any(|row| omits_subject(&row.body)) && !has_row() => false,
        // These recur, and so also coincide with changes that they have not caused.
        DeadlineKind::AutoCommit => ends_wait && ending.picture.rows.iter().any(|row| has_commit(&row.body)),
        DeadlineKind::Request | DeadlineKind::Linger => has_row(),
        _ => ends_wait || has_row(),
    }
}

fn place(deadline: &Deadline, picture: &Picture, view: &ClusterView) -> Place {
    // A request's time-out is a setting of its sender, whichever broker is silent.
    places::of(picture, view, if deadline.kind == DeadlineKind::Request { deadline.holder } else { deadline.subject })
}

/// Returns the countdowns for `picture`, which is drawn from `view`: those of the `awaited` deadlines that the view holds.
pub(super) fn countdowns(awaited: &[Deadline], picture: &Picture, view: &ClusterView) -> Vec<Countdown> {
    use DeadlineKind::{BrokerSession, Election, MemberSession, ReplicaLag};

    let mut shown: Vec<Countdown> = Vec::new();
    for deadline in view.deadlines().into_iter().filter(|deadline| awaited.contains(deadline)) {
        let timer = Timer::of(view, &deadline);
        let place = place(&deadline, picture, view);
        // A session runs from the last heartbeat, but a countdown before the fault would give that fault away.
        let is_shown =
            timer.is_overdue || !matches!(deadline.kind, BrokerSession | MemberSession | ReplicaLag | Election);
        // The line above the rows has space for one label.
        let collides = |other: &Countdown| match (&other.place, &place) {
            (Place::Row(a, _), Place::Row(b, _)) => a == b,
            (a, b) => !matches!(a, Place::Row(..)) && !matches!(b, Place::Row(..)),
        };
        if is_shown && timer.left_ms > 0 && shown.len() < MAX_COUNTDOWNS && !shown.iter().any(collides) {
            shown.push(Countdown { place, deadline, timer, client: None });
        }
    }
    shown
}
