//! Reads the parts of a lesson that only the scene view uses: each step's scene, action and snippet.

use lab_common::sorted::{SortedMap, SortedSet};

use super::{Script, Step, StepKind, reader::Reader};
use crate::{
    format::{
        line, markdown,
        raw::{RawAlert, RawLesson, RawStep, Text},
        scene::{Part, SCENE_VERBS, Scene, SceneStep, Snippet},
        words::Inline,
    },
    questions::quiz::evidence_key,
    run::alert::{Rule, Task, Trial},
};

/// The labels allowed in a lesson step's `- label: text` list items in `en.md`.
pub(crate) const SCENE_LABELS: [&str; 8] =
    ["instruction", "button", "result", "hint", "aside", "offer", "reply", "unmet"];
/// The parts that stand beside any scene.
const SIDE_PARTS: [&str; 2] = ["box", "properties"];
const MAX_SPEED: u32 = 10;
/// The script command that automatic playthroughs run after each lesson step. The web page also waits there, so that
/// records in flight can arrive.
const PAUSE: &str = "wait 100ms";

impl Reader<'_> {
    /// Reads and validates each lesson step's scene (its diagram), highlights and commands. Returns one entry per step.
    /// `names` lists the variables that placeholders may use.
    ///
    /// A step without a scene keeps the previous one. If the first step has none, all entries are `None`.
    pub(super) fn scene_steps(&mut self, lesson: &RawLesson, names: &[String]) -> Vec<Option<SceneStep>> {
        let steps = &lesson.steps;
        for (name, text) in &lesson.code {
            if steps.iter().all(|step| step.code.as_ref().is_none_or(|code| code.get_ref() != name)) {
                self.report(
                    self.lesson,
                    text,
                    format!("no step shows snippet {name:?}"),
                    format!("write code = {name:?} in one"),
                );
            }
        }
        let uses_scenes = |step: &&RawStep| {
            step.scene.is_some() || !step.highlight.is_empty() || !step.lines.is_empty() || step.speed.is_some()
        };
        if !lesson.has_scenes() {
            if let Some(step) = steps.iter().find(uses_scenes) {
                let problem = "scene, highlight, do and speed need a scene from the first step on";
                self.report(self.lesson, &step.name, problem, "name one in the first step, as in scene = \"flow\"");
            }
            return vec![None; steps.len()];
        }
        let mut scene = Scene::Flow;
        let rows = self.declared_rows(lesson, names);
        let read = |step: &RawStep| {
            scene = step.scene.as_ref().and_then(|name| self.scene(name)).unwrap_or(scene);
            let code = self.snippet(step, &lesson.code);
            if lesson.is_directed() {
                let spec = Some(Box::new(self.spec(lesson, step, &rows, names)));
                let is_run = step.engine_kind() == "observe" || step.has_alert();
                let lines = step.prepare.iter().chain(&step.lines).filter(|_| is_run).map(|it| it.get_ref().clone());
                let until = step.done.as_ref().filter(|_| is_run).map(|done| done.get_ref().clone());
                let speed = step.speed.unwrap_or(1).clamp(1, MAX_SPEED);
                let lines = lines.collect();
                return Some(SceneStep {
                    scene,
                    highlight: step.highlight.iter().map(|part| part.get_ref().clone()).collect(),
                    lines,
                    speed,
                    code,
                    diagram: None,
                    until,
                    spec,
                });
            }
            if !step.subject.is_empty() || !step.options.is_empty() || !step.callouts.is_empty() {
                let cure = "give the first step a `subject`";
                self.report(self.lesson, &step.name, "this step is directed, but the first is not", cure);
            }
            let diagram = step.diagram.as_ref().map(|name| self.diagram(name, names));
            Some(SceneStep { code, diagram, ..self.scene_step(step, scene, names, lesson.is_incident) })
        };
        steps.iter().map(read).collect()
    }

    fn scene(&mut self, name: &Text) -> Option<Scene> {
        let scene = Scene::named(name.get_ref());
        if scene.is_none() {
            let known = Scene::ALL.map(Scene::name).join(", ");
            self.report(
                self.lesson,
                name,
                format!("there is no scene {:?}", name.get_ref()),
                format!("write one of {known}"),
            );
        }
        scene
    }

    /// Checks that each sentence of a prediction's evidence links to a part of the step's scene.
    pub(super) fn check_evidence_parts(&mut self, steps: &[Step]) {
        for step in steps {
            let (StepKind::Predict(quiz), Some(scene)) = (&step.kind, &step.scene) else { continue };
            let key = evidence_key(quiz);
            let mistake = |text: &String| match Part::first_in(text) {
                Some(part) => unknown_part(scene.scene, &part.kind),
                None => Some((format!("{text:?} points to nothing"), "link a word to a part: [ISR](isr)".into())),
            };
            let found = self.words.items(&key).iter().filter_map(mistake).collect();
            self.report_words(&key, found);
        }
    }

    fn snippet(&mut self, step: &RawStep, snippets: &SortedMap<String, Text>) -> Option<Snippet> {
        let name = step.code.as_ref().or(step.line.as_ref())?;
        let Some((text, line)) =
            step.code.as_ref().and_then(|name| snippets.get(name.get_ref())).zip(step.line.as_ref())
        else {
            self.report(
                self.lesson,
                name,
                "the snippet or its line is missing",
                "write code = \"NAME\" from [code], and line = \"TEXT\"",
            );
            return None;
        };
        let lines = text.get_ref().lines().enumerate().filter(|(_, text)| text.contains(line.get_ref().as_str()));
        let [(current, _)] = lines.collect::<Vec<_>>()[..] else {
            self.report(
                self.lesson,
                line,
                "this text is not on exactly one line of the snippet",
                "quote a unique part of the line to highlight",
            );
            return None;
        };
        Some(Snippet { name: name.get_ref().clone(), text: text.get_ref().clone(), current })
    }

    fn scene_step(&mut self, step: &RawStep, scene: Scene, names: &[String], is_incident: bool) -> SceneStep {
        let (source, kind) = (self.lesson, step.kind.get_ref().as_str());
        for part in &step.highlight {
            self.check_placeholders(source, part, names);
            if let Some((problem, cure)) = unknown_part(scene, part.get_ref()) {
                self.report(source, part, problem, cure);
            }
        }
        for text in &step.lines {
            self.line(source, text, names, &SortedSet::new());
            let verb = text.get_ref().split_whitespace().next().unwrap_or_default();
            if line::split(text.get_ref()).count() > 1 || ["step", "mark"].contains(&verb) {
                self.report(source, text, "a step cannot run this line", "write one action, wait or until per line");
            } else if kind == "act"
                && line::is_action(text.get_ref())
                && !SCENE_VERBS.contains(&verb)
                && step.offer.is_empty()
            {
                let cure = format!("write kind = \"observe\", add offers, or use one of {}", SCENE_VERBS.join(", "));
                self.report(source, text, format!("scenes have no button for {verb:?}"), cure);
            }
        }
        let labels = self.words.labels(&format!("step.{}", step.name.get_ref()), "offer").count();
        let mut require = |holds: bool, problem: &str, cure: &str| {
            if !holds {
                self.report(source, &step.name, problem, cure);
            }
        };
        let (is_run, speed) = (["act", "observe"].contains(&kind), step.speed.unwrap_or(1));
        require(kind == "act" || step.offer.is_empty(), "only an act step has offers", "move the lines to do = [...]");
        require(labels == step.offer.len(), "each offer needs a label", "write one \"- offer: ...\" line for each");
        require(is_run || step.lines.is_empty(), "this kind of step runs no lines", "write kind = \"observe\"");
        require(
            kind != "act" || is_incident || !step.lines.is_empty(),
            "the expected action is missing",
            "write do = [\"kill 1\"]",
        );
        require((1..=MAX_SPEED).contains(&speed), "the speed is out of range", &format!("write 1 to {MAX_SPEED}"));
        self.step_words(step, scene);
        let texts = |texts: &[Text]| texts.iter().map(|text| text.get_ref().clone()).collect();
        let until = step.done.as_ref().map(|done| done.get_ref().clone());
        let (highlight, lines) = (texts(&step.highlight), texts(&step.lines));
        SceneStep { scene, until, highlight, lines, speed, code: None, diagram: None, spec: None }
    }

    /// Reports problems in a lesson step's English text (`en.md`). List items must start with a known label, such as
    /// `instruction:`, and the labels that the step requires must be present. Links into the step's diagram, `scene`,
    /// must name a part that exists.
    fn step_words(&mut self, step: &RawStep, scene: Scene) {
        let key = format!("step.{}", step.name.get_ref());
        let required: &[&str] = match step.kind.get_ref().as_str() {
            "observe" => &["instruction", "button"],
            "act" => &["instruction"],
            _ => &[],
        };
        self.check_labels(&key, &SCENE_LABELS, required);

        let texts = self.words.paragraphs(&key).iter().chain(self.words.items(&key));
        for span in Vec::from_iter(texts.flat_map(|text| markdown::spans(text))) {
            if let Inline::Tie { part, .. } = span
                && let Some((problem, cure)) = unknown_part(scene, &part)
            {
                self.report_text(&key, &format!("]({part}"), problem, cure);
            }
        }
    }

    /// Checks the labels of the `- label: text` items in section `key` of `en.md`. Every label must be in `known`, and
    /// every label in `required` must occur.
    pub(crate) fn check_labels(&mut self, key: &str, known: &[&str], required: &[&str]) {
        for item in self.words.items(key).to_vec() {
            if item.split_once(": ").is_none_or(|(label, _)| !known.contains(&label)) {
                let cure = match known {
                    [] => "start a list item with * instead".to_owned(),
                    _ => format!("start it with one of {}, or with * for a list item", known.join(", ")),
                };
                let start = format!(" {}", item.split(' ').next().unwrap_or_default());
                self.report_text(key, &start, format!("{item:?} has no known label"), cure);
            }
        }

        let missing = required.iter().filter(|label| self.words.has(key) && self.words.label(key, label).is_none());
        let found = missing.map(|label| (format!("{key} has no {label}"), format!("add the line \"- {label}: ...\"")));
        self.report_words(key, found.collect());
    }

    /// Reports a problem at the line of section `key` that contains `text`.
    pub(crate) fn report_text(&mut self, key: &str, text: &str, problem: String, cure: impl Into<String>) {
        self.troubles.push(self.english.at_line(self.words.line_with(key, text), problem, cure));
    }

    pub(super) fn report_words(&mut self, key: &str, found: Vec<(String, String)>) {
        let line = self.words.line(key);
        self.troubles.extend(found.into_iter().map(|(problem, cure)| self.english.at_line(line, problem, cure)));
    }

    /// Reads the `[alert]` table. The section `alert` of `en.md` has a label for each trial.
    pub(super) fn alert(&mut self, raw: &RawAlert) -> Task {
        self.section(self.lesson, &raw.draft, "alert", &[]);
        let names: Vec<&str> = raw.trials.iter().map(|trial| trial.name.as_str()).collect();
        self.check_labels("alert", &names, &names);
        if let Err(why) = Rule::parse(raw.draft.get_ref()) {
            self.report(self.lesson, &raw.draft, why, "write CONDITION for DURATION");
        }
        let trials = raw.trials.iter().map(|trial| {
            trial.lines.iter().for_each(|line| self.line(self.lesson, line, &[], &SortedSet::new()));
            let lines = trial.lines.iter().map(|line| line.get_ref().clone()).collect();
            Trial { name: trial.name.clone(), must_fire: trial.fires, lines }
        });
        Task { draft: raw.draft.get_ref().clone(), trials: trials.collect() }
    }

    pub(crate) fn one_of(&mut self, text: &Text, allowed: &[&str]) -> Option<usize> {
        let index = allowed.iter().position(|word| word == text.get_ref());
        if index.is_none() {
            let problem = format!("{:?} is not allowed here", text.get_ref());
            self.report(self.lesson, text, problem, format!("write one of {}", allowed.join(", ")));
        }
        index
    }
}

fn unknown_part(scene: Scene, text: &str) -> Option<(String, String)> {
    let kind = Part::parse(text).kind;
    let problem = || format!("the {} scene has no part {kind:?}", scene.name());
    let is_known = crate::format::scene::parts(scene).iter().chain(&SIDE_PARTS).any(|part| *part == kind);
    (!is_known).then(|| (problem(), format!("write one of {}", crate::format::scene::parts(scene).join(", "))))
}

/// Returns the script commands that perform a lesson step, such as `kill 1`. If the step has a completion condition,
/// they end by waiting for it and pausing briefly. A step without a diagram (the older lesson format) has no commands.
pub(crate) fn step_lines(step: &Step) -> Vec<String> {
    let Some(scene) = &step.scene else { return Vec::new() };
    scene.lines.iter().cloned().chain(scene.until.iter().flat_map(|done| waiting_lines(done))).collect()
}

/// Returns the lines that wait until the condition `done` is true, and then pause briefly.
pub(crate) fn waiting_lines(done: &str) -> [String; 2] {
    [format!("until {done}"), PAUSE.to_owned()]
}

/// Builds a script that performs a lesson's `steps` in order and answers each prediction question correctly. `lesson
/// check` runs it to test the commands behind the page's buttons.
pub(super) fn walk(steps: &[Step]) -> Script {
    let mut lines = Vec::new();
    for step in steps {
        if let StepKind::Predict(quiz) = &step.kind {
            lines.push(format!("answer {quiz} right"));
        }
        lines.extend(step_lines(step));
    }
    Script { name: "the steps in order".into(), fails: None, lines }
}
