//! Questions that are computed: the world is forked, the thing is done in the fork, and the fork is asked for the answer.
//! Wrong options are what people with a known misconception would say about the same state.

use std::collections::BTreeSet;

use lab_core::{
    goal::{Evidence, Expr, Value},
    random,
    sim::World,
};
use thiserror::Error;

pub use crate::fork::Reveal;
use crate::{Kind, Lesson, Reply, Template, Variables, Words, fork::fork, model::AnsweredBy};

/// A question about one particular cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Question {
    pub name: String,
    pub concept: String,
    pub level: String,
    pub stem: String,
    pub kind: Kind,
    /// A command, and what it prints: the question is about that.
    pub output: Option<(String, String)>,
    /// Lines of a program that it is about.
    pub code: Option<String>,
    /// Where the answer is written, if no cluster computes it.
    pub source: Option<String>,
    pub options: Vec<Offer>,
    pub reveal: Reveal,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Offer {
    pub name: String,
    pub text: String,
    pub right: bool,
    /// Why it is right, or what is wrong with it.
    pub why: String,
    /// Whoever chooses it may believe this: an id of the catalogue, or a few words.
    pub because: String,
    /// What it comes to: a number that is typed, a node on the stage, or when it happened.
    pub number: Option<i64>,
}

/// Why there is no question.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Unasked {
    /// What it takes for granted is not so now. The lesson's words say when it can be asked.
    #[error("{0}")]
    NotNow(String),
    /// The copy of the cluster gives no clear answer. On a path that a lesson knows `check` reports it.
    #[error("{0}")]
    Unclear(String),
}

impl From<String> for Unasked {
    fn from(why: String) -> Self {
        Self::Unclear(why)
    }
}

/// Where the words stand that say when a question can be asked.
pub(crate) fn when_key(quiz: &str) -> String {
    format!("quiz.{quiz}.when")
}

/// What has to be so before this can be asked, if it is not.
pub fn not_now(lesson: &Lesson, template: &Template, facts: &Variables, before: &Evidence) -> Option<String> {
    let missing = template.when.as_ref().is_some_and(|when| !facts.holds(when, before));
    missing.then(|| facts.fill(lesson.words.heading(&when_key(&template.name))))
}

/// Asks a template about a world. `seed` draws what is left open, and the order of the options.
pub fn ask(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Result<Question, Unasked> {
    Ok(asked(lesson, template, facts, before, world, seed)?.0)
}

/// As [`ask`], with the values that the question was made of.
pub(crate) fn asked(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Result<(Question, Variables), Unasked> {
    if let Some(why) = not_now(lesson, template, facts, before) {
        return Err(Unasked::NotNow(why));
    }
    let mut rng = fastrand::Rng::with_seed(seed);
    let variables = drawn(template, facts, before, &mut rng)?;
    let (after, reveal) = match &template.lines[..] {
        [] => (before.clone(), Reveal::default()),
        lines => fork(lines, &variables, world)?,
    };
    let key = format!("quiz.{}", template.name);
    let mut offers = offers(lesson, template, &variables, before, &after)?;
    let mut texts = BTreeSet::new();
    offers.retain(|offer| texts.insert(offer.text.clone()));
    random::shuffle(&mut rng, &mut offers);
    if template.kind == Kind::Stage {
        offers.sort_by_key(|offer| offer.number);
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
        reveal,
    };
    question.is_clear()?;
    if question.kind == Kind::Order && question.is_right(&Reply::Options((0..question.options.len()).collect())) {
        // Nobody is right by leaving it as it was.
        question.options.rotate_left(1);
    }
    Ok((question, variables))
}

/// The values of a question: what it draws, and what it computes from that.
pub(crate) fn drawn(
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    rng: &mut fastrand::Rng,
) -> Result<Variables, Unasked> {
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

/// What there is to choose from, each judged by what came of it.
fn offers(
    lesson: &Lesson,
    template: &Template,
    variables: &Variables,
    before: &Evidence,
    after: &Evidence,
) -> Result<Vec<Offer>, Unasked> {
    let key = format!("quiz.{}", template.name);
    let value_of = |expr: &Expr, of: &Evidence| expr.eval(&variables.scope(of)).map_err(|error| error.to_string());
    let offer = |name: &str, value: Option<&Value>, right: bool, because: &str| {
        offer(lesson, &key, name, variables, value, right, because)
    };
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
        offers.push(offer("answer", Some(value), true, "")?);
    }
    if let Some(among) = &template.among {
        let Value::List(all) = value_of(among, before)? else {
            return Err("`among` is not a list".to_owned().into());
        };
        for value in all.iter().filter(|value| Some(*value) != right_value.as_ref()) {
            offers.push(offer("other", Some(value), false, "")?);
        }
    }
    for option in &template.options {
        if let Some(at) = &option.at {
            offers.push(offer(&option.name, Some(&value_of(at, after)?), true, &option.because)?);
            continue;
        }
        let (value, right) = match (&option.value, &option.holds) {
            (Some(value), _) => (Some(value_of(value, before)?), false),
            (None, Some(holds)) => (None, value_of(holds, after)?.is_true()),
            (None, None) => (None, false),
        };
        // A misconception that happens to give the right answer here is no wrong option here, nor is one whose reason is not
        // so here.
        let given = option.claims.as_ref().is_none_or(|claims| variables.holds(claims, before));
        if !given || value.is_some() && (value == right_value || value == Some(Value::None)) {
            continue;
        }
        offers.push(offer(&option.name, value.as_ref(), right, &option.because)?);
    }
    Ok(offers)
}

pub(crate) fn stem(words: &Words, key: &str) -> String {
    let heading = words.heading(key).to_string();
    [vec![heading], words.paragraphs(key).to_vec()].concat().join(" ").trim().to_string()
}

/// What an option says and why, from the item `- name: text | why`.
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
    because: &str,
) -> Result<Offer, String> {
    let (text, why) =
        label(&lesson.words, key, name).ok_or_else(|| format!("{key} has no text for option {name:?}"))?;
    let mut variables = variables.clone();
    if let Some(value) = value {
        variables.0.insert("value".into(), value.clone());
    }
    let (text, why) = (variables.fill(text), variables.fill(why));
    Ok(Offer { name: name.into(), text, right, why, because: because.into(), number: value.and_then(Value::as_int) })
}
