//! The security settings that clients and servers share: a listener's protocol, and how a client logs in.

mod client;
pub mod exchange;
pub mod jaas;
pub mod listener;
mod nonces;
pub mod scram;
mod secret;

pub(crate) use client::is_built_in_class;
use ctutils::CtEq;
pub use nonces::Nonces;
pub use secret::{Secret, SecretSource};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// Whether a listener encrypts its connections and authenticates them with SASL. The codes are those of Kafka's
/// `SecurityProtocol`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[repr(i16)]
pub enum SecurityProtocol {
    #[default]
    Plaintext = 0,
    Ssl = 1,
    SaslPlaintext = 2,
    SaslSsl = 3,
}

impl SecurityProtocol {
    pub(crate) const ALL: [Self; 4] = [Self::Plaintext, Self::Ssl, Self::SaslPlaintext, Self::SaslSsl];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Plaintext => "PLAINTEXT",
            Self::Ssl => "SSL",
            Self::SaslPlaintext => "SASL_PLAINTEXT",
            Self::SaslSsl => "SASL_SSL",
        }
    }

    /// Parses a name in any case, as `SecurityProtocol.forName` does.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|protocol| protocol.name().eq_ignore_ascii_case(name))
    }

    pub const fn uses_tls(self) -> bool {
        matches!(self, Self::Ssl | Self::SaslSsl)
    }

    pub const fn uses_sasl(self) -> bool {
        matches!(self, Self::SaslPlaintext | Self::SaslSsl)
    }
}

/// A supported SASL mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Mechanism {
    Plain,
    ScramSha256,
    ScramSha512,
    OAuthBearer,
}

impl Mechanism {
    pub const ALL: [Self; 4] = [Self::Plain, Self::ScramSha256, Self::ScramSha512, Self::OAuthBearer];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::ScramSha256 => "SCRAM-SHA-256",
            Self::ScramSha512 => "SCRAM-SHA-512",
            Self::OAuthBearer => "OAUTHBEARER",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name() == name)
    }

    /// The code of a SCRAM mechanism in requests and metadata records (Kafka: `ScramMechanism.type`).
    pub const fn scram_code(self) -> Option<i8> {
        match self {
            Self::ScramSha256 => Some(1),
            Self::ScramSha512 => Some(2),
            Self::Plain | Self::OAuthBearer => None,
        }
    }
}

/// The credentials with which a client logs in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    pub mechanism: Mechanism,
    /// Empty for OAUTHBEARER, where the token names the user.
    pub username: String,
    /// The password, or the token for OAUTHBEARER. SASL extensions follow a token, each as `\x01KEY=VALUE` (KIP-342).
    pub secret: Secret,
}

/// How a client secures its connections. The state machine performs SASL, and its driver performs TLS.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientSecurity {
    pub protocol: SecurityProtocol,
    /// Present if `protocol` uses SASL.
    pub login: Option<Login>,
}

/// Compares two secrets in a time that does not depend on where they differ. Hashing first makes their lengths equal.
pub fn constant_time_eq(left: &[u8], right: &[u8]) -> bool {
    Sha256::digest(left)[..].ct_eq(&Sha256::digest(right)[..]).into()
}

/// Returns the path of a `file:/PATH` or `file:///PATH` URL, or `None` for any other URL.
pub fn file_path(url: &str) -> Option<&str> {
    url.strip_prefix("file://").or_else(|| url.strip_prefix("file:")).filter(|path| path.starts_with('/'))
}
