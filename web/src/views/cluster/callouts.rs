//! The callouts: each has its number on a part of the picture, and its sentence in a strip of fixed height below it.

use std::rc::Rc;

use lab_drawing::style::tone_class;
use lab_lessons::format::scene::Part;
use web_sys::Element;
use yew::prelude::*;

use super::asides;
use crate::{
    base::{dom::select, hooks::use_size},
    state::{
        context::use_choose,
        lab::{Callout, Narration, Snapshot},
        ui::{UiAction, UiDispatcher},
    },
    views::{
        motion::map::{ruler, use_changes},
        widgets::text::filled,
    },
};

const BADGE_PX: i32 = 22;

#[derive(Properties, PartialEq)]
pub(super) struct StripProps {
    pub snapshot: Rc<Snapshot>,
    pub narration: Rc<Narration>,
    /// Whether the strip keeps its height. Otherwise it takes what its sentences need.
    pub is_reserved: bool,
    pub has_links: bool,
    pub can_edit: bool,
}

#[component]
pub(super) fn Strip(StripProps { snapshot, narration, is_reserved, has_links, can_edit }: &StripProps) -> Html {
    let choose = use_choose();
    let strip = use_node_ref();
    let size = use_size(&strip);
    // In a narrow window, the sentences wrap, and the newest must be in view.
    use_effect_with((narration.callouts().count(), narration.aside, size, strip.clone()), |(.., strip)| {
        let panes = strip
            .cast::<Element>()
            .map(|strip| [select(&strip, ".mp-narrative"), vec![strip]].concat())
            .unwrap_or_default();
        panes.iter().for_each(|pane| pane.set_scroll_top(pane.scroll_height()));
    });

    let narrative = |(steps, rank): (&Vec<Callout>, usize)| {
        let is_numbered = rank == narration.narratives.len();
        let notes =
            steps.iter().zip(1..).map(|(step, number)| note(step, is_numbered.then_some(number), Some(&choose)));
        html! { <div class="mp-narrative">{ for notes }</div> }
    };
    let narratives: Vec<Html> = narration.narratives.iter().zip(1..).map(narrative).collect();

    let has_space = narratives.len() < 2 && narration.aside.is_none();
    html! {
        <div class={classes!("mp-strip", is_reserved.then_some("is-reserved"))} ref={strip}>
            if narratives.is_empty() && *is_reserved { { asides::key(&snapshot.view, *can_edit) } }
            <>{ for narratives }</>
            { narration.aside.map(|aside| asides::draw(aside, snapshot)) }
            if *has_links { { asides::links(&snapshot.view, has_space) } }
        </div>
    }
}

/// Draws a callout's sentence. With `choose`, pressing it shows its causes.
pub(super) fn note(callout: &Callout, number: Option<usize>, choose: Option<&UiDispatcher>) -> Html {
    let tone = tone_class(callout.tone);
    let content = html! { <>if let Some(number) = number { <b class={classes!("mp-number", tone)}>{ number }</b> }<span>{ filled(&callout.text) }</span></> };
    html! {
        <div class={classes!("mp-note", tone)} role="note" aria-label={callout.text.replace('`', "")}>
            if let Some((event, choose)) = callout.event.zip(choose.cloned()) {
                <button title="Show its causes" onclick={move |_| choose.dispatch(UiAction::Why(event))}>{ content }</button>
            } else { <p>{ content }</p> }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct BadgesProps {
    pub narration: Rc<Narration>,
}

/// Draws each callout's number on the corner of its part, which must be in the same parent.
#[component]
pub(super) fn Badges(BadgesProps { narration }: &BadgesProps) -> Html {
    let origin = use_node_ref();
    let corners = use_state_eq(Vec::<Option<(i32, i32)>>::new);
    let callouts = narration.latest();
    let parts: Vec<Option<Part>> = callouts.iter().map(|callout| callout.part.clone()).collect();
    let latest = use_mut_ref(Vec::new);
    latest.borrow_mut().clone_from(&parts);
    let measure = {
        let corners = corners.setter();
        move |origin: &Element| {
            corners.set(latest.borrow().iter().map(|part: &Option<Part>| corner(origin, part.as_ref()?)).collect());
        }
    };
    use_changes(&origin, measure.clone());
    use_effect_with((parts, origin.clone()), move |(_, origin)| origin.cast().iter().for_each(measure));

    let badge = |(index, callout): (usize, &Callout)| {
        let (x, y) = (*corners.get(index)?)?;
        let later = corners[index + 1..].iter().filter(|it| **it == Some((x, y))).count() as i32;
        let style = format!("left:{}px;top:{}px", x - 4 - later * BADGE_PX, y - 3);
        Some(
            html! { <b class={classes!("mp-number", tone_class(callout.tone))} {style} data-number={(index + 1).to_string()} /> },
        )
    };
    html! { <div class="mp-badges" ref={origin} aria-hidden="true">{ for callouts.iter().enumerate().filter_map(badge) }</div> }
}

/// Returns the upper right corner of `part`. Where a replica is not drawn, its broker or its partition stands for it.
fn corner(origin: &Element, part: &Part) -> Option<(i32, i32)> {
    let mut names = vec![part.clone()];
    if let Some((partition, broker)) = part.name.as_deref().and_then(|id| id.split_once('@')) {
        names.extend([format!("broker:{broker}"), format!("partition:{partition}")].map(|name| Part::parse(&name)));
    }

    let parent = origin.parent_element()?;
    let found = names.iter().find_map(|name| {
        let is_it = |it: &Element| it.get_attribute("data-part").is_some_and(|it| name.matches(&Part::parse(&it)));
        select(&parent, &format!("[data-part^='{}']", name.kind)).into_iter().find(is_it)
    })?;
    let frame = ruler(origin)(&found);
    Some((frame.right() as i32, frame.y as i32))
}
