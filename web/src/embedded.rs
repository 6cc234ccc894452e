//! The root component of `embed.html`. It opens only a lesson's step or a shared session, and never a live cluster.
//!
//! It also renders the site's plain pages for `cargo xtask site`, which likewise must not depend on a learner's progress.

use std::rc::Rc;

use yew::prelude::*;

use crate::{
    app::{opening_partition, opening_scene},
    base::{
        frames::Frames,
        hooks::{use_fragment, use_loaded},
    },
    pages::{
        embed::{EmbedPage, header},
        plain::PlainPage,
    },
    state::{
        context::{Handles, Marked},
        driver,
        embedding::{Content, Embedding},
        lab::{Lab, Notification, Span},
        library,
        settings::Settings,
        ui::Ui,
    },
};

#[component]
pub(crate) fn Embedded() -> Html {
    let address = use_fragment(|| gloo::utils::window().location().hash().unwrap_or_default().into());
    use_memo((), |()| Settings::load().apply());
    if let Some(path) = address.strip_prefix("#plain=") {
        return html! { <PlainPage path={path.to_owned()} /> };
    }
    match Embedding::parse(&address) {
        Ok(embedding) => html! { <Opening key={address.to_string()} embedding={Rc::new(embedding)} /> },
        Err(why) => failure(&why),
    }
}

fn failure(why: &str) -> Html {
    html! { <main class="ui-site em-page">{ header("This view cannot be shown", "") }<p class="em-notice" role="alert">{ why }</p></main> }
}

#[derive(Properties, PartialEq)]
struct OpeningProps {
    embedding: Rc<Embedding>,
}

/// Downloads the lesson if one is needed, and then opens the cluster.
#[component]
fn Opening(OpeningProps { embedding }: &OpeningProps) -> Html {
    let needed = embedding.clone();
    let opened = use_loaded(async move {
        library::fetch(library::missing(&needed.fragment_in_application())).await;
        Lab::embedded(&driver::ctx(), &needed.content)
    });
    match &*opened {
        None => {
            html! { <main class="ui-site em-page"><p class="em-waiting" role="status">{ "Simulating …" }</p></main> }
        }
        Some(Err(why)) => failure(why),
        Some(Ok((lab, span))) => html! { <Player lab={lab.clone()} span={*span} embedding={embedding.clone()} /> },
    }
}

#[derive(Properties, PartialEq)]
struct PlayerProps {
    lab: Lab,
    span: Span,
    embedding: Rc<Embedding>,
}

#[component]
fn Player(PlayerProps { lab, span, embedding }: &PlayerProps) -> Html {
    let snapshot = use_state(|| lab.snapshot());
    let problem = use_state(|| None);
    use_effect_with((lab.clone(), snapshot.setter(), problem.setter()), |(lab, snapshot, problem)| {
        let snapshot = snapshot.clone();
        let problem = problem.clone();
        let notify = move |it: Notification| problem.set(it.is_problem.then_some(it.text));
        lab.listen(move |published| snapshot.set(published), notify);
    });
    let ui = use_reducer(|| {
        let clip = if let Content::Session(clip) = &embedding.content { Some(clip) } else { None };
        let partition = clip.and_then(|clip| clip.partition.clone()).or_else(|| opening_partition(&snapshot));
        let scene = clip.and_then(|clip| clip.scene).or_else(|| opening_scene(&snapshot, false));
        Ui { scene, ..Ui::new(partition.unwrap_or_default()) }
    });
    let on_frame = use_callback(lab.clone(), |elapsed, lab: &Lab| lab.tick(elapsed));
    html! {
        <ContextProvider<Handles> context={Handles { lab: lab.clone(), choose: ui.dispatcher() }}>
        <ContextProvider<Marked> context={Marked { picked: None, anomalies: snapshot.anomalies.clone() }}>
            <Frames is_running={snapshot.is_animated} {on_frame} />
            <EmbedPage snapshot={(*snapshot).clone()} ui={Rc::new((*ui).clone())} embedding={embedding.clone()} span={*span} problem={(*problem).clone()} />
        </ContextProvider<Marked>>
        </ContextProvider<Handles>>
    }
}
