//! Checks that each question has a computable answer whenever it can be asked, and that the answer matches Kafka's.

use lab_core::{
    random,
    sim::{Scenario, World},
};

use super::{
    Check,
    moments::{Moment, Moments},
    scripts::idle,
};
use crate::{
    Kind, Progress, Template, Variables,
    model::AnsweredBy,
    quiz::{self, Question, QuestionError},
};

impl Check<'_> {
    /// Checks that each quiz question of the lesson can be generated and graded on this `seed`.
    ///
    /// Most questions are checked in `begin`, the lesson's initial state. Questions marked `at_end` are checked in
    /// `end`, the state after a correct solution. Each question is also checked in a random sample of the snapshots in
    /// `moments`.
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
    /// quiz question with one cluster setting changed.
    ///
    /// Also records which follow-ups differ from their original question. For that comparison, each original is asked
    /// in the lesson's initial state, `first`.
    pub(super) fn follow_ups(&mut self, first: &Moment, seed: u64) {
        let lesson = self.lesson;
        let mut options: Vec<&String> = lesson.quizzes.iter().filter_map(|template| template.follow.as_ref()).collect();
        options.sort();
        options.dedup();
        for option in options {
            let Ok(scenario) = Scenario::parse(&format!("{},{option}", lesson.scenario)) else { continue };
            let mut world = World::new(scenario, seed);
            world.set_checking(false);
            world.run_until(lesson.begins_at);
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
                    self.anew.insert(template.name.clone());
                }
                for moment in &moments {
                    let _ = self.question(i, template, moment, &cluster, seed);
                }
            }
        }
    }

    /// Whether the question differs in its text, options or correct answer between two simulation states: `first`, the
    /// original cluster, and `second`, the follow-up's cluster with one setting changed.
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

    /// Reports each question whose follow-up adds nothing. A follow-up repeats the question with one setting changed,
    /// so its text, options or answer must differ on at least one seed.
    pub(super) fn report_identical_follow_ups(&mut self) {
        let lesson = self.lesson;
        let again = |t: &&Template| t.follow.is_some() && !self.anew.contains(&t.name);
        for template in lesson.quizzes.iter().filter(again).collect::<Vec<_>>() {
            let problem = "the follow-up has the same text and answer as the question on every seed";
            self.report(
                &format!("quiz.{}", template.name),
                "",
                problem,
                "change the setting in `follow`, or remove `follow`",
            );
        }
    }

    /// Runs `scenario` with one more `seed`, to check the quiz questions whose pinned case has not occurred yet. A
    /// pinned case is the cluster state for which Apache Kafka's answer to a question was recorded. Only some seeds
    /// produce that state.
    ///
    /// Only the cluster state at the start of the lesson is tried, so questions about the lesson's end are skipped.
    pub(super) fn search_pinned_cases(&mut self, scenario: Scenario, seed: u64) {
        let lesson = self.lesson;
        let mut world = World::new(scenario, seed);
        world.set_checking(false);
        world.run_until(lesson.begins_at);
        let progress = Progress::begin(lesson, &world.view());
        let begin = Moment { when: "at the beginning".into(), world, progress };
        let open = |(i, template): &(usize, &Template)| {
            self.pinned[*i] == 0 && !template.at_end && matches!(template.answered_by, AnsweredBy::Kafka(_))
        };
        let open: Vec<(usize, &Template)> = lesson.quizzes.iter().enumerate().filter(open).collect();
        for (i, template) in open {
            let _ = self.question(i, template, &begin, &format!("seed {seed}"), seed);
        }
    }

    /// Checks that the quiz question `template` can be asked in a practice interview, and reports a problem if not.
    /// `home` is a snapshot of the simulation at the point where an interview would ask it.
    ///
    /// `i` is the question's index in the lesson. `cluster` is a description of the seed and settings, for use in error
    /// messages.
    fn check_available_in_interview(&mut self, i: usize, template: &Template, home: &Moment, cluster: &str, seed: u64) {
        if let Err(why) = self.question(i, template, home, cluster, seed) {
            let problem = format!("the question is unavailable at the point where an interview asks it: {why}");
            let when = format!("{cluster}, {}", home.when);
            self.report(&format!("quiz.{}", template.name), &when, problem, "change its `when` or `at`");
        }
    }

    /// Generates a quiz question from `template` for the simulation snapshot `moment`, and checks its grading. Also
    /// compares its answer with Apache Kafka's, if one was recorded for this state. Problems are added to the checker's
    /// report; `Err` only means that the question cannot be asked in this snapshot.
    ///
    /// `i` is the question's index in the lesson. `cluster` is a description of the seed and settings, for use in error
    /// messages.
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
                self.report(
                    &format!("quiz.{}", template.name),
                    &when,
                    why,
                    "fix the question, or restrict it with `when`",
                );
            }
        }
        self.asked += 1;
        Ok(())
    }

    /// Checks that grading accepts the question's correct answer and rejects each of its sample wrong answers. `when`
    /// describes the seed and simulation state for error messages.
    fn check_grading(&mut self, template: &Template, question: &Question, when: &str) {
        let key = format!("quiz.{}", template.name);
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
        let key = format!("quiz.{}", template.name);
        let AnsweredBy::Kafka(pinned) = &template.answered_by else { return };
        if !variables.holds(&pinned.is_where, &progress.evidence) {
            return;
        }
        self.pinned[i] += 1;
        let in_order = question.in_order().into_iter().map(|i| &question.options[i]);
        let mut right: Vec<&str> = in_order.filter(|o| o.right).map(|o| o.name.as_str()).collect();
        let mut wanted: Vec<&str> = pinned.right.iter().map(String::as_str).collect();
        if question.kind != Kind::Order {
            right.sort_unstable();
            wanted.sort_unstable();
        }
        let text = question.options.iter().find(|o| o.right).map_or("", |o| o.text.as_str());
        let problem = match &pinned.text {
            _ if right != wanted => {
                format!("the simulator computed {right:?}, but Apache Kafka's pinned answer is {wanted:?}")
            }
            Some(wanted) if text != wanted => {
                format!("the simulator computed {text:?}, but Apache Kafka's pinned answer is {wanted:?}")
            }
            _ => return,
        };
        self.report(&key, when, problem, "correct [quiz.pinned], or fix the simulator if it differs from Kafka");
    }

    /// Whether every quiz question with a simulator-computed answer has been compared with Apache Kafka's answer at
    /// least once. Kafka's answer was recorded in one particular cluster state (the pinned case), so the comparison
    /// happens only when a run reaches that state.
    pub(super) fn all_pinned_cases_occurred(&self) -> bool {
        let mut of = self.lesson.quizzes.iter().zip(&self.pinned);
        of.all(|(template, met)| *met > 0 || matches!(template.answered_by, AnsweredBy::Source(_)))
    }

    pub(super) fn report_missing_pinned_cases(&mut self, seeds: u64) {
        for (i, template) in self.lesson.quizzes.iter().enumerate() {
            if self.pinned[i] == 0 && matches!(template.answered_by, AnsweredBy::Kafka(_)) {
                let problem = format!("the pinned case did not occur on any of {seeds} seeds");
                let cure = "broaden its `where` condition, or use more seeds";
                self.report(&format!("quiz.{}", template.name), "", problem, cure);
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
