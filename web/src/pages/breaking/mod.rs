//! Break my settings: the form, what was read from it, the findings, and a finding's narrative in the Sandbox.

mod finding;
mod findings;
mod form;
mod reading;
mod replay;

pub(crate) use lab_controller::site::{BREAK_OFFER as OFFER, BREAK_TITLE as TITLE};
use yew::prelude::*;

pub(crate) use self::replay::narrated;
use crate::{
    base::{
        handlers::handler,
        route::{BREAK, FINDINGS},
    },
    state::breaking::{Breaking, Edit, Search, use_breaking},
};

/// The lessons whose summary leads here.
pub(crate) const LESSONS: [&str; 2] = ["acks", "commit-after"];

type State = UseReducerHandle<Breaking>;

#[derive(Properties, PartialEq)]
pub(crate) struct BreakPageProps {
    /// What follows `#break=`.
    pub place: AttrValue,
}

#[derive(Properties, PartialEq)]
struct ScreenProps {
    state: State,
}

#[component]
pub(crate) fn BreakPage(props: &BreakPageProps) -> Html {
    let state = use_breaking();
    let is_own = FINDINGS.ends_with(&format!("={}", props.place));
    let shows_findings = !props.place.is_empty() && state.search != Search::NotStarted;

    let edit = state.dispatcher();
    use_effect_with((props.place.clone(), is_own), move |(place, is_own)| {
        if !is_own {
            edit.dispatch(if place.is_empty() { Edit::Close } else { Edit::Open(place.to_string()) });
        }
    });

    // The address of a result shows it to anyone. That of a search which is gone leads to the form.
    let latest = use_mut_ref(|| state.link());
    use_effect_with((state.link(), is_own, shows_findings), move |(link, is_own, shows_findings)| {
        let is_new = latest.replace(link.clone()) != *link;
        let address = match link {
            Some(link) if *shows_findings && (*is_own || is_new) => format!("{BREAK}={link}"),
            _ if *is_own && !shows_findings => BREAK.into(),
            _ => return,
        };
        let _ = gloo::utils::window().location().replace(&address);
    });
    use_effect_with(shows_findings, |_| gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0));

    html! {
        <main class="bk" id="cluster" tabindex="-1" aria-label={TITLE}>
            if shows_findings { <findings::Findings {state} /> } else { <form::Form {state} /> }
        </main>
    }
}

/// Returns the handler of a button that makes the edit that `edit` returns.
fn on(state: &State, edit: impl Fn() -> Edit + 'static) -> Callback<MouseEvent> {
    handler(&state.dispatcher(), move |state, _| state.dispatch(edit()))
}
