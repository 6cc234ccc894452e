//! The client types, with a common interface for configuration, names, views and results.
//!
//! # Add a kind of client
//!
//! 1. Write its machine in `core/client/src/client`, and implement `Client` for it in this file.
//! 2. Add a variant to `ClientConfig`, to `ClientView` in `core/runtime/src/view/clients.rs`, and to `Program` in
//!    `core/sim/src/program.rs`. The compiler then reports the remaining matches.
//! 3. Add its keyword for scenarios in `core/sim/src/sim/scenario/parts.rs`. For lessons on real clusters, start it in
//!    `native/src/client/workload/clients.rs`.
//! 4. Give it a card in `web/src/views/cluster/clients.rs`. Read its `NodeKind` from the view, because a node's id does
//!    not imply its kind.

use lab_common::id::{Endpoint, NodeId, NodeKind};
use lab_protocol::security::ClientSecurity;
use lab_runtime::{
    machine::Machine,
    view::{AccessView, ClientView, ConsumerView, ProcessState, ProducerView, ShareConsumerView},
};

use super::{
    APPLICATION_SETTINGS, Application, ApplicationConfig, CONSUMER_SETTINGS, Consumer, ConsumerConfig, Delivery,
    FetchedRecord, GroupProtocol, PRODUCER_SETTINGS, Producer, ProducerConfig, ShareConsumer,
    application::topology_settings,
    security::{self, SECURITY_SETTINGS, is_secret_setting},
};

/// The methods common to all clients, beyond those of the `Machine` trait. They report the client's current state and
/// its results.
pub trait Client: Machine {
    fn client_view(&self) -> ClientView;

    /// Takes the delivery reports and consumed records since the last call.
    fn take_results(&mut self) -> Results;
}

#[derive(Clone, Debug, Default)]
pub struct Results {
    /// The delivery reports of produced batches.
    pub deliveries: Vec<Delivery>,
    pub records: Vec<FetchedRecord>,
}

impl Client for Producer {
    fn client_view(&self) -> ClientView {
        ClientView::Producer(self.view())
    }

    fn take_results(&mut self) -> Results {
        Results { deliveries: self.take_deliveries(), ..Results::default() }
    }
}

impl Client for Consumer {
    fn client_view(&self) -> ClientView {
        ClientView::Consumer(self.view())
    }

    fn take_results(&mut self) -> Results {
        Results { records: self.take_records(), ..Results::default() }
    }
}

impl Client for ShareConsumer {
    fn client_view(&self) -> ClientView {
        ClientView::Consumer(self.view())
    }

    fn take_results(&mut self) -> Results {
        Results { records: self.take_records(), ..Results::default() }
    }
}

impl Client for Application {
    fn client_view(&self) -> ClientView {
        ClientView::Application(Box::new(self.view()))
    }

    fn take_results(&mut self) -> Results {
        self.take_results()
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum ClientConfig {
    Producer(Box<ProducerConfig>),
    Consumer(Box<ConsumerConfig>),
    Application(Box<ApplicationConfig>),
}

impl ClientConfig {
    pub fn kind(&self) -> NodeKind {
        match self {
            Self::Producer(_) => NodeKind::Producer,
            Self::Consumer(_) => NodeKind::Consumer,
            Self::Application(_) => NodeKind::Application,
        }
    }

    pub fn id(&self) -> NodeId {
        match self {
            Self::Producer(config) => config.id,
            Self::Consumer(config) => config.id,
            Self::Application(config) => config.consumer.id,
        }
    }

    pub fn name(&self) -> &str {
        match self {
            Self::Producer(config) => &config.name,
            Self::Consumer(config) => &config.name,
            Self::Application(config) => &config.consumer.name,
        }
    }

    pub fn bootstrap(&self) -> &[Endpoint] {
        match self {
            Self::Producer(config) => &config.bootstrap,
            Self::Consumer(config) => &config.bootstrap,
            Self::Application(config) => &config.consumer.bootstrap,
        }
    }

    pub fn security(&self) -> &ClientSecurity {
        match self {
            Self::Producer(config) => &config.security,
            Self::Consumer(config) => &config.security,
            Self::Application(config) => &config.consumer.security,
        }
    }

    pub fn set_security(&mut self, security: ClientSecurity) {
        match self {
            Self::Producer(config) => config.security = security,
            Self::Consumer(config) => config.security = security,
            Self::Application(config) => {
                config.consumer.security = security.clone();
                config.producer.security = security;
            }
        }
    }

    pub fn set_bootstrap(&mut self, bootstrap: Vec<Endpoint>) {
        match self {
            Self::Producer(config) => config.bootstrap = bootstrap,
            Self::Consumer(config) => config.bootstrap = bootstrap,
            Self::Application(config) => {
                config.consumer.bootstrap.clone_from(&bootstrap);
                config.producer.bootstrap = bootstrap;
            }
        }
    }

    /// Sets the random seed. Each start of a client uses a different seed.
    #[must_use]
    pub fn with_seed(mut self, seed: u64) -> Self {
        match &mut self {
            Self::Producer(config) => config.seed = seed,
            Self::Consumer(config) => config.seed = seed,
            Self::Application(config) => config.consumer.seed = seed,
        }
        self
    }

    /// The settings that apply to this client, besides [`SECURITY_SETTINGS`].
    pub fn settings(&self) -> &'static [&'static str] {
        match self {
            Self::Producer(_) => &PRODUCER_SETTINGS,
            Self::Consumer(_) => &CONSUMER_SETTINGS,
            Self::Application(config) => config.settings(),
        }
    }

    /// Returns the value of the setting `name`, as text that [`Self::set`] accepts. Returns an empty string if the
    /// setting is unknown or unset.
    pub fn get(&self, name: &str) -> String {
        match self {
            _ if SECURITY_SETTINGS.contains(&name) => security::get(self.security(), name),
            Self::Producer(config) => config.get(name),
            Self::Consumer(config) => config.get(name),
            Self::Application(config) => config.get(name),
        }
    }

    /// Sets this client's setting `name` to `value`. If that fails, the error lists the valid values.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        match self {
            _ if SECURITY_SETTINGS.contains(&name) || is_secret_setting(name) => {
                let mut changed = self.security().clone();
                security::set(&mut changed, name, value).map(|()| self.set_security(changed))
            }
            Self::Producer(config) => config.set(name, value),
            Self::Consumer(config) => config.set(name, value),
            Self::Application(config) => config.set(name, value),
        }
    }

    /// Returns the state that the UI displays for this client before it starts: its ID and settings, with its process
    /// marked as down.
    pub fn waiting_view(&self) -> ClientView {
        match self {
            Self::Producer(config) => ClientView::Producer(waiting_producer(config)),
            Self::Consumer(config) => ClientView::Consumer(waiting_consumer(config)),
            Self::Application(config) => ClientView::Application(Box::new(config.waiting_view())),
        }
    }
}

pub(super) fn waiting_producer(config: &ProducerConfig) -> ProducerView {
    ProducerView {
        id: config.id,
        name: config.name.clone(),
        process: ProcessState::Down,
        acks: config.acks.name().into(),
        producer_id: -1,
        transactional_id: config.transactional_id.clone(),
        access: AccessView::of(&config.security),
        ..ProducerView::default()
    }
}

pub(super) fn waiting_consumer(config: &ConsumerConfig) -> ConsumerView {
    ConsumerView {
        id: config.id,
        name: config.name.clone(),
        process: ProcessState::Down,
        group_id: config.group_id.clone(),
        generation: -1,
        consumer_protocol: config.group_protocol != GroupProtocol::Classic,
        share: config.share.enabled.then(ShareConsumerView::default),
        access: AccessView::of(&config.security),
        ..ConsumerView::default()
    }
}

/// Returns the names of all settings that a producer, a consumer or an application accepts. A name that producers and
/// consumers share appears twice.
pub fn client_settings() -> impl Iterator<Item = &'static str> {
    let own = |name: &&str| !PRODUCER_SETTINGS.contains(name) && !CONSUMER_SETTINGS.contains(name);
    PRODUCER_SETTINGS
        .into_iter()
        .chain(CONSUMER_SETTINGS)
        .chain(APPLICATION_SETTINGS.into_iter().filter(own))
        .chain(topology_settings())
}
