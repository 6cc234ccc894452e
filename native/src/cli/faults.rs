//! `status` and the fault injection commands, which reach a running cluster through its control socket.

use std::{path::Path, time::Duration};

use clap::Args;
use lab_common::id::NodeId;
use lab_runtime::view::{Action, DirectoryFault, RemoteStorageFault};
use serde_json::json;

use super::{OneNode, Running, duration_ms, print};
use crate::{
    base::failure::{Failure, Outcome},
    cluster::supervisor::{
        control::{self, Request},
        set_aside,
        status::{Status, wait_until_alive},
        voters::{NonVoter, find_non_voters},
    },
};

#[derive(Debug, Args)]
pub(super) struct DiskArgs {
    #[command(flatten)]
    node: OneNode,
    /// Number of the disk, on a broker with several. Disk 1 also holds the metadata log [default: 1]
    disk: Option<usize>,
}

pub(super) fn disk(args: &DiskArgs, fault: DirectoryFault) -> Outcome {
    node(&args.node, |node| match (args.disk, fault) {
        (None, DirectoryFault::Fail) => Action::DiskFail { node },
        (disk, _) => Action::Directory { node, directory: disk.unwrap_or(1), fault },
    })
}

#[derive(Debug, Args)]
pub(super) struct StartArgs {
    #[command(flatten)]
    node: OneNode,
    /// Wait until the node is alive. A broker is then registered, unfenced and serving clients
    #[arg(long)]
    wait: bool,
    /// How long --wait waits
    #[arg(long, default_value = "60s", value_name = "DURATION", value_parser = duration_ms, requires = "wait")]
    timeout: u64,
}

#[derive(Debug, Args)]
pub(super) struct RemoteStorageArgs {
    /// With cut, requests time out. With fail, they fail immediately. With lose-responses, they take effect, but seem
    /// to fail
    #[arg(value_parser = ["cut", "fail", "slow", "lose-responses", "heal"])]
    fault: String,
    /// Delay that slow adds to each request, in milliseconds
    #[arg(required_if_eq("fault", "slow"))]
    ms: Option<u64>,
    #[command(flatten)]
    on: Running,
}

pub(super) fn remote_storage(args: &RemoteStorageArgs) -> Outcome {
    let fault = match (args.fault.as_str(), args.ms) {
        ("slow", Some(ms)) => RemoteStorageFault::Slow { ms },
        (name, Some(_)) => return Err(Failure::usage(format!("{name} takes no delay; only slow does"))),
        (name, None) => RemoteStorageFault::parse(&[name]).map_err(Failure::usage)?,
    };
    links(&args.on, &Action::RemoteStorage { fault })
}

pub(super) fn start(args: &StartArgs) -> Outcome {
    let (node, dir) = (NodeId(args.node.id), args.node.on.dir.path_to_change()?);
    let action = Action::Start { node };
    perform(&dir, &action)?;
    for controller in find_non_voters(&dir).iter().filter(|it| it.id == node) {
        format!("warning: {controller}").lines().for_each(print::note);
    }

    if args.wait {
        wait_until_alive(node, Duration::from_millis(args.timeout), || status_of(&dir))?;
    }
    report(&args.node.on, &action, |status| state_of(status, node))
}

/// Applies an action, such as kill or pause, to one node of a running cluster. `one` selects the cluster and the node.
pub(super) fn node(one: &OneNode, action: impl FnOnce(NodeId) -> Action) -> Outcome {
    let node = NodeId(one.id);
    act(&one.on, &action(node), |status| state_of(status, node))
}

/// Cuts, slows or restores network links in a running cluster, as `action` specifies. The command-line arguments in
/// `on` select the cluster.
pub(super) fn links(on: &Running, action: &Action) -> Outcome {
    act(on, action, |status| json!(status.links))
}

fn state_of(status: &Status, node: NodeId) -> serde_json::Value {
    json!(status.nodes.iter().find(|known| known.id == node))
}

fn act(on: &Running, action: &Action, led_to: impl FnOnce(&Status) -> serde_json::Value) -> Outcome {
    perform(&on.dir.path_to_change()?, action)?;
    report(on, action, led_to)
}

fn perform(dir: &Path, action: &Action) -> Outcome {
    control::request(dir, &Request::Act { act: action.clone() })?.error.map_or(Ok(()), |error| Err(Failure::new(error)))
}

/// With `--json`, prints `action` and the part of the status that `led_to` selects.
fn report(on: &Running, action: &Action, led_to: impl FnOnce(&Status) -> serde_json::Value) -> Outcome {
    if on.json {
        print::json(&json!({ "asked": action, "now": led_to(&status_of(&on.dir.path())?) }));
    }
    Ok(())
}

pub(super) fn status_of(dir: &Path) -> Outcome<Status> {
    let status = control::request(dir, &Request::Status)?.status;
    status.ok_or_else(|| Failure::new("the cluster is being stopped"))
}

pub(super) fn status(dir: &Path, json: bool) -> Outcome {
    #[derive(serde::Serialize)]
    struct Report<'a> {
        #[serde(flatten)]
        status: &'a Status,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        set_aside: Vec<set_aside::SetAside>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        non_voters: Vec<NonVoter>,
    }

    let set_aside = set_aside::find(dir);
    // A cluster that does not start may have set something aside too.
    let status = status_of(dir).inspect_err(|_| set_aside.iter().for_each(|it| eprintln!("{it}")))?;
    let non_voters = find_non_voters(dir);
    if json {
        print::json(&Report { status: &status, set_aside, non_voters });
        return Ok(());
    }
    let rows: Vec<Vec<String>> = status
        .nodes
        .iter()
        .map(|node| {
            vec![
                node.id.to_string(),
                node.pid.map_or_else(|| "-".into(), |pid| pid.to_string()),
                node.roles.clone(),
                node.address.clone(),
                node.state.clone(),
                node.leaders.to_string(),
                node.replicas.to_string(),
                if node.rss_bytes == 0 { "-".into() } else { format!("{} MiB", node.rss_bytes >> 20) },
            ]
        })
        .collect();
    print::table(&["NODE", "PID", "ROLES", "ADDRESS", "STATE", "LEADS", "REPLICAS", "MEMORY"], &rows);
    let leader = status.quorum.leader.map_or_else(|| "none".into(), |leader| leader.to_string());
    println!("quorum: leader {leader}, epoch {}, high watermark {}", status.quorum.epoch, status.quorum.high_watermark);
    if status.quorum.leader.is_some() {
        println!(
            "partitions: {}, under-replicated {}, without a leader {}",
            status.partitions, status.under_replicated, status.offline
        );
    }
    for controller in &non_voters {
        controller.to_string().lines().for_each(print::line);
    }
    for error in &status.storage_errors {
        println!("storage error on {error}");
    }
    for dir in &status.offline_dirs {
        println!("offline log directory: {dir}");
    }
    if set_aside.iter().any(set_aside::SetAside::is_counted) || status.unserved_records > 0 {
        println!("records that the topics lack: {}", status.unserved_records);
    }
    for dir in &set_aside {
        println!("{dir}");
    }
    for note in &status.stale {
        println!("stale: {note}");
    }
    for link in &status.links {
        println!("link: {link}");
    }
    println!("bootstrap: {}", status.bootstrap);
    if let Some(page) = &status.page {
        println!("page: {page}");
    }
    if let Some(url) = status.schema_registry {
        println!("schema registry: {url}");
    }
    Ok(())
}
