//! Test support: Apache Kafka's jars, for its tools and its Java clients.

use std::{
    env, fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};

use super::skip;

/// The reference release of Apache Kafka.
pub(crate) const VERSION: &str = include_str!("../../../xtask/kafka-version.txt").trim_ascii();
/// The scripts of Apache Kafka's distribution that exercises and error pages may run, with their main classes.
const SCRIPTS: [(&str, &str); 10] = [
    ("kafka-run-class.sh", ""),
    ("kafka-acls.sh", "org.apache.kafka.tools.AclCommand"),
    ("kafka-configs.sh", "org.apache.kafka.tools.ConfigCommand"),
    ("kafka-consumer-groups.sh", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
    ("kafka-topics.sh", "org.apache.kafka.tools.TopicCommand"),
    ("kafka-console-producer.sh", "org.apache.kafka.tools.ConsoleProducer"),
    ("kafka-console-consumer.sh", "org.apache.kafka.tools.consumer.ConsoleConsumer"),
    ("connect-standalone.sh", "org.apache.kafka.connect.cli.ConnectStandalone"),
    ("connect-distributed.sh", "org.apache.kafka.connect.cli.ConnectDistributed"),
    ("connect-mirror-maker.sh", "org.apache.kafka.connect.mirror.MirrorMaker"),
];

/// A local installation of Apache Kafka's jars, whose tools the tests run with Java.
pub(crate) struct Kafka {
    pub class_path: String,
}

impl Kafka {
    /// Locates Apache Kafka's jars, or returns `None` if they or Java are missing. Searches those that `cargo xtask`
    /// fetches, `$PEER_DIR/libs`, and the local Maven repository.
    pub(crate) fn find() -> Option<Self> {
        if Command::new("java").arg("-version").output().is_err() {
            skip::missing_tool("java");
            return None;
        }
        let mut folders = vec![fetched("reference")];
        folders.extend(env::var_os("PEER_DIR").map(|peer| Path::new(&peer).join("libs")));
        let tools = format!("kafka-tools-{VERSION}.jar");
        if let Some(folder) = folders.iter().find(|folder| folder.join(&tools).exists()) {
            return Some(Self { class_path: folder.join("*").display().to_string() });
        }
        let repository = Path::new(&env::var_os("HOME").unwrap_or_default()).join(".m2/repository");
        if repository.join(format!("org/apache/kafka/kafka-tools/{VERSION}")).join(&tools).exists() {
            let mut jars = Vec::new();
            collect_jars(&repository, &mut jars);
            // The repository may also hold other releases of Kafka and of its libraries. The first on the class path wins.
            jars.sort_by_cached_key(|jar| {
                let version = jar.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
                let numbers: Vec<u32> = version.split(['.', '-']).map_while(|part| part.parse().ok()).collect();
                (version != VERSION, std::cmp::Reverse(numbers))
            });
            let jars: Vec<String> = jars.iter().map(|jar| jar.display().to_string()).collect();
            return Some(Self { class_path: jars.join(":") });
        }
        skip::missing_tool("Kafka's jars");
        None
    }

    /// Fills `home` with the `bin` and `libs` directories of a distribution, which Maven does not publish. Returns
    /// false, and reports a skip, unless the jars are those that `cargo xtask` fetches.
    #[allow(dead_code, reason = "only the tests of exercises and error pages need a distribution")]
    pub(crate) fn write_distribution(home: &Path) -> bool {
        let (mut reference, mut worker) = (Vec::new(), Vec::new());
        collect_jars(&fetched("reference"), &mut reference);
        collect_jars(&fetched("connectors"), &mut worker);
        // A distribution includes the file connectors, but leaves them off its class path.
        let files = worker.iter().position(|jar| jar.to_string_lossy().contains("/connect-file-"));
        let Some(files) = files.filter(|_| !reference.is_empty()).map(|at| worker.remove(at)) else {
            skip::missing_tool("Kafka's jars");
            return false;
        };
        fs::create_dir(home.join("libs")).unwrap();
        for jar in reference.iter().chain([&files]) {
            symlink(jar, home.join("libs").join(jar.file_name().unwrap())).unwrap();
        }

        // The console consumer loads MirrorMaker's formatters.
        reference.extend(worker.iter().filter(|jar| jar.to_string_lossy().contains("/connect-mirror-")).cloned());
        fs::create_dir(home.join("bin")).unwrap();
        for (name, class) in SCRIPTS {
            let class_path = env::join_paths(if name.starts_with("connect-") { &worker } else { &reference }).unwrap();
            let java = format!("java -Xmx512m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp '{}'", class_path.display());
            // As in the distribution's `tools-log4j2.yaml`.
            let level = if name.starts_with("connect-") { "" } else { "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn" };
            let script = home.join("bin").join(name);
            fs::write(&script, format!("#!/bin/sh\nexec {java} {level} $KAFKA_OPTS {class} \"$@\"\n")).unwrap();
            fs::set_permissions(script, fs::Permissions::from_mode(0o755)).unwrap();
        }
        true
    }

    pub(crate) fn dump_log(&self, arguments: &[&str], files: &[PathBuf]) -> String {
        let files: Vec<String> = files.iter().map(|file| file.display().to_string()).collect();
        let output = Command::new("java")
            .args(["-cp", &self.class_path, "org.apache.kafka.tools.DumpLogSegments", "--files", &files.join(",")])
            .args(arguments)
            .output()
            .unwrap();
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        let complaint = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() && !complaint.contains("Exception"), "{complaint}\n{printed}");
        printed
    }
}

/// Returns the directory into which `cargo xtask` fetches the set of jars `name`.
fn fetched(name: &str) -> PathBuf {
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("native is in a workspace");
    workspace.join(format!("target/peer/{name}/libs"))
}

fn collect_jars(folder: &Path, jars: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            collect_jars(&path, jars);
        } else if path.extension().is_some_and(|extension| extension == "jar") {
            jars.push(path);
        }
    }
}
