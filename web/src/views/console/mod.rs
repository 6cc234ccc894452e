//! The dock at the lower edge: the console, the list of events, charts, and the comparison of branches.

mod compare;
mod events;
mod seeds;
mod terminal;
mod vary;

use std::rc::Rc;

use compare::Compare;
use events::EventList;
use lab_common::id::TopicPartition;
use terminal::Terminal;
use yew::prelude::*;

use crate::{
    base::{
        dom,
        icon::{Hotkey, Icon},
    },
    state::{
        context::{chooses, use_choose, use_lab},
        lab::Snapshot,
        settings::Theme,
        ui::{Dock, Measure, UiAction},
    },
    views::charts::Metrics,
};

#[derive(Properties, PartialEq)]
pub(crate) struct DockProps {
    pub snapshot: Rc<Snapshot>,
    pub dock: Option<Dock>,
    pub partition: TopicPartition,
    pub theme: Theme,
    #[prop_or_default]
    pub(crate) chart: Option<Measure>,
}

#[component]
pub(crate) fn DockBar(props: &DockProps) -> Html {
    let (choose, lab) = (use_choose(), use_lab());
    // Focus the setting field, or typing a setting would trigger keyboard shortcuts.
    use_effect_with(props.dock, |dock| {
        if *dock == Some(Dock::Compare) {
            dom::focus("#setting");
        }
    });
    let button = |dock: Dock, label: Html| {
        let open = props.dock == Some(dock);
        let onclick = chooses(&choose, UiAction::Dock(if open { None } else { Some(dock) }));
        html! { <button {onclick} aria-expanded={open.to_string()}>{ label }</button> }
    };
    let last = lab.history(|history| {
        let last = history.until(props.snapshot.now).iter().rev().find(|e| e.kind.is_action());
        last.filter(|e| e.at >= props.snapshot.acts_from).map(|e| (e.at, e.text(props.snapshot.view.as_ref())))
    });
    html! {
        <section class="dock" role="region" aria-label="Console">
            <div class="head">
                { button(Dock::Console, html! { <><Icon name={if props.dock == Some(Dock::Console) { "down" } else { "up" }} class="s" />{ "Console" } <Hotkey name="/" /></> }) }
                { button(Dock::Events, html! { <>{ "Events " }<span class="dim">{ props.snapshot.position.0 }</span></> }) }
                { button(Dock::Metrics, html! { <>{ "Metrics" } <Hotkey name="M" /></> }) }
                if props.snapshot.live.is_none() { { button(Dock::Compare, html! { <>{ "Compare" } <Hotkey name="C" /></> }) } }
                if !props.snapshot.view.violations.is_empty() {
                    <span class="badge fault" title={props.snapshot.view.violations.join("; ")}>{ "A KAFKA INVARIANT IS VIOLATED" }</span>
                }
                if let Some((at, text)) = last {
                    <span class="said mono small dim">{ format!("{}  {text}", crate::base::pace::seconds(at)) }</span>
                }
            </div>
            if props.dock == Some(Dock::Console) { <div class="open sb-console"><Terminal console={props.snapshot.console.clone()} /></div> }
            if props.dock == Some(Dock::Metrics) { <div class="open"><Metrics first={props.chart.clone()} snapshot={props.snapshot.clone()} partition={props.partition.clone()} theme={props.theme} /></div> }
            if props.dock == Some(Dock::Compare) { <div class="open"><Compare key={props.snapshot.branches.len()} snapshot={props.snapshot.clone()} /></div> }
            if props.dock == Some(Dock::Events) { <div class="open"><EventList snapshot={props.snapshot.clone()} /></div> }
        </section>
    }
}
