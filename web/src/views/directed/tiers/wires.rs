//! The wires of a system in tiers, with the labels of calls and the flags of readers.

use lab_picture::{
    activity::{Channel, Content},
    rows::Tone,
    tiers::{Lane, RecordSource},
};
use yew::prelude::*;

use super::{
    Drawing,
    curves::{elbow, path, rounded, sweep},
    flags::Flag,
    mix,
};
use crate::{
    base::icon::Glyph,
    state::model::key::KeyStyle,
    views::{
        motion::Route,
        widgets::geometry::{Point, Rect},
    },
};

/// The distance between a wire's tip and the part that it points at.
const TIP_PX: f64 = 1.0;

/// The lines of a picture, and what stands on them.
#[derive(Default)]
struct WireDrawing {
    lines: Vec<Html>,
    labels: Vec<Html>,
}

impl WireDrawing {
    fn line(&mut self, name: String, points: Vec<Point>, class: Classes) {
        let head = (!class.contains("is-pole")).then(|| path(&Route(points.clone()).arrowhead().0) + "Z");
        self.lines.push(html! {
            <g key={name} class={classes!("mo-wire", class)}>
                <path class="mo-line" d={path(&points)} />if let Some(head) = head { <path class="mo-arrow" d={head} /> }
            </g>
        });
    }

    fn label(&mut self, name: String, place: Rect, class: Classes, content: Html) {
        self.labels.push(html! { <span key={name} {class} style={place.unstacked_style()}>{ content }</span> });
    }
}

impl Drawing<'_> {
    pub(super) fn wires(&self) -> Html {
        let mut sketch = WireDrawing::default();
        self.add_writes(&mut sketch);
        self.add_services(&mut sketch);

        let flags = self.flags();
        for (at, reader) in self.tiers.readers.iter().enumerate() {
            match (reader.record_source, flags[at]) {
                (_, Some(flag)) => self.add_position(&mut sketch, at, flag),
                (RecordSource::Call { turn, is_failing }, _) => self.add_call(&mut sketch, at, turn, is_failing),
                (RecordSource::Subscription, _) => self.add_subscription(&mut sketch, at),
                (RecordSource::None | RecordSource::Position(_), None) => {}
            }
        }
        html! { <><svg class="ts-wires">{ for sketch.lines }</svg><>{ for sketch.labels }</></> }
    }

    fn add_writes(&self, sketch: &mut WireDrawing) {
        for (at, log) in self.tiers.logs.iter().enumerate() {
            if self.tiers.lanes.is_empty() {
                sketch.line(format!("write {at}"), self.write_wire(at, None), classes!("is-write"));
            }

            let writes = self.trips.iter().filter(|trip| trip.to == log.name).map(|trip| &trip.transfer.content);
            let is_busy =
                |lane: &Lane| writes.clone().any(|it| matches!(it, Content::Tile(tile) if tile.key == lane.key));
            for (index, lane) in self.tiers.lanes.iter().enumerate() {
                if lane.key.is_none() || self.choice(lane).is_some_and(|(_, partition)| partition == at) {
                    let state = if is_busy(lane) { Some("is-busy") } else { lane.key.is_none().then_some("is-open") };
                    let class = classes!("is-way", KeyStyle::of(lane.key.as_deref()).class, state);
                    sketch.line(format!("{} {at}", lane.name()), self.write_wire(at, Some(index)), class);
                }
            }
        }
    }

    /// Returns the course from the writer, or from one of its lanes, to the log with the index `at`.
    pub(super) fn write_wire(&self, at: usize, lane: Option<usize>) -> Vec<Point> {
        let layout = &self.layout;
        let writer = layout.writer.frame;
        if self.tiers.logs.len() == 1 {
            let tip = (self.next_slot_x(), layout.logs[at].slot(0).y - TIP_PX);
            return elbow((writer.center().0, writer.bottom()), tip, layout.pick(122.0, 59.0), layout.pick(16.0, 9.0));
        }

        // The wires of keys that share a partition keep apart.
        let lanes = self.tiers.lanes.iter().enumerate();
        let sharing =
            Vec::from_iter(lanes.filter(|(_, it)| self.choice(it).is_some_and(|(_, partition)| partition == at)));
        let rank = sharing.iter().position(|(index, _)| Some(*index) == lane);
        let shift = rank.map_or(0.0, |rank| 24.0 * (rank as f64 - (sharing.len() - 1) as f64 / 2.0));

        let log = layout.logs[at].frame;
        let source = lane.map_or(writer, |lane| layout.partitioner.slot(lane as i64));
        if layout.is_compact {
            let x = if lane.is_some() { source.center().0 } else { log.center().0 };
            let [from, to] = [(x, source.bottom()), (log.center().0 + shift, log.y - TIP_PX)].map(|(x, y)| (y, x));
            return sweep(from, to).into_iter().map(|(y, x)| (x, y)).collect();
        }
        let y = source.center().1;
        let tip = (log.x - TIP_PX, layout.logs[at].slot(0).center().1 + shift);
        [vec![(source.right(), y)], sweep((writer.right(), y), tip)].concat()
    }

    /// Returns where the writer's wire meets the only log. It moves on once a record has been acknowledged.
    fn next_slot_x(&self) -> f64 {
        let log = &self.tiers.logs[0];
        let x = |offset: i64| self.layout.logs[0].slot(offset - log.first).center().0;
        let mut own =
            self.trips.iter().filter(|trip| matches!(trip.transfer.channel, Channel::Write | Channel::Acknowledge));
        match own.next().map(|trip| (trip, &trip.transfer.offsets)) {
            Some((trip, offsets)) if trip.to == log.name => x(offsets.start),
            Some((trip, offsets)) if !offsets.is_empty() => mix(x(offsets.start), x(offsets.end), trip.landing()),
            _ => x(log.next),
        }
    }

    fn add_services(&self, sketch: &mut WireDrawing) {
        let Self { tiers, layout, .. } = self;
        if tiers.coordinator.is_some() {
            sketch.line("end".into(), self.coordinator_wire(), classes!("is-request"));
            for at in 0..tiers.logs.len() {
                sketch.line(format!("marker {at}"), self.marker_wire(at), classes!("is-request"));
            }
        }

        let users = [(&layout.writer, "Register")].into_iter().chain(layout.readers.iter().map(|it| (it, "Look up")));
        for (at, (user, text)) in users.filter(|_| tiers.registry.is_some()).enumerate() {
            let wire = self.registry_wire(user.frame);
            if !layout.is_compact {
                let y = if at == 0 { layout.service.y - 34.0 } else { layout.service.bottom() + 44.0 };
                let place = Rect::around((wire[wire.len() - 1].0, y), (82.0, 28.0));
                sketch.label(format!("request {at}"), place, classes!("ts-label"), text.into());
            }
            sketch.line(format!("request {at}"), wire, classes!("is-request"));
        }
    }

    /// Returns the course from the actor in the box `user` to the registry.
    pub(super) fn registry_wire(&self, user: Rect) -> Vec<Point> {
        let registry = self.layout.service;
        let x = registry.center().0;
        let (edge, tip) = match user.y < registry.y {
            true => (user.bottom(), (x, registry.y - TIP_PX)),
            false => (user.y, (x, registry.bottom() + TIP_PX)),
        };
        if x < user.right() + 16.0 {
            let x = x.min(user.right() - 16.0);
            return vec![(x, edge), (x, tip.1)];
        }
        rounded(&[(user.right(), user.center().1), (x, user.center().1), tip], 24.0)
    }

    pub(super) fn coordinator_wire(&self) -> Vec<Point> {
        let writer = self.layout.writer.frame;
        let coordinator = self.layout.service;
        let x = writer.center().0;
        let y = coordinator.center().1;
        match self.layout.is_compact {
            true => vec![(x, writer.bottom()), (x, coordinator.y - TIP_PX)],
            false => rounded(&[(x, writer.y), (x, y), (coordinator.x - TIP_PX, y)], 24.0),
        }
    }

    /// Returns the course from the coordinator to the log with the index `at`.
    pub(super) fn marker_wire(&self, at: usize) -> Vec<Point> {
        let coordinator = self.layout.service;
        let log = self.layout.logs[at].frame;
        if self.layout.is_compact {
            let x = log.center().0.clamp(coordinator.x + 30.0, coordinator.right() - 30.0);
            return vec![(x, coordinator.y), (x, log.bottom() + TIP_PX)];
        }
        let x = coordinator.right() - 16.0;
        rounded(&[(x, coordinator.bottom()), (x, log.center().1), (log.right() + TIP_PX, log.center().1)], 14.0)
    }

    fn inlet(&self, reader: usize) -> Point {
        let frame = self.layout.readers[reader].frame;
        (frame.center().0, frame.y - TIP_PX)
    }

    pub(super) fn call_wire(&self, reader: usize) -> Vec<Point> {
        let layout = &self.layout;
        let writer = layout.writer.frame;
        let shift = (reader as f64 - (layout.readers.len() - 1) as f64 / 2.0) * layout.pick(72.0, 50.0);
        let outlet = (writer.center().0 + shift, writer.bottom());
        elbow(outlet, self.inlet(reader), layout.pick(186.0, 84.0), layout.pick(40.0, 18.0))
    }

    fn add_call(&self, sketch: &mut WireDrawing, at: usize, turn: usize, is_failing: bool) {
        let layout = &self.layout;
        let name = &self.tiers.readers[at].name;
        let is_busy = self.trips.iter().any(|trip| trip.from == name || trip.to == name);
        let state = if is_failing { Some("is-cut") } else { is_busy.then_some("is-busy") };
        sketch.line(format!("call {name}"), self.call_wire(at), classes!("is-call", state));

        let call = format!("{}{} call", turn + 1, ["st", "nd", "rd"].get(turn).unwrap_or(&"th"));
        let (text, width) = match is_failing {
            true => layout.pick((format!("{call}: retrying"), 160.0), ("Retrying".into(), 76.0)),
            false => (call, layout.pick(78.0, 66.0)),
        };
        let (x, y) = self.inlet(at);
        let place = Rect::around((x, layout.pick(280.0, 128.0)), (width, layout.pick(28.0, 22.0)));
        sketch.label(format!("call {name}"), place, classes!("ts-label", state), text.into());
        if is_failing {
            let place = Rect::around((x, y - layout.pick(30.0, 24.0)), (22.0, 22.0));
            sketch.label(
                format!("failure {name}"),
                place,
                classes!("ts-reply", "is-bad"),
                html! { <Glyph name="x" /> },
            );
        }
    }

    fn add_subscription(&self, sketch: &mut WireDrawing, at: usize) {
        let layout = &self.layout;
        let tip = self.inlet(at).1;
        if !layout.is_compact {
            let x = layout.kafka.x + 56.0;
            return sketch.line("read".into(), vec![(x, layout.kafka.bottom()), (x, tip)], classes!("is-read"));
        }

        for (index, log) in layout.logs.iter().enumerate() {
            // The wires pass on both sides of the coordinator.
            let outwards = if self.tiers.coordinator.is_some() { 0.3 } else { 0.0 };
            let x = log.frame.center().0 + outwards * (log.frame.center().0 - layout.width / 2.0);
            sketch.line(format!("read {index}"), vec![(x, log.frame.bottom()), (x, tip)], classes!("is-read"));
        }
    }

    fn add_position(&self, sketch: &mut WireDrawing, at: usize, flag: Flag) {
        let layout = &self.layout;
        let reader = &self.tiers.readers[at];
        let name = &reader.name;
        let is_down = matches!(reader.participant.tone, Tone::Down | Tone::Absent);
        let log = layout.logs[0].frame;

        let middle = flag.place.center().0;
        let end = (if (middle - flag.pole).abs() < 12.0 { flag.pole } else { middle }, flag.place.y);
        let pole = elbow((flag.pole, log.y + layout.pick(5.0, 3.0)), end, flag.place.y - layout.pick(8.0, 6.0), 8.0);
        let state = is_down.then_some("is-cut");
        sketch.line(format!("pole {name}"), pole, classes!("is-pole", state));
        sketch.line(format!("read {name}"), self.read_wire(at, flag), classes!("is-read", state));
        sketch.label(format!("flag {name}"), flag.place, classes!("ts-flag", state), self.flag_text(reader).into());
    }

    pub(super) fn read_wire(&self, reader: usize, flag: Flag) -> Vec<Point> {
        let layout = &self.layout;
        let x = flag.place.center().0;
        let inlet = self.inlet(reader);
        let distance = (x - inlet.0).abs();

        // The longer a wire, the higher it runs, so wires from one position never cross.
        let height = inlet.1 - layout.pick(19.0, 10.0) - distance / layout.width * layout.pick(54.0, 26.0);
        let tip = if distance < layout.pick(36.0, 14.0) { (x, inlet.1) } else { inlet };
        elbow((x, flag.place.bottom()), tip, height, layout.pick(16.0, 8.0))
    }
}
