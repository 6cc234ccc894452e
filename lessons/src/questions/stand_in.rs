//! Questions for a lesson taken on a real cluster. A real cluster cannot be forked, so a simulated one stands in for
//! it. The simulation uses the lesson's scenario, with the seed whose facts best match the real cluster's. Remaining
//! differences are shown to the learner.

use lab_runtime::machine::Time;
use lab_sim::sim::{Scenario, Session};

use crate::{
    format::{
        fill::Variables,
        model::{Lesson, Template},
    },
    interview::{self, item},
    questions::quiz::{Question, Reveal},
    run::progress::Progress,
};

/// How many seeds to try to find a simulated cluster that resembles the learner's real one. Quiz answers are computed
/// on that simulation. Each try runs the scenario up to the lesson's start.
const SEEDS: u64 = 12;

/// A simulated substitute for the learner's real cluster, used to compute quiz answers. Computing an answer runs
/// actions on a copy of the cluster, and a real cluster cannot be copied.
#[derive(Clone, Debug)]
pub struct StandIn {
    /// The scenario, seed and actions of the simulated cluster. They are enough to rebuild the simulation or to create
    /// a shareable link to it.
    pub session: Session,
    pub progress: Progress,
    pub differs: Vec<Difference>,
}

/// A lesson variable, such as the initial leader, that has different values on a real cluster and in its simulation. A
/// lesson on a real cluster uses that simulation to compute its quiz questions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    pub name: String,
    pub simulated: String,
    pub real: String,
}

/// Builds a simulated cluster that resembles the learner's real one, so that the quiz question `template` can be
/// computed on it.
///
/// `facts` holds the values of the lesson's variables on the real cluster. Several seeds are tried, and the one with
/// the fewest differing values is used.
pub fn stand_in(lesson: &Lesson, template: &Template, facts: &Variables) -> Result<StandIn, String> {
    let mut best: Option<(u64, Vec<Difference>)> = None;
    for seed in [lesson.seed].into_iter().chain(1..SEEDS) {
        let differs = differences(lesson, seed, facts)?;
        if best.as_ref().is_none_or(|(_, known)| differs.len() < known.len()) {
            best = Some((seed, differs));
        }
        if best.as_ref().is_some_and(|(_, differs)| differs.is_empty()) {
            break;
        }
    }
    let (seed, differs) = best.ok_or("no seed was tried")?;
    let original = item(lesson, template, lesson.scenario.clone(), seed, None);
    let (session, progress) = interview::prepare(lesson, &original)?;
    Ok(StandIn { session, progress, differs })
}

fn differences(lesson: &Lesson, seed: u64, facts: &Variables) -> Result<Vec<Difference>, String> {
    let world = lesson.begin(Scenario::parse(&lesson.scenario)?, seed);
    let simulated = Progress::begin(lesson, &world.view()).facts;
    let differs = |(name, value): (&String, &lab_sim::goal::Value)| {
        let real = facts.0.get(name)?;
        let (simulated, real) = (value.to_string(), real.to_string());
        (simulated != real).then(|| Difference { name: name.clone(), simulated, real })
    };
    Ok(simulated.0.iter().filter_map(differs).collect())
}

impl StandIn {
    /// Returns a note for a learner who is using a real cluster. The note says that the quiz question uses a simulated
    /// cluster instead, and how the two clusters differ.
    pub fn explanation(&self, template: &Template) -> String {
        let when = if template.at_end { "at the end of the lesson" } else { "at the start of the lesson" };
        let same = if self.differs.is_empty() {
            "The lesson's values are those of your cluster.".to_owned()
        } else {
            let other = |d: &Difference| format!("{} {} instead of {}", d.name.replace('_', " "), d.simulated, d.real);
            let others: Vec<String> = self.differs.iter().map(other).collect();
            format!("Differences from your cluster: {}.", others.join("; "))
        };
        format!(
            "A real cluster cannot be forked, so this question uses a simulation of the same cluster, {when}. {same}"
        )
    }

    /// Returns a replayable simulation that demonstrates the answer to `question`. It replays the actions performed so
    /// far, then those that the question asks about.
    pub fn answer(&self, question: &Question) -> Session {
        let Reveal { actions, .. } = &question.reveal;
        let mut session = self.session.clone();
        let mut at: Time = session.cursor;
        for (after_ms, action) in actions {
            at = at.plus_ms(*after_ms);
            session.actions.push((at, action.clone()));
        }
        session
    }
}

#[cfg(test)]
mod tests {
    use lab_sim::sim::World;

    use super::*;
    use crate::questions::quiz;

    fn world(session: &Session) -> World {
        let mut world = World::new(Scenario::parse(&session.scenario).unwrap(), session.seed);
        world.set_checking(false);
        for (at, action) in &session.actions {
            world.run_until(*at);
            world.act(action).unwrap();
        }
        world.run_until(session.cursor);
        world
    }

    /// Tests that `stand_in` finds a simulation to replace the learner's real cluster, which is itself simulated here.
    /// The lesson's variables must match on both, and every quiz question must work on the replacement.
    #[test]
    fn a_cluster_like_the_real_one_is_found_and_asked() {
        for name in ["first-record", "kill-the-leader", "groups-share-partitions"] {
            let lesson = crate::course::library::lesson(name).unwrap();
            let real = world(&Session { cursor: lesson.begins_at, ..Session::new(&lesson.scenario, 7) });
            let facts = Progress::begin(&lesson, &real.view()).facts;
            for template in &lesson.quizzes {
                let found = stand_in(&lesson, template, &facts).unwrap();
                assert_eq!(found.differs, [], "{}: seed 7 is one of those looked at", lesson.name);
                assert!(
                    found.explanation(template).contains("those of your cluster"),
                    "{}",
                    found.explanation(template)
                );
                let (variables, seen) = (found.progress.variables(&lesson), &found.progress.evidence);
                let question = quiz::ask(&lesson, template, &variables, seen, &world(&found.session), 3).unwrap();
                assert!(question.options.iter().any(|option| option.right), "{question:?}");
                // The link replays the fork's actions.
                assert_eq!(
                    found.answer(&question).actions.len(),
                    found.session.actions.len() + question.reveal.actions.len()
                );
                assert_eq!(Session::from_link(&found.answer(&question).to_link()), Ok(found.answer(&question)));
            }
        }
    }

    #[test]
    fn what_differs_is_named() {
        let lesson = crate::course::library::lesson("groups-share-partitions").unwrap();
        let mut facts = stand_in(&lesson, &lesson.quizzes[0], &Variables::default()).unwrap().progress.facts;
        facts.0.insert("partitions".into(), 50.into());
        let found = stand_in(&lesson, &lesson.quizzes[0], &facts).unwrap();
        let other = Difference { name: "partitions".into(), simulated: "4".into(), real: "50".into() };
        assert_eq!((found.session.seed, found.differs.clone()), (lesson.seed, vec![other]));
        let says = found.explanation(&lesson.quizzes[0]);
        assert!(says.contains("Differences from your cluster: partitions 4 instead of 50."), "{says}");
    }
}
