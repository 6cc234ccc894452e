//! The progress of a message on its wire.

use lab_runtime::view::{ClusterView, FrameView, LinkView};

/// The maximum number of messages that are drawn at once. More would be unreadable.
pub(crate) const MAX_FLIGHTS: usize = 24;
/// The fraction of its path at which a message stops on a cut link, short of the cut's mark in the middle.
const BEFORE_CUT: f64 = 0.3;

/// Returns the fraction of its path that `frame` has travelled. `easing` maps the elapsed fraction of its time to it.
pub(crate) fn progress(view: &ClusterView, frame: &FrameView, easing: impl Fn(f64) -> f64) -> f64 {
    let ends = (frame.facts.from, frame.facts.to);
    let blocks = |link: &LinkView| link.cut && ((link.a, link.b) == ends || !link.one_way && (link.b, link.a) == ends);
    let (sent, arrives) = (frame.sent_at.0 as f64, frame.facts.arrives_at.0 as f64);
    let elapsed = ((view.at.0 as f64 - sent) / (arrives - sent).max(1.0)).clamp(0.0, 1.0);
    easing(elapsed).min(if view.links.iter().any(blocks) { BEFORE_CUT } else { 1.0 })
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn a_one_way_cut_stops_messages_in_one_direction() {
        let view = Sim::after("sandbox", &["cut 1 2 --one-way"]).view();
        let (mut frame, link) = (view.in_flight[0].clone(), &view.links[0]);
        for (ends, expected) in [((link.a, link.b), BEFORE_CUT), ((link.b, link.a), 1.0)] {
            (frame.facts.from, frame.facts.to) = ends;
            assert_eq!(progress(&view, &frame, |_| 1.0), expected);
        }
    }
}
