//! `groups describe` for a share group (KIP-932), which has start offsets instead of committed offsets.

use std::collections::BTreeSet;

use lab_client::tool::admin::{self, GroupDescription, LATEST, OnPartitionError};
use lab_common::id::TopicPartition;
use serde_json::json;

use super::{leaders, number, print_heading, to_json};
use crate::{base::failure::Outcome, cli::print, client::admin::Connections};

pub(super) fn describe(
    cluster: &mut Connections,
    group_id: &str,
    coordinator: i32,
    group: &GroupDescription,
    as_json: bool,
) -> Outcome {
    let offsets = admin::share_offsets(cluster, group_id, coordinator)?;
    let assigned = group.members.iter().flat_map(|member| &member.partitions);
    let partitions: BTreeSet<TopicPartition> = offsets.keys().chain(assigned).cloned().collect();
    let leaders = leaders(cluster, &partitions)?;
    let ends = admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Skip)?;
    let rows = partitions.iter().map(|name| {
        let members = group.members.iter().filter(|member| member.partitions.contains(name));
        let members: Vec<&str> = members.map(|member| member.id.as_str()).collect();
        (name, offsets.get(name).copied().unwrap_or_default(), ends.get(name).copied(), members)
    });
    if as_json {
        let partitions = rows.map(|(name, offset, end, members)| {
            json!({
                "topic": name.topic, "partition": name.partition, "start_offset": offset.start_offset, "log_end": end,
                "lag": offset.lag, "members": members,
            })
        });
        print::json(&to_json(group_id, coordinator, group, &partitions.collect::<Vec<_>>()));
        return Ok(());
    }
    print_heading(group_id, coordinator, group);
    let rows = rows.map(|(name, offset, end, members)| {
        let [start, end, lag] = [offset.start_offset, end, offset.lag].map(number);
        let members = if members.is_empty() { "-".into() } else { members.join(",") };
        vec![name.topic.clone(), name.partition.to_string(), start, end, lag, members]
    });
    print::table(&["TOPIC", "PARTITION", "START", "LOG END", "LAG", "MEMBERS"], &rows.collect::<Vec<_>>());
    Ok(())
}
