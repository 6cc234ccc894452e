//! The practice cluster: a disposable cluster in the background, with its own directory and free ports.

pub(crate) mod programs;

use std::{
    fs::{self, File},
    net::TcpListener,
    os::unix::{fs::OpenOptionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use lab_runtime::view::Action;
use rustix::process::{Pid, Signal, kill_process};

use super::{
    control::{self, Request},
    layout::{self, Layout},
};
use crate::base::{
    failure::{Failure, Outcome, While},
    random::random_u64,
};

const READY_TIMEOUT: Duration = Duration::from_secs(90);
const STOP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(50);
/// The prefix of the directory of a named practice cluster, which is inside that of the main one.
const NAMED_PREFIX: &str = "cluster-";
/// The number of consecutive ports set aside for each cluster when several run side by side.
pub(crate) const PORT_RANGE: u16 = 200;

/// Returns the directory of the practice cluster with this `name`, or of the main one, which is next to the default
/// directory of `kafka-lab up`.
pub(crate) fn dir(name: Option<&str>) -> Outcome<PathBuf> {
    let main = layout::default_dir().with_file_name("kafka-lab-practice");
    let Some(name) = name else { return Ok(main) };
    reject_link(&main)?;
    Ok(main.join(format!("{NAMED_PREFIX}{name}")))
}

/// Returns the directories of the main practice cluster and of the named ones.
pub(crate) fn dirs() -> Vec<PathBuf> {
    let Ok(main) = dir(None) else { return Vec::new() };
    let entries = fs::read_dir(&main).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.filter(|dir| name(dir).is_some()).chain([main]).collect()
}

/// Returns the name of the practice cluster in `dir`, unless it is the main one.
pub(crate) fn name(dir: &Path) -> Option<&str> {
    dir.file_name()?.to_str()?.strip_prefix(NAMED_PREFIX)
}

fn reject_link(dir: &Path) -> Outcome {
    if dir.is_symlink() {
        return Err(Failure::new(format!("{} is a symbolic link, so it may lead to other data", dir.display()))
            .next("Remove the link and run the command again."));
    }
    Ok(())
}

/// Finds a free base port for running `clusters` local clusters side by side, each with this many brokers and
/// controllers. Cluster `i` starts at the base port plus `i * PORT_RANGE`.
pub(crate) fn free_ports(brokers: u16, controllers: u16, clusters: u16) -> Outcome<u16> {
    let offsets = (0..brokers).chain((0..controllers).map(|i| 100 + i));
    let offsets: Vec<u16> = offsets.flat_map(|offset| (0..clusters).map(move |i| i * PORT_RANGE + offset)).collect();
    let free = |port: u16| offsets.iter().all(|offset| TcpListener::bind(("127.0.0.1", port + offset)).is_ok());
    // Stay below the ephemeral port range.
    let mut tried = (0..200).map(|_| 21_000 + (random_u64() % 10_000) as u16);
    tried.find(|&port| free(port)).ok_or_else(|| Failure::new("no free ports were found on 127.0.0.1"))
}

/// Starts an empty practice cluster, a disposable cluster that runs in the background, and waits until it is ready. Any
/// previous one in `dir` is removed first. `options` are passed to `kafka-lab up`.
pub(crate) fn start(dir: &Path, options: &[String]) -> Outcome {
    remove(dir)?;
    let what = || format!("cannot start a practice cluster in {}", dir.display());
    fs::create_dir_all(dir).doing(what)?;
    let log_path = dir.join("up.log");
    // The output includes the page's token.
    let log = File::options().write(true).create_new(true).mode(0o600).open(&log_path).doing(what)?;
    let mut up = Command::new(std::env::current_exe().doing(what)?);
    up.args(["up", "--http", "127.0.0.1:0", "--dir"]).arg(dir).args(options);
    // In its own process group, it survives a Ctrl-C that is meant for a later command.
    up.stdin(Stdio::null()).stdout(log.try_clone().doing(what)?).stderr(log).process_group(0);
    let (mut child, began) = (up.spawn().doing(what)?, Instant::now());
    loop {
        let has_ended = child.try_wait().doing(what)?.is_some();
        let printed = fs::read_to_string(&log_path).doing(what)?;
        if has_ended || began.elapsed() > READY_TIMEOUT {
            remove(dir)?;
            return Err(Failure::new(format!("the practice cluster did not start:\n{}", printed.trim_end())));
        }
        if printed.contains("\nready bootstrap=") {
            return Ok(());
        }
        thread::sleep(POLL);
    }
}

/// Stops the practice cluster in `dir`, its programs and the named clusters inside it, and deletes the directory if
/// there is one.
pub(crate) fn remove(dir: &Path) -> Outcome {
    reject_link(dir)?;
    if !dir.exists() {
        return Ok(());
    }
    programs::kill_all(dir)?;
    for entry in fs::read_dir(dir).doing(|| format!("cannot read {}", dir.display()))?.flatten() {
        if name(&entry.path()).is_some() && entry.path().is_dir() {
            remove(&entry.path())?;
        }
    }
    let began = Instant::now();
    while Layout::lock_for_removal(dir).is_err() {
        if began.elapsed() > STOP_TIMEOUT {
            return Layout::lock_for_removal(dir).map(drop);
        }
        ask_to_stop(dir);
        thread::sleep(POLL);
    }
    fs::remove_dir_all(dir).doing(|| format!("cannot remove {}", dir.display()))
}

fn ask_to_stop(dir: &Path) {
    // `read` returns process ids only while their supervisor is running.
    let Ok(Some(file)) = layout::read(dir) else { return };
    // The data is about to be deleted, so a controlled shutdown would only take time.
    for node in file.nodes.iter().filter(|node| node.pid.is_some()) {
        let _ = control::request(dir, &Request::Act { act: Action::Kill { node: node.id } });
    }
    if let Some(pid) = file.supervisor_pid.and_then(|pid| Pid::from_raw(pid as i32)) {
        let _ = kill_process(pid, Signal::TERM);
    }
}

/// Spawns a thread that exits this process when the cluster in `dir` stops, so that a client started by `kafka-lab
/// practice` does not outlive it.
pub(crate) fn exit_with_cluster(dir: &Path) {
    let Some(mut socket) = control::connect(dir) else { return };
    thread::spawn(move || {
        // The supervisor sends nothing, so this returns when it exits.
        let _ = std::io::copy(&mut socket, &mut std::io::sink());
        std::process::exit(1);
    });
}
