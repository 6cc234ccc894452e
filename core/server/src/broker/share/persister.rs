//! Performs operations on the stored state of share-partitions, at whichever broker coordinates each, and serves such
//! requests from other brokers (KIP-932; `PersisterStateManager`, `ShareCoordinatorService`).

use lab_common::{
    id::{ConnId, EventId, NodeId},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    authorize::Resource,
    config::NodeConfig,
    wire::{
        api::ApiKey, delete_share_group_state::DeleteShareGroupStateRequest, error::ErrorCode,
        initialize_share_group_state::InitializeShareGroupStateRequest,
        read_share_group_state::ReadShareGroupStateRequest,
        read_share_group_state_summary::ReadShareGroupStateSummaryRequest,
        write_share_group_state::WriteShareGroupStateRequest,
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    reply::Reply,
};

use crate::{
    broker::{Broker, api::Api, broker_channel::BrokerChannel},
    group::{self, modern::share_offsets::StateThen},
    share::{
        SHARE_STATE_TOPIC, ShareError, ShareKey,
        coordinator::{Shard, Ticket},
        messages::{Operations, Results, StateApi},
        state::{StateOperation, StateResult},
    },
};

/// How long operations are retried. This outlasts the failover after a broker session has expired.
const RETRY_FOR_MS: u64 = 15_000;
const RETRY_BACKOFF_MS: u64 = 200;

/// Runs `$body` with `$request` as the request type of the share state API `$api`.
macro_rules! with_state_api {
    ($api:expr, $request:ident => $body:expr) => {
        match $api {
            ApiKey::InitializeShareGroupState => {
                type $request = InitializeShareGroupStateRequest;
                $body
            }
            ApiKey::ReadShareGroupState => {
                type $request = ReadShareGroupStateRequest;
                $body
            }
            ApiKey::WriteShareGroupState => {
                type $request = WriteShareGroupStateRequest;
                $body
            }
            ApiKey::DeleteShareGroupState => {
                type $request = DeleteShareGroupStateRequest;
                $body
            }
            _ => {
                type $request = ReadShareGroupStateSummaryRequest;
                $body
            }
        }
    };
}

/// The caller that receives a persister job's result.
#[derive(Clone, Debug)]
pub(in crate::broker) enum Purpose {
    /// Another broker. Its operations run only on this broker's coordinator, and are not retried.
    Request(Reply),
    /// A share-partition that this broker leads, for a read or a write.
    Leader,
    Group(StateThen),
    /// The group at `index` of the DescribeShareGroupOffsets request on `conn`.
    Describe {
        conn: ConnId,
        index: usize,
    },
}

#[derive(Clone, Debug)]
pub(in crate::broker) struct Persister {
    pub(super) channel: BrokerChannel<Ticket>,
    jobs: SortedMap<u64, Job>,
    last_job: u64,
    /// The operations to start or retry, and when.
    due: SortedSet<(Time, Ticket)>,
    finished: Vec<u64>,
}

/// Operations for one group, whose results are delivered together.
#[derive(Clone, Debug)]
struct Job {
    purpose: Purpose,
    group: String,
    operations: Operations,
    results: SortedMap<usize, StateResult>,
    retry_until: Time,
    cause: Option<EventId>,
}

impl Persister {
    pub(super) fn new(config: &NodeConfig) -> Self {
        let channel = BrokerChannel::new(config, "share-state");
        Self { channel, jobs: SortedMap::new(), last_job: 0, due: SortedSet::new(), finished: Vec::new() }
    }

    /// Starts a job, and returns its ID.
    pub(crate) fn submit(&mut self, ctx: &Ctx, purpose: Purpose, group: String, operations: Operations) -> u64 {
        self.last_job += 1;
        let job = self.last_job;
        let now = ctx.now.mono;
        self.due.extend((0..operations.len()).map(|index| (now, Ticket { job, index })));
        if operations.is_empty() {
            self.finished.push(job);
        }
        let retry_until = if matches!(purpose, Purpose::Request(_)) { now } else { now.plus_ms(RETRY_FOR_MS) };
        self.jobs.insert(
            job,
            Job { purpose, group, operations, results: SortedMap::new(), retry_until, cause: ctx.out.cause() },
        );
        job
    }

    /// Records the result of an attempt, or schedules another.
    pub(super) fn complete(&mut self, ctx: &Ctx, ticket: Ticket, result: StateResult) {
        let job = self.jobs.get_mut(&ticket.job).expect("a job lasts until all its operations are complete");
        // The coordinator's metadata may not have a new partition yet.
        let is_retriable = result.as_ref().is_err_and(|error| {
            use ErrorCode::{
                CoordinatorLoadInProgress, CoordinatorNotAvailable, NotCoordinator, UnknownTopicOrPartition,
            };
            let is_describe = matches!(job.purpose, Purpose::Describe { .. });
            matches!(error.code, CoordinatorNotAvailable | CoordinatorLoadInProgress | NotCoordinator)
                || (error.code == UnknownTopicOrPartition && !is_describe)
        });
        if is_retriable && ctx.now.mono < job.retry_until {
            self.due.insert((ctx.now.mono.plus_ms(RETRY_BACKOFF_MS), ticket));
            return;
        }
        job.results.insert(ticket.index, result);
        if job.results.len() == job.operations.len() {
            job.cause = ctx.out.cause().or(job.cause);
            self.finished.push(ticket.job);
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.jobs.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        let finished = (!self.finished.is_empty()).then_some(Time::default());
        [self.due.first().map(|&(at, _)| at), self.channel.deadline(), finished].into_iter().flatten().min()
    }

    /// Sends each idle broker one request, with the queued operations that match the first in group and API.
    fn transmit(&mut self, ctx: &mut Ctx, image: &crate::metadata::image::MetadataImage) {
        let jobs = &self.jobs;
        self.channel.drive_with(ctx, image, |network, ctx, node, queued| {
            let first = &jobs[&queued[0].job];
            let api = api_of(jobs, queued[0]);
            let mut keys = SortedSet::new();
            let (tickets, rest): (Vec<Ticket>, _) = queued.into_iter().partition(|&ticket| {
                let job = &jobs[&ticket.job];
                job.group == first.group && api_of(jobs, ticket) == api && keys.insert(job.operations[ticket.index].0)
            });
            let operations = tickets.iter().map(|ticket| jobs[&ticket.job].operations[ticket.index].clone()).collect();
            let version = api.versions().map_or(0, |versions| *versions.end());
            ctx.out.because(first.cause);
            with_state_api!(api, R => network.send(ctx, node, version, &R::of(&first.group, operations), tickets));
            rest
        });
    }

    /// Handles the responses and failures of sent requests. Returns whether there were any.
    fn receive(&mut self, ctx: &Ctx) -> bool {
        let responses = self.channel.take_responses();
        for response in &responses {
            let results =
                with_state_api!(api_of(&self.jobs, response.items[0]), R => response.read::<R>().map(R::results));
            let mut results: SortedMap<_, _> = results.unwrap_or_default().into_iter().collect();
            for &ticket in &response.items {
                let result = results.remove(&self.jobs[&ticket.job].operations[ticket.index].0);
                self.complete(ctx, ticket, result.unwrap_or_else(|| Err(ErrorCode::CoordinatorNotAvailable.into())));
            }
        }
        !responses.is_empty()
    }
}

fn api_of(jobs: &SortedMap<u64, Job>, ticket: Ticket) -> ApiKey {
    match jobs[&ticket.job].operations[ticket.index].1 {
        StateOperation::Initialize { .. } => ApiKey::InitializeShareGroupState,
        StateOperation::Read { .. } => ApiKey::ReadShareGroupState,
        StateOperation::Write { .. } => ApiKey::WriteShareGroupState,
        StateOperation::Delete => ApiKey::DeleteShareGroupState,
        StateOperation::Summary => ApiKey::ReadShareGroupStateSummary,
    }
}

impl Broker {
    /// Starts the operations that are due, and delivers the results of finished jobs. Returns whether it did anything.
    pub(super) fn drive_persister(&mut self, ctx: &mut Ctx) -> bool {
        let mut has_progressed = false;
        while let Some(&(_, ticket)) = self.shares.persister.due.first().filter(|(at, _)| *at <= ctx.now.mono) {
            self.shares.persister.due.pop_first();
            if let Err(error) = self.start_operation(ctx, ticket) {
                self.shares.persister.complete(ctx, ticket, Err(ShareError::from(error).with_default_message()));
            }
            has_progressed = true;
        }
        self.shares.persister.transmit(ctx, &self.image);
        has_progressed |= self.shares.persister.receive(ctx);
        for id in std::mem::take(&mut self.shares.persister.finished) {
            let Job { purpose, group, operations, results, cause, .. } =
                self.shares.persister.jobs.remove(&id).expect("a job finishes once");
            let results: Results = operations.into_iter().map(|(key, _)| key).zip(results.into_values()).collect();
            ctx.out.because(cause);
            match purpose {
                Purpose::Request(reply) => {
                    with_state_api!(reply.api_key, R => self.conns.respond::<R>(ctx, &Reply { cause, ..reply }, &R::response(results)));
                }
                Purpose::Leader => results
                    .into_iter()
                    .for_each(|(key, result)| self.share_state_returned(ctx, &group, key, id, result)),
                Purpose::Group(then) => {
                    self.groups.state_call_done(ctx, &self.image, &group, then, &results);
                    self.drive_coordinator::<group::Shard>(ctx);
                }
                Purpose::Describe { conn, index } => self.share_summaries_returned(conn, index, results),
            }
            has_progressed = true;
        }
        has_progressed
    }

    /// Runs an operation on this broker's share coordinator, or queues it for the broker that coordinates its key.
    fn start_operation(&mut self, ctx: &mut Ctx, ticket: Ticket) -> Result<(), ErrorCode> {
        let job = &self.shares.persister.jobs[&ticket.job];
        let (partition, operation) = &job.operations[ticket.index];
        let key = ShareKey { group: job.group.clone(), partition: *partition };
        let index = self.shares.coordinator.partition_for(&self.image, &key.coordinator_key());
        ctx.out.because(job.cause);
        if !matches!(job.purpose, Purpose::Request(_)) {
            match self.image.partition(SHARE_STATE_TOPIC, index).map(|state| NodeId(state.leader)) {
                Some(leader) if leader == self.config.node_id => {}
                Some(leader) => {
                    self.shares.persister.channel.enqueue(leader, ticket);
                    return Ok(());
                }
                None => {
                    self.create_topics(ctx, vec![self.share_state_topic()]);
                    return Err(ErrorCode::CoordinatorNotAvailable);
                }
            }
        }
        self.shares
            .coordinator
            .serve(ctx, &self.image, index, |shard, env| shard.execute(env, ticket, &key, operation))?;
        // The next operation must see this one's record.
        self.drive_coordinator::<Shard>(ctx);
        Ok(())
    }
}

macro_rules! state_apis {
    ($($request:ident),*) => {
        $(impl Api for $request {
            fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
                if let Err(error) = broker.access(&reply).check(Resource::Cluster) {
                    return broker.conns.respond::<Self>(ctx, &reply, &self.error_response(error));
                }
                let (group, operations) = self.into_operations();
                broker.shares.persister.submit(ctx, Purpose::Request(reply), group, operations);
            }
        })*
    };
}

state_apis!(
    InitializeShareGroupStateRequest,
    ReadShareGroupStateRequest,
    WriteShareGroupStateRequest,
    DeleteShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest
);
