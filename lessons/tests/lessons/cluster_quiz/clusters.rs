//! Generated clusters, and the views that `up` and `attach` would have of them.

use fastrand::Rng;
use lab_common::id::{NodeId, NodeKind};
use lab_lessons::{course::LessonFiles, format::model::Lesson, questions::cluster_quiz::NAME};
use lab_runtime::view::ClusterView;

/// The time after a fault in which the controllers and the clients react to it.
const SETTLE_MS: u32 = 14_000;
const QUORUM_CUTS: &str = "cut 101 102; try cut 101 103; try cut 102 103";

pub(crate) struct Sample {
    pub scenario: String,
    pub script: String,
    pub seed: u64,
    pub is_settled: bool,
    /// Whether broker N and controller 10N stand for one process, so that they fail together.
    pub shares_roles: bool,
}

/// Generates a cluster with up to four overlapping faults.
pub(crate) fn generated(seed: u64) -> Sample {
    let mut rng = Rng::with_seed(seed);
    let shares_roles = seed.is_multiple_of(5);
    let cuts_quorum = seed % 10 == 3;
    let brokers = if shares_roles { 3 } else { rng.choice([1, 2, 3, 3, 3, 4, 5]).unwrap() };
    let controllers = if shares_roles || cuts_quorum { 3 } else { rng.choice([1, 3, 3, 5]).unwrap() };
    let scenario = scenario(brokers, controllers, &mut rng);

    let mut script = String::new();
    let mut wait_ms = SETTLE_MS;
    for _ in 0..rng.u32(..=if shares_roles { 2 } else { 4 }) {
        let broker = rng.u32(1..=brokers);
        let controller = 100 + rng.u32(1..=controllers);
        let fault = match rng.u32(..13) {
            _ if shares_roles => format!("kill {broker}; try kill 10{broker}"),
            0..=2 => format!("kill {broker}"),
            3 => format!("stop {broker}"),
            4 => format!("stop {broker}; wait 4s; try start {broker}"),
            5 => format!("pause {broker}"),
            6 => format!("cut {broker} {}", broker % brokers + 1),
            7 => format!("cut {broker} {controller}"),
            8 => "kill A".into(),
            9 => "stop A".into(),
            10 => QUORUM_CUTS.into(),
            _ => format!("kill {controller}"),
        };
        wait_ms = rng.choice([0, 1500, SETTLE_MS, SETTLE_MS, SETTLE_MS]).unwrap();
        script += &format!("try {fault}; wait {wait_ms}ms;");
    }
    if cuts_quorum {
        wait_ms = SETTLE_MS;
        script += &format!("{QUORUM_CUTS}; wait {wait_ms}ms");
    }
    Sample { scenario, script, seed, is_settled: wait_ms == SETTLE_MS, shares_roles }
}

fn scenario(brokers: u32, controllers: u32, rng: &mut Rng) -> String {
    let rf = rng.choice([1, 2, 3, 3, 3, 4]).unwrap().min(brokers);
    let topic = rng.choice(["eu.payments-v2", "a", "page_views-1", "none", "42"]).unwrap();
    let group = rng.choice(["audit", "team.a-b", "7", "leader"]).unwrap();
    let policy = rng.choice(["", "segment.ms=4000", "cleanup.policy=compact", "unclean.leader.election.enable=true"]);
    let transactional = ["transactional.id=t aborts=2", "transactional.id=t transaction=8000"];
    let producer = rng.choice(["acks=all", "acks=all", "acks=1", transactional[0], transactional[1]]).unwrap();
    let mut scenario = format!(
        "brokers={brokers},controllers={controllers},offsets.topic.num.partitions=1,transaction.state.log.num.partitions=1,\
         log.retention.check.interval.ms=3000,topic {topic} partitions={} rf={rf} min.insync.replicas={} {},\
         producer P1 {producer},traffic {topic} every={} keys=20,opens={}",
        rng.u32(1..=5),
        rng.u32(1..=rf),
        policy.unwrap(),
        rng.u32(300..900),
        rng.u32(14_000..22_000),
    );

    let protocol =
        rng.choice(["session.timeout.ms=10000", "session.timeout.ms=12000", "group.protocol=consumer"]).unwrap();
    let isolation = rng.choice(["read_committed", "read_uncommitted"]).unwrap();
    for name in &["A", "B", "C"][..rng.usize(..=3)] {
        scenario +=
            &format!(",consumer {name} subscribe={topic} group.id={group} {protocol} isolation.level={isolation}");
    }
    scenario
}

/// Merges each controller 10N into broker N, because the simulator has no node with both roles.
pub(crate) fn with_shared_roles(mut view: ClusterView) -> ClusterView {
    let shared = |id: NodeId| NodeId(id.0 % 100);
    let controllers: Vec<_> = view.nodes.extract_if(.., |node| node.kind == NodeKind::Controller).collect();
    for (node, twin) in view.nodes.iter_mut().zip(controllers) {
        let mut controller = twin.controller.unwrap();
        controller.voters = controller.voters.into_iter().map(shared).collect();
        controller.leader = controller.leader.map(shared);
        node.kind = NodeKind::Combined;
        node.controller = Some(controller);
    }
    view
}

/// Returns a bank whose scripts kill and start controller 10N together with broker N, and observe it as node N.
pub(crate) fn bank_for_shared_roles() -> Lesson {
    let [lesson, words, quiz] = lab_catalog::files::read_parts(&super::path("cluster-quiz")).unwrap();

    let mut shared = String::new();
    for line in quiz.replace("quorum.leader", "quorum.leader % 100").lines() {
        let is_repair = line.starts_with("cluster.repair");
        let script = |text: &str| Vec::from_iter(text.split("; ").map(|it| with_twin(it, is_repair))).join("; ");
        shared += &Vec::from_iter(line.split('"').map(script)).join("\"");
        shared.push('\n');
    }
    Lesson::read(&LessonFiles { name: NAME, lesson: lesson.leak(), words: words.leak(), quiz: shared.leak() }).unwrap()
}

fn with_twin(action: &str, is_repair: bool) -> String {
    // In a repair, `for` and `when` apply to only one action.
    let prefix = action.find("=> ").filter(|_| is_repair).map_or("", |at| &action[..at + 3]);
    match action.rsplit(' ').collect::<Vec<_>>()[..] {
        [node, verb @ ("kill" | "start"), ..] if node.ends_with('}') && !node.ends_with("name}") => {
            format!("{action}; {prefix}try {verb} 10{node}")
        }
        _ => action.into(),
    }
}

/// Removes what `attach` does not learn about the servers. The clients stay, so that a fork can act on them. Returns
/// `None` for a cluster without an active controller, or without the healthy network that the questions assume.
pub(crate) fn attached(mut view: ClusterView) -> Option<ClusterView> {
    for node in &mut view.nodes {
        for partition in node.controller.iter_mut().flat_map(|it| &mut it.active).flat_map(|it| &mut it.partitions) {
            partition.elr.clear();
            partition.last_known_leader = None;
        }
        for log in node.broker.iter_mut().flat_map(|broker| &mut broker.replicas) {
            log.segments.clear();
            log.followers.clear();
            log.retention_ms = None;
        }
    }
    (view.links.is_empty() && view.running_controller().is_some()).then_some(view)
}
