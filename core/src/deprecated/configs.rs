//! Former names of `metadata::configs`, as views of `config::table`.

use std::{ops::Deref, slice, sync::LazyLock};

use crate::{
    config::{
        NodeConfig,
        table::{self, ConfigKey, Kind, Scope},
    },
    metadata::{
        configs::{Layers, Value},
        image::MetadataImage,
    },
};

#[deprecated(since = "0.2.0", note = "use `config::table::Update`")]
pub type Update = table::Update;

#[deprecated(since = "0.2.0", note = "use `config::table::ConfigKey`")]
#[derive(Clone, Copy, Debug)]
pub struct TopicKey {
    pub name: &'static str,
    /// The broker's name for the same setting.
    pub synonym: Option<&'static str>,
    pub kind: Kind,
    key: &'static ConfigKey,
}

#[deprecated(since = "0.2.0", note = "use `config::table::ConfigKey`")]
#[derive(Clone, Copy, Debug)]
pub struct BrokerKey {
    pub name: &'static str,
    pub kind: Kind,
    pub update: Update,
    key: &'static ConfigKey,
}

impl TopicKey {
    pub fn check(&self, value: &str) -> Result<(), String> {
        self.key.parse(value).map(drop)
    }
}

impl BrokerKey {
    pub fn check(&self, value: &str) -> Result<(), String> {
        self.key.parse(value).map(drop)
    }

    pub fn value(&self, image: &MetadataImage, node: &NodeConfig) -> Value {
        Layers::of(image, node).describe(self.name)
    }
}

/// Stands in for a constant slice, because the table is now built on first use.
#[derive(Debug)]
pub struct Keys<T: 'static>(fn() -> &'static [T]);

impl<T> Deref for Keys<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        self.0()
    }
}

impl<'a, T> IntoIterator for &'a Keys<T> {
    type Item = &'a T;
    type IntoIter = slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

#[deprecated(since = "0.2.0", note = "use `config::table::keys(Scope::Topic)`")]
pub const TOPIC_KEYS: &Keys<TopicKey> = &Keys(|| {
    static KEYS: LazyLock<Vec<TopicKey>> = LazyLock::new(|| {
        let synonym = |key: &ConfigKey| key.synonyms.first().map(|synonym| synonym.name);
        let view = |key: &'static ConfigKey| TopicKey { name: key.name, synonym: synonym(key), kind: key.kind, key };
        table::keys(Scope::Topic).iter().map(view).collect()
    });
    &KEYS
});

#[deprecated(since = "0.2.0", note = "use `config::table::keys(Scope::Broker)`")]
pub const BROKER_KEYS: &Keys<BrokerKey> = &Keys(|| {
    static KEYS: LazyLock<Vec<BrokerKey>> = LazyLock::new(|| {
        let view = |key: &'static ConfigKey| BrokerKey { name: key.name, kind: key.kind, update: key.update, key };
        table::keys(Scope::Broker).iter().map(view).collect()
    });
    &KEYS
});

#[deprecated(since = "0.2.0", note = "use `config::table::key`")]
pub fn topic_key(name: &str) -> Option<&'static TopicKey> {
    TOPIC_KEYS.iter().find(|key| key.name == name)
}

#[deprecated(since = "0.2.0", note = "use `config::table::key`")]
pub fn broker_key(name: &str) -> Option<&'static BrokerKey> {
    BROKER_KEYS.iter().find(|key| key.name == name)
}
