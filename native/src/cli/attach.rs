//! `attach`: serves the page for an externally managed cluster.

use clap::Args;
use tokio::{
    runtime::Builder,
    select,
    signal::unix::{SignalKind, signal},
};

use super::{Bootstrap, print, schemas::RegistryArgs, serve::PageHosts};
use crate::{
    base::failure::{Outcome, While},
    cluster::{
        attach::Attached,
        browse::Browser,
        http::{self, Access, Files},
    },
};

#[derive(Debug, Args)]
pub(super) struct AttachArgs {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Address to serve the web page on [default: 127.0.0.1:8080, or a free port if that is in use]
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    #[command(flatten)]
    hosts: PageHosts,
    /// Let the page change the cluster: produce records, create, change and delete topics, and reset offsets
    #[arg(long)]
    allow_writes: bool,
    #[command(flatten)]
    registry: RegistryArgs,
}

pub(super) fn run(args: &AttachArgs, page: Files) -> Outcome {
    let sockets = http::listen(args.http.as_deref())?;
    let address = sockets.address;
    let registry = args.registry.client(&args.bootstrap)?;
    let (attached, handle) = Attached::open(args.bootstrap.target()?, args.allow_writes)?;
    let seen = handle.view.borrow().headline().len();
    print::line(&format!("cluster {} at {}: {seen} partitions", handle.cluster_id, handle.bootstrap));
    if !args.allow_writes {
        println!("the page is read-only; --allow-writes lets it change the cluster");
    }
    let command_config = args.bootstrap.client_config()?;
    let has_credentials = registry.as_ref().is_some_and(|registry| registry.has_credentials());
    let access =
        Access::new(address, command_config.is_some() || !args.bootstrap.properties.is_empty() || has_credentials);
    let access = access.with_names(args.http.as_deref(), &args.hosts.http_host);
    println!("{}", access.announcement_of("topics"));
    let browser = Browser::attached(handle, command_config, registry);
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = runtime.block_on(async {
        let mut term = signal(SignalKind::terminate()).doing(|| "cannot listen for signals".into())?;
        println!("ready http=http://{address}/");
        select! {
            result = http::serve_browser(sockets, Some(browser), page, access) => result,
            result = attached.run() => result,
            _ = term.recv() => Ok(()),
            _ = tokio::signal::ctrl_c() => Ok(()),
        }
    });
    // Do not wait for a poll that is blocked on an unresponsive broker.
    runtime.shutdown_background();
    result
}
