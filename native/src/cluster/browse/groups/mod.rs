//! The calls about groups. Descriptions come from the sampler, and changes go straight to the cluster.

mod nearby;
mod observe;
mod resets;
mod sampler;
mod skip;

use std::sync::{Arc, OnceLock};

use lab_browse::{
    Call, Done,
    groups::{
        CancelReset, DeleteGroup, DescribeGroup, ExportOffsets, GetSamples, Group, GroupList, History, ListGroups,
        MAX_ROWS, ResetOffsets, Sample, Status, TopicGroup, TopicGroups,
    },
};
use lab_client::tool::admin;

use self::{resets::Resets, sampler::Sampler};
use super::{Routes, Session};
use crate::{
    base::failure::{Failure, Outcome},
    client::groups::export,
};

/// The most groups that a topic's page shows.
const MAX_TOPIC_GROUPS: usize = 20;

struct Groups {
    sampler: Arc<Sampler>,
    resets: Resets,
}

pub(super) fn routes(routes: Routes) -> Routes {
    let shared = &Arc::default();
    routes
        .call(with(shared, |groups, _, request: ListGroups| Ok(groups.list(&request.search))))
        .call(with(shared, |groups, _, request: DescribeGroup| groups.describe(&request.group)))
        .call(with(shared, |groups, _, request: GetSamples| Ok(groups.samples(&request))))
        .call(with(shared, |groups, _, request: TopicGroups| Ok(groups.of_topic(&request.topic))))
        .call(resets::preview)
        .call(with(shared, |groups, session, request: ResetOffsets| groups.resets.start(session, request)))
        .call(with(shared, |groups, _, request: CancelReset| Ok(groups.resets.cancel(&request.group))))
        .call(|session: &mut Session, request: ExportOffsets| export(&mut session.cluster, &request.group, false))
        .call(with(shared, |groups, session, request: DeleteGroup| groups.delete(session, &request)))
}

/// Gives `handler` the state that the calls share, which the first call creates.
fn with<C: Call>(
    shared: &Arc<OnceLock<Groups>>,
    handler: fn(&Groups, &mut Session, C) -> Outcome<C::Response>,
) -> impl Fn(&mut Session, C) -> Outcome<C::Response> + use<C> {
    let shared = Arc::clone(shared);
    move |session, request| {
        let groups = shared.get_or_init(|| {
            let sampler = Arc::new(Sampler::new(session.browser.clone()));
            Groups { resets: Resets::new(Arc::clone(&sampler)), sampler }
        });
        handler(groups, session, request)
    }
}

/// Returns a key that sorts the groups with a problem first. Of those, the stopped ones are often just abandoned.
fn urgency(status: Option<Status>) -> u8 {
    match status {
        Some(Status::Stalled) => 0,
        Some(Status::Warning) => 1,
        Some(Status::Stopped) => 2,
        Some(Status::Ok) | None => 3,
    }
}

impl Groups {
    fn list(&self, search: &str) -> GroupList {
        let (state, search) = (self.sampler.latest(None), search.trim().to_lowercase());
        let matching = state.groups.iter().filter(|(name, _)| name.to_lowercase().contains(&search));
        let mut matching: Vec<&History> = matching.map(|(_, history)| history).collect();
        matching.sort_by_key(|history| urgency(history.latest().summary.status));
        let groups = matching.iter().take(MAX_ROWS).map(|history| history.summary()).collect();
        GroupList { groups, matches: matching.len(), problems: state.problems() }
    }

    fn describe(&self, name: &str) -> Outcome<Option<Group>> {
        let reset = self.resets.state(name);
        let state = self.sampler.latest(Some(name));
        let Some(mut group) = state.groups.get(name).map(History::describe) else {
            // The group may be on a broker that did not respond.
            return state.problems().into_iter().next().map_or(Ok(None), |problem| Err(Failure::new(problem)));
        };
        if let Some(delay) = state.delay() {
            (group.problem, group.findings) = (Some(delay), Vec::new());
        }
        Ok(Some(Group { reset, ..group }))
    }

    fn samples(&self, GetSamples { group, topic, partition }: &GetSamples) -> Vec<Sample> {
        self.sampler.latest(None).groups.get(group).map(|it| it.samples(topic, *partition)).unwrap_or_default()
    }

    fn of_topic(&self, topic: &str) -> Vec<TopicGroup> {
        let mut groups: Vec<_> =
            self.sampler.latest(None).groups.values().filter_map(|it| it.in_topic(topic)).collect();
        groups.sort_by_key(|group| urgency(group.status));
        groups.truncate(MAX_TOPIC_GROUPS);
        groups
    }

    fn delete(&self, session: &mut Session, request: &DeleteGroup) -> Outcome<Done> {
        // A waiting reset would create the group again.
        self.resets.reject_if_waiting(&request.group)?;
        admin::with_group_coordinator(&mut session.cluster, &request.group, |cluster, coordinator| {
            admin::delete_group(cluster, &request.group, coordinator)
        })?;
        self.resets.cancel(&request.group);
        self.sampler.note_deletion(&request.group);
        Ok(Done { command: request.command(&session.connection()) })
    }
}
