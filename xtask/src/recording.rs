//! Short recordings of real and simulated nodes, which the stage `wasm` replays in the page's module.

use std::{
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{cluster, peer};

/// Records the inputs of a simulated controller and broker, and returns the files.
pub(crate) fn of_simulated_nodes(sh: &Shell, binary: &Path) -> Result<Vec<PathBuf>> {
    let dir = crate::target().join("recorded-simulation");
    sh.remove_path(&dir)?;
    cmd!(sh, "{binary} sim --scenario one-broker --seed 3 --for 8s --record {dir}").quiet().run()?;
    Ok(sh.read_dir(dir)?)
}

/// Records the inputs of a real controller and broker, and returns the files. The broker is killed and restarted once.
pub(crate) fn of_real_nodes(sh: &Shell, binary: &Path) -> Result<Vec<PathBuf>> {
    let dir = crate::target().join("recorded");
    sh.remove_path(&dir)?;
    let port = cluster::free_range()?;
    let bootstrap = format!("127.0.0.1:{port}");
    let http = format!("127.0.0.1:{}", peer::free_port()?);
    let mut up = Command::new(binary)
        .args(["up", "--record", "--brokers", "1", "--controllers", "1", "--http", &http])
        .args(["--port", &port.to_string(), "--dir"])
        .arg(&dir)
        .stdout(Stdio::piped())
        .spawn()?;
    let lived = run_workload(sh, binary, &dir, &bootstrap, &mut up);
    let pid = up.id().to_string();
    cmd!(sh, "kill -TERM {pid}").quiet().run()?;
    let ended = up.wait()?;
    lived?;
    ensure!(ended.success(), "the recorded cluster exited with {ended}");

    let mut files = Vec::new();
    let mut inputs = 0;
    for (name, clean) in [("node-101/recording", true), ("node-1/recording", false), ("node-1/recording.2", true)] {
        let path = dir.join(name);
        let printed = cmd!(sh, "{binary} replay {path} --json").quiet().read()?;
        let replayed: serde_json::Value = serde_json::from_str(&printed)?;
        ensure!(replayed["ended"] == clean, "{name} should have ended {}cleanly", if clean { "" } else { "un" });
        inputs += replayed["inputs"].as_u64().context("replay printed no number of inputs")?;
        files.push(path);
    }
    ensure!(inputs > 300, "the real nodes recorded only {inputs} inputs");
    Ok(files)
}

/// Waits until the `kafka-lab up` process is ready, then runs the workload to be recorded. The workload produces 100
/// records, kills and restarts the broker, produces 100 more, and consumes all 200.
fn run_workload(sh: &Shell, binary: &Path, dir: &Path, bootstrap: &str, up: &mut Child) -> Result<()> {
    let mut lines = BufReader::new(up.stdout.take().expect("piped")).lines();
    if !lines.by_ref().map_while(|line| line.ok()).any(|line| line.starts_with("ready bootstrap=")) {
        bail!("the cluster to be recorded did not start");
    }
    let orders: String = (0..100).map(|number| format!("order {number}\n")).collect();
    // The broker compresses with libzstd, which the replay does not have.
    cmd!(sh, "{binary} topics create orders --partitions 2 --config compression.type=zstd --bootstrap {bootstrap}")
        .quiet()
        .ignore_stdout()
        .run()?;
    cmd!(sh, "{binary} produce orders --bootstrap {bootstrap}").quiet().ignore_stderr().stdin(&orders).run()?;
    cmd!(sh, "{binary} kill 1 --dir {dir}").quiet().ignore_stdout().run()?;
    cmd!(sh, "{binary} start 1 --dir {dir}").quiet().ignore_stdout().run()?;
    cmd!(sh, "{binary} produce orders --bootstrap {bootstrap}").quiet().ignore_stderr().stdin(&orders).run()?;
    let read = cmd!(sh, "{binary} consume orders --exit --bootstrap {bootstrap}").quiet().ignore_stderr().read()?;
    ensure!(read.lines().count() == 200, "{} records of 200 came back", read.lines().count());
    Ok(())
}
