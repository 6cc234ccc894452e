//! A whole lesson as a plain page. The steps are simulated, because their text has the figures of the run.

use std::rc::Rc;

use lab_lessons::{
    course::{
        catalog::course_entries,
        glossary::{self, Piece},
    },
    format::{
        fill::Variables,
        model::{Lesson, StepKind},
        words::Inline,
    },
    run::progress::Progress,
    step::{self, Captions, StepRun, StepSpec},
};
use yew::prelude::*;

use super::{catalog::Step, figure, heading};
use crate::{
    pages::{embed::solution, frame::snippet::snippet, site::Chapter},
    state::{backend::Sim, challenge},
    views::widgets::{
        markdown::{formatted, formatted_with, paragraph_with},
        text::filled,
    },
};

/// Renders a lesson's text, and links each glossary term where it first appears.
struct Writer<'a> {
    lesson: &'a Lesson,
    linked: Vec<&'static str>,
}

pub(super) fn article(name: &str) -> Result<Html, String> {
    let lesson = lab_lessons::course::lesson(name)?;
    let mut writer = Writer { lesson: &lesson, linked: Vec::new() };
    let steps = if step::is_directed(&lesson) { writer.directed_steps()? } else { writer.incident()? };
    let position =
        course_entries().iter().position(|entry| entry.name == name).ok_or("the course does not list the lesson")?;
    let label = format!("{} · {} min", lesson.module, course_entries()[position].minutes);
    let neighbour = |text: &str, index: Option<usize>| {
        let entry = course_entries().get(index?)?;
        Some(
            html! { <p class="hb-see"><span>{ text }</span><a href={format!("#lesson={}", entry.name)}>{ entry.title }</a></p> },
        )
    };
    let challenges = challenge::after_lesson(name).map(
        |it| html! { <p class="hb-see"><span>{ "Challenge:" }</span><a href={it.address()}>{ &it.title }</a></p> },
    );
    Ok(html! {
        <>
            { heading(&label, &lesson.words.title, &lesson.words.summary) }
            { steps }
            <details class="hb-sources"><summary>{ "Sources" }</summary><ul>{ for lesson.sources.iter().map(|source| html! { <li>{ filled(source) }</li> }) }</ul></details>
            { for challenges }
            { neighbour("Previous lesson:", position.checked_sub(1)) }
            { neighbour("Next lesson:", Some(position + 1)) }
        </>
    })
}

impl Writer<'_> {
    fn directed_steps(&mut self) -> Result<Html, String> {
        let lesson = self.lesson;
        let last = lesson.steps.len() - 1;
        let mut runs = Vec::new();
        step::runs_up_to(lesson, last, &mut runs)?;
        let mut sections = Vec::new();
        for (index, step) in lesson.steps[..last].iter().enumerate() {
            // A closing question is computed from the learner's cluster, so it has no fixed text.
            if matches!(step.kind, StepKind::Predict(_)) {
                continue;
            }
            let spec = step::of(step).ok_or("a step is not directed")?;
            let run = match &spec.play {
                Some(play) => {
                    let values = Vec::from_iter(play.knobs.iter().map(|knob| knob.solution.clone()));
                    Rc::new(StepRun::of_try(lesson, index, &values)?)
                }
                None => runs.iter().rfind(|run| run.step <= index).ok_or("a step has no picture")?.clone(),
            };
            sections.push(self.step(index, spec, &run));
        }
        let variables = runs.last().ok_or("no step has a picture")?.ending.progress.variables(lesson);
        let closing = self.paragraphs(&Captions::of(lesson, last).key, &variables);
        let takeaway = self.paragraphs("takeaway", &variables);
        let simplified = self.paragraphs("simplified", &variables);
        Ok(html! {
            <>
                { for sections }
                <section class="hb-section pl-step" id={lesson.steps[last].name.clone()}>
                    <h2>{ "Key takeaway" }</h2>{ takeaway }{ closing }
                    <p><a class="ui-button" href={format!("./#question={}", lesson.name)}>{ "Check your understanding" }</a></p>
                    if lesson.words.has("simplified") { <details><summary>{ lesson.words.heading("simplified") }</summary>{ simplified }</details> }
                </section>
            </>
        })
    }

    fn step(&mut self, index: usize, spec: &StepSpec, run: &StepRun) -> Html {
        let lesson = self.lesson;
        let captions = Captions::of(lesson, index);
        let is_borrowed = run.step != index;
        let ending = &run.outcome.variables;
        let premise = if is_borrowed { ending } else { &run.plan.opening.variables };
        let title = |key: &str, variables: &Variables| variables.fill(lesson.words.heading(key));
        let line = |label| lesson.words.label(&captions.key, label).map(|text| premise.fill(text));
        let text = self.paragraphs(&captions.key, premise);
        let after = captions.after_key();
        let has_result = lesson.words.has(&after) && !is_borrowed;
        let result = has_result.then(|| self.paragraphs(&after, ending));
        let aside = line("aside");
        let aside = aside.as_deref().map(|aside| aside.split_once(" | ").unwrap_or(("Note", aside)));
        let scene = lesson.steps[index].scene.as_ref();
        // A step that highlights a part, such as the schema editor, shows that part.
        let has_picture = !is_borrowed || scene.is_some_and(|scene| !scene.highlight.is_empty());
        let caption = solution(lesson, index).or_else(|| Some(format!("After this action: {}.", line("button")?)));
        let shown = if has_result { title(&after, ending) } else { title(&captions.key, premise) };
        let step = Step {
            caption: caption.unwrap_or_default(),
            description: format!("The simulated cluster: {}", shown.replace('`', "")),
            ..Step::of(lesson, index)
        };
        html! {
            <section class="hb-section pl-step" id={step.name.clone()}>
                <h2>{ formatted(&title(&captions.key, premise)) }</h2>
                { text }
                { scene.and_then(|scene| scene.code.as_ref()).map(snippet) }
                if let Some(target) = line("target") { <p><b>{ "Target: " }</b>{ formatted(&target) }</p> }
                if spec.is_prediction() { { prediction(&captions, spec, run) } }
                if has_picture { { figure(&step) } }
                if let Some(result) = result { <h3>{ formatted(&title(&after, ending)) }</h3>{ result } }
                if let Some((label, text)) = aside { <details><summary>{ formatted(label) }</summary><p>{ formatted_with(text, &mut |spans| self.linked(spans)) }</p></details> }
            </section>
        }
    }

    /// Renders an incident's report and symptoms. Its cause is behind a click.
    fn incident(&mut self) -> Result<Html, String> {
        let lesson = self.lesson;
        let (_, begin) = Sim::before_step(lesson, &lesson.steps[0].name)?;
        let variables = Progress::begin(lesson, &begin).variables(lesson);
        let key = Captions::of(lesson, 0).key;
        let task = lesson.words.label(&key, "instruction").map(|text| variables.fill(text));
        let step = Step {
            caption: "Each attempt has a new seed, so the brokers and clients may differ.".into(),
            description: "The simulated cluster when the incident is reported.".into(),
            ..Step::of(lesson, 0)
        };
        let report = self.paragraphs(&key, &variables);
        let cause = self.paragraphs("takeaway", &variables);
        Ok(html! {
            <section class="hb-section pl-step" id={step.name.clone()}>
                <h2>{ formatted(&variables.fill(lesson.words.heading(&key))) }</h2>
                { report }
                if let Some(task) = task { <p><b>{ "Your task: " }</b>{ formatted(&task) }</p> }
                { figure(&step) }
                <details><summary>{ "Show the cause" }</summary>{ cause }</details>
            </section>
        })
    }

    fn paragraphs(&mut self, key: &str, variables: &Variables) -> Html {
        let texts = self.lesson.words.paragraphs(key).iter().map(|text| variables.fill_known_sentences(text));
        texts.map(|text| paragraph_with(&text, &mut |spans| self.linked(spans))).collect()
    }

    fn linked(&mut self, spans: Vec<Inline>) -> Html {
        let piece = |piece| match piece {
            Inline::Plain(text) | Inline::Tie { text, .. } => self.terms(&text),
            Inline::Strong(text) => html! { <b>{ self.terms(&text) }</b> },
            Inline::Code(text) => html! { <code>{ text }</code> },
        };
        spans.into_iter().map(piece).collect()
    }

    fn terms(&mut self, text: &str) -> Html {
        let piece = |piece| match piece {
            Piece::Text(text) => html! { { text } },
            Piece::Word(form, word) => {
                let address = Chapter::Glossary.find(word.name.replace(' ', "-").as_str());
                html! { <a class="pl-term" href={address.map(|it| Chapter::Glossary.address(it))}>{ form }</a> }
            }
        };
        glossary::find(text, &mut self.linked).into_iter().map(piece).collect()
    }
}

/// Renders a prediction. Each option opens to the verdict of the simulated run.
fn prediction(captions: &Captions<'_>, spec: &StepSpec, run: &StepRun) -> Html {
    let premise = &run.plan.opening.variables;
    let option = |(name, text): (String, String)| {
        let reply = captions.named("option", &name, premise).and_then(|mut fields| fields.pop()).unwrap_or_default();
        let verdict = if run.outcome.holding.contains(&name) { "Correct. " } else { "Not quite. " };
        html! {
            <details><summary>{ formatted(&text) }</summary><p><b>{ verdict }</b>{ formatted(&run.outcome.variables.fill_known_sentences(reply)) }</p></details>
        }
    };
    html! {
        <div class="pl-question">
            <p><b>{ "Predict: " }{ formatted(&premise.fill(captions.line("question").unwrap_or_default())) }</b></p>
            { for captions.options(spec, premise).into_iter().map(option) }
        </div>
    }
}
