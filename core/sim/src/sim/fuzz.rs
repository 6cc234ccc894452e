//! The fuzzer: injects random faults, heals them, and requires the cluster to converge. It uses swarm testing, as
//! TigerBeetle's VOPR does: each seed disables whole kinds of faults, so that rare combinations occur. A violation is
//! reported with the invariant, the seed and a link that replays it.
//!
//! # What the fuzzer does not cover
//!
//! - The native driver: real sockets, files, TLS handshakes and certificates.
//! - The loss of a `.txnindex` together with its `aborted-checkpoint`, or of a tiered log's producer snapshots.
//! - An empty store that appears while `__remote_log_metadata` is lost. The cluster then takes it for its own.
//! - The expiration of producer IDs, transactional IDs and committed offsets.
//! - Damage to a segment or a static voter's disk while clients or other faults are active, read errors, and a page
//!   cache that keeps unwritten bytes across a restart.
//! - In a compacted topic, why a share group completed a record, and its limit of record locks, because any record may
//!   have been removed.
//! - Clock skew between nodes, and combined nodes.
//! - OAUTHBEARER, SASL between nodes, changes of SCRAM credentials, and ACLs for particular hosts.
//! - The authorization of admin APIs other than CreateTopics, and that a quota is enforced accurately. Scripted tests
//!   cover both.
//! - Combinations of families, such as share groups with ACLs or a dynamic quorum with failed syncs.
//! - Other client libraries, older API versions and malformed requests.

mod admin;
mod any;
mod built;
mod converged;
mod damage;
mod deletions;
mod disks;
mod exemptions;
mod faults;
mod groups;
mod intervals;
mod moves;
mod operations;
mod quorum;
pub(super) mod scripted;
mod security;
mod shrink;
mod splits;
mod starts;
mod storage;
mod streams;
mod tiered;

use lab_common::id::NodeId;
use lab_runtime::{
    command::ConsumerCommand,
    machine::Time,
    view::{Action, ClusterView, ConsumerView, ProcessState},
};

pub use self::shrink::Shrink;
use self::{
    converged::{RecentCommits, awaits_blocked_member, first_problem, is_commit_in_flight, rebalancing},
    exemptions::Exemptions,
};
use super::{Scenario, Session, World, reach::Reach};

/// The time at which fault injection starts, once the cluster is up. Injection ends at `FAULTS_TO`.
const FAULTS_FROM: Time = Time::from_ms(6000);
const FAULTS_TO: Time = Time::from_ms(90_000);
/// How long a problem, such as a leaderless partition, may last in simulated time after the fuzzer has undone all
/// faults. The run fails beyond that. It must exceed `delivery.timeout.ms`, because producers take that long to give up
/// on records for deleted partitions.
const CONVERGENCE_MS: u64 = 130_000;
/// The same limit for a rebalance that waits for a blocked member, which takes the default `max.poll.interval.ms`
/// (`ClassicGroup.rebalanceTimeoutMs`).
const REBALANCE_MS: u64 = 310_000;
/// The longest simulated time that the fuzzer waits for the cluster to recover after undoing its faults, even if the
/// cluster is still making progress. Share consumers that release every record on a slow network take over an hour.
const SLOWEST_MS: u64 = 7_200_000;

/// The simulated time for which the fuzzer keeps a recovered cluster running, to detect requests that never get a
/// response.
const QUIET_MS: u64 = 25_000;

/// The time for which a partition may stay leaderless after all faults are undone. After that, the fuzzer requests an
/// unclean election, as an operator would.
const OPERATOR_MS: u64 = 60_000;

/// The interval at which the fuzzer restarts a member of a share group that is fenced by its own stored state.
const RESTART_MS: u64 = 10_000;

/// The result of one fuzzer run with a given seed: the actions applied, statistics and any invariant violations.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub seed: u64,
    /// The text of the scenario that ran: the name of a built-in scenario, followed by all settings if they were
    /// randomly generated.
    pub scenario: String,
    /// The faults and other actions applied during the fault injection phase, each with its simulated time.
    pub actions: Vec<(Time, Action)>,
    pub faults: usize,
    pub sim_ms: u64,
    pub frames: u64,
    /// The number of batches acknowledged with acks=all during the run.
    pub acknowledged: usize,
    /// The number of committed records lost in unclean elections. Kafka permits these losses, so they are not
    /// violations.
    pub records_lost: u64,
    /// The names of the exemptions used in this run, such as "hanging transaction". An exemption skips a check in a
    /// case where Kafka makes no guarantee.
    pub exemptions: Vec<&'static str>,
    pub hash: u64,
    /// Invariant violations; empty if the run passed.
    pub violations: Vec<String>,
    /// The encoded session of this run. To replay the run, open the web page at `/#s=LINK`, with this string in place
    /// of `LINK`.
    pub link: String,
}

/// The scenario name that makes the fuzzer generate a random cluster and workload for each seed.
pub const ANY: &str = "any";

/// Like [`ANY`], with members of the consumer protocol (KIP-848) and classic members that migrate.
pub const ANY_CONSUMER_GROUPS: &str = "any-consumer-groups";

/// Like [`ANY`], with share groups (KIP-932).
pub const ANY_SHARE_GROUPS: &str = "any-share-groups";

/// Like [`ANY`], with applications in streams groups (KIP-1071).
pub const ANY_STREAMS_GROUPS: &str = "any-streams-groups";

/// Like [`ANY`], with racks, follower fetching, throttled reassignments and cordoned brokers.
pub const ANY_OPERATIONS: &str = "any-operations";

/// Like [`ANY`], with failed syncs, failed and replaced disks, added brokers and lost racks.
pub const ANY_STORAGE: &str = "any-storage";

/// Like [`ANY`], with several log directories that fail, and replicas that move between them.
pub const ANY_DISKS: &str = "any-disks";

/// Like [`ANY`], with tiered storage whose object store fails (KIP-405).
pub const ANY_TIERED: &str = "any-tiered";

/// The families whose intervals and time-outs vary widely, and in which a start may lack a file, a disk or the store.
pub const STORAGE_FAMILIES: [&str; 3] = [ANY_STORAGE, ANY_DISKS, ANY_TIERED];

/// Like [`ANY`], with SASL sessions that expire, and with ACLs and client quotas that change.
pub const ANY_SECURITY: &str = "any-security";

/// The scenario name that makes the fuzzer change the voters of a dynamic quorum (KIP-853) under controller faults.
pub const ANY_QUORUM: &str = "any-quorum";

/// The name of the fuzz scenario that fills in the web page's cluster builder form at random. If the builder rejects
/// the form, nothing is simulated, and the run is recorded as having one fault.
pub const BUILT: &str = "built";

/// The scenario name that makes the fuzzer choose by seed between a randomly generated scenario, the `sandbox` scenario
/// and one of the consumer group scenarios in [`GROUPS`].
pub const ALL: &str = "all";

/// The fuzzer's scenario for applications that use retry topics, a database and state stores. The application `T3`
/// aborts some transactions on purpose, because faults alone rarely cause aborts.
pub const PIPELINES: &str = "pipelines,T3.aborts=25";

/// The scenario texts with which the fuzzer tests consumer groups. They vary the assignor, the way of committing
/// offsets and static membership, and are modelled on Kafka's console consumer and on typical applications.
pub(crate) const GROUPS: [&str; 5] = [
    "groups",
    "groups,commit=after,processing=10,max.poll.records=20,max.poll.interval.ms=8000",
    "groups,partition.assignment.strategy=range,commit=on-revoke",
    "groups,static,commit=async,processing=5,session.timeout.ms=10000",
    "exactly-once",
];

/// Returns the name of the scenario to fuzz, which is `name` itself unless that is [`ALL`]. In that case the seed
/// selects a randomly generated scenario (`any`), the `sandbox` scenario, or one of the consumer group scenarios.
fn resolve_name(seed: u64, name: &str) -> &str {
    match seed % 3 {
        _ if name != ALL => name,
        0 => ANY,
        1 => "sandbox",
        _ => GROUPS[(seed / 3) as usize % GROUPS.len()],
    }
}

/// Splits a scenario's text into the name of its family, and the options that follow, with their leading comma.
fn split_family(text: &str) -> (&str, &str) {
    text.split_at(text.find(',').unwrap_or(text.len()))
}

/// Returns the option with which three seeds in four run as real nodes do. The others run as in lessons, which must show
/// Kafka's losses. The scenario `text` may make that choice itself.
fn safeguards(seed: u64, text: &str) -> &'static str {
    // Lower seeds keep their runs, because tests and the results of mutations name them.
    const FIRST_WITH_DISK_WORKERS: u64 = 1_000_000;

    if seed % 4 == 2 || text.contains("safeguards=") {
        ""
    } else if seed < FIRST_WITH_DISK_WORKERS || text.contains("disk-workers=") {
        ",safeguards=on"
    } else {
        ",safeguards=on,disk-workers=on"
    }
}

/// Builds the scenario (cluster and clients) that the fuzzer runs for `seed`. `name` is a scenario name, `any` for a
/// randomly generated one, or `all` to choose by seed. Options may follow it. Fails if the name is invalid.
pub fn scenario(seed: u64, name: &str) -> Result<Scenario, String> {
    let safeguards = safeguards(seed, name);
    let (family, options) = split_family(name);
    let name = resolve_name(seed, family);
    if name == BUILT {
        return Ok(Scenario::cluster(name, 3, 3));
    }
    let drawn = match name {
        ANY_QUORUM => Some(quorum::scenario(seed)),
        ANY => Some(any::generate(seed, |_| {})),
        ANY_CONSUMER_GROUPS => Some(any::generate(seed, any::Generator::consumer_groups)),
        ANY_SHARE_GROUPS => Some(any::generate(seed, any::Generator::share_groups)),
        ANY_STREAMS_GROUPS => Some(any::generate(seed, any::Generator::streams_groups)),
        ANY_OPERATIONS => Some(any::generate(seed, any::Generator::operations)),
        ANY_DISKS => Some(any::generate(seed, any::Generator::disks)),
        ANY_STORAGE => Some(any::generate(seed, any::Generator::storage)),
        ANY_TIERED => Some(any::generate(seed, any::Generator::tiered)),
        ANY_SECURITY => Some(any::generate(seed, any::Generator::security)),
        _ => None,
    };
    let drawn = drawn.map(|text| if STORAGE_FAMILIES.contains(&name) { intervals::vary(seed, text) } else { text });
    // Background traffic would keep the logs from ever becoming quiescent.
    let scenario = Scenario::parse(&format!("{}{options}{safeguards},quiet", drawn.as_deref().unwrap_or(name)))?;
    if scenario.mirror.is_some() {
        return Err("the fuzzer cannot check a mirrored cluster; remove the mirror statement".into());
    }
    Ok(scenario)
}

/// Runs the fuzzer once on the named scenario: injects the random faults that `seed` determines, undoes them and waits
/// for the cluster to recover. Invariant violations are reported in the `Outcome`; `Err` means that the name is
/// invalid.
pub fn run(seed: u64, scenario: &str) -> Result<Outcome, String> {
    if let (BUILT, options) = split_family(scenario) {
        Scenario::parse(&format!("sandbox{options}"))?;
        return Ok(built::run(seed, options));
    }
    let mut fuzz = Fuzz::new(seed, scenario, Time::MAX)?;
    fuzz.world.set_tracing(false);
    let _ = fuzz.inject_faults();
    let actions = fuzz.world.actions().to_vec();
    // A cluster that has violated an invariant may never converge, and its clients may retry without a pause.
    let converged = fuzz.heal_and_converge(|world| !world.violations().is_empty());
    // The damage turns the checkers off, which count these.
    let acknowledged = fuzz.world.acknowledged();
    let converged = converged.and_then(|()| fuzz.survive_damage());
    let (world, faults) = (fuzz.world, fuzz.faults);
    let mut violations = world.violations().to_vec();
    violations.extend(world.halted().map(ToString::to_string).or(converged.err()));
    let all = Session {
        actions: world.actions().to_vec(),
        cursor: world.now(),
        ..Session::new(&world.scenario().name, seed)
    };
    Ok(Outcome {
        seed,
        scenario: world.scenario().name.clone(),
        actions,
        faults,
        sim_ms: world.now().as_ms(),
        frames: world.frames_delivered(),
        acknowledged,
        records_lost: world.records_lost(),
        exemptions: world.exempted.iter().copied().collect(),
        hash: world.hash(),
        violations,
        link: all.to_link(),
    })
}

/// Runs the fuzzer once with `seed` on the named scenario, and returns the run's coverage. The coverage counts each
/// event kind, each API error code, and each situation that exercises an invariant check. Fails if the scenario name is
/// invalid.
pub fn reach(seed: u64, scenario: &str) -> Result<Reach, String> {
    let mut fuzz = Fuzz::new(seed, scenario, Time::MAX)?;
    fuzz.world.reach = Some(Box::default());
    let _ = fuzz.inject_faults();
    let _ = fuzz.heal_and_converge(|_| false);
    Ok(fuzz.world.reach.take().map_or_else(Default::default, |reach| *reach))
}

struct Fuzz {
    /// The simulated time at which the run is stopped early, or `Time::MAX` to let it finish.
    until: Time,
    rng: fastrand::Rng,
    world: World,
    faults: usize,
    /// The nodes whose disk was filled by an injected fault. The fuzzer restarts these nodes when it undoes the faults,
    /// because partitions that failed on a full disk stay offline until a restart.
    filled: Vec<NodeId>,
    /// Whether the scenario was randomly generated (scenario name `any`). If so, the fuzzer may also inject slow disks,
    /// late metadata, duplicate requests, admin operations and producer faults.
    any: bool,
    /// Whether members are restarted with another group protocol.
    migrates: bool,
    /// Whether an operator's action precedes each fault.
    operates: bool,
    /// Whether some faults are followed by a start that lacks a file, a disk or the store.
    disturbs_starts: bool,
    /// The tool commands that must still succeed to undo those actions.
    cleanup: Vec<String>,
    /// The faults that only the scenario's family has.
    family_fault: Option<Inject>,
}

/// A function that injects a random fault, and returns the actions that undo it.
type Inject = fn(&mut Fuzz) -> Vec<Action>;

impl Fuzz {
    fn new(seed: u64, text: &str, until: Time) -> Result<Self, String> {
        let (name, _) = split_family(text);
        let any = [ANY, ANY_CONSUMER_GROUPS, ANY_SHARE_GROUPS, ANY_STREAMS_GROUPS, ANY_OPERATIONS]
            .contains(&resolve_name(seed, name));
        let family_fault: Option<Inject> = match name {
            ANY_DISKS => Some(Self::inject_directory_fault),
            ANY_STORAGE => Some(Self::inject_storage_fault),
            ANY_TIERED => Some(Self::inject_tiered_fault),
            ANY_STREAMS_GROUPS => Some(Self::crash_application),
            ANY_SECURITY => Some(Self::inject_security_fault),
            _ => None,
        };
        Ok(Self {
            until,
            any: any || family_fault.is_some(),
            family_fault,
            migrates: name == ANY_CONSUMER_GROUPS,
            operates: name == ANY_OPERATIONS,
            disturbs_starts: STORAGE_FAMILIES.contains(&name),
            ..Self::of(World::new(scenario(seed, text)?, seed))
        })
    }

    fn of(world: World) -> Self {
        let rng = fastrand::Rng::with_seed(world.seed() ^ 0xFA_17);
        Self {
            until: Time::MAX,
            rng,
            world,
            faults: 0,
            filled: Vec::new(),
            any: false,
            migrates: false,
            operates: false,
            disturbs_starts: false,
            cleanup: Vec::new(),
            family_fault: None,
        }
    }

    /// Undoes all injected faults, waits for the cluster to recover, and runs the final invariant checks. If the
    /// `enough` callback returns true, stops early and returns `Ok`. Fails with a description of the remaining problem
    /// if the cluster does not recover in time.
    fn heal_and_converge(&mut self, enough: impl Fn(&World) -> bool) -> Result<(), String> {
        let enough = &enough;
        self.heal();
        self.cleanup = self.cleanup_commands();
        self.converge(enough)?;
        if enough(&self.world) {
            return Ok(());
        }
        // Clients time out requests after 30 s or more. A request that waits this long in a quiescent cluster was
        // dropped.
        let world = &mut self.world;
        world.run_for(QUIET_MS);
        // However, a group may since have started waiting for a dead member.
        world.check_quiescent(if rebalancing(&world.view(), |_| false).is_some() {
            QUIET_MS
        } else {
            QUIET_MS - 15_000
        });
        self.converge(enough)?;
        if !enough(&self.world) {
            self.check_between_commits();
            self.survive_store_outage(enough)?;
        }
        Ok(())
    }

    /// Runs the final checks at a moment when no offset commit is in flight. Auto-commit may leave no such moment, so
    /// the consumers that use it are paused meanwhile.
    fn check_between_commits(&mut self) {
        let mut paused = Vec::new();
        if is_commit_in_flight(&self.world.view()) {
            paused.extend(self.world.scenario().consumers().filter(|it| it.enable_auto_commit).map(|it| it.id));
            paused.retain(|&node| self.act(Action::Pause { node }));
        }

        let limit = self.world.now().plus_ms(CONVERGENCE_MS);
        while self.world.now() < limit && self.world.halted().is_none() && is_commit_in_flight(&self.world.view()) {
            self.world.run_for(50);
        }
        self.world.check_converged();

        for node in paused {
            self.act(Action::Resume { node });
        }
    }

    /// Runs the simulation until time `to`, or until the run's time limit if that is earlier. Returns `None` if the
    /// limit was reached, or the simulation has halted.
    fn advance_to(&mut self, to: Time) -> Option<()> {
        self.world.run_until(to.min(self.until));
        (self.world.now() < self.until && self.world.halted().is_none()).then_some(())
    }

    fn act(&mut self, action: Action) -> bool {
        let done = self.world.act(&action).is_ok();
        if let (true, Action::DiskFull { node, full: true }) = (done, action) {
            self.filled.push(node);
        }
        done
    }

    fn servers(&self) -> Vec<NodeId> {
        let scenario = self.world.scenario();
        scenario.controllers.iter().chain(&scenario.brokers).copied().collect()
    }

    fn producers(&self) -> Vec<NodeId> {
        self.world.scenario().producers().map(|p| p.id).collect()
    }

    fn has_applications(&self) -> bool {
        self.world.scenario().applications().next().is_some()
    }

    fn load(&mut self, producer: NodeId, records_per_second: u32) {
        let (size_bytes, keys) = (self.rng.u32(10..300), self.rng.u32(0..20));
        let topic = "orders".into();
        self.act(Action::Load { producer: Some(producer), topic, records_per_second, size_bytes, keys });
    }

    /// Undoes the injected faults as an operator would: repairs links and disks, and resumes or restarts nodes. Also
    /// stops the producers' load, so that the cluster can become quiescent. A killed producer stays down, so that the
    /// cluster has to end its open transaction.
    fn heal(&mut self) {
        for node in self.world.slow_disks() {
            self.act(Action::SlowDisk { node, ms: 0 });
        }
        self.act(Action::Heal);
        self.return_disks();
        self.repair_directories();
        self.repair_disks();
        for node in std::mem::take(&mut self.filled) {
            self.act(Action::DiskFull { node, full: false });
            self.act(Action::Kill { node });
        }
        for node in self.world.view().nodes {
            match node.process {
                ProcessState::Paused => self.act(Action::Resume { node: node.id }),
                ProcessState::Down => self.act(Action::Start { node: node.id }),
                ProcessState::Alive | ProcessState::Stopping => true,
            };
        }
        for consumer in self.world.view().consumers().filter(|c| c.process == ProcessState::Paused) {
            self.act(Action::Resume { node: consumer.id });
        }
        for node in self.world.scenario().externals().into_iter().map(|kind| kind.id()) {
            self.act(Action::Start { node });
        }
        // Make sure that a consumer is running.
        if !self.world.scenario().spare.is_empty() {
            self.act(Action::AddConsumer { consumer: None });
        }
        for application in self.world.view().applications() {
            if application.consumer.process == ProcessState::Down {
                self.act(Action::AddConsumer { consumer: Some(application.consumer.id) });
            }
        }
        for consumer in self.world.view().consumers() {
            let command = ConsumerCommand::Processing { ms: 0 };
            self.act(Action::TellConsumer { consumer: consumer.id, command });
        }
        for producer in self.producers() {
            // A dead producer stays down, so that the cluster has to end its open transaction.
            self.act(Action::Resume { node: producer });
            self.load(producer, 0);
        }
    }

    /// Restarts the servers that are down, and those of the consumers in `reading`.
    fn restart_exited(&mut self, view: &ClusterView, reading: &[NodeId]) {
        // A node that was still stopping during healing has only now exited.
        for node in view.nodes.iter().filter(|n| n.process == ProcessState::Down) {
            self.act(Action::Start { node: node.id });
        }
        // Also restart an application that exited with an error (`FencedInstanceIdException`).
        let ended = |c: &&ConsumerView| c.process == ProcessState::Down && reading.contains(&c.id);
        for consumer in view.consumers().filter(ended) {
            self.act(Action::AddConsumer { consumer: Some(consumer.id) });
            self.act(Action::TellConsumer { consumer: consumer.id, command: ConsumerCommand::Processing { ms: 0 } });
        }
    }

    /// Runs the simulation until the cluster has recovered from its faults, or until the `enough` callback returns
    /// true. Meanwhile it acts as an operator would, for example by restarting processes that exit. Fails with a
    /// description of the remaining problem if recovery takes too long.
    fn converge(&mut self, enough: impl Fn(&World) -> bool) -> Result<(), String> {
        let (mut since, mut before) = (self.world.now(), String::new());
        let (begun, limit) = (since, since.plus_ms(SLOWEST_MS));
        let alive = |c: &&ConsumerView| c.process == ProcessState::Alive;
        let reading: Vec<NodeId> = self.world.view().consumers().filter(alive).map(|c| c.id).collect();
        let mut commits = RecentCommits::default();
        loop {
            self.advance_to(self.world.now().plus_ms(250)).ok_or("stopped before the end")?;
            let (now, view) = (self.world.now(), self.world.view());
            commits.observe(&view);
            self.restart_exited(&view, &reading);
            if self.clean_up() || self.restore_acls() {
                if now.ms_since(begun) >= CONVERGENCE_MS {
                    return Err(format!(
                        "everything converges after healing: {:?} keeps failing",
                        self.world.lines.last()
                    ));
                }
                continue;
            }
            let topic = self.world.scenario().topics.first().map(|topic| topic.name.clone());
            let is_known = view.active_controller().is_some() && now < limit;
            if is_known && topic.is_some_and(|topic| view.headline().iter().all(|h| h.partition.name.topic != topic)) {
                let topic = self.make_topic();
                self.act(topic);
                continue;
            }
            if now.ms_since(begun) >= OPERATOR_MS && now < limit && self.remove_damaged_logs(&view) {
                continue;
            }
            self.delete_unlisted_records(&view);
            let mut exemptions = Exemptions::of(&self.world);
            let problem =
                first_problem(&view, &commits, self.world.scenario(), &mut exemptions).filter(|_| !enough(&self.world));
            let is_overdue = problem.as_ref() == Some(&before) && now.ms_since(since) == OPERATOR_MS;
            let needs_election = is_overdue && exemptions.needs_election(&view);
            let waited_ms = now.ms_since(begun);
            let may_restart = problem.is_some() && waited_ms >= OPERATOR_MS && waited_ms.is_multiple_of(RESTART_MS);
            let fenced = may_restart.then(|| exemptions.member_of_fenced_share_group(&view)).flatten();
            let is_late = problem.as_ref() == Some(&before) && now.ms_since(since) >= CONVERGENCE_MS;
            let is_late = is_late
                && !(now.ms_since(since) < REBALANCE_MS && awaits_blocked_member(&view, &before, &mut exemptions));
            // Exemptions that were granted on the way to convergence may not be needed in the end.
            if problem.is_none() || needs_election || fenced.is_some() {
                let applied = exemptions.found.exempted;
                self.world.exempted.extend(applied);
            }
            let Some(what) = problem else { return Ok(()) };
            if let Some(member) = fenced.filter(|_| now < limit) {
                self.act(Action::RemoveConsumer { consumer: member });
            } else if what != before {
                (since, before) = (now, what);
            } else if needs_election {
                let line = "kafka-leader-election --bootstrap-server localhost:9092 --election-type unclean --all-topic-partitions";
                self.act(Action::Type { line: line.into() });
            } else if is_late || now >= limit {
                return Err(format!("everything converges after healing: for {} s {what}", now.ms_since(since) / 1000));
            }
        }
    }
}

/// Returns the random scenario that the fuzzer generates for `seed`, as text that `Scenario::parse` accepts.
#[cfg(test)]
pub(super) fn generated_scenario(seed: u64) -> String {
    any::generate(seed, |_| {})
}
