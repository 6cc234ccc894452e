//! A minimal admin client, which sets a scenario's group configs and creates its topics.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest},
    error::ErrorCode,
    frame,
    incremental_alter_configs::IncrementalAlterConfigsRequest,
};
use lab_runtime::{
    command::{AdminOutcome, Command, admin},
    machine::{Ctx, Input, Machine, Output, Time},
    net::NetworkEvent,
};

use super::{AdminConfig, links::Links};

#[derive(Clone, Debug)]
enum Operation {
    CreateTopic(CreatableTopic),
    Configure(IncrementalAlterConfigsRequest),
}

#[derive(Clone, Debug)]
pub struct Admin {
    config: AdminConfig,
    links: Links<()>,
    /// The operations that remain. Each gets its own request, in order.
    operations: VecDeque<Operation>,
    is_in_flight: bool,
    not_before_ms: u64,
    wake_ms: Option<u64>,
    last_error: Option<String>,
}

impl Admin {
    pub fn start(config: AdminConfig, _ctx: &mut Ctx<'_>) -> Self {
        let rng = fastrand::Rng::with_seed(config.seed);
        Self {
            links: Links::new(&config.bootstrap, config.network(), &config.security, rng),
            config,
            operations: VecDeque::new(),
            is_in_flight: false,
            not_before_ms: 0,
            wake_ms: None,
            last_error: None,
        }
    }

    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.links.expire(ctx);
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { version, frame, .. } => {
                    self.is_in_flight = false;
                    self.handle_response(ctx, version, &frame);
                }
                NetworkEvent::Lost { .. } => {
                    self.is_in_flight = false;
                    self.not_before_ms = ctx.ms() + self.config.retry_backoff_ms;
                }
                NetworkEvent::Disconnected { .. } => {}
            }
        }
        self.last_error = self.links.login_error().or(self.last_error.take());
        self.send_next_request(ctx);
        let links = self.links.deadline_ms(ctx.ms());
        let again =
            (!self.operations.is_empty() && !self.is_in_flight).then_some(self.not_before_ms.max(ctx.ms() + 50));
        self.wake_ms = links.into_iter().chain(again).min();
    }

    fn send_next_request(&mut self, ctx: &mut Ctx<'_>) {
        let is_due = !self.is_in_flight && ctx.ms() >= self.not_before_ms;
        let Some(operation) = self.operations.front().filter(|_| is_due) else { return };
        let Some(peer) = self.links.any_ready(ctx) else { return };
        match operation {
            Operation::CreateTopic(topic) => {
                let Some(version) = self.links.negotiate::<CreateTopicsRequest>(peer, i16::MAX) else { return };
                let topics = vec![topic.clone()];
                let request = CreateTopicsRequest { topics, timeout_ms: 30_000, ..CreateTopicsRequest::default() };
                self.links.send(ctx, peer, version, &request, ());
            }
            Operation::Configure(request) => {
                let version = self.links.negotiate::<IncrementalAlterConfigsRequest>(peer, i16::MAX);
                let Some(version) = version else { return };
                self.links.send(ctx, peer, version, request, ());
            }
        }
        self.is_in_flight = true;
    }

    /// Extracts the result of the current operation from its response, or returns `None` if the response has none.
    fn outcome(&self, version: i16, frame: &Bytes) -> Option<AdminOutcome> {
        match self.operations.front()? {
            Operation::CreateTopic(_) => {
                let (_, response) = frame::parse_response::<CreateTopicsRequest>(version, frame).ok()?;
                response.topics.into_iter().next().map(|t| (t.error_code, t.error_message))
            }
            Operation::Configure(_) => {
                let (_, response) = frame::parse_response::<IncrementalAlterConfigsRequest>(version, frame).ok()?;
                response.responses.into_iter().next().map(|r| (r.error_code, r.error_message))
            }
        }
    }

    /// Handles the response to the current operation. An existing topic counts as success. INVALID_REPLICATION_FACTOR
    /// is retried, because brokers may still be starting.
    fn handle_response(&mut self, ctx: &mut Ctx<'_>, version: i16, frame: &Bytes) {
        let response = self.outcome(version, frame);
        let error = response.as_ref().map_or(ErrorCode::UnknownServerError, |(code, _)| ErrorCode::from_code(*code));
        match error {
            ErrorCode::None | ErrorCode::TopicAlreadyExists => {
                self.operations.pop_front();
            }
            error if error.is_retriable() || error == ErrorCode::InvalidReplicationFactor => {
                self.not_before_ms = ctx.ms() + self.config.retry_backoff_ms;
            }
            error => {
                let why = response.and_then(|(_, message)| message).unwrap_or_else(|| error.message().into());
                self.last_error = Some(format!("{}: {why}", error.name()));
                self.operations.pop_front();
            }
        }
    }
}

impl Machine for Admin {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            Input::Command(Command::CreateTopic { topic, partitions, replication_factor, configs }) => {
                let config = |(name, value)| CreatableTopicConfig { name, value: Some(value) };
                self.operations.push_back(Operation::CreateTopic(CreatableTopic {
                    name: topic,
                    num_partitions: partitions,
                    replication_factor,
                    configs: configs.into_iter().map(config).collect(),
                    ..CreatableTopic::default()
                }));
            }
            Input::Command(Command::ConfigureGroup { group, configs }) => {
                self.operations.push_back(Operation::Configure(admin::configure_group(group, configs)));
            }
            Input::Shutdown => ctx.out.push(Output::Exit),
            input => self.links.handle(ctx, &input),
        }
        self.drive(ctx);
    }

    fn deadline(&self) -> Option<Time> {
        self.wake_ms.map(Time::from_ms)
    }
}
