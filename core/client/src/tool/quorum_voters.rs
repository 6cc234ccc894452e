//! `kafka-metadata-quorum add-controller` and `remove-controller`: change the voters of a dynamic quorum (KIP-853;
//! `MetadataQuorumCommand`).

use std::fmt::Write;

use lab_common::{id::Uuid, printable::printable};
use lab_protocol::wire::{
    add_raft_voter::{AddRaftVoterRequest, Listener},
    error::ErrorCode,
    remove_raft_voter::RemoveRaftVoterRequest,
};

use super::{
    Host,
    admin::{Destination, Transport},
    cluster::{Cluster, Stop, ToolError, check, failed},
    flags::Flags,
    properties,
    registrations::unregister_controller,
    streams::Out,
};

/// The source under which the flags hold the settings and the directory id of the controller to add.
const CONTROLLER: &str = "controller";

const HINT: &str = "Is this a valid controller configuration file?";

/// The timeout that Kafka's admin client puts into the request.
const TIMEOUT_MS: i32 = 30_000;

/// For `add-controller`, separates the controller's settings in `--command-config` from the admin client's, and reads
/// the id of its directory.
pub(super) fn load_controller(flags: &mut Flags, host: &dyn Host) -> Result<(), Stop> {
    if flags.words != ["add-controller"] {
        return Ok(());
    }
    if !flags.has("command-config") {
        return failed(
            "You must supply the configuration file of the controller you are adding when using add-controller.",
        );
    }
    flags.move_properties(CONTROLLER, |key| !properties::is_admin_key(key));
    controller_id(flags)?;
    let log_dir = || setting(flags, "log.dirs")?.split(',').next();
    let Some(dir) = setting(flags, "metadata.log.dir").or_else(log_dir) else {
        return failed(format!("Neither metadata.log.dir nor log.dirs were found. {HINT}"));
    };
    let Ok(meta) = host.properties(&format!("{dir}/meta.properties")) else {
        return failed(format!("Unable to read meta.properties from {dir}"));
    };
    let Some((key, id)) = meta.into_iter().find(|(key, _)| key == "directory.id") else {
        return failed(format!("No directory id found in {dir}"));
    };
    flags.add_property(CONTROLLER, key, id);
    Ok(())
}

pub(super) fn add(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    flags.only("add-controller", "dry-run")?;
    let (voter_id, listeners) = (controller_id(flags)?, listeners(flags)?);
    let Some(voter_directory_id) = setting(flags, "directory.id").and_then(Uuid::parse) else {
        return failed("The directory.id in meta.properties is not a Kafka UUID");
    };
    let text = |it: &Listener| match it.host.contains(':') {
        true => format!("{}://[{}]:{}", it.name, it.host, it.port),
        false => format!("{}://{}:{}", it.name, it.host, it.port),
    };
    let endpoints = listeners.iter().map(text).collect::<Vec<_>>().join(", ");
    if !flags.has("dry-run") {
        let request = AddRaftVoterRequest {
            cluster_id: None,
            timeout_ms: TIMEOUT_MS,
            voter_id,
            voter_directory_id,
            listeners,
            ack_when_committed: true,
        };
        let response = cluster.request("addRaftVoter", Destination::Any, &request, |response| response.error_code)?;
        check(response.error_code, response.error_message.as_deref())?;
    }
    let (verb, endpoints) = (if flags.has("dry-run") { "DRY RUN of adding" } else { "Added" }, printable(&endpoints));
    Ok(writeln!(out, "{verb} controller {voter_id} with directory id {voter_directory_id} and endpoints: {endpoints}")?)
}

pub(super) fn remove(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    flags.only("remove-controller", "dry-run unregister controller-id= controller-directory-id=")?;
    flags.require("controller-id")?;
    flags.require("controller-directory-id")?;
    let voter_id: i32 = flags.number("controller-id")?.unwrap_or_default();
    if voter_id < 0 {
        return failed(format!("Invalid negative --controller-id: {voter_id}"));
    }
    let directory = flags.value("controller-directory-id").unwrap_or_default();
    let Some(voter_directory_id) = Uuid::parse(directory) else {
        return failed(format!("Failed to parse --controller-directory-id: {directory} is not a Kafka UUID"));
    };
    let (is_dry_run, unregisters) = (flags.has("dry-run"), flags.has("unregister"));
    let fail = |what: &str, code, message: Option<String>| {
        failed(format!(
            "Failed to {what} {voter_id}: {}. To unregister the controller from the cluster, run `kafka-cluster.sh \
             unregister-controller --id {voter_id}`.",
            ToolError::new(code, message.as_deref()).text
        ))
    };
    if !is_dry_run {
        let request = RemoveRaftVoterRequest { cluster_id: None, voter_id, voter_directory_id };
        let response =
            cluster.request("removeRaftVoter", Destination::Any, &request, |response| response.error_code)?;
        let error = ErrorCode::from_code(response.error_code);
        if unregisters && matches!(error, ErrorCode::UnsupportedVersion | ErrorCode::VoterNotFound) {
            return fail("remove KRaft voter", response.error_code, response.error_message);
        }
        check(response.error_code, response.error_message.as_deref())?;
    }
    let verb = if is_dry_run { "DRY RUN of removing" } else { "Removed" };
    writeln!(out, "{verb} KRaft controller {voter_id} with directory id {voter_directory_id}")?;
    if unregisters && is_dry_run {
        writeln!(out, "DRY RUN of unregistering KRaft controller {voter_id}")?;
    } else if unregisters {
        match unregister_controller(voter_id, cluster)? {
            (0, _) => writeln!(out, "Unregistered KRaft controller {voter_id}")?,
            (code, message) => return fail("unregister controller", code, message),
        }
    }
    Ok(())
}

fn setting<'a>(flags: &'a Flags, key: &str) -> Option<&'a str> {
    flags.properties(&[CONTROLLER]).into_iter().find(|(name, _)| *name == key).map(|(_, value)| value.trim())
}

fn controller_id(flags: &Flags) -> Result<i32, Stop> {
    let Some(text) = setting(flags, "node.id") else {
        return failed(format!("node.id not found in configuration file. {HINT}"));
    };
    let Some(id) = text.parse().ok().filter(|id| *id >= 0) else {
        return failed(format!("node.id={text} is not a number of at least 0. {HINT}"));
    };
    if !setting(flags, "process.roles").is_some_and(|roles| roles.contains("controller")) {
        return failed(format!("process.roles did not contain 'controller' in configuration file. {HINT}"));
    }
    Ok(id)
}

/// Returns the address of each controller listener: the advertised one, or else the bound one.
fn listeners(flags: &Flags) -> Result<Vec<Listener>, Stop> {
    let Some(names) = setting(flags, "controller.listener.names") else {
        return failed(format!("controller.listener.names was not found. {HINT}"));
    };
    let parse = |text: &str| {
        let (name, address) = text.trim().split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        let host = if host.is_empty() { "localhost" } else { host.trim_matches(['[', ']']) };
        Some(Listener { name: name.to_uppercase(), host: host.into(), port: port.parse().ok()? })
    };
    let lists = ["advertised.listeners", "listeners"].into_iter().filter_map(|key| setting(flags, key));
    let known: Vec<Listener> = lists.flat_map(|list| list.split(',')).filter_map(parse).collect();
    let find = |name: &str| {
        let name = name.trim().to_uppercase();
        let found = known.iter().find(|listener| listener.name == name).cloned();
        found.map_or_else(|| failed(format!("Cannot find information about controller listener name: {name}")), Ok)
    };
    names.split(',').map(find).collect()
}
