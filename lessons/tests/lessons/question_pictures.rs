//! Checks that a question's picture agrees with its text, before and after the answer, on a laptop and on a phone.
//!
//! The tests that pose every kind of the bank call [`faults_of_posed`]. `PICTURES=1` with `--nocapture` prints each one.

use lab_drawing::{
    Content,
    callouts::Callouts,
    check,
    geometry::{Rect, Size},
    rows::{self, Staging},
};
use lab_lessons::{
    course::{glossary, lessons},
    interview::{self, Round},
    questions::{
        cluster_quiz::PosedQuestion,
        quiz::{self, Question, Reveal},
    },
    step::{DrawnQuestion, QuestionPicture},
};
use lab_runtime::view::ClusterView;
use lab_sim::sim::{Scenario, World};
use regex_lite::Regex;

/// The space for the picture in a window of 1366x650, and the width in one of 390x664.
const STAGES: [(&str, Size); 2] = [("a laptop", (872.0, 512.0)), ("a phone", (370.0, 0.0))];

/// Returns the faults of a question of the bank. With a `world`, that includes the end of its outcome.
pub(crate) fn faults_of_posed(posed: &PosedQuestion, view: &ClusterView, world: Option<&World>) -> Vec<String> {
    let question = &posed.question;
    let picture = QuestionPicture::new(question, posed.focus.clone(), view.clone());
    let mut found = faults(question, &picture, view, world);
    if picture.draw(view, true).picture.rows.is_empty() {
        found.push(format!("{}: there is no picture", question.name));
    }

    let texts = question.options.iter().map(|option| &option.text).chain([&question.stem]);
    let codes = texts.flat_map(|text| text.split('`').skip(1).step_by(2));
    let is_name = |code: &str| view.groups().iter().any(|it| it.id == code) || is_topic_or_partition(view, code);
    for code in codes.filter(|code| question.level == "B" && !is_name(code) && glossary::of_code(code).is_none()) {
        found.push(format!("{}: a Beginner question cannot explain `{code}`", question.name));
    }
    found
}

fn is_topic_or_partition(view: &ClusterView, word: &str) -> bool {
    view.headline().iter().any(|it| it.partition.name.topic == word || it.partition.name.to_string() == word)
}

fn faults(question: &Question, picture: &QuestionPicture, view: &ClusterView, world: Option<&World>) -> Vec<String> {
    let open = picture.draw(view, true);
    let judged = match world.filter(|_| question.reveal != Reveal::default()) {
        Some(world) => {
            let mut world = world.clone();
            let seen = world.events().len();
            play(&mut world, &question.reveal);
            let events = Vec::from_iter(world.events_since(seen).cloned());
            picture.with_outcome(&events, &world.view()).draw(&world.view(), false)
        }
        None => picture.with_verdict().draw(view, false),
    };
    if std::env::var_os("PICTURES").is_some() {
        println!("## {}: {}\n{}{}\n--\n{}", question.name, question.stem, open.picture, open.labels(), judged.picture);
    }

    let marks = |drawn: &DrawnQuestion| drawn.picture.rows.iter().flat_map(|row| &row.notes).count();
    let mut found =
        Vec::from_iter((marks(&open) > 0 || marks(&judged) > 3).then(|| "there are too many marks".to_owned()));
    for (device, size) in STAGES {
        let (words, layout) = lay_out(&open, size);
        let all = undrawn(question, view, &words).into_iter().chain(layout).chain(lay_out(&judged, size).1);
        found.extend(all.map(|fault| format!("on {device}, {fault}")));
    }
    found.sort();
    found.dedup();
    found.into_iter().map(|fault| format!("{}: {fault}", question.name)).collect()
}

fn play(world: &mut World, reveal: &Reveal) {
    for (after_ms, action) in &reveal.actions {
        world.run_for(*after_ms);
        world.act(action).unwrap();
    }
    world.run_for(reveal.then_ms);
}

/// Returns the words that are painted, and the faults of the layout.
fn lay_out(drawn: &DrawnQuestion, size: Size) -> (String, Vec<String>) {
    let staging = Staging::of_question(drawn.picture.clone(), drawn.surroundings.clone(), drawn.has_numbered_tiles);
    let drawing = rows::draw(&staging, &[], size);
    let mut callouts = Callouts::default();
    callouts.arrange(&drawing);

    let mut words = String::new();
    for block in &drawing.blocks {
        block.walk(Rect::default(), &mut |block, _| {
            if let Content::Text(text) = &block.content {
                words += &format!(" {} ", text.words().to_lowercase());
            }
        });
    }
    (words, check::overlaps(&drawing))
}

/// Lists the parts, offsets and settings that the text names, but that are not among the painted `words`.
fn undrawn(question: &Question, view: &ClusterView, words: &str) -> Vec<String> {
    let options = Vec::from_iter(question.options.iter().map(|it| it.text.as_str())).join(". ");
    let visible = format!("{} {options}", question.stem);
    let captures = |pattern: &str, text: &str| {
        Vec::from_iter(Regex::new(pattern).unwrap().captures_iter(text).map(|it| it[1].to_lowercase()))
    };

    let exists = |id: &String| view.nodes.iter().any(|node| node.id.to_string() == *id);
    let is_client = |name: &String| view.clients.iter().any(|it| it.who().name.to_lowercase() == *name);
    let is_group = |name: &String| view.groups().iter().any(|it| it.id == *name);
    let mut named =
        Vec::from_iter(captures(r"(?i)\b(?:broker|controller)s? (\d+)", &visible).into_iter().filter(exists));
    named.extend(captures(r"\b([A-Z]\d|[B-H])\b", &visible).into_iter().filter(is_client));
    named.extend(captures(r"([\w.-]+-\d+)", &visible).into_iter().filter(|it| is_topic_or_partition(view, it)));
    named.extend(captures(r"`([^`]+)`", &visible).into_iter().filter(is_group));
    named.extend(captures(r"(?i)\boffsets? (\d+)", &question.stem));
    named.extend(captures(r"(?i)\boffsets \d+ to (\d+)", &question.stem));
    // A question about no part of the cluster has no picture.
    if !words.is_empty() {
        named.extend(captures(r"`([\w.]+=[^` ]+)`", &question.stem));
    }

    let painted = Vec::from_iter(words.split([' ', ',', '`', ':', '(', ')']).map(|word| word.trim_end_matches('.')));
    named.retain(|name| !painted.contains(&name.as_str()) && !(name.contains('=') && words.contains(name)));
    named.into_iter().map(|name| format!("{name} is not drawn")).collect()
}

#[test]
fn each_question_of_a_lesson_draws_what_it_names() {
    let mut failures = Vec::new();
    for lesson in lessons() {
        for template in lesson.quizzes.iter().filter(|template| interview::is_about_cluster(&lesson, template)) {
            let item = Round::of(&lesson, template, lesson.seed).first;
            let (session, progress) = interview::prepare(&lesson, &item).unwrap();
            let mut world = World::new(Scenario::parse(&item.scenario).unwrap(), item.seed);
            world.set_checking(false);
            for (at, action) in &session.actions {
                world.run_until(*at);
                world.act(action).unwrap();
            }
            world.run_until(session.cursor);

            let facts = progress.variables(&lesson);
            let Ok(mut question) = quiz::ask(&lesson, template, &facts, &progress.evidence, &world, item.seed) else {
                continue;
            };
            play(&mut world, &question.reveal.take_premise().unwrap_or_default());

            let view = world.view();
            let picture = QuestionPicture::of_lesson(&lesson, &question, "", progress.about(&lesson), view.clone());
            let found = faults(&question, &picture, &view, Some(&world));
            failures.extend(found.into_iter().map(|fault| format!("{}/{fault}", lesson.name)));
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}
