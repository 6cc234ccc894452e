//! Usage text: the list of tools, and the options of one.

use super::{
    Spec, TOOLS,
    flags::{Kind, known},
};

const HEADING: &str = "Option\n------";

/// The name and a one-line description of every tool.
pub fn catalog() -> impl Iterator<Item = (&'static str, &'static str)> {
    TOOLS.into_iter().map(|tool| (tool.name, tool.about))
}

/// Returns the `--help` text of the tool that `spec` describes.
pub(super) fn help(spec: &Spec) -> String {
    let mut text = format!("{}.\n\nUsage: {} {}\n\n{HEADING}\n", spec.about, spec.name, spec.usage);
    for (name, synopsis) in synopses(spec) {
        // Scripts may match an option's whole line, so its description has a line of its own.
        text += &format!("{synopsis}\n    {}\n", description(spec, name).unwrap_or_default());
    }

    let unsupported = known(spec.flags).filter(|(_, kind)| *kind == Kind::Unsupported);
    let unsupported: Vec<String> = unsupported.map(|(name, _)| format!("--{name}")).collect();
    if !unsupported.is_empty() {
        text += &format!("\nOnly in Apache Kafka's tool: {}\n", unsupported.join(", "));
    }
    text
}

/// Returns the table of the tool's supported flags, one per line, for usage errors.
pub(super) fn options(spec: &Spec) -> String {
    synopses(spec).fold(HEADING.to_owned(), |text, (_, synopsis)| text + "\n" + &synopsis)
}

/// Returns the name of each supported flag, and how it is written, such as `--topic <value>`.
fn synopses(spec: &Spec) -> impl Iterator<Item = (&'static str, String)> {
    known(spec.flags).filter_map(|(name, kind)| {
        let value = match kind {
            Kind::Switch => "",
            Kind::Value => " <value>",
            Kind::Values => " <value> (repeatable)",
            Kind::Optional => " [value]",
            Kind::Unsupported => return None,
        };
        Some((name, format!("--{name}{value}")))
    })
}

/// Returns what `help.txt` says about the tool's flag `name`.
fn description(spec: &Spec, name: &str) -> Option<&'static str> {
    let tool = spec.name.trim_start_matches("kafka-");
    let rows = || {
        let of_flag = include_str!("help.txt").lines().filter_map(|row| row.strip_prefix(name)?.strip_prefix(" |"));
        of_flag.filter_map(|row| row.split_once("| "))
    };
    let own = rows().find(|(tools, _)| tools.split_whitespace().any(|it| it == tool));
    own.or_else(|| rows().find(|(tools, _)| tools.trim().is_empty())).map(|(_, text)| text)
}
