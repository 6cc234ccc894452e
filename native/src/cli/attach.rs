//! `attach`: serves the page for an externally managed cluster.

use clap::Args;
use tokio::{
    runtime::Builder,
    select,
    signal::unix::{SignalKind, signal},
};

use super::{Bootstrap, print};
use crate::{
    base::failure::{Outcome, While},
    cluster::{
        attach::Attached,
        http::{self, Access, Files},
    },
};

#[derive(Debug, Args)]
pub(super) struct AttachArgs {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Address to serve the web page on
    #[arg(long, default_value = "127.0.0.1:8080", value_name = "HOST:PORT")]
    http: String,
}

pub(super) fn run(args: &AttachArgs, page: Files) -> Outcome {
    let (listener, address) = http::bind(&args.http)?;
    let (attached, handle) = Attached::new(&args.bootstrap.target()?)?;
    let seen = handle.view.borrow().headline().len();
    print::line(&format!("cluster {} at {}: {seen} partitions", handle.cluster_id, handle.bootstrap));
    let access = Access::new(address, args.bootstrap.client_config()?.is_some());
    println!("{}", access.announcement());
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = runtime.block_on(async {
        let mut term = signal(SignalKind::terminate()).doing(|| "cannot listen for signals".into())?;
        println!("ready http=http://{address}/");
        select! {
            result = http::serve_with(listener, Some(handle), page, access) => result,
            result = attached.run() => result,
            _ = term.recv() => Ok(()),
            _ = tokio::signal::ctrl_c() => Ok(()),
        }
    });
    // Do not wait for a poll that is blocked on an unresponsive broker.
    runtime.shutdown_background();
    result
}
