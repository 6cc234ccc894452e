//! The backup cluster's row: the copies, the offset at which the group resumes, and the records that this affects.

use lab_drawing::geometry::{Rect, rect};
use std::{collections::BTreeSet, ops::Range};

use lab_runtime::trace::EventKind;
use yew::prelude::*;

use super::{Picture, chip, record};
use crate::{
    state::model,
    views::scene::{canvas::Canvas, context::SceneContext},
};

impl Picture<'_> {
    /// Returns the place in the backup's row that is below the primary's `slot`.
    pub(super) fn backup_slot(&self, slot: Rect) -> Rect {
        Rect { y: self.cards[2].y + slot.y, ..slot }
    }

    /// Returns the x coordinate of the boundary before the backup's offset `downstream`.
    pub(super) fn backup_boundary(&self, downstream: i64) -> f64 {
        let next = self.partition.copies.iter().find(|copy| copy.downstream >= downstream);
        self.boundary(next.map(|copy| copy.upstream).or(self.partition.copied_to).unwrap_or_default())
    }

    /// Returns the offsets that the group's members have read from the backup.
    fn read(&self, cx: &SceneContext<'_>) -> BTreeSet<i64> {
        let members = self.mirror.backup.consumers().filter(|it| it.group_id.as_deref() == self.group);
        let (members, name): (Vec<_>, _) = (members.map(|it| it.id).collect(), self.partition.remote_name());
        let ranges =
            cx.events.iter().filter(|event| members.contains(&event.node)).filter_map(|event| match &event.kind {
                EventKind::RecordsRead { partition, from, to } if *partition == name => Some(*from..=*to),
                _ => None,
            });
        ranges.flatten().collect()
    }

    /// Returns the backup's offset at which the group began to read, or else is about to.
    pub(super) fn resumes_at(&self, cx: &SceneContext<'_>) -> Option<i64> {
        let (name, backup) = (self.partition.remote_name(), &self.mirror.backup);
        let members = backup.consumers().filter(|it| it.group_id.as_deref() == self.group);
        let position = members.flat_map(|it| &it.positions).find(|it| it.name == name && it.position >= 0);
        let first = self.read(cx).first().copied().or(position.map(|it| it.position));
        first.or_else(|| backup.last_committed(self.group?, &name))
    }

    pub(super) fn backup(&self, cx: &SceneContext<'_>, canvas: &mut Canvas) {
        let (name, backup) = (self.partition.remote_name(), &self.mirror.backup);
        self.cluster(cx, canvas, 2, &name.to_string(), model::is_down(backup));
        let (log, read) = (backup.furthest_replica(&name), self.read(cx));
        for upstream in self.offsets.clone() {
            let copy = self.partition.copy_of(upstream).and_then(|offset| Some((chip(cx, log?, offset)?, offset)));
            if let Some(((chip, offset), slot)) = copy.zip(self.slot(upstream)) {
                record(canvas, "backup", chip, self.backup_slot(slot), offset);
            }
        }
        let Some((group, offset)) = self.group.zip(self.resumes_at(cx)) else { return };
        let text = format!("{group} {} at {offset}", if read.is_empty() { "resumes" } else { "resumed" });
        let at = (self.backup_boundary(offset), self.backup_slot(self.log).y);
        self.pin(canvas, "committed-offset:backup", at, text);
        let failover = self.partition.failover(cx.view, group, &read);
        let effects = [
            ("duplicates", failover.repeated, "read again", "Already processed on the primary"),
            ("skipped", failover.skipped, "skipped", "Copied, but never processed"),
        ];
        for (part, offsets, verb, note) in effects {
            let originals = || offsets.iter().filter_map(|offset| self.partition.original_of(*offset));
            if let Some((first, last)) = originals().min().zip(originals().max()) {
                self.bracket(cx, canvas, part, first..last + 1, (format!("{} {verb}", offsets.len()), note));
            }
        }
    }

    /// Draws a bracket with a title and a note below the columns of the primary's `offsets`, unless there are none.
    /// The part includes those columns.
    pub(super) fn bracket(
        &self,
        cx: &SceneContext<'_>,
        canvas: &mut Canvas,
        part: &str,
        offsets: Range<i64>,
        (title, note): (String, &'static str),
    ) {
        if offsets.is_empty() {
            return;
        }
        let (left, top) = (self.boundary(offsets.start) + 2.0, self.backup_slot(self.log).y);
        let width = (self.boundary(offsets.end) - 2.0 - left).max(12.0);
        let class = match part {
            "duplicates" => "mr-bracket",
            "skipped" => "mr-bracket is-lost",
            _ if self.is_primary_down => "mr-bracket is-lost is-last",
            _ => "mr-bracket is-waiting is-last",
        };
        let content = html! { <div><b>{ title }</b><small class={(width < 220.0 || cx.is_narrow()).then_some("hide")}>{ note }</small></div> };
        canvas.mark(part, rect(left, top, width, self.cards[2].bottom() - top - 3.0), class, content);
    }
}
