//! Names what saved the order in an attempt that the player has not won, from that attempt's turns.

use lab_common::id::NodeId;
use lab_runtime::trace::ElectionBasis;

use crate::{
    facts::Fact,
    level::{BoardKind, Goal},
    moves::Move,
    state::{Cargo, Condition, TEA, worker_index},
    turn::{Line, Turn, current, moves_of},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rescue {
    NoMove,

    Retry,
    MinInsyncReplicas,
    Leader,
    /// The new leader had a copy when the old one failed.
    Replica(NodeId),
    /// The new leader's copy was on the wire when the old one failed.
    CopyOnWire(NodeId),
    /// The partition had no leader until this broker returned with the order.
    Returned(NodeId),
    /// The same, after a power cut.
    Flushed(NodeId),
    /// This broker was elected while it was down, and so became the last known leader (KIP-966).
    LastLeader(NodeId),

    NoRetry,
    FirstWriteLost,
    Idempotence,

    BillingUndisturbed,
    ReadAgain,
    ChargeHadLeft,
    CommitHadLeft,
    NotChargedYet,
    Transaction,
    Fencing,
    UniqueId,
}

impl Rescue {
    /// `line` must have its end.
    pub(crate) fn of(line: &Line) -> Self {
        let has = |fact| line[1..].iter().any(|turn| turn.has(fact));
        let hits_worker = |made| matches!(made, Move::Crash(node) | Move::Freeze(node) if worker_index(node).is_some());
        let first_hit = line.iter().position(|turn| turn.made.is_some_and(hits_worker));
        let is_read_again = first_hit.is_some_and(|hit| line[hit..].iter().any(|turn| turn.has(Fact::Read)));

        match current(line).setup().level.goal {
            _ if moves_of(line).next().is_none() => Self::NoMove,
            Goal::Lost => Self::from_loss(line),
            Goal::StoredTwice if has(Fact::Recognized) => Self::Idempotence,
            Goal::StoredTwice if has(Fact::Sent) => Self::FirstWriteLost,
            Goal::StoredTwice => Self::NoRetry,
            Goal::NeverCharged if first_hit.is_none() => Self::BillingUndisturbed,
            Goal::NeverCharged if is_read_again => Self::ReadAgain,
            Goal::NeverCharged => Self::ChargeHadLeft,
            Goal::ChargedTwice if has(Fact::ChargeRejected) => Self::UniqueId,
            Goal::ChargedTwice if has(Fact::Aborted) && has(Fact::CommitRejected) => Self::Fencing,
            Goal::ChargedTwice if has(Fact::Aborted) => Self::Transaction,
            Goal::ChargedTwice if first_hit.is_none() => Self::NoRetry,
            Goal::ChargedTwice if is_read_again => Self::NotChargedYet,
            Goal::ChargedTwice => Self::CommitHadLeft,
        }
    }

    fn from_loss(line: &Line) -> Self {
        let stops_leader = |turn: &Turn| {
            turn.before.leader.is_some_and(|id| turn.before.broker(id).runs() && !turn.state().broker(id).runs())
        };
        let hit = line.iter().rposition(|turn| stops_leader(turn));
        let later = &line[hit.unwrap_or(1)..];

        if later.iter().any(|turn| turn.has(Fact::Sent)) {
            let was_alone = |turn: &Turn| {
                let state = turn.state();
                state.lacks_replicas() && state.broker(state.last_leader).copies() > 0
            };
            let is_blocked = line[..hit.map_or(line.len(), |hit| hit + 1)].iter().any(|turn| was_alone(turn));
            return if is_blocked { Self::MinInsyncReplicas } else { Self::Retry };
        }
        let Some(hit) = hit else { return Self::Leader };

        let end = current(line).state();
        let heir = end.last_leader;
        let was_in = |condition| line.iter().any(|turn| turn.state().broker(heir).condition == condition);
        let at_hit = line[hit].state();
        let is_succession = current(line).setup().level.board == BoardKind::Succession;
        if was_in(Condition::Unpowered) {
            Self::Flushed(heir)
        } else if end.election == Some(ElectionBasis::LastKnown) && at_hit.leader != Some(heir) && is_succession {
            Self::LastLeader(heir)
        } else if was_in(Condition::Crashed) && end.election != Some(ElectionBasis::Isr) {
            Self::Returned(heir)
        } else if at_hit.wire.iter().any(|it| it.cargo == Cargo::Copy && it.to == heir) {
            Self::CopyOnWire(heir)
        } else {
            Self::Replica(heir)
        }
    }

    /// Returns the words after "Not yet:".
    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::NoMove => "nothing went wrong",
            Self::Retry => "a retry saved the order",
            Self::MinInsyncReplicas => "`min.insync.replicas` saved the order",
            Self::Leader => "the leader kept the order",
            Self::Replica(_) | Self::CopyOnWire(_) => "a replica saved the order",
            Self::Returned(_) | Self::LastLeader(_) => "a crashed broker kept the order",
            Self::Flushed(_) => "a disk saved the order",
            Self::NoRetry => "the shop sent it only once",
            Self::FirstWriteLost => "only the retry was kept",
            Self::Idempotence => "idempotence caught the retry",
            Self::BillingUndisturbed => "billing carried on",
            Self::ReadAgain => "the order was read again",
            Self::ChargeHadLeft => "the charge had already left",
            Self::CommitHadLeft => "the bookmark moved in time",
            Self::NotChargedYet => "only one worker charged",
            Self::Transaction => "a transaction was aborted",
            Self::Fencing => "Kafka fenced the old worker",
            Self::UniqueId => "the bank knew the order",
        }
    }

    pub(crate) fn text(self) -> String {
        match self {
            Self::NoMove => {
                "You made no move, so the order arrived safely. Try again, and press an orange button on the way."
                    .into()
            }
            Self::Retry => "No OK had arrived, so the shop sent the order again.".into(),
            Self::MinInsyncReplicas => {
                "The leader gave no OK while too few brokers were in sync, so the shop sent the order again.".into()
            }
            Self::Leader => "The leader never failed, and followers fetch whatever they have missed.".into(),
            Self::Replica(id) => format!("Broker {id} already had a copy, and became the new leader."),
            Self::CopyOnWire(id) => {
                format!(
                    "The copy for broker {id} was already on the wire, and arrived. That broker became the new leader."
                )
            }
            Self::Returned(id) => {
                format!("Kafka waited for broker {id}, which came back with the order: a crash erases nothing.")
            }
            Self::LastLeader(id) => format!(
                "Kafka had not yet noticed the crash of broker {id}, and made it the last leader. It came back with the order."
            ),
            Self::Flushed(id) => format!("Broker {id} had the order on its disk, so the power cut did not erase it."),
            Self::NoRetry => "The OK reached the shop, so it had no reason to send the order again.".into(),
            Self::FirstWriteLost => "The shop sent the order again, but the leader did not have the first one.".into(),
            Self::Idempotence => "The leader recognized the retry, and replied OK without storing it again.".into(),
            Self::BillingUndisturbed => "Kafka already had the order, and billing does not need the shop.".into(),
            Self::ReadAgain => {
                "The bookmark was still before the tea, so the next worker read the order and charged it.".into()
            }
            Self::ChargeHadLeft => "The worker had already sent the charge when you crashed it.".into(),
            Self::CommitHadLeft => {
                "The commit went out before another worker could read the order, and moved the bookmark.".into()
            }
            Self::NotChargedYet => {
                "One worker stopped before it had sent a charge, so the other made the only one.".into()
            }
            Self::Transaction => {
                "The interrupted worker's transaction was aborted, so its charge never counted.".into()
            }
            Self::Fencing => {
                "Kafka rejected the commit of the replaced worker, a zombie, so its charge was aborted.".into()
            }
            Self::UniqueId => "Both records had the same order ID, so the bank rejected the second charge.".into(),
        }
    }
}

/// Returns a remark on damage that does not count for the goal of losing the order.
pub(crate) fn side_effect(end: &Turn) -> &'static str {
    let state = end.state();
    let leader = state.broker(state.last_leader);
    match end.setup().level.goal {
        Goal::Lost if leader.copies() > 1 => " It is now stored more than once, which level 6 is about.",
        Goal::Lost if leader.log.iter().all(|(value, _)| value == TEA) => {
            " The rice and the jam are gone, but only the tea counts."
        }
        _ => "",
    }
}
