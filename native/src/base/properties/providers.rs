//! Config providers, which replace placeholders such as `${env:PASSWORD}` before the settings are validated (KIP-297,
//! KIP-421; Kafka: `AbstractConfig.resolveConfigVariables`, `ConfigTransformer`).
//!
//! Kafka keeps a placeholder that it cannot resolve, so its text becomes the password. Here that is an error.

use std::path::{Component, Path, PathBuf};

use lab_common::sorted::SortedMap;
use lab_protocol::config::value;
use regex_lite::Regex;

use super::{BadValue, java, security};
use crate::base::{
    text::{Comments, decode},
    tls::read_file,
};

pub(super) const PROVIDERS: &str = "config.providers";
const PACKAGE: &str = "org.apache.kafka.common.config.provider.";

/// Shorter values are not hidden in messages, where they would match parts of ordinary words and numbers.
const HIDDEN_BYTES_MIN: usize = 4;

/// Settings whose placeholders have been replaced. They hold secrets, so the type has no `Debug`.
pub(crate) struct Resolved {
    pub(crate) pairs: Vec<(String, String)>,
    /// Each value that a provider supplied, with its placeholder.
    replaced: Vec<(String, String)>,
}

/// Replaces the placeholders in `pairs` with values from the providers that `pairs` declare, and removes those
/// providers' own settings. A supplied value is not searched for further placeholders.
pub(crate) fn resolve(pairs: &[(String, String)]) -> Result<Resolved, BadValue> {
    let last: SortedMap<&str, &str> = pairs.iter().map(|(key, text)| (key.as_str(), text.as_str())).collect();
    let mut providers = SortedMap::new();
    for name in value::items(last.get(PROVIDERS).unwrap_or(&"")).into_iter().filter(|name| !name.is_empty()) {
        providers.insert(name, Provider::configure(name, &last).map_err(BadValue::of_settings)?);
    }
    let mut resolved = Resolved { pairs: Vec::new(), replaced: Vec::new() };
    for (key, text) in pairs {
        if !providers.keys().any(|name| key.starts_with(&format!("{PROVIDERS}.{name}."))) {
            let text = resolved.replace(key, text, &providers);
            let text = text.map_err(|why| BadValue::of_settings(format!("{key}: {why}")))?;
            resolved.pairs.push((key.clone(), text));
        }
    }
    Ok(resolved)
}

/// Whether the setting can be validated only together with the providers: it configures one, or has a placeholder.
pub(super) fn is_involved(key: &str, text: &str) -> bool {
    key.starts_with(PROVIDERS) || next_placeholder(text).is_some_and(|(_, inner, _)| inner.contains(':'))
}

impl Resolved {
    /// Returns `message` with each value from a provider replaced by its placeholder.
    pub(crate) fn hide(&self, message: &str) -> String {
        let values = self.replaced.iter().map(|(text, placeholder)| (value::trim(text), placeholder));
        let long = values.filter(|(text, _)| text.len() >= HIDDEN_BYTES_MIN);
        long.fold(message.to_owned(), |message, (text, placeholder)| message.replace(text, placeholder))
    }

    /// Returns `error` with the setting as it is `written`, instead of the values from providers.
    pub(super) fn hide_in(&self, error: &BadValue, written: &[(String, String)]) -> BadValue {
        let allowed = self.hide(&error.allowed);
        match written.iter().rfind(|(key, _)| *key == error.key).filter(|(key, text)| is_involved(key, text)) {
            Some((key, text)) => super::bad(key, value::trim(text), allowed),
            None => BadValue { key: error.key.clone(), value: self.hide(&error.value), allowed },
        }
    }

    fn replace(&mut self, key: &str, text: &str, providers: &SortedMap<&str, Provider>) -> Result<String, String> {
        let (mut result, mut rest) = (String::new(), text);
        while let Some((before, inner, after)) = next_placeholder(rest) {
            let placeholder = format!("${{{inner}}}");
            result.push_str(before);
            rest = after;
            let Some((provider, reference)) =
                inner.split_once(':').and_then(|(name, reference)| Some((providers.get(name)?, reference)))
            else {
                check_literal(key, inner)?;
                result.push_str(&placeholder);
                continue;
            };
            let (path, name) = reference.split_once(':').unwrap_or(("", reference));
            let found = provider.get(path, name).map_err(|why| format!("cannot resolve {placeholder}: {why}"))?;
            if key.ends_with("sasl.jaas.config") && found.ends_with(['\n', '\r']) && after.starts_with(['"', '\'']) {
                return Err(format!("the value of {placeholder} ends with a line break. Save it without one"));
            }
            result.push_str(&found);
            self.replaced.push((found, placeholder));
        }
        Ok(result + rest)
    }
}

/// Splits `text` into what precedes the first `${...}`, what its braces enclose, and what follows.
pub(super) fn next_placeholder(text: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = text.split_once("${")?;
    let (inner, after) = rest.split_once('}')?;
    Some((before, inner, after))
}

/// Rejects `${inner}`, which no provider replaces, in a secret. The message does not quote it, because it may be part
/// of a real password.
fn check_literal(key: &str, inner: &str) -> Result<(), String> {
    let is_variable = !inner.is_empty() && inner.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
    if (security::is_secret(key) || ["sasl.password", "sasl.oauthbearer.client.secret"].contains(&key))
        && (is_variable || inner.contains(':'))
    {
        return Err(format!(
            "it has a ${{...}} placeholder that names no provider in {PROVIDERS}, and that text must not become the \
             secret. For ${{env:NAME}}, set {PROVIDERS}=env and {PROVIDERS}.env.class={PACKAGE}EnvVarConfigProvider"
        ));
    }
    Ok(())
}

enum Provider {
    /// `EnvVarConfigProvider` (KIP-887), with its `allowlist.pattern`.
    Environment(Regex),
    /// `FileConfigProvider`, which reads a key of a properties file.
    File(AllowedPaths),
    /// `DirectoryConfigProvider` (KIP-632), which reads a whole file of a directory.
    Directory(AllowedPaths),
}

impl Provider {
    fn configure(name: &str, settings: &SortedMap<&str, &str>) -> Result<Self, String> {
        let prefix = format!("{PROVIDERS}.{name}.");
        let get = |key: &str| settings.get(format!("{prefix}{key}").as_str()).map(|text| value::trim(text));
        let class = get("class").ok_or_else(|| format!("{PROVIDERS} lists {name}, but {prefix}class is not set"))?;
        let (pattern, paths) = ("param.allowlist.pattern", "param.allowed.paths");
        let allowed_paths = || AllowedPaths::parse(get(paths).unwrap_or_default());
        let (parameter, provider) = match class.strip_prefix(PACKAGE) {
            Some("EnvVarConfigProvider") => (pattern, whole_match(get(pattern).unwrap_or(".*")).map(Self::Environment)),
            Some("FileConfigProvider") => (paths, allowed_paths().map(Self::File)),
            Some("DirectoryConfigProvider") => (paths, allowed_paths().map(Self::Directory)),
            _ => {
                return Err(format!(
                    "{prefix}class={class} is not supported: the lab cannot load a Java class. Use \
                     {PACKAGE}EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider"
                ));
            }
        };
        // A misspelled allow list would allow everything.
        let mut own = settings.keys().filter_map(|key| key.strip_prefix(&prefix));
        if let Some(unknown) = own.find(|key| !["class", parameter].contains(key)) {
            return Err(format!("{prefix}{unknown} is unknown: the provider's only parameter is {prefix}{parameter}"));
        }
        provider.map_err(|why| format!("{prefix}{parameter}: {why}"))
    }

    fn get(&self, path: &str, name: &str) -> Result<String, String> {
        let read = |path: &Path| read_file(path).map_err(|why| format!("cannot read {}: {why}", path.display()));
        match self {
            Self::Environment(_) if !path.is_empty() => Err("write ${PROVIDER:VARIABLE}, without a path".into()),
            Self::Environment(allowed) if !allowed.is_match(name) => Err("allowlist.pattern does not allow it".into()),
            Self::Environment(_) => {
                let text = std::env::var_os(name).ok_or("the environment variable is not set")?;
                text.into_string().map_err(|_| "the environment variable is not valid UTF-8".into())
            }
            _ if path.is_empty() => Err("write ${PROVIDER:PATH:KEY}".into()),
            Self::File(allowed) => {
                let pairs = java::load(&decode(&read(&allowed.check(path)?)?).unchecked())
                    .map_err(|error| error.to_string())?;
                let found = pairs.into_iter().find(|(key, _)| key == name);
                found.map(|(_, text)| text).ok_or_else(|| "the file has no such key".into())
            }
            Self::Directory(_) if name.contains('/') => Err("the key must be a file name, without a slash".into()),
            Self::Directory(allowed) => decode(&read(&allowed.check(path)?.join(name))?)
                .checked(Comments::None)
                .map_err(|error| error.to_string()),
        }
    }
}

/// Compiles `pattern` so that it must match a whole name, as with Java's `Matcher.matches`.
fn whole_match(pattern: &str) -> Result<Regex, String> {
    // Compiled alone first, because an unbalanced parenthesis could escape the anchors.
    Regex::new(pattern).and_then(|_| Regex::new(&format!("^(?:{pattern})$"))).map_err(|error| error.to_string())
}

/// The files and directories that a provider may read, or none if it may read all (KIP-993; Kafka: `AllowedPaths`).
struct AllowedPaths(Vec<PathBuf>);

impl AllowedPaths {
    fn parse(list: &str) -> Result<Self, String> {
        let one = |text: &str| match normalize(text) {
            path if path.is_absolute() && path.exists() => Ok(path),
            _ => Err(format!("{text:?} is not the absolute path of an existing file or directory")),
        };
        value::items(list).into_iter().map(one).collect::<Result<_, _>>().map(Self)
    }

    /// Returns the path to read for `path`, if it is allowed.
    fn check(&self, path: &str) -> Result<PathBuf, String> {
        if self.0.is_empty() {
            return Ok(path.into());
        }
        let path = normalize(path);
        let is_allowed = self.0.iter().any(|allowed| path.starts_with(allowed));
        if is_allowed { Ok(path) } else { Err("allowed.paths does not allow it".into()) }
    }
}

/// Removes each `..` with the name before it. As in Kafka, symbolic links are not resolved.
fn normalize(path: &str) -> PathBuf {
    let mut normal = PathBuf::new();
    for component in Path::new(path).components() {
        if component == Component::ParentDir {
            normal.pop();
        } else {
            normal.push(component);
        }
    }
    normal
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::base::properties::parse;

    #[test]
    fn each_provider_supplies_only_what_it_may_read() {
        let temporary = tempfile::tempdir().unwrap();
        let dir = temporary.path().display().to_string();
        fs::create_dir_all(format!("{dir}/in")).unwrap();
        fs::create_dir_all(format!("{dir}/inner")).unwrap();
        for (name, text) in [("in/p", "a = x\\ty\r\nb:c=${env:PATH}"), ("in/line", "pw\n"), ("inner/p", "a=1")] {
            fs::write(format!("{dir}/{name}"), text).unwrap();
        }
        let resolved = |setting: &str| {
            let text = format!(
                "{PROVIDERS}=env, file,dir\n{PROVIDERS}.env.class={PACKAGE}EnvVarConfigProvider\n\
                 {PROVIDERS}.env.param.allowlist.pattern=PATH|UNSET_.*\n\
                 {PROVIDERS}.file.class={PACKAGE}FileConfigProvider\n{PROVIDERS}.file.param.allowed.paths=@/in\n\
                 {PROVIDERS}.dir.class={PACKAGE}DirectoryConfigProvider\n{PROVIDERS}.dir.param.allowed.paths=@/in\n{setting}"
            );
            let pairs = resolve(&parse(&text.replace('@', &dir))).map_err(|error| error.to_string())?.pairs;
            Ok::<_, String>(pairs.into_iter().filter(|(key, _)| key != PROVIDERS).map(|(_, text)| text).collect())
        };
        for (setting, expected) in [
            ("k=${env:PATH}", std::env::var("PATH").unwrap().as_str()),
            ("k=<${file:@/in/p:a}|${dir:@/in/.:line}>", "<x\ty|pw\n>"),
            ("ssl.key.password=${file:@/inner/../in/p:b}", "c=${env:PATH}"),
            ("k=${vault:a} ${HOST} ${", "${vault:a} ${HOST} ${"),
            ("ssl.key.password=a${}${%}$b{", "a${}${%}$b{"),
        ] {
            assert_eq!(resolved(setting), Ok(expected.to_owned()), "{setting}");
        }
        for (setting, cause) in [
            ("k=${env:UNSET_NAME}", "is not set"),
            ("k=${env:MANPATH}", "allowlist.pattern"),
            ("k=${env:a:PATH}", "without a path"),
            ("k=${file:a}", "PATH:KEY"),
            ("k=${file:@/in/p:z}", "no such key"),
            ("k=${file:@/in/none:a}", "No such file"),
            ("k=${file:@/inner/p:a}", "allowed.paths"),
            ("k=${file:@/in/../inner/p:a}", "allowed.paths"),
            ("k=${dir:@/in:../inner/p}", "without a slash"),
            ("sasl.jaas.config=a=\"${dir:@/in:line}\"", "line break"),
            ("ssl.key.password=${vault:a}", "names no provider"),
            ("listener.name.a.plain.sasl.jaas.config=a=\"${PASSWORD}\"", "names no provider"),
            ("sasl.password=${PASSWORD:-a}", "names no provider"),
            ("config.providers=vault", "config.providers.vault.class is not set"),
            ("config.providers.env.class=io.example.Vault", "cannot load a Java class"),
            ("config.providers.env.param.allowlist=A", "only parameter"),
            ("config.providers.env.param.allowlist.pattern=A)|(.*", "allowlist.pattern: "),
            ("config.providers.dir.param.allowed.paths=in", "absolute path"),
            ("config.providers.dir.param.allowed.paths=,", "absolute path"),
        ] {
            assert!(resolved(setting).is_err_and(|error: String| error.contains(cause)), "{setting}");
        }
    }
}
