//! TLS, configured by Kafka's `ssl.*` keys and performed by rustls. State machines never see it: the driver encrypts
//! their frames.
//!
//! `settings` selects the keys of a listener or client, `store` reads the key store and trust store, and `config`
//! builds the rustls configuration from them. `listener` keeps a node's configuration current.
//!
//! - Stores: `ssl.keystore.type` and `ssl.truststore.type` are `PEM`, `PKCS12` or `JKS`. A PEM key store has the key
//!   and its certificate chain in one file. Relative paths start at the working directory. A node warns at startup if
//!   its key store is world-readable.
//! - Protocols: TLS 1.2 and 1.3 with AES-GCM or ChaCha20. Keys are RSA of 2048 to 4096 bits, P-256, P-384 or Ed25519,
//!   but not P-521.
//! - Certificates: As in Java, a peer's own certificate may be X.509 version 1 or have `CA:TRUE`. An issuer needs
//!   `CA:TRUE`, unless it is a self-signed version 1 certificate in the trust store. Any other certificate in the trust
//!   store admits only its own holder. A `keyUsage` must include `keyCertSign` in an issuer, and `digitalSignature` in
//!   a certificate that it issues to a peer.
//! - Without a trust store: A client trusts `-Djavax.net.ssl.trustStore` in `KAFKA_OPTS`, or else the system's
//!   authorities. `ssl.client.auth` needs a trust store.
//! - Mutual TLS: `ssl.client.auth=required`, which needs the listener prefix on a `SASL_SSL` listener. On an `SSL`
//!   listener, the principal is the certificate's subject, after `ssl.principal.mapping.rules`.
//! - Host names: A server's certificate must name its host, unless `ssl.endpoint.identification.algorithm` is empty.

mod settings;

mod der;
mod jks;
mod store;

mod certificate;
mod config;
mod end_entity;
mod principal;
mod verify;

mod errors;
mod listener;

use std::sync::Arc;

use rustls::{ClientConfig, ClientConnection, pki_types::ServerName};

pub(crate) use self::{
    errors::{CLOSED_BY_SERVER, SERVER_USES_TLS, explain},
    listener::{ListenerTls, NodeTls},
    settings::{Properties, Settings},
    store::{read_file, read_text},
};

/// The client side of TLS: the trusted certificates, and the client's own certificate if it has one.
#[derive(Clone, Debug)]
pub(crate) struct Connector(Arc<ClientConfig>);

impl Connector {
    /// Reads the stores that `settings` name.
    pub(crate) fn load(settings: &Settings) -> Result<Self, String> {
        config::client(settings, &store::Stores::load(settings)?)
    }

    /// Begins a handshake with the server at `host`, which its certificate must name.
    pub(crate) fn connect(&self, host: &str) -> Result<ClientConnection, String> {
        let name = ServerName::try_from(host.to_owned()).map_err(|_| format!("{host} is not a valid host name"))?;
        ClientConnection::new(Arc::clone(&self.0), name).map_err(|error| error.to_string())
    }
}
