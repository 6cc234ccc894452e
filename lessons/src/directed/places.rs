//! Finds the place at which a step's picture draws a node, a client or another part.

use lab_common::id::NodeId;
use lab_picture::place::{Place, Spot};
use lab_runtime::view::ClusterView;

use super::picture::{Body, Party, Picture, Row, Tone};

/// The part that stands for whichever controller is active.
pub const CONTROLLER: &str = "controller";

/// Returns the node or client that a lesson declares with `part`, such as `broker:1` or `consumer:A`.
pub fn process(view: &ClusterView, part: &str) -> Option<NodeId> {
    match part.split_once(':').unwrap_or((part, "")) {
        (CONTROLLER, "") => view.active_controller().map(|node| node.id),
        (CONTROLLER | "broker", id) => id.parse().ok().map(NodeId),
        ("producer" | "consumer" | "application", name) => {
            view.clients.iter().map(|client| client.who()).find(|client| client.name == name).map(|client| client.id)
        }
        _ => None,
    }
}

/// Returns the parties that `row` draws, each with its place.
pub fn parties(row: &Row) -> Vec<(&Party, Place)> {
    let mut parties = vec![(&row.party, Spot::Whole)];
    match &row.body {
        Body::Messages(messages) => parties = vec![(&row.party, Spot::Left), (&messages.other, Spot::Right)],
        Body::Cards(cards) => parties.extend(cards.iter().map(|card| (&card.party, Spot::Item(card.name.clone())))),
        Body::Group(group) => {
            let members = group.queues.iter().map(|queue| &queue.reader).chain(&group.others);
            parties.extend(members.map(|member| (member, Spot::Item(member.part.clone()))));
        }
        _ => {}
    }
    parties.into_iter().map(|(party, spot)| (party, row.place(spot))).collect()
}

pub(super) fn of_part(picture: &Picture, part: &str) -> Option<Place> {
    picture.rows.iter().flat_map(parties).find(|(party, _)| party.part == part).map(|(_, place)| place)
}

/// Returns the first place in the rows of the node or client `id`. Of a consumer's runs, the present one counts.
pub(super) fn in_rows(picture: &Picture, view: &ClusterView, id: NodeId) -> Option<Place> {
    let own = picture.rows.iter().flat_map(parties).filter(|(party, _)| process(view, &party.part) == Some(id));
    own.min_by_key(|(party, _)| matches!(party.tone, Tone::Down | Tone::Absent)).map(|(_, place)| place)
}

/// Returns the place of the node or client `id`: in the rows, or else in the overview.
pub(super) fn of(picture: &Picture, view: &ClusterView, id: NodeId) -> Place {
    let is_controller = view.node(id).is_some_and(|node| node.broker.is_none());
    in_rows(picture, view, id).unwrap_or(if is_controller { Place::Quorum } else { Place::Node(id) })
}
