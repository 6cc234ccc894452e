//! Tests of what heartbeats cost, and that a group changes only when the log accepts their records.

use std::sync::Arc;

use lab_common::{
    id::{ConnId, NodeId, Uuid},
    work,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        api::ApiKey,
        consumer_group_heartbeat::ConsumerGroupHeartbeatRequest,
        error::ErrorCode,
        metadata_records::{PartitionRecord, TopicRecord},
        share_group_heartbeat::ShareGroupHeartbeatRequest,
        streams_group_heartbeat::{StreamsGroupHeartbeatRequest, Subtopology, Topology},
    },
};
use lab_runtime::{
    machine::{Ctx, Now, Outbox, Time},
    reply::Reply,
    view::{GroupState, GroupType},
};
use lab_storage::disk::MemDisk;

use super::ModernGroup;
use crate::{
    coordinator,
    group::{Caller, Effect, GroupCoordinator},
    metadata::image::MetadataImage,
};

const TYPES: [GroupType; 3] = [GroupType::Consumer, GroupType::Share, GroupType::Streams];

/// A coordinator with one group, and the topics `a` and `b`.
struct World {
    group_type: GroupType,
    coordinator: GroupCoordinator,
    image: MetadataImage,
    now_ms: u64,
    end: i64,
}

/// A member's request. It reports no units, so each heartbeat confirms a revocation.
#[derive(Default)]
struct Client {
    id: String,
    topics: Vec<String>,
    instance_id: Option<String>,
    regex: Option<String>,
    assignor: Option<String>,
}

impl World {
    fn new(group_type: GroupType, partitions: i32) -> Self {
        let mut image = MetadataImage::default();
        for (name, topic_id) in [("a", Uuid([1; 16])), ("b", Uuid([2; 16]))] {
            image.apply(&TopicRecord { name: name.into(), topic_id }.into(), 0).unwrap();
            for partition_id in 0..partitions {
                image.apply(&PartitionRecord { topic_id, partition_id, ..Default::default() }.into(), 0).unwrap();
            }
        }

        let coordinator = GroupCoordinator::new(Arc::new(NodeConfig::default()), Time::ZERO);
        let mut world = Self { group_type, coordinator, image, now_ms: 1, end: 0 };
        world.with(|it, ctx, image| {
            it.runtime.elected(Time::ZERO, 0, 1, 0);
            it.runtime.replay(ctx, image, 0, &[], true);
            it.runtime.update_high_watermark(ctx, image, 0, i64::MAX);
        });
        world
    }

    fn with(&mut self, step: impl FnOnce(&mut GroupCoordinator, &mut Ctx, &MetadataImage)) {
        let now = Now { mono: Time::from_ms(self.now_ms), wall_ms: self.now_ms as i64 };
        let mut ctx = Ctx { now, disk: &mut MemDisk::new(), out: &mut Outbox::new(NodeId(1), 0, false) };
        step(&mut self.coordinator, &mut ctx, &self.image);
    }

    fn group(&self) -> Option<&ModernGroup> {
        self.coordinator.runtime.active(0).unwrap().modern.get("g")
    }

    fn wait(&mut self, ms: u64) {
        self.now_ms += ms;
        self.image.advance(self.now_ms as i64);
        self.with(GroupCoordinator::tick);
    }

    /// Sends a heartbeat with `epoch`, or else with the member's current epoch.
    fn heartbeat(&mut self, client: &Client, epoch: Option<i32>) {
        let member_epoch = epoch.or_else(|| Some(self.group()?.members.get(&client.id)?.current.epoch)).unwrap_or(0);
        let group_id = "g".to_owned();
        let member_id = client.id.clone();
        let subscribed_topic_names = Some(client.topics.clone());
        match self.group_type {
            GroupType::Share => {
                let request = ShareGroupHeartbeatRequest {
                    group_id,
                    member_id,
                    member_epoch,
                    subscribed_topic_names,
                    ..Default::default()
                };
                self.with(|it, ctx, image| {
                    it.share_heartbeat(ctx, image, caller(ApiKey::ShareGroupHeartbeat), &request)
                });
            }
            GroupType::Streams => {
                let subtopology =
                    Subtopology { subtopology_id: "0".into(), source_topics: vec!["a".into()], ..Default::default() };
                let request = StreamsGroupHeartbeatRequest {
                    group_id,
                    member_id,
                    member_epoch,
                    endpoint_information_epoch: -1,
                    instance_id: client.instance_id.clone(),
                    rebalance_timeout_ms: 30_000,
                    topology: (member_epoch == 0).then(|| Topology { epoch: 0, subtopologies: vec![subtopology] }),
                    active_tasks: Some(Vec::new()),
                    standby_tasks: Some(Vec::new()),
                    warmup_tasks: Some(Vec::new()),
                    process_id: Some(client.id.clone()),
                    ..Default::default()
                };
                self.with(|it, ctx, image| {
                    it.streams_heartbeat(ctx, image, caller(ApiKey::StreamsGroupHeartbeat), &request)
                });
            }
            GroupType::Consumer | GroupType::Classic => {
                let request = ConsumerGroupHeartbeatRequest {
                    group_id,
                    member_id,
                    member_epoch,
                    subscribed_topic_names,
                    instance_id: client.instance_id.clone(),
                    rebalance_timeout_ms: 30_000,
                    subscribed_topic_regex: client.regex.clone(),
                    server_assignor: client.assignor.clone(),
                    topic_partitions: Some(Vec::new()),
                    ..Default::default()
                };
                self.with(|it, ctx, image| {
                    it.consumer_heartbeat(ctx, image, caller(ApiKey::ConsumerGroupHeartbeat), &request)
                });
            }
        }
    }

    /// Performs the coordinator's effects. Each write has the given `result`.
    fn drain(&mut self, result: Result<(), ErrorCode>) {
        for effect in self.coordinator.runtime.take_effects() {
            match effect {
                coordinator::Effect::Append(append) => {
                    self.end += append.records.len() as i64;
                    let end = result.map(|()| Some(self.end));
                    self.with(|it, ctx, image| it.runtime.appended(ctx, image, append, end));
                }
                coordinator::Effect::Own(Effect::ShareState(call)) => {
                    let results: Vec<_> =
                        call.operations.iter().map(|(key, _)| (*key, Ok(Default::default()))).collect();
                    self.with(|it, ctx, image| it.state_call_done(ctx, image, "g", call.then, &results));
                }
                coordinator::Effect::Own(_) => {}
            }
            self.drain(result);
        }
    }

    fn round(&mut self, clients: &[Client], epoch: Option<i32>) {
        self.wait(4000);
        self.drain(Ok(()));
        for client in clients {
            self.heartbeat(client, epoch);
            self.drain(Ok(()));
        }
    }
}

fn caller(api_key: ApiKey) -> Caller {
    let reply = Reply {
        listener: None,
        conn: ConnId(1),
        api_key,
        version: 1,
        correlation_id: 0,
        client_id: None,
        principal: String::new(),
        host: None,
        cause: None,
        envelope: None,
    };
    Caller { reply, host: String::new() }
}

/// Returns the work of members that join, receive their units and leave.
fn rebalance_work(group_type: GroupType, members: i32, client: fn(i32) -> Client) -> u64 {
    let mut world = World::new(group_type, members);
    let clients: Vec<Client> = (0..members).map(client).collect();
    let joining = work::measure(|| (0..4).for_each(|_| world.round(&clients, None)));
    let group = world.group().unwrap();
    assert_eq!(group.state(), GroupState::Stable);
    assert!(clients.iter().all(|client| !group.members[&client.id].current.assigned.is_empty()));

    let leaving = work::measure(|| world.round(&clients, Some(-1)));
    assert_eq!(world.group().unwrap().state(), GroupState::Empty);
    joining + leaving
}

#[test]
fn ten_times_the_members_cost_at_most_twelve_times_the_work() {
    fn plain(number: i32) -> Client {
        Client { id: number.to_string(), topics: vec!["a".into()], ..Client::default() }
    }
    let variants: [fn(i32) -> Client; 3] = [
        plain,
        |number| Client { topics: vec!["a".into(), ["a", "b"][number as usize % 2].into()], ..plain(number) },
        |number| Client {
            instance_id: Some(number.to_string()),
            regex: Some("b.*".into()),
            assignor: Some("range".into()),
            ..plain(number)
        },
    ];
    for group_type in TYPES {
        for (variant, client) in variants.into_iter().enumerate() {
            let [small, large] = [20, 200].map(|members| rebalance_work(group_type, members, client));
            assert!(large <= 12 * small, "{group_type:?}, variant {variant}: from {small} to {large}");
        }
    }
}

#[test]
fn members_that_expire_together_cost_linear_work() {
    for group_type in TYPES {
        let [small, large] = [40, 200].map(|members| {
            let mut world = World::new(group_type, 1);
            let client =
                |number: usize| Client { id: number.to_string(), topics: vec!["a".into()], ..Client::default() };
            let clients: Vec<Client> = (0..members).map(client).collect();
            world.round(&clients, None);
            world.round(&clients, None);

            world.wait(44_999);
            world.drain(Ok(()));
            work::measure(|| {
                for remaining in (0..members).rev() {
                    world.wait(1);
                    world.drain(Ok(()));
                    assert_eq!(world.group().unwrap().members.len(), remaining);
                }
            })
        });
        assert!(large <= 6 * small, "{group_type:?}: from {small} to {large}");
    }
}

#[test]
fn a_heartbeat_matches_regular_expressions_only_after_a_change() {
    let [small, large] = [5, 50].map(|count| {
        let mut world = World::new(GroupType::Consumer, 1);
        let create = |world: &mut World, name: String, id: u8| {
            world.image.apply(&TopicRecord { name, topic_id: Uuid([id; 16]) }.into(), 0).unwrap();
        };
        let client =
            |number: u8| Client { id: number.to_string(), regex: Some(format!("new{number}")), ..Client::default() };
        let clients: Vec<Client> = (0..count).map(client).collect();
        for number in 0..count {
            create(&mut world, format!("other{number}"), 10 + number);
        }
        for _ in 0..10 {
            world.round(&clients, None);
        }

        // The first heartbeat is due for a refresh, and the second is not.
        world.now_ms += 11_000;
        let work = [(); 2].map(|()| work::measure(|| world.heartbeat(&clients[0], None)));
        world.drain(Ok(()));

        create(&mut world, "new1".into(), 3);
        world.round(&clients, None);
        assert!(world.group().unwrap().subscribed_topics().contains("new1"));
        work
    });
    assert_eq!(large, small);
}

/// A group's summary also compares its index with its members.
#[test]
fn an_operation_leaves_the_group_unchanged_until_its_records_are_written() {
    let mut rng = fastrand::Rng::with_seed(1);
    for group_type in TYPES {
        let mut world = World::new(group_type, 5);
        for _ in 0..400 {
            let number = rng.u8(..6);
            let client = Client {
                id: number.to_string(),
                topics: ["a", "b"].into_iter().filter(|_| rng.u8(..8) > 0).map(String::from).collect(),
                instance_id: (number < 2).then(|| "static".into()),
                // An invalid expression is rejected after the member's subscription was changed.
                regex: ["", "a", ".*", "("].get(rng.usize(..16)).map(|it| (*it).to_owned()),
                assignor: ["range", "uniform"].get(rng.usize(..8)).map(|it| (*it).to_owned()),
            };

            let before = world.group().map(ModernGroup::summary);
            if rng.u8(..4) == 0 {
                world.wait(rng.u64(..10_000));
            } else {
                world.heartbeat(&client, [0, 0, -1, -2].get(rng.usize(..16)).copied());
            }
            assert_eq!(world.group().map(ModernGroup::summary), before);
            world.drain(if rng.u8(..8) == 0 { Err(ErrorCode::NotEnoughReplicas) } else { Ok(()) });
        }
        assert!(world.group().unwrap().epoch > 20, "{group_type:?}");
    }
}
