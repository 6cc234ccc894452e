//! The map's subject: how a narrative chooses it, and which parts, wires and flights belong to it.

use std::mem::discriminant;

use lab_common::id::{NodeId, TopicPartition};
use lab_diagnosis::Subject;
use lab_drawing::map::{Link, LinkState};
use lab_picture::{Scene, activity::Channel, frame::Timer};
use lab_runtime::{machine::Time, view::Headline};
use yew::prelude::*;

use super::{ClusterProps, MapContext};
use crate::state::{
    context::use_choose,
    model::{self, group::Group},
    ui::UiAction,
};

/// Lets a narrative choose the subject when it becomes the latest. A part that the user presses afterwards overrides it.
#[hook]
pub(super) fn use_lead(lead: Option<(Time, Subject)>) {
    let choose = use_choose();
    // A narrative prefers to name the open partition, so its partition alone is no news.
    let key = lead.as_ref().map(|(began, subject)| (*began, discriminant(subject)));
    use_effect_with(key, move |_| choose.dispatch(UiAction::Follow(lead.map(|(_, subject)| subject))));
}

/// Returns the subject of the whole map. A scene is all subject, and so is a map that shows everything.
pub(super) fn of(props: &ClusterProps, groups: &[Group]) -> Option<Subject> {
    let group = props.ui.group.clone().filter(|id| groups.iter().any(|group| group.id == *id));
    let subject = group.map_or_else(|| Subject::Partition(props.partition.clone()), Subject::Group);
    (props.scene.is_none() && !props.ui.shows_all).then_some(subject)
}

impl MapContext<'_> {
    pub(super) fn subject_group(&self) -> Option<&Group> {
        let Some(Subject::Group(id)) = &self.subject else { return None };
        self.groups.iter().find(|group| group.id == *id)
    }

    /// Whether the map leaves out what is routine, such as the wires of heartbeats.
    pub(super) fn is_calm(&self) -> bool {
        self.is_guided && !self.props.ui.shows_all
    }

    /// Whether `timer` is drawn. One that heartbeats keep renewing would look like a sign that the page is loading.
    pub(super) fn shows_timer(&self, timer: &Timer) -> bool {
        timer.is_overdue || self.props.ui.shows_all
    }

    pub(super) fn is_subject(&self, partition: &TopicPartition) -> bool {
        matches!(&self.subject, Some(Subject::Partition(subject)) if subject == partition)
    }

    /// Whether `partition` is outside the subject.
    pub(super) fn is_quiet(&self, partition: &TopicPartition) -> bool {
        match self.subject_group() {
            Some(group) => group.partitions().all(|it| it != partition),
            None => self.subject.is_some() && !self.is_subject(partition),
        }
    }

    /// Whether a replica is outside the subject. A group is concerned only with the leaders.
    pub(super) fn is_replica_quiet(&self, row: &Headline, broker: NodeId) -> bool {
        self.is_quiet(&row.partition.name) || self.subject_group().is_some() && row.partition.leader != broker.0
    }

    pub(super) fn is_about(&self, channel: Channel) -> bool {
        let is_group = self.subject_group().is_some();
        match channel {
            // Heartbeats matter once one is missing.
            Channel::ToController => {
                !self.is_calm() || model::brokers(self.view).any(|(node, _)| self.session_left(node).is_some())
            }
            Channel::Write | Channel::Acknowledge | Channel::Replicate | Channel::EndTransaction | Channel::Marker => {
                !is_group
            }
            Channel::Membership | Channel::Commit => is_group || self.subject.is_none(),
            _ => true,
        }
    }

    /// Keeps the wires of the subject and of the controllers, and one for each other link that is faulty.
    pub(super) fn of_subject(&self, wires: Vec<Link>) -> Vec<Link> {
        let is_own = |wire: &Link| {
            let Some(partition) = &wire.partition else { return true };
            let is_reader = |group: &Group| wire.to.0 < 0 || group.members.iter().any(|member| member.node == wire.to);
            !self.is_quiet(partition) && self.is_about(wire.channel) && self.subject_group().is_none_or(is_reader)
        };

        let (mut kept, others): (Vec<Link>, Vec<Link>) = wires.into_iter().partition(is_own);
        for wire in others.into_iter().filter(|wire| matches!(wire.state, LinkState::Cut | LinkState::Slow)) {
            if !kept.iter().any(|it| [(it.from, it.to), (it.to, it.from)].contains(&(wire.from, wire.to))) {
                kept.push(wire);
            }
        }
        kept
    }

    /// Returns what pressing a part does: it becomes the subject or, if it is that already, opens in its `scene`.
    pub(super) fn on_press(
        &self,
        subject: Subject,
        scene: Scene,
        partition: Option<&TopicPartition>,
    ) -> Callback<MouseEvent> {
        let opens = self.subject.as_ref().is_none_or(|current| *current == subject);
        let open = self.on_select(Some(scene), partition);
        let choose = self.choose.clone();
        Callback::from(move |event| {
            if opens {
                open.emit(event);
            }
            choose.dispatch(UiAction::Follow(Some(subject.clone())));
        })
    }
}
