//! The coordinator in the transaction scene, with the transactional ID's records in `__transaction_state`.

use lab_common::id::NodeId;
use lab_drawing::geometry::{Rect, rect};
use lab_runtime::view::{ProcessState, TransactionRecordView};
use yew::prelude::*;

use super::Subject;
use crate::{
    state::model::count,
    views::scene::{
        canvas::{Canvas, Card},
        context::SceneContext,
        widgets,
    },
};

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, subject: &Subject<'_>, area: Rect) {
    let node = subject.coordinator().and_then(|id| cx.view.node(id));
    let process = node.map_or(ProcessState::Alive, |node| node.process);
    let state = match (subject.transaction, node) {
        _ if subject.stored_in.is_none() => "Not contacted yet",
        (_, None) => "No leader",
        _ if process == ProcessState::Down => "Down",
        (None, _) => "Loading",
        (Some(transaction), _) => &transaction.state,
    };
    let title = node.map_or_else(|| "Coordinator".to_owned(), |node| format!("Coordinator: broker {}", node.id));
    let log = subject.stored_in.as_ref().and_then(|partition| cx.log(&partition.name));
    let records: Vec<&TransactionRecordView> =
        log.iter().flat_map(|log| &log.transaction_log).filter(|it| it.transactional_id == subject.id).collect();
    let fitting = ((area.w - cx.pick(30.0, 14.0)) / cx.pick(132.0, 108.0)).max(1.0) as usize;
    let high_watermark = log.map_or(0, |log| log.high_watermark);
    let records = &records[records.len().saturating_sub(fitting)..];
    let shown = records.iter().map(|it| record(cx, it, high_watermark));
    let name = log.map_or_else(|| "__transaction_state".to_owned(), |log| log.name.to_string());
    let content = html! {
        <>
            { widgets::title("crown", title.clone(), html! { <small class="sc-active">{ state.to_owned() }</small> }) }
            <small><code>{ name }</code>{ ", key " }<code>{ subject.id.to_owned() }</code></small>
            <ol class={classes!("sc-list", "sc-txn-log", cx.lit("state:log"))} data-part="state">{ for shown }</ol>
        </>
    };
    let class = classes!("sc-card", "sc-txn-coordinator", widgets::process_class(process));
    canvas.card(Card::new("coordinator", area, class).named(title, state), content);

    let (pitch, first) = cx.pick((132.0, rect(18.0, 56.0, 126.0, 70.0)), (95.0, rect(10.0, 42.0, 94.0, 39.0)));
    let first = first.within(area);
    canvas.solid_landmark("state", Rect { w: pitch * records.len().saturating_sub(1) as f64 + first.w, ..first });
    for (index, record) in records.iter().enumerate() {
        canvas.solid_landmark(&format!("state:{}", record.state), Rect { x: first.x + pitch * index as f64, ..first });
    }
    // The title and the log's name are on the left, and the state is on the right.
    canvas.landmark("", rect(8.0, 6.0, cx.pick(260.0, area.w - 16.0), first.y - area.y - 8.0).within(area));
    canvas.landmark("", rect(area.w - 130.0, 6.0, 122.0, 30.0).within(area));
}

/// Renders the replica of the state log on `broker`, with a cell for each of the transactional ID's newest records.
pub(super) fn replica(cx: &SceneContext<'_>, subject: &Subject<'_>, broker: NodeId) -> Option<Html> {
    let name = &subject.stored_in.as_ref()?.name;
    let end = cx.view.replica(broker, name)?.log_end_offset;
    let records =
        cx.log(name)?.transaction_log.iter().filter(|it| it.transactional_id == subject.id && it.offset < end);
    let cells = records.rev().take(5).map(|it| html! { <i data-state={it.state.clone()} /> });
    Some(html! { <span class="sc-txn-replica">{ for cells }</span> })
}

/// Renders a record of the state log, which is hollow until it is replicated.
fn record(cx: &SceneContext<'_>, record: &TransactionRecordView, high_watermark: i64) -> Html {
    let (part, is_replicated) = (format!("state:{}", record.state), record.offset < high_watermark);
    let names: Vec<String> = record.partitions.iter().map(ToString::to_string).collect();
    let detail = match &names[..] {
        _ if !is_replicated => "not replicated".to_owned(),
        _ if matches!(&*record.state, "PrepareCommit" | "PrepareAbort") => "the decision".to_owned(),
        [] => "no partitions".to_owned(),
        [only] => only.clone(),
        _ => count(names.len(), "partition"),
    };
    // Highlighting the whole log outlines only the list.
    let lit = if !cx.is_lit("state:log") { cx.lit(&part) } else { None };
    html! {
        <li key={record.offset} class={classes!((!is_replicated).then_some("is-hollow"), lit)} data-part={part} data-state={record.state.clone()} title={names.join(", ")}>
            <b>{ &record.state }</b>
            <small>{ format!("epoch {}", record.producer_epoch) }</small>
            <small>{ detail }</small>
        </li>
    }
}
