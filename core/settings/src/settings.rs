//! A value for every [`Key`], with where it came from.

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use crate::{Client, Key, Value};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// One for each key, in the order of [`Key::VARIANTS`].
    all: Vec<Setting>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    pub key: Key,
    pub value: Value,
    pub origin: Origin,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// A line, counted from 1, of the file with this index.
    Line {
        file: usize,
        line: usize,
    },
    /// Read from a running cluster.
    Cluster,
    /// Read from a shared link.
    Link,
    /// The default of a client library.
    Default(Client),
    BrokerDefault,
    /// The client derives the value from this other setting, as Java turns idempotence off for `acks=1`.
    Because(Key),
    /// Nothing that was pasted decides it.
    Assumed,
    /// The user has changed an assumption.
    Chosen,
}

impl Origin {
    /// Whether someone has set the value.
    pub fn is_explicit(self) -> bool {
        matches!(self, Self::Line { .. } | Self::Cluster | Self::Link | Self::Chosen)
    }
}

impl Settings {
    /// Returns the recommended settings, all as assumptions.
    pub fn recommended() -> Self {
        let assumed = |&key: &Key| Setting { key, value: key.recommended(), origin: Origin::Assumed };
        Self { all: Key::VARIANTS.iter().map(assumed).collect() }
    }

    pub fn all(&self) -> &[Setting] {
        &self.all
    }

    pub fn get(&self, key: Key) -> Setting {
        self.all[key as usize]
    }

    pub fn set(&mut self, key: Key, value: Value, origin: Origin) {
        self.all[key as usize] = Setting { key, value, origin };
    }
}
