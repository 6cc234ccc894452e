//! The flag parser of all tools. It follows Kafka's (`joptsimple`): `--topic orders`, `--topic=orders`, `-topic orders`, and
//! any unambiguous abbreviation.

use std::str::FromStr;

use super::{
    cluster::{Stop, failed, misused},
    host::Host,
    json,
};

/// The flags that every tool accepts, separated by spaces. A trailing `=` marks a flag that takes a value.
const COMMON: &str = "bootstrap-server= command-config= help version";

/// Flags whose value names a properties file.
const PROPERTY_FILES: [&str; 8] = [
    "command-config",
    "producer.config",
    "consumer.config",
    "consumer-config",
    "admin.config",
    "reader-config",
    "formatter-config",
    "add-config-file",
];

/// Flags whose value names a JSON file, or is the JSON itself.
pub(super) const JSON_FILES: [&str; 4] =
    ["topics-to-move-json-file", "offset-json-file", "reassignment-json-file", "path-to-json-file"];

/// How a command-line flag takes values, or that it is unsupported. A tool declares this with a suffix on the flag's
/// name, as in `topic=`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A flag that takes no value. In a tool's list of accepted flags, its name is written without a suffix such as
    /// `=`.
    Switch,
    /// A flag that takes exactly one value. A tool declares such a flag by appending `=` to the name, as in `topic=`.
    Value,
    /// A flag that takes a value and may be repeated. Its suffix in a tool's flag list is `*`.
    Values,
    /// A flag whose value may be omitted. A tool declares such a flag by appending `?` to its name in the tool's list
    /// of flags.
    Optional,
    /// A flag that Apache Kafka's tool accepts, but that this implementation rejects as unsupported. In the string that
    /// declares a tool's flags, such a flag ends with `!`.
    Unsupported,
}

/// Returns the name and kind of each flag that a tool accepts, including the flags common to all tools. `list` is the
/// tool's flag declaration, such as `"list topic= config*"`. Aliases in it are skipped.
pub(super) fn known(list: &'static str) -> impl Iterator<Item = (&'static str, Kind)> {
    list.split_whitespace().filter(|flag| !flag.contains(':')).chain(COMMON.split(' ')).map(|flag| {
        let marks = [('=', Kind::Value), ('*', Kind::Values), ('?', Kind::Optional), ('!', Kind::Unsupported)];
        marks
            .into_iter()
            .find_map(|(mark, kind)| Some((flag.strip_suffix(mark)?, kind)))
            .unwrap_or((flag, Kind::Switch))
    })
}

/// The parsed arguments of a command, with the content of the files that they name.
#[derive(Clone, Debug, Default)]
pub(super) struct Flags {
    given: Vec<(&'static str, String)>,
    /// The arguments that are not flags, such as a subcommand.
    pub words: Vec<String>,
    /// The entries of the properties files named on the command line, each as (flag that named the file, key, value).
    entries: Vec<(&'static str, String, String)>,
    /// The JSON document given with a flag such as `--reassignment-json-file`, or an empty one if there is none. No
    /// tool takes more than one.
    pub json: json::Document,
    /// The content of the file that `--from-file` names.
    pub offsets_csv: String,
    /// The user's answers to the tool's questions so far, with `true` for yes.
    pub answers: Vec<bool>,
}

impl Flags {
    /// Parses `words`, the arguments that follow a tool's name. Returns an error message for the user if a flag is
    /// unknown, unsupported or misused.
    ///
    /// `list` holds the names of the tool's flags, separated by spaces. A suffix on a name gives the flag's `Kind`: for
    /// example, `topic=` takes a value.
    pub(super) fn read(list: &'static str, words: &[String]) -> Result<Self, String> {
        let mut flags = Self::default();
        let mut words = words.iter().peekable();
        while let Some(word) = words.next() {
            if word == "--" {
                flags.words.extend(words.by_ref().cloned());
                break;
            }
            let Some(name) = word.strip_prefix("--").or(word.strip_prefix('-')).filter(|name| !name.is_empty()) else {
                flags.words.push(word.clone());
                continue;
            };
            let (name, value) = name.split_once('=').map_or((name, None), |(name, value)| (name, Some(value)));
            let (flag, kind) = find(list, name).ok_or_else(|| format!("{name} is not a recognized option"))?;
            let value = match (kind, value) {
                (Kind::Unsupported, _) => {
                    return Err(format!("Kafka's --{flag} option is not supported by the lab's tool"));
                }
                (Kind::Switch, None) => "",
                (Kind::Switch, Some(_)) => return Err(format!("Option {flag} does not take an argument")),
                (_, Some(value)) => value,
                (Kind::Optional, None) => words.next_if(|word| !word.starts_with('-')).map_or("", String::as_str),
                (_, None) => words.next().ok_or_else(|| format!("Option {flag} requires an argument"))?.as_str(),
            };
            if kind != Kind::Values && flags.value(flag).is_some_and(|earlier| earlier != value) {
                return Err(format!("Found multiple arguments for option {flag}, but it takes only one"));
            }
            flags.given.push((flag, value.into()));
        }
        Ok(flags)
    }

    /// Reads the files that the command-line flags refer to, through `host`.
    pub(crate) fn load_files(&mut self, host: &dyn Host) -> Result<(), String> {
        for (flag, value) in &self.given {
            if PROPERTY_FILES.contains(flag) {
                self.entries.extend(host.properties(value)?.into_iter().map(|(key, value)| (*flag, key, value)));
            } else if JSON_FILES.contains(flag) {
                self.json = json::Document::load(value, host)?;
            } else if *flag == "from-file" {
                self.offsets_csv = host.read(value)?;
            }
        }
        Ok(())
    }

    /// Files the loaded properties for whose key `is_moved` holds under `source` instead of their flag.
    pub(crate) fn move_properties(&mut self, source: &'static str, is_moved: impl Fn(&str) -> bool) {
        self.entries.iter_mut().filter(|(_, key, _)| is_moved(key)).for_each(|entry| entry.0 = source);
    }

    pub(crate) fn add_property(&mut self, source: &'static str, key: String, value: String) {
        self.entries.push((source, key, value));
    }

    /// Returns the given flags that are among `names`, with their values, in the order of the command line.
    pub(super) fn in_order(&self, names: &[&str]) -> impl Iterator<Item = (&'static str, &str)> {
        self.given.iter().filter(move |(flag, _)| names.contains(flag)).map(|(flag, value)| (*flag, value.as_str()))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.value(name).is_some()
    }

    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.values(name).next()
    }

    pub(super) fn values(&self, name: &str) -> impl Iterator<Item = &str> {
        self.given.iter().filter(move |(given, _)| *given == name).map(|(_, value)| value.as_str())
    }

    pub(super) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Stop> {
        let Some(text) = self.value(name) else { return Ok(None) };
        match text.parse() {
            Ok(number) => Ok(Some(number)),
            Err(_) => failed(format!("Cannot parse argument '{text}' of option {name}")),
        }
    }

    /// Returns the one flag among `actions`, such as `list` or `describe`, that the user gave. Fails with a usage error
    /// if there are none or several. The error lists `actions`, with `last` (such as `" or "`) before the final one.
    pub(crate) fn one_action(&self, actions: &[&'static str], last: &str) -> Result<&'static str, Stop> {
        let mut given = actions.iter().filter(|action| self.has(action));
        match (given.next(), given.next()) {
            (Some(action), None) => Ok(action),
            _ => {
                let (end, others) = actions.split_last().expect("a tool has at least one action");
                let others = others.join(", --");
                misused(format!("Command must include exactly one action: --{others}{last}--{end}"))
            }
        }
    }

    pub(super) fn require(&self, name: &str) -> Result<(), Stop> {
        if self.has(name) { Ok(()) } else { misused(format!("Missing required argument \"[{name}]\"")) }
    }

    /// Fails with a usage error if `flag` was given together with any of `others`.
    pub(super) fn exclude(&self, flag: &str, others: &[&str]) -> Result<(), Stop> {
        match others.iter().find(|other| **other != flag && self.has(flag) && self.has(other)) {
            Some(other) => conflict(flag, other),
            None => Ok(()),
        }
    }

    /// Fails with a usage error if more than one of `flags` was given.
    pub(crate) fn at_most_one(&self, flags: &[&str]) -> Result<(), Stop> {
        flags.iter().try_for_each(|flag| self.exclude(flag, flags))
    }

    /// Fails with a usage error if the user gave a flag that does not apply to `action`, such as `describe`. The
    /// allowed flags are those common to all tools and those in the space-separated list `used`.
    pub(super) fn only(&self, action: &str, used: &'static str) -> Result<(), Stop> {
        let is_used = |flag: &str| flag == action || known(used).any(|(name, _)| name == flag);
        match self.given.iter().find(|(flag, _)| !is_used(flag)) {
            Some((flag, _)) => conflict(flag, action),
            None => Ok(()),
        }
    }

    /// Returns the (key, value) properties given with the flags in `names` (`CommandLineUtils.parseKeyValueArgs`). Each
    /// flag supplies a properties file or `KEY=VALUE` arguments. The flags are read in the order of `names`, and the
    /// last value of a key wins.
    pub(super) fn properties(&self, names: &[&str]) -> Vec<(&str, &str)> {
        let mut all: Vec<(&str, &str)> = Vec::new();
        for name in names {
            let entries = self.entries.iter().filter(|entry| entry.0 == *name).map(|e| (e.1.as_str(), e.2.as_str()));
            let arguments = self.values(name).filter(|_| !PROPERTY_FILES.contains(name));
            for (key, value) in entries.chain(arguments.map(|pair| pair.split_once('=').unwrap_or((pair, "")))) {
                all.retain(|(earlier, _)| *earlier != key.trim());
                all.push((key.trim(), value));
            }
        }
        all
    }
}

fn conflict(flag: &str, other: &str) -> Result<(), Stop> {
    misused(format!("Option \"[{flag}]\" can't be used with option \"[{other}]\""))
}

/// Returns the full name and kind of the flag that the user typed as `name`, which may be an alias or a prefix. `list`
/// declares the tool's flags. Returns `None` if no flag matches or the prefix matches several supported flags.
fn find(list: &'static str, name: &str) -> Option<(&'static str, Kind)> {
    let name = list.split_whitespace().find_map(|alias| alias.strip_prefix(name)?.strip_prefix(':')).unwrap_or(name);
    let candidates = || known(list).filter(|(flag, _)| !name.is_empty() && flag.starts_with(name));
    let mut supported = candidates().filter(|(_, kind)| *kind != Kind::Unsupported);
    candidates().find(|(flag, _)| *flag == name).or_else(|| match (supported.next(), supported.next()) {
        (Some(only), None) => Some(only),
        (None, _) => candidates().next(),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::Flags;

    fn read(words: &[&str]) -> Result<Flags, String> {
        let words: Vec<String> = words.iter().map(ToString::to_string).collect();
        Flags::read("list topic= topic-id= config* state? bootstrap-controller!", &words)
    }

    #[test]
    fn every_spelling_of_a_flag_gives_its_value() {
        for words in [&["--bootstrap-server", "h:1"][..], &["--bootstrap-server=h:1"], &["-boot", "h:1"], &["--b=h:1"]]
        {
            assert_eq!(read(words).unwrap().value("bootstrap-server"), Some("h:1"), "{words:?}");
        }
        let flags = read(&["--topic", "--list", "--state", "--config", "a=1", "--config=a=b=2", "--", "--x"]).unwrap();
        assert_eq!((flags.value("topic"), flags.value("state"), flags.has("list")), (Some("--list"), Some(""), false));
        assert_eq!(flags.properties(&["config"]), [("a", "b=2")]);
        assert_eq!(flags.words, ["--x"]);
    }

    #[test]
    fn unclear_flags_are_rejected() {
        for (words, error) in [
            (&["--top", "a"][..], "top is not a recognized option"),
            (&["--topic", "a", "--topic=b"], "Found multiple arguments for option topic"),
            (&["--list=false"], "Option list does not take an argument"),
            (&["--bootstrap-c", "h:1"], "Kafka's --bootstrap-controller option"),
        ] {
            assert!(read(words).unwrap_err().starts_with(error), "{words:?}");
        }
    }
}
