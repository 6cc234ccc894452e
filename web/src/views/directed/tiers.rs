//! Draws a system in tiers. `layout` gives each of the `parts` its box, `wires` join those, and `flights` follow them.

mod curves;
mod flags;
mod flights;
mod layout;
mod parts;
mod wires;

use std::rc::Rc;

use lab_lessons::{format::scene::Part, step::places::COUNTDOWN};
use lab_picture::{
    activity::Transfer,
    frame::{Flight, Frame},
    place::{Place, Spot},
    rows::Body,
    system::ROW,
    tiers::Tiers,
};
use yew::prelude::*;

use self::layout::Layout;
use super::Cx;
use crate::views::widgets::markdown::formatted;

struct Drawing<'a> {
    tiers: &'a Tiers,
    /// The same at the step's ending.
    ending: &'a Tiers,
    layout: Layout,
    trips: Vec<TierFlight<'a>>,
    pointed: Option<&'a Part>,
}

/// A flight between two parts, by their names.
struct TierFlight<'a> {
    transfer: &'a Transfer,
    from: &'a str,
    to: &'a str,
    share: f64,
}

impl Cx<'_> {
    pub(super) fn tiers(&self, tiers: &Rc<Tiers>) -> Html {
        let drawing = Drawing {
            tiers,
            ending: if let Body::Tiers(ending) = &self.ending.body { ending } else { tiers },
            layout: Layout::new(tiers, self.geometry.width),
            trips: self.props.frame.as_deref().map(TierFlight::all).unwrap_or_default(),
            pointed: self.props.pointed.as_ref(),
        };
        let layout = &drawing.layout;
        // A phone has no room for a copy of the main button, but it needs a knob.
        let is_button = |control: &Html| matches!(control, Html::VTag(tag) if tag.tag() == "button");
        let control = self.control().filter(|control| !layout.is_compact || !is_button(control));

        let class = classes!(
            "ts-tiers",
            if tiers.logs.len() > 1 { "ts-fan" } else { "ts-stack" },
            if layout.is_compact { "ts-compact" } else { "ts-wide" },
            layout.is_control_on_tray.then_some("has-control-on-tray")
        );
        html! {
            <div key={self.row.id.clone()} {class} style={format!("width:{:.0}px", layout.width)}>
                <ul class="hide">{ for tiers.marks().into_iter().map(|mark| html! { <li>{ formatted(&mark) }</li> }) }</ul>
                <div class="ts-sheet" style={format!("height:{:.0}px", layout.height)} aria-hidden="true">
                    { drawing.parts() }
                    { drawing.wires() }
                    { drawing.flights() }
                    <i style={layout.countdown.unstacked_style()} data-place={COUNTDOWN.to_string()} />
                </div>
                if let Some(control) = control {
                    <div class="dr-head ts-control" style={(!layout.is_compact).then(|| layout.control.unstacked_style())}>{ control }</div>
                }
            </div>
        }
    }
}

impl<'a> TierFlight<'a> {
    fn all(frame: &'a Frame) -> Vec<Self> {
        let name = |place: &'a Place| match place.spot_in(ROW) {
            Some(Spot::Item(name)) => Some(name.as_str()),
            _ => None,
        };
        let trip = |(flight, share): &'a (Flight, f64)| {
            Some(Self { transfer: &flight.transfer, from: name(&flight.from)?, to: name(&flight.to)?, share: *share })
        };
        frame.flights.iter().filter_map(trip).collect()
    }

    /// Returns how far a mark has followed the flight. It moves during the last stretch, so both arrive together.
    fn landing(&self) -> f64 {
        ease((self.share - 0.7) / 0.3)
    }
}

fn ease(share: f64) -> f64 {
    let share = share.clamp(0.0, 1.0);
    share * share * (3.0 - 2.0 * share)
}

fn mix(from: f64, to: f64, share: f64) -> f64 {
    from + (to - from) * share
}
