//! The actors of a system, with their states and their state stores.

use lab_common::{id::NodeId, order::Order};
use lab_diagnosis::status::application;
use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::{ApplicationPhase, ApplicationView, ClientView, ProcessState, SourceKind, StoreView},
};

use super::{Actor, Source, Table, TableRow, work};
use crate::{
    marks,
    rows::{Participant, Tone},
};

impl<'a> Source<'a> {
    /// Returns the clients to draw. Unless a lesson orders them, those that start the flow come first.
    pub(super) fn clients(&self) -> Vec<&'a ClientView> {
        let all = &self.view.clients;
        let named = |name: &String| all.iter().find(|client| client.who().name == name);
        let mut clients: Vec<&ClientView> = self.chosen.iter().filter_map(named).collect();
        if clients.is_empty() {
            clients = all.iter().collect();
            clients.order_by_key(|client| match client {
                ClientView::Producer(_) => 0,
                ClientView::Application(it) => match it.topology.as_ref().map(|it| it.source) {
                    Some(SourceKind::Requests) => 0,
                    Some(SourceKind::Table) => 1,
                    _ => 2,
                },
                ClientView::Consumer(_) => 3,
            });
        }
        clients
    }

    pub(super) fn actors(&self) -> Vec<Actor> {
        let mut teams: Vec<Vec<&ClientView>> = Vec::new();
        for client in self.clients() {
            // A real cluster's client can be a producer and a consumer under one name.
            let is_same =
                |it: &ClientView| it.who().name == client.who().name || self.title(it).0 == self.title(client).0;
            match teams.iter_mut().find(|team| is_same(team[0])) {
                Some(team) => team.push(client),
                None => teams.push(vec![client]),
            }
        }
        teams.iter().map(|team| self.actor(team)).collect()
    }

    /// Returns the name of a client's actor. A label such as `Payment: Refund handler` also names the client within it.
    fn title(&self, client: &ClientView) -> (String, Option<&'a str>) {
        let name = client.who().name;
        match self.labels.get(name) {
            Some(label) => label.split_once(": ").map_or((label.clone(), None), |(it, own)| (it.into(), Some(own))),
            None => (format!("{} {name}", kind(client)), None),
        }
    }

    fn actor(&self, team: &[&ClientView]) -> Actor {
        let name = team[0].who().name.to_owned();
        let started = || team.iter().copied().filter(|client| self.has_run(client));
        let states = started().map(|client| match (self.state(client), self.title(client).1) {
            (("", tone), _) => (String::new(), tone),
            ((state, _), Some(own)) => (format!("{own}: {}", state.to_lowercase()), Tone::Bad),
            ((state, tone), None) => (state.to_owned(), tone),
        });
        let (state, tone) =
            states.min_by_key(|(state, _)| state.is_empty()).unwrap_or(("Not started".into(), Tone::Absent));
        let part = format!("{}:{name}", kind(team[0]).to_lowercase());

        let works = started().filter_map(|client| Some((client.who().id, self.work(client)?)));
        let work = works.max_by_key(|(id, work)| (!work.is_done, self.events.iter().rposition(|it| it.node == *id)));
        let applications =
            || self.view.applications().filter(|it| team.iter().any(|own| own.who().id == it.consumer.id));
        Actor {
            participant: Participant { part, name: self.title(team[0]).0, state, tone },
            clients: team.iter().map(|client| (client.who().id, client.who().name.to_owned())).collect(),
            work: work.map(|(_, work)| work),
            stages: applications().flat_map(|it| work::stages(it, self.labels)).collect(),
            tables: applications().flat_map(|it| self.stores(it)).collect(),
            name,
        }
    }

    pub(super) fn has_run(&self, client: &ClientView) -> bool {
        client.who().process != ProcessState::Down
            || self.ending(client.who().id).is_some()
            || match client {
                ClientView::Producer(it) => it.acked > 0,
                ClientView::Consumer(it) => !it.positions.is_empty(),
                ClientView::Application(it) => application::has_run(it),
            }
    }

    /// Returns the event with which a client's process ended last.
    fn ending(&self, client: NodeId) -> Option<&EventKind> {
        let mut own = self.events.iter().filter(|event| event.node == client).map(|event| &event.kind);
        own.rfind(|kind| matches!(kind, EventKind::Killed | EventKind::Stopped))
    }

    fn state(&self, client: &ClientView) -> (&'static str, Tone) {
        let who = client.who();
        let application = if let ClientView::Application(it) = client { Some(it) } else { None };
        let topology = application.and_then(|it| it.topology.as_ref());
        match (who.process, self.ending(who.id)) {
            _ if topology.is_some_and(|it| it.error.is_some()) => ("Failed", Tone::Down),
            (ProcessState::Down, Some(EventKind::Killed)) => ("Crashed", Tone::Down),
            (ProcessState::Down, Some(_)) => ("Stopped", Tone::Absent),
            (process, _) if let Some(state) = marks::process_state(process) => state,
            _ if application.is_some_and(|it| application::state(it).1) => ("Blocked", Tone::Bad),
            _ if application.is_some_and(|it| it.phase == ApplicationPhase::Restoring) => ("Restoring", Tone::Plain),
            (_, Some(EventKind::Killed)) if topology.is_some_and(|it| it.record.is_none()) => {
                ("Restarted", Tone::Plain)
            }
            _ if topology.is_some_and(|it| it.source == SourceKind::Table && it.position.is_none()) => {
                ("No task", Tone::Plain)
            }
            _ => ("", Tone::Plain),
        }
    }

    /// Returns the number of changelog records that a client has restored since the latest crash.
    fn restored(&self, client: NodeId) -> Option<u64> {
        let failure = self.events.iter().rposition(|event| event.kind == EventKind::Killed)?;
        let own = self.events[failure..].iter().filter(|event| event.node == client);
        let counts = own.filter_map(|event| match event.kind {
            EventKind::Pipeline(PipelineEvent::Restored { records, .. }) => Some(records),
            _ => None,
        });
        counts.reduce(u64::saturating_add)
    }

    /// Returns an application's state store, and its standby replicas of other instances' stores (KIP-1071).
    fn stores(&self, application: &ApplicationView) -> Vec<Table> {
        let Some(topology) = application.topology.as_deref() else { return Vec::new() };
        let latest = self.aggregated_key(application);
        let table = |kind: &str, title: &str, mut stores: Vec<&StoreView>| {
            // The view keeps a stopped client's last state, but the lab's stores are in memory.
            stores.retain(|_| application.consumer.process != ProcessState::Down);
            let rows = stores.iter().flat_map(|store| &store.entries).map(|(key, value)| TableRow {
                key: key.clone(),
                value: value.clone(),
                is_duplicate: false,
                is_latest: latest.as_ref() == Some(key),
            });
            let name = format!("{kind}:{}", application.consumer.name);
            let participant = Participant { part: name.clone(), name: title.into(), ..Participant::default() };
            Table { name, participant, rows: rows.collect(), size: stores.iter().map(|store| store.size).sum() }
        };

        let mut tables = Vec::new();
        if topology.join.is_some() || work::processors(topology).any(|it| work::AGGREGATIONS.contains(&it)) {
            let mut store = table("store", "State store", topology.stores.iter().collect());
            let has_standby = application.streams.iter().flat_map(|it| &it.tasks).any(|task| task.is_standby);
            if let Some(records) = self.restored(application.consumer.id).filter(|_| store.size > 0 && !has_standby) {
                store.participant.state = format!("{records} restored");
            }
            tables.push(store);
        }
        let tasks = application.streams.iter().flat_map(|it| &it.tasks);
        let replicas: Vec<&StoreView> = tasks.filter_map(|task| task.replica.as_ref()).collect();
        if !replicas.is_empty() && application.consumer.process != ProcessState::Down {
            tables.push(table("standby", "Standby", replicas));
        }
        tables
    }
}

fn kind(client: &ClientView) -> &'static str {
    match client {
        ClientView::Producer(_) => "Producer",
        ClientView::Consumer(_) => "Consumer",
        ClientView::Application(_) => "Application",
    }
}
