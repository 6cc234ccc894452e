//! The cluster that a native client connects to, and the security settings that it connects with.

use std::path::Path;

use lab_client::tool::ClientRole;
use lab_common::printable::printable;
use lab_protocol::security::{ClientSecurity, Mechanism, Secret, SecurityProtocol, listener::TOKEN_URL};
use tracing::warn;

use crate::base::{
    failure::{Failure, Outcome},
    java_options::JavaOptions,
    oauth,
    properties::{self, JaasFile, providers::Resolved},
    text::decode,
    tls::{Connector, Properties, Settings, read_file},
};

const LIBRDKAFKA_CA: &str = "ssl.ca.location is a setting of kcat and librdkafka, but Java client properties are \
                             expected: set ssl.truststore.type=PEM and ssl.truststore.location";

/// A cluster's bootstrap list, `HOST:PORT,HOST:PORT`, with the settings to connect to it. A plain string converts to
/// a cluster without security.
#[derive(Clone, Debug)]
pub struct Target {
    pub bootstrap: String,
    pub security: Security,
}

impl Target {
    /// Returns this target for one of the lab's own clients, which request faults recognize by `client_id`.
    pub(crate) fn for_own_client(mut self, client_id: &'static str) -> Self {
        self.security.own_client_id = Some(client_id);
        self
    }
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
    /// Whether the client may send only the requests that [`super::read_only::check`] allows.
    pub(crate) is_read_only: bool,
    /// The `client.id` of one of the lab's own clients, or `None` for a user's command.
    own_client_id: Option<&'static str>,
}

impl Security {
    /// Reads the `security.protocol`, `ssl.*` and `sasl.*` settings of a client properties file, as given to
    /// `--command-config`, and the files that they name. With a token endpoint, it also fetches the first token. Other
    /// properties are logged as having no effect.
    pub fn from_file(path: &Path) -> Outcome<Self> {
        Self::from_file_as(path, ClientRole::Admin)
    }

    /// Like [`Self::from_file`], but fails on a property that would change the records of a client with this `role`.
    pub(crate) fn from_file_as(path: &Path, role: ClientRole) -> Outcome<Self> {
        let security = read_client_file(path).and_then(|resolved| {
            let properties = resolved.pairs.iter().cloned().collect();
            // `up --secure` writes each user's settings in both formats.
            let java = path.with_extension("properties");
            Self::from_properties(properties, role).map_err(|why| match why == LIBRDKAFKA_CA {
                true if java != path && java.is_file() => format!("{why}, or use {}", java.display()),
                _ => resolved.hide(&why),
            })
        });
        security.map_err(|why| Failure::new(format!("{}: {why}", path.display())).escaped())
    }

    /// Like [`Self::from_file_as`], with the settings of `-X` in place of those in the `file`.
    pub(crate) fn with_overrides(
        file: Option<&Path>,
        overrides: &[(String, String)],
        role: ClientRole,
    ) -> Outcome<Self> {
        let read = |path: &Path| {
            read_client_file(path).map_err(|why| Failure::new(format!("{}: {why}", path.display())).escaped())
        };
        let resolved = file.map(read).transpose()?;
        let mut properties: Properties = resolved.iter().flat_map(|it| it.pairs.iter().cloned()).collect();

        let security =
            super::overrides::apply(overrides, &mut properties).and_then(|()| Self::from_properties(properties, role));
        security.map_err(|why| {
            let why = resolved.as_ref().map_or_else(|| why.clone(), |it| it.hide(&why));
            Failure::new(format!("the client's properties: {why}")).escaped()
        })
    }

    fn from_properties(mut properties: Properties, role: ClientRole) -> Result<Self, String> {
        properties.extend(login_of_jaas_file(&properties)?);
        let all = || properties.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        // `consume` reads this key itself.
        let ignored = all().filter(|(key, _)| role != ClientRole::Consumer || *key != "isolation.level");
        role.check_ignored(ignored)?.inspect(|warning| warn!("{warning}"));
        let client = ClientSecurity::from_properties(&properties, token(&properties)?)?;
        let tls = client.protocol.uses_tls().then(|| connector(all())).transpose()?;
        Ok(Self { client, tls, is_read_only: false, own_client_id: None })
    }

    /// Returns the `client.id` of the requests that are sent with these settings.
    pub(crate) fn client_id(&self) -> &'static str {
        self.own_client_id.unwrap_or(super::CLIENT_ID)
    }

    /// Returns the protocol and the login. An OAUTHBEARER token renews itself.
    pub(crate) fn client(&self) -> ClientSecurity {
        self.client.clone()
    }
}

/// Returns the value of `key` in a client properties file, if it is readable and sets that key.
pub(crate) fn property_in(path: &Path, key: &str) -> Option<String> {
    let (_, value) = read_client_file(path).ok()?.pairs.into_iter().rfind(|(name, _)| name == key)?;
    Some(value.trim().to_owned())
}

fn read_client_file(path: &Path) -> Result<Resolved, String> {
    let pairs = properties::load(&decode(&read_file(path)?).unchecked()).map_err(|error| error.to_string())?;
    properties::providers::resolve(&pairs).map_err(|error| error.to_string())
}

/// Returns the mechanism with which a client logs in, if it uses SASL with a supported one.
fn mechanism(properties: &Properties) -> Option<Mechanism> {
    let get = |key: &str| properties.get(key).map(|text| text.trim()).filter(|text| !text.is_empty());
    get("security.protocol").and_then(SecurityProtocol::from_name).filter(|protocol| protocol.uses_sasl())?;
    Mechanism::from_name(get("sasl.mechanism").or(get("sasl.mechanisms"))?)
}

/// Returns `sasl.jaas.config` from the `KafkaClient` section of the JAAS file in `KAFKA_OPTS`, if the client's
/// `properties` use SASL and have no login of their own (Kafka: `JaasContext.loadClientContext`).
pub(crate) fn login_of_jaas_file(properties: &Properties) -> Result<Option<(String, String)>, String> {
    const KEY: &str = "sasl.jaas.config";
    let has_login =
        [KEY, "sasl.username"].iter().any(|key| properties.get(*key).is_some_and(|it| !it.trim().is_empty()));
    let Some(mechanism) = mechanism(properties).filter(|_| !has_login) else { return Ok(None) };
    let java = JavaOptions::of_process();
    let entry = JaasFile::read(&java)?.map(|file| file.entry(&["KafkaClient"], mechanism)).transpose()?;
    Ok(entry.map(|entry| (KEY.into(), entry.expose().into())))
}

/// Gets the token of a client whose `properties` select OAUTHBEARER and a token endpoint.
pub(crate) fn token(properties: &Properties) -> Result<Option<Secret>, String> {
    if mechanism(properties) != Some(Mechanism::OAuthBearer) {
        return Ok(None);
    }
    // No credentials leave the process if another setting is unsupported.
    ClientSecurity::from_properties(properties, Some(Secret::new("unchecked")))?;
    let settings = oauth::Settings::of_client(properties)?;
    settings.check_allowed(TOKEN_URL, &JavaOptions::of_process())?;
    settings.get(TOKEN_URL).map(|_| oauth::Token::new(&settings)?.open()).transpose()
}

/// Reads the TLS stores that a client's `properties` name, and logs the settings that have no effect.
pub(crate) fn connector<'a>(properties: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Connector, String> {
    let settings = Settings::of_client(properties);
    // Ignoring the key would make the broker's certificate look untrusted.
    let has = |key| settings.get(key).is_some();
    if has("ssl.ca.location") && !has("ssl.truststore.location") && !has("ssl.truststore.certificates") {
        return Err(LIBRDKAFKA_CA.into());
    }
    settings.check()?.iter().for_each(|warning| warn!("{}", printable(warning)));
    Connector::load(&settings)
}
