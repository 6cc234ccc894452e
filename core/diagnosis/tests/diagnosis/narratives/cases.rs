//! The words of single narratives, in a simulation and with the events that a real cluster reports.

use lab_common::{id::TopicPartition, time::Time};
use lab_diagnosis::{cause, narrative::Narratives};
use lab_runtime::trace::{Event, EventKind};
use lab_sim::sim::Outcome;

use super::run::{Run, isolate, text};

/// The seed and the time with which the page opens a scenario.
const SEED: u64 = 0x7F3A;
const OPENS: Time = Time::from_ms(15_000);

pub(super) fn run(scenario: &str, script: &str) -> Run {
    let mut run = Run::new(scenario, SEED, OPENS);
    run.script(script).unwrap();
    run
}

pub(super) fn narrate(scenario: &str, script: &str) -> String {
    let run = run(scenario, script);
    text(&run.narratives(&run.world.view()))
}

/// Folds what `report` makes of each event, without causes that cross processes. Returns the text and the loss.
pub(super) fn narrate_live(run: &Run, report: impl Fn(Event) -> Option<Event>) -> (String, Option<u64>) {
    let local = |event: &Event| Event { cause: event.cause.filter(|it| it.node() == event.node), ..event.clone() };
    let mut events: Vec<Event> = run.trace.iter().map(local).filter_map(report).collect();
    // The events of a controller arrive after those of the brokers that act on them.
    events.sort_by_key(|it| it.at.plus_ms(if (101..=103).contains(&it.node.0) { 50 } else { 0 }));

    let mut narratives = Narratives::default();
    for event in &events {
        narratives.observe(event);
    }
    let view = run.world.view();
    (text(&narratives.at(&view, OPENS, &TopicPartition::new("orders", 0))), narratives.lost(Time::ZERO..=view.at, None))
}

pub(super) fn of_servers(event: Event) -> Option<Event> {
    (event.node.0 <= 103).then_some(event)
}

/// Asserts that `reported` has one line for each of `lines`, in which `*` stands for any text.
#[track_caller]
pub(super) fn assert_lines(reported: &str, lines: &[&str]) {
    let matches = |(line, pattern): (&str, &&str)| {
        let mut pieces = pattern.split('*');
        let rest = line.strip_prefix(pieces.next().unwrap());
        let rest = pieces.fold(rest, |rest, piece| Some(rest?.split_once(piece)?.1));
        rest.is_some_and(|rest| rest.is_empty() || pattern.ends_with('*'))
    };
    assert!(reported.lines().count() == lines.len() && reported.lines().zip(lines).all(matches), "\n{reported}");
}

const FAILOVER: [&str; 5] = [
    "You killed broker 1, the leader of orders-1.",
    "  Writes wait until the controller notices that broker 1 is silent.",
    "  With acks=all, other partitions stall too: broker 1 is still in their ISR.",
    "  The session of broker 1 expired, so controller 101 fenced it.",
    "  Broker 2 took over orders-1 after 7.6 s. No acknowledged record was lost.",
];

#[test]
fn a_failover_is_reported_as_it_happens_and_then_expires() {
    assert_lines(&narrate("sandbox", "kill:1 1s"), &FAILOVER[..2]);
    assert_lines(&narrate("sandbox", "kill:1 11s"), &FAILOVER);
    assert_lines(&narrate("sandbox", "kill:1 70s"), &[]);
}

#[test]
fn the_fencing_is_the_latest_step_until_the_new_leader_knows() {
    let mut run = run("sandbox", "kill:1 7s");
    while !run.trace.iter().any(|it| it.at > OPENS && matches!(it.kind, EventKind::BrokerFenced { .. })) {
        run.wait(1);
    }
    let reported = text(&run.narratives(&run.world.view()));
    assert!(reported.ends_with("fenced it."), "{reported}");
}

#[test]
fn a_later_action_is_not_blamed() {
    let lines = [&["You killed controller 103, a standby."], &FAILOVER[..]].concat();
    assert_lines(&narrate("sandbox", "kill:1 6s kill:103 5s"), &lines);
}

#[test]
fn a_rebalance_belongs_to_the_consumer_that_timed_out() {
    let reported = narrate("groups", "kill:A 40s kill:3 20s");
    let narrative = reported.split("You ").find(|it| it.starts_with("killed consumer A")).unwrap();
    assert!(narrative.contains("its session timed out") && narrative.contains("moved from A to B"), "{reported}");
    assert_eq!(reported.matches("moved from").count(), 1, "{reported}");
}

#[test]
fn an_election_is_timed_from_its_reassignment() {
    let lines = [
        "You added broker 4.",
        "  The controller unfenced broker 4 after *",
        "You reassigned orders-1 to brokers 4, 2 and 3.",
        "  The controller added broker 4 to the replicas of orders-1.",
        "  orders-1 finished its move to brokers 4, 2 and 3 after * ms.",
        "  Broker 4 took over orders-1 after * ms.",
    ];
    assert_lines(&narrate("sandbox", "add-broker 5s admin:reassign:orders-1:4,2,3 5s"), &lines);
}

#[test]
fn a_stale_leader_loses_what_it_acknowledges() {
    let run = run("sandbox,P1.acks=1", &format!("{} 42s heal 5s", isolate(1)));
    let lines = [
        "You isolated broker 1, the leader of orders-1.",
        "  Writes with acks=all wait until *",
        FAILOVER[2],
        FAILOVER[3],
        "  Broker 2 took over orders-1 after 7.6 s.",
        "  Stale leader 1 kept acknowledging writes.",
        "  13 acknowledged records were lost: with acks=1, the leader did not wait for its followers.",
        "You healed all network links.",
        "  The controller unfenced broker 1 *",
        "  Broker 1 truncated 15 records of orders-1.",
        "  Broker 1 joined the ISR of 3 partitions after *",
        "  13 acknowledged records were lost: with acks=1, *",
    ];
    let view = run.world.view();
    assert_lines(&text(&run.narratives(&view)), &lines);
    assert_lines(&narrate_live(&run, of_servers).0, &lines);

    let lost: Vec<_> = view.producers().map(|it| run.narratives.lost(Time::ZERO..=view.at, Some(it.id))).collect();
    assert_eq!(lost, [Some(Outcome::of(&run.world).lost), Some(0)]);
    assert_eq!(run.narratives.lost(Time::ZERO..=OPENS, None), Some(0));
}

#[test]
fn a_truncation_is_harmless_with_acks_all_and_unknown_with_acks_0() {
    let script = format!("{} 42s heal 5s", isolate(1));
    let safe = narrate("sandbox", &script);
    assert!(safe.contains("truncated") && safe.ends_with("No acknowledged record was lost."), "{safe}");

    let run = run("sandbox,P1.acks=0", &script);
    assert!(text(&run.narratives(&run.world.view())).ends_with("With acks=0, any loss is unknown."));
    assert_eq!(run.narratives.lost(Time::ZERO..=run.world.now(), None), None);
    let (live, lost) = narrate_live(&run, of_servers);
    assert!(!live.contains("lost") && lost.is_none(), "{live}");
}

#[test]
fn each_end_of_a_cut_link_leaves_another_isr() {
    let lines = [
        "You cut the link between broker 1 and broker 2.",
        "  Writes to 2 partitions with acks=all wait for the ISR to shrink *",
        "  Broker 1 left the ISR of orders-2, and broker 2 that of orders-1.",
        "  No acknowledged record was lost.",
        "You healed the link between broker 1 and broker 2.",
        "  Broker 1 joined the ISR of orders-2, and broker 2 that of orders-1.",
    ];
    assert_lines(&narrate("sandbox", "cut:1:2 20s"), &lines[..2]);
    assert_lines(&narrate("sandbox", "cut:1:2 50s heal:1:2 9s"), &lines);
}

#[test]
fn a_cooperative_rebalance_ends_with_its_second_round() {
    let lines = [
        "You added consumer C.",
        "  Consumer C joined group billing, which needs a rebalance.",
        "  A and B revoked orders-4 and orders-5 for the rebalance.",
        "  After * s, orders-4 moved from A to C, and orders-5 from B to C.",
    ];
    assert_lines(&narrate("groups", "add-consumer 3s"), &lines[..3]);

    let run = run("groups", "add-consumer 10s");
    assert_lines(&text(&run.narratives(&run.world.view())), &lines);
    assert_lines(&narrate_live(&run, Some).0, &["Consumer C started.", lines[1], lines[3]]);
    let external = ["Consumer C joined *", "  Group billing got the assignment of generation *"];
    assert_lines(&narrate_live(&run, of_servers).0, &external);
}

#[test]
fn a_split_vote_skips_an_epoch() {
    let lines = [
        "You killed controller 101, the active controller.",
        "  Controllers 102 and 103 timed out together, because the fetch timeout is not randomized.",
        "  Controllers 102 and 103 won a pre-vote, and asked for votes in epoch 2.",
        "  Each candidate had already voted for itself: a split vote, so epoch 2 had no leader.",
        "  Controller 102 won epoch 3 after * s. No acknowledged record was lost.",
    ];
    assert_lines(&narrate("sandbox", "kill:101 10s"), &lines);
}

#[test]
fn a_killed_controller_does_not_resign_when_it_returns() {
    let text = narrate("sandbox", "kill:101 10s start:101 5s");
    assert!(text.contains("Controller 101 started again, and no longer leads") && !text.contains("resigned"), "{text}");
}

#[test]
fn each_control_has_one_narrative() {
    let lag = ["You slowed consumer A to 2.0 s per record.", "  Its lag is now * records."];
    assert_lines(&narrate("shop", "consumer:A:processing:2000 70s"), &lag);
    let acks = ["You set acks=1 on P1, and restarted it."];
    assert_lines(&narrate("shop", "configure:P1:acks:1 restart-producer:P1 20s"), &acks);
    let topic = ["You asked for a new topic, pay.", "  Controller * created topic pay with 2 partitions."];
    assert_lines(&narrate("shop", "create-topic:pay:2:3 2s"), &topic);
    let grow = [
        "You asked for 4 partitions *",
        "  * began a rebalance *",
        "  A and B revoked *",
        "  * orders-3 moved to B.",
        "  Keys * changed partition: *",
    ];
    assert_lines(&narrate("shop", "admin:grow:orders:4 12s"), &grow);
    let rack = [
        "You cut the power of rack b: broker 2 and controller 102.",
        "  Writes wait *",
        "  * stall too*",
        "  * fenced it.",
        "  * took over *",
    ];
    assert_lines(&narrate("three-racks", "lose-rack:b 12s"), &rack);
}

#[test]
fn a_real_cluster_tells_only_what_it_has_observed() {
    let run = run("sandbox", "kill:1 11s");
    let is_first_write = |it: &&Event| matches!(it.kind, EventKind::BatchAcked { base_offset: 0, leader: 1, .. });
    let watched = run.trace.iter().find(is_first_write).unwrap().at;
    let (late, lost) = narrate_live(&run, |it| of_servers(it).filter(|it| it.at > watched));
    assert_lines(&late, &FAILOVER);
    assert_eq!(lost, None);

    let (too_late, _) = narrate_live(&run, |it| of_servers(it).filter(|it| it.at > OPENS));
    assert_lines(&too_late, &[FAILOVER[3].trim(), "  Broker 2 took over orders-1."]);

    let exits = |it: Event| if it.kind == EventKind::Killed { Event { kind: EventKind::Stopped, ..it } } else { it };
    let (from_outside, _) = narrate_live(&run, |it| of_servers(exits(it)));
    assert_lines(&from_outside, &["Broker 1 stopped.", FAILOVER[3], FAILOVER[4]]);

    let (attached, lost) = narrate_live(&run, |it| {
        let kind = match it.kind {
            EventKind::BrokerFenced { broker, .. } => EventKind::BrokerFenced { broker, silent_ms: 0, session_ms: 0 },
            kind @ EventKind::PartitionChanged { .. } => kind,
            _ => return None,
        };
        Some(Event { cause: None, kind, ..it })
    });
    assert_lines(&attached, &["The controller fenced broker 1.", "  Broker 2 was elected for orders-1."]);
    assert_eq!(lost, None);
}

#[test]
fn an_isolated_real_leader_waits_for_its_fencing() {
    let run = run("sandbox", &format!("{} 2s", isolate(1)));
    let lines = ["You isolated broker 1, *", "  Writes with acks=all wait until the controller notices *"];

    let is_election = |it: &Event| matches!(it.kind, EventKind::QuorumLeaderElected { .. });
    assert_lines(&narrate_live(&run, |it| of_servers(it).filter(|it| !is_election(it))).0, &lines);

    // A busy supervisor cuts the links one after another.
    let slowly = |event: Event| match event.kind {
        EventKind::LinkCut { b, .. } => {
            let turn = [2, 3, 102, 103, 101].iter().position(|it| *it == b.0)?;
            Some(Event { at: event.at.plus_ms(300 * turn as u64), ..event })
        }
        _ => of_servers(event),
    };
    assert_lines(&narrate_live(&run, slowly).0, &lines);
}

#[test]
fn why_leads_from_each_step_to_the_action_of_its_narrative() {
    let run = run("groups", &format!("{} 5s add-consumer 15s kill:101 10s heal 10s", isolate(1)));
    let find = |id| run.world.event(id).cloned();
    for narrative in run.narratives(&run.world.view()) {
        for event in narrative.steps.iter().filter_map(|step| find(step.event?)) {
            // A stale leader's write is caused by its producer.
            if !matches!(event.kind, EventKind::Appended { .. }) {
                let chain = cause::chain(event, None, &run.trace, &find);
                assert!(chain.iter().any(|it| it.kind.is_action() && it.at == narrative.steps[0].at), "{chain:#?}");
            }
        }
    }
}

#[test]
fn a_client_that_is_cut_off_is_reported_until_its_link_heals() {
    let writes = ["You cut *", "  The records of P1 for orders-0 wait*"];
    assert_lines(&narrate("shop", "cut:P1:1 160s"), &writes);
    assert_lines(&narrate("shop", "cut:P1:1 5s heal 5s cut:P1:1 70s"), &writes);
    assert_lines(&narrate("shop", "cut:A:2 5s"), &["You cut *", "  A cannot fetch orders-1."]);
    assert_lines(&narrate("shop", "cut:A:2 5s heal 70s"), &[]);
}

#[test]
fn the_creation_of_an_internal_topic_is_not_reported() {
    assert_lines(&narrate("transactions", "10s"), &[]);
}

#[test]
fn two_followers_of_one_partition_share_a_sentence() {
    let scenario = "topic orders partitions=1 rf=3,producer P1 acks=1,traffic orders";
    let reported = narrate(scenario, "cut:1:2 cut:1:3 cut:2:3 50s");
    assert!(
        reported.lines().any(|it| it.starts_with("  Brokers ") && it.contains(" left the ISR of orders-0")),
        "{reported}"
    );
}

#[test]
fn a_command_to_a_consumer_is_described_in_words() {
    let reported = narrate("sandbox", "consumer:A:seek:orders-2:3 1s");
    assert!(reported.starts_with("You made consumer A read orders-2 from offset 3."), "{reported}");
}
