//! The runnable programs: `Program` holds the configuration to start one, and `Process` is a running instance.

#[cfg(test)]
pub(crate) mod test_machine;

use lab_client::{
    client::{
        Admin, AdminConfig, Application, ApplicationConfig, Client, ClientConfig, Consumer, ConsumerConfig, Mirror,
        MirrorConfig, Producer, ProducerConfig, Results, ShareConsumer,
    },
    external::{External, ExternalConfig},
    tool::{Tool, ToolConfig},
};
use lab_common::id::NodeId;
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Input, Machine, Time},
    view::MirrorView,
};
use lab_server::{broker::Broker, controller::Controller, node::StartError};
use serde::{Deserialize, Serialize};

/// A program that Kafka Lab can start, such as a broker or a producer, with its configuration. Programs are
/// deterministic: the same program, disk contents and sequence of inputs always give the same behavior.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Program {
    Controller(Box<NodeConfig>),
    Broker(Box<NodeConfig>),
    Producer(Box<ProducerConfig>),
    Consumer(Box<ConsumerConfig>),
    Application(Box<ApplicationConfig>),
    Admin(Box<AdminConfig>),
    Tool(Box<ToolConfig>),
    External(Box<ExternalConfig>),
    Mirror(Box<MirrorConfig>),
    #[cfg(test)]
    Toy(NodeId),
}

impl Program {
    /// Returns the program's name, such as "broker" or "controller".
    pub fn name(&self) -> &'static str {
        match self {
            Self::Controller(_) => "controller",
            Self::Broker(_) => "broker",
            Self::Producer(_) => "producer",
            Self::Consumer(_) => "consumer",
            Self::Application(_) => "application",
            Self::Admin(_) => "admin",
            Self::Tool(_) => "tool",
            Self::External(config) => config.kind.name(),
            Self::Mirror(_) => MirrorView::NAME,
            #[cfg(test)]
            Self::Toy(_) => "toy",
        }
    }

    /// Returns the id of the node or client that runs the program.
    pub fn node(&self) -> NodeId {
        match self {
            Self::Controller(config) | Self::Broker(config) => config.node_id,
            Self::Producer(config) => config.id,
            Self::Consumer(config) => config.id,
            Self::Application(config) => config.consumer.id,
            Self::Admin(config) => config.id,
            Self::Tool(config) => config.client.id,
            Self::External(config) => config.kind.id(),
            Self::Mirror(_) => MirrorView::ID,
            #[cfg(test)]
            Self::Toy(id) => *id,
        }
    }

    /// Starts the program and returns the running process. For a broker or controller, the disk in `ctx` must already
    /// be formatted.
    pub fn start(mut self, ctx: &mut Ctx<'_>) -> Result<Process, StartError> {
        if let Self::Controller(config) | Self::Broker(config) = &mut self {
            config.release = ctx.out.release();
        }
        Ok(match self {
            Self::Controller(config) => Process::Controller(Box::new(Controller::start(*config, ctx)?)),
            Self::Broker(config) => Process::Broker(Box::new(Broker::start(*config, ctx)?)),
            Self::Producer(config) => Process::Producer(Box::new(Producer::start(*config, ctx))),
            Self::Consumer(config) if config.share.enabled => {
                Process::ShareConsumer(Box::new(ShareConsumer::start(*config, ctx)))
            }
            Self::Consumer(config) => Process::Consumer(Box::new(Consumer::start(*config, ctx))),
            Self::Application(config) => Process::Application(Box::new(Application::start(*config, ctx))),
            Self::Admin(config) => Process::Admin(Box::new(Admin::start(*config, ctx))),
            Self::Tool(config) => Process::Tool(Box::new(Tool::start(*config, ctx))),
            Self::External(config) => Process::External(Box::new(External::start(*config, ctx))),
            Self::Mirror(config) => Process::Mirror(Box::new(Mirror::start(*config, ctx))),
            #[cfg(test)]
            Self::Toy(id) => Process::Toy(Box::new(test_machine::Toy::start(id, ctx))),
        })
    }
}

impl From<ClientConfig> for Program {
    fn from(config: ClientConfig) -> Self {
        match config {
            ClientConfig::Producer(config) => Self::Producer(config),
            ClientConfig::Consumer(config) => Self::Consumer(config),
            ClientConfig::Application(config) => Self::Application(config),
        }
    }
}

/// A running broker, controller, client or other program, holding that program's state machine.
#[derive(Clone)]
pub enum Process {
    Controller(Box<Controller>),
    Broker(Box<Broker>),
    Producer(Box<Producer>),
    Consumer(Box<Consumer>),
    ShareConsumer(Box<ShareConsumer>),
    Application(Box<Application>),
    Admin(Box<Admin>),
    Tool(Box<Tool>),
    External(Box<External>),
    Mirror(Box<Mirror>),
    #[cfg(test)]
    Toy(Box<test_machine::Toy>),
}

impl Process {
    fn machine(&self) -> &dyn Machine {
        match self {
            Self::Controller(m) => &**m,
            Self::Broker(m) => &**m,
            Self::Producer(m) => &**m,
            Self::Consumer(m) => &**m,
            Self::ShareConsumer(m) => &**m,
            Self::Application(m) => &**m,
            Self::Admin(m) => &**m,
            Self::Tool(m) => &**m,
            Self::External(m) => &**m,
            Self::Mirror(m) => &**m,
            #[cfg(test)]
            Self::Toy(m) => &**m,
        }
    }

    fn machine_mut(&mut self) -> &mut dyn Machine {
        match self {
            Self::Controller(m) => &mut **m,
            Self::Broker(m) => &mut **m,
            Self::Producer(m) => &mut **m,
            Self::Consumer(m) => &mut **m,
            Self::ShareConsumer(m) => &mut **m,
            Self::Application(m) => &mut **m,
            Self::Admin(m) => &mut **m,
            Self::Tool(m) => &mut **m,
            Self::External(m) => &mut **m,
            Self::Mirror(m) => &mut **m,
            #[cfg(test)]
            Self::Toy(m) => &mut **m,
        }
    }

    /// Returns the process as a client, if it is a producer, consumer or application.
    pub fn client(&self) -> Option<&dyn Client> {
        match self {
            Self::Producer(m) => Some(&**m),
            Self::Consumer(m) => Some(&**m),
            Self::ShareConsumer(m) => Some(&**m),
            Self::Application(m) => Some(&**m),
            _ => None,
        }
    }

    /// Removes and returns a client's results since the last call, such as delivery reports and consumed records. Only
    /// producers, consumers and applications have any.
    pub fn take_results(&mut self) -> Results {
        match self {
            Self::Producer(m) => m.take_results(),
            Self::Consumer(m) => m.take_results(),
            Self::ShareConsumer(m) => m.take_results(),
            Self::Application(m) => Client::take_results(&mut **m),
            _ => Results::default(),
        }
    }
}

impl Machine for Process {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        self.machine_mut().handle(ctx, input);
    }

    fn deadline(&self) -> Option<Time> {
        self.machine().deadline()
    }
}
