//! Expressions, scenarios, links and topologies beyond their limits are rejected with a reason, and a runaway world halts
//! (`docs/reference/limits.md`).

use lab_common::id::NodeId;
use lab_protocol::wire::{
    api::Request,
    find_coordinator::FindCoordinatorRequest,
    frame,
    records::Records,
    streams_group_heartbeat::{StreamsGroupHeartbeatRequest, Subtopology, TaskIds, Topology},
};
use lab_runtime::{
    machine::Time,
    view::{Action, ClusterView},
};
use lab_sim::{
    goal::{Evidence, Expr, Scope, Value},
    sim::{Draft, ExternalResponse, LinkError, Scenario, Session, World, timeline::Timeline},
};

fn eval(text: &str) -> Result<Value, String> {
    let expr = Expr::parse(text, &[]).map_err(|error| error.to_string())?;
    expr.eval(&Scope::new(&Evidence::default())).map_err(|error| error.to_string())
}

#[track_caller]
fn rejected<T>(result: Result<T, String>, reason: &str) {
    let error = result.err().unwrap_or_else(|| panic!("accepted; expected {reason:?}"));
    assert!(error.contains(reason), "{error}");
}

#[test]
fn chains_are_limited_like_nesting() {
    // Use a main thread's stack size: an unoptimized build overflows a test thread's stack.
    std::thread::Builder::new().stack_size(8 << 20).spawn(check_chains).unwrap().join().unwrap();
}

fn check_chains() {
    assert_eq!(eval(&format!("1{}", "+1".repeat(256))), Ok(Value::Int(257)));
    for link in ["+1", "&&true", "[0]", ".leader", ".p(0)", "<1"] {
        rejected(eval(&format!("1{}", link.repeat(257))), "chains more than 256 operations");
    }
    rejected(eval(&(0..30).fold("1".to_owned(), |inner, _| format!("({inner}{})", "+1".repeat(100)))), "chains more");
    rejected(eval(&"1+".repeat(500_000)), "1000000 bytes; write at most 10000");
    assert_eq!(eval(&format!("sum([{}])", "1,".repeat(2000))), Ok(Value::Int(2000)));
    assert_eq!(eval(&format!("{}1{}", "now(".repeat(35), ")".repeat(35))), Ok(Value::Int(1)));
}

#[test]
fn evaluation_is_limited_in_time_and_memory() {
    assert_eq!(eval("sum([sum([a * b for a in range(100)]) for b in range(100)])"), Ok(Value::Int(4950 * 4950)));
    let doubled = |each: &str, seed: &str| (0..35).fold(seed.to_owned(), |list, _| format!("[{each} for x in {list}]"));
    for text in [
        "[[[0 for a in range(1000) if false] for b in range(1000)] for c in range(1000)]",
        "[unique(range(1000)) for a in range(1000)]",
        "join(range(1000), join(range(1000), join(range(1000), \"\")))",
        &doubled("x + x", "[\"ab\"]"),
        &doubled("[x, x]", "[1]"),
    ] {
        rejected(eval(text), "more than 1,000,000 steps");
    }
    assert_eq!(eval("sum([9223372036854775807, 1])"), Ok(Value::Int(i64::MAX)));
    assert_eq!(eval("sort([\"b\", 2, \"a\", 1])").unwrap().to_string(), "1, 2, a, b");
}

#[test]
fn held_conditions_that_differ_only_in_a_property_are_kept_apart() {
    let parse = |text| Expr::parse(text, &[]).unwrap();
    let all = [parse("held(learner.answered(\"q\") == \"a\", 0)"), parse("held(learner.right(\"q\") == \"a\", 0)")];
    let mut evidence = Evidence::default();
    evidence.learner.answers.insert("q".into(), ("a".into(), true));
    all.iter().for_each(|goal| evidence.watch(goal));
    evidence.observe(&ClusterView::default(), []);
    assert_eq!(all.map(|goal| goal.eval(&Scope::new(&evidence)).unwrap().is_true()), [true, false]);
}

#[test]
fn scenario_totals_are_limited() {
    let repeat = |count: usize, line: fn(usize) -> String| (1..=count).map(line).collect::<Vec<_>>().join("\n");
    for (text, reason) in [
        ("num.partitions=101,topic x".to_owned(), "num.partitions=101 is too large; write at most 100"),
        ("broker 1 num.partitions=5000".into(), "at most 100"),
        ("offsets.topic.num.partitions=5000".into(), "at most 100"),
        ("transaction.state.log.num.partitions=5000".into(), "at most 100"),
        (repeat(25, |i| format!("topic t{i} partitions=100")), "line 21: the topics have 2503 partitions in total"),
        ("load orders rate=10000 size=1000000".into(), "line 2: the scenario produces 10000000000 bytes per second"),
        (repeat(11, |i| format!("load t{i} rate=10000 size=1")), "110002 records per second"),
        (repeat(200, |_| "traffic orders keys=1".into()), "at most 200 such statements"),
        (repeat(1000, |_| "quiet".into()), "line 1001: the scenario is too long"),
        ("processing=18446744073709551615".into(), "at most 9223372036854775807"),
        ("P1.transaction=18446744073709551615".into(), "at most 9223372036854775807"),
        ("#".repeat(70_000), "write at most 65536"),
        ("accident \"load 1001 orders 4000000000 1 0\"".into(), "records per second"),
    ] {
        rejected(Scenario::parse(&format!("sandbox\n{text}")), reason);
    }
    for text in ["num.partitions=100,topic x", "load orders rate=10000 size=1000000,quiet"] {
        Scenario::parse(&format!("sandbox,{text}")).unwrap();
    }
}

#[test]
fn scenario_text_may_be_written_like_a_properties_file() {
    let plain = "sandbox,brokers=4,topic a rf=2 unclean.leader.election.enable=true,P1.enable.idempotence=false,\
                 consumer B group.id= subscribe=a enable.auto.commit=false,traffic a keys=\"x #1,y=2\" every=5,\
                 traffic a keys=c#";
    let typed = "\u{feff}sandbox # the base, as it is\r\n\
                 brokers = 4\t# \"four\r\n\
                 topic a rf =2 unclean.leader.election.enable= TRUE\r\n\
                 \r\n\
                 P1.enable.idempotence\t=\tFalse\r\
                 consumer B group.id = subscribe = a enable.auto.commit=FALSE\r\n\
                 traffic a keys = \"x #1,y=2\" every = 5, traffic a keys=c# #\r\n";
    let (plain, typed) = (Scenario::parse(plain).unwrap(), Scenario::parse(typed).unwrap());
    assert_eq!(
        (&plain.traffic[1].keys[..], &plain.traffic[2].keys[..]),
        (&["x #1", "y=2"].map(String::from)[..], &["c#".to_owned()][..])
    );
    assert_eq!(Scenario { name: plain.name.clone(), ..typed.clone() }, plain);
    assert_eq!(Scenario::parse(&typed.name), Ok(typed));
    assert_eq!(Scenario::parse("sandbox\ntopic  a   rf=1").unwrap().name, "sandbox,topic  a   rf=1");
    let draft = Draft::new("sandbox\nproducer P1 acks = 1 enable.idempotence = True");
    assert_eq!(draft.wrong(), Some("P1: Must set acks to all in order to use the idempotent producer"));
}

#[test]
fn traffic_for_an_undeclared_topic_is_a_warning() {
    let warnings = |text| Scenario::parse(text).unwrap().warnings();
    assert_eq!(
        warnings("sandbox,traffic ordres"),
        ["records are sent to topic \"ordres\", which the scenario does not declare; did you mean \"orders\"?"]
    );
    assert!(warnings("sandbox,load later,accident \"create-topic later 1 1\"").is_empty());
}

#[test]
fn links_and_actions_are_limited() {
    let link = |actions: Vec<Action>| {
        let actions = actions.into_iter().map(|action| (Time::ZERO, action)).collect();
        Session::from_link(&Session { actions, ..Session::new("sandbox", 1) }.to_link())
    };
    assert_eq!(link(vec![Action::Heal; 10_000]).map(|session| session.actions.len()), Ok(10_000));
    assert_eq!(link(vec![Action::Heal; 10_001]), Err(LinkError::TooLong));
    assert_eq!(link(vec![Action::Type { line: "x".repeat(2_000_000) }]), Err(LinkError::TooLong));

    let load = |topic: &str, records_per_second, size_bytes| Action::Load {
        producer: None,
        topic: topic.into(),
        records_per_second,
        size_bytes,
        keys: 0,
    };
    rejected(link(vec![load("orders", 1, u32::MAX)]).map_err(|error| error.to_string()), "bytes per second");
    let mut world = World::new(Scenario::parse("sandbox").unwrap(), 1);
    world.act(&load("a", 30, 1_000_000)).unwrap();
    world.act(&load("a", 40, 1_000_000)).unwrap();
    rejected(world.act(&load("b", 20, 1_000_000)), "60000000 bytes per second");
    world.act(&load("a", 0, 0)).unwrap();
    world.act(&load("b", 20, 1_000_000)).unwrap();
}

#[test]
fn a_world_without_progress_halts_and_can_be_rewound() {
    let scenario = "controllers=1,brokers=2,topic t rf=2,replica.fetch.wait.max.ms=0,latency=0,jitter=0";
    let mut timeline = Timeline::new(&Session::new(scenario, 1)).unwrap();
    let halt = timeline.world().halted().expect("a halt").clone();
    assert!(halt.why.contains("simulated time makes no progress"), "{halt}");
    assert_eq!(timeline.now(), halt.at);
    assert_eq!(timeline.act(&Action::Kill { node: NodeId(1) }), Err(halt.to_string()));
    timeline.seek(Time::from_ms(1));
    assert_eq!(timeline.world().halted(), None);
}

#[test]
fn a_flush_of_thousands_of_segments_is_not_taken_for_a_loop() {
    // Each record fills a segment, and the checkpoint after a minute syncs three files for each of its replicas.
    let cluster = "controllers=1,brokers=3,topic t rf=3 internal.segment.bytes=300";
    let load = "producer P1 batch.size=1 linger.ms=0,load t rate=50 size=200 from=0 by=P1";
    for fsync_ms in [0, 2] {
        let mut world = World::new(Scenario::parse(&format!("{cluster},fsync={fsync_ms},{load}")).unwrap(), 1);
        world.run_for(61_000);
        assert_eq!(world.halted(), None, "fsync={fsync_ms}");
    }
}

#[test]
fn a_world_that_queues_too_many_records_halts() {
    // Each producer fills its buffer while it waits for a broker that is down.
    let loads = (1..=50).map(|i| format!(",producer P{i},load t rate=1 size=1000000 from=0 by=P{i}"));
    let scenario = format!("controllers=1,brokers=1,topic t,accident \"kill 1\" at=0{}", loads.collect::<String>());
    let timeline = Timeline::new(&Session { cursor: Time::from_ms(30_000), ..Session::new(&scenario, 1) }).unwrap();
    let halt = timeline.world().halted().expect("a halt");
    assert!(halt.why.contains("more than 512 MiB"), "{halt}");
}

#[test]
fn a_world_with_too_many_replicas_halts() {
    let mut world = World::new(Scenario::parse("controllers=1,brokers=3").unwrap(), 1);
    world.run_for(5000);
    let create =
        Action::CreateTopic { topic: "x".into(), partitions: 7000, replication_factor: 3, configs: Vec::new() };
    world.act(&create).unwrap();
    world.run_for(5000);
    let halt = world.halted().expect("a halt");
    assert!(halt.why.contains("more than 20000 replicas"), "{halt}");
}

fn call<R: Request>(world: &mut World, request: &R) -> R::Response {
    match world.request(NodeId(1), Records::Parts(frame::request_parts(0, 1, "test", request)).bytes(), 5000) {
        ExternalResponse::Frame(bytes) => frame::parse_response::<R>(0, &bytes).unwrap().1,
        other => panic!("{other:?} for {:?}", R::KEY),
    }
}

#[test]
fn a_streams_group_is_limited_in_its_topology_and_its_tasks() {
    let scenario = "controllers=1,brokers=1,offsets.topic.num.partitions=1,topic lines partitions=100 rf=1";
    let mut world = World::new(Scenario::parse(scenario).unwrap(), 1);
    world.run_for(5000);
    call(&mut world, &FindCoordinatorRequest { key: "g".into(), ..Default::default() });
    world.run_for(3000);
    let join = |subtopologies: usize| {
        let reads = |id: usize| Subtopology {
            subtopology_id: id.to_string(),
            source_topics: vec!["lines".into()],
            ..Default::default()
        };
        StreamsGroupHeartbeatRequest {
            group_id: "g".into(),
            member_id: "m".into(),
            rebalance_timeout_ms: 1000,
            process_id: Some("p".into()),
            topology: Some(Topology { epoch: 0, subtopologies: (0..subtopologies).map(reads).collect() }),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            ..Default::default()
        }
    };
    let mut heartbeat =
        |request: StreamsGroupHeartbeatRequest| call(&mut world, &request).error_message.map_or(Ok(()), Err);
    rejected(heartbeat(join(5001)), "more than 10000 subtopologies, topics and copartition groups");
    rejected(heartbeat(join(1001)), "The topology has more than 100000 tasks");
    assert_eq!(heartbeat(join(2)), Ok(()));
    let owned = TaskIds { subtopology_id: "0".into(), partitions: (0..100_001).collect() };
    let request =
        StreamsGroupHeartbeatRequest { member_epoch: 1, topology: None, active_tasks: Some(vec![owned]), ..join(0) };
    rejected(heartbeat(request), "The member reports more than 100000 tasks");
}
