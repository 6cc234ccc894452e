//! One attempt's simulated cluster. It runs from stop to stop, and ends with the owner's repair.

use lab_common::{id::NodeId, time::Time};
use lab_runtime::view::Action;
use lab_sim::sim::{Scenario, Session, World};

use crate::{
    facts::{self, Fact},
    level::Setup,
    moves::Move,
    state::{Condition, ORDERS, SHOP, State, TEA, WORKERS},
};

/// The seed of every level. The search proves the pars for this one.
const SEED: u64 = 5;
/// By this time, the two earlier orders are stored, billed and on disk.
const ORDER_AT: Time = Time::from_ms(8000);
/// The time from the last move to the repair. The sessions of brokers and consumers, and a follower's lag, end within it.
const REPAIR_AFTER_MS: u64 = 20_000;
/// The consumer that reads every order at the end, into the table `audit`.
const AUDITOR: &str =
    r#"table audit, application T9 subscribe=orders steps="insert audit" replay=on exactly-once=off runs=later"#;
const AUDITOR_ID: NodeId = NodeId(1209);

/// The owner's tasks, each with its delay after the start of the repair.
const AGENDA: [(u64, Task); 6] = [
    (0, Task::Restart),
    (500, Task::Resubmit),
    (1000, Task::Elect),
    (2000, Task::ReplaceDisks),
    (12_000, Task::Audit),
    (13_000, Task::End),
];

#[derive(Clone, Copy)]
enum Task {
    Restart,
    Resubmit,
    Elect,
    ReplaceDisks,
    Audit,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The player may move.
    Play,
    Repair,
    End,
}

#[derive(Clone)]
pub(crate) struct Run {
    pub setup: Setup,
    pub state: State,
    world: World,
    /// The number of the world's events that `state` includes.
    events_seen: usize,
    /// The stops since the last move. A retry that changes nothing stops only once.
    stops: Vec<(Vec<Fact>, State)>,
    repair_at: Time,
    tasks_done: usize,
    /// Whether the shop crashed before it had its OK.
    must_resubmit: bool,
}

fn scenario(setup: Setup) -> String {
    let mut steps = Vec::new();
    if setup.has_followers() {
        // Broker 1 leads, and broker 2 is next in line.
        steps.extend([(2000, "admin reassign orders-0 1,2,3"), (2300, "admin elect orders-0")]);
    }
    steps.extend([(3000, "produce orders key=order-1 value=rice"), (3500, "produce orders key=order-2 value=jam")]);
    steps.push((7500, if setup.has_followers() { "flush 1; flush 2; flush 3" } else { "flush 1" }));

    let accidents = steps.iter().map(|(at_ms, actions)| format!(", accident \"{actions}\" at={at_ms}"));
    format!("{}, {AUDITOR}{}", setup.settings(), String::from_iter(accidents))
}

fn order() -> Action {
    let key = Some("order-3".into());
    Action::Produce { producer: None, topic: ORDERS.into(), partition: None, key, value: TEA.into() }
}

impl Run {
    /// Starts the level's cluster, and gives the order to the shop's producer.
    pub(crate) fn new(setup: Setup) -> Self {
        let mut world = World::new(Scenario::parse(&scenario(setup)).expect("a level's settings are valid"), SEED);
        // The invariants are Kafka's guarantees, and the player looks for what lies outside them.
        world.set_checking(false);
        world.run_until(ORDER_AT);

        let mut run = Self {
            setup,
            state: State::new(&world),
            events_seen: world.events().len(),
            world,
            stops: Vec::new(),
            repair_at: ORDER_AT.plus_ms(REPAIR_AFTER_MS),
            tasks_done: 0,
            must_resubmit: false,
        };
        run.act(&[order()]);
        run
    }

    pub(crate) fn now(&self) -> Time {
        self.world.now()
    }

    /// Whether the order has only just left the shop, so that nothing can have happened to it.
    pub(crate) fn is_first_send(&self) -> bool {
        self.stops.len() == 1 && self.world.actions().len() == 1
    }

    pub(crate) fn phase(&self) -> Phase {
        match self.tasks_done {
            0 => Phase::Play,
            done if done < AGENDA.len() => Phase::Repair,
            _ => Phase::End,
        }
    }

    /// Returns the run so far as a session of the Sandbox, which opens as the order is sent.
    pub(crate) fn session(&self) -> Session {
        Session { scenario: scenario(self.setup), seed: SEED, actions: self.world.actions().to_vec(), cursor: ORDER_AT }
    }

    /// Performs `chosen` at the current stop, and returns the facts that follow immediately.
    pub(crate) fn make(&mut self, chosen: Move) -> Vec<Fact> {
        let before = self.state.clone();
        self.must_resubmit |= chosen == Move::Crash(SHOP) && !before.is_confirmed;
        self.repair_at = self.now().plus_ms(REPAIR_AFTER_MS);
        self.stops.clear();
        self.act(&chosen.actions(self.setup, &before));
        self.observe(&before)
    }

    /// Runs to the next stop, step of the repair or end, and returns its facts.
    pub(crate) fn advance(&mut self) -> Vec<Fact> {
        let before = self.state.clone();
        loop {
            let (delay_ms, task) = AGENDA[self.tasks_done];
            if let Some(facts) = self.run_to_stop(&before, self.repair_at.plus_ms(delay_ms)) {
                return facts;
            }

            self.tasks_done += 1;
            let actions = self.actions_of(task);
            self.act(&actions);
            let fact = match task {
                Task::Restart if !actions.is_empty() => Some(Fact::Repaired),
                Task::ReplaceDisks if !actions.is_empty() => Some(Fact::DiskReplaced),
                Task::End => None,
                _ => continue,
            };
            return fact.into_iter().chain(self.observe(&before)).collect();
        }
    }

    fn run_to_stop(&mut self, before: &State, limit: Time) -> Option<Vec<Fact>> {
        while let Some(event) = self.world.run_until_event(facts::may_stop, limit) {
            // Events within one millisecond are one stop.
            self.world.run_until(Time::from_ms(event.at.as_ms() + 1).min(limit));
            let stop = (self.observe(before), self.state.clone());
            if stop.0.iter().any(|fact| fact.stops()) && !self.stops.contains(&stop) {
                self.stops.push(stop.clone());
                return Some(stop.0);
            }
        }
        None
    }

    /// Brings the state up to date, and returns the facts of the new events and of the changes since `before`.
    fn observe(&mut self, before: &State) -> Vec<Fact> {
        let mut facts = Vec::new();
        for event in self.world.events_since(self.events_seen) {
            self.state.observe(event);
            facts.extend(Fact::of(event));
        }
        self.events_seen = self.world.events().len();
        self.state.read(&self.world);

        facts.extend(Fact::between(before, &self.state));
        facts.retain(|fact| fact.is_shown_on(self.setup.level.board));
        facts.sort_unstable();
        facts.dedup();
        facts
    }

    fn actions_of(&self, task: Task) -> Vec<Action> {
        let state = &self.state;
        let destroyed = state.ids(|broker| broker.condition == Condition::Destroyed);
        match task {
            Task::Restart => {
                let brokers = state.brokers.iter().map(|broker| (broker.id, broker.condition));
                let workers = WORKERS.into_iter().zip(state.billing.workers.map(|worker| worker.condition));
                let restart = |(node, condition)| match condition {
                    Condition::Crashed | Condition::Unpowered => Some(Action::Start { node }),
                    Condition::Frozen => Some(Action::Resume { node }),
                    Condition::Running | Condition::Destroyed => None,
                };
                let heal = (!state.cuts.is_empty()).then_some(Action::Heal);
                let all = brokers.chain(workers).chain([(SHOP, state.shop)]);
                heal.into_iter().chain(all.filter_map(restart)).collect()
            }
            // A producer's buffer ends with its process, so only the application can send the order again.
            Task::Resubmit => Vec::from_iter(self.must_resubmit.then(order)),
            // If the last leader returned first, it would be elected with its empty disk, and erase every order (KIP-966).
            Task::Elect if state.leader.is_none() && !destroyed.is_empty() => {
                let elect = |broker| Action::Type {
                    line: format!(
                        "kafka-leader-election --bootstrap-server broker-{broker}:9092 --election-type unclean \
                         --topic {ORDERS} --partition 0"
                    ),
                };
                state.ids(|broker| broker.runs()).into_iter().take(1).map(elect).collect()
            }
            Task::ReplaceDisks => {
                destroyed.into_iter().flat_map(|node| [Action::DiskReplace { node }, Action::Start { node }]).collect()
            }
            Task::Audit => vec![Action::Start { node: AUDITOR_ID }],
            Task::Elect | Task::End => Vec::new(),
        }
    }

    fn act(&mut self, actions: &[Action]) {
        for action in actions {
            self.world.act(action).expect("only possible moves and needed repairs are performed");
        }
    }
}
