//! The system-design exercises of interview practice: the list of them, and the page of one.

mod failure;
mod form;
mod report;
mod run;
mod selection;

use std::{collections::BTreeMap, rc::Rc};

use lab_lessons::interview::design::{Exercise, Listing, listings};
use yew::prelude::*;

pub(crate) use self::failure::FailedRequirement;
use crate::{
    base::{
        hooks::{use_heading, use_loaded},
        icon::Glyph,
        route::design_address,
    },
    state::library,
};

/// The name of the downloadable file that contains all system-design exercises, as passed to `library::download`.
const FILES: &str = "designs/";

#[derive(Properties, PartialEq)]
pub(crate) struct DesignPageProps {
    /// The name of the system-design exercise to show. If the name is empty or unknown, the page lists all exercises.
    pub name: String,
}

#[component]
pub(crate) fn DesignPage(DesignPageProps { name }: &DesignPageProps) -> Html {
    html! {
        <div class="iv-site">
            <main class="ui-page" id="cluster" tabindex="-1" aria-label="System design">
                if let Some(listing) = listings().iter().find(|listing| listing.name == name) {
                    <Download key={listing.name} listing={*listing} />
                } else {
                    <Overview key={name.clone()} name={name.clone()} />
                }
            </main>
        </div>
    }
}

#[component]
fn Overview(DesignPageProps { name }: &DesignPageProps) -> Html {
    let heading = use_heading();
    html! {
        <section class="ui-card iv-card iv-setup">
            <h1 ref={heading} tabindex="-1">{ "System design" }</h1>
            if !name.is_empty() { <p role="alert">{ "The address names no known exercise. Select one of these." }</p> }
            { exercise_links() }
        </section>
    }
}

/// Renders a short introduction to the system-design exercises, and a link to each exercise.
pub(super) fn exercise_links() -> Html {
    let link = |listing: &Listing| {
        html! {
            <li><a class="iv-see" href={design_address(listing)}><span><b>{ listing.title }</b>{ listing.summary }</span><Glyph name="arrow" /></a></li>
        }
    };
    html! {
        <div class="sd-list">
            <p>{ "Design a system to meet stated requirements. The simulator runs your design under faults and shows which requirements held." }</p>
            <ul>{ for listings().iter().map(link) }</ul>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct DownloadProps {
    listing: Listing,
}

/// Downloads a system-design exercise and then renders its page. Shows a loading message meanwhile, or an error if the
/// download fails.
#[component]
fn Download(&DownloadProps { listing }: &DownloadProps) -> Html {
    let exercise = use_loaded(download(listing.name));
    match &*exercise {
        None => html! { <p class="sd-waiting" role="status">{ "Loading the exercise…" }</p> },
        Some(Err(why)) => {
            html! { <p class="sd-waiting" role="alert">{ format!("The exercise could not be loaded: {why}") }</p> }
        }
        Some(Ok(exercise)) => html! { <form::Workbench {listing} exercise={Rc::clone(exercise)} /> },
    }
}

async fn download(name: &str) -> Result<Rc<Exercise>, String> {
    let files: BTreeMap<String, String> = library::download(FILES).await.unwrap_or_default();
    let text = files.get(&format!("{name}.toml")).ok_or("check your connection and reload the page.")?;
    Exercise::parse(text).map(Rc::new)
}
