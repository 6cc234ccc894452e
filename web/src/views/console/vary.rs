//! The form that reruns the same seed with a different setting.

use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::seeds::{SEEDS, Seeds};
use crate::{
    base::handlers::on_submit,
    state::{
        backend::{Backend, settings},
        context::use_lab,
        lab::ClusterCommand,
    },
};

/// The example settings that appear as buttons in the form for rerunning the simulation with one setting changed. Each
/// has a visible effect on the cluster within a minute.
const SUGGESTIONS: [&str; 8] = [
    "min.insync.replicas=1",
    "acks=0",
    "acks=all",
    "linger.ms=500",
    "broker.session.timeout.ms=3000",
    "replica.lag.time.max.ms=5000",
    "unclean.leader.election.enable=true",
    "unclean.leader.election.enable=false",
];

#[component]
pub(crate) fn Vary() -> Html {
    let lab = use_lab();
    let (input, error) = (use_node_ref(), use_state(|| None::<String>));
    let many = use_state(|| None::<(String, String)>);
    let run = {
        let error = error.clone();
        let lab = lab.clone();
        Callback::from(move |setting: String| match lab.send(ClusterCommand::Vary(setting.clone())) {
            Ok(()) => {
                error.set(None);
                lab.notify(format!(
                    "Showing the same seed {}. Thin lines show the previous run.",
                    lab.cluster(Backend::shown_run)
                ));
            }
            Err(why) => error.set(Some(why)),
        })
    };
    let onsubmit = on_submit(&(run.clone(), input.clone()), |(run, input)| {
        input.cast::<HtmlInputElement>().inspect(|input| run.emit(input.value()));
    });
    let on_many = {
        let (input, many, error) = (input.clone(), many.clone(), error.clone());
        Callback::from(move |_: MouseEvent| {
            let setting = input.cast::<HtmlInputElement>().map(|input| input.value()).unwrap_or_default();
            match lab.cluster(|cluster| cluster.can_vary(&setting)) {
                Ok(session) => {
                    error.set(None);
                    many.set(Some((setting.trim().into(), session)));
                }
                Err(why) => error.set(Some(why)),
            }
        })
    };
    let example = |setting: &'static str| {
        let onclick = run.reform(move |_| setting.into());
        html! { <button key={setting} type="button" class="btn low mono" {onclick}>{ setting }</button> }
    };
    html! {
        <form class="vary" {onsubmit} aria-label="Rerun with a different setting">
            <label for="setting">{ "Setting to change" }</label>
            <input id="setting" ref={input} class="field mono" list="settings" placeholder="KEY=VALUE" autocomplete="off" spellcheck="false" />
            <datalist id="settings">{ for settings().map(|name| html! { <option key={name} value={format!("{name}=")} /> }) }</datalist>
            <button class="btn">{ "Rerun" }</button>
            <button type="button" class="btn" onclick={on_many}>{ format!("Try {SEEDS} seeds") }</button>
            if many.is_none() { <><span class="small dim">{ "or" }</span>{ for SUGGESTIONS.into_iter().map(example) }</> }
            if let Some(why) = &*error { <p class="warn" role="alert">{ why }</p> }
            if let Some((setting, session)) = &*many { <Seeds setting={setting.clone()} session={session.clone()} /> }
        </form>
    }
}
