//! Turns a template of the bank into a question: selects its variables, and confirms its outcome in forks.

use fastrand::Rng;
use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order as _,
    random,
};
use lab_sim::{
    goal::{Evidence, Expr, Value},
    sim::World,
};
use thiserror::Error;

use super::{Cluster, PosedQuestion, Target, Trial, subject::Subject};
use crate::{
    format::{
        fill::Variables,
        model::{
            Lesson, Template,
            bank::{OUTCOME, Usage},
        },
    },
    questions::{focus::Focus, quiz, quiz::Question, reply::Kind},
    run::{fork, fork::Reveal},
};

const MAX_OPTIONS: usize = 4;
/// The number of times that a template's random variables are generated, over all subjects.
const SAMPLES: usize = 30;
/// The delay of the second fork, which shifts its actions against heartbeats, fetches and traffic.
const DELAY_MS: u64 = 430;
/// The fraction of the work that is left for shorter scripts after one has used it up.
const RESERVE_DIVISOR: usize = 3;

/// The reason why a question that applies to a cluster is not posed.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum SkipReason {
    /// The engine disagrees with the template's rule.
    #[error("a fork gave {observed} instead of {expected} for: {stem}")]
    Contradicted { stem: String, expected: Value, observed: Value },
    /// The question is about an instant that passed before its script could probe it.
    #[error("the cluster changed before a fork could check the answer")]
    Overtaken,
    #[error("the cluster is too busy to simulate ahead")]
    TooBusy,
    /// An expression or a line of the template failed.
    #[error("{0}")]
    Invalid(String),
}

impl From<String> for SkipReason {
    fn from(why: String) -> Self {
        Self::Invalid(why)
    }
}

impl From<SkipReason> for String {
    fn from(skip_reason: SkipReason) -> Self {
        skip_reason.to_string()
    }
}

/// A template with values for all its variables.
pub(super) struct Case<'a> {
    bank: &'a Lesson,
    template: &'a Template,
    usage: &'a Usage,
    partition: Option<TopicPartition>,
    pub variables: Variables,
    outcome: Value,
}

impl<'a> Case<'a> {
    /// Selects a case that satisfies `only`, about the first subject to which the template applies.
    pub(super) fn select(
        bank: &'a Lesson,
        (template, usage): (&'a Template, &'a Usage),
        subjects: &[Subject],
        only: Option<&Expr>,
        before: &Evidence,
        rng: &mut Rng,
    ) -> Result<Option<Self>, String> {
        for subject in subjects {
            if !usage.premise.holds(&subject.variables)
                || quiz::not_now(bank, template, &subject.variables, before).is_some()
            {
                continue;
            }

            for _ in 0..if template.draw.is_empty() { 1 } else { SAMPLES.div_ceil(subjects.len()) } {
                let variables =
                    quiz::generate_variables(template, &subject.variables, before, rng).map_err(|it| it.to_string())?;
                let outcome = variables.0.get(OUTCOME).cloned().unwrap_or_default();
                if !outcome.is_none() && only.is_none_or(|only| variables.holds(only, before)) {
                    let partition = subject.partition.clone();
                    return Ok(Some(Self { bank, template, usage, partition, variables, outcome }));
                }
            }
        }
        Ok(None)
    }

    /// Builds the question. On a simulated cluster, forks must confirm its outcome within the remaining `work`.
    pub(super) fn pose(
        &self,
        cluster: Cluster<'_>,
        before: &Evidence,
        work: &mut usize,
        rng: &mut Rng,
    ) -> Result<PosedQuestion, SkipReason> {
        let mut question = self.question(before, rng)?;
        let mut trial = None;
        match cluster {
            Cluster::Simulated(world) => {
                // A script that cannot finish would use up the work that a shorter one needs.
                if fork::estimate_work(&self.script(), &self.variables, world, before) * self.delays_ms().len() > *work
                {
                    return Err(SkipReason::TooBusy);
                }
                question.reveal = self.confirm(&question, world, work)?;
            }
            Cluster::Real(_) => trial = Trial::new((self.template, self.usage), &question, &self.variables, before),
            Cluster::Attached(_) => {}
        }
        explain(self.bank, &mut question, &self.variables);

        let node = (question.kind == Kind::Stage || self.usage.has_nodes).then_some(Target::Node);
        let names_partition = self.bank.words.heading(&format!("quiz.{}", question.name)).contains("{part}");
        let lesson = self.usage.lessons.get(&self.outcome.to_string()).map_or(&self.usage.lesson, |it| it.get_ref());
        Ok(PosedQuestion {
            question,
            about: self.partition.clone().filter(|_| names_partition),
            focus: self.focus(),
            target: node.or(self.usage.has_offsets.then_some(Target::Offset)),
            trial,
            lesson: lesson.clone(),
            outcome: self.outcome.clone(),
        })
    }

    fn focus(&self) -> Focus {
        let first =
            |names: &[&str]| names.iter().filter_map(|name| self.variables.0.get(*name)).find(|it| !it.is_none());
        Focus {
            shows: self.usage.shows.clone(),
            partition: self.partition.clone(),
            group: first(&["reader_group", "group_id"]).map(Value::to_string),
            consumer: first(&["reader_id", "owner_id"]).and_then(Value::as_int).map(|id| NodeId(id as i32)),
        }
    }

    /// Returns the script that leads to the outcome.
    pub(super) fn script(&self) -> Vec<String> {
        self.script_of(&self.outcome.to_string())
    }

    /// Returns the template's lines, after those of the repair `option` if there is one.
    fn script_of(&self, option: &str) -> Vec<String> {
        let repair =
            self.usage.repairs.get(option).into_iter().flat_map(|lines| crate::format::line::split(lines.get_ref()));
        repair.map(String::from).chain(self.template.lines.iter().cloned()).collect()
    }

    fn question(&self, before: &Evidence, rng: &mut Rng) -> Result<Question, SkipReason> {
        let mut question = quiz::compose(self.bank, self.template, &self.variables, before, before, rng)
            .map_err(|error| error.to_string())?;

        let options = &mut question.options;
        options.retain(|option| option.number.is_none_or(|number| number >= 0));
        while options.len() > MAX_OPTIONS {
            let index = random::index(rng, options.len());
            if !options[index].right {
                options.remove(index);
            }
        }

        if self.usage.has_nodes {
            options.order_by_key(|option| option.number.unwrap_or(i64::MAX));
        }
        question.is_clear()?;
        Ok(question)
    }

    /// Checks that two forks with different timing reach the outcome, and that each wrong repair fails.
    pub(crate) fn confirm(&self, question: &Question, world: &World, work: &mut usize) -> Result<Reveal, SkipReason> {
        let reserve = *work / RESERVE_DIVISOR;
        let mut check = |lines: &[String], delay_ms, expected: &Value| {
            let forked = fork::fork_bounded(lines, &self.variables, world, delay_ms, work);
            if *work == 0 {
                *work = reserve;
                return Err(SkipReason::TooBusy);
            }

            let (after, reveal) = forked?;
            let observed = self.observe(&after)?;
            if observed != *expected {
                return Err(SkipReason::Contradicted {
                    stem: question.stem.clone(),
                    expected: expected.clone(),
                    observed,
                });
            }
            Ok(reveal)
        };

        let is_repair = !self.usage.repairs.is_empty();
        let expected = if is_repair { &Value::Bool(true) } else { &self.outcome };
        let reveal = check(&self.script(), 0, expected)?;
        for delay_ms in &self.delays_ms()[1..] {
            check(&self.script(), *delay_ms, expected)?;
        }

        for option in question.options.iter().filter(|option| is_repair && !option.right) {
            check(&self.script_of(&option.name), 0, &Value::Bool(false))?;
        }
        Ok(reveal)
    }

    /// Returns the delay of each fork. A question about this instant would have another answer a moment later.
    fn delays_ms(&self) -> &'static [u64] {
        if self.usage.unchanged.is_some() { &[0] } else { &[0, DELAY_MS] }
    }

    fn observe(&self, after: &Evidence) -> Result<Value, SkipReason> {
        let value =
            |expr: &Expr| expr.eval(&self.variables.scope(after)).map_err(|it| SkipReason::Invalid(it.to_string()));
        match &self.usage.unchanged {
            Some(unchanged) if !value(unchanged)?.is_true() => Err(SkipReason::Overtaken),
            _ => value(&self.usage.observed),
        }
    }
}

/// Gives the right option the explanation `- NAME.right: ...`, if it is one that can also be wrong.
pub(super) fn explain(bank: &Lesson, question: &mut Question, variables: &Variables) {
    for option in question.options.iter_mut().filter(|option| option.right) {
        if let Some(why) = bank.words.label(&format!("quiz.{}", question.name), &format!("{}.right", option.name)) {
            option.why = variables.fill(why);
        }
    }
}
