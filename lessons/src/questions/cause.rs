//! The follow-up question after a correct answer: which event decided the outcome? Finds that event by rerunning the
//! question's fork and re-evaluating the answer until it reaches its final value.

use std::mem::discriminant;

use lab_common::{order::Order as _, random};
use lab_runtime::trace::{Event, EventKind};
use lab_sim::{
    goal::{Evidence, Value},
    sim::World,
};

use crate::{
    format::{
        fill::Variables,
        model::{Lesson, Template},
    },
    questions::{
        quiz,
        quiz::{AnswerOption, Question},
        reply::Kind,
    },
    run::{
        fork,
        fork::{Observer, Reveal},
    },
};

/// The maximum number of wrong options in the follow-up question "Which event decided the outcome?".
const MAX_DISTRACTORS: usize = 3;

/// Builds the multiple-choice follow-up to a quiz question: "Which event decided the outcome?" Takes the same arguments
/// as [`quiz::ask`].
///
/// Returns `None` if no single event decided it, or if too few other events could serve as wrong options.
pub fn cause(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Option<Question> {
    // An event decides outcomes such as the next leader or the number of lost records, but not a guarantee or the
    // absence of a change.
    if template.lines.is_empty() || template.answer.is_none() || matches!(template.kind, Kind::Order | Kind::Words) {
        return None;
    }
    let mut rng = fastrand::Rng::with_seed(seed);
    let variables = quiz::generate_variables(template, facts, before, &mut rng).ok()?;
    let fork = Fork { template, variables: &variables, world };
    let (at, events) = fork.turning_point()?;
    let words = variables.fill(&quiz::stem(&lesson.words, &template.key()));
    let (decided, others) = candidates(events, at, &words)?;
    let names = world.view();
    let offer = |event: &Event, right: bool, why: &str| AnswerOption {
        name: event.id.0.to_string(),
        // Drop the event's reason, which would make the correct option the longest.
        text: event.text(&names).split(": ").next().unwrap_or_default().to_owned(),
        right,
        why: why.into(),
        number: Some(event.at.0 as i64),
    };
    let mut options = vec![offer(&decided, true, "This event decided the outcome.")];
    options.extend(others.iter().map(|event| {
        let is_early = event.at < decided.at;
        let why = if is_early {
            "This happened earlier, while the outcome was still open."
        } else {
            "This happened after the outcome was decided."
        };
        offer(event, false, why)
    }));
    random::shuffle(&mut rng, &mut options);
    Some(Question {
        name: template.name.clone(),
        concept: lesson.words.title.clone(),
        level: template.level.clone(),
        stem: "Which event decided the outcome?".into(),
        options,
        ..Question::default()
    })
}

struct Fork<'a> {
    template: &'a Template,
    variables: &'a Variables,
    world: &'a World,
}

impl Fork<'_> {
    /// Replays a quiz question on a copy of the simulation to find the event that decides its answer. Returns the
    /// number of events after which the answer is final, and all the events.
    ///
    /// Returns `None` if the replay fails, the answer never changes, or one of the question's own actions decides it
    /// directly.
    fn turning_point(&self) -> Option<(usize, Vec<Event>)> {
        // The answer and the event count at each observation.
        let mut seen = Vec::new();
        let (world, evidence) =
            self.run(&mut |world, evidence| seen.push((self.answer(evidence), world.events().len())))?;
        let answer = self.answer(&evidence);
        let other = seen.iter().rposition(|(then, _)| *then != answer)?;
        let (mut i, mut copy) = (0, None);
        self.run(&mut |world, evidence| {
            if i == other {
                copy = Some((world.clone(), evidence.clone()));
            }
            i += 1;
        })?;
        let (mut near, mut evidence) = copy?;
        // The last observation saw the final answer, so `other` has a successor.
        let next = seen[other + 1].1;
        let begin = self.world.events().len();
        while near.events().len() < next && near.step() {
            if near.events().len() as u64 == evidence.seen() {
                continue;
            }
            fork::observe(&near, &mut evidence);
            if self.answer(&evidence) == answer {
                return Some((near.events().len() - begin, world.events_since(begin).cloned().collect()));
            }
        }
        // An action decided the outcome immediately, so the question itself gives the cause away.
        None
    }

    fn run(&self, look: Observer<'_>) -> Option<(World, Evidence)> {
        let (mut world, mut evidence) = fork::copy(self.world);
        let lines = &self.template.lines;
        fork::run(lines, self.variables, &mut world, &mut evidence, &mut Reveal::default(), Some(look)).ok()?;
        Some((world, evidence))
    }

    /// Computes the quiz question's correct answer from the observations in `evidence`. Returns the value of its
    /// `answer` expression, if any, followed by whether each option's `holds` condition is true. An expression that
    /// fails gives `Value::None`.
    fn answer(&self, evidence: &Evidence) -> Vec<Value> {
        let scope = self.variables.scope(evidence);
        let holds = self.template.options.iter().filter_map(|option| option.holds.as_ref());
        self.template.answer.iter().chain(holds).map(|expr| expr.eval(&scope).unwrap_or(Value::None)).collect()
    }
}

/// Picks the options for the follow-up question "Which event decided the outcome?": the deciding event, and nearby
/// events of other kinds as wrong options. Returns `None` without a deciding event and two wrong options.
///
/// The original question's answer was final after `at` events. Events on a partition that its text (`words`) names are
/// preferred.
fn candidates(events: Vec<Event>, at: usize, words: &str) -> Option<(Event, Vec<Event>)> {
    // Offer cluster state changes, not the messages or metadata records that caused them.
    let is_reported = |event: &Event| {
        let is_internal = event.kind.partition().is_some_and(|partition| partition.topic.starts_with("__"));
        !is_internal
            && !event.kind.is_background()
            && !matches!(event.kind, EventKind::Sent(_) | EventKind::MetadataAppended { .. })
    };
    let instant = events.get(at.checked_sub(1)?)?.at;
    let newest = |is_it: &dyn Fn(&Event) -> bool| events.iter().take(at).rposition(is_it);
    let weighs = |event: &Event| event.at == instant && event.kind.is_interesting();
    // A controller changes many partitions at once, so prefer the partition that the question names.
    let is_requested =
        |event: &Event| event.kind.partition().is_some_and(|partition| words.contains(&partition.to_string()));
    // If only a record was added or removed, a rule decided the outcome and there is no event to offer.
    let place = newest(&|event| weighs(event) && is_requested(event)).or_else(|| newest(&weighs))?;
    let decided = events[place].clone();
    let mut others: Vec<Event> = Vec::new();
    let mut near: Vec<usize> = (0..events.len()).filter(|i| *i != place && is_reported(&events[*i])).collect();
    near.order_by_key(|i| i.abs_diff(place));
    for i in near {
        let event = &events[i];
        let is_new = |other: &Event| discriminant(&other.kind) != discriminant(&event.kind);
        // Events at the same instant also decided the outcome, so they cannot be distractors.
        if event.at != decided.at && is_new(&decided) && others.iter().all(is_new) {
            others.push(event.clone());
        }
        if others.len() == MAX_DISTRACTORS {
            break;
        }
    }
    (others.len() >= 2).then_some((decided, others))
}

#[cfg(test)]
mod tests {
    use lab_sim::sim::World;

    use super::*;
    use crate::{
        course::library::lesson,
        interview::{Round, prepare},
    };

    /// Returns (quiz question name, follow-up) for the lesson's first three quiz questions. The follow-up asks which
    /// event decided the outcome. Questions without such a follow-up are omitted.
    fn causes(lesson: &Lesson) -> Vec<(String, Question)> {
        let cause_of = |template: &Template| {
            let (session, progress) = prepare(lesson, &Round::of(lesson, template, 5).first).expect("a cluster");
            let world = World::from_session(&session).expect("its cluster");
            let facts = progress.variables(lesson);
            let question = cause(lesson, template, &facts, &progress.evidence, &world, 5)?;
            Some((template.name.clone(), question))
        };
        lesson.quizzes.iter().take(3).filter_map(cause_of).collect()
    }

    #[test]
    fn one_event_decided_it_and_it_is_what_happened_last() {
        let causes = causes(&lesson("kill-the-leader").expect("a lesson"));
        for (name, question) in &causes {
            let right: Vec<_> = question.options.iter().filter(|option| option.right).collect();
            assert!(right.len() == 1 && question.options.len() >= 3, "{name}: {question:?}");
        }
        // No single event makes "no acknowledged record is lost" true.
        assert!(causes.iter().all(|(name, _)| name != "acked"), "{causes:?}");
        let (_, leads) = causes.iter().find(|(name, _)| name == "next-leader").expect("an election");
        let right = leads.options.iter().find(|option| option.right).expect("one is right");
        assert!(right.text.contains("leader of orders-0"), "{}", right.text);
    }
}
