//! The programs that tutorials run, and what the console does with each.

use super::{
    Step,
    word::{Scope, Word},
};
use crate::tool::{find, is_storage_tool};

pub(super) const RUNNING: &str = "Skipped: the cluster on this page is running already.";
pub(super) const NOT_NEEDED: &str = "Skipped: this console needs no directories, files or environment.";
pub(super) const NO_LOGIN: &str = "Skipped: Kafka's tools run right here, without another shell.";
const USE_STOP: &str = "To stop a broker here, enter stop 1, or kill 1 for a crash.";

/// The programs that have nothing to do here, by the sentence that says so.
const SKIPPED: [(&str, &str); 3] = [
    (
        RUNNING,
        "wget tar unzip brew apt apt-get yum dnf choco sdk helm systemctl service kafka-server-start kafka-storage \
         zookeeper-server-start zkServer",
    ),
    (NOT_NEEDED, "cd pwd ls mkdir chmod chown cp mv ln source useradd adduser usermod clear cls true"),
    (NO_LOGIN, "exit ssh su"),
];

/// The programs that end a block, by what to do instead.
const REJECTED: [(&str, &str); 7] = [
    (USE_STOP, "kafka-server-stop zookeeper-server-stop"),
    ("This console has no editor. Write a file with cat > NAME <<EOF.", "vi vim nano gedit notepad"),
    (
        "This console has only Kafka's own tools. Use kafka-console-producer, kafka-console-consumer or kafka-topics.",
        "kcat kafkacat rpk kafkactl confluent kafka-avro-console-producer kafka-avro-console-consumer",
    ),
    (
        "This console has no load generator. Enter help to see the command load, or pipe seq 100 into kafka-console-producer.",
        "kafka-producer-perf-test kafka-consumer-perf-test kafka-verifiable-producer kafka-verifiable-consumer",
    ),
    ("Kafka 4 has no ZooKeeper. To list the brokers, use kafka-broker-api-versions.", "zookeeper-shell zkCli"),
    (
        "This console runs no Java programs. The course has lessons on Kafka Connect, Kafka Streams and MirrorMaker.",
        "connect-standalone connect-distributed connect-mirror-maker kafka-mirror-maker kafka-run-class java mvn gradle gradlew",
    ),
    ("This console has no loops or conditions. Write each command on a line of its own.", "for while if watch"),
];

/// The programs that print text.
const TEXT: &str = "echo printf cat seq tee";
/// The programs that only start the one that follows them.
const PREFIXES: &str = "sudo time nohup winpty env exec kafka-lab";
const SHELLS: &str = "sh bash zsh";
const CONTAINERS: &str = "docker docker-compose podman podman-compose kubectl oc";
const OTHERS: &str = "export set sleep curl";

pub(super) enum Program<'a> {
    Tool(&'static str, &'a [Word]),
    Text(&'a str, &'a [Word]),
    /// Another shell, with the script of `-c` if it has one.
    Script(Option<&'a Word>),
    Assignments(&'a [Word], Scope),
    /// `set` with the options of a shell.
    Options(&'a [Word]),
    Explained(Step),
}

pub(super) fn file_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}

fn program_name(word: &str) -> &str {
    let name = file_name(word.trim_matches(['"', '\'']));
    [".sh", ".bat", ".cmd", ".exe"].iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(name)
}

fn is_in(list: &str, name: &str) -> bool {
    list.split(' ').any(|it| it == name)
}

fn sentence_of(table: &[(&str, &str)], name: &str) -> Option<String> {
    table.iter().find(|(_, list)| is_in(list, name)).map(|(sentence, _)| (*sentence).into())
}

fn is_kafka_program(name: &str) -> bool {
    let is_explained = sentence_of(&SKIPPED, name).or(sentence_of(&REJECTED, name)).is_some();
    find(name).is_some() || is_explained && name.contains('-') && name != "apt-get"
}

/// Whether a word of `line` is one of the scripts that come with Kafka.
pub(super) fn names_kafka_program(line: &str) -> bool {
    line.split_whitespace().any(|word| is_kafka_program(program_name(word)))
}

/// Whether a word of `text` is one of the tools that the console runs.
pub(super) fn names_tool(text: &str) -> bool {
    text.split_whitespace().map(program_name).any(|name| find(name).is_some() && !is_storage_tool(name))
}

pub(super) fn is_shell(word: &Word) -> bool {
    is_in(SHELLS, program_name(&word.text))
}

/// Whether the program of `line` comes from a variable, as in `$TOPICS --list`.
pub(super) fn begins_with_variable(line: &str) -> bool {
    let name = line.trim_start().trim_start_matches('"').strip_prefix(['$', '%']);
    name.is_some_and(|name| name.trim_start_matches('{').starts_with(|it: char| it.is_ascii_alphabetic()))
}

/// Splits `NAME=VALUE`.
pub(super) fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| {
        name.starts_with(|it: char| !it.is_ascii_digit())
            && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
    };
    word.split_once('=').filter(|(name, _)| is_name(name))
}

/// Whether `line` begins with a program that this module knows. The lab's own commands have other rules for quotes.
pub(super) fn is_for_shell(line: &str) -> bool {
    let first = line.split_whitespace().next().unwrap_or_default();
    let name = program_name(first);
    let lists =
        SKIPPED.iter().chain(&REJECTED).map(|(_, list)| *list).chain([TEXT, PREFIXES, SHELLS, CONTAINERS, OTHERS]);
    assignment(first).is_some()
        || begins_with_variable(line)
        || find(name).is_some()
        || lists.into_iter().any(|list| is_in(list, name))
}

pub(super) fn identify(mut words: &[Word]) -> Program<'_> {
    let skip = |sentence: &str| Program::Explained(Step::Skip(sentence.into()));
    let stop = |sentence: &str| Program::Explained(Step::Stop(sentence.into()));

    while !words.iter().all(|word| assignment(&word.text).is_some()) {
        let name = program_name(&words[0].text);
        let arguments = &words[1..];
        let has = |wanted: &str| arguments.iter().any(|word| is_in(wanted, &word.text));
        let first = arguments.first().map_or("", |word| &word.text);

        words = match name {
            _ if assignment(&words[0].text).is_some() => arguments,
            "export" if !first.starts_with('-') => return Program::Assignments(arguments, Scope::Exported),
            "set" if !first.starts_with(['-', '+']) => return Program::Assignments(arguments, Scope::Windows),
            "set" => return Program::Options(arguments),
            "sleep" if arguments.len() == 1 && first.trim_end_matches('s').parse::<f32>().is_ok() => {
                return Program::Explained(Step::Other(format!("wait {}s", first.trim_end_matches('s'))));
            }
            "sleep" => return stop("Give sleep a number of seconds."),
            "kafka-run-class" if first.ends_with(".GetOffsetShell") => {
                return Program::Tool("kafka-get-offsets", &arguments[1..]);
            }
            "java" if first.ends_with("-version") => return skip(RUNNING),
            "confluent" if first == "local" && has("start") => return skip(RUNNING),
            "systemctl" | "service" | "brew" if has("stop") => return stop(USE_STOP),
            "curl" if arguments.iter().any(|word| is_download(&word.text)) => return skip(RUNNING),
            "curl" => return stop("This console reaches no web servers. Use Kafka's tools, such as kafka-topics."),

            _ if is_in(TEXT, name) => return Program::Text(name, arguments),
            _ if is_in(SHELLS, name) => {
                let (options, rest) =
                    arguments.split_at(arguments.iter().take_while(|it| it.text.starts_with('-')).count());
                let has_script = options.iter().any(|it| !it.text.starts_with("--") && it.text.contains('c'));
                if has_script || rest.is_empty() {
                    return Program::Script(rest.first());
                }
                rest
            }
            "kafka-lab" => match arguments.iter().position(|word| is_for_shell(&word.text)) {
                Some(at) => &arguments[at..],
                None => return stop("Run kafka-lab in a terminal. Here, use Kafka's tools, such as kafka-topics."),
            },
            _ if is_in(PREFIXES, name) => match arguments.iter().position(|word| is_for_shell(&word.text)) {
                // Any other word before it is a program such as `xargs`, which would change the command.
                Some(at) if at == 0 || first.starts_with('-') => &arguments[at..],
                _ => return stop(&unknown(first)),
            },
            _ if is_in(CONTAINERS, name) => match inner_command(arguments).filter(|_| has("exec run")) {
                Some(inner) => inner,
                None if has("exec") => {
                    return stop("This console has no containers. Enter the Kafka tool's own command.");
                }
                None if has("stop kill down rm delete restart") => return stop(USE_STOP),
                None if has("start") => {
                    return skip(&format!("{RUNNING} To start a broker that you stopped, enter start 1."));
                }
                None if has("up run pull apply create build") => return skip(RUNNING),
                None => {
                    return skip(
                        "Skipped: there are no containers here. The picture shows the nodes, and Events what they did.",
                    );
                }
            },

            _ if let Some(sentence) = sentence_of(&SKIPPED, name) => return skip(&sentence),
            _ if let Some(tool) = find(name) => return Program::Tool(tool.name, arguments),
            _ if let (Some(_), Err(why)) = (&words[0].gap, words[0].whole())
                && !words[0].text.contains('/') =>
            {
                return stop(&why);
            }
            _ => return stop(&sentence_of(&REJECTED, name).unwrap_or_else(|| unknown(name))),
        };
    }
    Program::Assignments(words, Scope::Shell)
}

/// Returns the sentence on a program that the console does not have.
pub fn unknown(name: &str) -> String {
    format!(
        "This console is no shell, and has no \"{name:.40}\". Enter help to list Kafka's tools and the lab's own commands."
    )
}

fn is_download(word: &str) -> bool {
    [".tgz", ".gz", ".zip", ".yml", ".yaml"].iter().any(|ending| word.ends_with(ending))
}

/// Returns the command among the `arguments` of a program such as `docker exec`.
fn inner_command(arguments: &[Word]) -> Option<&[Word]> {
    if let Some(at) = arguments.iter().position(|word| word.text == "--") {
        return Some(&arguments[at + 1..]).filter(|it| !it.is_empty());
    }

    let is_program = |word: &Word| {
        let name = program_name(&word.text);
        is_kafka_program(name) || is_in(SHELLS, name) || is_in(TEXT, name)
    };
    // The container's name comes first, and may be that of a tool, as `kafka-cluster` is.
    let follows_name =
        |pair: &[Word]| !pair[0].text.starts_with('-') && !is_in("exec run", &pair[0].text) && is_program(&pair[1]);
    let at = 1 + arguments.windows(2).position(follows_name)?;
    let is_name = find(&arguments[at].text).is_some() && arguments.get(at + 1).is_some_and(is_program);
    Some(&arguments[at + usize::from(is_name)..])
}
