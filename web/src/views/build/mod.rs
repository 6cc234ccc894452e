//! The cluster builder: a form with a field for each scenario key, next to the scenario text. A scenario is validated
//! with a trial run before it is shown, and gets its own URL.

mod mistake;
mod part;
mod processors;

use gloo::timers::callback::Timeout;
use lab_controller::panels::builder::invalid_component;
use lab_diagnosis::moves::{PRESETS, Preset};
use yew::prelude::*;

use self::part::{LineEdit, Part};
use crate::{
    base::{
        handlers::{field_value, handler},
        icon::Icon,
    },
    state::{
        backend::{Backend, Draft, Scenario, begin, built_in_text},
        context::{use_choose, use_lab},
        driver,
        lab::{ClusterCommand, Lab},
        saved::run,
        ui::{Dock, UiAction},
    },
};

/// The sections of the cluster builder's form, as (kinds shown, title, kinds with an Add button).
///
/// A kind is a type of scenario line, such as `topic`. The empty kind is the line of cluster-wide settings.
const SECTIONS: [(&[&str], &str, &[&str]); 8] = [
    (&["", "broker"], "Cluster", &[]),
    (&["topic", "mirror"], "Topics", &["topic"]),
    (&["table", "queue"], "Tables and queues", &["table", "queue"]),
    (&["producer"], "Producers", &["producer"]),
    (&["consumer", "group"], "Consumers", &["consumer", "group"]),
    (&["application"], "Applications", &["application"]),
    (&["traffic", "load"], "Traffic", &["traffic", "load"]),
    (&["accident"], "Injected faults", &["accident"]),
];

#[derive(Properties, PartialEq)]
pub(crate) struct BuilderProps {
    pub seed: u64,
}

#[component]
pub(crate) fn Builder(props: &BuilderProps) -> Html {
    let lab = use_lab();
    let draft = use_state(|| Draft::new(&opening_text(&lab)));
    let textarea = use_node_ref();
    let (trying, rejected) = (use_state_eq(|| false), use_state_eq(|| None::<String>));
    let change = {
        let (lab, draft, rejected) = (lab.clone(), draft.clone(), rejected.setter());
        Callback::from(move |change: Box<dyn Fn(&mut Draft)>| {
            let mut changed = (*draft).clone();
            change(&mut changed);
            lab.workspace().draft = Some(changed.text().to_owned());
            rejected.set(None);
            draft.set(changed);
        })
    };
    // Validates the scenario, then shows it alone or next to the current cluster.
    let try_out = |show: Callback<(String, String), Result<(), String>>| {
        let (text, seed) = (draft.text().to_owned(), props.seed);
        let (trying, rejected) = (trying.setter(), rejected.setter());
        Callback::from(move |_: MouseEvent| {
            trying.set(true);
            let (text, trying, rejected, show) = (text.clone(), trying.clone(), rejected.clone(), show.clone());
            // Let the status message render first, because the trial run briefly blocks the browser.
            Timeout::new(30, move || {
                if let Err(why) = begin(&text, seed).and_then(|address| show.emit((text, address))) {
                    rejected.set(Some(why));
                }
                trying.set(false);
            })
            .forget();
        })
    };
    let onstart = try_out(starter(&lab));
    let oncompare = {
        let (lab, choose) = (lab.clone(), use_choose());
        try_out(Callback::from(move |(text, _): (String, String)| {
            lab.send(ClusterCommand::Rebuild(text.clone()))?;
            lab.workspace().draft = None;
            choose.dispatch(UiAction::Dialog(None));
            choose.dispatch(UiAction::Dock(Some(Dock::Compare)));
            Ok(())
        }))
    };
    let wrong = draft.wrong().map(str::to_owned).or_else(|| (*rejected).clone());
    html! {
        <div class="build">
            { starts(&draft, &change) }
            <fieldset class="parts" disabled={draft.is_behind()} aria-label="Components">
                { for SECTIONS.iter().map(|section| self::section(&draft, section, &change)) }
            </fieldset>
            { text_field(&draft, &change, &textarea) }
            <div class="foot">
                if let Some(why) = wrong { <p class="warn" role="alert">{ why }</p> } else {
                    <p class="mid" role="status">{ if *trying { "Checking the cluster …" } else { "Your edits are kept when you close this dialog. Compare replays your actions on the new cluster." } }</p>
                }
                { mistake::show_button(&draft, &textarea) }
                if lab.cluster(Backend::scenario).is_some() {
                    <button class="btn tall" disabled={draft.wrong().is_some() || *trying} onclick={oncompare}>{ "Compare with current cluster" }</button>
                }
                <button class="btn main tall" disabled={draft.wrong().is_some() || *trying} onclick={onstart}>{ "Start this cluster" }</button>
            </div>
        </div>
    }
}

/// Returns the scenario text that the cluster builder opens with: the user's last draft, or else the running scenario,
/// or else the scenario `sandbox`.
fn opening_text(lab: &Lab) -> String {
    let edits = lab.workspace().draft.clone();
    let running = || lab.cluster(Backend::scenario).map(|text| built_in_text(&text).map_or(text, str::to_owned));
    edits.or_else(running).unwrap_or_else(|| "sandbox".into())
}

/// Returns the callback for the "Start this cluster" button. The callback receives (scenario text, URL fragment), and
/// starts a new simulation by opening that fragment.
fn starter(lab: &Lab) -> Callback<(String, String), Result<(), String>> {
    let lab = lab.clone();
    Callback::from(move |(_, address): (String, String)| {
        run::mark_own(&address);
        driver::restart_at(&lab, &address);
        Ok(())
    })
}

/// A callback that applies an edit to the scenario being written in the cluster builder.
type Change = Callback<Box<dyn Fn(&mut Draft)>>;

fn section(
    draft: &Draft,
    (kinds, title, addable): &(&[&str], &'static str, &'static [&'static str]),
    change: &Change,
) -> Html {
    let put = |line: usize| {
        handler(change, move |change, put: LineEdit| {
            change.emit(Box::new(move |draft| match &put {
                LineEdit::Choice(key, value) => draft.choose(line, key, value.as_deref()),
                LineEdit::Name(name) => draft.rename(line, name),
                LineEdit::Nothing => draft.remove(line),
            }));
        })
    };
    let add = |kind: &'static str| {
        let onclick = handler(change, move |change, _| change.emit(Box::new(move |draft| draft.add(kind))));
        html! { <button key={kind} type="button" class="btn low" {onclick}><Icon name="plus" class="s" />{ format!("Add {kind}") }</button> }
    };
    let lines = draft.lines().iter().enumerate().filter(|(_, line)| kinds.contains(&line.kind));
    let invalid = invalid_component(draft);
    let error = |line: usize| if invalid == Some(line) { draft.wrong().map(str::to_owned) } else { None };
    html! {
        <section key={*title} aria-label={*title}>
            <h2>{ *title }</h2>
            { for lines.map(|(i, line)| html! { <Part key={format!("{i} {}", line.kind)} line={line.clone()} put={put(i)} error={error(i)} /> }) }
            { for addable.iter().copied().map(add) }
            if kinds.contains(&"application") { { processors::help() } }
        </section>
    }
}

/// Renders a button for each of the Sandbox's presets, which loads its scenario into the cluster builder.
fn starts(draft: &Draft, change: &Change) -> Html {
    let with_text = |preset: &'static Preset| {
        let (_, text) = Scenario::built_in().iter().find(|(name, _)| *name == preset.built_in_name())?;
        Some((preset, *text))
    };
    let presets = || PRESETS.iter().filter_map(with_text);
    let start = |(preset, text): (&'static Preset, &'static str)| {
        let onclick = handler(change, move |change, _| change.emit(Box::new(move |draft| draft.write(text.into()))));
        html! { <button key={preset.name} type="button" class="btn low" aria-pressed={(draft.text() == text).to_string()} {onclick}>{ preset.title }</button> }
    };

    // A claim or a description applies only to an unedited scenario.
    let claim = presets().find(|(_, text)| *text == draft.text()).map(|(preset, _)| preset.claim);
    let is_built_in = Scenario::built_in().iter().any(|(_, text)| *text == draft.text());
    let description =
        if is_built_in { draft.text().lines().next().and_then(|line| line.strip_prefix("# ")) } else { None };
    html! {
        <div class="begin">
            <div class="starts" role="group" aria-label="Start from">
                <span class="small dim">{ "Start from" }</span>
                { for presets().map(start) }
            </div>
            <p class="mid">{ claim.or(description).unwrap_or("A custom cluster.") }</p>
        </div>
    }
}

fn text_field(draft: &Draft, change: &Change, textarea: &NodeRef) -> Html {
    let oninput = handler(change, |change, event: InputEvent| {
        let text = field_value(&event);
        change.emit(Box::new(move |draft| draft.write(text.clone())));
    });
    html! {
        <label class="text">
            <b>{ "Scenario text" }</b>
            <textarea ref={textarea} class="mono" spellcheck="false" value={draft.text().to_owned()} {oninput} />
        </label>
    }
}
