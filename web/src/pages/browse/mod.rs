//! The browser for a live cluster: topics and their records, groups and schemas.

mod frame;
mod groups;
mod schemas;
mod start;
mod topics;
mod widgets;

use lab_browse::cluster::DescribeCluster;
use yew::prelude::*;

use crate::{
    base::route::{Browse, Section},
    pages::site::SiteHeader,
    state::browse::{
        hooks::{Cluster, use_poll},
        kept,
    },
};

/// The pause between two calls for something that changes by itself.
const POLL_MS: u32 = 2000;

#[derive(Properties, PartialEq)]
pub(crate) struct BrowseProps {
    pub place: Browse,
}

#[component]
pub(crate) fn BrowsePage(props: &BrowseProps) -> Html {
    let polled = use_poll(Some(DescribeCluster {}), POLL_MS);
    let is_local_time = use_state(|| kept::LOCAL_TIME.get().unwrap_or(false));
    let page = match &props.place {
        Browse::Topics(place) => html! { <topics::TopicsPage place={place.clone()} /> },
        Browse::Groups(name) => html! { <groups::GroupsPage name={name.clone()} /> },
        Browse::Schemas { subject, version } => {
            html! { <schemas::SchemasPage subject={subject.clone()} version={*version} /> }
        }
    };
    html! {
        <div class="ui-site br-site">
            <SiteHeader section={Section::Live} />
            if let Some(info) = polled.data {
                <ContextProvider<Cluster> context={Cluster { info, refresh: polled.refresh, problem: polled.problem, is_local_time }}>
                    { page }
                </ContextProvider<Cluster>>
            } else {
                { start::without_cluster(polled.problem.as_ref()) }
            }
        </div>
    }
}
