//! Plans the picture of a prediction that has not started. It has the layout of the result, but draws only what the
//! premise has, because a slot, wire or scale that is made for the ending would give the answer away.

use super::{MAX_COLUMNS, Plan, StepRun, draw, picture::Axis, plan::Source};
use crate::format::model::Lesson;

/// The length of a time axis until the run's own is known.
const AXIS_MS: u64 = 10_000;

impl StepRun {
    /// Returns the plan that is drawn until the step starts.
    pub fn waiting_plan(&self, lesson: &Lesson) -> Plan {
        if !self.plan.opening.spec(lesson).is_prediction() {
            return self.plan.clone();
        }

        let mut opening = self.plan.opening.clone();
        opening.samples.truncate(1);
        let mut plan = Plan::new(lesson, opening, &self.premise.progress);
        plan.ends_at = self.starts_at().plus_ms(AXIS_MS);

        for row in &mut plan.rows {
            row.notes.retain(|note| note.number.is_none());
        }
        plan.leave_one_slot();
        plan.align_with(&self.plan);
        plan
    }
}

impl Plan {
    /// Begins each log at the same column as the `result` does, if that shows the premise's newest records too.
    fn align_with(&mut self, result: &Self) {
        for row in &mut self.rows {
            let later = result.rows.iter().find(|it| it.id == row.id).and_then(|it| it.columns.as_ref());
            let (Some((_, axis)), Some((_, later))) = (&mut row.columns, later) else { continue };
            if (axis.end - MAX_COLUMNS..axis.end).contains(&later.first) {
                *axis = Axis { first: later.first, subject: axis.subject.max(later.first), end: axis.end };
            }
        }
    }

    /// Ends each log whose newest record is drawn with one empty slot, whether or not records will come.
    fn leave_one_slot(&mut self) {
        let view = &self.opening.view;
        let rows = self.rows.clone();

        for (partition, axis) in self.rows.iter_mut().filter_map(|row| row.columns.as_mut()) {
            let mut next = 0;
            for row in rows.iter().filter(|row| row.columns.as_ref().is_some_and(|(of, _)| of == partition)) {
                let log = match row.source {
                    Source::Replica(broker) => view.replica(broker, partition),
                    _ => draw::leader_log(view, partition),
                };
                let noted = row.notes.iter().filter_map(|note| note.offset);
                next = noted.chain(log.map(|log| log.log_end_offset)).fold(next, i64::max);
            }

            if axis.end >= next {
                let first = axis.first.min(next).max(next + 1 - MAX_COLUMNS);
                *axis = Axis { first, subject: axis.subject.clamp(first, next), end: next + 1 };
            }
        }
    }
}
