//! Observes and signals the processes that a test has started.
//!
//! It reads `/proc` where that exists, because a minimal Linux has no `ps`. With neither, it panics, so that no test
//! mistakes a running process for one that has exited.

use std::{fs, path::Path, process::Command};

use rustix::process::{Pid, Signal, kill_process};

/// Whether the process `pid` exists, and is not a zombie.
pub(crate) fn alive(pid: u32) -> bool {
    Source::of_this_system().is_alive(pid)
}

/// Returns the processes whose command line contains `text`.
pub(crate) fn with_argument(text: &str) -> Vec<u32> {
    Source::of_this_system().with_argument(text)
}

/// Sends the signal `name`, such as `TERM`, to the process `pid`, which may have exited.
pub(crate) fn signal(pid: u32, name: &str) {
    let signal = match name {
        "CONT" => Signal::CONT,
        "HUP" => Signal::HUP,
        "INT" => Signal::INT,
        "KILL" => Signal::KILL,
        "STOP" => Signal::STOP,
        "TERM" => Signal::TERM,
        _ => panic!("unknown signal {name}"),
    };
    let _ = kill_process(Pid::from_raw(pid as i32).expect("a process ID is positive"), signal);
}

/// A source of information about processes.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    Proc,
    Ps,
}

impl Source {
    pub(crate) fn of_this_system() -> Self {
        if Path::new("/proc/self/task").is_dir() { Self::Proc } else { Self::Ps }
    }

    pub(crate) fn is_alive(self, pid: u32) -> bool {
        match self {
            // A process's ports stay in use until its last thread exits.
            Self::Proc => read_each(&format!("/proc/{pid}/task"), "stat")
                .iter()
                .any(|(_, stat)| stat.rsplit_once(") ").is_some_and(|(_, state)| !state.starts_with('Z'))),
            Self::Ps => ps("stat=").iter().any(|(listed, state)| *listed == pid && !state.starts_with('Z')),
        }
    }

    pub(crate) fn with_argument(self, text: &str) -> Vec<u32> {
        let commands = match self {
            Self::Proc => read_each("/proc", "cmdline"),
            Self::Ps => ps("args="),
        };
        commands.into_iter().filter(|(_, command)| command.contains(text)).map(|(pid, _)| pid).collect()
    }
}

/// Returns the ID and the `file` of each process or thread in `directory`.
fn read_each(directory: &str, file: &str) -> Vec<(u32, String)> {
    let read = |entry: fs::DirEntry| {
        let id = entry.file_name().to_str()?.parse().ok()?;
        let content = fs::read(entry.path().join(file)).ok()?;
        Some((id, String::from_utf8_lossy(&content).into_owned()))
    };
    fs::read_dir(directory).into_iter().flatten().flatten().filter_map(read).collect()
}

/// Returns the ID and the `column` of each process that `ps` lists.
fn ps(column: &str) -> Vec<(u32, String)> {
    let output = Command::new("ps").args(["-A", "-ww", "-o", "pid=", "-o", column]).output();
    let output = output.expect("the tests need /proc or ps");

    let parse = |line: &str| {
        let (pid, value) = line.trim_start().split_once(' ')?;
        Some((pid.parse().ok()?, value.trim_start().to_owned()))
    };
    let rows: Vec<(u32, String)> = String::from_utf8_lossy(&output.stdout).lines().filter_map(parse).collect();
    let lists_this_process = rows.iter().any(|(pid, _)| *pid == std::process::id());
    assert!(lists_this_process, "ps does not list the test itself: {}", String::from_utf8_lossy(&output.stderr));
    rows
}
