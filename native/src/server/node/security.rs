//! The parts of a node's security that need the operating system: TLS stores, an identity provider, file permissions and
//! random bytes.

use std::{fs, os::unix::fs::PermissionsExt, path::Path, sync::Arc, time::Duration};

use lab_common::id::NodeId;
use lab_grader::fault::Injector;
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    job::{Job, JobResult},
    machine::Listener,
};
use lab_server::metadata::image::ConfigResource;
use tokio::{
    task::{spawn_blocking, spawn_local},
    time::sleep,
};
use tracing::{info, warn};

use super::{Options, machine::Viewed, recorder::Recorded};
use crate::base::{
    disk::FileDisk,
    driver::Driver,
    failure::{Failure, Outcome},
    properties::{self, ServerConfig},
    random::random_secret,
    remote::{self, RemoteStore},
    tls::NodeTls,
};

/// The interval between checks for changed TLS stores and dynamic `ssl.*` settings.
const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

/// Removes the group's and other users' access to `path`, if it exists. Logs a warning if that is not possible, as on a
/// volume that another user owns.
pub(crate) fn restrict_to_owner(path: &Path) {
    const OTHERS: u32 = 0o077;
    const STICKY: u32 = 0o1000;
    let Ok(mode) = path.metadata().map(|found| found.permissions().mode()) else { return };
    if mode & OTHERS == 0 {
        return;
    }
    // A sticky directory, such as /tmp, is shared on purpose.
    if mode & STICKY != 0 || fs::set_permissions(path, fs::Permissions::from_mode(mode & !OTHERS)).is_err() {
        warn!("{} holds credentials, and other users have access to it: restrict its permissions", path.display());
    }
}

/// Returns `config` with its OAUTHBEARER keys and tokens. This blocks while an identity provider is retried.
pub(super) fn with_oauth(mut config: ServerConfig) -> Outcome<ServerConfig> {
    if !config.node.oauth.is_empty() {
        info!("loading the keys and tokens for OAUTHBEARER");
    }
    let next = "Check the identity provider and the sasl.oauthbearer.* settings, and start again.";
    config.node.oauth = properties::open_oauth(&config).map_err(|why| Failure::new(why).escaped().next(next))?;
    Ok(config)
}

/// Gives `node` the key for its SCRAM nonces, and removes the object store's credentials from it. Fails if the node would write secrets into a recording, which holds its
/// configuration and every frame.
pub(super) fn prepare(config: &ServerConfig, options: &Options, node: &mut NodeConfig) -> Outcome {
    remote::hide_secrets(&mut node.properties);
    if options.record.is_some() {
        check_recordable(config)?;
    }
    if config.secret_source().is_some() {
        node.nonce_key = random_secret();
    }
    Ok(())
}

/// Fails if a recording of the node would hold secrets.
pub(crate) fn check_recordable(config: &ServerConfig) -> Outcome {
    let Some(source) = config.secret_source() else { return Ok(()) };
    Err(Failure::new(format!("cannot record this node: {source}, so the recording would hold secrets"))
        .next("Start it without --record."))
}

/// Fails if the node could not load its TLS stores.
pub(crate) fn check_tls(config: &ServerConfig) -> Outcome {
    if config.controller {
        load_tls(config, Listener::Controller)?;
    }
    if config.broker {
        load_tls(config, Listener::Broker)?;
    }
    Ok(())
}

/// Opens the object store with its credentials, or returns `None` unless `kind` is a broker with tiered storage.
pub(super) fn open_remote_store(config: &ServerConfig, kind: Listener) -> Outcome<Option<RemoteStore>> {
    if kind != Listener::Broker {
        return Ok(None);
    }
    let store = remote::Settings::read(&config.node.properties).and_then(|it| it.map(RemoteStore::open).transpose());
    store.map_err(|why| Failure::new(why).escaped().next("Correct the settings of remote storage and start again."))
}

/// Reads the TLS stores of the node's broker or controller.
pub(super) fn load_tls(config: &ServerConfig, kind: Listener) -> Outcome<Arc<NodeTls>> {
    let tls = NodeTls::load(&config.node, kind == Listener::Broker, config.listener_names(kind));
    tls.map(Arc::new).map_err(|why| Failure::new(why).escaped().next("Correct the ssl.* settings and start again."))
}

/// Encrypts the driver's outbound connections, lets it check proposed TLS stores, and starts a task that keeps the
/// stores current.
pub(super) fn enable_tls<M: Viewed>(driver: &Driver<Injector<Recorded<M>>, FileDisk>, id: NodeId, tls: Arc<NodeTls>) {
    if !tls.is_used() {
        return;
    }
    let (driver, outbound) = (driver.clone(), Arc::clone(&tls));
    driver.set_tls(move |it, conn| outbound.connector(it.machine.machine.is_to_controller(conn)));
    let current = Arc::clone(&tls);
    driver.set_job_runner(move |job| match job {
        Job::CheckStores { dynamic } => {
            let proposed = dynamic.into_iter().map(|(key, value)| (key, value.expose().to_owned())).collect();
            JobResult::StoresChecked(current.validate(&proposed))
        }
        job => super::jobs::run_job(job),
    });
    spawn_local(async move {
        loop {
            sleep(RELOAD_INTERVAL).await;
            let dynamic =
                driver.read(|it, _, _| it.machine.machine.metadata().all_configs(&ConfigResource::broker(id)).clone());
            let tls = Arc::clone(&tls);
            spawn_blocking(move || tls.refresh(&dynamic)).await.expect("reloading must not panic");
        }
    });
}
