//! The model answers, worked designs and error pages: each is complete, and names steps and questions that exist.

use lab_lessons::{
    course::lesson,
    format::model::StepKind,
    handbook::{
        error_pages::{self, Origin},
        pasted::Recognizer,
        worked_designs,
    },
    interview::{
        self,
        answers::{self, Answer, Evidence, EvidenceKind, Link},
        coverage::{self, Counts, Status},
    },
};

const FILE: &str = include_str!("../../asked.md");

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
                    let is_free = lab_lessons::step::of(it).is_some_and(|direction| direction.play.is_some());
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
        assert!(!answer.points[0].is_extra, "{id}: every key point is an extra");
        // A point that a lesson teaches has that lesson's sources.
        let is_taught = answer.points.iter().all(|point| point.evidence.is_some());
        assert!(is_taught || !answer.citations.sources.is_empty(), "{id}: a point is in no lesson, so add `- source:`");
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

fn assert_steps_exist(name: &str, links: &[Link]) {
    for link in links {
        let step = lab_lessons::course::entry(&link.lesson).and_then(|lesson| lesson.step_index(&link.step));
        assert!(step.is_some(), "{name}: there is no step {}/{}", link.lesson, link.step);
    }
}

#[test]
fn every_worked_design_has_its_tables_and_sources() {
    let files = worked_designs::compiled_files();
    let designs = worked_designs::parse(&files).unwrap();
    assert_eq!(files.len(), 2 * designs.len(), "a file in worked-designs/ belongs to no design");
    assert!(designs.len() >= 6);
    for design in designs {
        assert_steps_exist(&design.name, &design.links);
        assert!(!design.citations.sources.is_empty() && design.diagram.starts_with("<svg "), "{}", design.name);
        for name in ["topics", "sizing", "failures"] {
            let has_table = design.parts.iter().any(|part| part.name == name && !part.rows.is_empty());
            assert!(has_table, "{}: part.{name} needs a table", design.name);
        }
    }
}

#[test]
fn every_error_page_is_complete() {
    let pages = error_pages::parse(&error_pages::compiled_files()).unwrap();
    assert!(pages.len() >= 40 && Origin::ALL.iter().all(|origin| pages.iter().any(|page| page.origin == *origin)));
    for page in pages {
        assert_steps_exist(&page.name, &page.links);
        assert!(page.causes.len() >= 2, "{}: one cause needs no page", page.name);
        assert!(!page.citations.sources.is_empty() && !page.citations.asked.is_empty(), "{}", page.name);
        let is_echoed = page.reproduction.script.contains(&page.reproduction.expected);
        assert!(!is_echoed, "{}: the command must not contain the output that it expects", page.name);
    }
}

#[test]
fn every_wording_finds_its_own_page_first() {
    let pages = error_pages::parse(&error_pages::compiled_files()).unwrap();
    let wordings = pages.iter().map(|page| (page.messages.iter().map(String::as_str).collect(), &*page.deciding));
    let recognizer = Recognizer::new(&Vec::from_iter(wordings));
    let mut missed = Vec::new();
    for (index, page) in pages.iter().enumerate() {
        for message in &page.messages {
            let found = recognizer.find(&message.replace(['{', '}'], "")).first().map(|found| found.subject);
            if found != Some(index) {
                missed.push(format!("{}: {message:?} finds {:?}", page.name, found.map(|found| &pages[found].name)));
            }
        }
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}
