//! Takes back from the picture's models what the film has not shown yet, so that a change takes effect when it arrives.

use lab_picture::motion::{Frame, Gauge, NOBODY};
use lab_runtime::view::Headline;

use crate::state::model::group::{Group, PartitionProgress};

/// Leaves each partition with its old leader until the crown has reached the new one.
pub(super) fn hold_leaders(frame: &Frame<'_>, headlines: &mut [Headline]) {
    for Headline { partition, .. } in headlines {
        partition.leader = frame.shown(&partition.name, &Gauge::Leader, partition.leader.into()).from as i32;
    }
}

/// Leaves a group's offsets where their pins are, and gives a member a partition once its wire has reached it.
pub(super) fn hold_group(frame: &Frame<'_>, group: &mut Group) {
    let committed = Gauge::Committed(group.id.clone());
    let hold = |it: &mut PartitionProgress| {
        it.committed = frame.shown(&it.partition, &committed, it.committed).from;
        it.high_watermark = frame.shown(&it.partition, &Gauge::HighWatermark, it.high_watermark).from;
    };
    group.unread.iter_mut().for_each(hold);

    let reader = Gauge::Reader(group.id.clone());
    for member in &mut group.members {
        for it in &mut member.shares {
            hold(it);
            it.position = frame.shown(&it.partition, &Gauge::Position(member.node), it.position).from;
        }
    }

    // A partition belongs to no member while its wire is moving.
    let holder = |it: &PartitionProgress| {
        let wire = frame.read(&it.partition, &reader).filter(|wire| wire.is_pending)?;
        Some(if wire.from == wire.to { wire.from } else { NOBODY })
    };
    let lists = group.members.iter_mut().map(|member| &mut member.shares).chain([&mut group.unread]);
    let moving: Vec<_> = lists.flat_map(|list| list.extract_if(.., |it| holder(it).is_some())).collect();
    for it in moving {
        let member = group.members.iter_mut().find(|member| holder(&it) == Some(member.node.0.into()));
        let list = member.map_or(&mut group.unread, |member| &mut member.shares);
        list.insert(list.partition_point(|other| other.partition < it.partition), it);
    }
}
