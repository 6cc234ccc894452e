//! The callouts of a picture. Each stands at its subject or, without a place there, in a list below the picture.
//!
//! Parts name themselves in `data-subject`. `measure` finds them and whatever is in the way, and `placement` has the rule.

mod measure;
mod placement;

use std::{cell::Cell, rc::Rc};

use gloo::timers::callback::Timeout;
use lab_picture::rows::Note;
use lab_runtime::machine::Time;
use web_sys::Element;
use yew::prelude::*;

use self::{
    measure::Ruler,
    placement::{Obstacles, Placement, PlacementContext, TIP_PX, grown, overlaps, way_below},
};
use super::tone_class;
use crate::views::{
    motion::places::select,
    widgets::{geometry::Rect, markdown::formatted},
};

/// The interval at which the places are checked while the picture plays.
const CHECK_MS: u32 = 250;
/// When they are checked after a render: once a scene has adapted to its size, and once it has stopped moving.
const SETTLED_MS: [u32; 2] = [30, 700];
/// The distance of a bracket from its records, and the length of its ends.
const BRACKET_PX: f64 = 5.0;
/// A longer pointer is a line that ends in a dot.
const LONGEST_TIP_PX: f64 = 16.0;

#[derive(Clone, PartialEq)]
pub(super) struct Callout {
    pub note: Note,
    /// The elements that it is about, and those that stand for them if they are not drawn.
    pub subjects: [Vec<String>; 2],
    /// The element that has its number while it is listed, if that is not its subject.
    pub spot: Option<String>,
    /// Whether it is about several records or parts.
    pub is_bracket: bool,
}

#[derive(Properties, PartialEq)]
pub(super) struct CalloutsProps {
    pub callouts: Vec<Callout>,
    /// The picture's width and height.
    pub size: (f64, f64),
    /// A number that changes whenever the picture has been drawn again.
    pub revision: u64,
    /// Called with the time of the callout that the learner selects.
    pub onseek: Option<Callback<Time>>,
}

/// What was found for one callout.
#[derive(Clone, Default, PartialEq)]
struct Found {
    text: String,
    is_due: bool,
    subject: Option<Rect>,
    /// Where its number stands while it is listed.
    spot: Option<Rect>,
    /// The name of the part that it is about.
    name: Option<String>,
    placement: Option<Placement>,
}

/// Must be a child of the picture's element, which must be positioned.
#[component]
pub(super) fn Callouts(props: &CalloutsProps) -> Html {
    let list = use_node_ref();
    let found = use_mut_ref(Vec::<Found>::new);
    let redraw = use_force_update();
    let latest = use_mut_ref(Vec::new);
    latest.borrow_mut().clone_from(&props.callouts);
    let check = {
        let list = list.clone();
        let found = found.clone();
        move |may_retry: bool| {
            let Some(list) = list.cast::<Element>() else { return };
            let new = arrange(&list, &latest.borrow(), &found.borrow(), may_retry);
            if found.replace(new) != *found.borrow() {
                redraw.force_update();
            }
        }
    };

    // Wires are drawn one render after the parts that they join, so the callouts wait for a second render too.
    let changes = use_state(|| 0_u64);
    let counter = changes.clone();
    use_effect_with((props.callouts.clone(), props.size), move |_| counter.set(*counter + 1));
    let now = check.clone();
    use_effect_with(*changes, move |_| now(true));

    let is_waiting = use_memo((), |()| Cell::new(false));
    let has_due = props.callouts.iter().any(|it| it.note.is_due);
    use_effect_with(props.revision, move |_| {
        let later = |ms: u32, may_retry: bool| {
            let check = check.clone();
            Timeout::new(ms, move || check(may_retry))
        };
        let timers = has_due.then(|| SETTLED_MS.map(|ms| later(ms, true)));
        if has_due && !is_waiting.replace(true) {
            later(CHECK_MS, false).forget();
            let is_waiting = Rc::clone(&is_waiting);
            Timeout::new(CHECK_MS, move || is_waiting.set(false)).forget();
        }
        move || drop(timers)
    });

    let found = found.borrow();
    let callout = |it: &Callout| draw(it, &found, props.onseek.as_ref());
    html! { <div class="dr-callouts" ref={list}>{ for props.callouts.iter().map(callout) }</div> }
}

/// Finds a place for each of `callouts`, whose elements are in `list`. One keeps its `earlier` place while that is free,
/// and one that had none is tried again only if its subject has changed, or if it `may_retry`.
fn arrange(list: &Element, callouts: &[Callout], earlier: &[Found], may_retry: bool) -> Vec<Found> {
    let notes = select(list, ".dr-note");
    let Some(picture) = list.parent_element().filter(|_| !notes.is_empty() && notes.len() == callouts.len()) else {
        return Vec::new();
    };
    let ruler = Ruler::new(&picture);
    let mut obstacles = ruler.obstacles(list);

    let mut tasks = Vec::new();
    for (callout, note) in callouts.iter().zip(&notes) {
        let (subject, name) = callout.subjects.iter().find_map(|names| ruler.subject(names)).unzip();
        let Note { text, is_due, .. } = callout.note.clone();
        let subject = subject.map(|it| if callout.is_bracket { grown(it, BRACKET_PX) } else { it });
        let same = earlier.iter().find(|it| it.text == text && it.subject == subject);
        let is_hopeless = same.is_some_and(|it| it.placement.is_none() && it.is_due == is_due && !may_retry);
        let spot = callout.spot.clone().and_then(|name| ruler.subject(&[name])).map(|(it, _)| it).or(subject);
        let placement = same.and_then(|it| it.placement);
        let found = Found { text, is_due, subject, spot, name: name.flatten(), placement };
        tasks.push(Task { callout, note, found, is_hopeless });
    }

    let mut places = place_all(&ruler, &obstacles, &tasks);
    // The list then takes its line.
    let line = ruler.element(list);
    let is_listed = tasks.iter().zip(&places).any(|(task, place)| task.found.is_due && place.is_none());
    if is_listed && places.iter().flatten().any(|it| overlaps(it.frame, line)) {
        obstacles.boxes.push(line);
        places = place_all(&ruler, &obstacles, &tasks);
    }
    tasks.into_iter().zip(places).map(|(task, placement)| Found { placement, ..task.found }).collect()
}

struct Task<'a> {
    callout: &'a Callout,
    note: &'a Element,
    /// The callout's subject, with its earlier place.
    found: Found,
    is_hopeless: bool,
}

/// Places the callouts in their order. If some are left over, it tries the reverse, and then lets each leave the way below
/// the others' subjects open.
fn place_all(ruler: &Ruler<'_>, obstacles: &Obstacles, tasks: &[Task<'_>]) -> Vec<Option<Placement>> {
    let attempt = |is_reversed: bool, is_polite: bool| {
        let mut places: Vec<Option<Placement>> = vec![None; tasks.len()];
        let order = (0..tasks.len()).map(|index| if is_reversed { tasks.len() - 1 - index } else { index });
        for index in order.filter(|index| !tasks[*index].is_hopeless) {
            let Task { callout, note, found, .. } = &tasks[index];
            // A callout on the premise is gone when the others come.
            let is_rival = |other: &Task<'_>| {
                let [a, b] = [&callout.note, &other.callout.note];
                a.number.is_some() == b.number.is_some() || (a.is_due && b.is_due)
            };
            let mut taken = Vec::new();
            for (at, rival) in tasks.iter().enumerate().filter(|(at, other)| *at != index && is_rival(other)) {
                match places[at] {
                    Some(place) => taken.extend(place.boxes()),
                    None => taken.extend(rival.found.subject.filter(|_| is_polite).map(way_below)),
                }
            }

            let Some(site) = found.subject.map(|subject| PlacementContext::new(obstacles, subject, &taken)) else {
                continue;
            };
            let kept = found.placement.filter(|it| site.allows(*it));
            places[index] = kept.or_else(|| site.best(&ruler.sizes(note)?, callout.is_bracket));
        }
        places
    };
    let placed = |places: &[Option<Placement>]| places.iter().flatten().count();

    let mut best = attempt(false, false);
    for (is_reversed, is_polite) in [(true, false), (false, true)] {
        if placed(&best) < tasks.len() && tasks.len() > 1 {
            let other = attempt(is_reversed, is_polite);
            best = if placed(&other) > placed(&best) { other } else { best };
        }
    }
    best
}

fn draw(callout: &Callout, all: &[Found], onseek: Option<&Callback<Time>>) -> Html {
    let Note { number, text, tone, at, is_due, item, .. } = callout.note.clone();
    let found = all.iter().find(|found| found.text == text);
    let placement = found.and_then(|it| it.placement);
    let subject = found.and_then(|it| it.subject);
    let is_listed = found.is_some() && placement.is_none() && is_due;

    // The numbers on one subject stand side by side.
    let spot = found.and_then(|it| it.spot);
    let earlier = all.iter().take_while(|it| it.text != text);
    let before = earlier.filter(|it| it.is_due && it.placement.is_none() && it.spot == spot).count();
    let spot = spot.map(|it| format!("{};--before-it:{before}", it.style()));

    // Away from its subject, a callout names it.
    let name = found.and_then(|it| it.name.as_ref()).filter(|_| is_listed);
    let name = name.filter(|name| !is_named(name, &text));
    let words =
        html! { <span>if let Some(name) = name { <cite>{ format!("{name} · ") }</cite> }{ formatted(&text) }</span> };
    let content = match (number, onseek) {
        (Some(number), Some(onseek)) => {
            html! { <button onclick={onseek.reform(move |_| at)} title="Go to this moment"><b>{ number }</b>{ words }</button> }
        }
        _ => html! { <p>if let Some(number) = number { <b>{ number }</b> }{ words }</p> },
    };

    let is_shown = is_due && found.is_some();
    let class = classes!("dr-callout", tone_class(tone), is_listed.then_some("is-listed"));
    let style =
        placement.map(|it| format!("left:{:.0}px;top:{:.0}px;width:{:.0}px", it.frame.x, it.frame.y, it.frame.w));
    html! {
        <div class={classes!(class, (!is_shown).then_some("is-reserved"))}>
            if is_listed {
                <div class="dr-spot" style={spot} hidden={subject.is_none()} data-for={item} aria-hidden="true">
                    if let Some(number) = number { <b>{ number }</b> }
                </div>
            }
            { placement.zip(subject).and_then(|(placement, subject)| pointer(placement, subject, callout.is_bracket)) }
            <div class={classes!("dr-note", tone_class(tone))} {style} role="note" aria-label={text.replace('`', "")}>{ content }</div>
        </div>
    }
}

/// Whether `text` has a part's `name`, or the end of a name such as "Producer P2".
fn is_named(name: &str, text: &str) -> bool {
    let short = name.rsplit(' ').next().filter(|it| it.starts_with(char::is_uppercase));
    text.to_lowercase().contains(&name.to_lowercase()) || text.split([' ', '\'']).any(|word| Some(word) == short)
}

/// Draws a callout's tip, or its line to a `subject` that it does not touch.
fn pointer(placement: Placement, subject: Rect, is_bracket: bool) -> Option<Html> {
    let [from, to] = placement.line?;
    let length = (to.0 - from.0).hypot(to.1 - from.1);
    let [dx, dy] = [to.0 - from.0, to.1 - from.1].map(|it| it / length);

    let is_near = length <= LONGEST_TIP_PX;
    let line = format!("M{} {}L{} {}", from.0, from.1, to.0, to.1);
    let corner = |side: f64| format!("{} {}", to.0 + dx + side * dy * TIP_PX, to.1 + dy + side * dx * TIP_PX);
    let tip = format!("M{} {}L{}L{}z", from.0, from.1, corner(1.0), corner(-1.0));

    let reach = BRACKET_PX * dy;
    let flat = subject.w - 4.0 * BRACKET_PX;
    let left = subject.x + BRACKET_PX;
    let bracket = format!(
        "M{left} {}q0 {reach} {BRACKET_PX} {reach}h{flat}q{BRACKET_PX} 0 {BRACKET_PX} {}",
        from.1 - reach,
        -reach
    );
    Some(html! {
        <svg class="dr-pointer" aria-hidden="true">
            if is_bracket { <path d={bracket} /> }
            if is_near { <path class="is-tip" d={tip} /> } else { <path d={line} /> }
            if !is_near && !is_bracket { <circle cx={from.0.to_string()} cy={from.1.to_string()} r="3" /> }
        </svg>
    })
}
