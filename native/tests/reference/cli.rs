//! The command reference, from clap's command tree and the help of Kafka's tools.

use clap::{Arg, Command};
use lab_client::tool::catalog;

use crate::{
    lab,
    markdown::{code, code_list, escape, table},
};

/// The start of the line on which a tool's help lists the options that it rejects as unsupported.
const UNSUPPORTED: &str = "Only in Apache Kafka's tool: ";

/// The options that many commands share: a title, a command that has them, and their long names.
const SHARED: [(&str, &str, &[&str]); 6] = [
    ("connection options", "consume", &["bootstrap", "command-property", "command-config", "dir"]),
    ("directory option", "status", &["dir"]),
    ("JSON option", "status", &["json"]),
    ("JSON option of actions", "kill", &["json"]),
    (
        "format options",
        "consume",
        &["key-format", "value-format", "key-message", "value-message", "proto-path", "schema-registry-url"],
    ),
    ("web page options", "serve", &["http", "http-host"]),
];

type Row = [String; 3];

/// Options that the page describes once. A command that has all of them links there.
struct Shared {
    title: &'static str,
    rows: Vec<Row>,
}

impl Shared {
    fn all(root: &Command) -> [Self; SHARED.len()] {
        SHARED.map(|(title, command, names)| {
            let command = root.find_subcommand(command).expect("a command");
            let find = |name: &&str| command.get_arguments().find(|arg| arg.get_long() == Some(name)).expect(name);
            Self { title, rows: names.iter().map(find).map(argument_row).collect() }
        })
    }

    fn section(&self) -> String {
        format!("### The {}\n\n{}\n", self.title, argument_table(self.rows.clone()))
    }

    fn link(&self) -> String {
        format!("the [{}](#the-{})", self.title, self.title.to_lowercase().replace(' ', "-"))
    }
}

#[test]
fn the_page_is_current() {
    let mut root = kafka_lab::cli::command();
    root.build();
    let shared = Shared::all(&root);
    let commands: String = subcommands(&root).map(|command| section(command, 3, &shared)).collect();
    crate::check_page(
        "cli.md",
        &[
            ("index", index(&root)),
            ("shared", shared.iter().map(Shared::section).collect()),
            ("commands", commands),
            ("tool index", tool_index()),
        ],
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
fn section(command: &Command, level: usize, shared: &[Shared]) -> String {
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
    let mut rows = Vec::from_iter(args.into_iter().map(argument_row));
    let taken = Vec::from_iter(shared.iter().filter(|it| it.rows.iter().all(|row| rows.contains(row))));
    rows.retain(|row| !taken.iter().any(|it| it.rows.contains(row)));

    let also = if rows.is_empty() { "" } else { " also" };
    if !rows.is_empty() {
        text += &format!("{}\n", argument_table(rows));
    }
    if let [others @ .., last] = &Vec::from_iter(taken.iter().map(|it| it.link()))[..] {
        let others = if others.is_empty() { String::new() } else { format!("{} and ", others.join(", ")) };
        text += &format!("It{also} takes {others}{last}.\n\n");
    }
    text.extend(subcommands(command).map(|command| section(command, level + 1, shared)));
    text
}

fn argument_table(rows: Vec<Row>) -> String {
    table(["Argument", "Description", "Default"], rows)
}

fn argument_row(arg: &Arg) -> Row {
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
        let help = tool_help(name);
        let unsupported = help.lines().find_map(|line| line.strip_prefix(UNSUPPORTED)).unwrap_or_default();
        [code(name), escape(about), code_list(unsupported.split(", "))]
    };
    let rows: Vec<[String; 3]> = catalog().map(row).collect();
    assert!(rows.iter().any(|[.., unsupported]| !unsupported.is_empty()), "no help has the line {UNSUPPORTED:?}");
    table(["Tool", "Purpose", "Options that only Kafka's tool has"], rows)
}

/// Returns the `--help` output of Kafka's tool `name`. It runs without a terminal or environment variables, so the text
/// has a fixed width and no colours.
fn tool_help(name: &str) -> String {
    let output = lab::lab(&["tool", name, "--help"]).env_clear().output().unwrap();
    assert!(output.status.success(), "{name}: {}", lab::stderr(&output));
    String::from_utf8(output.stdout).unwrap()
}
