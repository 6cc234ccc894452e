//! Shows a picture of rows in the space that the page has for it.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use lab_drawing::{
    Block, Slot,
    callouts::Callouts,
    rows::{self, Staging},
    style::tone_class,
};
use lab_lessons::format::scene::Part;
use lab_picture::rows::Note;
use lab_runtime::{machine::Time, view::ClusterView};
use web_sys::Element;
use yew::prelude::*;

use super::{Handle, Painter, callouts};
use crate::{
    base::{dom::select, hooks::use_size},
    views::{motion::use_moving_frame, widgets::parts::who},
};

/// The time in which the parts glide to the next step's places and the wires appear, with a margin.
const GLIDE_MS: u32 = 800;

#[derive(Clone, Default, Properties, PartialEq)]
pub(crate) struct PictureProps {
    pub staging: Rc<Staging>,
    /// The elements of the staging's controls, in their order.
    #[prop_or_default]
    pub controls: Vec<Html>,
    #[prop_or_default]
    pub handles: Vec<Handle>,
    /// The buttons of a system's actors, by their names.
    #[prop_or_default]
    pub buttons: Vec<(String, Html)>,
    /// The content of the row that is a scene.
    #[prop_or_default]
    pub scene: Html,
    #[prop_or_default]
    pub lit: Vec<Part>,
    /// The view in which to look up the records that a response carries.
    #[prop_or_default]
    pub view: Option<Rc<ClusterView>>,
    /// Called with the time of the callout that the learner selects.
    #[prop_or_default]
    pub onseek: Option<Callback<Time>>,
    /// The index of the step. When it changes, the parts glide to their new places.
    #[prop_or_default]
    pub step: usize,
    /// The content below the drawing.
    #[prop_or_default]
    pub children: Html,
}

/// The context through which a scene in a picture reports its boxes, for the callouts and the countdowns.
#[derive(Clone, PartialEq)]
pub(crate) struct SceneLandmarks(pub UseStateSetter<Vec<Block>>);

#[component]
pub(crate) fn PictureView(props: &PictureProps) -> Html {
    let sheet = use_node_ref();
    let size = use_size(&sheet);
    let is_gliding = use_glide(props.step);
    let landmarks = use_state_eq(Vec::new);
    let callouts = use_mut_ref(Callouts::default);

    let drawing = rows::draw(&props.staging, &landmarks, size);
    let mut callouts = callouts.borrow_mut();
    callouts.arrange(&drawing);

    let unplaced = callouts.all.iter().filter(|callout| callout.note.is_due && callout.subject.is_none());
    use_marks(&sheet, unplaced.map(|callout| callout.note.clone()).collect());

    let fill = |block: &Block, slot: &Slot| props.fill(block, slot);
    let painter =
        Painter { lit: props.lit.as_slice().into(), handles: &props.handles, fill: &fill, view: props.view.clone() };
    let onseek = props.onseek.as_ref();
    let painted = painter.paint(&drawing, callouts::on_drawing(&callouts.all, onseek));

    // Knobs follow the rows directly. Without them, the drawing has all the height, and centres the rows itself.
    let [least, most] = drawing.heights;
    let limit = if props.staging.has_knobs { format!("{most}px") } else { "none".into() };
    // On a phone, the list grows downwards from its line.
    let list = drawing.list.map(|list| match drawing.is_narrow {
        true => format!("margin-top:-{0}px;min-height:{0}px", list.h),
        false => format!("translate:0 {}px", list.y - drawing.height),
    });
    html! {
        <div class={classes!("dr-picture", drawing.is_narrow.then_some("is-narrow"))}>
            <div class={classes!("dr-sheet", is_gliding.then_some("is-gliding"))} style={format!("--least:{least}px;--most:{limit};--tallest:{most}px")} ref={sheet}>
                <ContextProvider<SceneLandmarks> context={SceneLandmarks(landmarks.setter())}>{ painted }</ContextProvider<SceneLandmarks>>
            </div>
            <div class="dr-list"><div class="dr-callouts" style={list}>{ callouts::listed(&callouts.all, onseek) }</div></div>
            { props.children.clone() }
        </div>
    }
}

/// Shows a picture that has flights, and draws it again as they move between two snapshots.
#[component]
pub(crate) fn MovingPicture(props: &PictureProps) -> Html {
    let staging = Rc::new(Staging { frame: use_moving_frame(&props.staging.frame), ..Staging::clone(&props.staging) });
    html! { <PictureView {staging} ..props.clone() /> }
}

impl PictureProps {
    /// Returns the content of a `slot` in the outermost `block`.
    fn fill(&self, block: &Block, slot: &Slot) -> Html {
        let id = &block.names[0];
        let handle = self.handles.iter().find(|handle| handle.row == *id);
        let found = match slot {
            Slot::Control(index) => self.controls.get(*index),
            Slot::Scene => Some(&self.scene),
            Slot::Buttons(name) => self.buttons.iter().find(|(own, _)| own == name).map(|(_, buttons)| buttons),
            Slot::Record(offset) => {
                handle.and_then(|it| it.records.iter().find(|(own, _)| own == offset)).map(|(_, it)| it)
            }
            Slot::Head => {
                let row = self.staging.picture.rows.iter().find(|row| row.id == *id);
                return html! { <div class="dr-head">{ row.map(|row| who(&row.participant)) }{ handle.map(|it| it.buttons.clone()) }</div> };
            }
        };
        found.cloned().unwrap_or_default()
    }
}

/// Marks the parts of a scene that `notes` point to, but that have no box in the drawing because CSS places them. The
/// style sheet draws an outline and the note's number on each marked part.
#[hook]
fn use_marks(sheet: &NodeRef, notes: Vec<Note>) {
    let sheet = sheet.clone();
    // A scene may replace the element in any render.
    use_effect(move || {
        let mut marked = Vec::new();
        for note in &notes {
            let mut parts =
                sheet.cast().into_iter().flat_map(|sheet| select::<Element>(&sheet, ".sc-scene [data-part]"));
            let Some(part) = parts.find(|part| part.get_attribute("data-part") == note.item) else { continue };
            let _ = part.set_attribute("data-note", &note.number.map(|number| number.to_string()).unwrap_or_default());
            let _ = part.set_attribute("data-tone", tone_class(note.tone).unwrap_or_default());
            marked.push(part);
        }
        move || marked.iter().for_each(|part| drop(part.remove_attribute("data-note")))
    });
}

/// Returns whether `step` has only just changed.
#[hook]
fn use_glide(step: usize) -> bool {
    let settled = use_state_eq(|| step);
    use_effect_with((step, settled.setter()), |(step, settled)| {
        let (step, settled) = (*step, settled.clone());
        let timer = Timeout::new(GLIDE_MS, move || settled.set(step));
        move || drop(timer)
    });
    *settled != step
}
