//! A directed step's picture under its layer of wires and flights.

use std::rc::Rc;

use lab_lessons::step::Surroundings;
use lab_picture::{
    frame::Frame,
    place::{Place, Spot},
    rows::{Body, Picture},
};
use yew::prelude::*;

use super::{PictureProps, PictureView, glide::use_glide};
use crate::{
    base::hooks::use_size,
    views::motion::{Layer, Routing, use_revision},
};

#[derive(Properties, PartialEq)]
pub(crate) struct MovingPictureProps {
    pub picture: PictureProps,
    pub surroundings: Rc<Surroundings>,
    /// The index of the step. When it changes, the parts glide to their new places.
    #[prop_or_default]
    pub step: usize,
}

#[component]
pub(crate) fn MovingPicture(props: &MovingPictureProps) -> Html {
    let stage = use_node_ref();
    // The parts may have moved after any render, including the one for a new size.
    let _ = use_size(&stage);
    let revision = use_revision();
    use_glide(&stage, props.step);

    let mut picture = props.picture.clone();
    let frame = Rc::new(outside(&picture.frame.clone().unwrap_or_default(), &picture.picture));
    picture.surroundings = props.surroundings.clone();
    let routing = Routing::Step(props.surroundings.clone());
    picture.children = html! { <>{ picture.children }<Layer {routing} {frame} {revision} /></> };
    html! { <div class="dr-stage" ref={stage}><PictureView ..picture /></div> }
}

/// Returns `frame` without the flights that the rows of nodes in `picture` draw themselves.
fn outside(frame: &Frame, picture: &Picture) -> Frame {
    let is_inside = |place: &Place| {
        let mut rows = picture.rows.iter().filter(|row| matches!(&row.body, Body::Nodes(it) if !it.wires.is_empty()));
        rows.any(|row| matches!(place.spot_in(&row.id), Some(Spot::Item(_))))
    };
    let mut frame = frame.clone();
    frame.flights.retain(|(flight, _)| !is_inside(&flight.from) || !is_inside(&flight.to));
    frame
}
