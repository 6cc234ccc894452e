//! `asked.md`: every model answer is complete, and its link and evidence name steps and questions that exist.

use lab_lessons::{
    StepKind,
    answers::{self, Answer, Evidence, EvidenceKind},
    coverage::{self, Counts, Status},
    interview, lesson,
};

const FILE: &str = include_str!("../asked.md");

/// Checks the lesson steps and quiz questions that `answer` refers to, and returns an error message for each one that
/// does not exist. `answer` is a model answer to an interview question.
fn broken_references(answer: &Answer) -> Vec<String> {
    let link =
        Evidence { kind: EvidenceKind::Text, lesson: answer.link.lesson.clone(), name: answer.link.step.clone() };
    let check = |Evidence { kind, lesson: name_of_lesson, name }: &Evidence| {
        let found = lesson(name_of_lesson).is_ok_and(|lesson| {
            let step = lesson.steps.iter().find(|step| step.name == *name);
            match kind {
                EvidenceKind::Simulated => step.is_some_and(|it| {
                    let is_free = lab_lessons::directed::of(it).is_some_and(|direction| direction.play.is_some());
                    is_free || matches!(it.kind, StepKind::Act | StepKind::Observe)
                }),
                EvidenceKind::Text => step.is_some(),
                EvidenceKind::Question => lesson.quiz(name).is_some(),
            }
        });
        let expected = match kind {
            EvidenceKind::Simulated => "step that runs",
            EvidenceKind::Text => "step",
            EvidenceKind::Question => "question",
        };
        (!found).then(|| format!("{}: there is no {expected} {name_of_lesson}/{name}", answer.id))
    };
    answer.points.iter().filter_map(|point| point.evidence.as_ref()).chain([&link]).filter_map(check).collect()
}

#[test]
fn links_and_evidence_exist() {
    let broken: Vec<String> = answers::all().iter().flat_map(broken_references).collect();
    assert!(broken.is_empty(), "update lessons/asked.md:\n{}", broken.join("\n"));
}

#[test]
fn a_reference_to_an_unknown_step_or_question_is_found() {
    for kind in [EvidenceKind::Simulated, EvidenceKind::Text, EvidenceKind::Question] {
        let mut answer = answers::all()[0].clone();
        answer.link.step = "unknown".into();
        answer.points[0].evidence = Some(Evidence { kind, lesson: "keys".into(), name: "unknown".into() });
        assert_eq!(broken_references(&answer).len(), 2, "{kind:?}");
    }
}

#[test]
fn every_answer_is_complete() {
    let answers = answers::parse(FILE).expect("asked.md is valid");
    assert_eq!(answers.len(), coverage::all().count());
    for (index, (answer, entry)) in answers.iter().zip(coverage::all()).enumerate() {
        let id = format!("Q{:03}", index + 1);
        assert_eq!((&*answer.id, &*answer.level, &*answer.question), (&*id, entry.level, entry.text));
        assert!(interview::modules().contains(&&*answer.module), "{id}: course.toml has no module {:?}", answer.module);
        let sentences = answer.model.split(". ").count();
        assert!((3..=5).contains(&sentences), "{id}: {sentences} sentences");
        assert!((3..=5).contains(&answer.points.len()), "{id}: {} key points", answer.points.len());
    }
}

#[test]
fn a_format_error_names_the_question() {
    for (from, to, expected) in [
        ("- kind: compare", "- kind: ponder", "unknown kind \"ponder\""),
        ("- weight: 3", "- weight: 9", "1, 2 or 3"),
        ("- follow-up: ", "- next: ", "`- follow-up: ...`"),
        ("| simulated ", "| shown ", "unknown evidence"),
    ] {
        let error = answers::parse(&FILE.replacen(from, to, 1)).expect_err(to);
        assert!(error.starts_with("asked.md, Q001: ") && error.contains(expected), "{error}");
    }
}

#[test]
fn one_untaught_key_point_makes_a_question_missing() {
    let status = |simulated, text_only, missing| Counts { simulated, text_only, missing }.status();
    assert_eq!(
        [status(3, 1, 0), status(2, 2, 0), status(4, 0, 1)],
        [Status::Simulated, Status::TextOnly, Status::Missing]
    );
}
