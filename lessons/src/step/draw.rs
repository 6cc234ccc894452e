//! Fills the rows of a plan from the cluster's view and events.

mod declared;
mod group;
mod lane;
mod log;
mod nodes;
mod system;
mod tiers;
mod traffic;

use lab_common::{
    id::{NodeId, TopicPartition},
    text::capitalize,
};
use lab_runtime::{
    trace::EventKind,
    view::{ClusterView, ProcessState, ReplicaView},
};
use lab_sim::goal::{Expr, ObservedEvent, Value};

pub(super) use self::declared::series;
use super::{
    Captions, Plan, StepSpec,
    picture::{Body, Jump, Note, Participant, Picture, RecordStatusKind, Row, Tone},
    plan::{PlannedRow, Source},
};
use crate::{
    format::{fill::Variables, model::Lesson},
    run::progress::Progress,
};

/// What every row is drawn from.
struct Context<'a> {
    lesson: &'a Lesson,
    plan: &'a Plan,
    spec: &'a StepSpec,
    captions: Captions<'a>,
    progress: &'a Progress,
    view: &'a ClusterView,
    variables: Variables,
    has_started: bool,
}

pub(super) fn picture(lesson: &Lesson, plan: &Plan, progress: &Progress, has_started: bool) -> Picture {
    let cx = Context {
        lesson,
        plan,
        spec: plan.opening.spec(lesson),
        captions: Captions::of(lesson, plan.opening.step),
        progress,
        view: progress.evidence.view(),
        variables: progress.variables(lesson),
        has_started,
    };
    let mut rows: Vec<Row> = (0..plan.rows.len()).map(|index| cx.row(index)).collect();
    for index in 1..rows.len() {
        let jump = jump(&rows[index - 1].body, &rows[index].body);
        if let Body::Lane(lane) = &mut rows[index - 1].body {
            lane.jump = jump;
        }
    }
    Picture { rows }
}

/// Returns the way from a crash in the lane `above` to the first record of the lane `below`.
fn jump(above: &Body, below: &Body) -> Option<Jump> {
    let (Body::Lane(above), Body::Lane(below)) = (above, below) else { return None };
    let crash = above.statuses.iter().find(|status| status.kind == RecordStatusKind::Crash)?;
    let resumed = below.statuses.iter().find(|status| status.kind != RecordStatusKind::Unknown)?;
    Some(Jump { from: crash.offset, to: resumed.offset })
}

impl Context<'_> {
    fn row(&self, index: usize) -> Row {
        let PlannedRow { id, source, columns, notes } = &self.plan.rows[index];
        let is_due = |note: &Note| match note.number {
            Some(_) => self.has_started && note.at <= self.view.at,
            None => !self.has_started,
        };
        let notes: Vec<Note> = notes.iter().map(|note| Note { is_due: is_due(note), ..note.clone() }).collect();
        let (mut participant, body) = match (source, columns) {
            (Source::Log | Source::Replica(_), Some((partition, axis))) => self.log(index, partition, *axis, &notes),
            (Source::Lane { reader, run }, Some((partition, axis))) => self.lane(reader, *run, partition, *axis),
            (Source::Tally { group }, Some((partition, axis))) => self.tally(group, partition, *axis),
            (Source::Group { group, topic, partitions, has_lag }, _) => self.group(group, topic, *partitions, *has_lag),
            (Source::Shares { group }, Some((partition, axis))) => self.shares(group, partition, *axis),
            (Source::Placement { topic }, _) => (Participant::default(), self.placement(topic)),
            (Source::Nodes(selection), _) => (Participant::default(), self.nodes(selection)),
            (Source::Metadata { controller, first }, _) => self.metadata(*controller, *first),
            (Source::Files(node), _) => self.files(*node),
            (Source::Scene(scene), _) => (Participant::default(), Body::Scene(*scene)),
            (Source::System(chosen), _) => (Participant::default(), self.system(chosen)),
            (Source::Tiers(outline), _) => (Participant::default(), self.tiers(outline)),
            (Source::Declared(at), _) => self.declared(*at),
            (_, None) => unreachable!("a row about records is planned with its columns"),
        };
        self.rename(&mut participant, id);
        Row { id: id.clone(), participant, axis: columns.as_ref().map(|(_, axis)| *axis), body, notes }
    }

    /// Applies the line `- name: ID | Name | State` to `participant`. An empty field keeps what was computed, and so does the
    /// state of a participant that is down.
    fn rename(&self, participant: &mut Participant, id: &str) {
        let fields = self.captions.named("name", id, &self.plan.opening.variables).unwrap_or_default();
        let field =
            |at: usize| fields.get(at).map(|it| self.variables.fill_known_sentences(it)).filter(|it| !it.is_empty());
        if let Some(name) = field(0) {
            participant.name = name;
        }
        if let Some(state) = field(1).filter(|_| participant.tone != Tone::Down) {
            participant.state = state;
        }
    }

    /// Returns the participant that `part` names, such as `consumer:A`, with the state of its process.
    fn participant(&self, part: &str) -> Participant {
        let (kind, name) = part.split_once(':').unwrap_or((part, ""));
        let id = name.parse().ok().map(NodeId);
        let process = match kind {
            "broker" | "controller" => id.and_then(|id| self.view.node(id)).map(|node| node.process),
            "producer" => self.view.producers().find(|it| it.name == name).map(|it| it.process),
            "consumer" => self.view.consumers().find(|it| it.name == name).map(|it| it.process),
            _ => None,
        };
        let (state, tone) = match process {
            Some(ProcessState::Down) if kind != "consumer" => ("Down", Tone::Down),
            Some(ProcessState::Down) => self.stop_of(name),
            None if kind == "consumer" => self.stop_of(name),
            Some(ProcessState::Paused) => ("Frozen", Tone::Bad),
            Some(ProcessState::Stopping) => ("Stopping", Tone::Plain),
            Some(ProcessState::Alive) | None => ("", Tone::Plain),
        };
        let is_application = self.view.applications().any(|it| it.consumer.name == name);
        let kind = if is_application { "application" } else { kind };
        let name = self.lesson.labels.get(name).cloned().unwrap_or_else(|| capitalize(format!("{kind} {name}").trim()));
        Participant { part: part.into(), name, state: state.into(), tone }
    }

    /// Returns the state of a consumer that is not running.
    fn stop_of(&self, reader: &str) -> (&'static str, Tone) {
        match self.events().rfind(|it| it.stops_client(reader)) {
            Some(stop) if stop.kind == EventKind::StopAsked => ("Stopped", Tone::Absent),
            Some(_) => ("Crashed", Tone::Down),
            None => ("Not running", Tone::Absent),
        }
    }

    /// Returns the events since the lesson began.
    fn events(&self) -> impl DoubleEndedIterator<Item = &ObservedEvent> + Clone {
        ObservedEvent::since(&self.progress.evidence, 0)
    }

    fn value(&self, expr: &Expr) -> Value {
        expr.eval(&self.variables.scope(&self.progress.evidence)).unwrap_or_default()
    }

    /// Returns the text of the line `- LABEL:`, or `default`.
    fn word(&self, label: &str, default: &str) -> String {
        self.captions.line(label).unwrap_or(default).to_owned()
    }
}

/// Returns the leader's log of `partition` or, without a leader, the longest one.
pub(super) fn leader_log<'a>(view: &'a ClusterView, partition: &TopicPartition) -> Option<&'a ReplicaView> {
    let headline = view.headline().into_iter().find(|it| it.partition.name == *partition);
    let leader = headline.and_then(|it| view.replica(NodeId(it.partition.leader), partition));
    leader.or_else(|| view.furthest_replica(partition))
}
