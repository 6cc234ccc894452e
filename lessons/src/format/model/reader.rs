//! Reads a lesson's files, resolving names and parsing expressions and script lines. Collects each problem with its
//! location.

use lab_common::sorted::{SortedMap, SortedSet};
use lab_runtime::machine::Time;
use lab_sim::{goal::Expr, sim::Scenario};
use toml::Spanned;

use super::{Goal, Lesson, REGIONS, Script, Step, StepKind, bank::Bank, scenes};
use crate::{
    course,
    format::{
        diagnostic::{Diagnostic, SEE_FORMAT, Source},
        fill::placeholders,
        line,
        line::{Line, duration_ms},
        raw::{RawLesson, RawQuizzes, Text},
        words::{PROSE_SECTIONS, Words},
    },
    step,
};

pub(crate) struct Reader<'a> {
    pub(crate) lesson: Source<'a>,
    pub(super) quiz: Source<'a>,
    pub(super) english: Source<'a>,
    pub(crate) words: Words,
    /// Whether the lesson has the format of 0.1.0, which could not state what a computed answer is expected to be.
    pub(super) predates_expects: bool,
    pub(super) troubles: Vec<Diagnostic>,
}

impl<'a> Reader<'a> {
    #[expect(clippy::too_many_lines, reason = "one part of the file after another")]
    pub(super) fn lesson(&mut self, name: &str, raw: RawLesson, quizzes: RawQuizzes) -> Lesson {
        let source = self.lesson;
        let mut places = SortedMap::new();
        let mut place = |key: String, source: &Source<'_>, text: &Text| {
            let at = source.diagnostic(text.span().start, "", "");
            places.insert(key, (at.file, at.line));
        };
        let (mut scenario, mut begins_at) = (String::new(), Time::ZERO);
        match Scenario::read(raw.start.scenario.get_ref()) {
            Ok(read) => (scenario, begins_at) = (read.name, read.opens_at),
            Err(mistake) => self.troubles.push(source.scenario(raw.start.scenario.span().start, &mistake)),
        }
        if let Some(at) = &raw.start.at {
            match duration_ms(at.get_ref()) {
                Ok(ms) => begins_at = Time::from_ms(ms),
                Err(error) => self.report(source, at, error, "for example, at = \"15s\""),
            }
        }
        let facts = self.definitions(source, &raw.facts, &[]);
        let fact_names: Vec<String> = facts.iter().map(|(name, _)| name.clone()).collect();
        let live = self.definitions(source, &raw.live, &fact_names);
        let names: Vec<String> = fact_names.iter().cloned().chain(live.iter().map(|(n, _)| n.clone())).collect();

        let quiz_names: SortedSet<String> = quizzes.quizzes.iter().map(|q| q.name.get_ref().clone()).collect();
        let goal_names: SortedSet<String> = raw.goals.iter().map(|g| g.name.get_ref().clone()).collect();
        let mut steps = Vec::new();
        let scene_steps = self.scene_steps(&raw, &names);
        let is_directed = raw.is_directed();
        let step_names = step::read::variables(&raw, &names, true);
        let directed_sections = if is_directed { step::read::sections(&raw) } else { Vec::new() };
        for (step, scene) in raw.steps.into_iter().zip(scene_steps) {
            let key = format!("step.{}", step.name.get_ref());
            place(key.clone(), &source, &step.name);
            step.pins.iter().for_each(|pin| place(format!("{key}.pin.{}", pin.get_ref()), &source, pin));
            self.section(source, &step.name, &key, &step_names);
            let count = self.words.items(&key).len();
            if count != step.offer.len() && scene.is_none() {
                let problem = format!("the step has {} offers, but en.md has {count} labels", step.offer.len());
                self.report(source, &step.name, problem, format!("write one \"- label\" per offer under ## {key}"));
            }
            for line in &step.offer {
                self.line(source, line, &names, &quiz_names);
            }
            let known = ["predict", "act", "observe", "explain", "play"];
            let kind = match step.engine_kind() {
                "predict" => StepKind::Predict(step.quiz.as_ref().map(|q| q.get_ref().clone()).unwrap_or_default()),
                "act" => StepKind::Act,
                "observe" => StepKind::Observe,
                "explain" => StepKind::Explain,
                other => {
                    let problem = format!("unknown step kind {other:?}");
                    self.report(source, &step.kind, problem, format!("write one of {}", known.join(", ")));
                    StepKind::Explain
                }
            };
            match (&kind, &step.quiz, &step.done) {
                (StepKind::Predict(_), None, _) => {
                    self.report(source, &step.name, "the predict step has no question", "add quiz = \"NAME\"");
                }
                (StepKind::Predict(_), Some(quiz), _) if !quiz_names.contains(quiz.get_ref()) => {
                    let known = quiz_names.iter().cloned().collect::<Vec<_>>().join(", ");
                    let problem = format!("quiz.toml has no question {:?}", quiz.get_ref());
                    self.report(source, quiz, problem, format!("use one of {known}"));
                }
                (StepKind::Act | StepKind::Observe, _, None) => {
                    let problem = "the step has no completion condition";
                    self.report(source, &step.name, problem, "write done = 'ever(...)'");
                }
                _ => {}
            }
            if let Some(about) = &step.about {
                self.check_placeholders(source, about, &names);
            }
            let done = step.done.as_ref().filter(|_| kind != StepKind::Explain || !is_directed);
            let done = done.and_then(|done| self.done(done, &fact_names, if is_directed { &names } else { &[] }));
            let show = self.regions(&step.show);
            let offer = step.offer.into_iter().map(Spanned::into_inner).collect();
            let about = step.about.map(Spanned::into_inner);
            steps.push(Step { name: step.name.into_inner(), kind, done, offer, about, show, scene });
        }
        let has_scenes = steps.iter().any(|step| step.scene.is_some());
        let mut goals = Vec::new();
        for goal in raw.goals {
            let key = format!("goal.{}", goal.name.get_ref());
            place(key.clone(), &source, &goal.name);
            self.section(source, &goal.name, &key, &names);
            let expected = if raw.is_incident || has_scenes { 0 } else { 3 };
            if self.words.items(&key).len() != expected && self.words.has(&key) {
                let line = self.words.line(&key);
                let problem = format!("the goal has {} hints", self.words.items(&key).len());
                let cure = if raw.is_incident {
                    "remove them: an incident has no hints"
                } else if has_scenes {
                    "remove them, and give the step a \"- hint: ...\""
                } else {
                    "write three, 1. to 3.: where to look, what to do, and the answer"
                };
                self.troubles.push(self.english.at_line(line, problem, cure));
            }
            if let Some(offer) = &goal.offer {
                self.line(source, offer, &names, &quiz_names);
            }
            let broken = goal.broken.as_ref().and_then(|broken| self.expr(source, broken, &fact_names));
            if let Some(is) = self.expr(source, &goal.is, &fact_names) {
                let offer = goal.offer.map(Spanned::into_inner);
                goals.push(Goal { name: goal.name.into_inner(), is, broken, offer });
            }
        }
        let mut scripts = Vec::new();
        for script in raw.scripts {
            if let Some(fails) = &script.fails {
                place(format!("script.{}", script.name), &source, fails);
                if !goal_names.contains(fails.get_ref()) {
                    let problem = format!("there is no goal {:?}", fails.get_ref());
                    let known = goal_names.iter().cloned().collect::<Vec<_>>().join(", ");
                    self.report(source, fails, problem, format!("use one of {known}"));
                }
            } else if let Some(first) = script.lines.first() {
                place(format!("script.{}", script.name), &source, first);
            }
            for line in &script.lines {
                self.line(source, line, &names, &quiz_names);
            }
            let lines = script.lines.into_iter().map(Spanned::into_inner).collect();
            scripts.push(Script { name: script.name, fails: script.fails.map(Spanned::into_inner), lines });
        }
        let mut templates = Vec::new();
        for quiz in quizzes.quizzes {
            place(format!("quiz.{}", quiz.name.get_ref()), &self.quiz, &quiz.name);
            templates.extend(self.template(quiz, &scenario, &names, &quiz_names));
        }
        if !is_directed {
            self.check_evidence_parts(&steps);
        }
        if let Some(turn) = &raw.turn {
            self.section(source, turn, "turn", &names);
            if let Err(error) = Scenario::parse(&format!("{scenario},{}", turn.get_ref())) {
                self.report(source, turn, error, "fix the setting");
            }
        }
        let what_if = raw.what_if.as_ref().and_then(|what_if| {
            place("what-if".into(), &source, &Spanned::new(what_if.span(), String::new()));
            self.what_if(what_if, &scenario, &names)
        });
        if has_scenes && steps.last().is_some_and(|last| last.kind != StepKind::Explain) && !raw.is_incident {
            let cure = "add a last step with kind = \"explain\"";
            self.troubles.push(source.at_line(1, "the lesson does not end with a summary", cure));
        }
        let show = self.regions(&raw.show);
        let mut sections = vec![if has_scenes { "takeaway" } else { "done" }];
        sections.extend(raw.turn.is_some().then_some("turn"));
        sections.extend(raw.what_if.is_some().then_some("what-if"));
        let alert = raw.alert.as_ref().map(|alert| self.alert(alert));
        sections.extend(alert.is_some().then_some("alert"));
        sections.extend(directed_sections.iter().map(String::as_str));
        for key in PROSE_SECTIONS {
            self.check_values(key, &step_names);
        }
        self.check_sections(&steps, &goals, &templates, &sections);
        // Reaching the summary passes a directed lesson. Any other would be passed from the start.
        if !is_directed && (goal_names.is_empty() || steps.is_empty()) {
            let cure = "write subject = [\"log:orders-0\"] in the first [[step]], or add a [[goal]]";
            self.troubles.push(source.at_line(1, "the lesson has no picture and no goal", cure));
        }
        scripts.extend((has_scenes && !raw.is_incident).then(|| scenes::walk(&steps)));
        step::closing::lend_pictures(&mut steps, &templates);
        let former = self.former(raw.former.as_ref(), &steps);
        // An unlisted lesson comes after the course, so that its pictures may use every term.
        let (number, module) = course::place(name).unwrap_or_else(|| {
            (
                course::catalog::course_entries().len() as u32 + 1,
                course::library::entry(name).map_or("Course", |it| it.module).into(),
            )
        });
        Lesson {
            name: name.into(),
            number,
            module,
            minutes: course::library::entry(name).map_or(raw.minutes, |entry| entry.minutes),
            native: raw.native,
            boss: raw.is_incident,
            sources: raw.sources,
            terms: raw.terms,
            labels: raw.labels,
            scenario,
            seed: raw.start.seed,
            begins_at,
            show,
            facts,
            live,
            steps,
            goals,
            turn: raw.turn.map(Spanned::into_inner),
            what_if,
            alert,
            scripts,
            quizzes: templates,
            words: std::mem::take(&mut self.words),
            former,
            bank: Bank::default(),
            places,
        }
    }

    pub(crate) fn report(
        &mut self,
        source: Source<'_>,
        at: &Text,
        problem: impl Into<String>,
        cure: impl Into<String>,
    ) {
        self.troubles.push(source.diagnostic(at.span().start, problem, cure));
    }

    pub(crate) fn expr(&mut self, source: Source<'_>, text: &Text, names: &[String]) -> Option<Expr> {
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        match Expr::parse(text.get_ref(), &names) {
            Ok(expr) => Some(expr),
            Err(error) => {
                self.troubles.push(source.goal(text.span().start, &error));
                None
            }
        }
    }

    /// Parses a step's completion condition, which may use `facts` but none of the other `names`.
    fn done(&mut self, text: &Text, facts: &[String], names: &[String]) -> Option<Expr> {
        let expr = self.expr(self.lesson, text, facts)?;
        if misreads(&expr, text, facts.iter().chain(names)) {
            let cure = "write out its expression, or put the word in quotation marks";
            self.report(self.lesson, text, "`done` cannot use a [live] value", cure);
        }
        Some(expr)
    }

    /// Parses a lesson's variable definitions, the TOML table `raw`, into (name, expression) pairs. They are sorted so
    /// that each expression uses only earlier variables or those in `known`. An invalid definition is omitted, and
    /// reported as a problem in `source`.
    pub(super) fn definitions(
        &mut self,
        source: Source<'_>,
        raw: &SortedMap<String, Text>,
        known: &[String],
    ) -> Vec<(String, Expr)> {
        let mut known = known.to_vec();
        let all: Vec<String> = known.iter().chain(raw.keys()).cloned().collect();
        let mut waiting: Vec<(&String, &Text)> = raw.iter().collect();
        let mut defined = Vec::new();
        loop {
            let before = waiting.len();
            waiting.retain(|(name, text)| {
                let names: Vec<&str> = known.iter().map(String::as_str).collect();
                let Ok(expr) = Expr::parse(text.get_ref(), &names) else { return true };
                if misreads(&expr, text, all.iter().filter(|other| other != name || known.contains(other))) {
                    return true;
                }
                known.push((*name).clone());
                defined.push(((*name).clone(), expr));
                false
            });
            if waiting.len() == before {
                break;
            }
        }
        for (_, text) in waiting {
            if self.expr(source, text, &known).is_some() {
                let problem = "a word in this pattern names a value that is invalid, or that depends on this one";
                self.report(source, text, problem, "fix that value, or put the word in quotation marks");
            }
        }
        defined
    }

    pub(crate) fn line(&mut self, source: Source<'_>, text: &Text, names: &[String], quizzes: &SortedSet<String>) {
        // `until` takes an expression, whose braces are event patterns and not placeholders.
        let is_until = text.get_ref().trim_start().starts_with("until ");
        if !is_until && !self.check_placeholders(source, text, names) {
            return;
        }
        let shown = if is_until { text.get_ref().clone() } else { stub_placeholders(text.get_ref()) };
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        for piece in if is_until { vec![shown.as_str()] } else { line::split(&shown).collect() } {
            match line::read(piece, &names) {
                Ok(Line::Answer { quiz, .. }) if !quizzes.contains(&quiz) => {
                    let known = quizzes.iter().cloned().collect::<Vec<_>>().join(", ");
                    self.report(
                        source,
                        text,
                        format!("quiz.toml has no question {quiz:?}"),
                        format!("use one of {known}"),
                    );
                }
                Ok(_) => {}
                Err(why) => self.report(source, text, why, SEE_FORMAT),
            }
        }
    }

    pub(crate) fn check_placeholders(&mut self, source: Source<'_>, text: &Text, names: &[String]) -> bool {
        let unknown = placeholders(text.get_ref()).into_iter().find(|hole| !names.iter().any(|name| name == hole));
        if let Some(hole) = unknown {
            let problem = format!("{hole:?} is not defined");
            self.report(source, text, problem, format!("define it, or use one of {}", names.join(", ")));
        }
        unknown.is_none()
    }

    pub(super) fn regions(&mut self, raw: &[Text]) -> Vec<String> {
        for region in raw {
            if !REGIONS.contains(&region.get_ref().as_str()) {
                let problem = format!("the page has no region {:?}", region.get_ref());
                self.report(self.lesson, region, problem, format!("choose from {}", REGIONS.join(", ")));
            }
        }
        raw.iter().map(|region| region.get_ref().clone()).collect()
    }
}

/// Whether `expr`, which was parsed from `text`, takes one of the variables `names` for a plain word. In an event
/// pattern, a name that the parser does not know is such a word and not an error, so the pattern would never match.
fn misreads<'n>(expr: &Expr, text: &Text, names: impl Iterator<Item = &'n String>) -> bool {
    let names: Vec<&str> = names.map(String::as_str).collect();
    Expr::parse(text.get_ref(), &names).is_ok_and(|with_names| with_names != *expr)
}

/// Returns the script command `text` with each `{placeholder}` replaced by `1`, so that the command's syntax can be
/// checked before the real values are known.
fn stub_placeholders(text: &str) -> String {
    let mut shown = text.to_string();
    for hole in placeholders(text) {
        shown = shown.replace(&format!("{{{hole}}}"), "1");
    }
    shown
}
