//! Checks each status and sentence of a run against that run's events and settings.

use lab_diagnosis::status::Level;
use lab_runtime::trace::{EventKind, GroupEvent};

use super::run::Run;

/// Plays `lines`, and returns every text that the page shows meanwhile. Panics on one that is not true.
fn texts(scenario: &str, lines: &[&str], seconds: u64) -> Vec<String> {
    let mut run = Run::new(scenario, 1);
    let first = run.events.len();
    let mut texts = Vec::new();
    for line in lines {
        match line.strip_prefix("wait ") {
            Some(ms) => (0..ms.parse::<u64>().unwrap() / 100).for_each(|_| observe(&mut run, first, 100, &mut texts)),
            None => run.act(&run.parse(line)),
        }
    }
    // A member's return takes milliseconds.
    (0..200).for_each(|_| observe(&mut run, first, 2, &mut texts));
    (0..seconds * 4).for_each(|_| observe(&mut run, first, 250, &mut texts));
    texts
}

fn observe(run: &mut Run, first: usize, ms: u64, texts: &mut Vec<String>) {
    run.wait(ms);
    let diagnosis = run.diagnosis();
    let has = |is_it: fn(&EventKind) -> bool| run.events[first..].iter().any(|event| is_it(&event.kind));
    let steps = diagnosis.narratives.iter().flat_map(|it| &it.steps).map(|step| step.text.clone());

    for text in steps.chain([run.line()]) {
        let claims = [
            (
                "is rebalancing",
                has(|it| {
                    matches!(it, EventKind::RebalanceStarted { .. } | EventKind::Group(GroupEvent::EpochBumped { .. }))
                }),
            ),
            ("are rejected", has(|it| matches!(it, EventKind::AppendRefused { .. }))),
            ("ith acks=all", run.view.producers().any(|it| it.acks == "all")),
        ];
        for (claim, is_true) in claims {
            assert!(is_true || !text.contains(claim), "at {} ms: {text}", run.view.at.as_ms());
        }
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
}

const SHOP: &str = "topic orders partitions=1 rf=3 min.insync.replicas=2,producer P1,traffic orders every=500";

#[test]
fn a_static_member_returns_without_a_rebalance() {
    let scenario = format!("{SHOP},consumer A group.id=g group.instance.id=a subscribe=orders,opens=15000");
    let texts = texts(&scenario, &["kill A", "wait 500", "start A"], 2);
    assert!(texts.iter().any(|it| it.contains("did not rebalance")), "{texts:#?}");
}

#[test]
fn no_write_is_called_rejected_before_it_is() {
    let texts = texts(&format!("{SHOP},opens=15000"), &["kill 1", "wait 12000", "kill 2"], 14);
    assert!(texts.iter().any(|it| it.contains("cannot succeed")), "{texts:#?}");
}

#[test]
fn a_cluster_without_acks_all_is_not_told_about_it() {
    let texts =
        texts(&format!("{SHOP},acks=1,opens=15000"), &["cut 1 2", "cut 1 3", "cut 2 3", "wait 5000", "kill 1"], 14);
    assert!(texts.iter().any(|it| it.starts_with("Consumers")), "{texts:#?}");
}

#[test]
fn a_deleted_topic_returns_unless_the_brokers_forbid_it() {
    let mut run = Run::after(&format!("{SHOP},opens=15000"), &["admin delete-topic orders", "8s"]);
    assert_eq!(run.view.headline().iter().filter(|it| it.partition.name.topic == "orders").count(), 1);
    assert_eq!(run.health().level, Level::Healthy, "{}", run.line());

    run = Run::after(
        &format!("auto.create.topics.enable=false,{SHOP},opens=15000"),
        &["admin delete-topic orders", "8s"],
    );
    assert!(run.line().contains("the topic orders does not exist"), "{}", run.line());
}
