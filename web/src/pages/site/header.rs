//! The header of every screen: the main navigation, search and the theme switch. On a phone they fold into a menu.

use web_sys::Element;
use yew::prelude::*;

use super::search::SearchField;
use crate::{
    base::{handlers::toggles, icon::Glyph, route::Section},
    state::{browse::api::has_cluster, context::Handles, settings::Settings, ui::UiAction},
};

const LINKS: [(Section, &str, &str); 5] = [
    (Section::Course, "Course", "#course"),
    (Section::Interview, "Interview", "#interview"),
    (Section::Handbook, "Handbook", "#handbook"),
    (Section::Sandbox, "Sandbox", "#sandbox"),
    (Section::Live, "Live cluster", "#topics"),
];

#[derive(Properties, PartialEq)]
pub(crate) struct SiteHeaderProps {
    pub section: Section,
    /// Content that the header shows in place of the name "Kafka Lab" on a phone.
    #[prop_or_default]
    pub title: Option<Html>,
    /// Whether the header has a search field. False on a screen that has its own.
    #[prop_or(true)]
    pub has_search: bool,
    /// Additional controls for the current screen, shown after the navigation links.
    #[prop_or_default]
    pub children: Html,
}

#[component]
pub(crate) fn SiteHeader(props: &SiteHeaderProps) -> Html {
    let is_open = use_state_eq(|| false);
    let toggle = toggles(&is_open);
    let on_reveal = use_callback(is_open.setter(), |(), is_open| is_open.set(true));
    let close_on_link = use_callback(is_open.setter(), |event: MouseEvent, is_open| {
        if event.target_dyn_into::<Element>().is_some_and(|target| matches!(target.closest("a"), Ok(Some(_)))) {
            is_open.set(false);
        }
    });
    let link = |(section, label, href): (Section, &'static str, &'static str)| {
        // From the cluster browser, its own tab leads to the map.
        let href = if section == Section::Live && props.section == section { "#live" } else { href };
        html! { <a key={label} {href} aria-current={(section == props.section).then_some("page")}>{ label }</a> }
    };
    let is_offered =
        |(section, ..): &(Section, _, _)| *section != Section::Live || props.section == Section::Live || has_cluster();
    html! {
        <header class={classes!("ui-header", is_open.then_some("is-open"), props.title.is_some().then_some("has-title"))} role="banner">
            <a class="ui-brand" href="#" aria-label="Kafka Lab home"><svg aria-hidden="true"><use href="#logo" /></svg><span>{ "Kafka Lab" }</span></a>
            if let Some(title) = &props.title { <div class="ui-title">{ title.clone() }</div> }
            <div class="ui-menu" id="site-menu" onclick={close_on_link}>
                <nav aria-label="Main">{ for LINKS.into_iter().filter(is_offered).map(link) }</nav>
                { props.children.clone() }
                if props.has_search { <SearchField {on_reveal} /> }
                <ThemeButton />
            </div>
            <button class="ui-icon ui-menu-button" aria-label="Menu" aria-controls="site-menu" aria-expanded={is_open.to_string()} onclick={toggle}>
                <Glyph name={if *is_open { "x" } else { "menu" }} />
            </button>
        </header>
    }
}

#[component]
fn ThemeButton() -> Html {
    let (handles, redraw) = (use_context::<Handles>(), use_force_update());
    let theme = Settings::load().theme;
    let onclick = Callback::from(move |_: MouseEvent| {
        let settings = Settings { theme: theme.next(), ..Settings::load() };
        settings.store();
        settings.apply();
        if let Some(handles) = &handles {
            handles.choose.dispatch(UiAction::Settings(settings));
        }
        redraw.force_update();
    });
    let label = format!("Theme: {}", theme.name());
    html! { <button class="ui-icon" aria-label={label.clone()} title={label} {onclick}><Glyph name="theme" /></button> }
}
