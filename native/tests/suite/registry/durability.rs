//! An acknowledged ID is never lost or given to another schema.

use std::{collections::BTreeMap, thread};

use kafka_lab::{
    client::admin::Client,
    testing::{Action, NodeId, RequestFault, TestCluster},
};
use serde_json::{Value, json};

use super::{Registry, append, cluster, cluster_with, lab::until, record};

/// The requests of a write, in order.
const STEPS: [&str; 4] = ["InitProducerId", "AddPartitionsToTxn", "Produce", "EndTxn"];

/// The acknowledged registrations, each of a record with the name of its subject.
#[derive(Default)]
struct Ledger(BTreeMap<i64, String>);

impl Ledger {
    fn add(&mut self, (id, name): (i64, String)) {
        assert_eq!(self.0.insert(id, name), None, "ID {id} was acknowledged twice");
    }

    fn check(&self, registry: &Registry) {
        for (id, name) in &self.0 {
            assert_eq!(registry.schema(*id), record(name, ""));
            assert_eq!(registry.get(&format!("/subjects/{name}/versions")), json!([1]));
        }
    }
}

fn register(registry: &Registry, name: &str) -> (i64, String) {
    (registry.register(name, record(name, "")), name.into())
}

fn once(api: &str) -> RequestFault {
    let client_id = Some("kafka-lab-schema-registry".into());
    RequestFault { api: api.into(), client_id, count: Some(1), ..Default::default() }
}

fn wait_for_faults(cluster: &TestCluster) {
    until("the faults to fire", || cluster.faults().unwrap().iter().all(|fault| fault.fired > 0).then_some(()));
}

#[test]
fn two_instances_agree_under_concurrent_registrations() {
    let cluster = cluster();
    let instances = [Registry::start(&cluster), Registry::start(&cluster)];
    let work = |worker: usize| {
        let (own, other) = (&instances[worker % 2], &instances[1 - worker % 2]);
        // These schemas are incompatible with each other, so only one may become the subject's first version.
        let field = format!(r#"{{"name":"field{worker}","type":"int"}}"#);
        let has_won = own.call("POST /subjects/contested/versions", record("Contested", &field)).map_err(|it| it.0);
        let shared = own.register(&format!("shared{worker}"), record("Shared", ""));
        let registered = (0..4).map(|index| register(own, &format!("s{worker}_{index}")));
        let is_visible =
            |(id, name): &(i64, String)| assert_eq!(other.get(&format!("/subjects/{name}/versions/1"))["id"], *id);
        (has_won.map(drop), shared, registered.inspect(is_visible).collect::<Vec<_>>())
    };
    let results: Vec<_> = thread::scope(|scope| {
        let workers: Vec<_> = (0..8).map(|worker| scope.spawn(move || work(worker))).collect();
        workers.into_iter().map(|worker| worker.join().unwrap()).collect()
    });
    let count = |outcome| results.iter().filter(|result| result.0 == outcome).count();
    assert_eq!((count(Ok(())), count(Err(40901))), (1, 7));
    assert!(results.iter().all(|result| result.1 == results[0].1));
    let mut ledger = Ledger::default();
    results.into_iter().flat_map(|result| result.2).for_each(|registration| ledger.add(registration));
    ledger.check(&Registry::start(&cluster));
}

#[test]
fn a_write_with_a_lost_response_takes_effect_once() {
    let cluster = cluster();
    let (registry, mut ledger) = (Registry::start(&cluster), Ledger::default());
    for step in STEPS {
        let lost = RequestFault { drop_response: true, ..once(step) };
        let rejected = RequestFault { error: Some("REQUEST_TIMED_OUT".into()), ..once(step) };
        for (index, fault) in [lost, rejected].into_iter().enumerate() {
            cluster.add_fault(fault.clone()).unwrap();
            ledger.add(register(&registry, &format!("{step}{index}")));
            // A deletion that was repeated would report that the subject is already deleted.
            registry.register("deleted", record("Deleted", ""));
            cluster.add_fault(fault).unwrap();
            assert_eq!(registry.delete("/subjects/deleted").as_array().unwrap().len(), 1);
            wait_for_faults(&cluster);
        }
    }
    ledger.check(&Registry::start(&cluster));
}

#[test]
fn an_instance_that_is_paused_or_killed_during_a_write_is_fenced() {
    let cluster = cluster();
    let (other, mut ledger) = (Registry::start(&cluster), Ledger::default());
    for (step, signal) in STEPS.into_iter().map(|step| (step, "STOP")).chain([("EndTxn", "KILL")]) {
        let (victim, name) = (Registry::start(&cluster), format!("{step}{signal}"));
        cluster.add_fault(RequestFault { delay_ms: Some(700), ..once(step) }).unwrap();
        thread::scope(|scope| {
            let pending = scope.spawn(|| victim.call(&format!("POST /subjects/{name}/versions"), record(&name, "")));
            wait_for_faults(&cluster);
            victim.signal(signal);
            ledger.add(register(&other, &format!("during{name}")));
            victim.signal("CONT");
            match pending.join().unwrap() {
                Ok(response) => ledger.add((response["id"].as_i64().unwrap(), name.clone())),
                Err(error) => assert_eq!(signal, "KILL", "{error:?}"),
            }
        });
    }
    ledger.check(&Registry::start(&cluster));
}

#[test]
fn a_record_that_another_program_appends_during_a_write_keeps_its_id() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    cluster.add_fault(RequestFault { delay_ms: Some(1000), ..once("AddPartitionsToTxn") }).unwrap();
    thread::scope(|scope| {
        let pending = scope.spawn(|| register(&registry, "ours"));
        wait_for_faults(&cluster);
        let key = r#"{"keytype":"SCHEMA","subject":"theirs","version":1,"magic":1}"#;
        append(&cluster, &[(key, r#"{"subject":"theirs","version":1,"id":1,"schema":"\"int\"","deleted":false}"#)]);
        assert_eq!(pending.join().unwrap().0, 2);
    });
    assert_eq!(registry.schema(1), json!({ "schema": "\"int\"" }));
}

fn leader(cluster: &TestCluster) -> i32 {
    let mut client = Client::connect(cluster.bootstrap_servers()).unwrap();
    client.metadata(Some(&["_schemas".into()])).unwrap().topics[0].partitions[0].leader_id
}

fn three_brokers() -> TestCluster {
    cluster_with(3, &[("broker.session.timeout.ms", "3000"), ("broker.heartbeat.interval.ms", "300")])
}

#[test]
fn a_write_survives_the_death_of_the_leader() {
    let mut cluster = three_brokers();
    let (registry, mut ledger) = (Registry::start(&cluster), Ledger::default());
    ledger.add(register(&registry, "before"));
    cluster.add_fault(RequestFault { delay_ms: Some(500), ..once("EndTxn") }).unwrap();
    thread::scope(|scope| {
        let pending = scope.spawn(|| register(&registry, "during"));
        wait_for_faults(&cluster);
        cluster.kill_broker(leader(&cluster)).unwrap();
        ledger.add(pending.join().unwrap());
    });
    ledger.add(register(&registry, "after"));
    ledger.check(&Registry::start(&cluster));

    for broker in 1..=3 {
        cluster.kill_broker(broker).unwrap();
    }
    assert_eq!(registry.schema(1), record("before", ""));
    registry.fails(503, "GET /healthz", Value::Null);
}

#[test]
fn a_read_does_not_trust_a_leader_that_has_been_replaced() {
    if super::skip::unless_full_run() {
        return;
    }
    let cluster = three_brokers();
    let (writer, reader) = (Registry::start(&cluster), Registry::start(&cluster));
    register(&writer, "before");
    assert_eq!(reader.get("/subjects"), json!(["before"]));
    let isolated = leader(&cluster);
    for other in [1, 2, 3, 101].into_iter().filter(|other| *other != isolated) {
        cluster.act(Action::Cut { a: NodeId(isolated), b: NodeId(other), one_way: false }).unwrap();
    }
    // The first attempts may wait for the isolated broker for longer than a request may take.
    until("a write", || writer.call("POST /subjects/after/versions", record("after", "")).ok());
    assert_eq!(reader.get("/subjects"), json!(["after", "before"]));
}
