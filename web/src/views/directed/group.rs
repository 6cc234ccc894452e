//! The row of a group. Its partitions and members keep their places, and wires show the assignment.

use lab_lessons::step::picture::{Body, Group, Participant, Queue, Row};
use lab_picture::{activity::Content, place::Spot};
use yew::prelude::*;

use super::{Cx, tone_class, who};
use crate::state::model::key::KeyStyle;

/// A pile is full at this lag or, if that is more, at the step's highest.
pub(crate) const FULL_PILE: i64 = 20;

fn group_of(row: &Row) -> Option<&Group> {
    if let Body::Group(group) = &row.body { Some(group) } else { None }
}

fn members(group: &Group) -> impl Iterator<Item = &Participant> {
    group.queues.iter().map(|queue| &queue.reader).chain(&group.others).filter(|member| !member.part.is_empty())
}

impl Cx<'_> {
    pub(super) fn group(&self, group: &Group) -> Html {
        let all: Vec<&Group> = [self.row, self.premise, self.ending].into_iter().filter_map(group_of).collect();
        let previous = self.previous().and_then(|(_, row)| group_of(row));
        let lags = all.iter().chain(&previous).flat_map(|it| &it.queues).filter_map(|queue| queue.lag);
        let full = lags.fold(FULL_PILE, i64::max);
        let queues = group.queues.iter().enumerate().map(|(line, queue)| {
            self.queue(group, queue, full, previous.and_then(|it| it.queues.get(line)?.lag).filter(|lag| *lag > 0))
        });

        // Every member of the step has its place from the start.
        let mut roster: Vec<&Participant> = Vec::new();
        for member in all.iter().flat_map(|it| members(it)) {
            if let Err(at) = roster.binary_search_by_key(&&member.part, |it| &it.part) {
                roster.insert(at, member);
            }
        }

        let has_lag = group.queues.iter().any(|queue| queue.lag.is_some());
        let is_loose = |queue: &Queue| queue.exists && queue.reader.part.is_empty();
        let loose = |queue: &Queue| html! { <small>if is_loose(queue) && !self.is_moving(queue) { { &queue.reader.name } }</small> };
        html! {
            <div class={classes!("dr-queues", has_lag.then_some("has-lag"))} aria-hidden="true">
                <div>{ for queues }</div>
                <div class="dr-links">{ self.wires(group, &roster) }{ for group.queues.iter().map(loose) }</div>
                <div>{ for roster.iter().map(|member| self.member(group, member)) }</div>
            </div>
        }
    }

    fn queue(&self, group: &Group, queue: &Queue, full: i64, previous_lag: Option<i64>) -> Html {
        let part = format!("partition:{}", queue.name);
        let total: i64 = group.queues.iter().filter_map(|queue| queue.lag).sum();
        // One partition has most of a large backlog.
        let is_hot = group.queues.len() > 2 && queue.lag.is_some_and(|lag| lag >= FULL_PILE && 2 * lag > total);
        let class = classes!("dr-queue", (!queue.exists).then_some("is-reserved"), is_hot.then_some("is-hot"));
        let class = classes!(class, self.lit(&part));
        let width = |lag: i64| format!("width:{}%", 100 * lag / full);
        html! {
            <div {class} data-part={part} data-place={self.place(Spot::Item(queue.name.clone()))} data-subject={self.subject(&queue.name)}>
                <b>{ &queue.name }</b>
                if let Some(lag) = queue.lag {
                    <span class="dr-pile">
                        <i style={width(lag)} />
                        if let Some(lag) = previous_lag { <i class="is-previous" style={width(lag)} /> }
                    </span>
                    <output>{ format!("lag {lag}") }</output>
                }
            </div>
        }
    }

    fn is_moving(&self, queue: &Queue) -> bool {
        let place = self.row.place(Spot::Item(queue.name.clone()));
        self.flights()
            .iter()
            .any(|(it, _)| it.transfer.content == Content::Partition && [&it.from, &it.to].contains(&&place))
    }

    fn wires(&self, group: &Group, roster: &[&Participant]) -> Html {
        let middle = |line: usize, lines: usize| (100 * line + 50) / lines;
        let wire = |(line, queue): (usize, &Queue)| {
            let member =
                roster.iter().position(|it| it.part == queue.reader.part).filter(|_| !self.is_moving(queue))?;
            let from = middle(line, group.queues.len());
            let to = middle(member, roster.len());
            let class = classes!(colour(&queue.reader), tone_class(queue.reader.tone));
            Some(html! { <path {class} d={format!("M0 {from}L100 {to}")} /> })
        };
        html! { <svg viewBox="0 0 100 100" preserveAspectRatio="none">{ for group.queues.iter().enumerate().filter_map(wire) }</svg> }
    }

    fn member(&self, group: &Group, member: &Participant) -> Html {
        let state = match () {
            () if group.others.contains(member) => Some("is-idle"),
            () if members(group).any(|it| it.part == member.part) => None,
            () => Some("is-reserved"),
        };
        let class = classes!("dr-member", "dr-part", colour(member), state, tone_class(member.tone));
        let class = classes!(class, self.lit(&member.part));
        let subject = self.subject(member.part.split_once(':').unwrap_or_default().1);
        html! { <div {class} data-part={member.part.clone()} data-place={self.place(Spot::Item(member.part.clone()))} data-subject={subject}>{ who(member) }</div> }
    }
}

fn colour(member: &Participant) -> &'static str {
    KeyStyle::of(member.part.split_once(':').map(|(_, name)| name)).class
}
