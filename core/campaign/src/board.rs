//! Fills the board of a turn.

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_picture::{
    board::{
        Billing, Board, Body, Broker, Button, Candidate, Cluster, Look, Message, Progress, REPLY, Shop, Spot, Tile,
        Worker,
    },
    rows::Tone,
};
use lab_runtime::{trace::ElectionBasis, view::InTransaction};

use crate::{
    facts::missing,
    level::{Acks, BoardKind, Setup},
    moves::{Move, message_name},
    narration::{brokers, capitalized},
    run::Phase,
    state::{self, Cargo, Condition, SHOP, State, TEA, worker_index},
    turn::{Line, Turn, current},
};

/// Returns the board at the end of `line`, with a button for each of the `offered` moves.
pub(crate) fn board(line: &Line, offered: &[Move]) -> Board {
    let turn = current(line);
    let setup = turn.setup();
    let level = setup.level;
    let button = |chosen: &Move| {
        let [label, short_label] = chosen.kind().labels();
        Button { spot: spot_of(*chosen), label, short_label, name: chosen.name(setup) }
    };

    let mut messages: Vec<Message> = Vec::new();
    for message in turn.state().wire.iter().filter(|it| !setup.has_billing() || it.cargo != Cargo::Copy) {
        if messages.iter().all(|shown| shown.spot != wire_of(*message)) {
            messages.push(show_message(turn.state(), *message));
        }
    }

    Board {
        shop: shop(setup, turn.state()),
        body: if setup.has_billing() { Body::Billing(billing(turn)) } else { Body::Cluster(cluster(turn)) },
        messages,
        buttons: offered.iter().map(button).collect(),
        marks: marks(line),
        legend: level.defence.legend.as_ref().filter(|_| setup.is_defended).unwrap_or(&level.legend).clone(),
        coach: (level.number == 1 && !offered.is_empty()).then_some("Your job is to break it."),
    }
}

fn index(broker: NodeId) -> usize {
    broker.0 as usize - 1
}

fn wire_of(message: state::Message) -> Spot {
    match message.cargo {
        Cargo::Order | Cargo::Ok | Cargo::Error => Spot::ShopWire,
        Cargo::Copy => Spot::Link(index(message.to)),
        Cargo::Charge => Spot::ChargesWire,
        Cargo::Commit => Spot::OrdersWire,
    }
}

fn spot_of(chosen: Move) -> Spot {
    match chosen {
        Move::Drop(message) => wire_of(message),
        Move::Cut { follower, .. } => Spot::Link(index(follower)),
        Move::Crash(SHOP) => Spot::Shop,
        Move::Crash(node) | Move::Freeze(node) | Move::Destroy(node) => {
            worker_index(node).map_or_else(|| Spot::Broker(index(node)), Spot::Worker)
        }
        Move::Unplug(node) => Spot::Rack(index(node)),
    }
}

fn marks(line: &Line) -> Vec<(Spot, &'static str)> {
    let turn = current(line);
    let state = turn.state();
    let mut marks = Vec::new();
    for broker in &state.brokers {
        if state.is_cut(state.last_leader, broker.id) {
            marks.push((Spot::Link(index(broker.id)), "Link cut"));
        }
        if broker.condition == Condition::Unpowered {
            marks.push((Spot::Rack(index(broker.id)), "No power"));
        }
    }

    // A drop that wins by itself stays on the board at the end.
    let is_decisive = |later: &&Rc<Turn>| later.run.phase() == Phase::End && later.before.is_gone();
    let at_this_stop = line.iter().rev().skip_while(is_decisive).map_while(|turn| turn.made);
    marks.extend(at_this_stop.filter(|made| matches!(made, Move::Drop(_))).map(|made| (spot_of(made), "Dropped")));
    marks
}

fn tile(id: String, text: &str, look: Look, note: &'static str) -> Tile {
    Tile { id, text: text.into(), note, look, is_durable: false }
}

/// Returns the ID of the order's copy with this `number` in the log of `broker`.
fn copy_id(broker: NodeId, number: usize) -> String {
    format!("order {broker} {number}")
}

fn charge_id(number: usize) -> String {
    format!("charge {number}")
}

fn show_message(state: &State, message: state::Message) -> Message {
    let tile = match message.cargo {
        Cargo::Order | Cargo::Copy => {
            tile(copy_id(message.to, state.broker(message.to).copies()), TEA, Look::Order, "")
        }
        Cargo::Ok => tile(REPLY.into(), "OK", Look::Ok, ""),
        Cargo::Error => tile("error".into(), "Error", Look::Error, ""),
        Cargo::Charge => tile(charge_id(state.billing.charges.len()), TEA, Look::Order, "charge"),
        Cargo::Commit => tile("commit".into(), "commit", Look::Commit, ""),
    };
    let description = format!("{} is on the wire.", capitalized(&message_name(message)));
    Message { spot: wire_of(message), tile, is_reply: message.to == SHOP, description }
}

fn shop(setup: Setup, state: &State) -> Shop {
    let (setting, note) = match setup.acks() {
        _ if setup.has_billing() && setup.level.begins_at_read => ("", "Its OK means: Kafka has it"),
        _ if setup.has_billing() => ("", "Resends if it restarts without OK"),
        Acks::None => ("acks=0", "Does not wait"),
        Acks::Leader => ("acks=1", "Waits for a reply"),
        Acks::All if setup.level.board == BoardKind::Brokers => ("acks=all", "Waits for followers"),
        Acks::All => ("acks=all", "Waits for all in sync"),
    };
    Shop { is_confirmed: state.is_confirmed, is_down: state.shop != Condition::Running, setting: setting.into(), note }
}

fn log(broker: &state::Broker) -> Vec<Tile> {
    let mut tiles = Vec::new();
    let mut copies = 0;
    for (value, is_durable) in &broker.log {
        let shown = match (value == TEA, copies) {
            (false, _) => tile(String::new(), value, Look::Earlier, ""),
            (true, 0) => tile(copy_id(broker.id, 0), TEA, Look::Order, ""),
            (true, _) => tile(copy_id(broker.id, copies), TEA, Look::Duplicate, "again"),
        };
        copies += usize::from(value == TEA);
        tiles.push(Tile { is_durable: *is_durable, ..shown });
    }

    let note = broker.loss.map(|condition| match condition {
        Condition::Destroyed => "gone",
        Condition::Unpowered => "erased",
        _ => "deleted",
    });
    tiles.extend(note.map(|note| tile(copy_id(broker.id, 0) + " gone", TEA, Look::Gone, note)));
    tiles
}

fn cluster(turn: &Turn) -> Cluster {
    let setup = turn.setup();
    let state = turn.state();
    let hub = state.last_leader;
    let is_never_stored = state.is_gone() && state.brokers.iter().all(|broker| broker.loss.is_none());
    let show = |broker: &state::Broker| {
        let (role, tone) = role(setup, state, broker);
        let mut tiles = log(broker);
        tiles.extend(is_never_stored.then(|| tile(format!("lost {}", broker.id), TEA, Look::Gone, "lost")));
        let is_unreachable = !broker.runs() || !state.broker(hub).runs() || state.is_cut(hub, broker.id);
        Broker { role, tone, tiles, is_unreachable }
    };

    let own = state.wire.iter().find(|message| wire_of(**message) == Spot::ShopWire);
    Cluster {
        brokers: state.brokers.iter().map(show).collect(),
        hub: index(hub),
        peer: index(own.map_or(hub, |message| message.from.min(message.to))),
        racks: match setup.level.board {
            BoardKind::Memory | BoardKind::Succession if setup.has_separate_racks() => state.brokers.len(),
            BoardKind::Memory | BoardKind::Succession => 1,
            BoardKind::Brokers | BoardKind::Replicas | BoardKind::Billing => 0,
        },
        succession: if setup.level.board == BoardKind::Succession { succession(state) } else { Vec::new() },
    }
}

/// Returns the follower that the controller would elect: the first replica in the ISR (`PartitionChangeBuilder`).
fn heir(state: &State) -> Option<NodeId> {
    state.isr.iter().copied().find(|id| Some(*id) != state.leader)
}

fn role(setup: Setup, state: &State, broker: &state::Broker) -> (&'static str, Tone) {
    let board = setup.level.board;
    let is_reserve = board == BoardKind::Succession && state.elr.contains(&broker.id);
    match broker.condition {
        Condition::Crashed | Condition::Frozen if is_reserve => ("Crashed, reserve", Tone::Down),
        Condition::Crashed | Condition::Frozen => ("Crashed", Tone::Down),
        Condition::Unpowered if is_reserve => ("Off, reserve", Tone::Down),
        Condition::Unpowered => ("Off", Tone::Down),
        Condition::Destroyed => ("Disk destroyed", Tone::Down),
        Condition::Running if state.brokers.len() == 1 => ("Stores orders", Tone::Plain),
        Condition::Running if state.leader == Some(broker.id) => {
            ("Leader", if state.election.is_some() { Tone::NewLeader } else { Tone::Leader })
        }
        Condition::Running if !state.isr.contains(&broker.id) && board == BoardKind::Brokers => {
            ("Catching up", Tone::Absent)
        }
        Condition::Running if !state.isr.contains(&broker.id) => ("Out of sync", Tone::Absent),
        Condition::Running if board != BoardKind::Brokers => ("Follower, in sync", Tone::Plain),
        Condition::Running if heir(state) == Some(broker.id) => ("Follower, next in line", Tone::Plain),
        Condition::Running => ("Follower", Tone::Plain),
    }
}

/// Lists the candidates as `PartitionChangeBuilder.electAnyLeader` tries them (KIP-966). Once the last leader has been
/// elected, the list stays as the controller found it.
fn succession(state: &State) -> Vec<Candidate> {
    let is_decided = state.election == Some(ElectionBasis::LastKnown);
    let candidate = |title, [condition, short_condition]: [&'static str; 2], ids: &[NodeId]| Candidate {
        title,
        condition,
        short_condition,
        brokers: match ids {
            [] => "None".into(),
            [_] => capitalized(&brokers(ids)),
            _ => Vec::from_iter(ids.iter().map(NodeId::to_string)).join(" and "),
        },
        is_chosen: false,
    };
    let followers = if is_decided { Vec::new() } else { missing(&state.isr, state.leader.as_slice()) };
    let reserve = ["Recently in sync, and not restarted (ELR).", "recently in sync"];
    let last = candidate("The last leader", ["Even if it has lost orders.", "whatever it has"], &[state.last_leader]);
    vec![
        candidate("A follower", ["It must be in sync (ISR).", "in sync"], &followers),
        candidate("A reserve", reserve, &state.elr),
        Candidate { is_chosen: is_decided, ..last },
    ]
}

fn billing(turn: &Turn) -> Billing {
    let setup = turn.setup();
    let state = turn.state();
    let billing = &state.billing;
    let orders = log(state.broker(state.last_leader));
    let is_free = turn.run.phase() == Phase::End && billing.collected == 0;

    let earlier = orders.iter().filter(|order| order.look == Look::Earlier);
    let mut charges = Vec::from_iter(earlier.map(|order| Tile { note: "charge", ..order.clone() }));
    for (number, status) in billing.charges.iter().enumerate() {
        let has_first = charges.iter().any(|charge| charge.look == Look::Order);
        let (look, note) = match status {
            InTransaction::Aborted => (Look::Gone, "aborted"),
            InTransaction::Open => (Look::Pending, "pending"),
            _ if has_first && billing.has_rejected => (Look::Gone, "rejected"),
            _ if has_first => (Look::Duplicate, "again"),
            _ => (Look::Order, "charge"),
        };
        charges.push(tile(charge_id(number), TEA, look, note));
    }
    charges.extend(is_free.then(|| tile("no charge".into(), TEA, Look::Gone, "missing")));

    Billing {
        orders,
        bookmark: billing.committed_offset as usize,
        charges,
        workers: (0..billing.workers.len()).map(|index| worker(setup, billing, index)).collect(),
        is_transactional: setup.is_transactional(),
        bank: match billing.collected {
            0 if is_free => ("Never charged", Tone::Bad),
            0 => ("No charge yet", Tone::Plain),
            1 => ("Charged once", Tone::Good),
            2 => ("Charged twice", Tone::Bad),
            _ => ("Charged 3 times", Tone::Bad),
        },
        bank_note: if billing.has_rejected {
            "Rejected the repeat"
        } else if setup.has_unique_orders() {
            "Checks the order ID"
        } else {
            "Collects each charge"
        },
    }
}

fn worker(setup: Setup, billing: &state::Billing, index: usize) -> Worker {
    let worker = billing.workers[index];
    let is_active = billing.active == index;
    let has_read = worker.read == Progress::Done;
    let is_busy = [worker.charge, worker.commit].iter().any(|it| matches!(it, Progress::Open | Progress::Underway));
    let (role, tone) = match worker.condition {
        Condition::Frozen => ("Frozen", Tone::Down),
        Condition::Running if worker.was_interrupted => ("Running again", Tone::Plain),
        Condition::Running if has_read && is_busy => ("Has the tea", Tone::Plain),
        Condition::Running if has_read => ("Done", Tone::Plain),
        Condition::Running if is_active && index > 0 => ("Took over", Tone::Plain),
        Condition::Running if is_active => ("Waiting", Tone::Plain),
        Condition::Running => ("Stands by", Tone::Absent),
        _ => ("Crashed", Tone::Down),
    };

    let mut steps = vec![("Read", worker.read), ("Charge", worker.charge), ("Move bookmark", worker.commit)];
    if setup.commits_first() {
        steps.swap(1, 2);
    }
    if index > 0 && !has_read {
        steps.clear();
    }
    let note = match is_active {
        true => "Reads from the bookmark on.",
        false => "Takes over at the bookmark if worker 1 goes silent.",
    };
    Worker { role, tone, steps, note }
}
