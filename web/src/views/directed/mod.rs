//! Draws the picture of a directed step: a stack of rows, in which every mark takes a cell of a grid.

mod actors;
mod bootstrap;
mod callouts;
mod geometry;
mod glide;
mod group;
mod moving;
pub(crate) mod nodes;
mod notes;
mod parts;
mod records;
mod series;
mod system;
mod tiers;
mod traffic;

use std::rc::Rc;

use lab_common::{id::NodeId, order::Order};
use lab_lessons::{
    format::scene::Part,
    step::{
        Surroundings,
        picture::{Body, Participant, Picture, Row, Tone},
    },
};
use lab_picture::{
    frame::{Flight, Frame},
    place::Spot,
};
use lab_runtime::machine::Time;
use yew::prelude::*;

use self::{callouts::Callouts, geometry::Geometry};
pub(crate) use self::{group::FULL_PILE, moving::MovingPicture, parts::chip, system::SystemView};
pub(crate) use crate::views::widgets::style::{NARROW_PX, tile_class, tone_class};
use crate::{
    base::{hooks::use_size, icon::Glyph},
    views::{motion::use_revision, widgets::markdown::formatted},
};

#[derive(Clone, Properties, PartialEq)]
pub(crate) struct PictureProps {
    pub picture: Picture,
    /// The pictures at the premise and at the ending. Space is reserved for both, so that nothing moves.
    pub extremes: [Rc<Picture>; 2],
    /// The times of those pictures.
    #[prop_or_default]
    pub span: Option<(Time, Time)>,
    /// The ending of the previous try, with its name.
    #[prop_or_default]
    pub previous: Option<(String, Rc<Picture>)>,
    /// The buttons and fields, each with the ID of the row on which it stands.
    #[prop_or_default]
    pub controls: Vec<(String, Html)>,
    #[prop_or_default]
    pub log_slider: Option<LogSlider>,
    #[prop_or_default]
    pub surroundings: Rc<Surroundings>,
    /// The frame of a step's motion. With one, the picture names its places.
    #[prop_or_default]
    pub frame: Option<Rc<Frame>>,
    /// By the ID of a row of messages, what stands between its participants until the first message.
    #[prop_or_default]
    pub quiet: Vec<(String, String)>,
    #[prop_or_default]
    pub pointed: Option<Part>,
    /// Called with the time of the callout that the learner selects.
    #[prop_or_default]
    pub onseek: Option<Callback<Time>>,
    /// The controls of each row, in the order of the rows.
    #[prop_or_default]
    pub handles: Vec<Handle>,
    /// The content of the row that is a scene.
    #[prop_or_default]
    pub scene: Html,
    /// The content below the rows.
    #[prop_or_default]
    pub children: Html,
}

/// The buttons, accessible name and other controls of a row.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Handle {
    /// The node that the row stands for.
    pub node: Option<NodeId>,
    /// The row's accessible name and description, if it is a group.
    pub name: Option<(String, String)>,
    /// The names by which wires find the row.
    pub place: Option<String>,
    /// The number of columns that its records have yet to scroll to the left.
    pub scroll: f64,
    pub buttons: Html,
    /// The buttons that lie over the row's records, by offset.
    pub records: Vec<(i64, Html)>,
}

/// A slider that lies along the columns of a log, from the offset `first` to `last`.
#[derive(Clone, PartialEq)]
pub(crate) struct LogSlider {
    pub row: String,
    pub first: i64,
    pub last: i64,
    pub slider: Html,
}

/// One row, with what is needed to lay it out.
#[derive(Clone, Copy)]
struct Cx<'a> {
    props: &'a PictureProps,
    geometry: &'a Geometry,
    row: &'a Row,
    premise: &'a Row,
    ending: &'a Row,
    /// Counts the picture's renders, for a row with a layer of its own.
    revision: u64,
}

#[component]
pub(crate) fn PictureView(props: &PictureProps) -> Html {
    let area = use_node_ref();
    let size = use_size(&area);
    let geometry = Geometry::new(size.0, props);
    let widened = geometry.widened();
    let revision = use_revision();
    let rows = Vec::from_iter(props.picture.rows.iter().map(|row| {
        let [premise, ending] =
            [0, 1].map(|at| props.extremes[at].rows.iter().find(|it| it.id == row.id).unwrap_or(row));
        let is_chart = matches!(row.body, Body::Plot(_) | Body::Bands(_));
        Cx { props, geometry: if is_chart { &widened } else { &geometry }, row, premise, ending, revision }
    }));

    let group = |rows: &[Cx<'_>]| match rows {
        [only] => only.draw(),
        _ => html! { <div key={rows[0].row.id.clone()} class="dr-talks">{ for rows.iter().map(Cx::draw) }</div> },
    };
    let mut callouts = Vec::from_iter(rows.iter().flat_map(Cx::callouts));
    callouts.order_by_key(|callout| callout.note.number);
    // A step keeps the list's line without callouts too, so that its parts have the same places as in the next step.
    let has_list = props.frame.is_some() || !callouts.is_empty();
    html! {
        <div class={classes!("dr-picture", geometry.is_narrow.then_some("is-narrow"))} style={geometry.style()} ref={area}>
            <key="actors">{ props.surroundings.actors.as_deref().map(|it| actors::line(it, &geometry)) }</>
            { for rows.chunk_by(|above, below| share_a_side(above.row, below.row)).map(group) }
            <key="callouts">if has_list { <Callouts {callouts} {size} {revision} onseek={props.onseek.clone()} /> }</>
            <key="end">{ props.children.clone() }</>
        </div>
    }
}

/// Whether two rows are messages with the same participant on the left, which is then drawn once.
fn share_a_side(above: &Row, below: &Row) -> bool {
    matches!((&above.body, &below.body), (Body::Messages(_), Body::Messages(_)))
        && above.participant.part == below.participant.part
}

impl Cx<'_> {
    fn draw(&self) -> Html {
        let row = self.row;
        let marks = html! { <ul class="hide">{ for row.marks().into_iter().map(|mark| html! { <li>{ formatted(&mark) }</li> }) }</ul> };
        if self.is_vacated() {
            return html! { <key={row.id.clone()}>{ marks }</> };
        }

        let (kind, cells) = match &row.body {
            Body::Log(log) => ("dr-log dr-part dr-grid", self.log(log)),
            Body::Lane(lane) => ("dr-lane dr-part dr-grid", self.lane(lane)),
            Body::Tally(counts) => ("dr-tally dr-grid", self.tally(counts)),
            Body::Shelf(shelf) => ("dr-shelf dr-part dr-grid", self.shelf(shelf)),
            Body::Messages(messages) => ("dr-talk", self.messages(messages)),
            Body::Group(group) => ("dr-group dr-part", self.group(group)),
            Body::Cards(cards) => ("dr-cards", self.cards(cards)),
            Body::Nodes(nodes) => ("dr-nodes", self.nodes(nodes)),
            Body::Plot(plot) => ("dr-plot dr-part", self.plot(plot)),
            Body::Bands(bands) => ("dr-bands dr-part", self.bands(bands)),
            Body::Traffic(traffic) => ("dr-traffic", self.traffic(traffic)),
            Body::Lines(lines) => ("dr-lines dr-part", self.text_lines(lines)),
            Body::Scene(_) => ("dr-scene", self.props.scene.clone()),
            Body::System(system) => return self.system(system),
            Body::Tiers(tiers) => return self.tiers(tiers),
        };
        let control = self.control();
        let index = self.props.picture.rows.iter().position(|it| it.id == row.id);
        let Handle { node, name, place, scroll, buttons, records } =
            index.and_then(|index| self.props.handles.get(index)).cloned().unwrap_or_default();
        let place = place.or_else(|| self.place(Spot::Whole));
        let role = name.is_some().then_some("group");
        let (label, description) = name.unzip();
        let has_head = !row.participant.name.is_empty() || control.is_some();
        html! {
            <key={row.id.clone()}>
                <div class={classes!("dr-row", kind, tone_class(row.participant.tone), self.lit(&row.participant.part))} data-part={row.participant.part.clone()}
                    {role} aria-label={label} aria-description={description} data-node={node.map(|id| id.to_string())} data-place={place} data-subject={row.id.clone()}
                    style={(scroll != 0.0).then(|| format!("--scroll:{:.0}px", scroll * self.geometry.column_width()))}>
                    <div class="dr-head" hidden={!has_head} data-place={self.place(Spot::Head)} data-subject={self.subject("name")}>{ participant(&row.participant, self.glyph()) }{ control }{ buttons }</div>
                    { marks }
                    { cells }
                    { self.anchors() }
                    { self.log_slider() }
                    { self.record_buttons(records) }
                    { self.subject_cells() }
                    { self.sides() }
                </div>
                { self.jump() }
                { self.room_below() }
            </>
        }
    }

    /// Returns the button or field that stands on this row.
    fn control(&self) -> Option<Html> {
        self.props.controls.iter().find(|(id, _)| *id == self.row.id).map(|(_, control)| control.clone())
    }

    /// Returns the name of a place in this row, if the picture moves.
    fn place(&self, spot: Spot) -> Option<String> {
        self.props.frame.is_some().then(|| self.row.place(spot).to_string())
    }

    fn flights(&self) -> &[(Flight, f64)] {
        self.props.frame.as_ref().map_or(&[], |frame| &frame.flights)
    }

    fn glyph(&self) -> &'static str {
        match self.row.body {
            Body::Tally(_) => "check",
            Body::Shelf(_) if self.row.participant.part.starts_with("row:") => "external",
            Body::Bands(ref bands) if bands.iter().all(|band| band.scale.is_none()) => "clock",
            Body::Plot(_) | Body::Bands(_) => "pulse",
            Body::Lines(_) if self.row.participant.part.starts_with("row:") => "book",
            _ => glyph(&self.row.participant),
        }
    }

    /// Returns the name of the previous try, and this row at its ending.
    fn previous(&self) -> Option<(&String, &Row)> {
        let (name, picture) = self.props.previous.as_ref()?;
        Some((name, picture.rows.iter().find(|row| row.id == self.row.id)?))
    }

    /// Returns the class of a part that the learner points at in the text.
    fn lit(&self, part: &str) -> Option<&'static str> {
        self.props.pointed.as_ref().is_some_and(|pointed| pointed.matches(&Part::parse(part))).then_some("is-lit")
    }
}

/// Draws a part's icon, name and state.
pub(crate) fn who(it: &Participant) -> Html {
    participant(it, glyph(it))
}

fn participant(participant: &Participant, glyph: &'static str) -> Html {
    html! {
        <div class={classes!("dr-who", tone_class(participant.tone))}>
            <Glyph name={glyph} /><b>{ formatted(&participant.name) }</b>
            if !participant.state.is_empty() { <small>{ formatted(&participant.state) }</small> }
        </div>
    }
}

fn glyph(participant: &Participant) -> &'static str {
    match participant.part.split(':').next().unwrap_or_default() {
        _ if matches!(participant.tone, Tone::Leader | Tone::NewLeader) => "crown",
        "partition" | "topic" => "log",
        "broker" | "coordinator" => "broker",
        "controller" => "hex",
        "producer" | "buffer" => "producer",
        "consumer" => "consumer",
        "group" => "group",
        "table" | "external" => "external",
        "registry" => "book",
        "isr" => "isr",
        "key" => "tag",
        "partitioner" => "split",
        "row" => "info",
        "" => "pause",
        kind if kind.ends_with("timer") => "timer",
        _ if participant.part.contains(':') => "app",
        // A card that stands for a figure or an outcome.
        _ if participant.tone == Tone::Good => "done",
        _ if participant.tone == Tone::Bad => "alert",
        _ => "info",
    }
}
