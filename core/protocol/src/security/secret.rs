//! Passwords, tokens and keys, including those that the driver renews.

use std::{fmt, panic::RefUnwindSafe, sync::Arc};

use serde::{Deserialize, Serialize};

/// A password or token, which `Debug` does not print.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Secret {
    text: String,
    #[serde(skip)]
    source: Option<Arc<dyn SecretSource>>,
}

/// A driver's copy of a token or of an identity provider's keys, which the driver keeps current (KIP-768). A state
/// machine reads it at each login, so neither method may wait for the network.
///
/// Its value is not among a machine's inputs. The simulator therefore has no source, and a node with one is not recorded.
pub trait SecretSource: Send + Sync + RefUnwindSafe {
    fn current(&self) -> Secret;

    /// Reports that a token was signed with a key that the current JWKS lacks, so that the driver fetches it early.
    fn report_unknown_key(&self, _key_id: &str) {}
}

impl Secret {
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), source: None }
    }

    /// Returns a secret whose [latest](Self::latest) value comes from `source`.
    pub fn renewed_by(source: Arc<dyn SecretSource>) -> Self {
        Self { text: source.current().text, source: Some(source) }
    }

    /// Returns the value with which the secret was created.
    pub fn expose(&self) -> &str {
        &self.text
    }

    /// Returns the source's current value, or the secret itself if it has no source.
    #[must_use]
    pub fn latest(&self) -> Self {
        self.source.as_ref().map_or_else(|| self.clone(), |source| source.current())
    }

    pub fn source(&self) -> Option<&dyn SecretSource> {
        self.source.as_deref()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }
}

impl PartialEq for Secret {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Secret {}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}
