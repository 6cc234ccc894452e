//! The cluster that a native client connects to, and the security settings that it connects with.

use std::path::Path;

use lab_core::security::{ClientSecurity, Secret, file_path};
use tracing::warn;

use crate::base::{
    failure::{Failure, Outcome},
    properties,
    tls::{Connector, Properties, Settings, read_file},
};

const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";

/// A cluster's bootstrap list, `HOST:PORT,HOST:PORT`, with the settings to connect to it. A plain string converts to
/// a cluster without security.
#[derive(Clone, Debug)]
pub struct Target {
    pub bootstrap: String,
    pub security: Security,
}

impl From<&str> for Target {
    fn from(bootstrap: &str) -> Self {
        Self { bootstrap: bootstrap.into(), security: Security::default() }
    }
}

impl From<String> for Target {
    fn from(bootstrap: String) -> Self {
        Self { bootstrap, security: Security::default() }
    }
}

impl From<&String> for Target {
    fn from(bootstrap: &String) -> Self {
        bootstrap.as_str().into()
    }
}

impl From<&Self> for Target {
    fn from(target: &Self) -> Self {
        target.clone()
    }
}

/// A client's TLS stores and SASL login. The default is PLAINTEXT.
#[derive(Clone, Debug, Default)]
pub struct Security {
    client: ClientSecurity,
    pub(crate) tls: Option<Connector>,
    /// The file that holds the OAUTHBEARER token, which another program may renew.
    token_file: Option<String>,
}

impl Security {
    /// Reads the `security.protocol`, `ssl.*` and `sasl.*` settings of a client properties file, as given to
    /// `--command-config`, and the files that they name.
    pub fn from_file(path: &Path) -> Outcome<Self> {
        let loaded = read_file(path).and_then(|bytes| properties::load(&bytes).map_err(|error| error.to_string()));
        let security = loaded.and_then(|pairs| {
            let resolved = properties::providers::resolve(&pairs).map_err(|error| error.to_string())?;
            let properties = resolved.pairs.iter().cloned().collect();
            reject_librdkafka_ca(path, &properties)?;
            Self::from_properties(&properties).map_err(|why| resolved.hide(&why))
        });
        security.map_err(|why| Failure::new(format!("{}: {why}", path.display())))
    }

    fn from_properties(properties: &Properties) -> Result<Self, String> {
        let token_file = properties.get(TOKEN_URL).map(|url| {
            let path = file_path(url.trim()).map(str::to_owned);
            path.ok_or_else(|| format!("{TOKEN_URL} must name a file that holds a token, as in file:///run/token"))
        });
        let token_file = token_file.transpose()?;
        let client = ClientSecurity::from_properties(properties, token_file.as_deref().map(read_token).transpose()?)?;
        let ssl = properties.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let tls = client.protocol.uses_tls().then(|| connector(ssl)).transpose()?;
        Ok(Self { client, tls, token_file })
    }

    /// Returns the protocol and the login, with the newest token if its file is still readable.
    pub(crate) fn client(&self) -> ClientSecurity {
        let mut client = self.client.clone();
        if let Some(login) = client.login.as_mut().filter(|login| login.username.is_empty())
            && let Some(Ok(token)) = self.token_file.as_deref().map(read_token)
        {
            login.secret = token;
        }
        client
    }
}

/// Reads the TLS stores that a client's `properties` name, and logs the settings that have no effect.
pub(crate) fn connector<'a>(properties: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Connector, String> {
    let settings = Settings::of_client(properties);
    settings.check()?.iter().for_each(|warning| warn!("{}", lab_core::printable::printable(warning)));
    Connector::load(&settings)
}

/// Fails if the file at `path` names its CA only with librdkafka's key, which would be ignored and make the broker's
/// certificate look untrusted. librdkafka's `sasl.username` and `sasl.password` are supported.
fn reject_librdkafka_ca(path: &Path, properties: &Properties) -> Result<(), String> {
    let has = |key| properties.contains_key(key);
    let uses_tls = properties.get("security.protocol").is_some_and(|name| name.to_uppercase().contains("SSL"));
    if !uses_tls || !has("ssl.ca.location") || has("ssl.truststore.location") || has("ssl.truststore.certificates") {
        return Ok(());
    }
    let java = path.with_extension("properties");
    let next = if java != path && java.is_file() {
        format!("use {}", java.display())
    } else {
        "set ssl.truststore.type=PEM and ssl.truststore.location".into()
    };
    Err(format!("ssl.ca.location is a setting of kcat and librdkafka, but Java client properties are expected: {next}"))
}

fn read_token(path: &str) -> Result<Secret, String> {
    let bytes = read_file(path).map_err(|why| format!("cannot read the token file {path}: {why}"))?;
    Ok(Secret::new(String::from_utf8_lossy(&bytes).trim()))
}
