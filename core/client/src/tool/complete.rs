//! Tab completion for tool command lines.

use super::{
    Run, TOOLS, find,
    flags::{Kind, known},
    input::split,
};

/// Returns the tab completions of the last word of `line`: tool names, subcommands, flags or flag values. `names` takes
/// a flag's name, such as "topic" or "group", and returns its possible values.
pub fn complete(line: &str, names: impl Fn(&str) -> Vec<String>) -> Vec<String> {
    let mut words = split(line);
    let begun = if line.ends_with(' ') { String::new() } else { words.pop().unwrap_or_default() };
    let Some(tool) = words.first().and_then(|word| find(word)) else {
        let tools = TOOLS.iter().map(|tool| tool.name.to_owned()).filter(|name| name.starts_with(&begun));
        return if words.is_empty() && !begun.is_empty() { tools.collect() } else { Vec::new() };
    };
    if matches!(tool.run, Run::OnFiles) {
        return Vec::new();
    }
    let subcommands = || tool.subcommands().unwrap_or_default().split_whitespace();
    let has_subcommand = subcommands().any(|name| words.iter().any(|word| word == name));
    let flags = || known(tool.flags).filter(|(_, kind)| *kind != Kind::Unsupported);
    let takes_value = |word: &String| {
        let name = word.strip_prefix("--")?;
        flags().find(|(flag, kind)| *flag == name && matches!(kind, Kind::Value | Kind::Values)).map(|(flag, _)| flag)
    };
    let all = match words.last().and_then(takes_value) {
        Some(flag) => names(flag),
        None => {
            let subcommands = subcommands().filter(|_| !has_subcommand).map(str::to_owned);
            subcommands.chain(flags().map(|(flag, _)| format!("--{flag}"))).collect()
        }
    };
    all.into_iter().filter(|word| word.starts_with(&begun)).collect()
}

#[cfg(test)]
mod tests {
    use super::complete;

    #[test]
    fn names_flags_and_what_stands_behind_them() {
        let topics = |kind: &str| if kind == "topic" { vec!["orders".into(), "payments".into()] } else { Vec::new() };
        for (line, words) in [
            ("kafka-t", &["kafka-topics", "kafka-transactions"][..]),
            ("kafka-topics --descr", &["--describe"]),
            ("bin/kafka-topics.sh --topic o", &["orders"]),
            ("kafka-topics --topic ", &["orders", "payments"]),
            ("kafka-topics --topic orders --replica-", &["--replica-assignment"]),
            ("kafka-topics --config x", &[]),
            ("kafka-features d", &["describe", "downgrade", "disable"]),
            ("kafka-features disable d", &[]),
            ("kafka-cluster unregister --i", &["--id", "--include-fenced-brokers"]),
            ("kafka-storage --", &[]),
            ("kill ", &[]),
            ("", &[]),
        ] {
            assert_eq!(complete(line, topics), words, "{line:?}");
        }
    }
}
