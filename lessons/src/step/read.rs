//! Reads and validates the declarations of directed steps.

mod identity;
mod traffic;

use lab_common::sorted::SortedSet;
use lab_sim::goal::{Expr, Value, event_fields};
use toml::Spanned;

use super::{
    Callout, Card, DeclaredRow, Domain, FreeStep, Hop, Knob, RowKind, StepSpec, Track, fields,
    picture::{Heading, Tone},
    raw::{RawCallout, RawItem, RawKnob, RawNamed, RawRow},
    run::{HISTORY_MARK, split_condition},
    text::PICTURE,
    traffic::PER_SECOND,
};
use crate::format::{
    diagnostic::SEE_FORMAT,
    model::{Reader, waiting_lines},
    raw::{RawLesson, RawStep, Text},
};

/// The labels of the lines that may also stand in the section `picture`.
pub(crate) const PICTURE_LABELS: [&str; 8] = ["name", "pin", "done", "busy", "held", "again", "dropped", "empty"];
pub(crate) const STEP_LABELS: [&str; 13] = [
    "instruction",
    "result",
    "button",
    "aside",
    "question",
    "option",
    "callout",
    "target",
    "knob",
    "choice",
    "figure",
    "reply",
    "hint",
];
const ROWS: [&str; 15] = [
    "log",
    "partitions",
    "replicas",
    "replica",
    "lane",
    "shares",
    "tally",
    "group",
    "piles",
    "placement",
    "nodes",
    "metadata",
    "files",
    "scene",
    "system",
];
const PINS: [&str; 7] =
    ["committed", "position", "share-start", "high-watermark", "last-stable-offset", "log-start", "log-end"];
const STAMPS: [&str; 7] = ["batch", "segment", "disk", "producer", "epoch", "transaction", "header"];
/// The scenes that have a layout of their own, and so can be a row.
const SCENES: [&str; 11] = [
    "mirror",
    "join",
    "windows",
    "transaction",
    "batch",
    "tiered",
    "directories",
    "gate",
    "sizing",
    "dashboard",
    "machine",
];
/// The most values that a knob's range may have.
const MAX_VALUES: i64 = 100;

/// Returns `names` and the names of the knobs. With `has_events`, also adds the event fields that callouts and messages
/// can use.
pub(crate) fn variables(lesson: &RawLesson, names: &[String], has_events: bool) -> Vec<String> {
    let mut all = names.to_vec();
    all.extend(lesson.steps.iter().flat_map(|step| &step.knobs).map(|knob| knob.name.get_ref().clone()));
    let callouts = lesson.steps.iter().flat_map(|step| &step.callouts).map(|callout| &callout.at);
    let patterns = callouts.chain(lesson.rows.values().flat_map(|row| &row.items).map(|item| &item.at)).flatten();
    let known: Vec<&str> = all.iter().map(String::as_str).collect();
    let patterns = patterns.filter(|_| has_events).filter_map(|text| Expr::parse(text.get_ref(), &known).ok());
    let fields: Vec<String> = patterns.filter_map(|it| event_fields(&it)).flatten().map(ToString::to_string).collect();
    all.extend(fields);
    all.extend(has_events.then(|| PER_SECOND.into()));
    all
}

/// Returns the keys of the sections that a directed lesson may have beside those of its steps.
pub(crate) fn sections(lesson: &RawLesson) -> Vec<String> {
    let after = lesson.steps.iter().map(|step| format!("step.{}.after", step.name.get_ref()));
    after.chain(lesson.rows.keys().map(|name| format!("row.{name}"))).chain([PICTURE.to_owned()]).collect()
}

/// Returns the `[live]` values whose names occur in the values of the rows in `subject`, directly or through each other.
fn sampled_values(lesson: &RawLesson, subject: &[String]) -> Vec<String> {
    let mut unread: Vec<&Text> = Vec::new();
    for (name, row) in &lesson.rows {
        if subject.contains(name) && ["plot", "bands"].contains(&row.kind.get_ref().as_str()) {
            unread.extend(&row.values);
            unread.extend(row.items.iter().filter_map(|item| item.value.as_ref()));
        }
    }
    let mut found: Vec<String> = Vec::new();
    while let Some(text) = unread.pop() {
        for (name, definition) in &lesson.live {
            let mut words = text.get_ref().split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            if !found.contains(name) && words.any(|word| word == name.as_str()) {
                found.push(name.clone());
                unread.push(definition);
            }
        }
    }
    found
}

fn texts(texts: &[Text]) -> Vec<String> {
    texts.iter().map(|text| text.get_ref().clone()).collect()
}

fn knob_value(text: &Text) -> Value {
    text.get_ref().parse::<i64>().map_or_else(|_| text.get_ref().as_str().into(), Value::Int)
}

impl Reader<'_> {
    /// Reads the `[row.NAME]` tables, and checks the sections that belong to no single step.
    pub(crate) fn declared_rows(&mut self, lesson: &RawLesson, names: &[String]) -> Vec<DeclaredRow> {
        let in_words = variables(lesson, names, true);
        let names = variables(lesson, names, false);
        let optional = sections(lesson).into_iter().filter(|key| self.words.has(key) && !key.starts_with("row."));
        for key in optional.collect::<Vec<_>>() {
            self.section(self.lesson, &lesson.start.scenario, &key, &in_words);
            self.check_labels(&key, &PICTURE_LABELS[..if key == PICTURE { PICTURE_LABELS.len() } else { 0 }], &[]);
        }
        let mut rows = Vec::new();
        for (name, row) in &lesson.rows {
            if !lesson
                .steps
                .iter()
                .flat_map(|step| step.subject.iter().chain(&step.show_me))
                .any(|it| it.get_ref() == name)
            {
                self.report(self.lesson, &row.kind, format!("no step draws the row {name}"), "add it to a `subject`");
            }
            let key = format!("row.{name}");
            self.section(self.lesson, &row.kind, &key, &in_words);
            let items: Vec<&str> = row.items.iter().map(|item| item.name.get_ref().as_str()).collect();
            self.check_labels(&key, &[&items[..], &["state", "none"]].concat(), &items);
            rows.extend(self.row_kind(lesson, row, &names).map(|kind| DeclaredRow { name: name.clone(), kind }));
        }
        rows
    }

    fn row_kind(&mut self, lesson: &RawLesson, row: &RawRow, names: &[String]) -> Option<RowKind> {
        let kinds = ["messages", "cards", "shelf", "plot", "bands", "lines", "link"];
        Some(match kinds[self.one_of(&row.kind, &kinds)?] {
            "messages" => RowKind::Messages {
                left: self.required(&row.kind, &row.left, "left")?.get_ref().clone(),
                right: self.required(&row.kind, &row.right, "right")?.get_ref().clone(),
                hops: row.items.iter().filter_map(|item| self.hop(item, names)).collect(),
            },
            "cards" => RowKind::Cards(row.items.iter().map(|item| self.card(item, names)).collect()),
            "shelf" => RowKind::Shelf {
                part: row.part.as_ref().map(|part| part.get_ref().clone()),
                keys: self.optional(&row.keys, names),
                values: self.required_expr(&row.kind, &row.values, "values", names)?,
                bad: self.optional(&row.bad, names),
            },
            "link" => RowKind::Traffic(self.traffic(row, names)?),
            "plot" if row.values.is_some() || row.below.is_some() || row.items.is_empty() => RowKind::Plot {
                value: self.required_expr(&row.kind, &row.values, "value", names)?,
                below: self.optional(&row.below, names),
            },
            "lines" => RowKind::Lines {
                values: self.optional(&row.values, names),
                items: row.items.iter().map(|item| self.card(item, names)).collect(),
            },
            _ => {
                let band = |item: &RawItem| {
                    let value = self.required_expr(&item.name, &item.value, "value", names)?;
                    let is_identity =
                        row.kind.get_ref() == "bands" && identity::is_identity(lesson, item.value.as_ref()?.get_ref());
                    Some(Track {
                        name: item.name.get_ref().clone(),
                        value,
                        max: self.optional(&item.max, names),
                        is_identity,
                    })
                };
                RowKind::Bands(row.items.iter().filter_map(band).collect())
            }
        })
    }

    fn hop(&mut self, item: &RawItem, names: &[String]) -> Option<Hop> {
        let pattern = self.required(&item.name, &item.at, "at")?;
        let (at, with_fields) = self.pattern(pattern, names)?;
        let heading = item.to.as_ref().and_then(|to| self.one_of(to, &["right", "left"]));
        Some(Hop {
            name: item.name.get_ref().clone(),
            at,
            heading: heading.map_or(Heading::Nowhere, |index| [Heading::Right, Heading::Left][index]),
            lost: self.optional(&item.lost, &with_fields),
            tone: self.tone(&item.result),
        })
    }

    fn card(&mut self, item: &RawItem, names: &[String]) -> Card {
        let value = self.optional(&item.value, names);
        let gauge = value.and_then(|value| Some((value, self.required_expr(&item.name, &item.max, "max", names)?)));
        Card { gauge, ..self.plain_card(item, names) }
    }

    fn plain_card(&mut self, item: &RawItem, names: &[String]) -> Card {
        Card {
            name: item.name.get_ref().clone(),
            part: item.part.as_ref().unwrap_or(&item.name).get_ref().clone(),
            when: self.optional(&item.when, names),
            good: self.optional(&item.good, names),
            bad: self.optional(&item.bad, names),
            gauge: None,
        }
    }

    /// Reads what `step` draws and asks. `rows` are the lesson's declared rows.
    pub(crate) fn spec(
        &mut self,
        lesson: &RawLesson,
        step: &RawStep,
        rows: &[DeclaredRow],
        names: &[String],
    ) -> StepSpec {
        let names = &variables(lesson, names, false);
        self.check_kind(step);
        let drawn = if step.subject.is_empty() { &step.show_me } else { &step.subject };
        for row in &step.subject {
            self.check_placeholders(self.lesson, row, names);
        }
        for row in drawn {
            let declared = lesson.rows.keys().map(String::as_str);
            self.check_prefix(row, row.get_ref(), &ROWS.into_iter().chain(declared).collect::<Vec<_>>());
            if let Some(scene) = row.get_ref().strip_prefix("scene:") {
                self.check_prefix(row, scene, &SCENES);
            }
        }
        for pin in &step.pins {
            self.check_prefix(pin, pin.get_ref().trim_start_matches("was:"), &PINS);
            self.check_placeholders(self.lesson, pin, names);
        }
        step.stamp.iter().for_each(|stamp| self.check_prefix(stamp, stamp.get_ref(), &STAMPS));
        let lines = step.prepare.iter().chain(&step.lines).filter(|_| !step.has_alert());
        for line in lines.filter(|line| line.get_ref() != HISTORY_MARK) {
            self.directed_line(step, line, names);
        }
        let options = if step.knobs.is_empty() { &step.options } else { &step.replies };
        let option = |it: &RawNamed| (it.name.get_ref().clone(), self.optional(&it.holds, names));
        let options = options.iter().map(option).collect();
        let subject = texts(drawn);
        let done = step.done.as_ref().map(|done| waiting_lines(done.get_ref()));
        self.check_step_words(step);
        StepSpec {
            rows: rows.iter().filter(|row| subject.contains(&row.name)).cloned().collect(),
            sampled: sampled_values(lesson, &subject),
            subject,
            pins: texts(&step.pins),
            stamp: step.stamp.as_ref().map(|stamp| stamp.get_ref().clone()),
            offsets: self.optional(&step.offsets, names),
            prepare: texts(&step.prepare),
            lines: texts(&step.lines).into_iter().chain(done.into_iter().flatten()).collect(),
            control: step.control.as_ref().map(|control| control.get_ref().clone()),
            callouts: step.callouts.iter().map(|callout| self.callout(callout, names)).collect(),
            options,
            right: self.right_option(step),
            is_on_request: step.subject.is_empty(),
            lender: None,
            is_borrowed: false,
            play: (step.kind.get_ref() == "play").then(|| self.play(step, names)).flatten(),
        }
    }

    fn right_option(&mut self, step: &RawStep) -> Option<String> {
        let right = step.right.as_ref()?;
        if step.options.is_empty() {
            self.report(self.lesson, right, "only a prediction with `option` has a right option", "remove `right`");
            return None;
        }

        let names: Vec<&str> = step.options.iter().map(|option| option.name.get_ref().as_str()).collect();
        self.one_of(right, &names).map(|index| names[index].to_owned())
    }

    /// Checks that the step has the keys that its kind needs, and none that it would ignore.
    fn check_kind(&mut self, step: &RawStep) {
        let kind = step.kind.get_ref().as_str();
        let is_run = kind == "play" || step.engine_kind() == "observe";
        let has_lines = !step.lines.is_empty() || !step.prepare.is_empty() || step.done.is_some();
        let scenes = step.subject.iter().filter(|row| row.get_ref().starts_with("scene:")).count();
        let is_highlighted = is_run && scenes == 0 && !step.highlight.is_empty();
        let has_knobs = !step.knobs.is_empty() || !step.replies.is_empty() || step.target.is_some();
        let is_undirected = is_highlighted || step.diagram.is_some() || !step.offer.is_empty();
        let lacks_condition = step.options.len() == 1 || step.options.iter().any(|option| option.holds.is_none());
        let lacks_last_reply = step.replies.last().is_none_or(|reply| reply.holds.is_some());
        let mistakes = [
            (
                kind == "act" && !step.has_alert(),
                "a directed lesson has no act step",
                "write kind = \"observe\" with a `control`",
            ),
            (is_run && step.subject.is_empty(), "the step has no subject", "write subject = [\"log:orders-0\"]"),
            (!is_run && has_lines && !step.has_alert(), "this kind of step runs no lines", "write kind = \"observe\""),
            (kind != "play" && has_knobs, "only a free step has knobs, replies and a target", "write kind = \"play\""),
            (
                kind != "predict" && !step.options.is_empty(),
                "only a prediction has options",
                "write kind = \"predict\"",
            ),
            (lacks_condition, "a prediction needs two or more options with `holds`", "add them"),
            (kind == "play" && step.knobs.is_empty(), "the free step has no knob", "write knob = [{ name = ... }]"),
            (kind == "play" && lacks_last_reply, "a try may get no reply", "end `reply` with one that has no `holds`"),
            (
                !step.show_me.is_empty() && (step.quiz.is_none() || !step.subject.is_empty()),
                "`show_me` needs a step with a `quiz` and no `subject`",
                "remove it",
            ),
            (scenes > 1, "a picture has at most one scene", "draw the other in a step of its own"),
            (is_undirected, "a directed step has no highlight, diagram or offer", "draw them as rows and callouts"),
        ];
        for (_, problem, cure) in mistakes.into_iter().filter(|(is_made, ..)| *is_made) {
            self.report(self.lesson, &step.name, problem, cure);
        }
    }

    fn check_step_words(&mut self, step: &RawStep) {
        let key = format!("step.{}", step.name.get_ref());
        let required: &[&str] = match step.engine_kind() {
            _ if step.kind.get_ref() == "play" => &["target", "hint"],
            "observe" if step.options.is_empty() => &["instruction", "button"],
            "observe" => &["instruction", "button", "question"],
            _ => &[],
        };
        self.check_labels(&key, &[&STEP_LABELS[..], &PICTURE_LABELS].concat(), required);
        for label in ["instruction", "button", "aside", "question", "target", "hint"] {
            if self.words.labels(&key, label).count() > 1 {
                let problem = format!("en.md has several lines `- {label}:` for this step");
                self.report_text(&key, &format!("- {label}:"), problem, "join them, because only one is shown");
            }
        }
        let named = |label, items: &'_ [RawNamed], count| {
            items.iter().map(move |it| (label, it.name.clone(), count)).collect::<Vec<_>>()
        };
        let mut lines =
            [named("option", &step.options, 3), named("reply", &step.replies, 2), named("figure", &step.figures, 2)]
                .concat();
        lines.extend(step.callouts.iter().map(|it| ("callout", it.name.clone(), 2)));
        lines.extend(step.knobs.iter().map(|it| ("knob", it.name.clone(), 2)));
        for (label, name, count) in lines {
            let found =
                self.words.labels(&key, label).map(fields).any(|it| it[0] == name.get_ref() && it.len() >= count);
            if !found {
                let rest = if count == 3 { "Text | Reply" } else { "Text" };
                let cure = format!("write \"- {label}: {} | {rest}\" under ## {key}", name.get_ref());
                self.report(self.lesson, &name, format!("en.md has no text for this {label}"), cure);
            }
        }
    }

    fn directed_line(&mut self, step: &RawStep, text: &Text, names: &[String]) {
        let (condition, line) = split_condition(text.get_ref());
        let part = |part: &str| Spanned::new(text.span(), part.to_owned());
        let is_misplaced = condition.is_some() && step.kind.get_ref() != "play";
        let verb = line.split_whitespace().next().unwrap_or_default();
        if is_misplaced || crate::format::line::split(line).count() > 1 || ["step", "answer", "alert"].contains(&verb) {
            self.report(
                self.lesson,
                text,
                "this step cannot run this line",
                "write one action, wait or until per line",
            );
        }
        if let Some(condition) = condition {
            self.expr(self.lesson, &part(condition), names);
        }
        self.line(self.lesson, &part(line), names, &SortedSet::new());
    }

    fn callout(&mut self, raw: &RawCallout, names: &[String]) -> Callout {
        let (at, with_fields) = raw.at.as_ref().and_then(|at| self.pattern(at, names)).unzip();
        let with_fields = with_fields.unwrap_or_else(|| names.to_vec());
        self.check_placeholders(self.lesson, &raw.on, &with_fields);
        if let (Some(holds), None) = (&raw.holds, &raw.result) {
            self.report(self.lesson, holds, "only a result callout has `holds`", "add `result`, or remove `holds`");
        }

        Callout {
            name: raw.name.get_ref().clone(),
            on: raw.on.get_ref().clone(),
            at,
            is_last: raw.last,
            offset: self.optional(&raw.offset, &with_fields),
            when: self.optional(&raw.when, names),
            holds: self.optional(&raw.holds, &with_fields),
            tone: self.tone(&raw.result),
        }
    }

    fn play(&mut self, step: &RawStep, names: &[String]) -> Option<FreeStep> {
        let mut knobs = Vec::new();
        for raw in &step.knobs {
            let Some(knob) = self.knob(raw) else { continue };
            if let Some(on) = &raw.on {
                self.check_placeholders(self.lesson, on, names);
                self.check_place(step, &knob, on);
            }
            knobs.push(knob);
        }

        let figure =
            |it: &RawNamed| Some((it.name.get_ref().clone(), self.required_expr(&it.name, &it.holds, "value", names)?));
        let figures = step.figures.iter().filter_map(figure).collect();
        step.setting.iter().for_each(|setting| _ = self.check_placeholders(self.lesson, setting, names));
        Some(FreeStep {
            knobs,
            setting: step.setting.as_ref().map(|setting| setting.get_ref().clone()),
            target: self.required_expr(&step.name, &step.target, "target", names)?,
            figures,
        })
    }

    fn knob(&mut self, raw: &RawKnob) -> Option<Knob> {
        let by = raw.by.unwrap_or(1);
        let is_short = |from: i64, to: i64| to.checked_sub(from).is_some_and(|it| (1..MAX_VALUES).contains(&(it / by)));
        let domain = match (raw.range.as_deref(), &raw.choices) {
            (Some(&[from, to]), None) if by > 0 && is_short(from, to) => Domain::Range { from, to, by },
            (None, Some(choices)) => Domain::Choices(choices.iter().map(knob_value).collect()),
            (None, None) => Domain::Word,
            _ => {
                let cure = format!("write `choices`, or range = [FROM, TO] with 2 to {MAX_VALUES} values");
                self.report(self.lesson, &raw.name, "the knob's values are not valid", cure);
                return None;
            }
        };
        let [start, solution] = [&raw.start, &raw.solution].map(|text| {
            let value = if domain == Domain::Word { text.get_ref().as_str().into() } else { knob_value(text) };
            if !domain.contains(&value) {
                self.report(self.lesson, text, "the knob cannot have this value", "use one of its range or choices");
            }
            value
        });
        let on = raw.on.as_ref().map(|on| on.get_ref().clone());
        Some(Knob { name: raw.name.get_ref().clone(), domain, start, solution, on })
    }

    /// Checks that the page has a control for this kind of knob at the place `on`.
    fn check_place(&mut self, step: &RawStep, knob: &Knob, on: &Text) {
        let placeholder = format!("{{{}}}", knob.name);
        let has_row_per_value = on.get_ref().contains(&placeholder);
        let has_label = self.words.label(&format!("step.{}", step.name.get_ref()), "button").is_some();
        let has_button = step.control.is_some() || step.knobs.iter().any(|it| it.choices.is_some() && it.on.is_some());
        let waits_first = step.lines.first().is_some_and(|line| *line.get_ref() == format!("wait {placeholder}ms"));
        let is_moment = knob.is_moment();
        let is_range = matches!(knob.domain, Domain::Range { .. });
        let is_choice = matches!(knob.domain, Domain::Choices(_));

        let (problem, cure) = if is_moment && !is_range {
            ("a moment needs a range of milliseconds", "write `range` and `by`")
        } else if is_moment && !waits_first {
            ("the step does not wait for this moment first", "begin `do` with \"wait {KNOB}ms\"")
        } else if is_moment && knob.domain.values().last() != Some(&knob.start) {
            ("a moment must start at its highest value", "change `start`")
        } else if is_moment && !has_button {
            ("no button sets this moment", "add `control`, or a knob with `choices` and `on`")
        } else if is_choice && !has_row_per_value {
            ("each choice needs a row of its own", "name the knob in `on`, as in \"broker:{KNOB}\"")
        } else if !is_choice && has_row_per_value {
            ("only a knob with `choices` has a row for each value", "name one row")
        } else if (is_moment || is_choice) && !has_label {
            ("en.md has no text for this knob's button", "add a line `- button:` to the step")
        } else {
            return;
        };
        self.report(self.lesson, on, problem, cure.replace("KNOB", &knob.name));
    }

    /// Parses an event pattern. Also returns `names` with the event's fields.
    fn pattern(&mut self, text: &Text, names: &[String]) -> Option<(Expr, Vec<String>)> {
        let pattern = self.expr(self.lesson, text, names)?;
        let Some(fields) = event_fields(&pattern) else {
            self.report(self.lesson, text, "this is not an event", "write a pattern such as Appended{leader: true}");
            return None;
        };
        Some((pattern, names.iter().cloned().chain(fields.iter().map(ToString::to_string)).collect()))
    }

    fn tone(&mut self, result: &Option<Text>) -> Tone {
        let index = result.as_ref().and_then(|result| self.one_of(result, &["good", "bad"]));
        index.map_or(Tone::Plain, |index| [Tone::Good, Tone::Bad][index])
    }

    /// Checks that `text`, up to its first colon, is one of `allowed`.
    fn check_prefix(&mut self, at: &Text, text: &str, allowed: &[&str]) {
        self.one_of(&Spanned::new(at.span(), text.split(':').next().unwrap_or_default().to_owned()), allowed);
    }

    fn optional(&mut self, text: &Option<Text>, names: &[String]) -> Option<Expr> {
        self.expr(self.lesson, text.as_ref()?, names)
    }

    /// Returns `text`, the value of `key` in the table of `owner`, or reports that it is missing.
    fn required<'t>(&mut self, owner: &Text, text: &'t Option<Text>, key: &str) -> Option<&'t Text> {
        if text.is_none() {
            self.report(self.lesson, owner, format!("`{key}` is missing"), SEE_FORMAT);
        }
        text.as_ref()
    }

    fn required_expr(&mut self, owner: &Text, text: &Option<Text>, key: &str, names: &[String]) -> Option<Expr> {
        let text = self.required(owner, text, key)?;
        self.expr(self.lesson, text, names)
    }
}
