//! The browser's state, and the connections with which a call reaches the cluster.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use lab_browse::{Connection, formats::Formats, records::Schemas};

use super::{export::Tickets, latest::Indexes, subjects::Subjects};
use crate::{
    base::failure::{Failure, Outcome},
    base::http_login::HttpLogin,
    client::{
        admin::{Connections, Target},
        records::{Codec, Decoder},
    },
    cluster::supervisor::credentials::Service,
    cluster::supervisor::{Handle, SecuritySource},
    registry::client::Client,
};

/// The time for which a call waits for a broker, or retries. A page must not hang on one that has stopped responding.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The time after which idle connections are not used again, well below `connections.max.idle.ms`.
const MAX_IDLE: Duration = Duration::from_secs(60);
const MAX_IDLE_SETS: usize = 4;

/// The browser of one cluster. It does nothing until its first call.
#[derive(Clone)]
pub(crate) struct Browser(Arc<Shared>);

struct Shared {
    handle: Handle,
    is_attached: bool,
    command_config: Option<PathBuf>,
    registry: Mutex<Option<Arc<Client>>>,
    idle: Mutex<Vec<(Instant, Connections)>>,
    subjects: Subjects,
    tickets: Tickets,
    indexes: Indexes,
}

impl Browser {
    /// Returns the browser of a cluster that this process runs.
    pub(crate) fn new(handle: Handle) -> Self {
        let file = if let SecuritySource::File(path) = &handle.security { Some(path.clone()) } else { None };
        Self::with(handle, false, file, None)
    }

    /// Returns the browser of `attach`, whose security settings came from `command_config`.
    pub(crate) fn attached(handle: Handle, command_config: Option<PathBuf>, registry: Option<Arc<Client>>) -> Self {
        Self::with(handle, true, command_config, registry)
    }

    fn with(handle: Handle, is_attached: bool, file: Option<PathBuf>, registry: Option<Arc<Client>>) -> Self {
        Self(Arc::new(Shared {
            handle,
            is_attached,
            // A shown command may be run in any directory.
            command_config: file.map(|file| std::path::absolute(&file).unwrap_or(file)),
            registry: Mutex::new(registry),
            idle: Mutex::default(),
            subjects: Subjects::default(),
            tickets: Tickets::default(),
            indexes: Indexes::default(),
        }))
    }

    pub(crate) fn handle(&self) -> &Handle {
        &self.0.handle
    }

    pub(super) fn is_attached(&self) -> bool {
        self.0.is_attached
    }

    pub(super) fn subjects(&self) -> &Subjects {
        &self.0.subjects
    }

    pub(super) fn tickets(&self) -> &Tickets {
        &self.0.tickets
    }

    pub(super) fn indexes(&self) -> &Indexes {
        &self.0.indexes
    }

    pub(super) fn target(&self) -> Outcome<Target> {
        self.0.handle.target().map_err(Failure::new)
    }

    /// Returns a session with new connections.
    pub(super) fn session(&self) -> Outcome<Session> {
        Ok(self.session_with(Connections::new(self.target()?).with_timeout(TIMEOUT)))
    }

    fn session_with(&self, cluster: Connections) -> Session {
        let mut registry = lock(&self.0.registry);
        // The registry of `up` starts after the page.
        if registry.is_none() {
            *registry = self.0.handle.schema_registry().and_then(|url| {
                let login = self.0.handle.security.login(Service::Registry).ok()?;
                Client::new(&url, login.as_ref().map(HttpLogin::user_info)).ok().map(Arc::new)
            });
        }
        Session { cluster, browser: self.clone(), registry: registry.clone() }
    }

    /// Runs a call. One that only reads uses idle connections, and is repeated with new ones if they turn out to be
    /// broken. A write is never repeated.
    pub(super) fn run<T>(&self, writes: bool, call: impl Fn(&mut Session) -> Outcome<T>) -> Outcome<T> {
        let attempt = |mut session: Session| {
            let result = call(&mut session);
            let (is_broken, mut idle) = (session.cluster.has_broken(), lock(&self.0.idle));
            if !is_broken && idle.len() < MAX_IDLE_SETS {
                idle.push((Instant::now(), session.cluster));
            }
            (result, is_broken)
        };
        self.0.indexes.evict_idle();
        let reused = {
            let mut idle = lock(&self.0.idle);
            idle.retain(|(since, _)| since.elapsed() < MAX_IDLE);
            idle.pop_if(|_| !writes)
        };
        match reused.map(|(_, cluster)| attempt(self.session_with(cluster))) {
            None | Some((Err(_), true)) => attempt(self.session()?).0,
            Some((result, _)) => result,
        }
    }
}

/// The resources of one call.
pub(super) struct Session {
    pub(super) cluster: Connections,
    pub(super) browser: Browser,
    registry: Option<Arc<Client>>,
}

impl Session {
    /// Returns the options with which a command reaches the same cluster.
    pub(super) fn connection(&self) -> Connection {
        let shared = &self.browser.0;
        Connection {
            bootstrap: shared.handle.current_bootstrap.borrow().clone(),
            command_config: shared.command_config.as_ref().map(|file| file.display().to_string()),
            schema_registry_url: self.registry().map(|registry| registry.url().into()),
        }
    }

    pub(super) fn registry(&self) -> Option<&Client> {
        self.registry.as_deref()
    }

    /// Returns the registry, or fails with the way to get one.
    pub(super) fn required_registry(&self) -> Outcome<&Client> {
        self.registry().ok_or_else(|| {
            Failure::usage("this cluster has no Schema Registry")
                .next("Start `up` or `dev` with --schema-registry, or `attach` with --schema-registry-url.")
        })
    }

    pub(super) fn decoder(&self, topic: &str, schemas: Schemas, formats: &Formats) -> Outcome<Decoder> {
        let codecs = [Codec::new(&formats.key)?, Codec::new(&formats.value)?];
        Decoder::new(self.registry.clone(), topic, schemas).with_codecs(codecs)
    }
}

/// Locks `mutex`. A panic ends the process, so a poisoned lock needs no handling.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
