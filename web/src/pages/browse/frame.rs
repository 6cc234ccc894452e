//! The frame of the browser's pages: the sidebar, its list of names, and the heading of the work area.

use std::rc::Rc;

use gloo::utils::document;
use yew::prelude::*;

use super::widgets::{Tone, flag, select, sparkline};
use crate::{
    base::{
        dom,
        handlers::{edit, field_value},
        icon::Glyph,
    },
    state::browse::{
        api::NO_TOKEN,
        format::{excerpt, number, visible},
        hooks::{Cluster, use_cluster},
        kept,
    },
};

/// The number of names that the sidebar lists.
pub(super) const MAX_NAMES: usize = 100;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tab {
    Topics,
    Groups,
    Schemas,
}

#[derive(Properties, PartialEq)]
pub(super) struct FrameProps {
    pub tab: Tab,
    /// The sidebar's content below its links.
    #[prop_or_default]
    pub list: Html,
    pub children: Html,
}

#[component]
pub(super) fn Frame(props: &FrameProps) -> Html {
    let cluster = use_cluster();
    let (info, is_connected) = (&cluster.info, cluster.problem.is_none());
    let link = |tab: Option<Tab>, href: &'static str, glyph: &'static str, label: &str, count: Option<String>| {
        html! {
            <a {href} aria-current={(tab == Some(props.tab)).then_some("page")}>
                <Glyph name={glyph} />{ label }
                if let Some(count) = count { <small aria-hidden="true">{ count }</small> }
            </a>
        }
    };
    let total = |count: usize| number(count as i64);
    let brokers = match cluster.brokers_down() {
        0 => total(info.brokers.len()),
        down => format!("{down} down"),
    };
    let zones = ["UTC".to_owned(), "Local time".to_owned()];
    let on_zone = edit(&cluster.is_local_time, |is_local, index: usize| {
        *is_local = index == 1;
        kept::LOCAL_TIME.set(*is_local);
    });
    html! {
        <div class="br-frame">
            <aside class="br-rail" aria-label="Sidebar">
                <header>
                    <b>
                        { if info.is_attached { "Attached cluster" } else { "Local cluster" } }
                        <i class={classes!("br-beat", (!is_connected).then_some("is-off"))} role="img"
                            aria-label={if is_connected { "Connected" } else { "Not connected" }} />
                    </b>
                    <span class="br-mono" title={info.connection.bootstrap.clone()}>{ info.connection.bootstrap.split(',').next() }</span>
                    if info.is_read_only { <span class="br-flag"><Glyph name="lock" />{ "Read-only" }</span> }
                    <label class="br-zone"><Glyph name="clock" />{ select("Time zone", &zones, usize::from(*cluster.is_local_time), on_zone) }</label>
                </header>
                <nav aria-label="Cluster">
                    { link(Some(Tab::Topics), "#topics", "log", "Topics", Some(total(info.topics))) }
                    { link(Some(Tab::Groups), "#groups", "group", "Groups", info.groups.map(total)) }
                    { link(None, "#live", "broker", "Brokers", Some(brokers)) }
                    { link(Some(Tab::Schemas), "#schemas", "schema", "Schemas", info.subjects.map(total)) }
                </nav>
                <button class="br-skip ui-button is-small" onclick={|_| focus_heading()}>{ "Skip the list" }</button>
                { props.list.clone() }
            </aside>
            <main class="br-work">{ banner(&cluster) }{ props.children.clone() }</main>
        </div>
    }
}

pub(super) fn focus_heading() {
    dom::focus(".br-work h1");
}

fn banner(cluster: &Cluster) -> Html {
    let Some(problem) = &cluster.problem else { return Html::default() };
    let next = if problem.status == NO_TOKEN { "" } else { " The page reconnects by itself." };
    html! {
        <div class="ui-health is-outage" role="alert">
            <Glyph name="alert" />
            <p><b>{ "Not connected, so this page may be out of date. " }</b>{ &problem.message }{ next }</p>
        </div>
    }
}

#[derive(Clone, PartialEq)]
pub(super) struct Entry {
    pub name: String,
    pub href: String,
    pub note: String,
    /// The colour and the glyph of the note.
    pub flag: Option<(Tone, &'static str)>,
    pub trend: Vec<f64>,
}

#[derive(Properties, PartialEq)]
pub(super) struct NameListProps {
    pub noun: &'static str,
    pub entries: Rc<Vec<Entry>>,
    pub current: Option<String>,
    /// The search, if the server performs it.
    #[prop_or_default]
    pub search: Option<Search>,
}

#[derive(Clone, PartialEq)]
pub(super) struct Search {
    pub text: String,
    pub on_input: Callback<String>,
    /// The number of matches, which may be more than the entries.
    pub matching: usize,
}

/// Renders the sidebar's search field and the first names that match it.
#[component]
pub(super) fn NameList(props: &NameListProps) -> Html {
    let typed = use_state(String::new);
    let needle = typed.trim().to_lowercase();
    let matches: Vec<&Entry> = props.entries.iter().filter(|it| it.name.to_lowercase().contains(&needle)).collect();
    let search = props.search.clone().unwrap_or_else(|| {
        let (text, typed) = ((*typed).clone(), typed.setter());
        Search { text, on_input: Callback::from(move |text| typed.set(text)), matching: matches.len() }
    });
    let item = |entry: &&Entry| {
        let is_current = props.current.as_ref() == Some(&entry.name);
        let tone = entry.flag.map(|(tone, _)| tone).filter(|tone| *tone == Tone::Warn);
        html! {
            <li key={entry.name.clone()}>
                <a href={entry.href.clone()} aria-current={is_current.then_some("true")} title={excerpt(&entry.name, 300)}>
                    <span>
                        <span>{ excerpt(&entry.name, 300) }</span>
                        <small>{ entry.flag.map_or_else(|| entry.note.clone().into(), |(tone, glyph)| flag(tone, glyph, &entry.note)) }</small>
                    </span>
                    { sparkline(&entry.trend, tone.or(is_current.then_some(Tone::Blue))) }
                </a>
            </li>
        }
    };
    let hidden = search.matching.saturating_sub(matches.len().min(MAX_NAMES));
    html! {
        <>
            { search_field(&format!("Find a {}", props.noun), &search.text, search.on_input) }
            <ul>{ for matches.iter().take(MAX_NAMES).map(item) }</ul>
            <p class="br-note" role="status">
                if hidden > 0 {
                    { format!("{} more. Type to narrow the list.", number(hidden as i64)) }
                } else if matches.is_empty() && !search.text.is_empty() {
                    { format!("No {} matches.", props.noun) }
                }
            </p>
        </>
    }
}

pub(super) fn search_field(label: &str, value: &str, on_input: Callback<String>) -> Html {
    let oninput = on_input.reform(|event: InputEvent| field_value(&event));
    html! {
        <div class="br-marked">
            <Glyph name="search" />
            <input class="br-field" aria-label={label.to_owned()} placeholder={label.to_owned()} value={value.to_owned()}
                spellcheck="false" autocomplete="off" {oninput} />
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct HeadingProps {
    pub icon: &'static str,
    pub title: AttrValue,
    #[prop_or_default]
    pub summary: Html,
    /// The page's buttons.
    #[prop_or_default]
    pub children: Html,
}

/// Renders the heading of the work area, which also names the browser's tab.
#[component]
pub(super) fn Heading(props: &HeadingProps) -> Html {
    let (title, heading) = (visible(&props.title), use_node_ref());
    use_effect_with((title.clone(), heading.clone()), |(title, heading)| {
        document().set_title(&format!("{title} · Kafka Lab"));
        gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0);
        // The link that led here may have disappeared with the focus.
        if crate::base::focus::is_unclaimed() {
            dom::focus_node(heading);
        }
        || document().set_title("Kafka Lab")
    });
    html! {
        <header class="br-heading">
            <Glyph name={props.icon} />
            <h1 tabindex="-1" ref={heading}>{ title }</h1>
            <p>{ props.summary.clone() }</p>
            <div>{ props.children.clone() }</div>
        </header>
    }
}
