//! What each sentence claims, as conditions on the logs, the wires and the controller's view. A sentence that no entry
//! knows is a fault too.

use lab_common::id::NodeId;
use lab_picture::board::Progress;
use lab_runtime::{trace::ElectionBasis, view::InTransaction};

use super::search::Faults;
use crate::{
    facts::Fact,
    level::Goal,
    narration::sentences,
    rescue::Rescue,
    run::Phase,
    state::{Broker, Cargo, Condition, SHOP, State},
    turn::{Line, current, moves_of},
    verdict,
};

/// A sentence's turn, with the brokers or workers whose numbers the sentence has.
struct Subject<'a> {
    before: &'a State,
    now: &'a State,
    numbers: Vec<usize>,
}

impl Subject<'_> {
    /// Whether the sentence names brokers, and each of them satisfies `holds`, which gets it before and after.
    fn each(&self, holds: impl Fn(&Broker, &Broker) -> bool) -> bool {
        let check = |number: &usize| holds(&self.before.brokers[number - 1], &self.now.brokers[number - 1]);
        !self.numbers.is_empty() && self.numbers.iter().all(check)
    }

    fn leader(&self) -> &Broker {
        self.now.broker(self.now.last_leader)
    }

    fn has_grown(&self) -> bool {
        self.leader().copies() == self.before.broker(self.now.last_leader).copies() + 1
    }

    fn worker(&self) -> crate::state::Worker {
        self.now.billing.workers[self.numbers[0] - 1]
    }

    fn is_replicated(&self, ids: &[NodeId]) -> bool {
        ids.iter().all(|id| {
            let broker = self.now.broker(*id);
            broker.copies() > 0 || !broker.runs() && broker.loss.is_some()
        })
    }
}

type Claim = (&'static str, fn(&Subject<'_>) -> bool);

const MOVES: &[Claim] = &[
    ("You dropped", |it| it.now.wire.len() < it.before.wire.len()),
    ("You cut the link", |it| it.each(|_, now| it.now.is_cut(it.now.last_leader, now.id))),
    ("You froze", |it| it.worker().condition == Condition::Frozen),
    ("It already had its OK", |it| it.now.is_confirmed && it.now.shop == Condition::Crashed),
    ("It will never get this OK", |it| !it.now.is_confirmed && it.now.wire.iter().all(|m| m.to != SHOP)),
    ("It forgets what it has read", |it| it.worker().condition == Condition::Crashed),
    ("It keeps its orders", |it| it.each(|before, now| !now.runs() && before.log == now.log)),
    ("You destroyed", |it| it.each(|_, now| now.log.is_empty() && !now.runs())),
    ("That erased no order", |it| it.now.brokers.iter().all(|now| now.log.len() == it.before.broker(now.id).log.len())),
    ("erased from the memory", |it| it.each(|before, now| !before.log[2].1 && now.log.len() == 2)),
    ("Its OK has already left", |it| it.now.is_on_wire(Cargo::Ok)),
    ("still on the wire", |it| !it.now.wire.is_empty()),
    ("The owner restarts", |it| it.now.brokers.iter().all(|now| now.runs() || now.log.is_empty())),
    ("The owner repairs", |it| it.now.cuts.is_empty()),
    ("wakes worker", |it| it.now.billing.workers.iter().all(|worker| worker.condition == Condition::Running)),
    ("a new, empty disk", |it| it.each(|_, now| now.runs() && now.log.is_empty())),
];

const CLUSTER: &[Claim] = &[
    ("silent for too long", |it| {
        it.each(|_, now| !it.now.isr.contains(&now.id) && (!now.runs() || !it.now.cuts.is_empty()))
    }),
    ("no heartbeats", |it| it.each(|_, now| !it.now.isr.contains(&now.id) && !now.runs())),
    ("too few for an OK", |it| it.now.isr.len() == 1 && it.now.min_insync_replicas == 2),
    ("Kafka keeps", |it| it.each(|_, now| it.now.elr.contains(&now.id))),
    ("while it was down", |it| it.each(|_, now| now.runs() && !it.now.elr.contains(&now.id))),
    ("while they were down", |it| it.each(|_, now| now.runs() && !it.now.elr.contains(&now.id))),
    ("is gone.", |it| it.now.isr.is_empty() && it.before.leader.is_some_and(|id| !it.now.broker(id).runs())),
    ("gone too", |it| it.each(|_, now| !now.runs() && it.before.isr.contains(&now.id))),
    ("back, with an empty disk", |it| it.leader().log.is_empty()),
    ("although it is out of sync", |it| it.each(|_, now| !it.before.isr.contains(&now.id))),
    ("gone for good", |it| it.now.broker(it.before.last_leader).log.is_empty()),
    ("has every confirmed order", |it| it.each(|_, now| now.copies() > 0 || !it.now.is_confirmed)),
    ("**the last leader**", |it| it.each(|_, now| now.id == it.before.last_leader) && it.now.elr.is_empty()),
    ("the next in line", |it| {
        it.each(|_, now| it.before.isr.contains(&now.id)) && !it.now.broker(it.before.last_leader).runs()
    }),
    ("caught up", |it| it.each(|_, now| it.now.isr.contains(&now.id))),
    ("The shop sends the order.", |it| it.now.is_on_wire(Cargo::Order) && it.leader().copies() == 0),
    ("sends the order again", |it| !it.now.is_confirmed && it.now.is_on_wire(Cargo::Order)),
    ("rejects the order", |it| !it.has_grown() && !it.now.is_confirmed),
    ("while too few brokers", |it| it.now.isr.len() < it.now.min_insync_replicas),
    ("too few brokers were in sync", |it| it.before.isr.len() < it.before.min_insync_replicas && !it.has_grown()),
    ("stores the order", |it| it.has_grown()),
    ("stores the order **again**", |it| it.leader().copies() > 1),
    ("holds its OK", |it| !it.now.is_on_wire(Cargo::Ok) && !it.now.is_confirmed),
    ("has no OK yet", |it| !it.now.is_confirmed),
    ("replies OK", |it| it.now.is_on_wire(Cargo::Ok)),
    ("recognizes the retry", |it| !it.has_grown() && it.leader().copies() == 1),
    ("stores its copy", |it| it.each(|before, now| now.copies() > before.copies())),
    ("store their copies", |it| it.each(|before, now| now.copies() > before.copies())),
    ("the only broker in sync", |it| it.now.isr == [it.now.last_leader]),
    ("The followers have the order", |it| it.is_replicated(&it.now.isr)),
    ("Every in-sync broker has the order", |it| it.is_replicated(&it.now.isr)),
    ("tells the customer OK", |it| it.now.is_confirmed),
    ("because the leader does not have", |it| it.leader().copies() == 0 && it.each(|before, _| before.copies() > 0)),
    ("from an earlier attempt", |it| it.leader().copies() > 0 && it.each(|before, now| now.copies() < before.copies())),
];

const BILLING: &[Claim] = &[
    ("is silent", |it| it.worker().condition != Condition::Running),
    ("is back, and continues", |it| it.worker().was_interrupted && it.worker().condition == Condition::Running),
    ("reads the tea", |it| it.worker().read == Progress::Done && it.leader().copies() > 0),
    ("sends a charge", |it| it.worker().charge == Progress::Underway && it.now.is_on_wire(Cargo::Charge)),
    ("has stored the charge", |it| !it.now.billing.charges.is_empty()),
    ("to end its transaction", |it| it.now.is_on_wire(Cargo::Commit)),
    ("sends its commit", |it| it.worker().commit == Progress::Underway && it.now.is_on_wire(Cargo::Commit)),
    ("has been replaced", |it| it.now.billing.workers.iter().any(|worker| worker.was_interrupted)),
    ("past the tea", |it| it.now.billing.committed_offset > 2),
    ("not been charged yet", |it| it.now.billing.collected == 0),
    ("**aborts**", |it| it.now.billing.charges.contains(&InTransaction::Aborted)),
    ("charges the customer", |it| it.now.billing.collected <= it.now.billing.charges.len() - it.now.billing.aborted()),
    ("the customer **again**", |it| it.now.billing.collected > 1),
    ("rejects the second charge", |it| it.now.billing.collected == 1 && it.now.billing.charges.len() > 1),
];

/// Checks the sentences of the last turn of `line`.
pub(super) fn check_turn(line: &Line, faults: &mut Faults) {
    let turn = current(line);
    let all = sentences(turn);
    if turn.run.phase() == Phase::End {
        return check_end(line, faults);
    }
    if all.is_empty() {
        faults.add("a stop has no sentence".into(), line);
    }

    for sentence in all {
        let numbers = sentence.chars().filter_map(|letter| Some(letter.to_digit(10)? as usize)).collect();
        let subject = Subject { before: &turn.before, now: turn.state(), numbers };
        let claims =
            Vec::from_iter([MOVES, CLUSTER, BILLING].concat().into_iter().filter(|it| sentence.contains(it.0)));
        if claims.is_empty() {
            faults.add(format!("nothing checks \"{sentence}\""), line);
        }
        for (words, _) in claims.into_iter().filter(|(_, holds)| !holds(&subject)) {
            faults.add(format!("\"{words}\" is false in \"{sentence}\""), line);
        }
    }
}

/// The cluster has recovered, and the board shows what the final consumer has read and what the checker decides.
fn check_end(line: &Line, faults: &mut Faults) {
    let end = current(line);
    let state = end.state();
    let goal = end.setup().level.goal;
    if !state.is_confirmed || state.isr.len() < state.brokers.len() {
        faults.add("the cluster has not recovered".into(), line);
    }
    if state.brokers.iter().any(|broker| broker.copies() != state.reads) {
        faults.add("a log differs from what the consumer has read".into(), line);
    }
    let looks_won = |state, has_ended| verdict::conditions(goal, state, has_ended).iter().all(|(_, holds)| *holds);
    let is_won = verdict::is_won(goal, state);
    if looks_won(state, true) != is_won {
        faults.add("the goal's conditions differ from the verdict".into(), line);
    }
    if !is_won && line.iter().any(|turn| looks_won(turn.state(), false)) {
        faults.add("the goal's conditions held, but the line does not win".into(), line);
    }
}

fn count(line: &Line, fact: Fact) -> usize {
    line.iter().filter(|turn| turn.has(fact)).count()
}

/// Checks the explanation of a finished `line` that has not won.
pub(super) fn check_rescue(line: &Line, faults: &mut Faults) {
    let end = current(line).state();
    let billing = &end.billing;
    let sends = 1 + count(&line[1..], Fact::Sent);
    let ever = |holds: &dyn Fn(&State) -> bool| line.iter().any(|turn| holds(turn.state()));
    let led_with_copy = |id| {
        let election = line.iter().rfind(|turn| turn.has(Fact::Elected));
        election.is_some_and(|turn| turn.state().leader == Some(id) && turn.state().broker(id).copies() > 0)
    };

    let rescue = Rescue::of(line);
    let is_true = match rescue {
        Rescue::NoMove => moves_of(line).next().is_none() && end.reads == 1,
        Rescue::Retry => sends > 1,
        Rescue::MinInsyncReplicas => sends > 1 && ever(&|it| it.lacks_replicas() && !it.is_confirmed),
        Rescue::Leader => count(line, Fact::Elected) == 0 && !ever(&|it| !it.broker(it.last_leader).runs()),
        Rescue::Replica(id) | Rescue::CopyOnWire(id) => led_with_copy(id),
        Rescue::Returned(id) => led_with_copy(id) && count(line, Fact::Leaderless) > 0,
        Rescue::LastLeader(id) => {
            let is_unnoticed = |it: &State| it.isr.contains(&id) && it.leader != Some(id) && !it.broker(id).runs();
            led_with_copy(id) && ever(&is_unnoticed)
        }
        Rescue::Flushed(id) => {
            ever(&|it| it.broker(id).condition == Condition::Unpowered && it.broker(id).copies() > 0)
        }
        Rescue::NoRetry => sends == 1,
        Rescue::FirstWriteLost => sends > 1 && end.reads == 1,
        Rescue::Idempotence => sends > 1 && end.reads == 1,
        Rescue::BillingUndisturbed => line[0].state().is_confirmed && billing.collected == 1,
        Rescue::ReadAgain => count(line, Fact::Read) > 1 && billing.collected > 0,
        Rescue::ChargeHadLeft => {
            line.iter().any(|it| it.made.is_some() && it.state().billing.workers[0].charge != Progress::Failed)
        }
        Rescue::CommitHadLeft => count(line, Fact::Read) == 1 && billing.committed_offset > 2,
        Rescue::NotChargedYet => count(line, Fact::ChargeSent) == 1,
        Rescue::Transaction => billing.aborted() > 0,
        Rescue::Fencing => {
            billing.aborted() > 0 && ever(&|it| it.billing.workers.iter().any(|w| w.condition == Condition::Frozen))
        }
        Rescue::UniqueId => end.reads == 2 && billing.collected == 1,
    };
    if !is_true {
        faults.add(format!("\"{}\" is false", rescue.text()), line);
    }
}

/// Checks that a winning `line` has won in the way that its level's moral says.
pub(super) fn check_moral(line: &Line, faults: &mut Faults) {
    let level = current(line).setup().level;
    let end = current(line).state();
    let ever = |holds: &dyn Fn(&State) -> bool| line.iter().any(|turn| holds(turn.state()));
    let at_ok = line.iter().rfind(|turn| turn.has(Fact::Replied)).map(|turn| turn.state());
    let copies_at_ok = at_ok.map_or(0, |state| state.brokers.iter().filter(|it| it.copies() > 0).count());
    let is_truncated = count(line, Fact::Truncated) > 0;

    let is_true = match level.number {
        1 => count(line, Fact::Stored) == 0,
        2 => end.brokers[0].log.is_empty(),
        3 => is_truncated && end.election == Some(ElectionBasis::Isr),
        4 => at_ok.is_some_and(|state| state.isr.len() == 1),
        5 => is_truncated && copies_at_ok == 2 && end.election == Some(ElectionBasis::Unclean),
        6 => count(line, Fact::Stored) > 1 && count(line, Fact::Sent) > 1,
        7 => count(line, Fact::Read) == 1 && end.billing.committed_offset == 3,
        8 => count(line, Fact::Read) > 1 && end.reads == 1,
        9 => end.reads == 2 && end.billing.collected == 2,
        10 => ever(&|state| state.brokers.iter().all(|it| it.loss == Some(Condition::Unpowered))),
        _ => is_truncated && count(line, Fact::LeftElr) > 0 && end.election == Some(ElectionBasis::LastKnown),
    };
    if !is_true || (level.goal == Goal::Lost && end.reads > 0) {
        faults.add(format!("the moral is false: {}", level.moral), line);
    }
}
