//! An interview: questions of all lessons by level and topic, each about a cluster of its own, each with a follow-up.
//!
//! Nothing is remembered here. What somebody knew and did not know comes in as weights, and what they answer is kept by
//! whoever asks.

use std::collections::{BTreeMap, BTreeSet};

use lab_core::{
    random,
    sim::{Scenario, Session, World},
};
use serde::{Deserialize, Serialize};

use crate::{AnsweredBy, Lesson, Progress, Template, fork, library};

/// How long it may take, in minutes: each question with its follow-up takes one and a half.
pub const MINUTES: [usize; 3] = [5, 12, 30];
#[deprecated(since = "0.2.0", note = "the number of questions follows from `Wish::minutes`")]
pub const QUESTIONS: usize = 8;
/// Letters of the templates, and what people call them.
pub const LEVELS: [(&str, &str); 3] = [("B", "Beginner"), ("I", "Intermediate"), ("A", "Advanced")];
/// How long things settle at the end of a lesson.
const SETTLE_MS: u64 = 1000;

/// What somebody wants to be asked.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Wish {
    /// A letter of [`LEVELS`].
    pub level: String,
    /// Modules of lessons.
    pub modules: BTreeSet<String>,
    /// One of [`MINUTES`].
    pub minutes: usize,
    pub seed: u64,
    /// Concepts that should be asked again come first, the heaviest at the front.
    pub due: BTreeMap<String, u32>,
}

/// One question to be asked: which, and about which cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Item {
    pub lesson: String,
    pub quiz: String,
    pub concept: String,
    pub level: String,
    pub scenario: String,
    pub seed: u64,
    /// A follow-up says what is different now.
    pub says: Option<String>,
}

/// A question with what is asked after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Round {
    pub first: Item,
    pub second: Option<Item>,
}

/// Modules in the order in which they are taught.
pub fn modules() -> Vec<&'static str> {
    library::MODULES.iter().map(|(name, ..)| *name).collect()
}

/// Draws the questions of one sitting. None comes twice, and all are of the level that was wished.
pub fn draw(lessons: &[Lesson], wish: &Wish) -> Vec<Round> {
    let mut rng = fastrand::Rng::with_seed(wish.seed);
    let mut open: Vec<(&Lesson, &Template)> = Vec::new();
    for lesson in lessons.iter().filter(|lesson| wish.modules.contains(&lesson.module)) {
        open.extend(lesson.quizzes.iter().filter(|t| t.level == wish.level).map(|template| (lesson, template)));
    }
    random::shuffle(&mut rng, &mut open);
    open.sort_by_key(|(_, t)| std::cmp::Reverse(wish.due.get(&t.concept).copied().unwrap_or_default()));
    let mut drawn: Vec<Round> = Vec::new();
    let mut kind = None;
    while drawn.len() < wish.minutes * 2 / 3 && !open.is_empty() {
        // Another concept each time, where there is one, and if possible another way to answer. What is due does not wait for that.
        let last = drawn.last().map(|round| round.second.as_ref().unwrap_or(&round.first).concept.clone());
        let is_due = |t: &Template| wish.due.contains_key(&t.concept);
        let is_other = |(_, t): &(&Lesson, &Template)| Some(&t.concept) != last.as_ref();
        let varies = |entry: &(&Lesson, &Template)| is_other(entry) && (Some(entry.1.kind) != kind || is_due(entry.1));
        let next = open.iter().position(varies).or_else(|| open.iter().position(is_other)).unwrap_or_default();
        let (lesson, template) = open.remove(next);
        kind = Some(template.kind);
        // Small, so that it can be read aloud.
        let mut round = Round::of(lesson, template, 1 + random::index(&mut rng, 10_000) as u64);
        if round.second.is_none() {
            // Both are asked of one cluster: at the lesson's beginning, or at its end.
            let same = |(l, t): &(&Lesson, &Template)| l.name == lesson.name && t.at_end == template.at_end;
            round.second = open.iter().position(same).map(|at| {
                let (_, next) = open.remove(at);
                let is_general = matches!(next.answered_by, AnsweredBy::Source(_));
                let says =
                    Some(if is_general { "On the same subject:" } else { "Staying with this cluster:" }.to_owned());
                item(lesson, next, lesson.scenario.clone(), round.first.seed, says)
            });
        }
        drawn.push(round);
    }
    drawn
}

impl Round {
    /// The lessons that its questions belong to.
    pub fn into_lessons(self) -> impl Iterator<Item = String> {
        [Some(self.first), self.second].into_iter().flatten().map(|item| item.lesson)
    }

    /// A question, and the same of a cluster with one setting changed where its lesson has such a one.
    pub fn of(lesson: &Lesson, template: &Template, seed: u64) -> Self {
        let second = template.follow.as_ref().map(|option| {
            let says = lesson.words.heading(&follow_key(&template.name)).to_owned();
            item(lesson, template, format!("{},{option}", lesson.scenario), seed, Some(says))
        });
        Self { first: item(lesson, template, lesson.scenario.clone(), seed, None), second }
    }
}

/// The same question with one setting changed, or else the lesson's next question.
#[deprecated(since = "0.2.0", note = "use `Round::of`")]
pub fn follow_up(lesson: &Lesson, asked: &Item) -> Option<Item> {
    let at = lesson.quizzes.iter().position(|template| template.name == asked.quiz)?;
    Round::of(lesson, &lesson.quizzes[at], asked.seed).second.or_else(|| {
        let next = &lesson.quizzes[(at + 1) % lesson.quizzes.len()];
        Some(item(lesson, next, lesson.scenario.clone(), asked.seed, Some("Staying with this cluster:".into())))
    })
}

pub(crate) fn item(lesson: &Lesson, template: &Template, scenario: String, seed: u64, says: Option<String>) -> Item {
    Item {
        lesson: lesson.name.clone(),
        quiz: template.name.clone(),
        concept: template.concept.clone(),
        level: template.level.clone(),
        scenario,
        seed,
        says,
    }
}

/// Where the words of a follow-up stand.
pub(crate) fn follow_key(quiz: &str) -> String {
    format!("quiz.{quiz}.follow")
}

/// The cluster that an item is about: what was done in it, and what was seen of it.
pub fn prepare(lesson: &Lesson, asked: &Item) -> Result<(Session, Progress), String> {
    let mut world = World::new(Scenario::parse(&asked.scenario)?, asked.seed);
    world.set_checking(false);
    world.run_until(lesson.begins_at);
    let mut progress = Progress::begin(lesson, &world.view());
    let at_end = lesson.quiz(&asked.quiz).is_some_and(|template| template.at_end);
    let script = lesson.scripts.iter().find(|script| at_end && script.fails.is_none());
    for line in script.iter().flat_map(|script| &script.lines).filter(|line| !line.starts_with("answer ")) {
        let variables = progress.variables(lesson);
        let line = std::slice::from_ref(line);
        let reveal = &mut fork::Reveal::default();
        fork::run(line, &variables, &mut world, &mut progress.evidence, reveal, None)?;
    }
    if at_end {
        world.run_for(SETTLE_MS);
        fork::observe(&world, &mut progress.evidence);
    }
    let mut session = Session::new(&asked.scenario, asked.seed);
    session.actions = world.actions().to_vec();
    session.cursor = world.now();
    Ok((session, progress))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{lessons, quiz};

    fn wish(level: &str, seed: u64) -> Wish {
        Wish {
            level: level.into(),
            modules: modules().into_iter().map(String::from).collect(),
            minutes: 12,
            seed,
            ..Wish::default()
        }
    }

    #[test]
    fn questions_are_of_their_level_and_none_comes_twice() {
        let lessons = lessons();
        for (level, _) in LEVELS {
            for seed in 1..20 {
                let drawn = draw(&lessons, &wish(level, seed));
                assert!(drawn.len() >= 4, "{level}: {}", drawn.len());
                // A follow-up with another setting is a question of its own: `lesson check` sees to that.
                let asked: Vec<&Item> =
                    drawn.iter().flat_map(|round| [Some(&round.first), round.second.as_ref()]).flatten().collect();
                assert!(asked.iter().all(|item| item.level == level), "{drawn:?}");
                let distinct: BTreeSet<_> =
                    asked.iter().map(|item| (&item.lesson, &item.quiz, &item.scenario)).collect();
                assert_eq!(distinct.len(), asked.len(), "{drawn:?}");
            }
        }
        assert_ne!(draw(&lessons, &wish("I", 1)), draw(&lessons, &wish("I", 2)));
        assert_eq!(draw(&lessons, &wish("I", 1)), draw(&lessons, &wish("I", 1)));
    }

    #[test]
    fn who_stays_with_a_cluster_has_the_same_one() {
        let lessons = lessons();
        for round in draw(&lessons, &wish("I", 3)).into_iter().chain(draw(&lessons, &wish("B", 3))) {
            let Some(second) = round.second.filter(|second| second.quiz != round.first.quiz) else { continue };
            let lesson = lessons.iter().find(|lesson| lesson.name == second.lesson).expect("its lesson");
            let [first, second] = [&round.first, &second].map(|item| prepare(lesson, item).expect("a cluster").0);
            assert_eq!(first, second);
        }
    }

    #[test]
    fn what_went_wrong_comes_first() {
        let lessons = lessons();
        let advanced = lessons.iter().flat_map(|lesson| &lesson.quizzes).find(|template| template.level == "A");
        let concept = advanced.expect("some are of level A").concept.clone();
        let due = BTreeMap::from([(concept.clone(), 2)]);
        for seed in 1..20 {
            let drawn = draw(&lessons, &Wish { due: due.clone(), ..wish("A", seed) });
            assert_eq!(drawn[0].first.concept, concept, "seed {seed}");
        }
    }

    #[test]
    fn questions_and_their_follow_ups_can_be_asked() {
        // One question of every fifth lesson: `lesson check` asks all of them, and again and again.
        for lesson in lessons().into_iter().step_by(5) {
            if let Some(template) = lesson.quizzes.first() {
                let Round { first, second } = Round::of(&lesson, template, 5);
                for asked in [Some(first), second].into_iter().flatten() {
                    let (session, progress) = prepare(&lesson, &asked).unwrap_or_else(|why| panic!("{asked:?}: {why}"));
                    let mut world = World::new(Scenario::parse(&session.scenario).unwrap(), session.seed);
                    world.set_checking(false);
                    for (at, action) in &session.actions {
                        world.run_until(*at);
                        world.act(action).unwrap();
                    }
                    world.run_until(session.cursor);
                    let facts = progress.variables(&lesson);
                    let question = quiz::ask(&lesson, template, &facts, &progress.evidence, &world, asked.seed)
                        .unwrap_or_else(|why| panic!("{asked:?}: {why}"));
                    assert!(question.is_right(&question.right()), "{asked:?}: {question:?}");
                }
            }
        }
    }
}
