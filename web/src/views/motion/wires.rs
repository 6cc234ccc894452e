//! The lasting wires. An election or a rebalance moves one of a wire's ends.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::motion::{Frame, Gauge, NOBODY, Way};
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
    pub way: Way,
    pub from: NodeId,
    pub to: NodeId,
    /// The gauge that moves the end `to`.
    pub gauge: Option<Gauge>,
    pub state: WireState,
    /// The names of its ends.
    between: String,
}

impl Wire {
    pub(crate) fn new(view: &ClusterView, way: Way, from: NodeId, to: NodeId) -> Self {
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
        Self { way, from, to, gauge: None, state, between: format!("{} and {}", view.name(from), view.name(to)) }
    }

    /// Returns a producer's wire to the broker that it takes for the leader, if it knows `partition`.
    pub(crate) fn of_producer(
        view: &ClusterView,
        frame: &Frame<'_>,
        producer: NodeId,
        partition: &TopicPartition,
    ) -> Option<Self> {
        let gauge = Gauge::Target(producer);
        let target = NodeId(frame.read(partition, &gauge)?.to as i32);
        Some(Self::new(view, Way::Write(partition.clone()), producer, target).moved_by(gauge))
    }

    pub(crate) fn moved_by(self, gauge: Gauge) -> Self {
        Self { gauge: Some(gauge), ..self }
    }

    fn route(&self, places: &Places, frame: &Frame<'_>) -> Option<Route> {
        let route = |from: i64, to: i64| Route::of(places, &self.way, NodeId(from as i32), NodeId(to as i32));
        let [from, to] = [self.from, self.to].map(|id| i64::from(id.0));
        let Some(partition) = self.way.partition() else { return route(from, to) };

        let pending = |gauge: &Gauge| frame.read(partition, gauge).filter(|it| it.is_pending);
        // A consumer follows the leader when it learns of it, and a follower with the crown.
        let source = frame.read(partition, &Gauge::Target(self.to)).or_else(|| pending(&Gauge::Leader));
        let (before, after, progress) = match (self.gauge.as_ref().and_then(pending), source.filter(|it| it.is_pending))
        {
            (Some(end), _) => (route(from, end.from), route(from, end.to), end.progress),
            (_, Some(leader)) if leader.to == to => return None,
            (_, Some(leader)) if leader.from == from => (route(leader.from, to), route(leader.to, to), leader.progress),
            _ => return route(from, to),
        };
        match (before, after) {
            (Some(before), Some(after)) => Some(before.towards(&after, progress)),
            (before, after) => after.or(before),
        }
    }

    pub(super) fn draw(&self, places: &Places, frame: &Frame<'_>, onpress: Option<&Callback<Self>>) -> Html {
        let Some(route) = self.route(places, frame) else { return html! { <g /> } };
        let former = self.way.partition().zip(self.gauge.as_ref());
        let former = former.and_then(|(partition, gauge)| frame.former(partition, gauge, self.to.0.into()));
        let is_loose = i64::from(self.to.0) == NOBODY;
        let kind = match self.way {
            Way::Write(_) => "is-write",
            Way::Read(_) if former.is_some() => "is-read is-moved",
            Way::Read(_) => "is-read",
            Way::Replicate(_) => "is-copy",
            _ => "is-control",
        };
        let state = match self.state {
            _ if is_loose => Some("is-loose"),
            WireState::Working => None,
            WireState::Slow => Some("is-slow"),
            WireState::Cut => Some("is-cut"),
            WireState::Silent => Some("is-silent"),
        };

        let path = AttrValue::from(route.path());
        let former = former.and_then(|to| Route::of(places, &self.way, self.from, to));
        let (x, y) = route.at(1.0);
        let press = onpress.filter(|_| !is_loose).map(|onpress| self.target(path.clone(), onpress));
        html! {
            <g class={classes!("mo-wire", kind, state)} data-wire={format!("{}-{}", self.from, self.to)}>
                if let Some(former) = former { <path class="mo-former" d={former.path()} /> }
                <path class="mo-line" d={path} />
                if is_loose { <circle cx={format!("{x:.0}")} cy={format!("{y:.0}")} r="4" /> }
                else if self.way.partition().is_some() && self.state != WireState::Cut { <path class="mo-arrow" d={route.arrowhead().path()} /> }
                { press }
            </g>
        }
    }

    /// Draws the mark of a cut. It belongs above all wires, so that pressing it never cuts another one.
    pub(super) fn cross(&self, places: &Places, frame: &Frame<'_>, onpress: Option<&Callback<Self>>) -> Option<Html> {
        let route = (self.state == WireState::Cut).then(|| self.route(places, frame))??;
        let (x, y) = route.at(self.cut_at(&route));
        let path = AttrValue::from(format!("M{x:.0} {y:.0}m-5-5l10 10m0-10l-10 10"));
        Some(
            html! { <g class="mo-cross"><path d={path.clone()} />{ onpress.map(|onpress| self.target(path, onpress)) }</g> },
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
        match self.way {
            Way::ToController => 9.0 / route.length(),
            Way::Replicate(_) | Way::Read(_) => 1.0 - 20.0 / route.length(),
            _ => 0.5,
        }
    }
}
