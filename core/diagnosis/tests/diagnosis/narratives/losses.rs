//! The cause that a narrative gives for a loss. That of `acks=1` is among the cases.

use lab_diagnosis::narrative::HarmKind;
use lab_sim::sim::Outcome;

use super::{
    cases::{narrate_live, of_servers, run},
    endings::assert_ending,
    run::{isolate, text},
};

const UNCLEAN: &str = "one-in-sync,controllers=1,unclean.leader.election.enable=true";

#[test]
fn a_loss_is_the_last_sentence_and_names_its_cause() {
    let blackout = "power-loss:1 power-loss:2 power-loss:3 12s start:1 start:2 start:3 9s";
    let unflushed = ": the power failed before the page cache was flushed.";
    for (scenario, script, cause) in [
        ("shop,controllers=1", blackout, unflushed),
        // No election could have saved the records, and neither could acks=all.
        (UNCLEAN, "power-loss:1 power-loss:2 power-loss:3 12s start:3 3s", unflushed),
        ("one-in-sync,controllers=1,P1.acks=1", blackout, unflushed),
        (UNCLEAN, "stop:2 stop:3 6s kill:1 start:2 13s", " in an unclean election (unclean.leader.election.enable)."),
        (
            "one-in-sync,controllers=1,brokers=1,rf=1",
            "kill:1 12s disk-replace:1 start:1 3s",
            ": the new leader's log was missing *",
        ),
    ] {
        let run = run(scenario, script);
        let lost = Outcome::of(&run.world).lost;
        assert_ending(&run, &[&format!("{lost} acknowledged records were lost{cause}")]);

        let (live, _) = narrate_live(&run, of_servers);
        assert!(live.contains(cause.trim_end_matches('*')), "{live}");
    }
}

#[test]
fn a_harmless_unclean_election_is_named_too() {
    let run = run(UNCLEAN, "stop:P1 2s stop:2 stop:3 6s kill:1 start:2 13s");
    let reported = text(&run.narratives(&run.world.view()));
    let verdict = "No acknowledged record was lost in an unclean election (unclean.leader.election.enable).";
    assert!(reported.contains(verdict), "{reported}");
}

/// Broker 1 leads two partitions, and a producer with `acks=1` writes to both.
const TWO_LED: &str =
    r#"topic orders partitions=6 rf=3,producer P1 acks=1,traffic orders every=100 keys="a,b,c,d,e,f,g,h,i,j,k,l,m,n""#;

#[test]
fn a_repair_reports_the_whole_loss_from_its_first_truncation() {
    let mut run = run(TWO_LED, &format!("{} 40s heal", isolate(1)));
    let mut reports = Vec::new();
    for _ in 0..1500 {
        run.wait(1);
        let repair = run.narratives(&run.world.view()).into_iter().find(|it| it.steps[0].text.contains("healed"));
        reports.extend(repair.unwrap().harms.iter().filter(|it| it.kind == HarmKind::Lost).map(|it| it.records));
    }
    reports.dedup();
    assert_eq!(reports, [Outcome::of(&run.world).lost]);
}

#[test]
fn a_restarted_producer_has_lost_nothing_yet() {
    let mut run = run("sandbox,P1.acks=1", &format!("{} 40s heal 5s", isolate(1)));
    let producer = run.world.view().producers().next().unwrap().id;
    let before = run.world.now();
    run.script("1s kill:P1 1s start:P1 1s").unwrap();

    let lost = |now| run.narratives.lost(run.narratives.last_start(producer, now)..=now, Some(producer));
    assert_eq!([lost(before), lost(run.world.now())], [Some(Outcome::of(&run.world).lost), Some(0)]);
    assert_ne!(lost(before), Some(0));
}
