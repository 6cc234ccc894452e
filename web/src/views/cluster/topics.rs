//! The list of topics and partitions, for when not all have a row. Selecting a partition gives it one.

use lab_common::id::TopicPartition;
use lab_runtime::view::{Headline, PartitionView};
use yew::prelude::*;

use super::MapContext;
use crate::state::{
    context::{chooses, use_choose},
    model::{self, count},
    ui::{Selection, UiAction},
};

/// Of more topics than this, those without a problem are folded into a count.
const MAX_TOPICS: usize = 6;
/// A topic's further partitions are folded into a count.
const MAX_PARTITIONS: usize = 120;

/// A partition's number, and its problem if it has one.
type Cell = (i32, Option<&'static str>);

pub(super) fn problem(partition: &PartitionView) -> Option<&'static str> {
    if partition.leader < 0 {
        Some("offline")
    } else if (partition.isr.len() as i32) < partition.min_insync_replicas {
        Some("under min.insync.replicas")
    } else {
        partition.is_under_replicated().then_some("under-replicated")
    }
}

/// Returns the accessible name of the button that opens `partition`.
pub(super) fn open_label(partition: &TopicPartition, problem: Option<&str>) -> String {
    problem.map_or_else(|| format!("Open {partition}"), |problem| format!("Open {partition}, {problem}"))
}

impl MapContext<'_> {
    pub(super) fn topics(&self) -> Html {
        let ours = self.headlines.iter().filter(|it| !model::is_internal(&it.partition)).count();
        if self.layout.is_grid && ours > 0 && self.grid_rows().len() >= ours {
            return Html::default();
        }

        let open = &self.props.partition;
        let all: Vec<&[Headline]> =
            self.headlines.chunk_by(|a, b| a.partition.name.topic == b.partition.name.topic).collect();
        // One failed broker can affect every topic, so those with a problem have the same limit.
        let mut problems = 0;
        let is_shown = |(index, topic): &(usize, &&[Headline])| {
            let first = &topic[0].partition;
            let has_problem = topic.iter().any(|it| problem(&it.partition).is_some());
            problems += usize::from(has_problem);
            self.props.ui.unfolded
                || first.name.topic == open.topic
                || !model::is_internal(first) && (*index < MAX_TOPICS || has_problem && problems <= MAX_TOPICS)
        };
        let shown: Vec<&[Headline]> = all.iter().enumerate().filter(is_shown).map(|(_, topic)| *topic).collect();
        let topic = |topic: &&[Headline]| {
            let name = topic[0].partition.name.topic.clone();
            let mut cells: Vec<Cell> =
                topic.iter().map(|it| (it.partition.name.partition, problem(&it.partition))).collect();
            let more = self.fold(&mut cells, MAX_PARTITIONS, "partition");
            html! { <Topic key={name.clone()} open={(name == open.topic).then_some(open.partition)} name={name.clone()} {cells} {more} /> }
        };
        let more = all.len() - shown.len();
        html! {
            <div class="cl-list">
                <>{ for shown.iter().map(topic) }</>
                if all.is_empty() { <span class="dr-nothing">{ "No topics yet" }</span> }
                if more > 0 {
                    <button class="dr-chip" onclick={chooses(&self.choose, UiAction::Unfold(true))}>{ format!("+{}", count(more, "topic")) }</button>
                }
            </div>
        }
    }

    pub(super) fn on_open(&self, partition: &TopicPartition) -> Callback<MouseEvent> {
        chooses(&self.choose, UiAction::Open(Selection::Partition(partition.clone())))
    }
}

#[derive(Properties, PartialEq)]
struct TopicProps {
    name: String,
    cells: Vec<Cell>,
    /// The number of the open partition, if it is of this topic.
    open: Option<i32>,
    /// The button that counts the folded partitions.
    more: Html,
}

#[component]
fn Topic(TopicProps { name, cells, open, more }: &TopicProps) -> Html {
    let choose = use_choose();
    let cell = |(number, problem): &Cell| {
        let partition = TopicPartition::new(name, *number);
        let label = open_label(&partition, *problem);
        let is_open = *open == Some(*number);
        let class = classes!(
            "dr-chip",
            problem.map(|it| if it == "offline" { "is-down" } else { "is-bad" }),
            is_open.then_some("is-open")
        );
        let tabindex =
            if open.filter(|open| (*open as usize) < cells.len()).unwrap_or(0) == *number { "0" } else { "-1" };
        let part = format!("partition:{partition}");
        let onclick = chooses(&choose, UiAction::Open(Selection::Partition(partition)));
        html! { <button key={*number} {class} aria-label={label.clone()} title={label} aria-pressed={is_open.to_string()} {tabindex} data-part={part} {onclick}>{ number }</button> }
    };
    html! {
        <div class="cl-topic" role="group" aria-label={format!("Topic {name}")} data-part={format!("topic:{name}")} data-roving="horizontal">
            <b>{ name }</b><>{ for cells.iter().map(cell) }</>{ more.clone() }
        </div>
    }
}
