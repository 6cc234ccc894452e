//! Tests that a prediction's picture does not depend on its outcome, and that "Show me" starts without earlier faults.

use lab_lessons::{
    course::{LessonFiles, lesson},
    format::model::Lesson,
    step::{self, StepRun},
};
use lab_runtime::view::ProcessState;

const PREDICTION: &str = r#"
[start]
scenario = "one-broker,quiet,partitions=2"
seed = 1
at = "10s"

[row.size]
kind = "plot"
value = 't("orders").total'

[[step]]
name = "pay"
kind = "predict"
subject = ["partitions:orders", "lane:A", "size"]
do = [LINES]
done = 'true'
option = [{ name = "yes", holds = 'ever(ProduceAck{})' }, { name = "no", holds = 'never(ProduceAck{})' }]
callout = [{ name = "stored", on = "log:orders-1", at = 'ProduceAck{}', when = 'ever(ProduceAck{})' }]

[[step]]
name = "summary"
kind = "explain"
"#;

const WORDS: &str = "# Payments
A prediction.

## row.size: Records

## step.pay: A payment
A customer pays.
- question: Is it stored?
- option: yes | Yes | It is.
- option: no | No | It is not.
- instruction: Send it.
- button: Send
- callout: stored | Stored

## step.summary: Summary

## takeaway: Key takeaway
It depends.
";

#[test]
fn predictions_that_differ_only_in_their_outcome_look_the_same_until_they_start() {
    let run = |lines: &str| {
        let text = PREDICTION.replace("LINES", lines).leak();
        let lesson = Lesson::read(&LessonFiles { name: "payments", lesson: text, words: WORDS, quiz: "" });
        let lesson = lesson.expect("a lesson");
        let mut runs = Vec::new();
        step::runs_up_to(&lesson, 0, &mut runs).expect("the step runs");

        let run = &runs[0];
        let premise = &run.premise.progress;
        [run.waiting_plan(&lesson), run.plan.clone()].map(|plan| {
            let picture = plan.draw(&lesson, premise, false);
            (run.plan.surroundings(&lesson, &picture, premise.evidence.view()), picture, plan.ends_at)
        })
    };

    let [stored, stored_in_hindsight] = run(r#""produce orders partition=1 value=tea", "wait 1s""#);
    let [lost, lost_in_hindsight] = run(r#""kill 1", "produce orders partition=1 value=tea", "wait 3s""#);
    assert_eq!(stored, lost);
    assert_ne!(stored_in_hindsight.1.rows[1].axis, lost_in_hindsight.1.rows[1].axis, "the ending would show");
}

#[test]
fn show_me_starts_without_the_faults_of_the_steps() {
    let lesson = lesson("kill-the-leader").expect("a lesson");
    let step = lesson.steps.len() - 2;
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, step, &mut runs).expect("the steps run");
    let down =
        |run: &StepRun| run.ending.world.view().nodes.iter().filter(|it| it.process == ProcessState::Down).count();
    assert_eq!(down(runs.last().expect("a run")), 1, "the steps leave a broker stopped");

    let before = StepRun::before_question(&lesson, step, &runs).expect("a question with lines");
    let shown = before.then_question(&lesson, step, lesson.seed).expect("it plays");
    assert_eq!([down(&before), down(&shown)], [0, 1]);
    let picture = shown.plan.draw(&lesson, &shown.ending.progress, true).to_string();
    assert!(picture.contains("New leader"), "{picture}");
}

#[test]
fn a_consumer_runs_in_the_outcome_that_its_evidence_names() {
    let lesson = lesson("keys").expect("a lesson");
    let step = lesson.steps.len() - 2;
    let mut runs = Vec::new();
    step::runs_up_to(&lesson, step, &mut runs).expect("the steps run");

    let before = StepRun::before_question(&lesson, step, &runs).expect("a question with lines");
    let shown = before.then_question(&lesson, step, lesson.seed).expect("it plays");
    assert!(shown.ending.world.view().consumers().any(|it| it.read == 2));
}
