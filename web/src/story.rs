//! The events that people see, kept once: timeline, caption, event list and announcements are read from here.

use lab_core::{
    id::NodeId,
    seam::Time,
    trace::{Event, EventKind},
};

/// Older ones leave the timeline, but for what was done and decided; the backend still knows them.
const KEPT: usize = 20_000;
/// So many may be too many: not each new one has the others looked through.
const SLACK: usize = 2_000;

/// A killed process is seen to end within this time.
const KILL_ENDS_MS: u64 = 1000;

/// Visible events of the current branch up to its head, oldest first.
#[derive(Default)]
pub struct Story {
    events: Vec<Event>,
    /// Number of the backend's events taken in, the hidden ones included.
    taken: usize,
    is_thinned: bool,
    /// Changes whenever `events` does.
    pub version: u64,
}

impl Story {
    /// Number of the first event that has not been taken in.
    pub fn taken(&self) -> usize {
        self.taken
    }

    /// Takes in what happened since, `count` being the number of all events up to now.
    pub fn extend(&mut self, new: Vec<Event>, count: usize, background: bool) {
        self.taken = count;
        let before = self.events.len();
        self.events.extend(new.into_iter().filter(|event| background || !event.kind.is_background()));
        let surplus = self.events.len().saturating_sub(KEPT);
        if surplus > SLACK {
            self.thin(surplus);
        }
        if self.events.len() != before || surplus > SLACK {
            self.version += 1;
        }
    }

    /// Forgets the oldest `surplus` events, but for those that later ones may come of. Were all of that kind, half of the room is
    /// theirs.
    fn thin(&mut self, surplus: usize) {
        let old: Vec<Event> = self.events.drain(..surplus).filter(lasts).collect();
        let from = old.len().saturating_sub(KEPT / 2);
        self.events.splice(..0, old.into_iter().skip(from));
        self.is_thinned = true;
    }

    /// Whether things have happened until `now` of which nothing is told any more.
    pub fn has_forgotten(&self, now: Time) -> bool {
        self.is_thinned && self.until(now).iter().all(lasts)
    }

    /// Forgets all: another branch, or other events are wanted.
    pub fn clear(&mut self) {
        self.events.clear();
        self.is_thinned = false;
        self.taken = 0;
        self.version += 1;
    }

    pub fn all(&self) -> &[Event] {
        &self.events
    }

    /// Those up to and including `now`.
    pub fn until(&self, now: Time) -> &[Event] {
        &self.events[..self.events.partition_point(|event| event.at <= now)]
    }

    /// What made this node silent, if it still is: a kill rather than the end of the process that the kill brought about.
    pub fn befell(&self, node: NodeId, now: Time) -> Option<&Event> {
        let mut ended = None::<&Event>;
        for event in self.until(now).iter().rev().filter(|event| event.node == node) {
            match event.kind {
                EventKind::Stopped => ended = ended.or(Some(event)),
                EventKind::Killed | EventKind::PowerLost => {
                    return ended.filter(|ended| ended.at.ms_since(event.at) > KILL_ENDS_MS).or(Some(event));
                }
                EventKind::Paused if ended.is_none() => return Some(event),
                EventKind::Started | EventKind::Resumed => break,
                _ => {}
            }
        }
        ended
    }

    /// The newest thing worth a caption among those that are `shown`: what moved or changed, rather than the
    /// bookkeeping around it.
    pub fn caption(&self, now: Time, shown: impl Fn(&Event) -> bool) -> Option<&Event> {
        let told = |event: &&Event| {
            !matches!(event.kind, EventKind::FollowerCaughtUp { .. } | EventKind::RecordBuffered { .. }) && shown(event)
        };
        self.until(now).iter().rev().find(told)
    }
}

/// What somebody did, and what was decided: the answer to a Why? may be long ago.
fn lasts(event: &Event) -> bool {
    let kind = &event.kind;
    kind.is_action()
        || matches!(
            kind,
            EventKind::ConfigChanged { .. } | EventKind::PartitionChanged { .. } | EventKind::BrokerFenced { .. }
        )
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn a_long_story_keeps_what_was_done_and_says_that_it_has_forgotten() {
        let (node, count) = (NodeId(1), 2 * KEPT);
        let event = |ms: u64| {
            let kind =
                if ms == 5 { EventKind::Killed } else { EventKind::GroupStable { group: "g".into(), generation: 1 } };
            Event { id: lab_core::id::EventId::new(node, ms), at: Time::from_ms(ms), node, cause: None, kind }
        };
        let mut story = Story::default();
        story.extend((0..count as u64).map(event).collect(), count, false);
        assert_eq!((story.all().len(), story.all()[0].at), (KEPT + 1, Time::from_ms(5)));
        assert!(story.has_forgotten(Time::from_ms(1)) && !story.has_forgotten(Time::from_ms(count as u64)));
    }
}
