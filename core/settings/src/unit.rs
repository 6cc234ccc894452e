//! One client, topic or broker of the input, with the values that its lines set.

use strum::VariantArray;

use crate::{Client, Key, Part, Setting, Value, forms::Form, syntax::Pair};

/// The longest name that is passed on.
const MAX_NAME: usize = 100;

pub(crate) struct Unit {
    pub(crate) part: Part,
    pub(crate) form: Form,
    /// The library of a producer or a consumer. Topics and brokers parse their values as Java does.
    pub(crate) client: Client,
    /// The line at which it begins, or 0 if it is in no file.
    pub(crate) line: usize,
    pub(crate) name: Option<String>,
    /// The Spring profiles under which the client has these values.
    pub(crate) profiles: Option<String>,

    pub(crate) given: Vec<Option<Given>>,
    /// Values that no single line sets, such as the number of brokers.
    pub(crate) facts: Vec<Setting>,
    /// The entries beside which a repair can add another.
    pub(crate) anchors: Vec<Pair>,
    /// Values of keys that are not simulated, but on which a rule depends, each with its line.
    pub(crate) traits: Vec<(Trait, usize)>,
}

/// A value that a line sets.
#[derive(Clone)]
pub(crate) struct Given {
    /// `None` if only the running program knows it.
    pub(crate) value: Option<Value>,
    pub(crate) name: &'static str,
    /// How many of the key's units one of this name's is, as 3,600,000 for `log.retention.hours`.
    pub(crate) scale: i64,
    /// Decides between two names for the same key: the higher rank wins, wherever it stands.
    pub(crate) rank: i64,
    /// The entry, whose value is the text that was parsed.
    pub(crate) pair: Pair,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trait {
    /// librdkafka's `enable.auto.offset.store` is off.
    ManualStore,
    /// Spring's `ack-mode` is manual.
    ManualAck,
    ConsumerProtocol,
    /// `transaction.timeout.ms` has this value.
    TransactionTimeout(i64),
    /// `cleanup.policy` is `compact` alone, or is not.
    Compacted(bool),
    /// A topic whose keys stand among a client's.
    BesideClient,
    /// A broker that takes more variables from a file.
    EnvFile,
}

impl Unit {
    pub(crate) fn new(part: Part, form: Form, client: Client, line: usize) -> Self {
        Self {
            part,
            form,
            client,
            line,
            name: None,
            profiles: None,
            given: vec![None; Key::VARIANTS.len()],
            facts: Vec::new(),
            anchors: Vec::new(),
            traits: Vec::new(),
        }
    }

    pub(crate) fn given(&self, key: Key) -> Option<&Given> {
        self.given[key as usize].as_ref()
    }

    /// Returns the line that gives it the trait `wanted`.
    pub(crate) fn has(&self, wanted: Trait) -> Option<usize> {
        self.traits.iter().find(|it| it.0 == wanted).map(|it| it.1)
    }

    /// Whether `other` runs exactly as this one does.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let value = |unit: &Self, key| unit.given(key).map(|given| given.value);
        (self.part, self.client, self.form == Form::Logged) == (other.part, other.client, other.form == Form::Logged)
            && Key::VARIANTS.iter().all(|&key| value(self, key) == value(other, key))
            && self.facts.iter().map(|it| (it.key, it.value)).eq(other.facts.iter().map(|it| (it.key, it.value)))
            && self.traits.iter().map(|it| it.0).eq(other.traits.iter().map(|it| it.0))
    }
}

/// Returns `text` if it has only the characters of a topic's name, and is therefore safe to show.
pub(crate) fn name(text: &str) -> Option<String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    (is_plain && (1..=MAX_NAME).contains(&text.len())).then(|| text.into())
}
