//! Names of earlier releases, kept as aliases and wrappers. Each module below is re-exported where its names used to be.

use std::time::Duration;

use lab_core::{command::ConsumerCommand, seam::Machine};

use crate::{
    admin::Client,
    clients::{RunningClient, RunningConsumer, RunningProducer, RunningTool},
    driver::{Driver, Files},
    failure::Outcome,
    http::metrics::NodeMetrics,
    supervisor::Handle,
};

impl Client {
    #[deprecated(since = "0.3.0", note = "renamed to `with_timeout`")]
    pub fn patient(self, within: Duration) -> Outcome<Self> {
        self.with_timeout(within)
    }
}

impl RunningClient {
    #[deprecated(since = "0.3.0", note = "renamed to `discard_results`")]
    pub fn forget_results(&self) {
        self.discard_results()
    }

    #[deprecated(since = "0.3.0", note = "renamed to `send_command`")]
    pub fn tell(&self, command: ConsumerCommand) {
        self.send_command(command)
    }
}

impl<M: Machine + 'static, D: Files + 'static> Driver<M, D> {
    #[deprecated(since = "0.3.0", note = "renamed to `wait_for_activity`")]
    pub async fn stirred(&self) {
        self.wait_for_activity().await
    }
}

impl RunningConsumer {
    #[deprecated(since = "0.3.0", note = "renamed to `wait_for_activity`")]
    pub async fn stirred(&self) {
        self.wait_for_activity().await
    }
}

impl RunningProducer {
    #[deprecated(since = "0.3.0", note = "renamed to `wait_for_activity`")]
    pub async fn stirred(&self) {
        self.wait_for_activity().await
    }
}

impl Handle {
    #[deprecated(since = "0.3.0", note = "renamed to `metrics`")]
    pub async fn figures(&self) -> Vec<NodeMetrics> {
        self.metrics().await
    }
}

impl RunningTool {
    #[deprecated(since = "0.3.0", note = "renamed to `wait_for_activity`")]
    pub async fn stirred(&self) {
        self.wait_for_activity().await
    }

    #[deprecated(since = "0.3.0", note = "renamed to `output`")]
    pub fn said(&self) -> (String, bool) {
        self.output()
    }
}

pub(crate) mod admin {
    #[deprecated(since = "0.3.0", note = "renamed to `kafka_error`")]
    pub use crate::admin::kafka_error as refused;
}

pub(crate) mod driver {
    #[deprecated(since = "0.3.0", note = "renamed to `TappedFrame`")]
    pub type Passing<'a> = crate::driver::TappedFrame<'a>;
}

pub(crate) mod http_metrics {
    #[deprecated(since = "0.3.0", note = "renamed to `NodeMetrics`")]
    pub type NodeFigures = crate::http::metrics::NodeMetrics;
}

pub(crate) mod lesson_clients {
    #[deprecated(since = "0.3.0", note = "renamed to `ClientsReport`")]
    pub type Told = crate::lesson::clients::ClientsReport;
}

pub(crate) mod lesson_prepare {
    #[deprecated(since = "0.3.0", note = "renamed to `delete_groups`")]
    pub use crate::lesson::prepare::delete_groups as forget_groups;
}

pub(crate) mod node_channel {
    #[deprecated(since = "0.3.0", note = "renamed to `RequestMetrics`")]
    pub type RequestFigures = crate::node::channel::RequestMetrics;
    #[deprecated(since = "0.3.0", note = "renamed to `NodeMessage`")]
    pub use crate::node::channel::NodeMessage as News;
    #[deprecated(since = "0.3.0", note = "renamed to `CapturedFrame`")]
    pub type KeptFrame = crate::node::channel::CapturedFrame;
}

pub(crate) mod supervisor_control {
    #[deprecated(since = "0.3.0", note = "renamed to `request`")]
    pub use crate::supervisor::control::request as ask;
}

pub(crate) mod supervisor_layout {
    #[deprecated(since = "0.3.0", note = "renamed to `ClusterSpec`")]
    pub type Wish = crate::supervisor::layout::ClusterSpec;
}

pub(crate) mod lesson {
    #[deprecated(since = "0.3.0", note = "renamed to `clients`")]
    pub use crate::lesson::clients as class;
}
