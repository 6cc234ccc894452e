//! The partitions of a group's member. The group that is the subject shows all of them, and marks those that have moved.

use lab_common::{id::NodeId, order::Order};
use lab_drawing::rows::FULL_PILE;
use lab_picture::activity::Mark;
use lab_runtime::trace::Names;
use yew::prelude::*;

use super::MapContext;
use crate::{
    state::model::group::{Group, PartitionProgress, lag},
    views::widgets::group::count,
};

/// The lines below a member's name. Of more partitions than fit, those with the most lag are listed.
pub(super) const MEMBER_LINES: usize = 3;

impl MapContext<'_> {
    /// Whether the members of `group` list their partitions by index, because a line for each would not fit.
    pub(super) fn has_indexes(&self, group: &Group) -> bool {
        self.is_subject_group(group) && group.partitions().count() > MEMBER_LINES
    }

    pub(super) fn is_subject_group(&self, group: &Group) -> bool {
        self.subject_group().is_some_and(|subject| subject.id == group.id)
    }

    /// Draws the partitions of the member `reader`, or those without one. Outside the subject, they take at `most` so many lines.
    pub(super) fn assignment(
        &self,
        group: &Group,
        reader: Option<NodeId>,
        all: &[PartitionProgress],
        most: usize,
    ) -> Html {
        // Returns a partition's classes and its description.
        let describe = |it: &PartitionProgress| {
            let mark = Mark::Reader(group.id.clone());
            let former = reader.and_then(|reader| self.history.former(&it.partition, &mark, reader));
            let moved = former.map(|id| format!(", moved from {}", self.view.name(id))).unwrap_or_default();
            let class = classes!(former.map(|_| "is-moved"), (it.lag() >= Some(FULL_PILE)).then_some("is-bad"));
            (class, format!("{}: {}{moved}", it.partition, offsets(it)))
        };

        if self.has_indexes(group) {
            indexes(all, &describe)
        } else if self.is_subject_group(group) {
            self.lines(all, all.len(), &describe)
        } else {
            self.lines(all, most, &describe)
        }
    }

    /// Lists partitions with their committed offset and lag, in at `most` so many lines.
    fn lines(&self, all: &[PartitionProgress], most: usize, describe: &Describe<'_>) -> Html {
        let mut shown: Vec<&PartitionProgress> = all.iter().collect();
        if all.len() > most && !self.props.ui.unfolded {
            shown.order_by_key(|it| {
                std::cmp::Reverse((self.is_subject(&it.partition), it.lag().filter(|lag| *lag >= FULL_PILE)))
            });
            shown.truncate(most - 1);
        }
        let more = all.len() - shown.len();

        let line = |it: &PartitionProgress| {
            let (class, title) = describe(it);
            html! {
                <p class={classes!("cl-line", self.is_quiet(&it.partition).then_some("is-quiet"), class)} {title}>
                    <b>{ it.partition.to_string() }</b>
                    if it.committed >= 0 && !self.layout.is_compact { <span><i class="mp-sign" />{ format!("committed {},", it.committed) }</span> }
                    <span>{ format!("lag {}", count(it.lag())) }</span>
                </p>
            }
        };
        html! {
            <>
                <>{ for shown.into_iter().map(line) }</>
                if more > 0 { <p class="cl-line"><b>{ format!("+{more}") }</b><span>{ format!("lag {} in all", count(lag(all))) }</span></p> }
            </>
        }
    }
}

type Describe<'a> = dyn Fn(&PartitionProgress) -> (Classes, String) + 'a;

/// Lists each topic with the indexes of its partitions, and their total lag.
fn indexes(all: &[PartitionProgress], describe: &Describe<'_>) -> Html {
    let mut sorted: Vec<&PartitionProgress> = all.iter().collect();
    sorted.order_by_key(|it| &it.partition);

    let index = |it: &&PartitionProgress| {
        let (class, title) = describe(it);
        html! { <i {class} {title}>{ it.partition.partition }</i> }
    };
    let topic = |partitions: &[&PartitionProgress]| {
        html! { <><b>{ &partitions[0].partition.topic }</b><>{ for partitions.iter().map(index) }</></> }
    };
    html! {
        <p class="cl-indexes">
            <>{ for sorted.chunk_by(|a, b| a.partition.topic == b.partition.topic).map(topic) }</>
            if !all.is_empty() { <span>{ format!("lag {}", count(lag(all))) }</span> }
        </p>
    }
}

/// Returns a text such as `committed 4, position 7`.
pub(super) fn offsets(it: &PartitionProgress) -> String {
    let known = |word: &str, offset: i64| (offset >= 0).then(|| format!("{word} {offset}"));
    let words = Some(it.words.clone()).filter(|words| !words.is_empty());
    let offsets = [known("committed", it.committed), words.or_else(|| known("position", it.position))];
    Vec::from_iter(offsets.into_iter().flatten()).join(", ")
}
