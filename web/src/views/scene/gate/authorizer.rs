//! The gate reduced to the ACL check: a wall with a door for each client and resource, and the rule that opens it.

use lab_drawing::geometry::{Path, Rect, rect};
use lab_picture::{activity::Content, rows::Tone};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::{EventKind, SecurityEvent},
    view::{AclView, ClientView, ProcessState, SecurityView},
};
use yew::prelude::*;

use super::client::Outcome;
use crate::{
    base::icon::Glyph,
    state::model::security,
    views::{
        scene::{
            canvas::{Canvas, Line},
            context::SceneContext,
            widgets,
        },
        widgets::record::Shape,
    },
};

/// A producer takes the middle lane. A consumer on each side has one lane to the topic, and an outer one to its group.
const LANES: usize = 5;
const MAX_RULES: usize = 3;

/// A client's way to one resource.
struct ResourceAccess<'a> {
    client: &'a ClientView,
    /// The resource's type, which is `topic` or `group`, and its name.
    resource: [&'a str; 2],
    lane: Rect,
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas, security: &SecurityView) -> f64 {
    let (client_width, left, top) = cx.pick((190.0, cx.width * 0.4, 36.0), (82.0, 108.0, 26.0));
    let lanes = rect(client_width, top, cx.width - client_width - cx.pick(170.0, 72.0), cx.pick(280.0, 260.0));
    let lane = |index| lanes.row(index, LANES, 0.0);
    let broker = rect(left, 0.0, cx.width - left, lanes.bottom() + 6.0);
    let wall = left + cx.pick(70.0, 18.0);
    canvas.area(["authorizer", "Broker's ACL check"], broker, Html::default());
    canvas.custom(html! { <i key="wall" class="sc-placed gt-wall" style={rect(wall - 7.0, top, 14.0, lanes.h + 16.0).style()} /> });

    let name = &cx.subject.partition;
    let (first, end) = cx.extent(name, 0);
    let records = widgets::records(cx, name, first.max(end - 2)..end, cx.pick(Shape::Row, Shape::Letter));
    let log = resource_card(cx, Rect { h: 3.0 * lane(1).h, ..lane(1) });
    canvas.part(["topic", &format!("Topic {}", name.topic)], ["log", "gt-resource"], log, records);

    let is_producer = |client: &&ClientView| matches!(client, ClientView::Producer(_));
    let producer = cx.view.clients.iter().find(is_producer).map(|client| (client, [2, 2]));
    let consumers = cx.view.clients.iter().filter(|it| matches!(it, ClientView::Consumer(_))).zip([[1, 0], [3, 4]]);
    let mut used = Vec::new();
    for (client, [inner, outer]) in producer.into_iter().chain(consumers) {
        let y = lane(inner.min(outer)).y + 2.0;
        participant(cx, canvas, client, rect(0.0, y, client_width, lane(inner.max(outer)).bottom() - y - 2.0));

        let mut resource_accesses =
            vec![ResourceAccess { client, resource: ["topic", &name.topic], lane: lane(inner) }];
        if let ClientView::Consumer(consumer) = client
            && let Some(group) = &consumer.group_id
        {
            resource_accesses.push(ResourceAccess { client, resource: ["group", group], lane: lane(outer) });
        }
        for resource_access in resource_accesses.iter().filter(|_| client.who().process != ProcessState::Down) {
            used.extend(resource_access.draw(cx, canvas, security, wall));
        }
    }

    let rule = |acl: &AclView| html! { <li class={used.contains(&acl).then_some("is-used")}>{ security::acl_cells(acl).join(" ") }</li> };
    let more = security.acls.len().saturating_sub(MAX_RULES);
    let title = if more > 0 { format!("ACLs ({more} more)") } else { "ACLs".into() };
    let rules = html! { if security.acls.is_empty() { <small>{ "None" }</small> } else { <ul>{ for security.acls.iter().take(MAX_RULES).map(rule) }</ul> } };
    let panel = rect(cx.pick(left, 0.0), broker.bottom() + 8.0, cx.pick(broker.w, cx.width), cx.pick(86.0, 76.0));
    canvas.part(["acls", &title], ["shield", "gt-rules"], panel, rules);
    panel.bottom()
}

fn resource_card(cx: &SceneContext<'_>, lanes: Rect) -> Rect {
    rect(lanes.right(), lanes.y + 3.0, cx.width - lanes.right() - cx.pick(8.0, 3.0), lanes.h - 6.0)
}

fn participant<'a>(cx: &SceneContext<'a>, canvas: &mut Canvas, client: &'a ClientView, area: Rect) {
    let who = client.who();
    let access = security::access(client);
    let (glyph, received) = match client {
        ClientView::Consumer(consumer) => ("consumer", cx.received(consumer, |_| true, 1)),
        _ => ("producer", Vec::new()),
    };
    let is_running = who.process != ProcessState::Down;
    let content = html! {
        <>
            if !is_running { <small>{ "Not started" }</small> }
            else if access.is_denied { <small class="sc-warning">{ "Denied" }</small> }
            else if !cx.is_narrow() { <small>{ security::principal(access) }</small> }
            { widgets::received(cx, &received, cx.pick(Shape::Row, Shape::Letter)) }
        </>
    };
    let class = if is_running { "gt-party" } else { "gt-party is-absent" };
    canvas.part([&format!("client:{}", who.name), &widgets::title_of(cx, who.name)], [glyph, class], area, content);
}

impl ResourceAccess<'_> {
    /// Draws the door in the wall at `x`, with its wire. Returns the rule that has decided it, if there is one.
    fn draw<'s>(
        &self,
        cx: &SceneContext<'_>,
        canvas: &mut Canvas,
        security: &'s SecurityView,
        x: f64,
    ) -> Option<&'s AclView> {
        let [kind, name] = self.resource;
        let who = self.client.who();
        let outcome = self.outcome(cx);
        if kind == "group" {
            let part = format!("group:{}", who.name);
            let card = resource_card(cx, self.lane);
            canvas.part([&part, &format!("Group {name}")], ["group", "gt-resource"], card, Html::default());
        }

        let y = self.lane.center().1;
        let wire = |to: f64| Path::through(&[(self.lane.x, y), (to, y)]);
        let [short, whole] = [x - 16.0, self.lane.right()].map(wire);
        let client = format!("client:{}", who.id);
        let is_passing = canvas.carry([&client, kind], &whole);
        canvas.carry([&client, &format!("check:{kind}")], &short);
        match outcome {
            Outcome::Passed if matches!(self.client, ClientView::Consumer(_)) && kind == "topic" => {
                canvas.wire(&whole.reversed(), Line::Flowing)
            }
            _ if is_passing || outcome == Outcome::Passed => canvas.wire(&whole, Line::Flowing),
            _ => canvas.wire(&short, Line::Idle),
        }

        let rule = security.acls.iter().find(|acl| match outcome {
            Outcome::Passed => acl.allow && self.matches(acl),
            Outcome::Failed => !acl.allow && self.matches(acl),
            _ => false,
        });
        let (class, glyph) = outcome.look();
        let content = html! {
            <div {class}>
                <i class="gt-light"><Glyph name={glyph} {class} /></i>
                if let Some([permission, principal, operation, resource]) = rule.map(security::acl_cells) {
                    <b>{ format!("{permission} {principal}") }</b><b>{ format!("{operation} {resource}") }</b>
                } else if outcome == Outcome::Failed { <b>{ "No matching ACL" }</b> }
            </div>
        };
        let place = rect(x - 14.0, y - 21.0, (self.lane.right() - x + 12.0).min(220.0), 42.0);
        canvas.mark(&format!("{kind}-check:{}", who.name), place, "gt-door", content);
        rule
    }

    /// Returns the broker's latest decision. It logs only denials, so the client's progress shows that it was allowed.
    fn outcome(&self, cx: &SceneContext<'_>) -> Outcome {
        let who = self.client.who();
        let is_topic = self.resource[0] == "topic";
        let mut responses = cx.flights.iter().map(|flight| &flight.transfer).filter(|it| it.receiver == who.id);
        if is_topic && responses.any(|it| matches!(it.content, Content::Message { tone: Tone::Good, .. })) {
            return Outcome::Passed;
        }

        let resource = self.resource.join(":");
        let decision = cx.events.iter().rev().find_map(|event| match &event.kind {
            EventKind::Security(it) if let SecurityEvent::Denied { client, resource: denied, .. } = &**it => {
                (client == who.name && denied.eq_ignore_ascii_case(&resource)).then_some(Outcome::Failed)
            }
            _ if event.node != who.id => None,
            EventKind::Started => Some(Outcome::Unreached),
            EventKind::LeaderLearned { partition, .. }
            | EventKind::BatchAcked { partition, .. }
            | EventKind::RecordsRead { partition, .. } => {
                (is_topic && partition.topic == self.resource[1]).then_some(Outcome::Passed)
            }
            EventKind::Sent(frame) if !is_topic && frame.api_key == ApiKey::JoinGroup.code() => Some(Outcome::Passed),
            EventKind::PartitionsAssigned { .. } if !is_topic => Some(Outcome::Passed),
            _ => None,
        });
        decision.unwrap_or(Outcome::Unreached)
    }

    /// Whether `acl` names this client, its operation and the resource (`StandardAuthorizerData.findResult`).
    fn matches(&self, acl: &AclView) -> bool {
        let [kind, name] = self.resource;
        let operation = if matches!(self.client, ClientView::Producer(_)) { "WRITE" } else { "READ" };
        let has_name = if acl.prefixed { name.starts_with(&acl.name) } else { [name, "*"].contains(&&*acl.name) };
        has_name
            && acl.resource_type.eq_ignore_ascii_case(kind)
            && [operation, "ALL"].contains(&&*acl.operation)
            && [security::principal(security::access(self.client)), "User:*"].contains(&&*acl.principal)
    }
}
