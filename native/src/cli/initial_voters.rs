//! The options of `format` and `kafka-storage format` that create a dynamic quorum (KIP-853; Kafka: `StorageTool`,
//! `DynamicVoters`).

use std::collections::BTreeMap;

use clap::Args;
use lab_common::id::{NodeId, Uuid};
use lab_server::{
    metadata::configs::KRAFT_VERSION,
    raft::{ReplicaKey, VoterNode},
};

use super::format::is_only_voter;
use crate::base::{
    failure::{Failure, Outcome},
    properties::{ServerConfig, address_of},
    random::random_uuid,
};

const OPTIONS: &str = "--standalone, --initial-controllers, or --no-initial-controllers";

/// The length of the longest host name (RFC 1035).
const HOST_BYTES_MAX: usize = 255;

#[derive(Debug, Default, Args)]
#[group(multiple = false)]
pub(super) struct QuorumArgs {
    /// Make this node the only initial controller
    #[arg(short, long)]
    standalone: bool,
    /// The initial controllers of a dynamic quorum, as ID@HOST:PORT:DIRECTORY_ID,... Give each of them the same list
    #[arg(short = 'I', long, value_name = "LIST")]
    initial_controllers: Option<String>,
    /// Format a node that joins an existing dynamic quorum
    #[arg(short = 'N', long)]
    no_initial_controllers: bool,
}

impl QuorumArgs {
    pub(super) fn joins_existing_cluster(&self) -> bool {
        self.no_initial_controllers
    }

    /// Returns the voters to write to the directory. There are none for a static quorum, or for a node that joins one.
    pub(super) fn voters(&self, config: &ServerConfig, features: &BTreeMap<String, i16>) -> Outcome<Vec<VoterNode>> {
        let is_static = config.node.properties.get("controller.quorum.voters").is_some_and(|list| !list.is_empty());
        let listener = config.controller_listener_names.first().map_or("CONTROLLER", String::as_str);
        let voters = match (&self.initial_controllers, &config.controller_endpoint) {
            (Some(_), _) if is_static => {
                return Err(Failure::new("You cannot specify controller.quorum.voters and --initial-controllers.")
                    .next("For a dynamic quorum, set controller.quorum.bootstrap.servers instead."));
            }
            _ if self.standalone && is_static => {
                return Err(Failure::new("You cannot specify controller.quorum.voters and --standalone.").next(
                    "For a static quorum, leave out --standalone. For a dynamic one, set \
                     controller.quorum.bootstrap.servers instead of the voters.",
                ));
            }
            (Some(list), _) => parse_list(list, listener)?,
            (None, Some(endpoint)) if self.standalone => {
                let key = ReplicaKey { id: config.node.node_id, directory_id: random_uuid() };
                vec![VoterNode::new(key, listener, endpoint.clone())]
            }
            (None, None) if self.standalone => {
                return Err(Failure::new(
                    "--standalone formats the only controller of a cluster, but this node is not a controller",
                )
                .next("Leave out --standalone, and give every node the same --cluster-id."));
            }
            _ => Vec::new(),
        };
        if self.no_initial_controllers && !is_static && is_only_voter(config) {
            return Err(Failure::new(
                "controller.quorum.bootstrap.servers lists only this node, so it has no quorum to join",
            )
            .next("List the running controllers there, or format with --standalone."));
        }
        // A controller that bootstraps only from itself is a static quorum of one unless it is given voters.
        let has_no_voters = voters.is_empty() && config.node.voters.is_empty();
        if config.controller && has_no_voters && !self.no_initial_controllers {
            return Err(Failure::new(format!(
                "Because controller.quorum.voters is not set on this controller, you must specify one of the \
                 following: {OPTIONS}."
            )));
        }
        let level = i16::from(!voters.is_empty() || has_no_voters);
        match features.get(KRAFT_VERSION) {
            Some(&requested) if requested != level => Err(Failure::new(format!(
                "Cannot set {KRAFT_VERSION} to {requested}."
            ))
            .next(format!("It is 1 if controller.quorum.voters is empty and one of {OPTIONS} is used, and else 0."))),
            _ => Ok(voters),
        }
    }
}

fn parse_list(list: &str, listener: &str) -> Outcome<Vec<VoterNode>> {
    let mut voters: Vec<VoterNode> = Vec::new();
    for text in list.trim_end_matches(',').split(',').map(str::trim) {
        let invalid = |why: &str| Failure::usage(format!("invalid --initial-controllers entry {text:?}: {why}"));
        let voter = parse(text, listener).ok_or_else(|| invalid("expected ID@HOST:PORT:DIRECTORY_ID"))?;
        if voters.iter().any(|other| other.key.id == voter.key.id) {
            return Err(invalid("its node id appears twice"));
        }
        voters.push(voter);
    }
    Ok(voters)
}

fn parse(text: &str, listener: &str) -> Option<VoterNode> {
    let (id, rest) = text.split_once('@')?;
    let (address, directory) = rest.rsplit_once(':')?;
    let id = NodeId(id.parse().ok().filter(|id| *id >= 0)?);
    let directory_id = Uuid::parse(directory).filter(|id| !id.is_zero())?;
    let endpoint = address_of(address).filter(|it| (1..=HOST_BYTES_MAX).contains(&it.host.len()))?;
    Some(VoterNode::new(ReplicaKey { id, directory_id }, listener, endpoint))
}
