//! The frame of a directed step: its text, its picture with the controls, and below the text what the learner does next.

mod ask;
mod hand;
mod knobs;
mod scrubber;
mod text;

use std::rc::Rc;

use lab_common::id::TopicPartition;
use lab_drawing::rows::Staging;
use lab_lessons::{
    format::{model::Lesson, scene::Part},
    step::{
        self, Captions,
        picture::{Body, Picture},
    },
};
use yew::prelude::*;

pub(super) use self::{ask::Ask, knobs::settings, text::StepText};
use crate::{
    base::icon::Glyph,
    state::{
        context::use_lab,
        lab::{DirectedView, OpenLessonView, PlaybackCommand, Snapshot, Try},
        model::subject::Subject,
    },
    views::{
        drawing::{MovingPicture, PictureView},
        scene::SceneView,
        widgets::{health::HealthLine, mirror::WholeMirror},
    },
};

const UNPREPARED: &str = "This is your live cluster as it is now. It cannot be paused, so the step's button first sets up \
    the situation that the text describes.";

/// Returns the step's view if the step has a text and a button of its own. A closing question and the summary have
/// those of any other lesson.
pub(super) fn own<'a>(lesson: &Lesson, course: &'a OpenLessonView) -> Option<&'a DirectedView> {
    let step = lesson.steps.get(course.step).filter(|_| course.step + 1 < course.steps)?;
    let is_question = matches!(step.kind, lab_lessons::format::model::StepKind::Predict(_));
    course.directed.as_deref().filter(|_| !is_question)
}

#[derive(Properties, PartialEq)]
pub(super) struct StageProps {
    pub snapshot: Rc<Snapshot>,
    pub pointed: Option<Part>,
    pub is_covered: bool,
}

#[component]
pub(super) fn Stage(props: &StageProps) -> Html {
    let lab = use_lab();
    let snapshot = &props.snapshot;
    let onseek = Some(use_callback(lab.clone(), |to, lab| lab.send(PlaybackCommand::SeekInStep(to))));
    let Some((course, lesson)) = snapshot.course.as_ref().zip(lab.lesson()) else { return Html::default() };
    let (Some(view), Some(spec)) = (&course.directed, step::of(&lesson.steps[course.step])) else {
        return Html::default();
    };
    let captions = Captions::of(&lesson, course.step);
    let (controls, elements) = hand::controls(&lab, &captions, spec, view, snapshot.now);
    let previous = view.tries.iter().rfind(|it| it.knobs != view.knobs);
    let previous = previous.map(|it| (format!("Try {}", it.number), it.picture.clone()));
    let picture = &view.picture;
    let about = course.about.clone().unwrap_or_default();
    // The highlights choose what a scene draws, so a borrowed picture keeps those of its own step.
    let pictured = spec.lender.unwrap_or_else(|| step::pictured_step(&lesson, course.step));
    let parts = lesson.steps[pictured].scene.iter().flat_map(|it| &it.highlight);
    let highlights: Vec<Part> = parts.map(|part| Part::parse(&view.variables.fill(part))).collect();
    let scene = scene_row(snapshot, picture, &about, &highlights, props.pointed.as_ref());
    let has_knobs = spec.play.is_some() && !view.is_borrowed;
    let children = html! {
        <>
            if view.is_unprepared && !view.is_borrowed { <p class="dr-unprepared"><Glyph name="info" />{ UNPREPARED }</p> }
            if has_knobs { { knobs::panel(&lab, &captions, spec, view) } }
        </>
    };
    let quiet = step::quiet_texts(&lesson, picture, &view.variables);
    let is_asking = view.is_predicting();
    let staging = Rc::new(Staging { previous, controls, quiet, has_knobs, is_asking, ..staging(view) });
    let lit = Vec::from_iter(props.pointed.clone());
    html! {
        <>
            <div class="hide"><HealthLine snapshot={snapshot.clone()} focus={about} /></div>
            <WholeMirror snapshot={snapshot.clone()} />
            if own(&lesson, course).is_some() || course.showing {
                <div key="picture" class="dr-stage">
                    <MovingPicture step={course.step} {staging} controls={elements} {scene} {lit} {onseek}>{ children }</MovingPicture>
                </div>
                <scrubber::Scrubber key="scrubber" snapshot={snapshot.clone()} view={view.clone()} is_covered={props.is_covered} />
            } else if let Some(success) = drawn_success(view) {
                <div class="dr-stage"><PictureView staging={Rc::new(still(success))} /></div>
            }
        </>
    }
}

/// Returns the try that the summary draws. A scene can be drawn only from the cluster on screen.
pub(super) fn drawn_success(view: &DirectedView) -> Option<&Try> {
    view.success.as_ref().filter(|it| it.picture.rows.iter().all(|row| !matches!(row.body, Body::Scene(_))))
}

fn still(ended: &Try) -> Staging {
    Staging {
        picture: Picture::clone(&ended.picture),
        extremes: [ended.picture.clone(), ended.picture.clone()],
        span: Some(ended.span),
        surroundings: ended.surroundings.clone(),
        ..Staging::default()
    }
}

fn staging(view: &DirectedView) -> Staging {
    Staging {
        picture: view.picture.clone(),
        extremes: view.extremes.clone(),
        span: view.span,
        surroundings: view.surroundings.clone(),
        frame: view.position.frame.clone(),
        ..Staging::default()
    }
}

/// Draws the row of `picture` that is a scene, if it has one.
fn scene_row(
    snapshot: &Rc<Snapshot>,
    picture: &Picture,
    about: &TopicPartition,
    highlights: &[Part],
    pointed: Option<&Part>,
) -> Html {
    let scene = picture.rows.iter().find_map(|row| if let Body::Scene(scene) = row.body { Some(scene) } else { None });
    html! {
        if let Some(scene) = scene {
            <SceneView snapshot={snapshot.clone()} subject={Subject::new(scene, about.clone())} highlights={highlights.to_vec()} pointed={pointed.cloned()} has_status=false is_row=true />
        }
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct StepPictureProps {
    pub snapshot: Rc<Snapshot>,
    pub view: Rc<DirectedView>,
    pub about: TopicPartition,
    pub highlights: Vec<Part>,
}

/// A step's picture without its lesson, and so without a button or knobs.
#[component]
pub(crate) fn StepPicture(StepPictureProps { snapshot, view, about, highlights }: &StepPictureProps) -> Html {
    let lab = use_lab();
    let onseek = Some(use_callback(lab, |to, lab| lab.send(PlaybackCommand::SeekInStep(to))));
    let scene = scene_row(snapshot, &view.picture, about, highlights, None);
    html! { <div class="dr-stage"><MovingPicture staging={Rc::new(staging(view))} {scene} {onseek} /></div> }
}
