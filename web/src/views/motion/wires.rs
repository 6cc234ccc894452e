//! The lasting wires. An election or a rebalance moves one of a wire's ends.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::activity::{Channel, History, Mark, MarkChange, NOBODY};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, ProcessState},
};
use yew::prelude::*;

use super::{places::Places, routes::Route};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WireState {
    Working,
    Slow,
    Cut,
    /// A process at one of its ends is not running.
    Silent,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Wire {
    pub channel: Channel,
    pub partition: Option<TopicPartition>,
    pub from: NodeId,
    pub to: NodeId,
    /// The mark that moves the end `to`, and where that end was until recently.
    mark: Option<Mark>,
    former: Option<NodeId>,
    pub state: WireState,
    /// The names of its ends.
    between: String,
}

#[derive(Properties, PartialEq)]
pub(super) struct WiresProps {
    pub wires: Rc<[Wire]>,
    pub places: Rc<Places>,
    pub slides: Vec<(MarkChange, f64)>,
    pub onpress: Option<Callback<Wire>>,
}

/// Draws the wires. As a component, they are not drawn again while only flights move.
#[component]
pub(super) fn Wires(props: &WiresProps) -> Html {
    let wires = || props.wires.iter();
    html! { <><g>{ for wires().map(|wire| wire.draw(props)) }</g><g>{ for wires().filter_map(|wire| wire.cross(props)) }</g></> }
}

impl Wire {
    pub(crate) fn new(
        view: &ClusterView,
        channel: Channel,
        partition: Option<&TopicPartition>,
        from: NodeId,
        to: NodeId,
    ) -> Self {
        let links = || view.links.iter().filter(|link| [(from, to), (to, from)].contains(&(link.a, link.b)));
        let clients = view.clients.iter().map(|client| client.who()).map(|it| (it.id, it.process));
        let mut ends =
            view.nodes.iter().map(|it| (it.id, it.process)).chain(clients).filter(|(id, _)| [from, to].contains(id));
        let state = match () {
            () if links().any(|link| link.cut) => WireState::Cut,
            () if ends.any(|(_, it)| matches!(it, ProcessState::Down | ProcessState::Paused)) => WireState::Silent,
            () if links().any(|link| link.extra_ms > 0) => WireState::Slow,
            () => WireState::Working,
        };
        Self {
            channel,
            partition: partition.cloned(),
            from,
            to,
            mark: None,
            former: None,
            state,
            between: format!("{} and {}", view.name(from), view.name(to)),
        }
    }

    /// Returns a producer's wire to the broker that it takes for the leader, if it knows `partition`.
    pub(crate) fn of_producer(
        view: &ClusterView,
        history: History<'_>,
        producer: NodeId,
        partition: &TopicPartition,
    ) -> Option<Self> {
        let mark = Mark::Target(producer);
        let target = NodeId(history.value(partition, &mark)? as i32);
        Some(Self::new(view, Channel::Write, Some(partition), producer, target).moved_by(mark, history))
    }

    pub(crate) fn moved_by(self, mark: Mark, history: History<'_>) -> Self {
        let former = self.partition.as_ref().and_then(|partition| history.former(partition, &mark, self.to));
        Self { mark: Some(mark), former, ..self }
    }

    fn between(&self, places: &Places, from: NodeId, to: NodeId) -> Option<Route> {
        let [from, to] = self.channel.ends(self.partition.as_ref(), from, to);
        Route::of(places, self.channel, &from, &to)
    }

    /// Returns the wire's route, one of whose ends may still be gliding there.
    fn route(&self, places: &Places, slides: &[(MarkChange, f64)]) -> Option<Route> {
        let route = self.between(places, self.from, self.to)?;
        let mut own = slides.iter().filter(|(shift, _)| Some(&shift.partition) == self.partition.as_ref());
        let gliding = own.find_map(|(shift, share)| {
            let [old, new] = [shift.from, shift.to].map(|id| NodeId(id as i32));
            let earlier = match &shift.mark {
                // An assigned partition has been without a reader, even if its previous one never revoked it.
                Mark::Reader(_) if Some(&shift.mark) == self.mark.as_ref() && new == self.to && shift.to != NOBODY => {
                    (self.from, NodeId(NOBODY as i32))
                }
                mark if Some(mark) == self.mark.as_ref() && new == self.to => (self.from, old),
                // A consumer follows the leader when it learns of it, and a follower with the crown.
                Mark::Target(consumer) if *consumer == self.to && new == self.from => (old, self.to),
                Mark::Leader if self.channel == Channel::Replicate => (old, self.to),
                _ => return None,
            };
            Some(self.between(places, earlier.0, earlier.1)?.towards(&route, *share))
        });
        Some(gliding.unwrap_or(route))
    }

    fn draw(&self, WiresProps { places, slides, onpress, .. }: &WiresProps) -> Html {
        let Some(route) = self.route(places, slides) else { return html! { <g /> } };
        let is_loose = i64::from(self.to.0) == NOBODY;
        let kind = match self.channel {
            Channel::Write => "is-write",
            Channel::Read if self.former.is_some() => "is-read is-moved",
            Channel::Read => "is-read",
            Channel::Replicate => "is-copy",
            _ => "is-control",
        };
        let state = match self.state {
            _ if is_loose => Some("is-loose"),
            WireState::Working => None,
            WireState::Slow => Some("is-slow"),
            WireState::Cut => Some("is-cut"),
            WireState::Silent => Some("is-silent"),
        };

        let path = AttrValue::from(route.rounded().path());
        let former = self.former.and_then(|to| self.between(places, self.from, to));
        let (x, y) = route.at(1.0);
        let press = onpress.as_ref().filter(|_| !is_loose).map(|onpress| self.target(path.clone(), onpress));
        html! {
            <g class={classes!("mo-wire", kind, state)} data-wire={format!("{}-{}", self.from, self.to)}>
                if let Some(former) = former { <path class="mo-former" d={former.rounded().path()} /> }
                <path class="mo-line" d={path} />
                if is_loose { <circle cx={format!("{x:.0}")} cy={format!("{y:.0}")} r="4" /> }
                else if self.partition.is_some() && self.state != WireState::Cut { <path class="mo-arrow" d={route.arrowhead().path()} /> }
                { press }
            </g>
        }
    }

    /// Draws the mark of a cut. It belongs above all wires, so that pressing it never cuts another one.
    fn cross(&self, WiresProps { places, slides, onpress, .. }: &WiresProps) -> Option<Html> {
        let route = (self.state == WireState::Cut).then(|| self.route(places, slides))??;
        let route = route.rounded();
        let (x, y) = route.at(self.cut_at(&route));
        let path = AttrValue::from(format!("M{x:.0} {y:.0}m-5-5l10 10m0-10l-10 10"));
        Some(
            html! { <g class="mo-cross"><path d={path.clone()} />{ onpress.as_ref().map(|onpress| self.target(path, onpress)) }</g> },
        )
    }

    /// Draws the invisible area along `path` in which the wire can be pressed.
    fn target(&self, path: AttrValue, onpress: &Callback<Self>) -> Html {
        let wire = self.clone();
        let verb = if matches!(self.state, WireState::Cut | WireState::Slow) { "Heal" } else { "Cut" };
        html! {
            <path class="mo-press" d={path} onclick={onpress.reform(move |_| wire.clone())}>
                <title>{ format!("{verb} the link between {}", self.between) }</title>
            </path>
        }
    }

    /// Returns the share of the wire at which a cut is marked: on a stretch that it shares with as few others as possible.
    fn cut_at(&self, route: &Route) -> f64 {
        match self.channel {
            Channel::ToController => 9.0 / route.length(),
            Channel::Replicate | Channel::Read => 1.0 - 20.0 / route.length(),
            _ => 0.5,
        }
    }
}
