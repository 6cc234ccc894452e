//! Plays a directed lesson as the page does, and checks each step's picture, prediction and tries.

use lab_sim::goal::Value;

use super::{Check, Rules, knobs};
use crate::{
    format::{
        diagnostic::SEE_FORMAT,
        fill::{Variables, placeholders},
        markdown,
        model::StepKind,
        scene::Part,
        words::Inline,
    },
    questions::quiz,
    step,
    step::{
        Captions, FreeStep, StepRun, StepSpec,
        picture::{Body, Picture, Row, Tone},
    },
};

/// More callouts than this crowd the picture.
const MAX_NOTES: usize = 3;
/// The most characters that fit the main button on one line, on a phone.
const MAX_BUTTON_LETTERS: usize = 22;
/// The most combinations of a free step's knobs that are tried.
const MAX_TRIES: usize = 60;

impl Check<'_> {
    /// Checks the steps on the lesson's own seed, which is the only one that the page uses. With `is_thorough`, a free
    /// step is tried with every combination of its knobs.
    pub(super) fn directed_steps(&mut self, is_thorough: bool) {
        let lesson = self.lesson;
        let mut runs = Vec::new();
        for (index, step) in lesson.steps.iter().enumerate() {
            let Some(spec) = step::of(step) else { return };
            let key = step.key();
            if let Err(why) = step::runs_up_to(lesson, index, &mut runs) {
                return self.report(&key, "", why, "fix the step's lines");
            }
            let Some(run) = runs.last() else {
                return self.report(&key, "", "a lesson cannot begin with a free step", "move it down");
            };
            if let Some(play) = &spec.play {
                self.tries(index, spec, play, is_thorough);
            } else if run.step == index {
                self.take(run, spec, "");
            } else if let Some(before) = StepRun::before_question(lesson, index, &runs) {
                self.show_me(&before, index);
            } else if let StepKind::Predict(name) = &step.kind
                && let Some(template) = lesson.quiz(name)
            {
                let ending = &run.ending;
                let facts = &run.outcome.variables;
                if let Err(why) =
                    quiz::ask(lesson, template, facts, &ending.progress.evidence, &ending.world, lesson.seed)
                {
                    self.report(&key, "", format!("{name} cannot be asked here: {why}"), "choose another question");
                }
            }
        }
        self.report_unknown_pins();
        if runs.last().is_some_and(|run| !run.ending.progress.passed) {
            self.report("goal", "", "the steps do not meet every goal", "make the goals match the steps");
        }
    }

    /// Checks the picture of a closing question. Borrowed rows are not the author's choice, so only the course fails.
    fn show_me(&mut self, before: &StepRun, step: usize) {
        let is_own = step::of(&self.lesson.steps[step]).is_some_and(|it| !it.is_borrowed);
        let run = before.then_question(self.lesson, step, self.lesson.seed);
        if let Some(run) = run.as_ref().ok().filter(|_| is_own) {
            self.pins.observe(self.lesson, run);
        }
        let problems = match run {
            Ok(run) if is_own || self.rules == Rules::Course => run.plan.problems,
            Ok(_) => Vec::new(),
            Err(why) => vec![why],
        };
        for problem in problems {
            self.report(&Captions::of(self.lesson, step).key, "in Show me", problem, SEE_FORMAT);
        }
    }

    fn tries(&mut self, step: usize, spec: &StepSpec, play: &FreeStep, is_thorough: bool) {
        let key = Captions::of(self.lesson, step).key;
        let start = spec.starting_knobs();
        let solution: Vec<Value> = play.knobs.iter().map(|knob| knob.solution.clone()).collect();
        let mut tries = vec![start.clone(), solution.clone()];
        tries.extend(if is_thorough { combinations(play) } else { Vec::new() });
        for values in tries {
            let when = format!("with {}", Value::List(values.clone()));
            match StepRun::of_try(self.lesson, step, &values) {
                Err(why) => self.report(&key, &when, why, "make the lines work for every value of the knobs"),
                Ok(run) => {
                    self.take(&run, spec, &when);
                    if values == start && run.outcome.is_target_met {
                        self.report(&key, &when, "the target is met without a change", "change `start` or `target`");
                    }
                    if values == solution && !run.outcome.is_target_met {
                        self.report(&key, &when, "the solution misses the target", "change `solution` or `target`");
                    }
                }
            }
        }
    }

    fn take(&mut self, run: &StepRun, spec: &StepSpec, when: &str) {
        let lesson = self.lesson;
        let captions = Captions::of(lesson, run.step);
        let before = run.plan.draw(lesson, &run.premise.progress, false);
        let after = run.plan.draw(lesson, &run.ending.progress, true);
        self.pins.observe(lesson, run);
        let mut problems = run.plan.problems.clone();
        if run.plan.control(lesson).is_some_and(|id| after.rows.iter().all(|row| row.id != id)) {
            problems.push("`control` names a row that is not drawn".into());
        }
        for knob in spec.knobs() {
            problems.extend(knobs::place_problem(knob, &run.plan.opening.variables, &before));
        }
        let notes: Vec<_> = after.rows.iter().flat_map(|row| &row.notes).filter(|note| note.is_due).collect();
        problems.extend(after.rows.iter().flat_map(stray_callouts));
        let is_editorial = self.rules == Rules::Course;
        if is_editorial && notes.len() > MAX_NOTES {
            problems.push(format!("the picture has more than {MAX_NOTES} callouts"));
        }
        if is_editorial && spec.is_prediction() && notes.iter().all(|note| note.tone == Tone::Plain) {
            problems.push("no callout states the result of the prediction".into());
        }
        if spec.is_prediction() && run.outcome.holding.len() != 1 {
            problems.push(format!("exactly one option must hold, but these do: {:?}", run.outcome.holding));
        }
        if let (Some(right), [holding]) = (&spec.right, &run.outcome.holding[..])
            && right != holding
        {
            problems.push(format!("the right option is {right:?}, but the run makes {holding:?} hold"));
        }
        let mut options = captions.options(spec, &run.plan.opening.variables);
        options.dedup_by(|(_, a), (_, b)| a == b);
        if spec.is_prediction() && options.len() < spec.options.len() {
            problems.push("two options have the same text".into());
        }
        let premise = &run.plan.opening.variables;
        let ending = &run.outcome.variables;
        let button = markdown::plain(&premise.fill(captions.line("button").unwrap_or_default()));
        if is_editorial && button.chars().count() > MAX_BUTTON_LETTERS {
            problems.push(format!("the button {button:?} has more than {MAX_BUTTON_LETTERS} characters"));
        }
        let lines = ["instruction", "button", "question", "target", "hint", "aside"].map(|label| captions.line(label));
        let opening_texts =
            lesson.words.paragraphs(&captions.key).iter().map(String::as_str).chain(lines.into_iter().flatten());
        let pictures = [&before, &after];
        for text in opening_texts.chain(spec.options.iter().map(|(name, _)| captions.first("option", name))) {
            self.text(&captions.key, when, text, premise, pictures);
        }
        for text in lesson.words.paragraphs(&captions.after_key()) {
            self.text(&captions.after_key(), when, text, ending, pictures);
            if is_editorial {
                problems.extend(missing_values(text, ending, &after));
            }
        }
        let replies = spec.options.iter().filter_map(|(name, _)| captions.named("option", name, premise)?.pop());
        for text in replies.chain(run.outcome.holding.first().map(|name| captions.first("reply", name))) {
            self.text(&captions.key, when, text, ending, pictures);
            if is_editorial {
                problems.extend(missing_values(text, ending, &after));
            }
        }
        for problem in problems {
            self.report(&captions.key, when, problem, SEE_FORMAT);
        }
    }

    /// Reports the placeholders of `text` that have no value, and its links to parts that neither picture draws. `key`
    /// is its section.
    fn text(&mut self, key: &str, when: &str, text: &str, variables: &Variables, pictures: [&Picture; 2]) {
        let mut holes = placeholders(text).into_iter().map(|name| format!("{{{name}}}"));
        if let Some(hole) = holes.find(|hole| !variables.knows(hole)) {
            self.report_text(key, &hole, when, format!("a placeholder has no value in: {}", text.trim_end()));
        }

        let drawn: Vec<Part> = pictures.into_iter().flat_map(parts).map(|part| Part::parse(&part)).collect();
        for span in markdown::spans(text) {
            let Inline::Tie { part: written, .. } = span else { continue };
            let part = variables.fill(&written);
            if !drawn.iter().any(|it| it.matches(&Part::parse(&part))) {
                self.report_text(
                    key,
                    &format!("]({written}"),
                    when,
                    format!("the text links to {part}, which is not drawn"),
                );
            }
        }
    }
}

/// Returns the combinations of the knobs' values, or an even selection of them.
fn combinations(play: &FreeStep) -> Vec<Vec<Value>> {
    let mut all = vec![Vec::new()];
    for knob in &play.knobs {
        let mut values = knob.domain.values();
        if values.is_empty() {
            values = vec![knob.start.clone(), knob.solution.clone(), "x".into()];
        }
        let extended = |first: &Vec<Value>| {
            values.iter().map(|it| [&first[..], std::slice::from_ref(it)].concat()).collect::<Vec<_>>()
        };
        all = all.iter().flat_map(extended).collect();
        all = all.iter().step_by(all.len().div_ceil(MAX_TRIES)).cloned().collect();
    }
    all
}

/// Returns a problem for each callout on a part that a system does not have.
fn stray_callouts(row: &Row) -> Vec<String> {
    let names = match &row.body {
        Body::System(system) => Vec::from_iter(system.participants().into_iter().map(|(name, _)| name.to_owned())),
        Body::Tiers(tiers) => tiers.subjects(),
        _ => return Vec::new(),
    };
    let items = row.notes.iter().filter_map(|note| note.item.as_deref()).flat_map(str::split_whitespace);
    let stray = items.filter(|item| names.iter().all(|name| name != item));
    stray.map(|item| format!("a callout is on {item}, which is not drawn; write one of {}", names.join(", "))).collect()
}

/// Returns a problem for each value that `text` names and `picture` does not show.
fn missing_values(text: &str, variables: &Variables, picture: &Picture) -> Vec<String> {
    // Only the page knows a scene's text, so the browser walk checks those values.
    if picture.rows.iter().any(|row| matches!(row.body, Body::Scene(_))) {
        return Vec::new();
    }
    let shown = picture.to_string();
    let words: Vec<&str> = shown.split(|c: char| !c.is_alphanumeric()).collect();
    let is_shown = |value: &String| value.split(|c: char| !c.is_alphanumeric()).all(|word| words.contains(&word));
    step::named_values(text, variables)
        .into_iter()
        .filter(|value| !is_shown(value))
        .map(|value| format!("the result names {value}, which is not drawn"))
        .collect()
}

/// Returns the names by which a text can link to the parts of `picture`.
fn parts(picture: &Picture) -> Vec<String> {
    let mut parts = Vec::new();
    for row in &picture.rows {
        parts.push(row.participant.part.clone());
        match &row.body {
            Body::Log(log) => {
                parts.extend(log.pins.iter().map(|pin| pin.part.to_owned()));
                parts.extend(log.tiles.iter().filter_map(|tile| Some(format!("key:{}", tile.key.as_ref()?))));
            }
            Body::Messages(messages) => parts.push(messages.other.part.clone()),
            Body::Group(group) => {
                parts.extend(group.queues.iter().map(|queue| format!("partition:{}", queue.name)));
                parts.extend(group.queues.iter().map(|queue| queue.reader.part.clone()));
                parts.extend(group.others.iter().map(|other| other.part.clone()));
            }
            Body::Cards(_) | Body::Nodes(_) => {
                let cards = row.body.cards();
                parts.extend(cards.iter().map(|card| card.participant.part.clone()));
                parts.extend(cards.iter().flat_map(|card| &card.chips).map(|chip| chip.part.clone()));
            }
            Body::Traffic(traffic) => parts.extend(traffic.endpoints.iter().map(|it| it.card.participant.part.clone())),
            Body::System(system) => parts.extend(system.parts()),
            Body::Tiers(tiers) => parts.extend(tiers.parts()),
            Body::Scene(scene) => {
                parts.extend(crate::format::scene::parts(*scene).iter().map(|kind| (*kind).to_owned()))
            }
            Body::Lines(_) | Body::Lane(_) | Body::Tally(_) | Body::Shelf(_) | Body::Plot(_) | Body::Bands(_) => {}
        }
    }
    parts
}
