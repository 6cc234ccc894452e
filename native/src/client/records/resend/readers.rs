//! Finds the groups that will process the records which are sent.

use std::time::{Duration, Instant};

use lab_browse::resend::Readers;
use lab_client::tool::admin::list_groups;

use super::GROUP_PREFIX;
use crate::client::{
    admin::{Connections, Target, permissions::Hidden},
    groups,
};

/// The time after which no further group is looked up.
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// Returns the groups that have offsets in one of `topics`.
pub(super) fn of(target: &Target, topics: &[&str]) -> Readers {
    let mut cluster = Connections::new(target).with_timeout(TIME_LIMIT);
    let deadline = Instant::now() + TIME_LIMIT;
    let Ok(listed) = list_groups(&mut cluster) else { return Readers { groups: Vec::new(), is_partial: true } };

    let is_partial = Hidden::in_cluster(&mut cluster) == Hidden::TopicsAndGroups;
    let mut readers = Readers { groups: Vec::new(), is_partial };
    for (group, _) in listed.into_iter().filter(|(group, _)| !group.group_id.starts_with(GROUP_PREFIX)) {
        match (Instant::now() < deadline).then(|| groups::offsets(&mut cluster, &group.group_id)) {
            Some(Ok(offsets)) if offsets.keys().any(|it| topics.contains(&it.topic.as_str())) => {
                readers.groups.push(group.group_id)
            }
            Some(Ok(_)) => {}
            Some(Err(_)) | None => readers.is_partial = true,
        }
    }
    readers
}
