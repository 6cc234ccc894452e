//! A lesson that somebody takes: which step, which goals, which hint. Fed with views and events, from wherever they come.

use lab_core::{
    goal::{Evidence, Expr, Value},
    id::TopicPartition,
    trace::Event,
    view::ClusterView,
};

use crate::{Goal, Lesson, Part, StepKind, Variables, line};

#[derive(Clone, Debug)]
pub struct Progress {
    pub evidence: Evidence,
    /// Values at the start of the lesson.
    pub facts: Variables,
    /// The step that was reached.
    pub step: usize,
    /// How many hints of the present goal have been asked for.
    pub hints: usize,
    /// All goals were met at one moment; that stays.
    pub passed: bool,
}

/// One goal at this moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoalState {
    pub name: String,
    pub met: bool,
    /// It cannot be met any more in this run.
    pub broken: bool,
}

impl Progress {
    /// Begins the lesson on a cluster as it is now.
    pub fn begin(lesson: &Lesson, view: &ClusterView) -> Self {
        let mut evidence = Evidence::begin(view);
        for goal in &lesson.goals {
            evidence.watch(&goal.is);
        }
        for done in lesson.steps.iter().filter_map(|step| step.done.as_ref()) {
            evidence.watch(done);
        }
        let mut facts = Variables::default();
        // What cannot be evaluated is shown as unknown; the check finds it before a learner does.
        let _ = facts.define(&lesson.facts, &evidence);
        Self { evidence, facts, step: 0, hints: 0, passed: false }
    }

    /// Time went on. `events` begin with the number that [`Evidence::seen`] says.
    pub fn observe<'a>(&mut self, lesson: &Lesson, view: &ClusterView, events: impl IntoIterator<Item = &'a Event>) {
        self.evidence.observe(view, events);
        self.passed |= self.goals(lesson).iter().all(|goal| goal.met);
    }

    /// The goals as they stand at this moment.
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

    /// Whether the present step has been done, so that the next may come.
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

    /// The first goal that is not met: hints are about it.
    pub fn failing(&self, lesson: &Lesson) -> Option<String> {
        self.goals(lesson).into_iter().find(|goal| !goal.met).map(|goal| goal.name)
    }

    /// The hints that have been asked for, gentlest first.
    pub fn hints(&self, lesson: &Lesson) -> Vec<String> {
        let Some(goal) = self.failing(lesson) else { return Vec::new() };
        let all = lesson.words.items(&format!("goal.{goal}"));
        let variables = self.variables(lesson);
        all.iter().take(self.hints).map(|hint| variables.tell(hint)).filter(|hint| !hint.is_empty()).collect()
    }

    /// What does for the learner what the third hint says, once that has been asked for.
    pub fn help(&self, lesson: &Lesson) -> Option<Result<Vec<line::Line>, String>> {
        let failing = self.failing(lesson).filter(|_| self.hints == 3)?;
        let text = lesson.goals.iter().find(|goal| goal.name == failing)?.offer.as_ref()?;
        let variables = self.variables(lesson);
        variables.knows(text).then(|| text.split("; ").map(|text| line::read(&variables.fill(text), &[])).collect())
    }

    /// Everything that words may name at this moment.
    pub fn variables(&self, lesson: &Lesson) -> Variables {
        let mut variables = self.facts.clone();
        let _ = variables.define(&lesson.live, &self.evidence);
        variables
    }

    /// The parts of the page that have come in so far.
    pub fn shown<'a>(&self, lesson: &'a Lesson) -> Vec<&'a str> {
        if lesson.has_scenes() {
            return crate::REGIONS.to_vec();
        }
        let steps = lesson.steps.iter().take(self.step + 1).flat_map(|step| &step.show);
        lesson.show.iter().chain(steps).map(String::as_str).collect()
    }

    /// What the present step offers as buttons: label, and the lines between its semicolons. One whose values are not known
    /// waits, as sentences do.
    pub fn offers(&self, lesson: &Lesson) -> Vec<(String, Result<Vec<line::Line>, String>)> {
        let Some(step) = lesson.steps.get(self.step) else { return Vec::new() };
        let labels = lesson.words.items(&format!("step.{}", step.name));
        let variables = self.variables(lesson);
        let offer = |(label, text): (&String, &String)| {
            let lines = text.split("; ").map(|text| line::read(&variables.fill(text), &[]));
            // Buttons have plain names.
            (variables.fill(label).replace('`', ""), lines.collect())
        };
        let known = |(label, text): &(&String, &String)| variables.knows(label) && variables.knows(text);
        labels.iter().zip(&step.offer).filter(known).map(offer).collect()
    }

    /// The partition that the present step speaks of, once it is known.
    pub fn about(&self, lesson: &Lesson) -> Option<TopicPartition> {
        // A scene keeps its partition until a later step names another.
        let first = if lesson.has_scenes() { 0 } else { self.step };
        let about = lesson.steps.get(first..=self.step)?.iter().rev().find_map(|step| step.about.as_ref())?;
        let variables = self.variables(lesson);
        let name = variables.knows(about).then(|| variables.fill(about))?;
        let (topic, partition) = name.rsplit_once('-')?;
        Some(TopicPartition::new(topic, partition.parse().ok()?))
    }

    /// The parts of the scene that the present step highlights, as far as their values are known.
    pub fn highlights(&self, lesson: &Lesson, variables: &Variables) -> Vec<Part> {
        let parts = lesson.steps.get(self.step).and_then(|step| step.scene.as_ref()).map(|scene| &scene.highlight);
        let known = parts.into_iter().flatten().filter(|part| variables.knows(part));
        known.map(|part| Part::parse(&variables.fill(part))).collect()
    }

    /// Reads a line of a step's action with the values of this moment. `None` while one of them is unknown.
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

    /// Whether every fact is known: a real cluster comes up bit by bit.
    pub fn knows(&self, lesson: &Lesson) -> bool {
        lesson.facts.iter().all(|(name, _)| self.fact(name).is_some_and(|fact| !fact.is_none()))
    }

    /// A fact as plain text.
    pub fn fact(&self, name: &str) -> Option<&Value> {
        self.facts.0.get(name)
    }
}
