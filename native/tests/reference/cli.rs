//! The command reference, from clap's command tree and the help of Kafka's tools.

use clap::{Arg, Command};
use lab_core::tool::{catalog, is_storage_tool};

use crate::{
    lab,
    markdown::{code, code_list, escape, table},
};

/// The start of the line on which a tool's help lists the options that it rejects as unsupported.
const UNSUPPORTED: &str = "Only in Apache Kafka's tool: ";

#[test]
fn the_page_is_current() {
    let mut root = kafka_lab::cli::command();
    root.build();
    let commands: String = subcommands(&root).map(|command| section(command, 3)).collect();
    let tools: String = catalog().map(|(name, _)| tool_section(name)).collect();
    crate::check_page(
        "cli.md",
        &[("index", index(&root)), ("commands", commands), ("tool index", tool_index()), ("tools", tools)],
    );
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| !command.is_hide_set() && command.get_name() != "help")
}

fn full_name(command: &Command) -> &str {
    command.get_bin_name().expect("the command tree is built")
}

fn about(command: &Command) -> String {
    escape(&command.get_about().unwrap_or_else(|| panic!("{} has no description", full_name(command))).to_string())
}

fn index(root: &Command) -> String {
    let row = |command: &Command| {
        let names = code_list(command.get_name_and_visible_aliases());
        [format!("[{names}](#{})", full_name(command).replace(' ', "-")), about(command)]
    };
    table(["Command", "Purpose"], subcommands(root).map(row))
}

/// Returns the Markdown reference section for a CLI `command`, under a heading of this `level`, followed by the
/// sections of its subcommands.
fn section(command: &Command, level: usize) -> String {
    let mut text = format!("{} {}\n\n{}.", "#".repeat(level), full_name(command), about(command));
    for alias in command.get_visible_aliases() {
        text += &format!(" Alias: `{alias}`.");
    }
    let usage = command.clone().render_usage().to_string();
    let notes = command.get_after_help().map(|notes| format!("\n\n{notes}")).unwrap_or_default();
    text += &format!("\n\n```text\n{}{notes}\n```\n\n", usage.trim_start_matches("Usage: "));

    let mut args: Vec<&Arg> =
        command.get_arguments().filter(|arg| !arg.is_hide_set() && arg.get_id() != "help").collect();
    args.sort_by_key(|arg| !arg.is_positional());
    if !args.is_empty() {
        text += &table(["Argument", "Description", "Default"], args.into_iter().map(argument_row));
        text += "\n";
    }
    text.extend(subcommands(command).map(|command| section(command, level + 1)));
    text
}

fn argument_row(arg: &Arg) -> [String; 3] {
    let short = arg.get_short().map(|short| format!("-{short}"));
    let aliases = arg.get_visible_aliases().unwrap_or_default().into_iter().map(|alias| format!("--{alias}"));
    let names = code_list(short.into_iter().chain([arg.to_string()]).chain(aliases));

    // A default that is not a fixed value is written at the end of the help, as `[default: ...]`.
    let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let (help, default) = help.split_once(" [default: ").unwrap_or((&help, ""));
    let (mut help, mut default) = (escape(help), escape(default.trim_end_matches(']')));
    if arg.get_action().takes_values() {
        if let Some(value) = arg.get_default_values().first().filter(|_| !arg.is_hide_default_value_set()) {
            default = code(&value.to_string_lossy());
        }
        let values = arg.get_possible_values();
        if !values.is_empty() {
            help += &format!(" ({})", code_list(values.iter().map(|value| value.get_name())));
        }
    }
    [names, help, default]
}

fn tool_index() -> String {
    let row = |(name, about): (&str, &str)| {
        let help = tool_help(&[name]);
        let unsupported = help.lines().find_map(|line| line.strip_prefix(UNSUPPORTED)).unwrap_or_default();
        [format!("[`{name}`](#{name})"), escape(about), code_list(unsupported.split(", "))]
    };
    let rows: Vec<[String; 3]> = catalog().map(row).collect();
    assert!(rows.iter().any(|[.., unsupported]| !unsupported.is_empty()), "no help has the line {UNSUPPORTED:?}");
    table(["Tool", "Purpose", "Options that only Kafka's tool has"], rows)
}

fn tool_section(name: &str) -> String {
    let mut text = format!("### {name}\n\n{}", tool_help(&[name]));
    // Only this tool has separate help for its subcommands.
    if is_storage_tool(name) {
        text.extend(["info", "format"].map(|subcommand| tool_help(&[name, subcommand])));
    }
    text
}

/// Returns the `--help` output of the Kafka tool named by `words`, as a fenced Markdown block. The tool runs without a
/// terminal or environment variables, so the text has a fixed width and no colours.
fn tool_help(words: &[&str]) -> String {
    let output = lab::lab(&[&["tool"], words, &["--help"]].concat()).env_clear().output().unwrap();
    assert!(output.status.success(), "{words:?}: {}", lab::stderr(&output));
    format!("```text\n{}\n```\n\n", String::from_utf8(output.stdout).unwrap().trim_end())
}
