//! The grader's own requests to the cluster, and its node and link faults.

use std::collections::BTreeMap;

use lab_common::{id::NodeId, random, sorted::SortedMap};
use lab_protocol::wire::{
    api::Request,
    consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, LEAVE_EPOCH},
    create_partitions::{CreatePartitionsRequest, CreatePartitionsTopic},
    create_topics::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest},
    error::ErrorCode,
    find_coordinator::{FindCoordinatorRequest, GROUP, TRANSACTION},
    frame::{parse_response, request_parts},
    init_producer_id::{InitProducerIdRequest, InitProducerIdResponse},
    leave_group::{LeaveGroupRequest, MemberIdentity},
    metadata::{MetadataRequest, MetadataResponse},
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
    records::Records,
};
use lab_runtime::view::Action;

use super::{call::Member, state::Partition, tasks::Lab};
use crate::{
    Output,
    report::{Event, EventKind, Lane},
};

/// How long the grader retries a request, which covers a failover on a busy machine.
const RETRY_MS: u64 = 30_000;
const RESPONSE_MS: u64 = 5000;

/// Fails with the name of a Kafka error.
pub(super) fn check(error_code: i16) -> Result<(), String> {
    let error = ErrorCode::from_code(error_code);
    if error.is_ok() { Ok(()) } else { Err(error.name().into()) }
}

impl Lab {
    pub(super) async fn call<R: Request>(
        &self,
        broker: NodeId,
        version: i16,
        request: &R,
    ) -> Result<R::Response, String> {
        let conn = {
            let mut state = self.state();
            let idle = state.relay.idle.iter().position(|(it, _)| *it == broker);
            let conn = match idle {
                Some(idle) => state.relay.idle.remove(idle).1,
                None => state.relay.new_own_conn(),
            };
            let frame = Records::Parts(request_parts(version, 0, "grader", request)).bytes();
            state.outputs.push(Output::Forward { conn, broker, frame });
            conn
        };
        let response = self
            .wait_for(RESPONSE_MS, |state| state.relay.own.get_mut(&conn).map_or(Some(None), |it| it.take().map(Some)));
        let Some(frame) = response.await.flatten() else {
            self.state().close(conn);
            return Err(format!("broker {broker} did not respond to {}", R::KEY.name()));
        };
        if self.state().relay.own.contains_key(&conn) {
            self.state().relay.idle.push((broker, conn));
        }
        parse_response::<R>(version, &frame).map(|(_, response)| response).map_err(|error| error.to_string())
    }

    /// Sends a request to the first broker that responds.
    async fn call_any<R: Request>(&self, version: i16, request: &R) -> Result<R::Response, String> {
        let brokers = self.state().cluster.broker_ids();
        let mut result = Err(String::new());
        for broker in brokers {
            result = self.call(broker, version, request).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }

    /// Repeats `attempt` until it succeeds. `what` completes "the grader could not".
    pub(super) async fn retry<T>(
        &self,
        what: &str,
        mut attempt: impl AsyncFnMut() -> Result<T, String>,
    ) -> Result<T, String> {
        let end = self.now() + RETRY_MS;
        loop {
            match attempt().await {
                Err(_) if self.now() < end => self.sleep(50).await,
                result => return result.map_err(|error| format!("the grader could not {what}: {error}")),
            }
        }
    }

    /// Returns the metadata of all topics.
    pub(super) async fn metadata(&self) -> Result<MetadataResponse, String> {
        let metadata = self.call_any(12, &MetadataRequest { topics: None, ..Default::default() }).await?;
        self.state().observed.learn_topics(&metadata);
        Ok(metadata)
    }

    /// Returns the leader of every partition of `topics`. A topic that does not exist has none.
    pub(super) async fn leaders(&self, topics: &[String]) -> Result<SortedMap<Partition, NodeId>, String> {
        let mut leaders = SortedMap::new();
        for topic in self.metadata().await?.topics {
            let Some(name) = topic.name.filter(|name| topics.contains(name)) else { continue };
            for partition in topic.partitions {
                check(partition.error_code)?;
                leaders.insert((name.clone(), partition.partition_index), NodeId(partition.leader_id));
            }
        }
        Ok(leaders)
    }

    /// Waits until every broker is registered, and the coordinators' topics exist.
    pub(super) async fn prepare(&self) -> Result<(), String> {
        let cluster = self.state().cluster.clone();
        let is_complete = |it: MetadataResponse| (it.brokers.len() == usize::from(cluster.brokers)).then_some(());
        self.retry("reach the brokers", async || is_complete(self.metadata().await?).ok_or("one is missing".into()))
            .await?;
        for key_type in [GROUP, TRANSACTION] {
            self.retry("find a coordinator", async || self.coordinator(key_type, "grader").await).await?;
        }
        Ok(())
    }

    /// Creates a topic, and waits until every broker knows its leaders.
    pub(super) async fn create_topic(
        &self,
        name: &str,
        partitions: i32,
        configs: &BTreeMap<String, String>,
    ) -> Result<(), String> {
        let cluster = self.state().cluster.clone();
        let configs =
            configs.iter().map(|(name, value)| CreatableTopicConfig { name: name.clone(), value: Some(value.clone()) });
        let mut topic = CreatableTopic {
            name: name.into(),
            num_partitions: partitions,
            replication_factor: cluster.replication_factor as i16,
            configs: configs.collect(),
            assignments: Vec::new(),
        };
        // In a challenge, one broker leads every partition, so a fault hits all records, however they are batched.
        if self.state().traffic.is_none() {
            let mut broker_ids: Vec<i32> = cluster.broker_ids().map(|id| id.0).collect();
            random::shuffle(&mut self.state().rng, &mut broker_ids);
            let assign =
                |partition_index| CreatableReplicaAssignment { partition_index, broker_ids: broker_ids.clone() };
            topic.assignments = (0..partitions).map(assign).collect();
            topic.num_partitions = -1;
            topic.replication_factor = -1;
        }
        let request = CreateTopicsRequest { topics: vec![topic], ..Default::default() };
        let create = async || {
            let error_code = self.call_any(7, &request).await?.topics.first().map_or(-1, |it| it.error_code);
            if error_code != ErrorCode::TopicAlreadyExists.code() {
                check(error_code)?;
            }
            self.check_known(name, 1).await
        };
        self.retry(&format!("create topic {name}"), create).await
    }

    /// Fails unless every broker knows at least `partitions` partitions of a topic, and their leaders.
    async fn check_known(&self, name: &str, partitions: i32) -> Result<(), String> {
        let brokers = self.state().cluster.broker_ids();
        for broker in brokers {
            let topics = self.call(broker, 12, &MetadataRequest { topics: None, ..Default::default() }).await?.topics;
            let found = topics.iter().find(|topic| topic.name.as_deref() == Some(name));
            let found = found.filter(|it| it.partitions.len() >= partitions as usize).ok_or("it is not known yet")?;
            found.partitions.iter().try_for_each(|partition| check(partition.error_code))?;
        }
        Ok(())
    }

    /// Adds `more` partitions to a topic, and returns their new number.
    pub(super) async fn add_partitions(&self, name: &str, more: i32) -> Result<i32, String> {
        let what = format!("add partitions to {name}");
        let before = self.retry(&what, async || self.leaders(&[name.into()]).await).await?.len();
        let count = before as i32 + more;
        let topics = vec![CreatePartitionsTopic { name: name.into(), count, assignments: None }];
        let request = CreatePartitionsRequest { topics, timeout_ms: 4000, validate_only: false };
        let add = async || {
            let error_code = self.call_any(3, &request).await?.results.first().map_or(-1, |it| it.error_code);
            // An earlier attempt has then succeeded.
            if error_code != ErrorCode::InvalidPartitions.code() {
                check(error_code)?;
            }
            self.check_known(name, count).await
        };
        self.retry(&what, add).await.map(|()| count)
    }

    /// Commits offset 0 of each partition of the input, as if `group` had been reading the topic since its creation.
    pub(crate) async fn commit_beginning(&self, group: &str) -> Result<(), String> {
        let input = self.state().challenge.input.clone();
        let start = |partition_index| OffsetCommitRequestPartition { partition_index, ..Default::default() };
        let partitions = (0..input.partitions).map(start).collect();
        let topics = vec![OffsetCommitRequestTopic { name: input.topic, partitions, ..Default::default() }];
        let request = OffsetCommitRequest { group_id: group.into(), topics, ..Default::default() };
        let commit = async || {
            let response = self.call(self.coordinator(GROUP, group).await?, 8, &request).await?;
            response.topics.iter().flat_map(|it| &it.partitions).try_for_each(|it| check(it.error_code))
        };
        self.retry("commit the group's offsets", commit).await
    }

    pub(super) async fn coordinator(&self, key_type: i8, key: &str) -> Result<NodeId, String> {
        let found = self.call_any(4, &FindCoordinatorRequest::for_key(4, key_type, key)).await?.into_coordinator();
        check(found.error_code).map(|()| NodeId(found.node_id))
    }

    /// Initializes a transactional ID, which fences its previous producer and aborts that one's open transaction.
    pub(crate) async fn init_transactions(&self, id: &str) -> Result<InitProducerIdResponse, String> {
        let request = InitProducerIdRequest {
            transactional_id: Some(id.into()),
            transaction_timeout_ms: 60_000,
            ..Default::default()
        };
        let attempt = async || {
            let response = self.call(self.coordinator(TRANSACTION, id).await?, 4, &request).await?;
            check(response.error_code).map(|()| response)
        };
        self.retry("initialize a transactional ID", attempt).await
    }

    /// Does now what Kafka's timeouts would do later to a run that has ended: `session.timeout.ms` and
    /// `transaction.timeout.ms` take 45 s and 60 s by default.
    pub(super) async fn expire(&self, run: usize) {
        self.expire_transactions(run).await;
        self.expire_session(run).await;
    }

    pub(crate) async fn expire_session(&self, run: usize) {
        let members = std::mem::take(&mut self.state().programs.runs[run].members);
        let mut was_member = false;
        for member in members {
            was_member |= self.retry("remove a member", async || self.remove(&member).await).await == Ok(true);
        }
        if was_member {
            let mut state = self.state();
            let text = format!("The grader expired the group session of {} early.", state.instance(run).to_lowercase());
            let to = Some(state.lane(run));
            let cause = state.programs.runs[run].ended;
            let event =
                state.log(Event { to, cause, ..Event::new(EventKind::Left, Lane::Kafka, "Session expired", text) });
            state.note(event, "Its partitions would otherwise be idle for session.timeout.ms.");
        }
    }

    /// Removes a member from its group, and returns whether it was still there.
    async fn remove(&self, member: &Member) -> Result<bool, String> {
        let Member { group: group_id, id: member_id, instance_id, is_classic, .. } = member.clone();
        let coordinator = self.coordinator(GROUP, &group_id).await?;
        let error_code = if is_classic {
            let members = vec![MemberIdentity { member_id, group_instance_id: instance_id, reason: None }];
            let response =
                self.call(coordinator, 4, &LeaveGroupRequest { group_id, members, ..Default::default() }).await?;
            response.members.first().map_or(response.error_code, |member| member.error_code)
        } else {
            let member_epoch = LEAVE_EPOCH;
            let request =
                ConsumerGroupHeartbeatRequest { group_id, member_id, member_epoch, instance_id, ..Default::default() };
            self.call(coordinator, 1, &request).await?.error_code
        };
        if ErrorCode::from_code(error_code).is_retriable() {
            check(error_code)?;
        }
        Ok(error_code == 0)
    }

    pub(crate) async fn expire_transactions(&self, run: usize) {
        let transactions = self.state().observed.transactions.clone();
        for (id, _) in transactions.iter().filter(|(_, it)| it.run == run && it.open_since.is_some()) {
            if self.init_transactions(id).await.is_ok() {
                self.state().abort_transaction(id, "The grader ended transaction.timeout.ms early");
            }
        }
    }

    pub(super) async fn act(&self, action: Action) -> Result<(), String> {
        self.state().outputs.push(Output::Act(action));
        self.wait(|state| state.acted.pop_front()).await
    }
}
