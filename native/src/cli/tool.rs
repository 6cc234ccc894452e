//! `kafka-lab tool kafka-topics --list`: Kafka's command-line tools with their usual flags, without Java.
//!
//! The console producer and consumer have extensions that Kafka's lack:
//!
//! - With a `transactional.id`, the producer writes in transactions. It commits every `transaction` milliseconds
//!   (default 1000) and when it exits. With `aborts=N`, it aborts every Nth transaction instead.
//! - With `--partition`, the consumer also reads all partitions of the topics in the property `subscribe`.
//!
//! A change is computed once. If its response is lost, the same change is sent again, so `--shift-by` never shifts
//! twice. As with Kafka's tools, a repeated deletion can then report that the group does not exist.

mod host;
mod replacements;
mod storage;

use clap::Args;
use lab_client::{
    client::AdminConfig,
    tool::{Tool, catalog, is_storage_tool, is_tool_name},
};
use lab_common::{id::NodeId, printable::printable};

use super::{
    Bootstrap,
    program::{self, Limits},
};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::{admin::Security, clients::block_on},
};

#[derive(Debug, Args)]
#[command(after_help = tools())]
pub(super) struct ToolArgs {
    #[command(flatten)]
    cluster: Bootstrap,
    /// The tool and its flags, as in kafka-topics --list
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, value_name = "TOOL")]
    words: Vec<String>,
}

/// Whether `word` names one of Kafka's scripts, including those for which the lab has only a replacement.
pub(super) fn is_script(word: &str) -> bool {
    is_tool_name(word) || replacements::find(word).is_some()
}

pub(super) fn run(args: &ToolArgs) -> Outcome {
    let cause = match args.words.first() {
        Some(name) if is_storage_tool(name) => {
            if args.cluster.bootstrap.is_some() || args.cluster.dir.is_some() {
                return Err(Failure::new("kafka-storage takes neither --bootstrap nor --dir")
                    .next("Name the node's server.properties with --config."));
            }
            return storage::run(&args.words);
        }
        Some(name) if is_tool_name(name) => return block_on(run_tool(&args.words, &args.cluster)),
        Some(name) => format!("there is no tool named '{}'", printable(name)),
        None => "the name of a tool is required".into(),
    };
    if let Some(advice) = args.words.first().and_then(|name| replacements::find(name)) {
        return Err(Failure::usage(cause).next(advice));
    }

    eprintln!("kafka-lab: {cause}\n\n{}", tools());
    Err(Failure::exit(2))
}

/// Runs the tool that `words` names. `cluster` supplies the defaults for its addresses and security settings.
async fn run_tool(words: &[String], cluster: &Bootstrap) -> Outcome {
    // The credentials of the default cluster do not apply to a cluster that only the tool's own flags name.
    let is_elsewhere = cluster.dir.is_none() && words.iter().any(|word| word.starts_with("--bootstrap"));
    let has_settings = cluster.command_config.is_some() || !cluster.properties.is_empty();
    let security = if is_elsewhere && !has_settings { Security::default() } else { cluster.security()? };
    let (id, seed) = (NodeId(NodeId::FIRST_CLIENT), random_u64());
    let client = AdminConfig { id, seed, security: security.client(), ..AdminConfig::default() };
    let host = host::System { cluster, words, tls: security.tls.into() };
    let tool = program::start(|ctx| Tool::start_program(words, client, &host, ctx));
    program::run(tool.with_tls(host.tls.into_inner()), Limits::KAFKA_TOOL, None).await?.outcome()
}

fn tools() -> String {
    let rows: String = catalog().map(|(name, about)| format!("  {name:26} {about}\n")).collect();
    format!(
        "Tools:\n{rows}\nA name may end in .sh, and `tool` may be left out. `kafka-lab TOOL --help` lists its options."
    )
}
