//! The phone layout: the cluster as a list of partitions, the time controls within thumb reach, and the rest in a
//! bottom sheet.

mod nodes;
mod partition;
mod scrub;

use std::rc::Rc;

use lab_runtime::view::{ClusterView, ProducerView};
use yew::prelude::*;

use crate::{
    base::icon::Icon,
    pages::shell::TopBar,
    state::{
        context::{use_choose, use_click, use_lab},
        lab::Snapshot,
        model,
        ui::{Dialog, Sheet, Ui, UiAction},
    },
    views::{
        console::Terminal,
        inspector::Inspector,
        lesson::Lesson,
        stage::{
            Caption, Editing, Legend, ProcessButtons, ProduceForm, StatusRow, Symbols, application_cards,
            external_cards, groups::GroupCard, links, slow_button,
        },
        timeline::TransportButtons,
        widgets::{group::use_groups, mirror::Mirror},
    },
};
use nodes::{Nodes, Quorum};
use partition::Partition;
use scrub::ScrubStrip;

#[derive(Properties, PartialEq)]
pub struct PhoneProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub fn Phone(props: &PhoneProps) -> Html {
    let (snapshot, ui) = (&props.snapshot, &props.ui);
    let view = &snapshot.view;
    let (groups, lab) = (use_groups(snapshot), use_lab());
    // Internal topics come after the groups.
    let partitions = |internal: bool| {
        let headlines =
            model::headlines(view).into_iter().filter(move |h| model::is_internal(&h.partition) == internal);
        headlines.map(|headline| html! {
            <Partition key={headline.partition.name.to_string()} view={view.clone()} big={headline.partition.name == ui.partition} headline={headline.clone()}>
                <Caption snapshot={snapshot.clone()} class="cap" />
            </Partition>
        })
    };
    let error = snapshot.live.as_ref().and_then(|live| live.error.clone());
    html! {
        <ContextProvider<Editing> context={Editing::of(snapshot)}>
        <div class="app sb-app">
            <TopBar snapshot={snapshot.clone()} is_phone=true />
            <main class="stage" id="cluster" tabindex="-1" aria-label="Cluster">
                <StatusRow snapshot={snapshot.clone()} focus={ui.partition.clone()} />
                <div class="scroll">
                    <Quorum view={view.clone()} />
                    <Nodes view={view.clone()} />
                    { links(view) }
                    if let Some(error) = error { <p style="padding:12px 14px" role="status">{ error }</p> }
                    <div class="sb-processes">{ application_cards(view, &lab) }{ external_cards(view) }</div>
                    { for partitions(false) }
                    { for groups.iter().enumerate().map(|(i, group)| html! { <GroupCard key={group.id.clone()} group={group.clone()} first={i == 0} row=true /> }) }
                    { for partitions(true) }
                    { clients(view) }
                    <ProduceForm topic={ui.partition.topic.clone()} />
                    <More snapshot={snapshot.clone()} />
                    <Legend symbols={Symbols::of(view)} />
                </div>
                <Mirror view={view.clone()} />
            </main>
            <section class="scrub" role="region" aria-label="Timeline"><ScrubStrip snapshot={snapshot.clone()} /></section>
            <div class="trans"><TransportButtons playing={snapshot.playing} live={snapshot.no_rewind.is_some()} /></div>
            <Bottom snapshot={snapshot.clone()} ui={ui.clone()} />
        </div>
        </ContextProvider<Editing>>
    }
}

/// Renders the phone layout's client list: a row for each producer, and for each consumer without a group.
fn clients(view: &ClusterView) -> Html {
    let has_card = |p: &ProducerView| model::application::topologies(view).any(|(it, _)| it.producer.id == p.id);
    let producers = view.writers().filter(|p| !has_card(p)).map(|p| {
        let kind = if view.producers().any(|it| it.id == p.id) { "producer" } else { "application" };
        html! {
            <p key={p.id.0} class="small mid sb-client" role="group" aria-label={format!("Producer {}", p.name)}>
                <Icon name="producer" /><b>{ &p.name }</b>
                <span style="flex:1;min-width:0">{ model::transactional_label(p).unwrap_or_else(|| counts(p)) }</span>
                <ProcessButtons node={p.id} {kind} process={p.process} narrow=true />
            </p>
        }
    });
    let consumers = model::without_group(view);
    let consumers = consumers.iter().map(|c| {
        let lag: i64 = c.positions.iter().map(|p| (p.high_watermark - p.position).max(0)).sum();
        html! {
            <p key={c.id.0} class="small mid sb-client"><Icon name="consumer" /><b>{ &c.name }</b>
                { format!("read {}", c.read) }<span data-word="lag">{ format!("lag {lag}") }</span>{ slow_button(c) }</p>
        }
    });
    html! { <>{ for producers }{ for consumers }</> }
}

/// Returns a producer's counters as one line, such as `acked 5, waiting 0, retries 1, failed 0`.
fn counts(p: &ProducerView) -> String {
    format!("acked {}, waiting {}, retries {}, failed {}", p.acked, p.waiting, p.retries, p.failed)
}

#[derive(Properties, PartialEq)]
struct MoreProps {
    snapshot: Rc<Snapshot>,
}

#[component]
fn More(props: &MoreProps) -> Html {
    let lab = use_lab();
    let shown = props.snapshot.background;
    let background = {
        let lab = lab.clone();
        Callback::from(move |_| lab.set_background(!shown))
    };
    let fork = {
        let lab = lab.clone();
        Callback::from(move |_| lab.fork())
    };
    let branches = &props.snapshot.branches;
    let switch = Callback::from(move |event: Event| {
        if let Ok(branch) = event.target_unchecked_into::<web_sys::HtmlSelectElement>().value().parse() {
            lab.switch(branch);
        }
    });
    let compare = use_click(|| UiAction::Dialog(Some(Dialog::Compare)));
    html! {
        <div class="strip-row">
            <button class="btn" aria-pressed={if shown { "true" } else { "false" }} onclick={background}>{ "Background traffic" }</button>
            if props.snapshot.no_rewind.is_none() { <button class="btn" onclick={fork}><Icon name="fork" />{ "Fork here" }</button> }
            if branches.len() > 1 {
                <select class="field" aria-label="Branch" onchange={switch}>
                    { for branches.iter().enumerate().map(|(i, branch)| html! {
                        <option key={i} value={i.to_string()} selected={branch.current}>{ &branch.name }</option>
                    }) }
                </select>
                <button class="btn" onclick={compare}>{ "Compare" }</button>
            }
        </div>
    }
}

/// Renders the phone layout's expandable bottom panel. It holds the guided tour or overview, the inspector (details of
/// the selected item), and the command console.
#[component]
fn Bottom(props: &PhoneProps) -> Html {
    let choose = use_choose();
    let (snapshot, ui) = (&props.snapshot, &props.ui);
    let tab = |sheet: Sheet, name: &'static str| {
        let choose = choose.clone();
        let onclick = Callback::from(move |_| choose.dispatch(UiAction::Sheet(sheet)));
        let on = ui.sheet == sheet;
        html! { <button role="tab" aria-selected={if on { "true" } else { "false" }} tabindex={if on { "0" } else { "-1" }} {onclick}>{ name }</button> }
    };
    let places = [use_node_ref(), use_node_ref(), use_node_ref()];
    {
        let places = places.clone();
        use_effect_with((ui.sheet, ui.sheet_up), move |(sheet, _)| {
            if let Some(place) = places[*sheet as usize].cast::<web_sys::Element>() {
                place.scroll_into_view();
            }
        });
    }
    let pull = {
        let (choose, up) = (choose.clone(), !ui.sheet_up);
        Callback::from(move |_| choose.dispatch(UiAction::SheetUp(up)))
    };
    html! {
        <section class={classes!("sheet", ui.sheet_up.then_some("up"))} aria-label="Panels">
            <button class="grab" onclick={pull} aria-label={if ui.sheet_up { "Collapse the panel" } else { "Expand the panel" }}><i></i></button>
            <div class="tabs" role="tablist" aria-label="Panels" data-roving="horizontal">{ tab(Sheet::Lesson, "Lesson") }{ tab(Sheet::Inspect, "Inspect") }{ tab(Sheet::Console, "Console") }</div>
            // All three panels are rendered in sequence, and the tabs scroll to them.
            <div class="in">
                <div ref={places[0].clone()}><Lesson step={ui.settings.tour_step} settings={ui.settings.clone()} snapshot={snapshot.clone()} tab={ui.tab} /></div>
                <div ref={places[1].clone()}><Inspector snapshot={snapshot.clone()} ui={ui.clone()} /></div>
                <section ref={places[2].clone()} role="region" aria-label="Console"><Terminal focus=false typed={snapshot.typed.clone()} /></section>
            </div>
        </section>
    }
}
