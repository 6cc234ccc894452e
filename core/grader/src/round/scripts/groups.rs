//! Rounds in which a consuming program is stopped, is slow, or shares its group with other instances.

use std::rc::Rc;

use bytes::Bytes;
use lab_common::text::tenths;

use crate::{
    report::{Event, EventKind, Lane, Place, Violation},
    round::{programs::GRACE_MS, state::State, tasks::Lab, violation::ViolationKind},
};

const NO_SHARE: &str = "the group did not assign partitions to every instance";
/// How long a stuck instance may keep its partitions, and the allowance for a busy machine.
const TAKEOVER_MS: u64 = 10_000;
const TAKEOVER_MARGIN_MS: u64 = 3000;
/// How long input keeps coming before and after a rebalance.
const SETTLE_MS: u64 = 700;

/// Stops the idle program with SIGTERM, and starts it again with more input.
pub(super) async fn terminate(lab: &Lab) -> Result<(), String> {
    if !lab.drain().await {
        return Ok(());
    }
    lab.sleep(300).await;
    let run = lab.state().programs.run_of(1);
    stop(lab, run).await;
    lab.feed_more().await?;
    lab.restart(run);
    Ok(())
}

/// Sends SIGTERM during a POST in the middle of a batch, and starts the program again with more input.
pub(super) async fn terminate_in_effect(lab: &Lab) -> Result<(), String> {
    let Some((victim, post)) = lab.hold_a_post().await else { return Ok(()) };
    let hold_ms = lab.state().round.hold_ms;
    let text = format!("The POST of {} was still in progress at the signal.", lab.state().records[victim].name);
    let fault = lab.state().fault(Lane::Endpoint, "Slow POST", text, vec![victim]);
    let endpoint = lab.clone();
    lab.spawn(async move {
        endpoint.until(hold_ms, |state| state.has_exited(post.run)).await;
        endpoint.state().endpoint.hold = None;
    });
    stop(lab, post.run).await;
    if lab.get(|it| it.missing().any(|record| it.is_committed(record))) {
        lab.state().note(fault, "With auto-commit, close() commits every record that a poll has returned.");
    }
    lab.feed_more().await?;
    lab.restart(post.run);
    Ok(())
}

/// Writes the input to a topic that has grown since the group last committed its offsets.
pub(super) async fn new_partitions(lab: &Lab, number: usize) -> Result<(), String> {
    let challenge = lab.state().challenge.clone();
    lab.commit_beginning(challenge.group.as_deref().ok_or("the challenge has no group")?).await?;
    let topic = &challenge.input.topic;
    let before = challenge.input.partitions;
    let after = lab.add_partitions(topic, 2).await?;
    lab.state().challenge.input.partitions = after;
    let mut records = lab.feed(number).await?;
    let mut state = lab.state();
    records.retain(|record| state.records[*record].places.iter().any(|at| at.partition >= before));
    let text = format!("While the program was down, {topic} grew from {before} to {after} partitions.");
    let fault = state.fault(Lane::Kafka, "Partitions added", text, records);
    state.note(fault, "The group had committed offsets only for the old ones.");
    Ok(())
}

/// Sends SIGTERM, and checks that the run leaves its group and exits.
async fn stop(lab: &Lab, run: usize) {
    let has_exited = lab.terminate(run).await;
    {
        let mut state = lab.state();
        // A static member keeps its partitions over a restart on purpose (KIP-345).
        let members = &state.programs.runs[run].members;
        let is_static = members.iter().any(|member| member.instance_id.is_some());
        let has_left = is_static || members.is_empty() || state.has_left(run);
        let summary = match (has_exited, has_left) {
            (true, true) => None,
            (true, false) => {
                Some("The program exited on SIGTERM without leaving its group, so its partitions were idle.".into())
            }
            (false, _) => Some(format!("The program did not exit within {} of SIGTERM.", tenths(GRACE_MS))),
        };
        if let Some(summary) = summary {
            let violation = state.about_run(ViolationKind::NoLeave, summary, run);
            state.violations.push(Violation { is_time_limit: !has_exited, ..violation });
        }
    }
    lab.kill(run, None).await;
}

impl State {
    /// Whether `instance` has fetched a record that has not arrived yet.
    fn has_buffered(&self, instance: u32) -> bool {
        let positions = &self.programs.runs[self.programs.run_of(instance)].positions;
        let is_fetched = |at: &Place| positions.get(&at.partition()).is_some_and(|it| it.next > at.offset);
        self.missing().any(|record| self.records[record].places.iter().any(is_fetched))
    }

    /// Whether a run has left its group since it was signalled.
    fn has_left(&self, run: usize) -> bool {
        let own = self.events.iter().filter(|event| event.lane == self.lane(run));
        own.skip_while(|event| event.kind != EventKind::Terminated).any(|event| event.kind == EventKind::Left)
    }
}

pub(super) async fn slow_endpoint(lab: &Lab) -> Result<(), String> {
    let delay_ms = lab.state().round.hold_ms;
    lab.state().endpoint.delay_ms = delay_ms;
    lab.state().fault(Lane::Endpoint, "Slow endpoint", format!("Each POST took {delay_ms} ms."), Vec::new());
    lab.finish(|state| state.records.iter().any(|record| record.arrivals > 1)).await?;
    // A program that was evicted notices only when it commits, and then reads the batch again.
    let is_committed = |state: &mut State| (0..state.records.len()).all(|record| state.is_committed(record));
    let is_decided = |state: &mut State| is_committed(state) || state.records.iter().any(|record| record.arrivals > 1);
    lab.until(10_000, |state| state.programs.is_broken || is_decided(state)).await;
    Ok(())
}

/// Holds the first POST of a record for a while, during which a later record of its key must not overtake it.
pub(super) async fn slow_record(lab: &Lab) {
    let Some((victim, _)) = lab.hold_a_post().await else { return };
    let hold_ms = lab.state().round.hold_ms;
    let text = format!("The POST of {} took {}.", lab.state().records[victim].name, tenths(hold_ms));
    lab.state().fault(Lane::Endpoint, "Slow POST", text, vec![victim]);
    lab.sleep(hold_ms).await;
    lab.state().endpoint.hold = None;
}

/// Never responds to instance 1 again, and starts instance 2, which must take over.
pub(super) async fn stuck_instance(lab: &Lab) -> Result<(), String> {
    let Some((victim, post)) = lab.hold_a_post().await else { return Ok(()) };
    let run = post.run;
    lab.state().endpoint.hold = Some(Rc::new(move |post| post.run == run));
    let text = format!("The POST of {} never returned, so instance 1 was stuck.", lab.state().records[victim].name);
    let fault = lab.state().fault(Lane::Endpoint, "POST stuck", text, vec![victim]);
    lab.state().note(fault, "A stuck member keeps its partitions until max.poll.interval.ms has passed.");
    let (stuck_at, since) = lab.get(|it| (it.now, it.events.len()));
    let second = lab.start(2, Bytes::new());
    lab.feed_more().await?;
    let left_at = |state: &State| {
        let mut events = state.events[since..].iter();
        events.find(|it| it.kind == EventKind::Left && it.lane == Lane::Instance(1)).map(|it| it.at_ms)
    };
    let has_let_go = |state: &mut State| {
        let is_taken = |at: &Place| state.programs.runs[second].positions.contains_key(&at.partition());
        left_at(state).is_some()
            || state.has_exited(run)
            || state.records[victim].places.iter().any(is_taken)
            || state.programs.is_broken
    };
    lab.expect(|state| state.programs.runs[second].has_connected.then_some(())).await;
    let end = stuck_at + TAKEOVER_MS + TAKEOVER_MARGIN_MS;
    // A member that only stops its heartbeats is seen to be gone once the other instance has joined.
    let has_let_go = lab.until(end.saturating_sub(lab.now()).max(2 * TAKEOVER_MARGIN_MS), has_let_go).await;
    if !has_let_go || lab.get(left_at).is_some_and(|at| at > end) {
        let mut state = lab.state();
        let summary =
            format!("Instance 1 still had its partitions more than {} after it got stuck.", tenths(TAKEOVER_MS));
        let [last, previous] = state.last_events(run);
        let steps = [fault, state.programs.runs[second].started, last, previous];
        let violation = state.violation(ViolationKind::Stalled, summary, vec![victim], &steps);
        state.violations.push(violation);
        state.programs.is_broken = true;
    }
    Ok(())
}

/// Keeps writing records until `condition` holds and a little longer. Returns whether it came to hold.
async fn trickle(lab: &Lab, mut condition: impl FnMut(&mut State) -> bool) -> Result<bool, String> {
    let (partitions, limit) = lab.get(|it| (it.challenge.input.partitions as usize, it.now + 45_000));
    let mut end = None;
    while end.is_none_or(|end| lab.now() < end) {
        if lab.now() > limit || lab.state().programs.is_broken {
            return Ok(false);
        }
        lab.feed(partitions).await?;
        lab.sleep(150).await;
        let now = lab.now();
        end = end.or_else(|| condition(&mut lab.state()).then_some(now + SETTLE_MS));
    }
    Ok(true)
}

/// Starts the instances one after another while input arrives. Returns whether each got partitions.
async fn add_instances(lab: &Lab, instances: std::ops::RangeInclusive<u32>) -> Result<bool, String> {
    for instance in instances {
        if lab.state().programs.runs.iter().all(|run| run.instance != instance) {
            lab.start(instance, Bytes::new());
        }
        let is_reading = |state: &mut State| {
            let run = &state.programs.runs[state.programs.run_of(instance)];
            run.partitions.values().any(|assigned| !assigned.is_empty()) && !run.positions.is_empty()
        };
        if !trickle(lab, is_reading).await? {
            lab.state().unfired = Some(NO_SHARE.into());
            return Ok(false);
        }
    }
    Ok(true)
}

pub(super) async fn scale_out(lab: &Lab) -> Result<(), String> {
    add_instances(lab, 1..=3).await.map(drop)
}

pub(super) async fn scale_in(lab: &Lab) -> Result<(), String> {
    if add_instances(lab, 1..=2).await? {
        // A program that buffers should have something in its buffer, and its next flush should be far off.
        let since = lab.state().events.len();
        lab.feed_more().await?;
        let is_post = |event: &Event| event.kind == EventKind::Effect && event.lane == Lane::Instance(1);
        lab.until(3000, |state| state.events[since..].iter().any(is_post)).await;
        lab.feed_more().await?;
        lab.until(1000, |state| state.has_buffered(1)).await;
        lab.sleep(200).await;
        let run = lab.state().programs.run_of(1);
        stop(lab, run).await;
        lab.feed_more().await?;
    }
    Ok(())
}
