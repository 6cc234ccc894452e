//! The program's own help, which lists the commands and their options by task.

use std::fmt::Write;

use clap::{Command, builder::StyledStr};

/// The commands for one task, with a command line to try first.
struct Group {
    heading: &'static str,
    commands: &'static str,
    example: &'static str,
}

const GROUPS: [Group; 6] = [
    Group {
        heading: "Learn",
        commands: "serve challenge practice lesson",
        example: "kafka-lab challenge init at-least-once --lang python",
    },
    Group {
        heading: "Run a cluster",
        commands: "dev chaos up status add-broker drain-broker remove-broker quorum format node schema-registry",
        example: "kafka-lab dev --topic orders:3",
    },
    Group {
        heading: "Work with data",
        commands: "topics produce consume resend groups configs attach tool log perf",
        example: "kafka-lab consume orders --group billing --exit",
    },
    Group {
        heading: "Inject faults",
        commands: "break kill stop start pause resume cut slow remote-storage heal disk-fail disk-repair disk-replace fault",
        example: "kafka-lab fault add --api Produce --error NOT_ENOUGH_REPLICAS --count 3",
    },
    Group {
        heading: "Develop the lab",
        commands: "sim fuzz replay mutations",
        example: "kafka-lab sim --scenario three-brokers --for 60s",
    },
    Group { heading: "Get help", commands: "help version completions manual", example: "kafka-lab help topics create" },
];

/// The help of a command with many options.
struct Layout {
    command: &'static str,
    /// Each heading, with the long names of its options. [`SHARED_HEADINGS`] follow them.
    headings: &'static [(&'static str, &'static str)],
    examples: &'static [&'static str],
}

const SHARED_HEADINGS: [(&str, &str); 2] = [
    (
        "Formats and schemas",
        "value-format value-message value-subject value-schema value-schema-id key-format key-message key-subject \
         key-schema key-schema-id proto-path schema-registry schema-registry-url decode schemas no-decode",
    ),
    ("Cluster", "bootstrap dir command-config command-property"),
];

const LAYOUTS: [Layout; 4] = [
    Layout {
        command: "consume",
        headings: &[
            ("Start and end", "group group-protocol from last from-offsets count exit until until-offsets"),
            ("Selection", "partition filter latest-per-key isolation-level transactions"),
            ("Output", "key-separator format json csv raw"),
        ],
        examples: &[
            "orders -g billing",
            r"orders -n 10 -f '%p@%o %k: %v\n'",
            "orders --from -15m --filter 'value.total > 100' -e",
        ],
    },
    Layout {
        command: "produce",
        headings: &[
            ("Records", "key key-separator value tombstone header partition input ignore"),
            ("Import", "keep-partitions keep-timestamps if-superseded if-sent if-open"),
            ("Delivery", "acks compression timeout json"),
        ],
        examples: &["orders -k order-1 --value coffee", r#"stock --value-schema stock.avsc --value '{"units": 3}'"#],
    },
    Layout {
        command: "resend",
        headings: &[
            ("Selection", "record filter partition from-offsets until-offsets except began"),
            (
                "What is sent",
                "to by-key keep-partitions keep-headers keep-timestamps if-different if-superseded if-sent",
            ),
        ],
        examples: &["orders-dlt --filter 'cause contains Timeout' --dry-run", "parked --to orders --by-key"],
    },
    Layout {
        command: "chaos",
        headings: &[
            ("Input", "topic input key value header observe"),
            ("Sinks", "output check dead-letter require match allow-duplicates"),
            ("Cluster", "replication-factor topic-config config"),
            ("Faults", "for fault sequence instances seed runs no-shrink"),
            ("Reports", "json report junit"),
        ],
        examples: &[
            r#"--input orders --value '{"id":"{id}"}' --output invoices --dead-letter orders-dlt -- ./service"#,
        ],
    },
];

impl Layout {
    fn apply(&self, mut command: Command) -> Command {
        for (heading, names) in self.headings.iter().chain(&SHARED_HEADINGS) {
            for (place, name) in names.split(' ').enumerate() {
                let id = command.get_arguments().find(|it| it.get_long() == Some(name)).map(|it| it.get_id().clone());
                if let Some(id) = id {
                    command = command.mut_arg(id, |option| option.help_heading(heading).display_order(place));
                }
            }
        }

        let style = *command.get_styles().get_header();
        let examples = Vec::from_iter(self.examples.iter().map(|it| format!("  $ kafka-lab {} {it}", self.command)));
        command.after_help(format!("{style}Examples:{style:#}\n{}", examples.join("\n")))
    }
}

/// Returns `root` with a help text that lists its commands by task. Clap has only one heading for all subcommands.
pub(super) fn grouped(root: Command) -> Command {
    let mut built = root.clone();
    built.build();
    let heading = *root.get_styles().get_header();
    let mut template = StyledStr::from("{about-with-newline}\n{usage-heading} {usage}\n\n");
    for group in &GROUPS {
        let commands = group.commands.split(' ').filter_map(|name| built.find_subcommand(name));
        let commands = commands.enumerate().map(|(place, command)| command.clone().display_order(place));
        let list = Command::new("group").disable_help_subcommand(true).max_term_width(100).subcommands(commands);
        let list = list.help_template("{subcommands}").render_help();
        let _ = writeln!(template, "{heading}{}:{heading:#}\n{}    $ {}\n", group.heading, list.ansi(), group.example);
    }
    let _ = write!(template, "{heading}Options:{heading:#}\n{{options}}");
    LAYOUTS
        .iter()
        .fold(root.help_template(template), |root, it| root.mut_subcommand(it.command, |command| it.apply(command)))
}

#[cfg(test)]
mod tests {
    use clap::error::ErrorKind;

    use super::*;
    use crate::cli::command;

    #[test]
    fn every_command_is_listed_once() {
        let help = grouped(command()).render_help().to_string();
        let mut root = command();
        root.build();
        for name in root.get_subcommands().map(Command::get_name) {
            assert_eq!(help.matches(&format!("\n  {name}  ")).count(), 1, "{name} in\n{help}");
        }
        let listed = GROUPS.iter().flat_map(|group| group.commands.split(' '));
        assert_eq!(listed.count(), root.get_subcommands().count());
    }

    #[test]
    fn a_layout_has_valid_examples_and_leaves_few_options_without_a_heading() {
        let root = grouped(command());
        for Layout { command: name, examples, .. } in LAYOUTS {
            for example in examples {
                command().try_get_matches_from(shlex::split(&format!("kafka-lab {name} {example}")).unwrap()).unwrap();
            }
            let options = root.find_subcommand(name).unwrap().get_arguments();
            let loose =
                Vec::from_iter(options.filter(|it| it.get_help_heading().is_none()).filter_map(|it| it.get_long()));
            assert!(loose.len() <= 2, "{name}: {loose:?}");
        }
    }

    #[test]
    fn each_example_is_a_valid_command_of_its_group() {
        for Group { commands, example, .. } in GROUPS {
            let words = Vec::from_iter(example.split(' '));
            assert!(commands.split(' ').any(|name| name == words[1]), "{example}");
            let error = command().try_get_matches_from(words).err();
            assert!(error.as_ref().is_none_or(|error| error.kind() == ErrorKind::DisplayHelp), "{example}: {error:?}");
        }
    }
}
