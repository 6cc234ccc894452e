//! The actors around a step's rows. Each stands beside the row that it talks to or, where that leaves the records too
//! little width, in the line above the rows, which also takes a countdown.

use lab_lessons::step::{
    Actor,
    picture::{Body, Card},
    places::{COUNTDOWN, ROWS},
};
use lab_picture::place::Spot;
use yew::prelude::*;

use super::{Cx, PictureProps, geometry::Geometry, tone_class, who};

fn draw(Actor { participant, place, is_left, .. }: &Actor) -> Html {
    let class = classes!("dr-actor", "dr-part", tone_class(participant.tone), is_left.then_some("is-left"));
    html! { <div {class} data-part={participant.part.clone()} data-place={place.to_string()}>{ who(participant) }</div> }
}

/// Draws the line above the rows. A card that does not stand beside a row stays in its own.
pub(super) fn line(actors: &[Actor], geometry: &Geometry) -> Html {
    let above = actors.iter().filter(|it| !geometry.has_side(it.is_left) && !it.is_card());
    html! { <div class="dr-actors" data-place={ROWS.to_string()}><i data-place={COUNTDOWN.to_string()} />{ for above.map(draw) }</div> }
}

/// Returns the actors that stand beside the rows.
fn beside<'a>(props: &'a PictureProps, geometry: &'a Geometry) -> impl Iterator<Item = &'a Actor> {
    props.surroundings.actors.iter().flatten().filter(|it| geometry.has_side(it.is_left))
}

impl Cx<'_> {
    fn neighbours(&self, is_left: bool) -> impl Iterator<Item = &Actor> {
        beside(self.props, self.geometry).filter(move |it| it.is_left == is_left && it.row == self.row.id)
    }

    /// Returns the width to the right of this row that no actor takes.
    pub(super) fn free_side(&self) -> f64 {
        let is_crowded = beside(self.props, self.geometry).filter(|it| !it.is_left).count() > 1;
        if is_crowded || self.neighbours(false).next().is_some() { 0.0 } else { self.geometry.sides[1] }
    }

    /// Whether a `card` of this row stands beside another row instead.
    pub(super) fn has_moved(&self, card: &Card) -> bool {
        let place = self.row.place(Spot::Item(card.name.clone()));
        beside(self.props, self.geometry).any(|it| it.place == place)
    }

    /// Whether all cards of this row have moved, so that nothing of it is left.
    pub(super) fn is_vacated(&self) -> bool {
        matches!(&self.row.body, Body::Cards(cards) if !cards.is_empty() && cards.iter().all(|it| self.has_moved(it)))
    }

    /// Draws the actors on both sides of this row.
    pub(super) fn sides(&self) -> Html {
        let rows = &self.props.picture.rows;
        let side = |is_left: bool| {
            let actors =
                Vec::from_iter(self.neighbours(is_left).map(|it| self.moved_card(it).unwrap_or_else(|| draw(it))));
            // A column of several must not stick out above the first log, or below the last.
            let logs = Vec::from_iter(rows.iter().filter(|it| it.axis.is_some()));
            let index = logs.iter().position(|it| it.id == self.row.id).filter(|_| actors.len() > 1 && logs.len() > 1);
            let style = index.map(|index| format!("--share:{}%", 100 * index / (logs.len() - 1)));
            html! { if !actors.is_empty() { <div class={classes!("dr-side", is_left.then_some("is-left"))} {style}>{ for actors }</div> } }
        };
        html! { <>{ side(true) }{ side(false) }</> }
    }

    /// Draws `actor` if it is a card of another row. The last card to leave a row takes its button along.
    fn moved_card(&self, actor: &Actor) -> Option<Html> {
        self.props.picture.rows.iter().find_map(|row| {
            let (Some(Spot::Item(name)), Body::Cards(cards)) = (actor.place.spot_in(&row.id), &row.body) else {
                return None;
            };
            let home = Cx { row, ..*self };
            let card = cards.iter().find(|card| card.name == *name)?;
            let is_last = home.is_vacated() && cards.last() == Some(card);
            Some(html! {
                <div data-subject={is_last.then(|| row.id.clone())}>
                    <div aria-hidden="true">{ home.card(card) }</div>
                    { home.control().filter(|_| is_last) }
                </div>
            })
        })
    }
}
