//! The cluster in one line above a step's rows, in the order of the Sandbox's map.

use lab_lessons::directed::{Miniature, Overview, marks, picture::Tone, places::CONTROLLER};
use lab_picture::place::Place;
use yew::prelude::*;

use super::{geometry::text_width, tone_class};
use crate::base::icon::Glyph;

/// The widths of a part apart from its name, of a numbered replica, and of the wires and frames between the parts.
const PART_PX: f64 = 36.0;
const REPLICA_PX: f64 = 19.0;
const FRAME_PX: f64 = 90.0;
/// The most replicas that a broker shows with their numbers, and without them.
const MAX_NUMBERED: usize = 4;
const MAX_PIPS: usize = 8;

/// The ways to draw the overview, from the widest to the narrowest.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Detail {
    Full,
    ShortClients,
    ShortNames,
    Least,
}

pub(super) fn draw(overview: &Overview, width: f64) -> Html {
    let fits = |detail: &Detail| {
        let members = overview.groups.iter().flat_map(|(_, members)| members);
        let parts = overview.producers.iter().chain(&overview.nodes).chain(members);
        let parts = parts.map(|it| {
            PART_PX + text_width(&name(it, *detail), 13.0) + REPLICA_PX * it.replicas.len().min(MAX_NUMBERED) as f64
        });
        let groups = overview.groups.iter().map(|(name, _)| text_width(name, 15.0));
        FRAME_PX + parts.chain(groups).sum::<f64>() <= width
    };
    let detail =
        [Detail::Full, Detail::ShortClients, Detail::ShortNames].into_iter().find(fits).unwrap_or(Detail::Least);

    let set = |class: &'static str, title: &str, parts: &[Miniature]| {
        let title = (detail < Detail::Least && !title.is_empty()).then(|| html! { <small>{ title }</small> });
        html! { <div {class}>{ title }{ for parts.iter().map(|part| miniature(part, detail)) }</div> }
    };
    let groups =
        overview.groups.iter().map(|(name, members)| set(if name.is_empty() { "" } else { "is-set" }, name, members));
    let wire = |is_drawn: bool| html! { <i class={classes!((!is_drawn).then_some("is-reserved"))} /> };
    // The hidden list of the cluster's parts has the same for screen readers.
    html! {
        <div class={classes!("dr-overview", (detail == Detail::Least).then_some("is-least"))} data-place={Place::Overview.to_string()} aria-hidden="true">
            { set("", "", &overview.producers) }
            { wire(!overview.producers.is_empty()) }
            { set("is-set", "", &overview.nodes) }
            { wire(!overview.groups.is_empty()) }
            { for groups }
        </div>
    }
}

fn name(part: &Miniature, detail: Detail) -> String {
    match (&part.label, part.kind) {
        (Some(label), _) if detail < Detail::Least => label.clone(),
        (Some(_), _) => String::new(),
        (_, CONTROLLER) => if detail < Detail::ShortNames { "Controller" } else { "" }.into(),
        (_, "broker") if detail < Detail::ShortNames => format!("Broker {}", part.name),
        (_, "producer") if detail == Detail::Full => format!("Producer {}", part.name),
        (_, "consumer") if detail == Detail::Full => format!("Consumer {}", part.name),
        _ => part.name.clone(),
    }
}

fn miniature(part: &Miniature, detail: Detail) -> Html {
    // A consumer that is not running may never have been started.
    let tone = marks::process_state(part.process)
        .map(|(_, tone)| if tone == Tone::Down && part.kind == "consumer" { Tone::Absent } else { tone });
    let class = classes!("dr-mini", part.is_in_focus.then_some("is-focus"), tone.and_then(tone_class));
    let text = name(part, detail);
    let has_glyph = detail < Detail::Least || text.is_empty() || part.kind == "broker" && part.replicas.is_empty();
    let has_numbers = detail < Detail::Least && part.replicas.len() <= MAX_NUMBERED;
    let replicas = part.replicas.iter().filter(|_| part.replicas.len() <= MAX_PIPS);
    let replicas = replicas.map(|(partition, tone)| {
        html! { <i class={tone_class(*tone)} title={partition.to_string()}>{ has_numbers.then_some(partition.partition) }</i> }
    });
    html! {
        <span {class} title={name(part, Detail::Full)} data-place={part.place.to_string()}>
            if has_glyph { <Glyph name={if part.kind == CONTROLLER { "hex" } else { part.kind }} /> }
            { text }
            <span>{ for replicas }</span>
        </span>
    }
}
