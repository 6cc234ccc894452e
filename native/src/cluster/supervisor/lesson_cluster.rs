//! The real cluster on which a lesson runs: processes of its own, with the scenario's shape and settings.
//!
//! Lessons kill brokers, take the quorum's majority away and lose acknowledged records on purpose. On the user's own
//! cluster, that would hit the user's records too, whatever the lesson's topics were called.

use std::thread::{self, JoinHandle};

use lab_sim::sim::Scenario;
use tokio::{runtime::Builder, sync::oneshot};
use tracing::subscriber::{NoSubscriber, with_default};

use super::{
    Handle, Supervisor,
    layout::{ClusterSpec, Layout},
    scratch::Directory,
};
use crate::base::failure::{Failure, Outcome, While};

/// Dropping it kills the nodes and the clients, and deletes their data.
pub(crate) struct LessonCluster {
    pub handle: Handle,
    _thread: Supervising,
}

struct Supervising {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<Outcome>>,
}

impl LessonCluster {
    /// Starts the nodes on the ports from `port` on, and then the topics and clients of `scenario`.
    pub(crate) async fn start(scenario: Scenario, port: u16, secure: bool) -> Outcome<Self> {
        let spec = ClusterSpec {
            brokers: scenario.brokers.len() as u16,
            controllers: scenario.controllers.len() as u16,
            combined: false,
            port,
            config: scenario.presets().into_iter().map(|preset| (preset.key, preset.value)).collect(),
            host: None,
            bind: None,
            secure,
        };
        let (stop, stopped) = oneshot::channel();
        let (report_ready, ready) = oneshot::channel();
        // The log would read as if the user's own nodes had exited.
        let quietly = move || with_default(NoSubscriber::new(), || supervise(&spec, report_ready, stopped));
        let thread = thread::Builder::new().name("lesson-cluster".into()).spawn(quietly);
        let mut thread =
            Supervising { stop: Some(stop), thread: Some(thread.doing(|| "cannot start a thread".into())?) };

        let Ok(handle) = ready.await else {
            return Err(thread.end().err().unwrap_or_else(|| Failure::new("the lesson's cluster has stopped")));
        };
        handle.lesson(scenario).await.map_err(Failure::new)?;
        Ok(Self { handle, _thread: thread })
    }
}

fn supervise(spec: &ClusterSpec, report_ready: oneshot::Sender<Handle>, stopped: oneshot::Receiver<()>) -> Outcome {
    let directory = Directory::create()?;
    let layout = Layout::open(&directory.path().join("lesson"), spec)?;
    layout.format_nodes()?;

    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = runtime.block_on(async {
        let (supervisor, handle) = Supervisor::new(layout);
        supervisor.run(async { _ = stopped.await }, || _ = report_ready.send(handle)).await
    });
    runtime.shutdown_background();
    result
}

impl Supervising {
    fn end(&mut self) -> Outcome {
        self.stop = None;
        self.thread.take().map_or(Ok(()), |thread| thread.join().expect("the supervisor must not panic"))
    }
}

impl Drop for Supervising {
    fn drop(&mut self) {
        let _ = self.end();
    }
}
