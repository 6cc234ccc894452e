//! Reads the object store's settings from `server.properties`.
//!
//! Kafka loads a plug-in, and passes it the keys that start with `rsm.config.`. The lab cannot load a Java class. It
//! accepts the class names and the location settings of two plug-ins, so that their configuration keeps its meaning.

use std::{
    collections::BTreeMap,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    time::Duration,
};

use lab_common::sorted::SortedMap;
use rusty_s3::{Bucket, Credentials, UrlStyle};

use super::{LOCAL_ROOT, s3};

type Properties = BTreeMap<String, String>;

pub(crate) const ENABLE: &str = "remote.log.storage.system.enable";
pub(crate) const CLASS: &str = "remote.log.storage.manager.class.name";
/// The plug-in from Kafka's tests, which its documentation uses.
pub(crate) const LOCAL_CLASS: &str = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage";
const AIVEN_CLASS: &str = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
const S3_BACKEND: &str = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
const FILE_BACKEND: &str = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";
const ENVIRONMENT_PROVIDER: &str = "software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider";
const METADATA_CLASS: &str = "remote.log.metadata.manager.class.name";
const TOPIC_BASED: &str = "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";
/// The keys that limit the threads for reads, uploads and deletions. Each defaults to 10.
const THREADS: [&str; 3] = [
    "remote.log.reader.threads",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
];
/// The sizes of a part that S3 and the plug-in allow.
const PART_BYTES: RangeInclusive<u64> = (5 << 20)..=i32::MAX as u64;
const DEFAULT_PART_BYTES: u64 = 25 << 20;

pub(crate) struct Settings {
    pub(super) backend: Backend,
    pub(super) key_prefix: String,
    pub(super) threads: [usize; 3],
    /// A warning for each key of the plug-in that has no effect.
    pub(crate) warnings: Vec<String>,
}

pub(super) enum Backend {
    Directory(PathBuf),
    S3(Box<s3::Config>),
}

impl Settings {
    /// Returns `None` if tiered storage is disabled. An error names the key, but never shows a secret.
    pub(crate) fn read(properties: &Properties) -> Result<Option<Self>, String> {
        if !properties.get(ENABLE).is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            return Ok(None);
        }
        if let Some(class) = properties.get(METADATA_CLASS).filter(|class| *class != TOPIC_BASED) {
            return Err(format!("{METADATA_CLASS}={class} is not allowed: the lab implements only {TOPIC_BASED}"));
        }
        let mut plugin = Plugin::new(properties);
        let classes = format!("use {LOCAL_CLASS} for a directory, or {AIVEN_CLASS} for S3");
        let (backend, key_prefix) = match properties.get(CLASS).map(String::as_str) {
            Some(LOCAL_CLASS) => (Backend::Directory(Path::new(plugin.require("dir")?).join(LOCAL_ROOT)), ""),
            Some(AIVEN_CLASS) => (plugin.backend()?, plugin.key_prefix()?),
            Some(class) => {
                return Err(format!("{CLASS}={class} is not allowed, because the lab cannot load a class: {classes}"));
            }
            None => return Err(format!("{ENABLE}=true requires {CLASS}: {classes}")),
        };
        let threads = THREADS.map(|key| properties.get(key).and_then(|count| count.parse().ok()).unwrap_or(10));
        let warning = |key: &&str| format!("{}{key} has no effect on the lab's remote storage", plugin.prefix);
        let warnings = plugin.unread.keys().map(warning).collect();
        Ok(Some(Self { backend, key_prefix: key_prefix.into(), threads, warnings }))
    }
}

/// The settings of the plug-in, without their prefix.
struct Plugin<'a> {
    prefix: &'a str,
    unread: SortedMap<&'a str, &'a str>,
}

impl<'a> Plugin<'a> {
    fn new(properties: &'a Properties) -> Self {
        let prefix = storage_prefix(properties);
        let own = properties.iter().filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value.as_str())));
        Self { prefix, unread: own.collect() }
    }

    fn take(&mut self, key: &str) -> Option<&'a str> {
        self.unread.remove(key).filter(|value| !value.is_empty())
    }

    fn require(&mut self, key: &str) -> Result<&'a str, String> {
        self.take(key).ok_or_else(|| format!("remote storage requires {}{key}", self.prefix))
    }

    fn invalid(&self, key: &str, why: &str) -> String {
        format!("the value of {}{key} is not allowed: {why}", self.prefix)
    }

    /// Fails if `key` is set to anything but `supported`.
    fn only(&mut self, key: &str, supported: &str, why: &str) -> Result<(), String> {
        let is_other = self.take(key).is_some_and(|value| !value.eq_ignore_ascii_case(supported));
        if is_other { Err(self.invalid(key, why)) } else { Ok(()) }
    }

    fn number(&mut self, key: &str, range: RangeInclusive<u64>) -> Result<Option<u64>, String> {
        let Some(text) = self.take(key) else { return Ok(None) };
        match text.trim().parse() {
            Ok(number) if range.contains(&number) => Ok(Some(number)),
            Ok(_) | Err(_) => {
                Err(self.invalid(key, &format!("use a number from {} to {}", range.start(), range.end())))
            }
        }
    }

    fn timeout(&mut self, key: &str) -> Result<Option<Duration>, String> {
        // A longer time means never, and would overflow the clock.
        Ok(self.number(key, 1..=i64::MAX as u64)?.map(|ms| Duration::from_millis(ms.min(1 << 40))))
    }

    fn backend(&mut self) -> Result<Backend, String> {
        self.only("encryption.enabled", "false", "the lab does not encrypt objects; enable the store's encryption")?;
        self.only("segment.format", "kafka", "the lab stores segments only in Kafka's format")?;
        // The plug-in requires this key. Objects here are not divided into chunks.
        self.take("chunk.size");
        let key = "storage.backend.class";
        match self.require(key)? {
            S3_BACKEND => Ok(Backend::S3(Box::new(self.s3()?))),
            FILE_BACKEND => Ok(Backend::Directory(self.require("storage.root")?.into())),
            _ => Err(self.invalid(key, &format!("use {S3_BACKEND} or {FILE_BACKEND}"))),
        }
    }

    fn key_prefix(&mut self) -> Result<&'a str, String> {
        let prefix = self.take("key.prefix").unwrap_or_default();
        if prefix.split('/').rev().skip(1).any(|name| ["", ".", ".."].contains(&name)) {
            return Err(self.invalid("key.prefix", "use a relative path without . or .., such as cluster-a/"));
        }
        Ok(prefix)
    }

    fn s3(&mut self) -> Result<s3::Config, String> {
        Ok(s3::Config {
            bucket: self.bucket()?,
            credentials: self.credentials()?,
            timeouts: s3::Timeouts {
                call: self.timeout("storage.s3.api.call.timeout")?,
                attempt: self.timeout("storage.s3.api.call.attempt.timeout")?,
            },
            part_bytes: self.number("storage.s3.multipart.upload.part.size", PART_BYTES)?.unwrap_or(DEFAULT_PART_BYTES),
        })
    }

    fn bucket(&mut self) -> Result<Bucket, String> {
        const NAME: &str = "storage.s3.bucket.name";
        const REGION: &str = "storage.s3.region";
        const URL: &str = "storage.s3.endpoint.url";
        const PATH_STYLE: &str = "storage.s3.path.style.access.enabled";
        let (name, region, custom) = (self.require(NAME)?, self.require(REGION)?, self.take(URL));
        for (key, value, marks) in [(NAME, name, "-_."), (REGION, region, "-_")] {
            let is_allowed = |c: char| c.is_ascii_alphanumeric() || marks.contains(c);
            if !value.chars().all(is_allowed) || value.starts_with('.') {
                return Err(self.invalid(key, &format!("use only letters, digits and the characters {marks}")));
            }
        }
        let is_path_style = match self.take(PATH_STYLE).map(|value| value.to_ascii_lowercase().parse()) {
            Some(parsed) => parsed.map_err(|_| self.invalid(PATH_STYLE, "use true or false"))?,
            // A period in the host name would not match Amazon's certificate.
            None => custom.is_some() || name.contains('.'),
        };
        let style = if is_path_style { UrlStyle::Path } else { UrlStyle::VirtualHost };
        let url = custom.map_or_else(|| amazon_endpoint(region), str::to_owned).parse().ok();
        let bucket = url.and_then(|url| Bucket::new(url, style, name.to_owned(), region.to_owned()).ok());
        bucket.ok_or_else(|| self.invalid(URL, "use http://HOST:PORT or https://HOST; an IP address needs path style"))
    }

    fn credentials(&mut self) -> Result<Option<Credentials>, String> {
        const ID: &str = "storage.aws.access.key.id";
        const SECRET: &str = "storage.aws.secret.access.key";
        let why = "the lab takes credentials only from this configuration, or from AWS_ACCESS_KEY_ID and \
                   AWS_SECRET_ACCESS_KEY";
        self.only("storage.aws.credentials.provider.class", ENVIRONMENT_PROVIDER, why)?;
        self.only("storage.aws.credentials.file", "", why)?;
        match (self.take(ID), self.take(SECRET), self.take("storage.aws.session.token")) {
            (Some(id), Some(secret), Some(token)) => Ok(Some(Credentials::new_with_token(id, secret, token))),
            (Some(id), Some(secret), None) => Ok(Some(Credentials::new(id, secret))),
            (None, None, None) => Ok(None),
            _ => Err(format!("remote storage requires both {0}{ID} and {0}{SECRET}, or neither", self.prefix)),
        }
    }
}

/// Returns Amazon's endpoint for `region`. The regions in China have their own domain.
fn amazon_endpoint(region: &str) -> String {
    let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
    format!("https://s3.{region}.{domain}")
}

fn storage_prefix(properties: &Properties) -> &str {
    properties.get("remote.log.storage.manager.impl.prefix").map_or("rsm.config.", String::as_str)
}

/// Whether Kafka passes `key` to a plug-in of tiered storage. `prefix` is that of the storage plug-in, if it is set.
pub(crate) fn is_plugin_key(key: &str, prefix: Option<&str>) -> bool {
    key.starts_with(prefix.unwrap_or("rsm.config.")) || key.starts_with("rlmm.config.")
}

/// Empties the values of the storage plug-in's settings, and the secrets for the metadata topic's clients. The state
/// machines need none of them, so they cannot reach a response or a recording.
pub(crate) fn hide_secrets(properties: &mut Properties) {
    let prefix = storage_prefix(properties).to_owned();
    let is_client_secret =
        |key: &str| key.contains("remote.log.metadata.") && [".sasl.", ".ssl."].iter().any(|word| key.contains(word));
    let is_hidden = |key: &str| key.starts_with(&prefix) || key.starts_with("rsm.") || is_client_secret(key);
    let is_kafkas = |key: &str| lab_protocol::config::table::broker_key(key).is_some();
    properties.iter_mut().filter(|(key, _)| is_hidden(key) && !is_kafkas(key)).for_each(|(_, value)| value.clear());
}

/// Makes the path of a directory store relative to `base`, unless it is absolute.
pub(crate) fn resolve_directory(properties: &mut Properties, base: &Path) {
    for key in ["dir", "storage.root"].map(|key| format!("{}{key}", storage_prefix(properties))) {
        if let Some(path) = properties.get_mut(&key).filter(|path| !path.is_empty()) {
            *path = base.join(&path).display().to_string();
        }
    }
}
