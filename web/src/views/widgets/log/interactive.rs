//! An interactive log strip: hovering over a record describes it, and selecting it shows its journey.

use lab_sim::goal::ProcessingAnomaly;
use yew::prelude::*;

use crate::{
    state::{
        context::{Marked, use_choose, use_marked},
        model::{Record, RecordId, Strip, transaction_description},
    },
    views::widgets::log::{size::Size, strip::LogStrip},
};

#[derive(Properties, PartialEq)]
pub struct LogProps {
    pub strip: Strip,
    pub size: Size,
    /// Called when the user clicks the drawing of the log anywhere except on a record.
    #[prop_or_default]
    pub onclick: Callback<MouseEvent>,
}

#[component]
pub fn Log(props: &LogProps) -> Html {
    let (choose, Marked { picked, anomalies }) = (use_choose(), use_marked());
    let (strip, size) = (&props.strip, props.size);
    let drawn = strip.tail.iter().filter(|record| record.offset >= size.first(strip).max(strip.log_start));
    let record = |record: &Record| {
        let id = RecordId { partition: strip.partition.clone(), offset: record.offset, epoch: record.epoch };
        let style = format!(
            "left:{:.1}px;width:{:.1}px;top:{}px;height:{}px",
            size.x(strip, record.offset),
            size.cell(strip, record.offset),
            size.top,
            size.height
        );
        let transaction =
            transaction_description(record.transaction).map(|words| format!(", {words}")).unwrap_or_default();
        let (mut name, mut tells) =
            (format!("{} on broker {}{transaction}", id.name(), strip.broker), record.tells.clone());
        let anomalies = anomalies.iter().filter(|it| it.offset == record.offset && it.partition == strip.partition);
        let at_work = strip.at_work.contains(&record.offset).then(|| "a consumer is processing it".to_owned());
        for words in anomalies.map(anomaly_text).chain(at_work) {
            name += &format!(", {words}");
            tells += &format!("\n{words}");
        }
        let is_picked = picked.as_ref() == Some(&id);
        let onclick = super::inspect(&choose, id);
        // Each log has one tab stop, at its last record.
        let tabindex = if record.offset + 1 == strip.log_end { "0" } else { "-1" };
        html! {
            <button key={record.offset} {style} {tabindex} aria-label={name} aria-pressed={if is_picked { "true" } else { "false" }}
                data-tells={tells} {onclick}></button>
        }
    };
    html! {
        <div class="log">
            <div onclick={props.onclick.clone()}><LogStrip strip={strip.clone()} {size} /></div>
            <div class="records" role="group" aria-label={format!("Records of {} on broker {}", strip.partition, strip.broker)} data-roving="horizontal">
                { for drawn.map(record) }
            </div>
        </div>
    }
}

fn anomaly_text(anomaly: &ProcessingAnomaly) -> String {
    let what = if anomaly.is_done_again { "processed it twice" } else { "committed its offset without processing it" };
    format!("group {} {what}", anomaly.group)
}
