//! Interview practice: which questions are asked, and the cluster that each computed question is about.
//!
//! Nothing is stored here. The caller keeps the learner's answers and passes in what is due for review.

pub mod answers;
pub mod coverage;
pub mod design;
mod selection;

use std::collections::{BTreeMap, BTreeSet};

use lab_common::order::Order;
use lab_sim::sim::{Scenario, Session};
use serde::{Deserialize, Serialize};

pub use self::selection::{question_count, select};
use crate::{
    course::library,
    format::{
        model::{AnsweredBy, Lesson, StepKind, Template},
        scene::Scene,
    },
    questions::{cluster_quiz, quiz, reply::Kind},
    run::{fork, progress::Progress},
};

/// The interview durations that the learner can choose from, in minutes. A question with its follow-up takes about a
/// minute and a half.
pub const MINUTES: [usize; 3] = [5, 12, 30];
/// The interview difficulty levels, each as (letter used in question files, display name).
pub const LEVELS: [(&str, &str); 3] = [("B", "Beginner"), ("I", "Intermediate"), ("A", "Advanced")];
/// How long the cluster keeps running between the end of a lesson's scripted solution and the practice interview
/// question about that cluster, in simulated milliseconds.
const SETTLE_MS: u64 = 1000;

/// The settings of a practice job interview, which determine the questions that the learner is asked.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct InterviewOptions {
    /// The difficulty level: `B` (beginner), `I` (intermediate) or `A` (advanced), as listed in [`LEVELS`].
    pub level: String,
    /// The names of the course modules from which questions are selected.
    pub modules: BTreeSet<String>,
    /// The interview's duration, one of [`MINUTES`].
    pub minutes: usize,
    pub seed: u64,
    /// The urgency of each subject that is due for review. A practice interview asks about the most urgent first. The
    /// key is a quiz question's `concept`, or a question ID from `asked.md`.
    pub due: BTreeMap<String, u32>,
}

/// A lesson's quiz question, as asked in a practice interview. It is about the simulated cluster that `scenario` and
/// `seed` define.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Item {
    pub lesson: String,
    pub quiz: String,
    pub concept: String,
    pub level: String,
    pub scenario: String,
    pub seed: u64,
    /// The text that tells the learner which setting has changed since the previous question. `None` unless this
    /// question is a follow-up.
    pub says: Option<String>,
}

/// One question of a practice interview (`first`), taken from a lesson, with an optional follow-up (`second`). The
/// follow-up asks the same question with one cluster setting changed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Round {
    pub first: Item,
    pub second: Option<Item>,
}

/// One question of a practice interview. It is either an open-ended interview question that has a written model answer,
/// or a lesson's quiz question about a simulated cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Turn {
    /// An open-ended interview question. The field `open` is the question's ID in `asked.md`, such as `Q001`.
    Open {
        open: String,
    },
    Computed(Box<Round>),
}

impl Turn {
    /// Returns the names of the lessons that must be loaded before this question of a practice interview can be asked.
    /// The list is empty if the question does not come from a lesson.
    pub fn into_lessons(self) -> Vec<String> {
        match self {
            Self::Open { .. } => Vec::new(),
            Self::Computed(round) => round.into_lessons().collect(),
        }
    }
}

/// Returns the names of the course's modules, in teaching order.
pub fn modules() -> Vec<&'static str> {
    library::MODULES.iter().map(|(name, ..)| *name).collect()
}

/// Whether the web page should show the cluster diagram with the quiz question `template`.
///
/// The diagram is hidden if the question does not depend on the cluster's current state. It is also hidden if the
/// question cites a source for its answer, shows a Kafka tool's output, or creates its own topic.
pub fn is_about_cluster(lesson: &Lesson, template: &Template) -> bool {
    if matches!(template.answered_by, AnsweredBy::Source(_))
        || template.output.is_some()
        || own_topic(template).is_some()
    {
        return false;
    }
    let key = template.key();
    let mut options = lesson.words.items(&key).iter().filter_map(|item| item.split('|').next());
    let has_values = quiz::stem(&lesson.words, &key).contains('{') || options.any(|option| option.contains('{'));
    let has_premise = template.lines.iter().any(|line| line.strip_prefix("mark ") == Some(fork::PREMISE_MARK));
    has_values || has_premise || template.lines.is_empty() || template.kind == Kind::Stage
}

/// Returns the name of the topic that the quiz question `template` creates for itself, if the question's first command
/// is `create-topic`. Otherwise returns `None`.
pub fn own_topic(template: &Template) -> Option<&str> {
    template.lines.first()?.strip_prefix("create-topic ")?.split(' ').next()
}

/// Returns the diagram to show with a quiz question: that of the lesson step that asks it. If no step asks it, uses the
/// first step, or the last for a question about the lesson's end state. The default is the replication diagram.
pub fn scene(lesson: &Lesson, template: &Template) -> Scene {
    let asking = lesson.steps.iter().find(|step| step.kind == StepKind::Predict(template.name.clone()));
    let step = asking.or(if template.at_end { lesson.steps.last() } else { lesson.steps.first() });
    step.and_then(|step| step.scene.as_ref()).map_or(Scene::Replication, |step| step.scene)
}

/// Returns the question about the cluster of `lesson` that follows up on the open question `id`, if the lesson has one.
/// It is computed by the simulator, and is none of those that `is_asked` accepts.
///
/// A question that no step asks is preferred, because the learner has just watched a step.
pub fn cluster_question(lesson: &Lesson, id: &str, is_asked: impl Fn(&Template) -> bool) -> Option<Item> {
    let names = |ids: &[String]| ids.iter().any(|known| known == id);
    let is_predicted = |name: &String| lesson.steps.iter().any(|step| step.kind == StepKind::Predict(name.clone()));
    let is_computed = |it: &&Template| matches!(it.answered_by, AnsweredBy::Kafka(_)) && it.kind != Kind::Words;
    let related = lesson.quizzes.iter().filter(is_computed).filter(|it| names(&it.covers) || names(&it.touches));
    let rank = |it: &&Template| (!is_about_cluster(lesson, it), is_predicted(&it.name), !names(&it.covers));
    let template = related.filter(|it| !is_asked(it)).min_by_key(rank)?;
    Some(item(lesson, template, lesson.scenario.clone(), lesson.seed, None))
}

/// The number of questions in the test by which a learner can skip a lesson.
const TEST_QUESTIONS: usize = 3;

/// Returns the questions that test a learner out of `lesson`: its predictions, and then its other questions in order.
/// Questions that the learner scores are left out.
pub fn test_questions(lesson: &Lesson) -> Vec<&Template> {
    let is_predicted = |name: &String| lesson.steps.iter().any(|step| step.kind == StepKind::Predict(name.clone()));
    let mut questions: Vec<_> = lesson.quizzes.iter().filter(|template| template.kind != Kind::Words).collect();
    questions.order_by_key(|template| !is_predicted(&template.name));
    questions.truncate(TEST_QUESTIONS);
    questions
}

impl Round {
    /// Returns the name of the lesson that the first question comes from, and then that of the follow-up, if there is
    /// one.
    pub(crate) fn into_lessons(self) -> impl Iterator<Item = String> {
        [Some(self.first), self.second].into_iter().flatten().map(|item| item.lesson)
    }

    /// Creates a round of a practice interview: a quiz question about the lesson's cluster, which is simulated with
    /// `seed`. If `template` has a follow-up, the question is asked again with one setting changed.
    pub fn of(lesson: &Lesson, template: &Template, seed: u64) -> Self {
        let second = template.follow.as_ref().map(|option| {
            let says = lesson.words.heading(&follow_key(&template.name)).to_owned();
            item(lesson, template, format!("{},{option}", lesson.scenario), seed, Some(says))
        });
        Self { first: item(lesson, template, lesson.scenario.clone(), seed, None), second }
    }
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

/// Returns the key of the section in the lesson's `en.md` that describes the follow-up to the question `quiz`.
pub(crate) fn follow_key(quiz: &str) -> String {
    format!("quiz.{quiz}.follow")
}

/// Simulates the cluster for the interview question `item`, up to the moment at which the learner is asked.
///
/// The returned `Session` replays that run. The `Progress` holds the lesson's variables and the run's observations.
/// Fails if the question's scenario is invalid or the lesson's solution script cannot be run.
pub fn prepare(lesson: &Lesson, item: &Item) -> Result<(Session, Progress), String> {
    let mut world = lesson.begin(Scenario::parse(&item.scenario)?, item.seed);
    if lesson.name == cluster_quiz::NAME {
        cluster_quiz::chain::advance(lesson, item, &mut world)?;
    }
    let mut progress = Progress::begin(lesson, &world.view());
    let at_end = lesson.quiz(&item.quiz).is_some_and(|template| template.at_end);
    let script = lesson.scripts.iter().find(|script| at_end && script.fails.is_none());
    let is_reply = |line: &str| line.starts_with("answer ") || line.starts_with("alert ");
    for line in script.iter().flat_map(|script| &script.lines).filter(|line| !is_reply(line)) {
        let variables = progress.variables(lesson);
        let line = std::slice::from_ref(line);
        let reveal = &mut fork::Reveal::default();
        fork::run(line, &variables, &mut world, &mut progress.evidence, reveal, None)?;
    }
    if at_end {
        world.run_for(SETTLE_MS);
        fork::observe(&world, &mut progress.evidence);
    }
    let mut session = Session::new(&item.scenario, item.seed);
    session.actions = world.actions().to_vec();
    session.cursor = world.now();
    Ok((session, progress))
}

#[cfg(test)]
mod tests {
    use lab_common::sorted::SortedSet;
    use lab_sim::sim::World;

    use super::*;
    use crate::course::library::lessons;

    fn options(level: &str, seed: u64) -> InterviewOptions {
        InterviewOptions {
            level: level.into(),
            modules: modules().into_iter().map(String::from).collect(),
            minutes: 12,
            seed,
            ..InterviewOptions::default()
        }
    }

    /// Selects questions only from the lessons' quizzes.
    fn select_computed(lessons: &[Lesson], options: &InterviewOptions) -> Vec<Round> {
        let round = |turn| match turn {
            Turn::Open { .. } => None,
            Turn::Computed(round) => Some(*round),
        };
        select(lessons, &[], options).into_iter().filter_map(round).collect()
    }

    #[test]
    fn questions_are_of_their_level_and_none_comes_twice() {
        let lessons = lessons();
        for (level, _) in LEVELS {
            for seed in 1..20 {
                let drawn = select_computed(&lessons, &options(level, seed));
                assert!(drawn.len() >= 4, "{level}: {}", drawn.len());
                // A follow-up has a different scenario, so it counts as a distinct question.
                let items: Vec<&Item> =
                    drawn.iter().flat_map(|round| [Some(&round.first), round.second.as_ref()]).flatten().collect();
                assert!(items.iter().all(|item| item.level == level), "{drawn:?}");
                let distinct: SortedSet<_> =
                    items.iter().map(|item| (&item.lesson, &item.quiz, &item.scenario)).collect();
                assert_eq!(distinct.len(), items.len(), "{drawn:?}");
            }
        }
        assert_ne!(select_computed(&lessons, &options("I", 1)), select_computed(&lessons, &options("I", 2)));
        assert_eq!(select_computed(&lessons, &options("I", 1)), select_computed(&lessons, &options("I", 1)));
    }

    #[test]
    fn missed_concepts_come_first() {
        let lessons = lessons();
        let advanced = lessons.iter().flat_map(|lesson| &lesson.quizzes).find(|template| template.level == "A");
        let concept = advanced.expect("some are of level A").concept.clone();
        let due = BTreeMap::from([(concept.clone(), 2)]);
        for seed in 1..20 {
            let drawn = select_computed(&lessons, &InterviewOptions { due: due.clone(), ..options("A", seed) });
            assert_eq!(drawn[0].first.concept, concept, "seed {seed}");
        }
    }

    #[test]
    fn questions_and_their_follow_ups_can_be_asked() {
        // One question of every fifth lesson: `lesson check` covers all of them.
        for lesson in lessons().into_iter().step_by(5) {
            if let Some(template) = lesson.quizzes.first() {
                let Round { first, second } = Round::of(&lesson, template, 5);
                for original in [Some(first), second].into_iter().flatten() {
                    let (session, progress) =
                        prepare(&lesson, &original).unwrap_or_else(|why| panic!("{original:?}: {why}"));
                    let mut world = World::new(Scenario::parse(&session.scenario).unwrap(), session.seed);
                    world.set_checking(false);
                    for (at, action) in &session.actions {
                        world.run_until(*at);
                        world.act(action).unwrap();
                    }
                    world.run_until(session.cursor);
                    let facts = progress.variables(&lesson);
                    let question = quiz::ask(&lesson, template, &facts, &progress.evidence, &world, original.seed)
                        .unwrap_or_else(|why| panic!("{original:?}: {why}"));
                    assert!(question.is_right(&question.right()), "{original:?}: {question:?}");
                }
            }
        }
    }
}
