//! Coordinator timers, keyed by partition and name. Setting a timer again reschedules it (`CoordinatorTimer`).

use lab_common::{
    id::EventId,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{machine::Time, view::TimerView};

#[derive(Clone, Debug)]
pub(crate) struct Timers<Name> {
    by_name: SortedMap<(i32, Name), (TimerView, Option<EventId>)>,
    due: SortedSet<(Time, (i32, Name))>,
}

impl<Name> Default for Timers<Name> {
    fn default() -> Self {
        Self { by_name: SortedMap::new(), due: SortedSet::new() }
    }
}

impl<Name: Clone + Ord> Timers<Name> {
    /// Sets the timer `name` of `partition`, replacing any earlier time. `cause` is the trace event that set the timer,
    /// and is reported as the cause when the timer fires.
    pub(super) fn start(&mut self, partition: i32, name: Name, timer: TimerView, cause: Option<EventId>) {
        let id = (partition, name);
        if let Some((before, _)) = self.by_name.insert(id.clone(), (timer, cause)) {
            self.due.remove(&(before.at, id.clone()));
        }
        self.due.insert((timer.at, id));
    }

    /// Cancels the named timer, if it is set.
    pub(crate) fn cancel(&mut self, partition: i32, name: &Name) {
        let id = (partition, name.clone());
        if let Some((timer, _)) = self.by_name.remove(&id) {
            self.due.remove(&(timer.at, id));
        }
    }

    /// Cancels the timers of `partition` whose names match the predicate `about`.
    pub(crate) fn cancel_all(&mut self, partition: i32, about: impl Fn(&Name) -> bool) {
        let gone = |(of, name): &(i32, Name)| *of == partition && about(name);
        self.by_name.retain(|id, _| !gone(id));
        self.due.retain(|(_, id)| !gone(id));
    }

    pub(super) fn names_from(&self, partition: i32, first: Name) -> impl Iterator<Item = &Name> {
        self.by_name.range((partition, first)..).map_while(move |((of, name), _)| (*of == partition).then_some(name))
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        self.due.first().map(|&(at, _)| at)
    }

    /// Returns the time at which the timer `name` of `partition` is due, or `None` if it is not set.
    pub(crate) fn when(&self, partition: i32, name: &Name) -> Option<Time> {
        self.view(partition, name).map(|timer| timer.at)
    }

    pub(super) fn view(&self, partition: i32, name: &Name) -> Option<TimerView> {
        self.by_name.get(&(partition, name.clone())).map(|&(timer, _)| timer)
    }

    /// Removes the earliest timer if it is due at `now`. Returns its partition and name, and the trace event that set
    /// it.
    pub(crate) fn pop(&mut self, now: Time) -> Option<((i32, Name), Option<EventId>)> {
        self.deadline().filter(|at| *at <= now)?;
        let (_, id) = self.due.pop_first()?;
        let (_, cause) = self.by_name.remove(&id)?;
        Some((id, cause))
    }
}
