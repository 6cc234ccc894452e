//! The learning paths with their times and chapters, and the names of merged lessons.

use lab_lessons::{
    course::{self, CORE, Entry, FOLDERS, INTERVIEW, LearningPath, catalog::course_entries, entry, lesson, merged},
    format::model::Lesson,
    interview::{self, coverage},
};
use lab_sim::sim::{Scenario, World};

fn path(name: &str) -> &'static LearningPath {
    course::path(name).expect("the path exists")
}

fn minutes<'a>(lessons: impl IntoIterator<Item = &'a Entry>) -> u32 {
    lessons.into_iter().map(|lesson| lesson.minutes).sum()
}

#[test]
fn the_paths_take_the_times_that_their_titles_promise() {
    // "About an hour" is at most 65 minutes, and the interview path has five of them.
    for (name, range) in [("hour", 45..=65), (INTERVIEW, 250..=325)] {
        let minutes = minutes(path(name).entries());
        assert!(range.contains(&minutes), "\"{}\" takes {minutes} minutes", path(name).title);
    }
}

#[test]
fn a_lesson_begins_on_a_real_cluster_once_every_leader_has_reported() {
    for lesson in course::lessons().into_iter().filter(|lesson| lesson.native) {
        let mut world = World::new(Scenario::parse(&lesson.scenario).expect("a scenario"), lesson.seed);
        world.run_until(lesson.begins_at);
        let mut view = world.view();
        assert!(lab_lessons::run::progress::Progress::begin(&lesson, &view).knows(&lesson), "{}", lesson.name);

        // This lesson stores the end offset of each partition in a list.
        if lesson.name == "keys" {
            let brokers = view.nodes.iter_mut().filter_map(|node| node.broker.as_mut());
            brokers.for_each(|broker| broker.replicas.retain(|replica| replica.name.partition != 2));
            assert!(!lab_lessons::run::progress::Progress::begin(&lesson, &view).knows(&lesson));
        }
    }
}

#[test]
fn paths_name_current_lessons_and_existing_challenges() {
    for path in course::paths() {
        assert_eq!(Vec::from_iter(path.entries().iter().map(|lesson| lesson.name)), path.lessons);
        for challenge in path.challenges() {
            let file = format!("{}/challenges/{}/challenge.toml", env!("CARGO_MANIFEST_DIR"), challenge.name);
            assert!(std::fs::exists(file).is_ok_and(|exists| exists) && challenge.minutes > 0, "{challenge:?}");
        }
    }
    let core = path(CORE);
    assert_eq!((core.lessons[0], core.lessons.len(), core.challenges().count()), (course_entries()[0].name, 20, 4));
}

#[test]
fn the_chapters_divide_the_core_path() {
    let core = path(CORE);
    assert_eq!(Vec::from_iter(core.chapters().map(|chapter| chapter.lessons.len())), [4, 3, 3, 5, 2, 3]);
    assert_eq!(Vec::from_iter(core.chapters().flat_map(|chapter| chapter.lessons).copied()), core.lessons);
}

#[test]
fn the_lessons_on_internals_are_on_the_interview_path() {
    for name in ["isr", "kill-the-controller", "stop-the-world", "how-many-partitions", "paid-twice"] {
        assert!(!course::is_core(name) && path(INTERVIEW).lessons.contains(&name), "{name}");
    }
}

#[test]
fn the_interview_path_teaches_every_key_point_of_the_most_asked_questions() {
    let gaps = |lessons| Vec::from_iter(coverage::most_asked().flat_map(|answer| coverage::untaught(answer, lessons)));
    assert_eq!(gaps(path(INTERVIEW).lessons), Vec::<&_>::new(), "add their lessons to the path in course.toml");
    assert!(gaps(path(CORE).lessons).iter().any(|point| point.evidence.as_ref().is_some_and(|it| it.lesson == "saga")));
}

#[test]
fn every_step_and_question_of_a_release_leads_to_a_current_one() {
    for line in include_str!("../merged-0.3.0.txt").lines().skip(1) {
        assert!(assert_leads_to_a_lesson(line).is_merged(), "{line}");
    }

    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).unwrap().map(Result::unwrap);
    let lists = Vec::from_iter(files.filter(|file| file.file_name().to_string_lossy().starts_with("steps-")));
    assert!(lists.len() >= 4, "{lists:?}");
    for list in lists {
        for line in std::fs::read_to_string(list.path()).unwrap().lines().skip(1) {
            assert_leads_to_a_lesson(line);
        }
    }
}

/// Asserts that the names in `line`, which is `LESSON: STEPS | QUESTIONS`, still resolve. Returns their lesson.
fn assert_leads_to_a_lesson(line: &str) -> Lesson {
    let (old, names) = line.split_once(": ").expect("a lesson");
    let (steps, questions) = names.split_once(" |").expect("steps and questions");
    let (current, entry) = (lesson(old).expect(old), entry(old).expect(old));
    assert!(current.name == entry.name && course::is_loaded(old), "{old}");
    for step in steps.split(' ') {
        assert!(entry.step_index(merged::step(old, step)).is_some(), "{old}: add the step {step} to merged.toml");
    }
    for question in questions.split_whitespace() {
        assert!(current.quiz(merged::question(old, question)).is_some(), "{old}: add {question} to merged.toml");
    }
    current
}

#[test]
fn the_merged_file_names_only_current_steps_and_questions() {
    for lesson in course::lessons() {
        assert_eq!(merged::check(&lesson, merged::text(&lesson.name).unwrap_or_default()), []);
    }

    let isr = lesson("isr").expect("a lesson");
    let resumed = [0, 1, 2, 3, 4].map(|index| isr.steps[isr.resumed_step(index, None)].name.as_str());
    assert_eq!(resumed, ["cut", "shrink", "shrink", "heal", "why"]);
}

#[test]
fn a_mistake_in_a_merged_file_is_reported_with_its_line_and_fix() {
    let acks = lesson("acks").expect("a lesson");
    for (table, expected) in [
        ("[old]\nsteps = { a = 'nowhere' }", "merged.toml:2: no step is named `nowhere`; use one of "),
        ("[old]\n\nquestions = { a = 'none' }", "merged.toml:3: no question is named `none`; use one of "),
        ("[old]\nformer = ['a']", "merged.toml:2: `steps` does not list `a`; add"),
        ("[acks]\nformer = ['a']", "merged.toml:2: no step is named `a`; name"),
        ("[old]\nmodule = 'Magic'", "merged.toml:2: no module is named `Magic`; use"),
        ("[old]\nstep = {}", "merged.toml:2: unknown field `step`"),
        ("[acks]\nsteps = { why = 'wall' }", "merged.toml:2: the lesson still has a step named `why`; remove"),
        ("[incident-lag]", "merged.toml:1: lessons/course.toml still lists the absorbed lesson `incident-lag`; remove"),
        ("[read-again]", "merged.toml:1: `first-record` has also absorbed `read-again`; remove"),
    ] {
        let problems = Vec::from_iter(merged::check(&acks, table).iter().map(ToString::to_string));
        assert!(matches!(&problems[..], [one] if one.starts_with(&format!("lessons/acks/{expected}"))), "{problems:?}");
    }
}

#[test]
fn a_follow_up_on_the_cluster_is_about_the_open_question_and_is_not_repeated() {
    let acks = lesson("acks").expect("a lesson");
    let mut offered = Vec::new();
    while let Some(item) = interview::cluster_question(&acks, "Q041", |template| offered.contains(&template.name)) {
        let template = acks.quiz(&item.quiz).expect("a question");
        assert!(template.covers.iter().chain(&template.touches).any(|id| id == "Q041"), "{item:?}");
        assert!(!offered.contains(&item.quiz), "{item:?}");
        offered.push(item.quiz);
    }
    assert!(!offered.is_empty() && offered.len() < acks.quizzes.len(), "{offered:?}");
}

#[test]
fn every_setting_of_a_lesson_takes_effect() {
    for lesson in FOLDERS.iter().map(|folder| Lesson::read(folder).unwrap()) {
        let changes = lesson.quizzes.iter().filter_map(|quiz| quiz.follow.as_ref()).chain(&lesson.turn);
        let changed = changes.map(|change| format!("{},{change}", lesson.scenario));
        for text in changed.chain([lesson.scenario.clone()]) {
            assert_eq!(Scenario::parse(&text).unwrap().setting_warnings(), [""; 0], "{}: {text}", lesson.name);
        }
    }
}

#[test]
fn the_actions_of_an_offer_count_as_one_move() {
    let expected =
        [("access", 2), ("hanging", 1), ("operations", 2), ("pipeline", 1), ("poison", 3), ("saga", 2), ("stalled", 1)];
    for (name, moves) in expected {
        let lesson = lesson(&format!("incident-{name}")).expect("an incident");
        let mut world = World::new(Scenario::parse(&lesson.scenario).expect("a scenario"), lesson.seed);
        world.run_until(lesson.begins_at);
        let progress = lab_lessons::run::progress::Progress::begin(&lesson, &world.view());
        assert_eq!(lesson.fewest_moves(&progress.variables(&lesson)), moves, "{name}");
    }
}

#[test]
fn what_is_simplified_is_a_list() {
    for lesson in course::lessons() {
        let first = lesson.words.paragraphs("simplified").first();
        assert!(first.is_none_or(|text| text.starts_with("- ")), "{}: {first:?}", lesson.name);
    }
}
