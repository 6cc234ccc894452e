//! `kafka-lab tool kafka-topics --list`: Kafka's command-line tools with their usual flags, without Java.

mod host;
mod program;
mod storage;

use clap::Args;
use lab_core::{
    printable::printable,
    tool::{catalog, is_storage_tool, is_tool_name},
};

use super::Bootstrap;
use crate::{
    base::failure::{Failure, Outcome},
    client::clients::block_on,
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

pub(super) fn run(args: &ToolArgs) -> Outcome {
    let cause = match args.words.first() {
        Some(name) if is_storage_tool(name) => {
            if args.cluster.bootstrap.is_some() || args.cluster.dir.is_some() {
                return Err(Failure::new("kafka-storage takes neither --bootstrap nor --dir")
                    .next("Name the node's server.properties with --config."));
            }
            return storage::run(&args.words);
        }
        Some(name) if is_tool_name(name) => {
            let status = block_on(program::run(&args.words, &args.cluster))?;
            return if status == 0 { Ok(()) } else { Err(Failure::exit(status)) };
        }
        Some(name) => format!("there is no tool named '{}'", printable(name)),
        None => "the name of a tool is required".into(),
    };
    eprintln!("kafka-lab: {cause}\n\n{}", tools());
    Err(Failure::exit(2))
}

fn tools() -> String {
    let rows: String = catalog().map(|(name, about)| format!("  {name:26} {about}\n")).collect();
    format!("Tools:\n{rows}\nRun `kafka-lab tool TOOL --help` for the options of a tool.")
}
