//! Reads the bank of [`crate::cluster_quiz`] as a lesson without steps.
//!
//! `cluster-quiz/` holds the questions of **Quiz me**, as a lesson without steps. Each is about one partition and a
//! group that reads it. subject.rs and the `[facts]` of `lesson.toml` describe them as variables. These keys differ
//! from a lesson's:
//!
//! - `when`: Needs no text. Include `simulated` unless `do` is one `kill` or `start`, apart from waits and `try` lines,
//!   and `!attached` if Kafka's APIs do not show a value that you use.
//! - `let.outcome`: The answer by Kafka's rule: a number for `answer = 'outcome'`, an option's name, or `none` to skip
//!   these values of `draw`. Each possible outcome is equally likely.
//! - `cluster.observed`: The outcome after `do`, which has no `until`. It must equal `outcome` in two forks with
//!   different timing. On a real cluster, it decides the answer.
//! - `cluster.repair.OPTION`: Lines that run before `do`, separated by `; `. `observed` must then be true for the right
//!   option, and false for the others.
//! - `cluster.priority`, `cluster.urgent`: A number from 0 to about 100 by which the question is preferred, and a
//!   condition that raises it.
//! - `cluster.lesson`, `cluster.offsets`: The lesson that teaches the answer, and whether the options are offsets on
//!   the map.
//!
//! Explain the right option in two sentences, and a wrong one in one. An option that can be either has a second line,
//! `- OPTION.right: ...`. Forks have a limit on their work, so a busy cluster gets mostly questions without `do`.
//!
//! A `[[chain]]` in `lesson.toml` asks its `kinds` in an interview, each on the outcome of the one before, and ends in
//! the `open` question of the interview's level. `only.KIND` restricts a question's variables, `then.KIND` has lines to
//! run after it, and `## chain.NAME` has the lead-ins.
//!
//! `cargo test -p lab-lessons --test cluster_quiz` checks the bank. `QUIZ_STATES` and `QUIZ_INTERVIEWS` set the numbers
//! of clusters and interviews.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_sim::goal::Expr;
use serde::Deserialize;
use toml::Spanned;

use super::{Lesson, Reader, Template};
use crate::{
    cluster_quiz::{NAME, subject::VARIABLES},
    raw::{RawQuiz, RawQuizzes, Text},
};

/// The variable that holds a question's answer: a number, the name of an option, or `none` if it has none.
pub(crate) const OUTCOME: &str = "outcome";

/// The parts of the bank that other lessons lack.
#[derive(Clone, Debug, Default)]
pub(crate) struct Bank {
    usages: Vec<Usage>,
    pub chains: Vec<Chain>,
    /// The values of each placeholder in a chain's scenario, separated by spaces.
    pub variations: SortedMap<String, Text>,
}

/// The `cluster` table of the template `kind`.
#[derive(Clone, Debug)]
pub(crate) struct Usage {
    kind: String,
    pub lesson: String,
    pub priority: u32,
    /// The condition under which the kind concerns what has just happened or is at risk.
    pub urgent: Option<Expr>,
    pub has_offsets: bool,
    /// The outcome after the template's lines have run or, for a repair, whether it worked.
    pub observed: Option<Expr>,
    /// The lines of each option that is a repair, separated by `; `.
    pub repairs: SortedMap<String, Text>,
}

#[derive(Clone, Debug)]
pub(crate) struct Chain {
    pub name: String,
    pub scenario: String,
    /// The IDs of the open questions that can end the chain.
    pub open: Vec<String>,
    pub links: Vec<Link>,
}

#[derive(Clone, Debug)]
pub(crate) struct Link {
    pub kind: String,
    /// A condition on the question's variables.
    pub only: Option<Expr>,
    /// The lines that run between this question's outcome and the next question.
    pub then: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawBank {
    facts: SortedMap<String, Text>,
    variations: SortedMap<String, Text>,
    chain: Vec<RawChain>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawChain {
    name: String,
    scenario: String,
    open: Vec<String>,
    kinds: Vec<Text>,
    #[serde(default)]
    only: SortedMap<String, Text>,
    #[serde(default)]
    then: SortedMap<String, Text>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct RawUsage {
    lesson: String,
    priority: u32,
    urgent: Option<Text>,
    offsets: bool,
    observed: Option<Text>,
    repair: SortedMap<String, Text>,
}

impl Lesson {
    /// Returns the bank's kinds of question.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&Template, &Usage)> {
        self.quizzes.iter().filter_map(|template| self.kind(&template.name))
    }

    pub(crate) fn kind(&self, name: &str) -> Option<(&Template, &Usage)> {
        self.quiz(name).zip(self.bank.usages.iter().find(|usage| usage.kind == name))
    }
}

impl Reader<'_> {
    pub(super) fn bank(&mut self, raw: RawBank, quizzes: RawQuizzes) -> Lesson {
        let mut names: Vec<String> = VARIABLES.split(' ').map(String::from).collect();
        let facts = self.definitions(self.lesson, &raw.facts, &names);
        names.extend(raw.facts.keys().cloned());

        let mut lesson = Lesson { name: NAME.into(), facts, ..Lesson::default() };
        for quiz in quizzes.quizzes {
            if let Some((template, usage)) = self.bank_template(quiz, &names) {
                lesson.quizzes.push(template);
                lesson.bank.usages.push(usage);
            }
        }
        for chain in raw.chain {
            let chain = self.chain(chain, &lesson, &names);
            lesson.bank.chains.push(chain);
        }

        lesson.bank.variations = raw.variations;
        lesson.words = std::mem::take(&mut self.words);
        lesson
    }

    fn bank_template(&mut self, mut raw: RawQuiz, facts: &[String]) -> Option<(Template, Usage)> {
        let RawUsage { lesson, priority, urgent, offsets, observed, repair } = raw.cluster.take().unwrap_or_default();
        if crate::entry(&lesson).is_none() {
            self.report(self.quiz, &raw.name, "unknown lesson", "set `cluster.lesson` to a lesson of the course");
        }

        raw.expects = Some(Spanned::new(raw.name.span(), OUTCOME.into()));
        for option in raw.options.iter_mut().filter(|option| option.value.is_none()) {
            option.holds =
                Some(Spanned::new(option.name.span(), format!("{OUTCOME} == \"{}\"", option.name.get_ref())));
        }
        // A precondition needs no text here, because another kind is selected when it fails.
        let when = raw.when.take().and_then(|when| self.expr(self.quiz, &when, facts));
        let template = Template { when, ..self.template(raw, "", facts, &SortedSet::new())? };

        let names = variable_names(&template, facts);
        let observed = observed.and_then(|observed| self.expr(self.quiz, &observed, &names));
        let urgent = urgent.and_then(|urgent| self.expr(self.quiz, &urgent, facts));
        let kind = template.name.clone();
        Some((template, Usage { kind, lesson, priority, urgent, has_offsets: offsets, observed, repairs: repair }))
    }

    fn chain(&mut self, raw: RawChain, bank: &Lesson, facts: &[String]) -> Chain {
        let mut links = Vec::new();
        for kind in &raw.kinds {
            let Some(template) = bank.quiz(kind.get_ref()) else {
                self.report(self.lesson, kind, "unknown question", "use a name from quiz.toml");
                continue;
            };

            let kind = template.name.clone();
            let names = variable_names(template, facts);
            let only = raw.only.get(&kind).and_then(|only| self.expr(self.lesson, only, &names));
            let then = raw.then.get(&kind).map(|lines| lines.get_ref().split("; ").map(String::from).collect());
            links.push(Link { kind, only, then: then.unwrap_or_default() });
        }
        let scenario = Vec::from_iter(raw.scenario.trim().lines()).join(",");
        Chain { name: raw.name, scenario, open: raw.open, links }
    }
}

fn variable_names(template: &Template, facts: &[String]) -> Vec<String> {
    facts.iter().chain(template.draw.iter().chain(&template.lets).map(|(name, _)| name)).cloned().collect()
}
