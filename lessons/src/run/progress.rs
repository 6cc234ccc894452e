//! A learner's progress through a lesson: the current step, goals and hints. Driven by views and events of a simulated
//! or real cluster.

use lab_common::id::TopicPartition;
use lab_runtime::{trace::Event, view::ClusterView};
use lab_sim::goal::{Evidence, Expr, Value};

use crate::format::{
    fill::Variables,
    line,
    model::{Goal, Lesson, StepKind},
    scene::Part,
};

#[derive(Clone, Debug)]
pub struct Progress {
    pub evidence: Evidence,
    /// The values of the variables in the lesson's `[facts]` table, such as the initial leader. They are computed once,
    /// from the cluster's state at the start of the lesson.
    pub facts: Variables,
    /// The index of the lesson step that the learner is on.
    pub step: usize,
    /// Whether all goals have been met at the same time. Once set, it stays set.
    pub passed: bool,
}

/// The state of one of a lesson's goals. A goal is a condition that the learner must make true to pass the lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoalState {
    pub name: String,
    pub met: bool,
    /// Whether the goal can no longer be met in this run.
    pub broken: bool,
}

impl Progress {
    /// Creates the progress of a learner who starts `lesson` now, at its first step. The variables that the lesson
    /// defines in its `[facts]` table are evaluated on `view`, the cluster's current state.
    pub fn begin(lesson: &Lesson, view: &ClusterView) -> Self {
        let mut evidence = Evidence::begin(view);
        for goal in &lesson.goals {
            evidence.watch(&goal.is);
        }
        for done in lesson.steps.iter().filter_map(|step| step.done.as_ref()) {
            evidence.watch(done);
        }
        let mut facts = Variables::default();
        // A fact that fails to evaluate is shown as unknown. The lesson check catches this before a learner sees it.
        let _ = facts.define(&lesson.facts, &evidence);
        Self { evidence, facts, step: 0, passed: false }
    }

    /// Records the cluster's latest state, `view`, and its new `events`. Marks the lesson as passed if all its goals
    /// are now met.
    ///
    /// Pass only the events that have not been recorded yet. [`Evidence::seen`] returns the index of the first such
    /// event.
    pub fn observe<'a>(&mut self, lesson: &Lesson, view: &ClusterView, events: impl IntoIterator<Item = &'a Event>) {
        self.evidence.observe(view, events);
        self.passed |= self.goals(lesson).iter().all(|goal| goal.met);
    }

    /// Returns the state of each of the lesson's goals, judged by the cluster states and events observed so far.
    pub fn goals(&self, lesson: &Lesson) -> Vec<GoalState> {
        let scope = self.facts.scope(&self.evidence);
        let holds = |condition: &Expr| condition.eval(&scope).is_ok_and(|value| value.is_true());
        let state = |goal: &Goal| GoalState {
            name: goal.name.clone(),
            met: holds(&goal.is),
            broken: goal.broken.as_ref().is_some_and(holds),
        };
        lesson.goals.iter().map(state).collect()
    }

    /// Whether the current step is complete, so that the next one may start.
    pub fn step_done(&self, lesson: &Lesson) -> bool {
        let Some(step) = lesson.steps.get(self.step) else { return true };
        match &step.kind {
            StepKind::Predict(quiz) => self.evidence.learner.answers.contains_key(quiz),
            StepKind::Explain => true,
            StepKind::Act | StepKind::Observe => {
                let scope = self.facts.scope(&self.evidence);
                step.done.as_ref().is_none_or(|done| done.eval(&scope).is_ok_and(|value| value.is_true()))
            }
        }
    }

    /// Returns the current values of all variables that the lesson's text may use.
    pub fn variables(&self, lesson: &Lesson) -> Variables {
        let mut variables = self.facts.clone();
        let _ = variables.define(&lesson.live, &self.evidence);
        variables
    }

    /// Returns the partition that the current lesson step focuses on. Returns `None` if there is none, or if its name
    /// uses a variable that has no value yet.
    pub fn about(&self, lesson: &Lesson) -> Option<TopicPartition> {
        // A scene keeps its partition until a later step names another.
        let first = if lesson.has_scenes() { 0 } else { self.step };
        let about = lesson.steps.get(first..=self.step)?.iter().rev().find_map(|step| step.about.as_ref())?;
        let variables = self.variables(lesson);
        let name = variables.knows(about).then(|| variables.fill(about))?;
        let (topic, partition) = name.rsplit_once('-')?;
        Some(TopicPartition::new(topic, partition.parse().ok()?))
    }

    /// Returns the diagram elements, such as `broker:2`, that the current step highlights. An element is omitted if its
    /// name uses a variable that has no value yet.
    pub fn highlights(&self, lesson: &Lesson, variables: &Variables) -> Vec<Part> {
        let parts = lesson.steps.get(self.step).and_then(|step| step.scene.as_ref()).map(|scene| &scene.highlight);
        let known = parts.into_iter().flatten().filter(|part| variables.knows(part));
        known.map(|part| Part::parse(&variables.fill(part))).collect()
    }

    /// Parses `text`, a lesson command such as `kill {leader}`, replacing each placeholder with the current value of
    /// that lesson variable. Returns `None` if a placeholder has no value yet, and `Some(Err(..))` if the command is
    /// invalid.
    pub fn read_line(&self, lesson: &Lesson, text: &str) -> Option<Result<line::Line, String>> {
        let variables = self.variables(lesson);
        if text.starts_with("until ") {
            return Some(line::read(text, &variables.0.keys().map(String::as_str).collect::<Vec<_>>()));
        }
        variables.knows(text).then(|| line::read(&variables.fill(text), &[]))
    }

    pub fn answered(&mut self, quiz: &str, text: &str, right: bool) {
        self.evidence.learner.answers.insert(quiz.into(), (text.into(), right));
    }

    /// Whether every variable in the lesson's `[facts]` table has a value. A real cluster that is still starting may
    /// not provide all of these values yet, or only some elements of a list.
    pub fn knows(&self, lesson: &Lesson) -> bool {
        fn is_complete(value: &Value) -> bool {
            if let Value::List(elements) = value { elements.iter().all(is_complete) } else { !value.is_none() }
        }
        lesson.facts.iter().all(|(name, _)| self.fact(name).is_some_and(is_complete))
    }

    /// Returns the value of the variable `name` from the lesson's `[facts]` table, which is evaluated once, at the
    /// start.
    pub fn fact(&self, name: &str) -> Option<&Value> {
        self.facts.0.get(name)
    }
}
