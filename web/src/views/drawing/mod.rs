//! The one painter of every drawing. `lab-drawing` has decided all positions, so nothing here reads the page's layout.

pub(super) mod blocks;
mod callouts;
mod picture;
pub(super) mod wires;

use std::rc::Rc;

use lab_common::id::NodeId;
use lab_drawing::{Block, Content, Drawing, Slot, geometry::Rect};
use lab_lessons::format::scene::Part;
use lab_runtime::view::ClusterView;
use yew::prelude::*;

pub(crate) use self::picture::{MovingPicture, PictureView, SceneLandmarks};
use crate::views::{motion::Layer, widgets::markdown::formatted};

/// Paints a drawing, and adds what only the page has.
pub(crate) struct Painter<'a> {
    /// The parts that are highlighted or pointed at.
    pub lit: Rc<[Part]>,
    pub handles: &'a [Handle],
    /// Returns the content of a slot in an outermost block.
    pub fill: &'a dyn Fn(&Block, &Slot) -> Html,
    /// The view in which to look up the records that a response carries.
    pub view: Option<Rc<ClusterView>>,
}

/// The buttons and attributes that connect a row of the Sandbox's map to its broker or log.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Handle {
    /// The row's ID.
    pub row: String,
    pub node: Option<NodeId>,
    /// The row's accessible name and description, if it is a group.
    pub name: Option<(String, String)>,
    /// The names by which the map's wires find the row.
    pub place: Option<String>,
    /// The number of columns that its records have yet to scroll to the left.
    pub scroll: f64,
    pub buttons: Html,
    /// The buttons that lie over the row's records, by offset.
    pub records: Vec<(i64, Html)>,
}

impl Painter<'_> {
    /// Paints `drawing`, with `overlay` above it.
    pub(crate) fn paint(&self, drawing: &Drawing, overlay: Html) -> Html {
        let layers = drawing.motions.iter().map(|motion| {
            html! { <Layer motion={motion.clone()} width={drawing.width} view={self.view.clone()} /> }
        });
        html! {
            <div class="dr-drawing">
                <>{ for drawing.blocks.iter().map(|block| self.outermost(block)) }</>
                <>{ for layers }</>
                { overlay }
            </div>
        }
    }

    /// Paints a top-level block. Its first name is its key, so its element and its slots persist between frames.
    fn outermost(&self, block: &Rc<Block>) -> Html {
        let name = &block.names[0];
        let handle = self.handles.iter().find(|handle| handle.row == *name);
        let (label, description) = handle.and_then(|handle| handle.name.clone()).unzip();
        let role = label.is_some().then_some("group");
        let node = handle.and_then(|handle| handle.node).map(|id| id.to_string());

        let mut controls = Vec::new();
        let mut records = Vec::new();
        block.walk(Rect { x: -block.frame.x, y: -block.frame.y, ..block.frame }, &mut |inner, frame| {
            let Content::Slot(slot) = &inner.content else { return };
            let class = format!("dr-box dr-place {}", inner.class);
            let all = if matches!(slot, Slot::Record(_)) { &mut records } else { &mut controls };
            all.push(html! { <div key={format!("{slot:?}")} {class} style={frame.unstacked_style()}>{ (self.fill)(block, slot) }</div> });
        });
        let has_records = handle.is_some_and(|handle| !handle.records.is_empty());

        html! {
            <div key={name.clone()} class={blocks::class(block, &self.lit)} style={block.frame.unstacked_style()} data-part={block.parts.first().cloned()}
                {role} aria-label={label} aria-description={description} data-node={node} data-place={handle.and_then(|handle| handle.place.clone())}>
                <Contents block={block.clone()} lit={self.lit.clone()} />
                <>{ for controls }</>
                if has_records {
                    <div class="dr-records" role="group" aria-label={format!("Records in {}", block.title.as_deref().unwrap_or_default())} data-roving="horizontal">{ for records }</div>
                }
            </div>
        }
    }
}

#[derive(Properties, PartialEq)]
struct ContentsProps {
    block: Rc<Block>,
    lit: Rc<[Part]>,
}

/// Paints the contents of an outermost block. As a component, it is painted again only when they have changed.
#[component]
fn Contents(ContentsProps { block, lit }: &ContentsProps) -> Html {
    let mut sentences = Vec::new();
    block.walk(Rect::default(), &mut |inner, _| {
        sentences.extend(inner.description.iter().map(|sentence| html! { <li>{ formatted(sentence) }</li> }));
    });

    let is_described = !sentences.is_empty();
    html! {
        <>
            if is_described { <ul class="hide">{ for sentences }</ul> }
            <div aria-hidden={is_described.then_some("true")}>{ blocks::contents(block, lit) }</div>
        </>
    }
}
