//! Describes streams groups (KIP-1071). Their offsets are read and changed like those of consumer groups.

use lab_protocol::wire::streams_group_describe::{DescribedGroup, StreamsGroupDescribeRequest};

use super::{AdminResult, Destination, Transport, check, first, single};

/// Returns a streams group's state, topology and members. `coordinator` is the broker ID of its coordinator.
pub(in crate::tool) fn describe_streams_group<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
) -> AdminResult<DescribedGroup, C> {
    let request = StreamsGroupDescribeRequest { group_ids: vec![group.into()], ..Default::default() };
    let response = cluster.request("describeStreamsGroups", Destination::Broker(coordinator), &request, |r| {
        first(&r.groups, |group| group.error_code)
    })?;
    let result = single::<C, _>(response.groups, Some("group"))?;
    check(result.error_code, result.error_message.clone(), || format!("cannot describe streams group {group}"))?;
    Ok(result)
}
