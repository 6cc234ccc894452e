//! The control socket in the cluster directory, through which the CLI reaches a running supervisor. Each request and
//! reply is one JSON line.

use std::{
    fs::{self, Permissions},
    io::{BufRead, BufReader, Write},
    os::unix::{
        fs::{MetadataExt, PermissionsExt},
        net::UnixStream as StdUnixStream,
    },
    path::Path,
    time::Duration,
};

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ActiveView};
use serde::{Deserialize, Serialize};
use tokio::net::UnixListener;

pub(crate) use super::brokers::BrokerChange;
use super::{
    Handle,
    faults::{FaultChange, ListedFault},
    socket_path::SocketPath,
    status::Status,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    server::node::channel,
};

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "ask", rename_all = "snake_case")]
pub(crate) enum Request {
    Status,
    Act {
        act: Action,
    },
    /// Requests the brokers and partitions as the active controller has them now.
    Assignment,
    Brokers {
        change: BrokerChange,
    },
    Faults {
        change: FaultChange,
    },
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reply {
    pub error: Option<String>,
    pub status: Option<Status>,
    /// The response to [`Request::Assignment`], or `None` if no active controller reported in time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assignment: Option<ActiveView>,
    /// The broker that a successful [`Request::Brokers`] concerned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broker: Option<NodeId>,
    /// The request faults after a successful [`Request::Faults`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) faults: Vec<ListedFault>,
}

/// A request to a cluster's supervisor process, tagged with the cluster directory that it is meant for. A copied
/// directory may still link to the original's control socket, so the supervisor ignores requests for other directories.
#[derive(Debug, Serialize, Deserialize)]
struct Addressed {
    #[serde(flatten)]
    request: Request,
    /// The device and inode number of the cluster directory that the request is meant for.
    dir: Option<DirId>,
}

/// Identifies a directory by its device and inode number.
type DirId = (u64, u64);

fn dir_id(dir: &Path) -> Option<DirId> {
    fs::metadata(dir).ok().map(|metadata| (metadata.dev(), metadata.ino()))
}

/// Connects to the supervisor of the cluster in `dir`, if one is running.
pub(super) fn connect(dir: &Path) -> Option<StdUnixStream> {
    let socket = SocketPath::of(dir).ok()?;
    if socket.path.is_symlink() { None } else { StdUnixStream::connect(&socket.path).ok() }
}

/// Creates the control socket in the cluster directory `dir`, and forwards status and action requests from the CLI to
/// `handle` in a background task. Any existing socket is replaced, because the caller holds the directory's lock.
pub(crate) fn serve(dir: &Path, handle: Handle) -> Outcome {
    let socket = SocketPath::of(dir)?;
    let path = &socket.path;
    let _ = fs::remove_file(path);
    let listener = UnixListener::bind(path).doing(|| format!("cannot create {}", path.display()))?;
    // Access to the socket allows killing processes, so restrict it to the owner.
    fs::set_permissions(path, Permissions::from_mode(0o600))
        .doing(|| format!("cannot set the permissions of {}", path.display()))?;
    let own_id = dir_id(dir);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let handle = handle.clone();
            tokio::spawn(async move {
                let (mut lines, mut writer) = channel::split(stream);
                while let Some(request) = lines.next::<Addressed>().await {
                    if request.as_ref().is_ok_and(|request| request.dir != own_id) {
                        break;
                    }
                    let reply = match request {
                        Ok(addressed) => respond(&handle, addressed.request).await,
                        Err(error) => Reply { error: Some(error.to_string()), ..Reply::default() },
                    };
                    if writer.send(&reply).await.is_err() {
                        break;
                    }
                }
            });
        }
    });
    Ok(())
}

async fn respond(handle: &Handle, request: Request) -> Reply {
    let mut reply = Reply::default();
    match request {
        Request::Status => reply.status = handle.status().await,
        Request::Act { act } => reply.error = handle.act(act).await.err(),
        Request::Assignment => reply.assignment = handle.assignment().await,
        Request::Faults { change } => match handle.change_faults(change).await {
            Ok(listed) => reply.faults = listed,
            Err(error) => reply.error = Some(error),
        },
        Request::Brokers { change } => match handle.change_brokers(change).await {
            Ok(broker) => reply.broker = Some(broker),
            Err(error) => reply.error = Some(error),
        },
    }
    reply
}

/// Changes or lists the request faults of the cluster in `dir`, and returns those that are then set.
pub(crate) fn change_faults(dir: &Path, change: FaultChange) -> Outcome<Vec<ListedFault>> {
    let reply = request(dir, &Request::Faults { change })?;
    reply.error.map_or(Ok(reply.faults), |error| Err(Failure::new(error)))
}

/// Sends a request to the supervisor of the cluster in `dir`, and returns its reply.
pub(crate) fn request(dir: &Path, request: &Request) -> Outcome<Reply> {
    let none = || {
        Failure::new(format!("no cluster is running in {}", dir.display()))
            .next("Start one with `kafka-lab up`, or specify its directory with --dir.")
    };
    let mut stream = connect(dir).ok_or_else(none)?;
    let what = || "the supervisor did not respond".to_owned();
    stream.set_read_timeout(Some(Duration::from_secs(30))).doing(what)?;
    let mut line = serde_json::to_vec(&Addressed { request: request.clone(), dir: dir_id(dir) }).expect("plain data");
    line.push(b'\n');
    stream.write_all(&line).doing(what)?;
    let mut response = String::new();
    if BufReader::new(stream).read_line(&mut response).doing(what)? == 0 {
        return Err(none());
    }
    serde_json::from_str(&response).doing(what)
}
