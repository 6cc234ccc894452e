//! The program's own help, which lists the commands by task.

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
        commands: "serve challenge practice",
        example: "kafka-lab challenge init at-least-once --lang python",
    },
    Group {
        heading: "Run a cluster",
        commands: "dev up status add-broker drain-broker remove-broker quorum format node schema-registry",
        example: "kafka-lab dev --topic orders:3",
    },
    Group {
        heading: "Work with data",
        commands: "topics produce consume resend groups configs attach tool log perf",
        example: "kafka-lab consume orders --group billing --exit",
    },
    Group {
        heading: "Inject faults",
        commands: "kill stop start pause resume cut slow remote-storage heal disk-fail disk-repair disk-replace fault chaos",
        example: "kafka-lab fault add --api Produce --error NOT_ENOUGH_REPLICAS --count 3",
    },
    Group {
        heading: "Develop the lab",
        commands: "sim fuzz replay lesson zoo",
        example: "kafka-lab sim --scenario three-brokers --for 60s",
    },
    Group { heading: "Get help", commands: "help completions manual", example: "kafka-lab help topics create" },
];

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
    root.help_template(template)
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
    fn each_example_is_a_valid_command_of_its_group() {
        for Group { commands, example, .. } in GROUPS {
            let words = Vec::from_iter(example.split(' '));
            assert!(commands.split(' ').any(|name| name == words[1]), "{example}");
            let error = command().try_get_matches_from(words).err();
            assert!(error.as_ref().is_none_or(|error| error.kind() == ErrorKind::DisplayHelp), "{example}: {error:?}");
        }
    }
}
