//! The details of findings: their repairs, their narratives and their scenarios.

use lab_break::{Finding, HarmKind, Report, SEED, Threads, Verdict, search, shown, text};
use lab_settings::{File, Key, Options, Origin, Setting, Value, Word, read};
use lab_sim::sim::{Outcome, Scenario, World};

const RECOMMENDED: &str = "acks=all\ngroup.id=a\nenable.auto.commit=false\nauto.offset.reset=earliest\n\
    isolation.level=read_committed\nreplication.factor=3\nmin.insync.replicas=2";

/// Searches the recommended settings, of which the properties in `changes` replace some.
fn report(changes: &str, overrides: &[(Key, Value)], max_faults: u32) -> Report {
    let text = format!("{RECOMMENDED}\n{}", changes.replace(' ', "\n"));
    let overrides =
        Vec::from_iter(overrides.iter().map(|&(key, value)| Setting { key, value, origin: Origin::Chosen }));
    let reading = read(&[File { name: "", text: &text }], &Options { overrides, ..Options::default() }).unwrap();
    search(&reading.settings(), max_faults, None, &mut |_| ()).unwrap()
}

fn describe(findings: &[Finding]) -> Vec<String> {
    let describe = |finding: &Finding| {
        let changes = finding.repair.iter().flat_map(|it| &it.changes).map(|it| text::setting(it.key, it.to));
        format!("{:?} in {}: {}", finding.harm.kind, finding.plan, Vec::from_iter(changes).join(", "))
    };
    findings.iter().map(describe).collect()
}

#[test]
fn the_recommended_settings_have_only_limits() {
    let report = report("enable.auto.commit=true", &[], 3);
    assert_eq!(describe(&report.findings), [""; 0]);

    let limits = describe(&report.limits);
    for limit in ["Duplicated in consumer-crash: ", "Blocked in lone-leader-crash: ", "Lost in power-cut: "] {
        assert!(limits.iter().any(|it| it == limit), "{limit} is not among {limits:?}");
    }
}

#[test]
fn one_replica_needs_two_changes_and_two_racks_need_a_third() {
    // Three replicas alone would still lose records once the leader is the last one in sync.
    let expected = ["Blocked in broker-restart", "Lost in disk-loss"]
        .map(|it| format!("{it}: min.insync.replicas=2, replication.factor=3"));
    assert_eq!(describe(&report("replication.factor=1 min.insync.replicas=1", &[], 2).findings), expected);

    let two_racks = report("", &[(Key::Racks, Value::Number(2))], 1);
    assert_eq!(describe(&two_racks.findings), ["Blocked in rack-loss: 3 racks"]);
}

#[test]
fn a_commit_that_precedes_processing_loses_records() {
    for (commit, plan) in [(Word::Before, "consumer-crash"), (Word::Background, "crash-after-commit")] {
        let report = report("", &[(Key::Commit, Value::Word(commit))], 1);
        assert_eq!(describe(&report.findings), [format!("Lost in {plan}: commits after processing")]);
    }
}

#[test]
fn a_crash_loses_a_record_whatever_the_linger() {
    for linger_ms in [0, 5, 6, 20, 1000] {
        let report = report(&format!("acks=1 linger.ms={linger_ms}"), &[], 1);
        assert_eq!(describe(&report.findings)[0], "Lost in broker-crash: acks=all", "linger.ms={linger_ms}");
    }
}

#[test]
fn only_a_run_with_a_shorter_linger_says_so() {
    let reading = read(&[File { name: "", text: "acks=1\nlinger.ms=20" }], &Options::default()).unwrap();
    let findings = search(&reading.settings(), 1, None, &mut |_| ()).unwrap().findings;

    assert!(findings.len() > 1 && findings[0].plan == "broker-crash", "{:?}", describe(&findings));
    for finding in findings {
        let is_shortened = finding.scenario.contains("linger.ms=5 ");
        assert_eq!(is_shortened, finding.plan == "broker-crash");
        assert_eq!(shown::times(&reading, &finding).contains("linger.ms=5"), is_shortened, "{}", finding.plan);
    }
}

#[test]
fn a_duplicate_names_its_cause_and_shows_no_record_as_missing() {
    for (changes, cause) in
        [("acks=1", "With acks=1, idempotence is off"), ("enable.idempotence=false", "Without idempotence")]
    {
        let findings = report(changes, &[], 1).findings;
        let finding = findings.iter().find(|it| it.harm.kind == HarmKind::Duplicated).expect("a duplicate");

        let ending = &finding.narrative.last().unwrap().text;
        assert!(ending.contains(cause), "{ending}");
        let [sent, log] = &finding.harm.rows[..] else { panic!("{:?}", finding.harm.rows) };
        assert_eq!(sent[0].0, log[0].0, "{changes}");
    }
}

#[test]
fn a_repair_has_each_change_that_it_needs_and_no_other() {
    let report = report("acks=1 enable.idempotence=false linger.ms=1 batch.size=100000", &[], 1);
    // With `acks=all` alone, the crash would store the record twice instead.
    let expected = ["Lost in broker-crash", "Duplicated in lost-response"];
    assert_eq!(describe(&report.findings), expected.map(|it| format!("{it}: acks=all, enable.idempotence=true")));
}

#[test]
fn a_finding_and_its_repair_replay_from_their_scenarios() {
    let report = report("acks=1", &[], 2);
    let expected = ["Lost in broker-crash", "Duplicated in lost-response", "Reordered in slow-handover"];
    assert_eq!(describe(&report.findings), expected.map(|finding| format!("{finding}: acks=all")));

    let lost = &report.findings[0];
    let repair = lost.repair.as_ref().unwrap();
    assert_eq!(repair.also_removes, [1, 2]);
    assert!(lost.measures.ack_ms < repair.measures.ack_ms);

    // The simulator's own tally of acknowledged offsets counts the same loss.
    for (scenario, records) in [(&lost.scenario, lost.harm.records), (&repair.scenario, 0)] {
        let mut world = World::new(Scenario::parse(scenario).unwrap(), SEED);
        world.run_for(60_000);
        assert_eq!(Outcome::of(&world).lost, records, "{scenario}");
    }

    let narrative = Vec::from_iter(lost.narrative.iter().map(|line| line.text.as_str())).join(" ");
    assert!(
        narrative.contains("crashes") && narrative.contains("took over") && narrative.ends_with("followers have it."),
        "{narrative}"
    );
}

#[test]
fn the_order_of_the_runs_does_not_change_the_findings() {
    let reading = read(&[File { name: "", text: "acks=0" }], &Options::default()).unwrap();
    let backwards = |count: usize, job: &(dyn Fn(usize) + Sync)| (0..count).rev().for_each(job);
    let [plain, threaded] =
        [None, Some(&backwards as Threads)].map(|it| search(&reading.settings(), 1, it, &mut |_| ()).unwrap());
    assert_eq!((plain.findings, plain.limits), (threaded.findings, threaded.limits));
}

#[test]
fn a_finding_is_reported_before_the_search_ends() {
    let reading = read(&[File { name: "", text: "acks=0" }], &Options::default()).unwrap();
    let mut first = None;
    let report =
        search(&reading.settings(), 1, None, &mut |it| first = first.or((!it.findings.is_empty()).then_some(it.runs)));
    assert_eq!(first, Some(2), "the user's run and the recommended one");
    assert!(report.unwrap().is_complete);
}

#[test]
fn a_verdict_names_the_replication_that_it_presumes() {
    let title = |text| {
        let reading = read(&[File { name: "", text }], &Options::default()).unwrap();
        text::without_findings(&reading, &Report::default(), Verdict::NothingFound)[0].clone()
    };
    assert!(title("acks=all").ends_with("if your topic has replication.factor=3 and min.insync.replicas=2"));
    assert!(
        !title("Topic: orders PartitionCount: 1 ReplicationFactor: 3 Configs: min.insync.replicas=2").contains("if")
    );
}

#[test]
fn the_check_of_the_code_fits_the_clients_that_were_given() {
    let command = |text| {
        let reading = read(&[File { name: "", text }], &Options::default()).unwrap();
        shown::chaos(&reading.subjects[0].settings, None)
    };
    assert!(command("acks=all").contains("--topic TOPIC"));
    assert!(command("group.id=billing").contains("--input INPUT"));
}

#[test]
fn each_record_that_overtook_another_is_counted_and_marked() {
    let report = report("acks=1", &[], 2);
    let harm = &report.findings.iter().find(|it| it.harm.kind == HarmKind::Reordered).unwrap().harm;
    let arrived = &harm.rows[1];
    for (index, (number, is_marked)) in arrived.iter().enumerate() {
        let has_overtaken = arrived[index..].iter().any(|(later, _)| later < number);
        assert!(*is_marked || !has_overtaken, "{arrived:?}");
    }
    assert!(harm.records >= arrived.iter().filter(|(_, is_marked)| *is_marked).count() as u64, "{harm:?}");
}
