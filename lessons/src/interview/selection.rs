//! Selects an interview's questions, so that each module's share follows the weights of its questions in `asked.md`.

use std::cmp::Reverse;

use fastrand::Rng;
use lab_common::{random, sorted::SortedMap};

use super::{InterviewOptions, Round, Turn};
use crate::{
    format::model::{Lesson, Template},
    interview::answers::Answer,
    questions::cluster_quiz,
};

/// A question that could be selected for a practice interview. `Open` is an open-ended question from `asked.md`, with
/// its model answer. `Computed` is a lesson's quiz question.
#[derive(Clone, Copy)]
enum Candidate<'a> {
    Open(&'a Answer),
    Computed(&'a Lesson, &'a Template),
}

impl<'a> Candidate<'a> {
    fn module(self) -> &'a str {
        match self {
            Self::Open(answer) => &answer.module,
            Self::Computed(lesson, _) => &lesson.module,
        }
    }

    fn level(self) -> &'a str {
        match self {
            Self::Open(answer) => &answer.level,
            Self::Computed(_, template) => &template.level,
        }
    }

    /// Returns the question's subject, which is its key in the review schedule (`InterviewOptions::due`). This is an
    /// open-ended question's ID, or a quiz question's `concept`.
    fn concept(self) -> &'a str {
        match self {
            Self::Open(answer) => &answer.id,
            Self::Computed(_, template) => &template.concept,
        }
    }

    fn is_open(self) -> bool {
        matches!(self, Self::Open(_))
    }

    /// Returns how likely this question is to be picked for a practice interview, as a relative weight. It is the
    /// highest weight among the model `answers` on the same subject, or 1 if there are none. Those weights reflect how
    /// common a question is in job interviews.
    fn weight(self, answers: &[Answer]) -> u32 {
        let related = answers.iter().filter(|answer| self.overlaps(Candidate::Open(answer)));
        related.map(|answer| answer.weight).max().unwrap_or(1)
    }

    /// Whether this question and `other` are about the same subject, so that the answer to one would give away the
    /// answer to the other.
    fn overlaps(self, other: Candidate<'_>) -> bool {
        match (self, other) {
            (Self::Open(answer), Candidate::Computed(_, template)) => relates(template, answer),
            (Self::Computed(_, template), Candidate::Open(answer)) => relates(template, answer),
            _ => self.concept() == other.concept(),
        }
    }

    fn turn(self, rng: &mut Rng) -> Turn {
        match self {
            Self::Open(answer) => Turn::Open { open: answer.id.clone() },
            // Small seeds are easy to quote.
            Self::Computed(lesson, template) => {
                Turn::Computed(Box::new(Round::of(lesson, template, 1 + random::index(rng, 10_000) as u64)))
            }
        }
    }
}

fn relates(template: &Template, answer: &Answer) -> bool {
    template.covers.contains(&answer.id) || template.touches.contains(&answer.id)
}

/// Returns the number of questions in a practice interview that lasts `minutes` minutes.
pub fn question_count(minutes: usize) -> usize {
    minutes * 2 / 3
}

/// Selects and orders the questions of a practice interview according to `options`, without repeats. Open-ended questions
/// from `answers` alternate with quiz questions from `lessons` where possible. In the first half, subjects due for
/// review get priority.
///
/// If `lessons` contains the templates of [`cluster_quiz`], sequences of questions about one cluster are inserted at even
/// intervals.
pub fn select(lessons: &[Lesson], answers: &[Answer], options: &InterviewOptions) -> Vec<Turn> {
    let mut rng = Rng::with_seed(options.seed);
    let bank = lessons.iter().find(|lesson| lesson.name == cluster_quiz::NAME);
    let chains = bank.map(|bank| cluster_quiz::chain::select(bank, answers, options, &mut rng)).unwrap_or_default();

    let mut pool = pool(lessons, answers, options, &mut rng);
    let mut count = question_count(options.minutes);
    for turn in chains.iter().flatten() {
        let concept = match turn {
            Turn::Open { open } => open,
            Turn::Computed(round) => &round.first.concept,
        };
        pool.retain(|candidate| candidate.concept() != concept);
        count -= 1;
    }

    let mut turns = select_single(pool, count, answers, options, &mut rng);
    let gap = turns.len() / chains.len().max(1);
    for (index, chain) in chains.into_iter().enumerate().rev() {
        chain.into_iter().rev().for_each(|turn| turns.insert(index * gap, turn));
    }
    turns
}

/// Selects up to `count` independent questions from `pool`.
fn select_single(
    mut pool: Vec<Candidate<'_>>,
    count: usize,
    answers: &[Answer],
    options: &InterviewOptions,
    rng: &mut Rng,
) -> Vec<Turn> {
    let mut quotas = quotas(&pool, answers, count, rng);
    let mut selected: Vec<Candidate<'_>> = Vec::new();
    while selected.len() < count {
        let (wants_open, may_review) = (selected.last().is_none_or(|last| !last.is_open()), 2 * selected.len() < count);
        let rank = |candidate: Candidate<'_>| {
            let is_new = !selected.iter().any(|other| candidate.overlaps(*other));
            let urgency = options.due.get(candidate.concept()).filter(|_| may_review);
            (
                candidate.level() == options.level,
                is_new,
                urgency,
                quotas[candidate.module()],
                candidate.is_open() == wants_open,
            )
        };
        let Some(best) = (0..pool.len()).min_by_key(|&index| Reverse(rank(pool[index]))) else { break };
        let candidate = pool.remove(best);
        quotas.entry(candidate.module()).and_modify(|quota| *quota -= ONE_QUESTION);
        selected.push(candidate);
    }
    selected.into_iter().map(|candidate| candidate.turn(rng)).collect()
}

/// Returns the questions from which a practice interview is drawn: those in `lessons` and `answers` that match the
/// level and course modules in `options`. The order is random, but questions on subjects that are common in job interviews
/// tend to come first.
fn pool<'a>(
    lessons: &'a [Lesson],
    answers: &'a [Answer],
    options: &InterviewOptions,
    rng: &mut Rng,
) -> Vec<Candidate<'a>> {
    let computed =
        lessons.iter().flat_map(|lesson| lesson.quizzes.iter().map(move |quiz| Candidate::Computed(lesson, quiz)));
    let mut pool: Vec<_> = answers.iter().map(Candidate::Open).chain(computed).collect();
    pool.retain(|candidate| options.modules.contains(candidate.module()));

    // One or two modules may have too few questions of a level, so the next level completes the interview.
    let is_short = pool.iter().filter(|it| it.level() == options.level).count() < 2 * question_count(options.minutes);
    let is_adjacent = |level: &str| level == "I" || options.level == "I";
    pool.retain(|it| it.level() == options.level || is_short && is_adjacent(it.level()));

    pool.sort_by_cached_key(|candidate| rng.u32(..1_000_000) / candidate.weight(answers));
    pool
}

/// One question, expressed in thousandths. That is the unit for dividing a practice interview's questions among the
/// course modules.
const ONE_QUESTION: i64 = 1000;

/// Divides the `count` questions of a practice interview among the course modules in `pool`, in proportion to the
/// weights of each module's `answers`. Returns each module's share, in thousandths of a question. Each share gets a
/// random bonus of less than one question, so that small modules are sometimes picked too.
fn quotas<'a>(pool: &[Candidate<'a>], answers: &[Answer], count: usize, rng: &mut Rng) -> SortedMap<&'a str, i64> {
    let weight = |module: &str| {
        let weights = answers.iter().filter(|answer| answer.module == module).map(|answer| answer.weight);
        i64::from(weights.sum::<u32>().max(1))
    };
    let weights: SortedMap<&str, i64> = pool.iter().map(|it| (it.module(), weight(it.module()))).collect();
    let (total, all) = (weights.values().sum::<i64>(), count as i64 * ONE_QUESTION);
    weights.into_iter().map(|(module, weight)| (module, all * weight / total + rng.i64(0..ONE_QUESTION))).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::{
        course::{catalog::course_entries, library::lessons},
        interview::{answers, modules},
    };

    fn module(turn: &Turn) -> &'static str {
        match turn {
            Turn::Open { open } => &answers::get(open).expect("an answer").module,
            Turn::Computed(round) => {
                course_entries().iter().find(|it| it.name == round.first.lesson).expect("a lesson").module
            }
        }
    }

    fn options(seed: u64) -> InterviewOptions {
        let modules = modules().into_iter().map(String::from).collect();
        InterviewOptions { level: "I".into(), modules, minutes: 12, seed, ..InterviewOptions::default() }
    }

    #[test]
    fn formats_are_mixed_and_modules_follow_their_weights() {
        let (lessons, answers) = (lessons(), answers::all());
        let mut counts = SortedMap::<&str, u32>::new();
        for seed in 0..100 {
            let turns = select(&lessons, answers, &options(seed));
            let open = turns.iter().filter(|turn| matches!(turn, Turn::Open { .. })).count();
            assert!(turns.len() == 8 && (3..=5).contains(&open), "seed {seed}: {turns:?}");
            turns.iter().for_each(|turn| *counts.entry(module(turn)).or_default() += 1);
        }
        let total: u32 = answers.iter().map(|answer| answer.weight).sum();
        for module in modules() {
            let weight: u32 = answers.iter().filter(|it| it.module == module).map(|it| it.weight).sum();
            let count = counts.get(module).copied().unwrap_or_default();
            assert!(count.abs_diff(800 * weight / total) <= 20, "{module}: {counts:?}");
        }
    }

    #[test]
    fn a_missed_open_question_is_asked_first() {
        let due = BTreeMap::from([("Q047".to_owned(), 200)]);
        let turns = select(&lessons(), answers::all(), &InterviewOptions { due, ..options(1) });
        assert_eq!(turns[0], Turn::Open { open: "Q047".into() });
    }
}
