//! Alert rules that a learner writes. A rule is judged by simulating the lesson's trials, and evaluating it in each.

use lab_sim::{
    goal::{Evidence, Expr, Scope, Value},
    sim::{Scenario, World},
};

use crate::{
    format::{
        line,
        line::{Line, duration_ms},
        model::Lesson,
    },
    run::progress::Progress,
};

/// The name under which goals find the learner's rule, as in `learner.right("alert")`.
pub(crate) const ANSWER: &str = "alert";
/// The interval at which a rule is evaluated, like Prometheus's `evaluation_interval`.
const EVALUATION_MS: u64 = 1000;

/// A lesson's `[alert]` table.
#[derive(Clone, Debug)]
pub struct Task {
    /// The rule with which the learner starts.
    pub draft: String,
    pub(crate) trials: Vec<Trial>,
}

/// A run from the lesson's start, during which the alert must fire or must not.
#[derive(Clone, Debug)]
pub(crate) struct Trial {
    pub name: String,
    pub must_fire: bool,
    pub lines: Vec<String>,
}

/// The result of evaluating an alert rule in one trial.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub trial: String,
    pub must_fire: bool,
    /// When the alert first fired, counted from the start of the trial.
    pub fired_ms: Option<u64>,
    /// The longest time for which the condition held. `None` if it never did.
    pub longest_ms: Option<u64>,
    pub trial_ms: u64,
}

impl Outcome {
    pub fn is_right(&self) -> bool {
        self.fired_ms.is_some() == self.must_fire
    }
}

/// An alert fires once its condition has held at every evaluation for the duration, as with Prometheus's `for`.
pub(crate) struct Rule {
    condition: Expr,
    for_ms: u64,
}

impl Rule {
    /// Parses `CONDITION for DURATION`.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let (condition, duration) = text.rsplit_once(" for ").ok_or("write: alert CONDITION for 30s")?;
        let condition = Expr::parse(condition, &[]).map_err(|error| error.to_string())?;
        if !condition.reads_only_metrics() {
            return Err("an alert sees only metrics; use metric(...), numbers and operators".into());
        }
        Ok(Self { condition, for_ms: duration_ms(duration)? })
    }

    fn holds(&self, world: &World) -> Result<bool, String> {
        match self.condition.eval(&Scope::new(&Evidence::begin(&world.view()))).map_err(|error| error.to_string())? {
            Value::Bool(holds) => Ok(holds),
            Value::None => Ok(false),
            _ => Err("the condition is not true or false; compare the metric with a threshold, as in > 100".into()),
        }
    }

    fn run(&self, trial: &Trial, mut world: World) -> Result<Outcome, String> {
        let (mut trial_ms, mut since, mut fired_ms, mut longest_ms) = (0, None, None, None);
        for text in &trial.lines {
            let mut left = match line::read(text, &[])? {
                Line::Act(action) => world.act(&action).map(|()| 0)?,
                Line::Wait(ms) => ms,
                _ => return Err(format!("{text}: a trial has only actions and waits")),
            };
            while left > 0 {
                let ms = left.min(EVALUATION_MS);
                world.run_for(ms);
                (left, trial_ms) = (left - ms, trial_ms + ms);
                since = self.holds(&world)?.then(|| since.unwrap_or(trial_ms));
                let held_ms = since.map(|since| trial_ms - since);
                longest_ms = longest_ms.max(held_ms);
                fired_ms = fired_ms.or((held_ms >= Some(self.for_ms)).then_some(trial_ms));
            }
        }
        Ok(Outcome { trial: trial.name.clone(), must_fire: trial.must_fire, fired_ms, longest_ms, trial_ms })
    }
}

impl Progress {
    /// Runs `rule` in each of the lesson's trials, and records it as the learner's answer. A wrong rule does not replace
    /// a right one, so the learner can go on experimenting.
    ///
    /// # Errors
    /// Fails, and records nothing, if the rule is invalid or the lesson has no `[alert]` table.
    pub fn test_alert(&mut self, lesson: &Lesson, rule: &str, seed: u64) -> Result<Vec<Outcome>, String> {
        let (task, parsed) = (lesson.alert.as_ref().ok_or("the lesson has no [alert] table")?, Rule::parse(rule)?);
        let mut world = World::new(Scenario::parse(&lesson.scenario)?, seed);
        world.set_checking(false);
        world.set_tracing(false);
        world.run_until(lesson.begins_at);
        let outcomes = task.trials.iter().map(|trial| parsed.run(trial, world.clone()));
        let outcomes = outcomes.collect::<Result<Vec<_>, _>>()?;
        let is_right = outcomes.iter().all(Outcome::is_right);
        if is_right || !self.evidence.learner.answers.get(ANSWER).is_some_and(|(_, was_right)| *was_right) {
            self.answered(ANSWER, rule, is_right);
        }
        Ok(outcomes)
    }
}

#[cfg(test)]
mod tests {
    use lab_runtime::view::ClusterView;

    use super::*;

    #[test]
    fn a_rule_is_judged_by_when_it_fires() {
        let lesson = crate::course::library::lesson("monitoring").expect("the lesson is valid");
        let mut progress = Progress::begin(&lesson, &ClusterView::default());
        let mut fired = |rule: &str| {
            let outcomes = progress.test_alert(&lesson, rule, lesson.seed)?;
            Ok::<_, String>(outcomes.iter().map(|it| it.fired_ms).collect::<Vec<_>>())
        };
        assert_eq!(fired(r#"metric("activecontrollercount") == 1 for 7s"#), Ok(vec![Some(8000), Some(8000)]));
        assert!(matches!(fired(r#"metric("consumergroup_lag") > 50 for 30s"#).as_deref(), Ok([None, Some(_)])));
        assert_eq!(fired(r#"metric("consumergroup_lag", group="absent") > 0 for 0s"#), Ok(vec![None, None]));
        for (rule, error) in [
            ("true for 1s", "sees only metrics"),
            (r#"metric("consumergroup_lag") > 0 && at_ms > 9 for 1s"#, "sees only metrics"),
            (r#"metric("consumergroup_lag") > 0 && ever(Killed{}) for 1s"#, "sees only metrics"),
            (r#"metric("consumergroup_lag") for 1s"#, "not true or false"),
            (r#"metric("consumergroup_lug") > 0 for 1s"#, "did you mean"),
            (r#"metric("consumergroup_lag") > 0 for -1s"#, "not a duration"),
        ] {
            assert!(fired(rule).is_err_and(|why| why.contains(error)), "{rule}");
        }
        assert!(progress.evidence.learner.answers[ANSWER].1, "the right rule is kept");
    }
}
