//! A minimal admin client, which creates a scenario's topics before its other clients start.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest},
    error::ErrorCode,
    frame,
};
use lab_runtime::{
    command::Command,
    net::NetworkEvent,
    seam::{Ctx, Input, Machine, Output, Time},
};

use super::{AdminConfig, links::Links};

#[derive(Clone, Debug)]
pub struct Admin {
    config: AdminConfig,
    links: Links<()>,
    /// The topics that remain to be created. Each gets its own CreateTopics request, in order.
    topics: VecDeque<CreatableTopic>,
    asked: bool,
    not_before_ms: u64,
    wake_ms: Option<u64>,
    last_error: Option<String>,
}

impl Admin {
    pub fn start(config: AdminConfig, _ctx: &mut Ctx<'_>) -> Self {
        let rng = fastrand::Rng::with_seed(config.seed);
        Self {
            links: Links::new(&config.bootstrap, config.network(), rng),
            config,
            topics: VecDeque::new(),
            asked: false,
            not_before_ms: 0,
            wake_ms: None,
            last_error: None,
        }
    }

    /// The most recent error from creating a topic.
    pub fn last_error(&self) -> Option<&str> {
        self.links.request_error().or(self.last_error.as_deref())
    }

    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.links.expire(ctx);
        for event in self.links.take_events(ctx) {
            match event {
                NetworkEvent::Answer { version, frame, .. } => {
                    self.asked = false;
                    self.handle_response(ctx, version, &frame);
                }
                NetworkEvent::Lost { .. } => {
                    self.asked = false;
                    self.not_before_ms = ctx.ms() + self.config.retry_backoff_ms;
                }
                NetworkEvent::Disconnected { .. } => {}
            }
        }
        self.send_next_request(ctx);
        let links = self.links.deadline_ms(ctx.ms());
        let again = (!self.topics.is_empty() && !self.asked).then_some(self.not_before_ms.max(ctx.ms() + 50));
        self.wake_ms = links.into_iter().chain(again).min();
    }

    fn send_next_request(&mut self, ctx: &mut Ctx<'_>) {
        let Some(topic) = self.topics.front().filter(|_| !self.asked && ctx.ms() >= self.not_before_ms) else { return };
        let topics = vec![topic.clone()];
        let Some(peer) = self.links.any_ready(ctx) else { return };
        let Some(version) = self.links.negotiate::<CreateTopicsRequest>(peer, i16::MAX) else { return };
        let request = CreateTopicsRequest { topics, timeout_ms: 30_000, ..CreateTopicsRequest::default() };
        self.links.send(ctx, peer, version, &request, ());
        self.asked = true;
    }

    /// Handles a CreateTopics response. An existing topic counts as success. INVALID_REPLICATION_FACTOR is retried,
    /// because brokers may still be starting.
    fn handle_response(&mut self, ctx: &mut Ctx<'_>, version: i16, frame: &Bytes) {
        let response = frame::parse_response::<CreateTopicsRequest>(version, frame).ok();
        let answer = response.as_ref().and_then(|(_, response)| response.topics.first());
        let error = answer.map_or(ErrorCode::UnknownServerError, |t| ErrorCode::from_code(t.error_code));
        match error {
            ErrorCode::None | ErrorCode::TopicAlreadyExists => {
                self.topics.pop_front();
            }
            error if error.is_retriable() || error == ErrorCode::InvalidReplicationFactor => {
                self.not_before_ms = ctx.ms() + self.config.retry_backoff_ms;
            }
            error => {
                let why = answer.and_then(|t| t.error_message.clone()).unwrap_or_else(|| error.message().into());
                self.last_error = Some(format!("{}: {why}", error.name()));
                self.topics.pop_front();
            }
        }
    }
}

impl Machine for Admin {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        match input {
            Input::Command(Command::CreateTopic { topic, partitions, replication_factor, configs }) => {
                let config = |(name, value)| CreatableTopicConfig { name, value: Some(value) };
                self.topics.push_back(CreatableTopic {
                    name: topic,
                    num_partitions: partitions,
                    replication_factor,
                    configs: configs.into_iter().map(config).collect(),
                    ..CreatableTopic::default()
                });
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
