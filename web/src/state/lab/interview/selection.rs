//! Downloads and selects the questions of a new interview, or of the practice of weak topics.

use lab_common::order::Order;
use lab_lessons::{
    Kind, answers, cluster_quiz, course_entries,
    interview::{self, InterviewOptions, Round, Turn},
    lessons,
};
use wasm_bindgen_futures::spawn_local;
use yew::Callback;

use super::Interview;
use crate::{
    base::luck,
    state::{
        lab::Lab,
        library::{self, Loading},
        saved::{Clock, InterviewAttempt, SOLID, SavedProgress, level_gap},
    },
};

/// The page is drawn again after this many downloads.
const FILES_PER_UPDATE: usize = 8;

type Select = fn(&InterviewOptions) -> Vec<Turn>;

impl Lab {
    /// Downloads the questions of the topics in `options`, and then starts an interview, with a countdown if `has_clock`.
    pub(crate) fn begin_interview(&self, options: InterviewOptions, has_clock: bool, report: Callback<Loading>) {
        self.begin(options, interview_turns, has_clock, report);
    }

    /// Like [`Self::begin_interview`], with enough marked questions to make each of the topics solid.
    pub(crate) fn begin_practice(&self, options: InterviewOptions, report: Callback<Loading>) {
        self.begin(options, practice_turns, false, report);
    }

    fn begin(&self, options: InterviewOptions, select: Select, has_clock: bool, report: Callback<Loading>) {
        let lab = self.clone();
        let options =
            InterviewOptions { seed: luck::seed(), due: SavedProgress::load().due(js_sys::Date::now()), ..options };
        report.emit(Loading::Files { done: 0, of: 1 });
        spawn_local(async move {
            let rounds = match download(&options, select, &report).await {
                Ok(rounds) => rounds,
                Err(why) => return report.emit(Loading::Failed(why)),
            };

            let clock = has_clock.then(|| Clock::EndsAt(js_sys::Date::now() + 60_000.0 * options.minutes as f64));
            let attempt = InterviewAttempt { rounds, level: options.level, clock, ..InterviewAttempt::default() };
            lab.start_interview(Interview { attempt, is_kept: true, ..Interview::default() });
        });
    }
}

async fn download(options: &InterviewOptions, select: Select, report: &Callback<Loading>) -> Result<Vec<Turn>, String> {
    let on_progress = |done: usize, of| {
        if done.is_multiple_of(FILES_PER_UPDATE) {
            report.emit(Loading::Files { done, of });
        }
    };
    let mut names = vec![cluster_quiz::NAME, library::ANSWERS];
    names.extend(course_entries().iter().filter(|it| options.modules.contains(it.module)).map(|it| it.name));
    library::fetch_all(names, &on_progress).await?;

    let turns = select(options);
    if turns.is_empty() {
        return Err("These topics have no questions at this level. Select more topics.".into());
    }

    // An open question may show the cluster of another topic's lesson.
    library::fetch_all(library::lessons_of(&turns).iter().map(String::as_str).collect(), &|_, _| ()).await?;
    Ok(turns)
}

fn interview_turns(options: &InterviewOptions) -> Vec<Turn> {
    let mut sources = lessons();
    sources.extend(lab_lessons::lesson(cluster_quiz::NAME));
    interview::select(&sources, answers::all(), options)
}

/// Selects [`SOLID`] marked questions and an open one from each topic. Missed ideas come first, then the questions nearest
/// to the level, and among those the ones that the learner has not seen. A question that would not count comes last.
fn practice_turns(options: &InterviewOptions) -> Vec<Turn> {
    let saved = SavedProgress::load();
    let now_ms = js_sys::Date::now();
    let rank = |concept: &str, level: &str| {
        let latest = saved.latest(concept);
        (latest.is_none_or(|it| it.right), level_gap(level, &options.level), latest.is_some(), luck::seed())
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
