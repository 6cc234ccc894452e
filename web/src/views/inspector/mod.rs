//! The inspector, with three tabs for the selection: its state, its causes, and the protocol bytes.

mod bench;
mod facts;
mod record;
mod security;
mod setter;
mod state;
mod storage;
mod why;
mod wire;

use lab_common::text::capitalize;
use lab_runtime::trace::Names;
use why::Why;
pub(crate) use wire::Room as WireRoom;
use wire::Wire;
use yew::prelude::*;

use crate::{
    base::icon::Hotkey,
    state::{
        context::{PageProps, chooses, use_choose, use_lab},
        ui::{Selection, Tab, UiAction},
    },
    views::charts::Spark,
};

const TABS: [(Tab, &str); 3] = [(Tab::State, "State"), (Tab::Why, "Why"), (Tab::Wire, "Wire")];

#[component]
pub(crate) fn Inspector(props: &PageProps) -> Html {
    let lab = use_lab();
    let (snapshot, ui) = (&props.snapshot, &props.ui);
    let title = match &ui.selection {
        Selection::Partition(partition) => format!("Partition {partition}"),
        Selection::Node(id) => capitalize(&snapshot.view.name(*id)),
        Selection::Record(record) => record.name(),
        Selection::Event(id) => match lab.event(*id) {
            Some(event) => format!("Event at {}", crate::base::pace::seconds(event.at)),
            None => "Event".into(),
        },
    };
    html! {
        <aside class="inspector" aria-label="Inspector">
            <header><h2>{ title }</h2></header>
            { facts::list(&snapshot.view, ui) }
            <Tabs tab={ui.tab} />
            <div class="scroll" role="tabpanel" id="inspected" tabindex="0">
                { match ui.tab {
                    Tab::State if let Selection::Record(record) = &ui.selection => record::journey(&lab, snapshot, record),
                    Tab::State => html! {
                        <>
                            if let Some(settings) = &snapshot.view.security { { security::sections(&lab, snapshot, settings) } }
                            { state::sections(&snapshot.view, ui) }
                            if snapshot.course.is_none() && snapshot.interview.is_none() && snapshot.no_faults.is_none() {
                                { bench::controls(&lab, &snapshot.view, &ui.selection) }
                            }
                            if let Selection::Partition(partition) = &ui.selection {
                                <Spark snapshot={snapshot.clone()} partition={partition.clone()} theme={ui.settings.theme} />
                            }
                        </>
                    },
                    Tab::Why => html! { <Why snapshot={snapshot.clone()} selection={ui.selection.clone()} /> },
                    Tab::Wire => html! { <Wire snapshot={snapshot.clone()} frame={ui.frame} /> },
                } }
            </div>
        </aside>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct TabsProps {
    pub tab: Tab,
}

/// Renders the State, Why and Wire tabs of the inspector, the panel with details of the selected item. Arrow keys move
/// between tabs, as in the ARIA tabs pattern.
#[component]
pub(crate) fn Tabs(props: &TabsProps) -> Html {
    let choose = use_choose();
    let select = |tab: Tab| chooses(&choose, UiAction::Tab(tab));
    html! {
        <div class="tabs" role="tablist" aria-label="Inspector" data-roving="horizontal">
            { for TABS.iter().map(|(tab, name)| {
                let on = *tab == props.tab;
                html! {
                    <button key={*name} role="tab" aria-selected={on.to_string()} tabindex={if on { "0" } else { "-1" }}
                        aria-controls="inspected" onclick={select(*tab)} onfocus={(!on).then(|| chooses(&choose, UiAction::Tab(*tab)))}>{ *name }
                        if *tab == Tab::Why { <Hotkey name="W" /> }</button>
                }
            }) }
        </div>
    }
}
