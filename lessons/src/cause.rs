//! After a right answer: with which event did it become true? The question's fork runs once more, and is asked for the answer
//! again and again, until it is the last one.

use std::mem::discriminant;

use lab_core::{
    goal::{Evidence, Value},
    random,
    sim::World,
    trace::{Event, EventKind},
};

use crate::{
    Kind, Lesson, Template, Variables,
    fork::{self, Look, Reveal},
    quiz::{self, Offer, Question},
};

/// So many events that did not decide it stand beside the one that did.
const OTHERS: usize = 3;

/// Asks it, of a question that [`quiz::ask`] has made of the same. None where nothing decided it but what was done at once, or where
/// too little happened to choose from.
pub fn cause(
    lesson: &Lesson,
    template: &Template,
    facts: &Variables,
    before: &Evidence,
    world: &World,
    seed: u64,
) -> Option<Question> {
    // Who leads, and how much is lost, is decided by an event. That nothing happens, or what one may rely on, is not.
    if template.lines.is_empty() || template.answer.is_none() || matches!(template.kind, Kind::Order | Kind::Words) {
        return None;
    }
    let mut rng = fastrand::Rng::with_seed(seed);
    let variables = quiz::drawn(template, facts, before, &mut rng).ok()?;
    let fork = Fork { template, variables: &variables, world };
    let (at, events) = fork.turning_point()?;
    let words = variables.fill(&quiz::stem(&lesson.words, &format!("quiz.{}", template.name)));
    let (decided, others) = candidates(events, at, &words)?;
    let names = world.view();
    let offer = |event: &Event, right: bool, why: &str| Offer {
        name: event.id.0.to_string(),
        // What happened, and not why: a reason would make the right one the longest.
        text: event.text(&names).split(": ").next().unwrap_or_default().to_owned(),
        right,
        why: why.into(),
        because: String::new(),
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
    /// When the answer became what it is in the end, as the number of events by then; and all events of the fork.
    fn turning_point(&self) -> Option<(usize, Vec<Event>)> {
        // How the answer stood each time somebody looked, and how much had happened.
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
        // The last look saw the end, so there was one after this.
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
        // What was done decided it at once: who knows the question knows that.
        None
    }

    fn run(&self, look: Look<'_>) -> Option<(World, Evidence)> {
        let (mut world, mut evidence) = fork::copy(self.world);
        let lines = &self.template.lines;
        fork::run(lines, self.variables, &mut world, &mut evidence, &mut Reveal::default(), Some(look)).ok()?;
        Some((world, evidence))
    }

    /// The answer, and which options hold.
    fn answer(&self, evidence: &Evidence) -> Vec<Value> {
        let scope = self.variables.scope(evidence);
        let holds = self.template.options.iter().filter_map(|option| option.holds.as_ref());
        self.template.answer.iter().chain(holds).map(|expr| expr.eval(&scope).unwrap_or(Value::None)).collect()
    }
}

/// The event that decided it, and some others of other kinds: those that happened next to it. `at` is how many events there were
/// then, and `words` are those of the question.
fn candidates(events: Vec<Event>, at: usize, words: &str) -> Option<(Event, Vec<Event>)> {
    // Those that say what became of the cluster, and not which message or which record of the metadata log did it.
    let is_told = |event: &Event| {
        let is_internal = event.kind.partition().is_some_and(|partition| partition.topic.starts_with("__"));
        !is_internal
            && !event.kind.is_background()
            && !matches!(event.kind, EventKind::Sent(_) | EventKind::MetadataAppended { .. })
    };
    let instant = events.get(at.checked_sub(1)?)?.at;
    let newest = |is_it: &dyn Fn(&Event) -> bool| events.iter().take(at).rposition(is_it);
    let weighs = |event: &Event| event.at == instant && event.kind.is_interesting();
    // A controller changes many partitions at once: the one that was asked about is meant.
    let is_asked =
        |event: &Event| event.kind.partition().is_some_and(|partition| words.contains(&partition.to_string()));
    // Where only a record came or went, what decided it is a rule, and no event.
    let place = newest(&|event| weighs(event) && is_asked(event)).or_else(|| newest(&weighs))?;
    let decided = events[place].clone();
    let mut others: Vec<Event> = Vec::new();
    let mut near: Vec<usize> = (0..events.len()).filter(|i| *i != place && is_told(&events[*i])).collect();
    near.sort_by_key(|i| i.abs_diff(place));
    for i in near {
        let event = &events[i];
        let is_new = |other: &Event| discriminant(&other.kind) != discriminant(&event.kind);
        // What happened at the same instant decided it as well.
        if event.at != decided.at && is_new(&decided) && others.iter().all(is_new) {
            others.push(event.clone());
        }
        if others.len() == OTHERS {
            break;
        }
    }
    (others.len() >= 2).then_some((decided, others))
}

#[cfg(test)]
mod tests {
    use lab_core::sim::World;

    use super::*;
    use crate::{
        interview::{Round, prepare},
        lesson,
    };

    /// Of the first questions of a lesson, as far as they have one, in the cluster that it begins with.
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
        // That nothing acknowledged is lost has no moment at which it became true.
        assert!(causes.iter().all(|(name, _)| name != "acked"), "{causes:?}");
        let (_, leads) = causes.iter().find(|(name, _)| name == "next-leader").expect("an election");
        let right = leads.options.iter().find(|option| option.right).expect("one is right");
        assert!(right.text.contains("leader of orders-0"), "{}", right.text);
    }
}
