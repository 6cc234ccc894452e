//! Selects the questions of a new interview, or of the practice of weak topics.

use std::collections::BTreeMap;

use lab_common::order::Order;
use lab_lessons::{
    Kind, Lesson, answers, cluster_quiz, course_entries,
    interview::{self, InterviewOptions, Round, Turn},
    lessons,
};

use super::{Interview, teaching_lesson};
use crate::state::{
    lab::{Ctx, Lab},
    saved::{Clock, InterviewAttempt, Readiness, SOLID, level_gap},
};

/// The selections that are tried, before an interview does without chains.
const CHAIN_ATTEMPTS: u64 = 8;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum InterviewKind {
    Untimed,
    /// An interview with a countdown.
    Timed,
    /// Enough marked questions to make each of the topics solid.
    Practice,
}

impl Lab {
    /// Selects the questions for `options`, with a new seed and the reviews that are due. The lessons of its topics, the
    /// bank and the model answers must be loaded.
    pub(crate) fn select_turns(&self, kind: InterviewKind, options: &InterviewOptions) -> Result<Vec<Turn>, String> {
        let ctx = self.ctx();
        let options = InterviewOptions { seed: ctx.random_seed(), due: self.due_reviews(), ..options.clone() };
        let turns = match kind {
            InterviewKind::Untimed | InterviewKind::Timed => interview_turns(&ctx, &options),
            InterviewKind::Practice => practice_turns(&ctx, &options),
        };

        if turns.is_empty() {
            return Err("These topics have no questions at this level. Select more topics.".into());
        }
        Ok(turns)
    }

    /// Starts an interview of `rounds`, which replaces the stored one.
    pub(crate) fn begin_interview(&self, kind: InterviewKind, options: &InterviewOptions, rounds: Vec<Turn>) {
        let ends_at_ms = self.ctx().unix_ms() + 60_000.0 * options.minutes as f64;
        let clock = (kind == InterviewKind::Timed).then_some(Clock::EndsAt(ends_at_ms));
        let attempt = InterviewAttempt { rounds, level: options.level.clone(), clock, ..InterviewAttempt::default() };
        self.start_interview(Interview { attempt, is_kept: true, ..Interview::default() });
    }

    /// Returns the urgency of each concept that is due for review.
    pub(in crate::state::lab) fn due_reviews(&self) -> BTreeMap<String, u32> {
        let ctx = self.ctx();
        ctx.saved().due(ctx.unix_ms())
    }
}

/// Selects an interview that leaves out the topics which went well, while others have not been asked.
fn interview_turns(ctx: &Ctx, options: &InterviewOptions) -> Vec<Turn> {
    let mut sources = lessons();
    sources.extend(lab_lessons::lesson(cluster_quiz::NAME));
    let waiting = Readiness::of(&ctx.saved()).waiting_topics(&options.modules);
    let modules = &options.modules - &waiting;

    // A chain is selected by the topic of its last question, and may lead there through other topics.
    let repeats = |turn: &Turn| {
        let Turn::Computed(round) = turn else { return false };
        let source = sources.iter().find(|lesson| lesson.name == round.first.lesson);
        let taught_in = source.and_then(|source| lab_lessons::entry(teaching_lesson(source, &round.first.quiz)));
        taught_in.is_some_and(|lesson| waiting.contains(lesson.module))
    };
    let select = |sources: &[Lesson], seed| {
        interview::select(
            sources,
            answers::all(),
            &InterviewOptions { modules: modules.clone(), seed, ..options.clone() },
        )
    };
    let mut attempts = (0..CHAIN_ATTEMPTS).map(|attempt| select(&sources, options.seed + attempt));
    let turns = attempts.find(|turns| !turns.iter().any(repeats)).unwrap_or_else(|| select(&lessons(), options.seed));

    // The remaining topics may have no questions at this level.
    if turns.is_empty() { interview::select(&sources, answers::all(), options) } else { turns }
}

/// Selects [`SOLID`] marked questions and an open one from each topic. Missed ideas come first, then the questions nearest
/// to the level, and among those the ones that the learner has not seen. A question that would not count comes last.
fn practice_turns(ctx: &Ctx, options: &InterviewOptions) -> Vec<Turn> {
    let saved = ctx.saved();
    let now_ms = ctx.unix_ms();
    let rank = |concept: &str, level: &str| {
        let latest = saved.latest(concept);
        (latest.is_none_or(|it| it.right), level_gap(level, &options.level), latest.is_some(), ctx.random_seed())
    };

    let mut turns = Vec::new();
    for module in &options.modules {
        let mut marked = Vec::new();
        let entries = course_entries().iter().filter(|entry| entry.module == module);
        for lesson in entries.filter_map(|entry| lab_lessons::lesson(entry.name).ok()) {
            for template in lesson.quizzes.iter().filter(|template| template.kind != Kind::Words) {
                let round = Box::new(Round::of(&lesson, template, lesson.seed));
                let mut own = saved.answers.iter().filter(|it| it.quiz == template.name && it.lesson == lesson.name);
                let is_retry = own.any(|it| it.is_fresh_mistake(now_ms));
                marked.push(((is_retry, rank(&template.concept, &template.level)), Turn::Computed(round)));
            }
        }
        marked.order_by_key(|(rank, _)| *rank);
        turns.extend(marked.into_iter().take(SOLID).map(|(_, turn)| turn));

        let open = answers::all().iter().filter(|it| it.module == *module).min_by_key(|it| rank(&it.id, &it.level));
        turns.extend(open.map(|model| Turn::Open { open: model.id.clone() }));
    }
    turns
}
