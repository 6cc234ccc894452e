//! Lists faulty links as text, for layouts that draw no lanes.

use lab_runtime::{
    trace::Names,
    view::{ClusterView, LinkView},
};
use yew::prelude::*;

pub fn links(view: &ClusterView) -> Html {
    let words = |link: &LinkView| {
        let (a, b) = (view.name(link.a), view.name(link.b));
        match link.cut {
            true if link.one_way => format!("{a} cannot reach {b}"),
            true => format!("{a} and {b} cannot reach each other"),
            false => format!("{a} and {b}: {} ms slower", link.extra_ms),
        }
    };
    let broken: Vec<&LinkView> = view.links.iter().filter(|link| link.cut || link.extra_ms > 0).collect();
    html! {
        if !broken.is_empty() {
            <section class="micro warn" style="padding:4px 14px" aria-label="Links">
                { for broken.iter().map(|link| html! {
                    <p class="row" style="margin:2px 0">
                        if link.cut { <svg class="i" width="14" height="14" aria-hidden="true"><use href="#cut" /></svg> }
                        { words(link) }
                    </p>
                }) }
            </section>
        }
    }
}
