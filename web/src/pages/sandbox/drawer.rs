//! The Sandbox's drawer: the inspector, the timeline and the guide in one scrolling column, above the console.

use web_sys::HtmlElement;
use yew::prelude::*;

use super::SandboxProps;
use crate::{
    pages::frame::inspect::CloseButton,
    views::{
        cluster::Caption,
        console::DockBar,
        inspector::{Inspector, WireRoom},
        lesson::Guide,
        timeline::Timeline,
    },
};

#[component]
pub(super) fn Drawer(SandboxProps { snapshot, ui }: &SandboxProps) -> Html {
    let inspector = use_node_ref();
    let timeline = use_node_ref();
    let guide = use_node_ref();
    // What the user selects in the picture must appear, wherever the column was scrolled to.
    use_effect_with((inspector.clone(), ui.selection.clone(), ui.tab, ui.wide), |(inspector, ..)| scroll_to(inspector));

    let shortcut = |label: &'static str, part: &NodeRef| {
        let part = part.clone();
        html! { <button class="btn quiet" onclick={move |_| scroll_to(&part)}>{ label }</button> }
    };

    html! {
        <section class="sb-drawer" aria-label="Tools">
            <header>
                { shortcut("Inspector", &inspector) }
                { shortcut("Timeline", &timeline) }
                { shortcut("Guide", &guide) }
                <CloseButton />
            </header>
            <div class="sb-column">
                <div class="sb-inspected" ref={inspector}>
                    <Caption snapshot={snapshot.clone()} />
                    if ui.wide { <WireRoom snapshot={snapshot.clone()} ui={ui.clone()} /> } else { <Inspector snapshot={snapshot.clone()} ui={ui.clone()} /> }
                </div>
                <div ref={timeline}><Timeline snapshot={snapshot.clone()} partition={ui.partition.clone()} has_playback=false /></div>
                <div ref={guide}><Guide snapshot={snapshot.clone()} /></div>
            </div>
            <DockBar snapshot={snapshot.clone()} dock={ui.dock} chart={ui.chart.clone()} partition={ui.partition.clone()} theme={ui.settings.theme} />
        </section>
    }
}

/// Scrolls the column to `part`. Unlike `scrollIntoView`, this leaves the page where it is.
fn scroll_to(part: &NodeRef) {
    if let Some(part) = part.cast::<HtmlElement>()
        && let Some(column) = part.parent_element()
    {
        column.set_scroll_top(part.offset_top());
    }
}
