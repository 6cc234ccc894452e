//! The actors, logs and other parts of a system in tiers, with their records.

use lab_lessons::format::scene::Part;
use lab_picture::{
    activity::Content,
    rows::{Participant, Tile},
    system::ROW,
    tiers::{Actor, COORDINATOR, Lane, Log, PARTITIONER, REGISTRY, Registry, TRANSACTION, Transaction},
};
use yew::prelude::*;

use super::{Drawing, layout::Holder};
use crate::{
    base::icon::Glyph,
    state::model::key::KeyStyle,
    views::{
        directed::{participant as who, tile_class, tone_class},
        widgets::{
            geometry::{Rect, rect},
            markdown::formatted,
        },
    },
};

/// The share of its flight after which a record has passed its lane.
const HASHED: f64 = 0.3;
/// The width of a letter, as a share of its size.
const LETTER_EMS: f64 = 0.55;

impl Drawing<'_> {
    pub(super) fn parts(&self) -> Html {
        let Self { tiers, layout, .. } = self;
        let readers = tiers.readers.iter().zip(&layout.readers);
        html! {
            <>
                { self.actor(&tiers.writer, &layout.writer, true) }
                if !tiers.logs.is_empty() { { self.kafka() } }
                if let Some(registry) = &tiers.registry { { self.registry(registry) } }
                <>{ for readers.map(|(reader, holder)| self.actor(reader, holder, false)) }</>
            </>
        }
    }

    /// Returns the class of a part that the learner points at by one of these `names`.
    fn lit(&self, names: &[String]) -> Option<&'static str> {
        let pointed = self.pointed?;
        names.iter().any(|name| pointed.matches(&Part::parse(name))).then_some("is-lit")
    }

    fn actor(&self, actor: &Actor, holder: &Holder, is_writer: bool) -> Html {
        let Actor { name, participant, .. } = actor;
        let awaited = self.ending.actors().find(|it| it.name == *name).map_or(0, |it| it.tray.len());
        let slot = |(at, slot): (usize, &Rect)| {
            let class = classes!((at < actor.sent).then_some("is-context"), (at < awaited).then_some("is-awaited"));
            self.slot(actor.tray.get(at), inside(*slot, holder.frame), class, format!("{name}/{at}"))
        };

        let state = self.layout.pick(&participant.state, &actor.brief);
        let is_small = !is_writer && self.tiers.readers.len() > 1;
        let class = classes!(
            "dr-row",
            "dr-part",
            "ts-actor",
            if is_writer { "is-writer" } else { "is-reader" },
            is_small.then_some("is-small"),
            tone_class(participant.tone),
            self.lit(&actor.parts())
        );
        html! {
            <div key={name.clone()} {class} style={holder.frame.unstacked_style()} data-part={participant.part.clone()} data-place={subject(name)} data-subject={subject(name)}>
                <div class={classes!("dr-who", tone_class(participant.tone))}>
                    <Glyph name={if is_writer { "producer" } else { "consumer" }} />
                    <b>{ formatted(&participant.name) }if let Some(role) = actor.role.filter(|_| !self.layout.is_compact) { <em>{ role }</em> }</b>
                    if !state.is_empty() { <small>{ formatted(state) }</small> }
                </div>
                <>{ for holder.slots.iter().enumerate().map(slot) }</>
                if is_writer && !self.tiers.lanes.is_empty() { { self.partitioner() } }
            </div>
        }
    }

    fn partitioner(&self) -> Html {
        let Holder { frame, slots } = &self.layout.partitioner;
        let has_keys = self.tiers.lanes.iter().any(|lane| lane.key.is_some());
        html! {
            <div class={classes!("ts-inset", self.lit(&[PARTITIONER.into()]))} style={inside(*frame, self.layout.writer.frame).unstacked_style()}
                data-part={PARTITIONER} data-subject={subject(PARTITIONER)}>
                <p class="ts-title">
                    <Glyph name="split" /><b>{ "Partitioner" }</b>
                    if has_keys { <code>{ format!("hash(key) % {}", self.tiers.logs.len()) }</code> }
                </p>
                <>{ for self.tiers.lanes.iter().zip(slots).map(|(lane, slot)| self.lane(lane, inside(*slot, *frame))) }</>
            </div>
        }
    }

    /// Returns the hash and the partition of `lane`, unless its first record has yet to reach it.
    pub(super) fn choice(&self, lane: &Lane) -> Option<(Option<i32>, usize)> {
        let has_key = |tiles: &[Tile]| tiles.iter().any(|tile| tile.key == lane.key);
        let mut passed = self.trips.iter().filter(|trip| trip.share > HASHED).map(|trip| &trip.transfer.content);
        let has_passed = passed.any(|it| matches!(it, Content::Tile(tile) if tile.key == lane.key))
            || self.tiers.logs.iter().any(|log| has_key(&log.tiles));
        lane.choice.filter(|_| has_passed || !has_key(&self.tiers.writer.tray))
    }

    fn lane(&self, lane: &Lane, place: Rect) -> Html {
        let style = KeyStyle::of(lane.key.as_deref());
        let choice = self.choice(lane);
        let sum = match choice {
            _ if lane.key.is_none() => html! { "Any partition" },
            Some((None, _)) => html! { "Chosen otherwise" },
            Some((Some(hash), _)) => html! { <code>{ format!("{hash} % {} =", self.tiers.logs.len()) }</code> },
            None => html! { "Not hashed yet" },
        };

        let name = lane.name();
        let is_unknown = lane.key.is_some() && choice.is_none();
        let class =
            classes!("ts-lane", style.class, is_unknown.then_some("is-unknown"), self.lit(std::slice::from_ref(&name)));
        html! {
            <div key={name.clone()} {class} style={place.unstacked_style()} data-part={name.clone()} data-subject={subject(&name)}>
                if lane.key.is_some() { <i>{ style.letter }</i> }
                <p><b>{ lane.key.as_deref().unwrap_or("No key") }</b><small>{ sum }</small></p>
                if lane.key.is_some() { <em>{ choice.map_or("?".into(), |(_, partition)| partition.to_string()) }</em> }
            </div>
        }
    }

    fn kafka(&self) -> Html {
        let Self { tiers, layout, .. } = self;
        let logs = tiers.logs.iter().zip(&layout.logs).map(|(log, holder)| self.log(log, holder));
        let title = match &tiers.logs[..] {
            _ if !layout.is_compact => title("broker", &tiers.kafka),
            [_] => html! { <p class="ts-title"><b>{ "Kafka" }</b><small>{ "Topic" }</small></p> },
            _ => Html::default(),
        };
        html! {
            <div class="ts-kafka" style={layout.kafka.unstacked_style()} data-part={tiers.kafka.part.clone()} data-subject={subject("kafka")}>
                <>{ title }</>
                <>{ for logs }</>
                if let Some(participant) = &tiers.coordinator {
                    <div class={classes!("dr-row", "dr-part", "ts-coordinator", self.lit(&[COORDINATOR.into()]))} style={inside(layout.service, layout.kafka).unstacked_style()}
                        data-part={COORDINATOR} data-subject={subject(COORDINATOR)}>{ who(participant, "broker") }</div>
                }
                if let Some(transaction) = &tiers.transaction { { self.boundary(transaction) } }
            </div>
        }
    }

    fn log(&self, log: &Log, holder: &Holder) -> Html {
        let Self { tiers, layout, .. } = self;
        let ending = self.ending.logs.iter().find(|it| it.name == log.name).unwrap_or(log);
        let is_numbered = tiers.has_offsets && !layout.is_name_before && !tiers.lanes.is_empty();
        let slot = |(offset, slot): (i64, &Rect)| {
            let tile = log.tiles.iter().find(|tile| tile.offset == offset);
            let is_context =
                tile.is_some_and(|tile| !tiers.lanes.is_empty() && tiers.lanes.iter().all(|it| it.key != tile.key));
            let is_awaited = ending.tiles.iter().any(|tile| tile.offset == offset);
            let class = classes!(is_context.then_some("is-context"), is_awaited.then_some("is-awaited"));

            let place = inside(*slot, holder.frame);
            let number =
                layout.pick(rect(place.x, place.bottom() + 2.0, place.w, 16.0), rect(1.0, place.y + 2.0, 18.0, 16.0));
            html! {
                <>
                    { self.slot(tile, place, class, format!("{}/{offset}", log.name)) }
                    if is_numbered && tile.is_some() { <small class="ts-offset" style={number.unstacked_style()}>{ offset }</small> }
                </>
            }
        };

        let head = match () {
            () if layout.is_name_before => who(&log.participant, "log"),
            () if tiers.logs.len() > 1 => title("log", &log.participant),
            // A listed callout takes the name of its part from here.
            () => html! { <b hidden=true>{ &log.participant.name }</b> },
        };
        let lit = self.lit(std::slice::from_ref(&log.participant.part));
        html! {
            <div key={log.name.clone()} class={classes!("dr-row", "dr-part", "ts-log", lit)} style={inside(holder.frame, layout.kafka).unstacked_style()}
                data-part={log.participant.part.clone()} data-subject={subject(&log.name)}>
                <>{ head }</>
                <>{ for (log.first..).zip(&holder.slots).map(slot) }</>
            </div>
        }
    }

    /// Draws one outline round all the records and markers of `transaction`.
    fn boundary(&self, transaction: &Transaction) -> Html {
        let slots = transaction.spans.iter().flat_map(|(log, offsets)| {
            [offsets.start(), offsets.end()].map(|it| self.layout.logs[*log].slot(it - self.tiers.logs[*log].first))
        });
        let Some(all) = slots.reduce(|a, b| {
            let [x, y] = [a.x.min(b.x), a.y.min(b.y)];
            rect(x, y, a.right().max(b.right()) - x, a.bottom().max(b.bottom()) - y)
        }) else {
            return Html::default();
        };

        let (across, down) = self.layout.pick((6.0, 10.0), (4.0, 4.0));
        let place = rect(all.x - across, all.y - down, all.w + 2.0 * across, all.h + 2.0 * down);
        let class = classes!("ts-transaction", tone_class(transaction.tone), self.lit(&[TRANSACTION.into()]));
        html! {
            <div {class} style={inside(place, self.layout.kafka).unstacked_style()} data-part={TRANSACTION} data-subject={subject(TRANSACTION)}>
                <b>{ transaction.text }</b>
            </div>
        }
    }

    fn registry(&self, registry: &Registry) -> Html {
        let schema = |(id, fields): &(u32, String)| {
            let types = fields.split(' ').filter_map(|field| field.split([':', '=']).nth(1));
            let text = self.layout.pick(fields.clone(), Vec::from_iter(types).join(", "));
            html! { <li><b class="ts-id">{ format!("ID {id}") }</b><code>{ text }</code></li> }
        };
        let class = classes!("dr-row", "dr-part", "ts-registry", self.lit(&[REGISTRY.into()]));
        html! {
            <div {class} style={self.layout.service.unstacked_style()} data-part={REGISTRY} data-subject={subject(REGISTRY)}>
                { who(&registry.participant, "book") }
                <ul>
                    <>{ for registry.schemas.iter().map(schema) }</>
                    if registry.schemas.is_empty() { <li>{ "No schema yet" }</li> }
                </ul>
            </div>
        }
    }

    fn slot(&self, tile: Option<&Tile>, place: Rect, class: Classes, name: String) -> Html {
        let Some(tile) = tile else {
            return html! { <div class={classes!("dr-slot", class)} style={place.unstacked_style()} data-subject={subject(&name)} /> };
        };
        let (own, style, face) = self.face(tile, place);
        html! { <div class={classes!(own, class)} {style} data-subject={subject(&name)}>{ face }</div> }
    }

    /// Returns the classes, the style and the content of `tile` at `place`. A small one has only its value, or its colour.
    pub(super) fn face(&self, tile: &Tile, place: Rect) -> (Classes, String, Html) {
        let style = KeyStyle::of(tile.key.as_deref());
        let key = tile.key.as_ref().filter(|_| self.tiers.has_keys && place.w >= 56.0);
        let has_two_lines = key.is_some() && place.h >= 48.0;

        let free_px = place.w - if key.is_some() && !has_two_lines { 22.0 } else { 6.0 };
        let fitting_px = free_px / (tile.value.chars().count() as f64 * LETTER_EMS);
        let largest_px = match place.h {
            56.5.. if key.is_none() => 19.0,
            34.0.. => self.layout.pick(16.0, 15.0),
            _ => 13.0,
        };
        let is_legible = place.h > 18.0 && place.w >= 30.0;

        let is_encoded = self.tiers.registry.is_some() && tile.value.starts_with("ID ");
        let face = html! {
            <>
                if let Some(key) = key { <span><i>{ &style.letter }</i>if has_two_lines { <small>{ key }</small> }</span> }
                if is_legible { <b class={classes!((is_encoded && key.is_some()).then_some("ts-id"))}>{ &tile.value }</b> }
            </>
        };
        let class = classes!("dr-tile", style.class, tile_class(tile.kind), (!has_two_lines).then_some("is-flat"));
        (
            class,
            format!("{};font-size:{:.0}px", place.unstacked_style(), fitting_px.clamp(13.0, largest_px).floor()),
            face,
        )
    }
}

/// Returns the name by which a callout finds the part `name`.
fn subject(name: &str) -> String {
    format!("{ROW}/{name}")
}

/// Returns `inner` from the corner of `outer`.
fn inside(inner: Rect, outer: Rect) -> Rect {
    Rect { x: inner.x - outer.x, y: inner.y - outer.y, ..inner }
}

fn title(glyph: &'static str, participant: &Participant) -> Html {
    html! { <p class="ts-title"><Glyph name={glyph} /><b>{ formatted(&participant.name) }</b><small>{ formatted(&participant.state) }</small></p> }
}
