//! Reads the bank of [`crate::questions::cluster_quiz`] as a lesson without steps.
//!
//! `docs/develop/course-files.md` describes the format, including the chains of questions about a diagnosis.
//!
//! `tests/lessons/diagnosed_quiz` checks these chains on a table of faults.
//!
//! `cargo test -p lab-lessons --test lessons cluster_quiz` checks the bank. `QUIZ_STATES` and `QUIZ_INTERVIEWS` set the numbers
//! of clusters and interviews.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_sim::goal::{Evidence, Expr};
use serde::Deserialize;
use toml::Spanned;

use super::{Lesson, Reader, Template};
use crate::questions::focus::Shown;
use crate::{
    format::{
        fill::Variables,
        raw::{RawQuiz, RawQuizzes, Text},
    },
    questions::cluster_quiz::{
        NAME, Step,
        premise::{Membership, NAMING_VARIABLES, Premise, Role},
        subject,
    },
    run::fork::{expand, expand::Prefix},
};

/// The variable that holds a question's answer: a number, the name of an option, or `none` if it has none.
pub(crate) const OUTCOME: &str = "outcome";

/// The parts of the bank that other lessons lack.
#[derive(Clone, Debug, Default)]
pub(crate) struct Bank {
    usages: Vec<Usage>,
    pub chains: Vec<Chain>,
    pub diagnoses: Vec<DiagnosisChain>,
    /// The values of each placeholder in a chain's scenario, separated by spaces.
    pub variations: SortedMap<String, Text>,
}

/// The `cluster` table of the template `kind`.
#[derive(Clone, Debug)]
pub(crate) struct Usage {
    kind: String,
    /// The names under which stored answers may refer to the kind.
    former_names: Vec<String>,
    pub premise: Premise,
    pub lesson: String,
    /// The lessons that replace `lesson` for some outcomes.
    pub lessons: SortedMap<String, Text>,
    pub priority: u32,
    /// The condition under which the kind concerns a risk that no diagnosis names.
    pub urgent: Option<Expr>,
    pub shows: Vec<Shown>,
    pub has_offsets: bool,
    pub has_nodes: bool,
    /// The outcome after the template's lines have run or, for a repair, whether it worked.
    pub observed: Expr,
    /// The outcome on a real cluster, if `observed` needs a probe.
    pub live: Option<Expr>,
    /// Whether the premise of a question about one instant has outlasted the template's lines.
    pub unchanged: Option<Expr>,
    /// The lines of each option that is a repair, separated by `; `.
    pub repairs: SortedMap<String, Text>,
}

#[derive(Clone, Debug)]
pub(crate) struct Chain {
    pub name: String,
    pub scenario: String,
    /// The IDs of the open questions that can end the chain.
    pub open: Vec<String>,
    /// The scripts of which one breaks the cluster before the first question, with lines separated by `; `.
    pub faults: Vec<String>,
    pub links: Vec<Link>,
}

/// The sequence of questions that "Quiz me" asks when the cluster has one of `problems`.
#[derive(Clone, Debug)]
pub(crate) struct DiagnosisChain {
    pub problems: Vec<String>,
    pub when: Option<Expr>,
    /// The alternatives for each step, in order.
    pub links: Vec<(Step, Link)>,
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
    #[serde(default)]
    diagnosis: Vec<RawDiagnosis>,
    #[serde(default)]
    part: Vec<RawPart>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawPart {
    facts: SortedMap<String, Text>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RawDiagnosis {
    problems: Vec<String>,
    when: Option<Text>,
    why: Vec<Text>,
    follows: Vec<Text>,
    repair: Vec<Text>,
    price: Vec<Text>,
    only: SortedMap<String, Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawChain {
    name: String,
    scenario: String,
    open: Vec<String>,
    #[serde(default)]
    faults: Vec<String>,
    kinds: Vec<Text>,
    #[serde(default)]
    only: SortedMap<String, Text>,
    #[serde(default)]
    then: SortedMap<String, Text>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct RawUsage {
    former_names: Vec<String>,
    groups: Vec<Membership>,
    roles: Vec<Role>,
    lesson: String,
    priority: u32,
    urgent: Option<Text>,
    shows: Vec<Shown>,
    offsets: bool,
    nodes: bool,
    lessons: SortedMap<String, Text>,
    observed: Option<Text>,
    live: Option<Text>,
    unchanged: Option<Text>,
    repair: SortedMap<String, Text>,
}

impl Lesson {
    /// Returns the bank's kinds of question.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&Template, &Usage)> {
        self.quizzes.iter().filter_map(|template| self.kind(&template.name))
    }

    /// Returns the index of the first chain of `problem` that applies to the subject with these `variables`.
    pub(crate) fn diagnosis_of(&self, problem: &str, variables: &Variables, before: &Evidence) -> Option<usize> {
        self.bank.diagnoses.iter().position(|chain| {
            chain.problems.iter().any(|name| name == problem)
                && chain.when.as_ref().is_none_or(|when| variables.holds(when, before))
        })
    }

    /// Returns the name of the kind that has replaced the kind `name`, or else `name`.
    pub(crate) fn current_name<'a>(&'a self, name: &'a str) -> &'a str {
        let successor = self.bank.usages.iter().find(|usage| usage.former_names.iter().any(|it| it == name));
        successor.map_or(name, |usage| &usage.kind)
    }

    pub(crate) fn kind(&self, name: &str) -> Option<(&Template, &Usage)> {
        self.quiz(name).zip(self.bank.usages.iter().find(|usage| usage.kind == name))
    }
}

impl Reader<'_> {
    pub(super) fn bank(&mut self, mut raw: RawBank, quizzes: RawQuizzes) -> Lesson {
        let mut names: Vec<String> = subject::variable_names().map(String::from).collect();
        for (name, text) in raw.part.iter().flat_map(|part| &part.facts) {
            let replaced = raw.facts.insert(name.clone(), text.clone());
            if replaced.is_some() || names.contains(name) {
                self.report(self.lesson, text, format!("{name:?} is already defined"), "rename this fact");
            }
        }

        let facts = self.definitions(self.lesson, &raw.facts, &names);
        names.extend(raw.facts.keys().cloned());

        let mut lesson = Lesson { name: NAME.into(), facts, ..Lesson::default() };
        for quiz in quizzes.quizzes {
            if lesson.quiz(quiz.name.get_ref()).is_some() {
                self.report(self.quiz, &quiz.name, "another question has this name", "rename it");
            }
            if let Some((template, usage)) = self.bank_template(quiz, &names) {
                lesson.quizzes.push(template);
                lesson.bank.usages.push(usage);
            }
        }
        for chain in raw.chain {
            let chain = self.chain(chain, &lesson, &names);
            lesson.bank.chains.push(chain);
        }
        for chain in raw.diagnosis {
            let chain = self.diagnosis_chain(chain, &lesson, &names);
            lesson.bank.diagnoses.push(chain);
        }

        lesson.bank.variations = raw.variations;
        lesson.words = std::mem::take(&mut self.words);
        // The titles of the parts follow that of the bank.
        lesson.words.title = self.english.text.lines().find_map(|it| it.strip_prefix("# ")).unwrap_or_default().into();
        lesson
    }

    fn bank_template(&mut self, mut raw: RawQuiz, facts: &[String]) -> Option<(Template, Usage)> {
        let usage = raw.cluster.take().unwrap_or_default();
        let lines = std::mem::take(&mut raw.lines);
        if lines.is_empty() || usage.observed.is_none() {
            self.report(self.quiz, &raw.name, "no fork can check this question", "add `do` and `cluster.observed`");
        }
        if usage
            .lessons
            .values()
            .map(Text::get_ref)
            .chain([&usage.lesson])
            .any(|name| crate::course::library::entry(name).is_none())
        {
            self.report(self.quiz, &raw.name, "unknown lesson", "set `cluster.lesson` to a lesson of the course");
        }

        let stem = self.words.heading(&format!("quiz.{}", raw.name.get_ref()));
        let concerns_group = NAMING_VARIABLES.iter().any(|name| stem.contains(name))
            || !usage.groups.is_empty()
            || !usage.roles.is_empty();
        if concerns_group && (usage.groups.is_empty() || usage.roles.is_empty()) {
            let cure = "add `cluster.groups` and `cluster.roles`";
            self.report(self.quiz, &raw.name, "the question does not state to which groups it applies", cure);
        }

        raw.expects = Some(Spanned::new(raw.name.span(), OUTCOME.into()));
        for option in raw.options.iter_mut().filter(|option| option.value.is_none()) {
            option.holds =
                Some(Spanned::new(option.name.span(), format!("{OUTCOME} == \"{}\"", option.name.get_ref())));
        }
        // A precondition needs no text here, because another kind is selected when it fails.
        let when = raw.when.take().and_then(|when| self.expr(self.quiz, &when, facts));
        let mut template = Template { when, ..self.template(raw, "", facts, &SortedSet::new())? };

        let names = variable_names(&template, facts);
        for line in lines {
            self.bank_line(&line, names.clone());
            template.lines.push(line.into_inner());
        }

        let mut expr = |text: Option<Text>, names| self.expr(self.quiz, &text?, names);
        let usage = Usage {
            kind: template.name.clone(),
            former_names: usage.former_names,
            premise: Premise { groups: usage.groups, roles: usage.roles },
            lesson: usage.lesson,
            lessons: usage.lessons,
            priority: usage.priority,
            urgent: expr(usage.urgent, facts),
            shows: usage.shows,
            has_offsets: usage.offsets,
            has_nodes: usage.nodes,
            observed: expr(usage.observed, &names)?,
            live: expr(usage.live, &names),
            unchanged: expr(usage.unchanged, &names),
            repairs: usage.repair,
        };
        Some((template, usage))
    }

    fn bank_line(&mut self, line: &Text, mut names: Vec<String>) {
        let part = |text: &str| Spanned::new(line.span(), text.to_owned());
        let (prefix, rest) = expand::split(line.get_ref());
        if let Prefix::When(expr) | Prefix::For { list: expr, .. } = prefix {
            self.expr(self.quiz, &part(expr), &names);
        }
        if let Prefix::For { name, .. } = prefix {
            names.push(name.into());
        }
        self.line(self.quiz, &part(rest), &names, &SortedSet::new());
    }

    fn chain(&mut self, raw: RawChain, bank: &Lesson, facts: &[String]) -> Chain {
        let mut links = Vec::new();
        for kind in &raw.kinds {
            let Some(link) = self.chain_link(kind, &raw.only, bank, facts) else { continue };
            let then = raw
                .then
                .get(&link.kind)
                .map(|lines| crate::format::line::split(lines.get_ref()).map(String::from).collect());
            links.push(Link { then: then.unwrap_or_default(), ..link });
        }
        let scenario = Vec::from_iter(raw.scenario.trim().lines()).join(",");
        Chain { name: raw.name, scenario, open: raw.open, faults: raw.faults, links }
    }

    fn diagnosis_chain(&mut self, raw: RawDiagnosis, bank: &Lesson, facts: &[String]) -> DiagnosisChain {
        let steps = [
            (Step::Why, &raw.why),
            (Step::Follows, &raw.follows),
            (Step::Repair, &raw.repair),
            (Step::Price, &raw.price),
        ];
        let mut links = Vec::new();
        for (step, kinds) in steps {
            for kind in kinds {
                let Some(link) = self.chain_link(kind, &raw.only, bank, facts) else { continue };
                links.push((step, link));
            }
        }

        let when = raw.when.and_then(|when| self.expr(self.lesson, &when, facts));
        DiagnosisChain { problems: raw.problems, when, links }
    }

    fn chain_link(
        &mut self,
        kind: &Text,
        only: &SortedMap<String, Text>,
        bank: &Lesson,
        facts: &[String],
    ) -> Option<Link> {
        let Some(template) = bank.quiz(kind.get_ref()) else {
            self.report(self.lesson, kind, "unknown question", "use a name from quiz.toml");
            return None;
        };

        let names = variable_names(template, facts);
        let only = only.get(&template.name).and_then(|only| self.expr(self.lesson, only, &names));
        Some(Link { kind: template.name.clone(), only, then: Vec::new() })
    }
}

fn variable_names(template: &Template, facts: &[String]) -> Vec<String> {
    facts.iter().chain(template.draw.iter().chain(&template.lets).map(|(name, _)| name)).cloned().collect()
}
