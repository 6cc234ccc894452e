//! The line above a step's rows: the actors that no row draws, and between them the space for a countdown.

use lab_lessons::directed::{Actor, places::COUNTDOWN};
use yew::prelude::*;

use super::{tone_class, who};

pub(super) fn draw(actors: &[Actor]) -> Html {
    let actor = |Actor { party, place, is_left }: &Actor| {
        let class = classes!("dr-actor", "dr-part", tone_class(party.tone), is_left.then_some("is-left"));
        html! { <div {class} data-part={party.part.clone()} data-place={place.to_string()}>{ who(party) }</div> }
    };
    html! { <div class="dr-actors"><i data-place={COUNTDOWN.to_string()} />{ for actors.iter().map(actor) }</div> }
}
