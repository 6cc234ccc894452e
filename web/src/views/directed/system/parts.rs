//! The actors and data stores of a system, with their records and tables.

use lab_lessons::format::scene::Part;
use lab_picture::{
    activity::Channel,
    place::Spot,
    rows::{Participant, Pin, Tile, Tone},
    system::{Actor, ConnectorStage, Contents, DataStore, ROW, Stored, Table, TableRow, Work},
};
use yew::prelude::*;

use super::Drawing;
use crate::{
    base::icon::Glyph,
    state::model::key::KeyStyle,
    views::{
        directed::{tile_class, tone_class},
        motion::system::{part_place, record_place},
        widgets::markdown::formatted,
    },
};

impl Drawing<'_> {
    fn index(&self, name: &str) -> usize {
        self.props.system.index_of(name).expect("a drawn part belongs to the system")
    }

    /// Returns the class of a part that has one of these `names` under one of these `kinds`.
    fn lit(&self, kinds: &[&str], names: &[&str]) -> Option<&'static str> {
        let is_it = |it: &Part| kinds.contains(&&*it.kind) && it.name.as_deref().is_none_or(|it| names.contains(&it));
        self.props.lit.iter().any(is_it).then_some("is-lit")
    }

    pub(super) fn actor(&self, actor: &Actor) -> Html {
        let Actor { name, participant, .. } = actor;
        let clients = Vec::from_iter(actor.clients.iter().map(|(_, name)| name.as_str()));
        let lit = self.lit(&["application", "consumer", "producer"], &clients);
        let extras =
            self.props.extras.iter().filter(|(of, _)| clients.contains(&of.as_str())).map(|(_, it)| it.clone());
        let key = KeyStyle::of(actor.work.as_ref().and_then(|work| work.input.key.as_deref())).class;
        let stage = |stage: &ConnectorStage| {
            html! {
                <li class={classes!(key, stage.has_failed.then_some("is-bad"))}>
                    <span>{ &stage.name }</span>
                    if stage.has_failed { <Glyph name="x" /> } else if let Some(value) = &stage.value { <b>{ value }</b> }
                </li>
            }
        };
        let table = |table: &Table| html! { <div class={classes!("sy-held", tone_class(table.participant.tone))}>{ self.table(table) }</div> };

        let work = match &actor.work {
            Some(work) if self.is_arriving(name, work) => Html::default(),
            Some(work) => self.work(work),
            None => html! { if participant.tone == Tone::Plain { <small>{ "Idle" }</small> } },
        };
        // A connector's wires meet it before its first stage.
        let entrance = (!actor.stages.is_empty()).then(|| record_place(self.index(name), None).to_string());
        let only_writes = actor.clients.len() == 1 && participant.part.starts_with("producer");
        let weight = if only_writes { 2 } else { 3 + actor.tables.len() * 3 / 2 + 2 * actor.stages.len().min(2) };
        html! {
            <div key={name.clone()} class={classes!("dr-row", "dr-part", "sy-part", "sy-actor", tone_class(participant.tone), lit)} style={format!("--weight:{weight}")}
                data-part={participant.part.clone()} data-place={part_place(self.index(name)).to_string()} data-subject={format!("{ROW}/{name}")}>
                <div class="sy-contents" aria-hidden="true">
                    { title(participant, &[]) }
                    <div class="sy-tables">{ for actor.tables.iter().map(table) }</div>
                    if !actor.stages.is_empty() { <ol class="sy-stages">{ for actor.stages.iter().map(stage) }</ol> }
                    if !only_writes { <div class="sy-work" data-place={entrance}>{ work }</div> }
                </div>
                <>{ for extras }</>
            </div>
        }
    }

    /// Whether a record that a broker has handed to the actor `name` is still on its wire.
    fn is_arriving(&self, name: &str, work: &Work) -> bool {
        let mut handed = self.props.frame.travelling().filter(|it| it.transfer.channel == Channel::Handover);
        handed.any(|it| {
            it.to.spot_in(ROW) == Some(&Spot::Item(name.into())) && it.transfer.offsets.start == work.input.offset
        })
    }

    fn work(&self, work: &Work) -> Html {
        html! {
            <>
                <span class={classes!(work.is_done.then_some("is-done"))} style={format!("--tile:{}px", self.layout.tile_px(&work.input))}>{ tile(&work.input, None) }</span>
                <p class={tone_class(work.tone)}>{ work.text.replace("Exception", "\u{200b}Exception") }</p>
            </>
        }
    }

    /// Draws the newest rows, or those around the one that was written last.
    fn table(&self, table: &Table) -> Html {
        let most = self.layout.table_rows;
        let latest = table.rows.iter().position(|row| row.is_latest);
        let first = table.rows.len().saturating_sub(most).min(latest.unwrap_or(usize::MAX));
        let row = |row: &TableRow| {
            let class = classes!(
                KeyStyle::of(Some(&row.key)).class,
                row.is_latest.then_some("is-latest"),
                row.is_duplicate.then_some("is-bad")
            );
            html! { <li {class}><span>{ &row.key }if row.is_duplicate { { " again" } }</span><b>{ &row.value }</b></li> }
        };

        let Participant { part, name, state, .. } = &table.participant;
        let (kind, own) = part.split_once(':').unwrap_or_default();
        let state = if state.is_empty() && table.size > most { format!("{} rows", table.size) } else { state.clone() };
        html! {
            <div class={classes!("sy-table", self.lit(&[kind], &[own]))} style={format!("--rows:{most}")} data-part={part.clone()} data-subject={format!("{ROW}/{}", table.name)}>
                <p><Glyph name={if kind == "table" { "external" } else { "memory" }} /><b>{ formatted(name) }</b><small>{ formatted(&state) }</small></p>
                <ul>{ for table.rows.iter().skip(first).take(most).map(row) }</ul>
            </div>
        }
    }

    pub(super) fn data_store(&self, data_store: &DataStore) -> Html {
        let DataStore { name, participant, .. } = data_store;
        let index = self.index(name);
        let (kind, contents) = match &data_store.contents {
            Contents::Rows(table) => ("sy-shared", self.table(table)),
            Contents::Records(records, has_earlier) => {
                let records = self.records(data_store, records, *has_earlier);
                ("sy-log", html! { <>{ title(participant, &data_store.pins) }{ records }</> })
            }
        };
        let topic = name.rsplit_once('-').map_or(name.as_str(), |(topic, _)| topic);
        let lit = self.lit(&["partition", "topic", "queue"], &[name, topic]);
        html! {
            <div class={classes!("dr-row", "dr-part", "sy-part", kind, data_store.is_minor.then_some("is-minor"), tone_class(participant.tone), lit)} data-part={participant.part.clone()} data-place={part_place(index).to_string()} data-subject={format!("{ROW}/{name}")}>{ contents }</div>
        }
    }

    fn records(&self, data_store: &DataStore, records: &[Stored], has_earlier: bool) -> Html {
        let index = self.index(&data_store.name);
        let (folded, shown) = records.split_at(self.layout.folded(data_store));
        // A pin stands before the first record from its offset on, or else before the free slot.
        let next = |pin: &Pin| records.iter().map(|it| it.tile.offset).find(|offset| *offset >= pin.offset);
        let pinned = |offset: Option<i64>| data_store.pins.iter().any(|pin| next(pin) == offset).then_some("is-pinned");
        let record = |it: &Stored| {
            let place = record_place(index, Some(it.tile.offset)).to_string();
            html! {
                <li class={classes!(tone_class(it.tone), pinned(Some(it.tile.offset)))} style={format!("--tile:{}px", self.layout.record_px(it))}>
                    { tile(&it.tile, Some(place)) }<small>{ &it.remark }</small>
                </li>
            }
        };

        // A reader that is further behind has its wire at the mark of the earlier records.
        let first = shown.first().map_or(i64::MIN, |it| it.tile.offset);
        let behind = self.props.system.wires.iter().filter_map(|wire| wire.offset).filter(|offset| *offset < first);
        let earlier = folded.iter().map(|it| it.tile.offset).chain(behind);
        let earlier = Vec::from_iter(earlier.map(|offset| record_place(index, Some(offset)).to_string())).join(" ");
        let count = if has_earlier { "…".into() } else { format!("+{}", folded.len()) };
        html! {
            <ol class="sy-records">
                if has_earlier || !folded.is_empty() { <li class="sy-earlier" data-place={earlier}>{ count }</li> }
                <>{ for shown.iter().map(record) }</>
                <li class={classes!("sy-slot", pinned(None))} data-place={record_place(index, None).to_string()} />
            </ol>
        }
    }
}

fn title(participant: &Participant, pins: &[Pin]) -> Html {
    html! {
        <p class={classes!("sy-title", tone_class(participant.tone))}>
            <b>{ formatted(&participant.name) }</b><small>{ formatted(&participant.state) }</small>
            { for pins.iter().map(|pin| html! { <small class="sy-pin" data-part={pin.part}>{ &pin.text }</small> }) }
        </p>
    }
}

fn tile(tile: &Tile, place: Option<String>) -> Html {
    let class = classes!("dr-tile", "sy-tile", KeyStyle::of(tile.key.as_deref()).class, tile_class(tile.kind));
    html! { <span {class} data-place={place}><small>{ tile.key.clone() }</small><b>{ &tile.value }</b></span> }
}
