//! Computed questions: the world is forked, the question's actions run in the fork, and the answer is evaluated there.
//! The wrong options are the answers that known misconceptions give for the same state.

use lab_common::{order::Order as _, random, sorted::SortedSet};
use lab_sim::{
    goal::{Evidence, Expr, Value},
    sim::World,
};
use thiserror::Error;

pub use crate::run::fork::Reveal;
use crate::{
    format::{
        fill::Variables,
        markdown,
        model::{AnsweredBy, Lesson, Template},
        words::Words,
    },
    questions::reply::{Kind, Reply},
    run::fork::fork,
};

/// A quiz question that is ready to show, with its text, options and answer computed for one particular simulated
/// cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Question {
    pub name: String,
    pub concept: String,
    pub level: String,
    pub stem: String,
    pub kind: Kind,
    /// A Kafka tool's command line and its output, if the question asks the learner to read that output.
    pub output: Option<(String, String)>,
    /// A code snippet that the question is about.
    pub code: Option<String>,
    /// A citation that supports the answer, such as a section of Kafka's documentation. `None` if the simulator
    /// computed the answer.
    pub source: Option<String>,
    pub options: Vec<AnswerOption>,
    pub reveal: Reveal,
    /// The sentences that support the answer, of which the simulation confirmed each. The first link in a sentence
    /// names the part of the scene that shows it.
    pub evidence: Vec<String>,
}

impl Question {
    /// Splits the stem into its context, and the sentence that asks.
    pub fn split_stem(&self) -> (String, &str) {
        let stem = self.stem.as_str();
        let end = stem.rfind('?').map_or(stem.len(), |mark| mark + 1);
        let is_outside_code = |at: &usize| stem[..*at].matches('`').count().is_multiple_of(2);
        let ends = stem[..end].rmatch_indices(". ").map(|(at, _)| at + 2).find(is_outside_code);
        let start = ends.max(stem[..end].rfind('\n').map(|at| at + 1)).unwrap_or(0);
        (format!("{}{}", &stem[..start], stem[end..].trim_start()).trim().into(), &stem[start..end])
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct AnswerOption {
    pub name: String,
    pub text: String,
    pub right: bool,
    /// The explanation of why the option is right or wrong.
    pub why: String,
    /// The numeric value of this answer option, if it has one. Its meaning depends on the answer format: a number to
    /// type, the ID of a node to select, or an event's time in an ordering question.
    pub number: Option<i64>,
}

/// The reason that a question cannot be asked.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum QuestionError {
    /// The question's precondition does not hold now. The message comes from the lesson's text and says when the
    /// question can be asked.
    #[error("{0}")]
    NotNow(String),
    /// The question could not be built with one unambiguous answer, for example because its script failed or no option
    /// is correct. The string gives the reason. `lesson check` reports this as a problem in the lesson.
    #[error("{0}")]
    Unclear(String),
}

impl From<String> for QuestionError {
    fn from(why: String) -> Self {
        Self::Unclear(why)
    }
}

/// Returns the key of the section in the lesson's text file (`en.md`) that tells the learner when a quiz question can
/// be asked. `quiz` is the question's name.
pub(crate) fn when_key(quiz: &str) -> String {
    format!("quiz.{quiz}.when")
}

pub(crate) fn evidence_key(quiz: &str) -> String {
    format!("quiz.{quiz}.evidence")
}

/// Returns the sentence of each evidence expression that is neither `false` nor `none` in `after`. The sentence can
/// use the expression's result as `{value}`.
fn evidence(lesson: &Lesson, template: &Template, variables: &Variables, after: &Evidence) -> Vec<String> {
    let sentence = |(expr, text): (&Expr, &String)| {
        let value = expr.eval(&variables.scope(after)).ok().filter(|value| *value != Value::Bool(false))?;
        let mut variables = variables.clone();
        variables.0.insert("value".into(), Some(value).filter(|value| !value.is_none())?);
        variables.knows(text).then(|| variables.fill(text))
    };
    template.evidence.iter().zip(lesson.words.items(&evidence_key(&template.name))).filter_map(sentence).collect()
}

/// Checks the precondition of the quiz question `template`. Returns `None` if the question can be asked now, and
/// otherwise a message that tells the learner when it can be.
///
/// `facts` holds the lesson's variables, and `before` holds the observations of the cluster so far.
pub fn not_now(lesson: &Lesson, template: &Template, facts: &Variables, before: &Evidence) -> Option<String> {
    let missing = template.when.as_ref().is_some_and(|when| !facts.holds(when, before));
    missing.then(|| facts.fill(lesson.words.heading(&when_key(&template.name))))
}

/// Generates a quiz question from `template`. The answer is computed by running the template's commands, such as
/// killing a broker, on a copy of the simulated cluster `world`.
///
/// `facts` holds the lesson's variables, and `before` is the cluster history observed so far. `seed` determines the
/// question's random variables and the order of its options.
pub fn ask(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Result<Question, QuestionError> {
    Ok(ask_with_variables(lesson, template, facts, before, world, seed)?.0)
}

/// Generates a question like [`ask`], and also returns the values of the variables that its text and answer were
/// computed from.
pub(crate) fn ask_with_variables(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Result<(Question, Variables), QuestionError> {
    if let Some(why) = not_now(lesson, template, facts, before) {
        return Err(QuestionError::NotNow(why));
    }
    let mut rng = fastrand::Rng::with_seed(seed);
    let variables = generate_variables(template, facts, before, &mut rng)?;
    let (after, reveal) = match &template.lines[..] {
        [] => (before.clone(), Reveal::default()),
        lines => fork(lines, &variables, world)?,
    };
    let question = compose(lesson, template, &variables, before, &after, &mut rng)?;
    Ok((Question { reveal, ..question }, variables))
}

/// Builds a question's text and options from the observations `before` and `after` its commands. Its `reveal` is empty.
pub(crate) fn compose(
    lesson: &Lesson,
    template: &Template,
    variables: &Variables,
    before: &Evidence,
    after: &Evidence,
    rng: &mut fastrand::Rng,
) -> Result<Question, QuestionError> {
    let key = template.key();
    let mut offers = offers(lesson, template, variables, before, after)?;
    let mut texts = SortedSet::new();
    offers.retain(|offer| texts.insert(offer.text.clone()));
    random::shuffle(rng, &mut offers);
    if template.kind == Kind::Stage {
        offers.order_by_key(|offer| offer.number);
    }
    let mut question = Question {
        name: template.name.clone(),
        concept: template.concept.clone(),
        level: template.level.clone(),
        stem: variables.fill(&stem(&lesson.words, &key)),
        kind: template.kind,
        output: template.output.as_ref().map(|command| (command.line.clone(), command.run(after.view()))),
        code: template.code.clone(),
        source: match &template.answered_by {
            AnsweredBy::Kafka(_) => None,
            AnsweredBy::Source(text) => Some(text.clone()),
        },
        options: offers,
        reveal: Reveal::default(),
        evidence: evidence(lesson, template, variables, after),
    };
    question.is_clear()?;
    if question.kind == Kind::Order && question.is_right(&Reply::Options((0..question.options.len()).collect())) {
        // The initial order must not be the correct one.
        question.options.rotate_left(1);
    }
    Ok(question)
}

/// Returns the lesson's variables (`facts`) plus those that the quiz question defines. Each `draw` variable is picked
/// at random from its list, and then the `let` variables are computed.
///
/// Expressions are evaluated on the cluster observations in `before`. Fails if an expression fails or a list is empty.
pub(crate) fn generate_variables(
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    rng: &mut fastrand::Rng,
) -> Result<Variables, QuestionError> {
    let mut variables = facts.clone();
    for (name, list) in &template.draw {
        let list = list.eval(&variables.scope(before)).map_err(|error| error.to_string())?;
        let Value::List(items) = list else { return Err(format!("`draw.{name}` is not a list").into()) };
        if items.is_empty() {
            return Err(format!("`draw.{name}` is an empty list").into());
        }
        let drawn = items[random::index(rng, items.len())].clone();
        variables.0.insert(name.clone(), drawn);
    }
    variables.define(&template.lets, before).map_err(|error| error.to_string())?;
    Ok(variables)
}

/// Returns a quiz question's answer options, each marked right or wrong. `before` and `after` describe the cluster
/// before and after the question's commands, such as killing a broker.
fn offers(
    lesson: &Lesson,
    template: &Template,
    variables: &Variables,
    before: &Evidence,
    after: &Evidence,
) -> Result<Vec<AnswerOption>, QuestionError> {
    let key = template.key();
    let value_of = |expr: &Expr, of: &Evidence| expr.eval(&variables.scope(of)).map_err(|error| error.to_string());
    let offer = |name: &str, value: Option<&Value>, right: bool| offer(lesson, &key, name, variables, value, right);
    let right_value = template.answer.as_ref().map(|answer| value_of(answer, after)).transpose()?;
    if right_value == Some(Value::None) {
        return Err("`answer` has no value".to_owned().into());
    }
    if let (Some(computed), Some(expects)) = (&right_value, &template.expects)
        && let expected = value_of(expects, before)?
        && expected != *computed
    {
        return Err(format!("the answer is {computed}, but `expects` is {expected}").into());
    }
    let mut offers = Vec::new();
    if let Some(value) = &right_value {
        offers.push(offer("answer", Some(value), true)?);
    }
    if let Some(among) = &template.among {
        let Value::List(all) = value_of(among, before)? else {
            return Err("`among` is not a list".to_owned().into());
        };
        for value in all.iter().filter(|value| Some(*value) != right_value.as_ref()) {
            offers.push(offer("other", Some(value), false)?);
        }
    }
    for option in &template.options {
        if let Some(at) = &option.at {
            offers.push(offer(&option.name, Some(&value_of(at, after)?), true)?);
            continue;
        }
        let (value, right) = match (&option.value, &option.holds) {
            (Some(value), _) => (Some(value_of(value, before)?), false),
            (None, Some(holds)) => (None, value_of(holds, after)?.is_true()),
            (None, None) => (None, false),
        };
        // Omit an option whose claim is false here, and a misconception that happens to give the right answer.
        let given = option.claims.as_ref().is_none_or(|claims| variables.holds(claims, before));
        if !given || value.is_some() && (value == right_value || value == Some(Value::None)) {
            continue;
        }
        offers.push(offer(&option.name, value.as_ref(), right)?);
    }
    Ok(offers)
}

pub(crate) fn stem(words: &Words, key: &str) -> String {
    let heading = words.heading(key).to_string();
    markdown::join(&[vec![heading], words.paragraphs(key).to_vec()].concat())
}

/// Returns (text, explanation) for the answer option `name`, from the item `- name: text | why` in section `key` of the
/// lesson's text.
pub(crate) fn label<'a>(words: &'a Words, key: &str, name: &str) -> Option<(&'a str, &'a str)> {
    let item = words.items(key).iter().find_map(|item| {
        let (label, rest) = item.split_once(':')?;
        (label.trim() == name).then_some(rest)
    })?;
    let (text, why) = item.split_once('|')?;
    Some((text.trim(), why.trim()))
}

fn offer(
    lesson: &Lesson,
    key: &str,
    name: &str,
    variables: &Variables,
    value: Option<&Value>,
    right: bool,
) -> Result<AnswerOption, String> {
    let (text, why) =
        label(&lesson.words, key, name).ok_or_else(|| format!("{key} has no text for option {name:?}"))?;
    let mut variables = variables.clone();
    if let Some(value) = value {
        variables.0.insert("value".into(), value.clone());
    }
    let (text, why) = (variables.fill(text), variables.fill(why));
    Ok(AnswerOption { name: name.into(), text, right, why, number: value.and_then(Value::as_int) })
}
