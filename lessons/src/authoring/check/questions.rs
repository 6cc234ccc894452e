//! Checks that each question has a computable answer whenever it can be asked, and that the answer matches Kafka's.

use lab_common::random;
use lab_sim::sim::Scenario;

use super::{
    Check,
    moments::{Moment, Moments},
    scripts::idle,
};
use crate::{
    format::{
        fill::Variables,
        model::{AnsweredBy, Template},
    },
    questions::{
        quiz::{self, Question, QuestionError},
        reply::Kind,
    },
    run::progress::Progress,
};

impl Check<'_> {
    /// Checks that each of the lesson's quiz questions can be generated and graded on this `seed`.
    ///
    /// A question is checked in the lesson's initial state (`begin`), or in its solved state (`end`) if it is marked
    /// `at_end`. It is also checked in a random sample of the snapshots in `moments`.
    pub(super) fn questions(&mut self, begin: &Moment, end: Option<&Moment>, moments: &[Moment], seed: u64) {
        for (i, template) in self.lesson.quizzes.iter().enumerate() {
            let Some(home) = (if template.at_end { end } else { Some(begin) }) else { continue };
            self.check_available_in_interview(i, template, home, &format!("seed {seed}"), seed);
            for moment in sample(moments, self.moments.saturating_sub(1), seed + i as u64) {
                let _ = self.question(i, template, moment, &format!("seed {seed}"), seed);
            }
        }
    }

    /// Checks that the lesson's follow-up questions can be generated and graded with this `seed`. A follow-up repeats a
    /// quiz question with one cluster setting changed. Also notes which follow-ups differ from their original, as asked
    /// at `first`, the start of the lesson.
    pub(super) fn follow_ups(&mut self, first: &Moment, seed: u64) {
        let lesson = self.lesson;
        let mut options: Vec<&String> = lesson.quizzes.iter().filter_map(|template| template.follow.as_ref()).collect();
        options.sort();
        options.dedup();
        for option in options {
            let Ok(scenario) = Scenario::parse(&format!("{},{option}", lesson.scenario)) else { continue };
            let world = lesson.begin(scenario, seed);
            let progress = Progress::begin(lesson, &world.view());
            let mut moments = Moments::new(lesson, &progress, seed, self.moments / 4);
            moments.start_path("idle run");
            idle(&world, &progress, |world, evidence| moments.observe(world, evidence));
            let moments = moments.into_kept();
            let begin = Moment { when: "at the beginning".into(), world, progress };
            let cluster = format!("seed {seed} with {option}");
            for (i, template) in lesson.quizzes.iter().enumerate().filter(|(_, t)| t.follow.as_ref() == Some(option)) {
                self.check_available_in_interview(i, template, &begin, &cluster, seed);
                if self.follow_up_differs(template, first, &begin, seed) {
                    self.differing.insert(template.name.clone());
                }
                for moment in &moments {
                    let _ = self.question(i, template, moment, &cluster, seed);
                }
            }
        }
    }

    /// Whether the question has a different text, options or correct answer in its follow-up. `first` is the original
    /// cluster, and `second` is the follow-up's, with one setting changed.
    fn follow_up_differs(&self, template: &Template, first: &Moment, second: &Moment, seed: u64) -> bool {
        let [first, second] = [first, second].map(|Moment { world, progress, .. }| {
            let facts = progress.variables(self.lesson);
            let question = quiz::ask(self.lesson, template, &facts, &progress.evidence, world, seed).ok()?;
            let mut options: Vec<_> = question.options.iter().map(|o| (o.text.clone(), o.right)).collect();
            options.sort();
            Some((question.stem, options))
        });
        first != second
    }

    /// Reports each quiz question whose follow-up has the same text, options and answer on every seed. A follow-up
    /// repeats the question with one setting changed, so something should differ.
    pub(super) fn report_identical_follow_ups(&mut self) {
        let lesson = self.lesson;
        let again = |t: &&Template| t.follow.is_some() && !self.differing.contains(&t.name);
        for template in lesson.quizzes.iter().filter(again).collect::<Vec<_>>() {
            let problem = "the follow-up has the same text and answer as the question on every seed";
            self.report(&template.key(), "", problem, "change the setting in `follow`, or remove `follow`");
        }
    }

    /// Tries one more `seed` to find the cluster states for which Apache Kafka's quiz answers were recorded, since only
    /// some seeds produce them. Checks each question whose state has not occurred yet. Runs only to the start of the
    /// lesson, so it skips questions asked at the end.
    pub(super) fn search_pinned_cases(&mut self, scenario: Scenario, seed: u64) {
        let lesson = self.lesson;
        let world = lesson.begin(scenario, seed);
        let progress = Progress::begin(lesson, &world.view());
        let begin = Moment { when: "at the beginning".into(), world, progress };
        let open =
            |(i, template): &(usize, &Template)| self.pinned[*i] == 0 && !template.at_end && template.is_pinned();
        let open: Vec<(usize, &Template)> = lesson.quizzes.iter().enumerate().filter(open).collect();
        for (i, template) in open {
            let _ = self.question(i, template, &begin, &format!("seed {seed}"), seed);
        }
    }

    /// Reports a problem if the quiz question `template` cannot be asked at `home`, the snapshot at which a practice
    /// interview would ask it.
    ///
    /// `i` is the question's index in the lesson. `cluster` describes the seed and settings for error messages.
    fn check_available_in_interview(&mut self, i: usize, template: &Template, home: &Moment, cluster: &str, seed: u64) {
        if let Err(why) = self.question(i, template, home, cluster, seed) {
            let problem = format!("the question is unavailable at the point where an interview asks it: {why}");
            let when = format!("{cluster}, {}", home.when);
            self.report(&template.key(), &when, problem, "change its `when` or `at`");
        }
    }

    /// Builds a quiz question from `template` at the snapshot `moment`, and checks its grading. Also compares the
    /// answer with Apache Kafka's, if one was recorded. Problems go into the report, and `Err` only means that the
    /// question cannot be asked at this moment.
    ///
    /// `i` is the question's index in the lesson. `cluster` describes the seed and settings for error messages.
    fn question(
        &mut self,
        i: usize,
        template: &Template,
        moment: &Moment,
        cluster: &str,
        seed: u64,
    ) -> Result<(), String> {
        let Moment { when, world, progress } = moment;
        let facts = progress.variables(self.lesson);
        let when = format!("{cluster}, {when}");
        match quiz::ask_with_variables(self.lesson, template, &facts, &progress.evidence, world, seed) {
            Ok((question, variables)) => {
                self.check_grading(template, &question, &when);
                self.pinned_case(i, template, progress, &question, &variables, &when);
            }
            Err(QuestionError::NotNow(why)) => return Err(why),
            Err(QuestionError::Unclear(why)) => {
                self.report(&template.key(), &when, why, "fix the question, or restrict it with `when`");
            }
        }
        self.asked += 1;
        Ok(())
    }

    /// Checks that grading accepts the question's correct answer and rejects each of its sample wrong answers. `when`
    /// describes the seed and simulation state for error messages.
    fn check_grading(&mut self, template: &Template, question: &Question, when: &str) {
        let key = template.key();
        if !question.is_right(&question.right()) {
            self.report(
                &key,
                when,
                "the correct answer is graded as wrong",
                "give each option a distinct text and value",
            );
        }
        if let Some(wrong) = question.wrong().into_iter().find(|wrong| question.is_right(wrong)) {
            let problem = format!("the wrong answer {wrong:?} is graded as correct");
            self.report(&key, when, problem, "give each option a distinct text and value");
        }
    }

    fn pinned_case(
        &mut self,
        i: usize,
        template: &Template,
        progress: &Progress,
        question: &Question,
        variables: &Variables,
        when: &str,
    ) {
        let key = template.key();
        let AnsweredBy::Kafka(pinned) = &template.answered_by else { return };
        if !variables.holds(&pinned.is_where, &progress.evidence) {
            return;
        }
        self.pinned[i] += 1;
        let in_order = question.in_order().into_iter().map(|i| &question.options[i]);
        let mut right: Vec<&str> = in_order.filter(|o| o.right).map(|o| o.name.as_str()).collect();
        let mut expected: Vec<&str> = pinned.right.iter().map(String::as_str).collect();
        if question.kind != Kind::Order {
            right.sort_unstable();
            expected.sort_unstable();
        }
        let text = question.options.iter().find(|o| o.right).map_or("", |o| o.text.as_str());
        let problem = match &pinned.text {
            _ if right != expected => {
                format!("the simulator computed {right:?}, but Apache Kafka's pinned answer is {expected:?}")
            }
            Some(expected) if text != expected => {
                format!("the simulator computed {text:?}, but Apache Kafka's pinned answer is {expected:?}")
            }
            _ => return,
        };
        self.report(&key, when, problem, "correct [quiz.pinned], or fix the simulator if it differs from Kafka");
    }

    /// Whether each quiz answer that the simulator computes has been compared with Apache Kafka's at least once. A
    /// comparison happens only when a run reaches the cluster state in which Kafka's answer was recorded (the pinned
    /// case).
    pub(super) fn all_pinned_cases_occurred(&self) -> bool {
        let mut of = self.lesson.quizzes.iter().zip(&self.pinned);
        of.all(|(template, met)| *met > 0 || !template.is_pinned())
    }

    pub(super) fn report_missing_pinned_cases(&mut self, seeds: u64) {
        for (i, template) in self.lesson.quizzes.iter().enumerate() {
            if self.pinned[i] == 0 && template.is_pinned() {
                let problem = format!("the pinned case did not occur on any of {seeds} seeds");
                let cure = "broaden its `where` condition, or use more seeds";
                self.report(&template.key(), "", problem, cure);
            }
        }
    }
}

/// Returns up to `most` of the simulation snapshots in `moments`, chosen at random using `seed`.
fn sample(moments: &[Moment], most: usize, seed: u64) -> impl Iterator<Item = &Moment> {
    let mut order: Vec<usize> = (0..moments.len()).collect();
    random::shuffle(&mut fastrand::Rng::with_seed(seed), &mut order);
    order.into_iter().take(most).map(|i| &moments[i])
}
