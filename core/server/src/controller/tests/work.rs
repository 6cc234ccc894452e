//! Tests that an input costs the controller and its quorum the same beside few and many topics, ACLs and observers.

use lab_common::{
    id::{NodeId, Uuid},
    work::measure,
};
use lab_protocol::{
    acl::{AclBinding, AclFilter},
    wire::{
        create_acls::CreateAclsRequest,
        delete_acls::DeleteAclsRequest,
        delete_topics::DeleteTopicsRequest,
        describe_acls::DescribeAclsRequest,
        fetch::{FetchPartition, FetchRequest, FetchTopic},
        incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
    },
};
use lab_runtime::machine::Input;

use super::{
    Bench, heartbeat,
    machine::{create, secured},
};

fn with_broker() -> Bench {
    let mut bench = Bench::new(secured("User:test"));
    bench.join(&[1]);
    bench
}

#[test]
fn a_change_to_a_topic_visits_no_other() {
    let [small, large] = [5, 50].map(|topics| {
        let mut bench = with_broker();
        for topic in 0..topics {
            bench.call(&create(&format!("other{topic}")));
        }

        let epoch = bench.controller.image().broker(NodeId(1)).unwrap().epoch;
        let config =
            AlterableConfig { name: "min.insync.replicas".into(), config_operation: 0, value: Some("2".into()) };
        let resource = AlterConfigsResource { resource_type: 2, resource_name: "t".into(), configs: vec![config] };
        let alter = IncrementalAlterConfigsRequest { resources: vec![resource], validate_only: false };
        let delete = DeleteTopicsRequest { topic_names: vec!["t".into()], timeout_ms: 1000, ..Default::default() };
        [
            measure(|| assert_eq!(bench.call(&create("t")).topics[0].error_code, 0)),
            measure(|| assert_eq!(bench.call(&alter).responses[0].error_code, 0)),
            measure(|| assert_eq!(bench.call_version(5, &delete).responses[0].error_code, 0)),
            measure(|| assert!(!bench.call(&heartbeat(1, epoch, epoch)).is_fenced)),
            measure(|| bench.wait_ms(2000)),
        ]
    });
    assert_eq!(large, small);
}

#[test]
fn a_request_about_the_acls_of_one_resource_visits_no_other() {
    let acl = |topic: i32| format!("allow User:a read topic:t{topic}").parse::<AclBinding>().unwrap().to_creation();
    let [small, large] = [5, 50].map(|acls| {
        let mut bench = with_broker();
        bench.call(&CreateAclsRequest { creations: (1..acls).map(acl).collect() });

        let filter = AclFilter { name: Some("t0".into()), ..AclFilter::default() };
        let delete = DeleteAclsRequest { filters: vec![filter.clone().into()] };
        [
            measure(|| drop(bench.call(&CreateAclsRequest { creations: vec![acl(0)] }))),
            measure(|| assert_eq!(bench.call(&DescribeAclsRequest::from(filter)).resources.len(), 1)),
            measure(|| assert_eq!(bench.call(&delete).filter_results[0].matching_acls.len(), 1)),
        ]
    });
    assert_eq!(large, small);
}

/// Returns an observer's fetch at the end of the metadata log.
fn fetch_at_end(bench: &Bench, replica_id: i32) -> FetchRequest {
    let partition = FetchPartition {
        current_leader_epoch: bench.controller.committed_epoch,
        last_fetched_epoch: bench.controller.committed_epoch,
        fetch_offset: bench.controller.raft.log_end_offset(),
        ..Default::default()
    };
    let topic = FetchTopic { topic_id: Uuid::METADATA_TOPIC, partitions: vec![partition], ..Default::default() };
    FetchRequest { replica_id, topics: vec![topic], max_bytes: 1, ..Default::default() }
}

#[test]
fn an_input_visits_no_delayed_fetch_that_it_does_not_complete() {
    let park = |bench: &mut Bench, replica_id, max_wait_ms| {
        let conn = bench.connect();
        bench.send(conn, 13, &FetchRequest { max_wait_ms, ..fetch_at_end(bench, replica_id) });
        conn
    };
    let [small, large] = [5, 50].map(|observers| {
        let mut bench = with_broker();
        let conns: Vec<_> = (0..observers).map(|id| park(&mut bench, id, 60_000)).collect();
        assert!(bench.sent.is_empty());

        let timing_out = measure(|| {
            park(&mut bench, 1, 1);
            bench.wait_ms(1);
        });
        let closing = measure(|| bench.handle(Input::Closed { conn: conns[0] }));
        assert!(bench.sent.pop_front().is_some() && bench.sent.is_empty());
        [timing_out, closing]
    });
    assert_eq!(large, small);
}

#[test]
fn the_fetch_of_an_observer_visits_no_other() {
    let fetch = |bench: &mut Bench, replica_id| {
        let response = bench.call_version(13, &fetch_at_end(bench, replica_id));
        assert_eq!(response.responses[0].partitions[0].error_code, 0);
    };
    let [small, large] = [5, 50].map(|observers| {
        let mut bench = with_broker();
        (0..observers).for_each(|id| fetch(&mut bench, id));
        measure(|| fetch(&mut bench, 1))
    });
    assert_eq!(large, small);
}
