//! Usage text: the list of tools, and the options of one.

use super::{
    Spec, TOOLS,
    flags::{Kind, known},
};

/// The name and a one-line description of every tool.
pub fn catalog() -> impl Iterator<Item = (&'static str, &'static str)> {
    TOOLS.into_iter().map(|tool| (tool.name, tool.about))
}

/// Returns the `--help` text of the tool that `spec` describes.
pub(super) fn help(spec: &Spec) -> String {
    let mut text = format!("{}.\n\nUsage: {} {}\n\n{}\n", spec.about, spec.name, spec.usage, options(spec));
    let unsupported = known(spec.flags).filter(|(_, kind)| *kind == Kind::Unsupported);
    let unsupported: Vec<String> = unsupported.map(|(name, _)| format!("--{name}")).collect();
    if !unsupported.is_empty() {
        text += &format!("\nOnly in Apache Kafka's tool: {}\n", unsupported.join(", "));
    }
    text
}

/// Returns the table of the tool's supported flags, one per line, for `--help` and usage errors.
pub(super) fn options(spec: &Spec) -> String {
    let mut text = "Option\n------".to_owned();
    for (name, kind) in known(spec.flags) {
        let value = match kind {
            Kind::Switch => "",
            Kind::Value => " <value>",
            Kind::Values => " <value> (repeatable)",
            Kind::Optional => " [value]",
            Kind::Unsupported => continue,
        };
        text += &format!("\n--{name}{value}");
    }
    text
}
