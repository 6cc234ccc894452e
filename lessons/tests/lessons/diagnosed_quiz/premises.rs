//! Checks what the questions assume about a group: its type, and that it reads the partition.

use std::collections::{BTreeMap, BTreeSet};

use lab_lessons::{
    course::LessonFiles,
    format::model::Lesson,
    questions::cluster_quiz::{self, Cluster, History, NAME, PosedQuestion, Preferences},
};
use lab_runtime::view::{Action, ClusterView, ConsumerView, GroupType, ProcessState};
use lab_sim::sim::Scenario;

use super::{Run, bank, path};

/// Phrases of a right answer that are false of a share group, which has no owners and no committed offsets (KIP-932).
const NOT_OF_SHARE_GROUPS: [&str; 6] =
    ["owns", "owner", "no other member may", "committed offset", "offset commit", "rebalance"];

/// Returns the `cluster.groups` of each kind that has them.
fn declared_groups() -> BTreeMap<String, Vec<String>> {
    let [_, _, quiz] = lab_catalog::files::read_parts(&path("cluster-quiz")).unwrap();
    let table: toml::Table = toml::from_str(&quiz).unwrap();
    let declared = |kind: &toml::Value| {
        Some((kind["name"].as_str()?.to_owned(), kind["cluster"].get("groups")?.clone().try_into().unwrap()))
    };
    table["quiz"].as_array().unwrap().iter().filter_map(declared).collect()
}

/// Returns the consumers that `stem` names, directly or by their group.
fn named_consumers<'a>(view: &'a ClusterView, stem: &str) -> Vec<&'a ConsumerView> {
    let has_word =
        |name: &str| stem.split([' ', ',', '.']).skip(usize::from(stem.starts_with("A `"))).any(|it| it == name);
    let has_group =
        |id: &String| ["roup", "of", "joins", "join"].iter().any(|it| stem.contains(&format!("{it} `{id}`")));
    view.consumers().filter(|it| has_word(&it.name) || it.group_id.as_ref().is_some_and(has_group)).collect()
}

/// Returns the type of the group that a question about a group names, or its false premise.
fn check_premise(view: &ClusterView, posed: &PosedQuestion, declared: &[String]) -> Result<&'static str, String> {
    let consumers = named_consumers(view, &posed.question.stem);
    let id = &consumers.first().ok_or("it names no consumer")?.group_id;
    if consumers.iter().any(|it| it.group_id != *id) {
        return Err("it names a consumer and another group".into());
    }

    let group = view.groups().into_iter().find(|it| Some(&it.id) == id.as_ref());
    let group_type = group.as_ref().map_or("standalone", |it| it.group_type.name());
    if !declared.iter().any(|it| it == group_type) {
        return Err(format!("the group's type is {group_type}"));
    }

    let assigned = group.iter().flat_map(|it| &it.members).flat_map(|it| &it.partitions);
    let mut inputs = assigned.chain(consumers.iter().flat_map(|it| &it.positions));
    if posed.about.as_ref().is_some_and(|about| inputs.all(|it| it.name != *about)) {
        return Err("the partition is not an input".into());
    }

    let right = posed.question.options.iter().find(|option| option.right).unwrap();
    let key = format!("{} {}", right.text, right.why);
    if group_type == GroupType::Share.name() && NOT_OF_SHARE_GROUPS.iter().any(|it| key.contains(it)) {
        return Err(format!("a share group is explained with: {key}"));
    }
    Ok(group_type)
}

/// Kills one running consumer of each group, and one without a group. Returns whether there was any.
fn kill_members(run: &mut Run) -> bool {
    let view = run.world.view();
    let running = view.consumers().filter(|it| it.process == ProcessState::Alive);
    let victims: BTreeMap<_, _> = running.map(|it| (&it.group_id, it.id)).collect();
    for node in victims.values() {
        run.act(&Action::Kill { node: *node }).unwrap();
    }
    !victims.is_empty()
}

#[test]
fn every_premise_is_true_on_every_built_in_scenario() {
    let bank = bank();
    let declared = declared_groups();
    let mut types = BTreeSet::new();
    let mut failures = Vec::new();

    let mut check = |label: String, run: &Run| {
        let view = run.world.view();
        let preferences = run.preferences(&bank);
        for cluster in [Cluster::Simulated(&run.world), Cluster::Real(&view)] {
            let findings = cluster_quiz::survey(&bank, cluster, &preferences).unwrap();
            for posed in findings.into_iter().filter_map(|finding| finding.result.ok()) {
                let question = &posed.question;
                let result = match declared.get(&question.name) {
                    Some(groups) => check_premise(&view, &posed, groups).map(Some),
                    None if named_consumers(&view, &question.stem).is_empty() => Ok(None),
                    None => Err("it states no premise".into()),
                };
                match result {
                    Ok(group_type) => types.extend(group_type),
                    Err(why) => failures.push(format!("{label}: {}: {why}: {}", question.name, question.stem)),
                }
            }
        }
    };
    for (name, _) in Scenario::built_in() {
        let mut run = Run::new(name);
        run.wait(2000);
        check(format!("{name}, healthy"), &run);
        if kill_members(&mut run) {
            run.wait(3000);
            check(format!("{name}, with a member killed"), &run);
        }
    }

    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
    assert_eq!(Vec::from_iter(types), ["classic", "consumer", "share", "standalone", "streams"]);
}

#[test]
fn a_question_that_names_a_group_must_state_its_premise() {
    let files = LessonFiles::open(&path("cluster-quiz"), lab_catalog::files::read_text).unwrap();
    for key in ["cluster.groups = ", "cluster.roles = "] {
        let quiz = files.quiz.replacen(key, "# ", 1).leak();
        let errors = Lesson::read(&LessonFiles { name: NAME, quiz, ..files }).unwrap_err();
        assert!(errors.iter().any(|error| error.problem.contains("to which groups it applies")), "{errors:?}");
    }
}

/// Returns the first `count` questions of a quiz without due reviews.
fn quiz(bank: &Lesson, run: &Run, cluster: Cluster<'_>, seed: u64, count: u64) -> Vec<PosedQuestion> {
    let mut history = History::default();
    let preferences = Preferences { due: BTreeMap::new(), ..run.preferences(bank) };
    let next = |index| {
        let preferences = Preferences { seed: seed * count + index, ..preferences.clone() };
        cluster_quiz::next_question(bank, cluster, &preferences, &mut history)
    };
    (0..count).map_while(next).collect()
}

fn after(scenario: &str, script: &str) -> Run {
    let mut run = Run::new(&format!("{scenario},opens=15000"));
    run.script(script);
    run
}

#[test]
fn a_failed_instance_stalls_its_input_and_not_its_changelog() {
    let bank = bank();
    for (scenario, victim, second) in
        [("streams-groups", "T2", "standby-takeover"), ("pipelines", "T3", "stalled-partition")]
    {
        let run = after(scenario, &format!("kill {victim}; wait 3s"));
        let questions = quiz(&bank, &run, Cluster::Simulated(&run.world), 1, 2);

        assert_eq!(Vec::from_iter(questions.iter().map(|it| it.question.name.as_str())), ["why-lag", second]);
        assert!(questions.iter().all(|it| it.about.as_ref().unwrap().topic == "orders"));
    }
}

#[test]
fn a_failed_share_member_owns_nothing() {
    let bank = bank();
    let run = after("share-groups", "pause B; pause C; kill A; wait 8s");
    let questions = quiz(&bank, &run, Cluster::Simulated(&run.world), 1, 3);

    assert_eq!(questions[0].question.name, "why-share-waits");
    for option in questions.iter().flat_map(|it| &it.question.options).filter(|option| option.right) {
        let key = format!("{} {}", option.text, option.why);
        assert!(NOT_OF_SHARE_GROUPS.iter().all(|it| !key.contains(it)), "{key}");
    }
}

#[test]
fn a_share_group_is_asked_about_without_a_diagnosis() {
    let bank = bank();
    for script in ["wait 5s", "kill A; wait 3s"] {
        let run = after("share-groups", script);
        for seed in 0..3 {
            let questions = quiz(&bank, &run, Cluster::Simulated(&run.world), seed, 3);
            let kinds = Vec::from_iter(questions.iter().map(|it| it.question.name.as_str()));
            assert!(kinds.contains(&"delivery-limit"), "{script}: {kinds:?}");
        }
    }
}

#[test]
fn a_quiz_asks_once_why_a_group_is_stalled() {
    let bank = bank();
    let run = after("shop", "stop A; stop B; wait 20s");
    let questions = quiz(&bank, &run, Cluster::Real(&run.world.view()), 1, 30);
    assert_eq!(questions.iter().filter(|it| it.outcome == "empty".into()).count(), 1);
}

#[test]
fn a_stored_answer_reopens_under_the_former_name_of_its_kind() {
    let bank = bank();
    let run = after("shop", "kill A; wait 1s");
    for kind in ["why-lag", "why-no-progress"] {
        let preferences = Preferences { kind: Some(kind.into()), ..run.preferences(&bank) };
        let posed =
            cluster_quiz::next_question(&bank, Cluster::Simulated(&run.world), &preferences, &mut History::default());

        assert_eq!(posed.unwrap().question.name, "why-lag");
        assert_eq!(cluster_quiz::item_of(&bank, kind, 1).unwrap().quiz, "why-lag");
        assert_eq!(cluster_quiz::lesson_of(&bank, kind), "lag");
    }
}
