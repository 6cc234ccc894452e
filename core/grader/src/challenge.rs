//! A challenge as data: `challenge.toml` defines the input, the expected output and the rounds, and `en.md` the text.
//!
//! A challenge is a directory in `lessons/challenges/`. Its `en.md` has a title, a summary, and the sections `Task`,
//! `Hint 1` to `Hint 3` and `Solution`. Its starters are `main.py`, `Main.java`, `main.go` and `main.js`, which
//! `challenge init` combines with the project files in `challenges/starters/`. The fields of [`Challenge`] are the keys
//! of `challenge.toml`. The first round is named `baseline`.
//!
//! A new kind of fault needs a script in `core/grader/src/round/scripts`. Add at least two right and three wrong
//! programs to `xtask/challenges`, and run `cargo xtask challenges NAME --seeds 20`.

use std::collections::BTreeMap;

use lab_common::sorted::SortedMap;
use serde::Deserialize;

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Challenge {
    #[serde(skip)]
    pub name: String,
    #[serde(skip)]
    pub title: String,
    #[serde(skip)]
    pub summary: String,
    /// The statement in Markdown, like `hints` and `solution`.
    #[serde(skip)]
    pub task: String,
    #[serde(skip)]
    pub hints: Vec<String>,
    #[serde(skip)]
    pub solution: String,
    /// Its place in the list of challenges.
    pub number: u32,
    /// The lesson that teaches what the challenge needs.
    pub lesson: String,
    /// Whether the page has an editor for it, which starts from `main.js`.
    pub browser: bool,
    /// Words by which search finds it.
    pub terms: Vec<String>,
    /// Whether the program reads its input from standard input and then exits. Otherwise it consumes the input topic.
    pub(crate) stdin: bool,
    pub(crate) brokers: Option<u16>,
    /// The consumer group that the program must use.
    pub(crate) group: Option<String>,
    pub(crate) input: InputSpec,
    pub(crate) output: OutputSpec,
    #[serde(rename = "round")]
    pub rounds: Vec<Round>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct InputSpec {
    pub topic: String,
    pub partitions: i32,
    pub configs: BTreeMap<String, String>,
    pub records: usize,
    /// The number of further records, which are written in an aborted transaction.
    pub aborted: usize,
    pub format: Format,
}

impl Default for InputSpec {
    fn default() -> Self {
        let topic = "orders".into();
        let configs = BTreeMap::new();
        Self { topic, partitions: 3, configs, records: 0, aborted: 0, format: Format::Order }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Format {
    /// The key is a customer, and the value an order ID.
    Order,
    /// The key is a customer, and the value an order as JSON.
    Json,
    /// The key is an order ID.
    KeyedByOrder,
    /// The key is a product, and the value its price.
    Price,
    /// The key is a customer, and the value an order as Avro, whose schema is in a registry.
    Avro,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct OutputSpec {
    /// The topic that the program writes. With the endpoint `each`, it takes only the invalid records.
    pub topic: Option<String>,
    /// The text that the program puts before each value.
    pub prefix: String,
    pub endpoint: Option<Endpoint>,
    /// How long the endpoint takes for each POST.
    pub delay_ms: u64,
    pub duplicates: Duplicates,
    /// Whether the records of a key must arrive in order.
    pub ordered: bool,
}

/// The meaning of the body of a POST.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Endpoint {
    /// One value.
    Each,
    /// One value, which is ignored if the endpoint has seen its `Idempotency-Key`.
    Idempotent,
    /// One value per line.
    Bulk,
    /// The key of a record that could not be stored.
    Failures,
    /// The latest value of every key, as lines `KEY VALUE`.
    Table,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Duplicates {
    #[default]
    Never,
    /// Allowed after a crash, a restart or a takeover.
    AfterFault,
    Allowed,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Round {
    pub name: String,
    pub title: String,
    pub(crate) fault: Option<Fault>,
    /// How long the fault holds a request, or holds or fails a POST.
    pub(crate) hold_ms: u64,
    /// Replaces the challenge's number of input records.
    pub(crate) records: Option<usize>,
    /// Replaces the challenge's rule for duplicates.
    pub(crate) duplicates: Option<Duplicates>,
    /// The most time that the program may spend waiting for POSTs, of which it therefore must make several at once.
    pub(crate) within_ms: Option<u64>,
}

/// The faults that a round can name. `round/scripts` has the script of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fault {
    SlowBroker,
    LeaderCrash,
    LostResponse,
    TooLarge,
    NotAuthorized,
    Terminate,
    TerminateInEffect,
    NewPartitions,
    EndpointFails,
    CrashInEffect,
    CrashAfterEffect,
    CrashBeforeCommit,
    DuplicateInput,
    Poison,
    CrashInDeadLetter,
    DeadLetterFails,
    CrashInTransaction,
    CrashAfterPublish,
    TransactionFails,
    Zombie,
    SlowEndpoint,
    SlowRecord,
    StuckInstance,
    ScaleOut,
    ScaleIn,
    Tombstones,
    Compacted,
    SlowFetch,
    LiveUpdates,
    RebuildAgain,
    TwoInstances,
    NewSchemas,
    MixedSchemas,
    SchemaBacklog,
    RegistryFails,
}

impl Fault {
    /// Whether the round's input has malformed records.
    pub(crate) fn has_poison(self) -> bool {
        matches!(self, Self::Poison | Self::CrashInDeadLetter | Self::DeadLetterFails)
    }
}

impl Challenge {
    /// Reads the challenge `name` from the contents of its `challenge.toml` and `en.md`.
    pub fn parse(name: &str, definition: &str, text: &str) -> Result<Self, String> {
        let mut this: Self = toml::from_str(definition).map_err(|error| format!("{name}/challenge.toml: {error}"))?;
        if this.rounds.first().is_none_or(|first| first.name != "baseline" || first.fault.is_some()) {
            return Err(format!("{name}/challenge.toml: the first round must be `baseline`, without a fault"));
        }
        let text = text.replace("\r\n", "\n");
        let mut sections = text.split("\n## ");
        let head = sections.next().and_then(|head| head.strip_prefix("# ")?.split_once('\n'));
        let (title, summary) = head.ok_or_else(|| format!("{name}/en.md: the first line must be `# Title`"))?;
        let sections: SortedMap<&str, &str> = sections.filter_map(|section| section.split_once('\n')).collect();
        let section = |heading: &str| {
            let body = sections.get(heading).map(|body| body.trim().to_owned());
            body.ok_or_else(|| format!("{name}/en.md: the section `## {heading}` is missing"))
        };
        this.task = section("Task")?;
        this.solution = section("Solution")?;
        this.hints = (1..=3).map(|number| section(&format!("Hint {number}"))).collect::<Result<_, _>>()?;
        this.name = name.into();
        this.title = title.trim().into();
        this.summary = summary.split_whitespace().collect::<Vec<_>>().join(" ");
        Ok(this)
    }

    /// Whether the program gets a `KAFKA_LAB_EFFECT_URL`.
    pub fn has_endpoint(&self) -> bool {
        self.output.endpoint.is_some()
    }

    /// Whether the program gets a `SCHEMA_REGISTRY_URL`.
    pub(crate) fn has_registry(&self) -> bool {
        self.input.format == Format::Avro
    }
}
