//! Reads a node's `server.properties` from disk.
//!
//! For a node created by `kafka-lab up`, a relative `log.dirs` is resolved against the file's directory, so that the
//! cluster directory can be copied or moved. For any other node it is resolved against the working directory, as in
//! Kafka.

use std::{
    fs,
    path::{Path, PathBuf},
};

use super::preflight;
use crate::base::{
    failure::{Failure, Outcome, While},
    properties::{
        self, ServerConfig,
        environment::{self, Environment},
    },
    remote,
    text::{Comments, decode},
    tls,
};

/// The marker that identifies a `server.properties` written by `kafka-lab up`. It appears in the comment on the file's
/// first line, after the node's ID.
pub(crate) const MADE_BY_UP: &str = "of a cluster made by `kafka-lab up`";
/// The data directory of a node, relative to its `node-ID` directory.
pub(crate) const DATA: &str = "data";

/// Returns the name of log directory `number` of a node, which are numbered from 1: `data`, `data-2` and so on.
pub(crate) fn data_name(number: usize) -> String {
    if number == 1 { DATA.into() } else { format!("{DATA}-{number}") }
}

/// Whether `name` is a [`data_name`].
pub(crate) fn is_data_name(name: &std::ffi::OsStr) -> bool {
    let number = name.to_str().and_then(|name| name.rsplit_once('-')?.1.parse().ok());
    *name == *data_name(number.unwrap_or(1))
}

/// Reads and validates the `server.properties` at `path`, ignoring environment variables.
pub fn read_config(path: &Path) -> Outcome<ServerConfig> {
    read_with(path, &Environment::default())
}

/// Builds a node's configuration from the `server.properties` at `path`, if one is given, and from `environment`. Its
/// variables override the file, but are ignored for a node created by `kafka-lab up`.
pub(crate) fn read_in(path: Option<&Path>, environment: &Environment) -> Outcome<ServerConfig> {
    if let Some(path) = path {
        return read_with(path, environment);
    }
    read_variables(environment).map_err(|failure| match environment::likely_mistake(&environment.variables) {
        Some(mistake) => failure.next(mistake),
        None => failure,
    })
}

fn read_variables(environment: &Environment) -> Outcome<ServerConfig> {
    let variables = &environment.variables;
    properties::read_in(&environment.without_file()?, environment).map_err(|error| {
        let failure = Failure::new(error.to_string());
        if error.key.is_empty() {
            return failure.next("Correct the KAFKA_* variables, or give a file with --config.");
        }
        let usual = || format!("KAFKA_{}", error.key.replace('_', "__").replace('-', "___").replace('.', "_"));
        let given = variables.iter().find(|one| one.key == error.key).map(|one| one.name.clone());
        failure.next(format!("Set {}, or give a file with --config.", given.unwrap_or_else(|| usual().to_uppercase())))
    })
}

fn read_with(path: &Path, environment: &Environment) -> Outcome<ServerConfig> {
    let bytes = tls::read_file(path).doing(|| format!("cannot read {}", path.display()))?;
    let mut text = decode(&bytes).unchecked();
    let node_dir = containing_node_dir(path);
    let recorded = node_dir.as_deref().and_then(recorded_dir);
    if let Some(recorded) = &recorded {
        text = with_relative_log_dirs(text, recorded);
    }
    let node_dir = node_dir.filter(|_| recorded.is_some() || is_made_by_up(&text));
    // Ignore `KAFKA_*` variables for a node of an `up` cluster, because its supervisor starts it from the file alone.
    let empty = Environment::default();
    parse_with(path, &text, node_dir.as_deref(), if node_dir.is_some() { &empty } else { environment })
}

/// Parses and validates `text`, the content of the `server.properties` at `path`.
///
/// A relative `log.dirs` is resolved against `node_dir`, which for a `kafka-lab up` node is the file's directory. With
/// `None`, it is relative to the working directory, as in Kafka.
pub(crate) fn parse_config(path: &Path, text: &str, node_dir: Option<&Path>) -> Outcome<ServerConfig> {
    parse_with(path, text, node_dir, &Environment::default())
}

fn parse_with(path: &Path, text: &str, node_dir: Option<&Path>, environment: &Environment) -> Outcome<ServerConfig> {
    let variables = &environment.variables;
    let pairs = environment::merge(Some(properties::load(text).doing(|| path.display().to_string())?), variables);
    let mut config = properties::read_in(&pairs, environment).map_err(|error| {
        let source = match variables.iter().find(|one| one.key == error.key) {
            Some(variable) => variable.name.clone(),
            None if error.key.is_empty() && !variables.is_empty() => {
                format!("{} with KAFKA_* variables", path.display())
            }
            None => path.display().to_string(),
        };
        let failure = Failure::new(format!("{source}: {error}"));
        // A file with this key is likely to be Kafka's, and so is its directory.
        let data_dir = (error.key == "controller.quorum.bootstrap.servers").then_some(properties::data_dir(&pairs));
        match data_dir.and_then(|dir| preflight::check_without_config(&dir, path).err()) {
            Some(also) => failure.next(format!("Correct the file first. In addition, {also}")),
            None => failure.next("Correct the value and start again."),
        }
    })?;
    config.warnings.extend(properties::encoding_warnings(text));
    node_dir.inspect(|node_dir| remote::resolve_directory(&mut config.node.properties, node_dir));
    node_dir.inspect(|node_dir| config.resolve_dirs(node_dir));
    config.keep_old_metadata_dir();
    Ok(config)
}

/// Whether `text`, the content of a `server.properties`, starts with the comment that `kafka-lab up` writes.
pub(crate) fn is_made_by_up(text: &str) -> bool {
    text.lines().next().is_some_and(|line| line.contains(MADE_BY_UP))
}

/// Returns a `server.properties` with `log.dirs` changed to the relative path `data`, so that the cluster directory can
/// be moved. Releases up to 0.2.0 wrote an absolute path.
///
/// Only the path `recorded/data` is replaced. `recorded` is the node's directory according to `cluster.json`.
pub(crate) fn with_relative_log_dirs(text: String, recorded: &Path) -> String {
    let old = recorded.join(DATA).display().to_string();
    // Those releases did not escape the path, so it is compared both as it is written and as Java reads it.
    let written = text.lines().filter_map(|line| line.strip_prefix("log.dirs=")).next_back();
    let is_old = |(key, value): &(String, String)| key == "log.dirs" && *value == old;
    if recorded.is_absolute() && (written == Some(old.as_str()) || properties::parse(&text).iter().any(is_old)) {
        return properties::set(&text, "log.dirs", DATA);
    }
    text
}

/// Returns the canonical parent directory of the file `path` if it is a node directory, which has a name such as
/// `node-1`. Otherwise returns `None`.
fn containing_node_dir(path: &Path) -> Option<PathBuf> {
    let dir = std::path::absolute(path).ok()?.parent()?.canonicalize().ok()?;
    node_id_of(&dir).map(|_| dir)
}

/// Returns the node ID from a directory named `node-ID`, or `None` if it has another name.
pub(crate) fn node_id_of(dir: &Path) -> Option<u32> {
    let digits = dir.file_name()?.to_str()?.strip_prefix("node-")?;
    digits.parse().ok().filter(|id: &u32| id.to_string() == digits)
}

/// Returns the directory of the cluster of `up` or `dev` that holds the data of the node with this `config`, if any.
pub(crate) fn cluster_dir(config: &ServerConfig) -> Option<&Path> {
    config.data_dir.parent().filter(|node_dir| recorded_dir(node_dir).is_some())?.parent()
}

/// Returns the node's directory as recorded in the cluster's `cluster.json`. It can differ from `node_dir`, the node's
/// actual directory, if the cluster was moved. Returns `None` if there is no readable `cluster.json` next to
/// `node_dir`, or it does not list the node.
pub(crate) fn recorded_dir(node_dir: &Path) -> Option<PathBuf> {
    let id = node_id_of(node_dir)?;
    let text = decode(&fs::read(node_dir.with_file_name("cluster.json")).ok()?).checked(Comments::None).ok()?;
    let file: serde_json::Value = serde_json::from_str(&text).ok()?;
    file["nodes"].as_array()?.iter().find(|node| node["id"] == id)?["dir"].as_str().map(PathBuf::from)
}
