//! Validates a lesson on many seeds. Checks that:
//!
//! - the initial state does not meet the goals;
//! - the right scripts meet the goals, and each wrong script fails at the goal that it names;
//! - each question is correct whenever it can be asked;
//! - each wrong or random move gets a reply, and each prediction has evidence;
//! - each text is shown at some point;
//! - in the built-in course, each term is introduced before use, and the `editorial` rules hold.
//!
//! See `introduced` and `terms` (terminology), `scripts` (actions), `moments` (points at which a question may be
//! asked), `moves`, `directed`, `knobs`, `pins`, `questions`, `sentences` and `what_if`.

mod directed;
mod editorial;
mod introduced;
pub(crate) mod knobs;
mod moments;
mod moves;
mod pins;
mod questions;
mod scripts;
mod sentences;
mod terms;
mod what_if;

use std::{
    ops::RangeInclusive,
    sync::atomic::{AtomicU64, Ordering},
    thread,
};

use lab_common::sorted::{SortedMap, SortedSet};
use lab_sim::sim::Scenario;
use serde::Serialize;

use self::{pins::Pins, sentences::UnshownSentences};
use crate::{
    course::library::LessonFiles,
    format::{
        diagnostic::{Diagnostic, SEE_FORMAT},
        model::Lesson,
    },
};

/// The result of checking a lesson.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    pub lesson: String,
    pub number: u32,
    pub title: String,
    pub seeds: u64,
    pub goals: usize,
    pub scripts: usize,
    pub questions: usize,
    /// The number of times that a quiz question was generated and checked, over all seeds and simulation states.
    pub asked: usize,
    /// Diagnostics, each as `lessons/FILE:LINE: problem; fix hint`. Empty if the lesson is valid.
    pub troubles: Vec<String>,
}

/// How thoroughly a lesson is validated: the number of random seeds, and the number of simulation states at which its
/// questions are tested.
#[derive(Clone, Copy, Debug)]
pub struct Effort {
    /// The number of seeds to run, starting at 1.
    pub seeds: u64,
    /// How many random moments to sample from each scripted run of a lesson, to test its quiz questions there. If this
    /// is above 0, they are also tested after each lesson step. They are always tested at the lesson's start or end.
    pub moments: usize,
}

/// The rules by which a lesson is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rules {
    /// The lesson must run, and agree with the simulator.
    Basic,
    /// It must also follow the editorial rules of the built-in course.
    Course,
}

/// Runs a lesson's scripted solutions and quiz questions in the simulator, and reports every problem found. `effort`
/// sets how many random seeds and simulation states are tried.
pub fn check(folder: &LessonFiles, effort: Effort) -> Report {
    check_by(Rules::Course, folder, effort)
}

/// Like [`check`], by the given `rules`.
pub fn check_by(rules: Rules, folder: &LessonFiles, effort: Effort) -> Report {
    run(rules, folder, effort, |_| {})
}

/// Like [`check`], but first calls `tamper` to modify the lesson's scenario (its cluster definition). Tests use this to
/// verify that the checker detects a broken lesson.
pub fn check_in(folder: &LessonFiles, effort: Effort, tamper: impl Fn(&mut Scenario)) -> Report {
    run(Rules::Course, folder, effort, tamper)
}

fn run(rules: Rules, folder: &LessonFiles, effort: Effort, tamper: impl Fn(&mut Scenario)) -> Report {
    let Effort { seeds, moments } = effort;
    let mut report = Report { lesson: folder.name.into(), seeds, ..Report::default() };
    let lesson = match Lesson::read(folder) {
        Ok(lesson) => lesson,
        Err(troubles) => {
            report.troubles = troubles.iter().map(ToString::to_string).collect();
            return report;
        }
    };
    report.number = lesson.number;
    report.title = lesson.words.title.clone();
    (report.goals, report.scripts, report.questions) = (lesson.goals.len(), lesson.scripts.len(), lesson.quizzes.len());

    let mut check = Check::new(&lesson, rules, moments);
    check.steps(seeds > 2);
    if rules == Rules::Course {
        report.troubles.extend(editorial::problems(&lesson, folder).iter().map(ToString::to_string));
    }

    // The page plays directed steps only on the lesson's own seed, so they may rely on who leads there.
    let needs_one_seed = rules == Rules::Basic && crate::step::is_directed(&lesson) && lesson.quizzes.is_empty();
    match Scenario::parse(&lesson.scenario) {
        Ok(_) if needs_one_seed => report.seeds = 1,
        Ok(mut scenario) => {
            tamper(&mut scenario);
            for of_seed in map_seeds(1..=seeds, |seed| {
                let mut check = Check::new(&lesson, rules, moments);
                check.seed(scenario.clone(), seed);
                check.what_if(seed);
                check
            }) {
                check.merge(of_seed);
            }
            // A pinned case (one confirmed against Kafka) occurs only on some seeds, so try more seeds until it does.
            for seed in seeds + 1..=seeds.max(PINNED_SEEDS) {
                if check.all_pinned_cases_occurred() {
                    break;
                }
                check.search_pinned_cases(scenario.clone(), seed);
            }
            if moments > 0 {
                check.moves(scenario, seeds.min(MAX_RANDOM_MOVES));
            }
            check.report_missing_pinned_cases(seeds.max(PINNED_SEEDS));
            if seeds > 0 {
                check.report_unshown_sentences();
                check.report_identical_follow_ups();
            }
        }
        Err(error) => check.report("start", "", error, "fix the scenario under [start]"),
    }
    report.asked = check.asked;
    report.troubles.extend(check.found.into_values().map(|problem| problem.to_string()));
    report.troubles.sort();
    report
}

/// Checks only a directed lesson's terms and steps, which is much quicker than also checking its questions.
pub fn check_steps(rules: Rules, lesson: &Lesson) -> Vec<Diagnostic> {
    let mut check = Check::new(lesson, rules, 0);
    check.steps(false);
    check.found.into_values().collect()
}

/// The minimum number of seeds that the checker tries in order to reproduce a pinned case. A pinned case is a cluster
/// state in which Apache Kafka's real answer to a quiz question was recorded. Equals the default of `lesson check
/// --seeds`.
const PINNED_SEEDS: u64 = 20;
/// The most random moves that are tried in one step. Each seed adds one.
const MAX_RANDOM_MOVES: u64 = 6;

/// The state of validating one lesson: the problems and statistics found on one seed, or merged over all seeds.
struct Check<'a> {
    lesson: &'a Lesson,
    rules: Rules,
    moments: usize,
    /// The problems found in the lesson. Each key is (lesson section, problem text with its digits removed). Removing
    /// the digits merges problems that differ only in their numbers.
    found: SortedMap<(String, String), Diagnostic>,
    /// For each quiz question, how often the simulation reached its pinned case: the cluster state in which Apache
    /// Kafka's real answer was recorded.
    pinned: Vec<u64>,
    asked: usize,
    /// The names of the quiz questions whose follow-up differed from the original on at least one seed. A follow-up
    /// repeats the question with one cluster setting changed. One that never differs in text, options or answer is
    /// reported as a problem.
    differing: SortedSet<String>,
    unsaid: UnshownSentences,
    pins: Pins,
}

impl<'a> Check<'a> {
    fn new(lesson: &'a Lesson, rules: Rules, moments: usize) -> Self {
        let (found, pinned) = (SortedMap::new(), vec![0; lesson.quizzes.len()]);
        Self {
            lesson,
            rules,
            moments,
            found,
            pinned,
            asked: 0,
            differing: SortedSet::new(),
            unsaid: UnshownSentences::of(lesson),
            pins: Pins::default(),
        }
    }

    fn steps(&mut self, is_thorough: bool) {
        if self.rules == Rules::Course {
            self.words_are_introduced();
            self.terms_are_used();
        }
        self.directed_steps(is_thorough);
    }

    /// Adds the problems and statistics in `other`, the result of checking the same lesson on another seed. A problem
    /// that both found is kept once, as first reported.
    fn merge(&mut self, other: Self) {
        for (kind, problem) in other.found {
            self.found.entry(kind).or_insert(problem);
        }
        self.pinned.iter_mut().zip(other.pinned).for_each(|(met, more)| *met += more);
        self.asked += other.asked;
        self.differing.extend(other.differing);
        self.unsaid.intersect(&other.unsaid);
    }

    /// Adds `problem` to the lesson's report, unless it is a duplicate.
    ///
    /// `of` is the lesson section at fault, such as `quiz.NAME`, and `cure` is a hint for the fix. `when` gives the
    /// seed and the point in the run, or is empty.
    fn report(&mut self, of: &str, when: &str, problem: impl Into<String>, cure: impl Into<String>) {
        self.add(of, when, self.lesson.diagnostic(of, problem, cure));
    }

    /// Like [`Self::report`], at the line of section `key` in `en.md` that contains `text`.
    fn report_text(&mut self, key: &str, text: &str, when: &str, problem: String) {
        let in_section = self.lesson.diagnostic(&format!("words.{key}"), problem, SEE_FORMAT);
        self.add(key, when, Diagnostic { line: self.lesson.words.line_with(key, text), ..in_section });
    }

    fn add(&mut self, of: &str, when: &str, mut diagnostic: Diagnostic) {
        let kind = diagnostic.problem.chars().filter(|c| !c.is_ascii_digit()).collect();
        if !when.is_empty() {
            diagnostic.problem.insert_str(0, &format!("{when}: "));
        }
        self.found.entry((of.to_string(), kind)).or_insert(diagnostic);
    }
}

/// Runs `work` for every seed in parallel and returns the results in seed order.
fn map_seeds<T: Send>(seeds: RangeInclusive<u64>, work: impl Fn(u64) -> T + Sync) -> Vec<T> {
    let next = AtomicU64::new(*seeds.start());
    let some = || {
        let mine = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        mine.take_while(|seed| seeds.contains(seed)).map(|seed| (seed, work(seed))).collect::<Vec<_>>()
    };
    let mut done: Vec<(u64, T)> = thread::scope(|scope| {
        let threads = thread::available_parallelism().map_or(1, usize::from);
        let running: Vec<_> = (0..threads).map(|_| scope.spawn(some)).collect();
        running.into_iter().flat_map(|thread| thread.join().expect("a check does not panic")).collect()
    });
    done.sort_by_key(|(seed, _)| *seed);
    done.into_iter().map(|(_, found)| found).collect()
}
