//! Test support: Apache Kafka's jars, for its tools and its Java clients.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
};

use super::skip;

const VERSION: &str = "4.3.1";

/// A local installation of Apache Kafka's jars, whose tools the tests run with Java.
pub struct Kafka {
    pub class_path: String,
}

impl Kafka {
    /// Locates Apache Kafka's jars, or returns `None` if they or Java are missing. Searches `target/peer/libs` (filled
    /// by `cargo xtask`), `$PEER_DIR/libs`, and the local Maven repository.
    pub fn find() -> Option<Self> {
        if Command::new("java").arg("-version").output().is_err() {
            skip::missing_tool("java");
            return None;
        }
        let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("native is in a workspace");
        let mut folders = vec![workspace.join("target/peer/libs")];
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

    pub fn dump_log(&self, arguments: &[&str], files: &[PathBuf]) -> String {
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
