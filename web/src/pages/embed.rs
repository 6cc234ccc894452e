//! The embedded view: one picture with its text and playback, without the application around it.

use std::rc::Rc;

use lab_common::text::tenths;
use lab_lessons::{
    format::{
        fill::Variables,
        model::{Lesson, StepKind},
        scene::Part,
    },
    step::{self, Captions},
};
use lab_runtime::machine::Time;
use yew::prelude::*;

use super::frame::{
    directed::StepPicture,
    playback::{play_button, speed_menu},
};
use crate::{
    base::{
        handlers::{field_number, handler},
        hooks::use_title,
        icon::Glyph,
        route::release_notice,
    },
    state::{
        context::{sends, use_lab},
        embedding::Embedding,
        lab::{OpenLessonView, PlaybackCommand, Snapshot, Span},
        ui::Ui,
    },
    views::{
        cluster::ClusterPicture,
        motion::pace_label,
        widgets::{
            markdown::{formatted, paragraph},
            mirror::WholeMirror,
        },
    },
};

#[derive(Properties, PartialEq)]
pub(crate) struct EmbedProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
    pub embedding: Rc<Embedding>,
    pub span: Span,
    /// A problem that stopped the simulation.
    pub problem: Option<String>,
}

#[component]
pub(crate) fn EmbedPage(props: &EmbedProps) -> Html {
    let lab = use_lab();
    let EmbedProps { snapshot, ui, embedding, span, problem } = props;
    let lesson = snapshot.course.as_deref().zip(lab.lesson());
    let title = lesson.as_ref().map_or("A shared session", |(course, _)| &course.title);
    use_title(title);
    // A step's clock begins at zero, and a session's is the cluster's own.
    let clock_ms = snapshot.now.ms_since(if lesson.is_some() { span.0 } else { Time::ZERO });
    let is_over = snapshot.now >= span.1;
    let text = match &lesson {
        _ if !embedding.captions.is_empty() => {
            // A caption that is timed after the end appears there, and is not lost.
            let caption = embedding.caption_at(if is_over { u64::MAX } else { clock_ms });
            html! { <p class="em-caption" aria-live="polite">{ caption.map(|it| it.text.clone()) }</p> }
        }
        Some((course, lesson)) => step_text(lesson, course, is_over),
        None => Html::default(),
    };
    let has_text = lesson.is_some() || !embedding.captions.is_empty();
    let inspection = ui.inspecting.then(|| "To inspect the cluster, open it in Kafka Lab.".to_owned());
    let release = embedding.release.as_deref().and_then(release_notice);
    let notices = Vec::from_iter([problem.clone(), release, inspection].into_iter().flatten());
    html! {
        <main class={classes!("ui-site", "em-page", (!embedding.captions.is_empty() || !has_text).then_some("is-captioned"))}>
            { header(title, &embedding.fragment_in_application()) }
            if !notices.is_empty() { <p class="em-notice" role="status">{ notices.join(" ") }</p> }
            <section class="ls-stage em-stage" aria-label="Cluster" tabindex="0">
                { match &lesson {
                    Some((course, lesson)) => step_picture(snapshot, ui, lesson, course),
                    None => html! { <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} scene={ui.scene} partition={ui.partition.clone()} /> },
                } }
            </section>
            if has_text { <section class="em-text" aria-label="Captions" tabindex="0">{ text }</section> }
            <Controls snapshot={snapshot.clone()} span={*span} {clock_ms} />
        </main>
    }
}

/// Renders the view's `title`, and the link that opens the URL fragment `address` in the whole application.
pub(crate) fn header(title: &str, address: &str) -> Html {
    html! {
        <header class="em-head">
            <h1>{ title }</h1>
            <a href={format!("./#{address}")} target="_blank" rel="noopener"><svg aria-hidden="true"><use href="#logo" /></svg>{ "Open in Kafka Lab" }</a>
        </header>
    }
}

fn step_picture(snapshot: &Rc<Snapshot>, ui: &Rc<Ui>, lesson: &Lesson, course: &OpenLessonView) -> Html {
    let about = course.about.clone().unwrap_or_else(|| ui.partition.clone());
    let Some(view) = &course.directed else {
        let highlights = course.scene.highlights.clone();
        let has_status = highlights.is_empty() && !snapshot.shows_only_metrics();
        return html! { <ClusterPicture snapshot={snapshot.clone()} ui={ui.clone()} scene={Some(course.scene.scene)} partition={about} {highlights} {has_status} /> };
    };
    let parts = lesson.steps[step::pictured_step(lesson, course.step)].scene.iter().flat_map(|it| &it.highlight);
    let highlights: Vec<Part> = parts.map(|part| Part::parse(&view.variables.fill(part))).collect();
    html! {
        <>
            <WholeMirror snapshot={snapshot.clone()} />
            <StepPicture snapshot={snapshot.clone()} view={view.clone()} {about} {highlights} />
        </>
    }
}

/// Renders the step's text, and beside it the explanation once the step `is_over`.
fn step_text(lesson: &Lesson, course: &OpenLessonView, is_over: bool) -> Html {
    let captions = Captions::of(lesson, course.step);
    let view = course.directed.as_ref();
    let variables = view.map_or(&course.variables, |view| &view.variables);
    let block = |key: &str, variables: &Variables, extra: Option<String>| {
        let texts = lesson.words.paragraphs(key).iter().map(|text| variables.fill_known_sentences(text)).chain(extra);
        html! {
            <>
                <h2>{ formatted(&variables.fill(lesson.words.heading(key))) }</h2>
                { for texts.map(|text| paragraph(&text)) }
            </>
        }
    };
    let extra = match &lesson.steps[course.step].kind {
        StepKind::Predict(_) => {
            let stem = course.active.as_ref().and_then(|active| Some(active.question.as_ref().ok()?.stem.as_str()));
            Some(format!("{} Open this step in Kafka Lab to answer.", stem.unwrap_or_default()))
        }
        _ => solution(lesson, course.step),
    };
    let is_summary = course.step + 1 == course.steps && !course.is_incident;
    let after = if is_summary { "takeaway".into() } else { captions.after_key() };
    let outcome = if is_over && lesson.words.has(&after) { view.and_then(|view| view.outcome.as_ref()) } else { None };
    html! {
        <>
            <div>{ block(&captions.key, variables, extra) }</div>
            if lesson.words.has(&after) {
                <div class="em-result" aria-live="polite">{ outcome.map(|outcome| block(&after, &outcome.variables, None)) }</div>
            }
        </>
    }
}

/// Returns a sentence with the settings that solve the free step with the index `step`, which its picture shows.
pub(crate) fn solution(lesson: &Lesson, step: usize) -> Option<String> {
    let captions = Captions::of(lesson, step);
    let knobs = &step::of(&lesson.steps[step])?.play.as_ref()?.knobs;
    let setting = |knob: &step::Knob| {
        format!("{}: **{}**", captions.first("knob", &knob.name), captions.knob(knob, &knob.solution).replace('`', ""))
    };
    Some(format!("The picture shows one solution. {}.", Vec::from_iter(knobs.iter().map(setting)).join("; ")))
}

#[derive(Properties, PartialEq)]
struct ControlsProps {
    snapshot: Rc<Snapshot>,
    span: Span,
    clock_ms: u64,
}

#[component]
fn Controls(ControlsProps { snapshot, span, clock_ms }: &ControlsProps) -> Html {
    let lab = use_lab();
    let (start, end) = *span;
    // A directed step has a pace of its own.
    let step = snapshot.course.as_ref().and_then(|course| course.directed.as_ref());
    let has_scheduler = step.is_none();
    let [first, last, now] = match step {
        None => [snapshot.playhead.screen_of(start), snapshot.playhead.screen_of(end), snapshot.playhead.screen],
        Some(view) => [0.0, 1.0, view.position.share],
    };
    let percent = (100.0 * (now - first) / (last - first).max(1.0)).clamp(0.0, 100.0);
    let rewind = sends(&lab, PlaybackCommand::SeekInClip(start));
    let is_over = has_scheduler && snapshot.now >= end;
    let toggle = handler(&lab, move |lab, _| {
        if is_over {
            lab.send(PlaybackCommand::SeekInClip(start));
        }
        lab.send(PlaybackCommand::Toggle);
    });
    let oninput = handler(&lab, move |lab, event: InputEvent| {
        let to = first + (last - first) * field_number(&event) / 100.0;
        lab.send(if has_scheduler { PlaybackCommand::ScrubInClip(to) } else { PlaybackCommand::ScrubStep(to) });
    });
    let clock = tenths(*clock_ms);
    let is_still = start == end;
    html! {
        <section class="ls-playback" aria-label="Timeline">
            <button class="ui-icon" aria-label="Rewind" title="Rewind" disabled={is_still} onclick={rewind}><Glyph name="prev" /></button>
            { play_button(snapshot, is_still, toggle) }
            <div class="ls-slider" style={format!("--at:{percent:.1}%")}>
                <input type="range" aria-label="Time" aria-valuetext={clock.clone()} min="0" max="100" value={format!("{percent:.0}")} disabled={is_still} {oninput} />
            </div>
            { pace_label(snapshot) }
            <span class="ls-clock" title="Simulated time">{ clock }</span>
            { speed_menu(&lab, snapshot) }
            if gloo::utils::document().fullscreen_enabled() {
                <button class="ui-icon" aria-label="Full screen" title="Full screen" onclick={toggle_full_screen}><svg class="ui-glyph em-widen" aria-hidden="true"><use href="#widen" /></svg></button>
            }
        </section>
    }
}

fn toggle_full_screen(_: MouseEvent) {
    let document = gloo::utils::document();
    if document.fullscreen_element().is_some() {
        document.exit_fullscreen();
    } else {
        let _ = gloo::utils::document_element().request_fullscreen();
    }
}
