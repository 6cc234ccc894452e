//! Apache Kafka from Maven Central, used as the reference: its jars, nodes and tools.

use std::{
    net::TcpListener,
    ops::Range,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};

use crate::tools::{print_status, which};

/// The reference release. Tests outside this crate read the same file.
pub const VERSION: &str = include_str!("../kafka-version.txt").trim_ascii();

/// Returns the directory of Kafka's jars, fetching them with Maven if needed. Without Java or Maven, prints the reason
/// and returns `None`.
pub fn jars() -> Result<Option<PathBuf>> {
    fetch("reference", VERSION, &["kafka_2.13", "kafka-tools", "kafka-streams"])
}

/// Like [`jars`], for a Connect worker with MirrorMaker 2 and the file connectors.
pub fn connector_jars() -> Result<Option<PathBuf>> {
    fetch("connectors", VERSION, &["connect-runtime", "connect-mirror", "connect-file"])
}

/// Like [`jars`], for a broker with `LocalTieredStorage`, the remote storage plug-in of Kafka's own tests.
pub fn tiered_jars() -> Result<Option<PathBuf>> {
    fetch("tiered", VERSION, &["kafka_2.13", "kafka-storage:test-fixtures"])
}

/// Returns the directory of the broker jars of the Apache Kafka release `version`. Like [`jars`], it fetches them with
/// Maven if needed, and returns `None` without Java or Maven.
pub fn broker_jars(version: &str) -> Result<Option<PathBuf>> {
    fetch(version, version, &["kafka_2.13"])
}

/// Fetches `artifacts` of the Kafka release `version`, and a logger, into `target/peer/NAME/libs`.
pub fn fetch(name: &str, version: &str, artifacts: &[&str]) -> Result<Option<PathBuf>> {
    let kafka = artifacts.iter().map(|artifact| ["org.apache.kafka", artifact, version]);
    let artifacts: Vec<_> = kafka.chain([["org.slf4j", "slf4j-simple", "1.7.36"]]).collect();
    fetch_artifacts(&format!("target/peer/{name}/libs"), &artifacts)
}

/// Downloads Maven `artifacts`, each [group, name, version], and their dependencies into `directory` under the
/// workspace root. A name may end with `:CLASSIFIER`. Returns the path, or `None` if Java or Maven is missing.
pub fn fetch_artifacts(directory: &str, artifacts: &[[&str; 3]]) -> Result<Option<PathBuf>> {
    let libs = crate::root().join(directory);
    if which("java").is_none() {
        print_status("not found: java. Comparisons with Apache Kafka are skipped; install a JDK 25 or newer.");
        return Ok(None);
    }
    std::fs::create_dir_all(&libs)?;
    // Test stages that run at the same time may need the same jars.
    let lock = std::fs::File::create(libs.with_file_name("lock"))?;
    lock.lock()?;
    // A download for an earlier artifact list may be incomplete.
    let (complete, expected) = (libs.join(".complete"), pom_text(artifacts));
    if std::fs::read_to_string(&complete).is_ok_and(|there| there == expected) {
        return Ok(Some(libs));
    }
    if which("mvn").is_none() {
        print_status("not found: mvn. Comparisons with Apache Kafka are skipped; install Maven.");
        return Ok(None);
    }
    let names = artifacts.iter().map(|[_, name, version]| format!("{name} {version}")).collect::<Vec<_>>().join(", ");
    print_status(&format!("fetching {names} with Maven"));
    // The jars of an earlier list would share the class path with the new ones.
    std::fs::remove_dir_all(&libs)?;
    let pom = libs.with_file_name("pom.xml");
    std::fs::write(&pom, &expected)?;
    let status = Command::new("mvn")
        .args(["-q", "-f"])
        .arg(&pom)
        .arg("dependency:copy-dependencies")
        .arg(format!("-DoutputDirectory={}", libs.display()))
        .status()?;
    ensure!(status.success(), "Maven could not fetch {names}: {status}");
    std::fs::write(complete, expected)?;
    Ok(Some(libs))
}

fn pom_text(artifacts: &[[&str; 3]]) -> String {
    let dependency = |[group, artifact, version]: &[&str; 3]| {
        let (artifact, classifier) = match artifact.split_once(':') {
            Some((artifact, classifier)) => (artifact, format!("<classifier>{classifier}</classifier>")),
            None => (*artifact, String::new()),
        };
        format!(
            "<dependency><groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version>\
             {classifier}</dependency>"
        )
    };
    format!(
        "<project><modelVersion>4.0.0</modelVersion><groupId>lab</groupId><artifactId>peer</artifactId><version>1</version>\
         <dependencies>{}</dependencies></project>\n",
        artifacts.iter().map(dependency).collect::<String>(),
    )
}

/// Returns a command that runs a main class from Kafka's jars.
pub fn java(libs: &Path, class: &str) -> Command {
    let mut command = Command::new("java");
    command.arg("-cp").arg(libs.join("*")).arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=error").arg(class);
    command
}

/// An Apache Kafka cluster on the loopback interface, by default of combined broker and controller nodes. The processes
/// are killed on drop.
pub struct Peer {
    nodes: Vec<Child>,
    /// The command that started each node, kept so that the node can be restarted.
    commands: Vec<Command>,
    pub bootstrap: String,
    pub dir: tempfile::TempDir,
}

impl Peer {
    pub fn up(libs: &Path, count: usize) -> Result<Self> {
        Self::up_with(libs, count, &[])
    }

    /// Starts an Apache Kafka cluster of `count` nodes from the jars in `libs`, with `config` added to each
    /// `server.properties`. It does not wait for the nodes to listen.
    pub fn up_with(libs: &Path, count: usize, config: &[(&str, &str)]) -> Result<Self> {
        Self::start_nodes(libs, count, 0..count, config)
    }

    /// Like [`Self::up_with`], but the `count` nodes are only brokers, and one further node is the controller.
    pub fn up_with_own_controller(libs: &Path, count: usize, config: &[(&str, &str)]) -> Result<Self> {
        Self::start_nodes(libs, count, count..count + 1, config)
    }

    /// Starts a cluster whose first `count` nodes are brokers, and whose nodes at the indexes `controllers` are voters.
    fn start_nodes(libs: &Path, count: usize, controllers: Range<usize>, config: &[(&str, &str)]) -> Result<Self> {
        let dir = tempfile::tempdir()?;
        let ports: Vec<(u16, u16)> =
            (0..controllers.end).map(|_| Ok((free_port()?, free_port()?))).collect::<Result<_>>()?;
        let voters = Vec::from_iter(controllers.clone().map(|i| format!("{}@127.0.0.1:{}", i + 1, ports[i].1)));
        let replicas = count.min(3);
        let id = String::from_utf8(java(libs, "kafka.tools.StorageTool").arg("random-uuid").output()?.stdout)?;
        let (mut nodes, mut commands) = (Vec::new(), Vec::new());
        for (i, (client, controller)) in ports.iter().enumerate() {
            let file = dir.path().join(format!("node{}.properties", i + 1));
            let for_clients = format!("PLAINTEXT://127.0.0.1:{client}");
            let for_quorum = format!("CONTROLLER://127.0.0.1:{controller}");
            let (roles, listeners, advertised) = match (i < count, controllers.contains(&i)) {
                (true, true) => ("broker,controller", format!("{for_clients},{for_quorum}"), for_clients),
                (true, false) => ("broker", for_clients.clone(), for_clients),
                (false, _) => ("controller", for_quorum.clone(), for_quorum),
            };
            let mut text = format!(
                "process.roles={roles}\nnode.id={}\ncontroller.quorum.voters={}\nlisteners={listeners}\n\
                 advertised.listeners={advertised}\ncontroller.listener.names=CONTROLLER\n\
                 log.dirs={}\noffsets.topic.replication.factor={replicas}\n",
                i + 1,
                voters.join(","),
                dir.path().join(format!("data{}", i + 1)).display(),
            );
            config.iter().for_each(|(key, value)| text += &format!("{key}={value}\n"));
            std::fs::write(&file, text)?;
            let format =
                java(libs, "kafka.tools.StorageTool").args(["format", "-t", id.trim(), "-c"]).arg(&file).output()?;
            ensure!(format.status.success(), "kafka-storage format: {}", String::from_utf8_lossy(&format.stderr));
            let mut node = Command::new("java");
            // A benchmark subtracts the CPU time of the compiler threads, so they must not exit.
            node.arg("-XX:-UseDynamicNumberOfCompilerThreads");
            node.args(["-Xms512m", "-Xmx512m", "-XX:+UseG1GC", "-cp"]).arg(libs.join("*"));
            node.args(["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "kafka.Kafka"]).arg(&file);
            nodes.push(node.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?);
            commands.push(node);
        }
        let bootstrap =
            ports[..count].iter().map(|(client, _)| format!("127.0.0.1:{client}")).collect::<Vec<_>>().join(",");
        Ok(Self { nodes, commands, bootstrap, dir })
    }

    /// Starts one ZooKeeper server and one broker, for releases before 4.0.
    pub fn up_with_zookeeper(libs: &Path) -> Result<Self> {
        let (dir, zookeeper, client) = (tempfile::tempdir()?, free_port()?, free_port()?);
        let data = dir.path().display();
        let zookeeper_config = format!(
            "dataDir={data}/zookeeper\nclientPort={zookeeper}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
        );
        let broker_config = format!(
            "broker.id=1\nzookeeper.connect=127.0.0.1:{zookeeper}\nzookeeper.connection.timeout.ms=120000\n\
             listeners=PLAINTEXT://127.0.0.1:{client}\nlog.dirs={data}/data1\noffsets.topic.replication.factor=1\n"
        );
        let mut peer = Self { nodes: Vec::new(), commands: Vec::new(), bootstrap: format!("127.0.0.1:{client}"), dir };
        for (class, config) in
            [("org.apache.zookeeper.server.ZooKeeperServerMain", zookeeper_config), ("kafka.Kafka", broker_config)]
        {
            let file = peer.dir.path().join(format!("{class}.properties"));
            std::fs::write(&file, config)?;
            let mut node = java(libs, class);
            peer.nodes.push(node.arg(file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?);
            peer.commands.push(node);
        }
        Ok(peer)
    }

    /// Kills the node at the 0-based `index` with SIGKILL, and starts it again with its data.
    pub fn kill_and_start(&mut self, index: usize) -> Result<()> {
        self.kill(index)?;
        self.start(index)
    }

    pub fn kill(&mut self, index: usize) -> Result<()> {
        self.nodes[index].kill()?;
        self.nodes[index].wait()?;
        Ok(())
    }

    pub fn start(&mut self, index: usize) -> Result<()> {
        self.nodes[index] = self.commands[index].spawn()?;
        Ok(())
    }

    /// Stops the node with SIGTERM, and waits for its controlled shutdown.
    pub fn stop(&mut self, index: usize) -> Result<()> {
        self.signal(index, Signal::TERM)?;
        self.nodes[index].wait()?;
        Ok(())
    }

    /// Suspends the node with SIGSTOP. Its connections stay open.
    pub fn pause(&self, index: usize) -> Result<()> {
        self.signal(index, Signal::STOP)
    }

    pub fn resume(&self, index: usize) -> Result<()> {
        self.signal(index, Signal::CONT)
    }

    /// Removes the partitions and checkpoints of a node that is down. Its identity and its metadata log stay, because a
    /// controller that loses its log may break the quorum's guarantees.
    pub fn empty_log_directory(&self, index: usize) -> Result<()> {
        const KEPT: [&str; 3] = ["meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0"];

        for entry in std::fs::read_dir(self.dir.path().join(format!("data{}", index + 1)))? {
            let path = entry?.path();
            if KEPT.iter().any(|name| path.ends_with(name)) {
                continue;
            }

            if path.is_dir() {
                std::fs::remove_dir_all(path)?;
            } else {
                std::fs::remove_file(path)?;
            }
        }
        Ok(())
    }

    fn signal(&self, index: usize, signal: Signal) -> Result<()> {
        Ok(kill_process(Pid::from_child(&self.nodes[index]), signal)?)
    }

    pub fn pids(&self) -> Vec<u32> {
        self.nodes.iter().map(Child::id).collect()
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}

pub fn free_port() -> Result<u16> {
    Ok(TcpListener::bind("127.0.0.1:0").context("finding a free port")?.local_addr()?.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maven_projects_use_the_reference_release() {
        let sh = crate::tools::shell().unwrap();
        let files = crate::tidy::files(&crate::root()).unwrap();
        let mut checked = 0;
        for pom in files.iter().filter(|file| file.to_string_lossy().ends_with("pom.xml")) {
            let text = sh.read_file(pom).unwrap();
            for dependency in text.split("<groupId>org.apache.kafka</groupId>").skip(1) {
                let dependency = dependency.split("</dependency>").next().unwrap();
                let is_managed = !dependency.contains("<version>");
                assert!(
                    is_managed || dependency.contains(&format!(">{VERSION}<")),
                    "{} does not use {VERSION}",
                    pom.display()
                );
                checked += 1;
            }
        }
        assert!(checked > 0);
    }
}
