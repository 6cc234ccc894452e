//! Help, settings, and the list of what is simplified.

use lab_runtime::machine::Listener;
use lab_sim::fidelity;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

use super::{
    reset::{ResetForm, RestartForm},
    share::ShareForm,
    word::Glossary,
};
use crate::{
    base::{handlers::handler, icon::Hotkey},
    pages::{
        frame::{
            self,
            exercise::{self, ExerciseSteps},
        },
        keys::KEYS,
        site::progress::Progress,
    },
    state::{
        context::{PageProps, SnapshotProps, chooses, use_choose},
        settings::{Settings, Theme},
        ui::{Dialog, UiAction},
        words,
    },
    views::{
        build::Builder,
        cluster::{MoveForm, ProcessingForm, TopicForm},
    },
};

#[component]
pub(crate) fn Dialogs(props: &PageProps) -> Html {
    let choose = use_choose();
    let panel = use_node_ref();
    let before = use_mut_ref(|| None::<HtmlElement>);
    use_effect_with((props.ui.dialog, panel.clone()), move |(_, panel)| {
        let active = || web_sys::window()?.document()?.active_element()?.dyn_into::<HtmlElement>().ok();
        if let Some(panel) = panel.cast::<HtmlElement>() {
            before.borrow_mut().get_or_insert_with(|| active().unwrap_or_else(|| panel.clone()));
            let _ = panel.focus();
        } else if let Some(before) = before.borrow_mut().take() {
            // The dialog closed, so restore the previous focus.
            let _ = before.focus();
        }
    });
    let ontab = handler(&panel, |panel, event| trap_focus(&event, panel));
    let Some(dialog) = props.ui.dialog else { return Html::default() };
    let close = chooses(&choose, UiAction::Dialog(None));
    let inside = Callback::from(|event: MouseEvent| event.stop_propagation());
    let (title, body) = match dialog {
        Dialog::Build => ("Build a cluster", html! { <Builder seed={props.snapshot.seed.unwrap_or(1)} /> }),
        Dialog::Help => (
            "Keys and commands",
            html! { <Help is_lesson={props.snapshot.course.is_some() && props.snapshot.interview.is_none()} /> },
        ),
        Dialog::Words => ("Glossary", html! { <Glossary /> }),
        Dialog::Settings => {
            ("Settings", html! { <SettingsForm settings={props.ui.settings.clone()} seed={props.snapshot.seed} /> })
        }
        Dialog::Fidelity => ("What is simplified", html! { <Fidelity snapshot={props.snapshot.clone()} /> }),
        Dialog::Reset => ("Reset the Sandbox", html! { <ResetForm /> }),
        Dialog::RestartLesson => ("Restart the lesson", html! { <RestartForm /> }),
        Dialog::Share => ("Share", html! { <ShareForm snapshot={props.snapshot.clone()} ui={props.ui.clone()} /> }),
        Dialog::Exercise => (exercise::TITLE, html! { <ExerciseSteps /> }),
        Dialog::Move(from) => {
            let (view, partition) = (props.snapshot.view.clone(), props.ui.partition.clone());
            ("Move a replica", html! { <MoveForm {view} {partition} {from} /> })
        }
        Dialog::Topic => ("Add a topic", html! { <TopicForm /> }),
        Dialog::Slow(consumer) => ("Slow a consumer", html! { <ProcessingForm {consumer} /> }),
    };
    html! {
        <div class="over-all" onclick={close.clone()}>
            <div class={classes!("dialog", (dialog == Dialog::Build).then_some("wide"))} role="dialog" aria-modal="true" aria-label={title} tabindex="-1" ref={panel} onclick={inside} onkeydown={ontab}>
                <div class="top"><h1>{ title }</h1><button class="btn push" onclick={close}>{ "Close" } <Hotkey name="Esc" /></button></div>
                { body }
            </div>
        </div>
    }
}

/// Keeps the keyboard focus inside the dialog `panel`. Tab on the last control moves the focus to the first control,
/// and Shift+Tab on the first moves it to the last. Other key events are ignored.
fn trap_focus(event: &KeyboardEvent, panel: &NodeRef) {
    let stops = panel
        .cast::<HtmlElement>()
        .and_then(|p| p.query_selector_all("button, input, select, textarea, summary, a").ok());
    let Some(stops) = stops.filter(|stops| event.key() == "Tab" && stops.length() > 0) else { return };
    let stop = |i: u32| stops.item(i).and_then(|node| node.dyn_into::<HtmlElement>().ok());
    let (first, last) = (stop(0), stop(stops.length() - 1));
    let at = event.target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
    let to = match event.shift_key() {
        // The panel itself has the focus right after it opens.
        true if at == first || at == panel.cast::<HtmlElement>() => last,
        false if at == last => first,
        _ => return,
    };
    event.prevent_default();
    if let Some(to) = to {
        let _ = to.focus();
    }
}

#[derive(Properties, PartialEq)]
struct HelpProps {
    is_lesson: bool,
}

#[component]
fn Help(props: &HelpProps) -> Html {
    let list = |keys: &[(&'static str, &'static str)]| {
        html! { <dl class="keys">{ for keys.iter().map(|(key, what)| html! { <><dt><kbd>{ *key }</kbd></dt><dd>{ *what }</dd></> }) }</dl> }
    };
    html! {
        <>
            if props.is_lesson {
                <h2>{ "In a lesson" }</h2>
                { list(&frame::keys::KEYS) }
                <p>{ "A focused slider, such as the timeline, keeps its own arrow keys. So do a field and a group of options." }</p>
                <h2>{ "Other keys, and those of Inspect" }</h2>
            }
            { list(&KEYS) }
            <h2>{ "Console commands" }</h2>
            <p class="mono small" style="white-space:pre-wrap">{ words::commands() }</p>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct SettingsProps {
    settings: Settings,
    seed: Option<u64>,
}

#[component]
fn SettingsForm(props: &SettingsProps) -> Html {
    let choose = use_choose();
    let change = |change: fn(&mut Settings, bool)| {
        let (choose, settings) = (choose.clone(), props.settings.clone());
        Callback::from(move |event: Event| {
            let mut settings = settings.clone();
            change(&mut settings, event.target_unchecked_into::<HtmlInputElement>().checked());
            choose.dispatch(UiAction::Settings(settings));
        })
    };
    let theme = |theme: Theme| chooses(&choose, UiAction::Settings(Settings { theme, ..props.settings.clone() }));
    html! {
        <>
            <fieldset><legend><h2>{ "Theme" }</h2></legend>
                { for Theme::ALL.into_iter().map(|t| html! {
                    <label key={t.name()}><input type="radio" name="theme" checked={props.settings.theme == t} onchange={theme(t)} />{ t.name() }</label>
                }) }
            </fieldset>
            <h2>{ "Motion and keyboard" }</h2>
            <label><input type="checkbox" checked={props.settings.less_motion} onchange={change(|s, on| s.less_motion = on)} />{ "Reduce motion: highlight a message's path instead of animating it" }</label>
            <label><input type="checkbox" checked={props.settings.shortcuts} onchange={change(|s, on| s.shortcuts = on)} />{ "Single-key shortcuts" }</label>
            if let Some(seed) = props.seed {
                <h2>{ "Simulation" }</h2>
                <p>{ format!("The seed is {seed:X}. The same scenario, seed and actions always produce the same run.") }</p>
            }
            <Progress />
        </>
    }
}

#[component]
fn Fidelity(props: &SnapshotProps) -> Html {
    let view = &props.snapshot.view;
    let live = props.snapshot.live.is_some();
    let difference = |cause: fidelity::Cause, text: &str| html! { <li><b>{ cause.title() }{ ". " }</b>{ text }</li> };
    let responses = |is_compared: bool| {
        let rows = fidelity::response_differences().iter().filter(move |it| it.is_compared == is_compared);
        rows.map(move |it| difference(it.cause, &format!("{}: {}", it.apis, it.text)))
    };
    html! {
        <>
            <p>{ "Reference: Apache Kafka 4.4.0. Brokers, controllers and clients are the same code that runs as a real cluster; every message is a real Kafka frame." }</p>
            <h2>{ "Settings that differ from Kafka's defaults" }</h2>
            if view.presets.is_empty() { <p>{ "none" }</p> } else {
                <table><thead><tr><th>{ "key" }</th><th>{ "here" }</th><th>{ "Kafka's default" }</th></tr></thead>
                    <tbody>{ for view.presets.iter().map(|p| html! { <tr key={p.key.clone()}><td class="mono">{ &p.key }</td><td>{ &p.value }</td><td>{ &p.kafka_default }</td></tr> }) }</tbody></table>
            }
            <h2>{ "The environment" }</h2>
            <ul class="plain">
                if live { <li>{ "These are real processes, sockets and files. Nothing is simulated." }</li> } else {
                    <>
                        <li>{ "The network, disks and clocks are simulated: links have about 4 ms of latency and preserve order, like TCP, and disks keep what was flushed." }</li>
                        <li>{ "Playback slows down messages and speeds up waiting; the factors are shown beside the clock." }</li>
                        <li>{ "Computation takes no simulated time." }</li>
                    </>
                }
            </ul>
            <h2>{ "Causes of the differences below" }</h2>
            <ul class="plain">{ for fidelity::Cause::ALL.into_iter().map(|cause| difference(cause, cause.meaning())) }</ul>
            { for fidelity::Area::ALL.into_iter().map(|area| html! {
                <><h2>{ area.title() }</h2><ul class="plain">{ for fidelity::in_area(area).map(|it| difference(it.cause, it.text)) }</ul></>
            }) }
            <h2>{ "Responses that differ from Kafka's" }</h2>
            <ul class="plain">{ for responses(true) }</ul>
            <h2>{ "Other responses that differ, not verified by the comparison with Kafka" }</h2>
            <ul class="plain">{ for responses(false) }</ul>
            <h2>{ "Supported APIs and versions" }</h2>
            <p class="small">{ "Brokers: " }{ fidelity::served(Listener::Broker).join(", ") }</p>
            <p class="small">{ "Controllers: " }{ fidelity::served(Listener::Controller).join(", ") }</p>
        </>
    }
}
