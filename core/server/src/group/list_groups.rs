//! ListGroups: the groups that this broker coordinates, by state and type (KIP-518, KIP-848;
//! `GroupMetadataManager.listGroups`).

use lab_protocol::wire::list_groups::{ListGroupsRequest, ListedGroup};
use lab_runtime::view::GroupState;

use super::shard::Shard;

impl Shard {
    pub(super) fn list<'a>(&'a self, request: &'a ListGroupsRequest) -> impl Iterator<Item = ListedGroup> + 'a {
        // Kafka applies Java's `trim` to the state filters but not to the type filters
        // (`GroupMetadataManager.listGroups`).
        let state = |requested: &str, state: &str| {
            // Kafka selects this state by another name than it reports (`StreamsGroupState`).
            let state = if state == GroupState::NotReady.name() { "not_ready" } else { state };
            requested.trim_matches(|c| c <= ' ').eq_ignore_ascii_case(state)
        };
        let kind = |requested: &str, kind: &str| requested.eq_ignore_ascii_case(kind);
        let classic = self.groups.values().map(super::classic::ClassicGroup::listed);
        classic.chain(self.modern.values().map(super::modern::ModernGroup::listed)).filter(move |group| {
            let states = &request.states_filter;
            let types = &request.types_filter;
            (states.is_empty() || states.iter().any(|requested| state(requested, &group.group_state)))
                && (types.is_empty() || types.iter().any(|requested| kind(requested, &group.group_type)))
        })
    }
}
