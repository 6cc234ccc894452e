//! Values over time and rates: what is drawn as a line, the colours of states, and the `link` row.

use std::{collections::BTreeMap, rc::Rc};

use lab_lessons::{
    course::{FOLDERS, LessonFiles, lesson},
    format::model::Lesson,
    step::{
        self, StepRun,
        picture::{Band, Body, StateColour, Tone, Traffic},
        scheduler::StepScheduler,
    },
};

use crate::frames::steps::{COURSE, chosen_names};

/// Returns the files of `scaling-out` with `from` replaced by `to`.
fn edited(from: &str, to: &str) -> LessonFiles {
    let mut files = *FOLDERS.iter().find(|files| files.name == "scaling-out").expect("a lesson");
    assert!(files.lesson.contains(from), "{from}");
    files.lesson = files.lesson.replacen(from, to, 1).leak();
    files
}

fn runs(lesson: &Lesson, last_step: usize) -> Vec<Rc<StepRun>> {
    let mut runs = Vec::new();
    step::runs_up_to(lesson, last_step, &mut runs).expect("the steps run");
    runs
}

pub(crate) fn bands(lesson: &Lesson, run: &StepRun) -> Vec<Band> {
    let rows = run.plan.draw(lesson, &run.ending.progress, true).rows;
    rows.into_iter().flat_map(|row| if let Body::Bands(bands) = row.body { bands } else { Vec::new() }).collect()
}

/// Returns the first row of `run` at its premise and at its ending.
fn traffic(lesson: &Lesson, run: &StepRun) -> [Traffic; 2] {
    [(&run.premise, false), (&run.ending, true)].map(|(moment, has_started)| {
        match run.plan.draw(lesson, &moment.progress, has_started).rows.remove(0).body {
            Body::Traffic(traffic) => traffic,
            other => panic!("{other:?} is not a link"),
        }
    })
}

#[test]
fn a_state_has_one_colour_in_the_whole_course_and_differs_from_the_next() {
    let mut shades: BTreeMap<String, StateColour> = BTreeMap::new();
    let mut faults = Vec::new();
    for (step, band) in COURSE.bands.iter().filter(|(_, band)| band.scale.is_none()) {
        for period in &band.periods {
            let first = *shades.entry(period.text.clone()).or_insert(period.shade());
            if first != period.shade() {
                faults.push(format!("{step}: {} has a second colour", period.text));
            }
        }
        for [a, b] in band.periods.array_windows().filter(|[a, b]| a.shade() == b.shade()) {
            faults.push(format!("{step}: {} looks like {}", a.text, b.text));
        }
    }

    if chosen_names().is_none() {
        assert_eq!([shades["Succeed"], shades["Stalled"]], [StateColour::Healthy, StateColour::Fault]);
    }
    assert!(faults.is_empty(), "rename the state, or list it in core/picture/src/rows/series.rs: {faults:#?}");
}

#[test]
fn a_band_of_quantities_is_a_line_and_one_of_identities_is_not() {
    for (value, is_line) in [
        (r#"len(t("orders").p(0).isr)"#, true),
        ("if(new in brokers, leader_kb, none)", true),
        ("max([brokers[b].sent_rate for b in brokers])", true),
        (r#""12""#, true),
        (r#"if(brokers[leader].alive, t("orders").p(0).leader, none)"#, false),
        ("first([b for b in brokers if len(brokers[b].leads) > 0])", false),
        (r#"t("orders").p(0).replicas[1]"#, false),
        ("last(Produced{}).partition", false),
        (r#""Größe (1""#, false),
    ] {
        let mut files = edited("last(Appended{topic: orders, leader: true}).broker", "drawn");
        let text = files.lesson.replacen(r#"["network"]"#, r#"["network", "served"]"#, 1);
        files.lesson = text.replace("[live]", &format!("[live]\ndrawn = '{value}'")).leak();
        let lesson = Lesson::read(&files).expect("a lesson");

        assert_eq!(bands(&lesson, &runs(&lesson, 0)[0])[0].scale.is_some(), is_line, "{value}");
    }
}

#[test]
fn a_copy_fills_the_leaders_link_and_the_new_replica() {
    let lesson = lesson("scaling-out").expect("a lesson");
    let [before, after] = traffic(&lesson, &runs(&lesson, 1)[1]);
    let percent_used = |traffic: &Traffic| {
        let sent: i64 = traffic.streams.iter().filter(|it| it.from == 1).map(|it| it.rate.value).sum();
        100 * sent / traffic.endpoints[1].limit.as_ref().expect("a limit").value
    };

    assert_eq!(Vec::from_iter(after.endpoints.iter().map(|it| it.stage)), [0, 1, 2, 2]);
    assert!(percent_used(&before) < 10 && percent_used(&after) > 80, "{after:#?}");
    assert!(before.endpoints[3].card.gauge == Some(0) && after.endpoints[3].card.gauge > Some(20));
}

#[test]
fn a_stream_of_events_has_the_rate_of_its_load() {
    let lesson = lesson("quotas").expect("a lesson");
    let rates = traffic(&lesson, &runs(&lesson, 0)[0]).map(|traffic| traffic.streams[1].rate.value);

    assert_eq!(rates, [0, 5 * 800]);
}

#[test]
fn nothing_names_the_failed_broker_before_the_learner_has() {
    let lesson = lesson("monitoring").expect("a lesson");
    let runs = runs(&lesson, 1);
    let [premise, _] = traffic(&lesson, &runs[1]);
    assert!(
        premise.streams.is_empty() && premise.endpoints[..3].iter().all(|it| it.card.participant.tone == Tone::Absent)
    );

    let run = &runs[0];
    let scheduler = StepScheduler::new(&lesson, run);
    let mut replay =
        lab_sim::sim::timeline::beginning_with(run.premise.world.clone(), run.ending.world.actions().to_vec());
    let screen = scheduler.length() / 2.0;
    replay.seek(scheduler.time(screen));
    let picture = run.plan.draw(&lesson, &run.premise.progress, true);
    assert!(scheduler.frame(screen, &picture, &replay.world().view()).countdowns.is_empty());
}

#[test]
fn mistakes_in_a_link_are_named() {
    for (from, to, expected) in [
        (r#"to = "old""#, r#"to = "odd""#, "write one of producer, leader, old, new"),
        (r#"to = "old""#, r#"to = "producer""#, "the streams form a loop"),
        (r#"to = "old""#, r#"to = "leader""#, "the streams form a loop"),
        (r#"from = "producer", "#, "", "`from` is missing"),
        (r#"limits = "leader""#, r#"limits = "link""#, "writes, follow, copy"),
        ("max = 'brokers[leader].bandwidth'", "", "`max` is missing"),
    ] {
        let mistakes = Lesson::read(&edited(from, to)).err().unwrap_or_default();
        assert!(mistakes.iter().any(|it| it.to_string().contains(expected)), "{to}: {mistakes:?}");
    }
}
