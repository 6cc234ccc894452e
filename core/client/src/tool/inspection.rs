//! Recognizes the command lines that only inspect a cluster, which a lesson does not count as moves.

use super::{Run, find, flags::Flags, input};

const TOOLS: [&str; 3] = ["kafka-console-consumer", "kafka-get-offsets", "kafka-broker-api-versions"];
const FLAGS: [&str; 6] = ["list", "describe", "generate", "verify", "help", "version"];
const SUBCOMMANDS: [&str; 7] =
    ["list", "describe", "describe-producers", "find-hanging", "cluster-id", "list-endpoints", "api-versions"];

/// Whether the purpose of a command line is to look at the cluster. Also `true` if the line starts no tool.
///
/// This is not a guarantee that nothing changes: a console consumer joins a group, for example.
pub fn is_inspection(line: &str) -> bool {
    let words = input::split(input::parts(line).0);
    let Some((name, arguments)) = words.split_first() else { return true };
    let Some(spec) = find(name).filter(|spec| !matches!(spec.run, Run::OnFiles)) else { return true };
    let Ok(flags) = Flags::read(spec.flags, arguments) else { return true };
    let is_dry_run = match spec.subcommands() {
        Some(_) => flags.has("dry-run"),
        None => flags.has("reset-offsets") && !flags.has("execute"),
    };
    arguments.is_empty()
        || is_dry_run
        || TOOLS.contains(&spec.name)
        || FLAGS.iter().any(|flag| flags.has(flag))
        || flags.words.first().is_some_and(|word| SUBCOMMANDS.contains(&word.as_str()))
}
